/* probe_steps.c -- the state machine of one probe. It resolves the host once, then validates and tries
 * each address until one connects. A redirect is validated again and uses the same address, on any port. Only a
 * prober on the checked machine follows one to another address of that machine. */
#include <errno.h>
#include <strings.h>
#include <sys/epoll.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "checks/connector.h"
#include "checks/probe_internal.h"
#include "registry/check.h"
#include "registry/probed.h"

static const char not_followed[] = "redirect not followed: ";

static void transfer_drop(struct probe *probe)
{
    struct probe_transfer *transfer = probe->transfer;

    if (transfer == NULL) {
        return;
    }
    if (transfer->easy != NULL) {
        (void)curl_multi_remove_handle(probe->prober->multi, transfer->easy);
    } else {
        (void)epoll_ctl(probe->prober->plain_epoll, EPOLL_CTL_DEL, transfer->socket, NULL);
    }
    probe_transfer_free(transfer);
    probe->transfer = NULL;
}

static void due_set(struct probe *probe, uint64_t due_ms)
{
    probe->due_ms = due_ms;
    if (due_ms < probe->prober->due_ms) {
        probe->prober->due_ms = due_ms;
    }
}

static void enter(struct probe *probe, enum probe_phase phase)
{
    transfer_drop(probe);
    TAILQ_REMOVE(&probe->prober->probes[probe->phase], probe, link);
    probe->phase = phase;
    TAILQ_INSERT_TAIL(&probe->prober->probes[phase], probe, link);
    due_set(probe, probe->deadline_ms);
}

/* ---- results ---- */

/* Replaces the result so far; more text may be appended. */
static void report(struct probe *probe, enum probe_connection connection, const char *text)
{
    probe->connection = connection;
    rk_buf_reset(&probe->output);
    probe_output_append(&probe->output, probe->plan.title);
    probe_output_append(&probe->output, REGISTRY_RESULT_TEXT);
    probe_output_append(&probe->output, text);
}

static void end(struct probe *probe, enum probe_connection connection, const char *text)
{
    report(probe, connection, text);
    enter(probe, PROBE_ENDED);
}

/* Names the address, unless the title does. An address that depends on the order in DNS would change the output between runs. */
static void dialed_append(struct probe *probe)
{
    const struct probe_plan *plan = &probe->plan;
    const bool is_redirected = plan->redirects_count > 0;
    char endpoint[PROBE_ENDPOINT_SIZE];

    if ((is_redirected || strcmp(probe->dialed, plan->url.host) != 0) &&
        !(probe->has_choice && (is_redirected || probe->connection == PROBE_ANSWERED))) {
        probe_endpoint_write(probe->dialed, plan->url.port, endpoint);
        rk_buf_printf(&probe->output, " (dialed %s)", endpoint);
    }
}

/* Records the failure of one address. The most informative failure, which is the first in enum order,
 * becomes the result, and among equal ones that of the lowest address. Returns whether this failure did. */
static bool address_failed(struct probe *probe, enum probe_connection connection, const char *text)
{
    char address[RK_IP_TEXT_SIZE];

    rk_ip_write(probe->addresses.at[probe->tried_count].bytes, address);
    const bool should_report =
        probe->tried_count == 0 || connection < probe->connection ||
        (connection == probe->connection && strcmp(address, probe->dialed) < 0);
    if (should_report) {
        memcpy(probe->dialed, address, sizeof address);
        report(probe, connection, text);
    }
    if (should_report && connection != PROBE_FORBIDDEN) {
        dialed_append(probe);
    }
    probe->tried_count++;
    const bool is_over =
        connection == PROBE_ANSWERED || probe->tried_count == probe->addresses.count;
    enter(probe, is_over ? PROBE_ENDED : PROBE_READY);
    return should_report;
}

