/* raftkv login, raftkv logout. */
#include <string.h>

#include "base/text/slice.h"
#include "cli/input.h"
#include "cli/reply.h"
#include "cli/security/acl_call.h"
#include "cli/security/login_browser.h"

enum { JWT_FILE_SIZE_MAX = 64 * 1024 };

/* Returns NULL if a pair is not KEY=VALUE in UTF-8. */
static json_t *meta_make(const struct args_list *pairs)
{
    json_t *meta = json_object();

    for (uint32_t i = 0; i < pairs->count; i++) {
        const char *pair = pairs->values[i];
        const size_t size = strcspn(pair, "=");
        char key[256];
        if (size == 0 || size >= sizeof(key) || pair[size] != '=') {
            json_decref(meta);
            return NULL;
        }
        (void)snprintf(key, size + 1, "%s", pair);
        if (json_object_set_new(meta, key, json_string(pair + size + 1)) != 0) {
            json_decref(meta);
            return NULL;
        }
    }
    return meta;
}

static json_t *request_make(const struct cli *cli, const struct args *args)
{
    json_t *meta = meta_make(&args->meta);
    if (meta == NULL) {
        cli_note(cli, "--meta takes KEY=VALUE, in UTF-8");
        return NULL;
    }
    json_t *request = json_pack("{soso}", "Meta", meta, "AuthMethod", json_string(args->words[1]));
    if (request == NULL) {
        cli_note(cli, "the name of the auth method is not UTF-8");
    }
    return request;
}

static enum cli_exit secret_print(const struct cli *cli, const json_t *token)
{
    char secret[CREDENTIALS_TOKEN_SIZE];

    reply_take_text(token, "SecretID", secret, sizeof(secret));
    if (secret[0] == '\0') {
        return cli_fail(cli, CLI_REFUSED, "the response has no SecretID");
    }
    fprintf(cli->out, "%s\n", secret);
    return CLI_DONE;
}

static bool jwt_add(const struct cli *cli, const char *path, json_t *request)
{
    bool is_added = false;
    struct rk_buf text;

    /* The error for a missing file would copy the JWT to the terminal or a log. */
    if (strncmp(path, "eyJ", 3) == 0) {
        cli_note(cli, "pass a file that contains the JWT, or - for standard input");
        return false;
    }
    rk_buf_init(&text, JWT_FILE_SIZE_MAX);
    if (input_read_text(cli, cli->what, path + (path[0] == '@'), &text) == RK_OK) {
        const struct rk_bytes jwt = text_trim(rk_buf_bytes(&text));
        is_added = jwt.size > 0;
        if (is_added) {
            (void)json_object_set_new(request, "BearerToken",
                                      json_stringn((const char *)jwt.data, jwt.size));
        } else {
            cli_note(cli, "the JWT is empty");
        }
    }
    rk_buf_done(&text);
    return is_added;
}

enum cli_exit cmd_login(struct cli *cli, const struct args *args)
{
    const char *path = args->words[2];
    enum cli_exit result = CLI_USAGE;

    if (path != NULL && args_has(args, ARGS_PORT, ARGS_TIMEOUT)) {
        return cli_usage(cli, args);
    }
    nodes_protect_token(&cli->nodes);
    json_t *request = request_make(cli, args);
    if (request != NULL && path == NULL) {
        result = acl_print(cli, login_browser(cli, args, request), secret_print);
    } else if (request != NULL && jwt_add(cli, path, request)) {
        result = acl_run(call_begin(cli, "POST", "/v1/acl/login", NULL), json_incref(request),
                         secret_print);
    }
    json_decref(request);
    return result;
}

enum cli_exit cmd_logout(struct cli *cli, const struct args *args)
{
    (void)args;
    return acl_run(call_begin(cli, "POST", "/v1/acl/logout", NULL), NULL, NULL);
}
