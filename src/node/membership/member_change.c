#include "node/membership/member_change.h"

#include <string.h>

#include "base/assert.h"
#include "node/membership/config_edit.h"
#include "raft/quorum.h"

/* -- refusals -- */

static bool refuse(struct admin_outcome *outcome, enum admin_refusal refusal, const char *who)
{
    RK_ASSERT(strlen(who) < sizeof(outcome->who));
    outcome->refusal = refusal;
    memcpy(outcome->who, who, strlen(who) + 1);
    return false;
}

static bool refuse_numbers(struct admin_outcome *outcome, enum admin_refusal refusal,
                           const uint64_t numbers[3])
{
    memcpy(outcome->numbers, numbers, sizeof(outcome->numbers));
    return refuse(outcome, refusal, "");
}

/* -- looking -- */

static const struct member *candidate_of(const struct membership *membership)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (membership->members[i].wants_vote) {
            return &membership->members[i];
        }
    }
    return NULL;
}

/* The new half must be able to decide, and to elect, with those that answer now (pitfalls 87, 90). */
static bool half_is_sound(const struct membership *now, const struct member_facts *facts,
                          const struct membership *next, struct admin_outcome *outcome)
{
    const struct member_votes votes = member_votes_count(next, now, facts);

    if (votes.voters == 0) {
        return refuse(outcome, ADMIN_LAST_VOTER, "");
    }
    if (votes.voters > RAFT_VOTERS_MAX) {
        return refuse(outcome, ADMIN_TOO_MANY_VOTERS, "");
    }
    if (votes.able < quorum_size(votes.voters)) {
        const uint64_t numbers[3] = {votes.able, votes.voters, quorum_size(votes.voters)};
        return refuse_numbers(outcome, ADMIN_QUORUM_LOST, numbers);
    }
    return true;
}

/* -- what is asked for -- */

static uint32_t voters_after(const struct membership *membership)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        count += member->is_voter || member->wants_vote ? 1 : 0;
        count -= member->wants_vote && member->replaces != 0 ? 1 : 0;
    }
    return count;
}

static bool add_new(struct membership *next, const struct admin_item *item,
                    const struct member *replaced, struct admin_outcome *outcome)
{
    struct member member = {
        .id = item->id,
        .is_learner = true,
        .wants_vote = !item->stays_learner,
        .replaces = replaced != NULL ? replaced->id : 0,
    };

    memcpy(member.name, item->name, sizeof(member.name));
    memcpy(member.peer_address, item->peer_address, sizeof(member.peer_address));
    RK_ASSERT(member_texts_are_legal(&member)); /* the resource has looked */
    const enum rk_status status = membership_add(next, &member);
    if (status == RK_TOO_LARGE) {
        return refuse(outcome, ADMIN_TOO_MANY_LEARNERS, "");
    }
    if (status == RK_CONFLICT) {
        const struct member *same = membership_by_name(next, item->name);
        return same != NULL && same->id != member.replaces
                   ? refuse(outcome, ADMIN_NAME_TAKEN, item->name)
                   : refuse(outcome, ADMIN_ADDRESS_TAKEN, item->peer_address);
    }
    return voters_after(next) <= RAFT_VOTERS_MAX || refuse(outcome, ADMIN_TOO_MANY_VOTERS, "");
}

static bool promote(const struct membership *now, const struct member_facts *facts,
                    struct membership *next, const struct member *member,
                    struct admin_outcome *outcome)
{
    const uint32_t place = member_position(now, member->id);

    if (!member->is_learner) {
        return refuse(outcome, ADMIN_ALREADY_VOTER, member->name);
    }
    if (!facts->members[place].is_caught_up) {
        outcome->numbers[0] = facts->members[place].match_index;
        outcome->numbers[1] = facts->last_index;
        return refuse(outcome, ADMIN_NOT_CAUGHT_UP, member->name);
    }
    joint_enter(next);
    member_promote(&next->members[place]);
    return true;
}

static bool is_replaced(const struct membership *membership, raft_node_id id)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (membership->members[i].replaces == id) {
            return true;
        }
    }
    return false;
}

/* A voter's place is taken by a learner that wants its vote; a learner's by a learner, at once. */
static bool replace(struct membership *next, const struct admin_item *item,
                    const struct member *member, struct admin_outcome *outcome)
{
    struct admin_item fresh = *item;

    if (!member->is_learner) {
        return add_new(next, &fresh, member, outcome);
    }
    fresh.stays_learner = !member->wants_vote;
    member_remove(next, member->id);
    return add_new(next, &fresh, NULL, outcome);
}

/* Its directory stays, so its id, its incarnation and its vote do. Nothing is counted on it before the
 * change is committed: see bootstrap/join.c. */
static bool move(struct membership *next, const struct admin_item *item,
                 const struct member *member, struct admin_outcome *outcome)
{
    const struct member *there = member_find_at(next, item->peer_address);

    if (there != NULL && there->id != member->id) {
        return refuse(outcome, ADMIN_ADDRESS_TAKEN, item->peer_address);
    }
    memcpy(next->members[member_position(next, member->id)].peer_address, item->peer_address,
           sizeof(item->peer_address));
    return true;
}

