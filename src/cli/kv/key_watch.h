/* key_watch.h -- the keys below a prefix, kept current by blocking reads, for a command that depends on them.
 *
 * Each listing is one state of the store, so a command never sees half a transaction. A listing that lacks a key
 * because the token may no longer read it counts as an outage, and the last listing stays.
 *
 * Thread: the main one. Memory: key_watch_done() frees.
 */
#ifndef RK_CLI_KV_KEY_WATCH_H
#define RK_CLI_KV_KEY_WATCH_H

#include <jansson.h>

#include "cli/process/child.h"

struct key_watch {
    struct child *child; /* whose interrupts end every wait */
    const char *prefix;
    uint64_t debounce_ms;
    uint64_t timeout_ms;   /* for the first listing */
    struct rk_buf listing; /* the last that was read: a JSON array, as the node wrote it */
    json_t *entries;       /* the same, parsed */
    uint64_t index;        /* of that listing */
    struct client_readable readable; /* likewise */
    uint32_t changes;                /* reads that found a change, since one was reported */
    uint64_t denied_since_ms;        /* see credentials_may_be_rotating() */
    bool is_failing;                 /* that was said */
    bool is_denied;                  /* what was said was a refusal of token or certificate */
    bool ends_at_denial;             /* set by the caller: rejected credentials end the watch */
    bool has_ended;                  /* they did; the caller reports `answer` */
    struct client_response answer;
};

/* `child` and `prefix` are borrowed; the latter has at most RK_KEY_SIZE_MAX bytes. */
void key_watch_init(struct key_watch *watch, struct child *child, const struct args *args,
                    const char *prefix);
void key_watch_done(struct key_watch *watch);

/* Reads the first listing; while no node can serve it tries on for --timeout. Returns CLI_DONE, or the status
 * to end with: CLI_REFUSED, with the reason said, or that of a signal. */
int key_watch_begin(struct key_watch *watch);

/* Waits for a while, at most until an interrupt. True: the listing has changed, and has then been the same
 * for the debounce time, or has gone on changing for ten of them. An outage is said, and waited out. */
bool key_watch_next(struct key_watch *watch);

/* Reads the listing now; if that fails, the last one stays. */
void key_watch_refresh(struct key_watch *watch);

#endif
