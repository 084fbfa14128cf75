#include "checks/probe_url.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/net/origin.h"
#include "base/text/parse.h"
#include "registry/record.h"

static const char *fault_of(CURLUcode code)
{
    if (code == CURLUE_BAD_SCHEME) {
        return "the URL must begin with http:// or https://";
    }
    if (code == CURLUE_BAD_PORT_NUMBER) {
        return "the port must be from 1 to 65535";
    }
    if (code == CURLUE_BAD_HOSTNAME || code == CURLUE_NO_HOST || code == CURLUE_BAD_IPV6) {
        return "the host is neither a name nor an address";
    }
    return "the URL must have no blanks or control characters, and begin with http:// or https://";
}

/* Returns false if the URL has no such part or the part is too long. */
static bool part_get(const struct probe_url *url, CURLUPart part, char ret[TARGET_NAME_SIZE])
{
    char *text = NULL;
    const bool is_got = curl_url_get(url->parsed, part, &text, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                        snprintf(ret, TARGET_NAME_SIZE, "%s", text) < TARGET_NAME_SIZE;

    curl_free(text);
    return is_got;
}

static const char *parts_read(struct probe_url *url)
{
    char part[TARGET_NAME_SIZE];
    uint64_t port = 0;

    if (!part_get(url, CURLUPART_SCHEME, part) ||
        (strcmp(part, "http") != 0 && strcmp(part, "https") != 0)) {
        return fault_of(CURLUE_BAD_SCHEME);
    }
    url->is_tls = strcmp(part, "https") == 0;
    if (!part_get(url, CURLUPART_PORT, part) || rk_parse_u64(part, &port) != RK_OK || port == 0) {
        return fault_of(CURLUE_BAD_PORT_NUMBER);
    }
    url->port = (uint16_t)port;
    if (!part_get(url, CURLUPART_HOST, part)) {
        return "the host name is longer than 255 bytes";
    }
    part[strcspn(part, "]")] = '\0';
    (void)snprintf(url->host, sizeof url->host, "%s", part[0] == '[' ? part + 1 : part);
    return NULL;
}

const char *probe_url_set(struct probe_url *url, const char *text)
{
    char filled[REGISTRY_TEXT_SIZE_MAX + sizeof "localhost"];
    const char *host = text + strcspn(text, ":/?");

    /* Programs in Go put their listening address, such as ":8080", into the URL. libcurl needs a host. */
    if (strncmp(host, "://:", strlen("://:")) == 0 && strlen(text) <= REGISTRY_TEXT_SIZE_MAX) {
        (void)snprintf(filled, sizeof filled, "%.*s://localhost%s", (int)(host - text), text,
                       host + strlen("://"));
        text = filled;
    }
    if (url->parsed == NULL) {
        url->parsed = curl_url();
        RK_ASSERT(url->parsed != NULL);
    }
    const CURLUcode code = curl_url_set(url->parsed, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME);
    return code == CURLUE_OK ? parts_read(url) : fault_of(code);
}

const char *probe_url_set_endpoint(struct probe_url *url, const char *endpoint, bool is_tls,
                                   const char *path)
{
    char text[2 * PROBE_ENDPOINT_SIZE];
    const char *suffix = rk_address_split(endpoint).suffix;
    uint64_t port = 0; /* probe_url_set() reports one that is out of range */

    if (*suffix == '\0' || rk_parse_u64(suffix + 1, &port) != RK_OK ||
        strpbrk(endpoint, "/?#@") != NULL || strlen(endpoint) >= PROBE_ENDPOINT_SIZE) {
        return "the address must be HOST:PORT";
    }
    (void)snprintf(text, sizeof text, "%s://%s%s", is_tls ? "https" : "http", endpoint, path);
    return probe_url_set(url, text);
}

const char *probe_url_redirect(struct probe_url *url, const char *location)
{
    const bool was_tls = url->is_tls;
    const char *fault = probe_url_set(url, location);

    if (fault != NULL) {
        return fault;
    }
    return was_tls && !url->is_tls ? "it would go on without TLS" : NULL;
}

void probe_url_done(struct probe_url *url)
{
    curl_url_cleanup(url->parsed);
}

bool probe_url_is_health_request(const struct probe_url *url, const char *method)
{
    char path[TARGET_NAME_SIZE];
    char *query = NULL;

    (void)curl_url_get(url->parsed, CURLUPART_QUERY, &query, 0);
    const bool is_health =
        part_get(url, CURLUPART_PATH, path) && target_is_health_request(method, path, query);
    curl_free(query);
    return is_health;
}

void probe_endpoint_write(const char *host, uint16_t port, char ret[PROBE_ENDPOINT_SIZE])
{
    const int size =
        snprintf(ret, PROBE_ENDPOINT_SIZE, strchr(host, ':') != NULL ? "[%.255s]" : "%.255s", host);

    if (port != 0) {
        (void)snprintf(ret + size, PROBE_ENDPOINT_SIZE - (size_t)size, ":%u", port);
    }
}
