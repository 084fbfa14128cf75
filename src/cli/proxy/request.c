#include "cli/proxy/request.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/blocking_wait.h"
#include "base/net/cache_control.h"
#include "base/net/origin.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "cli/proxy/answer.h"
#include "cli/reply.h"

enum {
    TEXT_SIZE_MAX = 1 << 20, /* far above the largest head that the server accepts */
};

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Terminates the text. It still belongs to `buf`. */
static char *text_end(struct rk_buf *buf)
{
    rk_buf_append_byte(buf, '\0');
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
    return (char *)buf->data;
}

static const char *header_of(const struct http_request *http, const char *name)
{
    const char *value = http_request_header(http, name);

    return value != NULL ? value : "";
}

/* --- the query --- */

/* An iterator over the parameters. It must be run to its end, which frees it. */
struct query {
    const char *rest;
    struct rk_bytes raw; /* "name=value" as it was sent */
    struct rk_buf text;  /* the same, decoded */
    const char *value;
};

static struct query query_begin(const char *target)
{
    struct query query = {.rest = target + strcspn(target, "?")};

    rk_buf_init(&query.text, TEXT_SIZE_MAX);
    return query;
}

static bool query_next(struct query *query)
{
    if (*query->rest == '\0') {
        rk_buf_done(&query->text);
        return false;
    }
    query->rest++;
    query->raw =
        (struct rk_bytes){(const uint8_t *)query->rest, (uint32_t)strcspn(query->rest, "&")};
    query->rest += query->raw.size;
    rk_buf_reset(&query->text);
    if (rk_percent_decode(query->raw, true, &query->text) != RK_OK) {
        rk_buf_reset(&query->text); /* the node will refuse the request */
    }
    char *equals = strchr(text_end(&query->text), '=');
    query->value = "";
    if (equals != NULL && memchr(query->raw.data, '=', query->raw.size) != NULL) {
        *equals = '\0';
        query->value = equals + 1;
    }
    return true;
}

static bool query_is(const struct query *query, const char *name)
{
    return strcmp((const char *)query->text.data, name) == 0;
}

static uint64_t duration_ms(const char *text, uint64_t default_ms)
{
    int64_t ns = 0;

    return rk_parse_duration(text, &ns) == RK_OK && ns > 0 ? (uint64_t)ns / NS_PER_MS : default_ms;
}

static void query_read(struct proxy_request *request)
{
    for (struct query query = query_begin(request->target); query_next(&query);) {
        if (query_is(&query, "token") && request->token == NULL) {
            request->token = rk_heap_text(query.value);
        }
        if (query_is(&query, "node") && request->node == NULL) {
            request->node = rk_heap_text(query.value);
        }
        if (query_is(&query, "index")) {
            request->is_blocking |=
                rk_parse_u64(query.value, &request->index) == RK_OK && request->index > 0;
        } else if (query_is(&query, "hash")) {
            request->is_blocking |= *query.value != '\0';
        } else if (query_is(&query, "wait")) {
            request->wait_ms = rk_min_u64(duration_ms(query.value, BLOCKING_WAIT_DEFAULT_MS),
                                          BLOCKING_WAIT_MAX_MS);
        } else if (query_is(&query, "max_stale")) {
            request->age_max_ms = rk_min_u64(request->age_max_ms, duration_ms(query.value, 0));
        } else if (query_is(&query, "consistent") || query_is(&query, "leader")) {
            request->is_lookup &= rk_parse_flag_word(query.value) == RK_FLAG_NO;
        } else if (query_is(&query, "stale") || query_is(&query, "cached")) {
            request->allows_stale |= rk_parse_flag_word(query.value) != RK_FLAG_NO;
        } else if (request->is_lookup && query.raw.size > 0 && !query_is(&query, "token")) {
            rk_buf_printf(&request->key, "&%.*s", (int)query.raw.size,
                          (const char *)query.raw.data);
        }
    }
}

json_t *proxy_request_parameters(const struct proxy_request *request)
{
    json_t *parameters = json_object();

    for (struct query query = query_begin(request->target); query_next(&query);) {
        if (json_object_get(parameters, (const char *)query.text.data) == NULL) {
            json_object_set_new(parameters, (const char *)query.text.data,
                                json_string(query.value));
        }
    }
    return parameters;
}

