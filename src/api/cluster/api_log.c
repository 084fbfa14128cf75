/* api_log.c -- GET /v1/log: merges the journal and the key history into pages of the cluster log. */
#include <inttypes.h>
#include <string.h>

#include "api/answer.h"
#include "api/answer_list.h"
#include "api/cluster/log_event.h"
#include "api/kv/history_point.h"
#include "api/paging.h"
#include "api/request.h"
#include "api/router.h"
#include "api/timestamp.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "registry/names.h"

enum {
    LIMIT_DEFAULT = 100,
    KEYS = 1U << JOURNAL_NO_RING, /* in a set of rings, this bit stands for the key history */
    SEARCHED_COUNT_MAX = 16384,   /* a search of more rows could stall an HTTP thread */
    CURSOR_SIZE_MAX = 3 * (RK_U64_DIGITS_MAX + 1),
};

/* Each source continues with what is older than its own position. */
struct position {
    struct journal_place journal;
    uint64_t keys; /* see struct sm_change */
};

struct query {
    uint32_t rings;
    struct rk_bytes name;
    struct rk_bytes author;
    struct sm_versions_point since; /* exclusive; zeros: none */
    struct sm_versions_point until; /* inclusive; likewise */
    struct position start;          /* zeros: the first page */
};

/* -- the request; each function returns false after it has put an error into the response -- */

static const char *kind_of(uint32_t ring)
{
    return ring == JOURNAL_NO_RING ? LOG_KIND_OF_KEYS : journal_kinds[ring];
}

static uint32_t rings_of(struct rk_bytes kind)
{
    uint32_t rings = 0;

    for (uint32_t ring = 0; ring < JOURNAL_RINGS_END; ring++) {
        rings |= (uint32_t)rk_bytes_equal_text(kind, kind_of(ring)) << ring;
    }
    return rings;
}

/* Several rings can have the same kind. */
static bool is_first_of_kind(uint32_t ring)
{
    return (rings_of(rk_bytes_of(kind_of(ring))) & ((1U << ring) - 1)) == 0;
}

static bool kinds_take(const char *list, uint32_t *ret, struct http_response *response)
{
    *ret = list == NULL ? (1U << JOURNAL_RINGS_END) - 1 : 0;
    for (const char *at = list; at != NULL; at = *at == ',' ? at + 1 : NULL) {
        const struct rk_bytes kind = {(const uint8_t *)at, (uint32_t)strcspn(at, ",")};
        if (rings_of(kind) == 0) {
            answer_text_begin(response, 400);
            rk_buf_append_text(&response->body, "Invalid kind ");
            answer_append_quoted(&response->body, list);
            for (uint32_t ring = 0; ring < JOURNAL_RINGS_END; ring++) {
                if (is_first_of_kind(ring)) {
                    rk_buf_printf(&response->body, "%s%s",
                                  ring == 0 ? ", must be one or more of " : ",", kind_of(ring));
                }
            }
            return false;
        }
        *ret |= rings_of(kind);
        at += kind.size;
    }
    return true;
}

/* A cursor is INDEX-SEQUENCE-POSITION. */
static bool start_take(const char *cursor, struct position *ret, struct http_response *response)
{
    char copy[CURSOR_SIZE_MAX] = "";
    uint64_t sequence = 0;

    if (cursor == NULL || *cursor == '\0') {
        return true;
    }
    rk_bytes_copy(copy, rk_bytes_of(strlen(cursor) < sizeof(copy) ? cursor : ""));
    char *second = strchr(copy, '-');
    char *third = strrchr(copy, '-');
    if (second != third) {
        *second++ = *third++ = '\0';
    }
    if (second == third || rk_parse_u64(copy, &ret->journal.index) != RK_OK ||
        rk_parse_u64(second, &sequence) != RK_OK || rk_parse_u64(third, &ret->keys) != RK_OK ||
        sequence > UINT32_MAX || ret->journal.index == 0 || ret->keys < 2) {
        answer_text(response, 400,
                    "Invalid start-after: it must be the X-Raftkv-Continue-After header of the "
                    "previous page");
        return false;
    }
    ret->journal.sequence = (uint32_t)sequence;
    return true;
}

