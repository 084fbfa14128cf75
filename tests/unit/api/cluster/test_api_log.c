/* The cluster log on a real state machine: its bounds, its pages, and the events that need no node. */
#include <stdlib.h>

#include "base/prng.h"
#include "registry/report.h"
#include "statemachine/image/image.h"
#include "statemachine/journal/journal.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define BEGAN_MS UINT64_C(1700000000000)
#define BEGAN    "\"2023-11-14T22:13:20.000Z\""

static void apply(const struct sm_command *command)
{
    sm_now_ms = harness.time_ms;
    ck_assert(sm_do(harness.sm, ++harness.index, command).accepted);
}

static void leader_adds(const struct journal_event *event)
{
    struct sm_command command = {.type = SM_COMMAND_JOURNAL,
                                 .journal.wall_ms = BEGAN_MS + harness.time_ms};
    struct rk_buf events;

    rk_buf_init(&events, RK_COMMAND_SIZE_MAX);
    if (event != NULL) {
        journal_event_write(&events, event);
    }
    command.journal.events = rk_buf_bytes(&events);
    apply(&command);
    rk_buf_done(&events);
}

static void service_is(enum journal_action action, const char *name, uint64_t changed_index)
{
    leader_adds(&(struct journal_event){
        .action = action, .name = bytes_of(name), .numbers = {0, changed_index}});
}

static void log_open(void)
{
    harness_open();
    harness.time_ms = 0;
    expect("PUT", "/v1/history/config", "{\"Enabled\":true}", 200, "true");
    leader_adds(NULL);
}

START_TEST(flapping_service_pushes_out_only_its_own_kind)
{
    expect("PUT", "/v1/secret-prefix/vault/", "", 200, "true");
    for (uint32_t i = 1; i <= 10000; i++) {
        harness.time_ms += 1000;
        service_is(i % 2 == 1 ? JOURNAL_SERVICE_DOWN : JOURNAL_SERVICE_UP, "web", i);
    }
    ck_assert_uint_le(omap_total(sm_view(harness.sm).journal).size, JOURNAL_RING_SIZE_MAX + 1024);
    ck_assert_uint_eq(count_in("/v1/log?kind=secret", "\"secret-add\""), 1);
    ck_assert(get_has("/v1/log?kind=secret", "\"CompleteSince\":{\"secret\":" BEGAN "}"));

    /* The events after the stated time are exactly those that remain. */
    const struct sm_root root = sm_view(harness.sm);
    const uint64_t dropped_ms = journal_dropped_ms(root.journal, JOURNAL_RING_SERVICE);
    struct journal_cursor cursor;
    struct journal_event event;
    uint64_t count = 0;
    journal_cursor_init(&cursor, root.journal, 1U << JOURNAL_RING_SERVICE,
                        (struct journal_place){.index = UINT64_MAX});
    while (journal_cursor_next(&cursor, &event)) {
        count++;
    }
    ck_assert_uint_gt(count, 3000);
    ck_assert_uint_eq(dropped_ms, BEGAN_MS + (10000 - count) * 1000);
    ck_assert(!get_has("/v1/log?kind=service&limit=1", BEGAN));
}
END_TEST

START_TEST(outage_is_recorded_once_and_a_return_only_after_it)
{
    service_is(JOURNAL_SERVICE_UP, "web", 5);
    service_is(JOURNAL_SERVICE_DOWN, "web", 6);
    service_is(JOURNAL_SERVICE_DOWN, "web", 6);
    service_is(JOURNAL_SERVICE_UP, "web", 7);
    service_is(JOURNAL_SERVICE_UP, "web", 7);
    ck_assert_uint_eq(count_in("/v1/log", "service-down"), 1);
    ck_assert_uint_eq(count_in("/v1/log", "service-up"), 1);
}
END_TEST

START_TEST(services_that_never_return_take_bounded_room)
{
    char name[32];

    for (uint32_t i = 1; i <= 15000; i++) {
        (void)snprintf(name, sizeof(name), "job-%u", i * 7919 % 15013);
        service_is(JOURNAL_SERVICE_DOWN, name, i);
    }
    ck_assert_uint_le(omap_total(sm_view(harness.sm).journal).size,
                      JOURNAL_RING_SIZE_MAX + (1 << 20) + 1024);
    ck_assert(journal_is_down(sm_view(harness.sm).journal, JOURNAL_RING_SERVICE, bytes_of(name)));
}
END_TEST

