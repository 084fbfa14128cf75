/* The memory budget for request bodies, and the limits that a handler sets for them. */
#include <stdio.h>
#include <string.h>

#include "base/min.h"
#include "base/prng.h"
#include "http/budget.h"
#include "support/run.h"
#include "unit/http/http_session.h"

enum {
    BUDGET_SIZE = 120 << 10,
    SHARED_SIZE = BUDGET_SIZE / 4 * 3,
    BODY_SIZE_MAX = 64 << 10,
    LIMITED_SIZE = 20000,
    SENDERS_COUNT = 12,
    WAITING_MAX = 64,
};

static const struct ledger_client anybody;
static struct rk_prng prng;
static struct http_exchange *waiting[WAITING_MAX];
static uint32_t waiting_count;
static uint64_t awaited_bytes;

static size_t body_limit(void *context, const struct http_request *request)
{
    (void)context;
    if (strcmp(request->target, "/ignored") == 0) {
        return 0;
    }
    return strcmp(request->target, "/limited") == 0 ? LIMITED_SIZE : BODY_SIZE_MAX;
}

/* The first letter of the path names the client. */
static void identify(void *context, const struct http_request *request, struct http_sender *sender)
{
    (void)context;
    sender->client.address[0] = (uint8_t)request->target[1];
}

static void setup(void)
{
    session_init();
    fixture.options.budget = http_budget_new(BUDGET_SIZE, 1);
    fixture.options.body_limit = body_limit;
    fixture.options.identify = identify;
    fixture.options.body_size_max = BODY_SIZE_MAX;
    fixture.options.body_size_swallowed = BODY_SIZE_MAX;
    waiting_count = 0;
}

static void teardown(void)
{
    session_end();
    ck_assert(http_budget_has_room(fixture.options.budget, &anybody, SHARED_SIZE));
    http_budget_free(fixture.options.budget);
}

static uint64_t charged(void)
{
    return http_server_counts(fixture.server).body_bytes;
}

static bool is_charged_as_awaited(struct fixture *unused)
{
    (void)unused;
    return charged() == awaited_bytes;
}

static void await_charged(uint64_t size)
{
    awaited_bytes = size;
    await_true(&fixture, is_charged_as_awaited);
}

static void head_send(struct raw_client *to, const char *target, size_t size, bool is_chunked)
{
    char text[160];

    (void)snprintf(text, sizeof(text),
                   is_chunked
                       ? "PUT %s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n%zx\r\n"
                       : "PUT %s HTTP/1.1\r\nHost: x\r\nContent-Length: %zu\r\n\r\n",
                   target, size);
    raw_text(to, text);
}

static void bytes_send(struct raw_client *to, size_t size)
{
    static char bytes[BODY_SIZE_MAX + 1];

    raw_send(to, memset(bytes, 'b', size), size);
}

static void request_send(struct raw_client *to, const char *target, size_t size, bool is_chunked)
{
    head_send(to, target, size, is_chunked);
    bytes_send(to, size);
    raw_text(to, is_chunked ? "\r\n0\r\n\r\n" : "");
}

/* Leaves an upload of the largest size one byte short. */
static void stall_upload(void)
{
    head_send(client, "/a", BODY_SIZE_MAX, false);
    bytes_send(client, BODY_SIZE_MAX - 1);
    await_charged(BODY_SIZE_MAX);
}

START_TEST(large_body_over_the_budget_gets_429_and_a_small_one_is_served)
{
    open_all();
    stall_upload();
    struct raw_client *large = raw_open(&fixture);
    struct raw_client *small = raw_open(&fixture);
    request_send(large, "/a", 30000, _i);
    await_text(&fixture, large, HTTP_OVER_BUDGET_TEXT);
    ck_assert(raw_has(large, "HTTP/1.1 429 ") && raw_has(large, "Retry-After: 1\r\n"));
    request_send(small, "/a", HTTP_SMALL_BODY_SIZE, _i);
    await_text(&fixture, small, "PUT /a 8192 bbb");
    bytes_send(client, 1);
    await_text(&fixture, client, "PUT /a 65536 bbb");
    request_send(small, "/a", 30000, _i);
    await_text(&fixture, small, "PUT /a 30000 bbb");
    await_charged(0);
    raw_close(large);
    raw_close(small);
}
END_TEST

static struct raw_client *uploader;

static bool is_charged_or_refused(struct fixture *unused)
{
    (void)unused;
    return charged() >= awaited_bytes || raw_has(uploader, HTTP_OVER_BUDGET_TEXT);
}

