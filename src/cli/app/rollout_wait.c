#include "cli/app/rollout_wait.h"

#include "base/clock.h"
#include "base/equal.h"
#include "base/min.h"
#include "cli/app/app_definition.h"
#include "cli/output.h"
#include "cli/secrets.h"

enum { PAUSE_MS_MIN = 50, PAUSE_MS_MAX = 1000, OUTAGE_MS_MAX = 60 * 1000, LINE_SIZE_MAX = 16384 };

static bool state_is(const json_t *rollout, const char *state)
{
    return rk_bytes_equal_text(reply_bytes(rollout, "State"), state);
}

bool rollout_is_in_progress(const json_t *rollout)
{
    return state_is(rollout, "running") || state_is(rollout, "waiting") ||
           state_is(rollout, "paused");
}

void rollout_describe(const json_t *app, struct rk_buf *out)
{
    const json_t *rollout = json_object_get(app, "Rollout");

    reply_append_field(out, "version ", rollout, "Version");
    reply_append_field(out, rollout_is_in_progress(rollout) ? " is " : " ", rollout, "State");
    if (rollout_is_in_progress(rollout) || state_is(rollout, "failed")) {
        reply_append_field(out, " at step ", rollout, "Step");
        rk_buf_append_text(out, " of ");
        rk_buf_append_u64(out, json_array_size(json_object_get(rollout, "Steps")));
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
    if (state_is(rollout, "failed")) {
        reply_append_field(out, " on ", rollout, "Instance");
        reply_append_field(out, " of node ", rollout, "Node");
    }
    if (!state_is(rollout, "running")) {
        reply_append_field(out, ". ", rollout, "Message");
    }
}

void app_fault_describe(const json_t *app, struct rk_buf *out)
{
    reply_append_field(out, "", app, "Fault");
    reply_append_field(out, ": ", app, "FaultDetail");
}

struct wait {
    const struct cli *cli;
    json_t *lines;    /* by app: the line that was printed last */
    json_t *followed; /* the apps that were seen during a rollout */
    size_t unfinished_count;
    size_t failed_count;
};

/* Prints the line unless it repeats the app's previous one. */
static void line_print(struct wait *wait, const char *name, struct rk_bytes line)
{
    if (!rk_bytes_equal(line, reply_bytes(wait->lines, name))) {
        fprintf(wait->cli->err, "%s: %.*s\n", name, (int)line.size, (const char *)line.data);
        (void)fflush(wait->cli->err);
        json_object_set_new(wait->lines, name,
                            json_stringn_nocheck((const char *)line.data, line.size));
    }
}

static void app_follow(struct wait *wait, const char *name, const json_t *app)
{
    const json_t *rollout = json_object_get(app, "Rollout");
    struct rk_buf line;

    rk_buf_init(&line, LINE_SIZE_MAX);
    if (app == NULL) {
        wait->failed_count++;
        rk_buf_append_text(&line, "the app is no longer listed");
    } else if (reply_is_true(app, "Pending")) {
        wait->unfinished_count++;
    } else if (reply_bytes(app, "Fault").size > 0) {
        wait->failed_count++;
        rk_buf_append_text(&line, "broken: ");
        app_fault_describe(app, &line);
    } else if (rollout_is_in_progress(rollout)) {
        wait->unfinished_count++;
        json_object_set_new(wait->followed, name, json_true());
        rollout_describe(app, &line);
    } else if (reply_is_true(rollout, "Held") ||
               (json_object_get(wait->followed, name) != NULL && json_is_object(rollout) &&
                !state_is(rollout, "succeeded"))) {
        wait->failed_count++;
        rollout_describe(app, &line);
    } else {
        reply_append_field(&line, "version ", app, "Version");
        rk_buf_append_text(&line, " is stable");
        if (!app_definition_has_policy(app)) {
            rk_buf_append_text(&line, " (no rollout policy, so its instances were not checked)");
        }
    }
    if (line.size > 0) {
        line_print(wait, name, rk_buf_bytes(&line));
    }
    rk_buf_done(&line);
}

/* Returns the number of apps. One that vanishes during its rollout counts as failed. */
static size_t response_follow(struct wait *wait, json_t *response)
{
    json_t *apps = json_copy(wait->followed);
    const size_t count = json_is_object(response) ? 1 : json_array_size(response);

    for (size_t i = 0; i < count; i++) {
        json_t *app = json_is_object(response) ? response : json_array_get(response, i);
        json_object_set(apps, json_string_value(json_object_get(app, "Name")), app);
    }
    wait->unfinished_count = 0;
    wait->failed_count = 0;
    for (void *at = json_object_iter(apps); at != NULL; at = json_object_iter_next(apps, at)) {
        const json_t *app = json_object_iter_value(at);
        app_follow(wait, json_object_iter_key(at), json_is_object(app) ? app : NULL);
    }
    const size_t apps_count = json_object_size(apps);
    json_decref(apps);
    return apps_count;
}

static enum cli_exit poll_until(struct wait *wait, struct call *call, uint64_t deadline_ms)
{
    uint64_t responded_ms = rk_monotonic_ms();

    for (uint64_t pause_ms = PAUSE_MS_MIN; rk_monotonic_ms() < deadline_ms;
         pause_ms = rk_min_u64(pause_ms + pause_ms / 4, PAUSE_MS_MAX)) {
        if (call_send(call) && call_json(call) != NULL) {
            responded_ms = rk_monotonic_ms();
            secrets_mask_apps(call);
            if (response_follow(wait, call->json) == 0) {
                fprintf(wait->cli->err,
                        "raftkv: %s: cannot wait: no app that this token may read uses the keys\n",
                        call->what);
                return CLI_REFUSED;
            }
            /* Another app may stay paused for hours, so the first failure decides. */
            if (wait->failed_count > 0 || wait->unfinished_count == 0) {
                return wait->failed_count > 0 ? CLI_INCOMPLETE : CLI_DONE;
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
    fprintf(wait->cli->err, "raftkv: %s: timed out; this does not stop a rollout\n", call->what);
    return CLI_REFUSED;
}

enum cli_exit rollout_wait(struct call *call, uint64_t timeout_ms)
{
    struct wait wait = {.cli = call->cli, .lines = json_object(), .followed = json_object()};
    const uint64_t deadline_ms = timeout_ms > 0 ? rk_monotonic_ms() + timeout_ms : UINT64_MAX;

    (void)fflush(call->cli->out);
    if (timeout_ms > 0) {
        client_set_deadline(deadline_ms);
    }
    const enum cli_exit result = poll_until(&wait, call, deadline_ms);
    client_clear_deadline();
    json_decref(wait.lines);
    json_decref(wait.followed);
    return result;
}

enum cli_exit rollout_wait_for_users(const struct cli *cli, const char *prefix, uint64_t timeout_ms)
{
    struct call call = call_begin(cli, "GET", "/v1/apps", NULL);

    if (*prefix != '\0') {
        url_parameter(&call.url, "key", prefix);
        url_query(&call.url, "recurse");
    }
    enum cli_exit result = rollout_wait(&call, timeout_ms);
    /* The rollout of a hidden app may still fail, so the job must not pass. */
    if (result != CLI_INCOMPLETE && call.response.omission != NULL) {
        fprintf(cli->err,
                "raftkv: %s: the keys are written, but ACLs may hide apps that use them; grant "
                "`app_prefix \"\" { policy = \"read\" }`, or use `raftkv app status NAME --wait`\n",
                cli->what);
        result = CLI_REFUSED;
    } else if (result == CLI_INCOMPLETE) {
        fprintf(cli->err,
                "raftkv: %s: the keys are written, but not every app serves them; see `raftkv app "
                "status NAME`\n",
                cli->what);
    }
    return call_end(&call, result);
}
