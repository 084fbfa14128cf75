#include "node/snapshot/list.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"

enum rk_status snapshot_list_decode(const struct log_snapshot *recorded, struct snap_info *ret)
{
    *ret = (struct snap_info){
        .ref = {.id = recorded->id, .size = recorded->size, .digest = recorded->digest},
        .chain = recorded->chain,
        .config_index = recorded->config_index,
    };
    return membership_decode(recorded->config, &ret->membership);
}

void snapshot_list_hold(struct snapshot_list *list, const struct snap_info *info)
{
    RK_ASSERT(list->count < LOG_SNAPSHOTS_MAX);
    list->items[list->count] = *info;
    list->count++;
}

void snapshot_list_lose_all(struct snapshot_list *list, const struct log_store *store)
{
    for (uint32_t i = 0; i < store->snapshots_count; i++) {
        list->lost[i] = store->snapshots[i].id.index;
    }
    list->lost_count = store->snapshots_count;
}

/* -- lookup -- */

const struct snap_info *snapshot_list_find(const struct snapshot_list *list,
                                           struct raft_entry_id id)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct snap_info *info = &list->items[i];
        if (info->ref.id.index == id.index && info->ref.id.term == id.term) {
            return info;
        }
    }
    return NULL;
}

const struct snap_info *snapshot_list_newest(const struct snapshot_list *list)
{
    return list->count == 0 ? NULL : &list->items[list->count - 1];
}

raft_index snapshot_list_newest_index(const struct snapshot_list *list)
{
    return list->count == 0 ? 0 : list->items[list->count - 1].ref.id.index;
}

uint32_t snapshot_list_ids(const struct snapshot_list *list,
                           struct raft_entry_id ret[LOG_SNAPSHOTS_MAX])
{
    for (uint32_t i = 0; i < list->count; i++) {
        ret[i] = list->items[i].ref.id;
    }
    return list->count;
}

void snapshot_list_to_raft(const struct snap_info *info, struct raft_snapshot *ret)
{
    *ret = (struct raft_snapshot){.id = info->ref.id, .config_index = info->config_index};
    membership_to_raft(&info->membership, &ret->config);
}

/* -- retention -- */

static bool is_being_sent(const struct node_peers *peers, struct raft_entry_id id)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        const struct node_sending *sending = &peers->items[i].sending;
        if (sending->is_active && sending->ref.id.index == id.index &&
            sending->ref.id.term == id.term) {
            return true;
        }
    }
    return false;
}

/* Whether items[at] stays when a snapshot at index `newest` is added. The previous snapshot is a
 * fallback in case the new one is corrupt, as long as the log reaches back to it. Other snapshots stay
 * only while they are being sent to a peer. */
static bool is_retained(const struct snapshot_list *list, uint32_t at, raft_index newest)
{
    const struct raft_entry_id id = list->items[at].ref.id;

    if (id.index >= newest || list->keeps_only_newest) {
        return false;
    }
    const bool is_previous =
        at + 1 == list->count && id.index >= node_log_trailing_floor(list->log);
    return (is_previous && newest - id.index <= list->log->context->options->trailing_entries) ||
           is_being_sent(list->peers, id);
}

bool snapshot_list_has_slot(const struct snapshot_list *list, raft_index newest)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < list->count; i++) {
        count += is_retained(list, i, newest);
    }
    return count < LOG_SNAPSHOTS_MAX;
}

/* -- adding -- */

void snapshot_list_add(struct snapshot_list *list, const struct snap_info *info)
{
    struct disk_job *job = disk_job_new(DISK_SNAPSHOT);

    RK_ASSERT(!list->is_recording);
    RK_ASSERT(snapshot_list_has_slot(list, info->ref.id.index));
    membership_encode(&info->membership, &job->frames);
    job->noted = (struct log_snapshot){
        .id = info->ref.id,
        .chain = info->chain,
        .config_index = info->config_index,
        .size = info->ref.size,
        .digest = info->ref.digest,
    };
    for (uint32_t i = 0; i < list->lost_count; i++) {
        job->forgotten[job->forgotten_count++] = list->lost[i];
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (!is_retained(list, i, info->ref.id.index)) {
            job->forgotten[job->forgotten_count++] = list->items[i].ref.id.index;
        }
    }
    list->is_recording = true;
    list->recording = info->ref.id;
    node_log_submit(list->log, job);
}

void snapshot_list_prune(struct snapshot_list *list)
{
    /* Only a new snapshot removes all lost records. A received one may not have been installed. */
    if (list->lost_count > 0 ||
        snapshot_list_newest_index(list) > list->log->context->last_applied) {
        return;
    }
    for (uint32_t i = 0; i + 1 < list->count && !list->is_recording; i++) {
        if (!is_being_sent(list->peers, list->items[i].ref.id)) {
            snapshot_list_add(list, &list->items[list->count - 1]);
        }
    }
}

static bool is_forgotten(const struct disk_job *job, raft_index index)
{
    for (uint32_t i = 0; i < job->forgotten_count; i++) {
        if (job->forgotten[i] == index) {
            return true;
        }
    }
    return false;
}

void snapshot_list_added(struct snapshot_list *list, const struct disk_job *job)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < list->count; i++) {
        if (!is_forgotten(job, list->items[i].ref.id.index)) {
            list->items[kept] = list->items[i];
            kept++;
        }
    }
    RK_ASSERT(kept < LOG_SNAPSHOTS_MAX);
    struct log_snapshot added = job->noted;
    added.config = rk_buf_bytes(&job->frames);
    const enum rk_status status = snapshot_list_decode(&added, &list->items[kept]);
    RK_ASSERT(status == RK_OK); /* snapshot_list_add() encoded it */
    list->count = kept + 1;
    list->lost_count = 0;
    list->is_recording = false;
}

/* -- missing files -- */

/* Returns false if the snapshot was dropped before. A missing file is reported again and again until
 * its record is removed. */
static bool drop(struct snapshot_list *list, raft_index index)
{
    uint32_t at = 0;

    while (at < list->count && list->items[at].ref.id.index != index) {
        at++;
    }
    if (at == list->count) {
        return false;
    }
    rk_log(RK_LOG_ERROR, "snapshot", "missing", RK_U64("index", index),
           RK_TEXT("meaning",
                   "the snapshot file was deleted or modified; a new snapshot will be taken"),
           RK_END);
    list->count--;
    memmove(&list->items[at], &list->items[at + 1], (list->count - at) * sizeof(list->items[0]));
    list->lost[list->lost_count] = index;
    list->lost_count++;
    return true;
}

/* Without the file, a restart could not recover the compacted entries. The state is still in memory, so
 * the caller takes a new snapshot at once. While one is being recorded, the next check is soon enough. */
bool snapshot_list_drop_missing(struct snapshot_list *list, const struct disk_job *job)
{
    bool is_any_lost = false;

    for (uint32_t i = 0; i < job->missing_count && !list->is_recording; i++) {
        is_any_lost = drop(list, job->missing[i]) || is_any_lost;
    }
    return is_any_lost;
}
