#include "http/budget.h"

#include <stdatomic.h>

#include "base/assert.h"
#include "base/heap.h"

enum { CACHE_LINE_SIZE = 64 };

struct http_budget {
    size_t reserve_size; /* of each server */
    size_t shared_size;
    /* Small requests read the sizes, and must not compete for the line that large ones write. */
    char padding[CACHE_LINE_SIZE];
    _Atomic size_t shared_used;
};

struct http_budget *http_budget_new(size_t size, uint32_t servers_count)
{
    if (size == 0) {
        return NULL;
    }
    struct http_budget *budget = rk_heap_zalloc(1, sizeof(*budget));
    budget->reserve_size = size / 4 / servers_count;
    budget->shared_size = size - size / 4;
    return budget;
}

void http_budget_free(struct http_budget *budget)
{
    RK_ASSERT(budget == NULL || atomic_load(&budget->shared_used) == 0);
    rk_heap_free(budget);
}

static bool fits(size_t used, size_t more, size_t part_size, bool is_arriving)
{
    return used + more <= (is_arriving ? part_size - part_size / 4 : part_size);
}

bool http_budget_has_room(const struct http_budget *budget, size_t size)
{
    return budget == NULL ||
           fits(atomic_load(&budget->shared_used), size, budget->shared_size, true);
}

static bool shared_take(struct http_budget *budget, size_t size, bool is_arriving)
{
    size_t used = atomic_load(&budget->shared_used);

    do {
        if (!fits(used, size, budget->shared_size, is_arriving)) {
            return false;
        }
    } while (!atomic_compare_exchange_weak(&budget->shared_used, &used, used + size));
    return true;
}

static void decrease(struct http_account *account, struct http_charge *charge, size_t size)
{
    const size_t freed = charge->size - size;

    if (charge->is_shared) {
        atomic_fetch_sub(&account->budget->shared_used, freed);
    } else {
        account->reserve_used -= freed;
    }
    account->used -= freed;
    charge->size = size;
    charge->is_shared &= size > 0;
}

bool http_account_charge(struct http_account *account, struct http_charge *charge,
                         struct http_demand demand)
{
    struct http_budget *budget = account->budget;
    const size_t more = demand.size - charge->size;

    if (budget == NULL) {
        return true;
    }
    if (demand.size <= charge->size) {
        decrease(account, charge, demand.size);
        return true;
    }
    if (!charge->is_shared && demand.is_small &&
        fits(account->reserve_used, more, budget->reserve_size, demand.is_arriving)) {
        account->reserve_used += more;
    } else if (shared_take(budget, charge->is_shared ? more : demand.size, demand.is_arriving)) {
        account->reserve_used -= charge->is_shared ? 0 : charge->size;
        charge->is_shared = true;
    } else {
        return false;
    }
    account->used += more;
    charge->size = demand.size;
    return true;
}
