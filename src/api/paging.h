/* paging.h -- the parameters and headers that lead from one page of a listing to the next.
 *
 * A position is the value of ?start-after. X-Raftkv-Continue-After has it percent-encoded, for clients that build URLs by
 * concatenation. A cursor has `~` in place of `%`, so it means the same whether or not a library encodes it again.
 *
 * Thread: the one that has the request. */
#ifndef RK_API_PAGING_H
#define RK_API_PAGING_H

#include "api/api.h"

/* Leaves the request's position in call->parameters.start_after. Returns false after building an error response. */
bool paging_take(struct api_call *call, struct http_response *response);

/* Adds X-Raftkv-Continue-After, X-Raftkv-Cursor and Link, and frees `position`, which is percent-encoded. `at` is the index
 * that ?at= stands for, or 0. Returns false, with status 400, if the position and the request target together are too long. */
bool paging_add_headers(const struct api_call *call, raft_index at, struct rk_buf *position,
                        struct http_response *response);

#endif
