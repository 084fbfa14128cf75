/* raftkv acl auth-method. `read` prints the configuration in the form that `create` and `update` take. */
#include "cli/input.h"
#include "cli/security/acl_call.h"

enum { CONFIG_SIZE_MAX = 1 << 20 };

static const char method_path[] = "/v1/acl/auth-method/";

static bool config_set(const struct cli *cli, const char *what, const char *path, json_t *method)
{
    struct rk_buf text;
    json_error_t error;
    json_t *config = NULL;

    rk_buf_init(&text, CONFIG_SIZE_MAX);
    if (input_read_text(cli, what, path + (path[0] == '@'), &text) == RK_OK) {
        config = json_loadb(text.size > 0 ? (const char *)text.data : "", text.size,
                            JSON_REJECT_DUPLICATES, &error);
        if (config == NULL) {
            fprintf(cli->err, "raftkv: %s: the configuration is not valid JSON (line %d)\n", what,
                    error.line);
        }
    }
    rk_buf_done(&text);
    return config != NULL && json_object_set_new(method, "Config", config) == 0;
}

/* Sends call->body with the changes that the command line specifies. */
static enum cli_exit method_put(const struct cli *cli, const struct args *args,
                                const struct acl_call *call)
{
    if (args->words[4] != NULL && !config_set(cli, call->what, args->words[4], call->body)) {
        json_decref(call->body);
        return CLI_USAGE;
    }
    acl_set_text(call->body, "Description", args->description);
    acl_set_text(call->body, "MaxTokenTTL", args->max_token_ttl);
    return acl_run(cli, args, call);
}

static enum cli_exit config_print(const struct cli *cli, const json_t *method)
{
    (void)json_dumpf(json_object_get(method, "Config"), cli->out,
                     JSON_INDENT(2) | JSON_ENSURE_ASCII);
    fputc('\n', cli->out);
    return CLI_DONE;
}

static void row_append(struct rk_buf *buf, const json_t *method)
{
    acl_append_cell(buf, method, "Name", '\t');
    acl_append_cell(buf, method, "Type", '\t');
    acl_append_cell(buf, method, "MaxTokenTTL", '\t');
    acl_append_cell(buf, method, "Description", '\n');
}

static enum cli_exit methods_print(const struct cli *cli, const json_t *methods)
{
    return acl_print_table(cli, "NAME\tTYPE\tMAX-TOKEN-TTL\tDESCRIPTION\n", methods, row_append);
}

enum cli_exit cmd_acl_auth_method_create(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl auth-method create",
                                  .method = "PUT",
                                  .path = "/v1/acl/auth-method",
                                  .body =
                                      json_pack("{ssss}", "Name", args->words[3], "Type", "jwt")};

    if (call.body == NULL) {
        fprintf(cli->err, "raftkv: %s: the name is not UTF-8\n", call.what);
        return CLI_USAGE;
    }
    return method_put(cli, args, &call);
}

enum cli_exit cmd_acl_auth_method_list(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl auth-method list",
                                  .method = "GET",
                                  .path = "/v1/acl/auth-methods",
                                  .print = methods_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_auth_method_read(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl auth-method read",
                                  .method = "GET",
                                  .path = method_path,
                                  .name = args->words[3],
                                  .print = config_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_auth_method_update(struct cli *cli, const struct args *args)
{
    struct acl_call call = {.what = "acl auth-method update",
                            .method = "GET",
                            .path = method_path,
                            .name = args->words[3]};

    if (args_has_none(args) && args->words[4] == NULL) {
        return cli_usage(cli, args);
    }
    call.body = acl_ask(cli, &call);
    call.method = "PUT";
    return call.body != NULL ? method_put(cli, args, &call) : CLI_REFUSED;
}

enum cli_exit cmd_acl_auth_method_delete(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl auth-method delete",
                                  .method = "DELETE",
                                  .path = method_path,
                                  .name = args->words[3]};

    return acl_run(cli, args, &call);
}
