#include "snapshots/recover.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/min.h"
#include "encryption/keyring.h"
#include "snapshots/work.h"
#include "statemachine/history.h"
#include "statemachine/image/restore.h"
#include "statemachine/journal/journal.h"
#include "statemachine/size.h"
#include "storage/data_dir.h"
#include "storage/differs.h"
#include "storage/files.h"
#include "storage/high_water.h"
#include "storage/log_store_sqlite.h"
#include "storage/snap_store.h"

enum { PATH_SIZE = 4096, INDEXES_PER_MS = 100, ORIGIN_SIZE = 64 };

/* The configuration needs a value, but each node uses its own setting. */
enum { ELECTION_TIMEOUT_MS = 400 };

#define INDEX_GAP UINT64_C(10000000000)   /* more than a day of 100,000 lost entries per second */
#define EPOCH_MS  UINT64_C(1767225600000) /* 2026-01-01 */

struct recovering {
    struct complaint complaint;
    const char *cluster_id; /* as it was given */
    struct data_dir *dir;
    struct log_store *store;
    struct high_water *water;
    struct membership membership; /* the latest, and after the checks the new cluster's */
    struct snap_store *snaps;
    struct snap_info loaded; /* the snapshot that the log is applied to; zeros: none */
    bool is_log_outdated;    /* a crash left the log that this snapshot replaces */
    struct sm *sm;
    struct recovered *ret;
};

/* ---- what is there ---- */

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
        return offline_apply(&recovering->sm, &place, frame.body);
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

static bool has_file(const struct recovering *recovering, const char *name)
{
    char path[PATH_SIZE];

    (void)snprintf(path, sizeof(path), "%s/%s", recovering->complaint.path, name);
    return files_exists(path);
}

/* Without `node`, the directory must exist. */
static enum rk_status open_all(struct recovering *recovering, const char *node)
{
    const char *path = recovering->complaint.path;
    char *text = recovering->complaint.text;
    const size_t text_size = recovering->complaint.text_size;
    char database[PATH_SIZE];
    bool is_new = false;