static void forbid(struct probe *probe, const struct target_address *address, const char *reason)
{
    char host[RK_IP_TEXT_SIZE];
    char endpoint[PROBE_ENDPOINT_SIZE];

    rk_ip_write(address->bytes, host);
    probe_endpoint_write(host, probe->plan.url.port, endpoint);
    /* A service that redirects to a forbidden port has failed its check. As "not run", it would never be deregistered. */
    const bool is_redirected = probe->has_moved || probe->plan.url.port != probe->plan.first_port;
    if (is_redirected) {
        end(probe, PROBE_ANSWERED, not_followed);
    }
    if (is_redirected || address_failed(probe, PROBE_FORBIDDEN, "")) {
        probe_output_append(&probe->output, endpoint);
        probe_output_append(&probe->output, " is forbidden: ");
        probe_output_append(&probe->output, reason);
    }
}

/* ---- connecting ---- */

/* Programs put their bind address into their checks, so a wildcard is treated like localhost. */
static void host_choose(struct probe *probe, struct rk_bytes instance_host)
{
    const char *host = probe->plan.url.host;
    const char *named = target_host_is_wildcard(host) ? "localhost" : host;

    (void)probe_text_copy(instance_host, probe->host, sizeof probe->host);
    const bool is_elsewhere = instance_host.size > 0 && !target_host_is_loopback(probe->host);
    const bool means_host = is_elsewhere && target_host_is_loopback(named);
    const bool is_local = probe->prober->options.is_nearby != NULL;
    struct target_addresses own;
    const bool has_fallback = means_host && is_local && target_host_parse(probe->host, &own);

    if (!means_host || is_local) {
        memcpy(probe->host, named, strlen(named) + 1);
    }
    if (target_host_parse(probe->host, &probe->addresses) && has_fallback) {
        probe->addresses.at[probe->addresses.count++] = own.at[0];
    }
}

/* An origin given as a host name is trusted: it comes from a member's configuration, not from a client. */
static void origin_take(struct probe *probe, struct rk_bytes origin)
{
    struct target_addresses addresses = {.count = 0};
    char name[TARGET_NAME_SIZE] = "";

    (void)probe_text_copy(origin, name, sizeof name);
    probe->has_origin = target_host_parse(name, &addresses);
    probe->origin = addresses.at[0];
    probe->is_host_origin = origin.size > 0 && strcmp(name, probe->host) == 0;
}

void probe_begin(struct prober *prober, const struct probe_request *request)
{
    struct probe *probe = rk_heap_alloc(sizeof *probe);

    *probe =
        (struct probe){.prober = prober, .cookie = request->cookie, .status = REGISTRY_CRITICAL};
    TAILQ_INSERT_TAIL(&prober->probes[PROBE_READY], probe, link);
    const char *fault = probe_plan_init(&probe->plan, request->check);
    rk_buf_init(&probe->output, probe->plan.output_size_max);
    host_choose(probe, request->host);
    origin_take(probe, request->origin);
    if (fault != NULL) {
        end(probe, PROBE_INVALID, fault);
    }
}

void probe_free(struct probe *probe)
{
    transfer_drop(probe);
    TAILQ_REMOVE(&probe->prober->probes[probe->phase], probe, link);
    probe_plan_done(&probe->plan);
    rk_buf_done(&probe->output);
    rk_heap_free(probe);
}

void probe_poll(struct probe *probe)
{
    struct probe_transfer *transfer = probe->transfer;

    if (transfer->open_errno == EINPROGRESS) {
        transfer->open_errno = connector_progress(transfer->socket);
    }
    if (transfer->open_errno != EINPROGRESS) {
        probe_transferred(probe, transfer->open_errno == 0 ? CURLE_OK : CURLE_COULDNT_CONNECT);
    }
}

/* If epoll_ctl() fails, the probe is polled at its timeout. */
static void plain_start(struct probe *probe, const struct target_address *address)
{
    struct epoll_event event = {.events = EPOLLOUT, .data.ptr = probe};

    probe->transfer = probe_transfer_connect(address, probe->plan.url.port);
    if (probe->transfer->open_errno == EINPROGRESS) {
        (void)epoll_ctl(probe->prober->plain_epoll, EPOLL_CTL_ADD, probe->transfer->socket, &event);
    } else {
        probe_poll(probe);
    }
}

