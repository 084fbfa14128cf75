/* appends.h -- entries on their way to one peer: as much at a time as its line takes, from the tail or, where
 * that has gone on, from the disk. Thread: the node thread. */
#ifndef RK_NODE_PEER_APPENDS_H
#define RK_NODE_PEER_APPENDS_H

#include "node/common/context.h"
#include "node/peer/append_queue.h"

struct disk_job;
struct node;
struct node_peers;
struct peer;
struct tail;

enum {
    /* Of appends under way to one peer: another one waits. Each has a connection of its own, so that
     * many large ones share the line, and come late and in no order. */
    NODE_PEER_BYTES_MAX = 2 << 20,
};

/* Zeroed: nothing is on its way. */
struct appends {
    struct append_queue queue; /* not sent yet */
    uint64_t bytes_in_flight;
    bool is_unreachable_due; /* the core is told at the end of the turn; nothing is sent before */
    bool is_reading;         /* the disk thread reads entries for the first of the queue */
    raft_term reading_term;  /* in which it was asked to: read in another, they may be gone */
    raft_index read_commit;  /* commit_index when it was asked to */
    uint64_t read_due_ms;    /* nothing more is read before */
};

/* Another one of the core's, to be sent in its turn. */
void appends_add(struct appends *appends, const struct raft_message *message);

/* Sends what may leave now, or has it read. To be called whenever something of that has changed. `node` is
 * for those who post and read. */
void appends_pump(struct peer *peer, const struct node_context *context, const struct tail *tail,
                  struct node *node);

/* What was read for the peer is there, or (RK_COMPACTED) is not any more: what can be used of it is sent.
 * appends_pump() has the rest. */
void appends_read(struct peer *peer, const struct node_context *context, struct node *node,
                  const struct disk_job *job);

/* An append of so many bytes has come back, or is lost. */
void appends_returned(struct appends *appends, uint64_t bytes);

/* True, once: the core has to hear that the peer cannot be reached, and sends anew what waited here. */
RK_MUST_USE bool appends_give_up(struct appends *appends);

/* Goes on where a pause between two reads is over; when the next one is, UINT64_MAX: none. */
void appends_turn(struct node_peers *peers, const struct node_context *context,
                  const struct tail *tail, struct node *node);
uint64_t appends_deadline_ms(const struct node_peers *peers);

#endif
