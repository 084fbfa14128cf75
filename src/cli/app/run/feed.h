/* feed.h -- follows the version that the cluster offers to an instance, with blocking queries.
 *
 * Whatever goes wrong, the last offer stays. Thread: the main one. Memory: feed_done() frees. */
#ifndef RK_CLI_APP_RUN_FEED_H
#define RK_CLI_APP_RUN_FEED_H

#include "cli/app/run/version.h"
#include "cli/process/child.h"

enum feed_turn {
    FEED_UNKNOWN,   /* the offer is from the cache, or was not read for this instance */
    FEED_UNPACED,   /* the app has no policy */
    FEED_CANDIDATE, /* a running rollout has chosen the instance */
    FEED_NOW,       /* the cluster may have decided this from an outdated report */
    FEED_WAIT,      /* the program must keep running */
};

struct feed {
    struct child *child; /* its interrupts cancel any wait */
    const struct args *args;
    const struct instance *instance; /* borrowed; the one for which the offer is read, or NULL */
    struct version offered;
    enum feed_turn turn;
    bool has_candidate; /* the app has a rollout */
    bool needs_start;   /* no instance is known to have started with the offered candidate */
    bool is_stale;      /* set by the caller: the reads need no leader */
    bool skips_turn;    /* set by the caller: take a new offer even with FEED_WAIT */
    /* After an outage, a restore or a deregistration, the cluster may lack the instance's report. The caller clears this. */
    bool may_lack_report;
    bool is_incomplete;      /* the last read got a document, but not its variables */
    uint32_t failures;       /* consecutive failed reads */
    uint32_t failure_status; /* HTTP status of the failure that was printed last */
    uint64_t due_ms;         /* earliest time of the next read */
    uint64_t read_ms;        /* time of the last successful read */
    uint64_t index;          /* 0: the next read does not block */
    char etag[96];
    char version_index[RK_U64_DIGITS_MAX + 1];
    struct rk_buf headers;
    struct call call;
};

void feed_init(struct feed *feed, struct child *child, const struct args *args);
void feed_done(struct feed *feed);

/* Reads the stable version, retrying for up to --timeout. Returns CLI_DONE, or an exit status: CLI_REFUSED after printing
 * an error, or the status for a signal. */
int feed_begin(struct feed *feed);

/* Reads the stable version once. Returns false, with the failure in feed->call, and prints nothing then. */
bool feed_read_stable(struct feed *feed);
/* Replaces the offer with a stable version that was not read for this instance. */
void feed_set_offer(struct feed *feed, const struct version *version);

/* Whether feed_begin() failed because no node could serve, or because a cluster other than `cluster` responded. */
bool feed_is_cut_off(const struct feed *feed, const char *cluster);

/* Waits for a new offer, but not beyond `until_ms` (rk_boottime_ms()) or an interrupt. May return earlier. */
void feed_wait(struct feed *feed, const struct instance *instance, uint64_t until_ms);
/* Reads the offer at once. Returns false on failure. */
bool feed_read(struct feed *feed, const struct instance *instance);

/* Whether only a different version or a promotion would be news. A heartbeat reports those, but not a turn. */
bool feed_is_settled(const struct feed *feed, const char *applied_id);
/* Takes the ID of the stable version from the response to a heartbeat. */
void feed_set_stable(struct feed *feed, const char *id);
/* Returns how long a request that replaces feed_wait() may wait. If it is too early for one, sleeps and returns 0. */
uint64_t feed_wait_begin(struct feed *feed, uint64_t until_ms);
/* Has the offer read again. After a failure, a random delay keeps the clients of a node from reconnecting together. */
void feed_invalidate(struct feed *feed, bool has_failed);

#endif