/* Opens unfinished uploads of one client, of which the last must be refused. */
static void budget_fill(struct raw_client **uploads, size_t count, size_t size, bool is_chunked)
{
    for (size_t i = 0; i < count; i++) {
        uploader = uploads[i] = raw_open(&fixture);
        awaited_bytes = charged() + size;
        head_send(uploader, "/a", size + 1, is_chunked);
        bytes_send(uploader, size);
        await_true(&fixture, is_charged_or_refused);
    }
    await_text(&fixture, uploader, HTTP_OVER_BUDGET_TEXT);
}

START_TEST(small_unfinished_uploads_leave_room_for_a_complete_request)
{
    enum { UPLOAD_SIZE = 4000, UPLOADS_COUNT = BUDGET_SIZE / UPLOAD_SIZE + 1 };
    struct raw_client *uploads[UPLOADS_COUNT];

    fixture.options.header_timeout_ms = 600000;
    fixture.options.body_timeout_ms = 600000;
    open_all();
    budget_fill(uploads, UPLOADS_COUNT, UPLOAD_SIZE, _i);
    request_send(client, "/a", UPLOAD_SIZE, false);
    await_text(&fixture, client, "PUT /a 4000 bbb");
    for (size_t i = 0; i < UPLOADS_COUNT; i++) {
        raw_close(uploads[i]);
    }
}
END_TEST

/* A chunked body announces no length, and must not be taken for a small one. */
START_TEST(uploads_of_one_client_leave_room_for_small_requests_and_other_clients)
{
    enum { UPLOAD_SIZE = 9000, UPLOADS_COUNT = BUDGET_SIZE / UPLOAD_SIZE + 1 };
    struct raw_client *uploads[UPLOADS_COUNT];

    fixture.options.header_timeout_ms = 600000;
    fixture.options.body_timeout_ms = 600000;
    open_all();
    budget_fill(uploads, UPLOADS_COUNT, UPLOAD_SIZE, _i);
    ck_assert_uint_le(charged(), SHARED_SIZE);
    request_send(client, "/a", HTTP_SMALL_BODY_SIZE, _i);
    await_text(&fixture, client, "PUT /a 8192 bbb");
    request_send(client, "/b", HTTP_SMALL_BODY_SIZE + 1, false);
    await_text(&fixture, client, "PUT /b 8193 bbb");
    for (size_t i = 0; i < UPLOADS_COUNT; i++) {
        raw_close(uploads[i]);
    }
}
END_TEST

START_TEST(announced_length_takes_no_memory)
{
    struct raw_client *silent[8];

    open_all();
    for (size_t i = 0; i < 8; i++) {
        silent[i] = raw_open(&fixture);
        head_send(silent[i], "/a", BODY_SIZE_MAX, i % 2);
        bytes_send(silent[i], 100);
    }
    await_charged(800);
    request_send(client, "/a", BODY_SIZE_MAX, false);
    await_text(&fixture, client, "PUT /a 65536 bbb");
    for (size_t i = 0; i < 8; i++) {
        raw_close(silent[i]);
    }
    await_charged(0);
}
END_TEST

START_TEST(ignored_body_is_discarded_even_if_the_budget_is_full)
{
    open_all();
    stall_upload();
    struct raw_client *other = raw_open(&fixture);
    request_send(other, "/ignored", BODY_SIZE_MAX, _i);
    await_text(&fixture, other, "PUT /ignored 9 discarded");
    request_send(other, "/ignored", 2, _i);
    await_text(&fixture, other, "PUT /ignored 2 bb");
    request_send(other, "/ignored", BODY_SIZE_MAX + 1, _i);
    await_text(&fixture, other, "Request body too large, max size: 65536 bytes");
    raw_close(other);
}
END_TEST

START_TEST(body_over_the_handlers_limit_gets_413_with_both_sizes)
{
    open_all();
    request_send(client, "/limited", LIMITED_SIZE + 1, _i);
    await_text(&fixture, client,
               "Request body(20001 bytes) too large, max size: 20000 bytes. "
               "Value exceeds 20000 byte limit");
    ck_assert(raw_has(client, "HTTP/1.1 413 "));
    ck_assert_uint_eq(fixture.requests_count, 0);
    request_send(client, "/limited", LIMITED_SIZE, _i);
    await_text(&fixture, client, "PUT /limited 20000 bbb");
    request_send(client, "/limited", BODY_SIZE_MAX + 1, _i);
    await_text(&fixture, client,
               "Request body too large, max size: 20000 bytes. Value exceeds 20000 byte limit");
}
END_TEST

