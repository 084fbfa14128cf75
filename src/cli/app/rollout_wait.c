#include "cli/app/rollout_wait.h"

#include "base/clock.h"
#include "base/equal.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "cli/app/app_definition.h"
#include "cli/app/app_timeline.h"
#include "cli/app/freeze_text.h"
#include "cli/secrets.h"

enum {
    PAUSE_MS_MIN = 50,
    PAUSE_MS_MAX = 1000,
    OUTAGE_MS_MAX = 60 * 1000,
    CAUSE_PERIOD_MS = 2000,
    LINE_SIZE_MAX = 16384,
};

enum outcome { OUTCOME_OPEN, OUTCOME_DONE, OUTCOME_FAILED, OUTCOMES_COUNT };

struct wait {
    const struct cli *cli;
    const struct waited_keys *keys; /* NULL: all keys of one app */
    uint64_t index;                 /* at which the wait began */
    /* An object for each app, by name:
     *   Layers    those that it had at first
     *   Line      the line that was printed last
     *   Cause     the same for the cause of the wait
     *   CauseMs   when the cause was last requested, or the app first had to be waited for
     *   Carrier   the ID of the first version that was seen to have all the settings
     *   LaggedMs  when instances began to lag, or a healthy one was last seen without the settings
     *   Followed  true if the wait has followed the rollout of that version */
    json_t *notes;
    size_t counts[OUTCOMES_COUNT];
    bool has_new_failure;
    bool has_requested_cause; /* for the current response */
};

/* One app in one response. */
struct poll {
    struct wait *wait;
    const json_t *app;
    json_t *note;
    struct rk_buf line;
};

static void keys_select(const struct waited_keys *keys, struct call *call)
{
    if (keys != NULL && *keys->prefix != '\0') {
        url_parameter(&call->url, "key", keys->prefix);
        url_query(&call->url, "recurse");
    }
}

/* -- the outcome for one app -- */

static enum outcome fail(struct poll *poll, const char *cause)
{
    rk_buf_append_text(&poll->line, cause);
    return OUTCOME_FAILED;
}

static enum outcome rollout_follow(struct poll *poll)
{
    const bool is_frozen = json_object_get(poll->app, "Freeze") != NULL;

    if (is_frozen && !rollout_is_in_progress(json_object_get(poll->app, "Rollout"))) {
        rk_buf_append_text(&poll->line, "the change waits");
        return OUTCOME_OPEN;
    }
    rollout_describe(poll->app, &poll->line);
    if (reply_is_true(poll->app, "Deferred")) {
        rk_buf_append_text(&poll->line, is_frozen ? " (newer changes wait)"
                                                  : " (newer changes wait for its first step)");
    }
    return OUTCOME_OPEN;
}

/* The server's clock for ready timeouts stands still while the log is idle, so the wait has its own. */
static bool instances_are_late(const struct poll *poll, struct app_lag lag)
{
    const char *timeout =
        json_string_value(json_object_get(json_object_get(poll->app, "Policy"), "ReadyTimeout"));
    const uint64_t now_ms = rk_monotonic_ms();
    int64_t timeout_ns = 0;

    if (lag.healthy_count > 0 || json_object_get(poll->note, "LaggedMs") == NULL) {
        json_object_set_new(poll->note, "LaggedMs", json_real((double)now_ms));
    }
    return timeout != NULL && rk_parse_duration(timeout, &timeout_ns) == RK_OK &&
           now_ms - reply_take_number(poll->note, "LaggedMs") > (uint64_t)timeout_ns / NS_PER_MS;
}

/* Returns the number of instances that are down or reject the stable version, or 0 if any instance serves it. */
static uint64_t outage_size(const json_t *app)
{
    return reply_take_number(app, "Serving") == 0 ? reply_take_number(app, "Failing") : 0;
}

static void lag_append(struct rk_buf *line, uint64_t count)
{
    rk_buf_append_text(line, ", and ");
    rk_buf_append_u64(line, count);
    rk_buf_append_text(line, count == 1 ? " instance has" : " instances have");
    rk_buf_append_text(line, " yet to switch");
}

