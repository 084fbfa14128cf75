/* appends.h -- sends AppendEntries requests to one peer, with flow control. The entries come from the log
 * cache (tail.h) or, if they have been evicted, from the disk. Thread: the node thread. */
#ifndef RK_NODE_PEER_APPENDS_H
#define RK_NODE_PEER_APPENDS_H

#include "node/peer/append_queue.h"

struct disk_job;
struct transport;
struct node_peers;
struct peer;

enum {
    /* Limit on the bytes in flight to one peer. Each request has its own connection, so many large
     * requests would share the bandwidth and arrive late and out of order. */
    NODE_PEER_BYTES_MAX = 2 << 20,
    /* A new TLS connection delays its append, and all later ones, by two round trips. Small appends to
     * a distant peer are therefore spread evenly over a few connections, which then stay open. */
    APPENDS_PER_ROUND_TRIP = 6,
    APPENDS_DISTANT_MAX = 8,
};

/* Idle when zeroed. */
struct appends {
    struct append_queue queue; /* not sent yet */
    uint64_t bytes_in_flight;
    uint32_t requests_in_flight;
    uint64_t send_due_ms;    /* until then, nothing joins the requests in flight; 0: no pause */
    bool is_unreachable_due; /* sending stops until appends_give_up() is called */
    bool is_reading;         /* the disk thread is reading entries for the first request */
    raft_term reading_term;  /* term when the read began; a later leader may replace the entries */
    raft_index read_commit;  /* commit index when the read began */
    uint64_t read_due_ms;    /* earliest time of the next read; 0: no pause */
};

/* Queues a request from the core. */
void appends_add(struct appends *appends, const struct raft_message *message);

/* Sends the queued requests that may leave now, or starts a disk read for them. Call it whenever the
 * queue or a condition for sending has changed. */
void appends_pump(struct transport *transport, struct peer *peer);

/* Takes the result of a DISK_READ (RK_OK or RK_COMPACTED) and sends the entries if they are still wanted.
 * Call appends_pump() afterwards. */
void appends_read(struct transport *transport, struct peer *peer, const struct disk_job *job);

/* Records that a request is still being transmitted. The link is full, so further requests wait. They
 * would only crowd out the heartbeats, and after a failure they would repeat what is on its way. */
void appends_note_progress(struct appends *appends, uint64_t now_ms);

/* Records that a request of this size has completed or failed. */
void appends_returned(struct appends *appends, uint64_t bytes);

/* Returns true, once, if the core must be told that the peer is unreachable. The queue is then emptied,
 * because the core will resend its contents. */
RK_MUST_USE bool appends_give_up(struct appends *appends);

/* Resumes the peers whose pause between two disk reads or two requests has ended. */
void appends_turn(struct transport *transport);
uint64_t appends_deadline_ms(const struct node_peers *peers); /* UINT64_MAX: no pause */

#endif
