#include "api/cached.h"

#include "api/access.h"
#include "api/answer.h"
#include "api/router.h"
#include "base/min.h"
#include "base/net/cache_control.h"
#include "base/time_units.h"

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
    if (!cache_control_age_max(header != NULL ? header : "", &call->cached_age_max_ms)) {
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
