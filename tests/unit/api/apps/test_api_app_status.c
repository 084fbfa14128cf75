/* The listings of apps, the reports of instances, and the control of rollouts. */
#include <stdio.h>

#include "statemachine/apps/apps.h"
#include "support/sm_commands.h"
#include "unit/api/apps/app_leader.h"
#include "unit/api/apps/app_steps.h"

#define REPORT "/v1/apps/report/shop/prod?node=box"

START_TEST(listing_selects_the_apps_that_use_a_key)
{
    static const struct {
        const char *query;
        uint32_t count;
    } cases[] = {{"", 2},
                 {"key=base.yaml", 1},
                 {"key=base", 0},
                 {"key=base.yaml2", 0},
                 {"key=base&recurse", 1},
                 {"key=/shop/a", 1},
                 {"key=shop/mail/a", 2},
                 {"key=shop/m&recurse", 2},
                 {"key=&recurse", 2},
                 {"key=", 0}};

    change("/v1/apps/definition/mail", "{`Layers`:[{`Name`:`shop/mail/`}]}");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_msg(count_in(quoted("/v1/apps?%s", cases[i].query), "Counts") == cases[i].count,
                      "%s", cases[i].query);
    }
}
END_TEST

/* Up to 512 layers are found through an index. Each app has 30, and the apps are in the opposite order of their layers. */
START_TEST(listing_by_prefix_has_each_app_once_and_in_order)
{
    const uint32_t count = _i == 0 ? 3 : 20;
    struct rk_buf body;

    rk_buf_init(&body, SIZE_MAX);
    for (uint32_t app = 0; app < count; app++) {
        rk_buf_reset(&body);
        for (uint32_t i = 0; i < 30; i++) {
            rk_buf_append_text(&body, quoted("%s{`Name`:`many/%02u/%u/`}",
                                             i == 0 ? "{\"Layers\":[" : ",", count - app, i));
        }
        rk_buf_append(&body, "]}", sizeof("]}"));
        ck_assert_uint_eq(
            put(quoted("/v1/apps/definition/m%02u", app), (const char *)body.data)->status, 200);
    }
    rk_buf_done(&body);
    ck_assert_uint_eq(count_in("/v1/apps?key=many&recurse", "Counts"), count);
    const char *rest = harness.answer.body;
    for (uint32_t app = 0; app < count; app++) {
        rest = strstr(rest, quoted("{`Name`:`m%02u`", app));
        ck_assert_ptr_nonnull(rest);
    }
}
END_TEST

START_TEST(status_shows_versions_beside_health)
{
    static const char counts[] =
        "`Counts`:{`Instances`:6,`Healthy`:3,`Critical`:2,`Rejecting`:1,`Outdated`:1}";

    change("/v1/kv/shop/a", "1");
    shop_instance_add("a", "passing", 1);
    shop_instance_add("b", "warning", 2);
    shop_instance_add("c", "critical", 2);
    shop_instance_add("d", "critical", 0);
    shop_instance_add("e", "passing", 0);
    shop_instance_add("f", "passing", 1);
    shop_instance_add("foreign", "passing", 0);
    change("/v1/apps/definition/twin", "{`Layers`:[{`Name`:`none/`}],`Service`:`shop-prod`}");
    change("/v1/apps/report/twin?node=box", "{`Instance`:`foreign`}");
    change("/v1/agent/service/maintenance/f?enable=true&node=box", "");
    change("/v1/agent/check/fail/service:c?node=box&note=exit+3", "");
    change(REPORT, quoted("{`Instance`:`b`,`Applied`:`%s`,`Rejected`:`%s`,`Detail`:`why`}",
                          shop_version_id(2), shop_version_id(1)));
    change(REPORT, quoted("{`Instance`:`a`,`Applied`:`%s`,`Rejected`:`%s`}", shop_version_id(1),
                          shop_version_id(2)));
    ck_assert(!get_has(SHOP_STATUS, "foreign"));
    has("`Health`:`critical`,`Output`:`exit 3`,`Reporting`:true,`Applied`:2,");
    has("`Health`:`maintenance`");
    has("`Rejected`:1,");
    has("`Reason`:`error`,`Detail`:`why`,`Target`:2");
    has(counts);
    get("/v1/apps");
    has(counts);
    has("`Version`:0,`VersionID`:``");
    has("`Counts`:{`Instances`:3,");
}
END_TEST

