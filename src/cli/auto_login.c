#include "cli/auto_login.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "base/text/rfc3339.h"
#include "base/text/slice.h"
#include "cli/backoff.h"
#include "cli/classify.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/transfer.h"
#include "cli/warning.h"

#define FAILURE "cannot log in: "

enum {
    JWT_SIZE_MAX = 32 << 10,
    BODY_SIZE_MAX = 40 << 10,
    LOGIN_MS = 10 * 1000, /* a node may need 5 s to fetch the issuer's keys */
    RENEWAL_MS = 2000,    /* the old token still works, so its request should not wait long */
    RENEWAL_RETRY_MS = 10 * 1000,
    LOGOUT_MS = 1000,
    REASON_SIZE_MAX = 200,
};

/* Whether a request can be sent even if the login before it fails. */
enum urgency { OPTIONAL, REQUIRED };

/* Kept apart from the credentials, because commands copy those. */
static struct {
    const char *method;
    const char *path;
    char token[CREDENTIALS_TOKEN_SIZE]; /* "" before the first login */
    uint64_t due_ms;                    /* rk_boottime_ms() of the next login */
    bool expires;
} login;

static const struct transfer_kind plain = {.prepare = NULL};

/* Returns NULL, or what is wrong with the file. The text omits the path, which may be a misplaced JWT. */
static const char *jwt_read(struct rk_buf *text)
{
    struct stat status;

    if (stat(login.path, &status) != 0) {
        return strerror(errno);
    }
    if (!S_ISREG(status.st_mode)) {
        return "not a regular file";
    }
    if (!input_try_text(login.path, text)) {
        return status.st_size > JWT_SIZE_MAX ? "too large for a JWT" : strerror(errno);
    }
    const struct rk_bytes jwt = text_trim(rk_buf_bytes(text));
    return credentials_is_word(jwt) ? NULL : "expected a file with a JWT and nothing else";
}

bool auto_login_begin(struct cli *cli, const char *method, const char *path)
{
    struct rk_buf text;

    if (method == NULL || path == NULL) {
        fputs("raftkv: set both RAFTKV_LOGIN_METHOD and RAFTKV_LOGIN_FILE, or neither\n", cli->err);
        return false;
    }
    if (!credentials_is_token(rk_bytes_of(method))) {
        fputs("raftkv: RAFTKV_LOGIN_METHOD: expected the name of an auth method\n", cli->err);
        return false;
    }
    login.method = method;
    login.path = path;
    rk_buf_init(&text, JWT_SIZE_MAX);
    const char *fault = jwt_read(&text);
    rk_buf_done(&text);
    if (fault != NULL) {
        fprintf(cli->err, "raftkv: RAFTKV_LOGIN_FILE: %s\n", fault);
    }
    cli->credentials.is_of_login = fault == NULL;
    return fault == NULL;
}

static void token_present(const char *token)
{
    (void)snprintf(transfer_credentials()->token, CREDENTIALS_TOKEN_SIZE, "%s", token);
}

/* Returns a request with the interrupts of `cause`, and at most its timeout. */
static struct client_request post_for(const struct client_request *cause, const char *url,
                                      uint32_t timeout_ms)
{
    struct client_request request = {
        .method = "POST", .url = url, .timeout_ms = timeout_ms, .is_repeatable = true};

    if (cause->timeout_ms != 0 && cause->timeout_ms < timeout_ms) {
        request.timeout_ms = cause->timeout_ms;
    }
    memcpy(request.interrupts, cause->interrupts, sizeof(request.interrupts));
    return request;
}

static void log_out(const struct client_request *cause)
{
    const struct client_request request = post_for(cause, "/v1/acl/logout", LOGOUT_MS);
    struct client_response response;

    client_response_init(&response);
    token_present(login.token);
    transfer_do(&request, &plain, &response);
    client_response_done(&response);
}

void auto_login_end(void)
{
    if (login.token[0] != '\0' && transfer_credentials()->is_of_login) {
        client_set_deadline(rk_monotonic_ms() + LOGOUT_MS);
        log_out(&(struct client_request){.timeout_ms = 0});
        client_clear_deadline();
    }
    memset(&login, 0, sizeof(login));
}

static uint64_t time_of(const json_t *token, const char *name)
{
    char text[64];
    uint64_t time_ms = 0;

    reply_take_text(token, name, text, sizeof(text));
    return rk_rfc3339_parse(text, &time_ms) ? time_ms : 0;
}

/* Both times are the cluster's, so this host's clock may be wrong. The random part separates the renewals of
 * processes that started together. */
static void renewal_schedule(const json_t *token)
{
    const uint64_t created_ms = time_of(token, "CreateTime");
    const uint64_t expires_ms = time_of(token, "ExpirationTime");

    login.expires = expires_ms > created_ms;
    login.due_ms = UINT64_MAX;
    if (login.expires) {
        const uint64_t third_ms = rk_min_u64((expires_ms - created_ms) / 3, UINT32_MAX);
        login.due_ms = rk_boottime_ms() + third_ms + jitter_ms((uint32_t)third_ms);
    }
}

static bool token_take(const struct client_request *cause, struct client_response *response)
{
    json_t *token = reply_parse(response);
    const struct rk_bytes secret = reply_bytes(token, "SecretID");
    const bool is_valid = credentials_is_token(secret);

    if (is_valid) {
        /* The node that rejected the old token may have been wrong, and nothing else would delete it. */
        if (login.token[0] != '\0' && !login.expires) {
            log_out(cause);
        }
        memcpy(login.token, secret.data, secret.size);
        login.token[secret.size] = '\0';
        renewal_schedule(token);
    } else if (response->status == HTTP_STATUS_OK) {
        rk_buf_reset(&response->body);
        rk_buf_append_text(&response->body, "the response has no SecretID");
    }
    json_decref(token);
    return is_valid;
}

