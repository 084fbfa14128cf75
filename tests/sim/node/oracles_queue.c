/* oracles_queue.c -- checks the queue of the lock (O28).
 *
 * A model of the queue follows the committed log, and every node must have its holder and its order of waiters. The
 * responses are then compared with the model: `true` must name a time in which the session held the lock, and a
 * session whose requests have all been refused must neither wait nor get the lock. */
#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "base/min.h"
#include "sim/node/oracles.h"
#include "statemachine/queue.h"

/* -- the model -- */

static struct place_model *place_of(struct queue_model *queue, const struct session_model *session)
{
    for (uint32_t i = 0; i < queue->count; i++) {
        if (queue->places[i].session == session) {
            return &queue->places[i];
        }
    }
    return NULL;
}

/* `place` may be NULL. */
static void place_remove(struct queue_model *queue, struct place_model *place)
{
    if (place == NULL) {
        return;
    }
    queue->count--;
    memmove(place, place + 1, (size_t)(queue->places + queue->count - place) * sizeof(*place));
}

static struct lease_model *lease_of(struct queue_model *queue, uint64_t owner)
{
    for (uint32_t i = 0; i < queue->leases_count; i++) {
        if (queue->leases[i].owner == owner) {
            return &queue->leases[i];
        }
    }
    RK_ASSERT(queue->leases_count < LEASES_MAX);
    queue->leases[queue->leases_count] = (struct lease_model){.owner = owner};
    return &queue->leases[queue->leases_count++];
}

static bool has_lapsed(struct queue_model *queue, const struct place_model *place, uint64_t now_ms)
{
    return lease_of(queue, place->owner)->until_ms <= now_ms;
}

/* Forgets the history of a queue that is no longer needed. */
static void tidy(struct world *world)
{
    struct queue_model *queue = &world->queue;

    if (world->lock_holder == NULL && queue->count == 0 && queue->delay_end_ms <= world->time_ms) {
        queue->exists = false;
        queue->due_ms = 0;
        queue->gaps_count = 0;
        queue->busy_since_ms = 0;
        queue->is_wanted = false;
    }
}

/* A queue that has been busy for long leaves the lock free for a moment. */
static void schedule(struct world *world, uint64_t now_ms)
{
    struct queue_model *queue = &world->queue;

    queue->delay_end_ms = world->lock_delay_ms;
    queue->due_ms = rk_max_u64(now_ms, world->lock_delay_ms);
    if (queue->gaps_count > 0
            ? queue->is_wanted && queue->gaps_count < SM_QUEUE_GAPS_MAX
            : queue->busy_since_ms != 0 && now_ms >= queue->busy_since_ms + SM_QUEUE_BUSY_MS) {
        queue->gaps_count++;
        queue->due_ms += queue->is_wanted ? SM_QUEUE_WANTED_GAP_MS : SM_QUEUE_GAP_MS;
        queue->busy_since_ms = 0;
        queue->is_wanted = false;
        world->counts->queue_gaps++;
    } else if (queue->busy_since_ms == 0) {
        queue->busy_since_ms = now_ms;
    }
}

static void check_wanted(const struct session_model *session, raft_index index, const char *what)
{
    if (session->uses_queue && session->unsettled_count == 0) {
        world_fail("O28", "entry %" PRIu64 " gives %s to a session that has given up", index, what);
    }
}

void oracle_queue_holder_changed(struct world *world, const struct rk_frame *frame)
{
    world->queue.granted_ticket = 0;
    if (world->lock_holder != NULL) {
        check_wanted(world->lock_holder, frame->index, "the lock");
        world->committed[frame->index].hold.session = world->lock_holder;
        return;
    }
    world->committed[world->lock_fence].hold.end_index = frame->index;
    if (world->queue.exists) {
        schedule(world, frame->time_ms);
        tidy(world);
    }
}

