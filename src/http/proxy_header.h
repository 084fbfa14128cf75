/* proxy_header.h -- the header of HAProxy's PROXY protocol, versions 1 and 2, by which a TCP proxy says
 * whose connection it passes on. Extensions of version 2 are skipped, its checksum too.
 *
 * Thread: any; no state.
 */
#ifndef RK_HTTP_PROXY_HEADER_H
#define RK_HTTP_PROXY_HEADER_H

#include "base/bytes.h"
#include "base/net/network.h"

enum { HTTP_PROXY_HEADER_SIZE_MAX = 4096 };

enum http_proxy_verdict {
    HTTP_PROXY_INCOMPLETE, /* never said of HTTP_PROXY_HEADER_SIZE_MAX bytes */
    HTTP_PROXY_ABSENT,
    HTTP_PROXY_PRESENT,
    HTTP_PROXY_MALFORMED, /* or too large */
};

struct http_proxy_header {
    uint32_t size;
    bool has_source; /* not for the proxy's own connections, or clients without an IP address */
    uint8_t source[RK_IP_SIZE];
};

/* Of the first bytes of a connection. *ret holds for PRESENT, and is zero for ABSENT. */
enum http_proxy_verdict http_proxy_header_parse(struct rk_bytes bytes,
                                                struct http_proxy_header *ret);

#endif
