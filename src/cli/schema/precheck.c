#include "cli/schema/precheck.h"

#include "base/text/parse.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { STATUS_OK = 200, STATUS_VIOLATION = 422, VIOLATIONS_MAX = 20 };

/* A check sends one request for each key, so it can reach the server's rate limit. */
static void request_send(const struct precheck *check, const char *method, const char *url,
                         struct rk_bytes body, struct client_response *response)
{
    const struct client_request request = {.method = method,
                                           .url = url,
                                           .body = body,
                                           .is_repeatable = true,
                                           .pool = check->pool,
                                           .timeout_ms = CLIENT_CALL_TIMEOUT_MS};

    client_call_paced(&request, response);
    response->outcome = CLIENT_OUTCOME_NONE; /* the client takes every POST for a write */
}

static void fail(struct precheck *check, const struct client_response *response)
{
    progress_end(&check->progress);
    (void)cli_refused(check->cli, check->what, response);
    check->faults_count++;
    check->is_stopped =
        response->status != STATUS_VIOLATION || check->faults_count == VIOLATIONS_MAX;
}

void precheck_begin(struct precheck *check, const struct cli *cli, const char *what)
{
    *check = (struct precheck){.cli = cli, .what = what, .pool = client_pool_new()};
    client_response_init(&check->response);
    progress_begin(&check->progress, cli->err, "validating", "keys", 0);
    request_send(check, "GET", "/v1/schemas", (struct rk_bytes){0}, &check->response);
    check->schemas = reply_parse(&check->response);
    if (client_may_pass(&check->response)) {
        fail(check, &check->response);
    }
}

bool precheck_wants(const struct precheck *check, struct rk_bytes key)
{
    for (size_t i = 0; !check->is_stopped && i < json_array_size(check->schemas); i++) {
        const char *prefix =
            json_string_value(json_object_get(json_array_get(check->schemas, i), "Prefix"));
        if (rk_bytes_has_prefix(key, output_text(prefix))) {
            return true;
        }
    }
    return false;
}

static void url_make(struct rk_buf *url, const char *path, struct rk_bytes key, const char *at)
{
    rk_buf_init(url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(url, path);
    rk_percent_encode(key, "/", url);
    if (at != NULL) {
        rk_buf_append_text(url, "?raw&at=");
        rk_buf_append_text(url, at);
    }
    rk_buf_append_byte(url, '\0');
}

bool precheck_rejects(struct precheck *check, struct rk_bytes key, struct rk_bytes value)
{
    struct rk_buf url;

    url_make(&url, "/v1/schema-check/", key, NULL);
    request_send(check, "POST", (const char *)url.data, value, &check->response);
    rk_buf_done(&url);
    progress_show(&check->progress, ++check->checked_count);
    if (check->response.status != STATUS_OK) {
        fail(check, &check->response);
    }
    return check->response.status == STATUS_VIOLATION;
}

void precheck_old_value(struct precheck *check, struct rk_bytes key, const struct point *at)
{
    struct client_response response;
    struct rk_buf url;

    url_make(&url, "/v1/kv/", key, at->text);
    client_response_init(&response);
    request_send(check, "GET", (const char *)url.data, (struct rk_bytes){0}, &response);
    if (response.status == STATUS_OK) {
        (void)precheck_rejects(check, key, rk_buf_bytes(&response.body));
    } else {
        fail(check, &response);
    }
    client_response_done(&response);
    rk_buf_done(&url);
}

bool precheck_end(struct precheck *check)
{
    progress_end(&check->progress);
    if (check->faults_count > 0) {
        fprintf(check->cli->err, "raftkv: %s: nothing was written\n", check->what);
    }
    json_decref(check->schemas);
    client_response_done(&check->response);
    client_pool_free(check->pool);
    return check->faults_count == 0;
}
