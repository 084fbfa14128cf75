/* gateway.h -- connects the HTTP loops to the node. It turns requests into commands or queries, and their
 * results into responses.
 *
 * Thread: each loop has its own context. The loops share the node and the root board. */
#ifndef RK_SERVER_GATEWAY_H
#define RK_SERVER_GATEWAY_H

#include "api/access.h"
#include "api/api.h"
#include "http/loops.h"
#include "node/common/root.h"
#include "node/node.h"
#include "options/options.h"

/* A loop needs one root slot briefly for each request, and one for each large response that it is
 * rendering or streaming. */
enum { GATEWAY_SLOTS_PER_LOOP = 64 };

struct gateway;

/* `board` has GATEWAY_SLOTS_PER_LOOP slots per loop; all are borrowed. */
struct gateway *gateway_new(const struct options *options, struct node *node,
                            struct root_board *board);
void gateway_free(struct gateway *gateway); /* free the loops first; NULL is allowed */

/* Opens the client listener and creates the loops without starting them. Errors: RK_INVALID, RK_IO,
 * RK_BUSY, described in `error` (HTTP_LISTENER_ERROR_SIZE bytes). */
RK_MUST_USE enum rk_status gateway_open(struct gateway *gateway, struct http_loops **ret,
                                        char *error);

/* Moves long parsing from the loops to a thread, which starts when it is first needed and uses the board's `slot`. Call it before
 * gateway_open(). The node simulator has no threads, and does without. */
void gateway_add_worker(struct gateway *gateway, uint32_t slot);
/* Rejects the requests that wait for that thread, and ends it. Must be called before the loops stop. */
void gateway_stop_worker(struct gateway *gateway);

/* Fails the logins that wait for a key set. Must be called before the loops stop. */
void gateway_stop_logins(struct gateway *gateway);

/* Call before gateway_open(), and once a second. Limits the connections to those that fit in the memory that the state leaves. Thread: the main one. */
void gateway_limit_connections(struct gateway *gateway);

/* Call once a second. Logs how many rejections the audit rate limit dropped, and resets it. Thread: the main one. */
void gateway_audit_tick(struct gateway *gateway);
/* Reopens the audit log after a rotation. Thread: any. */
void gateway_audit_reopen(struct gateway *gateway);

/* For the thread that stores backups. The result is valid as long as the gateway. */
struct restore_undo *gateway_restore_undo(struct gateway *gateway);

/* The Unix time at which the last complete backup was passed to a connection, or 0. Thread: any. */
uint64_t gateway_backup_sent_ms(const struct gateway *gateway);

/* Creates one thread's ACL authorization state, or NULL with acl = off. Free it with rk_heap_free(). */
struct api_guard *gateway_guard_new(const struct options *options);

#endif
