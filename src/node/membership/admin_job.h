/* admin_job.h -- what an administrator asks of the leader, until who asked has heard the outcome: a client of
 * this node, or another node, which passes its client's request on whole and is sent the answer whole.
 * Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_JOB_H
#define RK_NODE_MEMBERSHIP_ADMIN_JOB_H

#include "api/api.h"
#include "base/net/http.h"
#include "network/wire.h"
#include "raft/types.h"

struct client_request;
struct http_exchange;
struct node;

struct admin_job {
    struct client_request *request; /* NULL: another node's, below */
    struct http_exchange *exchange;
    raft_node_id from;
    struct http_request http;
    struct rk_buf target;  /* with its NUL */
    struct api_call *call; /* call->admin says what is asked for */
    struct admin_outcome outcome;

    /* While it waits: */
    raft_index index; /* of the configuration that was proposed */
    raft_term term;   /* in which it was */
    raft_node_id heir;
    uint64_t deadline_ms;
};

/* On the heap; each ends with one of the two below. */
struct admin_job *admin_job_of_client(struct client_request *request);
/* NULL: it needs no leader, or is no request of an administrator, and was answered. */
struct admin_job *admin_job_of_node(struct http_exchange *exchange, const struct wire_admin *admin,
                                    struct node *node);

/* Who asked hears job->outcome with this status; the job is freed. */
void admin_job_finish(struct admin_job *job, enum rk_status status, struct node *node);
/* Nothing was done, and that is why. */
void admin_job_refuse(struct admin_job *job, enum admin_refusal refusal, struct node *node);

/* Tells another node, which asked this one, that it does not lead: nothing was done. */
void admin_job_give_back(struct http_exchange *exchange, raft_node_id from, struct node *node);

#endif
