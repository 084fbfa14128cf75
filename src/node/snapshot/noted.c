/* noted.c -- see noted.h. */
#include "node/snapshot/noted.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "node/consensus/step.h"
#include "node/snapshot/snapshots.h"

enum rk_status noted_decode(const struct log_snapshot *noted, struct snap_info *ret)
{
    *ret = (struct snap_info){
        .ref = {.id = noted->id, .size = noted->size, .digest = noted->digest},
        .chain = noted->chain,
        .config_index = noted->config_index,
    };
    return membership_decode(noted->config, &ret->membership);
}

void noted_hold(struct noted_snapshots *noted, const struct snap_info *info)
{
    RK_ASSERT(noted->count < LOG_SNAPSHOTS_MAX);
    noted->items[noted->count] = *info;
    noted->count++;
}

void noted_lose_all(struct noted_snapshots *noted, const struct log_store *store)
{
    for (uint32_t i = 0; i < store->snapshots_count; i++) {
        noted->lost[i] = store->snapshots[i].id.index;
    }
    noted->lost_count = store->snapshots_count;
}

/* -- which there are -- */

const struct snap_info *noted_find(const struct noted_snapshots *noted, struct raft_entry_id id)
{
    for (uint32_t i = 0; i < noted->count; i++) {
        const struct snap_info *info = &noted->items[i];
        if (info->ref.id.index == id.index && info->ref.id.term == id.term) {
            return info;
        }
    }
    return NULL;
}

const struct snap_info *noted_newest(const struct noted_snapshots *noted)
{
    return noted->count == 0 ? NULL : &noted->items[noted->count - 1];
}

raft_index noted_newest_index(const struct noted_snapshots *noted)
{
    return noted->count == 0 ? 0 : noted->items[noted->count - 1].ref.id.index;
}

uint32_t noted_ids(const struct noted_snapshots *noted, struct raft_entry_id ret[LOG_SNAPSHOTS_MAX])
{
    for (uint32_t i = 0; i < noted->count; i++) {
        ret[i] = noted->items[i].ref.id;
    }
    return noted->count;
}

void noted_to_raft(const struct snap_info *info, struct raft_snapshot *ret)
{
    *ret = (struct raft_snapshot){.id = info->ref.id, .config_index = info->config_index};
    membership_to_raft(&info->membership, &ret->config);
}

/* -- which stay -- */

/* Beside a new one at `newest`. The one before it is worth its room while the log reaches back to it,
 * for the case that the new one is damaged; others only while a peer is being sent them. */
static bool is_kept(const struct noted_snapshots *noted, const struct node_context *context,
                    uint32_t at, raft_index newest, const struct node *node)
{
    const struct raft_entry_id id = noted->items[at].ref.id;

    if (id.index >= newest) {
        return false;
    }
    const bool is_before = at + 1 == noted->count;
    return (is_before && newest - id.index <= context->options->trailing_entries) ||
           node_sending_uses(node, id);
}

bool noted_has_place(const struct noted_snapshots *noted, const struct node_context *context,
                     raft_index newest, const struct node *node)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < noted->count; i++) {
        count += is_kept(noted, context, i, newest, node);
    }
    return count < LOG_SNAPSHOTS_MAX;
}

/* -- one more -- */

static void forget(struct disk_job *job, raft_index index)
{
    job->forgotten[job->forgotten_count] = index;
    job->forgotten_count++;
}

void noted_add(struct noted_snapshots *noted, const struct node_context *context,
               const struct snap_info *info, struct node *node)
{
    struct disk_job *job = disk_job_new(DISK_SNAPSHOT);

    RK_ASSERT(!noted->is_noting);
    RK_ASSERT(noted_has_place(noted, context, info->ref.id.index, node));
    membership_encode(&info->membership, &job->frames);
    job->noted = (struct log_snapshot){
        .id = info->ref.id,
        .chain = info->chain,
        .config_index = info->config_index,
        .size = info->ref.size,
        .digest = info->ref.digest,
    };
    for (uint32_t i = 0; i < noted->lost_count; i++) {
        forget(job, noted->lost[i]);
    }
    for (uint32_t i = 0; i < noted->count; i++) {
        if (!is_kept(noted, context, i, info->ref.id.index, node)) {
            forget(job, noted->items[i].ref.id.index);
        }
    }
    noted->is_noting = true;
    noted->noting = info->ref.id;
    node_disk_submit(node, job);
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

void noted_added(struct noted_snapshots *noted, const struct disk_job *job)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < noted->count; i++) {
        if (!is_forgotten(job, noted->items[i].ref.id.index)) {
            noted->items[kept] = noted->items[i];
            kept++;
        }
    }
    RK_ASSERT(kept < LOG_SNAPSHOTS_MAX);
    struct log_snapshot added = job->noted;
    added.config = rk_buf_bytes(&job->frames);
    const enum rk_status status = noted_decode(&added, &noted->items[kept]);
    RK_ASSERT(status == RK_OK); /* it was encoded here */
    noted->count = kept + 1;
    noted->lost_count = 0;
    noted->is_noting = false;
}

/* -- one less -- */

/* False: it is not held; what was found missing once is found again until it is forgotten. */
static bool lose(struct noted_snapshots *noted, raft_index index)
{
    uint32_t at = 0;

    while (at < noted->count && noted->items[at].ref.id.index != index) {
        at++;
    }
    if (at == noted->count) {
        return false;
    }
    rk_log(RK_LOG_ERROR, "snapshot", "missing", RK_U64("index", index),
           RK_TEXT("meaning", "somebody removed or changed its file; a new one is taken"), RK_END);
    noted->count--;
    memmove(&noted->items[at], &noted->items[at + 1],
            (noted->count - at) * sizeof(noted->items[0]));
    noted->lost[noted->lost_count] = index;
    noted->lost_count++;
    return true;
}

/* Without it the log begins nowhere, and no start finds what stood before. The state is in memory: so the
 * next one is taken at once. While another is being noted down, the next look is early enough. */
bool noted_miss(struct noted_snapshots *noted, const struct disk_job *job)
{
    bool is_any_lost = false;

    for (uint32_t i = 0; i < job->missing_count && !noted->is_noting; i++) {
        is_any_lost = lose(noted, job->missing[i]) || is_any_lost;
    }
    return is_any_lost;
}
