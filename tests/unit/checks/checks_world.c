/* checks_world.c -- see checks_world.h: time, probes and reports. */
#include "unit/checks/checks_world.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "registry/report.h"

enum { STEP_MS = 5, TURNS_STEP_MAX = 1000 };

struct world world;

static struct world_target *target_note(const struct probe_request *request)
{
    const struct rk_bytes tcp = registry_text(request->check, REGISTRY_CHECK_TCP);
    char text[64] = "";

    quick_assert(tcp.size > 0 && tcp.size < sizeof(text));
    rk_bytes_copy(text, tcp);
    struct world_target *target = &world.targets[strtoul(strrchr(text, ':') + 1, NULL, 10)];
    target->runs++;
    target->probed_ms = world.now_ms;
    target->timeout_ms = registry_number(request->check, REGISTRY_CHECK_TIMEOUT) / 1000000;
    (void)snprintf(target->request, sizeof(target->request), "%s from %.*s on %.*s", text,
                   (int)request->origin.size, request->origin.data, (int)request->host.size,
                   request->host.data);
    return target;
}

static struct probe_result result_of(const struct world_target *target,
                                     enum probe_connection connection)
{
    if (connection != PROBE_ANSWERED) {
        return (struct probe_result){.status = REGISTRY_CRITICAL,
                                     .connection = connection,
                                     .output = REGISTRY_BYTES("no connection")};
    }
    if (target->delay_ms > target->timeout_ms) {
        return (struct probe_result){.status = REGISTRY_CRITICAL,
                                     .connection = connection,
                                     .output = REGISTRY_BYTES("timeout")};
    }
    return (struct probe_result){.status = target->status != 0 ? target->status : REGISTRY_PASSING,
                                 .connection = connection,
                                 .output =
                                     bytes_of(target->output != NULL ? target->output : "answer")};
}

static enum rk_status probe(void *context, const struct probe_request *request)
{
    struct world_member *member = context;
    struct world_target *target = target_note(request);
    const enum probe_connection connection = member->is_cut_off ? PROBE_SILENT : target->connection;
    const bool times_out = connection == PROBE_SILENT || target->delay_ms > target->timeout_ms;

    quick_assert(member->probes_count < PROBES_MAX);
    target->runners |= 1U << (member - world.members);
    member->probes[member->probes_count++] = (struct world_probe){
        .cookie = request->cookie,
        .ends_ms = world.now_ms + (times_out ? target->timeout_ms : target->delay_ms + STEP_MS),
        .result = result_of(target, connection),
    };
    return RK_OK;
}

static enum rk_status report(void *context, struct rk_bytes items)
{
    struct world_member *member = context;

    quick_assert(member->report.size == 0 && !member->is_unready);
    rk_buf_append(&member->report, items.data, items.size);
    return RK_OK;
}

static void commit(struct rk_bytes items)
{
    struct registry_report item;

    world.index++;
    world.entries++;
    for (uint32_t count = 0; items.size > 0; count++) {
        quick_assert(count < REGISTRY_REPORT_ITEMS_MAX && registry_report_next(&items, &item));
        world.criticals += item.status == REGISTRY_CRITICAL;
        registry_report_apply(&world.registry, world.index, &item);
    }
}

/* --- event loop --- */

static void probes_end(struct world_member *member)
{
    for (uint32_t i = member->probes_count; i-- > 0;) {
        const struct world_probe ended = member->probes[i];
        if (ended.ends_ms <= world.now_ms) {
            member->probes[i] = member->probes[--member->probes_count];
            runner_probed(member->runner, ended.cookie, &ended.result);
        }
    }
}

static void turn(struct world_member *member, bool is_reported)
{
    const struct sm_root root = {.catalog = world.catalog.root,
                                 .apps = world.apps,
                                 .registry = registry_view(&world.registry),
                                 .last_applied = world.index,
                                 .tombstone_floor = world.restored_index};

    member->turns++;
    runner_turn_begin(member->runner, &root, !member->is_unready, world.now_ms);
    if (is_reported) {
        runner_reported(member->runner, !world.loses_reports);
    }
    probes_end(member);
    member->due_ms = runner_turn_end(member->runner);
    for (uint32_t i = 0; i < member->probes_count; i++) {
        member->due_ms =
            member->probes[i].ends_ms < member->due_ms ? member->probes[i].ends_ms : member->due_ms;
    }
}

static void step(struct world_member *member)
{
    if (member->report.size > 0) {
        if (!world.loses_reports) {
            commit(rk_buf_bytes(&member->report));
        }
        rk_buf_reset(&member->report);
        turn(member, true);
    }
    for (uint32_t turns = 0; member->due_ms <= world.now_ms; turns++) {
        quick_assert(turns < TURNS_STEP_MAX);
        turn(member, false);
    }
}

void world_run(uint64_t ms)
{
    for (const uint64_t until_ms = world.now_ms + ms; world.now_ms < until_ms;
         world.now_ms += STEP_MS) {
        for (uint32_t i = 0; i < world.members_count; i++) {
            if (!world.members[i].is_paused) {
                step(&world.members[i]);
            }
        }
    }
}

void world_run_probes(uint32_t number, uint32_t count)
{
    const uint64_t until_ms = world.now_ms + MINUTE;

    for (const uint32_t runs = world.targets[number].runs + count;
         world.targets[number].runs < runs;) {
        quick_assert(world.now_ms < until_ms);
        world_run(STEP_MS);
    }
    world_run(100);
}

/* --- start and end --- */

void member_restart(uint32_t number)
{
    struct world_member *member = &world.members[number];
    const struct runner_options options = {.member = member->name,
                                           .probes_max = PROBES_MAX,
                                           .confirm_wait_ms = CONFIRM_WAIT_MS,
                                           .seed = number,
                                           .context = member,
                                           .probe = probe,
                                           .report = report};

    runner_free(member->runner);
    member->runner = runner_new(&options);
    member->probes_count = 0;
    rk_buf_reset(&member->report);
}

void world_start(uint32_t members_count)
{
    world = (struct world){.now_ms = HOUR, .members_count = members_count, .address = "192.0.2.1"};
    rk_log_set_level(RK_LOG_ERROR);
    omap_heap_init(&world.heap, 1);
    omap_init(&world.catalog, &world.heap);
    omap_init(&world.registry.rows, &world.heap);
    omap_init(&world.registry.orders, &world.heap);
    for (uint32_t i = 0; i < members_count; i++) {
        (void)snprintf(world.members[i].name, sizeof(world.members[i].name), "n%c",
                       (char)('0' + i));
        rk_buf_init(&world.members[i].report, REGISTRY_REPORT_SIZE_MAX);
        member_restart(i);
        member_set_alive(i, true);
    }
    world_run(STEP_MS);
}

static void world_end(void)
{
    for (uint32_t i = 0; i < world.members_count; i++) {
        runner_free(world.members[i].runner);
        rk_buf_done(&world.members[i].report);
    }
    omap_clear(&world.catalog);
    omap_clear(&world.registry.rows);
    omap_clear(&world.registry.orders);
    omap_heap_done(&world.heap);
    memset(&world, 0, sizeof(world)); /* so that leftover jobs are reported as leaks */
}

void world_fixture_add(TCase *tcase)
{
    tcase_add_checked_fixture(tcase, NULL, world_end);
}
