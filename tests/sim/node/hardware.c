#include "sim/node/hardware.h"

#include <unistd.h>

#include "base/assert.h"
#include "base/min.h"
#include "sim/node/world.h"
#include "unit/storage/storage_vfs.h"

enum {
    SLOW_ONE_IN = 4,
    FAULT_STEPS = 40,          /* the faults last this much longer */
    SYNC_PER_MILLE_MAX = 1250, /* of the election timeout */
    SYNC_PER_MILLE_MIN = 10,
    SYNC_PER_MILLE_MODERATE = 100,
    DISTANCE_PER_MILLE_MIN = 25,
    DISTANCE_PER_MILLE_MAX = 200,
    BYTE_US_MIN = 2,  /* 4 Mbit/s */
    BYTE_US_MAX = 16, /* 500 kbit/s */
};

static uint32_t between(struct world *world, uint32_t min, uint32_t max)
{
    return min + (uint32_t)rk_prng_below(&world->hardware.prng, max - min + 1);
}

/* Returns a bit for each host: all of them, or a random subset. */
static uint32_t draw_hosts(struct world *world)
{
    const uint32_t all = (1U << world->hosts_count) - 1;

    return between(world, 0, 1) == 0 ? all : between(world, 1, all);
}

static struct host_hardware draw_worst(struct world *world)
{
    const uint32_t timeout_ms = world->knobs.election_ms;
    struct host_hardware worst = {0};

    if (between(world, 0, 2) == 0) {
        worst.distance_us =
            timeout_ms * between(world, DISTANCE_PER_MILLE_MIN, DISTANCE_PER_MILLE_MAX);
    }
    if (between(world, 0, 2) == 0) {
        worst.byte_us = between(world, BYTE_US_MIN, BYTE_US_MAX);
    }
    if (worst.distance_us + worst.byte_us == 0 || between(world, 0, 1) == 0) {
        const uint32_t max =
            between(world, 0, 3) == 0 ? SYNC_PER_MILLE_MODERATE : SYNC_PER_MILLE_MAX;
        worst.sync_us = timeout_ms * between(world, SYNC_PER_MILLE_MIN, max);
    }
    return worst;
}

void hardware_draw(struct world *world, enum nodesim_hardware wanted)
{
    struct hardware *hardware = &world->hardware;

    rk_prng_seed(&hardware->prng, ~world->seed);
    const bool is_drawn = between(world, 1, SLOW_ONE_IN) == 1;
    hardware->is_slow = wanted == NODESIM_ANY ? is_drawn : wanted == NODESIM_SLOW;
    if (!hardware->is_slow) {
        return;
    }
    const struct host_hardware worst = draw_worst(world);
    const uint32_t slow = draw_hosts(world);
    const uint32_t distant = draw_hosts(world);
    const uint32_t thin = draw_hosts(world);

    hardware->worst = worst;
    world->knobs.has_water = true; /* its syncs are part of the cost of a vote */
    world->knobs.duration_ms += (uint32_t)(FAULT_STEPS * hardware_step_us(world) / MS);
    world->knobs.think_us += (uint32_t)(hardware_step_us(world) / 4);
    world->counts->slow_disk_runs += worst.sync_us > 0;
    world->counts->distant_runs += worst.distance_us > 0;
    world->counts->thin_link_runs += worst.byte_us > 0;
    for (uint32_t i = 0; i < world->hosts_count; i++) {
        struct host_hardware *own = &world->hosts[i].hardware;
        own->sync_us = (slow >> i & 1) * worst.sync_us;
        own->distance_us = (distant >> i & 1) * worst.distance_us;
        own->byte_us = (thin >> i & 1) * worst.byte_us;
        world_tell(world, &world->hosts[i],
                   "hardware: sync %u us, distance %u us, byte %u us, election timeout %u ms",
                   own->sync_us, own->distance_us, own->byte_us, world->knobs.election_ms);
    }
}

uint64_t hardware_step_us(const struct world *world)
{
    return world->hardware.worst.sync_us + (2 * (uint64_t)world->hardware.worst.distance_us);
}

uint32_t hardware_distance_us(const struct host *from, const struct host *to)
{
    return (uint32_t)rk_max_u64(from->hardware.distance_us, to->hardware.distance_us);
}

uint32_t hardware_byte_us(const struct host *from, const struct host *to)
{
    return (uint32_t)rk_max_u64(from->hardware.byte_us, to->hardware.byte_us);
}

/* -- syncs -- */

uint64_t hardware_draw_sync_us(struct host *host)
{
    const uint32_t max_us = host->hardware.sync_us;

    return between(host->world, max_us - (max_us / 8), max_us);
}

void hardware_begin_work(struct host *host, uint64_t began_us, uint64_t sync_us)
{
    struct hardware *hardware = &host->world->hardware;

    RK_ASSERT(hardware->worker == NULL);
    hardware->worker = host;
    hardware->began_us = began_us;
    hardware->sync_us = sync_us;
    hardware->syncs_count = 0;
    hardware->sqlite_syncs_before = test_vfs_syncs();
}

void hardware_sync(struct world *world)
{
    world->hardware.syncs_count++;
}

/* Replaces the C library's function for the high-water mark, which is a real file. Each sync of it waits for
 * the previous one. */
int fdatasync(int fildes)
{
    struct hardware *hardware = &sim_world->hardware;
    struct host *host = hardware->worker;

    (void)fildes;
    if (host == NULL) {
        return 0;
    }
    const uint64_t now_us = hardware_now_us(sim_world);
    const uint64_t start_us = rk_max_u64(now_us, host->mark_synced_us);

    hardware->began_us += start_us - now_us;
    if (hardware->is_flushing) {
        host->mark_synced_us = start_us + hardware->sync_us;
        host->synced_us = rk_max_u64(host->synced_us, host->mark_synced_us);
    } else {
        hardware_sync(sim_world);
    }
    return 0;
}

static uint32_t syncs_so_far(const struct hardware *hardware)
{
    return hardware->syncs_count + test_vfs_syncs() - hardware->sqlite_syncs_before;
}

uint64_t hardware_now_us(const struct world *world)
{
    const struct hardware *hardware = &world->hardware;

    if (hardware->worker == NULL) {
        return world->now_us;
    }
    return hardware->began_us + (syncs_so_far(hardware) * hardware->sync_us);
}

uint64_t hardware_end_work(struct host *host)
{
    struct hardware *hardware = &host->world->hardware;
    const uint64_t end_us = hardware_now_us(host->world);

    if (syncs_so_far(hardware) > 0) {
        host->synced_us = rk_max_u64(host->synced_us, end_us);
    }
    hardware->worker = NULL;
    return end_us;
}