/* The member Counts of the first summary in `text`. */
static const char *counts_in(const char *text)
{
    const char *start = strstr(text, "\"Counts\"");

    ck_assert_ptr_nonnull(start);
    return quoted("%.*s", (int)strcspn(start, "}"), start);
}

/* The status of one app walks its whole service. The list and the preview do that only for the first app of each service. */
START_TEST(apps_of_one_service_are_counted_as_in_their_status)
{
    static const char *const apps[] = {"t", "t/1", "t1", "t2", "u", "v"};
    enum { APPS = sizeof(apps) / sizeof(apps[0]), INSTANCES = 40 };
    uint32_t random = (uint32_t)_i;
    char expected[256];

    for (uint32_t i = 0; i < APPS; i++) {
        change(quoted("/v1/apps/definition/%s", apps[i]),
               quoted("{`Layers`:[{`Name`:`base.yaml`}],`Service`:`web%u`}", i % 2));
    }
    for (uint32_t step = 0; step < 2 * INSTANCES; step++) {
        random = random * 1103515245U + 12345U;
        const uint32_t app = (random >> 8) % APPS;
        const uint32_t id = (random >> 16) % INSTANCES;
        put(quoted("/v1/agent/service/register?node=n%u", id % 3),
            quoted("{`Name`:`web%u`,`ID`:`i%u`,`Check`:{`TTL`:`1h`,`Status`:`%s`}}", app % 2, id,
                   random >> 31 != 0 ? "passing" : "critical"));
        if ((random >> 24) % 3 != 0) {
            put(quoted("/v1/apps/report/%s?node=n%u", apps[app], id % 3),
                quoted("{`Instance`:`i%u`}", id));
        }
    }
    change("/v1/apps/definition/t2", "{`Layers`:[{`Name`:`base.yaml`}],`Service`:`web0`}");
    for (uint32_t i = 0; i < APPS; i++) {
        (void)snprintf(expected, sizeof(expected), "%s",
                       counts_in(get(quoted("/v1/apps/status/%s", apps[i]))->body));
        ck_assert_str_eq(counts_in(strstr(get("/v1/apps")->body, quoted("{`Name`:`%s`", apps[i]))),
                         expected);
        const char *count = strstr(expected, "\"Instances\"");
        expect_containing(
            "POST", "/v1/apps/preview",
            quoted("{`Apps`:[`%s`,`%s`],`Changes`:[]}", apps[(i + 2) % APPS], apps[i]), 200, "");
        if (strstr(harness.answer.body, "\"Examined\":2") !=
            NULL) { /* a page also ends with its time */
            has(quoted("{`Name`:`%s`,%.*s,", apps[i], (int)strcspn(count, ","), count));
        }
    }
}
END_TEST

START_TEST(instances_are_counted_and_listed_in_slices)
{
    for (uint32_t i = 0; i < 600; i++) {
        put("/v1/agent/service/register", quoted("{`Name`:`shop-prod`,`ID`:`i%u`}", i));
    }
    ck_assert(get("/v1/apps")->streamed);
    has("`Instances`:600,");
    ck_assert_uint_eq(count_in(SHOP_STATUS, "Reporting"), 600);
}
END_TEST

START_TEST(report_is_validated_and_does_not_wake_readers)
{
    const raft_index merged = harness.index;

    shop_instance_add("a", "passing", 1);
    expect_containing("PUT", REPORT, "{}", 400, "Instance must");
    expect_containing("PUT", REPORT, quoted("{`Instance`:`a`,`Node`:`\\u0000`}"), 400, "Node must");
    expect_containing("PUT", REPORT, quoted("{`Instance`:`a`,`Applied`:`1`}"), 400,
                      "Applied must be a version ID");
    expect_containing("PUT", REPORT, quoted("{`Instance`:`a`,`Reason`:`my secret`}"), 400,
                      "Reason must");
    expect_containing("PUT", REPORT, quoted("{`Instance`:`a`,`Reject`:`x`}"), 400,
                      "Reject is not a known field");
    expect_containing("PUT", REPORT, quoted("{`Instance`:`b`}"), 404, "no such instance");
    change(REPORT, quoted("{`Instance`:`a`,`Detail`:`%01023d\\u00e9`}", 7));
    ck_assert_str_eq(header("X-Raftkv-Warning"), "the detail is truncated to 1024 bytes");
    get(SHOP_STATUS);
    has("007`,");
    get(SHOP_DOCUMENT);
    ck_assert_uint_eq(header_u64("X-Consul-Index"), merged);
}
END_TEST

