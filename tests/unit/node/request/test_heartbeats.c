/* Modelled processes send heartbeats through an unreliable network to the real leader logic, state machine and planner. */
#include "base/log.h"
#include "base/prng.h"
#include "node/common/command_frame.h"
#include "node/common/context.h"
#include "node/request/heartbeats.h"
#include "statemachine/apps/heartbeat.h"
#include "statemachine/growth.h"
#include "statemachine/levels.h"
#include "unit/apps/rollout_fixture.h"

enum { PROCESSES = 8, SLOTS = 2, SENT_MAX = 4096 };

/* Versions are the numbers that version_id() takes. */
struct request {
    uint32_t instance;
    uint64_t incarnation;
    uint64_t sequence;
    uint64_t received;
    uint64_t applied;
    uint64_t rejected;
    bool is_down;
    bool is_stopped;
};

static struct options options;
static struct node_context context = {.options = &options};
static struct proposals proposals = {.context = &context};
static struct check_expiry expiry;
static struct rk_prng prng;
static struct request processes[PROCESSES];
static struct request sent[SENT_MAX]; /* the latest ones */
static uint32_t sent_count;
static uint32_t entries;

static uint32_t pick(uint32_t bound)
{
    return (uint32_t)rk_prng_below(&prng, bound);
}

/* -- the cluster -- */

static void leader_open(void)
{
    expiry = (struct check_expiry){.term = 0};
    context.view.hard_state.term++;
    context.view.role = RAFT_LEADER;
    check_expiry_open(&expiry, &proposals, NULL);
}

static void leader_replace(void)
{
    check_expiry_close(&expiry);
    replica_reload(&replica);
    leader_open();
}

static void leader_follow(struct rk_bytes command)
{
    context.sm = replica.sm;
    while (expiry.silence.applied.index < replica.index) {
        const struct raft_entry_id id = {.term = context.view.hard_state.term,
                                         .index = expiry.silence.applied.index + 1};
        check_expiry_applied(&expiry, id, id.index == replica.index ? command : bytes_of(""));
    }
}

static void setup(void)
{
    rk_log_setup(RK_LOG_ERROR, RK_LOG_LOGFMT, "n1");
    rollout_open();
    leader_open();
    fleet.definition.policy.bake_ms = 4 * TICK_MS;
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){.value = SLOTS};
    fleet_start("1,100%", 0);
    sent_count = 0;
    for (uint32_t i = 0; i < PROCESSES; i++) {
        processes[i] = (struct request){.instance = i, .incarnation = 1};
    }
}

static void teardown(void)
{
    check_expiry_close(&expiry);
    rollout_close();
}

static enum registry_status status_of(const struct request *it)
{
    return it->is_down || it->applied == 0 ? REGISTRY_CRITICAL : REGISTRY_PASSING;
}

/* Valid until the next command is built. */
static struct sm_command command_of(const struct request *it)
{
    const struct rk_bytes id = bytes_of(id_of(it->instance));
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};
    struct sm_command inner = {.type = SM_COMMAND_REGISTER_DISPLACING,
                               .registration = registration_begin(&parts, "h", "192.0.2.1")};

    registration_service(&parts, &inner.registration, id_of(it->instance), "web",
                         (uint16_t)(it->instance + 1));
    rk_buf_reset(&scratch);
    quick_assert(registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, id) &&
                 registry_put_number(&writer, REGISTRY_CHECK_TTL, UINT64_C(15000000000)) &&
                 registry_put_number(&writer, REGISTRY_CHECK_DEREGISTER_AFTER, 1));
    registry_check_put(&parts.checks, id, rk_buf_bytes(&scratch));
    inner.registration.checks = rk_buf_bytes(&parts.checks);
    inner.registration.keeps_status = true;
    rk_buf_reset(&scratch);
    sm_command_encode(&inner, &scratch);
    return (struct sm_command){.type = SM_COMMAND_APP_HEARTBEAT,
                               .heartbeat = {.report = {.app = bytes_of("a"),
                                                        .node = bytes_of("h"),
                                                        .service_id = id,
                                                        .applied = version_id(it->applied),
                                                        .rejected = version_id(it->rejected)},
                                             .received = version_id(it->received),
                                             .incarnation = it->incarnation,
                                             .sequence = it->sequence,
                                             .status = status_of(it),
                                             .check_id = id,
                                             .registration = rk_buf_bytes(&scratch),
                                             .is_stopped = it->is_stopped}};
}

