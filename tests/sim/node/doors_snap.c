/* doors_snap.c -- the snapshot worker of a host: jobs take their time, one after the other, and a
 * snapshot is taken in slices between them, as by snapshots/thread.c. A crash comes between any two
 * operations on a file. What is done is production code (snapshots/work.c, storage/snap_store_file.c)
 * over the modelled directory of simfs.h. */
#include <errno.h>

#include "base/assert.h"
#include "base/heap.h"
#include "sim/node/simfs.h"
#include "sim/node/world.h"

enum { OPERATIONS_MAX = 12 }; /* on files, that a job comes to, but for large ones */

struct snap_thread {
    struct snap_work work;
    struct host *host;
    struct rk_queue *jobs;
    struct rk_queue *results;
    bool is_working;
    bool is_syncing;
    struct snap_job *finished; /* withheld until its syncs end */
    struct rk_buf records;     /* of a backup: read, and not handed over yet */
    uint64_t slow_us;          /* so much longer the next job takes */
};

struct snap_thread *snap_thread_start(struct snap_store *store)
{
    struct snap_thread *snaps = rk_heap_zalloc(1, sizeof(*snaps));

    snaps->work.store = store;
    snaps->host = sim_world->current;
    snaps->host->snaps = snaps;
    snaps->jobs = rk_queue_new(SNAP_JOBS_MAX, sizeof(struct snap_job *));
    snaps->results = rk_queue_new(SNAP_JOBS_MAX, sizeof(struct snap_job *));
    rk_buf_init(&snaps->records, RESTORE_PIECE_SIZE_MAX);
    return snaps;
}

struct rk_queue *snap_results(struct snap_thread *snaps)
{
    return snaps->results;
}

/* A piece is as short as it likes to be: a snapshot here is small, and shall need several. */
static void cut_piece(struct world *world, struct snap_job *job)
{
    const uint32_t most = world->knobs.piece_size;

    if (job->type == SNAP_PIECE && job->status == RK_OK && job->bytes.size > most) {
        job->bytes.size = most;
    }
}

/* A backup here is small, and shall need several pieces, too: a record makes one. */
static void hand_over_record(struct snap_thread *snaps, struct snap_job *job)
{
    struct rk_bytes rest = rk_buf_bytes(&snaps->records);
    struct rk_bytes body;
    struct rk_buf left;
    uint8_t type = 0;

    rk_buf_reset(&job->bytes);
    if (restore_record_next(&rest, &type, &body)) {
        rk_buf_append(&job->bytes, snaps->records.data, snaps->records.size - rest.size);
        rk_buf_init(&left, RESTORE_PIECE_SIZE_MAX);
        rk_buf_append(&left, rest.data, rest.size);
        rk_buf_done(&snaps->records);
        snaps->records = left;
    }
}

static bool run_job(struct snap_thread *snaps, struct snap_job *job)
{
    if (job->type == SNAP_CHECK) {
        rk_buf_reset(&snaps->records); /* of one that was given up */
    }
    if (job->type == SNAP_RECORDS && snaps->records.size > 0) {
        hand_over_record(snaps, job);
        return true;
    }
    const bool is_over = snap_work_run(&snaps->work, job);
    if (job->type == SNAP_RECORDS && job->status == RK_OK) {
        rk_buf_append(&snaps->records, job->bytes.data, job->bytes.size);
        hand_over_record(snaps, job);
    }
    return is_over;
}

/* One job, or one slice; NULL: it is not over. */
static struct snap_job *work(struct snap_thread *snaps)
{
    struct snap_job *job = NULL;

    if (rk_queue_pop(snaps->jobs, &job, 1) == 1) {
        return run_job(snaps, job) ? job : NULL;
    }
    return snaps->work.taking != NULL ? snap_work_slice(&snaps->work) : NULL;
}

static void count(struct world *world, const struct snap_job *job)
{
    struct nodesim_counts *counts = world->counts;

    counts->snapshots_taken += job->type == SNAP_TAKE && job->status == RK_OK;
    counts->snapshots_refused += job->type == SNAP_TAKE && job->status == RK_FULL;
    counts->snapshot_pieces += job->type == SNAP_RECEIVE && job->status == RK_OK;
    counts->snapshots_received += job->type == SNAP_BUILD && job->status == RK_OK;
}

