/* api_du.c -- GET /v1/du/PREFIX: the largest subfolders of a folder, counting only the keys that the caller may read.
 *
 * The scan takes a few steps for each subfolder and for each of the token's rules, however many keys they cover, and one
 * step for each key that is directly in the folder. */
#include <stdlib.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/request.h"
#include "api/router.h"
#include "base/heap.h"

enum {
    DEFAULT_LIMIT = 100,
    WALKED_KEYS_MAX = 16, /* a smaller folder is summed faster key by key than by two searches */
    SLICE_STEPS = 1024,
    STEP_KEYS = 8,
};

struct folder {
    struct rk_bytes name; /* borrowed from the root */
    uint64_t size;
    uint64_t keys;
};

struct du {
    struct answer_list list; /* must be first */
    const struct omap_node *kv;
    struct acl_rights rights;
    bool is_restricted;
    struct omap_place at; /* the next key */
    /* The keys from `at` up to this one are readable. NULL stands for the end of the map. */
    const struct omap_item *readable_end;
    struct folder total; /* its name points to `room` */
    struct folder own;   /* the keys that are in no subfolder */
    struct folder current;
    uint64_t folders_count;
    /* The candidates, with room for twice the limit. Those that were dropped are at most `dropped_size` large. */
    struct folder *largest;
    uint64_t dropped_size;
    uint32_t largest_count;
    uint32_t limit;
    uint32_t rendered_count;
    bool is_scanned;
    uint8_t room[RK_KEY_SIZE_MAX + 1];
};

/* -- the largest subfolders -- */

static int larger_first(const void *left, const void *right)
{
    const struct folder *a = left;
    const struct folder *b = right;

    return a->size != b->size ? (a->size < b->size ? 1 : -1) : rk_bytes_compare(a->name, b->name);
}

static void largest_trim(struct du *du)
{
    qsort(du->largest, du->largest_count, sizeof(*du->largest), larger_first);
    if (du->largest_count > du->limit) {
        du->largest_count = du->limit;
        du->dropped_size = du->largest[du->limit].size;
    }
}

/* Folders end in the order of their names, so one that is as large as a dropped one would be dropped too. */
static void current_end(struct du *du)
{
    du->folders_count += du->current.keys > 0;
    if (du->current.size > du->dropped_size) {
        du->largest[du->largest_count++] = du->current;
    }
    if (du->largest_count == 2 * du->limit) {
        largest_trim(du);
    }
    du->current = (struct folder){.keys = 0};
}

/* -- the scan -- */

static void count(struct du *du, struct folder *folder, uint64_t size, uint64_t keys)
{
    folder->size += size;
    folder->keys += keys;
    du->total.size += size;
    du->total.keys += keys;
}

/* Finds the end of the keys that are as visible as `key`, and skips them if they are hidden. */
static void range_enter(struct du *du, struct rk_bytes key)
{
    const struct omap_place end = omap_first_after(du->kv, acl_key_range_end(&du->rights, key));

    du->readable_end = end.item;
    if (!acl_allows(&du->rights, ACL_KEY, key, ACL_READ)) {
        du->at = end;
    }
}

/* Counts the keys from `key` to the end of its subfolder, or to the first one that may be hidden. */
static void rest_count(struct du *du, struct rk_bytes key)
{
    struct omap_cut end = {.key = du->current.name, .side = OMAP_AFTER_PREFIX};

    if (du->readable_end != NULL && rk_bytes_has_prefix(omap_item_key(du->readable_end), end.key)) {
        end = (struct omap_cut){.key = omap_item_key(du->readable_end), .side = OMAP_BEFORE};
    }
    const struct omap_total rest =
        omap_range_total(du->kv, (struct omap_cut){.key = key, .side = OMAP_BEFORE}, end);
    count(du, &du->current, rest.size, rest.count);
    du->at = omap_first_after(du->kv, end);
}

