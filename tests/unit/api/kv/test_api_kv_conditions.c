/* The ETag of a key, and the conditional headers of RFC 9110. */
#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "base/prng.h"
#include "unit/api/apps/app_steps.h"

#define KEY "/v1/kv/color"

enum { TAG_SIZE = 64 };

static struct http_field fields[3];

static void send_with(const char *name, const char *value)
{
    fields[harness.headers_count++] = (struct http_field){.name = name, .value = value};
    harness.headers = fields;
}

static void send_plain(void)
{
    harness.headers_count = 0;
}

static void tag_keep(char tag[TAG_SIZE])
{
    ck_assert_ptr_nonnull(header("ETag"));
    (void)snprintf(tag, TAG_SIZE, "%s", header("ETag"));
}

static void store(const char *value, char tag[TAG_SIZE])
{
    send_plain();
    expect("PUT", KEY, value, 200, "true");
    tag_keep(tag);
}

static void assert_value(const char *value)
{
    send_plain();
    expect("GET", KEY "?raw", "", value != NULL ? 200 : 404, value != NULL ? value : "");
}

START_TEST(read_is_not_modified_until_the_key_changes)
{
    char tag[TAG_SIZE];

    store("blue", tag);
    expect("PUT", "/v1/kv/other", "x", 200, "true");
    send_with("if-none-match", "\"other\"");
    send_with("If-None-Match", quoted("`a,b`, W/%s", tag));
    for (int is_raw = 0; is_raw < 2; is_raw++) {
        expect("GET", is_raw ? KEY "?raw" : KEY, "", 304, "");
        ck_assert_str_eq(header("ETag"), tag);
        ck_assert_uint_gt(header_u64("X-Consul-Index"), 0);
    }
    send_plain();
    expect("PUT", KEY "?flags=1", "blue", 200, "true");
    send_with("If-None-Match", tag);
    expect("GET", KEY "?raw", "", 200, "blue");
    ck_assert_str_ne(header("ETag"), tag);
    expect("GET", "/v1/kv/missing", "", 404, "");
    ck_assert_ptr_null(header("ETag"));
}
END_TEST

START_TEST(read_with_a_false_if_match_fails)
{
    char tag[TAG_SIZE];

    store("blue", tag);
    send_with("If-Match", tag);
    expect("GET", KEY "?raw", "", 200, "blue");
    ck_assert_uint_eq(get("/v1/kv/?keys")->status, 412);
    ck_assert_uint_eq(get("/v1/catalog/services")->status, 412);
    send_plain();
    send_with("If-Match", "\"old\"");
    ck_assert_uint_eq(get(KEY)->status, 412);
    ck_assert_uint_eq(get("/v1/kv/missing")->status, 404);
}
END_TEST

/* The values have all sizes around the hash's block size, and differ in one byte. */
START_TEST(tag_from_another_history_matches_no_other_value)
{
    char value[80] = "";
    char tag[TAG_SIZE];
    char other[TAG_SIZE];

    for (int place = 0; place < _i; place += 3) {
        memset(value, 'a', (size_t)_i);
        harness_close();
        harness_open();
        store(value, tag);
        const uint64_t index = header_u64("X-Consul-Index");
        harness_close();
        harness_open();
        value[place] = 'b';
        store(value, other);
        ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
        send_with("If-Match", tag);
        ck_assert_uint_eq(put(KEY, "lost")->status, 412);
    }
}
END_TEST

START_TEST(tag_of_a_secret_depends_on_the_cluster_and_not_on_the_value)
{
    static const char *const values[] = {"hunter2", "other", "hunter2"};
    char tags[3][TAG_SIZE];

    for (int i = 0; i < 3; i++) {
        harness_close();
        harness_open();
        (void)snprintf(harness.node.cluster_id, sizeof(harness.node.cluster_id), "%032d", i / 2);
        send_plain();
        ck_assert_uint_eq(put("/v1/secret-prefix/col", "")->status, 200);
        store(values[i], tags[i]);
        get(KEY);
        ck_assert_str_eq(header("ETag"), tags[i]);
    }
    ck_assert_str_eq(tags[0], tags[1]);
    send_with("If-Match", tags[0]);
    ck_assert_uint_eq(put(KEY, "lost")->status, 412);
    fields[0].value = tags[2];
    expect("PUT", KEY, "new", 200, "true");
}
END_TEST

START_TEST(static_file_evaluates_conditions_and_a_probe_ignores_them)
{
    char tag[TAG_SIZE];

    get("/openapi.yaml");
    tag_keep(tag);
    send_with("If-Match", tag);
    ck_assert_uint_eq(get("/openapi.yaml")->status, 200);
    ck_assert_uint_eq(get("/ui/")->status, 412);
    ck_assert_uint_ne(send_text("OPTIONS", "/healthz", "")->status, 412);
}
END_TEST

START_TEST(encoded_value_is_stored_with_a_warning)
{
    send_with("Content-Encoding", "gzip");
    expect("PUT", KEY, "packed", 200, "true");
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Warning"), "stored as sent"));
    assert_value("packed");
}
END_TEST

