#include "cli/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/advice.h"
#include "cli/backoff.h"
#include "cli/connections.h"
#include "cli/lookup.h"
#include "cli/transfer_tls.h"
#include "cli/write_key.h"

enum {
    CONNECT_MS = 5000,
    CONNECT_OTHERS_MS = 2000, /* connect timeout if there are other nodes to try */
    SILENCE_S = 5,            /* response timeout in that case */
    PORT_WAIT_MS = 1000,      /* time for a starting node to open its port */
    PORT_POLL_MS = 50,
    RESTART_POLL_MS = 500, /* longer, because all clients of a restarting node poll it */
    PROGRESS_POLL_MS = 50,
    POLL_MS = 1000,
    STATUS_NO_ANSWER = 0,
};

static struct nodes *nodes;
static struct credentials *credentials;
static const char *message;
static const char *common_header;
static bool has_had_response;
static uint64_t requests_deadline_ms = UINT64_MAX;

void client_choose(struct nodes *chosen, struct credentials *shown)
{
    has_had_response = false;
    nodes = chosen;
    credentials = shown;
    if (shown->token[0] != '\0' || shown->is_of_login) {
        nodes_protect_token(chosen);
    }
}

struct nodes *transfer_nodes(void)
{
    return nodes;
}

struct credentials *transfer_credentials(void)
{
    return credentials;
}

void client_set_message(const char *text)
{
    message = text;
}

void client_set_header(const char *line)
{
    common_header = line;
}

void client_set_deadline(uint64_t deadline_ms)
{
    requests_deadline_ms = deadline_ms;
}

void client_clear_deadline(void)
{
    requests_deadline_ms = UINT64_MAX;
}

void client_skip_node(void)
{
    struct nodes_addresses *addresses = &nodes->addresses[nodes->current];

    connections_disconnect();
    nodes->skips_count++;
    memcpy(addresses->failed, addresses->used, sizeof(addresses->failed));
    nodes->current = (nodes->current + 1) % nodes->count;
}

/* A round tries each address of each node once. The names take turns, because their hosts are more likely
 * to fail independently. */
struct round {
    uint32_t tries[NODES_MAX];
};

static uint32_t untried_of(const struct round *round, uint32_t node)
{
    const uint32_t count = nodes->addresses[node].count > 0 ? nodes->addresses[node].count : 1;

    return count > round->tries[node] ? count - round->tries[node] : 0;
}

static uint32_t untried_count(const struct round *round)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes->count; i++) {
        count += untried_of(round, i);
    }
    return count;
}

static uint32_t addresses_count(void)
{
    return untried_count(&(struct round){.tries = {0}});
}

/* Moves on from a failed address. Returns false if that begins a new round. */
static bool round_advance(struct round *round)
{
    round->tries[nodes->current]++;
    client_skip_node();
    if (untried_count(round) == 0) {
        *round = (struct round){.tries = {0}};
        return false;
    }
    while (untried_of(round, nodes->current) == 0) {
        nodes->current = (nodes->current + 1) % nodes->count;
    }
    return true;
}

/* Returns NULL for a request to a particular node. */
static struct nodes_addresses *addresses_of(const struct transfer *transfer)
{
    const bool is_chosen = nodes != NULL && transfer->response->node == nodes->urls[nodes->current];

    return is_chosen ? &nodes->addresses[nodes->current] : NULL;
}

static uint64_t time_until(uint64_t until_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();

    return now_ms < until_ms ? until_ms - now_ms : 0;
}

size_t transfer_body_take(char *data, size_t size, size_t count, void *context)
{
    struct rk_buf *body = context;

    rk_buf_append(body, data, size * count);
    return rk_buf_status(body) == RK_OK ? size * count : 0;
}

/* A URL that is only a path goes to the current node. */
static void url_set(struct transfer *transfer)
{
    const char *path = transfer->request->url;
    struct rk_buf url;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX + NODES_URL_SIZE);
    transfer->response->node = *path == '/' ? nodes->urls[nodes->current] : path;
    rk_buf_append_text(&url, *path == '/' ? transfer->response->node : "");
    rk_buf_append_text(&url, path);
    rk_buf_append_byte(&url, '\0');
    RK_ASSERT(rk_buf_status(&url) == RK_OK);
    curl_easy_setopt(transfer->easy, CURLOPT_URL, (const char *)url.data);
    rk_buf_done(&url);
}

