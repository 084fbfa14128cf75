/* health.c -- see health.h.
 *
 * The table of nodes follows from the membership and from whom the leader hears; a new leader goes on
 * where the old one stopped. What does not differ is not written: in peace the log gets nothing from here.
 * A node counts as failed once this leader has not heard it for `health-timeout`, counted from when it
 * began to lead: an election, a restart or a short pause of the network ends no session (contract 5.17). */
#include "node/leader/health.h"

#include <string.h>

#include "base/assert.h"
#include "base/log.h"

enum { CHANGES_MAX = RAFT_MEMBERS_MAX };

/* One look, at what it was taken, and what it proposes. Texts point into the membership and into the state. */
struct look {
    const struct node_health *health;
    const struct node_context *context;
    const struct sm *sm;
    const struct node *node;
    struct sm_root root;
    struct sm_command changes[CHANGES_MAX];
    uint32_t changes_count;
};

static struct rk_bytes bytes_of(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)};
}

static bool bytes_are(struct rk_bytes bytes, const char *text)
{
    return bytes.size == strlen(text) && memcmp(bytes.data, text, bytes.size) == 0;
}

static struct sm_command_node *change_add(struct look *look, enum sm_command_type type,
                                          struct rk_bytes name)
{
    RK_ASSERT(look->changes_count < CHANGES_MAX);
    struct sm_command *command = &look->changes[look->changes_count];
    look->changes_count++;
    *command = (struct sm_command){.type = type};
    command->node.term = look->context->view.hard_state.term;
    command->node.name = name;
    return &command->node;
}

/* -- members -- */

/* The member that the name stands for; NULL: nobody, or one that has not been seen yet. Of two, the
 * one that takes the other's place, once it is there. */
static const struct member *member_of(const struct membership *membership, struct rk_bytes name)
{
    const struct member *found = NULL;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member->incarnation != 0 && bytes_are(name, member->name) &&
            (found == NULL || member->replaces == found->id)) {
            found = member;
        }
    }
    return found;
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Since when this leader has not heard the member, as far as it could. */
static uint64_t silent_since_ms(const struct look *look, raft_node_id id)
{
    const uint64_t since_ms = later(look->context->led_since_ms, look->health->since_ms);
    struct raft_peer_view progress;

    return node_progress(look->node, id, &progress) == RK_OK ? later(progress.contact_ms, since_ms)
                                                             : since_ms;
}

/* False: it is too early to say, and what was said stays. */
static bool judge(const struct look *look, raft_node_id id, enum sm_check_status *ret)
{
    if (node_member_answers(look->node, id)) {
        *ret = SM_CHECK_PASSING;
        return true;
    }
    *ret = SM_CHECK_CRITICAL;
    return look->context->now_ms - silent_since_ms(look, id) >=
           look->context->options->health_timeout_ms;
}

static void look_at_member(struct look *look, const struct member *member)
{
    const struct rk_bytes name = bytes_of(member->name);
    struct sm_node known;
    enum sm_check_status status = SM_CHECK_CRITICAL;

    const bool is_known = sm_node_get(&look->root, name, &known);
    if (!judge(look, member->id, &status)) {
        if (!is_known) {
            return;
        }
        status = known.status;
    }
    if (is_known && known.status == SM_CHECK_CRITICAL && sm_tied_count(look->sm, name) > 0) {
        change_add(look, SM_COMMAND_NODE_CLEAR, name);
        return; /* it is not well again before its sessions have gone */
    }
    if (!is_known || known.status != status || known.id != member->id ||
        !bytes_are(known.address, member->peer_address)) {
        struct sm_command_node *set = change_add(look, SM_COMMAND_NODE_SET, name);
        set->status = status;
        set->id = member->id;
        set->address = bytes_of(member->peer_address);
    }
}

/* -- those that are members no more -- */

/* First nothing new may be tied to it, then what is goes, then the node. One that is well until then loses its
 * ID with the first step: what is registered there is as well as before. */