    (void)snprintf(database, sizeof(database), "%s/raft.db", path);
    /* These checks come before the directory is created. */
    if (!files_exists(database) && node == NULL) {
        return complaint_refuse(&recovering->complaint, RK_INVALID,
                                "not a data directory: raft.db is missing");
    }
    if (!files_exists(database) &&
        (has_file(recovering, "snapshots") || has_file(recovering, "raft.db-wal") ||
         has_file(recovering, "high-water"))) {
        return complaint_refuse(&recovering->complaint, RK_CONFLICT,
                                "it has some files of a node, but no raft.db; move them elsewhere");
    }
    enum rk_status status = data_dir_open_marked(path, &recovering->dir, text, text_size);
    if (status == RK_OK) {
        const struct log_store_sqlite_options options = {.path = database,
                                                         .node_name = node,
                                                         .incarnation = rk_random_u64(),
                                                         .changes_key = !files_exists(database)};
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

static struct membership cluster_of_one(const struct member *self, uint32_t election_timeout_ms)
{
    struct membership next = {
        .cluster = {.high = rk_random_u64(), .low = rk_random_u64()},
        .election_timeout_ms = election_timeout_ms,
        .members_count = 1,
        .members = {*self},
    };

    next.members[0].is_voter = true;
    next.members[0].is_old_voter = false;
    next.members[0].is_learner = false;
    next.members[0].wants_vote = false;
    next.members[0].replaces = 0;
    return next;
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
    if (strcmp(ret->former_cluster, recovering->cluster_id) != 0) {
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
    (void)snprintf(ret->node, sizeof(ret->node), "%s", self->name);
    (void)snprintf(ret->peer_address, sizeof(ret->peer_address), "%s", self->peer_address);
    ret->members_lost = recovering->membership.members_count - 1;
    ret->last = recovering->store->bounds.last;
    const struct high_water_mark *mark = high_water_mark(recovering->water);
    ret->lost_index = high_water_is_reached(mark, ret->last) ? 0 : mark->last.index;
    recovering->membership = cluster_of_one(self, recovering->membership.election_timeout_ms);
    return RK_OK;
}

/* ---- the snapshot ---- */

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
static raft_index index_after(raft_index last)
{
    const raft_index by_clock =
        SM_RECOVERY_INDEX_MIN + (rk_max_u64(rk_wall_ms(), EPOCH_MS) - EPOCH_MS) * INDEXES_PER_MS;

    return by_clock > last ? by_clock : last + INDEX_GAP;
}

static enum rk_status snapshot_write(struct recovering *recovering, raft_index index,
                                     struct journal_event event, struct snap_info *ret)
{
    const struct raft_entry_id id = {.term = next_term(recovering), .index = index};
    struct snap_work work = {.store = recovering->snaps};
    struct snap_job *job = snap_job_new(SNAP_TAKE);

    sm_restart_at(recovering->sm, &(struct sm_place){.term = id.term, .index = id.index});
    event.wall_ms = rk_wall_ms();
    journal_add_offline(recovering->sm, &event);
    job->root = sm_publish(recovering->sm);
    job->info = (struct snap_info){.ref.id = id,
                                   .chain = rk_random_u64(),
                                   .config_index = id.index,
                                   .membership = recovering->membership};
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
    const struct rk_frame_place place = {.term = next_term(recovering),
                                         .index = store->bounds.last.index + 1,
                                         .time_ms = sm_view(recovering->sm).time_ms,
                                         .chain_previous = store->bounds.last_chain};
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_CONFIG);
    membership_encode(&recovering->membership, &frame);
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

static enum rk_status high_water_follow(struct recovering *recovering)
{
    const struct log_store *store = recovering->store;
    enum rk_status status = high_water_vote(recovering->water, &store->hard_state);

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

static enum rk_status change(struct recovering *recovering)
{
    struct log_store *store = recovering->store;
    const raft_index index =
        index_after(rk_max_u64(sm_view(recovering->sm).last_applied, recovering->ret->lost_index));
    const struct journal_event event = {.action = JOURNAL_RECOVER,
                                        .name = rk_bytes_of(recovering->ret->node),
                                        .numbers = {recovering->ret->members_lost}};
    struct snap_info info;

    const bool can_append =
        !recovering->is_log_outdated && store->bounds.last.index >= recovering->loaded.ref.id.index;
    enum rk_status status = has_room(recovering) || !can_append
                                ? snapshot_write(recovering, index, event, &info)
                                : RK_FULL;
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
    return high_water_follow(recovering);
}

static struct recovering *recovering_new(const char *data_dir, struct recovered *ret, char *message,
                                         size_t message_size)
{
    struct recovering *recovering = rk_heap_zalloc(1, sizeof(*recovering));

    *ret = (struct recovered){.members_lost = 0};
    recovering->complaint =
        (struct complaint){.path = data_dir, .text = message, .text_size = message_size};
    recovering->ret = ret;
    return recovering;
}

static void recovering_end(struct recovering *recovering)
{
    cluster_id_format(recovering->membership.cluster, recovering->ret->cluster);
    sm_free(recovering->sm);
    snap_store_close(recovering->snaps);
    high_water_close(recovering->water);
    log_store_close(recovering->store);
    data_dir_close(recovering->dir);
    rk_heap_free(recovering);
}

enum rk_status recover(const char *data_dir, const char *cluster_id, struct recovered *ret,
                       char *message, size_t message_size)
{
    struct recovering *recovering = recovering_new(data_dir, ret, message, message_size);

    recovering->cluster_id = cluster_id;
    enum rk_status status = open_all(recovering, NULL);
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
    recovering_end(recovering);
    return status;
}

/* ---- from a backup ---- */

static const char origin_name[] = "rebuilt-from";

/* A repetition with other members must not pass for done, because it cannot change them. */
static void origin_format(const struct recovering *recovering, const struct rebuild *rebuild,
                          char ret[ORIGIN_SIZE])
{
    char cluster[CLUSTER_ID_TEXT_SIZE];
    uint32_t members = 0;

    for (uint32_t i = 0; i < rebuild->members_count; i++) {
        const struct member *member = &rebuild->members[i];
        members ^= rk_crc32c(rk_crc32c(0, member->name, strlen(member->name) + 1),
                             member->peer_address, strlen(member->peer_address));
    }
    cluster_id_format(recovering->membership.cluster, cluster);
    (void)snprintf(ret, ORIGIN_SIZE, "%s %016" PRIx64 " %08" PRIx32 "\n", cluster,
                   rebuild->backup.summary.file_digest, members);
}

/* The file is written first. It counts only once the directory belongs to the cluster that it names. */
static enum rk_status origin_write(struct recovering *recovering, const struct rebuild *rebuild)
{
    const char *path = data_dir_path(recovering->dir, origin_name);
    char origin[ORIGIN_SIZE];
    FILE *file = fopen(path, "we");

    origin_format(recovering, rebuild, origin);
    bool is_written =
        file != NULL && fputs(origin, file) >= 0 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    is_written &= file != NULL && fclose(file) == 0;
    return is_written && files_sync_directory_of(path)
               ? RK_OK
               : complaint_refuse_errno(&recovering->complaint, "cannot write rebuilt-from");
}

/* Succeeds if the directory's data began with this backup and these members. */
static enum rk_status origin_check(struct recovering *recovering, const struct rebuild *rebuild)
{
    const struct log_store *store = recovering->store;
    char found[ORIGIN_SIZE] = "";
    char origin[ORIGIN_SIZE];
    FILE *file = fopen(data_dir_path(recovering->dir, origin_name), "re");

    if (file != NULL) {
        (void)!fread(found, 1, sizeof(found) - 1, file);
        (void)fclose(file);
    }
    const bool has_cluster = store->snapshots_count > 0 &&
                             membership_decode(store->snapshots[store->snapshots_count - 1].config,
                                               &recovering->membership) == RK_OK;
    origin_format(recovering, rebuild, origin);
    recovering->ret->was_rebuilt = has_cluster && strcmp(found, origin) == 0;
    return recovering->ret->was_rebuilt
               ? RK_OK
               : complaint_refuse(&recovering->complaint, RK_CONFLICT,
                                  "it already has data, so nothing was restored. To start anew, "
                                  "stop all nodes, and move its contents elsewhere");
}

/* The other nodes are learners that become voters, as after `raftkv member add`. */
static enum rk_status members_set(struct recovering *recovering, const struct rebuild *rebuild)
{
    enum rk_status status = RK_OK;

    for (uint32_t i = 0; status == RK_OK && i < rebuild->members_count; i++) {
        struct member member = rebuild->members[i];
        member.id = (rk_random_u64() >> 11) | 1; /* 53 bits, which JSON holds exactly */
        if (i == 0) {
            member.incarnation = recovering->store->identity.incarnation;
            recovering->membership = cluster_of_one(&member, ELECTION_TIMEOUT_MS);
        } else {
            member.is_learner = true;
            member.wants_vote = true;
            status = membership_add(&recovering->membership, &member);
        }
        status = member_texts_are_legal(&member) ? status : RK_INVALID;
    }
    return status == RK_OK ? RK_OK
                           : complaint_refuse(&recovering->complaint, status,
                                              "the names or addresses of the members are invalid");
}

static enum rk_status state_store(struct recovering *recovering, const struct backup_source *backup)
{
    const struct raft_entry_id first = {.term = next_term(recovering),
                                        .index = index_after(backup->summary.about.id.index)};
    const struct journal_event event = {
        .action = JOURNAL_RESTORE,
        .numbers = {backup->summary.about.id.index,
                    rk_min_u64(backup->summary.about.made_ms, SM_WALL_MS_MAX)}};
    struct snap_info info;
    const char *why = NULL;
    enum rk_status status = backup_state_build(backup, first, &recovering->sm, &why);

    if (status != RK_OK) {
        return complaint_refuse(&recovering->complaint, status, "cannot read the backup: %s", why);
    }
    status = has_room(recovering)
                 ? snapshot_write(recovering, sm_view(recovering->sm).last_applied, event, &info)
                 : RK_FULL;
    if (status == RK_OK) {
        status = log_replace(recovering->store, &info);
    }
    if (status != RK_OK) {
        return complaint_refuse(&recovering->complaint, status,
                                "cannot store the backup's data: %s", rk_status_text(status));
    }
    recovering->ret->entry = info.ref.id;
    return high_water_follow(recovering);
}

static enum rk_status directory_fill(struct recovering *recovering, const struct rebuild *rebuild)
{
    const struct log_store *store = recovering->store;

    /* A node that has waited to join a cluster leaves a database without entries. So does an interrupted rebuild. */
    if (store->bounds.last.index > 0 || store->snapshots_count > 0 ||
        high_water_mark(recovering->water)->last.index > 0) {
        return origin_check(recovering, rebuild);
    }
    if (!data_dir_mark(recovering->dir)) {
        return complaint_refuse_errno(&recovering->complaint, "cannot create cluster-exists");
    }
    if (keyring_is_change_due() && log_store_set_erasing(recovering->store, true) != RK_OK) {
        return complaint_refuse(&recovering->complaint, RK_IO, "cannot record the encryption key");
    }
    enum rk_status status = members_set(recovering, rebuild);
    if (status == RK_OK) {
        status =
            snap_store_file_open(data_dir_path(recovering->dir, "snapshots"), &recovering->snaps,
                                 recovering->complaint.text, recovering->complaint.text_size);
    }
    if (status == RK_OK) {
        status = origin_write(recovering, rebuild);
    }
    return status == RK_OK ? state_store(recovering, &rebuild->backup) : status;
}

enum rk_status recover_from_backup(const char *data_dir, const struct rebuild *rebuild,
                                   struct recovered *ret, char *message, size_t message_size)
{
    struct recovering *recovering = recovering_new(data_dir, ret, message, message_size);
    enum rk_status status = open_all(recovering, rebuild->members[0].name);

    if (status == RK_OK) {
        status = directory_fill(recovering, rebuild);
    }
    recovering_end(recovering);
    return status;
}
