/* extra.h -- what the writes of user events, coordinates and prepared queries share.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_EXTRA_H
#define RK_API_EXTRA_H

#include "api/api.h"
#include "api/record_json.h"
#include "registry/extra.h"
#include "statemachine/command.h"

/* Writes a random UUID into `text`, and lends it without its NUL. */
struct rk_bytes extra_id_draw(char text[RK_UUID_TEXT_SIZE]);

/* The bytes of a parameter; NULL has none. */
struct rk_bytes extra_bytes(const char *text);

/* False: the body is no JSON object of at most 32 KiB, and the response says so. */
bool extra_body_take(const struct api_call *call, struct http_response *response,
                     struct rk_json_value *ret);

/* Proposes a struct sm_command_extra; name and record are legal. Returns API_PROPOSE. */
enum api_action extra_propose(struct api_call *call, enum sm_command_type type,
                              struct rk_bytes name, struct rk_bytes record);

/* X-Consul-Index of SM_TOPIC_COORDINATES or SM_TOPIC_QUERIES. */
raft_index extra_index(const struct sm_root *root, enum sm_topic_kind table);

#endif