static void host_is(enum registry_status status, const char *output)
{
    const struct registry_root root = sm_registry(harness.sm);
    struct registry_item check;
    struct rk_buf items;

    ck_assert(registry_get(&root, REGISTRY_CHECK, bytes_of("box"), bytes_of("serfHealth"), &check));
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items,
                        &(struct registry_report){REGISTRY_REPORT_STATUS, check.node, check.id,
                                                  check.modify_index, status, bytes_of(output)});
    apply(&(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
}

START_TEST(machine_dies_and_returns_once)
{
    expect("PUT", "/v1/agent/service/register?node=box", "{\"Name\":\"web\"}", 200, "");
    host_is(REGISTRY_PASSING, "answered");
    ck_assert(!get_has("/v1/log", "\"box\""));
    host_is(REGISTRY_CRITICAL, "private output");
    host_is(REGISTRY_CRITICAL, "another output");
    host_is(REGISTRY_PASSING, "answered");
    ck_assert_uint_eq(count_in("/v1/log?name=box", "\"machine-down\""), 1);
    ck_assert_uint_eq(count_in("/v1/log?name=box", "\"machine-up\""), 1);
    ck_assert(!get_has("/v1/log", "output"));
}
END_TEST

static void locks_take(const char *prefix, uint32_t count, char id[RK_UUID_TEXT_SIZE])
{
    char target[160];

    (void)snprintf(id, RK_UUID_TEXT_SIZE, "%s",
                   put("/v1/session/create", "{\"Checks\":[]}")->body + strlen("{\"ID\":\""));
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(target, sizeof(target), "/v1/kv/%s%u?acquire=%s", prefix, i, id);
        expect("PUT", target, "", 200, "true");
    }
}

START_TEST(entry_with_too_many_events_makes_its_kind_incomplete)
{
    char id[RK_UUID_TEXT_SIZE];

    locks_take("jobs/", JOURNAL_ENTRY_EVENTS_MAX + (uint32_t)_i, id);
    expect("DELETE", "/v1/kv/jobs/?recurse", "", 200, "true");
    ck_assert_uint_eq(count_in("/v1/log?limit=1000", "lock-break"), JOURNAL_ENTRY_EVENTS_MAX);
    ck_assert(get_has("/v1/log?kind=lock&limit=1", "{\"lock\":" BEGAN) == (_i == 0));
}
END_TEST

START_TEST(release_of_a_consul_semaphore_breaks_no_lock)
{
    char id[RK_UUID_TEXT_SIZE];
    char target[160];

    locks_take("", 0, id);
    (void)snprintf(target, sizeof(target), "/v1/kv/slots/%s?acquire=%s", id, id);
    expect("PUT", target, "", 200, "true");
    *strchr(target, '?') = '\0';
    expect("DELETE", target, "", 200, "true");
    ck_assert(!get_has("/v1/log", "lock-break"));
}
END_TEST

/* Performs a random write, and stores the JSON of its action, name and count. It is empty if there is no event. */
static void random_write(struct rk_prng *prng, char *ret, size_t size)
{
    const unsigned team = (unsigned)rk_prng_below(prng, 3);
    const unsigned key = (unsigned)rk_prng_below(prng, 4);
    char text[256];

    *ret = '\0';
    (void)snprintf(text, sizeof(text), "/v1/kv/t%u/k%u", team, key);
    switch (rk_prng_below(prng, 4)) {
    case 0:
        if (get(text)->status == 200 && del(text)->status == 200) {
            (void)snprintf(ret, size, "\"key-delete\",\"Keys\":1,\"Name\":\"t%u/k%u\"", team, key);
        }
        break;
    case 1:
        (void)snprintf(ret, size, "%u", (unsigned)harness.index); /* a new value */
        expect("PUT", text, ret, 200, "true");
        (void)snprintf(ret, size, "\"key-put\",\"Keys\":1,\"Name\":\"t%u/k%u\"", team, key);
        break;
    case 2:
        (void)snprintf(text, sizeof(text),
                       "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"t%u/ab\",\"Flags\":%u}},"
                       "{\"KV\":{\"Verb\":\"set\",\"Key\":\"t%u/ac\",\"Flags\":%u}}]",
                       team, (unsigned)harness.index, team, (unsigned)harness.index);
        ck_assert_uint_eq(put("/v1/txn", text)->status, 200);
        (void)snprintf(ret, size, "\"key-transaction\",\"Keys\":2,\"Name\":\"t%u/\"", team);
        break;
    default:
        (void)snprintf(text, sizeof(text), "/v1/secret-prefix/s%u/", team);
        const bool is_removed = del(text)->status == 200;
        ck_assert(is_removed || put(text, "")->status == 200);
        (void)snprintf(ret, size, "\"secret-%s\",\"Name\":\"s%u/\"", is_removed ? "remove" : "add",
                       team);
    }
}

