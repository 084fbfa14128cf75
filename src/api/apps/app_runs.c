#include "api/apps/app_runs.h"

#include <string.h>

#include "api/answer.h"
#include "api/timestamp.h"
#include "base/clock.h"
#include "base/equal.h"
#include "base/text/parse.h"
#include "statemachine/apps/incarnation.h"
#include "statemachine/apps/runs.h"

/* Later releases may add names, so an unknown one is ignored. */
static bool item_parse(struct rk_bytes name, struct rk_bytes value, struct sm_process *process)
{
    char text[RK_UUID_TEXT_SIZE] = "";

    if (value.size < sizeof(text)) {
        rk_bytes_copy(text, value);
    }
    if (rk_bytes_equal_text(name, "started")) {
        return rk_uuid_parse(text, &process->started) == RK_OK;
    }
    if (rk_bytes_equal_text(name, "reverted")) {
        return rk_uuid_parse(text, &process->reverted) == RK_OK;
    }
    if (rk_bytes_equal_text(name, "exited")) {
        return rk_uuid_parse(text, &process->exited) == RK_OK;
    }
    return !rk_bytes_equal_text(name, "exits") || (rk_parse_u64(text, &process->exits) == RK_OK &&
                                                   process->exits <= SM_HEARTBEAT_NUMBER_MAX);
}

static struct rk_bytes token_take(const char **at, const char *ends)
{
    const struct rk_bytes token = {.data = (const uint8_t *)*at,
                                   .size = (uint32_t)strcspn(*at, ends)};

    *at += token.size;
    return token;
}

static bool header_parse(const char *at, struct sm_process *process)
{
    static const char separators[] = ", \t";

    for (at += strspn(at, separators); *at != '\0'; at += strspn(at, separators)) {
        const struct rk_bytes name = token_take(&at, "=, \t");
        at += *at == '=';
        if (!item_parse(name, token_take(&at, separators), process)) {
            return false;
        }
    }
    return true;
}

bool app_process_parse(const struct api_call *call, struct http_response *response,
                       struct sm_command_heartbeat *beat)
{
    const char *header = http_request_header(call->request, "X-Raftkv-Process");
    struct sm_process process = {.exits = 0};

    if (header != NULL && !header_parse(header, &process)) {
        (void)answer_text(response, 400,
                          "Invalid X-Raftkv-Process header: started, reverted and exited take a "
                          "version ID, and exits takes an integer from 0 to 2^53 - 1");
        return false;
    }
    /* A new incarnation may reveal an exit even without the header. */
    beat->has_process =
        header != NULL ||
        sm_incarnation_get(call->root, beat->report.node, beat->report.service_id).number !=
            beat->incarnation;
    if (beat->has_process) {
        beat->process = process;
        beat->process.wall_ms = rk_wall_ms();
    }
    return true;
}

void app_runs_render(struct rk_json *json, const struct app_view *view)
{
    static const char *const starts[] = {"unknown", "reloaded-only", "started"};
    const struct rk_bytes name = view->app.definition.name;
    struct sm_app_version stable;

    if (!sm_app_version_get(view->root, name, view->app.stable_number, &stable)) {
        return;
    }
    const struct sm_app_runs runs = sm_app_runs_get(view->root, name, &stable.id);
    rk_json_member_object_begin(json, "Runs");
    rk_json_member_text(json, "Start", starts[sm_app_start_of(view->root, name, &stable)]);
    rk_json_member_u64(json, "Exits", runs.exits_count);
    if (runs.exits_count > 0) {
        timestamp_render(json, "LastExit", runs.last_exit_wall_ms);
    }
    rk_json_member_u64(json, "RollbackTo", sm_app_stable_before(view->root, name, stable.number));
    rk_json_object_end(json);
}
