#include "dns/name.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "base/ascii.h"
#include "base/hex.h"

static const char domain[] = "consul";
static const char members_service[] = "consul";

static bool label_is(struct rk_bytes label, const char *word)
{
    return label.size == strlen(word) &&
           strncasecmp((const char *)label.data, word, label.size) == 0;
}

/* Joins the labels with dots, in lower case. The result fits, because each dot replaces a length byte. */
static void join(char *ret, const struct rk_bytes *labels, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t at = 0; at < labels[i].size; at++) {
            *ret++ = (char)rk_ascii_lower(labels[i].data[at]);
        }
        if (i + 1 < count) {
            *ret++ = '.';
        }
    }
    *ret = '\0';
}

static enum dns_name_kind kind_of(struct rk_bytes label)
{
    return label_is(label, "service") ? DNS_NAME_SERVICE
           : label_is(label, "query") ? DNS_NAME_QUERY
           : label_is(label, "node")  ? DNS_NAME_NODE
           : label_is(label, "addr")  ? DNS_NAME_ADDRESS
                                      : DNS_NAME_UNKNOWN;
}

/* Parses _NAME._TAG (RFC 2782) or [TAG.]NAME. */
static void read_service(struct dns_name *name, const struct rk_bytes *labels, uint32_t count)
{
    const bool is_underscored = count == 2 && labels[0].data[0] == '_' && labels[1].data[0] == '_';

    if (!is_underscored) {
        join(name->name, &labels[count - 1], 1);
        join(name->tag, labels, count - 1);
        return;
    }
    join(name->name, labels, 1);
    memmove(name->name, name->name + 1, strlen(name->name));
    if (!label_is(labels[1], "_tcp") && !label_is(labels[1], "_udp")) {
        join(name->tag, &labels[1], 1);
        memmove(name->tag, name->tag + 1, strlen(name->tag));
    }
}

/* A query's name may contain dots. The protocol of the RFC 2782 form has no meaning. */
static void read_query(struct dns_name *name, const struct rk_bytes *labels, uint32_t count)
{
    const bool is_underscored =
        count >= 2 && labels[0].data[0] == '_' && labels[count - 1].data[0] == '_';

    join(name->name, labels, is_underscored ? count - 1 : count);
    if (is_underscored) {
        memmove(name->name, name->name + 1, strlen(name->name));
    }
}

