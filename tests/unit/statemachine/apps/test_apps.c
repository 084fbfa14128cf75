/* Apps in the state machine: staleness, versions, reports, `kv forget`, blocking queries and restores. */
#include "apps_fixture.h"
#include "statemachine/growth.h"
#include "statemachine/levels.h"
#include "statemachine/size.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"

static uint64_t apps_digest(void)
{
    return omap_total(now()->apps.rows).digest;
}

static struct sm_app_cause cause_of(const char *name)
{
    const struct sm_app app = app_of(name);

    return sm_app_cause(now(), &app);
}

/* -- definitions -- */

START_TEST(definition_is_set_compared_and_deleted)
{
    struct sm_app_definition definition = definition_of("a", "x.json f/");

    definition.profile = bytes_of("prod");
    definition.schema = bytes_of("{}");
    definition.layers.items[0].is_guarded = true;
    definition.layers.items[1].is_optional = true;
    struct sm_command command = set_command(&definition);
    command.app_set.has_cas = true;
    ck_assert_int_eq(apply(command), SM_DONE);
    const raft_index created = replica.index;
    ck_assert_int_eq(apply(command), SM_STALE_INDEX);
    command.app_set.cas = created;
    ck_assert_int_eq(replica_apply(&replica, &command, "again"), SM_DONE);

    const struct sm_app app = app_of("a");
    const struct sm_app_layer *layers = app.definition.layers.items;
    ck_assert_uint_eq(app.modify_index, created);
    ck_assert(rk_bytes_equal_text(app.definition.profile, "prod") &&
              rk_bytes_equal_text(app.definition.schema, "{}"));
    ck_assert(layers[0].is_guarded && !layers[0].is_optional && !layers[1].is_guarded &&
              layers[1].is_optional);
    ck_assert_int_eq(define("a", "y.json"), SM_DONE);
    ck_assert_uint_eq(app_of("a").create_index, created);
    ck_assert_int_eq(undefine("a"), SM_DONE);
    ck_assert_int_eq(undefine("a"), SM_KEY_MISSING);
    ck_assert_uint_eq(omap_total(now()->apps.rows).count, 1); /* the index of the deletion */
}
END_TEST

START_TEST(new_definition_drops_the_fault_and_keeps_the_version)
{
    (void)define("a", "secret.json");
    merge("a", SM_APP_NEW_VERSION);
    merge_fails("a");
    ck_assert(app_of("a").fault == SM_APP_SYNTAX &&
              rk_bytes_equal_text(app_of("a").fault_detail, "quoted"));
    (void)define("a", "public.json");
    ck_assert(app_of("a").fault == SM_APP_OK && app_of("a").fault_detail.size == 0 &&
              is_stale("a"));
    ck_assert_uint_eq(app_of("a").stable_number, 1);
}
END_TEST

START_TEST(number_of_apps_is_limited)
{
    char name[16];

    for (uint32_t i = 0; i <= SM_APPS_MAX; i++) {
        (void)snprintf(name, sizeof(name), "a%u", i);
        quick_assert(define(name, "x.json") == (i < SM_APPS_MAX ? SM_DONE : SM_TOO_MANY_SERVICES));
    }
    ck_assert_int_eq(define("a7", "y.json"), SM_DONE);

    uint64_t total = 0;
    for (uint32_t i = 0; i <= SM_APP_KEPT_MAX; i++) {
        (void)snprintf(name, sizeof(name), "a%u", 1000 + i);
        merge(name, SM_APP_NEW_VERSION);
    }
    put("x.json", NULL);
    ck_assert_uint_eq(strlen(forget_counting("x.json", false, &total)) + 1,
                      SM_APP_KEPT_MAX * sizeof("a1000:1"));
    ck_assert_uint_eq(total, SM_APP_KEPT_MAX + 1);
}
END_TEST

