/* sm_queue.c -- changes the queues of locks, and hands a free lock to the first waiter.
 *
 * Whatever frees a lock only makes its queue due. The hand-overs follow at the end of the entry, so a transaction never sees one.
 * If a queue is due later, the leader proposes an expiry at that time. */
#include "base/hash.h"
#include "base/le.h"
#include "base/min.h"
#include "statemachine/levels.h"
#include "statemachine/queue_rows.h"
#include "statemachine/quota_check.h"
#include "statemachine/sm_internal.h"

/* Hand-overs and discarded places in one entry. The remaining queues stay due. */
enum { STEPS_MAX = 256 };

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static const struct sm_place *entry_of(const struct sm *sm)
{
    return &sm->versions.entry.place;
}

/* Never 0, which means "not set" in a queue's times. */
static uint64_t now_of(const struct sm *sm)
{
    return rk_max_u64(entry_of(sm)->time_ms, 1);
}

static bool first_with(const struct sm *sm, struct rk_bytes prefix, struct omap_entry *ret)
{
    return queue_row_next(sm->queues.root, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE},
                          prefix, ret);
}

static bool next_with(const struct sm *sm, struct rk_bytes prefix, struct omap_entry *row)
{
    return queue_row_next(sm->queues.root, (struct omap_cut){.key = row->key, .side = OMAP_AFTER},
                          prefix, row);
}

static uint64_t rows_count(const struct sm *sm, struct rk_bytes prefix)
{
    return omap_prefix_total(sm->queues.root, prefix).count;
}

static void row_put(struct sm *sm, struct omap_entry row)
{
    row.modify_index = entry_of(sm)->index;
    row.create_index = row.create_index != 0 ? row.create_index : row.modify_index;
    omap_put(&sm->queues, &row);
}

/* --- queues and places --- */

static void due_move(struct sm *sm, struct queue *queue, uint64_t due_ms)
{
    struct sm_deadline due = {
        .time_ms = queue->due_ms, .kind = SM_DEADLINE_QUEUE, .name = queue->key};

    if (due.time_ms != 0) {
        sm_deadline_remove(sm, &due);
    }
    due.time_ms = queue->due_ms = due_ms;
    if (due.time_ms != 0) {
        sm_deadline_add(sm, &due);
    }
}

/* An empty queue stays while its lock is held, because two clients that take turns keep it busy too. It also stays during its delay,
 * which a waiter that asks again must still observe. The number of such queues is bounded, since the deletion of a prefix visits them. */
static bool queue_is_needed(const struct sm *sm, const struct queue *queue)
{
    struct queue_key name;
    struct sm_waiter first;

    return queue_next(sm->queues.root, queue, 0, &first) ||
           ((omap_find(sm->locks.root, queue->key) != NULL || queue->delay_end_ms > now_of(sm)) &&
            rows_count(sm, queue_key_begin(&name, QUEUE_ROW_QUEUE, nothing)) <=
                SM_QUEUE_PLACES_MAX);
}

/* Stores the queue with a new due time, or removes it. */
static void queue_store(struct sm *sm, struct queue *queue, uint64_t due_ms)
{
    struct queue_key name;
    uint8_t value[QUEUE_VALUE_SIZE];
    const struct rk_bytes key = queue_key_begin(&name, QUEUE_ROW_QUEUE, queue->key);

    if (!queue_is_needed(sm, queue)) {
        due_move(sm, queue, 0);
        (void)omap_delete(&sm->queues, key);
        return;
    }
    due_move(sm, queue, due_ms);
    rk_le_put_u64(value, queue->delay_end_ms);
    rk_le_put_u64(value + 8, queue->busy_since_ms);
    value[16] = queue->is_wanted;
    value[17] = queue->gaps_count;
    row_put(sm, (struct omap_entry){.key = key,
                                    .value = {.data = value, .size = sizeof(value)},
                                    .flags = due_ms,
                                    .create_index = queue->id});
}

