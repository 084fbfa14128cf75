#include "api/kv/history_log.h"

#include "api/access.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/attribution.h"
#include "api/kv/api_kv.h"
#include "api/kv/history_lookahead.h"
#include "api/kv/history_point.h"
#include "api/kv/kv_scope.h"
#include "api/paging.h"
#include "base/heap.h"
#include "base/le.h"
#include "base/text/parse.h"

enum {
    LIMIT_DEFAULT = 1000,
    POSITION_SIZE = 8,
    CURSOR_SIZE_MAX = POSITION_SIZE + RK_KEY_SIZE_MAX,
    CURSOR_TEXT_SIZE_MAX = CURSOR_SIZE_MAX / 3 * 4 + 8,
};

/* -- cursors: the position and the key of a page's last version, in base64 without the characters that URLs escape -- */

static const char base64_specials[] = "+/=";
static const char cursor_specials[] = "-_.";

static void translate(struct rk_buf *text, const char *from, const char *to)
{
    for (size_t i = 0; i < text->size; i++) {
        const char *found = memchr(from, text->data[i], strlen(from));
        if (found != NULL) {
            text->data[i] = (uint8_t)to[found - from];
        }
    }
}

static void cursor_encode(const struct sm_version *last, struct rk_buf *text)
{
    uint8_t bytes[CURSOR_SIZE_MAX];

    rk_le_put_u64(bytes, last->position);
    rk_bytes_copy(bytes + POSITION_SIZE, last->key);
    rk_base64_encode((struct rk_bytes){.data = bytes, .size = POSITION_SIZE + last->key.size},
                     text);
    translate(text, base64_specials, cursor_specials);
}

/* query->after_key points into `bytes`. */
static bool cursor_decode(const char *cursor, struct rk_buf *bytes, struct sm_versions_query *query)
{
    struct rk_buf text;

    rk_buf_init(&text, RK_TARGET_SIZE_MAX);
    rk_buf_append_text(&text, cursor);
    translate(&text, cursor_specials, base64_specials);
    const bool is_base64 = rk_base64_decode(rk_buf_bytes(&text), bytes) == RK_OK;
    rk_buf_done(&text);
    if (!is_base64 || bytes->size < POSITION_SIZE) {
        return false;
    }
    query->after_position = rk_le_u64(bytes->data);
    query->after_key = (struct rk_bytes){.data = bytes->data + POSITION_SIZE,
                                         .size = (uint32_t)bytes->size - POSITION_SIZE};
    return sm_versions_key_is_legal(query->after_key);
}

/* -- the request -- */

/* *ret points into `cursor`, which this function initializes. */
static bool query_take(const struct api_call *call, struct rk_buf *cursor,
                       struct sm_versions_query *ret, struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    struct sm_versions_point since = {.index = 0};

    rk_buf_init(cursor, CURSOR_SIZE_MAX);
    if (given->since != NULL && !history_point_parse(call, API_PARAMETER_since, &since, response)) {
        return false;
    }
    *ret = (struct sm_versions_query){
        .scope = kv_scope(call),
        .reader = call->access != NULL ? &call->access->token.rights : NULL,
        .since_index = since.index,
        .since_wall_ms = since.wall_ms,
    };
    if (rk_bytes_of(given->start_after).size > 0 &&
        !cursor_decode(given->start_after, cursor, ret)) {
        answer_text(response, 400,
                    "Invalid start-after: with ?history, it must be the X-Raftkv-Continue-After "
                    "header of the previous page");
        return false;
    }
    return true;
}

bool history_log_check(const struct api_call *call, struct http_response *response)
{
    struct sm_versions_query query;
    struct rk_buf cursor;

    if ((call->parameters.given & (PARAMETER(at) | PARAMETER(keys) | PARAMETER(raw))) != 0) {
        answer_text(response, 400, "?history cannot be combined with ?at, ?keys or ?raw");
        return false;
    }
    const bool is_valid = query_take(call, &cursor, &query, response);
    rk_buf_done(&cursor);
    return is_valid;
}

/* -- the response -- */

struct page {
    struct answer_list list; /* must be first */
    uint32_t count;
    uint32_t next;
    struct sm_version versions[]; /* point into the root */
};

static void version_render(struct rk_json *json, const struct sm_version *version)
{
    rk_json_object_begin(json);
    kv_key_render(json, version->key);
    if (version->is_prefix) {
        rk_json_member_bool(json, "Prefix", true);
    }
    rk_json_member_u64(json, "Index", version->index);
    attribution_time_render(json, version->wall_ms);
    rk_json_member_text(json, "Cause", attribution_cause_text(version->cause));
    if (version->author.is_outside_sync) {
        rk_json_member_bool(json, "OutsideSync", true);
    }
    rk_json_member_bool(json, "Deleted", version->is_deleted);
    rk_json_name(json, "Value");
    rk_json_base64(json, version->value);
    if (!version->has_value && !version->is_deleted) {
        rk_json_member_bool(json, "ValueMissing", true);
    }
    rk_json_member_u64(json, "Flags", version->flags);
    attribution_render(json, &version->author);
    rk_json_object_end(json);
}

static bool page_step(struct answer_list *list)
{
    struct page *page = (struct page *)list;

    if (page->next == page->count) {
        rk_json_array_end(&list->json);
        return false;
    }
    version_render(&list->json, &page->versions[page->next++]);
    return true;
}

static void page_free(struct answer_list *list)
{
    rk_heap_free(list);
}

static bool continuation_add(const struct api_call *call, const struct sm_version *last,
                             struct http_response *response)
{
    struct rk_buf text;

    rk_buf_init(&text, CURSOR_TEXT_SIZE_MAX);
    cursor_encode(last, &text);
    return paging_add_headers(call, 0, &text, response);
}

static void page_render(const struct api_call *call, const struct sm_root *root,
                        const struct sm_versions_query *query, struct http_response *response,
                        bool *ret_streams)
{
    const struct api_parameters *given = &call->parameters;
    const uint32_t limit = given->limit > 0 ? (uint32_t)given->limit : LIMIT_DEFAULT;
    struct page *page = rk_heap_alloc(sizeof(*page) + (limit + 1) * sizeof(page->versions[0]));
    const uint32_t found = history_lookahead_log(call, root, query, page->versions, limit + 1);

    if (found == 0 && given->since == NULL && given->start_after == NULL) {
        response->status = 404;
        response->code = ERROR_KEY_NOT_FOUND;
    }
    if (response->status == 404 ||
        (found > limit && !continuation_add(call, &page->versions[limit - 1], response))) {
        rk_heap_free(page);
        return;
    }
    page->list = (struct answer_list){.step = page_step, .free = page_free};
    page->count = found < limit ? found : limit;
    page->next = 0;
    answer_list_begin(&page->list, call, response);
    rk_json_array_begin(&page->list.json);
    answer_list_finish(&page->list, response, ret_streams);
}

void history_log_finish(const struct api_call *call, const struct sm_root *root,
                        struct http_response *response, bool *ret_streams)
{
    struct sm_versions_query query;
    struct rk_buf cursor;

    if (!history_is_enabled(root)) {
        (void)history_answer_disabled(response);
        return;
    }
    if (query_take(call, &cursor, &query, response)) {
        page_render(call, root, &query, response, ret_streams);
    }
    rk_buf_done(&cursor);
}
