/* attribution.h -- the author and the message that the key history and the journal record with a write.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_ATTRIBUTION_H
#define RK_API_ATTRIBUTION_H

#include "api/api.h"
#include "base/text/json_write.h"
#include "statemachine/command.h"

/* Decodes the X-Raftkv-Message header into call->message, if the route takes one. Returns false, with a 400 in the
 * response, if the message is malformed or too long. */
bool attribution_message_take(struct api_call *call, struct http_response *response);

/* Whether the command must be wrapped with its author. Warns if the request has a message that will not be recorded. */
bool attribution_is_needed(struct api_call *call, const struct sm_command *command);
/* For a request that the node turns into commands itself: encodes the author into call->author. */
void attribution_keep(struct api_call *call);

/* Returns the author of the request, which points into the call and into `address`. If the strings exceed `room`
 * bytes, the token's description and then the address are omitted. The message must fit. */
struct sm_author attribution_author(const struct api_call *call, size_t room,
                                    char address[RK_IP_TEXT_SIZE]);

/* The name that clients see for the enum sm_cause of a recorded write. */
const char *attribution_cause_text(uint8_t cause);
/* Adds the members Author and Message to an open object. */
void attribution_render(struct rk_json *json, const struct sm_author *author);
/* Adds the member Time, which is null if `wall_ms` is 0. */
void attribution_time_render(struct rk_json *json, uint64_t wall_ms);

#endif
