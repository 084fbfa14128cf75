/* User events, coordinates and prepared queries: limits, selection and commands. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "registry/extra.h"
#include "statemachine/command.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

static char text[8192];

#define TEXT_OF(...) ((void)snprintf(text, sizeof(text), __VA_ARGS__), text)

/* --- events --- */

START_TEST(last_256_events_are_kept_in_order)
{
    for (int i = 0; i < 300; i++) {
        put("/v1/event/fire/e", "");
    }
    ck_assert_uint_eq(count_in("/v1/event/list", "LTime"), 256);
    ck_assert_uint_eq(member_u64("LTime"), 45);
    const struct sm_root root = sm_publish(harness.sm);
    ck_assert_uint_eq(registry_extras_count(&root.registry, REGISTRY_EVENT), 256);
}
END_TEST

START_TEST(event_is_bounded)
{
    ck_assert_uint_eq(put("/v1/event/fire/e", TEXT_OF("%4096d", 0))->status, 200);
    expect("PUT", "/v1/event/fire/e", TEXT_OF("%4097d", 0), 413,
           "The payload must have at most 4096 bytes");
    expect("PUT", TEXT_OF("/v1/event/fire/%0256d", 0), "", 400,
           "The name must have 1 to 255 bytes");
    expect("PUT", TEXT_OF("/v1/event/fire/e?service=%0256d", 0), "", 500,
           "Invalid service filter: longer than 255 bytes");
    expect("PUT", "/v1/event/fire/", "", 400, "Missing name");
}
END_TEST

START_TEST(event_is_seen_by_the_hosts_that_its_filters_take)
{
    put("/v1/agent/service/register?node=a", "{\"Name\":\"web\",\"Tags\":[\"x\",\"v2\"]}");
    put("/v1/agent/service/register?node=b", "{\"Name\":\"web\"}");
    put("/v1/agent/service/register?node=c", "{\"Name\":\"db\",\"Tags\":[\"v2\"]}");
    put("/v1/event/fire/e?node=a|b", "");
    put("/v1/event/fire/e?service=^w", "");
    put("/v1/event/fire/e?service=web&tag=v.", "");
    ck_assert_uint_eq(count_in("/v1/event/list?node=a", "LTime"), 3);
    ck_assert_uint_eq(count_in("/v1/event/list?node=b", "LTime"), 2);
    expect("GET", "/v1/event/list?node=c", "", 200, "[]");
}
END_TEST

START_TEST(event_that_is_repeated_with_its_token_is_fired_once)
{
    static const struct http_field token = {.name = "Idempotency-Key", .value = "t"};

    harness.headers = &token;
    harness.headers_count = 1;
    expect("PUT", "/v1/event/fire/e", "", 200, TEXT_OF("%s", put("/v1/event/fire/e", "")->body));
    ck_assert_uint_eq(count_in("/v1/event/list", "LTime"), 1);
}
END_TEST

/* --- coordinates --- */

static void node_add(int node)
{
    put("/v1/catalog/register", TEXT_OF("{\"Node\":\"%d\",\"Address\":\"h\"}", node));
}

static const struct answer *place(int node, const char *last)
{
    return put("/v1/coordinate/update",
               TEXT_OF("{\"Node\":\"%d\",\"Coord\":{\"Vec\":[1,2,3,4,5,6,7,%s]}}", node, last));
}

START_TEST(coordinate_has_eight_finite_numbers_and_a_node)
{
    ck_assert_str_eq(place(0, "8,9")->body, "incompatible coordinate");
    ck_assert_str_eq(place(0, "1e999")->body, "invalid coordinate");
    ck_assert_str_eq(place(0, "\"8\"")->body, "invalid coordinate");
    ck_assert_str_eq(place(0, "8")->body, "Missing node registration");
}
END_TEST

START_TEST(coordinate_goes_with_its_node)
{
    node_add(0);
    ck_assert_uint_eq(place(0, "8")->status, 200);
    put("/v1/catalog/deregister", "{\"Node\":\"0\"}");
    expect("GET", "/v1/coordinate/nodes", "", 200, "[]");
    node_add(0);
    expect("GET", "/v1/coordinate/node/0", "", 404, "");
}
END_TEST

