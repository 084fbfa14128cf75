/* gateway.h -- between the HTTP loops and the node: a request becomes a command or a query, its
 * outcome an answer.
 *
 * Thread: each loop's own context; nothing is shared between loops but the node and the board.
 */
#ifndef RK_SERVER_GATEWAY_H
#define RK_SERVER_GATEWAY_H

#include "api/access.h"
#include "api/api.h"
#include "http/loops.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"

/* A loop uses one root for a moment per request, and holds one for each large response that it is rendering or
 * streaming. */
enum { GATEWAY_SLOTS_PER_LOOP = 64 };

struct gateway;

/* `board` has GATEWAY_SLOTS_PER_LOOP slots per loop; all are borrowed. */
struct gateway *gateway_new(const struct options *options, struct node *node,
                            struct root_board *board);
void gateway_free(struct gateway *gateway); /* after the loops; NULL is allowed */

/* Opens the client listener and makes the loops, not started yet. Errors: RK_INVALID, RK_IO,
 * RK_BUSY; `error` (HTTP_LISTENER_ERROR_SIZE bytes) then says why. */
RK_MUST_USE enum rk_status gateway_open(struct gateway *gateway, struct http_loops **ret,
                                        char *error);

/* Fails the logins that wait for a key set. Must be called before the loops stop. */
void gateway_stop_logins(struct gateway *gateway);

/* Once a second: the audit log says how many refusals it left out, and takes more. Thread: any. */
void gateway_audit_tick(struct gateway *gateway);
/* After the audit log was rotated. Thread: any. */
void gateway_audit_reopen(struct gateway *gateway);

/* What one thread judges tokens with; for rk_heap_free(). NULL with acl = off. */
struct api_guard *gateway_guard_new(const struct options *options);

#endif