static bool uses_tls(const struct transfer *transfer)
{
    return strcmp(nodes_scheme(transfer->response->node), "https://") == 0;
}

static void credentials_set(struct transfer *transfer)
{
    char header[CREDENTIALS_TOKEN_SIZE + 32];

    (void)credentials_reload(credentials);
    if (credentials->token[0] != '\0') {
        (void)snprintf(header, sizeof(header), "X-Consul-Token: %s", credentials->token);
        transfer->headers = curl_slist_append(transfer->headers, header);
    }
    if (uses_tls(transfer) && transfer_tls_set(transfer->easy, credentials)) {
        connections_attach(transfer->easy, !transfer->is_write || transfer->request->is_repeatable);
    } else if (!uses_tls(transfer) && transfer->request->keeps_connection) {
        connections_attach(transfer->easy, true);
    }
}

static void message_set(struct transfer *transfer)
{
    struct rk_buf header;

    if (!transfer->is_write || message == NULL || *message == '\0') {
        return;
    }
    rk_buf_init(&header, 3 * ARGS_MESSAGE_SIZE_MAX + 32);
    rk_buf_append_text(&header, "X-Raftkv-Message: ");
    client_append_key(&header, message);
    rk_buf_append_byte(&header, '\0');
    RK_ASSERT(rk_buf_status(&header) == RK_OK);
    transfer->headers = curl_slist_append(transfer->headers, (const char *)header.data);
    rk_buf_done(&header);
}

/* libcurl calls this each time it is about to send the request. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature */
static int on_send(void *context, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
    struct transfer *transfer = context;
    long connections = 0;

    (void)remote_ip;
    (void)local_ip;
    (void)remote_port;
    (void)local_port;
    curl_easy_getinfo(transfer->easy, CURLINFO_NUM_CONNECTS, &connections);
    transfer->has_reused_connection |= connections == 0;
    transfer->sends_count++;
    transfer->sent_ms = rk_monotonic_ms();
    return CURL_PREREQFUNC_OK;
}

void transfer_begin(struct transfer *transfer, const struct client_request *request,
                    struct client_response *response)
{
    CURL *easy = curl_easy_init();
    RK_ASSERT(easy != NULL);

    *transfer = (struct transfer){.easy = easy, .response = response, .request = request};
    transfer->is_write = strcmp(request->method, "GET") != 0;
    transfer->headers = curl_slist_append(NULL, "Expect:");
    transfer->headers = curl_slist_append(
        transfer->headers, request->is_merge_patch ? "Content-Type: application/merge-patch+json"
                                                   : "Content-Type: application/octet-stream");
    if (request->token != NULL) {
        char token[WRITE_KEY_SIZE + 32];
        (void)snprintf(token, sizeof(token), "Idempotency-Key: %s", request->token);
        transfer->headers = curl_slist_append(transfer->headers, token);
    }
    if (request->header != NULL) {
        transfer->headers = curl_slist_append(transfer->headers, request->header);
    }
    if (common_header != NULL) {
        transfer->headers = curl_slist_append(transfer->headers, common_header);
    }
    url_set(transfer);
    credentials_set(transfer);
    message_set(transfer);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer->headers);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "raftkv/" PACKAGE_VERSION);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, response->error);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, transfer_body_take);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &response->body);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, transfer_header_take);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, transfer);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_send);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, transfer);
    if (transfer->is_write) {
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method);
    }
    if (transfer->is_write && strcmp(request->method, "DELETE") != 0) {
        const void *body = request->body.size > 0 ? (const void *)request->body.data : "";
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    }
}

CURLcode transfer_add(struct transfer *transfer, CURLM *multi,
                      const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    struct client_response *response = transfer->response;
    const uint32_t timeout_ms = transfer->request->timeout_ms; /* 0: none */
    const uint64_t deadline_ms = timeout_ms > 0 ? rk_monotonic_ms() + timeout_ms : UINT64_MAX;
    const uint64_t share_ms =
        transfer->silence_ms > 0 ? rk_monotonic_ms() + transfer->silence_ms : requests_deadline_ms;
    const CURLcode code = lookup_wait(response->node, rk_min_u64(deadline_ms, share_ms), interrupts,
                                      addresses_of(transfer), &transfer->resolve, response->error);

    if (code != CURLE_OK) {
        return code;
    }
    if (timeout_ms > 0) {
        const uint64_t left_ms = time_until(deadline_ms + transfer->handshake_ms);
        curl_easy_setopt(transfer->easy, CURLOPT_TIMEOUT_MS, left_ms > 0 ? (long)left_ms : 1L);
    }
    curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, transfer->resolve);
    curl_multi_add_handle(multi, transfer->easy);
    transfer->multi = multi;
    return CURLE_ABORTED_BY_CALLBACK;
}

