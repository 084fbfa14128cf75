/* Runs the event loop of `app run` against a seeded model of its program, its check and the cluster, on a virtual clock.
 *
 * The linker replaces the functions that reach a process or the network. The replacements assert the manual's rules from what
 * an outside observer sees, and never read the wrapper's state. The loop index is the seed. It also decides
 * whether the cluster has the heartbeat route from the start, from the middle of the run, or never. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "base/prng.h"
#include "base/text/parse.h"
#include "cli/app/run/wrapper.h"
#include "support/run.h"

/* Declares the replacement with the type of the original, so that the compiler compares them. */
#define FAKE(name)         __typeof__(name) fake_##name __asm__("__wrap_" #name)
#define REQUIRE(condition) require((condition), #condition)

enum {
    SEEDS = 150,
    EVENTS = 300,
    MIN_UPTIME_MS = 10000,
    DRAIN_MS = 2000,
    RETRY_MIN_MS = 10000,
    BEAT_MS = 5000,
    SETTLE_MS = 45000, /* above the longest restart delay plus the probation */
    IDLE_MS = 70000,   /* above the longest time for which a route is avoided */
    CHECK_INTERVAL_MS = 10000,
};

struct process {
    uint32_t version;
    uint64_t started_ms;
    uint64_t exit_ms;
    bool is_running;
    bool is_stopping;
    bool has_passed;
    bool is_passing; /* the last result of its check */
};

static struct world {
    struct rk_prng prng;
    uint64_t now_ms;
    uint64_t event_ms;
    void (*event_next)(void);
    uint32_t events;
    uint32_t clock_reads; /* since the clock last advanced; a limit detects busy loops */
    struct process process;
    bool is_crashing;
    bool is_sick;
    bool is_cut_off;
    bool is_ending;
    uint32_t newest, stable, offered, delivered, reported; /* version numbers */
    uint32_t newest_started, crashed_candidate;
    bool is_candidate_delivered;
    uint64_t delivered_ms;
    /* Consecutive early exits. A retry resets the count but looks like a fallback, so the model has two bounds. */
    uint32_t exits_min, exits_max;
    uint64_t critical_ms; /* since when the cluster has the instance as critical; 0 if it passes */
    uint64_t ready_ms;
    uint64_t last_ready_ms;
    struct child *child;
    uint32_t repair_event; /* heartbeats are refused until this event */
    bool is_deregistered;
    uint64_t updated_ms; /* last attempt to update the TTL check */
    uint64_t sequence;
    uint32_t polls; /* of an unfinished check, each of which ends a wait */
    uint32_t beats, other_requests;
} world;

static void require(bool holds, const char *rule)
{
    if (!holds) {
        ck_abort_msg("event %u, version %u: %s", world.events, world.process.version, rule);
    }
}

static uint64_t below(uint64_t bound)
{
    return rk_prng_below(&world.prng, bound);
}

FAKE(rk_boottime_ms);
uint64_t fake_rk_boottime_ms(void)
{
    REQUIRE(++world.clock_reads < 10000);
    return world.now_ms;
}

FAKE(rk_random_u64);
uint64_t fake_rk_random_u64(void)
{
    return rk_prng_next(&world.prng) | 1;
}

static void clock_advance(uint64_t until_ms)
{
    until_ms = rk_min_u64(until_ms, world.process.is_running ? world.process.exit_ms : UINT64_MAX);
    if (until_ms > world.now_ms) {
        world.now_ms = until_ms;
        world.clock_reads = 0;
    }
    if (world.now_ms >= world.ready_ms) {
        REQUIRE(world.process.is_running && world.process.is_passing && !world.process.is_stopping);
        world.last_ready_ms = world.now_ms;
    }
}

FAKE(client_rest);
bool fake_client_rest(const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t time_ms)
{
    (void)interrupts;
    clock_advance(world.now_ms + time_ms);
    return true;
}

/* -- the program -- */

static uint64_t delay_max_ms(uint32_t exits)
{
    return exits > 6 ? 30000 : UINT64_C(250) << exits;
}

static void restart_verify(uint32_t version)
{
    const struct process *last = &world.process;
    const uint64_t delay_ms = world.now_ms - last->exit_ms;

    REQUIRE(delay_ms <= (last->is_stopping ? 0 : delay_max_ms(world.exits_max)));
    if (!last->is_stopping && version == last->version && world.delivered_ms < last->started_ms &&
        delay_ms < RETRY_MIN_MS) {
        REQUIRE(delay_ms >= delay_max_ms(world.exits_min) / 2);
    } else {
        world.exits_min = 0;
    }
    REQUIRE(version != world.crashed_candidate);
}

