/* datagrams.h -- serves DNS queries over UDP in batches. Each response is sent from the query's
 * destination address, because clients reject any other source. Thread: the DNS server's. */
#ifndef RK_DNS_DATAGRAMS_H
#define RK_DNS_DATAGRAMS_H

#include <netinet/in.h>
#include <sys/socket.h>

#include "dns/streams.h"

enum { DNS_BATCH = 32 }; /* queries received per system call */

struct dns_datagrams {
    int socket;
    struct dns_resolver *resolver;
    struct mmsghdr in[DNS_BATCH];
    struct mmsghdr out[DNS_BATCH];
    struct iovec in_parts[DNS_BATCH];
    struct iovec out_parts[DNS_BATCH];
    struct sockaddr_storage peers[DNS_BATCH];
    _Alignas(struct cmsghdr) uint8_t controls[DNS_BATCH][CMSG_SPACE(sizeof(struct in6_pktinfo))];
    uint8_t questions[DNS_BATCH][DNS_QUESTION_SIZE_MAX];
    uint8_t answers[DNS_BATCH][DNS_UDP_SIZE_MAX];
};

/* `socket` must be bound. It and `resolver` are borrowed. Returns false and sets errno on failure. */
bool dns_datagrams_init(struct dns_datagrams *all, int socket, struct dns_resolver *resolver);
/* Serves one batch without blocking. Returns true if more queries may be waiting. */
bool dns_datagrams_run(struct dns_datagrams *all);

#endif
