#include "http/proxy_header.h"

#include "base/text/parse.h"

enum { V1_SIZE_MAX = 107 };
enum { V2_COMMAND_AT = 12, V2_FAMILY_AT = 13, V2_SIZE_AT = 14, V2_FIXED_SIZE = 16 };
enum { V2_LOCAL = 0x20, V2_PROXY = 0x21, V2_TCP4 = 0x11, V2_TCP6 = 0x21 };
enum { V2_FAMILY_MAX = 3, V2_TRANSPORT_MAX = 2, V4_SIZE = 4, PORT_SIZE = 2 };

static const char v1_signature[] = "PROXY ";
static const char v2_signature[] = "\r\n\r\n\0\r\nQUIT\n";

static bool address_take(char **rest, bool is_v6, uint8_t ret[RK_IP_SIZE])
{
    const char *word = strsep(rest, " ");

    return word != NULL && (strchr(word, ':') != NULL) == is_v6 &&
           rk_ip_parse(word, strlen(word), ret);
}

static bool port_take(char **rest)
{
    const char *word = strsep(rest, " ");
    uint64_t port = 0;

    return word != NULL && rk_parse_u64(word, &port) == RK_OK && port <= UINT16_MAX;
}

/* Parses "TCP4|TCP6 source destination port port", or "UNKNOWN" followed by anything. */
static bool v1_words_parse(char *rest, struct http_proxy_header *ret)
{
    const char *family = strsep(&rest, " ");
    const bool is_v6 = strcmp(family, "TCP6") == 0;
    uint8_t destination[RK_IP_SIZE];

    ret->has_source = is_v6 || strcmp(family, "TCP4") == 0;
    if (!ret->has_source) {
        return strcmp(family, "UNKNOWN") == 0;
    }
    return address_take(&rest, is_v6, ret->source) && address_take(&rest, is_v6, destination) &&
           port_take(&rest) && port_take(&rest) && rest == NULL;
}

static enum http_proxy_verdict v1_parse(struct rk_bytes bytes, struct http_proxy_header *ret)
{
    const uint8_t *end =
        memchr(bytes.data, '\n', bytes.size < V1_SIZE_MAX ? bytes.size : V1_SIZE_MAX);
    char line[V1_SIZE_MAX] = "";

    if (end == NULL) {
        return bytes.size < V1_SIZE_MAX ? HTTP_PROXY_INCOMPLETE : HTTP_PROXY_MALFORMED;
    }
    ret->size = (uint32_t)(end - bytes.data) + 1;
    memcpy(line, bytes.data, ret->size - 2);
    const bool is_valid = end[-1] == '\r' && strlen(line) == ret->size - 2 &&
                          v1_words_parse(line + strlen(v1_signature), ret);
    return is_valid ? HTTP_PROXY_PRESENT : HTTP_PROXY_MALFORMED;
}

/* The fixed part is followed by the source address, the destination address and the two ports. */
static bool v2_source_parse(const uint8_t *header, struct http_proxy_header *ret)
{
    const uint8_t family = header[V2_FAMILY_AT];
    const uint32_t size = family == V2_TCP4 ? V4_SIZE : RK_IP_SIZE;

    ret->has_source = family == V2_TCP4 || family == V2_TCP6;
    if (!ret->has_source) {
        return family >> 4 <= V2_FAMILY_MAX && (family & 0xf) <= V2_TRANSPORT_MAX;
    }
    if (ret->size < V2_FIXED_SIZE + 2 * (size + PORT_SIZE)) {
        return false;
    }
    ret->source[10] = ret->source[11] = 0xff; /* IPv4-mapped prefix; IPv6 overwrites it */
    memcpy(ret->source + RK_IP_SIZE - size, header + V2_FIXED_SIZE, size);
    return true;
}

static enum http_proxy_verdict v2_parse(struct rk_bytes bytes, struct http_proxy_header *ret)
{
    if (bytes.size < V2_FIXED_SIZE) {
        return HTTP_PROXY_INCOMPLETE;
    }
    const uint8_t command = bytes.data[V2_COMMAND_AT];
    ret->size = V2_FIXED_SIZE + bytes.data[V2_SIZE_AT] * 256U + bytes.data[V2_SIZE_AT + 1];
    if ((command != V2_LOCAL && command != V2_PROXY) || ret->size > HTTP_PROXY_HEADER_SIZE_MAX) {
        return HTTP_PROXY_MALFORMED;
    }
    if (bytes.size < ret->size) {
        return HTTP_PROXY_INCOMPLETE;
    }
    return command == V2_LOCAL || v2_source_parse(bytes.data, ret) ? HTTP_PROXY_PRESENT
                                                                   : HTTP_PROXY_MALFORMED;
}

static bool may_begin_with(struct rk_bytes bytes, const char *signature, size_t size)
{
    return memcmp(bytes.data, signature, bytes.size < size ? bytes.size : size) == 0;
}

enum http_proxy_verdict http_proxy_header_parse(struct rk_bytes bytes,
                                                struct http_proxy_header *ret)
{
    *ret = (struct http_proxy_header){.size = 0};
    if (bytes.size == 0) {
        return HTTP_PROXY_INCOMPLETE;
    }
    if (may_begin_with(bytes, v1_signature, sizeof v1_signature - 1)) {
        return v1_parse(bytes, ret);
    }
    return may_begin_with(bytes, v2_signature, sizeof v2_signature - 1) ? v2_parse(bytes, ret)
                                                                        : HTTP_PROXY_ABSENT;
}
