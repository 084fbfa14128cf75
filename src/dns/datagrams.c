#include "dns/datagrams.h"

#include "base/clock.h"
#include "dns/deferred.h"

/* Makes the kernel report each query's destination address. Only a wildcard socket needs this. */
static bool destinations_ask(int socket)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } name = {.v6 = {.sin6_family = AF_UNSPEC}};
    socklen_t size = sizeof(name);
    const int on = 1;

    if (getsockname(socket, &name.any, &size) != 0) {
        return false;
    }
    if (name.any.sa_family == AF_INET) {
        return name.v4.sin_addr.s_addr != htonl(INADDR_ANY) ||
               setsockopt(socket, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on)) == 0;
    }
    return !IN6_IS_ADDR_UNSPECIFIED(&name.v6.sin6_addr) ||
           setsockopt(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) == 0;
}

/* Sets the source address. Routes may be asymmetric, so the interface is fixed only if it is link-local. */
static void source_set(struct msghdr *answer, const struct msghdr *question)
{
    struct cmsghdr *control = CMSG_FIRSTHDR(question);

    if (control == NULL) {
        return;
    }
    struct in_pktinfo *v4 = (void *)CMSG_DATA(control);
    struct in6_pktinfo *v6 = (void *)CMSG_DATA(control);
    if (control->cmsg_level == IPPROTO_IP) {
        v4->ipi_ifindex = 0;
    } else if (!IN6_IS_ADDR_LINKLOCAL(&v6->ipi6_addr)) {
        v6->ipi6_ifindex = 0;
    }
    answer->msg_control = control;
    answer->msg_controllen = question->msg_controllen;
}

bool dns_datagrams_init(struct dns_datagrams *all, int socket, struct dns_resolver *resolver)
{
    all->socket = socket;
    all->resolver = resolver;
    for (uint32_t i = 0; i < DNS_BATCH; i++) {
        all->in_parts[i] =
            (struct iovec){.iov_base = all->questions[i], .iov_len = DNS_QUESTION_SIZE_MAX};
        all->in[i].msg_hdr = (struct msghdr){.msg_name = &all->peers[i],
                                             .msg_iov = &all->in_parts[i],
                                             .msg_iovlen = 1,
                                             .msg_control = all->controls[i]};
    }
    return destinations_ask(socket);
}

static void deliver(struct dns_client *client, struct rk_bytes response)
{
    struct dns_datagrams *all = client->transport;
    struct iovec part = {.iov_base = all->answers[0], .iov_len = response.size};
    const struct msghdr message = {.msg_name = &client->peer,
                                   .msg_namelen = client->peer_size,
                                   .msg_iov = &part,
                                   .msg_iovlen = 1,
                                   .msg_control = client->control_size > 0 ? client->control : NULL,
                                   .msg_controllen = client->control_size};

    rk_bytes_copy(part.iov_base, response);
    (void)sendmsg(all->socket, &message, MSG_DONTWAIT);
}

/* Returns true if a better response will be sent later. */
static bool defer(struct dns_datagrams *all, struct rk_bytes question,
                  const struct msghdr *response)
{
    if (all->resolver->unresolved.type == 0 && !all->resolver->is_provisional) {
        return false;
    }
    struct dns_client client = {.deliver = deliver,
                                .transport = all,
                                .peer_size = response->msg_namelen,
                                .control_size = response->msg_controllen};
    memcpy(&client.peer, response->msg_name, client.peer_size);
    rk_bytes_copy(client.control, (struct rk_bytes){.data = response->msg_control,
                                                    .size = (uint32_t)client.control_size});
    return dns_defer(all->resolver, question, true, &client, rk_monotonic_ms());
}

/* Builds the responses in query order, skipping dropped and deferred queries. Returns their number. */
static uint32_t answer_all(struct dns_datagrams *all, uint32_t count)
{
    uint32_t answers = 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct rk_bytes question = {.data = all->questions[i], .size = all->in[i].msg_len};
        dns_address_of_peer(&all->peers[i], all->resolver->client);
        const uint32_t size = dns_resolve(all->resolver, question, true, all->answers[answers]);
        if (size > 0) {
            all->out_parts[answers] =
                (struct iovec){.iov_base = all->answers[answers], .iov_len = size};
            all->out[answers].msg_hdr =
                (struct msghdr){.msg_name = &all->peers[i],
                                .msg_namelen = all->in[i].msg_hdr.msg_namelen,
                                .msg_iov = &all->out_parts[answers],
                                .msg_iovlen = 1};
            source_set(&all->out[answers].msg_hdr, &all->in[i].msg_hdr);
            answers += !defer(all, question, &all->out[answers].msg_hdr);
        }
    }
    return answers;
}

/* sendmmsg() stops at the first message that it cannot send. That message is dropped, and its client retries. */
static void send_all(struct dns_datagrams *all, uint32_t count)
{
    for (uint32_t done = 0; done < count;) {
        const int sent = sendmmsg(all->socket, all->out + done, count - done, MSG_DONTWAIT);
        done += sent > 0 ? (uint32_t)sent : 1;
    }
}

bool dns_datagrams_run(struct dns_datagrams *all)
{
    const struct dns_catalog *catalog = all->resolver->catalog;

    for (uint32_t i = 0; i < DNS_BATCH; i++) {
        all->in[i].msg_hdr.msg_namelen = sizeof(all->peers[i]);
        all->in[i].msg_hdr.msg_controllen = sizeof(all->controls[i]);
    }
    const int got = recvmmsg(all->socket, all->in, DNS_BATCH, MSG_DONTWAIT, NULL);
    if (got <= 0) {
        return false;
    }
    all->resolver->is_ready = catalog->hold(catalog->context);
    const uint32_t answers = answer_all(all, (uint32_t)got);
    catalog->release(catalog->context);
    send_all(all, answers);
    return got == DNS_BATCH;
}
