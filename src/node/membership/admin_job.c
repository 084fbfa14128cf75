#include "node/membership/admin_job.h"

#include <string.h>

#include "base/array.h"
#include "base/heap.h"
#include "node/common/completions.h"

/* -- responses -- */

static void job_free(struct admin_job *job)
{
    if (job->request == NULL) {
        api_end(job->call);
        rk_heap_free(job->call);
        rk_buf_done(&job->target);
    }
    rk_heap_free(job);
}

static void respond(struct transport *transport, struct http_exchange *exchange,
                    const struct wire_admin_answer *answer)
{
    struct rk_buf body;

    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_admin_answer(answer, &body);
    transport_respond(transport, exchange, &body);
}

void admin_respond_not_leader(struct transport *transport, struct http_exchange *exchange,
                              raft_node_id from)
{
    const struct wire_admin_answer answer = {
        .envelope = transport_envelope(transport, from),
        .status = RK_NOT_LEADER,
    };

    respond(transport, exchange, &answer);
}

/* Sends the follower the response that a client of this node would get. */
static void respond_to_peer(const struct admin_job *job, const struct http_response *response)
{
    struct wire_admin_answer answer = {
        .envelope = transport_envelope(job->status->transport, job->from),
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
    respond(job->status->transport, job->exchange, &answer);
}

static void render(const struct admin_job *job)
{
    struct node_view *view = rk_heap_alloc(sizeof(*view));
    struct http_response response;

    status_turn(job->status); /* the response must show the change */
    view_copy(job->status, view);
    http_response_init(&response, RK_REQUEST_SIZE_MAX);
    api_finish_admin(job->call, &job->outcome, view, &response);
    respond_to_peer(job, &response);
    http_response_done(&response);
    rk_heap_free(view);
}

void admin_job_finish(struct admin_job *job, enum rk_status status)
{
    job->outcome.status = status;
    if (job->request == NULL) {
        render(job);
    } else {
        job->request->admin->outcome = job->outcome;
        completions_add(job->status->transport->context->completions, job->request, status);
    }
    job_free(job);
}

void admin_job_refuse(struct admin_job *job, enum admin_refusal refusal)
{
    job->outcome.refusal = refusal;
    admin_job_finish(job, RK_OK);
}

/* -- requests -- */

struct admin_job *admin_job_of_client(struct client_request *request, struct node_status *status)
{
    struct admin_job *job = rk_heap_zalloc(1, sizeof(*job));

    job->status = status;
    job->request = request;
    job->call = request->admin->call;
    job->author = rk_buf_bytes(&job->call->author);
    return job;
}

static enum http_method method_of(const char *name)
{
    static const struct {
        const char *name;
        enum http_method method;
    } methods[] = {
        {"GET", HTTP_GET}, {"POST", HTTP_POST}, {"PATCH", HTTP_PATCH}, {"DELETE", HTTP_DELETE}};

    for (size_t i = 0; i < RK_COUNT_OF(methods); i++) {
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
    job->author = admin->author;
    job->call = rk_heap_alloc(sizeof(*job->call));
    rk_buf_init(&job->target, RK_TARGET_SIZE_MAX + 1);
    rk_buf_append(&job->target, admin->target.data, admin->target.size);
    rk_buf_append_byte(&job->target, '\0');
    job->http = (struct http_request){
        .method = method_of(admin->method),
        .method_name = "",
        .target = (const char *)job->target.data,
        .body = admin->body, /* borrowed from the exchange; only api_begin() reads it */
    };
    return job;
}

struct admin_job *admin_job_of_peer(struct http_exchange *exchange, const struct wire_admin *admin,
                                    struct node_status *status)
{
    struct admin_job *job = job_new(exchange, admin);
    struct node_view *view = rk_heap_alloc(sizeof(*view));
    struct http_response response;

    job->status = status;
    view_copy(job->status, view);
    const enum api_action action =
        api_begin(job->call, &status->api_options, &job->http, view, &response);
    if (action == API_RESPOND) {
        respond_to_peer(job, &response);
    } else if (action != API_ADMIN) {
        /* Reads and writes are not executed here, so the response must not look like a success. */
        transport_refuse(status->transport, exchange, 400, "not an administrative request");
    }
    http_response_done(&response);
    rk_heap_free(view);
    if (action != API_ADMIN) {
        job_free(job);
        return NULL;
    }
    return job;
}