static bool query_take(const struct api_call *call, struct query *ret,
                       struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;

    *ret = (struct query){.name = request_strip_slashes(rk_bytes_of(given->name)),
                          .author = rk_bytes_of(given->author)};
    if (!kinds_take(given->kind, &ret->rings, response) ||
        !start_take(given->start_after, &ret->start, response) ||
        (given->since != NULL &&
         !history_point_parse(call, API_PARAMETER_since, &ret->since, response)) ||
        (given->until != NULL &&
         !history_point_parse(call, API_PARAMETER_until, &ret->until, response))) {
        return false;
    }
    if (ret->name.size > RK_KEY_SIZE_MAX) {
        answer_text(response, 400, "Invalid name: it is longer than a key can be");
        return false;
    }
    if (given->until != NULL &&
        ((ret->until.index == 0 && ret->until.wall_ms == 0) ||
         (ret->until.index != 0 && ret->until.index < ret->since.index) ||
         (ret->until.wall_ms != 0 && ret->until.wall_ms < ret->since.wall_ms))) {
        answer_text(response, 400, "Invalid until: it must be later than since, and than 0");
        return false;
    }
    return true;
}

static enum api_action log_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    struct query query;

    (void)node;
    return paging_take(call, response) && query_take(call, &query, response) ? API_READ
                                                                             : API_RESPOND;
}

/* -- filters -- */

static bool contains_any_case(struct rk_bytes text, struct rk_bytes part)
{
    for (uint32_t start = 0; start < text.size && start + part.size <= text.size; start++) {
        if (registry_equal_in_any_case((struct rk_bytes){text.data + start, part.size}, part)) {
            return true;
        }
    }
    return part.size == 0;
}

/* A short word such as "ed" would also be the start of unrelated accessor IDs. */
static bool is_by(const struct sm_author *author, struct rk_bytes wanted)
{
    enum { ACCESSOR_SIZE_MIN = 8 };
    char accessor[RK_UUID_TEXT_SIZE] = "";

    if (author->has_accessor && wanted.size >= ACCESSOR_SIZE_MIN) {
        rk_uuid_format(&author->accessor, accessor);
    }
    return contains_any_case(author->description, wanted) ||
           rk_bytes_equal(author->address, wanted) ||
           rk_bytes_has_prefix(rk_bytes_of(accessor), wanted);
}

static bool is_wanted(const struct query *query, raft_index index, uint64_t wall_ms,
                      const struct sm_author *author)
{
    return (query->until.index == 0 || index <= query->until.index) &&
           (query->until.wall_ms == 0 || wall_ms <= query->until.wall_ms) &&
           is_by(author, query->author);
}

static bool change_is_wanted(const void *query, const struct sm_change *change)
{
    return is_wanted(query, change->index, change->wall_ms, &change->author);
}

static bool event_next(struct journal_cursor *cursor, const struct api_call *call,
                       const struct sm_root *root, const struct query *query,
                       struct journal_event *ret)
{
    while (journal_cursor_next(cursor, ret) && ret->place.index > query->since.index) {
        if (ret->wall_ms > query->since.wall_ms &&
            (rk_bytes_has_prefix(ret->name, query->name) ||
             (ret->is_prefix && rk_bytes_has_prefix(query->name, ret->name))) &&
            is_wanted(query, ret->place.index, ret->wall_ms, &ret->author) &&
            log_event_is_shown(call->access, root, ret)) {
            return true;
        }
    }
    return false;
}

/* -- the response -- */

/* The changes in a restored backup have no index here, and precede the restore. */
static bool is_newer(const struct sm_root *root, const struct journal_event *event,
                     const struct sm_change *change)
{
    return change->index != 0 ? event->place.index >= change->index
                              : event->place.index >= root->versions.state.restored_index ||
                                    event->wall_ms >= change->wall_ms;
}

/* Returns true if more events follow, and advances *at to them. */
static bool events_render(struct rk_json *json, const struct api_call *call,
                          const struct sm_root *root, const struct query *query,
                          struct position *at)
{
    const uint64_t given = call->parameters.log_limit;
    const uint32_t limit = given > 0 ? (uint32_t)given : LIMIT_DEFAULT;
    const struct sm_versions_query keys = {
        .scope = {.key = query->name, .is_prefix = true},
        .reader = call->access != NULL ? &call->access->token.rights : NULL,
        .since_index = query->since.index,
        .since_wall_ms = query->since.wall_ms,
        .after_position = at->keys - 1};
    struct sm_change *changes = rk_heap_alloc((limit + 1) * sizeof(*changes));
    /* The changes of a restored backup have the index 0, but came with the restore. */
    const bool has_keys =
        (query->rings & KEYS) != 0 &&
        (query->until.index == 0 || query->until.index >= root->versions.state.restored_index);
    const uint32_t changes_count =
        has_keys
            ? sm_versions_changes(root, &keys, (struct sm_change_filter){change_is_wanted, query},
                                  changes, limit + 1)
            : 0;
    struct journal_cursor cursor;
    struct journal_event event;
    uint32_t next = 0;