FAKE(child_start);
bool fake_child_start(struct child *child)
{
    const uint32_t version =
        (uint32_t)strtoul(child->command.environment[0] + strlen("V="), NULL, 10);

    REQUIRE(!world.process.is_running);
    if (world.process.version != 0) {
        restart_verify(version);
    }
    if (version > world.newest_started) {
        world.newest_started = version;
        world.exits_max = 0;
    }
    world.process =
        (struct process){.version = version,
                         .started_ms = world.now_ms,
                         .exit_ms = world.is_crashing ? world.now_ms + below(2000) : UINT64_MAX,
                         .is_running = true};
    return true;
}

FAKE(child_is_started);
bool fake_child_is_started(const struct child *child)
{
    (void)child;
    return world.process.is_running;
}

FAKE(child_has_ended);
bool fake_child_has_ended(const struct child *child)
{
    (void)child;
    return world.now_ms >= world.process.exit_ms;
}

FAKE(child_wait);
int fake_child_wait(struct child *child)
{
    struct process *process = &world.process;
    const bool is_early = world.now_ms < process->started_ms + MIN_UPTIME_MS;

    (void)child;
    process->is_running = false;
    if (process->is_stopping) {
        return 0;
    }
    world.exits_min = is_early ? world.exits_min + 1 : 1;
    world.exits_max = is_early ? world.exits_max + 1 : 1;
    if (process->version == world.delivered && world.is_candidate_delivered) {
        world.crashed_candidate = process->version;
    }
    return 1;
}

FAKE(child_send);
void fake_child_send(struct child *child, int signal)
{
    struct process *process = &world.process;

    (void)child;
    REQUIRE(signal == SIGTERM && process->is_running && !process->is_stopping);
    REQUIRE(world.is_ending || world.delivered != process->version);
    REQUIRE(world.critical_ms != 0 && world.now_ms >= world.critical_ms + DRAIN_MS);
    REQUIRE(world.now_ms >= world.last_ready_ms + DRAIN_MS);
    process->is_stopping = true;
    process->exit_ms = rk_min_u64(process->exit_ms, world.now_ms + below(3000));
}

FAKE(child_signal_pass);
void fake_child_signal_pass(struct child *child)
{
    fake_child_send(child, child->signal);
}

/* -- its check and its probes -- */

FAKE(local_check_start);
void fake_local_check_start(struct local_check *check, const struct child *child,
                            const struct args *args, const char *text, char **environment)
{
    (void)child;
    (void)args;
    (void)text;
    REQUIRE(strtoul(environment[0] + strlen("V="), NULL, 10) == world.process.version);
    (void)snprintf(check->failure, sizeof(check->failure), "%s", world.is_sick ? "failed" : "");
}

FAKE(local_check_poll);
bool fake_local_check_poll(struct local_check *check)
{
    if (below(3) == 0) {
        world.polls++;
        return false;
    }
    world.process.is_passing = check->failure[0] == '\0';
    world.process.has_passed = world.process.has_passed || world.process.is_passing;
    return true;
}

FAKE(probe_server_set);
void fake_probe_server_set(struct probe_server *server, bool is_live, uint64_t ready_ms)
{
    const struct process *process = &world.process;

    (void)server;
    REQUIRE(is_live || (process->is_running && !process->is_stopping && process->has_passed &&
                        !process->is_passing));
    world.ready_ms = ready_ms;
}

/* -- the cluster -- */

static bool request_answer(struct instance *instance)
{
    world.other_requests++;
    instance->call.response.status = world.is_cut_off ? 503 : 200;
    return !world.is_cut_off;
}

FAKE(instance_move);
bool fake_instance_move(struct instance *instance)
{
    instance->registered_ms = world.is_cut_off ? instance->registered_ms : world.now_ms;
    return request_answer(instance);
}

FAKE(heartbeat_begin);
int fake_heartbeat_begin(struct heartbeat *heartbeat, struct child *child)
{
    world.child = heartbeat->child = child;
    heartbeat->instance.interrupts = child->interrupts;
    heartbeat->instance.is_registered = true;
    heartbeat->instance.has_owned = true;
    return CLI_DONE;
}

static void update_attempt(void)
{
    REQUIRE(world.now_ms <= world.updated_ms + BEAT_MS + 500);
    world.updated_ms = world.now_ms;
}

static void status_store(bool is_passing)
{
    const struct process *process = &world.process;

    if (!is_passing) {
        world.critical_ms = world.critical_ms != 0 ? world.critical_ms : world.now_ms;
        return;
    }
    REQUIRE(process->is_running && !process->is_stopping && process->is_passing);
    REQUIRE(world.reported == process->version);
    REQUIRE(world.exits_min < 2 || world.now_ms >= process->started_ms + MIN_UPTIME_MS);
    world.critical_ms = 0;
}

