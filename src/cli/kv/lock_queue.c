#include "cli/kv/lock_queue.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "base/net/blocking_wait.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "base/text/slice.h"
#include "cli/classify.h"

enum {
    RESPONSE_MS = 5000, /* how much longer than its ?queue a response may take */
    /* A probe every 2 s that times out after 2 s finds a silent node well before the place lapses. */
    PROBE_MS = 2000,
    PROBE_WAIT_MS = 1000,
    RETRY_MS = 5000, /* between attempts to use a queue that has refused the session */
    REST_MS = 50,    /* after a request has ended early */
};

bool lock_queue_is_used(const struct lock_queue *queue)
{
    return queue->retry_ms == 0;
}

void lock_queue_leave(struct lock_queue *queue)
{
    pending_close(&queue->pending);
}

static void request_send(struct lock_queue *queue, struct lock *lock, uint64_t until_ms)
{
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t queue_ms =
        until_ms > now_ms ? rk_min_u64(until_ms - now_ms, BLOCKING_QUEUE_SLICE_MS) : 1;
    struct client_request request = {.method = "PUT",
                                     .body = rk_bytes_of(lock->value != NULL ? lock->value : ""),
                                     .timeout_ms = (uint32_t)queue_ms + RESPONSE_MS,
                                     .is_repeatable = true,
                                     .keeps_connection = true};
    struct rk_buf url;

    if (strcmp(queue->session, lock->session) != 0) {
        lock_queue_leave(queue);
        memcpy(queue->session, lock->session, sizeof(queue->session));
    }
    url_begin(&url, "/v1/locks/", lock->key);
    url_parameter(&url, "acquire", lock->session);
    url_number(&url, "flags", LOCK_FLAGS);
    url_number(&url, "queue", queue_ms);
    rk_buf_append_text(&url, "ms");
    request.url = url_text(&url);
    (void)snprintf(queue->header, sizeof(queue->header),
                   PROXY_QUEUE_HEADER ": " PROXY_QUEUE_AFTER "%" PRIu64,
                   rk_max_u64(queue->index, 1));
    request.header = queue->header;
    memcpy(request.interrupts, lock->interrupts, sizeof(request.interrupts));
    pending_send(&queue->pending, &request);
    rk_buf_done(&url);
    queue->sent_ms = now_ms;
    queue->repeat_ms = now_ms + BLOCKING_QUEUE_REPEAT_MS;
    queue->skips_count = lock->call.cli->nodes.skips_count;
}

static bool has_body(const struct client_response *response, const char *text)
{
    return response->status == HTTP_STATUS_OK &&
           rk_bytes_compare(text_trim(rk_buf_bytes(&response->body)), rk_bytes_of(text)) == 0;
}

/* If the queue refuses the session, for example at max-state-size, a plain attempt may still get the lock. Otherwise
 * that attempt reports the cause. */
static enum lock_answer response_take(struct lock_queue *queue, struct lock *lock)
{
    struct client_response *response = &lock->call.response;
    char fence[24];
    char index[24];

    client_header(response, "X-Raftkv-Fence:", fence, sizeof(fence));
    client_header(response, PROXY_QUEUE_HEADER ":", index, sizeof(index));
    response->headers = NULL;
    if (rk_parse_u64(index, &queue->index) == RK_OK && response->status == HTTP_STATUS_CONFLICT) {
        return LOCK_NO; /* it was taken for a late copy, and the next call sends it again */
    }
    if (has_body(response, "true") && rk_parse_u64(fence, &lock->fence) == RK_OK) {
        lock_queue_leave(queue);
        lock->may_lack_flags = true;
        return LOCK_YES;
    }
    if (has_body(response, "false")) {
        (void)lock_rest(lock, REST_MS);
        return LOCK_NO;
    }
    if (classify_error(response) == ERROR_INVALID_SESSION) {
        lock->is_session_in_doubt = true;
        return LOCK_UNCLEAR;
    }
    if (client_may_pass(response) || lock_is_unauthenticated(lock)) {
        if (queue->skips_count == lock->call.cli->nodes.skips_count) {
            client_skip_node();
        }
        return response->is_denied ? LOCK_REFUSED : LOCK_UNCLEAR;
    }
    lock_queue_leave(queue);
    queue->retry_ms = rk_boottime_ms() + RETRY_MS;
    return lock_take(lock);
}

/* A failed read moves on to the next node. If the session already holds the lock, the response is on its way or lost. */
static enum lock_answer node_probe(struct lock_queue *queue, struct lock *lock)
{
    lock->index = 0;
    const enum lock_answer answer = lock_look(lock, PROBE_WAIT_MS);

    if (answer != LOCK_NO) {
        queue->repeat_ms = 0;
    }
    return answer == LOCK_YES ? LOCK_NO : answer;
}

enum lock_answer lock_queue_take(struct lock_queue *queue, struct lock *lock, uint64_t until_ms)
{
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t due_ms = lock_renewal_due_ms(lock);
    const uint64_t wait_ms = due_ms > now_ms ? rk_min_u64(due_ms - now_ms, PROBE_MS) : 0;

    if (now_ms < queue->retry_ms) {
        return lock_take(lock);
    }
    queue->retry_ms = 0;
    const bool sends = queue->pending.newest == NULL || now_ms >= queue->repeat_ms ||
                       queue->skips_count != lock->call.cli->nodes.skips_count ||
                       strcmp(queue->session, lock->session) != 0;
    if (sends) {
        request_send(queue, lock, until_ms);
    }
    /* A new request needs time to be sent, even if a renewal is almost due. */
    const uint64_t least_ms = sends ? rk_min_u64(lock->ttl_ms / 4, PROBE_MS) : 0;
    if (pending_await(&queue->pending,
                      rk_monotonic_ms() + (wait_ms > least_ms ? wait_ms : least_ms),
                      &lock->call.response)) {
        return response_take(queue, lock);
    }
    return node_probe(queue, lock);
}
