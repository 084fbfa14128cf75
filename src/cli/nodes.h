/* nodes.h -- the list of nodes to contact, from --addr or RAFTKV_ADDR.
 *
 * Thread: the main one. */
#ifndef RK_CLI_NODES_H
#define RK_CLI_NODES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/net/network.h"
#include "base/status.h"

enum { NODES_MAX = 16, NODES_URL_SIZE = 300, NODES_PORT = 8500 };

/* The position among the addresses of a host name, which may stand for several nodes. */
struct nodes_addresses {
    uint32_t count;               /* in the larger address family; 0: the name is not resolved */
    char used[RK_IP_TEXT_SIZE];   /* by the last request */
    char failed[RK_IP_TEXT_SIZE]; /* requests begin with its successor; "": none has failed */
};

struct nodes {
    char urls[NODES_MAX][NODES_URL_SIZE]; /* scheme, host, port and any path prefix */
    struct nodes_addresses addresses[NODES_MAX];
    bool is_plain_by_default[NODES_MAX]; /* the address had no scheme, and got http */
    bool names_http;                     /* an address was given with http:// */
    bool protects_token; /* nodes_protect_token() decides the scheme of some address */
    uint32_t count;
    uint32_t current;     /* index of the node to try next */
    uint64_t skips_count; /* how often a failure has moved on to another node or address */
    /* The cluster time, as keyed_write.c has last asked for it. */
    struct {
        bool is_known;
        uint64_t offset_ms; /* from the monotonic time, modulo 2^64 */
        uint64_t until_ms;  /* when to ask again */
    } time;
};

/* Parses a comma-separated list such as "a, b:8501, [::1], http://c/raftkv". The default port is the scheme's if
 * one is given, and otherwise NODES_PORT. The default scheme is https if `want_tls`. Errors: RK_INVALID
 * (malformed address), RK_TOO_LARGE (more than NODES_MAX). */
RK_MUST_USE enum rk_status nodes_parse(const char *text, bool want_tls, struct nodes *ret);

/* Call before a token or a login is sent. Changes each address that had no scheme to https, unless it is on loopback. */
void nodes_protect_token(struct nodes *nodes);

/* Returns the scheme for the member at `address`, which the node at the URL `source` has listed. */
const char *nodes_member_scheme(const struct nodes *nodes, const char *source, const char *address);

/* Whether the host of a URL, or of HOST:PORT, is on loopback. */
bool nodes_is_loopback(const char *url);

/* Returns the scheme of `url`: "http://" or "https://". */
const char *nodes_scheme(const char *url);

#endif
