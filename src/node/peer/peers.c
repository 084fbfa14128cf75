#include "node/peer/peers.h"

#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/heap.h"
#include "node/peer/formation.h"

struct peer *peers_find(const struct node_peers *peers, raft_node_id id)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        if (peers->items[i].id == id) {
            return (struct peer *)(uintptr_t)&peers->items[i];
        }
    }
    return NULL;
}

static void peer_init(struct peer *peer, raft_node_id id)
{
    *peer = (struct peer){.id = id};
    peer_health_init(&peer->health);
}

/* -- members -- */

static void copy_member(struct node_peers *peers, struct peer *ret, const struct member *member)
{
    const struct peer *known = peers_find(peers, member->id);

    if (known != NULL) {
        *ret = *known;
    } else {
        peer_init(ret, member->id);
    }
    ret->incarnation = member->incarnation;
    memcpy(ret->name, member->name, sizeof(ret->name));
    memcpy(ret->address, member->peer_address, sizeof(ret->address));
}

static void set_members(struct node_peers *peers, const struct membership *membership,
                        raft_node_id self)
{
    /* struct peer is large, so allocate only as many as are needed. */
    struct peer *kept = rk_heap_zalloc(membership->members_count, sizeof(*kept));
    uint32_t count = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (membership->members[i].id != self) {
            copy_member(peers, &kept[count], &membership->members[i]);
            count++;
        }
    }
    memcpy(peers->items, kept, count * sizeof(*kept));
    peers->count = count;
    rk_heap_free(kept);
}

/* -- addresses -- */

/* A joining node knows only addresses until it has a configuration, so `id` is a placeholder. */
static void add_address(struct node_peers *peers, raft_node_id id, const char *address)
{
    struct peer *peer = peers_find(peers, id);

    if (peer == NULL) {
        RK_ASSERT(peers->count < RK_COUNT_OF(peers->items));
        peer = &peers->items[peers->count];
        peers->count++;
        peer_init(peer, id);
    }
    RK_ASSERT(strlen(address) < sizeof(peer->address));
    memcpy(peer->address, address, strlen(address) + 1);
}

/* Fills the table while the log has no configuration. The leader's address is kept, because the node that
 * reported it may be gone. */
static void set_addresses(struct node_peers *peers, const struct node_context *context)
{
    char leader[RK_ADDRESS_SIZE_MAX + 1] = "";
    const struct peer *known = peers_find(peers, NODE_CONTACT_LEADER);
    struct membership initial;

    if (known != NULL) {
        memcpy(leader, known->address, sizeof(leader));
    }
    if (context_is_joining(context)) {
        peers->count = 0;
        add_address(peers, NODE_CONTACT_GIVEN, context->options->join);
    } else {
        formation_members(context->options, &initial);
        set_members(peers, &initial, context->id);
    }
    if (leader[0] != '\0') {
        add_address(peers, NODE_CONTACT_LEADER, leader);
    }
}

void peers_update(struct node_peers *peers, struct node_context *context)
{
    if (context->membership.members_count > 0) {
        set_members(peers, &context->membership, context->id);
    } else {
        set_addresses(peers, context);
    }
    context->is_status_stale = true;
}

/* -- finding the leader -- */

/* Whether the address is a peer's or this node's own. A peer may still report this node as its leader. */
static bool is_known(const struct node_peers *peers, const struct options *options,
                     const char *address)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        if (strcmp(peers->items[i].address, address) == 0) {
            return true;
        }
    }
    return strcmp(options->peer_advertise, address) == 0;
}

/* Only the leader can record a new member or tell a member that it was removed, and the leader may be
 * missing from the table: the address to join may be a follower or gone, and initial-cluster or the log may
 * be older than the leader. */
void peers_add_leader(struct node_peers *peers, const struct node_context *context,
                      const char *address)
{
    if (address[0] != '\0' && !is_known(peers, context->options, address)) {
        add_address(peers, NODE_CONTACT_LEADER, address);
    }
}

bool peers_is_leader(const struct wire_identity *identity)
{
    return identity->leader != 0 && identity->leader == identity->envelope.from;
}

/* A node without a leader reports the last leader that it knew. That does not replace a known address,
 * unless the report comes from that address. */
bool peers_should_update_leader(struct node_peers *peers, const struct peer *peer,
                                const struct wire_identity *identity)
{
    return identity->leader != 0 || peer->id == NODE_CONTACT_LEADER ||
           peers_find(peers, NODE_CONTACT_LEADER) == NULL;
}

/* A node that was removed or waits to be added names the leader that told it so, because the requester
 * may know no other node. */
void peers_copy_leader_address(struct node_peers *peers, const struct node_context *context,
                               char ret[RK_ADDRESS_SIZE_MAX + 1])
{
    const struct member *leader = membership_by_id(&context->membership, context->view.leader);
    const struct peer *informant = peers_find(peers, peers->claimed_leader);

    if (leader != NULL) {
        memcpy(ret, leader->peer_address, sizeof(leader->peer_address));
    } else if (informant != NULL && context->standing != STANDING_MEMBER) {
        memcpy(ret, informant->address, sizeof(informant->address));
    }
}

static void record_member(struct member *member, uint64_t incarnation, const char *client_address)
{
    member->incarnation = incarnation;
    memcpy(member->client_address, client_address, sizeof(member->client_address));
}

void peers_first_configuration(const struct node_peers *peers, const struct node_context *context,
                               struct cluster_id cluster, struct membership *ret)
{
    formation_members(context->options, ret);
    ret->cluster = cluster;
    for (uint32_t i = 0; i < ret->members_count; i++) {
        struct member *member = &ret->members[i];
        const struct peer *peer = peers_find(peers, member->id);
        if (member->id == context->id) {
            record_member(member, context->incarnation, context->options->client_advertise);
        } else if (peer != NULL && peer->reported_incarnation != 0) {
            record_member(member, peer->reported_incarnation, peer->reported_client_address);
        }
    }
}

void peer_note_commit_sent(struct peer *peer, raft_index index, uint64_t now_ms)
{
    if (index > peer->commit_sent) {
        peer->commit_sent = index;
        peer->commit_sent_ms = now_ms;
    }
}
