/* presence.h -- keeps the instance's registration, TTL check and report in line with the state of its program.
 *
 * The setters only record that state. presence_step() sends it, and repeats whatever the cluster may have lost.
 * It uses heartbeats (report.h). After the cluster has refused one, it uses separate requests (separate.h) for a while.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_APP_RUN_PRESENCE_H
#define RK_CLI_APP_RUN_PRESENCE_H

#include "cli/app/metrics/scraper.h"
#include "cli/app/run/delivery.h"
#include "cli/app/run/feed.h"
#include "cli/service/heartbeat.h"

enum { PRESENCE_OUTPUT_SIZE = 64 };

/* Consecutive failures of a kind of request, which is avoided until `until_ms`. */
struct setback {
    uint32_t count;
    uint64_t until_ms;
};

struct presence {
    struct heartbeat heartbeat;
    struct feed *feed;       /* borrowed */
    struct scraper *scraper; /* set and freed by the caller; NULL without --metrics */
    uint64_t incarnation;
    uint64_t restarts;
    uint64_t exits;                 /* those that the wrapper has not caused */
    char exited[VERSION_ID_SIZE];   /* the version of the last one */
    char started[VERSION_ID_SIZE];  /* the version of the running process at its start */
    char reverted[VERSION_ID_SIZE]; /* the candidate that it has left for want of a leader */
    uint64_t revert_after_ms;       /* from the last response; 0: never */
    uint64_t cut_off_ms;            /* since when no leader has responded; 0 if one does */
    uint64_t beat_ms;               /* of the last heartbeat that was counted */
    struct setback refused_beats;
    bool has_logged_refusal;
    struct setback failed_waits; /* a proxy may cut off every request that waits */
    char service[INSTANCE_NAME_SIZE];
    char output[PRESENCE_OUTPUT_SIZE]; /* of the TTL check while it is critical */
    uint64_t up_ms; /* when the TTL check may pass; UINT64_MAX while the program is down */
    /* The cluster knows that the program is down, or will never accept that news. */
    bool is_withdrawn;
    bool is_status_new; /* the next TTL update needs a new sequence number */
    /* Until then, the probes may describe an earlier process; 0 after their reset. */
    uint64_t stale_until_ms;
    bool awaits_checks; /* the local checks keep the TTL check from passing */
    bool holds_report;  /* a reload is not reported until the local checks have seen its effect */
    bool is_registration_due;
    bool is_report_due;
    char applied[VERSION_ID_SIZE];
    char rejected[VERSION_ID_SIZE];
    bool is_rejection_past; /* that version may be tried again, because another was offered since */
    const char *job;        /* static; NULL unless the program is a job */
    const char *reason;     /* static */
    char detail[DELIVERY_FAILURE_SIZE];
    uint32_t failures; /* consecutive steps with a failed request */
    uint64_t retry_ms; /* when to repeat a report or registration */
    bool is_refused;   /* the last of those failed for a lasting cause */
};

/* Call after instance_init(). The program counts as down. */
void presence_init(struct presence *presence, struct feed *feed);
/* Waits while an overloaded node defers new instances. An interrupt ends the wait. */
void presence_await_admission(struct presence *presence);
/* Call after heartbeat_begin(). */
void presence_begin(struct presence *presence);

/* Makes the instance critical. Everybody who may read the service sees `output`, so it must not quote the settings. */
void presence_set_down(struct presence *presence, const char *output);
/* Like presence_set_down(), but only for as long as `awaits_checks` is set. */
void presence_set_failing(struct presence *presence, const char *output);
/* Lets the instance pass from `up_ms` on, once its report has been sent. */
void presence_set_up(struct presence *presence, uint64_t up_ms);
/* Keeps the instance from passing on the probe results of the previous process. */
void presence_set_restarted(struct presence *presence);

/* Counts an exit of the program with the applied version. */
void presence_add_exit(struct presence *presence);

void presence_set_service(struct presence *presence, const char *service);
void presence_set_applied(struct presence *presence, const char *id);
/* Three empty strings clear the rejection. */
void presence_set_rejected(struct presence *presence, const char *id, const char *reason,
                           const char *detail);
void presence_report_again(struct presence *presence);
/* Also repeats the TTL update, which registers the instance if it is missing. */
void presence_refresh(struct presence *presence);

/* Sends the requests that are due. Returns the time of the next step, apart from the next TTL update. */
uint64_t presence_step(struct presence *presence);
/* Like feed_wait(), but keeps the TTL in mind. An idle instance waits in a heartbeat instead of a read. */
void presence_wait(struct presence *presence, uint64_t until_ms);

/* Sends the TTL status and the report now. Returns false after a failure that may pass. */
bool presence_confirm(struct presence *presence);

/* Sends the report of a job, which is "starting" or has "ended". Jobs use neither presence_init() nor presence_step(). */
bool presence_report_job(struct presence *presence, const char *job);

/* Tries for a few seconds to deliver the report and the critical status, before the process exits. */
void presence_flush(struct presence *presence);

#endif
