/* raftkv acl policy. `read` prints the rules in the form that `create` and `update` take. */

#include "base/text/slice.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/security/acl_call.h"

enum { RULES_SIZE_MAX = 1 << 20 };

static const char policy_path[] = "/v1/acl/policy/";

/* Empty rules usually come from a failed command in a pipeline, and would revoke all permissions. */
static bool rules_set(const struct cli *cli, const char *path, json_t *policy)
{
    struct rk_buf rules;

    rk_buf_init(&rules, RULES_SIZE_MAX);
    const bool is_read = input_read_text(cli, cli->what, path + (path[0] == '@'), &rules) == RK_OK;
    const bool has_rules = is_read && text_trim(rk_buf_bytes(&rules)).size > 0;
    if (has_rules) {
        (void)json_object_set_new(policy, "Rules",
                                  json_stringn((const char *)rules.data, rules.size));
    } else if (is_read) {
        cli_note(cli, "the rules are empty; for a policy that grants nothing, use {}");
    }
    rk_buf_done(&rules);
    return has_rules;
}

/* Applies the command line to `policy`, sends it and frees it. */
static enum cli_exit policy_put(const struct cli *cli, const struct args *args, const char *path,
                                const char *id, json_t *policy)
{
    if (args->words[4] != NULL && !rules_set(cli, args->words[4], policy)) {
        json_decref(policy);
        return CLI_USAGE;
    }
    acl_set_text(policy, "Description", args->description);
    return acl_run(call_begin(cli, "PUT", path, id), policy, NULL);
}

static enum cli_exit rules_print(const struct cli *cli, const json_t *policy)
{
    const struct rk_bytes rules = rk_bytes_of(json_string_value(json_object_get(policy, "Rules")));

    output_bytes(cli->out, rules);
    if (rules.size > 0 && rules.data[rules.size - 1] != '\n') {
        fputc('\n', cli->out);
    }
    return CLI_DONE;
}

static void row_append(struct rk_buf *buf, const json_t *policy)
{
    reply_append_cell(buf, policy, "Name", '\t');
    reply_append_cell(buf, policy, "ID", '\t');
    reply_append_cell(buf, policy, "Description", '\n');
}

static enum cli_exit policies_print(const struct cli *cli, const json_t *policies)
{
    return reply_print_table(cli, "NAME\tID\tDESCRIPTION\n", policies, row_append);
}

enum cli_exit cmd_acl_policy_create(struct cli *cli, const struct args *args)
{
    json_t *policy = acl_object_new(cli, args->words[3]);

    return policy != NULL ? policy_put(cli, args, "/v1/acl/policy", NULL, policy) : CLI_USAGE;
}

enum cli_exit cmd_acl_policy_list(struct cli *cli, const struct args *args)
{
    (void)args;
    return acl_run(call_begin(cli, "GET", "/v1/acl/policies", NULL), NULL, policies_print);
}

enum cli_exit cmd_acl_policy_read(struct cli *cli, const struct args *args)
{
    return acl_print(cli, acl_object_find(cli, policy_path, args->words[3]), rules_print);
}

enum cli_exit cmd_acl_policy_update(struct cli *cli, const struct args *args)
{
    if (args_has_none(args) && args->words[4] == NULL) {
        return cli_usage(cli, args);
    }
    json_t *policy = acl_object_find(cli, policy_path, args->words[3]);
    return policy != NULL ? policy_put(cli, args, policy_path, acl_object_id(policy), policy)
                          : CLI_REFUSED;
}

enum cli_exit cmd_acl_policy_delete(struct cli *cli, const struct args *args)
{
    return acl_object_delete(cli, policy_path, args->words[3]);
}