static void begin(struct snap_thread *snaps);

static void on_synced(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct snap_thread *snaps = context;
    struct snap_job *job = snaps->finished;
    const struct place before = host_enter(host);

    (void)number;
    snaps->is_working = false;
    snaps->is_syncing = false;
    snaps->finished = NULL;
    if (job != NULL) {
        cut_piece(world, job);
        count(world, job);
        const enum rk_status status = rk_queue_push(snaps->results, &job, 1);
        RK_ASSERT(status == RK_OK);
        host_wake(host, 0);
    }
    if (rk_queue_count(snaps->jobs) > 0 || snaps->work.taking != NULL) {
        begin(snaps);
    }
    host_leave(before);
}

static void on_done(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct snap_thread *snaps = context;

    if (!world->is_healing && tape_chance(&world->tape, TAPE_DISK, world->knobs.snap_crash)) {
        host_crash(host, "in a job on a snapshot");
        fault_start_later(host, 800);
        return;
    }
    const struct place before = host_enter(host);
    hardware_begin_work(host, world->now_us, hardware_draw_sync_us(host));
    snaps->finished = work(snaps);
    const uint64_t end_us = hardware_end_work(host);
    host_leave(before);
    snaps->is_syncing = end_us > world->now_us;
    if (snaps->is_syncing) {
        world_at(world, end_us, on_synced, host, snaps, number);
    } else {
        on_synced(world, host, snaps, number);
    }
}

static void begin(struct snap_thread *snaps)
{
    struct world *world = sim_world;

    snaps->is_working = true;
    const uint64_t us = tape_around(&world->tape, TAPE_DISK, 4 * world->knobs.disk_us) + 20;
    world_at(world, world->now_us + us + snaps->slow_us, on_done, snaps->host, snaps, 0);
    snaps->slow_us = 0;
}

/* In the end a restore lasts longer than any one of its records is waited for. */
static uint64_t record_us(struct world *world)
{
    return MS * (uint64_t)(world->is_quiet ? RECORD_MS_MAX
                                           : tape_log_between(&world->tape, TAPE_DISK, 1,
                                                              world->knobs.record_ms));
}

void snap_submit(struct snap_thread *snaps, struct snap_job *job)
{
    const enum rk_status status = rk_queue_push(snaps->jobs, &job, 1);

    RK_ASSERT(status == RK_OK);
    if (job->type == SNAP_RECORDS) {
        snaps->slow_us = record_us(sim_world);
    }
    if (!snaps->is_working) {
        begin(snaps);
    }
}

/* The machine goes down in the middle of what is under way. */
void sim_snap_crash(struct snap_thread *snaps)
{
    struct host *host = snaps->host;

    if (snaps->is_working && !snaps->is_syncing) {
        const uint32_t at = 1 + tape_draw(&host->world->tape, TAPE_DISK, OPERATIONS_MAX);
        simfs_arm(host->files, at, EIO, true);
        (void)work(snaps);
        host->world->counts->torn_snapshots += simfs_has_failed(host->files);
    }
    host->snaps = NULL;
}

void snap_thread_stop(struct snap_thread *snaps)
{
    struct snap_job *job = NULL;

    if (snaps == NULL) {
        return;
    }
    if (snaps->finished != NULL) {
        snap_job_free(snaps->finished);
    }
    while (rk_queue_count(snaps->jobs) > 0) {
        job = work(snaps);
        if (job != NULL) {
            snap_job_free(job);
        }
    }
    while (rk_queue_pop(snaps->results, &job, 1) == 1) {
        snap_job_free(job);
    }
    job = snap_work_stop(&snaps->work);
    if (job != NULL) {
        snap_job_free(job);
    }
    snap_store_close(snaps->work.store);
    snaps->host->snaps = NULL;
    rk_buf_done(&snaps->records);
    rk_queue_free(snaps->jobs);
    rk_queue_free(snaps->results);
    rk_heap_free(snaps);
}
