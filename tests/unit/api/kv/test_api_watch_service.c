/* The stream of a service's instances as its reader sees it. */
#include <check.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "api/kv/api_watch.h"
#include "base/prng.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

static struct api_call call;
static struct rk_buf story; /* events received, e.g. "reset put:a listed " */
static json_t *known;       /* the entries that the reader has, by node and ID */
static char last_id[48];

static void setup(void)
{
    harness_open();
    rk_buf_init(&story, 64 << 20);
    known = json_object();
    last_id[0] = '\0';
}

static void teardown(void)
{
    events_hang_up(&call);
    rk_buf_done(&story);
    json_decref(known);
    harness_close();
}

static void connect_to(const char *target)
{
    const struct http_field id = {.name = "Last-Event-ID", .value = last_id};

    events_connect(&call, target, &id, 1);
}

static const char *name_of(const json_t *entry)
{
    static char name[64];

    (void)snprintf(name, sizeof(name), "%s/%s",
                   json_string_value(json_object_get(json_object_get(entry, "Node"), "Node")),
                   json_string_value(json_object_get(json_object_get(entry, "Service"), "ID")));
    return name;
}

static void event_take(const char *event, json_t *data)
{
    rk_buf_append_text(&story, event);
    if (json_object_get(data, "Node") != NULL) {
        rk_buf_append_byte(&story, ':');
        rk_buf_append_text(&story, name_of(data));
    }
    rk_buf_append_byte(&story, ' ');
    if (strcmp(event, "reset") == 0) {
        json_object_clear(known);
    } else if (strcmp(event, "put") == 0) {
        json_object_set(known, name_of(data), data);
    } else if (strcmp(event, "delete") == 0) {
        ck_assert_int_eq(json_object_del(known, name_of(data)), 0);
    }
    json_decref(data);
}

/* Delivers up to `events_count` events of the next slice. Returns true if more slices follow. */
static bool slice(uint64_t events_count)
{
    const struct sm_root root = sm_publish(harness.sm);
    const char *event = "";
    struct rk_buf chunk;
    char *rest = NULL;

    rk_buf_init(&chunk, API_EVENTS_SIZE_MAX);
    const enum api_events_status status = api_events_render(call.events, &root, &chunk);
    ck_assert_uint_lt(chunk.size, 2 * API_EVENTS_SLICE_SIZE);
    rk_buf_append_byte(&chunk, '\0');
    for (char *line = strtok_r((char *)chunk.data, "\n", &rest); line != NULL && events_count > 0;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *value = strchr(line, ' ') + 1;
        if (line[0] == 'i') {
            (void)snprintf(last_id, sizeof(last_id), "%s", value);
        } else if (line[0] == 'e') {
            event = value;
        } else {
            event_take(event, json_loads(value, 0, NULL));
            events_count--;
        }
    }
    rk_buf_done(&chunk);
    return status == API_EVENTS_MORE;
}

static const char *sent(void)
{
    rk_buf_reset(&story);
    while (slice(UINT64_MAX)) {
    }
    rk_buf_append_byte(&story, '\0');
    return (const char *)story.data;
}

static void reader_has(const char *target)
{
    json_t *list = json_loads(get(target)->body, 0, NULL);

    ck_assert_uint_eq(json_object_size(known), json_array_size(list));
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        ck_assert(json_equal(entry, json_object_get(known, name_of(entry))));
    }
    json_decref(list);
}

/* Registers instance and check `id` on node h0, h1 or h2. The status is also set as a tag. */
static void enter(const char *service, uint32_t id, const char *status)
{
    char body[300];

    (void)snprintf(
        body, sizeof(body),
        "{\"Node\":\"h%u\",\"Address\":\"192.0.2.1\",\"Service\":{\"Service\":\"%s\",\"ID\":\"%u\","
        "\"Tags\":[\"%s\"]},\"Check\":{\"Name\":\"%u\",\"ServiceID\":\"%u\",\"Status\":\"%s\"}}",
        id % 3, service, id, status, id, id, status);
    expect("PUT", "/v1/catalog/register", body, 200, "true");
}

static void leave(const char *what, uint32_t id)
{
    char body[100];

    (void)snprintf(body, sizeof(body), "{\"Node\":\"h%u\",\"%s\":\"%u\"}", id % 3, what, id);
    expect("PUT", "/v1/catalog/deregister", body, 200, "true");
}

