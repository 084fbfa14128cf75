/* answer_list.h -- JSON of any length, rendered a slice at a time: no turn of a loop depends on how much is
 * listed.
 *
 * Who has something to list embeds a struct answer_list as its first member, and renders one element at a
 * time into its `json`.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_ANSWER_LIST_H
#define RK_API_ANSWER_LIST_H

#include "api/api.h"
#include "base/text/json_write.h"

enum { ANSWER_ELEMENT_SIZE_MAX = 48 << 20 }; /* what one step may render */

struct answer_list {
    struct http_stream stream; /* first: the stream is the list */
    struct rk_json json;       /* writes into chunk */
    struct rk_buf chunk;
    size_t chunk_sent;
    bool is_done;
    /* Renders the next element, or looks at one that is not wanted. False: there was none, and what had
     * been begun in `json` is ended. */
    bool (*step)(struct answer_list *list);
    /* Frees what it is embedded in. */
    void (*free)(struct answer_list *list);
};

/* `list` is zeroed but for step and free; its `json` is then ready for what stands before the elements. */
void answer_list_begin(struct answer_list *list, const struct api_call *call,
                       struct http_response *response);
/* The list is the response's from here on, which streams it if it is long. */
void answer_list_finish(struct answer_list *list, struct http_response *response,
                        bool *ret_streams);

#endif