char *proxy_encode(const char *text)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, UINT32_MAX);
    rk_percent_encode(rk_bytes_of(text), "", &encoded);
    return text_end(&encoded);
}

/* --- reading a request --- */

static void route_classify(struct proxy_request *request)
{
    enum { NODE = 1, TTL = 2, ALSO_GET = 4, DRAIN = 8 };
    static const struct {
        const char *prefix;
        unsigned traits;
    } routes[] = {
        {"/v1/agent/service", NODE},
        {"/v1/agent/check", NODE},
        {"/v1/agent/maintenance", NODE | DRAIN},
        {"/v1/agent/health/", NODE},
        {"/v1/agent/check/pass/", TTL | ALSO_GET},
        {"/v1/agent/check/warn/", TTL | ALSO_GET},
        {"/v1/agent/check/fail/", TTL | ALSO_GET},
        {"/v1/agent/check/update/", TTL},
        {"/v1/agent/check/deregister/", ALSO_GET},
        {"/v1/agent/service/deregister/", ALSO_GET | DRAIN},
        {"/v1/agent/service/maintenance/", DRAIN},
        {"/v1/catalog/deregister", DRAIN},
    };
    unsigned traits = 0;

    for (size_t i = 0; i < RK_COUNT_OF(routes); i++) {
        traits |= starts_with(request->target, routes[i].prefix) ? routes[i].traits : 0;
    }
    request->is_ordinary = (request->is_write && write_key_has_route(request->target)) ||
                           (request->http->method == HTTP_GET && (traits & ALSO_GET) != 0);
    request->takes_node = (traits & NODE) != 0;
    request->is_ttl_update = (traits & TTL) != 0;
    request->may_drain = (traits & DRAIN) != 0;
    if (write_key_is_needless(request->target, request->http->body)) {
        request->is_ordinary = false;
        request->is_repeatable = true;
    }
}

/* A request with an invalid ?queue is passed on like any other write, so that the node refuses it. */
static void queue_classify(struct proxy_request *request)
{
    const char *target = request->target;

    if ((request->http->method != HTTP_PUT && request->http->method != HTTP_POST) ||
        !(starts_with(target, "/v1/kv/") || starts_with(target, "/v1/locks/")) ||
        strchr(target, '?') == NULL) {
        return;
    }
    json_t *parameters = proxy_request_parameters(request);
    const char *session = reply_text(parameters, "acquire");
    const uint64_t wait_ms = duration_ms(reply_text(parameters, "queue"), UINT64_MAX);
    if (*session != '\0' && wait_ms <= BLOCKING_QUEUE_MAX_MS) {
        const char *key = strchr(target + strlen("/v1/"), '/');
        struct rk_buf place;
        rk_buf_init(&place, TEXT_SIZE_MAX);
        rk_buf_printf(&place, "%s%.*s", session, (int)strcspn(key, "?"), key);
        request->place = text_end(&place);
        request->wait_ms = wait_ms;
        request->is_queued = request->is_blocking = request->is_repeatable = true;
        request->is_ordinary = false;
    }
    json_decref(parameters);
}

/* A target can be a whole URL. It must not be able to change the host to which it is appended. */
static const char *without_authority(const char *target)
{
    const char *authority = *target != '/' ? strstr(target, "://") : NULL;
    const char *path = authority != NULL ? authority + 3 + strcspn(authority + 3, "/?") : target;

    return *path == '/' ? path : "/";
}

static bool is_query_execution(const char *target)
{
    static const char execute[] = "/execute";
    const char *end = target + strcspn(target, "?");

    return starts_with(target, "/v1/query/") && starts_with(end - strlen(execute), execute);
}

/* The order is that of a node. A web page is not a local user, so it never gets the default token. */
static void token_choose(struct proxy_request *request, struct credentials *credentials)
{
    static const char bearer[] = "Bearer ";
    const char *token = header_of(request->http, "X-Consul-Token");
    const char *authorization = header_of(request->http, "Authorization");

    if (request->token != NULL && *request->token != '\0') {
        return;
    }
    if (*token == '\0' && strncasecmp(authorization, bearer, strlen(bearer)) == 0) {
        token = authorization + strlen(bearer);
        token += strspn(token, " ");
    }
    if (*token == '\0' && !http_request_is_from_browser(request->http)) {
        (void)credentials_reload(credentials);
        token = credentials->token;
        request->has_default_token = *token != '\0';
    }
    rk_heap_free(request->token);
    request->token = rk_heap_text(token);
}

