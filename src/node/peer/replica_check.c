#include "node/peer/replica_check.h"

#include "base/assert.h"
#include "base/heap.h"
#include "base/log.h"
#include "node/common/fatal.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"

enum {
    ROUND_TIMEOUTS = 2, /* a round waits this many sync_timeout_ms for missing digests */
    SCRUB_INTERVAL_MS = 100,
    SCRUB_BYTES = 256 << 10, /* verified in each interval */
};

static void reset(struct node_check *check, char *note_path)
{
    *check = (struct node_check){.note_path = note_path};
    sm_scrub_init(&check->scrub);
}

void replica_check_open(struct node_check *check, const char *note_path)
{
    reset(check, note_path != NULL ? rk_heap_text(note_path) : NULL);
}

void replica_check_close(struct node_check *check)
{
    sm_scrub_done(&check->scrub);
    rk_heap_free(check->note_path);
}

void replica_check_replaced(struct node_check *check, struct node_context *context)
{
    const raft_index differs = check->differs;

    sm_scrub_done(&check->scrub);
    reset(check, check->note_path);
    context->is_status_stale = true;
    if (differs == 0) {
        return;
    }
    rk_log(RK_LOG_INFO, "check", "state_replaced", RK_U64("differed_at", differs), RK_END);
    if (check->note_path != NULL && differs_remove(check->note_path) != RK_OK) {
        node_fatal(context, RK_IO, "storage_failed", differs);
    }
}

/* -- divergence of this node -- */

