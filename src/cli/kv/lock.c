#include "cli/kv/lock.h"

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/json_write.h"
#include "base/text/parse.h"
#include "cli/backoff.h"
#include "cli/classify.h"
#include "cli/key_record.h"
#include "cli/own_host.h"
#include "cli/reply.h"

enum {
    RENEWALS = 3,     /* per TTL */
    ANSWER_MS = 1000, /* minimum request timeout; the supervisor enforces a shorter TTL */
    RETRY_MS = 200,
    HEADERS_SIZE_MAX = 16 << 10,
    OUTRUN_MAX = 10,                       /* retries after concurrent writes of the key */
    BODY_SIZE_MAX = 2 * RK_VALUE_SIZE_MAX, /* the value in base64, plus the JSON around it */
};

void lock_forget_session(struct lock *lock)
{
    lock->session[0] = '\0';
    lock->is_session_in_doubt = false;
    /* A retried creation may return the session of its first attempt. */
    lock->renewed_ms = rk_boottime_ms();
    (void)snprintf(lock->token, sizeof(lock->token), "raftkv-lock-%016llx%016llx",
                   (unsigned long long)rk_random_u64(), (unsigned long long)rk_random_u64());
}

void lock_init(struct lock *lock, const struct cli *cli, const char *name, uint64_t ttl_ms)
{
    *lock = (struct lock){.name = name, .key = name, .ttl_ms = ttl_ms};
    rk_buf_init(&lock->content.value, RK_VALUE_SIZE_MAX);
    lock_forget_session(lock);
    lock->call = call_begin(cli, "GET", "", NULL);
}

void lock_done(struct lock *lock)
{
    call_done(&lock->call);
    rk_buf_done(&lock->content.value);
}

/* Every request is safe to repeat: locking a key again has no effect, and a session cannot unlock the key of another. */
static void options_set(struct lock *lock, struct client_request options)
{
    options.method = lock->call.request.method;
    options.timeout_ms += !options.is_blocking && lock->ttl_ms / RENEWALS > ANSWER_MS
                              ? (uint32_t)(lock->ttl_ms / RENEWALS)
                              : ANSWER_MS;
    options.is_repeatable = options.keeps_connection = true;
    memcpy(options.interrupts, lock->interrupts, sizeof(options.interrupts));
    lock->call.request = options;
}

static void request_send(struct lock *lock, struct client_request options)
{
    options_set(lock, options);
    (void)call_send(&lock->call);
}

/* Classifies a failed request. */
static enum lock_answer answer_of(const struct client_response *answer)
{
    return client_may_pass(answer) ? LOCK_UNCLEAR : LOCK_REFUSED;
}

bool lock_is_unauthenticated(const struct lock *lock)
{
    const struct client_response *response = &lock->call.response;

    return response->is_denied &&
           (response->status == 0 || classify_error(response) == ERROR_TOKEN_NOT_FOUND);
}

enum lock_answer lock_send(struct lock *lock)
{
    request_send(lock, (struct client_request){0});
    return lock->call.response.status == HTTP_STATUS_OK ? LOCK_YES
                                                        : answer_of(&lock->call.response);
}

