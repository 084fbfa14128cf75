#include "api/kv/service_watch.h"

#include "api/catalog/catalog_list.h"
#include "api/kv/service_diff.h"
#include "api/kv/sse.h"
#include "api/request.h"
#include "base/assert.h"
#include "base/heap.h"
#include "statemachine/history.h"

enum { STEP_COST = API_EVENTS_SLICE_SIZE / 256 }; /* per visited instance, in output bytes */

enum phase {
    PHASE_START,
    PHASE_AHEAD,    /* the client's index is ahead of this node's */
    PHASE_RESUMING, /* a silent pass that reconstructs the client's state */
    PHASE_LISTING,
    PHASE_FOLLOW,
};

struct service_watch {
    struct rk_bytes service;
    const char *datacenter;
    struct catalog_wants wants;
    struct filter *filter; /* NULL: none */
    enum phase phase;
    raft_index index;      /* the client has all changes up to this index */
    uint32_t digest;       /* sum of the digests of the client's instances */
    uint32_t since_digest; /* the digest in the ID that the client resumed from */
    raft_index pass_index; /* applied index when the pass began; 0 between passes */
    struct service_diff diff;
};

/* The state of one render call. Each event is held until the next is known, since a pass's last gets a
 * later ID. */
struct slice {
    struct service_watch *watch;
    struct service_cursor cursor;
    struct rk_buf *chunk;
    struct rk_buf event; /* the current step's event */
    struct rk_buf held;
    size_t cost;
};

struct service_watch *service_watch_new(const struct api_call *call, struct sm_event_place since)
{
    struct service_watch *watch = rk_heap_zalloc(1, sizeof(*watch));

    watch->service = access_topic(call->access, SM_TOPIC_SERVICE, request_key(call)).key;
    watch->datacenter = call->options->datacenter;
    watch->filter = request_filter_of(call);
    watch->index = since.index;
    watch->since_digest = since.sequence;
    catalog_wants_init(&watch->wants, call);
    service_diff_init(&watch->diff);
    return watch;
}

void service_watch_free(struct service_watch *watch)
{
    if (watch != NULL) {
        filter_free(watch->filter);
        catalog_wants_done(&watch->wants);
        service_diff_done(&watch->diff);
        rk_heap_free(watch);
    }
}

struct sm_topic service_watch_topic(const struct service_watch *watch, raft_index *ret_after)
{
    *ret_after = watch->index;
    return (struct sm_topic){.kind = SM_TOPIC_SERVICE, .key = watch->service};
}

size_t service_watch_memory(const struct service_watch *watch)
{
    return service_diff_memory(&watch->diff);
}

/* --- events --- */

static uint32_t id_digest(const struct service_watch *watch)
{
    return watch->digest % SM_EVENT_SEQUENCE_LAST;
}

void service_watch_append_id(const struct service_watch *watch, struct rk_buf *chunk)
{
    if (watch->phase == PHASE_FOLLOW) {
        sse_id(chunk, (struct sm_event_place){.index = watch->index, .sequence = id_digest(watch)});
    }
}

/* Renders a `put` event. Returns false if the client's filters exclude the instance. */
static bool put_render(struct slice *slice)
{
    const struct service_watch *watch = slice->watch;
    const struct service_cursor *cursor = &slice->cursor;
    struct rk_buf *event = &slice->event;
    struct rk_json json;

    if (!catalog_wants_instance(&watch->wants, cursor->root, &cursor->instance)) {
        return false;
    }
    rk_buf_reset(event);
    sse_begin(event, "put", &json);
    const size_t brace = event->size - 1;
    catalog_health_render(&json, watch->wants.access, watch->datacenter, cursor->root,
                          &cursor->instance);
    sse_end(event, &json);
    slice->cost += event->size;
    const struct rk_bytes entry = {.data = event->data + brace,
                                   .size = (uint32_t)(event->size - brace)};
    return watch->filter == NULL || event->overflowed || filter_takes(watch->filter, entry);
}

static void name_render(struct rk_json *json, const char *object, const char *member,
                        struct rk_bytes name)
{
    rk_json_member_object_begin(json, object);
    catalog_member_bytes(json, member, name);
    rk_json_object_end(json);
}

static void delete_render(struct slice *slice)
{
    const struct service_cursor *cursor = &slice->cursor;
    struct rk_json json;

    rk_buf_reset(&slice->event);
    sse_begin(&slice->event, "delete", &json);
    name_render(&json, "Node", "Node", cursor->node);
    name_render(&json, "Service", "ID", cursor->id.size > 0 ? cursor->id : slice->watch->service);
    sse_end(&slice->event, &json);
    slice->cost += slice->event.size;
}

static void held_send(struct slice *slice)
{
    if (slice->held.size > 0) {
        service_watch_append_id(slice->watch, slice->chunk);
        rk_buf_append(slice->chunk, slice->held.data, slice->held.size);
        rk_buf_reset(&slice->held);
    }
}

/* --- one instance --- */

static uint32_t shown_digest(struct service_version version)
{
    return version.is_shown ? version.digest : 0;
}

/* Queues the event for a change. If now.is_shown, the caller has already rendered the `put`. */
static void change_enqueue(struct slice *slice, struct service_version now)
{
    if (!now.is_shown) {
        delete_render(slice);
    }
    held_send(slice);
    rk_buf_append(&slice->held, slice->event.data, slice->event.size);
    slice->watch->digest += shown_digest(now) - shown_digest(slice->cursor.was);
}

