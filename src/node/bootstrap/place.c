/* place.c -- see place.h. */
#include "node/bootstrap/place.h"

#include <string.h>

#include "node/bootstrap/moved.h"
#include "node/peer/formation.h"

const struct member *place_in(const struct membership *membership,
                              const struct node_context *context)
{
    for (uint32_t i = 0; i < membership->members_count; i++) {
        const struct member *member = &membership->members[i];
        if (member->incarnation == context->incarnation &&
            strcmp(member->name, context->options->node_id) == 0) {
            return member;
        }
    }
    return NULL;
}

static bool knows_initial_cluster(const struct node_context *context)
{
    const struct options *options = context->options;

    for (uint32_t i = 0; i < options->initial_cluster_count; i++) {
        const struct options_peer *peer = &options->initial_cluster[i];
        const struct member *member = membership_by_name(&context->membership, peer->name);
        if (strcmp(peer->name, options->node_id) != 0 && member != NULL &&
            strcmp(member->peer_address, peer->address) == 0) {
            return true;
        }
    }
    return options->initial_cluster_count <= 1;
}

/* An old directory must be this node's, of the cluster that the configuration names. */
static const char *directory_refusal(const struct node_context *context, const struct member *self,
                                     bool lacks_entries)
{
    const struct options *options = context->options;

    if (self == NULL && (context_is_joining(context) || lacks_entries)) {
        return NULL; /* it stopped before the entry that names it had come, or has lost it */
    }
    if (self == NULL) {
        return "its configuration does not name this node";
    }
    /* An id that this initial-cluster gives was given when this cluster was made, however its
     * members have changed since. */
    if (!context_is_joining(context) &&
        self->id != formation_id(formation_of(options), options->node_id) &&
        !knows_initial_cluster(context)) {
        return "none of the other members in initial-cluster is in its configuration";
    }
    return NULL;
}

/* A leader that removed itself may be the only one that has the entry, and nobody else can win then: it
 * keeps its place until it hears that this is committed (diss. 4.2.2). */
static const struct member *find_place(const struct node_context *context,
                                       const struct membership *before)
{
    const struct member *now = place_in(&context->membership, context);
    const struct member *former = place_in(before, context);

    if (now != NULL || former != NULL) {
        return now != NULL ? now : former;
    }
    return membership_by_name(&context->membership, context->options->node_id);
}

/* Without its place, or with another directory than the cluster knows, it has an id that is nobody's. */
static raft_node_id own_id(const struct node_context *context, const struct member *self,
                           bool is_moved)
{
    const char *name = context->options->node_id;

    if (is_moved ||
        (self != NULL && self->incarnation != 0 && self->incarnation != context->incarnation)) {
        return formation_id(context->incarnation, name);
    }
    return self != NULL ? self->id : formation_id(formation_of(context->options), name);
}

/* Without its name, or before it is written down, it asks: it may be removed and added anew since, and its
 * id is another one then. */
static enum standing standing_of(const struct node_context *context,
                                 const struct membership *before, const struct member *self)
{
    if (self == NULL || self->incarnation != context->incarnation) {
        return STANDING_ASKING;
    }
    return self == place_in(before, context) ? STANDING_MEMBER : STANDING_CLAIMING;
}

/* With a term and no entry it took part in forming before it stopped. */
static enum standing standing_without_log(const struct node_context *context, bool lacks_entries)
{
    return context->view.hard_state.term > 0 && !context_is_joining(context) && !lacks_entries
               ? STANDING_FORMING
               : STANDING_ASKING;
}

struct place place_at_start(const struct node_context *context, const struct membership *before,
                            bool lacks_entries)
{
    const struct member *self = find_place(context, before);
    const bool is_moved = moved_waits(context, self);
    struct place place = {
        .id = own_id(context, self, is_moved),
        .standing = STANDING_ASKING,
        .moved = is_moved ? self : NULL,
    };

    if (context->membership.members_count == 0) {
        place.standing = standing_without_log(context, lacks_entries);
    } else {
        place.refusal = directory_refusal(context, self, lacks_entries);
        place.standing = is_moved ? STANDING_REFUSED : standing_of(context, before, self);
    }
    return place;
}
