/*   move   u8 kind, u8 own_health, u8 health_before, u8 reason, text node, text service ID,
 *          and u32 slot if MOVE_HAS_SLOT is added to the kind
 *   plan   text name, u64 seen_index, u8 verdict, u8 flags, u32 ready_count, u32 tolerated_count, part moves,
 *          traffic (traffic.c) with PLAN_HAS_TRAFFIC, and harm (harm.c) with PLAN_HAS_HARM
 */
#include "statemachine/apps/plan.h"

#include "base/min.h"
#include "statemachine/apps/record.h"

enum { MOVE_HAS_SLOT = 4 };
enum { PLAN_IS_FILLED = 1, PLAN_IS_STALLED = 2, PLAN_HAS_TRAFFIC = 4, PLAN_HAS_HARM = 8 };

static bool has_slot(const struct sm_move *move)
{
    return move->kind != SM_MOVE_FAIL && move->slot != sm_app_implied_slot(move->health_before);
}

void sm_move_append(const struct sm_move *move, struct rk_buf *moves)
{
    const uint8_t fixed[] = {(uint8_t)(move->kind | (has_slot(move) ? MOVE_HAS_SLOT : 0)),
                             (uint8_t)move->own_health, (uint8_t)move->health_before,
                             (uint8_t)move->reason};

    rk_buf_append(moves, fixed, sizeof(fixed));
    sm_app_text_write(moves, move->node);
    sm_app_text_write(moves, move->service_id);
    if (has_slot(move)) {
        rk_write_u32(moves, move->slot);
    }
}

bool sm_move_next(struct rk_bytes *rest, struct sm_move *ret)
{
    struct rk_reader in = {.rest = *rest};
    const uint8_t kind = rk_read_u8(&in, 0, MOVE_HAS_SLOT | SM_MOVE_RELEASE);

    ret->kind = (enum sm_move_kind)(kind & ~MOVE_HAS_SLOT);
    ret->own_health = (enum sm_app_health)rk_read_u8(&in, 0, SM_APP_MAINTENANCE);
    ret->health_before = (enum sm_app_health)rk_read_u8(&in, 0, SM_APP_MAINTENANCE);
    ret->reason = (enum sm_rollout_reason)rk_read_u8(&in, 0, SM_ROLLOUT_SILENT);
    ret->node = sm_app_text_read(&in);
    ret->service_id = sm_app_text_read(&in);
    ret->slot = (kind & MOVE_HAS_SLOT) != 0 ? rk_read_u32(&in, 0, UINT32_MAX)
                                            : sm_app_implied_slot(ret->health_before);
    *rest = in.rest;
    return !in.has_failed;
}

void sm_plan_append(const struct sm_plan *plan, struct rk_buf *plans)
{
    sm_app_text_write(plans, plan->name);
    rk_write_u64(plans, plan->seen_index);
    rk_buf_append_byte(plans, (uint8_t)plan->verdict);
    rk_buf_append_byte(plans,
                       (uint8_t)((plan->is_filled ? PLAN_IS_FILLED : 0) |
                                 (plan->is_stalled ? PLAN_IS_STALLED : 0) |
                                 (plan->traffic.state != SM_TRAFFIC_NONE ? PLAN_HAS_TRAFFIC : 0) |
                                 (plan->harm.phase != SM_HARM_NONE ? PLAN_HAS_HARM : 0)));
    rk_write_u32(plans, plan->ready_count);
    rk_write_u32(plans, plan->tolerated_count);
    registry_part_put(plans, plan->moves);
    sm_traffic_write(plans, &plan->traffic);
    sm_harm_write(plans, &plan->harm);
}

bool sm_plan_next(struct rk_bytes *rest, struct sm_plan *ret)
{
    struct rk_reader in = {.rest = *rest};
    struct sm_move move;

    ret->name = sm_app_text_read(&in);
    ret->seen_index = rk_read_u64(&in, 0, UINT64_MAX);
    ret->verdict = (enum sm_plan_verdict)rk_read_u8(&in, 0, SM_PLAN_ASK);
    const uint8_t flags =
        rk_read_u8(&in, 0, PLAN_IS_FILLED | PLAN_IS_STALLED | PLAN_HAS_TRAFFIC | PLAN_HAS_HARM);
    ret->is_filled = (flags & PLAN_IS_FILLED) != 0;
    ret->is_stalled = (flags & PLAN_IS_STALLED) != 0;
    ret->ready_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->tolerated_count = rk_read_u32(&in, 0, UINT32_MAX);
    ret->moves = rk_read_bytes(&in, rk_read_u32(&in, 0, RK_COMMAND_SIZE_MAX));
    ret->traffic = (struct sm_traffic){.state = SM_TRAFFIC_NONE};
    if ((flags & PLAN_HAS_TRAFFIC) != 0) {
        sm_traffic_read(&in, &ret->traffic);
    }
    ret->harm = (struct sm_harm){.phase = SM_HARM_NONE};
    if ((flags & PLAN_HAS_HARM) != 0) {
        sm_harm_read(&in, &ret->harm);
    }
    struct rk_bytes moves = ret->moves;
    for (uint32_t count = 0; moves.size > 0; count++) {
        if (count == SM_PLAN_MOVES_MAX || !sm_move_next(&moves, &move)) {
            return false;
        }
    }
    *rest = in.rest;
    return !in.has_failed && sm_app_name_is_valid(ret->name);
}
