/* wrapper.h -- the state of `raftkv app run`, and the steps of its event loop.
 *
 * A version moves from feed.offered to `accepted` (offer.c), to `current` (program.c) and to `fallback` (fallback.c).
 * No step waits for a process or a timer, so TTL updates continue during a validation, a slow shutdown and a backoff.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_APP_RUN_WRAPPER_H
#define RK_CLI_APP_RUN_WRAPPER_H

#include "cli/app/run/feed.h"
#include "cli/app/run/local_check.h"
#include "cli/app/run/presence.h"
#include "cli/app/run/probe_server.h"
#include "cli/app/run/worker.h"
#include "cli/service/port_wait.h"

enum program_state {
    PROGRAM_DOWN, /* starts at due_ms */
    PROGRAM_RUNNING,
    PROGRAM_LEAVING,  /* waits until the instance has left discovery */
    PROGRAM_DRAINING, /* gets its stop signal at due_ms */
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

/* The result of the local checks for the latest process. */
enum health_state {
    HEALTH_STARTING,
    HEALTH_OVERDUE, /* has not passed within --min-uptime */
    HEALTH_PASSING, /* or there are no local checks */
    HEALTH_FAILING, /* has passed before */
};

struct health {
    enum health_state state;
    uint64_t starts; /* this and applied_ms are copied from struct program, to detect changes */
    uint64_t applied_ms;
    uint64_t ready_ms; /* earliest time at which the process is ready */
    uint64_t due_ms;
    uint32_t position; /* of the current check in args->checks */
    bool is_checking;
    bool is_reload_unchecked;
    char failure[PRESENCE_OUTPUT_SIZE]; /* not yet passed to the TTL check; empty if none */
    struct local_check check;
    struct port_wait port; /* takes the place of checks at a start */
    char **environment;
    struct probe_server *server; /* NULL without --probe-listen */
};

struct offer {
    char id[VERSION_ID_SIZE]; /* the offer that the other fields describe */
    uint64_t due_ms;          /* end of the debounce time and the splay */
    uint64_t latest_ms;       /* limit of due_ms while offers keep changing; 0 if none is waiting */
    struct version validating; /* exists while the validator runs */
    struct supervisor validator;
    bool is_cancelled;   /* the validator has been told to stop */
    uint64_t read_ms;    /* next read of the feed during a validation */
    uint64_t confirm_ms; /* earliest time at which to confirm the turn again */
};

struct reload {
    struct supervisor supervisor;
    bool is_running; /* for `accepted`, or without one for the return to `current` */
};

/* The version that was rejected last. It is tried again while it is the stable one. */
struct retry {
    char id[VERSION_ID_SIZE];
    uint32_t failures;
    bool has_exited; /* only a start can show that it works */
    uint64_t due_ms;
};

struct wrapper {
    const struct args *args;
    struct child child;
    struct feed feed;
    struct delivery delivery;
    struct presence presence;
    struct health health;
    struct worker worker;
    struct cache cache;      /* path is NULL without --cache */
    bool has_exported_cache; /* it is never replaced, because it is usually mounted read-only */
    uint64_t revert_ms;      /* earliest time of the next attempt to leave a candidate */
    struct offer offer;
    struct reload reload;
    struct retry retry;
    struct program program;
    struct version accepted; /* validated, and waiting for the restart or reload */
    struct version current;  /* the program runs it, or will be restarted with it */
    struct version fallback; /* replaces `current` if that fails */
    struct version worked;   /* the last version that worked, as in the cache */
    /* A program may refuse a reload and stay healthy, so the versions that it starts with are kept too. */
    struct version launched; /* of the latest process */
    struct version started;  /* of the last process that worked */
};

/* Makes `version` the one to start with, if it can be delivered and passes validation. */
bool first_version_try(struct wrapper *wrapper, const struct version *version);
/* Tries the offered version and those of the cache. Returns CLI_DONE, or the exit status. */
int first_version_choose(struct wrapper *wrapper);
/* Runs the program once, instead of the event loop. Returns the exit status. */
int job_run(struct wrapper *wrapper);

/* Each step returns the time at which it must run again, or UINT64_MAX. */

/* Debounces and validates the offered version. */
uint64_t offer_step(struct wrapper *wrapper);
/* Prints and reports a rejection. Schedules a retry. */
void offer_reject(struct wrapper *wrapper, const struct version *version, const char *reason,
                  const char *detail);
/* Returns 0 if a serving program may switch to `accepted` now. Otherwise returns when to ask again. */
uint64_t offer_confirm(struct wrapper *wrapper);
/* Ends a validation that is still running. */
void offer_cancel(struct wrapper *wrapper);

/* Makes `version` the current one, and reports it as applied. */
void program_set_version(struct wrapper *wrapper, const struct version *version);
/* Handles an exit of the program. */
void program_reap(struct wrapper *wrapper);
/* Starts, reloads or stops the program. */
uint64_t program_step(struct wrapper *wrapper);

/* Runs the local checks and updates the probes. Must directly follow program_step(). */
uint64_t health_step(struct wrapper *wrapper);
/* Ends a running check, and makes the instance live but not ready. */
void health_suspend(struct wrapper *wrapper);
/* Combines the results of the local checks and the cluster's checks. */
enum instance_probes health_read(struct wrapper *wrapper);
void health_done(struct health *health);

/* Delivers the accepted version, and starts the --reload-command. */
void reload_begin(struct wrapper *wrapper);
/* Returns whether the command is still running. Until it ends, offer_step() and program_step() must wait. */
bool reload_step(struct wrapper *wrapper);
/* Ends the command after an exit of the program, which then counts against the new version. */
void reload_cancel(struct wrapper *wrapper);

/* Offers the cache or the stable version of any member, whichever is newer, after feed_begin() was cut off. Returns false if
 * there is neither. */
bool outage_start(struct wrapper *wrapper);
/* After the cached versions were rejected at such a start, copies a member's older version to *ret. Returns false if there is none. */
bool outage_find_older(struct wrapper *wrapper, struct version *ret);
/* Offers the stable version to a canary that has been without a leader for too long. */
uint64_t outage_step(struct wrapper *wrapper);
/* Whether the program is returning to the stable version, and can tell nobody. */
bool outage_is_reverting(const struct wrapper *wrapper);

/* Chooses the version for the restart after an exit. */
void fallback_choose(struct wrapper *wrapper, const char *cause, bool is_early);
/* Records the current version once it has worked. */
uint64_t fallback_step(struct wrapper *wrapper);
/* Reads the cache, or sets cache.failure. */
void fallback_load(struct wrapper *wrapper);
/* Writes the cache, if there is one and a version has worked. */
void fallback_save(struct wrapper *wrapper);

#endif