/* Version 2 becomes the candidate, and "b", the only healthy instance, is chosen. */
static void rollout_start(void)
{
    change(SHOP_DEFINITION, "{" SHOP_LAYERS ",`Policy`:{`Steps`:[`1`,`100%`]}}");
    shop_instance_add("a", "critical", 1);
    shop_instance_add("b", "passing", 1);
    change("/v1/kv/shop/db/url", "bad");
}

static void expect_served(const char *query, uint64_t number, const char *stage)
{
    get(quoted(SHOP_DOCUMENT "?%s", query));
    ck_assert_uint_eq(header_u64("X-Raftkv-App-Version"), number);
    ck_assert_str_eq(header("X-Raftkv-App-Stage"), stage);
}

START_TEST(only_the_chosen_instance_gets_the_candidate)
{
    rollout_start();
    expect_served("instance=b&node=box", 2, "candidate");
    expect_served("instance=a&node=box", 1, "stable");
    expect_served("instance=b", 1, "stable");
    expect_served("", 1, "stable");
    get(SHOP_STATUS);
    has("`Rollout`:{`State`:`running`,`Version`:2,");
    has("`Step`:1,`Steps`:[`1`,`100%`],`Chosen`:1,`Ready`:0,`Failures`:0");
    has("`Held`:false},`HeldBack`:[],`Revert`:[]");
    has("`Target`:2,`Chosen`:true,`Progress`:`switching`}]");
}
END_TEST

START_TEST(failed_rollout_names_the_instance_and_warns_later_writes)
{
    rollout_start();
    change(REPORT,
           quoted("{`Instance`:`b`,`Rejected`:`%s`,`Reason`:`exited`}", shop_version_id(2)));
    get(SHOP_STATUS);
    has("`State`:`failed`");
    has("`Failures`:1,`Reason`:`exited`");
    has("`Node`:`box`,`Instance`:`b`,`Held`:true},`HeldBack`:[`db.url`],`Revert`:[]"); /* history is disabled */
    put("/v1/kv/shop/password", "rotated");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"),
                      quoted("settings of the app `shop/prod` stay held back: db.url"));
    put("/v1/kv/shop/db/url", "good");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
}
END_TEST

#define ODD_LAYERS "{`Name`:`base.yaml`},{`Name`:`shop/`},{`Name`:`-it's $a.env`}"

START_TEST(revert_commands_cover_only_the_changed_layers)
{
    change("/v1/history/config", "{`Enabled`:true}");
    change("/v1/kv/shop/a", "1");
    change("/v1/kv/-it's%20$a.env", "b=1");
    change(SHOP_DEFINITION, "{`Layers`:[" ODD_LAYERS "]}");
    const uint32_t good = (uint32_t)header_u64("X-Consul-Index");
    put("/v1/kv/shop/a", "2");
    put("/v1/kv/-it's%20$a.env", "b=2");
    put("/v1/kv/added/c", "2");
    change(SHOP_DEFINITION, "{`Layers`:[" ODD_LAYERS ",{`Name`:`added/`}]}");
    change("/v1/apps/rollback/shop/prod", "");
    get(SHOP_STATUS);
    has(quoted("`HeldBack`:[`a`,`b`,`c`],`Revert`:[`raftkv kv revert shop/ --recurse --to %u`,"
               "`raftkv kv revert /'-it'\\\\''s $a.env' --to %u`],",
               good, good));
    has(quoted("`RevertSteps`:[{`Key`:`shop/`,`Recurse`:true,`To`:%u},"
               "{`Key`:`-it's $a.env`,`Recurse`:false,`To`:%u}],`Previous`:2",
               good, good));
}
END_TEST

START_TEST(actions_steer_a_rollout)
{
    rollout_start();
    expect_containing("PUT", "/v1/apps/promote/shop/prod?all=false", "", 409, "pause");
    expect_containing("PUT", "/v1/apps/abort/shop/prod?expect=", "", 400, "expect");
    ck_assert_uint_eq(
        put(quoted("/v1/apps/abort/shop/prod?expect=%s", shop_version_id(1)), "")->status, 409);
    expect("POST", quoted("/v1/apps/abort/shop/prod?expect=%s", shop_version_id(2)), "an alert",
           200, "true");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    ck_assert(get_has(SHOP_STATUS, "aborted"));
    change("/v1/apps/retry/shop/prod", "");
    ck_assert_str_ne(shop_version_id(3), shop_version_id(2));
    change("/v1/apps/promote/shop/prod?all", "");
    expect_served("", 3, "stable");
}
END_TEST