static _Noreturn void restart_diverged(const struct node_check *check, raft_index index,
                                       bool is_repair, struct node_context *context)
{
    const enum differs what = is_repair ? DIFFERS_REPAIR : DIFFERS_FOUND;

    /* This syncs on the node thread, which has nothing else left to do. */
    if (check->note_path != NULL && differs_write(check->note_path, what, index) != RK_OK) {
        node_fatal(context, RK_IO, "storage_failed", index);
    }
    node_fatal(context, RK_DIFFERS, is_repair ? "repair_begins" : "state_differs", index);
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

/* The leader repeats the request in every heartbeat. */
static void repair_when_due(struct node_check *check, struct node_context *context)
{
    if (check->repair_since_ms == 0) {
        check->repair_since_ms = context->now_ms;
    }
    if (context->now_ms - check->repair_since_ms >= NODE_REPAIR_MS) {
        restart_diverged(check, check->differs, true, context);
    }
}

void replica_check_on_request(struct node_check *check, struct node_context *context,
                              const struct wire_envelope *envelope)
{
    const struct wire_check *request = &envelope->check;

    if (context->view.leader != envelope->from) {
        return;
    }
    if (check->differs > 0 && request->is_repair) {
        repair_when_due(check, context);
    }
    if (check->differs == 0 && request->differs > 0 && request->differs <= context->last_applied) {
        restart_diverged(check, request->differs, false, context);
    }
}

void replica_check_answer(const struct node_check *check, raft_index index, struct wire_check *ret)
{
    const struct check_mark *mark = digests_find(&check->digests, index);

    *ret = (struct wire_check){.differs = check->differs};
    if (mark != NULL) {
        ret->index = mark->index;
        ret->digest = mark->digest;
    }
}

/* -- memory corruption -- */

void replica_check_damaged(const struct node_check *check, struct node_context *context,
                           raft_index modify_index)
{
    const bool has_other_voters = context->view.config->voters_count > 1;

    rk_log(RK_LOG_ERROR, "check", "memory_damaged", RK_U64("modify_index", modify_index),
           RK_U64("last_applied", context->last_applied), RK_END);
    if (has_other_voters) {
        restart_diverged(check, context->last_applied, false, context);
    }
    node_fatal(context, RK_DIFFERS, "memory_damaged", context->last_applied);
}

/* The digest does not reflect a bit that flips after the item was written. */
static void scrub_turn(struct node_check *check, struct node_context *context)
{
    raft_index index = 0;

    if (context->now_ms < check->scrub_due_ms) {
        return;
    }
    check->scrub_due_ms = context->now_ms + SCRUB_INTERVAL_MS;
    if (!sm_scrub_step(&check->scrub, context->sm, SCRUB_BYTES, &index)) {
        replica_check_damaged(check, context, index);
    }
}

/* -- comparison on the leader -- */

void replica_check_request(const struct node_check *check, const struct peer *peer,
                           struct wire_check *ret)
{
    *ret = (struct wire_check){
        .index = check->round_index,
        .differs = peer->differs == 0 ? peer->found_to_differ : 0,
        .is_repair = peer->is_repair_wanted,
    };
}

void replica_check_on_response(struct peer *peer, const struct wire_check *response,
                               struct node_context *context)
{
    peer->check = (struct check_mark){.index = response->index, .digest = response->digest};
    if (peer->differs != response->differs) {
        peer->differs = response->differs;
        peer->is_repair_wanted = peer->is_repair_wanted && response->differs > 0;
        peer->found_to_differ = 0;
        context->is_status_stale = true;
    }
}

/* The digest of a member that already knows of its divergence is not counted. */
static struct digest_report report_of(const struct node_check *check, raft_node_id id, bool is_own,
                                      const struct node_peers *peers)
{
    const struct peer *peer = peers_find(peers, id);
    const struct check_mark *mark = peer != NULL && peer->differs == 0 ? &peer->check : NULL;

    if (is_own) {
        mark = digests_find(&check->digests, check->compared);
    }
    const bool is_known = mark != NULL && mark->index == check->compared;
    return (struct digest_report){
        .id = id, .is_known = is_known, .digest = is_known ? mark->digest : 0};
}

static void log_verdict(const struct member *member, enum verdict verdict, raft_index index)
{
    if (verdict == VERDICT_UNDECIDED) {
        rk_log(RK_LOG_ERROR, "check", "replicas_differ", RK_TEXT("member", member->name),
               RK_U64("index", index),
               RK_TEXT("meaning", "no quorum agrees on a state, so the correct one is unknown"),
               RK_END);
    } else if (verdict == VERDICT_DIVERGED) {
        rk_log(RK_LOG_ERROR, "check", "replica_differs", RK_TEXT("member", member->name),
               RK_U64("index", index), RK_END);
    }
}

static void compare(const struct node_check *check, struct node_context *context,
                    struct node_peers *peers)
{
    const struct membership *membership = &context->membership;
    struct digest_report reports[RAFT_MEMBERS_MAX];
    bool has_leader_diverged = false;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const raft_node_id id = membership->members[i].id;
        reports[i] = report_of(check, id, id == context->id, peers);
    }
    digests_compare(context->view.config, context->id, reports, membership->members_count);
    for (uint32_t i = 0; i < membership->members_count; i++) {
        log_verdict(&membership->members[i], reports[i].verdict, check->compared);
        if (reports[i].verdict != VERDICT_DIVERGED) {
            continue;
        }
        if (reports[i].id == context->id) {
            has_leader_diverged = true;
        } else {
            struct peer *peer = peers_find(peers, reports[i].id);
            RK_ASSERT(peer != NULL); /* it has reported a digest */
            peer->found_to_differ = check->compared;
            context->is_status_stale = true;
        }
    }
    if (has_leader_diverged) { /* last, because it ends the process */
        restart_diverged(check, check->compared, false, context);
    }
}

static bool have_all_reported(const struct node_check *check, const struct node_context *context,
                              const struct node_peers *peers)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        const struct peer *peer = &peers->items[i];
        if (peer->differs == 0 && peer->check.index != check->round_index &&
            member_is_reachable(context, peer->id)) {
            return false;
        }
    }
    return true;
}

static void round_turn(struct node_check *check, struct node_context *context,
                       struct node_peers *peers)
{
    const uint64_t timeout_ms = ROUND_TIMEOUTS * context->view.sync_timeout_ms;

    if (!context_is_leader(context) || peers->count == 0) {
        check->round_index = 0;
        return;
    }
    if (check->round_index > 0 && (have_all_reported(check, context, peers) ||
                                   context->now_ms >= check->round_since_ms + timeout_ms)) {
        check->compared = check->round_index;
        check->round_index = 0;
        compare(check, context, peers);
    }
    if (check->round_index == 0 && check->digests.newest > check->compared) {
        check->round_index = check->digests.newest;
        check->round_since_ms = context->now_ms;
    }
}

void replica_check_turn(struct node_check *check, struct node_context *context,
                        struct node_peers *peers)
{
    if (check->differs == 0) {
        scrub_turn(check, context);
    }
    round_turn(check, context, peers);
}
