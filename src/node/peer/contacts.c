/* contacts.c -- see contacts.h. */
#include "node/peer/contacts.h"

#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "node/peer/formation.h"

struct peer *contacts_find(struct node_peers *peers, raft_node_id id)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        if (peers->items[i].id == id) {
            return &peers->items[i];
        }
    }
    return NULL;
}

static void peer_begin(struct peer *peer, raft_node_id id)
{
    *peer = (struct peer){.id = id};
    peer_health_init(&peer->health);
}

/* -- members -- */

static void keep_member(struct node_peers *peers, struct peer *ret, const struct member *member)
{
    const struct peer *known = contacts_find(peers, member->id);

    if (known != NULL) {
        *ret = *known;
    } else {
        peer_begin(ret, member->id);
    }
    ret->incarnation = member->incarnation;
    memcpy(ret->name, member->name, sizeof(ret->name));
    memcpy(ret->address, member->peer_address, sizeof(ret->address));
}

static void keep_members(struct node_peers *peers, const struct membership *membership,
                         raft_node_id self)
{
    /* A peer is large: only those that there are touch memory. */
    struct peer *kept = rk_heap_zalloc(membership->members_count, sizeof(*kept));
    uint32_t count = 0;

    for (uint32_t i = 0; i < membership->members_count; i++) {
        if (membership->members[i].id != self) {
            keep_member(peers, &kept[count], &membership->members[i]);
            count++;
        }
    }
    memcpy(peers->items, kept, count * sizeof(*kept));
    peers->count = count;
    rk_heap_free(kept);
}

/* -- addresses -- */

/* Before there is a configuration, a node that joins knows of addresses only: ids that nobody has
 * stand for them. */
static void add_address(struct node_peers *peers, raft_node_id id, const char *address)
{
    struct peer *peer = contacts_find(peers, id);

    if (peer == NULL) {
        peer = &peers->items[peers->count];
        peers->count++;
        peer_begin(peer, id);
    }
    RK_ASSERT(strlen(address) < sizeof(peer->address));
    memcpy(peer->address, address, strlen(address) + 1);
}

/* Whom it hopes to hear from while its log names nobody. The leader that it has heard of stays: who
 * told of it may have gone meanwhile. */
static void keep_addresses(struct node_peers *peers, const struct node_context *context)
{
    char leader[RK_ADDRESS_SIZE_MAX + 1] = "";
    const struct peer *known = contacts_find(peers, NODE_CONTACT_LEADER);
    struct membership initial;

    if (known != NULL) {
        memcpy(leader, known->address, sizeof(leader));
    }
    if (context_is_joining(context)) {
        peers->count = 0;
        add_address(peers, NODE_CONTACT_GIVEN, context->options->join);
    } else {
        formation_members(context->options, &initial);
        keep_members(peers, &initial, context->id);
    }
    if (leader[0] != '\0') {
        add_address(peers, NODE_CONTACT_LEADER, leader);
    }
}

void contacts_set(struct node_peers *peers, const struct node_context *context)
{
    if (context->membership.members_count > 0) {
        keep_members(peers, &context->membership, context->id);
    } else {
        keep_addresses(peers, context);
    }
}

/* -- who leads -- */

/* A former leader is named to itself by those that never stand: nobody tells them that it is none now. */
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

/* Only the leader can write a new member down, or tell one that it was removed, and it need not be
 * among those that this node was told of: where to join may be a follower, or gone, and initial-cluster
 * or the log may be older than the leader. */
void contacts_add_leader(struct node_peers *peers, const struct node_context *context,
                         const char *address)
{
    if (address[0] != '\0' && !is_known(peers, context->options, address)) {
        add_address(peers, NODE_CONTACT_LEADER, address);
    }
}

bool contacts_is_leader(const struct wire_identity *identity)
{
    return identity->leader != 0 && identity->leader == identity->envelope.from;
}

/* Who follows nobody either tells who last led as far as it knows. That is worth less than the word of
 * who has a leader, unless it comes from there. */
bool contacts_is_news(struct node_peers *peers, const struct peer *peer,
                      const struct wire_identity *identity)
{
    return identity->leader != 0 || peer->id == NODE_CONTACT_LEADER ||
           contacts_find(peers, NODE_CONTACT_LEADER) == NULL;
}

/* One that was removed, or waits to be added, names who told it so: others may know nobody else. */
void contacts_tell(struct node_peers *peers, const struct node_context *context,
                   char ret[RK_ADDRESS_SIZE_MAX + 1])
{
    const struct member *leader = membership_by_id(&context->membership, context->view.leader);
    const struct peer *said = contacts_find(peers, peers->told_by);

    if (leader != NULL) {
        memcpy(ret, leader->peer_address, sizeof(leader->peer_address));
    } else if (said != NULL && context->standing != STANDING_MEMBER) {
        memcpy(ret, said->address, sizeof(said->address));
    }
}