START_TEST(rollback_takes_a_number_or_an_id)
{
    for (uint32_t number = 2; number <= 5; number++) {
        change("/v1/kv/shop/a", quoted("%u", number));
    }
    ck_assert_uint_eq(put("/v1/apps/rollback/shop/prod?version=", "")->status, 400);
    ck_assert_uint_eq(
        put("/v1/apps/rollback/shop/prod?version=99999999-9999-9999-9999-999999999999", "")->status,
        409);
    change("/v1/apps/rollback/shop/prod?version=3", "");
    expect_served("", 3, "stable");
    change(quoted("/v1/apps/rollback/shop/prod?version=%s", shop_version_id(1)), "");
    expect_served("", 1, "stable");
}
END_TEST

/* There are enough services for some to share a bucket of the table that remembers their counts. */
START_TEST(listing_counts_the_instances_of_each_service_separately)
{
    enum { APPS = 150, INSTANCES = 4 };
    uint32_t random = 0;

    for (uint32_t app = 0; app < APPS; app++) {
        random = random * 1103515245U + 12345U;
        put(quoted("/v1/apps/definition/m%u", app),
            quoted("{`Layers`:[{`Name`:`base.yaml`}],`Service`:`s%u`}", random));
        for (uint32_t i = 0; i < app % INSTANCES; i++) {
            put("/v1/agent/service/register",
                quoted("{`Name`:`s%u`,`ID`:`i%u-%u`}", random, app, i));
        }
    }
    const char *list = get("/v1/apps")->body;
    for (uint32_t app = 0; app < APPS; app++) {
        const char *entry = strstr(list, quoted("{`Name`:`m%u`", app));
        ck_assert_ptr_nonnull(entry);
        ck_assert_ptr_nonnull(strstr(counts_in(entry), quoted("`Instances`:%u,", app % INSTANCES)));
    }
}
END_TEST

/* The stable version already has the value, so only the canary needs the hotfix. */
START_TEST(hotfix_withdraws_a_candidate_that_would_undo_it)
{
    change("/v1/kv/shop/discounts", "off");
    change(SHOP_DEFINITION, "{" SHOP_LAYERS ",`Policy`:{`Steps`:[`1`,`pause`,`100%`]}}");
    shop_instance_add("a", "passing", 2);
    change("/v1/kv/shop/discounts", "on");
    get(SHOP_DOCUMENT "?instance=a&node=box");
    has("`discounts`:`on`");
    put("/v1/kv/shop/discounts", "off");
    expect("PUT", "/v1/apps/hotfix/shop/prod?key=shop/discounts&raw", "off", 200, "true");
    struct sm_place last = {.term = 3, .index = harness.index, .time_ms = harness.time_ms};
    app_leader_plan(harness.sm, &last); /* no merge, as during a freeze */
    get(SHOP_DOCUMENT "?instance=a&node=box");
    has("`discounts`:`off`");
}
END_TEST

TEST_SUITE(api_app_status)
{
    tcase_add_checked_fixture(tcase, shop_open, harness_close);
    tcase_add_test(tcase, listing_selects_the_apps_that_use_a_key);
    tcase_add_loop_test(tcase, listing_by_prefix_has_each_app_once_and_in_order, 0, 2);
    tcase_add_test(tcase, status_shows_versions_beside_health);
    tcase_add_loop_test(tcase, apps_of_one_service_are_counted_as_in_their_status, 0, 5);
    tcase_add_test(tcase, instances_are_counted_and_listed_in_slices);
    tcase_add_test(tcase, report_is_validated_and_does_not_wake_readers);
    tcase_add_test(tcase, only_the_chosen_instance_gets_the_candidate);
    tcase_add_test(tcase, failed_rollout_names_the_instance_and_warns_later_writes);
    tcase_add_test(tcase, revert_commands_cover_only_the_changed_layers);
    tcase_add_test(tcase, actions_steer_a_rollout);
    tcase_add_test(tcase, rollback_takes_a_number_or_an_id);
    tcase_add_test(tcase, listing_counts_the_instances_of_each_service_separately);
    tcase_add_test(tcase, hotfix_withdraws_a_candidate_that_would_undo_it);
}