enum fate { REFUSED, ACKNOWLEDGED, PROPOSED };

static enum fate arrive(const struct request *it)
{
    const struct sm_command command = command_of(it);
    struct sm_result result;

    leader_follow(bytes_of(""));
    sm_result_init(&result);
    const bool is_proposed = heartbeat_renew(&expiry, &command.heartbeat, &result);
    const enum fate fate = result.reason == SM_DONE ? ACKNOWLEDGED : REFUSED;
    sm_result_done(&result);
    return is_proposed ? PROPOSED : fate;
}

static bool commit(const struct request *it)
{
    const struct sm_command command = command_of(it);
    struct rk_buf frame = command_frame(&command);
    const bool is_done = apply(command) == SM_DONE;

    leader_follow(is_done ? rk_frame_body(rk_buf_bytes(&frame)) : bytes_of(""));
    rk_buf_done(&frame);
    entries++;
    return is_done;
}

static bool deliver(const struct request *it)
{
    const enum fate fate = arrive(it);

    return fate == PROPOSED ? commit(it) : fate == ACKNOWLEDGED;
}

static const struct request *send_next(struct request *it)
{
    it->sequence++;
    sent[sent_count++ % SENT_MAX] = *it;
    return it;
}

static void restart(struct request *it)
{
    *it = (struct request){.instance = it->instance, .incarnation = it->incarnation + 1};
}

/* -- the order of requests -- */

static bool state_is(const struct request *it)
{
    const struct rk_uuid applied = version_id(it->applied);
    struct sm_app_report stored;

    if (!sm_app_report_get(now(), bytes_of("h"), bytes_of("c0"), &stored)) {
        return it->is_stopped;
    }
    const struct registry_item check = check_of("c0");
    return !it->is_stopped && rk_uuid_equal(&stored.applied, &applied) &&
           registry_check_status(&check) == status_of(it);
}

static void change_at_random(struct request *it)
{
    if (it->is_stopped || pick(30) == 0) {
        restart(it);
    }
    it->is_stopped = pick(30) == 0;
    it->is_down = pick(4) == 0;
    it->applied = pick(8) == 0 ? pick(3) : 1;
}

START_TEST(state_is_never_older_than_an_acknowledged_request)
{
    uint32_t log[SENT_MAX] = {0};
    uint32_t proposed = 0;
    uint32_t committed = 0;
    uint32_t newest = 0;

    rk_prng_seed(&prng, (uint64_t)_i);
    ck_assert(deliver(send_next(&processes[0])));
    for (uint32_t step = 1; step < SENT_MAX; step++) {
        const uint32_t event = pick(100);
        uint32_t at = sent_count - 1 - pick(event < 50 ? 1 : 4) % sent_count;
        enum fate fate = REFUSED;
        if (event < 20) {
            change_at_random(&processes[0]);
            (void)send_next(&processes[0]);
        } else if (event < 65) {
            fate = arrive(&sent[at]);
            quick_assert(fate != REFUSED || at < sent_count - 1);
            log[proposed] = at;
            proposed += fate == PROPOSED;
        } else if (event < 67) {
            proposed = committed;
            leader_replace();
        } else if (committed < proposed) {
            at = log[committed++];
            fate = commit(&sent[at]) ? ACKNOWLEDGED : REFUSED;
        }
        newest = fate == ACKNOWLEDGED && at > newest ? at : newest;
        for (at = newest; at < sent_count && !state_is(&sent[at]); at++) {
        }
        quick_assert(at < sent_count);
    }
}
END_TEST

/* -- rollouts; the setting "v" says how programs react -- */

