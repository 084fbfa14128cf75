#include "node/leader/health.h"

#include <string.h>

#include "base/assert.h"
#include "base/equal.h"
#include "base/log.h"
#include "base/min.h"
#include "node/peer/member_health.h"
#include "node/peer/peers.h"
#include "registry/read.h"
#include "registry/report.h"
#include "statemachine/sm.h"

enum { CHANGES_MAX = RAFT_MEMBERS_MAX };

_Static_assert(RAFT_MEMBERS_MAX + CHANGES_MAX <= REGISTRY_REPORT_ITEMS_MAX,
               "the handovers of a scan fit into one report");

/* One scan and the commands that it proposes. Their strings point into the configuration and the state. */
struct scan {
    const struct node_context *context;
    const struct node_peers *peers;
    uint64_t resumed_ms;
    struct sm_root root;
    struct sm_command changes[CHANGES_MAX];
    uint32_t changes_count;
    struct rk_buf handovers; /* report items, at most one for each member or change */
};

static struct sm_command_node *change_add(struct scan *scan, enum sm_command_type type,
                                          struct rk_bytes name)
{
    RK_ASSERT(scan->changes_count < CHANGES_MAX);
    struct sm_command *command = &scan->changes[scan->changes_count];
    scan->changes_count++;
    *command = (struct sm_command){.type = type};
    command->node.term = scan->context->view.hard_state.term;
    command->node.name = name;
    return &command->node;
}

/* -- members -- */

/* Returns the member of this name, or NULL if none has joined. A replacement takes over the name of the old
 * member when it joins. */
static const struct member *member_of(const struct membership *membership, struct rk_bytes name)
{
    const struct member *found = NULL;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member->incarnation != 0 && rk_bytes_equal_text(name, member->name) &&
            (found == NULL || member->replaces == found->id)) {
            found = member;
        }
    }
    return found;
}

/* The member's last response, or the time from which this leader could have received one. */
static uint64_t last_contact_ms(const struct scan *scan, raft_node_id id)
{
    const uint64_t since_ms = rk_max_u64(scan->context->led_since_ms, scan->resumed_ms);
    struct raft_peer_view progress;

    return raft_peer_view(scan->context->raft, id, &progress) == RK_OK
               ? rk_max_u64(progress.contact_ms, since_ms)
               : since_ms;
}

/* Returns false if the member is unreachable but has not timed out yet. It then keeps its status. */
static bool detect_status(const struct scan *scan, raft_node_id id, enum sm_check_status *ret)
{
    if (member_is_reachable(scan->context, id)) {
        *ret = SM_CHECK_PASSING;
        return true;
    }
    *ret = SM_CHECK_CRITICAL;
    return scan->context->now_ms - last_contact_ms(scan, id) >=
           scan->context->options->health_timeout_ms;
}

static bool has_checks(const struct registry_root *registry)
{
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_all(&walk, registry, REGISTRY_CHECK, (struct rk_bytes){.size = 0});
    return registry_walk_next(&walk, &check);
}

/* Takes an unreachable member off the roster, so that others run its health checks. A request to the
 * member must have failed; being slow is not enough. */
static void hand_over_checks(struct scan *scan, const struct member *member)
{
    const struct peer *peer = peers_find(scan->peers, member->id);
    const struct rk_bytes name = rk_bytes_of(member->name);

    if (peer != NULL && peer->health.failures > 0 &&
        scan->context->now_ms - last_contact_ms(scan, member->id) >= HEALTH_HANDOVER_MS &&
        registry_doubt_index(&scan->root.registry, name) == 0 && has_checks(&scan->root.registry)) {
        registry_report_put(&scan->handovers,
                            &(struct registry_report){.verb = REGISTRY_REPORT_DOUBT, .node = name});
    }
}

static void scan_member(struct scan *scan, const struct member *member)
{
    const struct rk_bytes name = rk_bytes_of(member->name);
    struct sm_node known;
    enum sm_check_status status = SM_CHECK_CRITICAL;

    const bool is_known = sm_node_get(&scan->root, name, &known);
    if (!detect_status(scan, member->id, &status)) {
        if (!is_known) {
            return;
        }
        status = known.status;
    }
    if (is_known && known.status == SM_CHECK_CRITICAL &&
        sm_tied_count(scan->context->sm, name) > 0) {
        change_add(scan, SM_COMMAND_NODE_CLEAR, name);
        return; /* it may pass again only after its sessions are invalidated */
    }
    if (!is_known || known.status != status || known.id != member->id ||
        !rk_bytes_equal_text(known.address, member->peer_address)) {
        struct sm_command_node *set = change_add(scan, SM_COMMAND_NODE_SET, name);
        set->status = status;
        set->id = member->id;
        set->address = rk_bytes_of(member->peer_address);
    }
}

static void scan_members(struct scan *scan)
{
    const struct membership *membership = &scan->context->membership;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member_of(membership, rk_bytes_of(member->name)) == member) {
            scan_member(scan, member);
            hand_over_checks(scan, member);
        }
    }
}