static void place_put(struct sm *sm, const struct queue *queue, const struct sm_waiter *waiter)
{
    const struct rk_bytes session = queue_session_bytes(&waiter->session);
    uint8_t value[QUEUE_PLACE_FIXED_SIZE + RK_KEY_SIZE_MAX];
    struct queue_key name;

    rk_le_put_u64(value, waiter->ticket);
    rk_le_put_u64(value + 8, waiter->owner);
    rk_bytes_copy(value + QUEUE_PLACE_FIXED_SIZE, queue->key);
    (void)queue_key_begin(&name, QUEUE_ROW_PLACE, session);
    row_put(sm, (struct omap_entry){
                    .key = queue_key_add(&name, queue->id),
                    .value = {.data = value, .size = QUEUE_PLACE_FIXED_SIZE + queue->key.size},
                    .flags = waiter->flags,
                    .create_index = waiter->position});
    (void)queue_key_of_number(&name, QUEUE_ROW_WAITER, queue->id);
    row_put(sm,
            (struct omap_entry){.key = queue_key_add(&name, waiter->position), .value = session});
}

static void place_remove(struct sm *sm, struct queue *queue, const struct sm_waiter *waiter)
{
    struct queue_key name;

    (void)queue_key_begin(&name, QUEUE_ROW_PLACE, queue_session_bytes(&waiter->session));
    (void)omap_delete(&sm->queues, queue_key_add(&name, queue->id));
    (void)queue_key_of_number(&name, QUEUE_ROW_WAITER, queue->id);
    (void)omap_delete(&sm->queues, queue_key_add(&name, waiter->position));
    queue_store(sm, queue, queue->due_ms);
}

static bool place_find(const struct sm *sm, struct rk_bytes key, const struct rk_uuid *session,
                       struct queue *ret_queue, struct sm_waiter *ret)
{
    return queue_get(sm->queues.root, key, ret_queue) &&
           queue_find(sm->queues.root, ret_queue, session, ret);
}

/* A missing lease counts as over, so each new owner removes those that are. */
static void lease_renew(struct sm *sm, uint64_t owner)
{
    struct queue_key name;
    struct omap_entry row;
    const struct rk_bytes key = queue_key_of_number(&name, QUEUE_ROW_OWNER, owner);
    const struct rk_bytes owners = {.data = key.data, .size = 1};

    if (omap_find(sm->queues.root, key) == NULL) {
        for (bool has = first_with(sm, owners, &row); has; has = next_with(sm, owners, &row)) {
            if (row.flags <= now_of(sm)) {
                (void)omap_delete(&sm->queues, row.key);
            }
        }
    }
    row_put(sm,
            (struct omap_entry){.key = key, .flags = sm_time_add(now_of(sm), SM_QUEUE_LEASE_MS)});
}

/* --- marks: the index of a session's newest request, against late copies of earlier ones --- */

static struct rk_bytes mark_key(struct queue_key *name, struct rk_bytes key,
                                const struct rk_uuid *session)
{
    (void)queue_key_begin(name, QUEUE_ROW_MARK, queue_session_bytes(session));
    return queue_key_add(name, rk_hash(0, key) % QUEUE_GROUPS_COUNT);
}

static void mark_put(struct sm *sm, struct rk_bytes key, const struct rk_uuid *session)
{
    struct queue_key name;

    row_put(sm, (struct omap_entry){.key = mark_key(&name, key, session),
                                    .flags = entry_of(sm)->index});
}

/* A request that owns the place or the grant has no successor for that key. */
static bool may_be_late(const struct sm *sm, const struct sm_command_queue *command)
{
    struct queue_key name;
    struct sm_waiter waiter;
    struct queue queue;

    if (command->after == 0 ||
        command->after >=
            queue_row_flags(sm->queues.root, mark_key(&name, command->key, &command->session))) {
        return false;
    }
    if (place_find(sm, command->key, &command->session, &queue, &waiter)) {
        /* An older request that only renews its lease changes nothing. */
        return waiter.ticket != command->ticket &&
               (!command->is_repeat || waiter.lapse_ms <= now_of(sm));
    }
    return queue_grant(sm->queues.root, command->key) != command->ticket;
}

/* The client may have abandoned a request that it sent after the one that took the lock. Only a session that has waited through
 * a proxy has a mark. */
void sm_queue_released(struct sm *sm, struct rk_bytes key, const struct rk_uuid *session)
{
    struct queue_key name;

    if (sm->queues.root != NULL &&
        queue_row_flags(sm->queues.root, mark_key(&name, key, session)) != 0) {
        mark_put(sm, key, session);
    }
}

void sm_queue_release_failed(struct sm *sm, const struct sm_kv_op *op)
{
    if (sm_rules_at(sm->feature_level).releases_void_copies &&
        sm_session_exists(sm, &op->session)) {
        mark_put(sm, op->key, &op->session);
    }
}

/* --- what happens to locks --- */

