/* budget.h -- limits the memory that request bodies and their copies take on the servers of one port.
 *
 * A quarter of the budget is divided among the servers as a reserve for small requests, so that these need no atomic
 * operation and large uploads cannot starve them. All servers share the rest. A small request uses the shared part when
 * the reserve is full.
 *
 * Clients divide the shared part by the rule of base/share.h. The reserve does not know clients, so bodies that are still
 * arriving may fill only three quarters of it. Slow senders therefore leave room for the requests that are complete.
 *
 * Thread: any for a budget; the server's event loop for its account. */
#ifndef RK_HTTP_BUDGET_H
#define RK_HTTP_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/ledger.h"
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
    struct ledger_hold shared; /* empty if the memory is from the reserve */
};

struct http_demand {
    size_t size;
    bool is_small;                      /* it may use the reserve */
    bool is_arriving;                   /* the body is incomplete */
    const struct ledger_client *client; /* NULL: it may not take more of the shared part */
};

struct http_budget *http_budget_new(size_t size, uint32_t servers_count);
void http_budget_free(struct http_budget *budget); /* nothing may be charged */

size_t http_budget_size(const struct http_budget *budget);           /* 0 for NULL */
struct ledger *http_budget_ledger(const struct http_budget *budget); /* of the shared part */

/* Whether a large body of `size` bytes could arrive now. Reserves nothing. */
bool http_budget_has_room(const struct http_budget *budget, const struct ledger_client *client,
                          size_t size);

/* Changes *charge to demand.size. Returns false and changes nothing if that does not fit. A decrease always fits. */
RK_MUST_USE bool http_account_charge(struct http_account *account, struct http_charge *charge,
                                     struct http_demand demand);

#endif
