/* The first status of a check that is added to an instance. */
#include "base/array.h"
#include "unit/api/apps/app_steps.h"

#define REGISTER "/v1/agent/service/register?node=h"
#define PASSING  "{`CheckID`:`a`,`TTL`:`1h`,`Status`:`passing`}"
#define PROBE    "`TCP`:`localhost:80`,`Interval`:`1s`"

static void does(const char *target, const char *body)
{
    ck_assert_uint_eq(put(target, body)->status, 200);
}

static bool is_offered(void)
{
    return get_has("/v1/health/service/web?passing", "web");
}

static const struct {
    const char *before, *added;
    bool is_offered;
} rows[] = {
    {PASSING, PROBE, true},
    {PASSING, PROBE ",`Status`:``", true},
    {PASSING, "`HTTP`:`/`,`Interval`:`1s`", true},
    {PASSING, "`GRPC`:`localhost:80`,`Interval`:`1s`", true},
    {PASSING, PROBE ",`Status`:`critical`", false},
    {PASSING, "`TTL`:`1h`", false}, /* as Vault adds it */
    {"", PROBE, false},
};

START_TEST(added_probe_keeps_a_healthy_instance_in_lookups)
{
    for (int as_service = 0; as_service < 2; as_service++) {
        does(REGISTER "&replace-existing-checks",
             quoted("{`Name`:`web`,`Port`:80,`Checks`:[%s]}", rows[_i].before));
        ck_assert(is_offered());
        if (as_service) {
            does(REGISTER, quoted("{`Name`:`web`,`Port`:80,`Check`:{%s}}", rows[_i].added));
        } else {
            does("/v1/agent/check/register?node=h",
                 quoted("{`Name`:`b`,`ServiceID`:`web`,%s}", rows[_i].added));
        }
        ck_assert(is_offered() == rows[_i].is_offered);
    }
}
END_TEST

START_TEST(replacing_checks_does_not_offer_a_failed_or_moved_instance)
{
    does(REGISTER, quoted("{`Name`:`web`,`Port`:80,`Checks`:[" PASSING "%s]}",
                          _i == 0 ? ",{" PROBE "}" : ""));
    does(REGISTER "&replace-existing-checks",
         quoted("{`Name`:`web`,`Port`:%d,`Check`:{" PROBE "}}", 80 + _i));
    ck_assert(!is_offered());
}
END_TEST

TEST_SUITE(api_added_checks)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, added_probe_keeps_a_healthy_instance_in_lookups, 0,
                        (int)RK_COUNT_OF(rows));
    tcase_add_loop_test(tcase, replacing_checks_does_not_offer_a_failed_or_moved_instance, 0, 2);
}
