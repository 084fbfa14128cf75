#include "unit/api/acl/secured_api.h"

#include <check.h>
#include <gnutls/crypto.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/frame.h"

enum { TEXT_SIZE = 1 << 20, FORMATTED_COUNT = 8 };

struct secured secured;
static struct rk_buf response_body;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names */
uint64_t __wrap_rk_wall_ms(void);
/* NOLINTEND(bugprone-reserved-identifier) */

uint64_t __wrap_rk_wall_ms(void)
{
    return secured.wall_ms;
}

const char *formatted(const char *format, ...)
{
    static char texts[FORMATTED_COUNT][TEXT_SIZE];
    static uint32_t next;
    char *text = texts[next++ % FORMATTED_COUNT];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, TEXT_SIZE, format, arguments);
    va_end(arguments);
    return text;
}

static void sha256(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE])
{
    secured.digests_count++;
    ck_assert_int_eq(gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes.data, bytes.size, digest), 0);
}

void secured_open(void)
{
    harness_open();
    harness.node.tls.peer = RK_PEER_TLS_REQUIRE;
    secured = (struct secured){.guard = {.sha256 = sha256}, .wall_ms = 1893456000000};
    rk_buf_init(&secured.headers, TEXT_SIZE);
    rk_buf_init(&secured.frame, TEXT_SIZE);
    rk_buf_init(&secured.identity, TEXT_SIZE);
    rk_buf_init(&response_body, 16 * TEXT_SIZE);
    secured_expect(NULL, "PUT acl/bootstrap", "{'BootstrapSecret':'" ROOT_SECRET "'}", 200, "");
}

void secured_close(void)
{
    rk_buf_done(&secured.headers);
    rk_buf_done(&secured.frame);
    rk_buf_done(&secured.identity);
    rk_buf_done(&response_body);
    harness_close();
}

static struct rk_bytes unquoted(const char *text)
{
    static uint8_t bytes[2 * TEXT_SIZE];
    uint32_t size = 0;

    for (; *text != '\0'; text++) {
        if (*text == '`') {
            bytes[size++] = '\\';
        }
        bytes[size++] = *text == '`' || *text == '\'' ? '"' : (uint8_t)*text;
    }
    bytes[size] = '\0';
    return (struct rk_bytes){.data = bytes, .size = size};
}

static void commit(struct api_call *call, struct http_response *response)
{
    void (*const meanwhile)(void) = harness.meanwhile;
    struct sm_result result;

    harness.meanwhile = NULL;
    if (meanwhile != NULL) {
        meanwhile();
        rk_buf_reset(&secured.headers);
        rk_buf_reset(&secured.frame);
        rk_buf_reset(&response_body);
    }
    const struct sm_place place = {.term = 3, .index = ++harness.index, .time_ms = harness.time_ms};
    rk_buf_append(&secured.frame, call->frame.data, call->frame.size);
    ck_assert_int_eq(
        sm_apply(harness.sm, &place, rk_frame_body(rk_buf_bytes(&call->frame)), &result), RK_OK);
    api_finish_write(call, RK_OK, &result, &harness.node, response);
    sm_result_done(&result);
}

static void response_keep(struct http_response *response)
{
    uint8_t part[4096];

    secured.status = response->status;
    for (uint32_t i = 0; i < response->headers_count; i++) {
        rk_buf_append_text(&secured.headers, response->headers[i].name);
        rk_buf_append_text(&secured.headers, ": ");
        rk_buf_append_text(&secured.headers, response->headers[i].value);
        rk_buf_append_byte(&secured.headers, '\n');
    }
    rk_buf_append_byte(&secured.headers, '\0');
    secured.is_filtered = strstr((const char *)secured.headers.data, "Filtered-By-Acls") != NULL;
    if (response->stream == NULL) {
        rk_buf_append(&response_body, response->body.data, response->body.size);
    }
    for (size_t size = 1; response->stream != NULL && size > 0;) {
        size = response->stream->read(response->stream, part, sizeof(part));
        rk_buf_append(&response_body, part, size);
    }
    rk_buf_append_byte(&response_body, '\0');
    secured.body = (const char *)response_body.data;
}

static struct http_request request_of(const char *line, const char *body)
{
    static const char *const methods[] = {
        [HTTP_GET] = "GET", [HTTP_PUT] = "PUT", [HTTP_DELETE] = "DELETE", [HTTP_POST] = "POST"};
    static char target[1024];
    struct http_request request = {.target = target, .body = unquoted(body)};

    while (strncmp(line, methods[request.method], strlen(methods[request.method])) != 0) {
        request.method++;
    }
    request.method_name = methods[request.method];
    (void)snprintf(target, sizeof(target), "/v1/%s", line + strlen(request.method_name) + 1);
    memcpy(request.peer, harness.peer, sizeof(request.peer));
    return request;
}

uint32_t secured_send(const char *secret, const char *request, const char *body)
{
    struct http_field headers[4] = {{.name = "X-Consul-Token", .value = secret}};
    struct http_request parsed = request_of(request, body);
    const struct sm_root root = sm_publish(harness.sm);
    struct api_access access;
    struct http_response response;
    struct api_call call;
    bool is_streamed = false;

    parsed.headers = headers;
    parsed.headers_count = secret != NULL;
    for (uint32_t i = 0; i < harness.headers_count; i++) {
        headers[parsed.headers_count++] = harness.headers[i];
    }
    rk_buf_reset(&secured.headers);
    rk_buf_reset(&secured.frame);
    rk_buf_reset(&secured.identity);
    rk_buf_reset(&response_body);
    memset(&access, 1, sizeof(access)); /* the server does not zero it either */
    access.guard = &secured.guard;
    access.root = &root;
    const enum api_action action =
        api_begin_as(&call, &access, true, &harness.options, &parsed, &harness.node, &response);
    if (action == API_PROPOSE) {
        commit(&call, &response);
    } else if (action == API_READ) {
        api_append_identity(&call, &secured.identity);
        api_finish_read(&call, &root, &harness.node, &response, &is_streamed);
    }
    response_keep(&response);
    http_response_done(&response);
    api_end(&call);
    return secured.status;
}

bool secured_body_has(const char *part)
{
    return strstr(secured.body, (const char *)unquoted(part).data) != NULL;
}

void secured_expect(const char *secret, const char *request, const char *body, uint32_t status,
                    const char *part)
{
    (void)secured_send(secret, request, body);
    ck_assert_msg(secured.status == status && secured_body_has(part),
                  "%.200s %.300s: got %u %.900s, expected %u %.900s", request, body, secured.status,
                  secured.body, status, part);
}

void secured_do(const char *request, const char *body)
{
    secured_expect(ROOT_SECRET, request, body, 200, "");
}

struct uuid secured_uuid(const char *field)
{
    const char *start = formatted("\"%s\":\"", field);
    const char *found = strstr(secured.body, start);
    struct uuid uuid = {""};

    ck_assert_msg(found != NULL, "no %s in %.900s", field, secured.body);
    memcpy(uuid.text, found + strlen(start), sizeof(uuid.text) - 1);
    return uuid;
}

struct uuid secured_token(const char *rules)
{
    const unsigned number = (unsigned)harness.index;

    secured_do("PUT acl/policy", formatted("{'Name':'p%u','Rules':'%s'}", number, rules));
    secured_do("PUT acl/token", formatted("{'Policies':[{'Name':'p%u'}]}", number));
    return secured_uuid("SecretID");
}
