/* raftkv acl binding-rule. */
#include "base/utf8.h"
#include "cli/reply.h"
#include "cli/security/acl_call.h"

static const char rule_path[] = "/v1/acl/binding-rule/";

static void row_append(struct rk_buf *buf, const json_t *rule)
{
    reply_append_cell(buf, rule, "ID", '\t');
    reply_append_cell(buf, rule, "AuthMethod", '\t');
    reply_append_cell(buf, rule, "BindType", '\t');
    reply_append_cell(buf, rule, "BindName", '\t');
    reply_append_cell(buf, rule, "Selector", '\t');
    reply_append_cell(buf, rule, "Description", '\n');
}

static enum cli_exit rules_print(const struct cli *cli, const json_t *rules)
{
    return reply_print_table(cli, "ID\tMETHOD\tTYPE\tNAME\tSELECTOR\tDESCRIPTION\n", rules,
                             row_append);
}

static enum cli_exit id_print(const struct cli *cli, const json_t *rule)
{
    char id[64];

    reply_take_text(rule, "ID", id, sizeof(id));
    fprintf(cli->out, "%s\n", id);
    return CLI_DONE;
}

/* Applies the command line to `rule`, sends it and frees it. */
static enum cli_exit rule_put(const struct cli *cli, const struct args *args, const char *path,
                              const char *id, json_t *rule)
{
    for (uint32_t i = 3; i < args->words_count; i++) {
        if (!rk_utf8_is_text(rk_bytes_of(args->words[i]))) {
            cli_note(cli, "an argument is not UTF-8");
            json_decref(rule);
            return CLI_USAGE;
        }
    }
    if (args->words[4] != NULL) {
        acl_set_text(rule, "BindType", args->words[4]);
        acl_set_text(rule, "BindName", args->words[5]);
    }
    acl_set_text(rule, "Selector", args->selector);
    acl_set_text(rule, "Description", args->description);
    return acl_run(call_begin(cli, "PUT", path, id), rule, id == NULL ? id_print : NULL);
}

enum cli_exit cmd_acl_binding_rule_create(struct cli *cli, const struct args *args)
{
    return rule_put(cli, args, "/v1/acl/binding-rule", NULL,
                    json_pack("{ss}", "AuthMethod", args->words[3]));
}

enum cli_exit cmd_acl_binding_rule_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/acl/binding-rules", NULL);

    url_parameter(&call.url, "authmethod", args->words[3]);
    return url_text(&call.url) != NULL ? acl_run(call, NULL, rules_print)
                                       : call_end(&call, cli_usage(cli, args));
}

enum cli_exit cmd_acl_binding_rule_read(struct cli *cli, const struct args *args)
{
    return acl_run(call_begin(cli, "GET", rule_path, args->words[3]), NULL, rules_print);
}

enum cli_exit cmd_acl_binding_rule_update(struct cli *cli, const struct args *args)
{
    if (args->words[4] != NULL ? args->words[5] == NULL : args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *rule = acl_fetch(call_begin(cli, "GET", rule_path, args->words[3]));
    return rule != NULL ? rule_put(cli, args, rule_path, args->words[3], rule) : CLI_REFUSED;
}

enum cli_exit cmd_acl_binding_rule_delete(struct cli *cli, const struct args *args)
{
    return acl_run(call_begin(cli, "DELETE", rule_path, args->words[3]), NULL, NULL);
}