static void two_are_listed(const char *target)
{
    enter("web", 0, "passing");
    enter("web", 1, "passing");
    connect_to(target);
    ck_assert_str_eq(sent(), "reset put:h0/0 put:h1/1 listed ");
}

START_TEST(each_instance_that_comes_changes_or_goes_is_one_event)
{
    two_are_listed("/v1/watch-service/web");
    enter("db", 5, "passing");
    ck_assert_str_eq(sent(), "");
    enter("web", 2, "passing");
    enter("web", 1, "warning");
    leave("ServiceID", 0);
    ck_assert_str_eq(sent(), "delete:h0/0 put:h1/1 put:h2/2 ");
    leave("CheckID", 2);
    ck_assert_str_eq(sent(), "put:h2/2 ");
    reader_has("/v1/health/service/web");
}
END_TEST

START_TEST(instance_that_is_no_longer_wanted_is_deleted)
{
    static const char *const targets[] = {"/v1/watch-service/web?passing",
                                          "/v1/watch-service/web?tag=passing",
                                          "/v1/watch-service/web?filter=Checks.Status==passing"};

    two_are_listed(targets[_i]);
    enter("web", 1, "warning");
    ck_assert_str_eq(sent(), "delete:h1/1 ");
    enter("web", 1, "critical");
    ck_assert_str_eq(sent(), "");
    enter("web", 1, "passing");
    ck_assert_str_eq(sent(), "put:h1/1 ");
}
END_TEST

START_TEST(reader_that_comes_back_gets_what_came_and_changed)
{
    two_are_listed("/v1/watch-service/web");
    enter("web", 1, "warning");
    enter("web", 2, "passing");
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "put:h1/1 put:h2/2 ");
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "");
    leave("ServiceID", 0);
    ck_assert_str_eq(sent(), "delete:h0/0 ");
}
END_TEST

START_TEST(reader_that_missed_a_deletion_gets_a_listing)
{
    two_are_listed("/v1/watch-service/web");
    leave("ServiceID", 0);
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "reset put:h1/1 listed ");
}
END_TEST

START_TEST(index_of_a_read_is_gone_on_from_while_nothing_has_changed)
{
    enter("web", 0, "passing");
    get("/v1/health/service/web");
    (void)snprintf(last_id, sizeof(last_id), "%s", header("X-Consul-Index"));
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "");
    leave("ServiceID", 0);
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "reset listed ");
}
END_TEST

START_TEST(node_that_lags_sends_nothing_older_than_the_reader_has)
{
    two_are_listed("/v1/watch-service/web");
    events_hang_up(&call);
    harness_close();
    harness_open();
    connect_to("/v1/watch-service/web?stale");
    ck_assert_str_eq(sent(), "ahead ");
    enter("web", 0, "passing");
    ck_assert_str_eq(sent(), "");
    enter("web", 1, "passing");
    enter("web", 2, "passing");
    ck_assert_str_eq(sent(), "put:h2/2 ");
}
END_TEST

START_TEST(id_from_another_history_gets_a_listing_and_the_next_change)
{
    two_are_listed("/v1/watch-service/web");
    events_hang_up(&call);
    harness_close();
    harness_open();
    connect_to("/v1/watch-service/web");
    ck_assert_str_eq(sent(), "reset listed ");
    enter("web", 2, "passing");
    ck_assert_str_eq(sent(), "put:h2/2 ");
}
END_TEST

static void change_any(struct rk_prng *prng, uint32_t count)
{
    const uint32_t id = (uint32_t)rk_prng_below(prng, count);
    const uint64_t what = rk_prng_below(prng, 6);

    if (what < 2) {
        leave(what == 0 ? "ServiceID" : "CheckID", id);
    } else {
        enter(what == 2 ? "db" : "web", id, what == 3 ? "critical" : "passing");
    }
}

