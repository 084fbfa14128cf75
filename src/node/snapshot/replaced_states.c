/* replaced_states.c -- see replaced_states.h. */
#include "node/snapshot/replaced_states.h"

#include "base/heap.h"
#include "node/snapshot/snapshots.h"

enum { FREES_PER_TURN_MAX = 8 };

void replaced_add(struct replaced_sm **list, struct sm *sm, uint64_t version)
{
    struct replaced_sm *former = rk_heap_zalloc(1, sizeof(*former));

    *former = (struct replaced_sm){.sm = sm, .version = version, .next = *list};
    *list = former;
}

/* Freeing a million keys takes long: the worker does it. */
static void submit(struct replaced_sm *former, struct node *node)
{
    struct snap_job *job = snap_job_new(SNAP_FREE);

    job->sm = former->sm;
    rk_heap_free(former);
    node_snap_submit(node, job);
}

void replaced_turn(struct replaced_sm **list, struct root_board *board, struct node *node)
{
    struct replaced_sm **at = list;

    if (*at == NULL) {
        return;
    }
    const uint64_t oldest = root_oldest(board);
    for (uint32_t i = 0; i < FREES_PER_TURN_MAX && *at != NULL; i++) {
        struct replaced_sm *former = *at;
        if (former->version > oldest) {
            at = &former->next;
            continue;
        }
        *at = former->next;
        submit(former, node);
    }
}

void replaced_free_all(struct replaced_sm **list)
{
    while (*list != NULL) {
        struct replaced_sm *former = *list;
        *list = former->next;
        sm_free(former->sm);
        rk_heap_free(former);
    }
}
