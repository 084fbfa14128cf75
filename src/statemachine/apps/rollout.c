/* rollout.c -- encodes, reads and describes rollouts.
 *
 *   rollout   u8 state, u8 reason, u64 number, ID, u64 first_number, steps, u8 step, u64 step_ms, u64 filled_ms,
 *             u32 chosen_count, u32 ready_count, u32 failures_count, u32 lost_count,
 *             the failure: u8 reason, text node, text service ID;
 *             since SM_GUARANTEES_LEVEL: u64 began_ms, u8 defers_changes, stops, pace, and traffic (traffic.c) if it has any
 *   stops     u8 weight, u64 last_ms, u64 excused_until_ms
 *   pace      u64 proven_number, u64 former_number, u64 written_off_ms, u8 is_hurried, u8 flags,
 *             and with HAS_HARM: harm (harm.c), u64 exchanged_ms
 */
#include "statemachine/apps/rows.h"

enum { IS_STALLED = 1, HAS_HARM = 2 };

void sm_rollout_write(struct rk_buf *out, const struct sm_rollout *rollout)
{
    rk_buf_append_byte(out, (uint8_t)rollout->state);
    rk_buf_append_byte(out, (uint8_t)rollout->reason);
    rk_write_u64(out, rollout->number);
    rk_buf_append(out, rollout->id.bytes, RK_UUID_SIZE);
    rk_write_u64(out, rollout->first_number);
    sm_app_steps_write(out, &rollout->steps);
    rk_buf_append_byte(out, (uint8_t)rollout->step);
    rk_write_u64(out, rollout->step_ms);
    rk_write_u64(out, rollout->filled_ms);
    rk_write_u32(out, rollout->chosen_count);
    rk_write_u32(out, rollout->ready_count);
    rk_write_u32(out, rollout->failures_count);
    rk_write_u32(out, rollout->lost_count);
    rk_buf_append_byte(out, (uint8_t)rollout->failure.reason);
    sm_app_text_write(out, rollout->failure.node);
    sm_app_text_write(out, rollout->failure.service_id);
}

void sm_rollout_tail_write(struct rk_buf *out, const struct sm_rollout *rollout)
{
    rk_write_u64(out, rollout->began_ms);
    rk_buf_append_byte(out, rollout->defers_changes);
    rk_buf_append_byte(out, rollout->stops.weight);
    rk_write_u64(out, rollout->stops.last_ms);
    rk_write_u64(out, rollout->stops.excused_until_ms);
    rk_write_u64(out, rollout->pace.proven_number);
    rk_write_u64(out, rollout->pace.former_number);
    rk_write_u64(out, rollout->pace.written_off_ms);
    rk_buf_append_byte(out, rollout->pace.is_hurried);
    const bool has_harm = rollout->harm.phase != SM_HARM_NONE;
    rk_buf_append_byte(
        out, (uint8_t)((rollout->pace.is_stalled ? IS_STALLED : 0) | (has_harm ? HAS_HARM : 0)));
    if (has_harm) {
        sm_harm_write(out, &rollout->harm);
        rk_write_u64(out, rollout->exchanged_ms);
    }
    sm_traffic_write(out, &rollout->traffic);
}

static void tail_read(struct rk_reader *in, struct sm_rollout *ret)
{
    ret->began_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->defers_changes = rk_read_u8(in, 0, 1) != 0;
    ret->stops.weight = rk_read_u8(in, 0, UINT8_MAX);
    ret->stops.last_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->stops.excused_until_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->pace.proven_number = rk_read_u64(in, 0, INT64_MAX);
    ret->pace.former_number = rk_read_u64(in, 0, INT64_MAX);
    ret->pace.written_off_ms = rk_read_u64(in, 0, UINT64_MAX);
    ret->pace.is_hurried = rk_read_u8(in, 0, 1) != 0;
    const uint8_t flags = rk_read_u8(in, 0, IS_STALLED | HAS_HARM);
    ret->pace.is_stalled = (flags & IS_STALLED) != 0;
    if ((flags & HAS_HARM) != 0) {
        sm_harm_read(in, &ret->harm);
        ret->exchanged_ms = rk_read_u64(in, 0, UINT64_MAX);
    }
    if (in->rest.size > 0) {
        sm_traffic_read(in, &ret->traffic);
    }
}

