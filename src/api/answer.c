#include "api/answer.h"

#include <string.h>

#include "api/methods.h"
#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "base/utf8.h"

_Static_assert(8 * RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX / 3 * 4 + 1024 <= ANSWER_BODY_SIZE_MAX,
               "one entry, fully escaped, fits a body");
_Static_assert(4 * RK_TARGET_SIZE_MAX + 256 <= ANSWER_BODY_SIZE_MAX,
               "an error text that quotes the whole query fits a body");

enum api_action answer_text(struct http_response *response, uint32_t status, const char *text)
{
    http_response_text(response, status, text);
    return API_RESPOND;
}

enum api_action answer_error(struct http_response *response, uint32_t status, enum error_code code,
                             const char *text)
{
    http_response_error(response, status, code, text);
    return API_RESPOND;
}

void answer_text_begin(struct http_response *response, uint32_t status)
{
    http_response_text(response, status, "");
}

static void key_too_long(const struct api_call *call, struct http_response *response)
{
    answer_text_begin(response, 400);
    rk_buf_append_text(&response->body, "Key is too long (");
    rk_buf_append_u64(&response->body, request_key(call).size);
    rk_buf_append_text(&response->body, " > ");
    rk_buf_append_u64(&response->body, call->options->key_size_max);
    rk_buf_append_text(&response->body, " bytes)");
}

static void too_many_parameters(struct http_response *response)
{
    answer_text_begin(response, 400);
    rk_buf_append_text(&response->body, "Too many query parameters, max count: ");
    rk_buf_append_u64(&response->body, RK_QUERY_PARAMETERS_MAX);
}

enum api_action answer_fault(const struct api_call *call, enum request_fault fault,
                             struct http_response *response)
{
    switch (fault) {
    case REQUEST_MALFORMED:
        return answer_text(response, 400, "400 Bad Request");
    case REQUEST_CONTROL_BYTE:
        return answer_text(response, 400, "Control bytes are not allowed in keys and parameters");
    case REQUEST_KEY_TOO_LONG:
        key_too_long(call, response);
        return API_RESPOND;
    case REQUEST_TOO_MANY_PARAMETERS:
        too_many_parameters(response);
        return API_RESPOND;
    case REQUEST_OK:
        break;
    }
    RK_ASSERT(fault != REQUEST_OK);
    return API_RESPOND;
}

void answer_json_begin(const struct api_call *call, struct http_response *response,
                       struct rk_json *json)
{
    http_response_header_static(response, "Content-Type", "application/json");
    rk_json_init(json, &response->body, call->parameters.pretty);
}

/* ASCII reads the same in the charsets that clients assume, so it keeps the type that Consul sends. */
static bool needs_charset(struct rk_bytes value)
{
    uint32_t at = 0;

    for (uint64_t word = 0; value.size - at >= sizeof(word); at += sizeof(word)) {
        memcpy(&word, value.data + at, sizeof(word));
        if ((word & UINT64_C(0x8080808080808080)) != 0) {
            break;
        }
    }
    while (at < value.size && value.data[at] < 0x80) {
        at++;
    }
    return at < value.size && rk_utf8_is_text(value);
}

/* A value is whatever a client stored: the browser must neither guess its type nor run it. */
void answer_raw(struct http_response *response, struct rk_bytes value)
{
    http_response_header_static(response, "Content-Type",
                                needs_charset(value) ? "text/plain; charset=utf-8" : "text/plain");
    http_response_header_static(response, "X-Content-Type-Options", "nosniff");
    http_response_header_static(response, "Content-Security-Policy", "sandbox");
    rk_buf_append(&response->body, value.data, value.size);
}

enum api_action answer_true(const struct api_call *call, struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_bool(&json, true);
    return API_RESPOND;
}

/* Go clients multiply this by a million into an int64; "never" must not turn negative there. */
static uint64_t contact_clamp(uint64_t age_ms)
{
    const uint64_t age_ms_max = INT64_MAX / 1000000;
    return age_ms < age_ms_max ? age_ms : age_ms_max;
}

void answer_continuation_render(struct rk_json *json, struct rk_bytes last_key)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, 3 * RK_KEY_SIZE_MAX);
    rk_percent_encode(last_key, "", &encoded);
    rk_json_name(json, "ContinueAfter");
    rk_json_bytes(json, rk_buf_bytes(&encoded));
    rk_buf_done(&encoded);
}

