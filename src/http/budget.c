#include "http/budget.h"

#include "base/heap.h"

struct http_budget {
    size_t size;
    size_t reserve_size; /* of each server */
    struct ledger *shared;
};

struct http_budget *http_budget_new(size_t size, uint32_t servers_count)
{
    struct http_budget *budget = rk_heap_zalloc(1, sizeof(*budget));

    budget->size = size;
    budget->reserve_size = size / 4 / servers_count;
    budget->shared = ledger_new("body-bytes", size - size / 4);
    return budget;
}

void http_budget_free(struct http_budget *budget)
{
    ledger_free(budget->shared);
    rk_heap_free(budget);
}

size_t http_budget_size(const struct http_budget *budget)
{
    return budget != NULL ? budget->size : 0;
}

struct ledger *http_budget_ledger(const struct http_budget *budget)
{
    return budget->shared;
}

bool http_budget_has_room(const struct http_budget *budget, const struct ledger_client *client,
                          size_t size)
{
    return budget == NULL || ledger_has_room(budget->shared, client, size);
}

static bool fits_reserve(const struct http_account *account, size_t more, bool is_arriving)
{
    const size_t size = account->budget->reserve_size;

    return account->reserve_used + more <= (is_arriving ? size - size / 4 : size);
}

static void decrease(struct http_account *account, struct http_charge *charge, size_t size)
{
    const size_t freed = charge->size - size;

    if (charge->shared.amount > 0) {
        ledger_lower(account->budget->shared, &charge->shared, size);
    } else {
        account->reserve_used -= freed;
    }
    account->used -= freed;
    charge->size = size;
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
    const bool was_shared = charge->shared.amount > 0;
    if (!was_shared && demand.is_small && fits_reserve(account, more, demand.is_arriving)) {
        account->reserve_used += more;
    } else if (demand.client != NULL &&
               ledger_raise(budget->shared, &charge->shared, demand.client, demand.size)) {
        account->reserve_used -= was_shared ? 0 : charge->size;
    } else {
        return false;
    }
    account->used += more;
    charge->size = demand.size;
    return true;
}