/* Runs with a few instances, and with so many that they change in the middle of a pass. */
START_TEST(reader_that_is_cut_off_anywhere_ends_with_the_whole_service)
{
    const uint32_t count = _i == 0 ? 4 : 400;
    struct rk_prng prng;

    rk_prng_seed(&prng, count);
    for (uint32_t id = 0; id < count; id++) {
        enter("web", id, "passing");
    }
    connect_to("/v1/watch-service/web?passing");
    for (uint32_t round = 0; round < 2400 / count; round++) {
        for (uint32_t i = 0; i < 6; i++) {
            change_any(&prng, count);
            change_any(&prng, count);
            const bool is_cut = rk_prng_below(&prng, 4) == 0;
            (void)slice(is_cut ? rk_prng_below(&prng, 3) : UINT64_MAX);
            if (is_cut) {
                connect_to("/v1/watch-service/web?passing");
            }
        }
        (void)sent();
        reader_has("/v1/health/service/web?passing");
    }
}
END_TEST

/* A full pass over so many instances takes several slices. */
START_TEST(one_change_in_a_large_service_takes_one_slice)
{
    for (uint32_t id = 0; id < 900; id++) {
        enter("web", id, "passing");
    }
    connect_to("/v1/watch-service/web");
    (void)sent();
    if (_i == 1) {
        connect_to("/v1/watch-service/web");
        ck_assert_str_eq(sent(), "");
    }
    enter("web", 500, "warning");
    leave("ServiceID", 0);
    leave("ServiceID", 899);
    leave("CheckID", 301);
    rk_buf_reset(&story);
    ck_assert(!slice(UINT64_MAX));
    rk_buf_append_byte(&story, '\0');
    ck_assert_str_eq((const char *)story.data, "delete:h0/0 put:h1/301 put:h2/500 delete:h2/899 ");
}
END_TEST

static void change_many(struct rk_prng *prng)
{
    const uint64_t what = rk_prng_below(prng, 4);
    const char *flag = rk_prng_below(prng, 2) == 0 ? "true" : "false";
    char text[200];

    if (what == 0) {
        (void)snprintf(text, sizeof(text), "/v1/catalog/maintenance/web?enable=%s", flag);
        expect("PUT", text, "", 200, "");
    } else if (what == 1) {
        expect("PUT", "/v1/catalog/deregister", "{\"Node\":\"h1\"}", 200, "true");
    } else {
        (void)snprintf(text, sizeof(text),
                       what == 2
                           ? "{\"Node\":\"h0\",\"Address\":\"%s\"}"
                           : "{\"Node\":\"h2\",\"Address\":\"192.0.2.1\",\"Check\":{\"Name\":\"n\","
                             "\"Output\":\"%s\"}}",
                       flag);
        expect("PUT", "/v1/catalog/register", text, 200, "true");
    }
}

/* The reader stays connected, so it depends on the registry's record of which instances changed. */
START_TEST(connected_reader_misses_no_change)
{
    const uint32_t count = _i == 0 ? 12 : 300;
    struct rk_prng prng;

    rk_prng_seed(&prng, count);
    enter("web", 3 * count, "passing"); /* keeps the service in existence */
    for (uint32_t id = 0; id < count; id++) {
        enter("web", id, "passing");
    }
    connect_to("/v1/watch-service/web");
    for (uint32_t round = 0; round < 6000 / count; round++) {
        for (uint32_t i = 0; i < 6; i++) {
            if (rk_prng_below(&prng, 4) == 0) {
                change_many(&prng);
            } else {
                change_any(&prng, count);
            }
            if (rk_prng_below(&prng, 2) == 0) {
                (void)slice(UINT64_MAX);
            }
        }
        (void)sent();
        reader_has("/v1/health/service/web");
    }
}
END_TEST

TEST_SUITE(api_watch_service)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_instance_that_comes_changes_or_goes_is_one_event);
    tcase_add_loop_test(tcase, instance_that_is_no_longer_wanted_is_deleted, 0, 3);
    tcase_add_test(tcase, reader_that_comes_back_gets_what_came_and_changed);
    tcase_add_test(tcase, reader_that_missed_a_deletion_gets_a_listing);
    tcase_add_test(tcase, index_of_a_read_is_gone_on_from_while_nothing_has_changed);
    tcase_add_test(tcase, node_that_lags_sends_nothing_older_than_the_reader_has);
    tcase_add_test(tcase, id_from_another_history_gets_a_listing_and_the_next_change);
    tcase_add_loop_test(tcase, reader_that_is_cut_off_anywhere_ends_with_the_whole_service, 0, 2);
    tcase_add_loop_test(tcase, one_change_in_a_large_service_takes_one_slice, 0, 2);
    tcase_add_loop_test(tcase, connected_reader_misses_no_change, 0, 2);
}