void proxy_request_init(struct proxy_request *request, const struct http_request *http,
                        struct credentials *credentials)
{
    const char *target = without_authority(http->target);
    const bool is_get = http->method == HTTP_GET || http->method == HTTP_HEAD;

    *request = (struct proxy_request){
        .http = http,
        .target = target,
        .is_write = !is_get && http->method != HTTP_OPTIONS,
        .is_stream = starts_with(target, "/v1/watch") || starts_with(target, "/v1/agent/monitor"),
        .is_prepared_query = is_query_execution(target),
        .is_dns = starts_with(target, PROXY_DNS_PATH),
        .wait_ms = BLOCKING_WAIT_DEFAULT_MS,
    };
    request->is_repeatable = !request->is_write || *header_of(http, "Idempotency-Key") != '\0' ||
                             starts_with(target, "/v1/session/renew/");
    request->is_lookup =
        is_get &&
        (starts_with(target, "/v1/health/") || starts_with(target, "/v1/catalog/") ||
         request->is_prepared_query || request->is_dns) &&
        cache_control_age_max(header_of(http, "Cache-Control"), &request->age_max_ms);
    rk_buf_init(&request->key, TEXT_SIZE_MAX);
    if (request->is_lookup) {
        rk_buf_printf(&request->key, "%.*s\n%s\n%s\n", (int)strcspn(target, "?"), target,
                      header_of(http, "Accept-Encoding"), header_of(http, "Origin"));
    }
    query_read(request);
    route_classify(request);
    request->is_blocking &= is_get && !request->is_stream && !request->is_prepared_query;
    request->wait_ms = request->is_blocking ? request->wait_ms : 0;
    queue_classify(request);
    request->is_open_ended =
        request->is_blocking || request->is_stream || starts_with(target, "/v1/apps/heartbeat/");
    token_choose(request, credentials);
}

void proxy_request_done(struct proxy_request *request)
{
    rk_heap_free(request->token);
    rk_heap_free(request->node);
    rk_heap_free(request->place);
    rk_heap_free(request->other_host);
    rk_heap_free(request->maintenance);
    rk_buf_done(&request->key);
}

bool proxy_request_has_path(const struct proxy_request *request, const char *path)
{
    return strcspn(request->target, "?") == strlen(path) && starts_with(request->target, path);
}

/* The node judges a page's origin, but only the proxy can see that the page's name was rebound to 127.0.0.1. Only its
 * headers tell such a page from a program, so a foreign Host never gets the proxy's own credentials. */
const char *proxy_request_refusal(const struct proxy_request *request,
                                  const struct credentials *credentials)
{
    const struct http_request *http = request->http;
    const char *name = http_request_header(http, "Host");
    struct rk_authority host;

    if (http_request_header(http, PROXY_HEADER) != NULL) {
        return "This address belongs to a proxy, not to a node";
    }
    const bool is_local = name == NULL || (rk_authority_parse(rk_bytes_of(name), &host) &&
                                           rk_host_is_loopback(host.host));
    if (!is_local && (request->has_default_token || credentials->cert != NULL ||
                      http_request_may_be_from_page(http))) {
        return "The Host is not local: address the proxy as localhost or 127.0.0.1";
    }
    return NULL;
}

/* --- passing it on --- */

/* libcurl would take '#' for the start of a fragment, and so address another key. */
static void target_append(struct rk_buf *target, struct rk_bytes text)
{
    rk_percent_encode(text, "!\"$%&'()*+,/:;<=>?@[\\]^`{|}", target);
}

