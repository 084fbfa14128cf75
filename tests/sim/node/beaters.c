/* beaters.c -- see beaters.h. */
#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "registry/report.h"
#include "sim/node/oracles.h"

enum { PATIENCE_US = 2000 * MS, TTL_MS_MIN = 100, TTL_MS_MAX = 2500, FASTEST_CLOCK_PERMILLE = 3 };

static void fill(struct op *op)
{
    const struct beater *beater = op->beater;

    (void)snprintf(op->target, sizeof(op->target), "/v1/agent/%s?node=b%u",
                   op->kind == OP_HEARTBEAT ? "check/pass/service:t" : "service/register",
                   beater->number);
    if (op->kind == OP_REGISTER) {
        (void)snprintf(op->body, sizeof(op->body),
                       "{\"Name\":\"t\",\"Check\":{\"TTL\":\"%ums\",\"Status\":\"passing\"}}",
                       beater->ttl_ms);
    }
    op->request = (struct http_request){
        .method = HTTP_PUT,
        .method_name = "PUT",
        .target = op->target,
        .body = {.data = (const uint8_t *)op->body, .size = (uint32_t)strlen(op->body)},
    };
}

static void on_step(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct beater *beater = context;
    struct op *op =
        world->is_quiet ? NULL : op_new(world, beater->is_registered ? OP_HEARTBEAT : OP_REGISTER);

    (void)host;
    (void)number;
    if (op != NULL) {
        op->beater = beater;
        fill(op);
        op_send_anywhere(world, op, PATIENCE_US);
    }
}

/* Schedules the next update: usually in time, otherwise right at the expiry or long after it. */
static void step_later(struct world *world, struct beater *beater)
{
    const uint32_t ttl_us = beater->ttl_ms * MS;
    const uint32_t dice = tape_draw(&world->tape, TAPE_CLIENT, 8);
    const uint32_t pause_us =
        dice < 5   ? tape_draw(&world->tape, TAPE_CLIENT, ttl_us)
        : dice < 7 ? ttl_us - 5 * MS + tape_draw(&world->tape, TAPE_CLIENT, 10 * MS)
                   : ttl_us + tape_draw(&world->tape, TAPE_CLIENT, 2 * BEATER_REAP_MS * MS);

    world_at(world, world->now_us + 1 + pause_us, on_step, NULL, beater, 0);
}

void beater_returned(struct world *world, const struct op *op)
{
    if (op->state == OP_DONE || op->http_status == 404) {
        op->beater->is_registered = op->http_status == 200;
    }
    step_later(world, op->beater);
}

void beaters_open(struct world *world)
{
    for (uint32_t i = 0; i < BEATERS_MAX && world->knobs.announcers > 0; i++) {
        world->beaters[i].number = i;
        world->beaters[i].ttl_ms =
            tape_log_between(&world->tape, TAPE_KNOB, TTL_MS_MIN, TTL_MS_MAX);
        step_later(world, &world->beaters[i]);
    }
}

/* -- model of the committed log -- */

static enum beater_state state_of(const struct beater *beater)
{
    return beater->changes[beater->last].state;
}

bool beaters_are_gone(const struct world *world)
{
    return state_of(&world->beaters[0]) == BEATER_GONE &&
           state_of(&world->beaters[1]) == BEATER_GONE;
}

/* Fails if state `at` ended within one TTL of an update that was acknowledged in that state. */
static void judge(const struct beater *beater, uint32_t at)
{
    const uint64_t asked_us = beater->changes[at].asked_us;
    const uint64_t ttl_us = (uint64_t)beater->ttl_ms * (MS - FASTEST_CLOCK_PERMILLE);

    if (at < beater->last && asked_us > 0 &&
        beater->changes[at + 1].committed_us < asked_us + ttl_us) {
        world_fail("O19", "b%u expired at %" PRIu64 ", within %u ms of an acknowledged heartbeat",
                   beater->number, beater->changes[at + 1].index, beater->ttl_ms);
    }
}

static void change(const struct world *world, struct beater *beater, raft_index index,
                   enum beater_state state)
{
    beater->last++;
    RK_ASSERT(beater->last < BEATER_CHANGES_MAX);
    beater->changes[beater->last] =
        (struct beater_change){.index = index, .state = state, .committed_us = world->now_us};
    judge(beater, beater->last - 1);
}

static void revive(struct world *world, struct rk_bytes node, raft_index index,
                   enum beater_state from)
{
    if (*node.data != 'b') {
        return;
    }
    struct beater *beater = &world->beaters[node.data[1] - '0'];
    RK_ASSERT(beater->entries_count < BEATER_ENTRIES_MAX);
    beater->entries[beater->entries_count++] = index;
    if (state_of(beater) == from) {
        change(world, beater, index, BEATER_PASSING);
    }
}

static void reported(struct world *world, raft_index index, const struct registry_report *report)
{
    if (report->verb == REGISTRY_REPORT_DOUBT || report->verb == REGISTRY_REPORT_TRUST) {
        return; /* about a member whose checks are handed over */
    }
    struct beater *beater = &world->beaters[report->node.data[1] - '0'];
    const bool is_removal = report->verb == REGISTRY_REPORT_REAP;

    if (report->modify_index != beater->changes[beater->last].index) {
        return;
    }
    if (state_of(beater) != (is_removal ? BEATER_EXPIRED : BEATER_PASSING)) {
        world_fail("O19", "b%u is reported out of turn at %" PRIu64, beater->number, index);
    }
    world->counts->checks_expired += !is_removal;
    change(world, beater, index, is_removal ? BEATER_GONE : BEATER_EXPIRED);
}

void oracle_beater_committed(struct world *world, raft_index index,
                             const struct sm_command *command)
{
    struct registry_report report;

    if (command->type == SM_COMMAND_REGISTER || command->type == SM_COMMAND_REGISTER_DISPLACING) {
        revive(world, command->registration.node, index, BEATER_GONE);
    } else if (command->type == SM_COMMAND_CHECK_SET) {
        revive(world, command->check.node, index, BEATER_EXPIRED);
    } else if (command->type == SM_COMMAND_CHECK_REPORT) {
        for (struct rk_bytes rest = command->reports; registry_report_next(&rest, &report);) {
            reported(world, index, &report);
        }
    }
}

static bool has_entry_in_term_of(const struct beater *beater, raft_index index)
{
    uint32_t count = beater->entries_count;

    while (count > 0 && beater->entries[count - 1] > index) {
        count--;
    }
    return count > 0 && sim_world->committed[beater->entries[count - 1]].term ==
                            sim_world->committed[index].term;
}

void oracle_beater_answered(struct op *op, const struct http_response *response)
{
    struct beater *beater = op->beater;
    uint32_t at = beater->last;

    op->witness = header_number(response, "X-Consul-Index");
    if (op->kind != OP_HEARTBEAT || response->status != 200) {
        return;
    }
    while (beater->changes[at].index > op->witness) {
        at--;
    }
    if (beater->changes[at].state != BEATER_PASSING || op->witness < op->floor) {
        world_fail("O19",
                   "heartbeat %u is acknowledged at %" PRIu64 ": not passing there, or stale",
                   op->number, op->witness);
    }
    if (!has_entry_in_term_of(beater, op->witness)) {
        world_fail("O19",
                   "heartbeat %u is acknowledged at %" PRIu64 " without an entry in that term",
                   op->number, op->witness);
    }
    if (op->since_us > beater->changes[at].asked_us) {
        beater->changes[at].asked_us = op->since_us;
    }
    sim_world->counts->heartbeats_without_entry += beater->changes[at].index < op->witness;
    judge(beater, at);
}
