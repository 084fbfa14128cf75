#include "cli/cluster/restore_plan.h"

#include "base/feature_levels.h"
#include "base/net/http_status.h"
#include "cli/call.h"

enum cli_exit restore_plan_make(const struct cli *cli, const struct args *args,
                                const struct backup_about *about, struct restore_plan *ret)
{
    struct call call = call_begin(cli, "GET", "/v1/status/node", NULL);
    const bool has_answer = call_require(&call) == CLI_DONE;

    *ret = (struct restore_plan){.feature_level = 0};
    if (has_answer) {
        reply_take_text(call_json(&call), "cluster_id", ret->cluster_id, sizeof(ret->cluster_id));
        ret->feature_level = reply_take_number(call_json(&call), "feature_level");
    }
    call_done(&call);
    ret->is_own = backup_is_of_cluster(about, ret->cluster_id);
    ret->keeps_tokens = args_has(args, ARGS_KEEP_TOKENS) || (ret->is_own && !about->undoes_tokens &&
                                                             !args_has(args, ARGS_NO_KEEP_TOKENS));
    ret->keeps_services =
        args_has(args, ARGS_KEEP_SERVICES) ||
        (ret->is_own && !about->undoes_services && !args_has(args, ARGS_NO_KEEP_SERVICES));
    if (ret->feature_level > 0 && ret->feature_level < RK_FEATURE_LEVEL_MIN) {
        ret->keeps_services = false; /* feature-level-max can hold the previous release there */
    }
    return has_answer ? CLI_DONE : CLI_INCOMPLETE;
}

/* Returns SIZE_MAX, and says why, if the request fails or the token may not see everything. */
static size_t items_count(const struct cli *cli, const char *url)
{
    struct call call = call_begin(cli, "GET", url, NULL);
    const json_t *items = call_send(&call) ? call_json(&call) : NULL;
    size_t count = json_array_size(items) + json_object_size(items);

    if (items == NULL && call.response.status != HTTP_STATUS_NOT_FOUND) {
        (void)call_refused(&call);
        count = SIZE_MAX;
    } else if (call.response.omission != NULL) {
        cli_note(cli, "%s", call.response.omission);
        count = SIZE_MAX;
    }
    call_done(&call);
    return count;
}

bool restore_target_is_empty(const struct cli *cli)
{
    return items_count(cli, "/v1/kv/?keys&separator=/") == 0 &&
           items_count(cli, "/v1/catalog/services") <= 1; /* the members are a service too */
}
