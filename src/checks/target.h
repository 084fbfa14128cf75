/* target.h -- decides which addresses a health check may connect to.
 *
 * A check makes the cluster send a request to an address chosen by a client, and exposes the response.
 * Every address is therefore validated before connecting. As in base/net/network.h, an IPv4 address and
 * its IPv4-mapped form have the same representation.
 *
 * Thread: any. Pure: nothing is allocated, resolved or opened. */
#ifndef RK_CHECKS_TARGET_H
#define RK_CHECKS_TARGET_H

#include "base/net/network.h"
#include "base/net/resolver.h"

/* A port on which a member of the cluster listens. */
struct target_own_port {
    struct target_address address;
    uint16_t port;
    bool is_client;
    bool is_local;      /* wildcard or local address: matches all local addresses */
    bool is_unresolved; /* address unknown: matches any address */
};

struct target_rules {
    struct rk_networks allowed; /* the check-targets option */
    const struct target_own_port *own;
    uint32_t own_count;
};

struct target {
    struct target_address address;
    uint16_t port;
    const struct target_address *origin; /* source of the registration; NULL if unknown */
    bool is_local;                       /* an address of this machine */
    bool is_health_request;              /* see target_is_health_request() */
};

enum target_verdict {
    TARGET_ALLOWED,
    TARGET_NOT_LISTED,     /* neither the origin nor in check-targets */
    TARGET_RESERVED,       /* link-local, metadata, unspecified, multicast */
    TARGET_OWN_PORT,       /* a port of this cluster */
    TARGET_MAYBE_OWN_PORT, /* the port number of a member whose address is unknown */
};

/* Any loopback origin allows 127.0.0.1 and ::1, because the origin of a local caller is the address of the
 * member that it called, such as 127.0.0.2. */
enum target_verdict target_validate(const struct target_rules *rules, const struct target *target);
/* Returns a static reason to follow "10.0.0.1:80 is forbidden: ". It mentions check-targets. */
const char *target_verdict_text(enum target_verdict verdict);

/* Whether a check may send this to a client port: a GET of /, /healthz or /readyz with a NULL query. */
bool target_is_health_request(const char *method, const char *path, const char *query);
bool target_is_loopback(const struct target_address *address);
/* Whether `host` is a loopback address or localhost. */
bool target_host_is_loopback(const char *host);
/* Whether the host is the address 0.0.0.0 or ::. */
bool target_host_is_wildcard(const char *host);
/* Parses a literal address or localhost. Returns false if `host` needs a DNS lookup. */
bool target_host_parse(const char *host, struct target_addresses *ret);

#endif
