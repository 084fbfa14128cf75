/* queue_rows.h -- the rows of the table of lock queues, and the changes that command_lock.c makes to them.
 *
 * Integers are big-endian in keys and little-endian in values. `create_index` and `modify_index` are as in other tables.
 *
 *   key                     value                                       flags
 *   'g' key                 one byte once a body was stored             the ticket of the grant, or 0
 *   'm' session, group      nothing                                     the index of the mark
 *   'o' owner               nothing                                     the end of the owner's lease
 *   'p' session, queue      u64 ticket, u64 owner, key                  the flags for a new key
 *   'q' key                 u64 delay_end_ms, u64 busy_since_ms,        due_ms
 *                           u8 is_wanted, u8 gaps_count
 *   'w' queue, position     session
 *
 * A queue is identified by the create_index of its row 'q', and a place's position is the create_index of its row 'p'.
 * The keys of a session share QUEUE_GROUPS_COUNT marks, which bounds their memory. */
#ifndef RK_STATEMACHINE_QUEUE_ROWS_H
#define RK_STATEMACHINE_QUEUE_ROWS_H

#include "statemachine/queue.h"
#include "statemachine/sm.h"

enum queue_row {
    QUEUE_ROW_GRANT = 'g',
    QUEUE_ROW_MARK = 'm',
    QUEUE_ROW_OWNER = 'o',
    QUEUE_ROW_PLACE = 'p',
    QUEUE_ROW_QUEUE = 'q',
    QUEUE_ROW_WAITER = 'w',
};
enum { QUEUE_PLACE_FIXED_SIZE = 16, QUEUE_VALUE_SIZE = 18, QUEUE_GROUPS_COUNT = 16 };

struct queue_key {
    uint32_t size;
    uint8_t bytes[1 + RK_KEY_SIZE_MAX];
};

/* A queue exists from its first place until it is empty and its lock is available. */
struct queue {
    struct rk_bytes key;
    raft_index id;
    uint64_t due_ms;        /* when to try a hand-over; 0 while the lock is known to be held */
    uint64_t delay_end_ms;  /* of the last holder */
    uint64_t busy_since_ms; /* when the lock was first freed since the last gap, or 0 */
    bool is_wanted;         /* an acquire without a queue was refused since the last gap */
    uint8_t gaps_count;     /* since the last hand-over */
};

/* Build a row's key in *key, and return all of it. */
struct rk_bytes queue_key_begin(struct queue_key *key, enum queue_row row, struct rk_bytes first);
struct rk_bytes queue_key_of_number(struct queue_key *key, enum queue_row row, uint64_t number);
struct rk_bytes queue_key_add(struct queue_key *key, uint64_t number);

static inline struct rk_bytes queue_session_bytes(const struct rk_uuid *session)
{
    return (struct rk_bytes){.data = session->bytes, .size = RK_UUID_SIZE};
}

/* Finds the first row after the cut. Returns false unless its key begins with `prefix`. */
bool queue_row_next(const struct omap_node *rows, struct omap_cut cut, struct rk_bytes prefix,
                    struct omap_entry *ret);
bool queue_row_is_legal(const struct omap_entry *row);

/* Decodes a row 'q'. */
struct queue queue_read(const struct omap_entry *row);
/* These are as in queue.h, for the table's root. */
bool queue_get(const struct omap_node *rows, struct rk_bytes key, struct queue *ret);
bool queue_find(const struct omap_node *rows, const struct queue *queue,
                const struct rk_uuid *session, struct sm_waiter *ret);
bool queue_next(const struct omap_node *rows, const struct queue *queue, raft_index after,
                struct sm_waiter *ret);
uint64_t queue_grant(const struct omap_node *rows, struct rk_bytes key);
/* Returns the flags of a row, or 0 if it is missing. */
uint64_t queue_row_flags(const struct omap_node *rows, struct rk_bytes key);

/* Applies an acquire that has the fence of its lock in op->index. It only stores the body of a queued acquire, whose grant stays. */
void sm_queue_store_body(struct sm *sm, const struct sm_kv_op *op, struct sm_result *ret);
/* The client believes that its session has given up the lock, so requests that are still on their way must not take it. */
void sm_queue_release_failed(struct sm *sm, const struct sm_kv_op *op);

#endif
