#include "api/kv/api_watch.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/catalog/filter_shapes.h"
#include "api/kv/api_kv.h"
#include "api/kv/service_watch.h"
#include "api/kv/sse.h"
#include "api/readable.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "statemachine/access/authorize.h"
#include "statemachine/command.h"
#include "statemachine/queue.h"

enum phase {
    PHASE_START, /* nothing was sent yet */
    PHASE_LISTING,
    PHASE_FOLLOW,
};

struct api_events {
    struct service_watch *service; /* owned; NULL: the events are of keys, as below */
    struct api_access *access;
    const struct acl_rights *reader; /* of its topic */
    enum phase phase;
    bool has_place; /* the client named one */
    struct sm_event_place place;
    struct rk_buf prefix;
    struct rk_buf listed; /* PHASE_LISTING: the least key that is not listed yet */
};

_Static_assert(API_EVENTS_SLICE_SIZE + 8 * RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX / 3 * 4 + 1024 <=
                   API_EVENTS_SIZE_MAX,
               "a slice and one event fit a chunk");

/* --- the request --- */

static enum rk_status place_parse(const char *text, struct sm_event_place *ret)
{
    char index[24] = "";
    uint64_t sequence = SM_EVENT_SEQUENCE_LAST;
    const size_t size = strcspn(text, ".");

    if (size >= sizeof(index)) {
        return RK_INVALID;
    }
    memcpy(index, text, size);
    if (text[size] == '.' &&
        (rk_parse_u64(text + size + 1, &sequence) != RK_OK || sequence >= SM_EVENT_SEQUENCE_LAST)) {
        return RK_INVALID;
    }
    ret->sequence = (uint32_t)sequence;
    return rk_parse_u64(index, &ret->index);
}

/* A browser repeats the query it began with, and adds the header: that is the later word. */
static const char *place_text(const struct api_call *call)
{
    const char *last = http_request_header(call->request, "Last-Event-ID");
    const char *since = call->parameters.since;

    if (last != NULL && *last != '\0') {
        return last;
    }
    return since == NULL || *since == '\0' ? NULL : since;
}

static enum api_action watch_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    struct sm_event_place place;
    const char *text = place_text(call);

    (void)node;
    if (text != NULL && place_parse(text, &place) != RK_OK) {
        return answer_text(response, 400, "Invalid since or Last-Event-ID");
    }
    return API_READ;
}

static struct api_events *events_new(const struct api_call *call, const struct sm_root *root)
{
    struct api_events *events = rk_heap_zalloc(1, sizeof(*events));
    const char *text = place_text(call);

    if (text != NULL) {
        const enum rk_status status = place_parse(text, &events->place);
        RK_ASSERT(status == RK_OK);
        events->has_place = true;
    }
    /* A linearizable read sees every index that this cluster has handed out. A later one is from another history,
     * so the client must start again with a listing. */
    if (call->consistency != API_STALE && events->place.index > root->last_applied) {
        events->place = (struct sm_event_place){.index = 0, .sequence = SM_EVENT_SEQUENCE_LAST};
    }
    events->access = call->access;
    rk_buf_init(&events->prefix, RK_KEY_SIZE_MAX);
    rk_buf_append(&events->prefix, call->key.data, call->key.size);
    rk_buf_init(&events->listed, RK_KEY_SIZE_MAX + 1);
    RK_ASSERT(rk_buf_status(&events->prefix) == RK_OK);
    return events;
}

static void events_free(struct api_events *events)
{
    service_watch_free(events->service);
    rk_buf_done(&events->prefix);
    rk_buf_done(&events->listed);
    rk_heap_free(events);
}

/* Makes the head of the response and call->events, for the server to go on with. */
static void stream_begin(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, raft_index index,
                         struct http_response *response)
{
    call->events = events_new(call, root);
    call->events_free = events_free;
    http_response_header_static(response, "Content-Type", "text/event-stream");
    http_response_header_static(response, "Cache-Control",
                                call->access != NULL ? "no-cache, private" : "no-cache");
    http_response_header_static(response, "X-Accel-Buffering", "no"); /* for nginx */
    readable_header_stream(call, response);
    api_name_cluster(response, node);
    answer_read_headers(response, node, index);
}

static void watch_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    (void)ret_streams;
    stream_begin(call, root, node,
                 access_index(call->access, root, SM_TOPIC_PREFIX, request_key(call)), response);
    call->events->reader = access_topic(call->access, SM_TOPIC_PREFIX, request_key(call)).reader;
    readable_header_listing(call, ACL_KEY, response);
}

static void watch_service_finish(struct api_call *call, const struct sm_root *root,
                                 const struct node_view *node, struct http_response *response,
                                 bool *ret_streams)
{
    (void)ret_streams;
    stream_begin(call, root, node,
                 access_index(call->access, root, SM_TOPIC_SERVICE, request_key(call)), response);
    readable_header_service(call, response);
    call->events->service = service_watch_new(call, call->events->place);
}