/* The stable version has the settings. */
static enum outcome instances_follow(struct poll *poll)
{
    const json_t *counts = json_object_get(poll->app, "Counts");
    const struct app_lag lag = app_lag_of(poll->app);
    const uint64_t count = lag.healthy_count + lag.switching_count;
    const uint64_t failing_count = outage_size(poll->app);
    struct rk_buf *line = &poll->line;

    reply_append_field(line, "version ", poll->app, "Version");
    rk_buf_append_text(line, " is stable");
    if (!app_definition_has_policy(poll->app)) {
        rk_buf_append_text(line, " (no rollout policy, so its instances were not checked)");
        return OUTCOME_DONE;
    }
    if (count == 0 && failing_count == 0) {
        (void)json_object_del(poll->note, "LaggedMs"); /* a later restart gets its own timeout */
    }
    if (count > 0 && !instances_are_late(poll, lag)) {
        lag_append(line, count);
        return OUTCOME_OPEN;
    }
    if (failing_count > reply_take_number(counts, "Rejecting") && !instances_are_late(poll, lag)) {
        rk_buf_append_text(line, ", and its instances have yet to recover");
        return OUTCOME_OPEN;
    }
    if (failing_count > 0) {
        rk_buf_append_text(line, ", but no healthy instance runs it");
    }
    if (reply_take_number(counts, "Rejecting") > 0) {
        reply_append_field(line, " (instances that reject their version: ", counts, "Rejecting");
        rk_buf_append_byte(line, ')');
    }
    return failing_count > 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

static void carrier_note(const struct poll *poll, const json_t *version)
{
    if (json_object_get(poll->note, "Carrier") == NULL) {
        json_object_set(poll->note, "Carrier", json_object_get(version, "VersionID"));
    }
}

/* Returns the first entry of Unserved that has this state and is the caller's, or NULL. */
static const json_t *unserved_find(const struct poll *poll, const char *state)
{
    const json_t *entries = json_object_get(poll->app, "Unserved");
    const struct waited_keys *keys = poll->wait->keys;

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        if (rk_bytes_equal_text(reply_bytes(entry, "State"), state) &&
            (keys == NULL || !keys->is_foreign(keys->context, reply_bytes(entry, "Key")))) {
            return entry;
        }
    }
    return NULL;
}

/* The reason is empty if the predecessor is hidden. The other reasons last until somebody acts. */
static enum outcome gate_follow(struct poll *poll)
{
    const json_t *gate = json_object_get(poll->app, "Gate");
    const struct rk_bytes reason = reply_bytes(gate, "Reason");

    reply_append_field(&poll->line, "", gate, "Message");
    return reason.size == 0 || rk_bytes_equal_text(reason, "rollout") ? OUTCOME_OPEN
                                                                      : OUTCOME_FAILED;
}

static enum outcome settings_follow(struct poll *poll)
{
    const json_t *rollout = json_object_get(poll->app, "Rollout");
    const json_t *overwritten = unserved_find(poll, "overwritten");
    const json_t *held = unserved_find(poll, "held");
    const bool is_tried = unserved_find(poll, "candidate") != NULL;

    if (overwritten != NULL) {
        rk_buf_append_text(&poll->line, "a setting");
        reply_append_field(&poll->line, " of ", overwritten, "Key");
        return fail(poll, " was overwritten by a later change");
    }
    if (held == NULL) {
        carrier_note(poll, is_tried ? rollout : poll->app);
        return is_tried ? rollout_follow(poll) : instances_follow(poll);
    }
    /* The attempt after this rollout may include the held settings, but a pause can postpone it indefinitely. */
    const bool is_paused = rk_bytes_equal_text(reply_bytes(rollout, "Reason"), "pause") ||
                           rk_bytes_equal_text(reply_bytes(rollout, "Reason"), "inconclusive");
    if ((is_tried && !is_paused) || reply_is_true(poll->app, "Deferred")) {
        return rollout_follow(poll);
    }
    if (app_gate_is(poll->app, "waiting")) {
        return gate_follow(poll);
    }
    if (app_gate_is(poll->app, "held")) {
        reply_append_field(&poll->line, "", json_object_get(poll->app, "Gate"), "Message");
        rk_buf_append_byte(&poll->line, '.');
    } else if (reply_is_true(rollout, "Held")) {
        rollout_describe(poll->app, &poll->line);
    }
    rk_buf_append_text(&poll->line, poll->line.size > 0 ? " Settings" : "settings");
    reply_append_field(&poll->line, " of ", held, "Key");
    rk_buf_append_text(&poll->line, " are held back");
    const struct app_lag lag = app_lag_of(poll->app);
    const uint64_t count = lag.healthy_count + lag.switching_count;
    if (count > 0 && rk_bytes_equal_text(reply_bytes(rollout, "State"), "rolled-back")) {
        lag_append(&poll->line, count);
    }
    return fail(poll, ".");
}

