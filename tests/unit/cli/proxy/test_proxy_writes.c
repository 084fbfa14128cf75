/* The order of the proxy's writes, on a virtual clock. */
#include "base/prng.h"
#include "cli/proxy/relay_internal.h"
#include "cli/proxy/writes.h"
#include "support/run.h"

enum { WRITES_COUNT = 24, SEEDS_COUNT = 300, STEP_MS = 100, STEPS_MAX = 20000 };

static struct proxy proxy;
static struct proxy_member member;

static struct relay write_new(uint64_t now_ms)
{
    return (struct relay){.proxy = &proxy,
                          .exchange = (struct http_exchange *)&proxy, /* only compared with NULL */
                          .request.target = "/v1/kv/a",
                          .began_ms = now_ms};
}

static struct relay running_write(void)
{
    struct relay relay = write_new(0);

    relay.member = &member;
    return relay;
}

/* `earlier` may be NULL. */
static enum proxy_write_step step_of(const struct relay *relay, const struct relay *earlier,
                                     uint64_t now_ms)
{
    struct proxy_write_holds holds = {.holds_writes = false};

    if (earlier != NULL) {
        proxy_write_holds_add(&holds, earlier, now_ms);
    }
    return proxy_write_decide(relay, holds, now_ms);
}

START_TEST(writes_run_side_by_side)
{
    const struct relay first = running_write();
    const struct relay second = write_new(0);

    ck_assert_int_eq(step_of(&first, NULL, 0), PROXY_WRITE_WAIT);
    ck_assert_int_eq(step_of(&second, &first, 0), PROXY_WRITE_SEND);
}
END_TEST

START_TEST(an_abandoned_or_delayed_write_or_an_errand_holds_later_ones_until_it_is_answered)
{
    struct relay earlier[] = {running_write(), running_write(), running_write()};
    const struct relay later = write_new(0);

    earlier[0].is_abandoned = true;
    earlier[1].is_delayed = true;
    earlier[2].exchange = NULL;
    for (size_t i = 0; i < sizeof(earlier) / sizeof(earlier[0]); i++) {
        ck_assert_int_eq(step_of(&later, &earlier[i], 50000), PROXY_WRITE_HOLD);
        earlier[i].is_answered = true;
        ck_assert_int_eq(step_of(&later, &earlier[i], 50000), PROXY_WRITE_SEND);
    }
}
END_TEST

START_TEST(a_write_holds_nothing_after_the_deadline_of_its_key)
{
    struct relay earlier = running_write();
    const struct relay later = write_new(0);

    earlier.is_abandoned = true;
    earlier.request.own_key[0] = 'k';
    earlier.deadline_ms = 10000;
    ck_assert_int_eq(step_of(&later, &earlier, 10499), PROXY_WRITE_HOLD);
    ck_assert_int_eq(step_of(&later, &earlier, 10500), PROXY_WRITE_SEND);
}
END_TEST

START_TEST(a_ttl_update_waits_only_for_the_agent_routes)
{
    struct relay earlier = running_write();
    struct relay update = write_new(0);

    earlier.is_abandoned = update.request.is_ttl_update = true;
    ck_assert_int_eq(step_of(&update, &earlier, 0), PROXY_WRITE_SEND);
    earlier.request.takes_node = true;
    ck_assert_int_eq(step_of(&update, &earlier, 0), PROXY_WRITE_HOLD);
}
END_TEST

START_TEST(a_closed_client_is_served_only_at_once_and_in_order)
{
    struct relay relay = write_new(0);

    relay.is_abandoned = relay.is_closed = true;
    ck_assert_int_eq(step_of(&relay, NULL, 249), PROXY_WRITE_SEND);
    ck_assert_int_eq(step_of(&relay, NULL, 250), PROXY_WRITE_DROP);
    relay.is_overtaken = true;
    ck_assert_int_eq(step_of(&relay, NULL, 0), PROXY_WRITE_DROP);
    relay.may_be_applied = true; /* only a result or the deadline settles it */
    ck_assert_int_eq(step_of(&relay, NULL, 250), PROXY_WRITE_SEND);
}
END_TEST

START_TEST(a_half_closed_client_is_served_unless_a_fault_delays_it)
{
    struct relay relay = write_new(0);

    relay.is_abandoned = true;
    ck_assert_int_eq(step_of(&relay, NULL, 5000), PROXY_WRITE_SEND);
    relay.is_delayed = true;
    ck_assert_int_eq(step_of(&relay, NULL, 5000), PROXY_WRITE_DROP);
}
END_TEST

START_TEST(a_session_waits_for_the_presence_check_for_a_limited_time)
{
    struct proxy named = {.name = "web1", .confirmed_ms = 999};
    struct relay relay = write_new(1000);

    relay.proxy = &named;
    relay.request.target = "/v1/session/create";
    ck_assert_int_eq(step_of(&relay, NULL, 4999), PROXY_WRITE_HOLD);
    ck_assert_int_eq(step_of(&relay, NULL, 5000), PROXY_WRITE_SEND);
    named.confirmed_ms = 1000;
    ck_assert_int_eq(step_of(&relay, NULL, 1000), PROXY_WRITE_SEND);
}
END_TEST

