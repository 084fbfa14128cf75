#include "dns/address.h"

#include <arpa/inet.h>
#include <string.h>

struct dns_address dns_address_parse(struct rk_bytes text)
{
    struct dns_address address = {.type = DNS_CNAME};
    char copy[INET6_ADDRSTRLEN] = "";

    if (text.size < sizeof(copy)) {
        rk_bytes_copy(copy, text);
    }
    if (inet_pton(AF_INET, copy, address.bytes) == 1) {
        address.type = DNS_A;
    } else if (inet_pton(AF_INET6, copy, address.bytes) == 1) {
        address.type = DNS_AAAA;
    }
    return address;
}

struct dns_address dns_address_choose(const struct dns_address *primary, struct dns_tagged tagged,
                                      enum dns_type type)
{
    const struct rk_bytes text = type == DNS_A ? tagged.ipv4 : tagged.ipv6;

    if (text.size == 0) {
        return *primary;
    }
    const struct dns_address address = dns_address_parse(text);
    return address.type == type ? address : *primary;
}

struct rk_bytes dns_address_data(const struct dns_address *address)
{
    return (struct rk_bytes){.data = address->bytes, .size = address->type == DNS_A ? 4 : 16};
}

void dns_address_put_name(const struct dns_address *address, const char *datacenter,
                          struct dns_data *data)
{
    static const char digits[] = "0123456789abcdef";
    char hex[2 * sizeof(address->bytes) + 1] = "";

    for (size_t i = 0; i < dns_address_data(address).size; i++) {
        hex[2 * i] = digits[address->bytes[i] >> 4];
        hex[2 * i + 1] = digits[address->bytes[i] & 15];
    }
    dns_data_label(data, rk_bytes_of(hex));
    dns_data_label(data, rk_bytes_of("addr"));
    dns_data_label(data, rk_bytes_of(datacenter));
    dns_data_name(data, rk_bytes_of("consul"));
}

void dns_address_of_peer(const struct sockaddr_storage *peer, uint8_t ret[RK_IP_SIZE])
{
    memset(ret, 0, RK_IP_SIZE);
    if (peer->ss_family == AF_INET6) {
        memcpy(ret, &((const struct sockaddr_in6 *)peer)->sin6_addr, RK_IP_SIZE);
    } else if (peer->ss_family == AF_INET) {
        memset(ret + 10, 0xff, 2);
        memcpy(ret + 12, &((const struct sockaddr_in *)peer)->sin_addr, 4);
    }
}
