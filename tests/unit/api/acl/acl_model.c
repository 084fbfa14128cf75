/* Requests of the model-based ACL test. This file takes the place of the gateway and of Raft. */
#include "unit/api/acl/acl_model.h"

#include <check.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/secret_reads.h"
#include "base/feature_levels.h"
#include "base/frame.h"
#include "support/sm_commands.h"

enum { NEEDS_MAX = 16, ITEMS_MAX = 8 * KEYS, ITEM_SIZE = 64, TEXTS = 16, READ_SIZE = 16384 };

struct model model;

static const struct api_options options = {.key_size_max = 512,
                                           .value_size_max = 512 * 1024,
                                           .txn_ops_max = 1024,
                                           .session_ttl_min_ms = 10000,
                                           .idempotency_window_ms = 600000,
                                           .datacenter = "dc1"};

static char latest_request[TEXT_SIZE];
static struct ref_need needs[NEEDS_MAX];
static uint32_t needs_count;
static struct ref_need alternative; /* set by need_or(); unset if its name is NULL */

static struct items {
    uint32_t count;
    char all[ITEMS_MAX][ITEM_SIZE];
} expected, actual;

/* --- helpers --- */

void require(bool condition, const char *format, ...)
{
    char what[TEXT_SIZE];
    va_list arguments;

    if (condition) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof(what), format, arguments);
    va_end(arguments);
    ck_abort_msg("seed %llu, step %u: %.500s; latest request: %.1000s; response: %u %.300s",
                 (unsigned long long)model.seed, model.step, what, latest_request, model.status,
                 model.body.size > 0 ? (const char *)model.body.data : "");
}

uint32_t pick(uint32_t count)
{
    return (uint32_t)rk_prng_below(&model.prng, count);
}

bool chance(uint32_t percent)
{
    return pick(100) < percent;
}

const char *text(const char *format, ...)
{
    static char texts[TEXTS][TEXT_SIZE];
    static uint32_t next;
    char *result = texts[next++ % TEXTS];
    va_list arguments;

    va_start(arguments, format);
    const int size = vsnprintf(result, TEXT_SIZE, format, arguments);
    va_end(arguments);
    require(size < TEXT_SIZE, "a text is too long");
    return result;
}

void append(char *buffer, const char *more)
{
    const size_t size = strlen(buffer);

    require(size + strlen(more) < TEXT_SIZE, "a text is too long");
    memcpy(buffer + size, more, strlen(more) + 1);
}

/* The API only needs digests that differ for different secrets. */
static void digest_of(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE])
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (uint32_t i = 0; i < bytes.size; i++) {
        hash = (hash ^ bytes.data[i]) * UINT64_C(0x100000001b3);
    }
    memset(digest, 0, ACL_DIGEST_SIZE);
    memcpy(digest, &hash, sizeof(hash));
}

void model_open(uint64_t seed)
{
    memset(&model, 0, sizeof(model));
    model.seed = seed;
    rk_prng_seed(&model.prng, seed);
    model.acls.now_ms = UINT64_C(1800000000000);
    model.acls.allows_by_default = seed % 3 == 2;
    model.guard.sha256 = digest_of;
    model.guard.allows_by_default = model.acls.allows_by_default;
    model.node = (struct node_view){.node_name = "server",
                                    .role = "leader",
                                    .has_leader = true,
                                    .is_ready = true,
                                    .tls = {.peer = RK_PEER_TLS_REQUIRE}};
    model.sm = sm_new();
    (void)sm_do(model.sm, ++model.index,
                &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                     .feature_level.level = RK_FEATURE_LEVEL_MAX});
    rk_buf_init(&model.body, 64 << 20);
    rk_buf_init(&model.audited, 1 << 20);
}

void model_close(void)
{
    json_decref(model.json);
    rk_buf_done(&model.body);
    rk_buf_done(&model.audited);
    sm_free(model.sm);
}

/* --- one exchange --- */

static void present_token(struct exchange *exchange, uint32_t token)
{
    const uint32_t form = pick(3);

    exchange->credential[0] = '\0';
    if (token == ANONYMOUS) {
        return;
    }
    if (form == 0) {
        append(exchange->target, strchr(exchange->target, '?') != NULL ? "&token=" : "?token=");
        append(exchange->target, model.secrets[token]);
        return;
    }
    append(exchange->credential, form == 1 ? "" : "Bearer ");
    append(exchange->credential, model.secrets[token]);
    exchange->header = (struct http_field){.name = form == 1 ? "X-Consul-Token" : "Authorization",
                                           .value = exchange->credential};
    exchange->request.headers = &exchange->header;
    exchange->request.headers_count = 1;
}

