/* raftkv acl auth-method. `read` prints the configuration in the form that `create` and `update` take. */
#include "cli/input.h"
#include "cli/security/acl_call.h"

enum { CONFIG_SIZE_MAX = 1 << 20 };

static const char method_path[] = "/v1/acl/auth-method/";

static bool config_set(const struct cli *cli, const char *path, json_t *method)
{
    struct rk_buf text;
    json_error_t error;
    json_t *config = NULL;

    rk_buf_init(&text, CONFIG_SIZE_MAX);
    if (input_read_text(cli, cli->what, path + (path[0] == '@'), &text) == RK_OK) {
        config = json_loadb(text.size > 0 ? (const char *)text.data : "", text.size,
                            JSON_REJECT_DUPLICATES, &error);
        if (config == NULL) {
            cli_note(cli, "the configuration is not valid JSON (line %d)", error.line);
        }
    }
    rk_buf_done(&text);
    return config != NULL && json_object_set_new(method, "Config", config) == 0;
}

/* Applies the command line to `method`, sends it and frees it. */
static enum cli_exit method_put(const struct cli *cli, const struct args *args, const char *path,
                                const char *name, json_t *method)
{
    if (args->words[4] != NULL && !config_set(cli, args->words[4], method)) {
        json_decref(method);
        return CLI_USAGE;
    }
    if (name == NULL) {
        const json_t *client = json_object_get(json_object_get(method, "Config"), "OIDCClientID");
        acl_set_text(method, "Type", json_string_length(client) > 0 ? "oidc" : "jwt");
    }
    acl_set_text(method, "DisplayName", args->display_name);
    acl_set_text(method, "Description", args->description);
    acl_set_text(method, "MaxTokenTTL", args->max_token_ttl);
    return acl_run(call_begin(cli, "PUT", path, name), method, NULL);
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
    reply_append_cell(buf, method, "Name", '\t');
    reply_append_cell(buf, method, "Type", '\t');
    reply_append_cell(buf, method, "MaxTokenTTL", '\t');
    reply_append_cell(buf, method, "Description", '\n');
}

static enum cli_exit methods_print(const struct cli *cli, const json_t *methods)
{
    return reply_print_table(cli, "NAME\tTYPE\tMAX-TOKEN-TTL\tDESCRIPTION\n", methods, row_append);
}

enum cli_exit cmd_acl_auth_method_create(struct cli *cli, const struct args *args)
{
    json_t *method = acl_object_new(cli, args->words[3]);

    if (method == NULL) {
        return CLI_USAGE;
    }
    return method_put(cli, args, "/v1/acl/auth-method", NULL, method);
}

enum cli_exit cmd_acl_auth_method_list(struct cli *cli, const struct args *args)
{
    (void)args;
    return acl_run(call_begin(cli, "GET", "/v1/acl/auth-methods", NULL), NULL, methods_print);
}

enum cli_exit cmd_acl_auth_method_read(struct cli *cli, const struct args *args)
{
    return acl_run(call_begin(cli, "GET", method_path, args->words[3]), NULL, config_print);
}

enum cli_exit cmd_acl_auth_method_update(struct cli *cli, const struct args *args)
{
    if (args_has_none(args) && args->words[4] == NULL) {
        return cli_usage(cli, args);
    }
    json_t *method = acl_fetch(call_begin(cli, "GET", method_path, args->words[3]));
    return method != NULL ? method_put(cli, args, method_path, args->words[3], method)
                          : CLI_REFUSED;
}

enum cli_exit cmd_acl_auth_method_delete(struct cli *cli, const struct args *args)
{
    return acl_run(call_begin(cli, "DELETE", method_path, args->words[3]), NULL, NULL);
}