/* The name says where the holder runs, because the session's node is the member that created it. */
static void session_write(const struct lock *lock, struct rk_buf *body)
{
    struct utsname host;
    struct rk_json json;
    char text[LOCK_HOLDER_SIZE];

    (void)uname(&host); /* fails only for a bad pointer */
    rk_json_init(&json, body, false);
    rk_json_object_begin(&json);
    (void)snprintf(text, sizeof(text), "raftkv lock on %s, pid %d", host.nodename, (int)getpid());
    rk_json_member_text(&json, "Name", text);
    (void)snprintf(text, sizeof(text), "%llums",
                   (unsigned long long)lock->ttl_ms * (lock->is_exact ? 2 : 1));
    rk_json_member_text(&json, "TTL", text);
    if (lock->is_exact) {
        rk_json_member_bool(&json, "Exact", true);
    }
    if (lock->deletes_key) {
        rk_json_member_text(&json, "Behavior", "delete");
    }
    (void)snprintf(text, sizeof(text), "%ds", LOCK_DELAY_MS / 1000);
    rk_json_member_text(&json, "LockDelay", text);
    rk_json_member_array_begin(&json, "Checks");
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

/* The token of an invited machine may create sessions only under that machine's name. */
static enum lock_answer session_create(struct lock *lock)
{
    const char *machine = NULL;
    char header[sizeof(PROXY_NODE_HEADER ": ") + RK_NODE_NAME_SIZE_MAX];
    struct client_request options = {.token = lock->token};
    struct rk_buf body;

    options_set(lock, (struct client_request){0});
    if (!own_host_name(&lock->call, &machine)) {
        return LOCK_UNCLEAR;
    }
    if (machine != NULL) {
        (void)snprintf(header, sizeof(header), PROXY_NODE_HEADER ": %s", machine);
        options.header = header;
    }
    rk_buf_init(&body, BODY_SIZE_MAX);
    session_write(lock, &body);
    call_next(&lock->call, "PUT", "/v1/session/create", NULL);
    options.body = rk_buf_bytes(&body);
    request_send(lock, options);
    rk_buf_done(&body);
    reply_take_text(call_json(&lock->call), "ID", lock->session, sizeof(lock->session));
    return lock->session[0] != '\0' ? LOCK_YES : answer_of(&lock->call.response);
}

/* The shortest TTL is a setting of the cluster, and its refusal has no code of its own. */
enum lock_answer lock_open(struct lock *lock)
{
    const enum lock_answer answer = session_create(lock);

    if (answer != LOCK_REFUSED || lock->is_exact || lock->call.response.is_denied) {
        return answer;
    }
    lock->is_exact = true;
    lock_forget_session(lock);
    return session_create(lock);
}

uint64_t lock_renewal_due_ms(const struct lock *lock)
{
    return lock->is_session_in_doubt ? 0 : lock->renewed_ms + lock->ttl_ms / RENEWALS;
}

enum lock_answer lock_renew(struct lock *lock)
{
    const uint64_t sent_ms = rk_boottime_ms();

    call_next(&lock->call, "PUT", "/v1/session/renew/", lock->session);
    request_send(lock, (struct client_request){0});
    if (lock->call.response.status == HTTP_STATUS_OK) {
        lock->renewed_ms = sent_ms;
        lock->is_session_in_doubt = false;
        return LOCK_YES;
    }
    return lock->call.response.status == HTTP_STATUS_NOT_FOUND ? LOCK_NO : LOCK_UNCLEAR;
}

/* Takes the content from the response to a read of the key. */
static enum lock_answer content_take(struct lock *lock)
{
    const struct client_response *answer = &lock->call.response;
    struct lock_content *content = &lock->content;
    struct key_list list;
    struct key_record entry = {.modify_index = 0};

    rk_buf_reset(&content->value);
    content->flags = 0;
    content->index = 0;
    content->is_known = false;
    if (client_is_key_missing(answer)) {
        return LOCK_YES;
    }
    if (answer->status != HTTP_STATUS_OK) {
        return answer_of(answer);
    }
    key_list_init(&list, rk_buf_bytes(&answer->body));
    content->is_known = key_list_next(&list, &entry) && entry.modify_index != 0;
    if (content->is_known) {
        rk_buf_append(&content->value, entry.value.data, entry.value.size);
        content->flags = entry.flags;
        content->index = entry.modify_index;
    }
    key_list_done(&list);
    return content->is_known ? LOCK_YES : LOCK_UNCLEAR;
}

static void op_begin(struct rk_json *json, const char *verb, const char *name)
{
    const char *key = name + strspn(name, "/"); /* strip slashes, as in a URL */

    rk_json_object_begin(json);
    rk_json_member_object_begin(json, "KV");
    rk_json_member_text(json, "Verb", verb);
    rk_json_member_bytes(json, "Key", "KeyBytes", rk_bytes_of(key));
}

static void op_end(struct rk_json *json)
{
    rk_json_object_end(json);
    rk_json_object_end(json);
}

static void lock_op_write(struct rk_json *json, const struct lock *lock, const char *verb,
                          const char *key, uint64_t flags, struct rk_bytes value)
{
    op_begin(json, verb, key);
    rk_json_member_u64(json, "Flags", flags);
    rk_json_name(json, "Value");
    rk_json_base64(json, value);
    rk_json_member_text(json, "Session", lock->session);
    op_end(json);
}

/* Writes a transaction that locks or unlocks the key. Its first operation unlocks `held`, or without that checks that the
 * content is still current. */
static void ops_make(const struct lock *lock, const char *verb, const char *held,
                     struct rk_buf *body)
{
    const struct lock_content *content = &lock->content;
    const bool keeps = held == NULL && lock->value == NULL && content->value.size > 0;
    const bool publishes = lock->value != NULL && strcmp(verb, "lock") == 0;
    struct rk_json json;

    rk_json_init(&json, body, false);
    rk_json_array_begin(&json);
    if (held != NULL) {
        lock_op_write(&json, lock, "unlock", held, LOCK_FLAGS, rk_bytes_of(""));
    } else {
        op_begin(&json, content->index > 0 ? "check-index" : "check-not-exists", lock->key);
        rk_json_member_u64(&json, "Index", content->index);
        op_end(&json);
    }
    lock_op_write(&json, lock, verb, lock->key, keeps ? content->flags : LOCK_FLAGS,
                  keeps ? rk_buf_bytes(&content->value)
                        : rk_bytes_of(publishes ? lock->value : ""));
    rk_json_array_end(&json);
}

/* The second operation fails if another session holds the lock. */
static enum lock_answer ops_answer(const struct client_response *answer)
{
    static const char refused[] = "\"OpIndex\":1";

    if (answer->status == HTTP_STATUS_CONFLICT) {
        return memmem(answer->body.data, answer->body.size, refused, strlen(refused)) != NULL
                   ? LOCK_NO
                   : LOCK_UNCLEAR;
    }
    return answer->status == HTTP_STATUS_OK ? LOCK_YES : answer_of(answer);
}

static enum lock_answer ops_send(struct lock *lock, const char *verb, const char *held)
{
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE_MAX);
    ops_make(lock, verb, held, &body);
    call_next(&lock->call, "PUT", "/v1/txn", NULL);
    request_send(lock, (struct client_request){.body = rk_buf_bytes(&body)});
    rk_buf_done(&body);
    lock->content.is_known = false;
    return ops_answer(&lock->call.response);
}