START_TEST(timeout_returns_the_memory_before_the_client_closes)
{
    fixture.options.body_timeout_ms = 300;
    open_all();
    stall_upload();
    await_text(&fixture, client, "HTTP/1.1 408 ");
    ck_assert_uint_eq(charged(), 0);
}
END_TEST

static bool has_buffered_half(struct fixture *unused)
{
    (void)unused;
    return charged() >= BODY_SIZE_MAX / 2;
}

START_TEST(hangup_that_arrives_with_data_returns_the_memory_long_before_the_timeout)
{
    fixture.options.body_timeout_ms = 12000; /* longer than the fixture waits */
    open_all();
    head_send(client, "/a", BODY_SIZE_MAX, false);
    bytes_send(client, 32768);
    await_true(&fixture, has_buffered_half);
    bytes_send(client, 100);
    hang_up();
    await_true(&fixture, has_no_connection);
    ck_assert_uint_eq(charged(), 0);
}
END_TEST

START_TEST(copies_stay_charged_after_the_body_is_dropped)
{
    fixture.mode = FIXTURE_SUSPEND;
    open_all();
    request_send(client, "/a", 40000, false);
    await_true(&fixture, is_suspended);
    ck_assert(!http_exchange_charge_copies(fixture.suspended, 60000));
    ck_assert_uint_eq(charged(), 40000);
    ck_assert(http_exchange_charge_copies(fixture.suspended, 50000));
    ck_assert_uint_eq(charged(), 90000);
    http_exchange_drop_body(fixture.suspended);
    ck_assert_uint_eq(charged(), 50000);
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "PUT /a 0 .");
    await_charged(0);
}
END_TEST

/* -- random sequences -- */

static void respond(void *context, struct http_exchange *exchange, void *completion)
{
    const struct rk_bytes body = http_exchange_request(exchange)->body;
    struct http_response response;

    (void)context;
    (void)completion;
    ck_assert(body.size == 0 || body.data[body.size - 1] == (body.data[0] == 'd' ? 'd' : 'b'));
    http_response_init(&response, 0);
    http_exchange_respond(exchange, &response);
}

static void handle_at_random(void *context, struct http_exchange *exchange,
                             const struct http_request *request)
{
    if (waiting_count == WAITING_MAX ||
        !http_exchange_charge_copies(exchange, rk_prng_below(&prng, request->body.size + 1))) {
        respond(context, exchange, NULL);
        return;
    }
    if (rk_prng_chance(&prng, 300)) {
        http_exchange_drop_body(exchange);
    }
    waiting[waiting_count++] = exchange;
    if (rk_prng_chance(&prng, 500)) {
        http_exchange_hold(exchange);
    } else {
        http_exchange_suspend(exchange);
    }
}

static void complete_one(void)
{
    if (waiting_count > 0) {
        const uint64_t chosen = rk_prng_below(&prng, waiting_count);
        http_server_complete(fixture.server, waiting[chosen], NULL);
        waiting[chosen] = waiting[--waiting_count];
    }
}

struct sender {
    struct raw_client *client; /* NULL: not connected */
    size_t left;
    bool is_chunked;
};

static void sender_step(struct sender *sender)
{
    static const char *const targets[] = {"/a", "/a", "/limited", "/ignored"};

    if (sender->client == NULL) {
        sender->client = raw_open(&fixture);
        sender->left = 1 + rk_prng_below(&prng, rk_prng_chance(&prng, 500) ? 9000 : 70000);
        sender->is_chunked = rk_prng_chance(&prng, 500);
        head_send(sender->client, targets[rk_prng_below(&prng, 4)], sender->left,
                  sender->is_chunked);
    } else if (sender->left == 0 || rk_prng_chance(&prng, 100)) {
        raw_close(sender->client);
        sender->client = NULL;
    } else {
        const size_t size = rk_min_u64(sender->left, 1 + rk_prng_below(&prng, 30000));
        bytes_send(sender->client, size);
        sender->left -= size;
        raw_text(sender->client, sender->left == 0 && sender->is_chunked ? "\r\n0\r\n\r\n" : "");
    }
}

static bool is_over(struct fixture *of)
{
    complete_one();
    return has_no_connection(of);
}

