#include "cli/credentials.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text/slice.h"
#include "cli/auto_login.h"
#include "cli/defaults.h"
#include "cli/input.h"

enum { TOKEN_FILE_SIZE_MAX = 4096, ROTATION_MS = 5000, LOGIN_ROTATION_MS = 60 * 1000 };

struct setting {
    const char *value; /* NULL: none */
    const char *source;
};

static struct setting setting_find(const char *given, const char *flag, const char *variable)
{
    const char *value = given != NULL ? given : getenv(variable);

    return (struct setting){.value = value != NULL && *value != '\0' ? value : NULL,
                            .source = given != NULL ? flag : variable};
}

static bool path_take(const struct cli *cli, struct setting path, const char **ret)
{
    *ret = path.value;
    if (path.value != NULL && access(path.value, R_OK) != 0) {
        fprintf(cli->err, "raftkv: %s: %s: %s\n", path.source,
                strstr(path.value, "-----") != NULL ? "expected the name of a file, not PEM"
                                                    : path.value,
                strerror(errno));
        return false;
    }
    return true;
}

bool credentials_is_word(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || text.data[i] > '~') {
            return false;
        }
    }
    return text.size > 0;
}

bool credentials_is_token(struct rk_bytes text)
{
    return credentials_is_word(text) && text.size < CREDENTIALS_TOKEN_SIZE;
}

static bool token_take(const struct cli *cli, const char *source, struct rk_bytes text,
                       struct credentials *own)
{
    const struct rk_bytes token = text_trim(text);

    if (!credentials_is_token(token)) {
        fprintf(cli->err, "raftkv: %s: %s; expected the SecretID of a token and nothing else\n",
                source, token.size == 0 ? "empty" : "not a token");
        return false;
    }
    memcpy(own->token, token.data, token.size);
    return true;
}

/* The error for a missing file omits the path, which may be a token that was passed to the wrong flag. */
static bool token_read(const struct cli *cli, struct setting path, struct credentials *own)
{
    struct rk_buf text;

    if (strcmp(path.value, "-") != 0 && access(path.value, F_OK) != 0) {
        fprintf(cli->err, "raftkv: %s: %s\n", path.source, strerror(errno));
        return false;
    }
    rk_buf_init(&text, TOKEN_FILE_SIZE_MAX);
    const bool is_taken = input_read_text(cli, path.source, path.value, &text) == RK_OK &&
                          token_take(cli, path.source, rk_buf_bytes(&text), own);
    rk_buf_done(&text);
    own->token_file = strcmp(path.value, "-") != 0 ? path.value : NULL;
    return is_taken;
}

static bool token_load(const struct cli *cli, struct setting token, struct setting file,
                       bool want_file, struct credentials *own)
{
    if (want_file) {
        return file.value == NULL || token_read(cli, file, own);
    }
    return token.value == NULL || token_take(cli, token.source, rk_bytes_of(token.value), own);
}

static bool login_load(struct cli *cli)
{
    const char *method = setting_find(NULL, NULL, "RAFTKV_LOGIN_METHOD").value;
    const char *path = setting_find(NULL, NULL, "RAFTKV_LOGIN_FILE").value;

    return cli->credentials.token[0] != '\0' || (method == NULL && path == NULL) ||
           auto_login_begin(cli, method, path);
}

static struct setting setting_or(struct setting given, const char *value, const char *source)
{
    return given.value != NULL || *value == '\0' ? given : (struct setting){value, source};
}

