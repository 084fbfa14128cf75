/* waiters.c -- the requests of the holders that use `queue`. They wait at any node, repeat a request while it is
 * open or after it has failed, and hang up. holders.c manages their sessions and releases the lock. */
#include <stdio.h>
#include <string.h>

#include "sim/node/oracles.h"

enum { QUEUE_MS_MIN = 20, QUEUE_MS_MAX = 8000, PATIENCE_MS = 4000 };

static void ask(struct world *world, struct holder *holder)
{
    const uint32_t queue_ms =
        tape_log_between(&world->tape, TAPE_CLIENT, QUEUE_MS_MIN, QUEUE_MS_MAX);
    struct op *op = op_new(world, OP_QUEUE);

    if (tape_draw(&world->tape, TAPE_CLIENT, 4) == 3) {
        (void)snprintf(op->body, sizeof(op->body), "%u", op->number);
    }
    (void)snprintf(op->target, sizeof(op->target), "/v1/kv/lock?acquire=%s&queue=%ums",
                   holder->session, queue_ms);
    memcpy(op->session, holder->session, sizeof(op->session));
    op->holder = holder;
    op->request = (struct http_request){
        .method = HTTP_PUT,
        .method_name = "PUT",
        .target = op->target,
        .body = {.data = (const uint8_t *)op->body, .size = (uint32_t)strlen(op->body)},
    };
    holder->request = op;
    oracle_queue_asked(world, op);
    op_send_anywhere(world, op, (queue_ms + PATIENCE_MS) * MS);
}

static void on_hang_up(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct op *op = context;

    (void)host;
    (void)number;
    if (op->exchange != NULL && !world->is_client_cut[op->host->number]) {
        world_tell(world, op->host, "loses the client of %u", op->number);
        sim_server_close(op);
    }
    op_give_up(world, op);
}

/* A hang-up is most likely to go wrong during a hand-over, so some waiters hang up as soon as they have the lock. */
static void on_lurk(struct world *world, struct host *host, void *context, uint64_t number)
{
    struct op *op = context;
    struct rk_uuid id;

    if (world->lock_holder != NULL && rk_uuid_parse(op->session, &id) == RK_OK &&
        rk_uuid_equal(&id, &world->lock_holder->id)) {
        on_hang_up(world, host, op, number);
    } else if (op->state == OP_OPEN) {
        world_at(world, world->now_us + world->knobs.delay_us + MS, on_lurk, NULL, op, 0);
    }
}

void waiter_step(struct world *world, struct holder *holder)
{
    struct op *open = holder->request;

    if (holder->has_lock || world->ops_count >= OPS_OF_CLIENTS_MAX) {
        return;
    }
    if (open == NULL || open->state != OP_OPEN || strcmp(open->session, holder->session) != 0) {
        ask(world, holder);
        return;
    }
    switch (tape_draw(&world->tape, TAPE_CLIENT, 16)) {
    case 1:
        ask(world, holder);
        break;
    case 2:
        ask(world, holder);
        world_at(world, world->now_us + net_delay_us(world), on_hang_up, NULL, open, 0);
        break;
    case 3:
        on_hang_up(world, NULL, open, 0);
        break;
    case 4:
        on_lurk(world, NULL, open, 0);
        break;
    default:
        break;
    }
}