void oracle_queue_acquired(struct world *world, const struct session_model *session)
{
    struct queue_model *queue = &world->queue;

    if (world->lock_holder == session) {
        queue->granted_ticket = 0;
        place_remove(queue, place_of(queue, session));
    } else if (world->lock_holder != NULL && queue->exists) {
        queue->is_wanted = true;
    }
}

void oracle_queue_session_ended(struct world *world, const struct session_model *session)
{
    struct place_model *place = place_of(&world->queue, session);

    if (place != NULL) {
        place_remove(&world->queue, place);
        tidy(world);
    }
}

void oracle_queue_restored(struct world *world, const struct rk_frame *frame)
{
    world->queue = (struct queue_model){0};
    for (raft_index index = 1; index < frame->index; index++) {
        struct hold_model *hold = &world->committed[index].hold;
        hold->end_index = hold->end_index != 0 ? hold->end_index : frame->index;
    }
    /* The backup's holder may have been told `true`. */
    world->committed[frame->index].hold =
        (struct hold_model){.session = world->lock_holder, .is_reported = true};
}

static void hand_over(struct world *world, const struct rk_frame *frame)
{
    struct queue_model *queue = &world->queue;

    while (world->lock_holder == NULL && queue->count > 0 &&
           frame->time_ms >= rk_max_u64(queue->due_ms, world->lock_delay_ms)) {
        const struct place_model first = queue->places[0];
        place_remove(queue, &queue->places[0]);
        world->committed[frame->index].hold.was_offered = true;
        if (!has_lapsed(queue, &first, frame->time_ms)) {
            queue->gaps_count = 0;
            world->lock_holder = first.session;
            world->lock_fence = frame->index;
            world->lock_delay_ms = 0;
            oracle_queue_holder_changed(world, frame);
            queue->granted_ticket = first.ticket;
            world->counts->queue_hand_overs++;
        }
    }
}

/* Another request of the holder is about to report the lock, so no hang-up may give it back. */
static void report_held(struct world *world, uint64_t ticket)
{
    if (world->queue.granted_ticket != ticket) {
        world->queue.granted_ticket = 0;
        world->committed[world->lock_fence].hold.is_shared = true;
    }
}

static void join(struct world *world, const struct rk_frame *frame, struct session_model *session,
                 const struct sm_command_queue *command)
{
    struct queue_model *queue = &world->queue;
    struct place_model *place = place_of(queue, session);
    const struct place_model wanted = {session, command->ticket, command->owner};

    if (world->lock_holder == session) {
        report_held(world, command->ticket);
    } else if (place == NULL) {
        check_wanted(session, frame->index, "a place");
        RK_ASSERT(queue->count < PLACES_MAX);
        queue->places[queue->count++] = wanted;
        queue->exists |= world->lock_holder != NULL || world->lock_delay_ms > frame->time_ms;
    } else if (!command->is_repeat || place->ticket == command->ticket ||
               has_lapsed(queue, place, frame->time_ms)) {
        world->counts->queue_places_taken_over += place->ticket != command->ticket;
        *place = wanted;
    }
    lease_of(queue, command->owner)->until_ms = frame->time_ms + SM_QUEUE_LEASE_MS;
}

static void give_back(struct world *world, const struct rk_frame *frame)
{
    struct hold_model *hold = &world->committed[world->lock_fence].hold;

    if (hold->is_reported) {
        world_fail("O28", "entry %" PRIu64 " gives back a lock that was reported as true",
                   frame->index);
    }
    hold->is_given_back = true;
    world->lock_holder = NULL;
    oracle_queue_holder_changed(world, frame);
    world->counts->queue_locks_given_back++;
}

static void leave(struct world *world, const struct rk_frame *frame,
                  const struct session_model *session, const struct sm_command_queue *command)
{
    struct queue_model *queue = &world->queue;
    struct place_model *place = place_of(queue, session);

    if (place != NULL && place->ticket == command->ticket) {
        place_remove(queue, place);
        tidy(world);
        world->counts->queue_places_left++;
    } else if (world->lock_holder == session && !command->gives_back) {
        report_held(world, command->ticket);
    } else if (world->lock_holder == session && queue->granted_ticket == command->ticket) {
        give_back(world, frame);
    }
}

