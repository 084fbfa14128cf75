/* gateway_audit.c -- logs each write request to this node, successful or not, each backup, and reads of secrets.
 *
 * The query, headers and body are never logged. Names come from the request's command or key. */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>

#include "acl/secret_prefixes.h"
#include "api/caller.h"
#include "api/request.h"
#include "api/router.h"
#include "api/secret_reads.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/frame.h"
#include "base/log_file.h"
#include "base/text/json_read.h"
#include "http/listener.h"
#include "server/gateway_internal.h"
#include "server/read_summaries.h"
#include "statemachine/access/subjects.h"

/* Rejected requests are logged at a limited rate, so that anonymous clients cannot fill the disk. */
enum {
    REFUSALS_PER_TICK_MAX = 100,
    REFUSALS_PERIOD_MS = 60 * 60 * 1000,
    REFUSALS_EQUAL_MAX = 10, /* in a period, like the next */
    REFUSALS_OF_CLIENT_MAX = 1000,
    REFUSALS_REPORT_MS = 60 * 1000,
};

static read_summaries_report secret_read_write;

enum rk_status gateway_audit_open(struct gateway *gateway, char *error)
{
    const char *path = gateway->options->audit_log;
    char cause[64];

    gateway->is_audited = *path != '\0';
    gateway->secret_reads =
        gateway->is_audited ? read_summaries_new(secret_read_write, gateway) : NULL;
    if (!gateway->is_audited || strcmp(path, "-") == 0) {
        return RK_OK;
    }
    gateway->audit_file = rk_log_file_open(path, "audit", gateway->options->audit_log_max_size);
    if (gateway->audit_file == NULL) {
        (void)snprintf(error, HTTP_LISTENER_ERROR_SIZE, "audit-log %.128s: %.63s", path,
                       strerror_r(errno, cause, sizeof(cause)));
        return RK_IO;
    }
    return RK_OK;
}

void gateway_audit_reopen(struct gateway *gateway)
{
    if (gateway->audit_file != NULL) {
        rk_log_file_reopen(gateway->audit_file);
    }
}

static void line_write(const struct gateway *gateway, const char *event,
                       const struct rk_log_field *fields, bool is_refusal)
{
    if (gateway->audit_file == NULL ||
        !rk_log_file_write(gateway->audit_file, event, fields, is_refusal)) {
        rk_log_write_untapped(RK_LOG_INFO, "audit", event, fields);
    }
}

void gateway_audit_tick(struct gateway *gateway)
{
    const bool is_due = rk_monotonic_ms() >= gateway->refusals_due_ms;
    const uint64_t count = is_due ? atomic_exchange(&gateway->refusals_left_out, 0) : 0;
    const struct rk_log_field fields[] = {RK_U64("count", count), RK_END};

    if (gateway->secret_reads != NULL) {
        read_summaries_tick(gateway->secret_reads, rk_monotonic_ms());
    }
    if (gateway->audit_file != NULL) {
        node_meters(gateway->node)->upkeep.audit_lost_count =
            rk_log_file_recent_losses(gateway->audit_file);
    }
    gateway->refusals_count = 0;
    if (count > 0) {
        line_write(gateway, "refusals_left_out", fields, true);
        gateway->refusals_due_ms = rk_monotonic_ms() + REFUSALS_REPORT_MS;
    }
}

/* -- the request -- */

static void subject_add(struct rk_buf *texts, const char *what, const char *name)
{
    rk_buf_append(texts, what, strlen(what) + 1);
    rk_buf_append(texts, name, strlen(name) + 1);
    rk_buf_append_byte(texts, 0);
}

static void bytes_add(struct rk_buf *texts, const char *what, struct rk_bytes bytes)
{
    char name[SM_SUBJECT_SIZE_MAX] = "";

    if (bytes.size > 0) {
        memcpy(name, bytes.data, bytes.size < sizeof(name) ? bytes.size : sizeof(name) - 1);
    }
    subject_add(texts, what, name);
}

