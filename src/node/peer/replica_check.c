/* replica_check.c -- see replica_check.h: what a member knows of its own state. */
#include "node/peer/replica_check.h"

#include "base/heap.h"
#include "base/log.h"
#include "node/common/end.h"
#include "node/status/status.h"

/* Of a state that is new. */
static void begin(struct node_check *check, char *note_path)
{
    *check = (struct node_check){.note_path = note_path};
    sm_scrub_init(&check->scrub);
}

void replica_check_open(struct node_check *check, const char *note_path)
{
    begin(check, note_path != NULL ? rk_heap_text(note_path) : NULL);
}

void replica_check_close(struct node_check *check)
{
    sm_scrub_done(&check->scrub);
    rk_heap_free(check->note_path);
}

void replica_check_replaced(struct node_check *check, struct node *node)
{
    const raft_index differs = check->differs;

    sm_scrub_done(&check->scrub);
    begin(check, check->note_path);
    node_status_changed(node);
    if (differs == 0) {
        return;
    }
    rk_log(RK_LOG_INFO, "check", "state_replaced", RK_U64("differed_at", differs), RK_END);
    if (check->note_path != NULL && differs_remove(check->note_path) != RK_OK) {
        node_end(node, RK_IO, "storage_failed", differs);
    }
}

/* -- what this node is told -- */

void replica_check_begin_anew(const struct node_check *check, raft_index index, bool is_repair,
                              struct node *node)
{
    const enum differs what = is_repair ? DIFFERS_REPAIR : DIFFERS_FOUND;

    /* In the node's thread, and with an fsync: nothing else is to be done any more. */
    if (check->note_path != NULL && differs_write(check->note_path, what, index) != RK_OK) {
        node_end(node, RK_IO, "storage_failed", index);
    }
    node_end(node, RK_DIFFERS, is_repair ? "repair_begins" : "state_differs", index);
}

enum differs replica_check_restore(struct node_check *check)
{
    raft_index index = 0;
    const enum differs what =
        check->note_path != NULL ? differs_read(check->note_path, &index) : DIFFERS_NOT;

    if (what == DIFFERS_FOUND || what == DIFFERS_REPAIR) {
        check->differs = index > 0 ? index : 1;
    }
    if (what == DIFFERS_FOUND) {
        rk_log(RK_LOG_ERROR, "check", "differs_and_does_not_serve", RK_U64("index", index), RK_END);
    }
    return what;
}

/* The leader says so with each heartbeat. Whoever asked for it by this node has the answer first. */
static void repair_wanted(struct node_check *check, uint64_t now_ms, struct node *node)
{
    if (check->repair_since_ms == 0) {
        check->repair_since_ms = now_ms;
    }
    if (now_ms - check->repair_since_ms >= NODE_REPAIR_MS) {
        replica_check_begin_anew(check, check->differs, true, node);
    }
}

void replica_check_question(struct node_check *check, const struct node_context *context,
                            const struct wire_envelope *envelope, struct node *node)
{
    const struct wire_check *said = &envelope->check;

    if (context->view.leader != envelope->from) {
        return;
    }
    if (check->differs > 0 && said->is_repair) {
        repair_wanted(check, context->now_ms, node);
    }
    if (check->differs == 0 && said->differs > 0 && said->differs <= context->last_applied) {
        replica_check_begin_anew(check, said->differs, false, node);
    }
}

void replica_check_answer(const struct node_check *check, raft_index asked, struct wire_check *ret)
{
    const struct check_mark *mark = digests_find(&check->digests, asked);

    *ret = (struct wire_check){.differs = check->differs};
    if (mark != NULL) {
        ret->index = mark->index;
        ret->digest = mark->digest;
    }
}

/* -- memory -- */

void replica_check_damaged(const struct node_check *check, const struct node_context *context,
                           raft_index modify_index, struct node *node)
{
    const bool has_other_voters = context->view.config->voters_count > 1;

    rk_log(RK_LOG_ERROR, "check", "memory_damaged", RK_U64("modify_index", modify_index),
           RK_U64("last_applied", context->last_applied), RK_END);
    if (has_other_voters) {
        replica_check_begin_anew(check, context->last_applied, false, node);
    }
    node_end(node, RK_DIFFERS, "memory_damaged", context->last_applied);
}

/* A bit that flipped after the digest was made is in no digest. */
static void scrub_turn(struct node_check *check, const struct node_context *context, struct sm *sm,
                       struct node *node)
{
    raft_index index = 0;

    if (context->now_ms < check->scrub_due_ms) {
        return;
    }
    check->scrub_due_ms = context->now_ms + NODE_SCRUB_MS;
    if (!sm_scrub_step(&check->scrub, sm, NODE_SCRUB_BYTES, &index)) {
        replica_check_damaged(check, context, index, node);
    }
}

void replica_check_turn(struct node_check *check, const struct node_context *context,
                        struct node_peers *peers, struct sm *sm, struct node *node)
{
    if (check->differs == 0) {
        scrub_turn(check, context, sm, node);
    }
    replica_check_round_turn(check, context, peers, node);
}
