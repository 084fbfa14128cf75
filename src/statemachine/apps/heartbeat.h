/* heartbeat.h -- compares an instance's heartbeat with the state, and chooses the version to offer it.
 *
 * The same comparison tells the receiving node whether to attach a registration, the leader whether to log the
 * heartbeat, the state machine what to store, and a waiting request whether the state still describes its sender.
 *
 * Thread: any, on a held root. */
#ifndef RK_STATEMACHINE_APPS_HEARTBEAT_H
#define RK_STATEMACHINE_APPS_HEARTBEAT_H

#include "statemachine/apps/apps.h"
#include "statemachine/apps/incarnation.h"
#include "statemachine/apps/process.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/result.h"

struct sm_heartbeat_match {
    enum sm_reason refusal; /* see struct sm_command_heartbeat */
    struct sm_incarnation holder;
    bool has_app;
    struct sm_app app;
    bool has_check;
    struct registry_item check;
    bool has_report;
    struct sm_app_report report; /* what the heartbeat stores, with a kept or inferred rejection */
    struct sm_app_assignment assignment; /* zeros if it has none */
    bool needs_registration;
    bool is_restart; /* the results of the probes describe an earlier process */
    bool is_stored;  /* the heartbeat would change at most the output and the sequence number */
    struct sm_process_news news;
};

/* *ret points into `root` and `beat`. */
void sm_heartbeat_match(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                        struct sm_heartbeat_match *ret);
/* Returns false, with the rejection in *ret, if the heartbeat must not change anything. */
bool sm_heartbeat_admit(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                        const struct sm_heartbeat_match *match, struct sm_result *ret);
/* Whether a rollout needs this heartbeat in the log, as evidence of health. */
bool sm_heartbeat_is_awaited(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                             const struct sm_heartbeat_match *match);
/* Returns the number of the version that the instance should run now and has not received, or 0. */
uint64_t sm_heartbeat_offer(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                            const struct sm_heartbeat_match *match);

static inline bool sm_app_id_is_set(const struct rk_uuid *id)
{
    return !rk_uuid_equal(id, &(struct rk_uuid){.bytes = {0}});
}

static inline struct sm_command_check sm_heartbeat_update(const struct sm_command_heartbeat *beat)
{
    return (struct sm_command_check){.status = beat->status,
                                     .node = beat->report.node,
                                     .id = beat->check_id,
                                     .output = beat->output};
}

#endif
