#include "http/error_response.h"

#include <microhttpd.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "http/weight.h"

enum { ESCAPE_SIZE_MAX = 6, ENVELOPE_SIZE_MAX = 256 };

static const char problem_type[] = "application/problem+json";

/* Compares two media types without their parameters. */
static bool types_are_equal(const char *a, const char *b)
{
    const size_t size = strcspn(a, ",; \t");

    return size == strcspn(b, ",; \t") && strncasecmp(a, b, size) == 0;
}

/* Returns 0 unless the request names `type`. Wildcards do not count, because clients that expect texts send them. */
static double accepted_weight(const struct http_request *request, const char *type)
{
    for (uint32_t i = 0; i < request->headers_count; i++) {
        const struct http_field *header = &request->headers[i];
        const char *text = strcasecmp(header->name, "Accept") == 0 ? header->value : "";
        while (*text != '\0') {
            const bool matches = types_are_equal(text, type);
            const double weight = http_weight_take(&text);
            if (matches) {
                return weight;
            }
        }
    }
    return 0;
}

static void problem_render(struct http_response *response, bool is_json)
{
    const struct rk_bytes body = rk_buf_bytes(&response->body);
    struct rk_buf problem;
    struct rk_json json;

    rk_buf_init(&problem, ENVELOPE_SIZE_MAX + (size_t)body.size * ESCAPE_SIZE_MAX);
    rk_json_init(&json, &problem, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "type", "about:blank");
    rk_json_member_text(&json, "title", MHD_get_reason_phrase_for(response->status));
    rk_json_member_u64(&json, "status", response->status);
    rk_json_member_text(&json, "code", error_code_name(response->code));
    if (body.size > 0 && is_json) {
        rk_json_name(&json, "data");
        rk_json_number(&json, body); /* copies any JSON value */
    } else if (body.size > 0) {
        rk_json_name(&json, "detail");
        rk_json_bytes(&json, body);
    }
    rk_json_object_end(&json);
    RK_ASSERT(rk_buf_status(&problem) == RK_OK);
    http_response_replace_body(response, problem_type, problem);
    http_response_header_static(response, "Vary", "Accept");
}

static const char *header_or(const struct http_response *response, const char *name,
                             const char *otherwise)
{
    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (strcasecmp(response->headers[i].name, name) == 0) {
            return response->headers[i].value;
        }
    }
    return otherwise;
}

void http_error_response_finish(const struct http_request *request, struct http_response *response)
{
    /* An error that the proxy passes on is already complete. */
    if (response->status < HTTP_STATUS_BAD_REQUEST ||
        header_or(response, ERROR_CODE_HEADER, NULL) != NULL) {
        return;
    }
    if (response->code == ERROR_NONE) {
        response->code = error_code_of_status(response->status);
    }
    http_response_header_static(response, ERROR_CODE_HEADER, error_code_name(response->code));
    if (request == NULL || response->stream != NULL) {
        return;
    }
    const char *type = header_or(response, "Content-Type", "text/plain");
    const double weight = accepted_weight(request, problem_type);
    if (weight > 0 && weight >= accepted_weight(request, type)) {
        problem_render(response, types_are_equal(type, "application/json"));
    }
}