/* A holder watches its key, so it can usually unlock it without another read. */
static enum lock_answer key_write_once(struct lock *lock, const char *verb)
{
    enum lock_answer answer = LOCK_YES;

    if (!lock->content.is_known) {
        call_next(&lock->call, "GET", "/v1/kv/", lock->key);
        (void)lock_send(lock);
        answer = content_take(lock);
    }
    return answer == LOCK_YES ? ops_send(lock, verb, NULL) : answer;
}

/* Locks or unlocks the key without overwriting a concurrent write. */
static enum lock_answer key_write(struct lock *lock, const char *verb)
{
    enum lock_answer answer = key_write_once(lock, verb);

    for (uint32_t i = 0; i < OUTRUN_MAX && answer == LOCK_UNCLEAR &&
                         lock->call.response.status == HTTP_STATUS_CONFLICT;
         i++) {
        answer = key_write_once(lock, verb);
    }
    return answer;
}

/* The modify index serves as the fencing token, because it increases with each holder. */
static enum lock_answer fence_take(struct lock *lock, enum lock_answer answer)
{
    const json_t *done = call_json(&lock->call);
    const json_t *results = json_object_get(done, "Results");
    const json_t *last = json_array_get(results, json_array_size(results) - 1);

    lock->fence = reply_take_number(json_object_get(last, "KV"), "ModifyIndex");
    return answer;
}

enum lock_answer lock_take(struct lock *lock)
{
    return fence_take(lock, key_write(lock, "lock"));
}

enum lock_answer lock_take_for(struct lock *lock, const char *held)
{
    lock->gate = held;
    return fence_take(lock, ops_send(lock, "lock", held));
}

/* If the key has just been deleted, this request may acquire it anew, with a higher fencing token. */
enum lock_answer lock_protect(struct lock *lock)
{
    struct client_response *response = &lock->call.response;
    char fence[24];
    struct rk_buf headers;
    uint64_t index = 0;