FAKE(ttl_update_send);
bool fake_ttl_update_send(struct heartbeat *heartbeat)
{
    update_attempt();
    heartbeat->due_ms = world.now_ms + BEAT_MS;
    if (!request_answer(&heartbeat->instance)) {
        return false;
    }
    world.is_deregistered = false;
    status_store(heartbeat->instance.failure == NULL);
    return true;
}

static uint32_t version_of(const json_t *body, const char *name)
{
    return (uint32_t)strtoul(json_string_value(json_object_get(body, name)), NULL, 10);
}

FAKE(instance_send_in_order);
bool fake_instance_send_in_order(struct instance *instance)
{
    const struct rk_bytes body = instance->call.request.body;
    json_t *report = json_loadb((const char *)body.data, body.size, 0, NULL);

    if (!world.is_cut_off) {
        world.reported = version_of(report, "Applied");
    }
    json_decref(report);
    return request_answer(instance);
}

FAKE(instance_deregister);
bool fake_instance_deregister(struct instance *instance)
{
    world.critical_ms = world.now_ms;
    return request_answer(instance);
}

static void offer_deliver(struct feed *feed)
{
    struct version *version = &feed->offered;

    version_clear(version);
    *version = (struct version){.service = "shop",
                                .is_candidate = world.offered != world.stable,
                                .document = json_sprintf("{\"v\":%u}", world.offered)};
    (void)snprintf(version->id, sizeof(version->id), "%u", world.offered);
    feed->turn = version->is_candidate ? FEED_CANDIDATE : FEED_UNPACED;
    world.delivered_ms = world.now_ms;
    world.delivered = world.offered;
    world.is_candidate_delivered = version->is_candidate;
    if (world.crashed_candidate == world.stable) {
        world.crashed_candidate = 0;
    }
}

FAKE(feed_begin);
int fake_feed_begin(struct feed *feed)
{
    offer_deliver(feed);
    return CLI_DONE;
}

/* -- events -- */

static void event_draw(void)
{
    switch (below(10)) {
    case 0:
        world.stable = world.offered = ++world.newest;
        break;
    case 1: /* a rollout begins or is aborted */
        world.offered = world.offered == world.stable ? ++world.newest : world.stable;
        break;
    case 2:
        world.stable = world.offered;
        break;
    case 3:
        world.is_cut_off = below(3) == 0;
        break;
    case 4:
        world.is_sick = below(3) == 0;
        break;
    case 5:
    case 6:
        world.is_crashing = below(3) == 0;
        break;
    case 7:
        world.is_deregistered = true;
        break;
    default:
        world.process.exit_ms = rk_min_u64(world.process.exit_ms, world.now_ms);
    }
    world.event_ms = world.now_ms + below(below(2) == 0 ? 1500 : 30000);
}

static void idle_requests_verify(void)
{
    if (world.events < world.repair_event) {
        REQUIRE(world.beats <= 3);
        return;
    }
    REQUIRE(world.other_requests == 0);
    REQUIRE(world.beats <= (IDLE_MS / BEAT_MS) + (IDLE_MS / CHECK_INTERVAL_MS) + world.polls);
}

/* After the random events, the faults end, and a last version must reach the program. Then the instance idles. */
static void event_run(void)
{
    if (++world.events < EVENTS) {
        world.event_next();
    } else if (world.events == EVENTS) {
        world.is_crashing = world.is_sick = world.is_cut_off = false;
        world.stable = world.offered = ++world.newest;
        world.event_ms = world.now_ms + SETTLE_MS;
    } else if (world.events <= EVENTS + 2) {
        REQUIRE(world.process.version == world.stable && !world.is_deregistered);
        REQUIRE(world.critical_ms == 0 && world.now_ms >= world.ready_ms);
        world.beats = world.other_requests = world.polls = 0;
        world.event_ms = world.now_ms + IDLE_MS;
    } else {
        idle_requests_verify();
        world.is_ending = true;
        world.child->signal = world.child->stop_signal = SIGTERM;
    }
}

/* -- requests that wait -- */

static bool has_news(void)
{
    return !world.is_cut_off && (world.delivered != world.offered ||
                                 world.is_candidate_delivered != (world.offered != world.stable));
}

static void event_wait(uint64_t until_ms)
{
    REQUIRE(!has_news());
    clock_advance(rk_min_u64(until_ms, world.event_ms));
    if (world.now_ms >= world.event_ms) {
        event_run();
    }
}

FAKE(feed_wait);
void fake_feed_wait(struct feed *feed, const struct instance *instance, uint64_t until_ms)
{
    (void)instance;
    world.other_requests++;
    const bool is_promoted =
        !world.is_cut_off && feed->turn == FEED_CANDIDATE && !world.is_candidate_delivered;
    if (!has_news() && !is_promoted) {
        event_wait(until_ms);
    }
    if (has_news() || is_promoted) {
        offer_deliver(feed);
    }
    feed->index = world.is_cut_off ? 0 : 1;
}

