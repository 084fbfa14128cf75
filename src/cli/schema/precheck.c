#include "cli/schema/precheck.h"

#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/reply.h"

enum { VIOLATIONS_MAX = 20 };

static struct call *request_begin(struct precheck *check, const char *method, const char *path,
                                  struct rk_bytes key)
{
    call_next(&check->call, method, path, NULL);
    rk_percent_encode(key, "/", &check->call.url);
    return &check->call;
}

static void fail(struct precheck *check)
{
    struct client_response *response = &check->call.response;

    response->outcome = CLIENT_OUTCOME_NONE; /* the client treats every POST as a write */
    progress_end(&check->progress);
    (void)cli_refused(check->cli, check->cli->what, response);
    check->faults_count++;
    /* A 422 is a schema violation, after which more values can be checked. */
    check->is_stopped = response->status != HTTP_STATUS_UNPROCESSABLE_CONTENT ||
                        check->faults_count == VIOLATIONS_MAX;
}

void precheck_begin(struct precheck *check, const struct cli *cli)
{
    *check = (struct precheck){.cli = cli};
    check->call = call_begin(cli, "GET", "/v1/schemas", NULL);
    check->call.is_paced = true; /* there is one request for each key */
    check->call.request.is_repeatable = true;
    check->call.request.keeps_connection = true;
    progress_begin(&check->progress, cli->err, "validating", "keys", 0);
    (void)call_send(&check->call);
    check->schemas = reply_parse(&check->call.response);
    if (client_may_pass(&check->call.response)) {
        fail(check);
    }
}

bool precheck_wants(const struct precheck *check, struct rk_bytes key)
{
    for (size_t i = 0; !check->is_stopped && i < json_array_size(check->schemas); i++) {
        const char *prefix =
            json_string_value(json_object_get(json_array_get(check->schemas, i), "Prefix"));
        if (rk_bytes_has_prefix(key, rk_bytes_of(prefix))) {
            return true;
        }
    }
    return false;
}

bool precheck_rejects(struct precheck *check, struct rk_bytes key, struct rk_bytes value)
{
    struct call *call = request_begin(check, "POST", "/v1/schema-check/", key);

    call->request.body = value;
    const bool is_valid = call_send(call);
    progress_show(&check->progress, ++check->checked_count);
    if (!is_valid) {
        fail(check);
    }
    return call->response.status == HTTP_STATUS_UNPROCESSABLE_CONTENT;
}

void precheck_old_value(struct precheck *check, struct rk_bytes key, const struct point *at)
{
    struct call *call = request_begin(check, "GET", "/v1/kv/", key);

    url_query(&call->url, "raw");
    url_parameter(&call->url, "at", at->text);
    if (!call_send(call)) {
        fail(check);
        return;
    }
    /* Take the value out of the response, which the next request overwrites. */
    struct rk_buf value = call->response.body;
    client_response_init(&call->response);
    (void)precheck_rejects(check, key, rk_buf_bytes(&value));
    rk_buf_done(&value);
}

bool precheck_end(struct precheck *check)
{
    progress_end(&check->progress);
    if (check->faults_count > 0) {
        cli_note(check->cli, "nothing was written");
    }
    json_decref(check->schemas);
    call_done(&check->call);
    return check->faults_count == 0;
}
