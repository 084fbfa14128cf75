#include "cli/sync/precheck.h"

#include "base/text/parse.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { STATUS_OK = 200, STATUS_VIOLATION = 422, VIOLATIONS_MAX = 20 };

static bool has_schema(const json_t *schemas, struct rk_bytes key)
{
    for (size_t i = 0; i < json_array_size(schemas); i++) {
        const char *prefix =
            json_string_value(json_object_get(json_array_get(schemas, i), "Prefix"));
        if (rk_bytes_has_prefix(key, output_text(prefix))) {
            return true;
        }
    }
    return false;
}

static void value_check(const struct key_record *record, struct client_response *response)
{
    struct rk_buf url;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(&url, "/v1/schema-check/");
    rk_percent_encode(record->key, "/", &url);
    rk_buf_append_byte(&url, '\0');
    client_response_reset(response);
    client_call(&(struct client_request){.method = "POST",
                                         .url = (const char *)url.data,
                                         .body = record->value,
                                         .is_repeatable = true,
                                         .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
                response);
    response->outcome = CLIENT_OUTCOME_NONE; /* the client takes every POST for a write */
    rk_buf_done(&url);
}

bool precheck_plan(const struct cli *cli, const struct plan *plan)
{
    struct client_response response;
    uint32_t faults_count = 0;

    client_response_init(&response);
    client_call(&(struct client_request){.method = "GET",
                                         .url = "/v1/schemas",
                                         .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
                &response);
    json_t *schemas = reply_parse(&response);
    for (uint32_t i = 0; i < plan->count && faults_count < VIOLATIONS_MAX; i++) {
        const struct key_item *wanted = plan->changes[i].wanted;
        if (wanted == NULL || !has_schema(schemas, wanted->record.key)) {
            continue;
        }
        value_check(&wanted->record, &response);
        if (response.status == STATUS_OK) {
            continue;
        }
        (void)cli_refused(cli, "kv sync", &response);
        faults_count++;
        if (response.status != STATUS_VIOLATION) {
            break;
        }
        key_report(cli, "kv sync", output_text(wanted->origin),
                   "the rejected value comes from this file");
    }
    json_decref(schemas);
    client_response_done(&response);
    return faults_count == 0;
}
