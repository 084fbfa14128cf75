/* acl_bootstrap.h -- the leader's handling of SM_COMMAND_ACL_BOOTSTRAP.
 *
 * The request needs no ACL token, so a rejection must not cost a log entry. After the first bootstrap,
 * another is accepted only while the file `acl-bootstrap-reset` in the leader's data directory holds the
 * index of the previous one. The index then changes, so the file works once.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_ACL_BOOTSTRAP_H
#define RK_NODE_REQUEST_ACL_BOOTSTRAP_H

#include "node/propose/pending.h"
#include "node/request/confirmed_writes.h"

struct acl_bootstrap {
    struct confirmed_writes queue;
    uint64_t next_warning_ms[2]; /* rate limits for warnings: wrong reset file, unreadable one */
};

/* Takes over the frame. Errors: RK_INVALID (it is wrapped in SM_COMMAND_GUARDED), and those of
 * confirmed_writes_add(). */
RK_MUST_USE enum rk_status acl_bootstrap_add(struct acl_bootstrap *bootstrap, struct rk_buf *frame,
                                             struct origin origin);

/* Rejects or proposes the requests whose heartbeat round has completed. */
void acl_bootstrap_turn(struct acl_bootstrap *bootstrap);

#endif
