/* admin_job.c -- see admin_job.h. */
#include "node/membership/admin_job.h"

#include <string.h>

#include "base/heap.h"
#include "node/common/client_request.h"
#include "node/inbound.h"
#include "node/node.h"
#include "node/peer/messages.h"
#include "node/requests.h"
#include "node/status/status.h"

/* -- answers -- */

static void job_free(struct admin_job *job)
{
    if (job->request == NULL) {
        api_end(job->call);
        rk_heap_free(job->call);
        rk_buf_done(&job->target);
    }
    rk_heap_free(job);
}

static void send_answer(struct http_exchange *exchange, const struct wire_admin_answer *answer,
                        struct node *node)
{
    struct rk_buf body;

    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_admin_answer(answer, &body);
    node_answer_buf(node, exchange, &body);
}

void admin_job_give_back(struct http_exchange *exchange, raft_node_id from, struct node *node)
{
    const struct wire_admin_answer answer = {
        .envelope = node_envelope(node, from),
        .status = RK_NOT_LEADER,
    };

    send_answer(exchange, &answer, node);
}

/* The response whole, as it would go to a client of this node. */
static void answer_node(const struct admin_job *job, const struct http_response *response,
                        struct node *node)
{
    struct wire_admin_answer answer = {
        .envelope = node_envelope(node, job->from),
        .status = RK_OK,
        .http_status = response->status,
        .body = rk_buf_bytes(&response->body),
    };

    for (uint32_t i = 0; i < response->headers_count; i++) {
        const struct http_field *header = &response->headers[i];
        answer.is_json = answer.is_json || strcmp(header->value, "application/json") == 0;
        answer.is_unknown = answer.is_unknown || (strcmp(header->name, "X-Raftkv-Outcome") == 0 &&
                                                  strcmp(header->value, "unknown") == 0);
    }
    send_answer(job->exchange, &answer, node);
}

static void render(const struct admin_job *job, struct node *node)
{
    struct node_view *view = rk_heap_alloc(sizeof(*view));
    struct http_response response;

    node_status_turn(node);
    node_view_copy(node, view);
    http_response_init(&response, RK_REQUEST_SIZE_MAX);
    api_finish_admin(job->call, &job->outcome, view, &response);
    answer_node(job, &response, node);
    http_response_done(&response);
    rk_heap_free(view);
}

void admin_job_finish(struct admin_job *job, enum rk_status status, struct node *node)
{
    job->outcome.status = status;
    if (job->request == NULL) {
        render(job, node);
    } else {
        job->request->admin->outcome = job->outcome;
        node_complete(node, job->request, status);
    }
    job_free(job);
}

void admin_job_refuse(struct admin_job *job, enum admin_refusal refusal, struct node *node)
{
    job->outcome.refusal = refusal;
    admin_job_finish(job, RK_OK, node);
}

/* -- requests -- */

struct admin_job *admin_job_of_client(struct client_request *request)
{
    struct admin_job *job = rk_heap_zalloc(1, sizeof(*job));

    job->request = request;
    job->call = request->admin->call;
    return job;
}

static enum http_method method_of(const char *name)
{
    static const struct {
        const char *name;
        enum http_method method;
    } methods[] = {
        {"GET", HTTP_GET}, {"POST", HTTP_POST}, {"PATCH", HTTP_PATCH}, {"DELETE", HTTP_DELETE}};

    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        if (strcmp(methods[i].name, name) == 0) {
            return methods[i].method;
        }
    }
    return HTTP_METHOD_OTHER;
}

static struct admin_job *job_new(struct http_exchange *exchange, const struct wire_admin *admin)
{
    struct admin_job *job = rk_heap_zalloc(1, sizeof(*job));

    job->exchange = exchange;
    job->from = admin->envelope.from;
    job->call = rk_heap_alloc(sizeof(*job->call));
    rk_buf_init(&job->target, RK_TARGET_SIZE_MAX + 1);
    rk_buf_append(&job->target, admin->target.data, admin->target.size);
    rk_buf_append_byte(&job->target, '\0');
    job->http = (struct http_request){
        .method = method_of(admin->method),
        .method_name = "",
        .target = (const char *)job->target.data,
        .body = admin->body, /* the exchange's; api_begin() looks at it, and nobody later */
    };
    return job;
}

struct admin_job *admin_job_of_node(struct http_exchange *exchange, const struct wire_admin *admin,
                                    struct node *node)
{
    struct admin_job *job = job_new(exchange, admin);
    struct node_view *view = rk_heap_alloc(sizeof(*view));
    struct http_response response;

    node_view_copy(node, view);
    const enum api_action action =
        api_begin(job->call, node_api_options(node), &job->http, view, &response);
    if (action == API_RESPOND) {
        answer_node(job, &response, node);
    } else if (action != API_ADMIN) { /* not done here, so not to be answered like what is */
        node_refuse(node, exchange, 400, "no request of an administrator");
    }
    http_response_done(&response);
    rk_heap_free(view);
    if (action != API_ADMIN) {
        job_free(job);
        return NULL;
    }
    return job;
}