/* Clients write and leave, and a member applies, answers and loses copies, all at random times. */
struct world {
    struct rk_prng prng;
    uint64_t now_ms;
    size_t count;
    struct relay relays[WRITES_COUNT];
    uint64_t closed_ms[WRITES_COUNT];  /* 0: the client is waiting */
    uint64_t applied_ms[WRITES_COUNT]; /* 0: not yet */
    bool has_copy[WRITES_COUNT];       /* at a member */
};

static bool happens(struct world *world, uint64_t one_in)
{
    return rk_prng_next(&world->prng) % one_in == 0;
}

static void write_apply(struct world *world, size_t index)
{
    for (size_t later = 0; later < world->count && world->closed_ms[index] != 0; later++) {
        ck_assert_msg(world->applied_ms[later] == 0 ||
                          world->relays[later].began_ms <= world->closed_ms[index],
                      "write %zu takes effect after write %zu", index, later);
    }
    world->applied_ms[index] = world->now_ms;
}

static void write_live(struct world *world, size_t index)
{
    struct relay *relay = &world->relays[index];

    if (world->has_copy[index] && world->applied_ms[index] == 0 &&
        world->now_ms < relay->deadline_ms && happens(world, 40)) {
        write_apply(world, index);
    }
    if (!relay->is_answered && !relay->is_abandoned && happens(world, 30)) {
        relay->is_abandoned = relay->is_closed = true;
        world->closed_ms[index] = world->now_ms;
    }
    if (relay->member != NULL && world->applied_ms[index] != 0 && happens(world, 3)) {
        relay->member = NULL;
        relay->is_answered = true;
    } else if (relay->member != NULL && happens(world, 60)) {
        relay->member = NULL;
        relay->may_be_applied = true;
        relay->is_delayed |= happens(world, 2); /* the connection broke, or was silent */
    }
}

/* Does what relay.c does with each step. Returns the number of unanswered writes. */
static size_t writes_advance(struct world *world)
{
    struct proxy_write_holds holds = {.holds_writes = false};
    size_t open_count = 0;

    for (size_t i = 0; i < world->count; i++) {
        struct relay *relay = &world->relays[i];
        const enum proxy_write_step step =
            relay->is_answered ? PROXY_WRITE_WAIT : proxy_write_decide(relay, holds, world->now_ms);
        if (step == PROXY_WRITE_SEND && !relay->may_be_applied) {
            relay->request.own_key[0] = 'k';
            relay->deadline_ms = world->now_ms + PROXY_KEY_LIFE_MS;
        }
        if (step == PROXY_WRITE_DROP) {
            ck_assert(relay->is_abandoned && !world->has_copy[i]);
            relay->is_answered = true;
        } else if (step == PROXY_WRITE_SEND) {
            relay->is_answered = world->now_ms >= relay->deadline_ms + WRITE_KEY_MARGIN_MS;
            relay->member = relay->is_answered ? NULL : &member;
            world->has_copy[i] = true;
        }
        proxy_write_holds_add(&holds, relay, world->now_ms);
        open_count += !relay->is_answered;
    }
    return open_count;
}

START_TEST(no_abandoned_write_takes_effect_after_a_later_one_and_all_writes_end)
{
    static struct world world;

    for (uint64_t seed = 1; seed <= SEEDS_COUNT; seed++) {
        world = (struct world){.count = 0};
        rk_prng_seed(&world.prng, seed);
        while (writes_advance(&world) > 0 || world.count < WRITES_COUNT) {
            world.now_ms += STEP_MS;
            if (world.now_ms > (uint64_t)STEPS_MAX * STEP_MS) {
                ck_abort_msg("seed %d: a write never ends", (int)seed);
            }
            for (size_t i = 0; i < world.count; i++) {
                write_live(&world, i);
            }
            if (world.count < WRITES_COUNT && happens(&world, 20)) {
                world.relays[world.count++] = write_new(world.now_ms);
            }
        }
    }
}
END_TEST

TEST_SUITE(proxy_writes)
{
    tcase_add_test(tcase, writes_run_side_by_side);
    tcase_add_test(
        tcase, an_abandoned_or_delayed_write_or_an_errand_holds_later_ones_until_it_is_answered);
    tcase_add_test(tcase, a_write_holds_nothing_after_the_deadline_of_its_key);
    tcase_add_test(tcase, a_ttl_update_waits_only_for_the_agent_routes);
    tcase_add_test(tcase, a_closed_client_is_served_only_at_once_and_in_order);
    tcase_add_test(tcase, a_half_closed_client_is_served_unless_a_fault_delays_it);
    tcase_add_test(tcase, a_session_waits_for_the_presence_check_for_a_limited_time);
    tcase_add_test(tcase, no_abandoned_write_takes_effect_after_a_later_one_and_all_writes_end);
}
