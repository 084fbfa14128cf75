/* dns_denials.h -- reports DNS queries that got NXDOMAIN while the DNS token lacked a permission for the name.
 *
 * The response cannot explain this, or clients could learn which names exist. The log and the metrics do.
 *
 * Thread: the DNS server's. dns_denials_totals() may be called from any thread. */
#ifndef RK_SERVER_DNS_DENIALS_H
#define RK_SERVER_DNS_DENIALS_H

#include "api/access.h"
#include "dns/name.h"

/* Zero it to begin. */
struct dns_denials {
    uint64_t next_log_ms;
    struct rk_uuid accessor; /* the token and its permissions at the latest denial */
    uint64_t rights_version;
};

struct dns_denials_totals {
    uint64_t count;
    uint64_t latest_ms; /* Unix time; 0 if there was none with the token's current permissions */
};

/* Counts and logs a name that was not found, if `access` lacks a permission for it. */
void dns_denials_check(struct dns_denials *denials, const struct api_access *access,
                       const struct sm_root *root, const struct dns_name *name);
/* Resets latest_ms if the token or its permissions have changed. */
void dns_denials_follow(const struct dns_denials *denials, const struct api_access *access);
struct dns_denials_totals dns_denials_totals(void);

#endif
