/* hardware.h -- slow disks, long round trips and thin links. Unlike faults, they last for the whole run.
 *
 * Their random choices come from a separate generator, so a run on fast hardware does not depend on them. */
#ifndef RK_TESTS_SIM_NODE_HARDWARE_H
#define RK_TESTS_SIM_NODE_HARDWARE_H

#include "base/prng.h"
#include "sim/node/nodesim.h"

struct host;
struct world;

/* Zeroed: fast. */
struct host_hardware {
    uint32_t sync_us;     /* the longest duration of a sync */
    uint32_t distance_us; /* added to each message between this host and another */
    uint32_t byte_us;     /* the time that a byte of a bulk request takes on its links */
};

struct hardware {
    bool is_slow;
    struct rk_prng prng;
    struct host_hardware worst; /* the maximum of each field over all hosts */

    /* Between hardware_begin_work() and hardware_end_work(). */
    struct host *worker;
    uint64_t began_us;
    uint64_t sync_us;
    bool is_flushing; /* set by the caller: the high-water mark is synced in the background */
    uint32_t syncs_count;
    uint32_t sqlite_syncs_before;
};

/* Call it after all knobs are drawn, and before a host starts. */
void hardware_draw(struct world *world, enum nodesim_hardware wanted);

/* The longest time for one sync and one round trip. It is 0 on fast hardware. */
uint64_t hardware_step_us(const struct world *world);

/* The slower of two hosts determines the link between them. */
uint32_t hardware_distance_us(const struct host *from, const struct host *to);
uint32_t hardware_byte_us(const struct host *from, const struct host *to);

uint64_t hardware_draw_sync_us(struct host *host);

/* A worker thread's code runs within one event, but has its own clock, which starts at `began_us` and advances by
 * `sync_us` with each sync. hardware_end_work() returns the final time, before which the results must be withheld. */
void hardware_begin_work(struct host *host, uint64_t began_us, uint64_t sync_us);
void hardware_sync(struct world *world);
uint64_t hardware_end_work(struct host *host);

/* The virtual time as the running code sees it. */
uint64_t hardware_now_us(const struct world *world);

#endif