/* For a request that produced no command. Logs only KV keys: other paths may have a secret in place of an
 * ID. */
static void key_add(struct rk_buf *texts, const struct api_call *api)
{
    const bool is_key = api->route->rest != NULL && strcmp(api->route->rest, "key") == 0;

    bytes_add(texts, "", is_key ? request_key(api) : (struct rk_bytes){.size = 0});
}

void gateway_audit_begin(struct call *call)
{
    const struct api_call *api = &call->api;

    rk_buf_reset(&call->subjects);
    if (api->is_proposal) {
        sm_subjects_append(rk_frame_body(rk_buf_bytes(&api->frame)), &call->subjects);
    }
    for (uint32_t i = 0; api->action == API_ADMIN && i < api->admin->items_count; i++) {
        const struct admin_item *item = &api->admin->items[i];
        if (item->who[0] != '\0') {
            subject_add(&call->subjects, "member", item->who);
        }
        if (item->name[0] != '\0' && strcmp(item->name, item->who) != 0) {
            subject_add(&call->subjects, "member", item->name);
        }
    }
}

/* -- the outcome -- */

/* Session renewals and TTL updates that change nothing would flood the audit log. */
static bool is_sign_of_life(const struct call *call, const struct http_response *response)
{
    const char *what = call->subjects.size > 0 ? (const char *)call->subjects.data : "";

    return response->status == 200 &&
           (strcmp(what, "session-renew") == 0 ||
            (strcmp(what, "check-set") == 0 && call->request.result.modify_index == 0));
}

static bool is_audited(const struct call *call, const struct http_response *response)
{
    const struct api_route *route = call->api.route;

    if (route == NULL || route->method == HTTP_GET) {
        return route != NULL && route->needs.level == ACL_WRITE; /* a backup */
    }
    const bool only_reads = call->api.action == API_READ && !call->api.wants_refresh;
    /* Anybody can start a single sign-on, which changes nothing. */
    const bool starts_login =
        route->is_of_acl && route->finish_write == NULL && response->status == 200;
    return !only_reads && !starts_login && !is_sign_of_life(call, response);
}

/* A heartbeat is logged as soon as it is stored, because it may then wait for minutes. That wait can still fail. */
static bool is_failed_offer(const struct call *call, const struct http_response *response)
{
    return call->api.waits_after_write && call->api.action == API_READ &&
           !call->api.wants_refresh && response->status != 200;
}

static const char *outcome_of(const struct call *call, const struct http_response *response)
{
    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (strcmp(response->headers[i].name, "X-Raftkv-Outcome") == 0 &&
            strcmp(response->headers[i].value, "unknown") == 0) {
            return "unknown";
        }
    }
    if (response->status == 403) {
        return "denied";
    }
    return response->status < 300 && call->request.result.reason == SM_DONE ? "done" : "not-done";
}

/* Extracts the log index from the body of the leader's response to a forwarded membership change. */
static raft_index relayed_index(const struct client_admin *admin)
{
    static const char *const names[] = {"index"};
    struct rk_json_value body;
    struct rk_json_value value = {.kind = RK_JSON_NULL};
    struct rk_json_fault fault;
    raft_index index = 0;

    if (rk_json_read(rk_buf_bytes(&admin->body), &body, &fault) == RK_OK &&
        body.kind == RK_JSON_OBJECT) {
        rk_json_pick(&body, names, 1, &value);
    }
    return rk_json_read_u64(&value, &index) == RK_OK ? index : 0;
}

static raft_index index_of(const struct client_request *request)
{
    if (request->admin != NULL) {
        return request->admin->is_relayed ? relayed_index(request->admin)
                                          : request->admin->outcome.index;
    }
    return request->restore != NULL ? request->restore->index : request->result.index;
}

static const char *accessor_of(const struct api_access *access, char text[RK_UUID_TEXT_SIZE])
{
    if (access == NULL || !access->token.exists) {
        return access == NULL ? "none" : "unknown";
    }
    rk_uuid_format(&access->token.rights.accessor, text);
    return text;
}