static void grant_remove(struct sm *sm, struct rk_bytes key)
{
    struct queue_key name;

    (void)omap_delete(&sm->queues, queue_key_begin(&name, QUEUE_ROW_GRANT, key));
}

static void grant_put(struct sm *sm, struct rk_bytes key, uint64_t ticket, bool has_body)
{
    struct queue_key name;

    row_put(sm, (struct omap_entry){.key = queue_key_begin(&name, QUEUE_ROW_GRANT, key),
                                    .value = has_body ? rk_bytes_of("b") : nothing,
                                    .flags = ticket});
}

void sm_queue_store_body(struct sm *sm, const struct sm_kv_op *op, struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    const uint64_t ticket = queue_grant(sm->queues.root, op->key);

    if (sm_lock_fence(&root, op->key, &op->session) != op->index) {
        ret->reason = SM_LOCK_HELD;
        return;
    }
    if (sm_quotas_admit(sm, op, false, ret)) {
        sm_lock_take(sm, entry_of(sm), op, ret);
        grant_put(sm, op->key, ticket, true);
    }
}

void sm_queue_acquired(struct sm *sm, struct rk_bytes key, const struct rk_uuid *session)
{
    struct queue queue;
    struct sm_waiter waiter;

    if (sm->queues.root == NULL) {
        return;
    }
    grant_remove(sm, key);
    if (place_find(sm, key, session, &queue, &waiter)) {
        place_remove(sm, &queue, &waiter);
    }
}

void sm_queue_refused(struct sm *sm, struct rk_bytes key)
{
    struct queue queue;

    if (queue_get(sm->queues.root, key, &queue) && !queue.is_wanted) {
        queue.is_wanted = true;
        queue_store(sm, &queue, queue.due_ms);
    }
}

static bool needs_gap(const struct queue *queue, uint64_t now_ms)
{
    if (queue->gaps_count > 0) {
        return queue->is_wanted && queue->gaps_count < SM_QUEUE_GAPS_MAX;
    }
    return queue->busy_since_ms != 0 &&
           now_ms >= sm_time_add(queue->busy_since_ms, SM_QUEUE_BUSY_MS);
}

void sm_queue_freed(struct sm *sm, struct rk_bytes key, const struct rk_uuid *delayed_by)
{
    const uint64_t now_ms = now_of(sm);
    uint64_t gap_ms = 0;
    struct queue queue;

    if (sm->queues.root == NULL) {
        return;
    }
    grant_remove(sm, key);
    if (!queue_get(sm->queues.root, key, &queue)) {
        return;
    }
    if (delayed_by != NULL) {
        queue.delay_end_ms = rk_max_u64(queue.delay_end_ms,
                                        sm_time_add(now_ms, sm_session_delay_ms(sm, delayed_by)));
    }
    if (needs_gap(&queue, now_ms)) {
        gap_ms = queue.is_wanted ? SM_QUEUE_WANTED_GAP_MS : SM_QUEUE_GAP_MS;
        queue.busy_since_ms = 0;
        queue.is_wanted = false;
        queue.gaps_count++;
    } else if (queue.busy_since_ms == 0) {
        queue.busy_since_ms = now_ms;
    }
    queue_store(sm, &queue, sm_time_add(rk_max_u64(now_ms, queue.delay_end_ms), gap_ms));
}

void sm_queue_deleting_prefix(struct sm *sm, struct rk_bytes prefix)
{
    struct queue_key name;
    struct omap_entry row;
    struct rk_uuid holder;
    raft_index index = 0;
    const struct rk_bytes queues = queue_key_begin(&name, QUEUE_ROW_QUEUE, prefix);

    for (bool has = first_with(sm, queues, &row); has; has = next_with(sm, queues, &row)) {
        const struct rk_bytes key = queue_read(&row).key;
        if (sm_lock_holder(sm, key, &holder, &index)) {
            sm_queue_freed(sm, key, &holder);
        }
    }
    (void)omap_delete_prefix(&sm->queues, queue_key_begin(&name, QUEUE_ROW_GRANT, prefix));
}

void sm_queue_end_session(struct sm *sm, const struct rk_uuid *session)
{
    struct queue_key name;
    struct omap_entry row;
    struct queue queue;
    struct sm_waiter waiter;
    const struct rk_bytes places =
        queue_key_begin(&name, QUEUE_ROW_PLACE, queue_session_bytes(session));

    for (bool has = first_with(sm, places, &row); has; has = next_with(sm, places, &row)) {
        const struct rk_bytes key = {.data = row.value.data + QUEUE_PLACE_FIXED_SIZE,
                                     .size = row.value.size - QUEUE_PLACE_FIXED_SIZE};
        if (place_find(sm, key, session, &queue, &waiter)) {
            place_remove(sm, &queue, &waiter);
        }
    }
    (void)omap_delete_prefix(&sm->queues,
                             queue_key_begin(&name, QUEUE_ROW_MARK, queue_session_bytes(session)));
}

