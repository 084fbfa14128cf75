/* raftkv acl binding-rule. */
#include "base/text/parse.h"
#include "base/utf8.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/security/acl_call.h"

enum { PATH_SIZE_MAX = 1024 };

static const char rule_path[] = "/v1/acl/binding-rule/";

static void row_append(struct rk_buf *buf, const json_t *rule)
{
    acl_append_cell(buf, rule, "ID", '\t');
    acl_append_cell(buf, rule, "AuthMethod", '\t');
    acl_append_cell(buf, rule, "BindType", '\t');
    acl_append_cell(buf, rule, "BindName", '\t');
    acl_append_cell(buf, rule, "Selector", '\t');
    acl_append_cell(buf, rule, "Description", '\n');
}

static enum cli_exit rules_print(const struct cli *cli, const json_t *rules)
{
    return acl_print_table(cli, "ID\tMETHOD\tTYPE\tNAME\tSELECTOR\tDESCRIPTION\n", rules,
                           row_append);
}

static enum cli_exit id_print(const struct cli *cli, const json_t *rule)
{
    char id[64];

    reply_take_text(rule, "ID", id, sizeof(id));
    fprintf(cli->out, "%s\n", id);
    return CLI_DONE;
}

/* Sends call->body with the changes that the command line specifies. */
static enum cli_exit rule_put(const struct cli *cli, const struct args *args,
                              const struct acl_call *call)
{
    for (uint32_t i = 3; i < args->words_count; i++) {
        if (!rk_utf8_is_text(output_text(args->words[i]))) {
            fprintf(cli->err, "raftkv: %s: an argument is not UTF-8\n", call->what);
            json_decref(call->body);
            return CLI_USAGE;
        }
    }
    if (args->words[4] != NULL) {
        acl_set_text(call->body, "BindType", args->words[4]);
        acl_set_text(call->body, "BindName", args->words[5]);
    }
    acl_set_text(call->body, "Selector", args->selector);
    acl_set_text(call->body, "Description", args->description);
    return acl_run(cli, args, call);
}

enum cli_exit cmd_acl_binding_rule_create(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl binding-rule create",
                                  .method = "PUT",
                                  .path = "/v1/acl/binding-rule",
                                  .body = json_pack("{ss}", "AuthMethod", args->words[3]),
                                  .print = id_print};

    return rule_put(cli, args, &call);
}

enum cli_exit cmd_acl_binding_rule_list(struct cli *cli, const struct args *args)
{
    struct acl_call call = {.what = "acl binding-rule list", .method = "GET", .print = rules_print};
    struct rk_buf path;

    rk_buf_init(&path, PATH_SIZE_MAX);
    rk_buf_append_text(&path, "/v1/acl/binding-rules");
    if (args->words[3] != NULL) {
        rk_buf_append_text(&path, "?authmethod=");
        rk_percent_encode(output_text(args->words[3]), "", &path);
    }
    rk_buf_append_byte(&path, '\0');
    call.path = (const char *)path.data;
    const enum cli_exit result = path.overflowed ? cli_usage(cli, args) : acl_run(cli, args, &call);
    rk_buf_done(&path);
    return result;
}

enum cli_exit cmd_acl_binding_rule_read(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl binding-rule read",
                                  .method = "GET",
                                  .path = rule_path,
                                  .name = args->words[3],
                                  .print = rules_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_binding_rule_update(struct cli *cli, const struct args *args)
{
    struct acl_call call = {.what = "acl binding-rule update",
                            .method = "GET",
                            .path = rule_path,
                            .name = args->words[3]};

    if (args->words[4] != NULL ? args->words[5] == NULL : args_has_none(args)) {
        return cli_usage(cli, args);
    }
    call.body = acl_ask(cli, &call);
    call.method = "PUT";
    return call.body != NULL ? rule_put(cli, args, &call) : CLI_REFUSED;
}

enum cli_exit cmd_acl_binding_rule_delete(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl binding-rule delete",
                                  .method = "DELETE",
                                  .path = rule_path,
                                  .name = args->words[3]};

    return acl_run(cli, args, &call);
}
