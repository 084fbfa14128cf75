#include "node/leader/token_purge.h"

#include "node/peer/member_clocks.h"

enum { SLICE_TOKENS = 512, SLICE_PAUSE_MS = 50, SCAN_PAUSE_MS = 1000 };

uint64_t token_purge_deadline_ms(const struct token_purge *purge)
{
    return context_may_propose(purge->proposals->context, purge->proposed) ? purge->due_ms
                                                                           : UINT64_MAX;
}

/* Returns the number of invalid tokens that it stored in `found`. */
static uint32_t scan_slice(struct token_purge *purge, const struct omap_node *rows,
                           uint64_t wall_ms, uint8_t found[SM_ACL_PURGE_MAX][RK_UUID_SIZE])
{
    struct acl_item token;
    uint32_t count = 0;

    for (uint32_t i = 0; i < SLICE_TOKENS && count < SM_ACL_PURGE_MAX; i++) {
        if (!acl_next(rows, ACL_TOKENS, purge->cursor, &token)) {
            purge->is_scanning = false;
            break;
        }
        purge->cursor = token.id;
        const uint64_t expires_ms = acl_token_ms(&token, ACL_TOKEN_EXPIRES);
        if (!acl_token_is_valid(rows, &token, wall_ms)) {
            memcpy(found[count++], token.id.bytes, RK_UUID_SIZE);
        } else if (expires_ms != 0 && expires_ms < purge->next_expiry_wall_ms) {
            purge->next_expiry_wall_ms = expires_ms;
        }
    }
    return count;
}

void token_purge_turn(struct token_purge *purge)
{
    const struct node_context *context = purge->proposals->context;
    uint8_t found[SM_ACL_PURGE_MAX][RK_UUID_SIZE];

    if (context->now_ms < purge->due_ms || context->now_ms < token_purge_deadline_ms(purge)) {
        return;
    }
    const struct omap_node *rows = sm_registry(context->sm).rows;
    const raft_index index = acl_mark_index(rows, ACL_CHANGED);
    const uint64_t wall_ms = member_clocks_confirmed_ms(purge->proposals->peers, context);

    purge->due_ms = context->now_ms + SCAN_PAUSE_MS;
    if (wall_ms == 0) {
        return;
    }
    if (!purge->is_scanning) {
        if (index == purge->scanned_index && wall_ms < purge->next_expiry_wall_ms) {
            return;
        }
        purge->is_scanning = true;
        purge->cursor = (struct rk_uuid){.bytes = {0}};
        purge->scanned_index = index;
        purge->next_expiry_wall_ms = UINT64_MAX;
    }
    const uint32_t count = scan_slice(purge, rows, wall_ms, found);
    if (count > 0) {
        const struct sm_command command = {
            .type = SM_COMMAND_ACL_PURGE,
            .acl_purge = {.wall_ms = wall_ms,
                          .accessors = {.data = &found[0][0], .size = count * RK_UUID_SIZE}}};
        purge->proposed = proposals_add_own(purge->proposals, &command);
        purge->scanned_index = 0; /* the entry may never commit */
    }
    /* A backlog is drained as fast as the entries commit. */
    if (purge->is_scanning) {
        const bool has_backlog = count == SM_ACL_PURGE_MAX && purge->proposed.index != 0;
        purge->due_ms = context->now_ms + (has_backlog ? 0 : SLICE_PAUSE_MS);
    }
}