/* Whether the request is safe to resend even if a node has received it. */
static bool is_repeatable(const struct transfer *transfer)
{
    const struct client_request *request = transfer->request;

    return !transfer->is_read_once &&
           (!transfer->is_write || request->token != NULL || request->is_repeatable);
}

/* Sets the timeouts, which are shorter if there is another node to try. */
static void timeouts_set(struct transfer *transfer, uint32_t untried)
{
    const bool has_others = *transfer->request->url == '/' && addresses_count() > 1;
    const uint32_t connect_ms = has_others ? CONNECT_OTHERS_MS : CONNECT_MS;

    if (has_others && untried > 1 && requests_deadline_ms != UINT64_MAX) {
        transfer->silence_ms = (time_until(requests_deadline_ms) / untried) + 1;
    }
    transfer->handshake_ms = uses_tls(transfer) ? transfer->request->handshake_ms : 0;
    curl_easy_setopt(
        transfer->easy, CURLOPT_CONNECTTIMEOUT_MS,
        (long)(transfer->handshake_ms > connect_ms ? transfer->handshake_ms : connect_ms));
    if (is_repeatable(transfer) && !transfer->is_stream) { /* a stream has its own limit */
        connections_watch(transfer->easy);
    }
    if (has_others && is_repeatable(transfer) && !transfer->request->is_blocking) {
        curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(transfer->easy, CURLOPT_LOW_SPEED_TIME, (long)SILENCE_S);
    }
}

/* Records a failure. The outcome of a write is not-done if it was never sent, and otherwise unknown. */
static void failure_take(struct transfer *transfer, CURLcode code)
{
    struct client_response *response = transfer->response;
    long sent = 0;
    long error = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &sent);
    curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &error);
    transfer->is_unsent = sent == 0;
    transfer->is_refused = code == CURLE_COULDNT_CONNECT && error == ECONNREFUSED;
    if (rk_buf_status(&response->body) != RK_OK) {
        transfer->own_fault = "the response is too large";
    }
    if (transfer->own_fault != NULL) {
        response->node = "";
        (void)snprintf(response->error, sizeof(response->error), "%s", transfer->own_fault);
    } else if (response->error[0] == '\0') {
        (void)snprintf(response->error, sizeof(response->error), "%s", curl_easy_strerror(code));
    }
    if (transfer->is_write) { /* an upload aborted locally is incomplete, so not-done */
        response->outcome = sent == 0 || (transfer->is_read_once && transfer->own_fault != NULL)
                                ? CLIENT_OUTCOME_NOT_DONE
                                : CLIENT_OUTCOME_UNKNOWN;
    }
}

/* With TLS 1.3, the request is sent before the node rejects the certificate, but the node never reads it. */
static void denial_take(struct transfer *transfer)
{
    transfer->is_unsent = transfer->is_unsent || !transfer->is_read_once;
    if (transfer->is_write) {
        transfer->response->outcome = CLIENT_OUTCOME_NOT_DONE;
    }
}

static bool has_handshake_timed_out(const struct transfer *transfer, CURLcode code)
{
    long connections = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_NUM_CONNECTS, &connections);
    return code == CURLE_OPERATION_TIMEDOUT && connections > 0 && transfer->is_unsent &&
           uses_tls(transfer);
}

/* The address need not be the first of its name: that may have refused, or the connection may be a kept one. */
static void address_record(const struct transfer *transfer)
{
    struct nodes_addresses *addresses = addresses_of(transfer);
    char *address = NULL;

    curl_easy_getinfo(transfer->easy, CURLINFO_PRIMARY_IP, &address);
    if (addresses != NULL && address != NULL && *address != '\0') {
        (void)snprintf(addresses->used, sizeof(addresses->used), "%s", address);
    }
}

