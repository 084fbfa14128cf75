#include "checks/connector.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "base/net/network.h"

enum { V4_AT = 12 };

static const uint8_t mapped[V4_AT] = {[10] = 0xff, [11] = 0xff};

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static union socket_address address_write(const struct target_address *address)
{
    union socket_address ret = {.v6 = {.sin6_family = AF_INET6}};

    if (memcmp(address->bytes, mapped, V4_AT) == 0) {
        ret.v4.sin_family = AF_INET;
        memcpy(&ret.v4.sin_addr, address->bytes + V4_AT, sizeof ret.v4.sin_addr);
    } else {
        memcpy(&ret.v6.sin6_addr, address->bytes, RK_IP_SIZE);
    }
    return ret;
}

/* Converts an IPv4 or IPv6 socket address and returns its port. */
static uint16_t address_read(const struct sockaddr *address, struct target_address *ret)
{
    union socket_address copy;

    if (address->sa_family == AF_INET) {
        memcpy(&copy, address, sizeof copy.v4);
        memcpy(ret->bytes, mapped, V4_AT);
        memcpy(ret->bytes + V4_AT, &copy.v4.sin_addr, sizeof copy.v4.sin_addr);
        return ntohs(copy.v4.sin_port);
    }
    memcpy(&copy, address, sizeof copy.v6);
    memcpy(ret->bytes, &copy.v6.sin6_addr, RK_IP_SIZE);
    return ntohs(copy.v6.sin6_port);
}

/* Deliberately shares no code with the target rules, so that it catches their bugs. */
bool connector_permits(const struct target_address *address)
{
    const union socket_address to = address_write(address);
    const bool is_loopback = to.any.sa_family == AF_INET
                                 ? address->bytes[V4_AT] == IN_LOOPBACKNET
                                 : memcmp(address->bytes, &in6addr_loopback, RK_IP_SIZE) == 0;

    return is_loopback || !rk_is_loopback_only();
}

int connector_open(const struct sockaddr *to, const struct target_address *validated, uint16_t port)
{
    const bool is_ip = to->sa_family == AF_INET || to->sa_family == AF_INET6;
    struct target_address address;

    if (!is_ip || address_read(to, &address) != port ||
        memcmp(address.bytes, validated->bytes, RK_IP_SIZE) != 0 || !connector_permits(&address)) {
        errno = EPERM;
        return -1;
    }
    return socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);
}

int connector_connect(const struct target_address *validated, uint16_t port, int *ret_socket)
{
    union socket_address to = address_write(validated);
    const bool is_v4 = to.any.sa_family == AF_INET;

    *(is_v4 ? &to.v4.sin_port : &to.v6.sin6_port) = htons(port);
    *ret_socket = connector_open(&to.any, validated, port);
    return *ret_socket >= 0 &&
                   connect(*ret_socket, &to.any, is_v4 ? sizeof to.v4 : sizeof to.v6) == 0
               ? 0
               : errno;
}

int connector_progress(int socket)
{
    int number = 0;
    socklen_t size = sizeof number;

    if (getsockopt(socket, SOL_SOCKET, SO_ERROR, &number, &size) != 0) {
        return errno;
    }
    return number != 0 || connector_is_connected(socket) ? number : EINPROGRESS;
}

bool connector_is_connected(int socket)
{
    union socket_address peer;
    socklen_t size = sizeof peer;

    return getpeername(socket, &peer.any, &size) == 0;
}

/* Uses bind(), because getifaddrs() needs a netlink socket, which a sandboxed service cannot open. With ip_nonlocal_bind, every
 * address counts as local. That only refuses more targets, and covers a floating address that the machine may get at any time. */
bool connector_is_local(const struct target_address *address)
{
    const union socket_address name = address_write(address);
    const int trial = socket(name.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (trial < 0) {
        return true;
    }
    const bool is_local = bind(trial, &name.any, sizeof name) == 0 || errno != EADDRNOTAVAIL;
    (void)close(trial);
    return is_local;
}

uint32_t connector_resolve(const char *name, struct target_address *ret, uint32_t max)
{
    return rk_is_loopback_only() ? 0 : resolver_system(name, ret, max);
}
