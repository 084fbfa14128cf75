/* quotas.h -- limits by client address on open connections and on requests a second, over all loops.
 *
 * The table has a fixed size. An address for which it has no room, among some tens of thousands that are
 * connected at once, is not limited. Thread: any.
 */
#ifndef RK_HTTP_QUOTAS_H
#define RK_HTTP_QUOTAS_H

#include "base/net/network.h"

enum { HTTP_QUOTA_EXCESS_MAX = 16 }; /* connections past the limit that are kept to be told so */

struct http_quotas;

/* A connection's part in the quota of its address. All zero: it is not limited. */
struct http_claim {
    struct http_quota *quota;
    bool is_admitted;
};

/* 0: no limit; NULL if there is neither. */
struct http_quotas *http_quotas_new(uint32_t connections_max, uint32_t requests_max);
void http_quotas_free(struct http_quotas *quotas); /* NULL is allowed */

/* False: the connection is to be closed without an answer. http_quotas_leave() follows either way. */
bool http_quotas_enter(struct http_quotas *quotas, const uint8_t address[RK_IP_SIZE],
                       struct http_claim *ret);
void http_quotas_leave(struct http_quotas *quotas, const struct http_claim *claim);

/* Whether the connection is within the limit by now. */
bool http_quotas_admit(struct http_quotas *quotas, struct http_claim *claim);

/* Whether one more request is within the limit; it is then counted. A second's worth may come at once. */
bool http_quotas_spend(struct http_quotas *quotas, const struct http_claim *claim, uint64_t now_ms);

#endif
