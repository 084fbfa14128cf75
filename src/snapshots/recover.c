#include "snapshots/recover.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/min.h"
#include "snapshots/work.h"
#include "statemachine/history.h"
#include "statemachine/image/restore.h"
#include "statemachine/size.h"
#include "storage/data_dir.h"
#include "storage/differs.h"
#include "storage/files.h"
#include "storage/high_water.h"
#include "storage/log_store_sqlite.h"
#include "storage/snap_store.h"

enum { PATH_SIZE = 4096, INDEXES_PER_MS = 100 };

#define INDEX_GAP UINT64_C(10000000000)   /* more than a day of 100,000 lost entries per second */
#define EPOCH_MS  UINT64_C(1767225600000) /* 2026-01-01 */

struct recovering {
    struct complaint complaint;
    const char *cluster_id; /* as it was given */
    struct data_dir *dir;
    struct log_store *store;
    struct high_water *water;
    struct membership membership; /* the latest */
    struct snap_store *snaps;
    struct snap_info loaded; /* the snapshot that the log is applied to; zeros: none */
    bool is_log_outdated;    /* a crash left the log that this snapshot replaces */
    struct sm *sm;
    raft_index known_index;
    struct member self; /* of it; known once it was checked */
    struct recovered *ret;
};

/* ---- what is there ---- */

static enum rk_status apply(struct recovering *recovering, const struct sm_place *place,
                            struct rk_bytes command)
{
    struct sm_result result;

    sm_result_init(&result);
    const enum rk_status status = sm_apply(recovering->sm, place, command, &result);
    sm_result_done(&result);
    struct sm *restored = sm_take_successor(recovering->sm);
    if (restored != NULL) {
        sm_free(recovering->sm);
        recovering->sm = restored;
    }
    (void)sm_reclaim(recovering->sm, sm_publish(recovering->sm).version, UINT32_MAX);
    return status;
}

static enum rk_status on_entry(void *context, const struct raft_entry *entry)
{
    struct recovering *recovering = context;
    struct rk_frame frame;
    uint32_t size = 0;

    if (rk_frame_read(entry->frame, &frame, &size) != RK_OK) {
        return RK_CORRUPT;
    }
    if (frame.index == recovering->loaded.ref.id.index) {
        recovering->is_log_outdated = frame.chain != recovering->loaded.chain;
    }
    if (frame.index <= recovering->loaded.ref.id.index || recovering->is_log_outdated) {
        return RK_OK;
    }
    const struct sm_place place = {frame.term, frame.index, frame.time_ms};
    if (entry->type == RAFT_ENTRY_COMMAND) {
        return apply(recovering, &place, frame.body);
    }
    sm_skip(recovering->sm, &place);
    return entry->type == RAFT_ENTRY_CONFIG ? membership_decode(frame.body, &recovering->membership)
                                            : RK_OK;
}

static enum rk_status read_log(struct recovering *recovering)
{
    raft_index bad_index = 0;
    const enum rk_status status =
        log_store_scan(recovering->store, on_entry, recovering, &bad_index);

    if (status != RK_OK) {
        return complaint_refuse(
            &recovering->complaint, status,
            "raft.db: entry %llu: %s; restore a backup into a new cluster instead",
            (unsigned long long)bad_index, rk_status_text(status));
    }
    return RK_OK;
}

/* The newest must be whole: without it the log, if it was cut, begins in the middle. */
static enum rk_status read_snapshot(struct recovering *recovering)
{
    const struct log_store *store = recovering->store;
    enum rk_status status =
        snap_store_file_open(data_dir_path(recovering->dir, "snapshots"), &recovering->snaps,
                             recovering->complaint.text, recovering->complaint.text_size);

