/* dns_names.h -- keeps the data for the DNS names that are in use up to date.
 *
 * A name is fetched when a query needs it, and again while queries keep coming. Blocking queries would save those requests,
 * but a fleet would then hold a connection for each name on each machine. The answers are stored lookups (lookups.h), and
 * follow their rules.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_DNS_NAMES_H
#define RK_CLI_PROXY_DNS_NAMES_H

#include "cli/proxy/errand.h"
#include "dns/catalog.h"

enum { PROXY_DNS_REFRESH_MS = 700 };

struct proxy_dns_name {
    const char *target; /* follows the struct in its allocation */
    json_t *data;       /* a member's answer, or NULL if none is known */
    uint64_t serial;    /* changes with `data`; never 0 if there is some */

    struct proxy_answer *answer; /* the stored one from which `data` is, or NULL */
    uint64_t used_ms;
    uint64_t checked_ms; /* when the last request ended, or 0 */
    uint64_t began_ms;   /* of the running request */
    bool is_first;       /* that request began without data */
    struct proxy_errand errand;
    TAILQ_ENTRY(proxy_dns_name) use;
    LIST_ENTRY(proxy_dns_name) run;
};

struct proxy_dns_names {
    struct proxy *proxy;
    void *tree; /* by target, for tsearch() */
    uint32_t count;
    TAILQ_HEAD(, proxy_dns_name) by_use; /* the least recently used is first */
    LIST_HEAD(, proxy_dns_name) running;
    uint32_t running_counts[2]; /* by is_first */
    uint64_t serial;
    uint64_t note_ms; /* until then, no further problem is logged */
};

void proxy_dns_names_init(struct proxy_dns_names *names, struct proxy *proxy);
void proxy_dns_names_clear(struct proxy_dns_names *names);

/* Returns the name for a member's route, valid until the next turn, and fetches it if it is older than `refresh_ms`. Returns NULL
 * if no usable data is known. Adds to *gaps what the query lacks. */
const struct proxy_dns_name *proxy_dns_names_get(struct proxy_dns_names *names, const char *target,
                                                 uint64_t refresh_ms, uint64_t now_ms,
                                                 struct dns_gaps *gaps);
/* Takes the answers that have arrived, and forgets unused names. Returns whether a request has ended. */
bool proxy_dns_names_turn(struct proxy_dns_names *names, uint64_t now_ms);

#endif
