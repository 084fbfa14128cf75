#include "api/name.h"

#include <stdbool.h>
#include <string.h>

#include "base/net/network.h"
#include "base/utf8.h"
#include "registry/read.h"

/* Returns true for a printable character. U+FFFD is rejected because it replaces invalid input. */
static bool is_shown(const uint8_t *character, uint32_t size)
{
    switch (size) {
    case 0:
        return false;
    case 1:
        return character[0] >= 0x20 && character[0] != 0x7f;
    case 2:
        return character[0] != 0xc2 || character[1] >= 0xa0;
    default:
        return size != 3 || memcmp(character, "\xef\xbf\xbd", 3) != 0;
    }
}

const char *name_fault(enum registry_kind kind, struct rk_bytes name)
{
    if (!registry_id_is_legal(kind, name)) {
        return kind == REGISTRY_CHECK ? "must have 1 to 512 bytes" : "must have 1 to 255 bytes";
    }
    while (name.size > 0) {
        const uint32_t size = rk_utf8_size(name.data, name.size);
        if (!is_shown(name.data, size)) {
            return "must be UTF-8 without control characters";
        }
        name.data += size;
        name.size -= size;
    }
    return NULL;
}

/* Brackets are optional. A zone (`fe80::1%eth0`) is host-specific and is not validated. */
static bool is_ipv6(struct rk_bytes text)
{
    uint8_t address[RK_IP_SIZE];

    if (text.size > 2 && text.data[0] == '[' && text.data[text.size - 1] == ']') {
        text.data++;
        text.size -= 2;
    }
    const uint8_t *zone = memchr(text.data, '%', text.size);
    return rk_ip_parse((const char *)text.data,
                       zone != NULL ? (size_t)(zone - text.data) : text.size, address);
}

const char *address_fault(struct rk_bytes address)
{
    bool has_colon = false;

    for (uint32_t i = 0; i < address.size; i++) {
        const uint8_t byte = address.data[i];
        has_colon = has_colon || byte == ':';
        if (byte <= ' ' || byte == 0x7f || byte == '/') {
            return "must be an IP address or a host name";
        }
    }
    return has_colon && !is_ipv6(address) ? "must be an IP address or a host name, without a port"
                                          : NULL;
}
