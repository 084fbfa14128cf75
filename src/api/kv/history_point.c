#include "api/kv/history_point.h"

#include <inttypes.h>
#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/kv/api_kv.h"
#include "api/kv/kv_scope.h"
#include "api/request.h"
#include "api/timestamp.h"
#include "base/clock.h"
#include "base/text/parse.h"
#include "base/text/rfc3339.h"

enum {
    TIME_TEXT_SIZE = 64,
    CLOCK_SKEW_MS = 5000, /* the present time of a client may be ahead of this node's */
};

bool history_is_enabled(const struct sm_root *root)
{
    return root != NULL && root->versions.state.is_enabled;
}

enum api_action history_answer_disabled(struct http_response *response)
{
    return answer_text(response, 409,
                       "Key history is disabled: enable it with `raftkv history enable`");
}

/* An unescaped plus sign before the zone offset arrives as a space. */
static bool time_parse(const char *text, uint64_t *ret_ms)
{
    char copy[TIME_TEXT_SIZE];
    const size_t size = strlen(text);

    if (size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text, size + 1);
    char *space = strchr(copy, ' ');
    if (space != NULL) {
        *space = '+';
    }
    return rk_rfc3339_parse(copy, ret_ms);
}

static void invalid_begin(const struct api_call *call, enum api_parameter parameter,
                          const char *why, struct http_response *response)
{
    answer_text_begin(response, 400);
    rk_buf_printf(&response->body, "Invalid %s ", parameter_name(parameter));
    answer_append_quoted(&response->body, request_parameter(call, parameter));
    rk_buf_append_text(&response->body, why);
}

bool history_point_parse(const struct api_call *call, enum api_parameter parameter,
                         struct sm_versions_point *ret, struct http_response *response)
{
    const char *text = request_parameter(call, parameter);

    *ret = (struct sm_versions_point){.index = 0};
    if (rk_parse_u64(text, &ret->index) == RK_OK || time_parse(text, &ret->wall_ms)) {
        return true;
    }
    invalid_begin(call, parameter,
                  ", must be an index or an RFC 3339 time such as 2030-01-31T12:00:00Z", response);
    return false;
}

static bool is_in_the_past(const struct api_call *call, const struct sm_root *root,
                           enum api_parameter parameter, struct sm_versions_point point,
                           struct http_response *response)
{
    const uint64_t now_ms = rk_wall_ms();
    char now[TIMESTAMP_SIZE];

    if (point.index > root->last_applied) {
        invalid_begin(call, parameter, ": the index is in the future; the latest index is ",
                      response);
        rk_buf_append_u64(&response->body, root->last_applied);
        return false;
    }
    if (point.wall_ms > now_ms + CLOCK_SKEW_MS) {
        timestamp_format(now_ms, now);
        invalid_begin(call, parameter, ": the time is in the future; it is now ", response);
        rk_buf_append_text(&response->body, now);
        return false;
    }
    return true;
}

/* Rejects a lookup by time if the history's clock is in the future, as recent timestamps are then wrong. */
static bool history_clock_is_plausible(const struct api_call *call, const struct sm_root *root,
                                       enum api_parameter parameter, struct http_response *response)
{
    char time[TIMESTAMP_SIZE];

    if (root->versions.state.wall_ms <= rk_wall_ms() + CLOCK_SKEW_MS) {
        return true;
    }
    timestamp_format(root->versions.state.wall_ms, time);
    invalid_begin(call, parameter,
                  ": the time does not identify one index, because the history's clock is at ",
                  response);
    rk_buf_printf(&response->body,
                  "%s, ahead of this node's clock; use an index from `raftkv kv log`", time);
    return false;
}

/* The text names no key, because the missing version may belong to a key that the caller cannot read. */
static void answer_gone(const char *cause, struct sm_versions_point oldest,
                        struct http_response *response)
{
    char time[TIMESTAMP_SIZE];

    answer_text_begin(response, 410);
    rk_buf_printf(&response->body, "%s: the oldest available point is index %" PRIu64, cause,
                  oldest.index);
    http_response_header_u64(response, "X-Raftkv-Oldest-Index", oldest.index);
    if (oldest.wall_ms != 0) {
        timestamp_format(oldest.wall_ms, time);
        rk_buf_printf(&response->body, " at %s", time);
        http_response_header(response, "X-Raftkv-Oldest-Time", time);
    }
}

/* A revert lists the erased keys that it skips. A listing cannot, so it omits them only on request. */
static bool erasures_check(const struct api_call *call, const struct sm_root *root,
                           enum api_parameter parameter, raft_index index,
                           struct http_response *response)
{
    struct sm_versions_point oldest;

    if (parameter == API_PARAMETER_to || call->parameters.skip_erased ||
        !sm_versions_erased_since(root, kv_scope(call), index, &oldest)) {
        return true;
    }
    answer_gone("The history of some keys with this prefix was erased", oldest, response);
    return false;
}

bool history_point_resolve(const struct api_call *call, const struct sm_root *root,
                           enum api_parameter parameter, raft_index *ret,
                           struct http_response *response)
{
    const struct sm_versions_scope scope = kv_scope(call);
    struct sm_versions_point asked;
    struct sm_versions_point found = {.index = 0};

    if (!history_point_parse(call, parameter, &asked, response)) {
        return false;
    }
    if (!history_is_enabled(root)) {
        (void)history_answer_disabled(response);
        return false;
    }
    if (call->survey != NULL) { /* a listing that was paused stays at its index */
        asked = (struct sm_versions_point){.index = call->survey->at};
    }
    if (!is_in_the_past(call, root, parameter, asked, response) ||
        (asked.wall_ms != 0 && !history_clock_is_plausible(call, root, parameter, response))) {
        return false;
    }
    /* Index 1 is never a write, so it stands for the empty store too. */
    asked.index = asked.index > 0 ? asked.index : 1;
    /* The response must not depend on hidden keys, or the caller could guess their names letter by letter. */
    if (scope.is_prefix && !access_shows_below(call->access, scope.key)) {
        *ret = asked.wall_ms == 0 ? asked.index : root->last_applied;
        return true;
    }
    const enum sm_versions_status status =
        asked.wall_ms == 0 ? sm_versions_check(root, scope, asked.index, &found)
                           : sm_versions_resolve_time(root, scope, asked.wall_ms, &found);
    if (status == SM_VERSIONS_EXCLUDED) {
        answer_text(response, 410,
                    "The history of this key was not recorded: it is under an excluded prefix, or "
                    "it was a lock or had a TTL");
    } else if (status == SM_VERSIONS_AMBIGUOUS) {
        invalid_begin(call, parameter,
                      ": the time does not identify one index, because the leader's clock "
                      "jumped; use an index from `raftkv kv log`",
                      response);
    } else if (status != SM_VERSIONS_AVAILABLE) {
        answer_gone("The history does not reach back that far", found, response);
    }
    *ret = asked.wall_ms == 0 ? asked.index : found.index > 0 ? found.index : 1;
    return status == SM_VERSIONS_AVAILABLE && erasures_check(call, root, parameter, *ret, response);
}
