/* identity_kept.c -- see identity_kept.h. */
#include "node/bootstrap/identity_kept.h"

#include <string.h>

#include "base/heap.h"

void identity_keep(struct node_identity *identity, const struct raft_restored *restored)
{
    const size_t count = restored->runs_count > 0 ? restored->runs_count : 1;
    struct raft_trail_run *runs = rk_heap_zalloc(count, sizeof(*runs));

    if (restored->runs_count > 0) {
        memcpy(runs, restored->runs, restored->runs_count * sizeof(*runs));
    }
    identity->kept = rk_heap_zalloc(1, sizeof(*identity->kept));
    *identity->kept = *restored;
    identity->kept->runs = runs;
}

void identity_close(struct node_identity *identity)
{
    if (identity->kept != NULL) {
        rk_heap_free((void *)(uintptr_t)identity->kept->runs);
        rk_heap_free(identity->kept);
    }
}

struct cluster_id identity_cluster(const struct node_identity *identity,
                                   const struct node_context *context)
{
    if (context->standing == STANDING_CLAIMING) {
        return identity->seen_cluster;
    }
    /* What the first entry calls the cluster may yet give way to another; said aloud, it would keep those
     * away who could tell. */
    return context->is_firm ? context->membership.cluster : (struct cluster_id){0};
}
