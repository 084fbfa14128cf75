#include "statemachine/apps/heartbeat.h"

#include "base/equal.h"
#include "registry/check.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/sequence.h"
#include "statemachine/levels.h"

/* Whether this is the first heartbeat of a process, rather than of one that the cluster has forgotten. */
static bool is_start(const struct sm_command_heartbeat *beat, const struct sm_incarnation *holder)
{
    return beat->notes.size == 0 && beat->incarnation != holder->number &&
           !sm_app_id_is_set(&beat->received);
}

/* -- ownership -- */

static bool check_find(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                       struct registry_item *ret)
{
    return registry_get(&root->registry, REGISTRY_CHECK, beat->report.node, beat->check_id, ret) &&
           registry_text(&ret->record, REGISTRY_CHECK_TTL).data != NULL &&
           rk_bytes_equal(registry_text(&ret->record, REGISTRY_CHECK_SERVICE_ID),
                          beat->report.service_id);
}

/* For a client that registers itself. A report implies that its instance has the app's service. */
static bool owns_check(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                       const struct sm_heartbeat_match *match)
{
    struct registry_item instance;

    return match->has_check &&
           rk_bytes_equal(registry_text(&match->check.record, REGISTRY_CHECK_NOTES), beat->notes) &&
           (match->has_report || !match->has_app ||
            (registry_get(&root->registry, REGISTRY_SERVICE, beat->report.node,
                          beat->report.service_id, &instance) &&
             rk_bytes_equal(registry_text(&instance.record, REGISTRY_SERVICE_NAME),
                            match->app.definition.service)));
}

static enum sm_reason refusal_of(const struct sm_root *root,
                                 const struct sm_command_heartbeat *beat,
                                 const struct sm_heartbeat_match *match)
{
    const struct sm_incarnation *holder = &match->holder;
    const bool is_holder = beat->incarnation == holder->number;

    if (is_holder && beat->sequence < holder->sequence) {
        return SM_STALE_INDEX;
    }
    if (beat->notes.size > 0) {
        if (!owns_check(root, beat, match)) {
            return SM_CHECK_UNKNOWN;
        }
        return beat->sequence < sm_sequence_get(root, beat->report.node, beat->report.service_id)
                   ? SM_STALE_INDEX
                   : SM_DONE;
    }
    /* The highest number has no successor, so it must not reserve the ID of an instance that has left. */
    const bool is_free =
        holder->number == SM_HEARTBEAT_NUMBER_MAX && holder->state != SM_INCARNATION_LISTED;
    if ((beat->incarnation < holder->number && !is_free) ||
        (is_holder && holder->state == SM_INCARNATION_STOPPED && !beat->is_stopped)) {
        return SM_NOT_HOLDER;
    }
    /* Deleting an app must not take its running instances out of service discovery. */
    return match->has_app || (is_holder && (match->has_check || beat->is_stopped)) ? SM_DONE
                                                                                   : SM_KEY_MISSING;
}

/* A running process never takes the ID from a live one, or two of them would alternate for ever. */
static bool may_take_over(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                          const struct sm_incarnation *holder)
{
    struct registry_item instance;

    return !sm_app_id_is_set(&beat->received) || holder->state != SM_INCARNATION_LISTED ||
           !registry_get(&root->registry, REGISTRY_SERVICE, beat->report.node,
                         beat->report.service_id, &instance) ||
           sm_app_checks_read(&root->registry, &instance).is_silent;
}

/* The node that built the registration may not have known of a new service name. */
static bool registers_service(const struct sm_command_heartbeat *beat, struct rk_bytes service)
{
    struct registry_record record;
    struct sm_command command;

    return sm_command_decode(beat->registration, &command) == RK_OK &&
           registry_record_read(REGISTRY_SERVICE, command.registration.service_record, &record) &&
           rk_bytes_equal(registry_text(&record, REGISTRY_SERVICE_NAME), service);
}

bool sm_heartbeat_admit(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                        const struct sm_heartbeat_match *match, struct sm_result *ret)
{
    ret->reason = match->refusal;
    if (match->refusal == SM_NOT_HOLDER && match->holder.number < SM_HEARTBEAT_NUMBER_MAX &&
        may_take_over(root, beat, &match->holder)) {
        rk_write_u64(&ret->body, match->holder.number + 1);
    }
    if (match->needs_registration && !registers_service(beat, match->app.definition.service)) {
        ret->reason = SM_VALIDATION_OUTDATED;
    }
    return ret->reason == SM_DONE;
}

/* -- rejections -- */

/* A rejection stays visible after the instance has returned to its version, until it moves on or tries again. That of the
 * stable version is not kept, because it would let the instance switch without a turn. */
static bool rejection_is_kept(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                              const struct sm_app *app, const struct sm_app_report *old)
{
    const struct rk_uuid *applied = &beat->report.applied;
    const bool has_moved_on = sm_app_id_is_set(&old->applied) && sm_app_id_is_set(applied) &&
                              !rk_uuid_equal(&old->applied, applied) &&
                              !rk_uuid_equal(&old->applied, &old->rejected);

    return sm_app_id_is_set(&old->rejected) && !has_moved_on &&
           !rk_uuid_equal(&beat->received, &old->rejected) &&
           !sm_app_version_has_id(root, old->app, app->stable_number, &old->rejected);
}

