#include "cli/migrate/endpoint.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/classify.h"
#include "cli/reply.h"
#include "cli/violation.h"

enum {
    PAUSE_MIN_MS = 100,
    PAUSE_MAX_MS = 2000,
    BUSY_PAUSES_MS = 30 * 1000, /* outlasts an election or a burst of other clients' requests */
    FAILED_PAUSES_MS = 1500,    /* short, so that a wrong address is reported soon */
    QUOTE_SIZE_MAX = 300,
};

void endpoint_init(struct endpoint *endpoint, bool is_source, struct report *report)
{
    *endpoint = (struct endpoint){.is_source = is_source, .report = report};
    client_response_init(&endpoint->response);
}

void endpoint_done(struct endpoint *endpoint)
{
    client_response_done(&endpoint->response);
}

const char *endpoint_name(const struct endpoint *endpoint)
{
    return endpoint->is_source ? "source" : "target";
}

bool endpoint_is_busy(const struct endpoint *endpoint)
{
    const struct client_response *response = &endpoint->response;
    const enum consul_error error = classify_consul_error(response);
    /* The source only gets reads, which may be repeated whatever their outcome. */
    const bool is_busy = response->status == HTTP_STATUS_TOO_MANY_REQUESTS ||
                         client_is_turned_away(response) || error == CONSUL_ERROR_BUSY ||
                         (endpoint->is_source && error == CONSUL_ERROR_LEADERSHIP_LOST);

    return is_busy && response->outcome != CLIENT_OUTCOME_UNKNOWN;
}

/* Pauses and returns true if the last request should be sent again. *paused_ms is the sum of its pauses. A request
 * that `is_repeatable` is also sent again if it may have been carried out. */
static bool retry_wait(const struct endpoint *endpoint, bool is_repeatable, uint32_t *paused_ms)
{
    const uint32_t limit_ms = endpoint_is_busy(endpoint) ? BUSY_PAUSES_MS
                              : is_repeatable && client_may_pass(&endpoint->response)
                                  ? FAILED_PAUSES_MS
                                  : 0;
    const uint32_t doubled_ms = *paused_ms + PAUSE_MIN_MS;
    const uint32_t pause_ms = doubled_ms < PAUSE_MAX_MS ? doubled_ms : PAUSE_MAX_MS;

    if (*paused_ms >= limit_ms) {
        return false;
    }
    client_pause(pause_ms);
    *paused_ms += pause_ms;
    return true;
}

static void call_with_retries(struct endpoint *endpoint, const struct client_request *request,
                              bool is_repeatable)
{
    uint32_t paused_ms = 0;

    RK_ASSERT(!endpoint->is_source || strcmp(request->method, "GET") == 0);
    client_choose(&endpoint->nodes, &endpoint->credentials);
    do {
        client_call(request, &endpoint->response);
    } while (!request->is_blocking && retry_wait(endpoint, is_repeatable, &paused_ms));
}

void endpoint_call(struct endpoint *endpoint, const struct client_request *request)
{
    call_with_retries(endpoint, request, false);
}

void endpoint_stream(struct endpoint *endpoint, const struct client_stream *stream)
{
    uint32_t paused_ms = 0;

    client_choose(&endpoint->nodes, &endpoint->credentials);
    do { /* without a status, the stream may have received a part of the body */
        client_stream(stream, &endpoint->response);
    } while (retry_wait(endpoint, endpoint->response.status != 0, &paused_ms));
}

void endpoint_get_as(struct endpoint *endpoint, const char *token, const char *url)
{
    const struct credentials own = endpoint->credentials;

    credentials_set_token(&endpoint->credentials, token);
    endpoint_call(endpoint, &(struct client_request){
                                .method = "GET", .url = url, .timeout_ms = CLIENT_CALL_TIMEOUT_MS});
    endpoint->credentials = own;
}

json_t *endpoint_get_status(struct endpoint *endpoint, const char *url)
{
    static const char path[] = "/v1/status/node";
    const struct nodes all = endpoint->nodes;
    struct nodes one = {.count = 1, .protects_token = all.protects_token};

    (void)snprintf(one.urls[0], NODES_URL_SIZE, "%s", url);
    endpoint->nodes = one;
    endpoint_get_as(endpoint, "", path);
    if (endpoint->response.status != HTTP_STATUS_OK) {
        (void)endpoint_fail(endpoint, path);
    }
    endpoint->nodes = all;
    return reply_parse(&endpoint->response);
}

bool endpoint_is_absent(const struct endpoint *endpoint)
{
    const struct client_response *response = &endpoint->response;

    return response->status == HTTP_STATUS_NOT_FOUND ||
           classify_error(response) == ERROR_TOKEN_NOT_FOUND;
}