void transfer_end(struct transfer *transfer, CURLcode code)
{
    struct client_response *response = transfer->response;
    long status = STATUS_NO_ANSWER;

    connections_record(transfer->easy);
    address_record(transfer);
    if (transfer->multi != NULL) {
        curl_multi_remove_handle(transfer->multi, transfer->easy);
    }
    if (code == CURLE_OK || transfer->is_stream) { /* a stream has a status even if cut off */
        curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    }
    response->status = (uint32_t)status;
    has_had_response |= status != STATUS_NO_ANSWER;
    if (code == CURLE_OK) {
        response->error[0] = '\0';
    } else {
        failure_take(transfer, code);
    }
    advice_give(response, has_handshake_timed_out(transfer, code) ? CURLE_SSL_CONNECT_ERROR : code,
                credentials);
    if (response->is_denied && status == STATUS_NO_ANSWER) {
        denial_take(transfer);
    }
    /* libcurl retries when a kept connection breaks. Even if the retry is rejected, the first attempt may have been
     * applied. */
    if (response->outcome == CLIENT_OUTCOME_NOT_DONE && transfer->has_reused_connection &&
        (transfer->sends_count > 1 || status == STATUS_NO_ANSWER)) {
        response->outcome = CLIENT_OUTCOME_UNKNOWN;
    }
    curl_easy_cleanup(transfer->easy);
    curl_slist_free_all(transfer->headers);
    curl_slist_free_all(transfer->resolve);
}

bool transfers_run(CURLM *multi, const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t until_ms)
{
    struct curl_waitfd news[CLIENT_INTERRUPTS_MAX];
    uint32_t news_count = 0;
    bool is_interrupted = false;
    int running = 1;

    for (uint32_t i = 0; i < CLIENT_INTERRUPTS_MAX && interrupts[i] != 0; i++) {
        news[news_count++] = (struct curl_waitfd){.fd = interrupts[i], .events = CURL_WAIT_POLLIN};
    }
    while (running > 0 && !is_interrupted) {
        CURLMcode code = curl_multi_perform(multi, &running);
        if (code == CURLM_OK && running > 0) {
            client_tick();
            const uint64_t wait_ms = rk_min_u64(time_until(until_ms), POLL_MS);
            if (wait_ms == 0) {
                return false;
            }
            code = curl_multi_poll(multi, news, news_count, (int)wait_ms, NULL);
        }
        if (code != CURLM_OK) {
            return true;
        }
        for (uint32_t i = 0; i < news_count; i++) {
            is_interrupted = is_interrupted || news[i].revents != 0;
        }
    }
    return true;
}

/* Stores the result of each finished transfer. Entries of unfinished transfers stay unchanged. */
void transfers_results(CURLM *multi, const struct transfer *transfers, uint32_t count,
                       CURLcode *results)
{
    int left = 0;

    for (CURLMsg *done = curl_multi_info_read(multi, &left); done != NULL;
         done = curl_multi_info_read(multi, &left)) {
        for (uint32_t i = 0; i < count; i++) {
            if (done->msg == CURLMSG_DONE && transfers[i].easy == done->easy_handle) {
                results[i] = done->data.result;
            }
        }
    }
}

/* Whether the node had no room for a request that another may take. A longer Retry-After defers a newcomer, whose
 * further connections would add to an overload. A proxy's 429 does not prove that a write was not applied. */
static bool is_node_full(const struct transfer *transfer)
{
    const struct client_response *response = transfer->response;
    char text[16] = "";
    uint64_t seconds = 0;

    if (response->status != HTTP_STATUS_TOO_MANY_REQUESTS || addresses_count() == 1) {
        return false;
    }
    if (response->headers != NULL) {
        client_header(response, "Retry-After:", text, sizeof(text));
    }
    return (rk_parse_u64(text, &seconds) != RK_OK || seconds <= 1) &&
           (is_repeatable(transfer) || response->outcome == CLIENT_OUTCOME_NOT_DONE);
}

