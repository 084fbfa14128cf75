#include "base/tally.h"

#include <stddef.h>

/* Returns the pair's cell, permanently assigning a free one if necessary. */
static struct rk_tally_cell *cell_of(struct rk_tally *tally, const void *thing, uint32_t code)
{
    const uintptr_t first = (uintptr_t)thing / sizeof(void *) + code;

    for (uint32_t i = 0; i < RK_TALLY_PAIRS_MAX && (thing != NULL || code != 0); i++) {
        struct rk_tally_cell *cell = &tally->cells[(first + i) % RK_TALLY_PAIRS_MAX];
        if (atomic_load_explicit(&cell->count, memory_order_relaxed) == 0) {
            cell->thing = thing;
            cell->code = code;
        }
        if (cell->thing == thing && cell->code == code) {
            return cell;
        }
    }
    return &tally->cells[RK_TALLY_PAIRS_MAX];
}

/* The release store publishes the key to readers that see a nonzero count. */
void rk_tally_add(struct rk_tally *tally, const void *thing, uint32_t code, uint64_t times)
{
    struct rk_tally_cell *cell = cell_of(tally, thing, code);
    const uint64_t count = atomic_load_explicit(&cell->count, memory_order_relaxed);

    atomic_store_explicit(&cell->count, count + times, memory_order_release);
}

void rk_tally_collect(const struct rk_tally *tally, struct rk_tally *sum)
{
    for (uint32_t i = 0; i <= RK_TALLY_PAIRS_MAX; i++) {
        const struct rk_tally_cell *cell = &tally->cells[i];
        const uint64_t count = atomic_load_explicit(&cell->count, memory_order_acquire);
        if (count > 0) {
            rk_tally_add(sum, cell->thing, cell->code, count);
        }
    }
}
