/* gateway_worker.h -- the worker thread, which runs handlers that parse for long, and the queues of patches.
 *
 * A handler that calls api_defers() is run again on the worker, at a new root, so it is also authorized again. The exchange is
 * suspended meanwhile, and its loop does not touch the call.
 *
 * A PATCH first waits in the lane of its key until the patch before it has its response. Otherwise both would edit the same version,
 * and one would have to start again. Each connection has one request, so the limits on connections bound all queues.
 *
 * Thread: the loop that owns the call. */
#ifndef RK_SERVER_GATEWAY_WORKER_H
#define RK_SERVER_GATEWAY_WORKER_H

#include "api/cluster/client_load.h"
#include "server/gateway_internal.h"

enum gateway_job_state {
    JOB_IDLE,
    JOB_QUEUED,   /* completed in this state, it was rejected with request.status */
    JOB_HAS_LANE, /* it has waited for its lane, and needs a newer root */
    JOB_DONE,     /* `response` is set */
};

struct gateway_job {
    struct call *call;
    enum gateway_job_state state;
    TAILQ_ENTRY(gateway_job) in_queue; /* of its lane, or of the worker */
    struct gateway_lane *lane;         /* the lane that it holds, or NULL */
    uint64_t until_ms;                 /* it is rejected if it has not run by then */
    struct client_identity client;
    uint64_t round; /* the worker runs one job of each client in a round */
    uint64_t spent_us;
    struct http_response response;

    /* Of a read. */
    bool is_read;
    struct cached_response *placeholder; /* equal reads wait at this entry; may be NULL */
    struct rk_buf identity;
    uint64_t root_version; /* these three are for its cache entry */
    uint64_t lineage;
    uint64_t data_index;
};

/* Suspends a call with api.is_deferred. Takes over `placeholder`. */
void gateway_job_submit(struct call *call, struct cached_response *placeholder);
/* For each completion of a call that has a job. Returns false if the caller must handle the completion. */
bool gateway_job_complete(struct call *call);
/* Frees the job, and passes its lane on. */
void gateway_job_end(struct call *call);
void gateway_worker_free(struct gateway_worker *worker); /* NULL is allowed */

/* gateway_read.c: the first runs on the worker, and the second sends its result. */
void gateway_read_job_run(struct gateway_job *job);
void gateway_read_job_finish(struct gateway_job *job);

#endif