/* This and the next step function return false if the instance or the map of instances is too large. */
static bool compare_step(struct slice *slice)
{
    struct service_cursor *cursor = &slice->cursor;
    struct service_version now = {.is_shown = false};

    if (cursor->exists) {
        now = service_version_of(cursor->root, &cursor->instance, UINT64_MAX);
        if (now.modify_index == cursor->was.modify_index && now.digest == cursor->was.digest) {
            return true;
        }
        now.is_shown = put_render(slice);
        if (slice->event.overflowed || !service_cursor_keep(cursor, now)) {
            return false;
        }
    }
    if (now.is_shown || cursor->was.is_shown) {
        change_enqueue(slice, now);
    }
    return true;
}

/* Caps each recorded version at the client's index, so that the next pass sends whatever changed later. */
static bool resume_step(struct slice *slice)
{
    struct service_cursor *cursor = &slice->cursor;
    const raft_index index = slice->watch->index;

    if (cursor->instance.service.create_index > index || !put_render(slice)) {
        return true;
    }
    struct service_version had = service_version_of(cursor->root, &cursor->instance, index);
    had.modify_index = had.modify_index < index ? had.modify_index : index;
    had.is_shown = true;
    slice->watch->digest += had.digest;
    return service_cursor_keep(cursor, had);
}

/* --- the phases --- */

static bool has_changed(const struct service_watch *watch, const struct sm_root *root)
{
    bool is_absent = false;

    return sm_service_index(root, watch->service, &is_absent) > watch->index;
}

/* `reset` has ID 0 and the listing has no IDs, so an interrupted listing restarts from the beginning. */
static void reset(struct service_watch *watch, const struct sm_root *root, struct rk_buf *chunk)
{
    service_diff_done(&watch->diff);
    service_diff_init(&watch->diff);
    watch->digest = 0;
    watch->phase = PHASE_LISTING;
    sse_id(chunk, (struct sm_event_place){.index = 0, .sequence = SM_EVENT_SEQUENCE_LAST});
    sse_mark(chunk, "reset", root->last_applied);
}

/* The digest in an ID covers only which instances and checks exist, so it does not reveal a lost change of one. */
static bool may_have_lost_changes(const struct service_watch *watch, const struct sm_root *root)
{
    bool is_absent = false;

    return sm_history_may_have_lost(root, watch->index) &&
           sm_service_index(root, watch->service, &is_absent) != watch->index;
}

static void start(struct service_watch *watch, const struct sm_root *root, struct rk_buf *chunk)
{
    if (watch->index == 0 || may_have_lost_changes(watch, root)) {
        reset(watch, root, chunk);
    } else if (watch->index <= root->last_applied) {
        watch->phase = PHASE_RESUMING;
    } else if (watch->phase == PHASE_START) {
        watch->phase = PHASE_AHEAD;
        sse_mark(chunk, "ahead", root->last_applied);
    }
}

static void resume_end(struct service_watch *watch, const struct sm_root *root,
                       struct rk_buf *chunk)
{
    const bool is_bare = watch->since_digest == SM_EVENT_SEQUENCE_LAST;

    if (is_bare ? has_changed(watch, root) : watch->since_digest != id_digest(watch)) {
        reset(watch, root, chunk);
    } else {
        watch->phase = PHASE_FOLLOW;
        /* After a snapshot was loaded, the registry cannot tell which instances changed before it. */
        watch->diff.is_full |= has_changed(watch, root);
    }
}

static void compare_end(struct slice *slice)
{
    struct service_watch *watch = slice->watch;

    watch->index = watch->pass_index;
    if (watch->phase == PHASE_LISTING) {
        held_send(slice);
        watch->phase = PHASE_FOLLOW;
        sse_mark(&slice->held, "listed", watch->index);
    }
}

static void pass_end(struct slice *slice)
{
    if (slice->watch->phase == PHASE_RESUMING) {
        resume_end(slice->watch, slice->cursor.root, slice->chunk);
    } else {
        compare_end(slice);
    }
    slice->watch->pass_index = 0;
}

static bool steps_run(struct slice *slice)
{
    for (; slice->cost < API_EVENTS_SLICE_SIZE; slice->cost += STEP_COST) {
        if (!service_cursor_next(&slice->cursor)) {
            pass_end(slice);
            return true;
        }
        if (!(slice->watch->phase == PHASE_RESUMING ? resume_step(slice) : compare_step(slice))) {
            return false;
        }
    }
    return true;
}

static bool slice_render(struct service_watch *watch, const struct sm_root *root,
                         struct rk_buf *chunk)
{
    struct slice slice = {.watch = watch, .chunk = chunk};

    if (watch->pass_index == 0) {
        watch->pass_index = root->last_applied > 0 ? root->last_applied : 1;
    }
    rk_buf_init(&slice.event, ANSWER_ELEMENT_SIZE_MAX);
    rk_buf_init(&slice.held, ANSWER_ELEMENT_SIZE_MAX);
    service_cursor_begin(&slice.cursor, &watch->diff, root, watch->service, watch->index);
    const bool fits = steps_run(&slice);
    held_send(&slice);
    rk_buf_done(&slice.event);
    rk_buf_done(&slice.held);
    RK_ASSERT(rk_buf_status(chunk) == RK_OK);
    return fits;
}

static bool has_work(const struct service_watch *watch, const struct sm_root *root)
{
    return watch->phase == PHASE_FOLLOW ? has_changed(watch, root) : watch->phase != PHASE_AHEAD;
}

enum api_events_status service_watch_render(struct service_watch *watch, const struct sm_root *root,
                                            struct rk_buf *chunk)
{
    if (watch->phase == PHASE_START || watch->phase == PHASE_AHEAD) {
        start(watch, root, chunk);
    }
    if (has_work(watch, root) && !slice_render(watch, root, chunk)) {
        api_events_end("the service is too large to be watched", chunk);
        return API_EVENTS_CUT;
    }
    return has_work(watch, root) ? API_EVENTS_MORE : API_EVENTS_DONE;
}