/* The server compares only the layers of the current definition. */
static bool has_lost_layer(const struct poll *poll)
{
    const struct waited_keys *keys = poll->wait->keys;
    const struct rk_bytes folder = rk_bytes_of(keys != NULL ? keys->prefix : "");
    const json_t *before = json_object_get(poll->note, "Layers");
    const json_t *now = json_object_get(poll->app, "Layers");
    bool is_lost = keys == NULL && json_array_size(now) < json_array_size(before);

    for (size_t i = 0; !is_lost && i < json_array_size(before); i++) {
        const struct rk_bytes name = reply_bytes(json_array_get(before, i), "Name");
        is_lost = name.size > 0 &&
                  (rk_bytes_has_prefix(name, folder) || rk_bytes_has_prefix(folder, name));
        for (size_t k = 0; is_lost && k < json_array_size(now); k++) {
            is_lost = !rk_bytes_equal(name, reply_bytes(json_array_get(now, k), "Name"));
        }
    }
    return is_lost;
}

static enum outcome outcome_of(struct poll *poll)
{
    if (poll->app == NULL) {
        return fail(poll, "the app is no longer listed");
    }
    if (reply_is_true(poll->app, "Pending")) {
        return OUTCOME_OPEN;
    }
    if (reply_bytes(poll->app, "Fault").size > 0) {
        rk_buf_append_text(&poll->line, "broken: ");
        app_fault_describe(poll->app, &poll->line);
        return OUTCOME_FAILED;
    }
    if (has_lost_layer(poll)) {
        return fail(poll, "a layer was removed from the app");
    }
    if (!json_is_array(json_object_get(poll->app, "Unserved"))) {
        return fail(poll, "the keys were changed or restored, and the key history cannot show "
                          "whether the settings remain");
    }
    return settings_follow(poll);
}

/* Where the key history lacks the keys, a version that had the settings stands for them. */
static enum outcome outcome_by_carrier(struct poll *poll, const char *name, const char *carrier)
{
    struct call call = call_begin(poll->wait->cli, "GET", "/v1/apps/status/", name);
    const json_t *listed = poll->app;
    enum outcome outcome = OUTCOME_OPEN;

    keys_select(poll->wait->keys, &call);
    url_number(&call.url, "at", poll->wait->index);
    url_parameter(&call.url, "version", carrier);
    if (call_send(&call) && call_json(&call) != NULL) {
        secrets_mask_apps(&call);
        poll->app = call.json;
        outcome = outcome_of(poll);
        poll->app = listed;
    } else if (!client_may_pass(&call.response)) {
        outcome = outcome_of(poll);
    }
    call_done(&call);
    return outcome;
}

/* Prints the line unless it is empty or was the last one of its kind. */
static void line_print(const struct poll *poll, const char *name, const char *kind)
{
    const struct rk_bytes line = rk_buf_bytes(&poll->line);

    if (line.size > 0 && !rk_bytes_equal(line, reply_bytes(poll->note, kind))) {
        fprintf(poll->wait->cli->err, "%s: %.*s\n", name, (int)line.size, (const char *)line.data);
        (void)fflush(poll->wait->cli->err);
        json_object_set_new(poll->note, kind,
                            json_stringn_nocheck((const char *)line.data, line.size));
    }
}