const struct api_route watch_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/watch/",
     .needs = NEEDS_FOR_EACH(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters =
         PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETERS_NAMESPACE | PARAMETER(since),
     .begin = watch_begin,
     .finish_read = watch_finish},
    {.method = HTTP_GET,
     .path = "/v1/watch-service/",
     .needs = NEEDS_TO_LOOK_UP,
     .rest = "service",
     .rest_is_name = true,
     .rest_missing = "Missing service name",
     .parameters = PARAMETERS_LOCAL | PARAMETERS_FRESHNESS | PARAMETERS_NAMESPACE |
                   PARAMETER(since) | PARAMETER(tag) | PARAMETER(passing) | PARAMETER(node_meta) |
                   PARAMETER(filter),
     .filter = FILTER_SHAPE_HEALTH,
     .begin = watch_begin,
     .finish_read = watch_service_finish},
    {.path = NULL},
};

/* --- one event --- */

static void render_put(const struct sm_kv_entry *entry, const char *cause, struct rk_buf *chunk)
{
    struct rk_json json;

    sse_begin(chunk, "put", &json);
    kv_key_render(&json, entry->key);
    rk_json_name(&json, "Value");
    rk_json_base64(&json, entry->value);
    rk_json_member_u64(&json, "Flags", entry->flags);
    rk_json_member_u64(&json, "CreateIndex", entry->create_index);
    rk_json_member_u64(&json, "ModifyIndex", entry->modify_index);
    rk_json_member_u64(&json, "LockIndex", entry->lock_index);
    rk_json_name(&json, "Cause");
    rk_json_text(&json, cause);
    sse_end(chunk, &json);
}

static void render_delete(const struct sm_event *event, struct rk_buf *chunk)
{
    const bool is_prefix = event->type == SM_EVENT_DELETE_PREFIX;
    struct rk_json json;

    sse_begin(chunk, is_prefix ? "delete-prefix" : "delete", &json);
    if (is_prefix) {
        rk_json_member_bytes(&json, "Prefix", "PrefixBytes", event->key);
    } else {
        kv_key_render(&json, event->key);
    }
    rk_json_member_u64(&json, "Index", event->index);
    rk_json_name(&json, "Cause");
    rk_json_text(&json, sm_cause_text(event->cause));
    sse_end(chunk, &json);
}

static void render_event(const struct sm_root *root, const struct sm_event *event,
                         struct rk_buf *chunk)
{
    const struct sm_event_place place = {
        .index = event->index,
        .sequence = event->is_last ? SM_EVENT_SEQUENCE_LAST : event->sequence,
    };

    sse_id(chunk, place);
    if (event->type != SM_EVENT_PUT) {
        render_delete(event, chunk);
        return;
    }
    const struct sm_kv_entry entry = {
        .key = event->key,
        .value = event->value,
        .flags = event->flags,
        .create_index = event->create_index,
        .modify_index = sm_queue_event_index(root, event),
        .lock_index = event->lock_index,
    };
    render_put(&entry, sm_cause_text(event->cause), chunk);
}

/* `start`, `reset`, `listed`: nothing but a place. */
static void render_mark(const char *event, raft_index id, raft_index index, struct rk_buf *chunk)
{
    sse_id(chunk, (struct sm_event_place){.index = id, .sequence = SM_EVENT_SEQUENCE_LAST});
    sse_mark(chunk, event, index);
}

void api_events_end(const char *reason, struct rk_buf *chunk)
{
    struct rk_json json;

    sse_begin(chunk, "end", &json);
    rk_json_name(&json, "Reason");
    rk_json_text(&json, reason);
    sse_end(chunk, &json);
}

void api_events_keep_alive(const struct api_events *events, struct rk_buf *chunk)
{
    rk_buf_append_text(chunk, ": keep-alive\n");
    if (events->service != NULL) {
        service_watch_append_id(events->service, chunk);
    } else if (events->phase == PHASE_FOLLOW) {
        sse_id(chunk, events->place);
    }
    rk_buf_append_byte(chunk, '\n');
}

/* --- the phases --- */

static bool concerns(const struct api_events *events, const struct sm_event *event)
{
    const struct rk_bytes prefix = rk_buf_bytes(&events->prefix);

    if (event->type != SM_EVENT_DELETE_PREFIX) {
        return rk_bytes_has_prefix(event->key, prefix) &&
               access_shows(events->access, ACL_KEY, event->key);
    }
    if (rk_bytes_has_prefix(event->key, prefix)) {
        return access_shows_below(events->access, event->key);
    }
    return rk_bytes_has_prefix(prefix, event->key) && access_shows_below(events->access, prefix);
}

/* Writes to other keys, or to hidden ones, push an idle stream's place out of the history without waking it. If the
 * prefix has not changed since, the stream has missed nothing. */
static void skip_if_unchanged(struct api_events *events, const struct sm_root *root)
{
    raft_index after = 0;
    const struct sm_topic topic = api_events_topic(events, &after);

    if (after >= root->history.floor || after < root->tombstone_floor ||
        events->place.sequence != SM_EVENT_SEQUENCE_LAST) {
        return;
    }
    const struct sm_topic_state state = sm_topic_state(root, &topic);
    if (state.is_absent || state.index <= after) {
        events->place.index = root->last_applied;
    }
}

