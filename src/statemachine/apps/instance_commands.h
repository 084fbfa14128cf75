/* instance_commands.h -- the commands in which an instance of an app reports its state. command.h lists their types. */
#ifndef RK_STATEMACHINE_APPS_INSTANCE_COMMANDS_H
#define RK_STATEMACHINE_APPS_INSTANCE_COMMANDS_H

#include <stdint.h>

#include "base/bytes.h"
#include "raft/types.h"
#include "registry/registry.h"
#include "statemachine/session.h"

/* Why an instance rejected a version. The values are stored on disk. */
enum sm_app_reason {
    SM_APP_REASON_NONE,
    SM_APP_REASON_INVALID, /* the instance's own validation failed */
    SM_APP_REASON_EXITED,
    SM_APP_REASON_UNHEALTHY,
    SM_APP_REASON_ERROR, /* anything else */
};

/* The values are option bits of the command, and need feature level 10. */
enum sm_app_job { SM_APP_NO_JOB = 0, SM_APP_JOB_STARTING = 2, SM_APP_JOB_ENDED = 4 };

/* An instance has at most one report, which is removed with the instance. An identical report changes nothing.
 * Rejection: SM_KEY_MISSING (no such app, or no such instance of the app's service). */
struct sm_app_report {
    struct rk_bytes app;
    struct rk_bytes node;
    struct rk_bytes service_id;
    /* All zeros: none. An unknown ID may come from a cache or precede a restore. */
    struct rk_uuid applied;
    struct rk_uuid rejected;
    enum sm_app_reason reason;
    struct rk_bytes detail; /* about `rejected`; at most SM_APP_DETAIL_SIZE_MAX bytes */
    uint64_t sequence;      /* apps/sequence.h; 0: none */
    enum sm_app_job job;    /* only in the command */
    /* The remaining fields are not part of the command. */
    raft_index modify_index;
    uint64_t joined_ms; /* the time of the first report, or 0 once the instance has been healthy */
    /* When it last recovered from trouble that no switch explains, 0 if never, or SM_APP_HUNG. */
    uint64_t unwell_ms;
};

#define SM_HEARTBEAT_NUMBER_MAX ((UINT64_C(1) << 53) - 1) /* exact in every JSON parser */
enum { SM_HEARTBEAT_REGISTRATION_SIZE_MAX = 256 << 10 };

/* What a heartbeat says about its process (apps/process.h). An ID of zeros is none. Needs feature level 11. */
struct sm_process {
    struct rk_uuid started;  /* the version with which the program has started */
    struct rk_uuid reverted; /* the candidate that it has left for want of a leader */
    struct rk_uuid exited;   /* the version with which it exited last */
    uint64_t exits;
    uint64_t wall_ms; /* when the heartbeat was received */
};

/* The whole state of an instance (apps/heartbeat.h). Rejections: SM_STALE_INDEX (a late copy), SM_NOT_HOLDER (the
 * incarnation has ended; the body may have a u64 with which to continue), SM_CHECK_UNKNOWN (`notes` do not match),
 * SM_KEY_MISSING (no such app), SM_VALIDATION_OUTDATED (it needs a current registration), and those of a registration. */
struct sm_command_heartbeat {
    struct sm_app_report report;
    struct rk_uuid received;
    uint64_t incarnation;
    uint64_t sequence;
    uint64_t restarts;
    enum registry_status status;
    uint32_t digest; /* changes with the registration, even if that is not attached */
    struct rk_bytes check_id;
    struct rk_bytes output;
    struct rk_bytes notes; /* of the check, if the client registers itself; otherwise empty */
    struct rk_bytes registration; /* an encoded SM_COMMAND_REGISTER_DISPLACING, or empty */
    bool has_process;
    struct sm_process process; /* zeros without has_process */
    bool is_stopped;
    bool has_traffic;
    struct {
        uint64_t requests;
        uint64_t errors;
        uint64_t microseconds;
        /* The remaining fields need SM_EVIDENCE_LEVEL. */
        uint64_t declined;
        uint64_t active;
        bool has_declined;
        bool has_active;
        uint8_t source; /* enum sm_traffic_source */
        struct rk_bytes source_text;
    } traffic;
};

#endif