bool sm_rollout_read(const struct omap_entry *row, struct sm_rollout *ret)
{
    struct rk_reader in = {.rest = row->value};

    *ret = (struct sm_rollout){.cause_index = row->lock_index, .modify_index = row->modify_index};
    ret->state = (enum sm_rollout_state)rk_read_u8(&in, 0, SM_ROLLOUT_CANCELLED);
    ret->reason = (enum sm_rollout_reason)rk_read_u8(&in, 0, SM_ROLLOUT_INCONCLUSIVE);
    ret->number = rk_read_u64(&in, ret->state != SM_ROLLOUT_NONE, INT64_MAX);
    ret->id = sm_app_id_read(&in);
    ret->first_number = rk_read_u64(&in, 0, ret->number);
    sm_app_steps_read(&in, &ret->steps);
    ret->step = rk_read_u8(&in, 0, SM_APP_STEPS_MAX - 1);
    ret->step_ms = rk_read_u64(&in, 0, UINT64_MAX);
    ret->filled_ms = rk_read_u64(&in, 0, UINT64_MAX);
    ret->chosen_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->ready_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->failures_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->lost_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->failure.reason = (enum sm_rollout_reason)rk_read_u8(&in, 0, SM_ROLLOUT_STOPPED);
    ret->failure.node = sm_app_text_read(&in);
    ret->failure.service_id = sm_app_text_read(&in);
    if (in.rest.size > 0) {
        tail_read(&in, ret);
    } else if (ret->step > 0 && ret->step < ret->steps.count &&
               (ret->steps.items[0].unit != SM_APP_PAUSE || !sm_rollout_is_in_first_step(ret))) {
        ret->pace.proven_number = ret->number;
    }
    return rk_read_end(&in) == RK_OK &&
           (!sm_rollout_is_active(ret) || ret->step < ret->steps.count);
}

uint64_t sm_app_assigned_count(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                               enum sm_app_progress progress)
{
    struct app_key key;
    struct rk_bytes prefix = sm_app_key_of_assigned(&key, name, number, progress);

    prefix.size -= progress == SM_APP_UNASSIGNED;
    return omap_prefix_total(root->apps.orders, prefix).count;
}

void sm_rollout_count(const struct sm_root *root, struct rk_bytes name, struct sm_rollout *rollout)
{
    if (sm_rollout_is_active(rollout)) {
        rollout->chosen_count =
            rollout->lost_count +
            (uint32_t)sm_app_assigned_count(root, name, rollout->number, SM_APP_UNASSIGNED);
        rollout->ready_count =
            (uint32_t)sm_app_assigned_count(root, name, rollout->number, SM_APP_READY);
    }
}

struct sm_rollout sm_rollout_get(const struct sm_root *root, struct rk_bytes name)
{
    struct sm_rollout rollout = {.state = SM_ROLLOUT_NONE};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(root->apps.rows, sm_app_key(&key, APP_ROW_ROLLOUT, name), &row)) {
        (void)sm_rollout_read(&row, &rollout); /* validated when it was stored */
        sm_rollout_count(root, name, &rollout);
    }
    return rollout;
}

bool sm_rollout_is_in_first_step(const struct sm_rollout *rollout)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i <= rollout->step; i++) {
        count += rollout->steps.items[i].unit != SM_APP_PAUSE;
    }
    return count <= 1;
}

uint64_t sm_rollout_bake_ms(const struct sm_rollout *rollout, const struct sm_app_policy *policy)
{
    return rollout->steps.has_bake[rollout->step] ? rollout->steps.bakes_ms[rollout->step]
                                                  : policy->bake_ms;
}

