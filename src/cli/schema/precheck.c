#include "cli/schema/precheck.h"

#include "base/text/parse.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { STATUS_OK = 200, STATUS_VIOLATION = 422, VIOLATIONS_MAX = 20 };

void precheck_begin(struct precheck *check, const struct cli *cli, const char *what)
{
    *check = (struct precheck){.cli = cli, .what = what};
    client_response_init(&check->response);
    client_call(&(struct client_request){.method = "GET",
                                         .url = "/v1/schemas",
                                         .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
                &check->response);
    check->schemas = reply_parse(&check->response);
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

static void value_check(struct rk_bytes key, struct rk_bytes value,
                        struct client_response *response)
{
    struct rk_buf url;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(&url, "/v1/schema-check/");
    rk_percent_encode(key, "/", &url);
    rk_buf_append_byte(&url, '\0');
    client_response_reset(response);
    client_call(&(struct client_request){.method = "POST",
                                         .url = (const char *)url.data,
                                         .body = value,
                                         .is_repeatable = true,
                                         .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
                response);
    response->outcome = CLIENT_OUTCOME_NONE; /* the client takes every POST for a write */
    rk_buf_done(&url);
}

bool precheck_rejects(struct precheck *check, struct rk_bytes key, struct rk_bytes value)
{
    value_check(key, value, &check->response);
    if (check->response.status == STATUS_VIOLATION) {
        (void)cli_refused(check->cli, check->what, &check->response);
        check->is_stopped = ++check->faults_count == VIOLATIONS_MAX;
        return true;
    }
    if (check->response.status != STATUS_OK) {
        precheck_fail(check, &check->response);
    }
    return false;
}

void precheck_fail(struct precheck *check, const struct client_response *response)
{
    (void)cli_refused(check->cli, check->what, response);
    check->faults_count++;
    check->is_stopped = true;
}

bool precheck_end(struct precheck *check)
{
    json_decref(check->schemas);
    client_response_done(&check->response);
    return check->faults_count == 0;
}
