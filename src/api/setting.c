#include "api/setting.h"

#include <inttypes.h>
#include <string.h>

#include "api/answer.h"
#include "api/value_cache.h"
#include "apps/json.h"
#include "base/net/http_status.h"

enum { DEFERRED_SIZE_MIN = 4 << 10 };

bool setting_pointer_check(const struct api_call *call, struct http_response *response)
{
    const char *pointer = call->parameters.pointer;

    if (pointer == NULL) {
        return true;
    }
    bool is_valid = *pointer == '\0' || *pointer == '/';
    for (const char *at = strchr(pointer, '~'); at != NULL; at = strchr(at + 1, '~')) {
        is_valid &= at[1] == '0' || at[1] == '1';
    }
    if (!is_valid) {
        answer_text(response, HTTP_STATUS_BAD_REQUEST,
                    "Invalid value for ?pointer: put a slash before each name, as in /db/pool. "
                    "Inside a name, write ~1 for a slash and ~0 for a tilde");
    }
    return is_valid;
}

static void node_render(const struct api_call *call, const struct document_node *node,
                        struct http_response *response)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};

    if (call->parameters.raw && node->kind == DOCUMENT_STRING) {
        answer_raw(response, node->text);
        return;
    }
    const char *fault = app_json_convert(&response->body, node, &budget);
    if (fault == NULL && !response->body.overflowed) {
        http_response_header_static(response, "Content-Type", "application/json");
        return;
    }
    rk_buf_reset(&response->body);
    answer_text(response, HTTP_STATUS_UNPROCESSABLE_CONTENT, "Cannot write the setting as JSON: ");
    rk_buf_append_text(&response->body, fault != NULL ? fault : "it is too large");
}

static void parsed_render(const struct api_call *call, const struct settings_source *source,
                          const struct parsed_value *parsed, struct http_response *response)
{
    struct schema_violation violation = parsed->violation;
    const struct document_node *node = NULL;
    struct rk_bytes pointer = rk_bytes_of(call->parameters.pointer);

    if (parsed->status != RK_OK || settings_value_find(&parsed->value, source->document, &pointer,
                                                       &node, &violation) != RK_OK) {
        answer_text(response, HTTP_STATUS_UNPROCESSABLE_CONTENT, "Cannot use ?pointer: ");
        if (violation.line > 0) {
            rk_buf_printf(&response->body, "line %" PRIu32 ", column %" PRIu32 ": ", violation.line,
                          violation.column);
        }
        rk_buf_append_text(&response->body, violation.message);
    } else if (node != NULL) {
        node_render(call, node, response);
    } else {
        answer_text(response, HTTP_STATUS_NOT_FOUND, "There is no setting at ");
        rk_buf_append(&response->body, pointer.data, pointer.size);
    }
    if (source->format != SETTINGS_NONE) {
        http_response_header_static(response, "X-Raftkv-Format",
                                    settings_format_name(source->format));
    }
}

void setting_render(struct api_call *call, const struct settings_source *source,
                    struct http_response *response)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct parsed_value parsed = {.status = RK_OK};

    if (call->values != NULL) {
        parsed_render(call, source, value_cache_get(call->values, source), response);
    } else if (source->text.size < DEFERRED_SIZE_MIN || !api_defers(call)) {
        parsed.status = settings_value_parse(source, &budget, &parsed.value, &parsed.violation);
        parsed_render(call, source, &parsed, response);
        settings_value_done(&parsed.value);
    }
}