/* --- hand-overs --- */

static struct sm_kv_op acquire_of(struct rk_bytes key, const struct rk_uuid *session)
{
    return (struct sm_kv_op){
        .verb = SM_KV_LOCK, .key = key, .has_session = true, .session = *session};
}

/* Gives the free lock to the waiter, and keeps the key's value and flags. */
static void grant(struct sm *sm, struct rk_bytes key, const struct sm_waiter *waiter,
                  struct sm_result *ret)
{
    struct sm_kv_op op = acquire_of(key, &waiter->session);
    struct omap_entry old;

    op.flags = sm_kv_find(sm, key, &old) ? old.flags : waiter->flags;
    op.value = old.value;
    sm->cause = SM_CAUSE_ACQUIRE;
    sm_lock_take(sm, entry_of(sm), &op, ret);
    (void)sm_lock_protect(sm, key);
    grant_put(sm, key, waiter->ticket, false);
}

/* Each step makes the queue due later, or removes its first place. */
static void serve(struct sm *sm, struct queue *queue)
{
    const uint64_t delay_end_ms = sm_lock_delay_end_ms(sm, queue->key);
    struct sm_waiter first;
    struct sm_result unused;

    if (omap_find(sm->locks.root, queue->key) != NULL ||
        !queue_next(sm->queues.root, queue, 0, &first)) {
        queue_store(sm, queue, 0);
        return;
    }
    if (delay_end_ms > now_of(sm)) {
        queue_store(sm, queue, delay_end_ms);
        return;
    }
    const struct sm_kv_op op = acquire_of(queue->key, &first.session);
    if (first.lapse_ms > now_of(sm) && sm_lock_check(sm, entry_of(sm), &op, NULL, 0) == SM_DONE) {
        queue->gaps_count = 0;
        queue_store(sm, queue, 0);
        grant(sm, queue->key, &first, &unused);
    } else {
        place_remove(sm, queue, &first);
    }
}

void sm_queue_hand_over(struct sm *sm)
{
    struct sm_deadline due;
    struct queue queue;

    for (uint32_t i = 0; sm->queues.root != NULL && i < STEPS_MAX &&
                         sm_deadline_first(sm, SM_DEADLINE_QUEUE, &due) &&
                         due.time_ms <= now_of(sm) && queue_get(sm->queues.root, due.name, &queue);
         i++) {
        serve(sm, &queue);
    }
}

raft_index sm_queue_reported_index(const struct sm *sm, struct rk_bytes key,
                                   raft_index modify_index)
{
    struct sm_waiter first;
    struct queue queue;
    const bool is_handed_over =
        sm->queues.root != NULL && modify_index == entry_of(sm)->index &&
        queue_get(sm->queues.root, key, &queue) && queue.due_ms <= now_of(sm) &&
        omap_find(sm->locks.root, key) == NULL && queue_next(sm->queues.root, &queue, 0, &first);

    return is_handed_over ? modify_index - 1 : modify_index;
}

void sm_queue_rebuild(struct sm *sm)
{
    struct queue_key name;
    struct omap_entry row;
    const struct rk_bytes queues = queue_key_begin(&name, QUEUE_ROW_QUEUE, nothing);

    for (bool has = first_with(sm, queues, &row); has; has = next_with(sm, queues, &row)) {
        const struct omap_entry due = {.key = queue_read(&row).key, .flags = row.flags};
        sm_deadline_follow(sm, SM_DEADLINE_QUEUE, &due);
    }
}

/* --- commands --- */

/* Returns false if the session does not hold the lock. Otherwise the request is about to report that. Unless the lock was
 * granted to this same request, no hang-up may then give it back. */
static bool report_held(struct sm *sm, const struct sm_command_queue *command,
                        struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_kv_op release = {.verb = SM_KV_UNLOCK, .key = command->key};

    ret->fence = sm_lock_fence(&root, command->key, &command->session);
    if (ret->fence != 0 && queue_grant(sm->queues.root, command->key) != command->ticket) {
        if (sm_queue_keeps_value(&root, &release)) {
            grant_put(sm, command->key, 0, false);
        } else {
            grant_remove(sm, command->key);
        }
    }
    return ret->fence != 0;
}

