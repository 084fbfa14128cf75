/* restore.h -- a backup in the place of the whole state (PUT /v1/snapshot), as the other parts see it.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_RESTORE_H
#define RK_NODE_SNAPSHOT_RESTORE_H

#include "node/propose/restore_gate.h"
#include "node/snapshot/restore_drive.h"

struct node;

struct node_restore {
    struct restore_gate gate;
    struct restore_drive drive;
};

/* Takes a client's backup over; the request comes back when it is in force, or why it is not. */
void node_restore_begin(struct node *node, struct client_request *request);
/* The worker has looked it through, or read its next records. */
void node_restore_checked(struct node *node, const struct snap_job *job);
void node_restore_read(struct node *node, const struct snap_job *job);
void node_restore_part_done(struct node *node, struct client_request *part, enum rk_status status);
/* After each applied command: a state that was put together takes the place of the one in force. */
void node_restore_applied(struct node *node);
bool node_restore_holds_log(const struct node *node); /* nothing else may be proposed */

void node_restore_turn(struct node *node);
uint64_t node_restore_deadline_ms(const struct node *node);
bool node_restore_is_idle(const struct node *node); /* this node drives none */
void node_restore_stop(struct node *node);
void node_restore_free(struct node *node); /* after the worker has ended */

#endif