START_TEST(number_of_distinct_layers_is_limited)
{
    char layers[SM_APP_LAYERS_MAX * 16];
    char name[16];

    for (uint32_t i = 0; i < SM_APP_DISTINCT_LAYERS_MAX / SM_APP_LAYERS_MAX; i++) {
        for (int j = 0, size = 0; j < SM_APP_LAYERS_MAX; j++) {
            size += snprintf(layers + size, sizeof(layers) - (size_t)size, "%u/%d/ ", i, j);
        }
        (void)snprintf(name, sizeof(name), "a%u", i);
        quick_assert(define(name, layers) == SM_DONE);
    }
    ck_assert_int_eq(define("b", "1/1/ new/"), SM_TOO_MANY_SERVICES);
    ck_assert_int_eq(define("b", "1/1/"), SM_DONE);
    ck_assert_int_eq(define("b", "new/"), SM_TOO_MANY_SERVICES);
    ck_assert_int_eq(define("a2", "new/"), SM_DONE);
}
END_TEST

/* -- staleness -- */

enum {
    PUT,
    DELETE,
    TREE,
    TXN,
    LOCK,
    RENAME_FROM,
    RENAME_TO,
    REVERT,
    TTL,
    SESSION_END,
    PATHS_COUNT
};

static void path_prepare(int path)
{
    const struct sm_command_session session = {
        .id = {{1}}, .record = {.node = bytes_of("n"), .behavior = SESSION_DELETE}};

    (void)apply((struct sm_command){.type = SM_COMMAND_SESSION_CREATE, .session = session});
    replica_enable(&replica, path == REVERT);
    put("other", NULL);
    if (path == SESSION_END) {
        (void)apply((struct sm_command){.type = SM_COMMAND_KV_OP,
                                        .op = {.verb = SM_KV_LOCK,
                                               .key = bytes_of("f/k"),
                                               .has_session = true,
                                               .session = {{1}}}});
    } else if (path == TTL) {
        (void)apply((struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                        .put = {.key = bytes_of("f/k"), .ttl_ms = 1}});
    } else if (path != RENAME_TO) {
        put("f/k", NULL);
    }
}

static struct sm_command path_command(int path)
{
    const struct rk_bytes key = bytes_of("f/k");
    struct sm_command command = {.type = SM_COMMAND_KV_PUT, .put = {.key = key, .flags = 1}};

    rk_buf_reset(&scratch);
    switch (path) {
    case DELETE:
        return (struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete.key = key};
    case TREE:
        return (struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX};
    case TXN:
        sm_kv_op_append(&(struct sm_kv_op){.verb = SM_KV_DELETE_TREE, .key = key}, &scratch);
        return (struct sm_command){.type = SM_COMMAND_TXN,
                                   .txn = {.count = 1, .ops = rk_buf_bytes(&scratch)}};
    case LOCK:
        return (struct sm_command){
            .type = SM_COMMAND_KV_OP,
            .op = {.verb = SM_KV_LOCK, .key = key, .has_session = true, .session = {{1}}}};
    case RENAME_FROM:
        return (struct sm_command){.type = SM_COMMAND_KV_RENAME,
                                   .rename = {.key = key, .new_key = bytes_of("new")}};
    case RENAME_TO:
        return (struct sm_command){.type = SM_COMMAND_KV_RENAME,
                                   .rename = {.key = bytes_of("other"), .new_key = key}};
    case REVERT:
        return (struct sm_command){.type = SM_COMMAND_KV_REVERT,
                                   .revert = {.key = key, .to = 4, .guard = replica.index}};
    case TTL:
        ck_assert(sm_find_expired(replica.sm,
                                  &(struct sm_place){.term = 1, .time_ms = replica.time_ms},
                                  &scratch, &command));
        return command;
    case SESSION_END:
        return (struct sm_command){.type = SM_COMMAND_SESSION_DESTROY, .session.id = {{1}}};
    default:
        return command;
    }
}

START_TEST(every_change_of_a_key_is_a_cause)
{
    static const char *const apps[][2] = {
        {"key", "f/k"}, {"folder", "x f/"}, {"unrelated", "f f/k/ f/kk"}};

    path_prepare(_i);
    for (size_t i = 0; i < 3; i++) {
        (void)define(apps[i][0], apps[i][1]);
        merge(apps[i][0], SM_APP_NEW_VERSION);
    }
    const struct sm_command command = path_command(_i);
    ck_assert_int_eq(replica_apply(&replica, &command, _i == TTL ? NULL : "why"), SM_DONE);
    for (size_t i = 0; i < 2; i++) {
        const struct sm_app_cause cause = cause_of(apps[i][0]);
        ck_assert(is_stale(apps[i][0]));
        ck_assert_uint_eq(cause.index, replica.index);
        ck_assert_uint_eq(cause.wall_ms, _i == TTL ? 0 : replica_wall_ms(&replica));
        ck_assert(rk_bytes_equal_text(cause.author.message, _i == TTL ? "" : "why"));
    }
    ck_assert(!is_stale("unrelated"));
    ck_assert_uint_eq(sm_apps_input_index(now()), replica.index);
}
END_TEST

