/* instance.h -- the requests of `service run` and `app run`, which keep an instance alive with TTL updates.
 *
 * Two runs with the same ID overlap during a restart. The notes of the TTL check identify the run that
 * owns the registration. A run that waits to take over adds a successor check to the instance. The owner
 * removes that check when it stops, and the successor then registers at once, so the instance stays
 * listed.
 *
 * Thread: the main one. Memory: instance_done() frees. */
#ifndef RK_CLI_SERVICE_INSTANCE_H
#define RK_CLI_SERVICE_INSTANCE_H

#include "cli/call.h"
#include "cli/service/source_address.h"

enum { INSTANCE_NAME_SIZE = 256 }; /* longest valid ID or node name, including the NUL */

struct instance {
    const struct args *args;
    const int *interrupts; /* as in client_request; borrowed, and set before the first request */
    char id[INSTANCE_NAME_SIZE];
    char node[INSTANCE_NAME_SIZE]; /* see instance_locate() */
    char heartbeat_id[INSTANCE_NAME_SIZE + 32];
    char successor_id[INSTANCE_NAME_SIZE + 32];
    char notes[32]; /* unique to this run */
    uint64_t ttl_ms;
    uint64_t started_ms;
    const char *failure;    /* if set, TTL updates are critical, with this output */
    uint64_t registered_ms; /* time of the last successful registration */
    /* X-Raftkv-Sequence of TTL updates and reports; 0: none. The caller raises it for each change. */
    uint64_t sequence;
    /* The last one that the cluster has confirmed. */
    uint64_t stored_sequence;
    uint64_t restored_index; /* of the last restore since which it has registered */
    json_t
        *maintenance; /* owned; the maintenance check that it had on its previous node, or NULL */
    struct rk_buf headers;
    struct rk_buf body;
    struct source_address source;
    bool is_registered;     /* as far as is known */
    bool may_be_registered; /* a registration was sent and has not been undone */
    bool was_lost;          /* the registration had disappeared; cleared by the caller */
    bool has_owned;         /* a registration of this run has succeeded */
    bool was_drained;       /* it had maintenance when this run last saw that it was the owner */
    bool is_replaced;       /* another run has taken the registration over */
    bool is_announced;      /* this run has added the successor check */
    struct call call;       /* the last request and its response */
};

/* Reports an invalid command line and returns false. Call instance_done() in either case. */
RK_MUST_USE bool instance_init(struct instance *instance, const struct cli *cli,
                               const struct args *args, const char *service);
void instance_done(struct instance *instance);

/* Changes the service of later registrations. The ID stays. Reports an error and returns false. */
bool instance_set_service(struct instance *instance, const char *service);
/* Changes the ID to SERVICE-0.NUMBER. The instance must not be registered. Reports an error and returns false. */
bool instance_set_number(struct instance *instance, const char *service, uint32_t number);

/* Prepares instance->call for a repeatable request that ends in time for the next TTL update. */
struct call *instance_call(struct instance *instance, const char *method, const char *path,
                           const char *name);
/* Sends that request with instance->sequence. */
bool instance_send_in_order(struct instance *instance);
/* The timeout of each request. */
uint32_t instance_timeout_ms(const struct instance *instance);

/* Probes are the checks of --check that the cluster runs. */
enum instance_probes { INSTANCE_PROBES_UNKNOWN, INSTANCE_PROBES_PASS, INSTANCE_PROBES_FAIL };
enum instance_probes instance_probes_read(struct instance *instance);

/* Whether another process is known to be sending TTL updates for this ID on this node. */
bool instance_is_alive(struct instance *instance);

/* Announces this run as the successor of the live one. A failure only costs the seamless handover. */
void instance_announce(struct instance *instance);
/* Whether the owner has handed the instance over, or is gone. */
bool instance_is_released(struct instance *instance);

/* The following functions return false if they failed or the outcome is unknown; see instance->call.response. */
/* Chooses the catalog node, as each registration also does. If that has changed, the instance leaves the previous one,
 * and is no longer registered. */
bool instance_locate(struct instance *instance);
bool instance_register(struct instance *instance);
/* Updates the TTL check, and first registers the instance if it is missing. Does neither while another run owns it. */
bool instance_heartbeat(struct instance *instance);
/* Registers it again, which moves its node to this host's current address. Checks that others have added stay,
 * and after a failure heartbeats continue. */
bool instance_move(struct instance *instance);
/* Leaves another run's registration alone. Retries for about the length of an election, unless
 * interrupted. */
bool instance_deregister(struct instance *instance);

#endif
