#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/kv/api_kv.h"
#include "api/paging.h"
#include "api/request.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/limits.h"
#include "base/text/parse.h"
#include "base/utf8.h"
#include "statemachine/access/authorize.h"
#include "statemachine/versions/versions.h"

enum { SKIPS_PER_SLICE = 2048 };

/* Rendered a slice at a time: no turn of the loop depends on how many keys there are. */
struct kv_list {
    struct http_stream stream; /* first: the stream is the list */
    struct sm_root root;
    struct api_access *access;
    struct acl_key_walk walk;   /* unused without `access` */
    struct sm_kv_cursor cursor; /* borrows root, prefix and jump_to */
    raft_index at;              /* not 0: `past` is used instead of `cursor` */
    struct sm_versions_cursor past;
    uint32_t skips_left; /* in this slice; at 0, `past` pauses after the key `skipped` */
    struct rk_bytes skipped;
    struct rk_buf end;   /* not empty: the last element, which the continuation header names */
    struct rk_json json; /* writes into chunk */
    struct rk_buf chunk; /* what is rendered and not yet sent: a slice and one entry */
    size_t chunk_sent;
    struct rk_buf prefix;
    struct rk_buf separator; /* empty: none */
    struct rk_buf jump_to;   /* the first key that could stand behind a group, or another place */
    bool keys_only;
    bool is_object;
    uint64_t left;  /* elements that may still come */
    bool is_at_end; /* no key can follow */
    bool is_done;
};

/* A slice and one entry, each of whose bytes JSON may escape with six. */
enum { CHUNK_SIZE_MAX = KV_LIST_SLICE_SIZE + 8 * RK_KEY_SIZE_MAX + 6 * RK_VALUE_SIZE_MAX + 1024 };

/* `separator` wins over the old misspelling; empty is none (contract 2.1). */
static const char *separator_of(const struct api_call *call)
{
    const char *right = call->parameters.separator;
    const char *misspelt = call->parameters.seperator;

    if (right != NULL && *right != '\0') {
        return right;
    }
    return misspelt == NULL ? "" : misspelt;
}

static void buf_copy(struct rk_buf *buf, struct rk_bytes bytes)
{
    rk_buf_init(buf, RK_TARGET_SIZE_MAX);
    rk_buf_append(buf, bytes.data, bytes.size);
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
}

static void list_free(struct kv_list *list)
{
    rk_buf_done(&list->chunk);
    rk_buf_done(&list->prefix);
    rk_buf_done(&list->separator);
    rk_buf_done(&list->jump_to);
    rk_buf_done(&list->end);
    rk_heap_free(list);
}

/* Where the group of `key` ends (just behind the first separator after the prefix), or 0. */
static uint32_t group_size(const struct kv_list *list, struct rk_bytes key)
{
    const size_t prefix_size = list->prefix.size;

    RK_ASSERT(key.size >= prefix_size);
    if (list->separator.size == 0 || key.size == prefix_size) {
        return 0;
    }
    const uint8_t *found = memmem(key.data + prefix_size, key.size - prefix_size,
                                  list->separator.data, list->separator.size);
    return found == NULL ? 0 : (uint32_t)((size_t)(found - key.data) + list->separator.size);
}

static void seek(struct kv_list *list)
{
    if (list->at == 0) {
        sm_kv_cursor_seek(&list->cursor, rk_buf_bytes(&list->jump_to));
    } else {
        sm_versions_cursor_seek(&list->past, rk_buf_bytes(&list->jump_to));
    }
}

/* Jumps over all other keys that begin with `group`: a group costs one step, whatever is in it. */
static void group_skip(struct kv_list *list, struct rk_bytes group)
{
    struct rk_buf *end = &list->jump_to;

    rk_buf_reset(end);
    rk_buf_append(end, group.data, group.size);
    while (end->size > 0 && end->data[end->size - 1] == 0xff) {
        end->size--;
    }
    if (end->size == 0) {
        list->is_at_end = true;
        return;
    }
    end->data[end->size - 1]++;
    seek(list);
}

/* Jumps over the keys that the same rule hides as the last one. */
static void hidden_skip(struct kv_list *list)
{
    const struct omap_cut end = list->walk.end;

    if (end.side == OMAP_AFTER_PREFIX) {
        group_skip(list, end.key);
    } else if (end.side == OMAP_BEFORE) {
        sm_versions_cursor_seek(&list->past, end.key);
    }
}

/* Returns false at the end, and at a pause. */
static bool entry_next(struct kv_list *list, struct sm_kv_entry *entry)
{
    if (list->at == 0) {
        return list->access == NULL ? sm_kv_cursor_next(&list->cursor, entry)
                                    : sm_authorize_next_key(&list->walk, &list->cursor, entry);
    }
    while (!list->is_at_end && list->skips_left > 0) {
        const enum sm_versions_step step = sm_versions_cursor_next(&list->past, entry);
        if (step == SM_VERSIONS_END) {
            break;
        }
        if (list->access != NULL && !acl_key_walk_to(&list->walk, entry->key)) {
            hidden_skip(list);
        } else if (step == SM_VERSIONS_FOUND) {
            return true;
        }
        list->skipped = entry->key;
        list->skips_left--;
    }
    return false;
}