    rk_buf_init(&headers, HEADERS_SIZE_MAX);
    call_next(&lock->call, "PUT", "/v1/locks/", lock->key);
    url_parameter(&lock->call.url, "acquire", lock->session);
    url_parameter(&lock->call.url, "queue", "1ms");
    response->headers = &headers;
    const enum lock_answer answer = lock_send(lock);
    client_header(response, "X-Raftkv-Fence:", fence, sizeof(fence));
    response->headers = NULL;
    rk_buf_done(&headers);
    if (answer == LOCK_YES && rk_parse_u64(fence, &index) != RK_OK) {
        return LOCK_NO;
    }
    lock->fence = rk_max_u64(lock->fence, index);
    return answer == LOCK_REFUSED ? LOCK_YES : answer;
}

void lock_gate_release(struct lock *lock)
{
    if (lock->gate == NULL) {
        return;
    }
    call_next(&lock->call, "GET", "/v1/kv/", lock->gate);
    (void)lock_send(lock);
    if (strcmp(reply_text(json_array_get(call_json(&lock->call), 0), "Session"), lock->session) ==
        0) {
        call_next(&lock->call, "PUT", "/v1/kv/", lock->gate);
        url_parameter(&lock->call.url, "release", lock->session);
        (void)lock_send(lock);
    }
}

/* A retry with a new read could take a lock that was lost in the meantime. */
void lock_flags_set(struct lock *lock)
{
    const struct lock_content *content = &lock->content;

    if (lock->may_lack_flags && content->is_known && content->value.size == 0 &&
        content->flags != LOCK_FLAGS) {
        (void)ops_send(lock, "lock", NULL);
    }
    lock->may_lack_flags = false;
}

static enum lock_answer holder_read(struct lock *lock)
{
    char holder[LOCK_ID_SIZE];
    const json_t *entries = call_json(&lock->call);
    const json_t *entry = json_array_get(entries, 0);
    const bool is_there = json_is_object(entry);

    reply_take_text(entry, "Session", holder, sizeof(holder));
    lock->index = reply_take_number(entry, "ModifyIndex");
    lock->is_free = holder[0] == '\0';
    if (!is_there) {
        return LOCK_UNCLEAR;
    }
    if (strcmp(holder, lock->session) != 0) {
        return LOCK_NO;
    }
    (void)content_take(lock);
    return LOCK_YES;
}

static void blocking_send(struct lock *lock, uint64_t index, uint64_t wait_ms)
{
    url_number(&lock->call.url, "index", index);
    url_number(&lock->call.url, "wait", wait_ms);
    rk_buf_append_text(&lock->call.url, "ms");
    request_send(lock,
                 (struct client_request){.timeout_ms = (uint32_t)wait_ms, .is_blocking = true});
}

enum lock_answer lock_look(struct lock *lock, uint64_t wait_ms)
{
    call_next(&lock->call, "GET", "/v1/kv/", lock->key);
    blocking_send(lock, lock->index, wait_ms);
    if (client_is_key_missing(&lock->call.response)) {
        lock->index = 0;
        lock->is_free = true;
        return LOCK_NO;
    }
    return holder_read(lock);
}

enum lock_answer lock_list(struct lock *lock, const char *prefix, uint64_t *index, uint64_t wait_ms)
{
    const struct client_response *response = &lock->call.response;

    call_next(&lock->call, "GET", "/v1/kv/", prefix);
    url_query(&lock->call.url, "recurse");
    blocking_send(lock, *index, wait_ms);
    *index = response->index;
    return response->status == HTTP_STATUS_OK || client_is_key_missing(response)
               ? LOCK_YES
               : answer_of(response);
}

bool lock_rest(const struct lock *lock, uint64_t rest_ms)
{
    return client_rest(lock->interrupts, rest_ms);
}

static enum lock_answer session_end(struct lock *lock)
{
    call_next(&lock->call, "PUT", "/v1/session/destroy/", lock->session);
    return lock_send(lock);
}

/* Unlocks first, because destroying the session alone would block the key for the lock delay. */
bool lock_give_back(struct lock *lock)
{
    const uint64_t until_ms = rk_boottime_ms() + lock->ttl_ms;
    bool is_released = false;

    if (lock->session[0] == '\0') {
        return true;
    }
    do {
        is_released = is_released || key_write(lock, "unlock") != LOCK_UNCLEAR;
        if (is_released && session_end(lock) != LOCK_UNCLEAR) {
            return true;
        }
    } while (lock_rest(lock, jitter_ms(RETRY_MS)) && rk_boottime_ms() < until_ms);
    return false;
}
