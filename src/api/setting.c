#include "api/setting.h"

#include <inttypes.h>
#include <string.h>

#include "api/answer.h"
#include "api/extra.h"
#include "apps/json.h"
#include "base/net/http_status.h"
#include "schema/pointer.h"
#include "settings/patch.h"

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

void setting_render(const struct api_call *call, struct rk_bytes name, struct rk_bytes text,
                    struct http_response *response)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *document = NULL;
    struct rk_bytes rest = extra_bytes(call->parameters.pointer);

    if (settings_value_parse(name, text, &budget, &document, &violation) != RK_OK) {
        answer_text(response, HTTP_STATUS_UNPROCESSABLE_CONTENT, "Cannot use ?pointer: ");
        if (violation.line > 0) {
            rk_buf_printf(&response->body, "line %" PRIu32 ", column %" PRIu32 ": ", violation.line,
                          violation.column);
        }
        rk_buf_append_text(&response->body, violation.message);
        return;
    }
    const struct document_node *node = document_root(document);
    while (node != NULL && rest.size > 0) {
        node = pointer_step(node, &rest);
    }
    if (node != NULL) {
        node_render(call, node, response);
    } else {
        answer_text(response, HTTP_STATUS_NOT_FOUND, "There is no setting at ");
        rk_buf_append(&response->body, call->parameters.pointer,
                      strlen(call->parameters.pointer) - rest.size);
    }
    document_free(document);
}