enum reaction { RELOADS, RESTARTS, REJECTS, CRASHES, FAILS, CRASHES_LATER, HANGS, REACTIONS_COUNT };

static enum reaction reactions[SENT_MAX]; /* by version */
static uint32_t reached;                  /* a bit for each instance that got a bad version */

static uint64_t offer_to(const struct request *it)
{
    const struct sm_command command = command_of(it);
    struct sm_heartbeat_match match;
    struct sm_app_version version;

    sm_heartbeat_match(now(), &command.heartbeat, &match);
    if (!sm_app_version_get(now(), bytes_of("a"),
                            sm_heartbeat_offer(now(), &command.heartbeat, &match), &version)) {
        return 0;
    }
    const uint64_t number = 256U * version.id.bytes[0] + version.id.bytes[1];
    reactions[number] = (enum reaction)(version.document.data[version.document.size - 2] - '0');
    return number;
}

static void receive(struct request *it, uint64_t offer)
{
    const enum reaction reaction = reactions[offer];

    it->received = offer;
    it->rejected = reaction == REJECTS ? offer : 0;
    reached |= reaction >= REJECTS ? 1U << it->instance : 0;
    if (reaction == CRASHES) {
        restart(it);
    } else if (reaction == HANGS) { /* until a liveness probe stops it */
        it->is_stopped = true;
        quick_assert(deliver(send_next(it)));
        restart(it);
    } else if (reaction != REJECTS && offer != it->applied) {
        it->applied = offer;
        it->is_down = reaction == RESTARTS || reaction == FAILS;
    }
}

/* Requests and responses may be lost, but a fault must show within the bake time. */
static void process_step(struct request *it, bool has_faults)
{
    it->is_down = it->is_down && (reactions[it->applied] == FAILS || pick(3) > 0);
    (void)send_next(it);
    if (has_faults && it->sequence % 3 != 0 && pick(3) == 0) {
        return;
    }
    quick_assert(deliver(it));
    const uint64_t offer = has_faults && pick(5) == 0 ? 0 : offer_to(it);
    if (offer != 0) {
        receive(it, offer);
    } else if (reactions[it->applied] == CRASHES_LATER) {
        restart(it);
    }
}

/* Returns the highest number of instances that were down together. */
static uint32_t settle(bool has_faults)
{
    uint32_t down_max = 0;

    for (uint32_t round = 0, quiet = 0; quiet < 3; round++) {
        const struct sm_rollout rollout = rollout_now();
        uint32_t down = 0;
        struct sm_app_version stable = {.number = 0};
        quick_assert(round < 1000 &&
                     sm_app_version_get(now(), bytes_of("a"), app_of("a").stable_number, &stable));
        quiet = sm_rollout_is_active(&rollout) ? 0 : quiet + 1;
        for (struct request *it = processes; it < processes + PROCESSES; it++) {
            process_step(it, has_faults && quiet < 2);
            const struct rk_uuid id = version_id(it->applied);
            down += status_of(it) == REGISTRY_CRITICAL;
            quiet = it->is_down || !rk_uuid_equal(&id, &stable.id) || it->received != it->applied
                        ? 0
                        : quiet;
        }
        if (has_faults) {
            (void)deliver(&sent[(sent_count - 1 - pick(4 * PROCESSES)) % SENT_MAX]);
        }
        down_max = down > down_max ? down : down_max;
        tick();
        if (is_stale("a")) {
            merge_layers();
        }
    }
    return down_max;
}

static void change_push(enum reaction reaction)
{
    char document[32];

    (void)snprintf(document, sizeof(document), "{\"v\":%u%u}", (unsigned)fleet.versions_count,
                   (unsigned)reaction);
    reached = 0;
    push(document);
}