bool credentials_load(struct cli *cli, const struct args *args, const struct defaults *defaults,
                      bool want_token)
{
    /* An empty flag or variable asks for no token, and a login for another one. */
    const bool wants_default_token =
        !args_has(args, ARGS_TOKEN, ARGS_TOKEN_FILE) && getenv("RAFTKV_TOKEN") == NULL &&
        getenv("RAFTKV_TOKEN_FILE") == NULL &&
        setting_find(NULL, NULL, "RAFTKV_LOGIN_METHOD").value == NULL &&
        setting_find(NULL, NULL, "RAFTKV_LOGIN_FILE").value == NULL;
    const struct setting ca =
        setting_or(setting_find(args->ca, "--ca", "RAFTKV_CA"), defaults->ca, defaults->source);
    const struct setting token = setting_find(args->token, "--token", "RAFTKV_TOKEN");
    const struct setting file =
        setting_or(setting_find(args->token_file, "--token-file", "RAFTKV_TOKEN_FILE"),
                   wants_default_token ? defaults->token_file : "", defaults->source);
    /* Flags take precedence over environment variables, and then a token over a token file. */
    const bool want_file = args->token == NULL && (args->token_file != NULL || token.value == NULL);
    struct credentials *own = &cli->credentials;

    *own = (struct credentials){.needs_sudo = wants_default_token && defaults->is_token_unreadable};
    if (wants_default_token && defaults->token_advice[0] != '\0') {
        own->token_advice = defaults->token_advice;
    }
    if (!path_take(cli, ca, &own->ca) ||
        !path_take(cli, setting_find(args->cert, "--cert", "RAFTKV_CERT"), &own->cert) ||
        !path_take(cli, setting_find(args->key, "--key", "RAFTKV_KEY"), &own->key)) {
        return false;
    }
    if (own->key != NULL && own->cert == NULL) {
        fputs("raftkv: a key needs its certificate: give --cert or RAFTKV_CERT\n", cli->err);
        return false;
    }
    return !want_token || (token_load(cli, token, file, want_file, own) && login_load(cli));
}

bool credentials_load_source(const struct cli *cli, const struct args *args,
                             struct credentials *ret)
{
    const struct setting token = setting_find(NULL, NULL, "CONSUL_HTTP_TOKEN");
    const struct setting file =
        setting_find(args->from_token_file, "--from-token-file", "CONSUL_HTTP_TOKEN_FILE");

    *ret = (struct credentials){.ca = NULL};
    if (!path_take(cli, setting_find(args->from_ca, "--from-ca", "CONSUL_CACERT"), &ret->ca) ||
        !path_take(cli, setting_find(args->from_cert, "--from-cert", "CONSUL_CLIENT_CERT"),
                   &ret->cert) ||
        !path_take(cli, setting_find(args->from_key, "--from-key", "CONSUL_CLIENT_KEY"),
                   &ret->key)) {
        return false;
    }
    if (ret->key != NULL && ret->cert == NULL) {
        fputs("raftkv: a key needs its certificate: give --from-cert or CONSUL_CLIENT_CERT\n",
              cli->err);
        return false;
    }
    return token_load(cli, token, file, args->from_token_file != NULL || token.value == NULL, ret);
}

bool credentials_load_token(struct cli *cli, const char *flag, const char *path)
{
    nodes_protect_token(&cli->nodes);
    return token_read(cli, (struct setting){.value = path, .source = flag}, &cli->credentials);
}

void credentials_set_token(struct credentials *credentials, const char *token)
{
    credentials->token_file = NULL;
    credentials->is_of_login = false;
    (void)snprintf(credentials->token, sizeof(credentials->token), "%s", token);
}

bool credentials_reload(struct credentials *credentials)
{
    const char *path = credentials->token_file;
    struct stat status;
    struct rk_buf text;

    if (path == NULL || stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return false; /* opening a pipe again could block */
    }
    rk_buf_init(&text, TOKEN_FILE_SIZE_MAX);
    const bool is_read = input_try_text(path, &text);
    const struct rk_bytes token = text_trim(rk_buf_bytes(&text));
    const bool is_new = is_read && credentials_is_token(token) &&
                        (token.size != strlen(credentials->token) ||
                         memcmp(token.data, credentials->token, token.size) != 0);
    if (is_new) {
        memcpy(credentials->token, token.data, token.size);
        credentials->token[token.size] = '\0';
    }
    rk_buf_done(&text);
    return is_new;
}

bool credentials_may_be_rotating(const struct credentials *credentials, uint64_t *denied_since_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (*denied_since_ms == 0) {
        *denied_since_ms = now_ms;
    }
    if (credentials->is_of_login) {
        return now_ms - *denied_since_ms < LOGIN_ROTATION_MS;
    }
    return (credentials->token_file != NULL || credentials_want_tls(credentials)) &&
           now_ms - *denied_since_ms < ROTATION_MS;
}

bool credentials_token_names_file(const struct credentials *credentials)
{
    return access(credentials->token, F_OK) == 0;
}

bool credentials_want_tls(const struct credentials *credentials)
{
    return credentials->ca != NULL || credentials->cert != NULL;
}
