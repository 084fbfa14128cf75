/* streams.h -- questions that come over TCP: one after the other on each connection, which is closed when nothing
 * has come for a while. Of too many, the one that has been silent longest goes. Thread: the DNS server's. */
#ifndef RK_DNS_STREAMS_H
#define RK_DNS_STREAMS_H

#include "dns/resolve.h"

enum {
    DNS_STREAMS_MAX = 128,
    DNS_STREAM_TIMEOUT_MS = 10000,
    DNS_QUESTION_SIZE_MAX = 1024, /* with all its records */
};

struct dns_stream {
    int socket;   /* -1: free */
    uint32_t tag; /* by which epoll tells of it */
    uint64_t deadline_ms;
    uint64_t recursion; /* identifies the response that the recursor is completing; 0: none */
    uint8_t client[RK_IP_SIZE];
    uint32_t in_size;
    uint8_t in[2 + DNS_QUESTION_SIZE_MAX];
    uint8_t *out; /* what the socket has not taken yet; NULL: nothing */
    uint32_t out_size;
    uint32_t out_sent;
};

struct dns_streams {
    int epoll; /* the server's */
    struct dns_resolver *resolver;
    uint64_t recursions_count;
    struct dns_stream items[DNS_STREAMS_MAX];
};

void dns_streams_init(struct dns_streams *streams, int epoll, struct dns_resolver *resolver);
void dns_streams_close(struct dns_streams *streams);

/* `socket` is the streams'; epoll tells `tag` + its number of it. */
void dns_streams_add(struct dns_streams *streams, int socket, uint32_t tag, uint64_t now_ms);
/* There is something to read or room to write. Answers a few questions; epoll tells of it again for the rest. */
void dns_streams_run(struct dns_streams *streams, uint32_t number, uint64_t now_ms);
void dns_streams_expire(struct dns_streams *streams, uint64_t now_ms);
uint64_t dns_streams_deadline_ms(const struct dns_streams *streams); /* UINT64_MAX: none */

#endif
