#include "base/net/network.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/buf.h"
#include "base/text/parse.h"

enum { MAPPED_SIZE = 12, BITS_MAX = 128 };

static const uint8_t mapped[MAPPED_SIZE] = {[10] = 0xff, [11] = 0xff};

static bool is_mapped(const uint8_t address[RK_IP_SIZE])
{
    return memcmp(address, mapped, sizeof(mapped)) == 0;
}

bool rk_ip_parse(const char *text, size_t size, uint8_t ret[RK_IP_SIZE])
{
    char copy[RK_IP_TEXT_SIZE];

    if (size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text, size);
    copy[size] = '\0';
    if (inet_pton(AF_INET, copy, ret + MAPPED_SIZE) == 1) {
        memcpy(ret, mapped, sizeof(mapped));
        return true;
    }
    return inet_pton(AF_INET6, copy, ret) == 1;
}

void rk_ip_write(const uint8_t address[RK_IP_SIZE], char text[RK_IP_TEXT_SIZE])
{
    if (!is_mapped(address)) {
        const char *written = inet_ntop(AF_INET6, address, text, RK_IP_TEXT_SIZE);
        RK_ASSERT(written != NULL);
        return;
    }
    /* Every write to a key records its client's address, and inet_ntop() is slow. */
    for (uint32_t i = MAPPED_SIZE; i < RK_IP_SIZE; i++) {
        text += rk_u64_write(address[i], text);
        *text++ = i + 1 < RK_IP_SIZE ? '.' : '\0';
    }
}

/* Parses a prefix length. For IPv4, it adds the 96 bits of the mapping prefix. */
static bool bits_parse(const char *text, size_t size, bool is_v4, uint8_t *ret)
{
    const uint64_t before = is_v4 ? 8 * MAPPED_SIZE : 0;
    char copy[4];
    uint64_t bits = 0;

    if (size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text, size);
    copy[size] = '\0';
    if (rk_parse_u64(copy, &bits) != RK_OK || bits + before > BITS_MAX) {
        return false;
    }
    *ret = (uint8_t)(bits + before);
    return true;
}

static bool network_parse(const char *text, size_t size, struct rk_network *ret)
{
    while (size > 0 && *text == ' ') {
        text++;
        size--;
    }
    while (size > 0 && text[size - 1] == ' ') {
        size--;
    }
    const char *slash = memchr(text, '/', size);
    const size_t address_size = slash == NULL ? size : (size_t)(slash - text);
    ret->bits = BITS_MAX;
    return rk_ip_parse(text, address_size, ret->address) &&
           (slash == NULL || bits_parse(slash + 1, size - address_size - 1,
                                        memchr(text, ':', address_size) == NULL, &ret->bits));
}

bool rk_networks_parse(const char *text, struct rk_networks *ret)
{
    ret->count = 0;
    while (text != NULL) {
        const size_t size = strcspn(text, ",");
        if (ret->count == RK_NETWORKS_MAX ||
            !network_parse(text, size, &ret->network[ret->count])) {
            return false;
        }
        ret->count++;
        text = text[size] == ',' ? text + size + 1 : NULL;
    }
    return true;
}

static bool has(const struct rk_network *network, const uint8_t address[RK_IP_SIZE])
{
    const uint32_t whole = network->bits / 8;
    const uint32_t rest = network->bits % 8;
    const uint8_t mask = (uint8_t)(0xff00 >> rest);

    return memcmp(network->address, address, whole) == 0 &&
           (rest == 0 || ((network->address[whole] ^ address[whole]) & mask) == 0);
}

bool rk_networks_have(const struct rk_networks *networks, const uint8_t address[RK_IP_SIZE])
{
    for (uint32_t i = 0; i < networks->count; i++) {
        if (has(&networks->network[i], address)) {
            return true;
        }
    }
    return false;
}

bool rk_is_loopback_only(void)
{
    const char *value = getenv("RK_LOOPBACK_ONLY");

    return value != NULL && strcmp(value, "1") == 0;
}
