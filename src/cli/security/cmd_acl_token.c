/* raftkv acl bootstrap, raftkv acl token. A new secret is the only text on standard output, so that scripts can
 * capture it. */
#include <string.h>

#include "acl/secret.h"
#include "base/net/http_status.h"
#include "cli/reply.h"
#include "cli/security/acl_folders.h"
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
    reply_append_cell(buf, token, "AccessorID", '\t');
    acl_grants_append(buf, token);
    reply_append_cell(buf, token, "ExpirationTime", '\t');
    reply_append_cell(buf, token, "Description", '\n');
}

static enum cli_exit tokens_print(const struct cli *cli, const json_t *tokens)
{
    return reply_print_table(cli, "ACCESSOR\tPOLICIES\tEXPIRES\tDESCRIPTION\n", tokens, row_append);
}

/* Changes only the fields for which a flag was given. Returns `token`. */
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
    struct call call = call_begin(cli, "PUT", "/v1/acl/bootstrap", NULL);

    if (args_has(args, ARGS_INSECURE_PEERS)) {
        url_query(&call.url, "insecure-peers");
    }
    return acl_run(call, NULL, secret_print);
}

/* A token may be created before its app, so this is not an error. */
static void missing_app_warn(const struct cli *cli, const char *name)
{
    struct call call = call_begin(cli, "GET", "/v1/apps/definition/", name);

    (void)fflush(cli->out); /* the secret must not be lost if this request is interrupted */
    if (!call_send(&call) && call.response.status == HTTP_STATUS_NOT_FOUND) {
        cli_note(cli, "warning: the app %s does not exist", name);
    }
    call_done(&call);
}

enum cli_exit cmd_acl_token_create(struct cli *cli, const struct args *args)
{
    json_t *token = flags_apply(args, json_object());
    enum cli_exit result = acl_folders_apply(cli, args, token);

    if (result != CLI_DONE) {
        json_decref(token);
        return result;
    }
    result = acl_run(call_begin(cli, "PUT", "/v1/acl/token", NULL), token, secret_print);
    if (result == CLI_DONE && args_has_only(args, ARGS_DESCRIPTION, ARGS_EXPIRES_IN)) {
        cli_note(cli, "without --policy, --read or --write, the token grants nothing; `raftkv acl "
                      "token update` adds them");
    }
    for (uint32_t i = 0; result == CLI_DONE && i < args->app_identities.count; i++) {
        missing_app_warn(cli, args->app_identities.values[i]);
    }
    return result;
}

enum cli_exit cmd_acl_token_clone(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "PUT", token_path, accessor_of(args));

    rk_buf_append_text(&call.url, "/clone");
    return acl_run(call, flags_apply(args, json_object()), secret_print);
}

/* Only the command that creates a token prints its secret, even if ReadableSecrets is on. Accepts NULL. */
static void secret_hide(json_t *token)
{
    (void)json_string_set(json_object_get(token, "SecretID"), ACL_HIDDEN);
}

enum cli_exit cmd_acl_token_list(struct cli *cli, const struct args *args)
{
    json_t *tokens = acl_fetch(call_begin(cli, "GET", "/v1/acl/tokens", NULL));

    (void)args;
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        secret_hide(json_array_get(tokens, i));
    }
    return acl_print(cli, tokens, tokens_print);
}

/* Removes the secret, which the response includes if it is readable. */
static json_t *token_read(const struct cli *cli, const struct args *args)
{
    json_t *token = acl_fetch(call_begin(cli, "GET", token_path, accessor_of(args)));

    (void)json_object_del(token, "SecretID");
    return token;
}

enum cli_exit cmd_acl_token_read(struct cli *cli, const struct args *args)
{
    return acl_print(cli, token_read(cli, args), tokens_print);
}

/* The API replaces all fields of a token, so the token is read first. */
enum cli_exit cmd_acl_token_update(struct cli *cli, const struct args *args)
{
    if (args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *token = token_read(cli, args);
    const enum cli_exit result =
        token != NULL ? acl_folders_apply(cli, args, flags_apply(args, token)) : CLI_REFUSED;
    if (result != CLI_DONE) {
        json_decref(token);
        return result;
    }
    json_t *updated = acl_send(call_begin(cli, "PUT", token_path, accessor_of(args)), token);
    secret_hide(updated);
    return acl_print(cli, updated, NULL);
}

/* A failed lookup counts as false, because the result only selects a warning. */
static bool is_in_use(const struct cli *cli, const char *accessor)
{
    struct call call = call_begin(cli, "GET", token_path, "self");
    char own[64];

    (void)call_send(&call);
    reply_take_text(call_json(&call), "AccessorID", own, sizeof(own));
    call_done(&call);
    return strcasecmp(own, accessor) == 0;
}

enum cli_exit cmd_acl_token_delete(struct cli *cli, const struct args *args)
{
    const struct call call = call_begin(cli, "DELETE", token_path, accessor_of(args));
    const bool is_own = cli->credentials.token[0] != '\0' && is_in_use(cli, call.name);
    const enum cli_exit result = acl_run(call, NULL, NULL);

    if (result == CLI_DONE && is_own) {
        cli_note(cli, "that was the token in use; if you have no other, see "
                      "\"The last management token is lost\" in docs/reference/acl.md");
    }
    return result;
}

static enum cli_exit readable_secrets_print(const struct cli *cli, const json_t *config)
{
    fputs(json_is_true(json_object_get(config, "ReadableSecrets")) ? "on\n" : "off\n", cli->out);
    return CLI_DONE;
}

enum cli_exit cmd_acl_readable_secrets(struct cli *cli, const struct args *args)
{
    const char *word = args->words[2];

    if (word == NULL) {
        return acl_run(call_begin(cli, "GET", "/v1/acl/config", NULL), NULL,
                       readable_secrets_print);
    }
    if (strcmp(word, "on") != 0 && strcmp(word, "off") != 0) {
        return cli_usage(cli, args);
    }
    return acl_run(call_begin(cli, "PUT", "/v1/acl/config", NULL),
                   json_pack("{sb}", "ReadableSecrets", strcmp(word, "on") == 0), NULL);
}