/* -- former members -- */

/* The node first becomes critical, so that no new session can be tied to it. Then its sessions are invalidated
 * and its row is removed. ID 0 records that it was passing until then, so its services keep their health. */
static void remove_former_member(struct scan *scan, const struct sm_node *known)
{
    if (known->status == SM_CHECK_CRITICAL) {
        change_add(scan, SM_COMMAND_NODE_CLEAR, known->name)->is_gone = true;
        if (registry_doubt_index(&scan->root.registry, known->name) != 0) {
            registry_report_put(
                &scan->handovers,
                &(struct registry_report){.verb = REGISTRY_REPORT_TRUST, .node = known->name});
        }
        return;
    }
    struct sm_command_node *set = change_add(scan, SM_COMMAND_NODE_SET, known->name);
    set->status = SM_CHECK_CRITICAL;
    set->id = 0;
    set->address = known->address;
}

static bool is_name_of_member(const struct membership *membership, struct rk_bytes name)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (rk_bytes_equal_text(name, membership->members[i].name)) {
            return true;
        }
    }
    return false;
}

static void scan_former_members(struct scan *scan)
{
    const struct membership *membership = &scan->context->membership;
    struct sm_node known = {.name = {.data = NULL, .size = 0}};
    struct rk_bytes tied = {.data = NULL, .size = 0};

    while (scan->changes_count < CHANGES_MAX && sm_node_next(&scan->root, known.name, &known)) {
        if (!is_name_of_member(membership, known.name)) {
            remove_former_member(scan, &known);
        }
    }
    while (scan->changes_count < CHANGES_MAX && sm_tied_next(scan->context->sm, tied, &tied)) {
        if (!is_name_of_member(membership, tied) && !sm_node_get(&scan->root, tied, &known)) {
            change_add(scan, SM_COMMAND_NODE_CLEAR, tied);
        }
    }
}

/* -- the event loop -- */

static void log_change(const struct sm_command_node *change)
{
    const bool is_critical = change->status == SM_CHECK_CRITICAL;
    char name[RK_NODE_NAME_SIZE_MAX + 1] = "";

    rk_bytes_copy(name, change->name);
    rk_log(is_critical ? RK_LOG_WARN : RK_LOG_INFO, "catalog", "node_status", RK_TEXT("node", name),
           RK_TEXT("status", is_critical ? "critical" : "passing"), RK_END);
}

static void propose_handovers(struct node_health *health, struct rk_bytes items)
{
    const struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT, .reports = items};
    const struct raft_entry_id proposed = proposals_add_own(health->proposals, &command);
    struct registry_report report;

    if (proposed.index == 0) {
        return;
    }
    health->proposed = proposed;
    while (registry_report_next(&items, &report)) {
        char name[RK_NODE_NAME_SIZE_MAX + 1] = "";
        rk_bytes_copy(name, report.node);
        if (report.verb == REGISTRY_REPORT_DOUBT) {
            rk_log(RK_LOG_WARN, "checks", "checks_handed_over", RK_TEXT("member", name), RK_END);
        }
    }
}

/* A command may be rejected, for example because the disks are full. The next scan retries it. */
static void propose(struct node_health *health, const struct scan *scan)
{
    if (scan->handovers.size > 0) {
        propose_handovers(health, rk_buf_bytes(&scan->handovers));
    }
    for (uint32_t i = 0; i < scan->changes_count; i++) {
        const struct sm_command *command = &scan->changes[i];
        const struct raft_entry_id proposed = proposals_add_own(health->proposals, command);
        if (proposed.index == 0) {
            return;
        }
        health->proposed = proposed;
        if (command->type == SM_COMMAND_NODE_SET) {
            log_change(&command->node);
        }
    }
}

void health_turn(struct node_health *health)
{
    const struct node_context *context = health->proposals->context;

    /* A stalled leader received no responses, which says nothing about the other members. */
    if (context->now_ms - health->last_turn_ms > HEALTH_SCAN_MS + HEALTH_STALL_MS) {
        health->resumed_ms = context->now_ms;
    }
    health->last_turn_ms = context->now_ms;
    if (context->now_ms < health_deadline_ms(health)) {
        return;
    }
    struct scan scan = {.context = context,
                        .peers = health->proposals->peers,
                        .resumed_ms = health->resumed_ms,
                        .root = sm_view(context->sm)};
    rk_buf_init(&scan.handovers, REGISTRY_REPORT_SIZE_MAX);
    scan_members(&scan);
    scan_former_members(&scan);
    propose(health, &scan);
    rk_buf_done(&scan.handovers);
    /* Scan again as soon as the changes are applied: there may be more sessions to invalidate. */
    const bool has_changed = !context_may_propose(context, health->proposed);
    health->due_ms = context->now_ms + (has_changed ? 0 : HEALTH_SCAN_MS);
}

uint64_t health_deadline_ms(const struct node_health *health)
{
    return context_may_propose(health->proposals->context, health->proposed) ? health->due_ms
                                                                             : UINT64_MAX;
}