START_TEST(writes_are_annotated_without_history_while_there_are_apps)
{
    const struct sm_app_definition definition = definition_of("a", "x.json");
    const struct sm_command command = set_command(&definition);

    put("k", NULL);
    ck_assert(!sm_versions_want_annotation(now()));
    ck_assert_int_eq(replica_apply(&replica, &command, "defined"), SM_DONE);
    ck_assert(rk_bytes_equal_text(cause_of("a").author.message, "defined"));
    ck_assert(sm_versions_want_annotation(now()));
    (void)undefine("a");
    ck_assert(!sm_versions_want_annotation(now()));
}
END_TEST

/* -- versions -- */

START_TEST(outdated_merge_is_ignored)
{
    (void)define("a", "x.json");
    merge("a", SM_APP_NEW_VERSION);
    put("x.json", NULL);
    struct sm_app_merged merged = merged_of("a", SM_APP_NEW_VERSION);
    merged.version = (struct sm_app_version){.layers = definition_of("a", "x.json").layers,
                                             .document = bytes_of("{}")};
    switch (_i) {
    case 0:
        (void)define("a", "y.json");
        break;
    case 1:
        merged.stable_number = 0;
        break;
    case 2:
        merge("a", SM_APP_KEEP_VERSION);
        break;
    case 3:
        (void)forget("x.json", false);
        break;
    case 4:
        merged.merged_index = replica.index + 1;
        break;
    case 5:
        (void)undefine("a");
        break;
    default:
        (void)forget("y.json", false);
        break;
    }
    const uint64_t before = apps_digest();
    (void)apply(merged_command(&merged));
    ck_assert((apps_digest() == before) == (_i < 6));
}
END_TEST

START_TEST(new_provenance_replaces_only_layers_and_sources)
{
    const struct rk_uuid id = version_id(1);
    struct sm_app_version version;

    (void)define("a", "x.json");
    put("x.json", "first");
    merge("a", SM_APP_NEW_VERSION);
    const raft_index index = replica.index;
    (void)define("a", "y.json z.json");
    struct sm_app_merged merged = merged_of("a", SM_APP_NEW_PROVENANCE);
    merged.version.sources = bytes_of("moved");
    (void)apply(merged_command(&merged));
    ck_assert_str_eq(versions_of("a"), "1");
    ck_assert(sm_app_version_find(now(), bytes_of("a"), &id, &version));
    ck_assert(version.index == index && version.cause_index == index - 1 &&
              version.layers.count == 2);
    ck_assert(rk_bytes_equal_text(version.sources, "moved") &&
              rk_bytes_equal_text(version.document, "{}"));
    ck_assert(rk_bytes_equal_text(version.author.message, "first"));
}
END_TEST

START_TEST(eviction_spares_served_and_running_versions)
{
    (void)define("a", "x.json");
    instance_add("n", "i", "web");
    (void)report("a", "n", "i", 2);
    for (int i = 0; i < SM_APP_VERSIONS_MAX + 3; i++) {
        merge("a", SM_APP_NEW_VERSION);
    }
    ck_assert_str_eq(versions_of("a"), "23 22 21 20 19 18 17 16 15 14 13 12 11 10 9 8 7 6 5 4 2");
    struct sm_app_merged merged = merged_of("a", SM_APP_KEEP_VERSION);
    merged.keep = 0;
    (void)apply(merged_command(&merged));
    ck_assert_str_eq(versions_of("a"), "23 2");
}
END_TEST