static void admit(struct exchange *exchange, bool is_fresh)
{
    exchange->root = sm_publish(model.sm);
    exchange->access = (struct api_access){.guard = &model.guard, .root = &exchange->root};
    (void)api_begin_as(&exchange->call, &exchange->access, is_fresh, &options, &exchange->request,
                       &model.node, &exchange->response);
}

void exchange_begin(struct exchange *exchange, uint32_t token, const char *line, const char *body)
{
    const enum http_method method = ref_has_prefix(line, "GET ")    ? HTTP_GET
                                    : ref_has_prefix(line, "PUT ")  ? HTTP_PUT
                                    : ref_has_prefix(line, "POST ") ? HTTP_POST
                                                                    : HTTP_DELETE;

    (void)snprintf(latest_request, sizeof(latest_request), "token %u: %.200s %.1000s", token, line,
                   body);
    exchange->target[0] = '\0';
    append(exchange->target, strchr(line, '/'));
    exchange->request = (struct http_request){
        .method = method,
        .method_name = "",
        .target = exchange->target,
        .body = {.data = (const uint8_t *)body, .size = (uint32_t)strlen(body)},
        .peer = {[10] = 0xff, [11] = 0xff, [12] = 10, [15] = 1}};
    present_token(exchange, token);
    admit(exchange, false);
    if (exchange->call.wants_refresh) {
        exchange_end(exchange);
        admit(exchange, true);
    }
}

static void apply(struct exchange *exchange)
{
    const struct sm_place place = {.term = 1, .index = ++model.index};
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(&exchange->call.frame));
    struct sm_result result;

    require(sm_apply(model.sm, &place, command, &result) == RK_OK, "cannot apply the command");
    if (result.accepted && exchange->call.waits_after_write) {
        const struct sm_root root = sm_publish(model.sm);
        bool streams = false;
        api_continue_as_read(&exchange->call, &result);
        api_finish_read(&exchange->call, &root, &model.node, &exchange->response, &streams);
    } else {
        api_finish_write(&exchange->call, RK_OK, &result, &model.node, &exchange->response);
    }
    sm_result_done(&result);
}

static void read_response(struct http_response *response)
{
    uint8_t piece[READ_SIZE];

    model.status = response->status;
    rk_buf_reset(&model.body);
    if (response->stream == NULL) {
        rk_buf_append(&model.body, response->body.data, response->body.size);
    }
    for (size_t size = 1; response->stream != NULL && size > 0;) {
        size = response->stream->read(response->stream, piece, sizeof(piece));
        require(size <= sizeof(piece), "the response broke off");
        rk_buf_append(&model.body, piece, size);
    }
    rk_buf_append_byte(&model.body, '\0');
    json_decref(model.json);
    model.json = json_loads((const char *)model.body.data, JSON_DECODE_ANY, NULL);
}

/* A request for the leader (API_ADMIN) is not executed, and keeps the initial status 200. */
void exchange_finish(struct exchange *exchange)
{
    bool streams = false;

    rk_buf_reset(&model.audited);
    if (exchange->call.action == API_PROPOSE) {
        apply(exchange);
    } else if (exchange->call.action == API_READ) {
        exchange->root = sm_publish(model.sm);
        api_finish_read(&exchange->call, &exchange->root, &model.node, &exchange->response,
                        &streams);
        if (exchange->response.status == 200) {
            secret_reads_of_read(&exchange->call, &exchange->root, &model.audited);
        }
    }
    read_response(&exchange->response);
}

void exchange_end(struct exchange *exchange)
{
    http_response_done(&exchange->response);
    api_end(&exchange->call);
}

/* --- requests with an expected decision --- */

void need(enum ref_resource resource, enum ref_level level, enum ref_scope scope, const char *name)
{
    require(needs_count < NEEDS_MAX, "too many permissions");
    needs[needs_count++] = (struct ref_need){resource, level, scope, name};
}