static bool plan_replace(const struct membership *now, const struct member_facts *facts,
                         const struct admin_item *item, const struct member *member,
                         struct membership *next, struct admin_outcome *outcome)
{
    if (is_replaced(next, member->id)) {
        return refuse(outcome, ADMIN_IN_FLIGHT, member->name);
    }
    if (facts->members[member_position(now, member->id)].is_there &&
        strcmp(item->peer_address, member->peer_address) == 0) {
        return refuse(outcome, ADMIN_STILL_ANSWERS,
                      member->name); /* nobody new can come up there */
    }
    return replace(next, item, member, outcome);
}

/* Of a member that stays who it is, or goes. */
static bool plan_known(const struct membership *now, const struct member_facts *facts,
                       enum admin_type type, struct admin_item *item, const struct member *member,
                       struct membership *next, struct admin_outcome *outcome)
{
    item->id = member->id;
    memcpy(item->name, member->name, sizeof(item->name));
    if (type == ADMIN_MOVE) {
        return facts->members[member_position(now, member->id)].is_alive
                   ? refuse(outcome, ADMIN_NOT_MOVED, member->name)
                   : move(next, item, member, outcome);
    }
    memcpy(item->peer_address, member->peer_address, sizeof(item->peer_address));
    if (type == ADMIN_PROMOTE) {
        return promote(now, facts, next, member, outcome);
    }
    RK_ASSERT(type == ADMIN_REMOVE);
    member_remove(next, member->id);
    return true;
}

static bool plan_item(const struct membership *now, const struct member_facts *facts,
                      enum admin_type type, struct admin_item *item, struct membership *next,
                      struct admin_outcome *outcome)
{
    if (type == ADMIN_ADD) {
        return add_new(next, item, NULL, outcome);
    }
    const struct member *member = member_find(now, item);
    if (member == NULL || membership_by_id(next, member->id) == NULL) {
        return refuse(outcome, ADMIN_UNKNOWN_NODE, item->who);
    }
    return type == ADMIN_REPLACE ? plan_replace(now, facts, item, member, next, outcome)
                                 : plan_known(now, facts, type, item, member, next, outcome);
}

/* While one change goes on, all that may begin is to give it up: the removal of a learner. */
static bool may_begin(const struct membership *now, const struct member_facts *facts,
                      const struct admin_request *request, struct admin_outcome *outcome)
{
    const struct member *candidate = candidate_of(now);

    if (request->has_cas && request->cas != facts->config_index) {
        outcome->numbers[0] = facts->config_index;
        return refuse(outcome, ADMIN_INDEX_DIFFERS, "");
    }
    if (!facts->is_config_committed || now->is_joint) {
        return refuse(outcome, ADMIN_IN_FLIGHT, "");
    }
    for (uint32_t i = 0; i < request->items_count && candidate != NULL; i++) {
        const struct member *member = member_find(now, &request->items[i]);
        if (request->type != ADMIN_REMOVE || (member != NULL && !member->is_learner)) {
            return refuse(outcome, ADMIN_IN_FLIGHT, candidate->name);
        }
    }
    return true;
}

bool member_change_plan(const struct membership *now, const struct member_facts *facts,
                        struct admin_request *request, struct membership *next,
                        struct admin_outcome *outcome)
{
    RK_ASSERT(request->items_count > 0 && request->items_count <= RAFT_VOTERS_MAX);
    if (!may_begin(now, facts, request, outcome)) {
        return false;
    }
    *next = *now;
    for (uint32_t i = 0; i < request->items_count; i++) {
        if (!plan_item(now, facts, request->type, &request->items[i], next, outcome)) {
            return false;
        }
    }
    return !next->is_joint || half_is_sound(now, facts, next, outcome);
}

/* -- what is due -- */

static bool are_caught_up(const struct membership *now, const struct member_facts *facts)
{
    for (uint32_t i = 0; i < now->members_count; i++) {
        if (now->members[i].wants_vote && !facts->members[i].is_caught_up) {
            return false;
        }
    }
    return true;
}

/* Who wants a vote gets it, and whom they replace loses theirs. */
static void give_votes(struct membership *next)
{
    joint_enter(next);
    for (uint32_t i = 0; i < next->members_count; i++) {
        struct member *member = &next->members[i];
        if (member->wants_vote) {
            member_promote(member);
            if (member->replaces != 0) {
                next->members[member_position(next, member->replaces)].is_voter = false;
            }
        }
    }
}

bool member_change_due(const struct membership *now, const struct member_facts *facts,
                       struct membership *next)
{
    struct admin_outcome outcome = {.refusal = ADMIN_ALLOWED};

    if (!facts->is_config_committed) {
        return false;
    }
    *next = *now;
    if (now->is_joint) {
        joint_leave(next);
        return true;
    }
    if (candidate_of(now) == NULL || !are_caught_up(now, facts)) {
        return false;
    }
    give_votes(next);
    return half_is_sound(now, facts, next, &outcome);
}
