/* answer_list.h -- renders JSON lists of any length in slices, so that the work per event-loop iteration
 * is bounded.
 *
 * A handler embeds struct answer_list as the first field of its own struct, and renders one element at a
 * time into `json`.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_ANSWER_LIST_H
#define RK_API_ANSWER_LIST_H

#include "api/api.h"
#include "base/text/json_write.h"

enum { ANSWER_ELEMENT_SIZE_MAX = 48 << 20 }; /* the output limit of one step() */

struct answer_list {
    struct http_stream stream; /* must be first: the stream is cast to the list */
    struct rk_json json;       /* writes into chunk */
    struct rk_buf chunk;
    size_t chunk_sent;
    bool is_done;
    uint32_t steps_max; /* for each slice; 0 selects a default that suits cheap steps */
    /* Renders or skips the next element. At the end of the list, closes whatever is open in `json` and
     * returns false. */
    bool (*step)(struct answer_list *list);
    /* Frees the enclosing struct. */
    void (*free)(struct answer_list *list);
};

/* `list` must be zeroed except for step, free and steps_max. The caller then writes the list's opening to `json`. */
void answer_list_begin(struct answer_list *list, const struct api_call *call,
                       struct http_response *response);
/* Passes ownership of the list to the response. A long list is streamed. */
void answer_list_finish(struct answer_list *list, struct http_response *response,
                        bool *ret_streams);

#endif
