#include "api/kv/kv_patch.h"

#include <inttypes.h>
#include <string.h>

#include "api/answer.h"
#include "api/body.h"
#include "api/kv/kv_derived.h"
#include "base/net/http_status.h"
#include "schema/document.h"

static enum api_action unsupported(struct http_response *response, const char *why)
{
    answer_text(response, HTTP_STATUS_UNSUPPORTED_MEDIA_TYPE, why);
    rk_buf_append_text(&response->body,
                       ". Send a JSON merge patch (RFC 7396), such as {\"db\": {\"pool\": 30}}, "
                       "as " KV_PATCH_TYPE);
    http_response_header_static(response, "Accept-Patch", KV_PATCH_TYPE);
    return API_RESPOND;
}

enum api_action kv_patch_begin(struct api_call *call, const struct node_view *node,
                               struct http_response *response)
{
    const char *type = http_request_header(call->request, "Content-Type");
    const char *coding = http_request_header(call->request, "Content-Encoding");
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *patch = NULL;
    enum api_action action = API_RESPOND;

    if (kv_derived_skip_put(call)) {
        return API_PROPOSE;
    }
    if (type != NULL && !body_has_type(call->request, KV_PATCH_TYPE) &&
        !body_has_type(call->request, "application/json") &&
        !body_has_type(call->request, "text/plain") &&
        !body_has_type(call->request, BODY_FORM_TYPE)) {
        return unsupported(response, "This Content-Type is not supported");
    }
    if (coding != NULL && strcmp(coding, "identity") != 0) {
        return unsupported(response, "Content-Encoding is not supported");
    }
    if (api_defers(call)) {
        return API_READ;
    }
    if (document_parse(call->request->body, DOCUMENT_JSON, &budget, &patch, &violation) != RK_OK) {
        answer_text_begin(response, HTTP_STATUS_BAD_REQUEST);
        rk_buf_printf(&response->body,
                      "The patch must be a JSON object, also for a value in YAML. Line %" PRIu32
                      ", column %" PRIu32 ": %s",
                      violation.line, violation.column, violation.message);
        return API_RESPOND;
    }
    const struct document_node *root = document_root(patch);
    if (root->kind == DOCUMENT_OBJECT) {
        action = kv_derived_patch(call, node, root, response);
    } else if (root->kind == DOCUMENT_ARRAY && !body_has_type(call->request, KV_PATCH_TYPE)) {
        action = unsupported(response, "JSON Patch (RFC 6902) is not supported");
    } else {
        answer_text(response, HTTP_STATUS_BAD_REQUEST,
                    "The patch must be a JSON object. To replace the whole value, use PUT");
    }
    document_free(patch);
    return action;
}
