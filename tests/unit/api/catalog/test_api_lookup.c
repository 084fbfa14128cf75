/* Node IDs, lookups in another case, and their ACL rules. The Consul cases catalog-node-ids, catalog-any-case and
 * catalog-acl cover the rest of the behavior that RaftKV shares with Consul. */
#include <string.h>

#include "registry/check.h"
#include "statemachine/image/image.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"

#define ID_1                "aaaaaaaa-0000-0000-0000-000000000001"
#define ID_2                "aaaaaaaa-0000-0000-0000-000000000002"
#define REGISTER            "PUT catalog/register"
#define DEREGISTER          "PUT catalog/deregister"
#define NODE(id, name)      "{'ID':'" id "','Node':'" name "','Address':'h'}"
#define NODE_OP(verb, node) "{'Node':{'Verb':'" verb "','Node':" node "}}"

static void expect_body(const char *request, const char *part)
{
    secured_expect(ROOT_SECRET, request, "", 200, part);
}

static void add_instance(const char *node, const char *service)
{
    secured_do(REGISTER, formatted("{'Node':'%s','SkipNodeUpdate':true,'Service':{'Service':'%s'}}",
                                   node, service));
}

static void remove_instance(const char *node, const char *service)
{
    secured_do(DEREGISTER, formatted("{'Node':'%s','ServiceID':'%s'}", node, service));
}

/* Applies a command with a type of an earlier release. */
static void replay_as(enum sm_command_type type, const struct sm_command *command)
{
    struct sm_command older = *command;

    older.type = type;
    const struct sm_place place = {.index = ++harness.index, .time_ms = harness.time_ms};
    ck_assert(sm_do_at(harness.sm, &place, &older).accepted);
}

static void replay_node_with_id_1(const char *name)
{
    struct sm_command command = {
        .registration = {.node = {.data = (const uint8_t *)name, .size = (uint32_t)strlen(name)},
                         .has_node = true,
                         .node_record = REGISTRY_BYTES("\x02\x24\x00" ID_1)}};

    replay_as(SM_COMMAND_REGISTER, &command);
}

static void lock_on(const char *node)
{
    secured_do("PUT session/create", formatted("{'Node':'%s','Checks':[]}", node));
    const struct uuid session = secured_uuid("ID");
    secured_do(formatted("PUT kv/lock?acquire=%s", session.text), "");
}

static bool is_locked(void)
{
    secured_do("GET kv/lock", "");
    return secured_body_has("'Session':'");
}

static const struct {
    const char *request;
    const char *body;
} removals[] = {
    {DEREGISTER, "{'Node':'old'}"},
    {REGISTER, NODE(ID_1, "new")},
    {"PUT txn", "[" NODE_OP("delete", "{'Node':'old'}") "]"},
    {"PUT txn", "[" NODE_OP("set", NODE(ID_1, "new")) "]"},
};

START_TEST(removed_or_renamed_node_loses_its_instances_and_locks)
{
    secured_do(REGISTER, NODE(ID_1, "old"));
    add_instance("old", "web");
    lock_on("old");
    ck_assert(is_locked());
    secured_do(removals[_i].request, removals[_i].body);
    ck_assert(!is_locked());
    expect_body("GET catalog/node/OLD", "null");
    expect_body("GET catalog/services", "{}");
    expect_body("GET catalog/node/" ID_1, _i % 2 == 0 ? "null" : "'Node':'new'");
}
END_TEST

static uint64_t sessions_count(void)
{
    return omap_total(sm_view(harness.sm).sessions).count;
}

/* Applies the entry with which the leader expires sessions. */
static void expire(void)
{
    const struct sm_place now = {.time_ms = ++harness.time_ms};
    struct sm_command command;
    struct rk_buf items;

    rk_buf_init(&items, RK_COMMAND_SIZE_MAX);
    ck_assert(sm_find_expired(harness.sm, &now, &items, &command));
    replay_as(command.type, &command);
    rk_buf_done(&items);
}

static struct uuid add_session(void)
{
    secured_do("PUT session/create", "{'Node':'old','Checks':[]}");
    return secured_uuid("ID");
}