void answer_duration_render(struct rk_json *json, const char *name, uint64_t duration_ms)
{
    enum { DURATION_SIZE_MAX = 64 };
    struct rk_buf text;

    rk_buf_init(&text, DURATION_SIZE_MAX);
    rk_duration_append(duration_ms, &text);
    rk_json_name(json, name);
    rk_json_bytes(json, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

void answer_read_headers(struct http_response *response, const struct node_view *node,
                         raft_index index)
{
    RK_ASSERT(index > 0);
    http_response_header_u64(response, "X-Consul-Index", index);
    answer_standing_headers(response, node);
}

void api_name_cluster(struct http_response *response, const struct node_view *node)
{
    if (node->cluster_id[0] != '\0') {
        http_response_header(response, "X-Raftkv-Cluster", node->cluster_id);
    }
}

static const char known_leader[] = "X-Consul-Knownleader";
static const char last_contact[] = "X-Consul-Lastcontact";
static const char age[] = "Age";

void answer_standing_headers(struct http_response *response, const struct node_view *node)
{
    http_response_header_static(response, known_leader, node->has_leader ? "true" : "false");
    http_response_header_u64(response, last_contact, contact_clamp(node->leader_contact_age_ms));
}

void answer_age_header(struct http_response *response, const struct node_view *node)
{
    http_response_header_u64(response, age, contact_clamp(node->data_age_ms) / 1000);
}

void answer_copy_head(struct http_response *response, const struct http_response *from,
                      const struct node_view *node)
{
    response->status = from->status;
    response->code = from->code;
    for (uint32_t i = 0; i < from->headers_count; i++) {
        if (from->headers[i].name == known_leader) {
            answer_standing_headers(response, node);
        } else if (from->headers[i].name == age) {
            answer_age_header(response, node);
        } else if (from->headers[i].name != last_contact) {
            http_response_header_copy(response, from, i);
        }
    }
}

void answer_append_quoted(struct rk_buf *buf, const char *text)
{
    static const char digits[] = "0123456789abcdef";

    rk_buf_append_byte(buf, '"');
    for (; *text != '\0'; text++) {
        const uint8_t byte = (uint8_t)*text;
        if (byte == '"' || byte == '\\') {
            rk_buf_append_byte(buf, '\\');
            rk_buf_append_byte(buf, byte);
        } else if (byte < 0x20 || byte >= 0x7f) {
            rk_buf_append_text(buf, "\\x");
            rk_buf_append_byte(buf, (uint8_t)digits[byte >> 4]);
            rk_buf_append_byte(buf, (uint8_t)digits[byte & 15]);
        } else {
            rk_buf_append_byte(buf, byte);
        }
    }
    rk_buf_append_byte(buf, '"');
}

void answer_append_grouped(struct rk_buf *buf, uint64_t value)
{
    if (value >= 1000) {
        answer_append_grouped(buf, value / 1000);
        rk_buf_append_byte(buf, ',');
        rk_buf_append_byte(buf, (uint8_t)('0' + value / 100 % 10));
        rk_buf_append_byte(buf, (uint8_t)('0' + value / 10 % 10));
        rk_buf_append_byte(buf, (uint8_t)('0' + value % 10));
        return;
    }
    rk_buf_append_u64(buf, value);
}

bool answer_has_header(const struct http_response *response, const char *name)
{
    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (strcmp(response->headers[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static const char default_policy[] = "X-Consul-Default-Acl-Policy";

void api_say_default_deny(struct http_response *response)
{
    for (uint32_t i = response->headers_count; i > 0; i--) {
        if (response->headers[i - 1].name == default_policy) {
            response->headers[i - 1].value = "deny";
            return;
        }
    }
}

static void too_large(bool reads, struct http_response *response)
{
    const size_t size_max = response->body.size_max;

    http_response_done(response);
    http_response_init(response, size_max);
    http_response_text(response, 500,
                       "The response is too large: request the entries as a list instead");
    if (!reads) {
        http_response_header_static(response, "X-Raftkv-Outcome", "unknown");
    }
}

/* A 304 response keeps its body only for the length (RFC 9110 15.4.5). */
static void remove_content_type(struct http_response *response)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (strcmp(response->headers[i].name, "Content-Type") != 0) {
            response->headers[kept++] = response->headers[i];
        }
    }
    response->headers_count = kept;
}

void answer_seal(enum http_method method, struct http_response *response)
{
    const bool reads = methods_is_safe(method);

    if (rk_buf_status(&response->body) != RK_OK) {
        too_large(reads, response);
    }
    if (response->status == HTTP_STATUS_NOT_MODIFIED) {
        remove_content_type(response);
    }
    http_response_header_static(response, "Vary", "Accept-Encoding");
    http_response_header_static(response, default_policy, "allow");
    if (response->status >= 400 && !reads && !answer_has_header(response, "X-Raftkv-Outcome")) {
        http_response_header_static(response, "X-Raftkv-Outcome", "not-done");
    }
}
