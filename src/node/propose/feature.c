/* feature.c -- see feature.h.
 *
 * Every message says up to which level its sender reads (statemachine/feature.h). The first write that
 * needs more than the cluster's level makes the leader raise it, if all members, learners too, answer
 * and have said that they read so much; the write goes after the raise. Until all can read what is
 * new, the level stays, and a cluster can go back to the version before; the leader's own catalog
 * (health.c) is the first to want more.
 *
 * What the leader has applied is what counts: an entry that raises may still be lost before it is
 * committed, and a write behind it with it, but nothing that needs it can be without it. */
#include "node/propose/feature.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/frame.h"
#include "base/log.h"
#include "statemachine/feature.h"

enum { HEAR_TIMEOUTS = 2 }; /* election timeouts in which all members have been heard */

/* 0: it has not said so to this node, or is not there. */
static uint32_t level_of_member(const struct node_context *context, raft_node_id id,
                                struct node *node)
{
    return id == context->id ? context->options->feature_level_max : node_member_level(node, id);
}

/* One that cannot read the level, or is not there to say so: *ret_level is then 0. NULL: none. */
static const struct member *member_behind(const struct node_context *context, uint32_t level,
                                          struct node *node, uint32_t *ret_level)
{
    const struct member *silent = NULL;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const struct member *member = &context->membership.members[i];
        *ret_level = level_of_member(context, member->id, node);
        if (*ret_level > 0 && *ret_level < level) {
            return member;
        }
        silent = *ret_level == 0 ? member : silent;
    }
    *ret_level = 0;
    return silent;
}

static void raise_level(struct node_feature *feature, uint32_t level, struct node *node)
{
    const struct sm_command command = {.type = SM_COMMAND_FEATURE_LEVEL,
                                       .feature_level.level = level};

    feature->is_raising = true;
    feature->proposed = node_propose_own(node, &command);
    feature->is_raising = false;
    if (feature->proposed.index != 0) {
        rk_log(RK_LOG_INFO, "feature", "level_raised", RK_U64("level", level),
               RK_U64("index", feature->proposed.index), RK_END);
    }
}

/* The log says so once; each writer is told. */
static void say_behind(struct node_feature *feature, const struct member *member,
                       uint32_t member_level, uint32_t level)
{
    char reason[sizeof(feature->reason)];

    if (member_level == 0) {
        (void)snprintf(reason, sizeof(reason),
                       "member \"%s\" has not said that it can read this (feature level %u)",
                       member->name, level);
    } else {
        (void)snprintf(
            reason, sizeof(reason),
            "member \"%s\" is too old to read this: feature level %u is needed, it has %u",
            member->name, level, member_level);
    }
    if (strcmp(reason, feature->reason) != 0) {
        rk_log(RK_LOG_WARN, "feature", "write_refused", RK_TEXT("reason", reason), RK_END);
        memcpy(feature->reason, reason, sizeof(reason));
    }
}

/* Members that are there answer heartbeats within this time of a leader's first turn. */
static bool is_hearing(const struct node_context *context)
{
    return context->now_ms <
           context->led_since_ms + (uint64_t)HEAR_TIMEOUTS * context->options->election_timeout_ms;
}

static enum rk_status gate(struct node_feature *feature, const struct node_context *context,
                           uint32_t level, struct node *node)
{
    uint32_t member_level = 0;

    if (context_is_under_way(context, feature->proposed)) {
        return RK_NOT_LEADER;
    }
    const struct member *behind = member_behind(context, level, node, &member_level);
    if (behind == NULL) {
        raise_level(feature, level, node);
        return RK_NOT_LEADER;
    }
    if (member_level == 0 && is_hearing(context)) {
        return RK_NOT_LEADER;
    }
    say_behind(feature, behind, member_level, level);
    return RK_BEHIND;
}

enum rk_status feature_gate(struct node_feature *feature, const struct node_context *context,
                            uint32_t cluster_level, struct rk_bytes command, struct node *node)
{
    const uint32_t level = feature_level_of_command(command);

    RK_ASSERT(level > 0); /* what this version does not know it does not propose */
    if (level <= cluster_level || feature->is_raising) {
        return RK_OK;
    }
    return gate(feature, context, level, node);
}

void feature_fall_back(const struct node_context *context, uint32_t cluster_level,
                       uint32_t leader_level, struct rk_buf *frame, struct node *node)
{
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(frame));
    const uint32_t level = feature_level_of_command(command);
    uint32_t member_level = 0;

    if (level <= cluster_level) {
        return;
    }
    const bool is_readable = context->view.role == RAFT_LEADER
                                 ? member_behind(context, level, node, &member_level) == NULL
                                 : level <= leader_level;
    if (!is_readable && feature_command_downgrade(frame->data + (command.data - frame->data),
                                                  command.size, cluster_level)) {
        frame->size -= RK_FRAME_CHECK_SIZE;
        rk_frame_end(frame, 0);
    }
}

bool feature_may_forward(struct node_feature *feature, const struct node_context *context,
                         uint32_t leader_level, struct rk_bytes command)
{
    const uint32_t level = feature_level_of_command(command);
    const struct member *leader = membership_by_id(&context->membership, context->view.leader);

    if (leader == NULL || leader_level == 0 || level <= leader_level) {
        return true;
    }
    say_behind(feature, leader, leader_level, level);
    return false;
}

static uint32_t level_of_entry(const struct raft_entry *entry)
{
    const struct rk_bytes body = rk_frame_body(entry->frame);
    struct sm_command raise;

    if (entry->type != RAFT_ENTRY_COMMAND) {
        return RK_FEATURE_LEVEL_FIRST;
    }
    if (body.size > 0 && body.data[0] == SM_COMMAND_FEATURE_LEVEL &&
        sm_command_decode(body, &raise) == RK_OK) {
        return raise.feature_level.level;
    }
    return feature_level_of_command(body);
}

uint32_t feature_above(const struct node_context *context, const struct raft_entry *entry)
{
    const uint32_t level = level_of_entry(entry);

    return level > context->options->feature_level_max ? level : 0;
}
