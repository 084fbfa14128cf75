#include "cli/security/login_browser.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/output.h"
#include "cli/security/acl_call.h"
#include "cli/security/login_listener.h"

enum { URL_TEXT_SIZE = 16 * 1024 };

/* The browser gets none of our streams, or $(raftkv login) would wait for it and capture its output. A failure is
 * ignored, because the user has the URL. */
static void browser_start(char *url)
{
    char fallback[] = "xdg-open";
    char *chosen = getenv("BROWSER");
    char *const argv[] = {chosen != NULL && *chosen != '\0' ? chosen : fallback, url, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid;

    (void)posix_spawn_file_actions_init(&actions);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        (void)posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
    }
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID); /* it must survive Ctrl-C */
    (void)posix_spawnp(&pid, argv[0], &actions, &attributes, argv, environ);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&actions);
}

static bool auth_url_fetch(const struct cli *cli, json_t *request, char url[URL_TEXT_SIZE])
{
    json_t *response =
        acl_send(call_begin(cli, "POST", "/v1/acl/oidc/auth-url", NULL), json_incref(request));

    if (response == NULL) {
        return false;
    }
    reply_take_text(response, "AuthURL", url, URL_TEXT_SIZE);
    json_decref(response);
    /* xdg-open would also open files and start other programs. */
    if (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0) {
        cli_note(cli, "the response has no http or https AuthURL");
        return false;
    }
    return true;
}

static void refusal_print(const struct cli *cli, const json_t *query)
{
    const struct rk_bytes description = reply_bytes(query, "error_description");

    fputs("raftkv: login: the provider refused the login: ", cli->err);
    output_escaped(cli->err, reply_bytes(query, "error"));
    fputs(description.size > 0 ? ": " : "", cli->err);
    output_escaped(cli->err, description);
    fputc('\n', cli->err);
}

static json_t *code_redeem(const struct cli *cli, const json_t *request, const json_t *query)
{
    if (json_object_get(query, "code") == NULL) {
        refusal_print(cli, query);
        return NULL;
    }
    return acl_send(call_begin(cli, "POST", "/v1/acl/oidc/callback", NULL),
                    json_pack("{sOsOsOsOsO*}", "AuthMethod", json_object_get(request, "AuthMethod"),
                              "ClientNonce", json_object_get(request, "ClientNonce"), "State",
                              json_object_get(query, "state"), "Code",
                              json_object_get(query, "code"), "Issuer",
                              json_object_get(query, "iss")));
}

static json_t *flow_run(const struct cli *cli, struct login_listener *listener, json_t *request,
                        uint64_t timeout_ms)
{
    char url[URL_TEXT_SIZE];

    if (!auth_url_fetch(cli, request, url)) {
        return NULL;
    }
    fprintf(cli->err, "Complete the login in your browser. If it does not open, visit:\n%s\n", url);
    (void)fflush(cli->err);
    browser_start(url);
    json_t *query = login_listener_wait(listener, url, timeout_ms);
    if (query == NULL) {
        cli_note(cli, "timed out waiting for the browser");
        return NULL;
    }
    json_t *token = code_redeem(cli, request, query);
    json_decref(query);
    return token;
}

json_t *login_browser(const struct cli *cli, const struct args *args, json_t *request)
{
    const uint16_t port = (uint16_t)args->port;
    struct login_listener *listener = login_listener_open(port);

    if (listener == NULL) {
        cli_note(cli, "cannot listen on 127.0.0.1:%d: %s; try another --port", port,
                 strerror(errno));
        return NULL;
    }
    (void)json_object_set_new(request, "RedirectURI",
                              json_sprintf("http://localhost:%d" LOGIN_CALLBACK_PATH, port));
    (void)json_object_set_new(
        request, "ClientNonce",
        json_sprintf("%016" PRIx64 "%016" PRIx64, rk_random_u64(), rk_random_u64()));
    json_t *token = flow_run(cli, listener, request, args->timeout_ms);
    login_listener_close(listener, token != NULL
                                       ? "You are logged in to RaftKV. You can close this tab.\n"
                                       : "The login failed. Your terminal shows the cause.\n");
    return token;
}
