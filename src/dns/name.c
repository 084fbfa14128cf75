#include "dns/name.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "base/ascii.h"
#include "dns/spelling.h"

static const char domain[] = "consul";

static bool label_is(struct rk_bytes label, const char *word)
{
    return label.size == strlen(word) &&
           strncasecmp((const char *)label.data, word, label.size) == 0;
}

/* Labels in lower case, with dots between them. A name fits: it came over the wire with a byte for each label. */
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
           : label_is(label, "node")  ? DNS_NAME_NODE
           : label_is(label, "addr")  ? DNS_NAME_ADDRESS
                                      : DNS_NAME_UNKNOWN;
}

/* _NAME._TAG, as RFC 2782 writes services; else [TAG.]NAME. */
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

static int hex_digit(char byte)
{
    const int letter = byte | 0x20;

    return byte >= '0' && byte <= '9'       ? byte - '0'
           : letter >= 'a' && letter <= 'f' ? letter - 'a' + 10
                                            : -1;
}

/* False: not as many hex digits, two for each byte. */
static bool read_hex(const char *text, uint8_t *ret, size_t size)
{
    if (strlen(text) != 2 * size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        const int high = hex_digit(text[2 * i]);
        const int low = hex_digit(text[2 * i + 1]);
        if (high < 0 || low < 0) {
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

/* What stands before the domain. */
static void read_own(struct dns_name *name, const struct rk_bytes *labels, uint32_t count,
                     const char *datacenter)
{
    if (count == 1 && (label_is(labels[0], datacenter) || label_is(labels[0], "ns"))) {
        name->kind = DNS_NAME_EMPTY;
        return;
    }
    name->kind = count == 0 ? DNS_NAME_APEX : kind_of(labels[count - 1]);
    if (name->kind == DNS_NAME_UNKNOWN && count > 1 && label_is(labels[count - 1], datacenter)) {
        count--;
        name->kind = kind_of(labels[count - 1]);
    }
    if (name->kind == DNS_NAME_APEX || name->kind == DNS_NAME_UNKNOWN) {
        return;
    }
    if (--count == 0) {
        name->kind = DNS_NAME_EMPTY;
    } else if (name->kind == DNS_NAME_SERVICE) {
        read_service(name, labels, count);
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

/* 32 digits, the last one first. */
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

void dns_name_read(const struct dns_query *query, const char *datacenter, struct dns_name *ret)
{
    const struct rk_bytes *labels = query->labels;
    const uint32_t count = query->labels_count;

    *ret = (struct dns_name){.kind = DNS_NAME_FOREIGN};
    if (count > 0 && label_is(labels[count - 1], domain)) {
        read_own(ret, labels, count - 1, datacenter);
    } else if (count == 6 && label_is(labels[4], "in-addr") && label_is(labels[5], "arpa")) {
        read_reverse_4(ret, labels);
    } else if (count == 34 && label_is(labels[32], "ip6") && label_is(labels[33], "arpa")) {
        read_reverse_6(ret, labels);
    }
}