/* Returns SM_DONE if the session may have another place or lock, whether or not this lock is free. */
static enum sm_reason admit(struct sm *sm, const struct sm_command_queue *command,
                            const struct queue *queue)
{
    struct queue_key name;
    const uint64_t places_count = rows_count(
        sm, queue_key_begin(&name, QUEUE_ROW_PLACE, queue_session_bytes(&command->session)));

    if (!sm_session_exists(sm, &command->session)) {
        return SM_SESSION_UNKNOWN;
    }
    if (sm_lock_has_too_many(sm, &command->session, (uint32_t)places_count)) {
        return SM_TOO_MANY_LOCKS;
    }
    const uint64_t length = rows_count(sm, queue_key_of_number(&name, QUEUE_ROW_WAITER, queue->id));
    const uint64_t total = rows_count(sm, queue_key_begin(&name, QUEUE_ROW_WAITER, nothing));
    return length < SM_QUEUE_LENGTH_MAX && total < SM_QUEUE_PLACES_MAX ? SM_DONE : SM_QUEUE_FULL;
}

static void place_add(struct sm *sm, const struct sm_command_queue *command,
                      const struct sm_waiter *waiter, struct sm_result *ret)
{
    struct queue queue = {.key = command->key, .id = waiter->position};
    const bool is_new = !queue_get(sm->queues.root, command->key, &queue);
    const bool is_free = is_new && omap_find(sm->locks.root, command->key) == NULL &&
                         sm_lock_delay_end_ms(sm, command->key) <= entry_of(sm)->time_ms;
    const struct sm_kv_op acquire = acquire_of(command->key, &command->session);

    ret->reason = admit(sm, command, &queue);
    /* The grant creates a missing key. An empty value cannot grow an existing one, so that passes. */
    if (ret->reason != SM_SESSION_UNKNOWN && !sm_quotas_admit(sm, &acquire, false, ret)) {
        return;
    }
    /* Full queues do not keep anybody from a lock for which nobody waits. */
    if (is_free && (ret->reason == SM_DONE || ret->reason == SM_QUEUE_FULL)) {
        ret->reason = SM_DONE;
        grant(sm, command->key, waiter, ret);
    } else if (ret->reason == SM_DONE) {
        place_put(sm, &queue, waiter);
        if (is_new) {
            queue_store(sm, &queue, now_of(sm));
        }
    }
}

void sm_queue_join(struct sm *sm, const struct sm_command_queue *command, struct sm_result *ret)
{
    struct sm_waiter waiter = {.session = command->session,
                               .position = entry_of(sm)->index,
                               .ticket = command->ticket,
                               .owner = command->owner,
                               .flags = command->flags};
    struct sm_waiter before;
    struct queue queue;

    if (may_be_late(sm, command)) {
        ret->reason = SM_STALE_INDEX;
        return;
    }
    if (place_find(sm, command->key, &command->session, &queue, &before)) {
        if (!command->is_repeat || before.ticket == command->ticket ||
            before.lapse_ms <= now_of(sm)) {
            waiter.position = before.position;
            place_put(sm, &queue, &waiter);
        }
    } else if (!report_held(sm, command, ret)) {
        place_add(sm, command, &waiter, ret);
    } else if (sm_lock_protect(sm, command->key)) {
        grant_put(sm, command->key, 0, false);
    }
    if (ret->reason == SM_DONE) {
        lease_renew(sm, command->owner);
    }
    if (ret->reason == SM_DONE && command->after != 0 && !command->is_repeat) {
        mark_put(sm, command->key, &command->session);
    }
}

void sm_queue_leave(struct sm *sm, const struct sm_command_queue *command, struct sm_result *ret)
{
    struct sm_waiter waiter;
    struct queue queue;

    if (place_find(sm, command->key, &command->session, &queue, &waiter)) {
        if (waiter.ticket == command->ticket) {
            place_remove(sm, &queue, &waiter);
        }
    } else if (!command->gives_back && sm_lock_is_of(sm, command->key, &command->session) &&
               may_be_late(sm, command)) {
        ret->reason = SM_STALE_INDEX;
    } else if (!command->gives_back) {
        (void)report_held(sm, command, ret);
    } else if (queue_grant(sm->queues.root, command->key) == command->ticket) {
        sm_lock_let_go(sm, entry_of(sm)->index, command->key);
    }
}