    recovering->sm = sm_new();
    if (status != RK_OK || (store->snapshots_count == 0 && store->bounds.base.index == 0)) {
        return status;
    }
    const struct log_snapshot *newest =
        &store->snapshots[store->snapshots_count > 0 ? store->snapshots_count - 1 : 0];
    struct sm *sm = NULL;
    status = snap_load(recovering->snaps, newest->id, &sm, &recovering->loaded);
    if (status == RK_OK) {
        sm_free(recovering->sm);
        recovering->sm = sm;
        recovering->membership = recovering->loaded.membership;
    }
    if (recovering->loaded.ref.id.index < store->bounds.base.index) {
        return complaint_refuse(
            &recovering->complaint, RK_CORRUPT,
            "the snapshot at entry %llu: %s; restore a backup into a new cluster "
            "instead",
            (unsigned long long)newest->id.index,
            status == RK_OK ? "older than the log" : rk_status_text(status));
    }
    return RK_OK;
}

static enum rk_status open_all(struct recovering *recovering, const char *path)
{
    char *text = recovering->complaint.text;
    const size_t text_size = recovering->complaint.text_size;
    char database[PATH_SIZE];
    bool is_new = false;

    (void)snprintf(database, sizeof(database), "%s/raft.db", path);
    if (!files_exists(database)) { /* before data_dir_open() makes a directory of it */
        return complaint_refuse(&recovering->complaint, RK_INVALID,
                                "not a data directory: raft.db is missing");
    }
    enum rk_status status = data_dir_open(path, &recovering->dir, text, text_size);
    if (status == RK_OK) {
        const struct log_store_sqlite_options options = {.path = database};
        status = log_store_sqlite_open(&options, &recovering->store, text, text_size);
    }
    if (status == RK_OK) {
        status = high_water_open(data_dir_path(recovering->dir, "high-water"),
                                 recovering->store->identity.incarnation, &recovering->water,
                                 &is_new, text, text_size);
    }
    return status;
}

/* ---- whether it may be ---- */

static const struct member *self_of(const struct recovering *recovering)
{
    const struct log_identity *identity = &recovering->store->identity;
    const struct member *self = membership_by_name(&recovering->membership, identity->node_name);

    return self != NULL && self->incarnation == identity->incarnation ? self : NULL;
}

/* It would never lead: a leader's snapshot is what it waits for. */
static enum rk_status check_state(struct recovering *recovering)
{
    raft_index index = 0;
    const enum differs differs = differs_read(data_dir_path(recovering->dir, "differs"), &index);

    if (differs == DIFFERS_NOT) {
        return RK_OK;
    }
    if (differs == DIFFERS_UNREADABLE) {
        return complaint_refuse_errno(&recovering->complaint,
                                      "cannot read the divergence marker file \"differs\"");
    }
    return complaint_refuse(
        &recovering->complaint, RK_CONFLICT,
        "its state was found to differ from the others' at entry %llu: recover "
        "another member, or, if there is none, remove its file \"differs\" first",
        (unsigned long long)index);
}

static enum rk_status check(struct recovering *recovering)
{
    struct recovered *ret = recovering->ret;
    const struct member *self = self_of(recovering);

    if (recovering->membership.members_count == 0) {
        return complaint_refuse(
            &recovering->complaint, RK_CONFLICT,
            "this node never joined a cluster: its log has no cluster configuration");
    }
    cluster_id_format(recovering->membership.cluster, ret->former_cluster);
    if (recovering->cluster_id != NULL &&
        strcmp(ret->former_cluster, recovering->cluster_id) != 0) {
        return complaint_refuse(
            &recovering->complaint, RK_CONFLICT,
            "the data directory belongs to cluster %s, which does not match --cluster-id",
            ret->former_cluster);
    }
    if (self == NULL) {
        return complaint_refuse(
            &recovering->complaint, RK_CONFLICT,
            "node %s is not a member of the latest cluster configuration in its log",
            recovering->store->identity.node_name);
    }
    recovering->self = *self;
    (void)snprintf(ret->node, sizeof(ret->node), "%s", self->name);
    (void)snprintf(ret->peer_address, sizeof(ret->peer_address), "%s", self->peer_address);
    ret->members_lost = recovering->membership.members_count - 1;
    ret->last = recovering->store->bounds.last;
    const struct high_water_mark *mark = high_water_mark(recovering->water);
    ret->lost_index = high_water_is_reached(mark, ret->last) ? 0 : mark->last.index;
    return RK_OK;
}

