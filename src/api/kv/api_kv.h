/* api_kv.h -- /v1/kv/{key}: put, get, delete, and the listings below a prefix.
 *
 * Thread: the HTTP loop that has the request.
 */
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

/* The listing of a GET with `keys` or `recurse` (api_kv_list.c). True: entries, or an empty list at the root;
 * false: nothing below the prefix, the response is untouched. A listing that does not fit
 * KV_LIST_SLICE_SIZE goes on as a stream over `root`. With `limit` it ends after so many elements, and
 * if more follow, X-Raftkv-Continue-After says which `start-after` goes on there. If `at` is not 0, the keys are
 * listed as they were after that index, which history_point_resolve() has returned; that may set call->is_paused. */
enum { KV_LIST_SLICE_SIZE = 64 * 1024 };
bool kv_list_finish(struct api_call *call, const struct sm_root *root, raft_index at,
                    struct http_response *response, bool *ret_streams);
/* Sets X-Raftkv-Continue-After, and takes over `value`. Returns false, with a 400 in the response, if the header and
 * the request target together are too long. */
bool kv_list_continuation_add(const struct api_call *call, struct rk_buf *value,
                              struct http_response *response);

/* The members that say which key it is: `Key`, and where that would not name it, `KeyBytes` too. */
void kv_key_render(struct rk_json *json, struct rk_bytes key);
/* One element of an answer, as the contract spells it. */
void kv_entry_render(struct rk_json *json, const struct sm_kv_entry *entry);

#endif
