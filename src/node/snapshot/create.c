#include "node/snapshot/create.h"

#include "base/log.h"
#include "base/min.h"
#include "node/common/fatal.h"
#include "node/common/identity.h"
#include "node/peer/replica_check.h"
#include "statemachine/image/restore.h"
#include "statemachine/size.h"

void snapshot_create_request(struct snapshot_create *create)
{
    atomic_store(&create->is_requested, true);
}

struct snapshot_interval snapshot_create_interval(const struct options *options)
{
    const uint32_t configured = options->snapshot_entries;

    if (configured != 0) {
        return (struct snapshot_interval){.min = configured, .max = configured};
    }
    return (struct snapshot_interval){.min = SNAPSHOT_ENTRIES_MIN, .max = SNAPSHOT_ENTRIES_MAX};
}

/* A large state waits for a longer log. The cost of snapshots then stays a fraction of the cost of the log
 * (dissertation 5.1.2), while the upper limit bounds the replay at startup. */
static bool has_enough_entries(const struct snapshot_create *create, uint64_t entries_count,
                               uint64_t newest_size)
{
    const struct snapshot_interval interval =
        snapshot_create_interval(create->env->context->options);
    const bool is_log_large = create->applied_bytes >= SNAPSHOT_LOG_FACTOR * newest_size;

    return entries_count >= (is_log_large ? interval.min : interval.max);
}

uint64_t snapshot_create_interval_bytes(const struct snapshot_env *env)
{
    const struct snap_info *newest = snapshot_list_newest(env->list);

    return rk_max_u64(4 * node_log_unit_bytes(env->log), newest == NULL ? 0 : newest->ref.size);
}

/* A snapshot replaces the previous one and the entries since. While writes are accepted, a large one must gain more. */
static bool frees_space(const struct snapshot_create *create, uint64_t newest_size)
{
    const struct node_log *log = create->env->log;
    const uint64_t size = sm_size_on_disk(log->context->sm);
    const uint64_t gain =
        rk_max_u64(node_log_unit_bytes(log) / 4, size / (log->is_nearly_full ? 256 : 8));

    return create->applied_bytes + newest_size >= size + gain;
}

static bool is_due(const struct snapshot_create *create)
{
    const struct node_context *context = create->env->context;
    const struct snap_info *newest = snapshot_list_newest(create->env->list);
    const raft_index newest_index = newest == NULL ? 0 : newest->ref.id.index;
    const uint64_t newest_size = newest == NULL ? 0 : newest->ref.size;

    if (context->last_applied <= newest_index) {
        return false;
    }
    return atomic_load(&create->is_requested) ||
           has_enough_entries(create, context->last_applied - newest_index, newest_size) ||
           create->applied_bytes >= snapshot_create_interval_bytes(create->env) ||
           (create->env->log->space.is_tight && frees_space(create, newest_size));
}

static bool may_start(const struct snapshot_create *create)
{
    const struct node_context *context = create->env->context;
    const struct snapshot_list *list = create->env->list;

    return !create->is_busy && !list->is_recording && !sm_is_restoring(context->sm) &&
           snapshot_list_has_slot(list, context->last_applied) &&
           context->standing == STANDING_MEMBER && context->now_ms >= create->retry_ms &&
           context->last_applied == context->published_index;
}

/* A snapshot that filled the disk would make the next write to the log fail, which ends the process. */
static bool claim_room(struct snapshot_create *create)
{
    struct node_log *log = create->env->log;
    const struct node_context *context = log->context;
    const struct data_dir_space *space = &log->space;
    const uint64_t spare =
        space->free_bytes - rk_min_u64(space->free_bytes, sm_size_on_disk(context->sm));

    if (spare < space->soft_limit_bytes / 8) {
        if (context->now_ms >= create->warn_ms) {
            create->warn_ms = context->now_ms + SNAPSHOT_CREATE_RETRY_MS;
            rk_log(RK_LOG_WARN, "snapshot", "no_room", RK_U64("index", context->last_applied),
                   RK_END);
        }
        return false;
    }
    if (!log->is_nearly_full && spare > space->soft_limit_bytes) {
        /* An entry takes space in the log and in the next snapshot. */
        log->unreserved_until_bytes = log->applied_bytes + ((spare - space->soft_limit_bytes) / 2);
    }
    return true;
}

void snapshot_create_turn(struct snapshot_create *create)
{
    const struct node_context *context = create->env->context;
    raft_index config_index = 0;
    const struct membership *membership =
        identity_applied_configuration(create->env->transport->identity, context, &config_index);

    if (!create->is_busy && !create->env->list->is_recording) {
        create->env->log->unreserved_until_bytes = 0;
    }
    if (membership == NULL || !is_due(create) || !may_start(create) || !claim_room(create)) {
        return;
    }
    struct snap_job *job = snap_job_new(SNAP_TAKE);
    job->root = sm_publish_pinned(context->sm);
    job->info = (struct snap_info){
        .ref = {.id = {.term = context->applied_term, .index = context->last_applied}},
        .chain = context->applied_chain,
        .config_index = config_index,
        .membership = *membership,
    };
    atomic_store(&create->is_requested, false);
    create->is_busy = true;
    create->id = job->info.ref.id;
    create->root_version = job->root.version;
    create->applied_bytes = 0;
    job->log_growth_bytes = &create->applied_bytes;
    snap_submit(create->env->thread, job);
}

bool snapshot_create_done(struct snapshot_create *create, const struct snap_job *job)
{
    struct node_context *context = create->env->context;
    const raft_index index = job->info.ref.id.index;

    RK_ASSERT(create->is_busy);
    create->is_busy = false;
    if (job->status == RK_FULL) {
        create->retry_ms = context->now_ms + SNAPSHOT_CREATE_RETRY_MS;
        rk_log(RK_LOG_WARN, "snapshot", "no_room", RK_U64("index", index), RK_END);
        return false;
    }
    if (job->status == RK_DIFFERS) {
        replica_check_damaged(create->env->transport->check, context, job->offset);
    }
    if (job->status != RK_OK) {
        node_fatal(context, job->status, "snapshot_failed", index);
    }
    rk_log(RK_LOG_INFO, "snapshot", "taken", RK_U64("index", index),
           RK_U64("term", job->info.ref.id.term), RK_U64("bytes", job->info.ref.size), RK_END);
    return true;
}
