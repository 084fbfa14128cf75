/* target.h -- where a health check may connect to.
 *
 * A check makes the cluster send a request where a client says, and shows the answer. So every address is
 * judged before it is connected to. Addresses are those of base/net/network.h, where an IPv4 address and its
 * IPv4-mapped form are the same bytes.
 *
 * Thread: any. Pure: nothing is allocated, resolved or opened.
 */
#ifndef RK_CHECKS_TARGET_H
#define RK_CHECKS_TARGET_H

#include "base/net/network.h"
#include "base/net/resolver.h"

/* A port on which a member of the cluster listens. */
struct target_own_port {
    struct target_address address;
    uint16_t port;
    bool is_client;
    bool is_local;      /* a wildcard or this machine's address: stands for all that it has */
    bool is_unresolved; /* the member's address is not known, so it may be any */
};

struct target_rules {
    struct rk_networks allowed; /* check-targets */
    const struct target_own_port *own;
    uint32_t own_count;
};

struct target {
    struct target_address address;
    uint16_t port;
    const struct target_address *origin; /* where the registration came from; NULL: not known */
    bool is_local;                       /* an address of this machine */
    bool is_health_request;              /* see target_is_health_request() */
};

enum target_verdict {
    TARGET_ALLOWED,
    TARGET_NOT_LISTED,     /* neither the origin nor in check-targets */
    TARGET_RESERVED,       /* link-local, metadata, unspecified, multicast */
    TARGET_OWN_PORT,       /* the cluster's */
    TARGET_MAYBE_OWN_PORT, /* that of a member whose address is not known */
};

/* As an origin, 127.0.0.1 and ::1 stand for each other. */
enum target_verdict target_judge(const struct target_rules *rules, const struct target *target);
/* Why not, to follow "10.0.0.1:80 is forbidden: ". Static; names check-targets. */
const char *target_verdict_text(enum target_verdict verdict);

/* Whether this may be asked of a client port: GET of /, /healthz or /readyz, without a query (NULL). */
bool target_is_health_request(const char *method, const char *path, const char *query);
bool target_is_loopback(const struct target_address *address);
/* Whether an address or a name means the machine that uses it: loopback, or localhost. */
bool target_host_is_loopback(const char *host);
/* Whether the host is the address 0.0.0.0 or ::. */
bool target_host_is_wildcard(const char *host);
/* The addresses of a host that needs no resolver: an address, or localhost. False: it needs one. */
bool target_host_parse(const char *host, struct target_addresses *ret);

#endif
