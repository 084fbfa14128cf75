/* raftkv acl policy. What `read` prints is what `create` and `update` take. */

#include "cli/input.h"
#include "cli/output.h"
#include "cli/security/acl_call.h"

enum { RULES_SIZE_MAX = 1 << 20 };

static const struct acl_kind policy_kind = {.id_path = "/v1/acl/policy/",
                                            .name_path = "/v1/acl/policy/name/"};

/* Empty rules are most often a pipe whose writer failed, and would take all rights away. */
static bool rules_set(const struct cli *cli, const char *what, const char *path, json_t *policy)
{
    struct rk_buf rules;

    rk_buf_init(&rules, RULES_SIZE_MAX);
    const bool is_read = input_read_text(cli, what, path + (path[0] == '@'), &rules) == RK_OK;
    const bool has_rules = is_read && input_trim(rk_buf_bytes(&rules)).size > 0;
    if (has_rules) {
        (void)json_object_set_new(policy, "Rules",
                                  json_stringn((const char *)rules.data, rules.size));
    } else if (is_read) {
        fprintf(cli->err,
                "raftkv: %s: the rules are empty; for a policy that grants nothing, use {}\n",
                what);
    }
    rk_buf_done(&rules);
    return has_rules;
}

/* Sends call->body, with the rules and the description that were given. */
static enum cli_exit policy_put(const struct cli *cli, const struct args *args,
                                const struct acl_call *call)
{
    if (args->words[4] != NULL && !rules_set(cli, call->what, args->words[4], call->body)) {
        json_decref(call->body);
        return CLI_USAGE;
    }
    acl_set_text(call->body, "Description", args->description);
    return acl_run(cli, args, call);
}

static enum cli_exit rules_print(const struct cli *cli, const json_t *policy)
{
    const struct rk_bytes rules = output_text(json_string_value(json_object_get(policy, "Rules")));

    output_bytes(cli->out, rules);
    if (rules.size > 0 && rules.data[rules.size - 1] != '\n') {
        fputc('\n', cli->out);
    }
    return CLI_DONE;
}

static void row_append(struct rk_buf *buf, const json_t *policy)
{
    acl_append_cell(buf, policy, "Name", '\t');
    acl_append_cell(buf, policy, "ID", '\t');
    acl_append_cell(buf, policy, "Description", '\n');
}

static enum cli_exit policies_print(const struct cli *cli, const json_t *policies)
{
    return acl_print_table(cli, "NAME\tID\tDESCRIPTION\n", policies, row_append);
}

enum cli_exit cmd_acl_policy_create(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl policy create",
                                  .method = "PUT",
                                  .path = "/v1/acl/policy",
                                  .body = json_pack("{ss}", "Name", args->words[3])};

    if (call.body == NULL) {
        fprintf(cli->err, "raftkv: %s: the name is not UTF-8\n", call.what);
        return CLI_USAGE;
    }
    return policy_put(cli, args, &call);
}

enum cli_exit cmd_acl_policy_list(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl policy list",
                                  .method = "GET",
                                  .path = "/v1/acl/policies",
                                  .print = policies_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_policy_read(struct cli *cli, const struct args *args)
{
    struct acl_call call = acl_read_call(&policy_kind, "acl policy read", args->words[3]);

    call.print = rules_print;
    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_policy_update(struct cli *cli, const struct args *args)
{
    char id[ACL_ID_SIZE];
    struct acl_call call = {
        .what = "acl policy update", .method = "PUT", .path = policy_kind.id_path, .name = id};

    if (args_has_none(args) && args->words[4] == NULL) {
        return cli_usage(cli, args);
    }
    call.body = acl_ask_id(cli, &policy_kind, call.what, args->words[3], id);
    return call.body != NULL ? policy_put(cli, args, &call) : CLI_REFUSED;
}

enum cli_exit cmd_acl_policy_delete(struct cli *cli, const struct args *args)
{
    return acl_run_delete(cli, args, &policy_kind, "acl policy delete", args->words[3]);
}
