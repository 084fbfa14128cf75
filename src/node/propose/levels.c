/* levels.c -- see levels.h: the rules are in feature.c, here is what the others say. */
#include "node/propose/levels.h"

#include "base/log.h"
#include "node/internal.h"

static uint32_t level_said(const struct wire_envelope *envelope)
{
    return envelope->feature_level > 0 ? envelope->feature_level : RK_FEATURE_LEVEL_FIRST;
}

void node_feature_heard(struct node *node, const struct wire_envelope *envelope)
{
    struct peer *peer = node_peer(node, envelope->from);
    const uint32_t level = level_said(envelope);

    if (peer != NULL && peer->feature_level != level) {
        peer->feature_level = level;
        node_status_changed(node);
    }
}

uint32_t node_member_level(struct node *node, raft_node_id id)
{
    const struct peer *peer = node_peer(node, id);

    return peer != NULL && node_member_answers(node, id) ? peer->feature_level : 0;
}

enum rk_status node_feature_gate(struct node *node, struct rk_bytes command)
{
    return feature_gate(&node->duties.feature, &node->context, sm_feature_level(node->sm), command,
                        node);
}

void node_feature_fall_back(struct node *node, struct rk_buf *frame)
{
    const uint32_t cluster_level = sm_feature_level(node->sm);

    if (cluster_level < RK_FEATURE_LEVEL_MAX) {
        const struct peer *leader = node_peer(node, node->context.view.leader);
        feature_fall_back(&node->context, cluster_level, leader != NULL ? leader->feature_level : 0,
                          frame, node);
    }
}

bool node_feature_may_forward(struct node *node, struct rk_bytes command)
{
    const struct peer *leader = node_peer(node, node->context.view.leader);

    return leader == NULL || feature_may_forward(&node->duties.feature, &node->context,
                                                 leader->feature_level, command);
}

const char *node_feature_reason(const struct node *node)
{
    return node->duties.feature.reason;
}

/* It asks again and again, and is taken once it is upgraded: the log says so once. */
bool node_feature_may_join(struct node *node, const struct member *member,
                           const struct wire_envelope *envelope)
{
    struct peer *peer = node_peer(node, member->id);
    const uint32_t level = level_said(envelope);
    const uint32_t needed = sm_feature_level(node->sm);

    if (level < needed && peer != NULL && !peer->is_age_reported) {
        peer->is_age_reported = true;
        rk_log(RK_LOG_WARN, "identity", "new_member_is_too_old", RK_TEXT("member", member->name),
               RK_U64("level", level), RK_U64("cluster_level", needed), RK_END);
    }
    return level >= needed;
}

bool node_feature_is_readable(const struct node *node)
{
    return sm_feature_level(node->sm) <= node->context.options->feature_level_max;
}

uint32_t node_feature_above(const struct node *node, const struct raft_entry *entry)
{
    return feature_above(&node->context, entry);
}