START_TEST(largest_app_survives_a_snapshot_and_a_restore)
{
    static uint8_t filler[SM_APP_DOCUMENT_SIZE_MAX];
    struct sm_app_definition definition = definition_of("a", "");
    struct sm_app_version version;

    memset(filler, 'a', sizeof(filler));
    definition.service = definition.profile = (struct rk_bytes){filler, SM_APP_PROFILE_SIZE_MAX};
    definition.schema = (struct rk_bytes){filler, SM_APP_SCHEMA_SIZE_MAX};
    for (uint32_t i = 0; i < SM_APP_LAYERS_MAX; i++) {
        definition.layers.items[definition.layers.count++].name =
            (struct rk_bytes){filler, SM_APP_LAYER_SIZE_MAX - i};
    }
    ck_assert_int_eq(apply(set_command(&definition)), SM_DONE);
    struct sm_app_merged merged = merged_of("a", SM_APP_NEW_VERSION);
    merged.version.document = (struct rk_bytes){filler, SM_APP_DOCUMENT_SIZE_MAX};
    merged.version.sources = (struct rk_bytes){filler, SM_APP_SOURCES_SIZE_MAX};
    (void)apply(merged_command(&merged));
    replica_reload(&replica);
    replica_restore(&replica, &replica);
    ck_assert(sm_app_version_get(now(), bytes_of("a"), 1, &version));
    ck_assert(version.document.size == SM_APP_DOCUMENT_SIZE_MAX &&
              version.sources.size == SM_APP_SOURCES_SIZE_MAX);
    ck_assert_uint_gt(sm_size(now()),
                      SM_APP_SCHEMA_SIZE_MAX + SM_APP_DOCUMENT_SIZE_MAX + SM_APP_SOURCES_SIZE_MAX);
}
END_TEST

START_TEST(growth_of_definitions_is_predicted)
{
    const struct sm_app_definition definition = definition_of("b", "shared/ own/");
    struct rk_buf encoded;

    (void)define("a", "shared/");
    const struct sm_command command = set_command(&definition);
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &encoded);
    const uint64_t expected = sm_size(now()) + sm_size_growth(now(), rk_buf_bytes(&encoded));
    ck_assert_int_eq(apply(command), SM_DONE);
    ck_assert_uint_eq(sm_size(now()), expected);
    ck_assert_uint_eq(sm_size_growth(now(), rk_buf_bytes(&encoded)), 0);
    rk_buf_done(&encoded);
}
END_TEST

/* -- reports -- */

START_TEST(report_needs_an_instance_of_the_apps_service)
{
    struct sm_app_report stored;

    (void)define("a", "x.json");
    instance_add("n", "i", "web");
    instance_add("n", "other", "db");
    ck_assert_int_eq(report("b", "n", "i", 1), SM_KEY_MISSING);
    ck_assert_int_eq(report("a", "m", "i", 1), SM_KEY_MISSING);
    ck_assert_int_eq(report("a", "n", "other", 1), SM_KEY_MISSING);
    ck_assert_int_eq(report("a", "n", "i", 1), SM_DONE);
    ck_assert_int_eq(report("a", "n", "i", 1), SM_DONE);
    ck_assert(sm_app_report_get(now(), bytes_of("n"), bytes_of("i"), &stored));
    ck_assert_uint_eq(stored.modify_index, replica.index - 1);
    ck_assert(rk_bytes_equal_text(stored.node, "n") && rk_bytes_equal_text(stored.service_id, "i"));
    ck_assert(stored.reason == SM_APP_REASON_EXITED && stored.rejected.bytes[1] == 9);
}
END_TEST

START_TEST(report_ends_with_its_instance_or_service)
{
    struct sm_app_definition definition = definition_of("a", "x.json");
    struct sm_app_report stored;

    (void)define("a", "x.json");
    instance_add("n", "i", "web");
    (void)report("a", "n", "i", 1);
    instance_add("n", "i", "web");
    ck_assert_uint_eq(running_count("a", 1), 1);
    if (_i == 0) {
        (void)apply(deregister_command("n", "i"));
    } else if (_i == 1) {
        (void)apply(
            (struct sm_command){.type = SM_COMMAND_DEREGISTER,
                                .deregister = {.kind = REGISTRY_NODE, .node = bytes_of("n")}});
    } else if (_i == 2) {
        instance_add("n", "i", "db");
    } else {
        definition.service = bytes_of("db");
        (void)apply(set_command(&definition));
    }
    ck_assert(!sm_app_report_get(now(), bytes_of("n"), bytes_of("i"), &stored));
    ck_assert_uint_eq(running_count("a", 1), 0);
    ck_assert_uint_eq(omap_total(now()->apps.rows).count, 3); /* definition, layer and status */
}
END_TEST