void need_or(enum ref_resource resource, enum ref_level level, const char *name)
{
    alternative = (struct ref_need){resource, level, REF_NAME, name};
}

bool may_read(uint32_t token, enum ref_resource resource, const char *name)
{
    return ref_allows(&model.acls, token, (struct ref_need){resource, REF_READ, REF_NAME, name});
}

static bool needs_are_met(uint32_t token)
{
    bool are_met = ref_token_is_valid(&model.acls, token);

    if (alternative.name != NULL && ref_allows(&model.acls, token, alternative)) {
        return are_met;
    }
    for (uint32_t i = 0; i < needs_count; i++) {
        are_met = are_met && ref_allows(&model.acls, token, needs[i]);
    }
    return are_met;
}

/* A write is authorized again when it is applied, and a read when it is answered. */
static bool race_with_acl_change(uint32_t token)
{
    char saved[TEXT_SIZE] = "";
    char secret[ID_SIZE];

    append(saved, latest_request);
    memcpy(secret, model.secrets[token], ID_SIZE);
    change_acls(token);
    (void)snprintf(latest_request, sizeof(latest_request), "(raced) %.1500s", saved);
    return strcmp(secret, model.secrets[token]) == 0 && needs_are_met(token);
}

bool request(uint32_t token, const char *line, const char *body)
{
    char own_body[TEXT_SIZE] = ""; /* a change of ACLs reuses the buffers of text() */
    struct exchange exchange;

    append(own_body, body);
    exchange_begin(&exchange, token, line, own_body);
    const enum api_action action = exchange.call.action;
    bool is_allowed = needs_are_met(token);
    if (is_allowed && (action == API_PROPOSE || action == API_READ) && chance(10)) {
        is_allowed = race_with_acl_change(token);
    }
    exchange_finish(&exchange);
    exchange_end(&exchange);
    needs_count = 0;
    alternative.name = NULL;
    require((model.status != 403) == is_allowed, "the reference %s the request",
            is_allowed ? "allows" : "denies");
    return is_allowed;
}

bool request_ok(uint32_t token, const char *line, const char *body)
{
    const bool is_allowed = request(token, line, body);

    require(!is_allowed || model.status == 200, "the request failed");
    return is_allowed;
}

void manage(const char *line, const char *body)
{
    struct exchange exchange;

    exchange_begin(&exchange, MANAGEMENT, line, body);
    exchange_finish(&exchange);
    exchange_end(&exchange);
    require(model.status == 200, "a management request failed");
}

/* --- listings --- */

const char *field(const json_t *object, const char *path)
{
    while (*path != '\0') {
        const size_t size = strcspn(path, ".");
        object = json_object_getn(object, path, size);
        path += size + (path[size] == '.');
    }
    if (json_is_integer(object)) {
        return text("%lld", (long long)json_integer_value(object));
    }
    return json_is_string(object) ? json_string_value(object) : "";
}

static void add_item(struct items *items, const char *first, const char *second)
{
    require(items->count < ITEMS_MAX, "too many items");
    (void)snprintf(items->all[items->count++], ITEM_SIZE, "%s %s", first, second);
}

void expect_item(const char *first, const char *second)
{
    add_item(&expected, first, second);
}

void discard_items(void)
{
    expected.count = 0;
    actual.count = 0;
}

static int item_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

void compare_items(json_t *listing, const char *first_path, const char *second_path)
{
    for (size_t i = 0; i < json_array_size(listing); i++) {
        const json_t *element = json_array_get(listing, i);
        add_item(&actual, field(element, first_path != NULL ? first_path : ""),
                 second_path != NULL ? field(element, second_path) : "");
    }
    for (void *at = json_object_iter(listing); at != NULL;
         at = json_object_iter_next(listing, at)) {
        add_item(&actual, json_object_iter_key(at), "");
    }
    qsort(expected.all, expected.count, ITEM_SIZE, item_compare);
    qsort(actual.all, actual.count, ITEM_SIZE, item_compare);
    for (uint32_t i = 0; i < expected.count || i < actual.count; i++) {
        const char *wanted = i < expected.count ? expected.all[i] : "(end)";
        const char *found = i < actual.count ? actual.all[i] : "(end)";
        require(strcmp(wanted, found) == 0, "expected item '%s', found '%s'", wanted, found);
    }
    discard_items();
}
