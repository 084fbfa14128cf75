#include "api/browser.h"

#include <stdio.h>
#include <string.h>

#include "api/answer.h"
#include "base/array.h"
#include "base/net/http_status.h"
#include "base/net/origin.h"

enum { HTTP_PORT = 80 };        /* browsers omit it from Host */
enum { SHOWN_HOST_SIZE = 260 }; /* the longest DNS name, a port and a NUL */

static struct rk_bytes header_of(const struct http_request *request, const char *name)
{
    return rk_bytes_of(http_request_header(request, name));
}

static bool is_allowed_origin(const struct api_options *options, const struct http_request *request)
{
    const char *list = options->allowed_origins;
    struct rk_origin origin;
    struct rk_origin allowed;
    struct rk_bytes item;

    if (list == NULL || !rk_origin_parse(header_of(request, "Origin"), &origin)) {
        return false;
    }
    while (rk_setting_list_next(&list, &item)) {
        if (rk_origin_parse(item, &allowed) && rk_origin_equal(&origin, &allowed)) {
            return true;
        }
    }
    return false;
}

/* --- cross-origin requests --- */

/* Credentials are not allowed, because a page sends its token in a header. That makes the wildcards valid. */
void browser_add_cors_headers(const struct api_options *options, const struct http_request *request,
                              struct http_response *response)
{
    struct rk_buf origin;

    http_response_header_static(response, "Vary", "Origin");
    if (!is_allowed_origin(options, request)) {
        return;
    }
    rk_buf_init(&origin, header_of(request, "Origin").size);
    rk_buf_append_text(&origin, http_request_header(request, "Origin"));
    http_response_header_long(response, "Access-Control-Allow-Origin", &origin);
    http_response_header_static(response, "Access-Control-Expose-Headers", "*");
    if (request->method == HTTP_OPTIONS) {
        http_response_header_static(response, "Access-Control-Allow-Methods",
                                    "GET, HEAD, PUT, POST, PATCH, DELETE");
        http_response_header_static(response, "Access-Control-Allow-Headers", "*, Authorization");
        http_response_header_static(response, "Access-Control-Max-Age", "600");
    }
}

static bool origin_matches(const struct http_request *request, const char *host_header)
{
    struct rk_origin origin;
    struct rk_authority host;

    return rk_origin_parse(header_of(request, "Origin"), &origin) &&
           rk_authority_parse(header_of(request, host_header), &host) &&
           rk_host_equal(origin.authority.host, host.host) &&
           origin.authority.port == (host.port != 0 ? host.port : rk_origin_default_port(&origin));
}

/* Browsers send Sec-Fetch-Site only over HTTPS and to localhost. Without it, Origin is compared with Host, which
 * a reverse proxy may have rewritten. The built-in page therefore adds a header. A page of another origin can
 * add neither that one nor X-Forwarded-Host, because the node does not approve its CORS preflight. */
static bool is_same_origin(const struct http_request *request)
{
    const char *site = http_request_header(request, "Sec-Fetch-Site");

    if (site != NULL) {
        return strcmp(site, "same-origin") == 0 || strcmp(site, "none") == 0;
    }
    return origin_matches(request, "Host") || origin_matches(request, "X-Forwarded-Host") ||
           http_request_header(request, "X-Raftkv-Page") != NULL;
}

/* --- DNS rebinding --- */

/* An IP address is never foreign: no DNS record can redirect it to this node. */
static bool is_own_host(const struct api_options *options, struct rk_bytes host)
{
    const char *list = options->allowed_hosts != NULL ? options->allowed_hosts : "";
    uint8_t address[RK_IP_SIZE];
    struct rk_authority advertised;
    struct rk_origin allowed;
    struct rk_bytes item;

    while (rk_setting_list_next(&list, &item)) {
        if (rk_host_equal(item, host)) {
            return true;
        }
    }
    /* A page's reads from its own origin have no Origin header. */
    for (list = options->allowed_origins; list != NULL && rk_setting_list_next(&list, &item);) {
        if (rk_origin_parse(item, &allowed) && rk_host_equal(allowed.authority.host, host)) {
            return true;
        }
    }
    return rk_host_is_loopback(host) || rk_ip_parse((const char *)host.data, host.size, address) ||
           (rk_authority_parse(rk_bytes_of(options->client_advertise), &advertised) &&
            rk_host_equal(advertised.host, host));
}

static bool has_proxy_header(const struct http_request *request)
{
    static const char *const names[] = {"Forwarded",         "X-Forwarded-For", "X-Forwarded-Host",
                                        "X-Forwarded-Proto", "X-Real-IP",       "Via"};

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        if (http_request_header(request, names[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* A page whose name was rebound to 127.0.0.1 is same-origin for the browser, so it can forge a proxy's headers.
 * It cannot forge Host, which has the listener's own port when the browser connects directly. */
static bool has_foreign_host(const struct api_options *options, const struct http_request *request)
{
    struct rk_authority listener;
    struct rk_authority host;

    if (!rk_authority_parse(rk_bytes_of(options->client_listen), &listener) ||
        !rk_host_is_loopback(listener.host)) {
        return false;
    }
    if (!rk_authority_parse(header_of(request, "Host"), &host)) {
        return true;
    }
    const uint16_t port = host.port != 0 ? host.port : HTTP_PORT;
    const bool is_proxied = has_proxy_header(request) && port != listener.port;
    return !is_proxied && !is_own_host(options, host.host);
}

static void foreign_host_refuse(const struct http_request *request, struct http_response *response)
{
    const char *host = http_request_header(request, "Host");
    char shown[SHOWN_HOST_SIZE];

    (void)snprintf(shown, sizeof(shown), "%s", host != NULL ? host : "");
    answer_text(response, HTTP_STATUS_FORBIDDEN, "Browser request rejected: the Host ");
    answer_append_quoted(&response->body, shown);
    rk_buf_append_text(&response->body, " is not local and not in allowed-hosts");
}

bool browser_admit(const struct api_options *options, const struct http_request *request,
                   bool is_write, bool is_authenticated, struct http_response *response)
{
    if (!http_request_may_be_from_page(request) || is_allowed_origin(options, request)) {
        return true;
    }
    if (is_write && http_request_is_from_browser(request) && !is_same_origin(request)) {
        answer_text(response, HTTP_STATUS_FORBIDDEN,
                    "Cross-origin write rejected: the page's origin is not in allowed-origins");
        return false;
    }
    if (!is_authenticated && has_foreign_host(options, request)) {
        foreign_host_refuse(request, response);
        return false;
    }
    return true;
}
