/* client_load.h -- finds the clients that have recently caused the most load, in fixed memory.
 *
 * Each HTTP loop counts in its own table, which uses the Space-Saving algorithm within sets of 8 entries: a new client
 * replaces the lightest one of its set and inherits that one's rank. A client that causes more than an eighth of the load
 * of its set, typically 0.4% of the loop's load, is never replaced. The reported counts exclude what was inherited, so
 * they never blame a client for the requests of another.
 *
 * Thread: a loop adds to its table without a lock, and publishes a copy from time to time. Any thread may read. */
#ifndef RK_API_CLUSTER_CLIENT_LOAD_H
#define RK_API_CLUSTER_CLIENT_LOAD_H

#include "base/net/ledger.h"
#include "base/net/network.h"
#include "base/uuid.h"

enum {
    CLIENT_LOAD_WINDOW_US = 10000000, /* a report covers the current window and the previous one */
    CLIENT_LOAD_PUBLISH_US = 100000,
    CLIENT_LOAD_REPORTED_MAX = 20,
    CLIENT_LOAD_LEDGERS_MAX = 4,
};

enum client_token { CLIENT_TOKEN_UNCHECKED, CLIENT_TOKEN_INVALID, CLIENT_TOKEN_VALID };

/* It is hashed as bytes, so it has no padding. */
struct client_identity {
    uint8_t address[RK_IP_SIZE];
    struct rk_uuid accessor; /* zero unless the token is valid */
    uint8_t token;           /* enum client_token */
};

struct client_usage {
    uint64_t requests;
    uint64_t received_bytes;
    uint64_t sent_bytes;
    uint64_t render_us;
};

struct api_route;

struct client_load {
    struct client_identity identity;
    struct client_usage usage;
    const struct api_route
        *route; /* the one that caused most of the load, if one did; may be NULL */
};

struct client_load_report {
    uint64_t span_us;
    struct client_usage total; /* of all clients, including those that are not listed */
    uint32_t count;
    struct client_load clients[CLIENT_LOAD_REPORTED_MAX]; /* heaviest first */
    uint32_t shortages_count;
    struct ledger_shortage shortages[CLIENT_LOAD_LEDGERS_MAX];
};

struct client_loads;

/* Times are monotonic. `seed` should be random, so that clients cannot choose their set. */
struct client_loads *client_loads_new(uint32_t loops_count, uint64_t seed, uint64_t now_us);
void client_loads_free(struct client_loads *loads); /* NULL is allowed */
/* Includes the shortage of a borrowed ledger in the reports. Call it before the loops start. */
void client_loads_add_ledger(struct client_loads *loads, struct ledger *ledger);

void client_loads_add(struct client_loads *loads, uint32_t loop, const struct client_load *load,
                      uint64_t now_us);
/* Call it in every iteration of the loop. It never waits for a reader. */
void client_loads_publish(struct client_loads *loads, uint32_t loop, uint64_t now_us);
/* Merges what the loops have published. */
void client_loads_report(struct client_loads *loads, uint64_t now_us,
                         struct client_load_report *ret);

/* Estimates the CPU time of a usage in nanoseconds. Clients are ranked by it. */
uint64_t client_usage_cost(const struct client_usage *usage);

#endif
