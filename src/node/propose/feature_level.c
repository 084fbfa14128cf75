#include "node/propose/feature_level.h"

#include <stdio.h>
#include <string.h>

#include "base/feature_levels.h"
#include "base/frame.h"
#include "node/common/command_frame.h"
#include "node/peer/member_health.h"
#include "statemachine/apps/apps.h"
#include "statemachine/command/displace.h"
#include "statemachine/feature.h"
#include "statemachine/once.h"

/* Election timeouts within which all members respond to a new leader. */
enum { RESPONSE_TIMEOUTS = 2 };

/* 0: unknown. */
static uint32_t reported_level(const struct node_peers *peers, raft_node_id id)
{
    const struct peer *peer = peers_find(peers, id);

    return peer != NULL ? peer->feature_level : 0;
}

/* Returns a member that cannot read `level`, or else an unreachable one with *ret_level 0, or else NULL. */
static const struct member *find_behind(const struct node_context *context,
                                        const struct node_peers *peers, uint32_t level,
                                        uint32_t *ret_level)
{
    const struct member *unreachable = NULL;

    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const struct member *member = &context->membership.members[i];
        if (member->id == context->id) {
            *ret_level = context->options->feature_level_max;
        } else {
            *ret_level =
                member_is_reachable(context, member->id) ? reported_level(peers, member->id) : 0;
        }
        if (*ret_level > 0 && *ret_level < level) {
            return member;
        }
        unreachable = *ret_level == 0 ? member : unreachable;
    }
    *ret_level = 0;
    return unreachable;
}

enum feature_support feature_support(const struct node_context *context,
                                     const struct node_peers *peers, uint32_t level)
{
    uint32_t member_level = 0;

    /* A follower does not track which members are reachable. */
    for (uint32_t i = 0; i < context->membership.members_count; i++) {
        const raft_node_id id = context->membership.members[i].id;
        member_level =
            id == context->id ? context->options->feature_level_max : reported_level(peers, id);
        if (member_level > 0 && member_level < level) {
            return FEATURE_UNSUPPORTED;
        }
    }
    return find_behind(context, peers, level, &member_level) == NULL ? FEATURE_SUPPORTED
                                                                     : FEATURE_UNCONFIRMED;
}