START_TEST(pages_of_any_size_list_each_write_once_and_in_order)
{
    enum { WRITES = 200 };
    static char expected[WRITES][96];
    char target[128] = "";
    char cursor[64] = "";
    struct rk_prng prng;
    uint32_t count = 0;

    rk_prng_seed(&prng, (uint64_t)_i);
    while (count < WRITES) {
        random_write(&prng, expected[count], sizeof(expected[0]));
        count += *expected[count] != '\0';
    }
    do {
        (void)snprintf(target, sizeof(target), "/v1/log?limit=%u&start-after=%s",
                       1 + (unsigned)rk_prng_below(&prng, 30), cursor);
        for (const char *at = get(target)->body; (at = strstr(at, "\"Action\":")) != NULL;) {
            at += strlen("\"Action\":");
            ck_assert_uint_gt(count--, 0);
            ck_assert_msg(strncmp(at, expected[count], strlen(expected[count])) == 0,
                          "%.80s, expected %s", at, expected[count]);
        }
        const char *next = header("X-Raftkv-Continue-After");
        (void)snprintf(cursor, sizeof(cursor), "%s", next != NULL ? next : "");
        expect("PUT", "/v1/kv/t0/meanwhile", cursor, 200, "true");
    } while (*cursor != '\0');
    ck_assert_uint_eq(count, 0);
}
END_TEST

START_TEST(snapshot_keeps_the_journal)
{
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct sm *loaded = NULL;
    struct rk_buf record;
    uint8_t type = 0;

    for (uint32_t i = 0; i < 4000; i++) { /* for a row of each type */
        harness.time_ms++;
        service_is(JOURNAL_SERVICE_DOWN, "web", i);
    }
    const struct sm_root root = sm_publish(harness.sm);
    rk_buf_init(&record, SM_IMAGE_RECORD_SIZE_MAX);
    for (sm_image_writer_init(&writer, &root); sm_image_write(&writer, &record, &type);
         rk_buf_reset(&record)) {
        ck_assert_int_eq(sm_image_read(reader, type, rk_buf_bytes(&record)), RK_OK);
    }
    ck_assert_int_eq(sm_image_finish(reader, &loaded), RK_OK);
    ck_assert_uint_eq(omap_total(sm_view(loaded).journal).digest, omap_total(root.journal).digest);
    sm_free(loaded);
    sm_image_reader_free(reader);
    rk_buf_done(&record);
}
END_TEST

START_TEST(command_has_a_fixed_encoding)
{
    struct sm_command decoded;
    struct rk_buf events;
    struct rk_buf bytes;

    rk_buf_init(&events, 256);
    rk_buf_init(&bytes, 256);
    journal_event_write(&events, &(struct journal_event){.action = JOURNAL_SERVICE_DOWN,
                                                         .name = bytes_of("a"),
                                                         .node = bytes_of("b"),
                                                         .id = bytes_of("c"),
                                                         .cause = bytes_of("d"),
                                                         .holder = bytes_of("e"),
                                                         .numbers = {4, 5},
                                                         .wall_ms = 3});
    ck_encoded(&(struct sm_command){.type = SM_COMMAND_JOURNAL,
                                    .journal = {1, 2, true, rk_buf_bytes(&events)}},
               "96010100"
               "01000000000000000200000000000000"
               "3700030000000000000004000000000000000500000000000000"
               "010061010062010063010064010065000000000000",
               &bytes);
    for (uint32_t size = 8; size <= bytes.size; size++) {
        ck_assert((sm_command_decode((struct rk_bytes){bytes.data, size}, &decoded) == RK_OK) ==
                  (size == 20 || size == bytes.size));
    }
    rk_buf_done(&events);
    rk_buf_done(&bytes);
}
END_TEST

static const char *const bad[][2] = {
    {"kind=keys", "must be one or more of key,app,"},
    {"kind=app,", "Invalid kind"},
    {"since=yesterday", "Invalid since"},
    {"since=9&until=8", "later than since"},
    {"until=0", "later than since"},
    {"limit=1001", "limit"},
    {"start-after=7", "Invalid start-after"},
    {"start-after=7-1-0", "Invalid start-after"},
    {"start-after=7-4294967296-9", "Invalid start-after"},
};

START_TEST(bad_parameter_is_named)
{
    char target[64];

    (void)snprintf(target, sizeof(target), "/v1/log?%s", bad[_i][0]);
    expect_containing("GET", target, "", 400, bad[_i][1]);
}
END_TEST

TEST_SUITE(api_log)
{
    tcase_add_checked_fixture(tcase, log_open, harness_close);
    tcase_add_test(tcase, flapping_service_pushes_out_only_its_own_kind);
    tcase_add_test(tcase, outage_is_recorded_once_and_a_return_only_after_it);
    tcase_add_test(tcase, services_that_never_return_take_bounded_room);
    tcase_add_test(tcase, machine_dies_and_returns_once);
    tcase_add_loop_test(tcase, entry_with_too_many_events_makes_its_kind_incomplete, 0, 2);
    tcase_add_test(tcase, release_of_a_consul_semaphore_breaks_no_lock);
    tcase_add_loop_test(tcase, pages_of_any_size_list_each_write_once_and_in_order, 0, 4);
    tcase_add_test(tcase, snapshot_keeps_the_journal);
    tcase_add_test(tcase, command_has_a_fixed_encoding);
    tcase_add_loop_test(tcase, bad_parameter_is_named, 0, (int)(sizeof(bad) / sizeof(bad[0])));
}