/* ---- the snapshot ---- */

static struct membership alone(const struct recovering *recovering)
{
    struct membership next = {
        .cluster = {.high = rk_random_u64(), .low = rk_random_u64()},
        .election_timeout_ms = recovering->membership.election_timeout_ms,
        .members_count = 1,
    };

    next.members[0] = recovering->self;
    next.members[0].is_voter = true;
    next.members[0].is_old_voter = false;
    next.members[0].is_learner = false;
    next.members[0].wants_vote = false;
    next.members[0].replaces = 0;
    cluster_id_format(next.cluster, recovering->ret->cluster);
    return next;
}

/* Above every term that is known here, also those that the log has lost: so the mark is passed. */
static raft_term next_term(const struct recovering *recovering)
{
    const struct high_water_mark *mark = high_water_mark(recovering->water);
    const raft_term terms[] = {recovering->store->hard_state.term,
                               recovering->store->bounds.last.term, mark->hard_state.term,
                               mark->last.term};
    raft_term greatest = 0;

    for (size_t i = 0; i < sizeof(terms) / sizeof(terms[0]); i++) {
        greatest = terms[i] > greatest ? terms[i] : greatest;
    }
    return greatest + 1;
}

/* No cluster sustains INDEXES_PER_MS, so the clock is ahead of every index, including those after another recovery.
 * If it is not, some clock was wrong. */
static raft_index next_index(const struct recovering *recovering)
{
    const raft_index last =
        rk_max_u64(rk_max_u64(sm_view(recovering->sm).last_applied, recovering->ret->lost_index),
                   recovering->known_index);
    const raft_index by_clock =
        SM_RECOVERY_INDEX_MIN + (rk_max_u64(rk_wall_ms(), EPOCH_MS) - EPOCH_MS) * INDEXES_PER_MS;

    return by_clock > last ? by_clock : last + INDEX_GAP;
}

static enum rk_status snapshot_write(struct recovering *recovering, struct snap_info *ret)
{
    const struct raft_entry_id id = {.term = next_term(recovering),
                                     .index = next_index(recovering)};
    struct snap_work work = {.store = recovering->snaps};
    struct snap_job *job = snap_job_new(SNAP_TAKE);

    sm_restart_at(recovering->sm, &(struct sm_place){.term = id.term, .index = id.index});
    job->root = sm_publish(recovering->sm);
    job->info = (struct snap_info){.ref.id = id,
                                   .chain = rk_random_u64(),
                                   .config_index = id.index,
                                   .membership = alone(recovering)};
    for (bool is_done = snap_work_run(&work, job); !is_done;) {
        is_done = snap_work_slice(&work) != NULL;
    }
    const enum rk_status status = job->status;
    *ret = job->info;
    snap_job_free(job);
    return status;
}

/* Recording the snapshot commits the recovery: after a crash, the node itself would drop the log. */
static enum rk_status log_replace(struct log_store *store, const struct snap_info *info)
{
    struct raft_snapshot snapshot = {.id = info->ref.id, .config_index = info->config_index};
    struct raft_write write = {.has_hard_state = true, .hard_state = {.term = info->ref.id.term}};
    const struct raft_write *const writes[] = {&write};
    struct rk_buf config;

    rk_buf_init(&config, LOG_SNAPSHOT_CONFIG_SIZE_MAX);
    membership_encode(&info->membership, &config);
    membership_to_raft(&info->membership, &snapshot.config);
    const struct log_snapshot record = {info->ref.id,          info->chain,    info->config_index,
                                        rk_buf_bytes(&config), info->ref.size, info->ref.digest};
    enum rk_status status = log_store_write(store, writes, 1);
    if (status == RK_OK && store->snapshots_count == LOG_SNAPSHOTS_MAX) {
        status = log_store_remove_snapshot(store, store->snapshots[0].id.index);
    }
    status = status == RK_OK ? log_store_add_snapshot(store, &record) : status;
    rk_buf_done(&config);
    write = (struct raft_write){.snapshot = &snapshot};
    return status == RK_OK ? log_store_write(store, writes, 1) : status;
}

