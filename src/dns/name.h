/* name.h -- parses a queried name into the kind of lookup and its arguments. Pure. Thread: any. */
#ifndef RK_DNS_NAME_H
#define RK_DNS_NAME_H

#include "dns/message.h"

enum dns_name_kind {
    DNS_NAME_FOREIGN, /* neither under .consul nor a reverse lookup */
    DNS_NAME_UNKNOWN, /* matches none of the forms below */
    DNS_NAME_APEX,    /* consul. */
    DNS_NAME_EMPTY,   /* exists only as a parent of other names, such as service.consul */
    DNS_NAME_SERVICE, /* [TAG.]NAME.service[.DC].consul, _NAME._TAG[.service][.DC].consul (_tcp, _udp: no tag) */
    DNS_NAME_QUERY,   /* NAME.query[.DC].consul, _NAME._PROTOCOL.query[.DC].consul */
    DNS_NAME_NODE,    /* NAME.node[.DC].consul */
    DNS_NAME_ADDRESS, /* HEX.addr[.DC].consul: 8 or 32 digits */
    DNS_NAME_REVERSE, /* in-addr.arpa, ip6.arpa */
};

struct dns_name {
    enum dns_name_kind kind;
    bool is_in_zone; /* under .consul */
    /* Name of the service, query or node, or the address as a text. */
    char name[DNS_NAME_SIZE_MAX + 1];
    char tag[DNS_NAME_SIZE_MAX + 1]; /* "" matches any tag */
};

/* Name and tag come out in lower case. The datacenter DC may also be written DC.dc. */
void dns_name_read(const struct dns_labels *name, const char *datacenter, struct dns_name *ret);

#endif
