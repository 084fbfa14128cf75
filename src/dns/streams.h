/* streams.h -- serves DNS queries over TCP, where a deferred response lets later ones overtake it (RFC 7766). Idle connections time out. At
 * the connection limit, the one that has been idle longest is closed. Thread: the DNS server's. */
#ifndef RK_DNS_STREAMS_H
#define RK_DNS_STREAMS_H

#include "dns/resolve.h"

enum {
    DNS_STREAMS_MAX = 128,
    DNS_STREAM_DEFERRED_MAX = 16, /* further queries on the connection wait for those */
    DNS_STREAM_TIMEOUT_MS = 10000,
    DNS_QUESTION_SIZE_MAX = 1024, /* size of a whole query message */
};

struct dns_stream {
    int socket;   /* -1 if the slot is free */
    uint32_t tag; /* identifies the connection in epoll events */
    uint64_t deadline_ms;
    uint64_t connection; /* identifies it for deferred responses; 0 if the slot is free */
    uint32_t deferred_count;
    uint8_t client[RK_IP_SIZE];
    uint32_t in_size;
    uint8_t in[2 + DNS_QUESTION_SIZE_MAX];
    uint8_t *out; /* responses that are not fully sent, or NULL */
    uint32_t out_size;
    uint32_t out_sent;
};

struct dns_streams {
    int epoll; /* owned by the server */
    struct dns_resolver *resolver;
    uint64_t connections_count;
    struct dns_stream items[DNS_STREAMS_MAX];
};

void dns_streams_init(struct dns_streams *streams, int epoll, struct dns_resolver *resolver);
void dns_streams_close(struct dns_streams *streams);

/* Takes ownership of `socket`. Its epoll tag is `tag` plus its slot number. */
void dns_streams_add(struct dns_streams *streams, int socket, uint32_t tag, uint64_t now_ms);
/* Serves a few queries on a readable or writable connection. If more remain, epoll reports it again. */
void dns_streams_run(struct dns_streams *streams, uint32_t number, uint64_t now_ms);
void dns_streams_expire(struct dns_streams *streams, uint64_t now_ms);
uint64_t dns_streams_deadline_ms(const struct dns_streams *streams); /* UINT64_MAX: none */

#endif