/* The next entry, and what it is listed as: its key or, of several keys at once, their group. */
static bool element_next(struct kv_list *list, struct sm_kv_entry *entry, struct rk_bytes *name)
{
    if (list->is_at_end || list->left == 0 || !entry_next(list, entry)) {
        return false;
    }
    list->left--;
    *name = entry->key;
    const uint32_t size = list->keys_only ? group_size(list, entry->key) : 0;
    if (size > 0) {
        name->size = size;
        group_skip(list, *name);
    }
    return list->end.size == 0 || omap_bytes_compare(*name, rk_buf_bytes(&list->end)) <= 0;
}

/* The name is relative to the prefix's last slash. A value that is not text is null. */
static void member_render(struct kv_list *list, const struct sm_kv_entry *entry)
{
    const uint8_t *slash = memrchr(entry->key.data, '/', list->prefix.size);
    const uint32_t skipped = slash == NULL ? 0 : (uint32_t)(slash - entry->key.data) + 1;

    rk_json_name_bytes(&list->json,
                       (struct rk_bytes){entry->key.data + skipped, entry->key.size - skipped});
    if (rk_utf8_is_text(entry->value)) {
        (void)rk_json_bytes(&list->json, entry->value);
    } else {
        rk_json_null(&list->json);
    }
}

/* Renders until the chunk holds a slice, too many keys were skipped, or everything is there. */
static void slice_render(struct kv_list *list)
{
    struct sm_kv_entry entry;
    struct rk_bytes name;

    list->skips_left = SKIPS_PER_SLICE;
    while (!list->is_done && list->skips_left > 0 && list->chunk.size < KV_LIST_SLICE_SIZE) {
        if (!element_next(list, &entry, &name)) {
            list->is_done = list->skips_left > 0;
        } else if (list->keys_only) {
            rk_json_bytes(&list->json, name);
        } else if (list->is_object) {
            member_render(list, &entry);
        } else {
            kv_entry_render(&list->json, &entry);
        }
    }
    if (list->is_done) {
        (list->is_object ? rk_json_object_end : rk_json_array_end)(&list->json);
    } else if (list->chunk.size == 0) {
        rk_buf_append_byte(&list->chunk, ' '); /* a stream that yields nothing has ended */
    }
    RK_ASSERT(rk_buf_status(&list->chunk) == RK_OK);
}

static size_t list_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct kv_list *list = (struct kv_list *)stream;
    size_t filled = 0;

    while (filled < size) {
        if (list->chunk_sent == list->chunk.size) {
            if (list->is_done || (filled > 0 && list->at != 0)) {
                break;
            }
            rk_buf_reset(&list->chunk);
            list->chunk_sent = 0;
            slice_render(list);
        }
        filled += rk_buf_read(&list->chunk, &list->chunk_sent, data + filled, size - filled);
    }
    return filled;
}

static void list_close(struct http_stream *stream)
{
    list_free((struct kv_list *)stream);
}

/* -- pages -- */

