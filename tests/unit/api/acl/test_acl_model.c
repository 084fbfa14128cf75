/* Model-based test of ACLs: random policies, roles, tokens and operations run against the real API and state machine, and
 * every decision and listing is compared with the reference authorizer. acl_model.h describes the parts.
 *
 * ACL_MODEL_SEED sets the first seed, and ACL_MODEL_RUNS the number of seeds. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/text/parse.h"
#include "support/run.h"
#include "unit/api/acl/acl_model.h"

enum { RUNS = 18, STEPS = 1500 };

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(rk_wall_ms) __wrap_rk_wall_ms, __wrap_rk_random_u64;

uint64_t __wrap_rk_wall_ms(void)
{
    return model.acls.now_ms;
}

uint64_t __wrap_rk_random_u64(void)
{
    return rk_prng_next(&model.prng) | 1;
}

/* Often stops a millisecond before the token expires, or exactly then. */
static void op_advance_clock(uint32_t token)
{
    const uint64_t expires_ms = model.acls.tokens[token].expires_ms;

    if (expires_ms > model.acls.now_ms && chance(40)) {
        model.acls.now_ms = expires_ms - pick(2);
        op_key(token);
    } else {
        model.acls.now_ms += pick(1000);
    }
}

static const struct {
    void (*run)(uint32_t token);
    uint32_t weight;
} operations[] = {
    {change_acls, 11},   {op_advance_clock, 3}, {op_administration, 4},
    {op_list_tokens, 2}, {op_purge, 1},         {op_key, 14},
    {op_tree, 10},       {op_transaction, 10},  {op_locks, 2},
    {op_instance, 16},   {op_node, 5},          {op_discovery, 12},
    {op_session, 8},     {op_open_stream, 6},   {op_shared_response, 2},
};

static void run_random_operation(void)
{
    const uint32_t token = pick(REF_TOKENS);
    uint32_t total = 0;
    size_t index = 0;

    for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++) {
        total += operations[i].weight;
    }
    for (uint32_t left = pick(total); left >= operations[index].weight; index++) {
        left -= operations[index].weight;
    }
    operations[index].run(token);
}

static uint64_t setting(const char *name, uint64_t fallback)
{
    const char *value = getenv(name);
    uint64_t number = 0;

    return value != NULL && rk_parse_u64(value, &number) == RK_OK ? number : fallback;
}

START_TEST(api_agrees_with_the_reference_authorizer)
{
    model_open(setting("ACL_MODEL_SEED", 1) + (uint64_t)_i);
    tokens_open();
    kv_open();
    catalog_open();
    for (model.step = 1; model.step <= STEPS; model.step++) {
        run_random_operation();
        streams_advance();
    }
    list_keys(MANAGEMENT, "");
    streams_close();
    model_close();
}
END_TEST

/* Apps have runs of their own, because the other operations would keep breaking their layers. */
START_TEST(apps_reveal_only_what_the_reference_allows)
{
    static void (*const app_operations[])(uint32_t token) = {
        change_acls,         op_app_change,        op_app_change,   op_app_document, op_app_report,
        op_app_status,       op_app_status,        op_app_list,     op_app_layer,    op_app_partial,
        op_app_hidden_write, op_app_secret_prefix, op_app_heartbeat};

    model_open(setting("ACL_MODEL_SEED", 1) + (uint64_t)_i);
    tokens_open();
    apps_open();
    for (model.step = 1; model.step <= STEPS; model.step++) {
        const uint32_t token = pick(REF_TOKENS);
        app_operations[pick(sizeof(app_operations) / sizeof(app_operations[0]))](token);
    }
    model_close();
}
END_TEST

TEST_SUITE(acl_model)
{
    tcase_add_loop_test(tcase, apps_reveal_only_what_the_reference_allows, 0,
                        (int)setting("ACL_MODEL_RUNS", RUNS));
    tcase_add_loop_test(tcase, api_agrees_with_the_reference_authorizer, 0,
                        (int)setting("ACL_MODEL_RUNS", RUNS));
}