/* A command allocates a copy of every tree node that it changes. */
START_TEST(deleting_an_app_does_not_visit_its_reports)
{
    char node[16];

    (void)define("a", "x.json");
    for (uint32_t i = 0; i < 3000; i++) {
        (void)snprintf(node, sizeof(node), "n%u", i);
        instance_add(node, "i", "web");
        quick_assert(report("a", node, "i", 1) == SM_DONE);
    }
    const uint64_t before = sm_memory(replica.sm);
    (void)sm_do(replica.sm, ++replica.index,
                &(struct sm_command){.type = SM_COMMAND_APP_SET, .app_set.name = bytes_of("a")});
    ck_assert_uint_lt(sm_memory(replica.sm), before + 65536);
    ck_assert_uint_eq(omap_total(now()->apps.rows).count, 1);
}
END_TEST

/* -- kv forget -- */

START_TEST(forget_names_only_the_kept_versions_that_may_hold_an_old_value)
{
    struct sm_app_report stored;

    (void)define("a", "s/ x.json");
    instance_add("n", "i", "web");
    for (int i = 0; i < 4; i++) {
        put("s/password", NULL);
        merge("a", SM_APP_NEW_VERSION);
    }
    (void)report("a", "n", "i", 2);
    ck_assert_str_eq(forget("s/password", false), "a:2");
    ck_assert_str_eq(versions_of("a"), "4 2");
    ck_assert(sm_app_report_get(now(), bytes_of("n"), bytes_of("i"), &stored) &&
              stored.detail.size == 0);

    (void)report("a", "n", "i", 4);
    put("s/password", NULL);
    merge_fails("a");
    ck_assert_str_eq(forget("x.json", false), "");
    ck_assert_str_eq(forget("s", true), "a:4");
    ck_assert(app_of("a").fault == SM_APP_SYNTAX && app_of("a").fault_detail.size == 0);
    merge("a", SM_APP_KEEP_VERSION);
    ck_assert_str_eq(forget("s", true), "");
    ck_assert_str_eq(versions_of("a"), "4");
}
END_TEST

START_TEST(forget_reaches_layers_that_only_old_versions_have)
{
    (void)define("a", "x.json secret.json");
    merge("a", SM_APP_NEW_VERSION);
    merge("a", SM_APP_NEW_VERSION);
    (void)define("a", "x.json");
    if (_i == 1) {
        replica_reload(&replica);
    }
    ck_assert_str_eq(forget("secret.json", false), "a:2");
    ck_assert_str_eq(versions_of("a"), "2");
}
END_TEST

/* The files of a node still hold the versions of a deleted app. */
START_TEST(forget_without_history_needs_an_app_to_have_existed)
{
    const struct sm_command command = {.type = SM_COMMAND_KV_FORGET, .forget.is_prefix = true};

    ck_assert_int_eq(apply(command), SM_HISTORY_DISABLED);
    (void)define("a", "x.json");
    (void)undefine("a");
    ck_assert_int_eq(apply(command), SM_DONE);
}
END_TEST

/* -- blocking queries -- */

static void change(int step)
{
    struct replica empty = {.sm = sm_new()};

    switch (step) {
    case 0:
        put("unrelated", NULL);
        break;
    case 1:
        put("x.json", NULL);
        break;
    case 2:
        (void)report("a", "n", "i", 1);
        break;
    case 3:
        (void)apply(deregister_command("n", "i"));
        break;
    case 4:
        merge("b", SM_APP_KEEP_VERSION);
        break;
    case 5:
        (void)define("new", "x.json");
        break;
    case 6:
        (void)undefine("a");
        break;
    case 7:
        (void)forget("y.json", false);
        break;
    default:
        replica_restore(&replica, &empty);
        break;
    }
    sm_free(empty.sm);
}