uint64_t sm_rollout_round_ms(const struct sm_rollout *rollout, const struct sm_app_policy *policy)
{
    const uint64_t bake_ms = sm_rollout_bake_ms(rollout, policy);
    const uint64_t traffic_ms = rollout->traffic.state != SM_TRAFFIC_NONE
                                    ? policy->warm_up_ms + sm_app_traffic_timeout_ms(policy)
                                    : 0;

    return policy->ready_timeout_ms + (bake_ms > traffic_ms ? bake_ms : traffic_ms);
}

bool sm_app_next_unsettled(const struct sm_root *root, struct rk_bytes after, struct rk_bytes *ret)
{
    struct app_key key;
    const struct omap_cut cut = {.key = sm_app_key(&key, APP_ORDER_UNSETTLED, after),
                                 .side = OMAP_AFTER};
    struct omap_entry row;

    if (!sm_app_row_read(omap_first_after(root->apps.orders, cut).item,
                         (struct rk_bytes){.data = key.bytes, .size = 1}, &row)) {
        return false;
    }
    *ret = sm_app_key_rest(row.key, 1);
    return true;
}

bool sm_app_is_unsettled(const struct sm_root *root, struct rk_bytes name)
{
    struct app_key key;

    return omap_find(root->apps.orders, sm_app_key(&key, APP_ORDER_UNSETTLED, name)) != NULL;
}

/* -- versions -- */

static bool has_candidate(const struct sm_root *root, const struct sm_app *app)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);

    return sm_rollout_is_active(&rollout);
}

const char *sm_app_stage_text(const struct sm_root *root, const struct sm_app *app, uint64_t number)
{
    if (number == app->stable_number) {
        return "stable";
    }
    return number == app->unpromoted_number && has_candidate(root, app) ? "candidate" : "old";
}

uint64_t sm_app_previous_number(const struct sm_root *root, const struct sm_app *app)
{
    if (has_candidate(root, app)) {
        return app->stable_number;
    }
    return sm_app_stable_before(root, app->definition.name, app->stable_number);
}

/* -- texts -- */

struct description {
    const char *code;
    const char *message; /* NULL for a reason that adds nothing to the state */
};

static const struct description states[] = {
    [SM_ROLLOUT_NONE] = {"", ""},
    [SM_ROLLOUT_RUNNING] = {"running", "The chosen instances are trying the candidate."},
    [SM_ROLLOUT_WAITING] = {"waiting", "The rollout is waiting."},
    [SM_ROLLOUT_PAUSED] = {"paused", "The rollout is paused."},
    [SM_ROLLOUT_SUCCEEDED] = {"succeeded", "The candidate became the stable version."},
    [SM_ROLLOUT_FAILED] = {"failed", "The rollout failed."},
    [SM_ROLLOUT_ABORTED] = {"aborted", "The rollout was aborted on request."},
    [SM_ROLLOUT_ROLLED_BACK] = {"rolled-back", "The version was rolled back on request."},
    [SM_ROLLOUT_CANCELLED] = {"cancelled", "The rollout was cancelled."},
};