START_TEST(full_table_of_coordinates_has_room_when_a_node_went)
{
    for (int i = 0; i <= REGISTRY_COORDINATES_MAX; i++) {
        node_add(i);
        ck_assert_uint_eq(place(i, "8")->status, i < REGISTRY_COORDINATES_MAX ? 200 : 429);
    }
    ck_assert_uint_eq(place(7, "9")->status, 200);
    put("/v1/catalog/deregister", "{\"Node\":\"7\"}");
    ck_assert_uint_eq(place(REGISTRY_COORDINATES_MAX, "8")->status, 200);
}
END_TEST

/* --- queries --- */

#define TEMPLATE "\"Template\":{\"Type\":\"name_prefix_match\"}"

static const struct answer *create(const char *members, const char *of_service)
{
    char body[sizeof(text) + 256];

    (void)snprintf(body, sizeof(body), "{%s,\"Service\":{\"Service\":\"web\"%s}}", members,
                   of_service);
    return send_text("POST", "/v1/query", body);
}

static void instance_add(int port, const char *status)
{
    put("/v1/catalog/register", TEXT_OF("{\"Node\":\"%d\",\"Address\":\"h\",\"NodeMeta\":{\"n\":\"%"
                                        "d\"},\"Service\":{\"Service\":\"web\","
                                        "\"Port\":%d,\"Tags\":[\"t%d\"],\"Meta\":{\"s\":\"%d\"}},"
                                        "\"Check\":{\"Name\":\"c\",\"Status\":\"%s\"}}",
                                        port, port, port, port, port, status));
}

START_TEST(query_chooses_instances)
{
    static const struct {
        const char *choice;
        uint64_t port;
    } rows[] = {
        {",\"OnlyPassing\":true", 1},
        {",\"Tags\":[\"T2\"]", 2},
        {",\"Tags\":[\"!t1\"]", 2},
        {",\"NodeMeta\":{\"n\":\"2\"}", 2},
        {",\"ServiceMeta\":{\"s\":\"1\"}", 1},
        {",\"Tags\":[\"t3\"],\"IgnoreCheckIDs\":[\"c\"]", 3},
    };

    instance_add(1, "passing");
    instance_add(2, "warning");
    instance_add(3, "critical");
    create("\"Name\":\"q\"", rows[_i].choice);
    ck_assert_uint_eq(count_in("/v1/query/q/execute", "Checks"), 1);
    ck_assert_uint_eq(member_u64("Port"), rows[_i].port);
}
END_TEST

START_TEST(large_answer_has_every_instance_once_in_an_order_of_its_own)
{
    for (int i = 1; i <= 200; i++) {
        instance_add(i, "passing");
    }
    create("\"Name\":\"q\"", "");
    ck_assert_uint_eq(count_in("/v1/query/q/execute", "Checks"), 200);
    ck_assert(harness.answer.streamed);
    for (int i = 1; i <= 200; i++) {
        ck_assert_ptr_nonnull(strstr(harness.answer.body, TEXT_OF("\"Port\":%d,", i)));
    }
    memcpy(text, harness.answer.body, sizeof(text));
    ck_assert_int_ne(memcmp(text, get("/v1/query/q/execute")->body, sizeof(text)), 0);
}
END_TEST

START_TEST(name_is_of_one_query_and_that_of_a_template_is_a_prefix)
{
    create("\"Name\":\"a\"," TEMPLATE, ",\"failover\":{}");
    create("\"Name\":\"ab\"," TEMPLATE, "");
    create("\"Name\":\"abc\"", "");
    ck_assert_uint_eq(count_in("/v1/query/ABC/explain", "\"abc\""), 1);
    ck_assert_uint_eq(count_in("/v1/query/abcd/explain", "\"ab\""), 1);
    expect("GET", "/v1/query/b/explain", "", 404, "Query not found");
    ck_assert_str_eq(create("\"Name\":\"aBc\"", "")->body,
                     "Invalid prepared query: its name aliases an existing query");
}
END_TEST