bool endpoint_lacks_feature(const struct endpoint *endpoint)
{
    const struct client_response *response = &endpoint->response;

    return response->status == HTTP_STATUS_BAD_REQUEST ||
           response->status == HTTP_STATUS_NOT_FOUND ||
           response->status == HTTP_STATUS_NOT_IMPLEMENTED ||
           classify_consul_error(response) == CONSUL_ERROR_NO_FEATURE;
}

bool endpoint_has_acls_disabled(const struct endpoint *endpoint)
{
    return classify_error(&endpoint->response) == ERROR_ACL_DISABLED;
}

/* Returns false if the response is not a schema violation. */
static bool violation_record(struct endpoint *endpoint)
{
    json_t *violation = violation_parse(&endpoint->response);
    char *line = NULL;
    size_t size = 0;

    if (violation == NULL) {
        return false;
    }
    FILE *file = open_memstream(&line, &size);
    if (file != NULL) {
        violation_print(file, violation);
    }
    const bool is_printed = file != NULL && fclose(file) == 0;
    if (is_printed) {
        (void)report_error(endpoint->report, "%.*s", (int)strcspn(line, "\n"), line);
    }
    free(line);
    json_decref(violation);
    return is_printed;
}

bool endpoint_fail(struct endpoint *endpoint, const char *path)
{
    const struct client_response *response = &endpoint->response;
    const struct rk_bytes body = rk_buf_bytes(&response->body);
    const char *advice = response->advice;
    char cause[QUOTE_SIZE_MAX];

    if (violation_record(endpoint)) {
        return false;
    }
    if (endpoint->is_source && advice != NULL) { /* the default advice names the target's flags */
        advice = response->status == HTTP_STATUS_FORBIDDEN
                     ? "give a management token with --from-token-file or CONSUL_HTTP_TOKEN"
                 : endpoint->nodes.protects_token && response->status == 0
                     ? "with a token, an address without a scheme means HTTPS: pass Consul's CA "
                       "with --from-ca, or write http:// in --from to send the token unencrypted"
                     : "check the scheme of --from, and --from-ca, --from-cert and --from-key";
    }
    if (response->error[0] != '\0') {
        (void)snprintf(cause, sizeof(cause), "%s", response->error);
    } else {
        (void)snprintf(cause, sizeof(cause), "%u %.*s", response->status, (int)body.size,
                       body.size > 0 ? (const char *)body.data : "");
    }
    (void)report_error(endpoint->report, "%s %s%.*s: %s%s%s", endpoint_name(endpoint),
                       response->node, (int)strcspn(path, "?"), path, cause,
                       advice != NULL ? "; " : "", advice != NULL ? advice : "");
    endpoint->report->is_error_transient =
        (client_may_pass(response) && !endpoint_is_busy(endpoint)) ||
        (response->status == HTTP_STATUS_OK && *response->error != '\0');
    return false;
}

bool endpoint_check_unfiltered(struct endpoint *endpoint, const char *path)
{
    const struct client_response *response = &endpoint->response;
    const enum client_extent extent = response->readable.extent;

    if (extent == CLIENT_READS_ALL ||
        (extent == CLIENT_READS_UNKNOWN && response->omission == NULL)) {
        return true;
    }
    return report_error(
        endpoint->report, "ACLs hide part of %.*s in the %s: give a management token with %s",
        (int)strcspn(path, "?"), path, endpoint_name(endpoint),
        endpoint->is_source ? "--from-token-file"
                            : "--token-file; `raftkv acl bootstrap` creates the first one");
}

static json_t *response_parse(struct endpoint *endpoint, const char *path)
{
    const struct rk_bytes body = rk_buf_bytes(&endpoint->response.body);

    if (endpoint->response.status != HTTP_STATUS_OK) {
        (void)endpoint_fail(endpoint, path);
        return NULL;
    }
    if (!endpoint_check_unfiltered(endpoint, path)) {
        return NULL;
    }
    json_t *json = json_loadb((const char *)body.data, body.size, JSON_DECODE_ANY, NULL);
    if (json == NULL) {
        (void)report_error(endpoint->report, "the %s's response to %s is not JSON",
                           endpoint_name(endpoint), path);
    }
    return json;
}

json_t *endpoint_get(struct endpoint *endpoint, const char *path, const char *name)
{
    struct rk_buf url;
    json_t *json = NULL;

    rk_buf_init(&url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(&url, path);
    rk_percent_encode(rk_bytes_of(name), "", &url);
    rk_buf_append_byte(&url, '\0');
    client_response_reset(&endpoint->response);
    if (rk_buf_status(&url) == RK_OK) {
        const struct client_request request = {
            .method = "GET", .url = (const char *)url.data, .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
        call_with_retries(endpoint, &request, true);
        json = response_parse(endpoint, request.url);
    } else {
        (void)report_error(endpoint->report, "a name under %s is too long", path);
    }
    rk_buf_done(&url);
    return json;
}
