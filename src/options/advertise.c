#include "options/advertise.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/net/origin.h"

enum { ADDRESS_SIZE = sizeof(((struct options *)NULL)->peer_advertise) };

/* Finds the source address of the default route, and otherwise leaves `host` unchanged. Connecting a UDP socket sends
 * nothing. getifaddrs() would need netlink, which the systemd unit forbids. */
static void own_host_find(char host[INET_ADDRSTRLEN])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(9)};
    socklen_t size = sizeof(address);
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0) {
        return;
    }
    (void)inet_pton(AF_INET, "192.0.2.1", &address.sin_addr); /* reserved by RFC 5737 */
    if (connect(fd, (struct sockaddr *)&address, size) == 0 &&
        getsockname(fd, (struct sockaddr *)&address, &size) == 0) {
        (void)inet_ntop(AF_INET, &address.sin_addr, host, INET_ADDRSTRLEN);
    }
    (void)close(fd);
}

static void derive(const char *listen, const char *host, size_t host_size, char ret[ADDRESS_SIZE])
{
    char address[ADDRESS_SIZE] = "";
    const int size = snprintf(address, sizeof(address), "%.*s%s", (int)host_size, host,
                              rk_address_split(listen).suffix);

    memcpy(ret, rk_address_is_wildcard(listen) && size < ADDRESS_SIZE ? address : listen,
           ADDRESS_SIZE);
}

void options_advertise_derive(struct options *options)
{
    char *peer = options->peer_advertise;
    char host[INET_ADDRSTRLEN] = "127.0.0.1";

    if (*peer == '\0') {
        if (rk_address_is_wildcard(options->peer_listen)) {
            own_host_find(host);
        }
        derive(options->peer_listen, host, strlen(host), peer);
    }
    if (options->client_advertise[0] == '\0') {
        derive(options->client_listen, peer, rk_address_split(peer).host.size,
               options->client_advertise);
    }
}
