/* answer.h -- helpers for building responses: headers, error texts and JSON bodies.
 *
 * Header names use Go's canonical capitalization, because some clients compare them case-sensitively.
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_ANSWER_H
#define RK_API_ANSWER_H

#include "api/api.h"
#include "api/request.h"
#include "base/text/json_write.h"

/* The size limit of a buffered body. It fits one entry with the longest key, fully escaped, and the
 * largest value in base64. Longer listings are streamed. */
enum { ANSWER_BODY_SIZE_MAX = 1 << 20 };

/* Build a complete text response. Both return API_RESPOND, so a handler can `return answer_text(...)`. */
enum api_action answer_text(struct http_response *response, uint32_t status, const char *text);
enum api_action answer_fault(const struct api_call *call, enum request_fault fault,
                             struct http_response *response);

/* Like answer_text(), for an error that clients must tell apart from others with the same status. */
enum api_action answer_error(struct http_response *response, uint32_t status, enum error_code code,
                             const char *text);

/* Starts a text response. The caller appends the text to response->body. */
void answer_text_begin(struct http_response *response, uint32_t status);

/* Makes a stored value the body. */
void answer_raw(struct http_response *response, struct rk_bytes value);

/* Starts a JSON body, indented when the request has `pretty`. */
void answer_json_begin(const struct api_call *call, struct http_response *response,
                       struct rk_json *json);

/* Makes `true` the JSON body, and returns API_RESPOND. */
enum api_action answer_true(const struct api_call *call, struct http_response *response);

/* Adds the field ContinueAfter, which the client passes as ?start-after to get the next page. The key is
 * percent-encoded because JSON cannot hold arbitrary bytes. */
void answer_continuation_render(struct rk_json *json, struct rk_bytes last_key);

/* Adds a field with a duration as Go prints it, such as "1m30s". */
void answer_duration_render(struct rk_json *json, const char *name, uint64_t duration_ms);

/* Adds X-Consul-Index, X-Consul-Knownleader and X-Consul-Lastcontact. All three are needed, because
 * clients stop parsing at the first missing one. */
void answer_read_headers(struct http_response *response, const struct node_view *node,
                         raft_index index);

/* Adds only Knownleader and Lastcontact, for a response without an index. */
void answer_standing_headers(struct http_response *response, const struct node_view *node);

/* Adds Age: the seconds since the node's data was last known to be current. */
void answer_age_header(struct http_response *response, const struct node_view *node);

/* Copies the status and the headers of an earlier response, and brings those about the leader up to date. */
void answer_copy_head(struct http_response *response, const struct http_response *from,
                      const struct node_view *node);

/* Appends `text` in double quotes, with Go's escapes for what is not printable ASCII. */
void answer_append_quoted(struct rk_buf *buf, const char *text);

/* Appends a number with thousands separators: 120,310. */
void answer_append_grouped(struct rk_buf *buf, uint64_t value);

/* Compares the name exactly. */
bool answer_has_header(const struct http_response *response, const char *name);

/* Finalizes a response; call it exactly once. Adds the common headers, and marks a rejected write as not-done
 * unless it already has an outcome. HEAD and status 304 keep their body, of which the server sends only the length. */
void answer_seal(enum http_method method, struct http_response *response);

#endif
