#include "node/request/read_batches.h"

#include "base/assert.h"
#include "base/heap.h"

static void push(struct read_batches *batches, struct read_batch *batch)
{
    batch->next = NULL;
    if (batches->last != NULL) {
        batches->last->next = batch;
    } else {
        batches->first = batch;
    }
    batches->last = batch;
}

static struct read_batch *pop(struct read_batches *batches)
{
    struct read_batch *batch = batches->first;

    batches->first = batch->next;
    if (batches->first == NULL) {
        batches->last = NULL;
    }
    return batch;
}

struct read_batch *read_batches_add(struct read_batches *batches)
{
    struct read_batch *batch = rk_heap_zalloc(1, sizeof(*batch));

    push(batches, batch);
    return batch;
}

struct read_batch *read_batches_find(const struct read_batches *batches, uint64_t number)
{
    struct read_batch *batch = batches->first;

    while (batch != NULL && batch->number != number) {
        batch = batch->next;
    }
    return batch;
}

/* Serving in order may delay a batch. That is safe, because any newer state also satisfies it. */
struct read_batch *read_batches_due(const struct read_batches *batches, raft_index last_applied)
{
    struct read_batch *first = batches->first;

    return first != NULL && first->is_confirmed && first->read_index <= last_applied ? first : NULL;
}

void read_batches_drop_first(struct read_batches *batches)
{
    struct read_batch *batch = pop(batches);

    RK_ASSERT(batch->clients.first == NULL && batch->remotes == NULL);
    rk_heap_free(batch);
}

void read_batches_drop_last(struct read_batches *batches)
{
    struct read_batches before = *batches;

    RK_ASSERT(before.first != NULL);
    *batches = (struct read_batches){.first = NULL};
    while (before.first != before.last) {
        push(batches, pop(&before));
    }
    read_batches_drop_first(&before);
}

struct read_batches read_batches_take_unconfirmed(struct read_batches *batches)
{
    struct read_batches before = *batches;
    struct read_batches unconfirmed = {.first = NULL};

    *batches = unconfirmed;
    while (before.first != NULL) {
        struct read_batch *batch = pop(&before);
        push(batch->is_confirmed ? batches : &unconfirmed, batch);
    }
    return unconfirmed;
}
