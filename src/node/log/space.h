/* space.h -- whether the disk is nearly full: then no writes are taken. A part of internal.h, for this folder
 * alone. Thread: the node thread. */
#ifndef RK_NODE_LOG_SPACE_H
#define RK_NODE_LOG_SPACE_H

#include "node/log/disk_work.h"

struct node;

struct node_space {
    bool is_nearly_full;
    bool is_asked;
    uint64_t due_ms; /* of the next look */
};

bool node_space_is_low(const struct node *node);
void node_space_turn(struct node *node); /* asks the disk thread, now and then */
void node_space_told(struct node *node, const struct disk_job *job);
uint64_t node_space_deadline_ms(const struct node *node);

#endif