void oracle_queue_committed(struct world *world, const struct rk_frame *frame,
                            const struct sm_command *command)
{
    struct queue_model *queue = &world->queue;

    if (command->type == SM_COMMAND_QUEUE_JOIN || command->type == SM_COMMAND_QUEUE_LEAVE) {
        struct session_model *session = oracle_session(world, &command->queue.session);
        RK_ASSERT(session != NULL);
        if (!session->is_alive) {
            world->committed[frame->index].gone_session = session;
        } else if (command->type == SM_COMMAND_QUEUE_JOIN) {
            join(world, frame, session, &command->queue);
        } else {
            leave(world, frame, session, &command->queue);
        }
    }
    hand_over(world, frame);
    if (queue->due_ms <= frame->time_ms) {
        tidy(world);
    }
}

/* -- what a node has -- */

void oracle_queue_applied(const struct host *host, const struct sm_root *root)
{
    const struct queue_model *queue = &host->world->queue;
    const struct rk_bytes key = rk_bytes_of("lock");
    struct sm_waiter waiter = {.position = 0};

    for (uint32_t i = 0; i <= queue->count; i++) {
        const bool exists = sm_queue_next(root, key, waiter.position, &waiter);
        if (exists != (i < queue->count) ||
            (exists && !rk_uuid_equal(&waiter.session, &queue->places[i].session->id))) {
            world_fail("O28", "at %" PRIu64 ", waiter %u of n%u differs from the log, which has %u",
                       root->last_applied, i + 1, host->number + 1, queue->count);
        }
    }
}

/* -- what clients are told -- */

static struct session_model *session_of(struct world *world, const struct op *op)
{
    struct rk_uuid id;
    const enum rk_status status = rk_uuid_parse(op->session, &id);

    RK_ASSERT(status == RK_OK);
    return oracle_session(world, &id);
}

void oracle_queue_asked(struct world *world, const struct op *op)
{
    struct session_model *session = session_of(world, op);

    session->uses_queue = true;
    session->unsettled_count++;
}

/* The hold must overlap the request. That also makes the tokens rise, because each is the index of its hold. */
static void check_true(struct world *world, const struct op *op)
{
    struct hold_model *hold =
        &world->committed[op->fence <= world->committed_last ? op->fence : 0].hold;

    if (hold->session != session_of(world, op) || hold->is_given_back ||
        (hold->end_index != 0 && hold->end_index <= op->commit_floor)) {
        world_fail("O28", "operation %u was given token %" PRIu64 ", which is not its to use",
                   op->number, op->fence);
    }
    if (op->is_hung_up) {
        world_fail("O28", "operation %u keeps the lock after its client hung up", op->number);
    }
    hold->is_reported = true;
    world->fence = rk_max_u64(world->fence, op->fence);
}

void oracle_queue_claimed(struct world *world, const struct op *op)
{
    struct session_model *session = session_of(world, op);
    const bool is_false = op->claimed == OP_DONE && !op->accepted && !op->is_session_gone;

    if (op->claimed == OP_DONE && op->accepted) {
        check_true(world, op);
    }
    session->unsettled_count -= op->claimed != OP_UNKNOWN;
    session->has_hung_up |= op->is_hung_up;
    if (session->unsettled_count > 0) {
        return;
    }
    if (place_of(&world->queue, session) != NULL) {
        world_fail("O28", "operation %u has ended, and its session still waits", op->number);
    }
    /* If two requests have seen the lock, neither knows whether the other reported it, so a hang-up must keep it. */
    const struct hold_model *hold = &world->committed[world->lock_fence].hold;
    if (world->lock_holder == session && !hold->is_reported &&
        !(hold->is_shared && session->has_hung_up)) {
        world_fail("O28", "operation %u was %s, and its session holds the lock", op->number,
                   is_false ? "answered false" : "refused");
    }
}
