/* proxy_header.h -- parses the header of HAProxy's PROXY protocol, versions 1 and 2, in which a TCP proxy
 * passes the client's address. Version 2 extensions, including the checksum, are ignored.
 *
 * Thread: any; no state. */
#ifndef RK_HTTP_PROXY_HEADER_H
#define RK_HTTP_PROXY_HEADER_H

#include "base/bytes.h"
#include "base/net/network.h"

enum { HTTP_PROXY_HEADER_SIZE_MAX = 4096 };

enum http_proxy_verdict {
    HTTP_PROXY_INCOMPLETE, /* only for input shorter than HTTP_PROXY_HEADER_SIZE_MAX */
    HTTP_PROXY_ABSENT,
    HTTP_PROXY_PRESENT,
    HTTP_PROXY_MALFORMED, /* or too large */
};

struct http_proxy_header {
    uint32_t size;
    bool has_source; /* false for the proxy's own connections and for non-IP clients */
    uint8_t source[RK_IP_SIZE];
};

/* Parses the first bytes of a connection. *ret is filled in for PRESENT and zeroed for ABSENT. */
enum http_proxy_verdict http_proxy_header_parse(struct rk_bytes bytes,
                                                struct http_proxy_header *ret);

#endif
