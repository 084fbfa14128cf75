#include "cli/app/metrics_source.h"

#include "base/clock.h"
#include "base/equal.h"
#include "cli/app/app_summary.h"

static void source_append(const json_t *source, const char *label, struct rk_buf *out)
{
    const struct rk_bytes state = reply_bytes(source, "State");

    rk_buf_append_text(out, label);
    if (rk_bytes_equal_text(state, "problem")) {
        rk_buf_append_text(out, "an instance sends no request counts");
        reply_append_field(out, ": ", source, "Message");
    } else {
        reply_append_field(out, rk_bytes_equal_text(state, "inexact") ? "warning: " : "", source,
                           "Message");
    }
}

void app_metrics_describe(const struct cli *cli, const json_t *app, const char *label,
                          struct rk_buf *out)
{
    /* The leader keeps no counts of an app without a policy. */
    if (!json_is_object(json_object_get(app, "Policy"))) {
        return;
    }
    struct call call = call_begin(cli, "GET", "/v1/apps/traffic/",
                                  json_string_value(json_object_get(app, "Name")));
    client_set_deadline(rk_monotonic_ms() + APP_LEADER_TIMEOUT_MS);
    if (call_send(&call) && json_is_object(json_object_get(call_json(&call), "Source"))) {
        source_append(json_object_get(call.json, "Source"), label, out);
    }
    client_clear_deadline();
    call_done(&call);
}
