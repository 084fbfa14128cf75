#include "base/net/origin.h"

#include "base/ascii.h"
#include "base/net/network.h"
#include "base/text/parse.h"

#define TEXT(text) ((struct rk_bytes){.data = (const uint8_t *)(text), .size = sizeof(text) - 1})

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

/* Takes the longest prefix that consists of the characters in `set`, in either case. */
static struct rk_bytes take_span(struct rk_bytes *text, const char *set)
{
    struct rk_bytes span = {.data = text->data, .size = 0};

    while (text->size > 0 && *text->data != '\0' &&
           strchr(set, rk_ascii_lower(*text->data)) != NULL) {
        text->data++;
        text->size--;
        span.size++;
    }
    return span;
}

static bool take_prefix(struct rk_bytes *text, struct rk_bytes prefix)
{
    if (!rk_bytes_has_prefix(*text, prefix)) {
        return false;
    }
    text->data += prefix.size;
    text->size -= prefix.size;
    return true;
}

static bool take_authority(struct rk_bytes *text, struct rk_authority *ret)
{
    const bool is_bracketed = take_prefix(text, TEXT("["));
    uint32_t port = 0;

    ret->port = 0;
    ret->host = take_span(text, is_bracketed ? "0123456789abcdef:."
                                             : "0123456789abcdefghijklmnopqrstuvwxyz._-");
    if (ret->host.size == 0 || (is_bracketed && !take_prefix(text, TEXT("]")))) {
        return false;
    }
    if (!take_prefix(text, TEXT(":"))) {
        return true;
    }
    const struct rk_bytes digits = take_span(text, "0123456789");
    for (uint32_t i = 0; i < digits.size && port <= UINT16_MAX; i++) {
        port = port * 10 + (uint32_t)(digits.data[i] - '0');
    }
    ret->port = (uint16_t)port;
    return port >= 1 && port <= UINT16_MAX;
}

bool rk_authority_parse(struct rk_bytes text, struct rk_authority *ret)
{
    return take_authority(&text, ret) && text.size == 0;
}

bool rk_origin_parse(struct rk_bytes text, struct rk_origin *ret)
{
    ret->scheme = take_span(&text, "0123456789abcdefghijklmnopqrstuvwxyz+.-");
    if (ret->scheme.size == 0 || !take_prefix(&text, TEXT("://")) ||
        !take_authority(&text, &ret->authority)) {
        return false;
    }
    if (ret->authority.port == 0) {
        ret->authority.port = rk_origin_default_port(ret);
    }
    (void)take_prefix(&text, TEXT("/"));
    return text.size == 0;
}

/* Browsers resolve these names themselves (RFC 6761). */
static bool is_localhost(struct rk_bytes host)
{
    const struct rk_bytes suffix = TEXT(".localhost");

    if (host.size <= suffix.size) {
        return rk_host_equal(host, TEXT("localhost"));
    }
    return rk_host_equal(
        (struct rk_bytes){.data = host.data + host.size - suffix.size, .size = suffix.size},
        suffix);
}

bool rk_host_is_loopback(struct rk_bytes host)
{
    static const struct rk_networks loopback = {
        .count = 2,
        .network = {{.address = {[10] = 0xff, [11] = 0xff, [12] = 127}, .bits = 104},
                    {.address = {[15] = 1}, .bits = 128}}};
    uint8_t address[RK_IP_SIZE];

    return is_localhost(host) || (rk_ip_parse((const char *)host.data, host.size, address) &&
                                  rk_networks_have(&loopback, address));
}

struct rk_address_parts rk_address_split(const char *address)
{
    const char *colon = strrchr(address, ':');
    const char *suffix = colon != NULL && strchr(colon, ']') == NULL ? colon : strchr(address, 0);
    const struct rk_bytes host = {(const uint8_t *)address, (uint32_t)(suffix - address)};
    const bool is_bracketed = host.size >= 2 && *address == '[' && suffix[-1] == ']';
    uint64_t port = 0;
    const bool has_port =
        *suffix != '\0' && rk_parse_u64(suffix + 1, &port) == RK_OK && port <= UINT16_MAX;

    return (struct rk_address_parts){
        .host = host,
        .bare_host = is_bracketed ? (struct rk_bytes){host.data + 1, host.size - 2} : host,
        .suffix = suffix,
        .port = has_port ? (int32_t)port : -1,
    };
}

bool rk_address_is_wildcard(const char *address)
{
    const struct rk_address_parts parts = rk_address_split(address);

    return *parts.suffix != '\0' && strspn(address, "0.[:]") > parts.host.size;
}

bool rk_origin_equal(const struct rk_origin *a, const struct rk_origin *b)
{
    return rk_host_equal(a->scheme, b->scheme) &&
           rk_host_equal(a->authority.host, b->authority.host) &&
           a->authority.port == b->authority.port;
}

uint16_t rk_origin_default_port(const struct rk_origin *origin)
{
    if (rk_host_equal(origin->scheme, TEXT("http"))) {
        return HTTP_PORT;
    }
    return rk_host_equal(origin->scheme, TEXT("https")) ? HTTPS_PORT : 0;
}

bool rk_setting_list_next(const char **list, struct rk_bytes *ret)
{
    static const char separators[] = ", \t";
    const char *item = *list + strspn(*list, separators);
    const size_t size = strcspn(item, separators);

    *ret = (struct rk_bytes){.data = (const uint8_t *)item, .size = (uint32_t)size};
    *list = item + size;
    return size > 0;
}