START_TEST(rollouts_keep_their_guarantees)
{
    struct replica backup = replica_at_level(SM_GUARANTEES_LEVEL);

    rk_prng_seed(&prng, (uint64_t)_i);
    fleet.definition.policy.ready_timeout_ms = 40 * TICK_MS;
    steps_set("1,100%");
    (void)settle(false);
    replica_restore(&backup, &replica);
    for (uint32_t i = 0; i < 12; i++) {
        const enum reaction reaction = (enum reaction)pick(REACTIONS_COUNT);
        struct request *it = &processes[pick(PROCESSES)];
        change_push(reaction);
        ck_assert_uint_le(settle(true), reaction < REJECTS ? SLOTS : 1);
        ck_assert_int_eq(rollout_now().state,
                         reaction < REJECTS ? SM_ROLLOUT_SUCCEEDED : SM_ROLLOUT_FAILED);
        ck_assert_int_eq(__builtin_popcount(reached), reaction >= REJECTS);
        ck_assert((rollout_now().reason == SM_ROLLOUT_EXITED) ==
                  (reaction == CRASHES || reaction == CRASHES_LATER));
        const uint32_t event = pick(4);
        if (event == 0) {
            replica_restore(&replica, &backup);
        } else if (event == 1) {
            leader_replace();
        } else if (event == 2) {
            leave(it->instance);
        } else {
            it->is_stopped = pick(2) == 0;
            ck_assert(deliver(send_next(it)));
            restart(it);
        }
        ck_assert_uint_le(settle(true), SLOTS);
    }
    sm_free(backup.sm);
}
END_TEST

START_TEST(switch_takes_two_entries_and_idling_none)
{
    rk_prng_seed(&prng, 1);
    (void)settle(false);
    entries = 0;
    change_push((enum reaction)_i);
    (void)settle(false);
    (void)settle(false);
    ck_assert_uint_eq(entries, 2UL * PROCESSES);
}
END_TEST

START_TEST(rejected_candidate_needs_a_turn_once_it_is_stable)
{
    struct request *it = &processes[0];

    it->applied = it->received = 1;
    push(V2);
    it->rejected = 2;
    ck_assert(deliver(send_next(it)));
    it->rejected = 0;
    ck_assert(deliver(send_next(it)) && instance_of(0).rejected_number == 2);
    ck_assert(control(SM_APP_PROMOTE_ALL, 0) && offer_to(it) == 0);
    ck_assert(deliver(send_next(it)) && offer_to(it) == 0);
    wait_ms(MARGIN_MS);
    ck_assert_uint_eq(offer_to(it), 2);
}
END_TEST

/* -- limits and formats -- */

static bool is_remembered(uint32_t instance)
{
    return sm_incarnation_get(now(), bytes_of("h"), bytes_of(id_of(instance))).number != 0;
}

START_TEST(departed_incarnations_are_limited_in_number_and_age)
{
    struct request stop = {.incarnation = 1, .sequence = 1, .is_stopped = true};

    ck_assert(deliver(send_next(&processes[0])) && deliver(send_next(&processes[1])));
    leave(1);
    for (stop.instance = 2; stop.instance <= SM_DEPARTED_MAX; stop.instance++) {
        quick_assert(commit(&stop));
    }
    replica_reload(&replica);
    ck_assert(is_remembered(1) && commit(&stop) && !is_remembered(1) && is_remembered(2));
    replica.time_ms += SM_DEPARTED_KEEP_MS;
    ck_assert(commit(&processes[0]) && is_remembered(0) && !is_remembered(2) && !is_remembered(3));
}
END_TEST

START_TEST(critical_instance_is_removed_only_when_it_falls_silent)
{
    ck_assert(deliver(send_next(&processes[0])));
    expiry.clock.of_instances.now_ms += CHECK_REMOVAL_MS_MIN;
    ck_assert_int_eq(arrive(send_next(&processes[0])), ACKNOWLEDGED);
    const struct registry_item item = check_of("c0");
    const struct timed_check check = {
        .item = &item, .timer = check_timers_find(&expiry.timers, &item), .clock = &expiry.clock};
    ck_assert_uint_eq(check_removal_left_ms(&check), CHECK_REMOVAL_MS_MIN + 1);
}
END_TEST