/* Each cause takes a request to the leader, so one poll asks for at most one, and brief waits go unexplained. Later apps
 * ask less often, which leaves a turn for each. `place` counts from 1. */
static void cause_follow(struct poll *poll, const char *name, size_t place)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const bool is_first = json_object_get(poll->note, "CauseMs") == NULL;
    const bool is_due =
        !is_first && !poll->wait->has_requested_cause &&
        now_ms >= reply_take_number(poll->note, "CauseMs") + CAUSE_PERIOD_MS * place * place;

    if (is_first || is_due) {
        json_object_set_new(poll->note, "CauseMs", json_real((double)now_ms));
    }
    if (is_due) {
        poll->wait->has_requested_cause = true;
        rk_buf_reset(&poll->line);
        app_timeline_cause_describe(poll->wait->cli, name, &poll->line);
        line_print(poll, name, "Cause");
    }
}

/* Appends what only a person can resolve: a stall, and a freeze that keeps anything waiting. */
static void obstacles_append(const json_t *app, struct rk_buf *line)
{
    const json_t *freeze = json_object_get(app, "Freeze");

    if (reply_is_true(app, "Stalled")) {
        rk_buf_append_text(line, "; stalled: ");
        app_stall_describe(app, line);
    }
    if (freeze != NULL && (!reply_is_true(freeze, "Promoted") || reply_is_true(app, "Deferred"))) {
        rk_buf_append_text(line, "; ");
        freeze_describe(freeze, line);
    }
}

/* `app` is NULL if the response lacks it. */
static void app_follow(struct wait *wait, const char *name, json_t *note, const json_t *app)
{
    const char *carrier = json_string_value(json_object_get(note, "Carrier"));
    const bool lacks_history =
        json_is_null(json_object_get(app, "Unserved")) && !reply_is_true(app, "Pending");
    struct poll poll = {.wait = wait, .app = app, .note = note};

    rk_buf_init(&poll.line, LINE_SIZE_MAX);
    const enum outcome outcome = carrier != NULL && lacks_history
                                     ? outcome_by_carrier(&poll, name, carrier)
                                     : outcome_of(&poll);
    wait->counts[outcome]++;
    wait->has_new_failure |= outcome == OUTCOME_FAILED && reply_is_true(note, "Followed");
    if (outcome == OUTCOME_OPEN && json_object_get(note, "Carrier") != NULL) {
        json_object_set_new(note, "Followed", json_true());
    }
    if (outcome == OUTCOME_OPEN && poll.line.size > 0) {
        obstacles_append(app, &poll.line);
    }
    line_print(&poll, name, "Line");
    if (outcome == OUTCOME_OPEN && json_is_object(json_object_get(app, "Rollout"))) {
        cause_follow(&poll, name, wait->counts[OUTCOME_OPEN]);
    }
    rk_buf_done(&poll.line);
}

/* -- polling -- */

/* Returns the apps of a response by name, and begins a note for each new one. The caller owns the result. */
static json_t *apps_take(const struct wait *wait, json_t *response)
{
    json_t *apps = json_object();

    for (size_t i = 0; i < (json_is_object(response) ? 1 : json_array_size(response)); i++) {
        json_t *app = json_is_object(response) ? response : json_array_get(response, i);
        const char *name = json_string_value(json_object_get(app, "Name"));
        json_object_set(apps, name, app);
        if (json_object_get(wait->notes, name) == NULL) {
            json_object_set_new(wait->notes, name,
                                json_pack("{sO?}", "Layers", json_object_get(app, "Layers")));
        }
    }
    return apps;
}

/* Returns whether the wait is over. */
static bool response_follow(struct wait *wait, json_t *response)
{
    json_t *apps = apps_take(wait, response);

    memset(wait->counts, 0, sizeof(wait->counts));
    wait->has_requested_cause = false;
    for (void *at = json_object_iter(wait->notes); at != NULL;
         at = json_object_iter_next(wait->notes, at)) {
        const char *name = json_object_iter_key(at);
        app_follow(wait, name, json_object_iter_value(at), json_object_get(apps, name));
    }
    json_decref(apps);
    /* Another app may stay paused for hours, so a failure ends the wait, unless it is older than the wait. */
    return wait->has_new_failure || wait->counts[OUTCOME_OPEN] == 0;
}

