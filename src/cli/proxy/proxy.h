/* proxy.h -- the state of `raftkv proxy`. Thread: the main one. */
#ifndef RK_CLI_PROXY_PROXY_H
#define RK_CLI_PROXY_PROXY_H

#include "cli/proxy/lookups.h"
#include "cli/proxy/members.h"
#include "cli/proxy/name.h"
#include "cli/proxy/saver.h"
#include "cli/proxy/store.h"

struct proxy {
    struct cli *cli;
    struct proxy_fetcher fetcher;
    struct proxy_members members;
    struct proxy_lookups lookups;
    LIST_HEAD(, relay) relays;
    TAILQ_HEAD(, relay) writes; /* the ordinary ones, oldest first */
    uint64_t overtaker_ms;      /* when a write was read that may be ahead of unread ones, or 0 */
    uint64_t tick_ms;           /* when proxy_relays_tick() is due */
    uint64_t queue_index;       /* the latest PROXY_QUEUE_HEADER in a response */
    uint32_t waits_count;       /* blocking queries and streams */
    uint32_t waits_max;
    bool is_stopping;       /* ends those */
    uint64_t token_note_ms; /* until then, an unknown default token is not logged again */

    const char *name;       /* of the machine, or NULL */
    bool runs_checks;       /* --local-checks */
    uint32_t changes_count; /* of registrations that have passed through */
    struct proxy_name identity;
    struct proxy_store store;
    struct proxy_saver *saver;     /* of the store, or NULL */
    bool has_noted_host_name;      /* that a client used instead */
    uint64_t present_until_ms;     /* until then, the machine's state in the catalog is known */
    uint64_t session_ms;           /* when a client last asked for a session */
    uint64_t confirmed_ms;         /* when the last completed renewal of the proxy's check began */
    char address[RK_IP_TEXT_SIZE]; /* of the machine, as the members see it */
};

#endif
