#include "cli/app/rollout_events.h"

#include <string.h>

#include "base/clock.h"
#include "cli/app/app_summary.h"
#include "cli/call.h"
#include "cli/point.h"
#include "cli/reply.h"

enum { REQUEST_TIMEOUT_MS = 3000, TEXT_SIZE_MAX = 64 << 10, NAMES_IN_TEXT_MAX = 10 };

/* A member that is added to an app: the cause of the wait that was reported last. */
static const char reported_wait[] = "ReportedWait";

struct finder {
    const struct cli *cli;
    const json_t *app;
    json_t *events;
    json_t *timeline; /* owned; NULL if it is not needed or not available */
};

struct event {
    const char *kind;
    uint64_t number;
    const char *reason;
    const char *detail;
    const char *advice;
};

static bool is_same(const json_t *one, const json_t *other, const char *name)
{
    return json_equal(json_object_get(one, name), json_object_get(other, name));
}

/* Returns NULL after a failure, because an event without its details is better than none. */
static json_t *details_fetch(const struct finder *finder, const char *path, uint64_t number)
{
    struct call call = call_begin(finder->cli, "GET", path, reply_text(finder->app, "Name"));

    if (number > 0) {
        url_number(&call.url, "version", number);
    }
    client_set_deadline(rk_monotonic_ms() + REQUEST_TIMEOUT_MS);
    json_t *details = call_send(&call) ? json_incref(call_json(&call)) : NULL;
    client_clear_deadline();
    call_done(&call);
    return details;
}

/* -- one event -- */

static json_t *summary_of(const json_t *event)
{
    const json_t *settings = json_object_get(event, "Settings");
    const json_t *author = json_object_get(event, "Author");
    struct rk_buf text;

    rk_buf_init(&text, TEXT_SIZE_MAX);
    rk_buf_printf(&text, "%s version %llu: %s", reply_text(event, "App"),
                  (unsigned long long)reply_take_number(event, "Version"),
                  reply_text(event, "Event"));
    reply_append_field(&text, " (", event, "Detail");
    rk_buf_append_text(&text, *reply_text(event, "Detail") != '\0' ? ")" : "");
    for (size_t i = 0; i < json_array_size(settings) && i < NAMES_IN_TEXT_MAX; i++) {
        rk_buf_append_text(&text, i == 0 ? "; settings: " : ", ");
        rk_buf_append_text(&text, json_string_value(json_array_get(settings, i)) != NULL
                                      ? json_string_value(json_array_get(settings, i))
                                      : "");
    }
    if (json_array_size(settings) > NAMES_IN_TEXT_MAX) {
        rk_buf_printf(&text, " and %zu more", json_array_size(settings) - NAMES_IN_TEXT_MAX);
    }
    reply_append_field(&text, "; author: ", author,
                       *reply_text(author, "Description") != '\0' ? "Description" : "Address");
    reply_append_field(&text, "; message: ", event, "Message");
    reply_append_field(&text, "; to do: ", event, "Advice");
    json_t *summary = json_stringn((const char *)text.data, text.size);
    rk_buf_done(&text);
    return summary;
}

static void event_add(const struct finder *finder, struct event event)
{
    json_t *change = details_fetch(finder, "/v1/apps/change/", event.number);
    const json_t *settings = json_object_get(change, "Settings");
    const struct point now = point_of_time(rk_wall_ms());
    json_t *object =
        json_pack("{ss ss ss sI ss ss ss sO? ss so sb}", "Time", now.text, "Event", event.kind,
                  "App", reply_text(finder->app, "Name"), "Version", (json_int_t)event.number,
                  "Reason", event.reason != NULL ? event.reason : "", "Detail",
                  event.detail != NULL ? event.detail : "", "Advice",
                  event.advice != NULL ? event.advice : "", "Author",
                  json_object_get(change, "Author"), "Message", reply_text(change, "Message"),
                  "Settings", settings != NULL ? json_deep_copy(settings) : json_array(), "Partial",
                  !json_is_false(json_object_get(change, "Partial")));
    (void)json_object_set_new(object, "Text", summary_of(object));
    (void)json_array_append_new(finder->events, object);
    json_decref(change);
}

/* `source` is a rollout, or the last event of one in the timeline. Neither quotes what an instance has reported. */
static void end_add(const struct finder *finder, const json_t *source)
{
    event_add(finder, (struct event){.kind = reply_text(source, "State"),
                                     .number = reply_take_number(source, "Version"),
                                     .reason = reply_text(source, "Reason"),
                                     .detail = reply_text(source, "Message")});
}

/* -- transitions -- */

/* Returns the place in the timeline after the end of the rollout, or 0. The numbers of versions do not tell which events are
 * later, because a rollback has the number of the version that it withdraws. */
static size_t place_after(const json_t *events, const json_t *rollout)
{
    for (size_t place = json_array_size(events); place > 0; place--) {
        const json_t *event = json_array_get(events, place - 1);
        if (is_same(event, rollout, "Version") && is_same(event, rollout, "State")) {
            return place;
        }
    }
    return 0;
}