static void jwt_send(struct client_request request, struct rk_bytes jwt,
                     struct client_response *response)
{
    struct rk_json json;
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE_MAX);
    rk_json_init(&json, &body, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "AuthMethod", login.method);
    rk_json_name(&json, "BearerToken");
    (void)rk_json_bytes(&json, jwt);
    rk_json_object_end(&json);
    request.body = rk_buf_bytes(&body);
    token_present("");
    transfer_do(&request, &plain, response);
    rk_buf_done(&body);
    /* The error page of a proxy may quote the request. */
    if (response->status != HTTP_STATUS_OK && response->body.size > 0 &&
        memmem(response->body.data, response->body.size, jwt.data, jwt.size) != NULL) {
        rk_buf_reset(&response->body);
    }
}

/* The command will take the response for that of its own request. Only a denial and a node that cannot serve mean the
 * same for both. Anything else becomes an outage: a 404, for example, would look like a deletion. */
static void failure_translate(struct client_response *response)
{
    struct rk_bytes reason = rk_buf_bytes(&response->body);
    struct rk_buf text;

    if (response->status == 0 || client_is_turned_away(response)) {
        return;
    }
    reason.size = (uint32_t)rk_min_u64(reason.size, REASON_SIZE_MAX);
    rk_buf_init(&text, BODY_SIZE_MAX);
    rk_buf_printf(&text, "%u ", response->status);
    output_append_safe(&text, reason);
    (void)snprintf(response->error, sizeof(response->error), FAILURE "%.*s", (int)text.size,
                   (const char *)text.data);
    rk_buf_done(&text);
    if (response->status == HTTP_STATUS_FORBIDDEN) {
        response->advice = "the login was refused: check RAFTKV_LOGIN_METHOD and RAFTKV_LOGIN_FILE";
    } else {
        response->status = 0;
        rk_buf_reset(&response->body);
    }
}

/* A failure keeps the old token, even a rejected one: the rejection may have come from another cluster. */
static bool log_in(const struct client_request *cause, enum urgency urgency,
                   struct client_response *response)
{
    struct client_request request =
        post_for(cause, "/v1/acl/login", urgency == REQUIRED ? LOGIN_MS : RENEWAL_MS);
    struct rk_buf text;

    /* An issuer that hangs delays every node. Waiting for each in turn could outlast the TTL of a lock or check. */
    request.is_repeatable = urgency == REQUIRED;
    request.handshake_ms = urgency == REQUIRED ? cause->handshake_ms : 0;
    if (urgency == OPTIONAL && cause->is_blocking) {
        request.timeout_ms /= 2; /* the query will still take its whole wait time */
    }
    rk_buf_init(&text, JWT_SIZE_MAX);
    const char *fault = jwt_read(&text);
    if (fault == NULL) {
        jwt_send(request, text_trim(rk_buf_bytes(&text)), response);
    } else {
        client_response_reset(response);
        response->node = "";
        (void)snprintf(response->error, sizeof(response->error), FAILURE "RAFTKV_LOGIN_FILE: %s",
                       fault);
    }
    rk_buf_done(&text);
    const bool is_done = token_take(cause, response);
    if (!is_done) {
        failure_translate(response);
    }
    token_present(login.token);
    return is_done;
}

void auto_login_prepare(const struct client_request *request)
{
    struct client_response response;

    if (!transfer_credentials()->is_of_login) {
        return;
    }
    client_response_init(&response);
    if (rk_boottime_ms() >= login.due_ms && !log_in(request, OPTIONAL, &response)) {
        login.due_ms = rk_boottime_ms() + jitter_ms(RENEWAL_RETRY_MS);
        /* The command itself reports a cluster that is unreachable. */
        if (rk_bytes_has_prefix(rk_bytes_of(response.error), rk_bytes_of(FAILURE))) {
            warning_print(rk_bytes_of(response.error));
        }
    }
    client_response_done(&response);
    token_present(login.token);
}

static bool rejects_token(const struct client_response *response)
{
    return transfer_credentials()->is_of_login && classify_error(response) == ERROR_TOKEN_NOT_FOUND;
}

void auto_login_observe(const struct client_response *response)
{
    if (rejects_token(response)) {
        login.due_ms = 0;
    }
}

void auto_login_transfer(const struct client_request *request, const struct transfer_kind *kind,
                         struct client_response *response)
{
    /* An anonymous request could succeed, with results that are filtered. */
    if (transfer_credentials()->is_of_login && login.token[0] == '\0' &&
        !log_in(request, REQUIRED, response)) {
        response->outcome =
            strcmp(request->method, "GET") == 0 ? CLIENT_OUTCOME_NONE : CLIENT_OUTCOME_NOT_DONE;
        return;
    }
    auto_login_prepare(request);
    transfer_do(request, kind, response);
    if (!rejects_token(response) || kind->is_read_once) {
        return;
    }
    const enum client_outcome outcome = response->outcome;
    if (!log_in(request, REQUIRED, response)) {
        response->outcome = outcome;
        return;
    }
    transfer_do(request, kind, response);
    if (outcome == CLIENT_OUTCOME_UNKNOWN && response->outcome == CLIENT_OUTCOME_NOT_DONE) {
        response->outcome = outcome;
    }
}