/* Divides the remaining time among the untried addresses, so that an unresponsive one cannot use it all. */
static void transfer_start(struct probe *probe, const struct target_address *address)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const uint64_t left_ms = probe->deadline_ms > now_ms ? probe->deadline_ms - now_ms : 0;

    enter(probe, PROBE_TRANSFERRING);
    due_set(probe, now_ms + left_ms / (probe->addresses.count - probe->tried_count));
    if (probe->plan.kind == PROBE_KIND_TCP && !probe->plan.url.is_tls) {
        plain_start(probe, address);
        return;
    }
    probe->transfer = probe_transfer_new(&probe->plan, address, probe->prober->options.tls, probe);
    if (probe->transfer->refusal != CURLE_OK) {
        end(probe, PROBE_NOT_TRIED, curl_easy_strerror(probe->transfer->refusal));
        return;
    }
    const CURLMcode code = curl_multi_add_handle(probe->prober->multi, probe->transfer->easy);
    RK_ASSERT(code == CURLM_OK);
}

static void address_try(struct probe *probe)
{
    const struct target_address *address = &probe->addresses.at[probe->tried_count];
    const struct target_address *origin = probe->has_origin ? &probe->origin : NULL;
    const struct prober_options *options = &probe->prober->options;
    const bool is_local = options->is_nearby != NULL;
    const bool is_nearby =
        is_local && (target_is_loopback(address) || options->is_nearby(options->context, address));
    const struct target target = {
        .address = *address,
        .port = probe->plan.url.port,
        .origin = probe->is_host_origin || is_nearby ? address : origin,
        .is_health_request = probe_plan_is_health_request(&probe->plan),
    };
    const enum target_verdict verdict = probe_rules_validate(&probe->prober->rules, target);

    if (probe->has_moved && !is_nearby) {
        forbid(probe, &target.address, "it is on another machine");
    } else if (verdict == TARGET_NOT_LISTED && is_local) {
        forbid(probe, &target.address,
               "this is neither the proxy's machine nor one of its containers, and the proxy's "
               "--check-targets does not list it");
    } else if (verdict != TARGET_ALLOWED) {
        forbid(probe, &target.address, target_verdict_text(verdict));
    } else if (!connector_permits(&target.address)) {
        forbid(probe, &target.address, "RK_LOOPBACK_ONLY is set, which overrides check-targets");
    } else {
        transfer_start(probe, &target.address);
    }
}

void probe_advance(struct probe *probe)
{
    const struct prober *prober = probe->prober;
    const bool is_resolved = probe->addresses.count > 0;

    /* Time spent in the queue does not count towards the timeout. */
    if (probe->deadline_ms == 0) {
        probe->deadline_ms = rk_monotonic_ms() + probe->plan.timeout_ms;
    }
    if (!is_resolved && !resolver_start_lookup(prober->resolver, probe->host)) {
        end(probe, PROBE_NOT_TRIED, "too many name lookups are under way");
    } else if (!is_resolved ||
               probe_rules_refresh(&prober->rules, probe->plan.url.port, prober->resolver)) {
        enter(probe, PROBE_RESOLVING);
    } else {
        address_try(probe);
    }
}

void probe_resolved(struct probe *probe, const struct resolver_answer *answer)
{
    if (probe->addresses.count == 0) {
        if (strcmp(probe->host, answer->name) != 0) {
            return;
        }
        probe->addresses = resolver_first_addresses(answer);
        probe->has_choice = probe->addresses.count > 1;
    }
    if (probe->addresses.count > 0) {
        enter(probe, PROBE_READY);
    } else {
        end(probe, PROBE_NOT_TRIED, REGISTRY_UNRESOLVED_TEXT);
        probe_output_append(&probe->output, probe->host);
    }
}

/* ---- handling the response ---- */

