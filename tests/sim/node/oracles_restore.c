/* oracles_restore.c -- models backup restores from the committed log. A restore takes effect only if its
 * entries are consecutive and in one term, and the restored state then counts as written by the last
 * entry. The backup's expected contents are recorded when it is taken. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "sim/node/oracles.h"
#include "statemachine/image/image.h"

/* -- taking a backup -- */

void oracle_backup_taken(struct world *world)
{
    struct backup_model *backup = &world->restorer.backup;

    backup->index = world->committed_last;
    backup->time_ms = world->time_ms;
    for (uint32_t key = 0; key < KEYS_MAX; key++) {
        backup->values[key] = value_at(world, key, world->committed_last);
    }
    backup->sessions_count = world->sessions_count;
    for (uint32_t i = 0; i < world->sessions_count; i++) {
        backup->lives[i] = world->sessions[i].is_alive;
    }
    backup->lock_holder = world->lock_holder;
    backup->lock_delay_ms = world->lock_delay_ms;
    backup->ttl = world->ttl;
}

/* -- entries of a restore -- */

static void begin(struct world *world, const struct rk_frame *frame,
                  const struct sm_command_restore *command)
{
    world->restorer.parts = (struct restore_parts){
        .id = command->id,
        .term = frame->term,
        .next_index = frame->index + 1,
        .records_count = command->number,
    };
}

static bool goes_on(const struct world *world, const struct rk_frame *frame,
                    const struct sm_command_restore *command)
{
    const struct restore_parts *parts = &world->restorer.parts;

    return parts->id != 0 && parts->id == command->id && parts->term == frame->term &&
           parts->next_index == frame->index;
}

/* TTLs and lock delays restart at the time of the record that restores them. */
static void record(struct world *world, const struct rk_frame *frame,
                   const struct sm_command_restore *command)
{
    struct restore_parts *parts = &world->restorer.parts;

    if (!goes_on(world, frame, command)) {
        parts->id = 0;
        return;
    }
    parts->next_index++;
    parts->records_seen++;
    if (command->record_type == SM_IMAGE_SESSIONS) {
        parts->sessions_ms = frame->time_ms;
    } else if (command->record_type == SM_IMAGE_DELAYS) {
        parts->delays_ms = frame->time_ms;
    } else if (command->record_type == SM_IMAGE_TTLS) {
        parts->ttls_ms = frame->time_ms;
    }
}

/* -- completing a restore -- */

static void put_keys_back(struct world *world, raft_index index)
{
    struct restored *restored = calloc(1, sizeof(*restored));

    RK_ASSERT(restored != NULL);
    for (uint32_t key = 0; key < KEYS_MAX; key++) {
        restored->previous[key] = world->key_changed[key];
        restored->values[key] = world->restorer.backup.values[key];
        world->key_changed[key] = index;
        world->key_modified[key] = restored->values[key] != 0 ? index : 0;
    }
    world->committed[index].restored = restored;
}

/* A running delay continues, except for the restored holder. A holder that loses the lock starts one for the others. */
static void delay_lost_lock(struct world *world, uint64_t now_ms)
{
    const struct session_model *holder = world->lock_holder;
    const struct session_model *restored = world->restorer.backup.lock_holder;
    const bool is_taken = holder != NULL && holder != restored;
    const struct session_model *exempt = is_taken ? holder : restored;
    const uint64_t until_ms = is_taken ? now_ms + holder->delay_ms : world->lock_delay_ms;

    if (until_ms <= now_ms) {
        return;
    }
    world->lost_exempt =
        now_ms < world->lost_until_ms && exempt != world->lost_exempt ? NULL : exempt;
    world->lost_until_ms = until_ms > world->lost_until_ms ? until_ms : world->lost_until_ms;
    for (uint32_t i = 0; i < world->sessions_count; i++) {
        if (&world->sessions[i] != world->lost_exempt) {
            world->sessions[i].withheld_until_ms = world->lost_until_ms;
        }
    }
}

/* Restored sessions get their full TTL again. Sessions created after the backup are dropped. */
static void put_sessions_back(struct world *world, raft_index index)
{
    const struct backup_model *backup = &world->restorer.backup;

    for (uint32_t i = 0; i < world->sessions_count; i++) {
        struct session_model *session = &world->sessions[i];
        session->is_alive = i < backup->sessions_count && backup->lives[i];
        session->renewed_index = index;
        session->renewed_ms = world->restorer.parts.sessions_ms;
    }
    world->lock_holder = backup->lock_holder;
    world->lock_fence = index;
    world->lock_delay_ms =
        backup->lock_delay_ms == 0
            ? 0
            : world->restorer.parts.delays_ms + (backup->lock_delay_ms - backup->time_ms);
}

/* A restored key gets the TTL that remained when the backup was taken. */
static void put_ttl_back(struct world *world, raft_index index)
{
    const struct backup_model *backup = &world->restorer.backup;
    const uint64_t ends_ms = backup->ttl.set_ms + backup->ttl.ttl_ms;

    world->ttl = (struct ttl_model){.set_index = 0};
    if (backup->ttl.set_index != 0) {
        world->ttl.set_index = index;
        world->ttl.set_ms = world->restorer.parts.ttls_ms;
        world->ttl.ttl_ms = ends_ms > backup->time_ms ? ends_ms - backup->time_ms : 1;
    }
}

/* Fails if no restore is in flight. A restore with an unknown outcome may complete at any time. */
static void check_asked(const struct world *world, raft_index index)
{
    const struct restorer *restorer = &world->restorer;

    if (!restorer->is_unsure && (restorer->op == NULL || restorer->op->state != OP_OPEN)) {
        world_fail("O13", "a restore ends at %llu, and none is under way",
                   (unsigned long long)index);
    }
}

static void end(struct world *world, const struct rk_frame *frame,
                const struct sm_command_restore *command)
{
    const struct restore_parts *parts = &world->restorer.parts;

    if (goes_on(world, frame, command) && parts->records_seen == parts->records_count) {
        check_asked(world, frame->index);
        put_keys_back(world, frame->index);
        delay_lost_lock(world, frame->time_ms);
        put_sessions_back(world, frame->index);
        oracle_queue_restored(world, frame);
        put_ttl_back(world, frame->index);
        world->counts->restores++;
    }
    world->restorer.parts.id = 0;
}

void oracle_restore_committed(struct world *world, const struct rk_frame *frame,
                              const struct sm_command *command)
{
    if (sm_command_begins_restore(command->type)) {
        begin(world, frame, &command->restore);
    } else if (command->type == SM_COMMAND_RESTORE_RECORD) {
        record(world, frame, &command->restore);
    } else if (command->type == SM_COMMAND_RESTORE_END) {
        end(world, frame, &command->restore);
    }
}