/* Whether to try the next node, or to start another round in case a node is just starting. */
static bool goes_on(const struct transfer *transfer, struct round *round, uint64_t until_ms)
{
    const struct client_response *response = transfer->response;
    const bool is_answered = response->status != STATUS_NO_ANSWER &&
                             !client_is_turned_away(response) && !is_node_full(transfer);

    if (*transfer->request->url != '/' || transfer->is_interrupted || transfer->own_fault != NULL ||
        is_answered) {
        return false;
    }
    /* Even without a retry, the next request starts at another node. */
    const bool has_untried = round_advance(round);
    if (time_until(requests_deadline_ms) == 0) {
        return false;
    }
    const bool may_repeat = is_repeatable(transfer) && !transfer->request->is_blocking;
    if (!transfer->is_unsent && !may_repeat &&
        (transfer->is_read_once || response->status == STATUS_NO_ANSWER)) {
        return false;
    }
    if (has_untried) {
        return true;
    }
    if (!transfer->is_refused || rk_monotonic_ms() >= until_ms) {
        return false;
    }
    const uint32_t pause_ms = has_had_response ? jitter_ms(RESTART_POLL_MS) : PORT_POLL_MS;
    return client_rest(transfer->request->interrupts, rk_min_u64(pause_ms, time_until(until_ms)));
}

/* libcurl has no timeout that starts after the handshake. Returns false if the response is late. */
static bool run_after_handshake(const struct transfer *transfer)
{
    const struct client_request *request = transfer->request;

    for (uint64_t from_ms = rk_monotonic_ms(); time_until(from_ms + request->timeout_ms) > 0;
         from_ms = transfer->sent_ms != 0 ? transfer->sent_ms : rk_monotonic_ms()) {
        if (transfers_run(transfer->multi, request->interrupts, from_ms + request->timeout_ms)) {
            return true;
        }
    }
    return false;
}

/* Runs the transfer. False: the deadline has come, or the node has been silent for its share of the time.
 * The deadline is read anew in each round, because a stream clears it when its first bytes arrive. */
static bool run_in_time(const struct transfer *transfer)
{
    const int *interrupts = transfer->request->interrupts;
    uint64_t heard_ms = rk_monotonic_ms();
    curl_off_t heard_size = 0;

    while (requests_deadline_ms != UINT64_MAX) {
        if (transfers_run(transfer->multi, interrupts, rk_monotonic_ms() + PROGRESS_POLL_MS)) {
            return true;
        }
        curl_off_t size = 0;
        long sent = 0;
        curl_easy_getinfo(transfer->easy, CURLINFO_SIZE_DOWNLOAD_T, &size);
        curl_easy_getinfo(transfer->easy, CURLINFO_REQUEST_SIZE, &sent);
        heard_ms = size > heard_size ? rk_monotonic_ms() : heard_ms;
        heard_size = size;
        const bool may_go_on = transfer->silence_ms > 0 && (sent == 0 || is_repeatable(transfer));
        if (time_until(requests_deadline_ms) == 0 ||
            (may_go_on && time_until(heard_ms + transfer->silence_ms) == 0)) {
            return false;
        }
    }
    return transfer->handshake_ms > 0 ? run_after_handshake(transfer)
                                      : transfers_run(transfer->multi, interrupts, UINT64_MAX);
}

static void run(struct transfer *transfer, const struct round *round)
{
    CURLM *multi = curl_multi_init();
    const uint32_t untried = untried_count(round);

    RK_ASSERT(multi != NULL);
    CURLcode result = transfer_add(transfer, multi, transfer->request->interrupts);
    if (untried_count(round) > untried) { /* the lookup has found further addresses */
        timeouts_set(transfer, untried_count(round));
    }
    if (transfer->multi != NULL && !run_in_time(transfer)) {
        result = CURLE_OPERATION_TIMEDOUT;
        (void)snprintf(transfer->response->error, sizeof(transfer->response->error),
                       "the request timed out");
    }
    transfers_results(multi, transfer, 1, &result);
    transfer_end(transfer, result);
    curl_multi_cleanup(multi);
    transfer->is_interrupted = result == CURLE_ABORTED_BY_CALLBACK;
}

/* Once an attempt has an unknown outcome, a not-done from another node must not override it. */
static void outcome_take(struct client_response *response, bool *is_open)
{
    *is_open = *is_open || response->outcome == CLIENT_OUTCOME_UNKNOWN;
    if (*is_open && response->outcome == CLIENT_OUTCOME_NOT_DONE) {
        response->outcome = CLIENT_OUTCOME_UNKNOWN;
    }
}