/* Reports what happened after the state `old`, and before the rollout `now` began. */
static void missed_add(const struct finder *finder, const json_t *old, const json_t *now)
{
    const json_t *events = json_object_get(finder->timeline, "Events");
    const uint64_t old_number = reply_take_number(old, "Version");
    const uint64_t now_number = reply_take_number(now, "Version");
    bool is_open = rollout_is_in_progress(old);

    for (size_t i = place_after(events, old); i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        const uint64_t number = reply_take_number(event, "Version");
        const char *kind = reply_text(event, "Kind");
        const bool is_between = number > old_number && number < now_number;
        const bool is_end = strcmp(kind, "ended") == 0;
        if (is_between && strcmp(kind, "started") == 0) {
            event_add(finder, (struct event){.kind = "started", .number = number});
        } else if ((is_end || strcmp(kind, "replaced") == 0) &&
                   (is_between || (is_open && number == old_number))) {
            is_open = is_open && number != old_number;
            if (is_end) {
                end_add(finder, event);
            } else {
                event_add(finder, (struct event){.kind = "replaced", .number = number});
            }
        }
    }
    if (is_open) {
        const bool is_stable = reply_take_number(finder->app, "Version") == old_number;
        event_add(finder,
                  (struct event){.kind = is_stable ? "succeeded" : "ended", .number = old_number});
    }
}

static void rollout_compare(const struct finder *finder, const json_t *old, const json_t *now)
{
    const uint64_t number = reply_take_number(now, "Version");
    const bool is_active = rollout_is_in_progress(now);
    const bool is_other = !is_same(old, now, "VersionID");
    /* The rollback of a stable version has no steps. */
    const bool has_steps = reply_take_number(now, "Step") > 0;

    if (is_other) {
        missed_add(finder, old, now);
    }
    /* A restore brings back rollouts that ended long ago. */
    if (!json_is_object(now) ||
        (is_other && has_steps && !is_active && number < reply_take_number(old, "Version"))) {
        return;
    }
    if (is_other && has_steps) {
        event_add(finder, (struct event){.kind = "started", .number = number});
    }
    if (!is_active && (is_other || !is_same(old, now, "State"))) {
        end_add(finder, now);
    }
}

/* Without a policy, a version becomes stable without a rollout. */
static void stable_compare(const struct finder *finder, const json_t *before, size_t first_event)
{
    const uint64_t number = reply_take_number(finder->app, "Version");
    bool is_explained = number <= reply_take_number(before, "Version");

    for (size_t i = first_event; i < json_array_size(finder->events); i++) {
        const json_t *event = json_array_get(finder->events, i);
        is_explained |= reply_take_number(event, "Version") == number ||
                        strcmp(reply_text(event, "Event"), "rolled-back") == 0;
    }
    if (!is_explained) {
        event_add(finder, (struct event){.kind = "applied", .number = number});
    }
}

/* Returns an event without a reason if no person is needed. The replicated state shows the most common waits, also if the
 * leader does not respond. */
static struct event wait_of(const struct finder *finder, const json_t *rollout)
{
    const json_t *wait = json_object_get(finder->timeline, "Wait");
    const char *reason = rollout_is_in_progress(rollout) ? reply_text(rollout, "Reason") : "";
    struct event event = {.kind = "waiting", .number = reply_take_number(rollout, "Version")};

    if (reply_is_true(finder->app, "Stalled")) {
        event.reason = "stalled";
    } else if (strcmp(reason, "pause") == 0) {
        event.reason = "promotion";
    } else if (strcmp(reason, "no-instances") == 0 || strcmp(reason, "inconclusive") == 0) {
        event.reason = reason;
    }
    if (is_same(finder->timeline, rollout, "Version") &&
        (reply_is_true(wait, "NeedsPerson") ||
         (event.reason != NULL && strcmp(event.reason, reply_text(wait, "Cause")) == 0))) {
        event.reason = event.reason != NULL ? event.reason : reply_text(wait, "Cause");
        event.detail = reply_text(wait, "Message");
        event.advice = reply_text(wait, "Advice");
    } else if (rollout_is_in_progress(rollout)) {
        event.detail = reply_text(rollout, "Message");
    }
    return event;
}

void rollout_events_find(const struct cli *cli, const json_t *before, json_t *app, bool checks_wait,
                         json_t *events)
{
    struct finder finder = {.cli = cli, .app = app, .events = events};
    const json_t *old = json_object_get(before, "Rollout");
    const json_t *now = json_object_get(app, "Rollout");
    const size_t first_event = json_array_size(events);
    const bool is_same_step = is_same(old, now, "VersionID") && is_same(old, now, "Step");
    const bool has_moved = (json_is_object(old) || json_is_object(now)) &&
                           !(is_same_step && is_same(old, now, "State") &&
                             is_same(old, now, "Reason") && is_same(before, app, "Stalled"));
    const bool may_wait = rollout_is_in_progress(now) || reply_is_true(app, "Stalled");
    const char *reported = is_same_step && may_wait ? reply_text(before, reported_wait) : "";

    if (has_moved || (checks_wait && may_wait)) {
        finder.timeline = details_fetch(&finder, "/v1/apps/timeline/", 0);
        if (has_moved) {
            rollout_compare(&finder, old, now);
        }
        const struct event wait = wait_of(&finder, now);
        if (may_wait && wait.reason != NULL && strcmp(wait.reason, reported) != 0) {
            event_add(&finder, wait);
            reported = wait.reason;
        }
    }
    stable_compare(&finder, before, first_event);
    (void)json_object_set_new(app, reported_wait, json_string(reported));
    json_decref(finder.timeline);
}