/* Returns the HTTP status. */
static uint32_t beat_answer(const json_t *body, uint64_t wait_ms, struct rk_buf *response)
{
    const uint64_t sequence = (uint64_t)json_integer_value(json_object_get(body, "Sequence"));
    const uint32_t received = version_of(body, "Received");

    REQUIRE(sequence > world.sequence && received == world.delivered);
    world.sequence = sequence;
    world.beats++;
    if (world.child == NULL) { /* not registered yet */
        return 409;
    }
    if (!world.is_cut_off && (world.events < world.repair_event || world.is_deregistered)) {
        return world.events < world.repair_event ? 501 : 409;
    }
    update_attempt();
    if (world.is_cut_off) {
        return 503;
    }
    world.reported = version_of(body, "Applied");
    status_store(strcmp(json_string_value(json_object_get(body, "Status")), "passing") == 0);
    if (wait_ms > 0 && received == world.offered) {
        event_wait(world.now_ms + wait_ms);
    }
    if (!world.is_cut_off && received == world.stable) {
        world.is_candidate_delivered = false;
        world.crashed_candidate = world.crashed_candidate == received ? 0 : world.crashed_candidate;
    }
    rk_buf_append_text(response, "{\"Stable\":\"");
    rk_buf_append_u64(response, world.stable);
    rk_buf_append_text(response, received == world.offered ? "\"}" : "\",\"Version\":{}}");
    return world.is_cut_off ? 503 : 200;
}

FAKE(call_send);
bool fake_call_send(struct call *call)
{
    static const char path[] = "/v1/apps/heartbeat/shop?wait=";
    const char *url = url_text(&call->url);
    json_t *body =
        json_loadb((const char *)call->request.body.data, call->request.body.size, 0, NULL);
    int64_t wait_ns = 0;

    REQUIRE(strncmp(url, path, strlen(path)) == 0);
    REQUIRE(rk_parse_duration(url + strlen(path), &wait_ns) == RK_OK);
    const uint64_t wait_ms = (uint64_t)wait_ns / 1000000;
    REQUIRE(call->request.timeout_ms > wait_ms);
    json_decref(call->json);
    call->json = NULL;
    client_response_reset(&call->response);
    call->response.node = "node";
    call->response.status = beat_answer(body, wait_ms, &call->response.body);
    json_decref(body);
    return call->response.status == 200;
}

static void world_run(int seed, void (*event_next)(void))
{
    const char *words[] = {"raftkv",    "app",        "run",        "shop",
                           "--port=80", "--pristine", "--drain=2s", "--check=cmd:check",
                           "--",        "program",    NULL};
    const uint32_t repair_events[] = {0, EVENTS / 2, UINT32_MAX};
    FILE *null = fopen("/dev/null", "r+e");
    struct cli cli = {.in = null, .out = null, .err = null};

    ck_assert_ptr_nonnull(null);
    world = (struct world){.now_ms = 1000,
                           .event_ms = 2000,
                           .event_next = event_next,
                           .newest = 1,
                           .stable = 1,
                           .offered = 1,
                           .critical_ms = 1,
                           .updated_ms = 1000,
                           .repair_event = repair_events[seed % 3],
                           .ready_ms = UINT64_MAX};
    rk_prng_seed(&world.prng, (uint64_t)seed);
    const int count = (int)(sizeof(words) / sizeof(words[0])) - 1;
    ck_assert_int_eq(cli_run(&cli, NULL, count, (char **)(uintptr_t)words), CLI_DONE);
    ck_assert(world.is_ending && world.process.is_stopping);
    (void)fclose(null);
}

START_TEST(wrapper_keeps_its_rules_through_random_events)
{
    world_run(_i, event_draw);
}
END_TEST

/* Version 1 works. Versions 2 and 3 run but fail their check, and version 3 then exits. */
static void fallback_event_next(void)
{
    world.event_ms = world.now_ms + SETTLE_MS;
    if (world.events == 2) {
        world.stable = world.offered = ++world.newest;
        world.is_sick = true;
    } else if (world.events == 3) {
        REQUIRE(world.process.version == 2);
        world.stable = world.offered = ++world.newest;
    } else if (world.events == 4) {
        REQUIRE(world.process.version == 3);
        world.process.exit_ms = world.now_ms;
        world.event_ms = world.now_ms + RETRY_MIN_MS / 2;
    } else if (world.events == 5) {
        REQUIRE(world.process.version == 1);
        world.events = EVENTS - 1;
    }
}

START_TEST(version_that_never_passed_its_check_is_no_fallback)
{
    world_run(0, fallback_event_next);
}
END_TEST

TEST_SUITE(wrapper_model)
{
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, wrapper_keeps_its_rules_through_random_events, 0, SEEDS);
    tcase_add_test(tcase, version_that_never_passed_its_check_is_no_fallback);
}