static const struct description reasons[] = {
    [SM_ROLLOUT_NO_REASON] = {"", NULL},
    [SM_ROLLOUT_REJECTED] = {"rejected", "An instance rejected the candidate."},
    [SM_ROLLOUT_EXITED] = {"exited", "The program of an instance exited with the candidate."},
    [SM_ROLLOUT_NOT_READY] =
        {"not-ready", "An instance was not healthy with the candidate within the ready timeout."},
    [SM_ROLLOUT_UNHEALTHY] = {"unhealthy", "An instance became unhealthy with the candidate."},
    [SM_ROLLOUT_SILENT] = {"silent", "An instance fell silent with the candidate."},
    [SM_ROLLOUT_NONE_HEALTHY] =
        {"no-healthy-instance",
         "No instance is healthy with the candidate, and none is left to try."},
    [SM_ROLLOUT_NO_INSTANCES] =
        {"no-instances",
         "Waiting for an instance that reports its version and has a health check."},
    [SM_ROLLOUT_PAUSE_STEP] = {"pause", "Waiting for someone to promote the candidate."},
    [SM_ROLLOUT_HEALTH_UNKNOWN] =
        {"health-unknown", "Waiting until the cluster can judge the health of instances again."},
    [SM_ROLLOUT_REQUESTED] = {"requested", NULL},
    [SM_ROLLOUT_REVERTED] = {"reverted",
                             "Its settings were reverted in the keys, or are now held back."},
    [SM_ROLLOUT_POLICY_REMOVED] = {"policy-removed", "The rollout policy was removed."},
    [SM_ROLLOUT_RESTORED] = {"restored", "A backup was restored."},
    [SM_ROLLOUT_STOPPED] = {"stopped",
                            "Instances were stopped repeatedly while they ran the candidate."},
    [SM_ROLLOUT_TRAFFIC] = {"traffic", NULL},
    [SM_ROLLOUT_HARM] = {"harm", NULL},
    [SM_ROLLOUT_INCONCLUSIVE] = {"inconclusive", NULL},
};

const char *sm_rollout_state_text(enum sm_rollout_state state)
{
    return states[state].code;
}

const char *sm_rollout_reason_text(enum sm_rollout_reason reason)
{
    return reasons[reason].code;
}

const char *sm_rollout_doubt_message(const struct sm_rollout *rollout)
{
    static const char *const messages[SM_TRAFFIC_STATES_COUNT] = {
        [SM_TRAFFIC_NONE] = "The chosen instances have not stayed healthy for a whole bake time.",
        [SM_TRAFFIC_MIN_REQUESTS] = "The candidate has served fewer requests than MinRequests.",
        [SM_TRAFFIC_MISSING] = "The instances with the candidate sent no request counts.",
        [SM_TRAFFIC_OUTAGE] = "Requests have failed or been slow with both versions.",
        [SM_TRAFFIC_UNVISITED] =
            "Only the stable instances completed requests. The candidate got none, or they hung.",
        [SM_TRAFFIC_UNREADABLE] =
            "The metrics of the instances with the candidate could not be read.",
        [SM_TRAFFIC_SUSPECT] =
            "The candidate had bad requests, and too few have been compared since.",
    };
    const char *message = messages[rollout->traffic.state];

    if (sm_rollout_has_stepped_back(rollout) && rollout->harm.phase != SM_HARM_UNKNOWN) {
        return rollout->harm.has_traffic
                   ? "The app's requests have not recovered, although the rollout has stepped back."
                   : "Much of the app is still down or gone, although the rollout has stepped "
                     "back.";
    }
    return message != NULL
               ? message
               : "The chosen instances have not stayed healthy and served well for long enough.";
}

const char *sm_rollout_message(const struct sm_rollout *rollout)
{
    const char *message = reasons[rollout->reason].message;

    if (rollout->state == SM_ROLLOUT_FAILED && rollout->steps.count == 0) {
        return "Healthy instances failed with the target of the rollback, so the former version is "
               "stable again.";
    }
    if (rollout->reason == SM_ROLLOUT_INCONCLUSIVE) {
        return sm_rollout_doubt_message(rollout);
    }
    if (rollout->reason == SM_ROLLOUT_HARM) {
        return rollout->harm.has_traffic
                   ? "Requests failed or were slow on much of the app each time that the candidate "
                     "was tried."
                   : "Much of the app went down each time that the candidate was tried.";
    }
    if (sm_rollout_has_stepped_back(rollout)) {
        return "The app was in trouble, so the rollout has stepped back to the stable version for "
               "now.";
    }
    return message != NULL ? message : states[rollout->state].message;
}