static void rejection_complete(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                               const struct sm_app_report *old, struct sm_heartbeat_match *match)
{
    struct sm_app_report *report = &match->report;
    struct sm_app_version assigned;

    if (rejection_is_kept(root, beat, &match->app, old)) {
        report->rejected = old->rejected;
        report->reason = old->reason;
        report->detail = old->detail;
    }
    if (!is_start(beat, &match->holder)) {
        return;
    }
    const struct sm_app_assignment assignment = match->assignment;
    /* A program that was already down may have died of the stable version, so its next start must get the candidate. */
    const bool awaits_cure =
        sm_rules_at(root->feature_level).has_evidence && !sm_app_was_healthy(&assignment) &&
        !sm_app_version_has_id(root, old->app, assignment.number, &old->applied);
    /* An orderly stop would have removed the report. The predecessor may have died before it could confirm the candidate. */
    if (!awaits_cure && sm_app_version_get(root, old->app, assignment.number, &assigned) &&
        assigned.standing == SM_APP_UNPROMOTED && !rk_uuid_equal(&report->rejected, &assigned.id)) {
        report->rejected = assigned.id;
        report->reason = SM_APP_REASON_EXITED;
        report->detail = REGISTRY_BYTES("the previous process ended without an orderly stop");
    }
}

/* -- the comparison -- */

void sm_heartbeat_match(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                        struct sm_heartbeat_match *ret)
{
    const struct sm_app_report *sent = &beat->report;
    const bool is_managed = beat->notes.size == 0;
    struct sm_app_report old = {.modify_index = 0};

    *ret = (struct sm_heartbeat_match){
        .holder = sm_incarnation_get(root, sent->node, sent->service_id), .report = *sent};
    ret->has_app = sm_app_get(root, sent->app, &ret->app);
    ret->has_check = check_find(root, beat, &ret->check);
    ret->has_report = sm_app_report_get(root, sent->node, sent->service_id, &old) &&
                      rk_bytes_equal(old.app, sent->app);
    if (ret->has_report) {
        ret->assignment = sm_app_assignment_get(root, sent);
    }
    ret->refusal = refusal_of(root, beat, ret);
    if (ret->refusal != SM_DONE) {
        return;
    }
    if (is_managed && ret->has_report && !sm_app_id_is_set(&sent->rejected)) {
        rejection_complete(root, beat, &old, ret);
    }
    const bool is_holder = beat->incarnation == ret->holder.number;
    if (beat->is_stopped) {
        /* Otherwise a candidate that hangs its program until a liveness probe stops it would never fail. */
        if (sm_app_id_is_set(&beat->received) && !sm_app_id_is_set(&sent->rejected)) {
            ret->report.applied = beat->received;
        }
        ret->is_stored = is_holder && ret->holder.state == SM_INCARNATION_STOPPED;
        return;
    }
    const bool is_listed = is_holder && ret->holder.state == SM_INCARNATION_LISTED;
    ret->needs_registration =
        is_managed && ret->has_app &&
        !(is_listed && ret->has_check && ret->has_report && ret->holder.digest == beat->digest);
    ret->is_restart = is_holder
                          ? beat->restarts > ret->holder.restarts
                          : is_start(beat, &ret->holder) || (!is_managed && beat->restarts > 0);
    ret->is_stored = is_listed && !ret->needs_registration && !ret->is_restart &&
                     registry_check_status(&ret->check) == beat->status &&
                     (!ret->has_app || sm_app_reports_are_equal(&old, &ret->report));
    ret->news = sm_process_compare(root, beat, ret, &old);
    ret->is_stored = ret->is_stored && !sm_process_has_news(&ret->news);
}

bool sm_heartbeat_is_awaited(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                             const struct sm_heartbeat_match *match)
{
    return match->has_check && beat->status != REGISTRY_CRITICAL &&
           (!match->has_report || match->assignment.progress == SM_APP_SWITCHING) &&
           sm_app_awaits_check(root, &match->check);
}

/* -- offers -- */

uint64_t sm_heartbeat_offer(const struct sm_root *root, const struct sm_command_heartbeat *beat,
                            const struct sm_heartbeat_match *match)
{
    const struct sm_app_report *report = &match->report;

    /* A turn that rests on an outdated report, as after a restore, could restart the instance without a slot. */
    if (!match->is_stored || !match->has_report) {
        return 0;
    }
    struct sm_app_target target =
        sm_app_target_of_report(root, &match->app, report, &match->assignment);
    /* An instance that has failed with a candidate waits for the leader, unless it has nothing else to run. */
    if (target.number != match->app.stable_number &&
        (sm_app_version_has_id(root, report->app, target.number, &report->rejected) ||
         match->assignment.progress >= SM_APP_LAPSED)) {
        target = (struct sm_app_target){.number = match->app.stable_number,
                                        .must_wait = sm_app_id_is_set(&report->applied)};
    }
    return target.must_wait ||
                   sm_app_version_has_id(root, report->app, target.number, &beat->received)
               ? 0
               : target.number;
}
