/* messages.h -- sends the Raft core's messages, except those of InstallSnapshot. Votes and heartbeats
 * use the control connections, so that they never queue behind entries.
 *
 * If no append brings a follower the new commit index, a commit notice does. That is a copy of the newest
 * heartbeat, which does not count against the heartbeats in flight, so that no read waits for it.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_MESSAGES_H
#define RK_NODE_PEER_MESSAGES_H

#include "node/log/disk_job.h"
#include "node/peer/peers.h"
#include "node/peer/transport.h"

/* Sends a request to its peer, or a response on the exchange of its request. */
void messages_send(struct transport *transport, const struct raft_message *message);

/* Records that a heartbeat has completed or failed. */
void heartbeats_ended(struct heartbeats *heartbeats, const struct outgoing *sent);

/* Sends the heartbeat and the entries that were waiting for a response from this peer. */
void messages_resume(struct transport *transport, struct peer *peer);

/* Takes the result of a DISK_READ for the peer whose ID is the job's cookie. */
void messages_entries_read(struct transport *transport, const struct disk_job *job);

/* Sends the commit notices and delayed messages that have become due. */
void messages_turn(struct transport *transport);
uint64_t messages_deadline_ms(const struct transport *transport);

#endif