START_TEST(queries_are_bounded_and_end_with_their_session)
{
    char session[RK_UUID_TEXT_SIZE] = "";

    memcpy(session, put("/v1/session/create", "{\"Checks\":[]}")->body + strlen("{\"ID\":\""),
           sizeof(session) - 1);
    create("\"Name\":\"stays\"", "");
    for (int i = 1; i <= REGISTRY_QUERIES_MAX; i++) {
        ck_assert_uint_eq(create(TEXT_OF("\"Session\":\"%s\"", session), "")->status,
                          i < REGISTRY_QUERIES_MAX ? 200 : 429);
    }
    put(TEXT_OF("/v1/session/destroy/%s", session), "");
    ck_assert_uint_eq(count_in("/v1/query", "Session"), 1);
    ck_assert_str_eq(create(TEXT_OF("\"Session\":\"%s\"", session), "")->body,
                     "Invalid prepared query: invalid session");
}
END_TEST

/* --- the commands --- */

#define BYTES(literal) {.data = (const uint8_t *)(literal), .size = sizeof(literal) - 1}

START_TEST(commands_of_version_1_are_shown_and_need_all_their_bytes)
{
    static const struct {
        struct rk_bytes command;
        const char *shown;
    } rows[] = {
        {BYTES("\40\1\0\0\1\0\0\0i\10\0\0\0\2\1\0n\3\1\0p"),
         "{\"type\":\"event-fire\",\"id\":\"i\",\"name\":\"n\",\"value\":\"p\",\"value_size\":1}"},
        {BYTES("\41\1\0\0\1\0\0\0n\4\0\0\0\2\1\0s"),
         "{\"type\":\"coordinate-set\",\"node\":\"n\"}"},
        {BYTES("\42\1\0\0\1\0\0\0i\10\0\0\0\1\1\0n\4\1\0s"),
         "{\"type\":\"query-create\",\"id\":\"i\",\"name\":\"n\",\"service\":\"s\"}"},
        {BYTES("\43\1\0\0\1\0\0\0i\4\0\0\0\4\1\0s"),
         "{\"type\":\"query-update\",\"id\":\"i\",\"name\":\"\",\"service\":\"s\"}"},
        {BYTES("\44\1\0\0\1\0\0\0i\0\0\0\0"), "{\"type\":\"query-delete\",\"id\":\"i\"}"},
    };
    struct rk_bytes bytes = rows[_i].command;
    struct sm_command command;
    struct rk_json json;
    struct rk_buf shown;

    rk_buf_init(&shown, 256);
    rk_json_init(&json, &shown, false);
    sm_command_show(bytes, &json);
    rk_buf_append_byte(&shown, '\0');
    ck_assert_str_eq((const char *)shown.data, rows[_i].shown);
    rk_buf_done(&shown);
    while (--bytes.size > 0) {
        ck_assert_int_eq(sm_command_decode(bytes, &command), RK_CORRUPT);
    }
}
END_TEST

TEST_SUITE(api_extra)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, last_256_events_are_kept_in_order);
    tcase_add_test(tcase, event_is_bounded);
    tcase_add_test(tcase, event_is_seen_by_the_hosts_that_its_filters_take);
    tcase_add_test(tcase, event_that_is_repeated_with_its_token_is_fired_once);
    tcase_add_test(tcase, coordinate_has_eight_finite_numbers_and_a_node);
    tcase_add_test(tcase, coordinate_goes_with_its_node);
    tcase_add_test(tcase, full_table_of_coordinates_has_room_when_a_node_went);
    tcase_add_loop_test(tcase, query_chooses_instances, 0, 6);
    tcase_add_test(tcase, large_answer_has_every_instance_once_in_an_order_of_its_own);
    tcase_add_test(tcase, name_is_of_one_query_and_that_of_a_template_is_a_prefix);
    tcase_add_test(tcase, queries_are_bounded_and_end_with_their_session);
    tcase_add_loop_test(tcase, commands_of_version_1_are_shown_and_need_all_their_bytes, 0, 5);
}