char *proxy_request_target(const struct proxy_request *request, uint64_t elapsed_ms,
                           bool adds_cached)
{
    const char *original = request->target;
    const bool shortens_wait = request->is_blocking && (elapsed_ms > 0 || request->is_sliced);
    const uint64_t rest_ms = request->wait_ms > elapsed_ms ? request->wait_ms - elapsed_ms : 1;
    const char *wait = request->is_queued ? "queue" : "wait";
    const char *node = request->takes_node && request->node == NULL ? request->machine : NULL;
    char separator = '?';
    struct rk_buf target;

    rk_buf_init(&target, TEXT_SIZE_MAX);
    target_append(&target,
                  (struct rk_bytes){(const uint8_t *)original, (uint32_t)strcspn(original, "?")});
    node = request->takes_node && request->own_host != NULL ? request->own_host : node;
    node = request->other_host != NULL ? request->other_host : node;
    if (node != NULL && *node != '\0') {
        rk_buf_append_text(&target, "?node=");
        rk_percent_encode(rk_bytes_of(node), "", &target);
        separator = '&';
    }
    for (struct query query = query_begin(original); query_next(&query);) {
        if (!(shortens_wait && query_is(&query, wait)) &&
            !(node != NULL && query_is(&query, "node"))) {
            rk_buf_append_byte(&target, (uint8_t)separator);
            target_append(&target, query.raw);
            separator = '&';
        }
    }
    if (shortens_wait) { /* wait=0 would select the default */
        rk_buf_printf(&target, "&%s=%" PRIu64 "ms", wait,
                      request->is_sliced ? BLOCKING_QUEUE_SLICE_MS : rest_ms);
    }
    if (adds_cached) {
        rk_buf_printf(&target, "%ccached", separator);
    }
    return text_end(&target);
}

bool proxy_is_hop_header(const char *name)
{
    /* Without the headers of other proxies, a node attributes every request to this machine. */
    static const char *const names[] = {
        "Connection",       "Content-Length",    "Date",
        "Expect",           "Forwarded",         "Host",
        "HTTP2-Settings",   "Keep-Alive",        "TE",
        "Trailer",          "Transfer-Encoding", "Upgrade",
        "X-Forwarded-For",  "X-Forwarded-Host",  PROXY_NODE_HEADER,
        PROXY_QUEUE_HEADER, PROXY_LOCAL_HEADER,
    };

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        if ((*name | 0x20) == (*names[i] | 0x20) && strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void header_add(struct curl_slist **headers, const char *name, const char *value)
{
    struct rk_buf line;

    rk_buf_init(&line, TEXT_SIZE_MAX);
    rk_buf_printf(&line, "%s%s%s", name, *value != '\0' ? ": " : ";", value);
    *headers = curl_slist_append(*headers, text_end(&line));
    rk_buf_done(&line);
}

struct curl_slist *proxy_request_headers(const struct proxy_request *request)
{
    const struct http_request *http = request->http;
    struct curl_slist *headers = NULL;

    for (uint32_t i = 0; i < http->headers_count; i++) {
        const char *name = http->headers[i].name;
        if (!proxy_is_hop_header(name) &&
            !(request->other_host != NULL && strcasecmp(name, "Idempotency-Key") == 0) &&
            !(request->is_inspected && strcasecmp(name, "Accept-Encoding") == 0) &&
            !(request->has_default_token && strcasecmp(name, "X-Consul-Token") == 0)) {
            header_add(&headers, name, http->headers[i].value);
        }
    }
    if (request->has_default_token) {
        header_add(&headers, "X-Consul-Token", request->token);
    }
    if (request->machine != NULL) {
        header_add(&headers, PROXY_NODE_HEADER, request->machine);
    } else if (request->node != NULL &&
               strcmp(header_of(http, PROXY_NODE_HEADER), request->node) == 0) {
        /* The client has given up the name too, so its address must not stand for it (cli/own_host.h). */
        header_add(&headers, PROXY_NODE_HEADER, request->node);
    }
    if (request->maintenance != NULL) {
        header_add(&headers, PROXY_MAINTENANCE_HEADER, request->maintenance);
    }
    if (request->local_checks != NULL) {
        header_add(&headers, PROXY_LOCAL_HEADER, request->local_checks);
    }
    if (request->is_queued) {
        char after[sizeof(PROXY_QUEUE_AFTER "18446744073709551615")];
        (void)snprintf(after, sizeof(after), PROXY_QUEUE_AFTER "%" PRIu64, request->queue_after);
        header_add(&headers, PROXY_QUEUE_HEADER, after);
    }
    if (request->own_key[0] != '\0') {
        header_add(&headers, "Idempotency-Key", request->own_key);
    }
    if (http_request_is_from_browser(http)) { /* the node compares it with Origin */
        header_add(&headers, "X-Forwarded-Host", header_of(http, "Host"));
    }
    /* These turn off libcurl's own headers. */
    headers = curl_slist_append(headers, "Accept:");
    headers = curl_slist_append(headers, "Content-Type:");
    return curl_slist_append(headers, "Expect:");
}