/* Every client gets the reason, but it is logged only when it changes. */
static void set_reason(struct node_feature *feature, const struct member *member,
                       uint32_t member_level, uint32_t level)
{
    char reason[sizeof(feature->reason)];

    if (member_level == 0) {
        (void)snprintf(reason, sizeof(reason),
                       "member \"%s\" has not confirmed that it supports feature level %u",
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

/* Returns the highest level up to `highest` that all members support, but at least `lowest`. */
static uint32_t best_level(const struct node_context *context, const struct node_peers *peers,
                           uint32_t lowest, uint32_t highest)
{
    uint32_t level = highest;

    while (level > lowest && feature_support(context, peers, level) != FEATURE_SUPPORTED) {
        level--;
    }
    return level;
}

/* The levels above SM_VERSIONS_LEVEL improve the rules of key history. History stops at HISTORY_LEVEL_MAX, so that
 * configuring it does not prevent a downgrade to a release of that level. */
static uint32_t best_versions_level(const struct node_context *context,
                                    const struct node_peers *peers)
{
    return best_level(context, peers, SM_VERSIONS_LEVEL, HISTORY_LEVEL_MAX);
}

/* Whether the command enables key history, changes its settings without disabling it, or erases a part of
 * it. At a lower feature level, an erasure would permanently block reverts of the enclosing prefixes. */
static bool wants_best_versions_level(struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);
    struct sm_command decoded;

    if (type != SM_COMMAND_VERSIONS_CONFIG ||
        sm_command_decode(sm_command_unguarded(command), &decoded) != RK_OK) {
        return type == SM_COMMAND_KV_FORGET;
    }
    if (decoded.type == SM_COMMAND_ONCE) {
        return wants_best_versions_level(decoded.once.command);
    }
    return decoded.versions_config.is_enabled ||
           (decoded.versions_config.fields & SM_VERSIONS_FIELD_ENABLED) == 0;
}

/* Reports are left out, so that a cluster whose apps do not change can still be downgraded. */
static bool changes_app(struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);

    return type == SM_COMMAND_APP_SET || type == SM_COMMAND_APP_MERGED ||
           type == SM_COMMAND_APP_PLAN || type == SM_COMMAND_APP_CONTROL;
}

/* The leader's own command, which ends a freeze on time, has no author and must not prevent a downgrade. */
static bool is_freeze_of_client(struct rk_bytes command)
{
    return *command.data == SM_COMMAND_ANNOTATED &&
           command_inner_type(command) == SM_COMMAND_APP_FREEZE;
}

/* The level that keeps a registration from displacing a live instance, or 0. */
static uint32_t sparing_level(const struct sm *sm, struct rk_bytes command)
{
    const uint8_t type = command_inner_type(command);

    return type == SM_COMMAND_REGISTER_DISPLACING || type == SM_COMMAND_CATALOG_REGISTER ||
                   type == SM_COMMAND_APP_HEARTBEAT
               ? sm_displace_level(sm, command)
               : 0;
}

/* Until half of the idempotency keys are in use, it matters more that the cluster can be downgraded. */
static bool should_share_idempotency_keys(const struct node_context *context,
                                          const struct node_peers *peers)
{
    return sm_feature_level(context->sm) < SM_ONCE_CLIENT_LEVEL &&
           sm_once_used_percent(context->sm) >= 50 &&
           feature_support(context, peers, SM_ONCE_CLIENT_LEVEL) == FEATURE_SUPPORTED;
}

/* Returns the level that the command needs, or a higher one that improves its effect and that all members support. */
static uint32_t wanted_level(const struct node_context *context, const struct node_peers *peers,
                             struct rk_bytes command)
{
    if (sm_feature_level(context->sm) >= SM_VERSIONS_LEVEL && wants_best_versions_level(command)) {
        return best_versions_level(context, peers);
    }
    const uint32_t level = feature_level_of_command(command);
    if (level < SM_ONCE_CLIENT_LEVEL && should_share_idempotency_keys(context, peers)) {
        return SM_ONCE_CLIENT_LEVEL;
    }
    if (level >= SM_APPS_LEVEL && level < SM_INCONCLUSIVE_LEVEL &&
        (changes_app(command) || is_freeze_of_client(command))) {
        return best_level(context, peers, level, SM_INCONCLUSIVE_LEVEL);
    }
    const uint32_t sparing = sparing_level(context->sm, command);
    return sparing > level && feature_support(context, peers, sparing) == FEATURE_SUPPORTED
               ? sparing
               : level;
}

/* Chooses the cluster's next level for a command that needs `level`. 0: it is too early to choose. */
static uint32_t level_to_propose(const struct node_context *context, const struct node_peers *peers,
                                 uint32_t level)
{
    /* After a restart, entries that are not applied yet may have raised the level. */
    if (!context_has_applied_earlier_terms(context)) {
        return 0;
    }
    if (!context->is_new_cluster || sm_feature_level(context->sm) != RK_FEATURE_LEVEL_FIRST ||
        feature_support(context, peers, SM_VERSIONS_LEVEL) != FEATURE_SUPPORTED) {
        return level == SM_VERSIONS_LEVEL ? best_versions_level(context, peers) : level;
    }
    /* A new cluster has no earlier release to return to. A level below SM_VERSIONS_LEVEL would also tell its followers
     * not to enable key history. */
    return best_level(context, peers, SM_VERSIONS_LEVEL, RK_FEATURE_LEVEL_MAX);
}

enum rk_status feature_admit(struct node_feature *feature, const struct node_context *context,
                             const struct node_peers *peers, struct rk_bytes command,
                             uint32_t *ret_raise)
{
    const uint32_t level = wanted_level(context, peers, command);
    uint32_t member_level = 0;

    RK_ASSERT(level > 0); /* this version proposes only commands that it knows */
    if (level <= sm_feature_level(context->sm)) {
        return RK_OK;
    }
    if (context_is_in_flight(context, feature->proposed)) {
        return RK_NOT_LEADER;
    }
    const struct member *behind = find_behind(context, peers, level, &member_level);
    if (behind == NULL) {
        *ret_raise = level_to_propose(context, peers, level);
        return RK_NOT_LEADER;
    }
    const uint64_t response_ms =
        (uint64_t)RESPONSE_TIMEOUTS * context->options->election_timeout_ms;
    if (member_level == 0 && context->now_ms < context->led_since_ms + response_ms) {
        return RK_NOT_LEADER;
    }
    set_reason(feature, behind, member_level, level);
    return RK_BEHIND;
}

static void remove_annotation(struct rk_buf *frame)
{
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(frame));
    const struct rk_bytes inner = sm_command_unannotated(command);

    memmove(frame->data + (command.data - frame->data), inner.data, inner.size);
    frame->size -= command.size - inner.size + RK_FRAME_CHECK_SIZE;
    rk_frame_end(frame, 0);
}

