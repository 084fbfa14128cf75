/* api_kv.h -- /v1/kv/{key}: put, get, patch, delete and prefix listings.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_API_KV_H
#define RK_API_KV_API_KV_H

#include <stdbool.h>

#include "api/api.h"
#include "base/text/json_write.h"

/* The status and the continuation header of a listing precede its body. With ?at=, finding them may mean skipping any
 * number of keys that did not exist yet, so the search is done in slices. This is its state between them. */
struct kv_survey {
    raft_index at;
    bool has_page; /* the search for the page has ended */
    bool has_keys;
    bool has_more; /* keys follow the page */
    bool is_done;
    uint64_t count; /* elements of the page so far */
    uint32_t skipped_size;
    uint32_t last_size;
    uint8_t skipped[RK_KEY_SIZE_MAX]; /* the search resumes at this key */
    uint8_t last[RK_KEY_SIZE_MAX];    /* the page's last element so far */
};

/* kv_list_finish() renders a GET with `keys` or `recurse`. It returns false, leaving the response
 * untouched, if no key has the prefix, except where the empty prefix yields an empty list. A listing over
 * KV_LIST_SLICE_SIZE is streamed from `root`. If `limit` truncates it, X-Raftkv-Continue-After has the
 * next `start-after`. A nonzero `at`, from history_point_resolve(), lists the keys as of that index and
 * may set call->is_paused. */
enum { KV_LIST_SLICE_SIZE = 64 * 1024 };
bool kv_list_finish(struct api_call *call, const struct sm_root *root, raft_index at,
                    struct http_response *response, bool *ret_streams);

/* Renders `Key`, and also `KeyBytes` if a JSON string cannot represent the key exactly. */
void kv_key_render(struct rk_json *json, struct rk_bytes key);
/* Renders one entry in Consul's format. */
void kv_entry_render(struct rk_json *json, const struct sm_kv_entry *entry);

#endif
