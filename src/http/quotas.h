/* quotas.h -- limits open connections and the request rate per client address, across all loops.
 *
 * The table has a fixed size of some tens of thousands of addresses. An address that does not fit is not
 * limited. Thread: any. */
#ifndef RK_HTTP_QUOTAS_H
#define RK_HTTP_QUOTAS_H

#include "base/net/network.h"

enum { HTTP_QUOTA_EXCESS_MAX = 16 }; /* connections over the limit that get an error response */

struct http_quotas;

/* Links a connection to the quota of its address. All zero if it is not limited. */
struct http_claim {
    struct http_quota *quota;
    bool is_admitted;
};

/* A limit of 0 means unlimited. Returns NULL if both are 0. */
struct http_quotas *http_quotas_new(uint32_t connections_max, uint32_t requests_max);
void http_quotas_free(struct http_quotas *quotas); /* NULL is allowed */

/* Counts a new connection. On false, close it without a response. Always call http_quotas_leave(). */
bool http_quotas_enter(struct http_quotas *quotas, const uint8_t address[RK_IP_SIZE],
                       struct http_claim *ret);
void http_quotas_leave(struct http_quotas *quotas, const struct http_claim *claim);

/* Admits the connection if its address is now below the limit. Returns whether it is admitted. */
bool http_quotas_admit(struct http_quotas *quotas, struct http_claim *claim);

/* Counts a request, or returns false if it exceeds the rate. The burst size is one second's requests. */
bool http_quotas_spend(struct http_quotas *quotas, const struct http_claim *claim, uint64_t now_ms);

#endif
