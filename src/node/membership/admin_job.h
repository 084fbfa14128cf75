/* admin_job.h -- an administrative request on the leader, and the delivery of its outcome. The request
 * comes from a client of this node or from a follower, which forwards the whole HTTP request and gets the
 * whole response back. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_JOB_H
#define RK_NODE_MEMBERSHIP_ADMIN_JOB_H

#include "node/common/client_request.h"
#include "node/peer/transport.h"
#include "node/status/status.h"

struct admin_job {
    struct node_status *status; /* borrowed; the response is rendered from its view */
    struct api_call *call;      /* call->admin is the parsed request */
    struct rk_bytes author;     /* encoded, or empty; borrowed from the request */
    struct admin_outcome outcome;
    struct client_request *request; /* NULL: the request was forwarded */

    /* A forwarded request. The job also owns `call`. */
    struct http_exchange *exchange;
    raft_node_id from;
    struct http_request http;
    struct rk_buf target; /* NUL-terminated */
};

/* These allocate a job, which admin_job_finish() or admin_job_refuse() frees. The second returns NULL if it
 * has already responded, because the request is invalid, needs no leader or is not administrative. */
struct admin_job *admin_job_of_client(struct client_request *request, struct node_status *status);
struct admin_job *admin_job_of_peer(struct http_exchange *exchange, const struct wire_admin *admin,
                                    struct node_status *status);

/* Delivers job->outcome with this status. */
void admin_job_finish(struct admin_job *job, enum rk_status status);
/* Reports why nothing was changed. */
void admin_job_refuse(struct admin_job *job, enum admin_refusal refusal);

/* Responds to a forwarded request with RK_NOT_LEADER, after which the sender may safely retry. */
void admin_respond_not_leader(struct transport *transport, struct http_exchange *exchange,
                              raft_node_id from);

#endif