START_TEST(changes_wake_only_their_topics)
{
    static const char *const names[] = {"a", "b", "new", ""};
    static const char *const expected[] = {"....", "...w", "...w", "...w", ".w.w",
                                           "..ww", "w..w", ".w.w", "wwww"};
    struct sm_watcher watchers[4] = {{.group = NULL}};
    struct sm_watch_set *set = sm_watch_set_new();
    uint32_t budget = 100;
    char woken[] = "....";

    (void)define("a", "x.json");
    (void)define("b", "y.json");
    instance_add("n", "i", "web");
    sm_watch_advance(set, now());
    for (size_t i = 0; i < 4; i++) {
        const struct sm_topic topic = {.kind = i < 3 ? SM_TOPIC_APP : SM_TOPIC_APPS,
                                       .key = bytes_of(names[i])};
        ck_assert(sm_watch_add(set, &topic, sm_topic_state(now(), &topic).index, &watchers[i]));
    }
    change(_i);
    sm_watch_advance(set, now());
    for (const struct sm_watcher *it; (it = sm_watch_next(set, &budget)) != NULL;) {
        woken[it - watchers] = 'w';
    }
    ck_assert_str_eq(woken, expected[_i]);
    for (size_t i = 0; i < 4; i++) {
        if (watchers[i].group != NULL) {
            sm_watch_remove(set, &watchers[i]);
        }
    }
    sm_watch_set_free(set);
}
END_TEST

/* -- restores -- */

START_TEST(restore_keeps_staleness_and_causes_at_lower_and_higher_indexes)
{
    replica.index = 1000;
    (void)define("current", "x.json");
    (void)define("stale", "x.json y.json z.json");
    put("x.json", "earlier");
    merge("current", SM_APP_NEW_VERSION);
    merge("stale", SM_APP_NEW_VERSION);
    put("y.json", "latest");
    (void)define("new", "x.json");
    struct replica source = replica;
    replica = (struct replica){.sm = sm_new(), .index = _i == 0 ? 0 : 5000};
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = SM_APPS_LEVEL});
    replica_restore(&replica, &source);
    sm_free(source.sm);
    replica_reload(&replica);

    ck_assert(!is_stale("current") && is_stale("stale") && is_stale("new"));
    ck_assert_uint_eq(app_of("new").merged_index, 0);
    ck_assert(rk_bytes_equal_text(cause_of("stale").author.message, "latest"));
    ck_assert_uint_eq(sm_app_document_index(now(), bytes_of("current")), replica.index);
    merge("stale", SM_APP_NEW_VERSION);
    ck_assert(!is_stale("stale"));
    ck_assert_str_eq(versions_of("stale"), "2 1");
    put("x.json", NULL);
    ck_assert(is_stale("current"));
}
END_TEST

TEST_SUITE(apps)
{
    tcase_add_checked_fixture(tcase, apps_open, apps_close);
    tcase_add_test(tcase, definition_is_set_compared_and_deleted);
    tcase_add_test(tcase, new_definition_drops_the_fault_and_keeps_the_version);
    tcase_add_test(tcase, number_of_apps_is_limited);
    tcase_add_test(tcase, number_of_distinct_layers_is_limited);
    tcase_add_loop_test(tcase, every_change_of_a_key_is_a_cause, 0, PATHS_COUNT);
    tcase_add_test(tcase, writes_are_annotated_without_history_while_there_are_apps);
    tcase_add_loop_test(tcase, outdated_merge_is_ignored, 0, 7);
    tcase_add_test(tcase, new_provenance_replaces_only_layers_and_sources);
    tcase_add_test(tcase, eviction_spares_served_and_running_versions);
    tcase_add_test(tcase, largest_app_survives_a_snapshot_and_a_restore);
    tcase_add_test(tcase, growth_of_definitions_is_predicted);
    tcase_add_test(tcase, report_needs_an_instance_of_the_apps_service);
    tcase_add_loop_test(tcase, report_ends_with_its_instance_or_service, 0, 4);
    tcase_add_test(tcase, deleting_an_app_does_not_visit_its_reports);
    tcase_add_test(tcase, forget_names_only_the_kept_versions_that_may_hold_an_old_value);
    tcase_add_loop_test(tcase, forget_reaches_layers_that_only_old_versions_have, 0, 2);
    tcase_add_test(tcase, forget_without_history_needs_an_app_to_have_existed);
    tcase_add_loop_test(tcase, changes_wake_only_their_topics, 0, 9);
    tcase_add_loop_test(tcase, restore_keeps_staleness_and_causes_at_lower_and_higher_indexes, 0,
                        2);
}
