/* propose.h -- encodes a handler's command as a log frame.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_PROPOSE_H
#define RK_API_PROPOSE_H

#include "api/api.h"
#include "statemachine/command.h"

/* Encodes the command into call->frame and returns API_PROPOSE. `bytes_size` is the total size of its keys
 * and values. The frame is built at its final size and is not parsed or copied again before it is applied. */
enum api_action propose(struct api_call *call, const struct sm_command *command, size_t bytes_size);

/* The same for a command that the handler has authorized, and that the caller's own rights would not allow. */
enum api_action propose_unguarded(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size);

/* Call before propose(). `command` is proposed with the static `warning` if the other is refused: see api_fall_back(). */
void propose_fallback(struct api_call *call, const struct sm_command *command, size_t bytes_size,
                      const char *warning);

/* Whether the caller may run the command at call->root. It does not deny the request; propose() does that. */
bool propose_is_authorized(const struct api_call *call, const struct sm_command *command);

/* Whether call->root has a recorded result for the request's Idempotency-Key. */
bool propose_is_retry(const struct api_call *call);

#endif
