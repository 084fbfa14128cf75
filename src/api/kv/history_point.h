/* history_point.h -- points in the key history, as requests name them: a log index or an RFC 3339 time.
 *
 * A function that returns false has put the error into the response.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_KV_HISTORY_POINT_H
#define RK_API_KV_HISTORY_POINT_H

#include "api/api.h"
#include "statemachine/versions/versions.h"

/* `root` may be NULL. */
bool history_is_enabled(const struct sm_root *root);
/* Responds with 409 and the command that enables the history. Returns API_RESPOND. */
enum api_action history_answer_disabled(struct http_response *response);

/* Parses a parameter that the request has. Sets either the index or the time of *ret, and the other to 0. */
bool history_point_parse(const struct api_call *call, enum api_parameter parameter,
                         struct sm_versions_point *ret, struct http_response *response);

/* Converts the parameter to an index, never 0, at which the request's scope can be read completely. For
 * ?to, and with ?skip-erased, a prefix may lack the keys whose history was erased. */
bool history_point_resolve(const struct api_call *call, const struct sm_root *root,
                           enum api_parameter parameter, raft_index *ret,
                           struct http_response *response);

#endif