/* Takes the index from the first response. Somebody may have overwritten the caller's keys even before that. */
static enum cli_exit wait_begin(struct wait *wait, struct call *call)
{
    json_decref(apps_take(wait, call->json));
    if (json_object_size(wait->notes) == 0) {
        return cli_fail(wait->cli, CLI_REFUSED,
                        "cannot wait: no app that this token may read uses the keys");
    }
    wait->index = call->response.at_index;
    url_number(&call->url, "at", wait->index);
    return wait->keys != NULL ? wait->keys->verify(wait->keys->context) : CLI_DONE;
}

static enum cli_exit poll_until(struct wait *wait, struct call *call, uint64_t deadline_ms)
{
    uint64_t responded_ms = rk_monotonic_ms();

    for (uint64_t pause_ms = PAUSE_MS_MIN; rk_monotonic_ms() < deadline_ms;
         pause_ms = rk_min_u64(pause_ms + pause_ms / 4, PAUSE_MS_MAX)) {
        if (call_send(call) && call_json(call) != NULL) {
            responded_ms = rk_monotonic_ms();
            secrets_mask_apps(call);
            if (json_object_size(wait->notes) == 0) {
                const enum cli_exit result = wait_begin(wait, call);
                if (result != CLI_DONE) {
                    return result;
                }
                continue;
            }
            if (response_follow(wait, call->json)) {
                return wait->counts[OUTCOME_FAILED] > 0 ? CLI_INCOMPLETE : CLI_DONE;
            }
        } else if (!client_may_pass(&call->response) ||
                   rk_monotonic_ms() - responded_ms > OUTAGE_MS_MAX) {
            return call_refused(call);
        }
        const uint64_t now_ms = rk_min_u64(rk_monotonic_ms(), deadline_ms);
        client_pause((uint32_t)rk_min_u64(pause_ms, deadline_ms - now_ms));
    }
    if (call->json == NULL) {
        (void)call_refused(call);
    }
    cli_note(wait->cli, "timed out; this does not stop a rollout");
    return wait->counts[OUTCOME_FAILED] > 0 ? CLI_INCOMPLETE : CLI_REFUSED;
}

static enum cli_exit wait_run(struct call *call, const struct waited_keys *keys,
                              uint64_t timeout_ms)
{
    struct wait wait = {.cli = call->cli, .keys = keys, .notes = json_object()};
    const uint64_t deadline_ms = timeout_ms > 0 ? rk_monotonic_ms() + timeout_ms : UINT64_MAX;

    (void)fflush(call->cli->out);
    if (timeout_ms > 0) {
        client_set_deadline(deadline_ms);
    }
    keys_select(keys, call);
    const enum cli_exit result = poll_until(&wait, call, deadline_ms);
    client_clear_deadline();
    json_decref(wait.notes);
    return result;
}

enum cli_exit rollout_wait(struct call *call, uint64_t timeout_ms)
{
    return wait_run(call, NULL, timeout_ms);
}

enum cli_exit rollout_wait_for_users(const struct cli *cli, const struct waited_keys *keys,
                                     uint64_t timeout_ms)
{
    struct call call = call_begin(cli, "GET", "/v1/apps", NULL);
    enum cli_exit result = wait_run(&call, keys, timeout_ms);

    /* The rollout of a hidden app may still fail, so the job must not pass. */
    if (result != CLI_INCOMPLETE && call.response.omission != NULL) {
        result = cli_fail(
            cli, CLI_REFUSED,
            "the keys are written, but ACLs may hide apps that use them; grant "
            "`app_prefix \"\" { policy = \"read\" }`, or use `raftkv app status NAME --wait`");
    } else if (result == CLI_INCOMPLETE) {
        cli_note(
            cli,
            "the keys are written, but not every app serves them; see `raftkv app status NAME`");
    }
    return call_end(&call, result);
}
