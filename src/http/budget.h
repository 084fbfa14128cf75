/* budget.h -- limits the memory that request bodies and their copies take on the servers of one port.
 *
 * A quarter of the budget is divided among the servers as a reserve for small requests, so that these need no atomic
 * operation and large uploads cannot starve them. All servers share the rest. A small request uses the shared part when
 * the reserve is full.
 *
 * A body that is still arriving may fill only three quarters of either part. Slow senders therefore leave room for the
 * requests that are complete.
 *
 * Thread: any for a budget; the server's event loop for its account. */
#ifndef RK_HTTP_BUDGET_H
#define RK_HTTP_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct http_budget;

/* One server's use of a budget. Zero-initialize it and set `budget`. */
struct http_account {
    struct http_budget *budget; /* borrowed; NULL: no limit */
    size_t reserve_used;
    size_t used; /* of the reserve and the shared part together */
};

/* The memory that one request has taken. Zero-initialize it. */
struct http_charge {
    size_t size;
    bool is_shared;
};

struct http_demand {
    size_t size;
    bool is_small;    /* it may use the reserve */
    bool is_arriving; /* the body is incomplete */
};

/* Returns NULL, which means no limit, if `size` is 0. */
struct http_budget *http_budget_new(size_t size, uint32_t servers_count);
void http_budget_free(struct http_budget *budget); /* nothing may be charged; NULL is allowed */

/* Whether a large body of `size` bytes could arrive now. Reserves nothing. */
bool http_budget_has_room(const struct http_budget *budget, size_t size);

/* Changes *charge to demand.size. Returns false and changes nothing if that does not fit. A decrease always fits. */
RK_MUST_USE bool http_account_charge(struct http_account *account, struct http_charge *charge,
                                     struct http_demand demand);

#endif