static void look_at_former(struct look *look, const struct sm_node *known)
{
    if (known->status == SM_CHECK_CRITICAL) {
        change_add(look, SM_COMMAND_NODE_CLEAR, known->name)->is_gone = true;
        return;
    }
    struct sm_command_node *set = change_add(look, SM_COMMAND_NODE_SET, known->name);
    set->status = SM_CHECK_CRITICAL;
    set->id = 0;
    set->address = known->address;
}

static bool is_name_of_member(const struct membership *membership, struct rk_bytes name)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (bytes_are(name, membership->members[i].name)) {
            return true;
        }
    }
    return false;
}

static void look_at_formers(struct look *look)
{
    const struct membership *membership = &look->context->membership;
    struct sm_node known = {.name = {.data = NULL, .size = 0}};
    struct rk_bytes tied = {.data = NULL, .size = 0};

    while (look->changes_count < CHANGES_MAX && sm_node_next(&look->root, known.name, &known)) {
        if (!is_name_of_member(membership, known.name)) {
            look_at_former(look, &known);
        }
    }
    while (look->changes_count < CHANGES_MAX && sm_tied_next(look->sm, tied, &tied)) {
        if (!is_name_of_member(membership, tied) && !sm_node_get(&look->root, tied, &known)) {
            change_add(look, SM_COMMAND_NODE_CLEAR, tied);
        }
    }
}

static void look_at_all(struct look *look)
{
    const struct membership *membership = &look->context->membership;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member_of(membership, bytes_of(member->name)) == member) {
            look_at_member(look, member);
        }
    }
    look_at_formers(look);
}

/* -- the turn -- */

static void log_change(const struct sm_command_node *change)
{
    const bool is_critical = change->status == SM_CHECK_CRITICAL;
    char name[RK_NODE_NAME_SIZE_MAX + 1] = "";

    rk_bytes_copy(name, change->name);
    rk_log(is_critical ? RK_LOG_WARN : RK_LOG_INFO, "catalog", "node_status", RK_TEXT("node", name),
           RK_TEXT("status", is_critical ? "critical" : "passing"), RK_END);
}

/* What cannot be taken in now is looked at again: an older member may not be able to read it. */
static void propose(struct node_health *health, const struct look *look, struct node *node)
{
    for (uint32_t i = 0; i < look->changes_count; i++) {
        const struct sm_command *command = &look->changes[i];
        const struct raft_entry_id proposed = node_propose_own(node, command);
        if (proposed.index == 0) {
            return;
        }
        health->proposed = proposed;
        if (command->type == SM_COMMAND_NODE_SET) {
            log_change(&command->node);
        }
    }
}

/* A leader that itself stood still has heard nobody, and cannot know whether anybody spoke. */
static void note_turn(struct node_health *health, uint64_t now_ms)
{
    const uint64_t late_ms = now_ms - health->turned_ms;

    health->turned_ms = now_ms;
    if (late_ms > HEALTH_LOOK_MS + HEALTH_LATE_MS) {
        health->since_ms = now_ms;
    }
}

void health_turn(struct node_health *health, const struct node_context *context,
                 const struct sm *sm, struct node *node)
{
    note_turn(health, context->now_ms);
    if (!context_may_propose(context, health->proposed) || context->now_ms < health->due_ms) {
        return;
    }
    struct look look = {
        .health = health, .context = context, .sm = sm, .node = node, .root = sm_view(sm)};
    look_at_all(&look);
    propose(health, &look, node);
    /* After a change the next look is at what became of it: there may be more to clear. */
    const bool has_changed = !context_may_propose(context, health->proposed);
    health->due_ms = context->now_ms + (has_changed ? 0 : HEALTH_LOOK_MS);
}

uint64_t health_deadline_ms(const struct node_health *health, const struct node_context *context)
{
    return context_may_propose(context, health->proposed)
               ? health->due_ms
               : UINT64_MAX; /* else something else wakes */
}