static const struct {
    const char *name;
    const char *value;
    const char *method;
    const char *target;
    uint32_t status;
    const char *text;
} refusals[] = {
    {"If-Match", "7", "PUT", KEY, 400, "double quotes"},
    {"If-Match", "", "DELETE", KEY, 400, "double quotes"},
    {"If-Match", "\"a\", *", "PUT", KEY, 400, "double quotes"},
    {"If-None-Match", "\"open", "PUT", KEY, 400, "double quotes"},
    {"If-Match", "*", "DELETE", KEY "?recurse", 400, "not supported here"},
    {"If-Match", "*", "PUT", KEY "?rename=hue", 400, "not supported here"},
    {"If-None-Match", "*", "PUT", KEY "?acquire=s", 400, "not supported here"},
    {"If-Match", "*", "PUT", KEY "?release=s", 400, "not supported here"},
    {"If-Unmodified-Since", "Sat, 29 Oct 1994 19:43:31 GMT", "PUT", KEY, 400, "If-Match"},
    {"content-range", "bytes 0-0/4", "PUT", KEY, 400, "whole value"},
    {"Accept", "*/*", "PUT", KEY "?pointer=/a", 400, "PATCH"},
    {"Accept", "*/*", "DELETE", KEY "?pointer=/a", 400, "null to remove"},
    {"Accept", "*/*", "PATCH", KEY "?pointer=/a", 400, "only reads"},
    {"Accept", "*/*", "PATCH", KEY "?ttl=5s", 400, "use PUT"},
    {"Accept", "*/*", "PATCH", KEY "?flags=1", 400, "use PUT"},
    {"If-Match", "*", "PUT", KEY "?cas=999", 200, "false"},
    {"If-Match", "*", "DELETE", KEY "?cas=999", 200, "false"},
};

