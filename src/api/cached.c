#include "api/cached.h"

#include <string.h>
#include <strings.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/router.h"
#include "base/min.h"

enum { NS_PER_MS = 1000000 };

/* Returns false unless the `size` bytes are a number of seconds. A huge number saturates, as RFC 9111 asks. */
static bool parse_seconds(const char *text, size_t size, uint64_t *ret_ms)
{
    uint64_t seconds = 0;

    if (size == 0 || strspn(text, "0123456789") != size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        seconds = rk_min_u64(seconds * 10 + (uint64_t)(text[i] - '0'), UINT32_MAX);
    }
    *ret_ms = seconds * 1000;
    return true;
}

/* Returns false if the directive starts with `name` and its value is malformed. */
static bool take_seconds(const char *directive, size_t size, const char *name, uint64_t *ret_ms)
{
    const size_t name_size = strlen(name);

    return strncasecmp(directive, name, name_size) != 0 ||
           parse_seconds(directive + name_size, size - name_size, ret_ms);
}

/* As in Consul, stale-if-error only extends a limit that max-age or must-revalidate has set. Consul's manual
 * separates directives with spaces, and HTTP with commas. */
static bool parse_age_max(const char *header, uint64_t *ret_ms)
{
    static const char separators[] = ", \t";
    static const char revalidate[] = "must-revalidate";
    uint64_t max_age_ms = UINT64_MAX;
    uint64_t if_error_ms = 0;
    bool must_revalidate = false;

    for (const char *at = header; *at != '\0'; at += strspn(at, separators)) {
        const size_t size = strcspn(at, separators);
        if (!take_seconds(at, size, "max-age=", &max_age_ms) ||
            !take_seconds(at, size, "stale-if-error=", &if_error_ms)) {
            return false;
        }
        must_revalidate |= size == strlen(revalidate) && strncasecmp(at, revalidate, size) == 0;
        at += size;
    }
    *ret_ms = must_revalidate || if_error_ms > max_age_ms ? if_error_ms : max_age_ms;
    return true;
}

static bool allows_age(const struct api_call *call, const struct node_view *node)
{
    return call->cached_age_max_ms > 0 && node->data_age_ms <= call->cached_age_max_ms;
}

/* Also checks the last contact: a learner never campaigns, so has_leader stays set without a leader. */
static bool has_lost_leader(const struct api_call *call, const struct node_view *node)
{
    return !node->has_leader || node->leader_contact_age_ms > call->options->election_timeout_ms;
}

bool cached_begin(struct api_call *call, const struct node_view *node,
                  struct http_response *response)
{
    /* Ignore ?cached for ACL objects and backups, since clients may send it with every request. */
    if (!call->parameters.cached || call->route->is_of_acl || call->route->is_rescue) {
        return true;
    }
    const char *header = http_request_header(call->request, "Cache-Control");
    if (!parse_age_max(header != NULL ? header : "", &call->cached_age_max_ms)) {
        answer_text(
            response, 400,
            "Invalid Cache-Control header: max-age and stale-if-error take a number of seconds");
        return false;
    }
    if (call->parameters.max_stale_ns > 0) {
        call->cached_age_max_ms = rk_min_u64(call->cached_age_max_ms,
                                             (uint64_t)call->parameters.max_stale_ns / NS_PER_MS);
    }
    if (has_lost_leader(call, node)) {
        (void)cached_fall_back(call, node);
    }
    return true;
}

bool cached_fall_back(struct api_call *call, const struct node_view *node)
{
    if (call->consistency == API_CONSISTENT || !allows_age(call, node) ||
        access_is_too_stale(call, node)) {
        return false;
    }
    call->consistency = API_STALE;
    call->is_cache_hit = true;
    return true;
}

bool cached_is_too_old(const struct api_call *call, const struct node_view *node)
{
    return call->is_cache_hit && !allows_age(call, node);
}

void cached_headers(const struct api_call *call, const struct node_view *node,
                    struct http_response *response)
{
    if (call->parameters.cached) {
        http_response_header_static(response, "X-Cache", call->is_cache_hit ? "HIT" : "MISS");
    }
    if (call->is_cache_hit) {
        answer_age_header(response, node);
    }
}