START_TEST(only_a_new_registration_needs_room)
{
    for (uint32_t i = 0; i < 2; i++) {
        restart(&processes[0]);
        const struct sm_command command = command_of(send_next(&processes[0]));
        struct rk_buf frame = command_frame(&command);
        const struct sm_balance balance =
            sm_size_balance(now(), rk_frame_body(rk_buf_bytes(&frame)));
        ck_assert_int_eq(balance.bytes[SM_USAGE_SERVICE] > 0, i == 0);
        ck_assert_int_eq(apply(command), SM_DONE);
        rk_buf_done(&frame);
    }
}
END_TEST

START_TEST(missing_or_outdated_registration_is_requested)
{
    fleet.definition.service = bytes_of(_i == 0 ? "web" : "renamed");
    steps_set("1");
    struct sm_command command = command_of(send_next(&processes[0]));
    command.heartbeat.registration.size *= (uint32_t)_i;
    ck_assert_int_eq(apply(command), SM_VALIDATION_OUTDATED);
    ck_assert(!is_remembered(0));
}
END_TEST

START_TEST(request_counts_stay_out_of_the_log)
{
    struct sm_command command = command_of(send_next(&processes[0]));
    struct rk_buf plain = command_frame(&command);

    command.heartbeat.has_traffic = true;
    command.heartbeat.traffic.errors = 7;
    struct rk_buf frame = command_frame(&command);
    command_frame_decode(&frame, &command);
    ck_assert_uint_eq(command.heartbeat.traffic.errors, 7);
    heartbeat_drop_traffic(&frame);
    ck_assert(
        rk_bytes_equal(rk_frame_body(rk_buf_bytes(&frame)), rk_frame_body(rk_buf_bytes(&plain))));
    rk_buf_done(&frame);
    rk_buf_done(&plain);
}
END_TEST

START_TEST(damaged_command_is_rejected_or_harmless)
{
    static const uint8_t values[] = {0, 1, '/', 0xff};
    struct sm_command command = command_of(send_next(&processes[0]));
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &bytes);
    for (uint32_t at = 1; at < bytes.size; at++) {
        const uint8_t original = bytes.data[at];
        quick_assert(sm_command_decode((struct rk_bytes){bytes.data, at}, &command) == RK_CORRUPT);
        bytes.data[at] = values[_i];
        if (sm_command_decode(rk_buf_bytes(&bytes), &command) == RK_OK) {
            command.heartbeat.incarnation = at;
            (void)apply(command);
            replica_reload(&replica);
        }
        bytes.data[at] = original;
    }
    rk_buf_done(&bytes);
}
END_TEST

START_TEST(only_a_new_incarnation_registers_after_a_stop)
{
    struct request *it = &processes[0];

    ck_assert(deliver(send_next(it)));
    it->is_stopped = true;
    ck_assert(deliver(send_next(it)));
    const struct request stop = *it;
    it->is_stopped = false;
    ck_assert(!deliver(send_next(it)) && state_is(&stop));
    restart(it);
    ck_assert(deliver(send_next(it)) && state_is(it));
}
END_TEST

TEST_SUITE(heartbeats)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, state_is_never_older_than_an_acknowledged_request, 1, 9);
    tcase_add_loop_test(tcase, rollouts_keep_their_guarantees, 1, 9);
    tcase_add_loop_test(tcase, switch_takes_two_entries_and_idling_none, RELOADS, REJECTS);
    tcase_add_test(tcase, rejected_candidate_needs_a_turn_once_it_is_stable);
    tcase_add_test(tcase, departed_incarnations_are_limited_in_number_and_age);
    tcase_add_test(tcase, critical_instance_is_removed_only_when_it_falls_silent);
    tcase_add_test(tcase, only_a_new_registration_needs_room);
    tcase_add_loop_test(tcase, missing_or_outdated_registration_is_requested, 0, 2);
    tcase_add_test(tcase, request_counts_stay_out_of_the_log);
    tcase_add_loop_test(tcase, damaged_command_is_rejected_or_harmless, 0, 4);
    tcase_add_test(tcase, only_a_new_incarnation_registers_after_a_stop);
}
