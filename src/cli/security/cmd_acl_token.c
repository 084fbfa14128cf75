/* raftkv acl bootstrap, raftkv acl token. A new secret stands alone on standard output, ready for a file or
 * a variable. */
#include <string.h>

#include "cli/reply.h"
#include "cli/security/acl_grants.h"

static const char token_path[] = "/v1/acl/token/";

static const char *accessor_of(const struct args *args)
{
    const char *word = args->words[3] != NULL ? args->words[3] : "self";

    return strcmp(word, "anonymous") == 0 ? "00000000-0000-0000-0000-000000000002" : word;
}

static enum cli_exit secret_print(const struct cli *cli, const json_t *token)
{
    char secret[CREDENTIALS_TOKEN_SIZE];
    char accessor[64];

    reply_take_text(token, "SecretID", secret, sizeof(secret));
    reply_take_text(token, "AccessorID", accessor, sizeof(accessor));
    if (secret[0] == '\0') {
        fputs("raftkv: acl: the response has no SecretID\n", cli->err);
        return CLI_REFUSED;
    }
    fprintf(cli->err, "made the token with accessor %s; its secret is printed only this once\n",
            accessor);
    fprintf(cli->out, "%s\n", secret);
    return CLI_DONE;
}

static void row_append(struct rk_buf *buf, const json_t *token)
{
    acl_append_cell(buf, token, "AccessorID", '\t');
    acl_grants_append(buf, token);
    acl_append_cell(buf, token, "ExpirationTime", '\t');
    acl_append_cell(buf, token, "Description", '\n');
}

static enum cli_exit tokens_print(const struct cli *cli, const json_t *tokens)
{
    return acl_print_table(cli, "ACCESSOR\tPOLICIES\tEXPIRES\tDESCRIPTION\n", tokens, row_append);
}

/* What no flag names stays. Returns `token`. */
static json_t *flags_apply(const struct args *args, json_t *token)
{
    char ttl[32];

    if (args_has(args, ARGS_EXPIRES_IN)) {
        (void)snprintf(ttl, sizeof(ttl), "%llums", (unsigned long long)args->expires_in_ms);
        acl_set_text(token, "ExpirationTTL", ttl);
    }
    return acl_grants_apply(args, token);
}

enum cli_exit cmd_acl_bootstrap(struct cli *cli, const struct args *args)
{
    const bool is_insecure = args_has(args, ARGS_INSECURE_PEERS);
    const struct acl_call call = {.what = "acl bootstrap",
                                  .method = "PUT",
                                  .path = is_insecure ? "/v1/acl/bootstrap?insecure-peers"
                                                      : "/v1/acl/bootstrap",
                                  .print = secret_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_token_create(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl token create",
                                  .method = "PUT",
                                  .path = "/v1/acl/token",
                                  .body = flags_apply(args, json_object()),
                                  .print = secret_print};
    const enum cli_exit result = acl_run(cli, args, &call);

    if (result == CLI_DONE && args_has_only(args, ARGS_DESCRIPTION, ARGS_EXPIRES_IN)) {
        fputs("raftkv: acl token create: without --policy the token grants nothing; `raftkv acl "
              "token update` adds one\n",
              cli->err);
    }
    return result;
}

enum cli_exit cmd_acl_token_clone(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl token clone",
                                  .method = "PUT",
                                  .path = token_path,
                                  .name = accessor_of(args),
                                  .suffix = "/clone",
                                  .body = flags_apply(args, json_object()),
                                  .print = secret_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_token_list(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {
        .what = "acl token list", .method = "GET", .path = "/v1/acl/tokens", .print = tokens_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_token_read(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl token read",
                                  .method = "GET",
                                  .path = token_path,
                                  .name = accessor_of(args),
                                  .print = tokens_print,
                                  .hides_secret = true};

    return acl_run(cli, args, &call);
}

/* The API replaces a token whole, so it is read first. */
enum cli_exit cmd_acl_token_update(struct cli *cli, const struct args *args)
{
    struct acl_call call = {
        .what = "acl token update", .method = "GET", .path = token_path, .name = accessor_of(args)};

    if (args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *token = acl_ask(cli, &call);
    if (token == NULL) {
        return CLI_REFUSED;
    }
    (void)json_object_del(token, "SecretID");
    call.method = "PUT";
    call.body = flags_apply(args, token);
    return acl_run(cli, args, &call);
}

/* False also if no node says: that is no reason not to delete it. */
static bool is_in_use(const char *accessor)
{
    const struct client_request request = {
        .method = "GET", .url = "/v1/acl/token/self", .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
    struct client_response response;
    char own[64];

    client_response_init(&response);
    client_call(&request, &response);
    json_t *token = reply_parse(&response);
    reply_take_text(token, "AccessorID", own, sizeof(own));
    json_decref(token);
    client_response_done(&response);
    return strcasecmp(own, accessor) == 0;
}

enum cli_exit cmd_acl_token_delete(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {.what = "acl token delete",
                                  .method = "DELETE",
                                  .path = token_path,
                                  .name = accessor_of(args)};
    const bool is_own = cli->credentials.token[0] != '\0' && is_in_use(call.name);
    const enum cli_exit result = acl_run(cli, args, &call);

    if (result == CLI_DONE && is_own) {
        fputs("raftkv: acl token delete: that was the token in use; if you have no other, see "
              "\"The last management token is lost\" in docs/reference/acl.md\n",
              cli->err);
    }
    return result;
}