    journal_cursor_init(&cursor, root->journal, query->rings, at->journal);
    bool has_event = event_next(&cursor, call, root, query, &event);
    for (uint32_t i = 0; i < limit && (has_event || next < changes_count); i++) {
        if (has_event && (next == changes_count || is_newer(root, &event, &changes[next]))) {
            log_event_render(json, call->access, &event);
            at->journal = event.place;
            has_event = event_next(&cursor, call, root, query, &event);
        } else {
            log_change_render(json, &changes[next]);
            at->keys = changes[next++].position;
        }
    }
    rk_heap_free(changes);
    return has_event || next < changes_count;
}

/* Returns 0 if the kind is not being recorded. */
static uint64_t complete_since_ms(const struct sm_root *root, const struct query *query,
                                  const char *kind)
{
    const uint32_t rings = rings_of(rk_bytes_of(kind));
    uint64_t since_ms = journal_state_get(root->journal).began_ms;

    if (rings == KEYS) {
        const uint64_t gap_ms = sm_versions_complete_since_ms(root, query->name);
        return history_is_enabled(root) ? rk_max_u64(gap_ms, 1) : 0;
    }
    for (enum journal_ring ring = 1; ring < JOURNAL_RINGS_END; ring++) {
        if ((rings >> ring & 1) != 0) {
            since_ms = rk_max_u64(since_ms, journal_dropped_ms(root->journal, ring));
        }
    }
    return since_ms;
}

static void completeness_render(struct rk_json *json, const struct sm_root *root,
                                const struct query *query)
{
    rk_json_name(json, "CompleteSince");
    rk_json_object_begin(json);
    for (uint32_t ring = 0; ring < JOURNAL_RINGS_END; ring++) {
        if ((query->rings >> ring & 1) == 0 || !is_first_of_kind(ring)) {
            continue;
        }
        const uint64_t since_ms = complete_since_ms(root, query, kind_of(ring));
        if (since_ms != 0) {
            timestamp_render(json, kind_of(ring), since_ms > 1 ? since_ms : 0);
        } else {
            rk_json_name(json, kind_of(ring));
            rk_json_null(json);
        }
    }
    rk_json_object_end(json);
}

/* Depends on the rights alone, so it does not reveal whether there are hidden events. */
static bool is_filtered(const struct api_access *access)
{
    for (enum journal_action action = 1; access != NULL && action < JOURNAL_ACTIONS_END; action++) {
        const enum acl_resource resource = journal_actions[action].resource;
        const struct acl_rights *rights = &access->token.rights;
        if (acl_resource_is_named(resource)
                ? !acl_allows_all(rights, resource, rk_bytes_of(""), ACL_READ)
                : !acl_allows(rights, resource, rk_bytes_of(NULL), ACL_READ)) {
            return true;
        }
    }
    return false;
}

static void log_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    struct query query;
    struct rk_json json;
    struct rk_buf cursor;

    (void)ret_streams;
    if (!query_take(call, &query, response) ||
        (omap_total(root->journal).count + omap_total(root->versions.records).count >
             SEARCHED_COUNT_MAX &&
         api_defers(call))) {
        return;
    }
    struct position at = query.start;
    if (at.journal.index == 0) { /* later pages must not have what happens from now on */
        at = (struct position){.journal.index = root->last_applied + 1,
                               .keys = sm_versions_position_after(root, root->last_applied) + 1};
    }
    answer_standing_headers(response, node);
    response->body.size_max = ANSWER_ELEMENT_SIZE_MAX;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "Index", root->last_applied);
    rk_json_member_bool(&json, "Filtered", is_filtered(call->access));
    completeness_render(&json, root, &query);
    rk_json_member_array_begin(&json, "Events");
    const bool has_more = events_render(&json, call, root, &query, &at);
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    if (has_more) {
        rk_buf_init(&cursor, CURSOR_SIZE_MAX + 1);
        rk_buf_printf(&cursor, "%" PRIu64 "-%" PRIu32 "-%" PRIu64, at.journal.index,
                      at.journal.sequence, at.keys);
        (void)paging_add_headers(call, 0, &cursor, response);
    }
}

const struct api_route log_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/log",
     .needs = NEEDS_ANY_TOKEN,
     .may_defer = true,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(since) | PARAMETER(until) |
                   PARAMETER(kind) | PARAMETER(author) | PARAMETER(name) | PARAMETER(log_limit) |
                   PARAMETER(start_after) | PARAMETER(cursor),
     .begin = log_begin,
     .finish_read = log_finish},
    {.path = NULL},
};
