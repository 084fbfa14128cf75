#include "cli/nodes.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/net/origin.h"
#include "base/text/parse.h"

enum { PORT_MAX = 65535, HTTP_PORT = 80, HTTPS_PORT = 443 };

static const char blanks[] = " \t\r\n";

/* Whether `host` is an IPv6 address without brackets. */
static bool is_bare_ipv6(const char *host)
{
    return host[0] != '[' && strchr(host, ':') != strrchr(host, ':');
}

/* Removes the port from `host`, if present, and parses it. */
static enum rk_status port_cut(char *host, uint64_t *port)
{
    const struct rk_address_parts parts = rk_address_split(host);

    if (*parts.suffix == '\0') {
        return RK_OK;
    }
    host[parts.host.size] = '\0';
    *port = (uint64_t)parts.port;
    return parts.port > 0 ? RK_OK : RK_INVALID;
}

static bool is_plain(const char *text, const char *forbidden)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at >= 0x7f || strchr(forbidden, *at) != NULL) {
            return false;
        }
    }
    return true;
}

/* Rejects a bare number: the user means a port, but it would be parsed as an IPv4 address. */
static bool is_host(const char *text)
{
    return text[strspn(text, "0123456789")] != '\0' && is_plain(text, "?#@\\");
}

/* Rejects the API's and the UI's own paths, which come from a pasted URL. */
static bool is_prefix(const char *text)
{
    const size_t first_size = strcspn(text, "/");

    if (first_size == 2 && (strncmp(text, "v1", 2) == 0 || strncmp(text, "ui", 2) == 0)) {
        return false;
    }
    return is_plain(text, "?#\\");
}

/* Converts one address to a URL. Modifies `text`. */
static enum rk_status url_make(char *text, bool want_tls, char url[NODES_URL_SIZE])
{
    const bool is_https = strncmp(text, "https://", 8) == 0;
    const bool is_http = strncmp(text, "http://", 7) == 0;
    uint64_t port = is_https ? HTTPS_PORT : is_http ? HTTP_PORT : NODES_PORT;
    char *host = text + (is_https ? 8 : 0) + (is_http ? 7 : 0);

    for (size_t size = strlen(host); size > 0 && host[size - 1] == '/'; size--) {
        host[size - 1] = '\0';
    }
    char *prefix = host + strcspn(host, "/");
    if (*prefix != '\0') {
        *prefix++ = '\0';
    }
    const bool is_bare = is_bare_ipv6(host);
    if ((!is_bare && port_cut(host, &port) != RK_OK) || !is_host(host) || !is_prefix(prefix)) {
        return RK_INVALID;
    }
    const int used =
        snprintf(url, NODES_URL_SIZE, "%s://%s%s%s:%llu%s%s",
                 is_https || (want_tls && !is_http) ? "https" : "http", is_bare ? "[" : "", host,
                 is_bare ? "]" : "", (unsigned long long)port, *prefix != '\0' ? "/" : "", prefix);
    return used < NODES_URL_SIZE - 1 ? RK_OK : RK_INVALID; /* http may become https */
}

enum rk_status nodes_parse(const char *text, bool want_tls, struct nodes *ret)
{
    *ret = (struct nodes){.count = 0};
    for (text += strspn(text, blanks); *text != '\0'; text += strspn(text, blanks)) {
        char one[NODES_URL_SIZE];
        const size_t size = strcspn(text, ",");
        size_t used = size;
        while (used > 0 && strchr(blanks, text[used - 1]) != NULL) {
            used--;
        }
        if (used >= sizeof(one)) {
            return RK_INVALID;
        }
        memcpy(one, text, used);
        one[used] = '\0';
        if (used > 0 && ret->count == NODES_MAX) {
            return RK_TOO_LARGE;
        }
        if (used > 0) {
            ret->is_plain_by_default[ret->count] = !want_tls && strstr(one, "://") == NULL;
            ret->names_http |= strncmp(one, "http://", 7) == 0;
            if (url_make(one, want_tls, ret->urls[ret->count++]) != RK_OK) {
                return RK_INVALID;
            }
        }
        text += size + (text[size] == ',');
    }
    return ret->count > 0 ? RK_OK : RK_INVALID;
}

bool nodes_is_loopback(const char *url)
{
    const char *host = strstr(url, "://") != NULL ? strstr(url, "://") + 3 : url;
    const struct rk_bytes text = {(const uint8_t *)host, (uint32_t)strcspn(host, "/")};
    struct rk_authority authority;

    return rk_authority_parse(text, &authority) && rk_host_is_loopback(authority.host);
}

void nodes_protect_token(struct nodes *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        char *colon = nodes->urls[i] + strlen("http");
        nodes->protects_token |= nodes->is_plain_by_default[i];
        if (nodes->is_plain_by_default[i] && *colon == ':' && !nodes_is_loopback(nodes->urls[i])) {
            memmove(colon + 1, colon, strlen(colon) + 1);
            *colon = 's';
        }
    }
}

const char *nodes_member_scheme(const struct nodes *nodes, const char *source, const char *address)
{
    return nodes->protects_token && !nodes->names_http && !nodes_is_loopback(address)
               ? "https://"
               : nodes_scheme(source);
}

const char *nodes_scheme(const char *url)
{
    return strncmp(url, "https:", 6) == 0 ? "https://" : "http://";
}