START_TEST(many_sessions_of_a_node_end_in_batches)
{
    secured_do(REGISTER, NODE(ID_1, "old"));
    for (int i = 0; i < SM_EXPIRE_ITEMS_MAX + 1; i++) {
        (void)add_session();
    }
    secured_do(removals[_i].request, removals[_i].body);
    ck_assert_uint_eq(sessions_count(), 1);
    secured_do("GET session/list", "");
    const struct uuid session = secured_uuid("ID");
    secured_expect(ROOT_SECRET, formatted("PUT session/renew/%s", session.text), "", 404, "");
    /* A new node of that name keeps its sessions. */
    secured_do(REGISTER, NODE(ID_2, "old"));
    lock_on("old");
    expire();
    ck_assert_uint_eq(sessions_count(), 1);
    ck_assert(is_locked());
}
END_TEST

static void expect_loadable_snapshot(void)
{
    const struct sm_root root = sm_publish(harness.sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct rk_buf record;
    uint8_t type = 0;

    rk_buf_init(&record, SM_IMAGE_RECORD_SIZE_MAX);
    for (sm_image_writer_init(&writer, &root); sm_image_write(&writer, &record, &type);
         rk_buf_reset(&record)) {
        ck_assert_int_eq(sm_image_read(reader, type, rk_buf_bytes(&record)), RK_OK);
    }
    rk_buf_done(&record);
    sm_image_reader_free(reader);
}

START_TEST(many_locks_of_a_node_are_released_in_batches)
{
    secured_do(REGISTER, NODE(ID_1, "old"));
    for (int i = 0; i < 3; i++) {
        const struct uuid session = add_session();
        for (int k = 0; k < SM_SESSION_LOCKS_MAX / 2; k++) {
            secured_do(formatted("PUT kv/%d/%d?acquire=%s", i, k, session.text), "");
        }
    }
    secured_do(DEREGISTER, "{'Node':'old'}");
    ck_assert_uint_eq(sessions_count(), 1);
    expect_loadable_snapshot();
    expire();
    ck_assert_ptr_null(sm_view(harness.sm).locks);
}
END_TEST

START_TEST(removing_or_renaming_a_node_requires_write_access_to_it)
{
    const struct uuid secret = secured_token("node new {policy=write}");

    secured_do(REGISTER, NODE(ID_1, "old"));
    ck_assert_uint_eq(secured_send(secret.text, removals[_i].request, removals[_i].body), 403);
    ck_assert(_i % 2 == 0 || !secured_body_has("old"));
}
END_TEST

START_TEST(nodes_at_different_addresses_may_share_an_id)
{
#define OTHER "{'ID':'" ID_1 "','Node':'new','Address':'other'}"
    const struct uuid secret = secured_token("node new {policy=write}");

    secured_do(REGISTER, NODE(ID_1, "old"));
    add_instance("old", "web");
    lock_on("old");
    secured_expect(secret.text, _i == 0 ? REGISTER : "PUT txn",
                   _i == 0 ? OTHER : "[" NODE_OP("set", OTHER) "]", 200, "");
    ck_assert(is_locked());
    expect_body("GET catalog/node/old", "'web'");
    expect_body("GET catalog/node/new", ID_1);
}
END_TEST

START_TEST(entries_of_earlier_releases_keep_their_effect)
{
    replay_node_with_id_1("a");
    replay_node_with_id_1("b");
    lock_on("a");
    /* An ID that several nodes share identifies none of them. */
    expect_body("GET catalog/node/" ID_1, "null");
    secured_do(REGISTER, NODE(ID_1, "b"));
    expect_body("GET catalog/node/a", ID_1);
    replay_as(SM_COMMAND_DEREGISTER,
              &(struct sm_command){.deregister = {.node = REGISTRY_BYTES("a")}});
    ck_assert(is_locked());
    expect_body("GET catalog/node/" ID_1, "'Node':'b'");
}
END_TEST

START_TEST(refused_rename_changes_nothing)
{
    secured_do(REGISTER, NODE(ID_1, "old"));
    secured_do(REGISTER, "{'ID':'" ID_2 "','Node':'live','Address':'h',"
                         "'Check':{'Name':'serfHealth','Status':'passing'}}");
    secured_expect(ROOT_SECRET, REGISTER, NODE(ID_1, "live"), 500, "is reserved");
    secured_expect(ROOT_SECRET, "PUT txn", "[" NODE_OP("set", NODE(ID_1, "live")) "]", 409,
                   "is reserved");
    secured_expect(ROOT_SECRET, REGISTER,
                   "{'ID':'" ID_1
                   "','Node':'new','Address':'h','Check':{'Name':'c','ServiceID':'x'}}",
                   500, "Unknown service");
    secured_expect(
        ROOT_SECRET, "PUT txn",
        "[" NODE_OP(
            "set",
            NODE(ID_1,
                 "new")) ","
                         "{'Service':{'Verb':'set','Node':'old','Service':{'Service':'web'}}}]",
        409, "Missing node registration");
    expect_body("GET catalog/node/" ID_1, "'Node':'old'");
}
END_TEST

START_TEST(node_is_found_by_id_only_if_it_is_readable)
{
    const struct uuid secret = secured_token("node a {policy=read}");

    secured_do(REGISTER, NODE(ID_1, "a"));
    secured_do(REGISTER, NODE(ID_2, "hidden"));
    secured_expect(secret.text, "GET catalog/node/" ID_1, "", 200, "'Node':'a'");
    secured_expect(secret.text, "GET catalog/node/" ID_2, "", 200, "null");
    secured_expect(secret.text, "PUT txn", "[" NODE_OP("get", "{'ID':'" ID_1 "'}") "]", 200, "'a'");
    secured_expect(secret.text, "PUT txn", "[" NODE_OP("get", "{'ID':'" ID_2 "'}") "]", 403, ID_2);
    ck_assert(!secured_body_has("hidden"));
}
END_TEST

START_TEST(creating_a_skipped_node_requires_write_access_to_it)
{
    static const char body[] = "{'Node':'a','SkipNodeUpdate':true,'Service':{'Service':'web'}}";
    const struct uuid secret = secured_token("service web {policy=write}");

    secured_expect(secret.text, REGISTER, body, 403, "Permission denied");
    secured_do(REGISTER, body);
    secured_expect(secret.text, REGISTER, body, 200, "true");
}
END_TEST

START_TEST(write_access_to_a_node_deregisters_its_instances)
{
    const struct uuid secret = secured_token("node a {policy=write}");

    add_instance("a", "web");
    add_instance("b", "web");
    secured_expect(secret.text, DEREGISTER, "{'Node':'a','ServiceID':'web'}", 200, "true");
    secured_expect(secret.text, DEREGISTER, "{'Node':'b','ServiceID':'web'}", 403, "denied");
}
END_TEST

START_TEST(exact_name_wins_and_lower_case_comes_next)
{
    add_instance("n", "web");
    add_instance("N", "WEB");
    expect_body("GET catalog/service/WEB", "'Node':'N'");
    ck_assert(!secured_body_has("'Node':'n'"));
    expect_body("GET catalog/service/Web", "'Node':'n'");
    expect_body("GET catalog/node/N", "'WEB'");
    remove_instance("n", "web");
    secured_do(DEREGISTER, "{'Node':'n'}");
    expect_body("GET health/service/web", "'Node':'N'");
    expect_body("GET catalog/node/n", "'WEB'");
}
END_TEST

START_TEST(hidden_spelling_is_treated_as_missing)
{
    const struct uuid secret = secured_token(
        "service WEB {policy=read} service Web {policy=read} node_prefix `` {policy=read}");
    char before[1024] = "";

    secured_send(secret.text, "GET health/service/WEB", "");
    ck_assert_uint_lt(secured.headers.size, sizeof(before));
    memcpy(before, secured.headers.data, secured.headers.size);
    add_instance("n", "web");
    secured_expect(secret.text, "GET health/service/WEB", "", 200, "[]");
    ck_assert_mem_eq(secured.headers.data, before, secured.headers.size);
    add_instance("n", "Web");
    secured_expect(secret.text, "GET health/service/WEB", "", 200, "'Service':'Web'");
}
END_TEST

/* Whether adding or removing the instance wakes a lookup of "WEB". */
static bool wakes(void (*change)(const char *, const char *), const char *service)
{
    const struct sm_topic topic = {.kind = SM_TOPIC_SERVICE_LOOKUP, .key = REGISTRY_BYTES("WEB")};
    struct sm_watch_set *set = sm_watch_set_new();
    struct sm_watcher watcher = {.group = NULL};
    struct sm_root root = sm_publish(harness.sm);
    uint32_t budget = 1000;

    sm_watch_advance(set, &root);
    ck_assert(sm_watch_add(set, &topic, sm_topic_state(&root, &topic).index, &watcher));
    change("n", service);
    root = sm_publish(harness.sm);
    sm_watch_advance(set, &root);
    const bool is_woken = sm_watch_next(set, &budget) != NULL;
    if (!is_woken) {
        sm_watch_remove(set, &watcher);
    }
    ck_assert_ptr_null(sm_watch_next(set, &budget));
    sm_watch_set_free(set);
    return is_woken;
}

START_TEST(blocking_lookup_wakes_when_its_match_changes)
{
    ck_assert(!wakes(add_instance, "web2"));
    ck_assert(wakes(add_instance, "Web"));
    ck_assert(wakes(add_instance, "WEB"));
    ck_assert(!wakes(add_instance, "web"));
    ck_assert(wakes(remove_instance, "WEB"));
    ck_assert(wakes(remove_instance, "web"));
    ck_assert(wakes(remove_instance, "Web"));
}
END_TEST

START_TEST(maintenance_of_a_service_is_listed_for_each_instance)
{
    add_instance("a", "web");
    add_instance("a", "db");
    secured_do("PUT catalog/maintenance/web?enable=true", "");
    expect_body("GET health/state/critical", "'Node':'a','CheckID':'_service_maintenance'");
    ck_assert(!secured_body_has("'db'"));
    expect_body("GET health/state/passing", "[]");
    add_instance("b", "web");
    expect_body("GET health/state/any", "'Node':'b'");
    expect_body("GET health/node/b", "'ServiceName':'web'");
    ck_assert(!secured_body_has("'Node':'a'"));
    const struct sm_root root = sm_view(harness.sm);
    ck_assert_uint_eq(sm_checks_index(&root), harness.index);
    const struct uuid secret = secured_token("node_prefix `` {policy=read}");
    secured_expect(secret.text, "GET health/state/any", "", 200, "[]");
}
END_TEST

TEST_SUITE(api_lookup)
{
    const int count = sizeof(removals) / sizeof(removals[0]);

    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, removed_or_renamed_node_loses_its_instances_and_locks, 0, count);
    tcase_add_loop_test(tcase, removing_or_renaming_a_node_requires_write_access_to_it, 0, count);
    tcase_add_loop_test(tcase, many_sessions_of_a_node_end_in_batches, 0, count);
    tcase_add_test(tcase, many_locks_of_a_node_are_released_in_batches);
    tcase_add_loop_test(tcase, nodes_at_different_addresses_may_share_an_id, 0, 2);
    tcase_add_test(tcase, entries_of_earlier_releases_keep_their_effect);
    tcase_add_test(tcase, refused_rename_changes_nothing);
    tcase_add_test(tcase, node_is_found_by_id_only_if_it_is_readable);
    tcase_add_test(tcase, creating_a_skipped_node_requires_write_access_to_it);
    tcase_add_test(tcase, write_access_to_a_node_deregisters_its_instances);
    tcase_add_test(tcase, exact_name_wins_and_lower_case_comes_next);
    tcase_add_test(tcase, hidden_spelling_is_treated_as_missing);
    tcase_add_test(tcase, blocking_lookup_wakes_when_its_match_changes);
    tcase_add_test(tcase, maintenance_of_a_service_is_listed_for_each_instance);
}
