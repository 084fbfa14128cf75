/* snapshot_support.h -- lets a test play the snapshot thread and the disk thread of the node fixture. */
#ifndef RK_TESTS_UNIT_NODE_SNAPSHOT_SNAPSHOT_SUPPORT_H
#define RK_TESTS_UNIT_NODE_SNAPSHOT_SNAPSHOT_SUPPORT_H

#include <string.h>

#include "node/snapshot/sending.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { BODY_MAX = 4 << 20, FILE_SIZE = 3000, FILE_DIGEST = 77 };

static struct node_snapshots *snaps;
static struct node_context *context;

static inline void open_node(void)
{
    fixture_open();
    snaps = &fixture.node->snaps;
    context = &fixture.node->context;
}

/* The node leads and has applied entry 1, so that a snapshot is due. */
static inline void open_leader(void)
{
    open_node();
    fixture_lead();
    ck_assert_uint_eq(context->last_applied, 1);
    fixture.options.snapshot_entries = 1;
    fixture.options.trailing_entries = 0;
}

static inline void turn(void)
{
    snapshots_turn(snaps);
    node_deliver_results(fixture.node);
}

/* -- the snapshot thread -- */

static inline uint32_t snap_jobs(enum snap_job_type type)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < fixture.snap_jobs_count; i++) {
        count += fixture.snap_jobs[i]->type == type;
    }
    return count;
}

/* The only job of that type. It stays submitted. */
static inline struct snap_job *snap_job(enum snap_job_type type)
{
    uint32_t i = 0;

    ck_assert_uint_eq(snap_jobs(type), 1);
    while (fixture.snap_jobs[i]->type != type) {
        i++;
    }
    return fixture.snap_jobs[i];
}

static inline void finish_snap_job(enum snap_job_type type, enum rk_status status)
{
    struct snap_job *job = snap_job(type);

    for (uint32_t i = 0; i < fixture.snap_jobs_count; i++) {
        if (fixture.snap_jobs[i] == job) {
            fixture.snap_jobs[i] = fixture.snap_jobs[--fixture.snap_jobs_count];
        }
    }
    job->status = status;
    ck_assert_int_eq(rk_queue_push(fixture.snap_results, &job, 1), RK_OK);
    turn();
}

/* -- the disk thread -- */

/* The job that was submitted last, if it is of that type; otherwise NULL. */
static inline struct disk_job *last_disk_job(enum disk_job_type type)
{
    struct disk_job *job = fixture.jobs_count > 0 ? fixture.jobs[fixture.jobs_count - 1] : NULL;

    return job != NULL && job->type == type ? job : NULL;
}

static inline struct disk_job *expect_disk_job(enum disk_job_type type)
{
    struct disk_job *job = last_disk_job(type);

    RK_ASSERT(job != NULL);
    return job;
}

static inline struct disk_job *take_disk_job(enum disk_job_type type)
{
    struct disk_job *job = expect_disk_job(type);

    fixture.jobs_count--;
    return job;
}

static inline void finish_recording(void)
{
    struct disk_job *job = take_disk_job(DISK_SNAPSHOT);

    snapshots_recorded(snaps, job);
    node_log_finish(&fixture.node->log, job);
    node_deliver_results(fixture.node);
}

/* -- snapshots -- */

/* Writes the snapshot that is due. It then waits to be recorded. */
static inline void write_snapshot(void)
{
    turn();
    snap_job(SNAP_TAKE)->info.ref.size = FILE_SIZE;
    snap_job(SNAP_TAKE)->info.ref.digest = FILE_DIGEST;
    finish_snap_job(SNAP_TAKE, RK_OK);
}

static inline struct snap_info snapshot_at(raft_index index)
{
    return (struct snap_info){
        .ref = {.id = {.term = 1, .index = index}, .size = FILE_SIZE},
        .chain = index + 1,
        .config_index = 1,
        .membership = context->membership,
    };
}

/* Puts a snapshot into the list without telling the Raft core. */
static inline void hold_snapshot(raft_index index)
{
    const struct snap_info info = snapshot_at(index);

    snapshot_list_hold(&snaps->list, &info);
}

/* Fills all slots with snapshots, from index 1 on, that are being sent to peers. */
static inline void fill_slots(void)
{
    fixture.node->peers.count = LOG_SNAPSHOTS_MAX;
    for (uint32_t i = 0; i < LOG_SNAPSHOTS_MAX; i++) {
        hold_snapshot(i + 1);
        fixture.node->peers.items[i].sending = (struct node_sending){
            .is_active = true, .is_busy = true, .ref = snaps->list.items[i].ref};
    }
}

/* Appends, commits and applies that many entries. */
static inline void apply_entries(uint32_t count)
{
    const struct sm_command command = {.type = SM_COMMAND_KV_DELETE_PREFIX};
    struct raft_entry_id id = {.index = 0};

    for (uint32_t i = 0; i < count; i++) {
        id = proposals_add_own(&fixture.node->proposals, &command);
    }
    const struct wire_message acknowledgement = {
        .message = {.type = RAFT_APPEND_RESPONSE,
                    .from = fixture_peer("n2")->id,
                    .to = context->id,
                    .term = 1,
                    .append_response = {.accepted = true, .match = id.index, .sequence = 1}}};
    consensus_receive(&fixture.node->consensus, &acknowledgement, NULL);
    fixture_persist();
    ck_assert_uint_eq(context->last_applied, id.index);
}

#endif