/* Returns false if it has needed a search, which takes much longer than moving to the next key. */
static bool key_count(struct du *du, const struct omap_entry *entry)
{
    const struct rk_bytes key = entry->key;
    const uint32_t start = du->total.name.size;
    const uint8_t *slash = memchr(key.data + start, '/', key.size - start);

    if (du->is_restricted && du->at.item == du->readable_end) {
        range_enter(du, key);
        return false;
    }
    if (slash != NULL && (du->current.keys == 0 || !rk_bytes_has_prefix(key, du->current.name))) {
        current_end(du);
        du->current.name = (struct rk_bytes){key.data, (uint32_t)(slash + 1 - key.data)};
    }
    if (slash != NULL && du->current.keys >= WALKED_KEYS_MAX) {
        rest_count(du, key);
        return false;
    }
    count(du, slash != NULL ? &du->current : &du->own, omap_size_of(key.size, entry->value.size),
          1);
    du->at = omap_next(du->kv, du->at);
    return true;
}

/* Returns false at the end of the folder. */
static bool scan_step(struct du *du)
{
    struct omap_entry entry;

    for (uint32_t i = 0; i < STEP_KEYS; i++) {
        if (du->at.item == NULL ||
            !rk_bytes_has_prefix(omap_item_key(du->at.item), du->total.name)) {
            return false;
        }
        omap_item_read(du->at.item, &entry);
        if (!key_count(du, &entry)) {
            break;
        }
    }
    return true;
}

/* -- the response -- */

static void folder_render(struct rk_json *json, const struct folder *folder)
{
    rk_json_member_bytes(json, "Prefix", "PrefixBytes", folder->name);
    rk_json_member_u64(json, "Size", folder->size);
    rk_json_member_u64(json, "Keys", folder->keys);
}

static bool step(struct answer_list *list)
{
    struct du *du = (struct du *)list;
    struct rk_json *json = &list->json;

    if (!du->is_scanned && scan_step(du)) {
        return true;
    }
    if (!du->is_scanned) {
        du->is_scanned = true;
        current_end(du);
        largest_trim(du);
        folder_render(json, &du->total);
        rk_json_member_u64(json, "DirectSize", du->own.size);
        rk_json_member_u64(json, "DirectKeys", du->own.keys);
        rk_json_member_u64(json, "FoldersCount", du->folders_count);
        rk_json_member_array_begin(json, "Folders");
    }
    if (du->rendered_count == du->largest_count) {
        rk_json_array_end(json);
        rk_json_object_end(json);
        return false;
    }
    rk_json_object_begin(json);
    folder_render(json, &du->largest[du->rendered_count++]);
    rk_json_object_end(json);
    return true;
}

static void du_free(struct answer_list *list)
{
    rk_heap_free(((struct du *)list)->largest);
    rk_heap_free(list);
}

static void du_finish(struct api_call *call, const struct sm_root *root,
                      const struct node_view *node, struct http_response *response,
                      bool *ret_streams)
{
    const struct rk_bytes given = request_key(call);
    struct du *du = rk_heap_zalloc(1, sizeof(*du));
    const bool lacks_slash = given.size > 0 && given.data[given.size - 1] != '/';

    du->list = (struct answer_list){.step = step, .free = du_free, .steps_max = SLICE_STEPS};
    rk_bytes_copy(du->room, given);
    du->room[given.size] = '/';
    du->total.name = (struct rk_bytes){.data = du->room, .size = given.size + lacks_slash};
    du->limit = call->parameters.folders_limit > 0 ? (uint32_t)call->parameters.folders_limit
                                                   : DEFAULT_LIMIT;
    du->largest = rk_heap_zalloc(2 * (size_t)du->limit, sizeof(*du->largest));
    du->kv = root->kv;
    du->at = omap_first_after(du->kv, (struct omap_cut){du->total.name, OMAP_BEFORE});
    du->is_restricted = call->access != NULL;
    if (du->is_restricted) {
        du->rights = call->access->token.rights;
        du->readable_end = du->at.item;
    }
    answer_standing_headers(response, node);
    answer_list_begin(&du->list, call, response);
    rk_json_object_begin(&du->list.json);
    rk_json_member_bool(&du->list.json, "Filtered",
                        du->is_restricted &&
                            !acl_allows_all(&du->rights, ACL_KEY, du->total.name, ACL_READ));
    answer_list_finish(&du->list, response, ret_streams);
}

const struct api_route du_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/du/",
     .rest = "prefix",
     .rest_is_key = true,
     .needs = NEEDS_ANY_TOKEN,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(folders_limit),
     .finish_read = du_finish},
    {.path = NULL},
};
