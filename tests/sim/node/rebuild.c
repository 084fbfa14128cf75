/* rebuild.c -- the last phase of some runs: a majority of the hosts lose their disks and restart with the original
 * initial-cluster, in any order. Or one of them restarts with settings that name no other member, while some of the others
 * run. O24 requires that they never found an empty cluster.
 *
 * The quorum is lost for good, so this phase follows all checks that need one. */
#include "sim/node/world.h"

enum {
    SLICE_US = 100 * MS,
    HEARING_US = 5000 * MS,
    FOUNDING_US = 2 * FORMING_GRACE_MS * MS,
    RESTARTS = 6,
};

static uint32_t draw(struct world *world, uint32_t count)
{
    return tape_draw(&world->tape, TAPE_FAULT, count);
}

static void run_checked(struct world *world, uint64_t duration_us)
{
    for (uint64_t passed_us = 0; passed_us < duration_us; passed_us += SLICE_US) {
        run_until(world, world->now_us + SLICE_US);
        for (uint32_t i = 0; i < world->hosts_count; i++) {
            const struct host *host = &world->hosts[i];
            if (host->is_running && host->is_wiped &&
                (host->node->context.standing == STANDING_FORMING ||
                 host->node->context.standing == STANDING_MEMBER)) {
                world_fail("O24", "n%u founds an empty cluster", i + 1);
            }
        }
    }
}

static void set_running(struct host *host, bool is_running)
{
    if (is_running && !host->is_running) {
        host_start(host);
    } else if (!is_running && host->is_running) {
        host_crash(host, "it is restarted");
    }
}

static void set_all_running(struct world *world, bool if_wiped, bool if_intact)
{
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        set_running(&world->hosts[i], world->hosts[i].is_wiped ? if_wiped : if_intact);
    }
}

static bool have_all_heard(const struct world *world)
{
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        const struct host *host = &world->hosts[i];
        if (host->is_wiped && host->node->context.standing != STANDING_REFUSED) {
            return false;
        }
    }
    return true;
}

static void make_contact(struct world *world)
{
    const uint64_t until_us = world->now_us + HEARING_US;

    set_all_running(world, true, true);
    while (!have_all_heard(world)) {
        if (world->now_us >= until_us) {
            world_fail("O24", "an empty node does not learn that its cluster exists");
        }
        run_checked(world, SLICE_US);
    }
}

/* A frozen host may never have joined, and after membership changes initial-cluster is outdated. */
static bool is_original_cluster(const struct world *world)
{
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        if (world->hosts[i].is_frozen) {
            return false;
        }
    }
    return !world->knobs.has_members;
}

/* The members that run may be too few for a leader. */
static void lone_node_play(struct world *world)
{
    const uint32_t count = world->hosts_count;
    struct host *lone = &world->hosts[draw(world, count)];
    struct host *witness = &world->hosts[(lone->number + 1 + draw(world, count - 1)) % count];
    const uint64_t timeout_us = (uint64_t)world->knobs.election_ms * MS;

    world->counts->lone_nodes_wiped++;
    world_tell(world, lone, "loses its disk, and knows no other member");
    host_wipe(lone);
    lone->is_wiped = true;
    lone->options.initial_cluster[0] = lone->options.initial_cluster[lone->number];
    lone->options.initial_cluster_count = 1;
    for (uint32_t i = 0; i < count; i++) {
        struct host *host = &world->hosts[i];
        set_running(host, host == witness || (host != lone && draw(world, 2) == 0));
    }
    run_until(world, world->now_us + timeout_us * draw(world, 200) / 10);
    host_start(lone);
    run_checked(world, 4 * timeout_us + FOUNDING_US);
    set_all_running(world, false, false);
    host_start(lone);
    run_checked(world, 4 * timeout_us + FOUNDING_US);
}

void rebuild_play(struct world *world)
{
    const uint32_t count = world->hosts_count;

    if (count < 2 || !is_original_cluster(world)) {
        return;
    }
    if (count < 3 || draw(world, 2) == 0) {
        lone_node_play(world);
        return;
    }
    const uint32_t first = draw(world, count);
    const uint32_t wiped = count / 2 + 1 + draw(world, (count - 1) / 2);
    const bool waits_for_all = draw(world, 3) == 2;

    world->counts->majorities_wiped++;
    world_tell(world, NULL, "-- %u hosts from n%u on lose their disks --", wiped, first + 1);
    for (uint32_t i = 0; i < wiped; i++) {
        struct host *host = &world->hosts[(first + i) % count];
        host_wipe(host);
        host->is_wiped = true;
        host->options.bootstrap_waits_for_all = waits_for_all;
    }
    if (!waits_for_all) {
        make_contact(world);
    }
    for (uint32_t i = 0; i < RESTARTS; i++) {
        struct host *host = &world->hosts[draw(world, count)];
        set_running(host, !host->is_running);
        run_checked(world, (uint64_t)tape_log_between(&world->tape, TAPE_FAULT, 1, 3000) * MS);
    }
    set_all_running(world, false, false);
    set_all_running(world, true, false);
    run_checked(world, FOUNDING_US);
    make_contact(world);
}