/* Returns false unless `text` is exactly 2 * size hex digits. */
static bool read_hex(const char *text, uint8_t *ret, size_t size)
{
    if (strlen(text) != 2 * size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        const uint32_t high = rk_hex_value((uint8_t)text[2 * i]);
        const uint32_t low = rk_hex_value((uint8_t)text[2 * i + 1]);
        if (high == RK_HEX_NONE || low == RK_HEX_NONE) {
            return false;
        }
        ret[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

static void write_address(struct dns_name *name, int family, const uint8_t *bytes)
{
    const char *text = inet_ntop(family, bytes, name->name, sizeof(name->name));

    name->kind = text != NULL ? name->kind : DNS_NAME_UNKNOWN;
}

static void read_address(struct dns_name *name, const struct rk_bytes *labels, uint32_t count)
{
    uint8_t bytes[16];

    join(name->name, labels, count);
    if (read_hex(name->name, bytes, 4)) {
        write_address(name, AF_INET, bytes);
    } else if (read_hex(name->name, bytes, 16)) {
        write_address(name, AF_INET6, bytes);
    } else {
        name->kind = DNS_NAME_UNKNOWN;
    }
}

/* Returns how many of the last labels name this datacenter. A keyword is never a datacenter. */
static uint32_t count_datacenter_labels(const struct rk_bytes *labels, uint32_t count,
                                        const char *datacenter)
{
    if (count >= 2 && label_is(labels[count - 1], "dc") &&
        label_is(labels[count - 2], datacenter)) {
        return 2;
    }
    return kind_of(labels[count - 1]) == DNS_NAME_UNKNOWN &&
           label_is(labels[count - 1], datacenter);
}

/* _NAME._TAG without the keyword `service`. */
static void read_short_form(struct dns_name *name, const struct rk_bytes *labels, uint32_t count)
{
    if (count > 2 || labels[0].data[0] != '_' || labels[count - 1].data[0] != '_') {
        name->kind = DNS_NAME_UNKNOWN;
    } else if (count == 1) {
        name->kind = DNS_NAME_EMPTY;
    } else {
        name->kind = DNS_NAME_SERVICE;
        read_service(name, labels, count);
    }
}

/* Parses the labels before ".consul". */
static void read_own(struct dns_name *name, const struct rk_bytes *labels, uint32_t count,
                     const char *datacenter)
{
    if (count == 0) {
        name->kind = DNS_NAME_APEX;
        return;
    }
    if (count == 1 && label_is(labels[0], "ns")) {
        /* ns.consul, the name server in the SOA record, resolves to the cluster members. */
        name->kind = DNS_NAME_SERVICE;
        memcpy(name->name, members_service, sizeof(members_service));
        return;
    }
    const bool is_datacenters_parent = count == 1 && label_is(labels[0], "dc");
    count -= count_datacenter_labels(labels, count, datacenter);
    if (count == 0 || is_datacenters_parent) {
        name->kind = DNS_NAME_EMPTY;
        return;
    }
    name->kind = kind_of(labels[count - 1]);
    if (name->kind == DNS_NAME_UNKNOWN) {
        read_short_form(name, labels, count);
    } else if (--count == 0) {
        name->kind = DNS_NAME_EMPTY;
    } else if (name->kind == DNS_NAME_SERVICE) {
        read_service(name, labels, count);
    } else if (name->kind == DNS_NAME_QUERY) {
        read_query(name, labels, count);
    } else if (name->kind == DNS_NAME_NODE) {
        join(name->name, labels, count);
    } else {
        read_address(name, labels, count);
    }
}

/* d.c.b.a.in-addr.arpa */
static void read_reverse_4(struct dns_name *name, const struct rk_bytes *labels)
{
    struct rk_bytes forward[4];
    uint8_t bytes[4];

    for (uint32_t i = 0; i < 4; i++) {
        forward[i] = labels[3 - i];
    }
    join(name->name, forward, 4);
    name->kind = inet_pton(AF_INET, name->name, bytes) == 1 ? DNS_NAME_REVERSE : DNS_NAME_UNKNOWN;
}

/* Parses the 32 hex digits of an ip6.arpa name, which are in reverse order. */
static void read_reverse_6(struct dns_name *name, const struct rk_bytes *labels)
{
    char digits[33] = "";
    uint8_t bytes[16];

    for (uint32_t i = 0; i < 32; i++) {
        digits[i] = labels[31 - i].size == 1 ? (char)labels[31 - i].data[0] : 'x';
    }
    name->kind = DNS_NAME_REVERSE;
    if (read_hex(digits, bytes, sizeof(bytes))) {
        write_address(name, AF_INET6, bytes);
    } else {
        name->kind = DNS_NAME_UNKNOWN;
    }
}

void dns_name_read(const struct dns_labels *name, const char *datacenter, struct dns_name *ret)
{
    const struct rk_bytes *labels = name->items;
    const uint32_t count = name->count;

    *ret = (struct dns_name){.kind = DNS_NAME_FOREIGN};
    if (count > 0 && label_is(labels[count - 1], domain)) {
        ret->is_in_zone = true;
        read_own(ret, labels, count - 1, datacenter);
    } else if (count == 6 && label_is(labels[4], "in-addr") && label_is(labels[5], "arpa")) {
        read_reverse_4(ret, labels);
    } else if (count == 34 && label_is(labels[32], "ip6") && label_is(labels[33], "arpa")) {
        read_reverse_6(ret, labels);
    }
}
