/* env.h -- the dependencies that the modules in this folder share. All of them are borrowed.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_ENV_H
#define RK_NODE_SNAPSHOT_ENV_H

#include "base/assert.h"
#include "node/common/context.h"
#include "node/consensus/consensus.h"
#include "node/log/log.h"
#include "node/peer/transport.h"
#include "node/snapshot/list.h"
#include "snapshots/thread.h"

struct snapshot_env {
    struct node_context *context;
    struct consensus *consensus;
    struct transport *transport;
    struct node_log *log;
    struct snap_thread *thread;
    struct snapshot_list *list;
};

/* Steps the Raft core with an event that it cannot reject. */
static inline void snapshot_notify(const struct snapshot_env *env, struct raft_event event)
{
    const enum rk_status status = consensus_step(env->consensus, &event);

    RK_ASSERT(status == RK_OK);
}

#endif
