/* The writes that are blamed for the failures of apps. */
#include "unit/api/apps/app_leader.h"
#include "unit/api/apps/app_steps.h"

#define CAUSES "/v1/apps/causes"

static void history_open(void)
{
    shop_open();
    change("/v1/history/config", "{`Enabled`:true}");
}

static void roll_back(void)
{
    change("/v1/apps/rollback/shop/prod?version=1", "");
}

static void expect_only(const char *key)
{
    ck_assert_uint_eq(count_in(CAUSES, "Certain"), 1);
    has(quoted("`Keys`:[{`Key`:`%s`,`ChangedSince`:false}]", key));
}

START_TEST(each_held_setting_is_traced_past_later_writes)
{
    expect("GET", CAUSES, "", 200, "[]");
    change("/v1/kv/base.yaml", "db: {pool: 0}");
    change("/v1/kv/shop/a", "bad");
    roll_back();
    change("/v1/kv/shop/innocent", "1");
    change("/v1/kv/base.yaml", "db: {pool: 0, innocent: 1}");
    ck_assert_uint_eq(count_in(CAUSES, "Certain"), 2);
    has("`shop/a`,`ChangedSince`:false}],`Truncated`:false,`Apps`:[`shop/prod`],`Certain`:true},");
    has("`base.yaml`,`ChangedSince`:true}");
    put("/v1/kv/base.yaml", "db: {pool: 1, innocent: 1}"); /* not merged yet */
    expect_only("shop/a");
}
END_TEST

START_TEST(repeated_mistake_is_blamed_on_the_repetition)
{
    for (uint32_t i = 0; i < 2; i++) {
        change("/v1/kv/base.yaml", "db: {pool: 0}");
        roll_back();
        expect_only("base.yaml");
        change("/v1/kv/base.yaml", "db: {pool: 1}");
        expect("GET", CAUSES, "", 200, "[]");
    }
}
END_TEST

START_TEST(broken_apps_share_the_deletion_of_their_layer)
{
    change("/v1/apps/definition/mail", "{`Layers`:[{`Name`:`base.yaml`}]}");
    expect("DELETE", "/v1/kv/base.yaml?strict=false", "", 200, "true");
    change("/v1/kv/shop/innocent", "1");
    expect_only("base.yaml");
    has("`Apps`:[`mail`,`shop/prod`],`Certain`:true");
}
END_TEST

START_TEST(added_layer_is_not_blamed_on_its_writer)
{
    change("/v1/kv/other.yaml", "a: 1");
    change(SHOP_DEFINITION, "{`Layers`:[{`Name`:`base.yaml`},{`Name`:`other.yaml`}]}");
    roll_back();
    get(CAUSES);
    has("`Keys`:[],`Truncated`:false,`Apps`:[`shop/prod`],`Certain`:false}]");
}
END_TEST

START_TEST(rejection_points_to_the_first_version_that_was_not_applied)
{
    shop_instance_add("a", "critical", 1);
    expect("GET", CAUSES, "", 200, "[]");
    change("/v1/kv/shop/a", "bad");
    change("/v1/kv/shop/innocent", "1");
    change("/v1/apps/report/shop/prod?node=box",
           quoted("{`Instance`:`a`,`Applied`:`%s`,`Rejected`:`%s`}", shop_version_id(1),
                  shop_version_id(3)));
    expect_only("shop/a");
    has("`Certain`:false");
}
END_TEST

START_TEST(held_setting_excuses_older_versions_but_not_newer_ones)
{
    change("/v1/kv/shop/older", "1");
    change("/v1/kv/shop/a", "bad");
    change("/v1/apps/rollback/shop/prod", "");
    shop_instance_add("a", "critical", 2);
    expect_only("shop/a");
    change("/v1/kv/shop/newer", "bad");
    shop_instance_add("b", "critical", 4);
    ck_assert_uint_eq(count_in(CAUSES, "Certain"), 2);
    has("shop/newer");
}
END_TEST

START_TEST(only_the_newest_causes_are_listed)
{
    for (uint32_t i = 0; i < 40; i++) {
        put(quoted("/v1/kv/shop/k%u", i), "bad");
    }
    change("/v1/kv/shop/newest", "bad");
    roll_back();
    ck_assert_uint_eq(count_in(CAUSES, "Certain"), 20);
    has("shop/newest");
}
END_TEST

TEST_SUITE(api_app_causes)
{
    tcase_add_checked_fixture(tcase, history_open, harness_close);
    tcase_add_test(tcase, each_held_setting_is_traced_past_later_writes);
    tcase_add_test(tcase, repeated_mistake_is_blamed_on_the_repetition);
    tcase_add_test(tcase, broken_apps_share_the_deletion_of_their_layer);
    tcase_add_test(tcase, added_layer_is_not_blamed_on_its_writer);
    tcase_add_test(tcase, rejection_points_to_the_first_version_that_was_not_applied);
    tcase_add_test(tcase, held_setting_excuses_older_versions_but_not_newer_ones);
    tcase_add_test(tcase, only_the_newest_causes_are_listed);
}
