#include "cli/keyed_write.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "cli/auto_login.h"
#include "cli/transfer.h"
#include "cli/write_key.h"

enum { PAUSE_MS = 250, HEADERS_SIZE_MAX = 64 * 1024, KEYS_MAX = 2 };

struct copies {
    char key[WRITE_KEY_SIZE];
    bool is_open; /* one of them may have been applied, or may still be */
};

static bool needs_key(const struct client_request *request)
{
    return strcmp(request->method, "GET") != 0 && request->token == NULL && !request->is_blocking &&
           request->timeout_ms > PROXY_KEY_LIFE_MS + WRITE_KEY_MARGIN_MS &&
           write_key_has_route(request->url) && !write_key_is_needless(request->url, request->body);
}

/* A write without a key cannot leave a node that is frozen, but a read can, so one goes first. */
static bool needs_live_node(const struct nodes *nodes, const struct client_request *request)
{
    return strcmp(request->method, "GET") != 0 && *request->url == '/' && request->token == NULL &&
           !request->is_repeatable && !request->is_blocking &&
           request->timeout_ms >= CLIENT_CALL_TIMEOUT_MS && nodes->count > 1 &&
           nodes->time.until_ms == 0 && !write_key_has_route(request->url);
}

static bool is_time_current(const struct nodes *nodes)
{
    return rk_monotonic_ms() < nodes->time.until_ms;
}

/* The write then uses the same connection. Returns false, with the failure in *response, if no node responds. */
static bool time_fetch(struct nodes *nodes, const struct client_request *write,
                       struct client_response *response)
{
    const struct client_request request = {
        .method = "GET",
        .url = "/v1/status/node",
        .header = PROXY_HEADER ": " PACKAGE_VERSION,
        .timeout_ms = write->timeout_ms,
        .keeps_connection = true,
        .interrupts = {write->interrupts[0], write->interrupts[1]}};
    struct rk_buf *const callers_headers = response->headers;
    char text[RK_U64_DIGITS_MAX + 1];
    struct rk_buf headers;
    uint64_t time_ms = 0;

    rk_buf_init(&headers, HEADERS_SIZE_MAX);
    response->headers = &headers;
    auto_login_transfer(&request, &(struct transfer_kind){.prepare = NULL}, response);
    client_header(response, PROXY_TIME_HEADER ":", text, sizeof(text));
    response->headers = callers_headers;
    rk_buf_done(&headers);
    nodes->time.is_known = rk_parse_u64(text, &time_ms) == RK_OK;
    nodes->time.offset_ms = time_ms - rk_monotonic_ms();
    nodes->time.until_ms = client_may_pass(response) || response->status == 0
                               ? 0
                               : rk_monotonic_ms() + PROXY_KEY_LIFE_MS;
    response->outcome = CLIENT_OUTCOME_NOT_DONE;
    return response->status != 0;
}

/* libcurl repeats a request by itself if a kept connection breaks. */
static void copy_record(const struct transfer *transfer, void *context)
{
    struct copies *copies = context;

    if (transfer->response->outcome == CLIENT_OUTCOME_UNKNOWN || transfer->sends_count > 1) {
        copies->is_open = true;
        write_key_repeat(copies->key);
    }
}

/* A refusal of the key, or a node that is busy, says nothing about an earlier copy. */
static bool is_undecided(const struct copies *copies, const struct client_response *response)
{
    return copies->is_open &&
           (response->status == 0 || response->status == HTTP_STATUS_BAD_REQUEST ||
            client_may_pass(response));
}

/* Returns false if no copy is applied, and the key may be the reason. */
static bool copies_send(struct client_request request, uint64_t offset_ms,
                        struct client_response *response)
{
    const uint64_t deadline_ms = rk_monotonic_ms() + PROXY_KEY_LIFE_MS;
    struct copies copies = {.is_open = false};
    const struct transfer_kind kind = {.record = copy_record, .context = &copies};

    write_key_make(copies.key, deadline_ms + offset_ms);
    request.token = copies.key;
    request.is_repeatable = request.keeps_connection = true;
    do {
        auto_login_transfer(&request, &kind, response);
    } while (is_undecided(&copies, response) &&
             rk_monotonic_ms() < deadline_ms + WRITE_KEY_MARGIN_MS &&
             client_rest(request.interrupts, PAUSE_MS));
    if (!is_undecided(&copies, response)) {
        return response->status != HTTP_STATUS_BAD_REQUEST;
    }
    if (response->status == HTTP_STATUS_BAD_REQUEST) {
        response->status = 0;
        rk_buf_reset(&response->body);
        (void)snprintf(response->error, sizeof(response->error),
                       "no node confirmed the write in time");
    }
    response->outcome = CLIENT_OUTCOME_UNKNOWN;
    return true;
}

bool keyed_write_send(const struct client_request *request, struct client_response *response)
{
    struct nodes *nodes = transfer_nodes();

    if (needs_live_node(nodes, request)) {
        return !time_fetch(nodes, request, response);
    }
    /* A node that wakes up while the command still waits refuses the expired key, and gets a new one. */
    for (uint32_t i = 0; i < KEYS_MAX && (i == 0 ? needs_key(request) : !is_time_current(nodes));
         i++) {
        if (!is_time_current(nodes) && !time_fetch(nodes, request, response)) {
            return true;
        }
        if (!nodes->time.is_known) {
            return false;
        }
        if (copies_send(*request, nodes->time.offset_ms, response)) {
            return true;
        }
    }
    return false;
}