static void redirect(struct probe *probe, const char *location)
{
    const struct target_address answered = probe->transfer->address;
    const bool is_local = probe->prober->options.is_nearby != NULL;
    const bool is_here = is_local && connector_is_local(&answered);
    const char *host = probe->plan.url.host;
    char before[sizeof probe->plan.url.host];
    char address[RK_IP_TEXT_SIZE];
    char masked[PROBE_TARGET_SIZE];

    memcpy(before, host, sizeof before);
    rk_ip_write(answered.bytes, address);
    const char *fault = probe_plan_redirect(&probe->plan, probe->transfer->answer.status, location);
    /* A container means itself by localhost, and must not make its machine fetch from the machine's own ports. */
    const bool is_same = strcasecmp(host, before) == 0 || strcasecmp(host, address) == 0 ||
                         (is_local && !is_here && target_host_is_loopback(host));
    if (fault == NULL && !is_same && !is_here) {
        fault = "another host is forbidden, whatever check-targets lists";
    }
    if (fault != NULL) {
        report(probe, PROBE_ANSWERED, not_followed);
        probe_output_append(&probe->output, fault);
        probe_output_append(&probe->output, ": ");
        probe_output_append(&probe->output,
                            registry_target_mask(rk_bytes_of(location), masked, sizeof masked));
    }
    probe->addresses = (struct target_addresses){.count = 1, .at = {answered}};
    if (fault == NULL && !is_same) {
        probe->has_moved = true;
        probe->addresses.count = 0;
        host_choose(probe, rk_bytes_of(address));
    }
    probe->tried_count = 0;
    enter(probe, fault != NULL ? PROBE_ENDED : PROBE_READY);
}

static void conclude(struct probe *probe)
{
    report(probe, PROBE_ANSWERED, "");
    probe->status =
        probe_answer_evaluate(&probe->transfer->answer, probe->plan.kind, &probe->output);
    enter(probe, PROBE_ENDED);
}

/* As in Consul, the HTTP status decides the result, even if reading the body fails. */
static bool is_decided(const struct probe *probe)
{
    const struct probe_answer *answer = &probe->transfer->answer;

    return probe->plan.kind == PROBE_KIND_HTTP ? answer->has_head : answer->grpc_status[0] != '\0';
}

void probe_transferred(struct probe *probe, CURLcode code)
{
    struct probe_transfer *transfer = probe->transfer;
    const char *location = probe->plan.follows_redirects ? probe_transfer_location(transfer) : NULL;

    if (code != CURLE_OK && !is_decided(probe)) {
        (void)address_failed(probe, probe_transfer_connection(transfer, code),
                             probe_transfer_fault(transfer, code));
    } else if (probe->plan.kind == PROBE_KIND_HTTP && !is_decided(probe)) {
        (void)address_failed(probe, PROBE_ANSWERED, "the answer ends within its headers");
    } else if (location != NULL) {
        redirect(probe, location);
    } else {
        conclude(probe);
    }
}

void probe_overdue(struct probe *probe)
{
    if (probe->phase == PROBE_RESOLVING) {
        end(probe, PROBE_NOT_TRIED, "timeout: " REGISTRY_UNRESOLVED_TEXT);
        probe_output_append(&probe->output, probe->addresses.count == 0
                                                ? probe->host
                                                : "the name of a member that uses this port");
    } else if (!connector_is_connected(probe->transfer->socket)) {
        (void)address_failed(probe, PROBE_SILENT, REGISTRY_NOT_ACCEPTED_TEXT);
    } else if (probe->due_ms < probe->deadline_ms) {
        due_set(probe, probe->deadline_ms);
    } else if (is_decided(probe)) {
        conclude(probe);
    } else {
        rk_ip_write(probe->transfer->address.bytes, probe->dialed);
        end(probe, PROBE_ANSWERED, "timeout: no answer within ");
        rk_duration_append(probe->plan.timeout_ms, &probe->output);
        dialed_append(probe);
    }
}