START_TEST(budget_holds_and_returns_to_zero_after_any_sequence)
{
    struct sender senders[SENDERS_COUNT] = {{.client = NULL}};
    uint64_t peak = 0;

    rk_prng_seed(&prng, (uint64_t)_i);
    fixture.options.on_request = handle_at_random;
    fixture.options.on_complete = respond;
    fixture.options.on_end = NULL;
    fixture.options.body_timeout_ms = 900;
    fixture_open(&fixture);
    for (uint32_t step = 0; step < 300; step++) {
        for (uint32_t i = 0; i < 4; i++) {
            sender_step(&senders[rk_prng_below(&prng, SENDERS_COUNT)]);
        }
        if (rk_prng_chance(&prng, 600)) {
            complete_one();
        }
        fixture_turn(&fixture);
        peak = rk_max_u64(peak, charged());
    }
    ck_assert_uint_le(peak, BUDGET_SIZE);
    ck_assert_uint_gt(peak, BUDGET_SIZE / 2);
    for (uint32_t i = 0; i < SENDERS_COUNT; i++) {
        if (senders[i].client != NULL) {
            raw_close(senders[i].client);
        }
    }
    await_true(&fixture, is_over);
    ck_assert_uint_eq(charged(), 0);
}
END_TEST

/* Bodies that are still arriving leave room for a complete request, on every server. */
START_TEST(servers_share_the_budget_and_each_keeps_a_reserve)
{
    struct http_budget *budget = http_budget_new(1600, 2);
    struct http_account accounts[2] = {{.budget = budget}, {.budget = budget}};
    struct http_charge charges[200] = {{.size = 0}};
    const struct http_demand arriving = {
        .size = 10, .is_small = true, .is_arriving = true, .client = &anybody};
    const struct http_demand complete = {.size = 50, .is_small = true};
    size_t count = 0;

    fixture_open(&fixture);
    while (http_account_charge(&accounts[count % 2], &charges[count], arriving)) {
        count++;
    }
    ck_assert_uint_eq(accounts[0].used + accounts[1].used, 2 * 150 + 1060);
    while (http_account_charge(&accounts[count % 2], &charges[count], complete)) {
        count++;
    }
    ck_assert_uint_eq(accounts[0].used + accounts[1].used, 2 * 200 + 1060);
    for (size_t i = 0; i < count; i++) {
        ck_assert(http_account_charge(&accounts[i % 2], &charges[i], (struct http_demand){0}));
    }
    ck_assert_uint_eq(accounts[0].reserve_used + accounts[1].reserve_used, 0);
    ck_assert(http_budget_has_room(budget, &anybody, 1200) &&
              !http_budget_has_room(budget, &anybody, 1201));
    http_budget_free(budget);
}
END_TEST

START_TEST(bodies_that_outgrow_the_reserve_leave_it_to_small_requests)
{
    struct http_account account = {.budget = http_budget_new(1600, 1)};
    const struct http_demand small = {.size = 100, .is_small = true};
    const struct http_demand large = {.size = 1200, .client = &anybody};
    struct http_charge upload = {.size = 0};
    struct http_charge request = {.size = 0};

    for (uint32_t i = 0; i < 10; i++) {
        ck_assert(http_account_charge(&account, &upload, small));
        ck_assert(http_account_charge(&account, &upload, large));
        ck_assert(http_account_charge(&account, &request, small));
        ck_assert(http_account_charge(&account, &request, (struct http_demand){0}));
        ck_assert(http_account_charge(&account, &upload, (struct http_demand){0}));
    }
    http_budget_free(account.budget);
}
END_TEST

TEST_SUITE(http_budget)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, large_body_over_the_budget_gets_429_and_a_small_one_is_served, 0, 2);
    tcase_add_loop_test(
        tcase, uploads_of_one_client_leave_room_for_small_requests_and_other_clients, 0, 2);
    tcase_add_loop_test(tcase, small_unfinished_uploads_leave_room_for_a_complete_request, 0, 2);
    tcase_add_test(tcase, announced_length_takes_no_memory);
    tcase_add_loop_test(tcase, ignored_body_is_discarded_even_if_the_budget_is_full, 0, 2);
    tcase_add_loop_test(tcase, body_over_the_handlers_limit_gets_413_with_both_sizes, 0, 2);
    tcase_add_test(tcase, timeout_returns_the_memory_before_the_client_closes);
    tcase_add_test(tcase, hangup_that_arrives_with_data_returns_the_memory_long_before_the_timeout);
    tcase_add_test(tcase, copies_stay_charged_after_the_body_is_dropped);
    tcase_add_loop_test(tcase, budget_holds_and_returns_to_zero_after_any_sequence, 1, 6);
    tcase_add_test(tcase, servers_share_the_budget_and_each_keeps_a_reserve);
    tcase_add_test(tcase, bodies_that_outgrow_the_reserve_leave_it_to_small_requests);
}