/* Goes behind the key, or behind the group that it is in. */
static void start_after(struct kv_list *list, const char *text)
{
    const struct rk_bytes key = {.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
    const bool is_below = rk_bytes_has_prefix(key, rk_buf_bytes(&list->prefix));
    const uint32_t size = list->keys_only && is_below ? group_size(list, key) : 0;

    if (size > 0) {
        group_skip(list, (struct rk_bytes){.data = key.data, .size = size});
        return;
    }
    rk_buf_append(&list->jump_to, key.data, key.size);
    rk_buf_append_byte(&list->jump_to, 0); /* nothing stands between */
    seek(list);
}

static struct kv_list *list_new(const struct api_call *call, const struct sm_root *root,
                                raft_index at)
{
    struct kv_list *list = rk_heap_zalloc(1, sizeof(*list));
    const char *separator = separator_of(call);

    list->stream = (struct http_stream){.read = list_read, .close = list_close};
    list->root = *root;
    list->access = call->access;
    acl_key_walk_begin(&list->walk, call->access != NULL ? &call->access->token.rights : NULL);
    list->keys_only = call->parameters.keys;
    list->is_object = call->parameters.object;
    buf_copy(&list->prefix, request_key(call));
    buf_copy(&list->separator, (struct rk_bytes){.data = (const uint8_t *)separator,
                                                 .size = (uint32_t)strlen(separator)});
    rk_buf_init(&list->jump_to, RK_TARGET_SIZE_MAX + 1);
    rk_buf_init(&list->chunk, CHUNK_SIZE_MAX);
    rk_buf_init(&list->end, RK_KEY_SIZE_MAX);
    list->at = at;
    list->skips_left = SKIPS_PER_SLICE;
    if (at == 0) {
        sm_kv_cursor_init(&list->cursor, &list->root, rk_buf_bytes(&list->prefix));
    } else {
        sm_versions_cursor_init(&list->past, &list->root, rk_buf_bytes(&list->prefix), at);
    }
    return list;
}

static struct kv_list *page_new(const struct api_call *call, const struct sm_root *root,
                                raft_index at)
{
    struct kv_list *list = list_new(call, root, at);

    list->left = call->parameters.limit > 0 ? call->parameters.limit : UINT64_MAX;
    if (call->parameters.start_after != NULL) {
        start_after(list, call->parameters.start_after);
    }
    return list;
}

/* -- the survey -- */

/* Continues the survey's search where it paused. */
static struct kv_list *survey_resume(struct kv_survey *survey, struct kv_list *list)
{
    if (survey->skipped_size > 0) {
        sm_versions_cursor_seek(
            &list->past, (struct rk_bytes){.data = survey->skipped, .size = survey->skipped_size});
    }
    return list;
}

/* Frees the list. Returns false if its search has paused. */
static bool survey_save(struct kv_survey *survey, struct kv_list *list)
{
    const bool is_paused = list->skips_left == 0;

    survey->skipped_size = is_paused ? list->skipped.size : 0;
    if (is_paused) {
        rk_bytes_copy(survey->skipped, list->skipped);
    }
    list_free(list);
    return !is_paused;
}

static bool survey_first_key(const struct api_call *call, const struct sm_root *root,
                             struct kv_survey *survey)
{
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;

    if (survey->at == 0) {
        sm_kv_cursor_init(&cursor, root, request_key(call));
        survey->has_keys = access_next_key(call->access, &cursor, &entry);
        return true;
    }
    struct kv_list *list = survey_resume(survey, list_new(call, root, survey->at));
    survey->has_keys = entry_next(list, &entry);
    return survey_save(survey, list);
}

/* Walks through the page, which has at most KV_LIST_LIMIT_MAX elements, and one element further. */
static bool survey_page(const struct api_call *call, const struct sm_root *root,
                        struct kv_survey *survey)
{
    struct kv_list *list = survey_resume(survey, page_new(call, root, survey->at));
    struct sm_kv_entry entry;
    struct rk_bytes last = {.size = 0};
    struct rk_bytes name;

    list->left = UINT64_MAX;
    while (survey->count < call->parameters.limit && element_next(list, &entry, &name)) {
        last = name;
        survey->count++;
    }
    if (last.size > 0) {
        rk_bytes_copy(survey->last, last);
        survey->last_size = last.size;
    }
    survey->has_more = survey->count == call->parameters.limit && element_next(list, &entry, &name);
    return survey_save(survey, list);
}

/* Returns false if the survey has paused. The page comes first, because the search for the first key of the prefix
 * would repeat the work of the first page. That search is needed only to tell an empty page from an empty prefix. */
static bool survey_run(const struct api_call *call, const struct sm_root *root,
                       struct kv_survey *survey)
{
    if (!survey->has_page) {
        survey->has_page = call->parameters.limit == 0 || survey_page(call, root, survey);
        survey->has_keys = survey->count > 0;
    }
    if (survey->has_page && !survey->is_done) {
        const bool has_searched_all =
            call->parameters.limit > 0 && call->parameters.start_after == NULL;
        survey->is_done =
            survey->has_keys || has_searched_all || survey_first_key(call, root, survey);
    }
    return survey->is_done;
}

bool kv_list_finish(struct api_call *call, const struct sm_root *root, raft_index at,
                    struct http_response *response, bool *ret_streams)
{
    struct kv_survey fresh = {.at = at};
    struct kv_survey *survey = call->survey != NULL ? call->survey : &fresh;
    struct rk_buf value;

    if (!survey_run(call, root, survey)) {
        if (call->survey == NULL) {
            call->survey = rk_heap_alloc(sizeof(fresh));
            *call->survey = fresh;
        }
        call->is_paused = true;
        return true;
    }
    if (!survey->has_keys && !(call->parameters.keys && request_key(call).size == 0)) {
        return false;
    }
    const struct rk_bytes end = {.data = survey->last,
                                 .size = survey->has_more ? survey->last_size : 0};
    if (end.size > 0) {
        rk_buf_init(&value, 3 * RK_KEY_SIZE_MAX + 1);
        rk_percent_encode(end, "", &value);
        if (!paging_add_headers(call, at, &value, response)) {
            return true;
        }
    }
    struct kv_list *list = page_new(call, root, at);
    if (call->survey != NULL) { /* unrecorded keys may have left the page during a pause */
        rk_buf_append(&list->end, end.data, end.size);
    }
    answer_json_begin(call, response, &list->json);
    list->json.buf = &list->chunk;
    (list->is_object ? rk_json_object_begin : rk_json_array_begin)(&list->json);
    slice_render(list);
    if (!list->is_done) {
        response->stream = &list->stream;
        *ret_streams = true;
        return true;
    }
    rk_buf_done(&response->body);
    response->body = list->chunk; /* taken over, not copied */
    rk_buf_init(&list->chunk, 0);
    list_free(list);
    return true;
}