START_TEST(refused_write_changes_nothing)
{
    char tag[TAG_SIZE];

    store("blue", tag);
    const raft_index index = harness.index;
    send_with(refusals[_i].name, refusals[_i].value);
    expect_containing(refusals[_i].method, refusals[_i].target, "", refusals[_i].status,
                      refusals[_i].text);
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

START_TEST(weak_tag_never_allows_a_write)
{
    char tag[TAG_SIZE];

    store("blue", tag);
    send_with("If-Match", quoted("W/%s", tag));
    expect_containing("PUT", KEY, "red", 412, "weak");
    ck_assert_str_eq(header("X-Raftkv-Outcome"), "not-done");
    assert_value("blue");
}
END_TEST

enum { MISSING, OLD, NEW, VERSIONS, UNSENT = VERSIONS };

static const struct {
    int applied; /* the version that the follower has; the leader has NEW */
    int if_match;
    int cas;
    uint32_t status;
    bool deletes;
} lagging_deletes[] = {
    {OLD, NEW, UNSENT, 200, true},      {MISSING, NEW, UNSENT, 200, true},
    {OLD, OLD, UNSENT, 412, false},     {OLD, UNSENT, NEW, 200, true},
    {MISSING, UNSENT, NEW, 200, true},  {OLD, UNSENT, OLD, 200, false},
    {MISSING, UNSENT, OLD, 200, false}, {OLD, NEW, NEW, 200, true},
    {OLD, NEW, OLD, 200, false},        {OLD, OLD, NEW, 412, false},
};

START_TEST(delete_on_a_lagging_follower_is_decided_by_the_latest_version)
{
    struct sm_root roots[VERSIONS] = {[MISSING] = sm_publish(harness.sm)};
    char tags[VERSIONS][TAG_SIZE];
    char targets[VERSIONS + 1][TAG_SIZE] = {[UNSENT] = KEY};
    const bool deletes = lagging_deletes[_i].deletes;

    for (int version = OLD; version <= NEW; version++) {
        store(version == OLD ? "old" : "new", tags[version]);
        (void)snprintf(targets[version], TAG_SIZE, KEY "?cas=%u", (unsigned)harness.index);
        roots[version] = sm_publish(harness.sm);
    }
    if (lagging_deletes[_i].if_match != UNSENT) {
        send_with("If-Match", tags[lagging_deletes[_i].if_match]);
    }
    harness.lagging_root = &roots[lagging_deletes[_i].applied];
    const struct answer *answer = send_text("DELETE", targets[lagging_deletes[_i].cas], "");
    ck_assert_uint_eq(answer->status, lagging_deletes[_i].status);
    ck_assert_int_eq(strcmp(answer->body, "true") == 0, deletes);
    assert_value(deletes ? NULL : "new");
}
END_TEST

START_TEST(every_other_write_refuses_a_condition)
{
    const struct api_route *route = NULL;
    uint32_t count = 0;

    send_with(_i == 0 ? "If-Match" : "If-None-Match", "*");
    for (uint32_t i = 0; (route = route_at(i)) != NULL; i++) {
        if (route->method != HTTP_GET && !route->takes_conditions && !route->is_of_acl) {
            expect_containing(route_method_name(route->method),
                              quoted("%s%s", route->path, route->rest != NULL ? "x" : ""), "", 400,
                              "not supported here");
            count++;
        }
    }
    ck_assert_uint_gt(count, 40);
}
END_TEST

/* --- random sequences, in which another client's write may come between the evaluation and the log entry --- */

static struct {
    struct rk_prng prng;
    uint32_t writes_count;
    bool exists;
    char value[32];
    char tag[TAG_SIZE];
} model;

static void other_client_writes(void)
{
    model.exists = rk_prng_below(&model.prng, 3) != 0;
    if (model.exists) {
        (void)snprintf(model.value, sizeof(model.value), "{\"n\":%u}", ++model.writes_count);
        expect("PUT", KEY, model.value, 200, "true");
        tag_keep(model.tag);
    } else {
        expect("DELETE", KEY, "", 200, "true");
    }
}

static void random_write(uint32_t step)
{
    static const char *const methods[] = {"PUT", "PATCH", "DELETE"};
    const char *method = methods[rk_prng_below(&model.prng, 3)];
    const bool wants_match = rk_prng_below(&model.prng, 2) == 0;
    const uint64_t kind = rk_prng_below(&model.prng, 4);
    char given[TAG_SIZE];
    char body[32];
    char token[32];

    (void)snprintf(given, sizeof(given), "%s", kind == 0 ? "*" : kind == 1 ? "\"x\"" : model.tag);
    (void)snprintf(body, sizeof(body), "{\"n\":%u}", ++model.writes_count);
    (void)snprintf(token, sizeof(token), "step-%u", step);
    send_with(wants_match ? "If-Match" : "If-None-Match", given);
    const bool has_token = rk_prng_below(&model.prng, 2) == 0;
    if (has_token) {
        send_with("Idempotency-Key", token);
    }
    harness.meanwhile = rk_prng_below(&model.prng, 2) == 0 ? other_client_writes : NULL;
    const uint32_t status = send_text(method, KEY, *method == 'D' ? "" : body)->status;
    harness.meanwhile = NULL;

    const bool matches = model.exists && (kind == 0 || strcmp(given, model.tag) == 0);
    const bool lacks_key = !model.exists && strcmp(method, "PATCH") == 0;
    ck_assert_uint_eq(status, lacks_key ? 404 : matches == wants_match ? 200 : 412);
    if (status != 200) {
        return;
    }
    ck_assert_str_eq(harness.answer.body, "true");
    model.exists = *method != 'D';
    if (model.exists) {
        memcpy(model.value, body, sizeof(body));
        if (has_token && strcmp(method, "PATCH") == 0) {
            ck_assert_ptr_null(header("ETag"));
            send_plain();
            get(KEY);
            harness.headers_count = 2;
        }
        tag_keep(model.tag);
    }
    if (has_token) { /* the retry succeeds without a second effect */
        harness.meanwhile = other_client_writes;
        expect(method, KEY, *method == 'D' ? "" : body, 200, "true");
    }
}

START_TEST(write_succeeds_only_if_its_condition_holds_when_it_is_applied)
{
    memset(&model, 0, sizeof(model));
    rk_prng_seed(&model.prng, (uint64_t)_i);
    store("{\"n\":0}", model.tag);
    other_client_writes();
    for (uint32_t step = 0; step < 300; step++) {
        random_write(step);
        assert_value(model.exists ? model.value : NULL);
        ck_assert(!model.exists || strcmp(header("ETag"), model.tag) == 0);
    }
}
END_TEST

START_TEST(idempotency_key_belongs_to_one_condition)
{
    char tag[TAG_SIZE];

    store("blue", tag);
    send_with("Idempotency-Key", "once");
    send_with("If-Match", tag);
    expect("PUT", KEY, "red", 200, "true");
    fields[1].value = "*";
    expect_containing("PUT", KEY, "red", 422, "another request");
}
END_TEST

TEST_SUITE(api_kv_conditions)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, read_is_not_modified_until_the_key_changes);
    tcase_add_test(tcase, read_with_a_false_if_match_fails);
    tcase_add_loop_test(tcase, tag_from_another_history_matches_no_other_value, 63, 67);
    tcase_add_loop_test(tcase, tag_from_another_history_matches_no_other_value, 75, 76);
    tcase_add_loop_test(tcase, refused_write_changes_nothing, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, tag_of_a_secret_depends_on_the_cluster_and_not_on_the_value);
    tcase_add_test(tcase, static_file_evaluates_conditions_and_a_probe_ignores_them);
    tcase_add_test(tcase, encoded_value_is_stored_with_a_warning);
    tcase_add_test(tcase, weak_tag_never_allows_a_write);
    tcase_add_loop_test(tcase, delete_on_a_lagging_follower_is_decided_by_the_latest_version, 0,
                        sizeof(lagging_deletes) / sizeof(lagging_deletes[0]));
    tcase_add_loop_test(tcase, every_other_write_refuses_a_condition, 0, 2);
    tcase_add_loop_test(tcase, write_succeeds_only_if_its_condition_holds_when_it_is_applied, 1, 5);
    tcase_add_test(tcase, idempotency_key_belongs_to_one_condition);
}