/* Fills up to three fields, followed by RK_END. Returns the next subject. */
static const char *subject_take(const char *text, struct rk_log_field *fields)
{
    static const char *const names[] = {"what", "name", "node"};

    for (uint32_t i = 0; i < 3; i++, text += strlen(text) + 1) {
        if (*text != '\0') {
            *fields++ = RK_TEXT(names[i], text);
        }
    }
    *fields = RK_END;
    return text;
}

static void lines_write(const struct call *call, struct rk_log_field *fields, uint32_t count)
{
    const char *first = (const char *)call->subjects.data;

    for (const char *next = first; next < first + call->subjects.size;) {
        next = subject_take(next, fields + count);
        line_write(call->loop->gateway, "request", fields, false);
    }
}

static uint32_t subjects_count(const struct rk_buf *texts)
{
    struct rk_log_field unused[4];
    const char *first = (const char *)texts->data;
    uint32_t count = 0;

    for (const char *next = first; next < first + texts->size; count++) {
        next = subject_take(next, unused);
    }
    return count;
}

/* Adds to the count of `hash` and returns it. A collision or a race lowers a count, which only causes more records. */
static uint32_t tally_add(struct gateway *gateway, uint32_t hash, uint32_t amount)
{
    _Atomic uint64_t *place = &gateway->refusal_tallies[hash % REFUSAL_TALLIES_COUNT];
    const uint64_t tally = *place;
    const uint32_t count = (tally >> 32 == hash ? (uint32_t)tally : 0) + amount;

    if (amount > 0) {
        *place = (uint64_t)hash << 32 | count;
    }
    return count;
}

static uint32_t hash_add(uint32_t hash, const char *text)
{
    return rk_crc32c(hash, text, strlen(text) + 1);
}

/* `client` is a hash of the token, the address and the status. */
static void refusal_write(const struct call *call, uint32_t client, struct rk_log_field *fields,
                          uint32_t count)
{
    struct gateway *gateway = call->loop->gateway;
    const uint64_t period = rk_monotonic_ms() / REFUSALS_PERIOD_MS;
    const uint32_t sender = rk_crc32c(client, &period, sizeof(period));
    const uint32_t route = hash_add(sender + call->api.route->method, call->api.route->path);
    const uint32_t request = rk_crc32c(route, call->subjects.data, call->subjects.size);

    if (tally_add(gateway, request, 0) >= REFUSALS_EQUAL_MAX ||
        tally_add(gateway, sender, 0) >= REFUSALS_OF_CLIENT_MAX ||
        gateway->refusals_count++ >= REFUSALS_PER_TICK_MAX ||
        (gateway->audit_file != NULL && rk_log_file_is_behind(gateway->audit_file))) {
        gateway->refusals_left_out++;
        return;
    }
    (void)tally_add(gateway, request, 1);
    (void)tally_add(gateway, sender, 1);
    const uint32_t operations = subjects_count(&call->subjects);
    if (operations > 1) {
        fields[count++] = RK_U64("operations", operations);
    }
    (void)subject_take((const char *)call->subjects.data, fields + count);
    line_write(gateway, "request", fields, true);
}

/* -- reads of secrets -- */

/* `read` has a NUL-terminated string for each of the names. */
static void secret_read_write(void *context, struct rk_bytes read, uint64_t count)
{
    static const char *const names[] = {"accessor", "from", "route", "subject", "what", "name"};
    enum { NAMES_COUNT = RK_COUNT_OF(names) };
    struct rk_log_field fields[NAMES_COUNT + 2];
    struct rk_log_field *field = fields;
    const char *text = (const char *)read.data;

    for (uint32_t i = 0; i < NAMES_COUNT; i++, text += strlen(text) + 1) {
        if (*text != '\0') {
            *field++ = RK_TEXT(names[i], text);
        }
    }
    field[0] = RK_U64("count", count);
    field[1] = RK_END;
    line_write(context, "secret_read", fields, false);
}

