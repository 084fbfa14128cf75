#include "cli/app/app_timeline.h"

#include "base/clock.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "cli/app/app_summary.h"
#include "cli/call.h"
#include "cli/output.h"

#define NEXT_LINE "\n            "

/* Appends "2026-01-02T03:04:05Z" for a time of the API, which is in UTC and may have a fraction. */
static void time_append(struct rk_buf *out, const char *label, const json_t *object,
                        const char *name)
{
    enum { SECONDS_SIZE = 19 };
    const struct rk_bytes time = reply_bytes(object, name);

    if (time.size > SECONDS_SIZE) {
        rk_buf_append_text(out, label);
        output_append_safe(out, (struct rk_bytes){time.data, SECONDS_SIZE});
        rk_buf_append_byte(out, 'Z');
    }
}

static void wait_append(struct rk_buf *out, const json_t *wait)
{
    reply_append_field(out, "\nWaiting:    ", wait, "Cause");
    time_append(out, ", since ", wait, "Since");
    rk_buf_append_text(out, reply_is_true(wait, "MayBeOlder") ? " or earlier" : "");
    time_append(out, ", until ", wait, "Until");
    reply_append_field(out, NEXT_LINE, wait, "Message");
    reply_append_field(out, "\nTo do:      ", wait, "Advice");
}

/* The timeline also has the app's earlier rollouts, which would only distract here. */
static void events_append(struct rk_buf *out, const json_t *timeline)
{
    const struct rk_bytes gap = reply_bytes(timeline, "Incomplete");
    const json_t *events = json_object_get(timeline, "Events");
    const char *label = "\nTimeline:   ";
    size_t first = json_array_size(events);

    while (first > 0 && reply_take_number(json_array_get(events, first - 1), "Version") ==
                            reply_take_number(timeline, "Version")) {
        first--;
    }
    if (gap.size > 0) {
        rk_buf_append_text(out, label);
        rk_buf_append_text(
            out, rk_bytes_equal_text(gap, "new-leader")
                     ? "(earlier events were lost in a change of leader or a restore; see the logs)"
                     : "(earlier events were dropped; see the leader's log)");
        label = NEXT_LINE;
    }
    for (size_t i = first; i < json_array_size(events); i++) {
        time_append(out, label, json_array_get(events, i), "Time");
        reply_append_field(out, "  ", json_array_get(events, i), "Message");
        label = NEXT_LINE;
    }
}

/* Returns false if the token may not see the instances, and nothing was appended. */
static bool timeline_append(const struct cli *cli, const json_t *app, bool has_names,
                            struct rk_buf *out)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/timeline/",
                                  json_string_value(json_object_get(app, "Name")));

    if (has_names) {
        url_query(&call.url, "expanded");
    }
    if (call_send(&call) && call_json(&call) != NULL) {
        wait_append(out, json_object_get(call.json, "Wait"));
        events_append(out, call.json);
    } else if (client_may_pass(&call.response)) {
        rk_buf_append_text(out, "\nTimeline:   unavailable, because the leader did not respond");
    }
    const bool is_denied = call.response.status == HTTP_STATUS_FORBIDDEN;
    call_done(&call);
    return !is_denied;
}

void app_timeline_describe(const struct cli *cli, const json_t *app, struct rk_buf *out)
{
    if (!json_is_object(json_object_get(app, "Rollout")) || app_only_inherits(app)) {
        return;
    }
    client_set_deadline(rk_monotonic_ms() + APP_LEADER_TIMEOUT_MS);
    if (!timeline_append(cli, app, true, out)) {
        (void)timeline_append(cli, app, false, out);
    }
    client_clear_deadline();
}

void app_timeline_attach(struct call *status)
{
    json_t *app = status->cli->json ? reply_parse(&status->response) : NULL;

    if (json_is_object(json_object_get(app, "Rollout"))) {
        struct call call = call_begin(status->cli, "GET", "/v1/apps/timeline/",
                                      json_string_value(json_object_get(app, "Name")));
        client_set_deadline(rk_monotonic_ms() + APP_LEADER_TIMEOUT_MS);
        json_t *timeline = call_send(&call) ? reply_parse(&call.response) : NULL;
        if (json_object_set(app, "Wait", json_object_get(timeline, "Wait")) == 0) {
            char *text = json_dumps(app, JSON_COMPACT);
            rk_buf_reset(&status->response.body);
            rk_buf_append_text(&status->response.body, text != NULL ? text : "");
            free(text);
        }
        json_decref(timeline);
        client_clear_deadline();
        call_done(&call);
    }
    json_decref(app);
}

void app_timeline_cause_describe(const struct cli *cli, const char *name, struct rk_buf *out)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/timeline/", name);

    if (call_send(&call) && call_json(&call) != NULL) {
        const json_t *wait = json_object_get(call.json, "Wait");
        reply_append_field(out, "waiting: ", wait, "Cause");
        reply_append_field(out, ". ", wait, "Message");
        if (reply_is_true(wait, "NeedsPerson")) {
            reply_append_field(out, " ", wait, "Advice");
        }
    }
    call_done(&call);
}
