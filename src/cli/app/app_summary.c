#include "cli/app/app_summary.h"

#include "base/clock.h"
#include "base/equal.h"
#include "cli/app/app_definition.h"
#include "cli/call.h"

static bool state_is(const json_t *rollout, const char *state)
{
    return rk_bytes_equal_text(reply_bytes(rollout, "State"), state);
}

bool rollout_is_in_progress(const json_t *rollout)
{
    return state_is(rollout, "running") || state_is(rollout, "waiting") ||
           state_is(rollout, "paused");
}

static bool rollout_failed_by_traffic(const json_t *rollout)
{
    return rk_bytes_equal_text(reply_bytes(rollout, "Reason"), "traffic");
}

bool app_gate_is(const json_t *app, const char *state)
{
    return state_is(json_object_get(app, "Gate"), state);
}

static bool rollback_has_failed(const json_t *rollout)
{
    return state_is(rollout, "failed") && json_array_size(json_object_get(rollout, "Steps")) == 0;
}

/* A failed rollback holds nothing back, but still raises an alert. */
bool app_only_inherits(const json_t *app)
{
    return reply_is_true(app, "OnlyInherited") &&
           !rollback_has_failed(json_object_get(app, "Rollout"));
}

uint64_t app_exits_count(const json_t *app)
{
    return reply_take_number(json_object_get(app, "Runs"), "Exits");
}

void rollout_describe(const json_t *app, struct rk_buf *out)
{
    const json_t *rollout = json_object_get(app, "Rollout");
    const size_t steps_count = json_array_size(json_object_get(rollout, "Steps"));
    const bool is_failed_rollback = rollback_has_failed(rollout);

    reply_append_field(out, is_failed_rollback ? "the rollback to version " : "version ", rollout,
                       "Version");
    reply_append_field(out, rollout_is_in_progress(rollout) ? " is " : " ", rollout, "State");
    if (rollout_is_in_progress(rollout) || (state_is(rollout, "failed") && !is_failed_rollback)) {
        reply_append_field(out, " at step ", rollout, "Step");
        rk_buf_append_text(out, " of ");
        rk_buf_append_u64(out, steps_count);
    }
    if (rollout_is_in_progress(rollout) && reply_take_number(rollout, "Chosen") > 0) {
        reply_append_field(out, ", with ", rollout, "Ready");
        reply_append_field(out, " of ", rollout, "Chosen");
        rk_buf_append_text(out, " chosen instances ready");
    }
    if (!state_is(rollout, "failed") && reply_take_number(rollout, "Failures") > 0) {
        reply_append_field(out, " (failures: ", rollout, "Failures");
        rk_buf_append_text(out, ")");
    }
    if (state_is(rollout, "succeeded") && app_exits_count(app) > 0 &&
        reply_take_number(rollout, "Version") == reply_take_number(app, "Version")) {
        rk_buf_append_text(out, ", but instances have exited since");
    }
    if (state_is(rollout, "failed")) {
        reply_append_field(out, " on ", rollout, "Instance");
        reply_append_field(out, " of node ", rollout, "Node");
    }
    if (!state_is(rollout, "running")) {
        reply_append_field(out, rollout_failed_by_traffic(rollout) ? ": " : ". ", rollout,
                           "Message");
    } else {
        reply_append_field(out, ". ", json_object_get(rollout, "Traffic"), "Message");
    }
}

void app_traffic_describe(const struct cli *cli, const json_t *app, const char *label,
                          struct rk_buf *out)
{
    const json_t *rollout = json_object_get(app, "Rollout");
    const json_t *traffic = json_object_get(rollout, "Traffic");

    if (traffic == NULL || rollout_failed_by_traffic(rollout)) {
        return;
    }
    if (!state_is(rollout, "running")) {
        reply_append_field(out, label, traffic, "Message");
        return;
    }
    struct call call = call_begin(cli, "GET", "/v1/apps/traffic/",
                                  json_string_value(json_object_get(app, "Name")));
    client_set_deadline(rk_monotonic_ms() + APP_LEADER_TIMEOUT_MS);
    if (call_send(&call) &&
        reply_take_number(call_json(&call), "Version") == reply_take_number(rollout, "Version")) {
        reply_append_field(out, label, call.json, "Requests");
        rk_buf_append_text(out, " requests to the candidate so far");
    }
    client_clear_deadline();
    call_done(&call);
}

void app_fault_describe(const json_t *app, struct rk_buf *out)
{
    reply_append_field(out, "", app, "Fault");
    reply_append_field(out, ": ", app, "FaultDetail");
}

void app_stall_describe(const json_t *app, struct rk_buf *out)
{
    rk_buf_append_text(out, "switched instances have not recovered, so no healthy one may switch. "
                            "Repair them, or write them off with `raftkv app promote ");
    reply_append_field(out, "", app, "Name");
    rk_buf_append_text(out, "`.");
}

struct app_lag app_lag_of(const json_t *app)
{
    return (struct app_lag){reply_take_number(app, "Behind"), reply_take_number(app, "Switching")};
}