static void secrets_report(const struct call *call)
{
    const struct api_access *access = call->api.access;
    const char *first = (const char *)call->secrets.data;
    char accessor[RK_UUID_TEXT_SIZE];
    char from[RK_IP_TEXT_SIZE];
    struct rk_log_field unused[4];
    struct rk_buf read;

    if (call->secrets.size == 0) {
        return;
    }
    caller_text(&call->api, from);
    const char *const reader[] = {accessor_of(access, accessor), from, call->api.route->path,
                                  access != NULL ? access->subject : ""};
    rk_buf_init(&read, RK_TARGET_SIZE_MAX);
    for (size_t i = 0; i < RK_COUNT_OF(reader); i++) {
        rk_buf_append(&read, reader[i], strlen(reader[i]) + 1);
    }
    const size_t reader_size = read.size;
    for (const char *next = first; next < first + call->secrets.size;) {
        const char *subject = next;
        next = subject_take(subject, unused);
        read.size = reader_size;
        rk_buf_append(&read, subject, (size_t)(next - subject));
        read_summaries_add(call->loop->gateway->secret_reads, rk_buf_bytes(&read),
                           rk_monotonic_ms());
    }
    rk_buf_done(&read);
}

void gateway_audit_read(struct call *call, const struct sm_root *root)
{
    rk_buf_reset(&call->secrets);
    secret_reads_of_read(&call->api, root, &call->secrets);
}

void gateway_audit_result(struct call *call)
{
    const struct gateway_loop *loop = call->loop;
    const struct sm_root *root = root_acquire(loop->gateway->board, loop->slots_first);

    secret_reads_of_write(&call->api, &call->request.result, root, &call->secrets);
    root_release(loop->gateway->board, loop->slots_first);
}

void gateway_audit_stream(struct call *call, const struct sm_root *root, raft_index *secrets_index)
{
    const raft_index index = secret_prefixes_get(root->registry.rows).index;

    if (index != *secrets_index) {
        *secrets_index = index;
        gateway_audit_read(call, root);
        secrets_report(call);
    }
}

/* -- the response -- */

void gateway_audit_end(struct call *call, const struct http_response *response)
{
    enum { COMMON_COUNT = 7 };
    char accessor[RK_UUID_TEXT_SIZE];
    char from[RK_IP_TEXT_SIZE];

    if (response->status == 200 && call->events == NULL && call->monitor == NULL) {
        secrets_report(call);
    }
    if (is_failed_offer(call, response)) {
        rk_buf_reset(&call->subjects);
        bytes_add(&call->subjects, "app-offer", request_key(&call->api));
    } else if (!is_audited(call, response)) {
        return;
    }
    if (call->subjects.size == 0 || call->subjects.overflowed) {
        rk_buf_reset(&call->subjects);
        key_add(&call->subjects, &call->api);
    }
    caller_text(&call->api, from);
    const char *outcome = outcome_of(call, response);
    const bool is_head = call->api.request->method == HTTP_HEAD;
    struct rk_log_field fields[COMMON_COUNT + 6] = {
        RK_TEXT("accessor", accessor_of(call->api.access, accessor)),
        RK_TEXT("from", from),
        RK_TEXT("method", route_method_name(is_head ? HTTP_HEAD : call->api.route->method)),
        RK_TEXT("route", call->api.route->path),
        RK_U64("status", response->status),
        RK_TEXT("outcome", outcome),
        RK_U64("index", index_of(&call->request)),
    };
    uint32_t count = COMMON_COUNT;
    if (call->api.access != NULL && call->api.access->subject[0] != '\0') {
        fields[count++] = RK_TEXT("subject", call->api.access->subject);
    }
    if (strcmp(outcome, "done") == 0 || strcmp(outcome, "unknown") == 0) {
        lines_write(call, fields, count);
    } else {
        const uint32_t token = hash_add(response->status, accessor_of(call->api.access, accessor));
        refusal_write(call, hash_add(token, from), fields, count);
    }
}