static bool downgrade(struct rk_buf *frame, uint32_t level)
{
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(frame));

    if (!feature_command_downgrade(frame->data + (command.data - frame->data), command.size,
                                   level)) {
        return false;
    }
    frame->size -= RK_FRAME_CHECK_SIZE;
    rk_frame_end(frame, 0);
    return true;
}

void feature_fall_back(const struct node_context *context, const struct node_peers *peers,
                       struct rk_buf *frame)
{
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(frame));
    const uint32_t cluster_level = sm_feature_level(context->sm);
    uint32_t member_level = 0;

    /* While a member is down or too old, displacing nothing is better than displacing a standby. */
    if (context->view.role == RAFT_LEADER &&
        command_inner_type(command) == SM_COMMAND_REGISTER_DISPLACING &&
        feature_support(context, peers, SM_ROLES_LEVEL) != FEATURE_SUPPORTED &&
        sm_displace_level(context->sm, command) == SM_ROLES_LEVEL) {
        (void)downgrade(frame, RK_FEATURE_LEVEL_FIRST);
    }
    if (cluster_level >= SM_EVIDENCE_LEVEL &&
        command_inner_type(command) != SM_COMMAND_REGISTER_KEPT) {
        return; /* the usual case: no other command of a higher level has a fallback */
    }
    const uint32_t level = feature_level_of_command(command);
    if (level <= cluster_level || command_inner_type(command) == SM_COMMAND_APP_SET) {
        return; /* a definition has no older form, and its author becomes that of a version */
    }
    if (*command.data == SM_COMMAND_ANNOTATED && cluster_level < SM_VERSIONS_LEVEL) {
        if (context->view.role == RAFT_LEADER ||
            reported_level(peers, context->view.leader) < SM_VERSIONS_LEVEL) {
            remove_annotation(frame);
            feature_fall_back(context, peers, frame);
        }
        return;
    }
    const bool is_readable = context->view.role == RAFT_LEADER
                                 ? find_behind(context, peers, level, &member_level) == NULL
                                 : level <= reported_level(peers, context->view.leader);
    if (!is_readable && downgrade(frame, cluster_level)) {
        feature_fall_back(context, peers, frame); /* the older type may have a fallback too */
    }
}

bool feature_may_forward(struct node_feature *feature, const struct node_context *context,
                         const struct node_peers *peers, struct rk_bytes command)
{
    const uint32_t level = feature_level_of_command(command);
    const uint32_t leader_level = reported_level(peers, context->view.leader);
    const struct member *leader = membership_by_id(&context->membership, context->view.leader);

    if (leader == NULL || leader_level == 0 || level <= leader_level) {
        return true;
    }
    set_reason(feature, leader, leader_level, level);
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
