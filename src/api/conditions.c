#include "api/conditions.h"

#include <string.h>
#include <strings.h>

#include "api/answer.h"
#include "api/router.h"
#include "base/ascii.h"
#include "base/hash.h"
#include "base/net/http_status.h"

static const char if_match[] = "If-Match";
static const char if_none_match[] = "If-None-Match";
static const char separators[] = ", \t";

/* What the lines of one header say about an ETag. */
struct comparison {
    bool is_given;
    bool is_malformed;
    bool has_star;
    bool has_strong_match;
    bool has_weak_match;
};

/* `tag` has `size` bytes with both of its quotes. */
static bool tags_are_equal(const char *tag, size_t size, const char *etag)
{
    static const char compressed[] = CONDITIONS_GZIP_SUFFIX "\"";
    const size_t stem_size = strlen(etag) - 1;

    return size > stem_size && memcmp(tag, etag, stem_size) == 0 &&
           (size == stem_size + 1 || (size == stem_size + strlen(compressed) &&
                                      memcmp(tag + stem_size, compressed, size - stem_size) == 0));
}

static void line_compare(const char *line, const char *etag, struct comparison *ret)
{
    const char *at = line + strspn(line, separators);

    ret->is_given = true;
    ret->is_malformed |= *at == '\0';
    if (*at == '*' && at[1 + strspn(at + 1, " \t")] == '\0') {
        ret->has_star = true;
        return;
    }
    for (; *at != '\0'; at += strspn(at, separators)) {
        const bool is_weak = strncmp(at, "W/", 2) == 0;
        const char *tag = is_weak ? at + 2 : at;
        const char *end = *tag == '"' ? strchr(tag + 1, '"') : NULL;
        if (end == NULL) {
            ret->is_malformed = true;
            return;
        }
        at = end + 1;
        if (etag != NULL && tags_are_equal(tag, (size_t)(at - tag), etag)) {
            ret->has_weak_match = true;
            ret->has_strong_match |= !is_weak;
        }
    }
}

static struct comparison compare(const struct api_call *call, const char *name, const char *etag)
{
    const struct http_request *request = call->request;
    struct comparison result = {.is_given = false};

    for (uint32_t i = 0; call->has_conditions && i < request->headers_count; i++) {
        if (strcasecmp(request->headers[i].name, name) == 0) {
            line_compare(request->headers[i].value, etag, &result);
        }
    }
    return result;
}

static bool is_read(const struct api_call *call)
{
    return call->route->method == HTTP_GET;
}

static bool refuse(struct http_response *response, uint32_t status, const char *text)
{
    answer_text(response, status, text);
    return false;
}

bool conditions_refuse_all(const struct api_call *call, struct http_response *response)
{
    if (!call->has_conditions) {
        return true;
    }
    if (!is_read(call)) {
        return refuse(response, HTTP_STATUS_BAD_REQUEST,
                      "If-Match and If-None-Match are not supported here. They apply to a PUT, "
                      "PATCH or DELETE of one key, without ?acquire, ?release or ?rename");
    }
    const struct comparison match = compare(call, if_match, NULL);
    return !match.is_given || match.has_star ||
           refuse(response, HTTP_STATUS_PRECONDITION_FAILED,
                  "If-Match is false: this response has no strong ETag");
}

/* Returns why a write cannot have the header, or NULL. */
static const char *write_refusal(const char *name)
{
    if (strcasecmp(name, "If-Unmodified-Since") == 0) {
        return "If-Unmodified-Since is not supported: send the ETag of a key in If-Match";
    }
    return strcasecmp(name, "Content-Range") == 0
               ? "Content-Range is not supported: send the whole value, or use PATCH"
               : NULL;
}

bool conditions_check_head(struct api_call *call, struct http_response *response)
{
    const struct http_request *request = call->request;

    /* A probe may use OPTIONS, to which conditions do not apply (RFC 9110 13.2.1). */
    for (uint32_t i = 0; request->method != HTTP_OPTIONS && i < request->headers_count; i++) {
        const char *name = request->headers[i].name;
        const uint8_t first = rk_ascii_lower((uint8_t)*name);
        if (first != 'i' && first != 'c') {
            continue;
        }
        const char *refusal = is_read(call) ? NULL : write_refusal(name);
        if (refusal != NULL) {
            return refuse(response, HTTP_STATUS_BAD_REQUEST, refusal);
        }
        call->has_conditions |= first == 'i' && (strcasecmp(name, if_match) == 0 ||
                                                 strcasecmp(name, if_none_match) == 0);
    }
    if (!call->has_conditions || !call->route->takes_conditions) {
        return conditions_refuse_all(call, response);
    }
    /* For a read, a malformed If-None-Match only causes a full response. */
    if (compare(call, if_match, NULL).is_malformed ||
        (!is_read(call) && compare(call, if_none_match, NULL).is_malformed)) {
        return refuse(response, HTTP_STATUS_BAD_REQUEST,
                      "If-Match and If-None-Match take * or ETags with their double quotes, as in "
                      "the ETag header. To compare a ModifyIndex, use ?cas");
    }
    return true;
}

bool conditions_client_has(const struct api_call *call, const char *etag)
{
    const struct comparison none_match = compare(call, if_none_match, etag);

    return none_match.has_star || none_match.has_weak_match;
}

bool conditions_hold(const struct api_call *call, const char *etag, struct http_response *response)
{
    const struct comparison match = compare(call, if_match, etag);

    if (match.is_given && (etag == NULL || !(match.has_star || match.has_strong_match))) {
        return refuse(response, HTTP_STATUS_PRECONDITION_FAILED,
                      etag == NULL ? "If-Match is false: the key does not exist"
                      : match.has_weak_match
                          ? "If-Match is false: a weak ETag never matches. A proxy that compresses "
                            "responses may have added the W/"
                          : "If-Match is false: the key has another ETag. Read it again");
    }
    if (etag == NULL || !conditions_client_has(call, etag)) {
        return true;
    }
    if (is_read(call)) {
        response->status = HTTP_STATUS_NOT_MODIFIED;
        return false;
    }
    return refuse(response, HTTP_STATUS_PRECONDITION_FAILED,
                  compare(call, if_none_match, NULL).has_star
                      ? "If-None-Match is false: the key exists"
                      : "If-None-Match is false: the key has this ETag");
}

uint64_t conditions_hash(const struct api_call *call, uint64_t state)
{
    const struct http_request *request = call->request;

    for (uint32_t i = 0; call->has_conditions && i < request->headers_count; i++) {
        const struct http_field *header = &request->headers[i];
        const bool is_match = strcasecmp(header->name, if_match) == 0;
        if (is_match || strcasecmp(header->name, if_none_match) == 0) {
            state = rk_hash(rk_hash(state, rk_bytes_of(is_match ? if_match : if_none_match)),
                            rk_bytes_of(header->value));
        }
    }
    return state;
}
