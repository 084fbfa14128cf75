#include "cli/pending.h"

#include "base/assert.h"
#include "cli/auto_login.h"
#include "cli/connections.h"

enum { HEADERS_SIZE_MAX = 16 * 1024 };

/* Returns whether the transfer has ended. */
static bool request_run(struct pending_request *open, uint64_t until_ms)
{
    if (open->transfer.multi != NULL) {
        (void)transfers_run(open->multi, open->request.interrupts, until_ms);
        transfers_results(open->multi, &open->transfer, 1, &open->result);
    }
    return open->transfer.multi == NULL || open->result != CURLE_ABORTED_BY_CALLBACK;
}

static void request_end(struct pending_request *open)
{
    if (open->multi != NULL) {
        transfer_end(&open->transfer, open->result);
        curl_multi_cleanup(open->multi);
        open->multi = NULL;
    }
}

static void request_free(struct pending_request *open)
{
    request_end(open);
    if (open->number != 0) {
        client_response_done(&open->response);
        rk_buf_done(&open->headers);
        open->number = 0;
    }
}

/* Frees the requests that have ended or were never sent. Returns an unused element, or else the oldest. */
static struct pending_request *room_find(struct pending *pending)
{
    struct pending_request *oldest = &pending->requests[0];

    for (uint32_t i = 0; i < PENDING_MAX; i++) {
        struct pending_request *open = &pending->requests[i];
        if (open->multi == NULL || open->transfer.sent_ms == 0 || request_run(open, 0)) {
            request_free(open);
        }
        oldest = open->number < oldest->number ? open : oldest;
    }
    return oldest;
}

void pending_send(struct pending *pending, const struct client_request *request)
{
    struct pending_request *open = room_find(pending);

    request_free(open);
    auto_login_prepare(request);
    *open = (struct pending_request){
        .multi = curl_multi_init(), .number = ++pending->sent_count, .request = *request};
    RK_ASSERT(open->multi != NULL && request->is_repeatable && request->timeout_ms > 0);
    rk_buf_init(&open->headers, HEADERS_SIZE_MAX);
    client_response_init(&open->response);
    open->response.headers = &open->headers;
    open->response.hides_warnings = true;
    transfer_begin(&open->transfer, &open->request, &open->response);
    connections_watch(open->transfer.easy);
    open->result = transfer_add(&open->transfer, open->multi, request->interrupts);
    pending->newest = open;
}

bool pending_await(struct pending *pending, uint64_t until_ms, struct client_response *ret)
{
    struct pending_request *open = pending->newest;

    if (!request_run(open, until_ms)) {
        return false;
    }
    request_end(open);
    auto_login_observe(&open->response);
    const struct client_response replaced = *ret;
    *ret = open->response;
    ret->hides_warnings = replaced.hides_warnings;
    open->response = replaced;
    pending->newest = NULL;
    return true;
}

void pending_close(struct pending *pending)
{
    for (uint32_t i = 0; i < PENDING_MAX; i++) {
        request_free(&pending->requests[i]);
    }
    pending->newest = NULL;
}
