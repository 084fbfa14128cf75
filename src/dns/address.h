/* address.h -- the address of a node or instance in DNS record format. Pure. Thread: any. */
#ifndef RK_DNS_ADDRESS_H
#define RK_DNS_ADDRESS_H

#include <sys/socket.h>

#include "dns/catalog.h"
#include "dns/message.h"

struct dns_address {
    enum dns_type type; /* DNS_A, DNS_AAAA, or DNS_CNAME for a host name */
    uint8_t bytes[16];  /* unused bytes are 0 */
};

struct dns_address dns_address_parse(struct rk_bytes text);
/* Returns the address for records of `type`, DNS_A or DNS_AAAA: the tagged address if it has that type, and
 * otherwise `primary`. */
struct dns_address dns_address_choose(const struct dns_address *primary, struct dns_tagged tagged,
                                      enum dns_type type);
/* Returns the data of the A or AAAA record, which points into `address`. */
struct rk_bytes dns_address_data(const struct dns_address *address);
/* Appends <hex>.addr.DATACENTER.consul., the name that resolves to this IP address. */
void dns_address_put_name(const struct dns_address *address, const char *datacenter,
                          struct dns_data *data);
/* Converts the address of a socket to the form of base/net/network.h. Other families give zeros. */
void dns_address_of_peer(const struct sockaddr_storage *peer, uint8_t ret[RK_IP_SIZE]);

#endif