/* Needs almost no space, but cannot raise the index. */
static enum rk_status entry_append(struct recovering *recovering)
{
    struct log_store *store = recovering->store;
    const struct membership next = alone(recovering);
    const struct rk_frame_place place = {.term = next_term(recovering),
                                         .index = store->bounds.last.index + 1,
                                         .time_ms = sm_view(recovering->sm).time_ms,
                                         .chain_previous = store->bounds.last_chain};
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_CONFIG);
    membership_encode(&next, &frame);
    rk_frame_end(&frame, begin);
    (void)rk_frame_seal(frame.data, (uint32_t)frame.size, &place);
    const struct raft_entry entry = {.id = {.term = place.term, .index = place.index},
                                     .type = RAFT_ENTRY_CONFIG,
                                     .frame = rk_buf_bytes(&frame)};
    const struct raft_write write = {.has_hard_state = true,
                                     .hard_state = {.term = place.term},
                                     .entries = &entry,
                                     .entries_count = 1};
    const struct raft_write *const writes[] = {&write};
    const enum rk_status status = log_store_write(store, writes, 1);
    rk_buf_done(&frame);
    return status;
}

/* The snapshot must leave the node room to start. */
static bool has_room(const struct recovering *recovering)
{
    const struct sm_root root = sm_view(recovering->sm);
    struct data_dir_space space;

    return data_dir_space(recovering->dir, sm_size(&root), &space) != RK_OK ||
           !space.is_nearly_full;
}

static enum rk_status change(struct recovering *recovering)
{
    struct log_store *store = recovering->store;
    struct snap_info info;

    const bool can_append =
        !recovering->is_log_outdated && store->bounds.last.index >= recovering->loaded.ref.id.index;
    enum rk_status status =
        has_room(recovering) || !can_append ? snapshot_write(recovering, &info) : RK_FULL;
    if (status == RK_OK) {
        status = log_replace(store, &info);
    } else if (status == RK_FULL && can_append) {
        status = entry_append(recovering);
    }
    if (status != RK_OK) {
        return complaint_refuse(&recovering->complaint, status,
                                "cannot store the new configuration: %s", rk_status_text(status));
    }
    recovering->ret->entry = store->bounds.last;
    status = high_water_vote(recovering->water, &store->hard_state);
    if (status == RK_OK) {
        status =
            high_water_advance(recovering->water, store->bounds.last, store->bounds.last_chain);
    }
    if (status == RK_OK) {
        status = high_water_flush(recovering->water, rk_monotonic_ms());
    }
    if (status != RK_OK) {
        return complaint_refuse(&recovering->complaint, status,
                                "high-water: %s; the new configuration is written, start the node",
                                rk_status_text(status));
    }
    return RK_OK;
}

enum rk_status recover(const char *data_dir, const char *cluster_id, raft_index known_index,
                       struct recovered *ret, char *message, size_t message_size)
{
    struct recovering *recovering = rk_heap_zalloc(1, sizeof(*recovering));

    *ret = (struct recovered){.members_lost = 0};
    recovering->complaint =
        (struct complaint){.path = data_dir, .text = message, .text_size = message_size};
    recovering->cluster_id = cluster_id;
    recovering->ret = ret;
    recovering->known_index = known_index;
    enum rk_status status = open_all(recovering, data_dir);
    if (status == RK_OK) {
        status = read_snapshot(recovering);
    }
    if (status == RK_OK) {
        status = read_log(recovering);
    }
    if (status == RK_OK) {
        status = check(recovering);
    }
    if (status == RK_OK) {
        status = check_state(recovering);
    }
    if (status == RK_OK) {
        status = change(recovering);
    }
    sm_free(recovering->sm);
    snap_store_close(recovering->snaps);
    high_water_close(recovering->water);
    log_store_close(recovering->store);
    data_dir_close(recovering->dir);
    rk_heap_free(recovering);
    return status;
}
