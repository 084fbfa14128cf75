#include "node/snapshot/replaced_states.h"

#include "base/heap.h"

enum { FREES_PER_TURN_MAX = 8 }; /* the job queue of the snapshot thread is bounded */

void replaced_add(struct replaced_sm **list, struct sm *sm, uint64_t version)
{
    struct replaced_sm *replaced = rk_heap_zalloc(1, sizeof(*replaced));

    *replaced = (struct replaced_sm){.sm = sm, .version = version, .next = *list};
    *list = replaced;
}

/* Freeing a million keys is slow, so the snapshot thread does it. */
static void submit(struct replaced_sm *replaced, struct snap_thread *thread)
{
    struct snap_job *job = snap_job_new(SNAP_FREE);

    job->sm = replaced->sm;
    rk_heap_free(replaced);
    snap_submit(thread, job);
}

void replaced_turn(struct replaced_sm **list, struct root_board *board, struct snap_thread *thread)
{
    struct replaced_sm **at = list;

    if (*at == NULL) {
        return;
    }
    const uint64_t oldest = root_oldest(board);
    for (uint32_t i = 0; i < FREES_PER_TURN_MAX && *at != NULL; i++) {
        struct replaced_sm *replaced = *at;
        if (replaced->version > oldest) {
            at = &replaced->next;
            continue;
        }
        *at = replaced->next;
        submit(replaced, thread);
    }
}

void replaced_free_all(struct replaced_sm **list)
{
    while (*list != NULL) {
        struct replaced_sm *replaced = *list;
        *list = replaced->next;
        sm_free(replaced->sm);
        rk_heap_free(replaced);
    }
}
