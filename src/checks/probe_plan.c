#include "checks/probe_plan.h"

#include <stdio.h>

#include "base/time_units.h"
#include "checks/probe.h"
#include "checks/probe_grpc.h"
#include "checks/probe_headers.h"
#include "registry/probed.h"

enum { REDIRECTS_MAX = 10, BODY_SIZE_MAX = 2 * REGISTRY_TEXT_SIZE_MAX };

bool probe_text_copy(struct rk_bytes text, char *ret, size_t size)
{
    const struct rk_bytes part = {text.data, text.size < size ? text.size : (uint32_t)size - 1};

    rk_bytes_copy(ret, part);
    ret[part.size] = '\0';
    return strlen(ret) == text.size;
}

/* Truncates a long target, to leave room for the result in the output. */
static void title_set(struct probe_plan *plan, const char *kind, const char *verb,
                      const char *target)
{
    char masked[PROBE_TARGET_SIZE];

    (void)snprintf(plan->title, sizeof plan->title, "%.8s %.32s %.980s", kind, verb,
                   registry_target_mask(rk_bytes_of(target), masked, sizeof masked));
}

static const char *http_read(struct probe_plan *plan, const struct registry_record *check,
                             const char *target)
{
    const struct rk_bytes method = registry_text(check, REGISTRY_CHECK_METHOD);
    const struct rk_bytes body = registry_text(check, REGISTRY_CHECK_BODY);
    const bool is_method =
        method.size == 0 ||
        (probe_is_token(method) && probe_text_copy(method, plan->method, sizeof plan->method));

    title_set(plan, "HTTP", is_method ? plan->method : "check", target);
    if (!is_method) {
        return "Method must be one word";
    }
    if (target[0] == '/') { /* launch.c has replaced any other path */
        return "a path needs a service with a port: give the service a Port, or the check a URL";
    }
    plan->follows_redirects = registry_number(check, REGISTRY_CHECK_DISABLE_REDIRECTS) == 0;
    rk_buf_append(&plan->body, body.data, body.size);
    const char *fault =
        probe_headers_read(&plan->headers, registry_text(check, REGISTRY_CHECK_HEADER));
    probe_headers_default(&plan->headers, "Accept", "text/plain, text/*, */*");
    probe_headers_default(&plan->headers, "Connection", "close");
    probe_headers_default(&plan->headers, "Content-Type", "");
    return fault != NULL ? fault : probe_url_set(&plan->url, target);
}

static const char *tcp_read(struct probe_plan *plan, const struct registry_record *check,
                            const char *target)
{
    const bool is_tls = registry_number(check, REGISTRY_CHECK_TCP_USE_TLS) != 0;

    title_set(plan, is_tls ? "TCP+TLS" : "TCP", "connect", target);
    return probe_url_set_endpoint(&plan->url, target, is_tls, "/");
}

/* `target` is HOST:PORT[/SERVICE], and is split in place. */
static const char *grpc_read(struct probe_plan *plan, const struct registry_record *check,
                             char *target)
{
    const bool is_tls = registry_number(check, REGISTRY_CHECK_GRPC_USE_TLS) != 0;
    char *end = target + strcspn(target, "/");

    title_set(plan, "gRPC", "check", target);
    probe_grpc_request(*end == '/' ? end + 1 : "", &plan->body);
    *end = '\0';
    memcpy(plan->method, "POST", sizeof "POST");
    probe_headers_default(&plan->headers, "Content-Type", "application/grpc");
    probe_headers_default(&plan->headers, "TE", "trailers");
    return probe_url_set_endpoint(&plan->url, target, is_tls, PROBE_GRPC_PATH);
}

static const char *target_read(struct probe_plan *plan, const struct registry_record *check)
{
    static const uint8_t tags[] = {[PROBE_KIND_HTTP] = REGISTRY_CHECK_HTTP,
                                   [PROBE_KIND_TCP] = REGISTRY_CHECK_TCP,
                                   [PROBE_KIND_GRPC] = REGISTRY_CHECK_GRPC};
    char target[PROBE_TARGET_SIZE];

    if (!probe_text_copy(registry_text(check, tags[plan->kind]), target, sizeof target)) {
        return "the target holds a NUL";
    }
    if (target[0] == '\0') {
        return "it has no HTTP, TCP or GRPC target";
    }
    if (plan->kind == PROBE_KIND_GRPC) {
        return grpc_read(plan, check, target);
    }
    return plan->kind == PROBE_KIND_HTTP ? http_read(plan, check, target)
                                         : tcp_read(plan, check, target);
}

/* A check without TLS needs the name too, because a redirect can lead to https. */
static const char *server_name_read(struct probe_plan *plan, struct rk_bytes name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:";

    if (!probe_text_copy(name, plan->server_name, sizeof plan->server_name) ||
        strspn(plan->server_name, allowed) != name.size) {
        plan->tls_fault = "TLSServerName must be a host name";
    }
    return plan->url.is_tls ? plan->tls_fault : NULL;
}

static enum probe_kind kind_of(const struct registry_record *check)
{
    if (registry_text(check, REGISTRY_CHECK_GRPC).size > 0) {
        return PROBE_KIND_GRPC;
    }
    return registry_text(check, REGISTRY_CHECK_HTTP).size > 0 ? PROBE_KIND_HTTP : PROBE_KIND_TCP;
}

const char *probe_plan_init(struct probe_plan *plan, const struct registry_record *check)
{
    const uint64_t timeout_ns = registry_number(check, REGISTRY_CHECK_TIMEOUT);
    const uint32_t size = (uint32_t)registry_number(check, REGISTRY_CHECK_OUTPUT_SIZE_MAX);

    *plan = (struct probe_plan){
        .kind = kind_of(check),
        .title = "Check",
        .method = "GET",
        .verifies = registry_number(check, REGISTRY_CHECK_TLS_SKIP_VERIFY) == 0,
        .output_size_max =
            size > 0 && size < REGISTRY_TEXT_SIZE_MAX ? size : REGISTRY_TEXT_SIZE_MAX,
        .timeout_ms =
            timeout_ns > 0 ? (timeout_ns + NS_PER_MS - 1) / NS_PER_MS : PROBE_TIMEOUT_DEFAULT_MS,
    };
    rk_buf_init(&plan->body, BODY_SIZE_MAX);
    const char *fault = target_read(plan, check);
    plan->first_port = plan->url.port;
    probe_headers_default(&plan->headers, "User-Agent", "RaftKV Health Check");
    return fault != NULL
               ? fault
               : server_name_read(plan, registry_text(check, REGISTRY_CHECK_TLS_SERVER_NAME));
}

void probe_plan_done(struct probe_plan *plan)
{
    probe_url_done(&plan->url);
    curl_slist_free_all(plan->headers);
    rk_buf_done(&plan->body);
}

const char *probe_plan_redirect(struct probe_plan *plan, uint32_t status, const char *location)
{
    if (plan->redirects_count == REDIRECTS_MAX) {
        return "stopped after 10 redirects";
    }
    plan->redirects_count++;
    if (status != 307 && status != 308 && strcmp(plan->method, "HEAD") != 0) {
        memcpy(plan->method, "GET", sizeof "GET");
        rk_buf_reset(&plan->body);
    }
    const char *fault = probe_url_redirect(&plan->url, location);
    return fault == NULL && plan->url.is_tls ? plan->tls_fault : fault;
}

bool probe_plan_is_health_request(const struct probe_plan *plan)
{
    return plan->kind == PROBE_KIND_HTTP && plan->body.size == 0 &&
           probe_url_is_health_request(&plan->url, plan->method);
}
