/* wrapper.h -- the state of `raftkv app run`, and the steps of its event loop.
 *
 * A version moves from feed.offered to `accepted` (offer.c), and on to `current` and `fallback` (program.c). No step waits
 * for a process or a timer, so TTL updates continue during a validation, a slow shutdown and a backoff.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_APP_RUN_WRAPPER_H
#define RK_CLI_APP_RUN_WRAPPER_H

#include "cli/app/run/feed.h"
#include "cli/app/run/presence.h"

enum program_state {
    PROGRAM_DOWN, /* starts at due_ms */
    PROGRAM_RUNNING,
    PROGRAM_LEAVING,  /* waits until the instance has left discovery */
    PROGRAM_DRAINING, /* gets SIGTERM at due_ms */
    PROGRAM_STOPPING,
    PROGRAM_ENDED, /* will not be restarted */
};

struct program {
    enum program_state state;
    uint64_t due_ms;
    uint64_t started_ms;
    uint64_t applied_ms; /* last start or reload */
    uint64_t review_ms;  /* when to check whether the current version has worked */
    uint64_t starts;
    uint32_t early_exits; /* consecutive exits before --min-uptime */
    int status;           /* of the last exit */
};

struct offer {
    char id[VERSION_ID_SIZE]; /* the offer that the other fields describe */
    uint64_t due_ms;          /* end of the debounce time and the splay */
    uint64_t latest_ms;       /* limit of due_ms while offers keep changing; 0 if none is waiting */
    bool is_validating;       /* the feed is not read meanwhile */
    struct guard validator;
};

struct wrapper {
    const struct args *args;
    struct child child;
    struct feed feed;
    struct delivery delivery;
    struct presence presence;
    struct cache cache; /* path is NULL without --cache */
    struct offer offer;
    struct program program;
    struct version accepted; /* validated, and waiting for the restart or reload */
    struct version current;  /* the program runs it, or will be restarted with it */
    struct version fallback; /* replaces `current` if that fails */
    struct version worked;   /* the last version that worked, as in the cache */
};

/* Each step returns the time at which it must run again, or UINT64_MAX. */

/* Debounces and validates the offered version. */
uint64_t offer_step(struct wrapper *wrapper);
/* Prints and reports a rejection. The version is not tried again until another one has been offered. */
void offer_reject(struct wrapper *wrapper, const struct version *version, const char *reason,
                  const char *detail);
/* Ends a validation that is still running. */
void offer_cancel(struct wrapper *wrapper);

/* Makes `version` the current one, and reports it as applied. */
void program_set_version(struct wrapper *wrapper, const struct version *version);
/* Handles an exit of the program. */
void program_reap(struct wrapper *wrapper);
/* Starts, reloads or stops the program. */
uint64_t program_step(struct wrapper *wrapper);

#endif