static enum api_events_status follow(struct api_events *events, const struct sm_root *root,
                                     struct rk_buf *chunk)
{
    struct sm_event_cursor cursor;
    struct sm_event event;

    if (!sm_events_seek(&cursor, root, events->place)) {
        api_events_end("the next events are no longer in the history: the client read too slowly, "
                       "or the node installed a snapshot",
                       chunk);
        return API_EVENTS_CUT;
    }
    while (chunk->size < API_EVENTS_SLICE_SIZE) {
        if (!sm_events_next(&cursor, &event)) {
            if (root->last_applied > events->place.index) { /* else of a node that is ahead */
                events->place.index = root->last_applied;
            }
            events->place.sequence = SM_EVENT_SEQUENCE_LAST;
            return API_EVENTS_DONE;
        }
        events->place.index = event.index;
        events->place.sequence = event.is_last ? SM_EVENT_SEQUENCE_LAST : event.sequence;
        if (concerns(events, &event)) {
            render_event(root, &event, chunk);
        }
    }
    return API_EVENTS_MORE;
}

/* A key that was changed since the listing began is left to its events, which follow: so no root has
 * to be held while a slow reader takes a long listing, and what is sent never goes back in time. */
static enum api_events_status list(struct api_events *events, const struct sm_root *root,
                                   struct rk_buf *chunk)
{
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;
    struct acl_key_walk walk;

    acl_key_walk_begin(&walk, events->access != NULL ? &events->access->token.rights : NULL);
    sm_kv_cursor_init(&cursor, root, rk_buf_bytes(&events->prefix));
    sm_kv_cursor_seek(&cursor, rk_buf_bytes(&events->listed));
    while (chunk->size < API_EVENTS_SLICE_SIZE) {
        if (events->access == NULL ? !sm_kv_cursor_next(&cursor, &entry)
                                   : !sm_authorize_next_key(&walk, &cursor, &entry)) {
            events->phase = PHASE_FOLLOW;
            render_mark("listed", events->place.index, events->place.index, chunk);
            return API_EVENTS_MORE;
        }
        if (entry.modify_index <= events->place.index) {
            render_put(&entry, "listing", chunk);
        }
        rk_buf_reset(&events->listed);
        rk_buf_append(&events->listed, entry.key.data, entry.key.size);
        rk_buf_append_byte(&events->listed, 0);
    }
    return API_EVENTS_MORE;
}

/* A place that this state has not reached is of a node that is ahead: what comes up to there was told,
 * and the stream waits (pitfall 135). It may also be of another cluster, so it does not wait in silence.
 * No id: the reader keeps its own. */
static void render_ahead(raft_index index, struct rk_buf *chunk)
{
    sse_mark(chunk, "ahead", index);
}

/* The id of `reset` is one that is never kept: a listing that breaks off begins anew. */
static enum api_events_status start(struct api_events *events, const struct sm_root *root,
                                    struct rk_buf *chunk)
{
    const struct sm_event_place now = {.index = root->last_applied,
                                       .sequence = SM_EVENT_SEQUENCE_LAST};
    struct sm_event_cursor cursor;

    if (!events->has_place) {
        events->place = now;
        events->phase = PHASE_FOLLOW;
        render_mark("start", now.index, now.index, chunk);
    } else if (sm_events_seek(&cursor, root, events->place) && events->place.index > 0) {
        events->phase = PHASE_FOLLOW;
        if (events->place.index > now.index) {
            render_ahead(now.index, chunk);
        }
    } else {
        events->place = now;
        events->phase = PHASE_LISTING;
        render_mark("reset", 0, now.index, chunk);
    }
    return API_EVENTS_MORE;
}

enum api_events_status api_events_render(struct api_events *events, const struct sm_root *root,
                                         struct rk_buf *chunk)
{
    enum api_events_status status = API_EVENTS_MORE;

    if (events->service != NULL) {
        return service_watch_render(events->service, root, chunk);
    }
    while (status == API_EVENTS_MORE && chunk->size < API_EVENTS_SLICE_SIZE) {
        switch (events->phase) {
        case PHASE_START:
            status = start(events, root, chunk);
            break;
        case PHASE_LISTING:
            status = list(events, root, chunk);
            break;
        case PHASE_FOLLOW:
            skip_if_unchanged(events, root);
            status = follow(events, root, chunk);
            break;
        }
    }
    RK_ASSERT(rk_buf_status(chunk) == RK_OK);
    return status;
}

struct sm_topic api_events_topic(const struct api_events *events, raft_index *ret_after)
{
    if (events->service != NULL) {
        return service_watch_topic(events->service, ret_after);
    }
    *ret_after = events->place.index;
    return (struct sm_topic){
        .kind = SM_TOPIC_PREFIX, .key = rk_buf_bytes(&events->prefix), .reader = events->reader};
}

size_t api_events_memory(const struct api_events *events)
{
    return events->service == NULL ? 0 : service_watch_memory(events->service);
}
