#include "node/bootstrap/bootstrap.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/heap.h"
#include "node/bootstrap/join.h"
#include "node/common/fatal.h"
#include "node/peer/formation.h"
#include "storage/files.h"

#define PROCESS_MAX (UINT64_C(1) << 52) /* within what the wire format can hold */

void bootstrap_open(struct bootstrap *bootstrap, struct proposals *proposals,
                    const char *marker_path)
{
    struct transport *transport = proposals->consensus->transport;

    *bootstrap = (struct bootstrap){
        .context = transport->context,
        .identity = transport->identity,
        .peers = transport->peers,
        .transport = transport,
        .consensus = proposals->consensus,
        .proposals = proposals,
        .marker_path = marker_path,
    };
    bootstrap->context->knows_cluster = marker_path != NULL && files_exists(marker_path);
}

void bootstrap_close(struct bootstrap *bootstrap)
{
    if (bootstrap->restored != NULL) {
        rk_heap_free((void *)(uintptr_t)bootstrap->restored->runs);
        rk_heap_free(bootstrap->restored);
    }
}

void bootstrap_keep(struct bootstrap *bootstrap, const struct raft_restored *restored)
{
    const size_t count = restored->runs_count > 0 ? restored->runs_count : 1;
    struct raft_trail_run *runs = rk_heap_zalloc(count, sizeof(*runs));

    RK_ASSERT(bootstrap->restored == NULL);
    if (restored->runs_count > 0) {
        memcpy(runs, restored->runs, restored->runs_count * sizeof(*runs));
    }
    bootstrap->restored = rk_heap_alloc(sizeof(*bootstrap->restored));
    *bootstrap->restored = *restored;
    bootstrap->restored->runs = runs;
}

void bootstrap_refuse_moved(struct bootstrap *bootstrap, const struct member *self)
{
    char reason[NODE_REASON_SIZE];

    if (bootstrap->is_former_address_taken) {
        (void)snprintf(
            reason, sizeof(reason),
            "this process is a copy: the cluster knows this node at peer address %s, where another "
            "process with the same data directory answers. Stop this one, or make its data a "
            "separate cluster with `raftkv recover`",
            self->peer_address);
    } else {
        (void)snprintf(
            reason, sizeof(reason),
            "the cluster knows this node at peer address %s: if it has moved, tell the cluster "
            "with `raftkv member update %s %s`",
            self->peer_address, self->name, bootstrap->context->options->peer_advertise);
    }
    identity_refuse(bootstrap->identity, bootstrap->context, reason);
}

static bool is_unaware(const struct node_context *context)
{
    return !context->knows_cluster && context->membership.members_count == 0;
}

/* This syncs on the node thread, but only once in the life of a data directory. */
void bootstrap_note_cluster(struct bootstrap *bootstrap, const struct wire_envelope *sender,
                            bool is_reported)
{
    struct node_context *context = bootstrap->context;

    if (!is_unaware(context) ||
        !(is_reported || sender->cluster_high != 0 || sender->cluster_low != 0)) {
        return;
    }
    if (bootstrap->marker_path != NULL && !files_set_marker(bootstrap->marker_path)) {
        node_fatal(context, RK_IO, "storage_failed", 0);
    }
    context->knows_cluster = true;
    context->is_status_stale = true;
    rk_log(RK_LOG_INFO, "identity", "cluster_exists", RK_U64("member_id", sender->from),
           RK_TEXT("meaning",
                   "this node has no data, and waits to join instead of founding a cluster"),
           RK_END);
}

void bootstrap_note_request(struct bootstrap *bootstrap, struct rk_bytes body)
{
    struct wire_envelope sender;

    if (is_unaware(bootstrap->context) && wire_decode_envelope(body, &sender)) {
        bootstrap_note_cluster(bootstrap, &sender, false);
    }
}

enum rk_status bootstrap_start(struct bootstrap *bootstrap, const char **reason)
{
    struct node_context *context = bootstrap->context;
    struct node_identity *identity = bootstrap->identity;
    const struct join_start start =
        join_at_start(context, &identity->before, bootstrap_lacks_entries(bootstrap));

    bootstrap->formation = formation_of(context->options);
    identity->drawn_cluster = (struct cluster_id){.high = rk_random_u64(), .low = rk_random_u64()};
    context->process = rk_random_u64() % PROCESS_MAX + 1;
    context->id = start.id;
    context->standing = STANDING_ASKING;
    if (start.error != NULL) {
        *reason = start.error;
        return RK_CONFLICT;
    }
    if (start.standing == STANDING_REFUSED) {
        RK_ASSERT(start.moved != NULL);
        bootstrap_refuse_moved(bootstrap, start.moved);
    } else {
        context->standing = start.standing;
    }
    if (start.standing == STANDING_MEMBER || start.standing == STANDING_CLAIMING) {
        identity->seen_cluster = context->membership.cluster;
        identity_follow_configuration(context);
    }
    context->awaits_copy_check = context->standing == STANDING_MEMBER;
    peers_update(bootstrap->peers, context);
    return RK_OK;
}