/* Extends the last node's error message to say that the other nodes failed too. */
static void other_failures_append(struct client_response *response, uint32_t asked)
{
    char last[sizeof(response->error)];

    memcpy(last, response->error, sizeof(last));
    (void)snprintf(response->error, sizeof(response->error), "none of %u nodes answered; %.200s",
                   asked < addresses_count() ? asked : addresses_count(), last);
}

/* A summary of the failed attempts so far. */
struct attempts {
    const char *node;     /* a node that responded but could not serve, or NULL */
    uint32_t status;      /* its HTTP status */
    char text[256];       /* its error message */
    enum error_code code; /* and its X-Raftkv-Error */
    const char *advice;   /* from any attempt */
    bool may_pass;        /* at least one failure was temporary */
};

static void attempts_record(struct attempts *attempts, const struct transfer *transfer)
{
    const struct client_response *response = transfer->response;

    attempts->advice = response->advice != NULL ? response->advice : attempts->advice;
    attempts->may_pass = attempts->may_pass || !response->is_denied;
    if (client_is_turned_away(response) || is_node_full(transfer)) {
        attempts->status = response->status;
        attempts->node = response->node;
        attempts->code = response->stated_code;
        (void)snprintf(attempts->text, sizeof(attempts->text), "%.*s", (int)response->body.size,
                       (const char *)response->body.data);
    }
}

/* If the last node was unreachable, adds the more useful information from earlier attempts. */
static void attempts_report(const struct attempts *attempts, const struct transfer *transfer,
                            uint32_t asked)
{
    struct client_response *response = transfer->response;

    if (response->status == STATUS_NO_ANSWER && transfer->is_unsent && attempts->node != NULL) {
        response->status = attempts->status;
        response->advice = NULL;
        response->is_denied = false;
        response->node = attempts->node;
        response->stated_code = attempts->code;
        response->error[0] = '\0';
        rk_buf_append_text(&response->body, attempts->text);
    } else if (response->status == STATUS_NO_ANSWER && asked > 1 && addresses_count() > 1) {
        response->advice = attempts->advice;
        response->is_denied = !attempts->may_pass;
        other_failures_append(response, asked);
    }
}

static bool has_stream_ended(const struct transfer *transfer)
{
    return transfer->is_stream && *transfer->request->url == '/' && transfer->own_fault == NULL &&
           transfer->response->status == HTTP_STATUS_OK;
}

/* The token may have been replaced and revoked while the request waited. A 403 means that nothing was done. */
static bool has_token_rotated(const struct transfer *transfer)
{
    return transfer->response->status == HTTP_STATUS_FORBIDDEN && !transfer->is_read_once &&
           credentials_reload(credentials);
}

void transfer_do(const struct client_request *request, const struct transfer_kind *kind,
                 struct client_response *response)
{
    /* Stop retrying before the deadline, so that a timeout does not mask "connection refused". */
    const uint64_t until_ms =
        rk_min_u64(rk_monotonic_ms() + PORT_WAIT_MS, requests_deadline_ms - (4 * PORT_POLL_MS));
    struct attempts attempts = {.node = NULL};
    struct round round = {.tries = {0}};
    struct transfer transfer;
    uint32_t asked = 0;
    bool is_open = false;
    bool is_rotated = false;

    for (uint32_t i = 0; i < nodes->count; i++) {
        lookup_start(nodes->urls[i]); /* a failover should not have to wait for it */
    }
    do {
        client_response_reset(response);
        transfer_begin(&transfer, request, response);
        transfer.is_read_once = kind->is_read_once;
        transfer.is_stream = kind->is_stream;
        timeouts_set(&transfer, untried_count(&round));
        if (kind->prepare != NULL) {
            kind->prepare(&transfer, kind->context);
        }
        run(&transfer, &round);
        if (kind->record != NULL) {
            kind->record(&transfer, kind->context);
        }
        outcome_take(response, &is_open);
        attempts_record(&attempts, &transfer);
        is_rotated = !is_rotated && has_token_rotated(&transfer);
        asked += is_rotated ? 0 : 1;
    } while (is_rotated || goes_on(&transfer, &round, until_ms));
    if (has_stream_ended(&transfer)) { /* its node may hang or lack a leader: resume at the next */
        client_skip_node();
    }
    attempts_report(&attempts, &transfer, asked);
}
