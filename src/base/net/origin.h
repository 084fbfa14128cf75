/* origin.h -- parsers for web origins (RFC 6454), Host header values, and comma-separated lists of them.
 *
 * Thread: any. Memory: results point into the parsed text.
 */
#ifndef RK_BASE_NET_ORIGIN_H
#define RK_BASE_NET_ORIGIN_H

#include <stdbool.h>

#include "base/ascii.h"
#include "base/bytes.h"

struct rk_authority {
    struct rk_bytes host; /* an IPv6 address has no brackets */
    uint16_t port;        /* 0: not given */
};

struct rk_origin {
    struct rk_bytes scheme;
    struct rk_authority authority; /* with the default port of http or https filled in */
};

/* Parses "host" or "host:port". Returns false for anything else; *ret is then undefined. */
bool rk_authority_parse(struct rk_bytes text, struct rk_authority *ret);

struct rk_address_parts {
    struct rk_bytes host;      /* as written */
    struct rk_bytes bare_host; /* without the brackets of an IPv6 address */
    const char *suffix;        /* ":PORT" as written, or "" */
    int32_t port;              /* -1 unless it is a number up to 65535 */
};

/* Splits a configured "HOST[:PORT]". Unlike rk_authority_parse(), it leaves the host unchecked, which may be empty or have a zone. */
struct rk_address_parts rk_address_split(const char *address);

/* Parses "scheme://host[:port]", with an optional final slash. Returns false for anything else, such as "null". */
bool rk_origin_parse(struct rk_bytes text, struct rk_origin *ret);

/* Schemes and hosts are compared without regard to case. This is inline, because the state machine does not link this directory. */
static inline bool rk_host_equal(struct rk_bytes a, struct rk_bytes b)
{
    uint32_t i = 0;

    while (a.size == b.size && i < a.size &&
           rk_ascii_lower(a.data[i]) == rk_ascii_lower(b.data[i])) {
        i++;
    }
    return a.size == b.size && i == a.size;
}

bool rk_origin_equal(const struct rk_origin *a, const struct rk_origin *b);
/* Whether the host is a loopback address, localhost, or a name under localhost. */
bool rk_host_is_loopback(struct rk_bytes host);
/* Whether "HOST:PORT" has a host such as 0.0.0.0 or [::], to which nobody can connect. */
bool rk_address_is_wildcard(const char *address);
/* Returns the port that the origin's scheme implies, or 0. */
uint16_t rk_origin_default_port(const struct rk_origin *origin);

/* Takes the next item from a list that is separated by commas or whitespace. Returns false at the end. */
bool rk_setting_list_next(const char **list, struct rk_bytes *ret);

#endif
