/* extra.h -- helpers for writing user events, coordinates and prepared queries (the "extra" tables).
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_EXTRA_H
#define RK_API_EXTRA_H

#include "api/api.h"
#include "api/record_json.h"
#include "registry/extra.h"
#include "statemachine/command.h"

/* Writes a random UUID into `text` and returns it without the NUL. */
struct rk_bytes extra_id_generate(char text[RK_UUID_TEXT_SIZE]);

/* Returns false, with an error response, unless the body is a JSON object of at most 32 KiB. */
bool extra_body_take(const struct api_call *call, struct http_response *response,
                     struct rk_json_value *ret);

/* Proposes a struct sm_command_extra. `name` and `record` must be valid. Returns API_PROPOSE. */
enum api_action extra_propose(struct api_call *call, enum sm_command_type type,
                              struct rk_bytes name, struct rk_bytes record);

/* X-Consul-Index of SM_TOPIC_COORDINATES or SM_TOPIC_QUERIES. */
raft_index extra_index(const struct sm_root *root, enum sm_topic_kind table);

/* For the files in scripts/unlinted. */
#define extra_bytes rk_bytes_of

#endif
