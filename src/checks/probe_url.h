/* probe_url.h -- a probe's target URL, parsed with libcurl's own parser so that both interpret it alike.
 *
 * Functions that can fail return NULL on success, or a static error message.
 * Thread: the owner's. Memory: initialize with zeros, and call probe_url_done() even after a failure. */
#ifndef RK_CHECKS_PROBE_URL_H
#define RK_CHECKS_PROBE_URL_H

#include <curl/curl.h>

#include "checks/target.h"

struct probe_url {
    CURLU *parsed;
    char host[TARGET_NAME_SIZE]; /* without brackets */
    uint16_t port;
    bool is_tls;
};

/* Sets an http or https URL. In later calls, `text` may be relative to the current URL. */
const char *probe_url_set(struct probe_url *url, const char *text);
/* Builds the URL from HOST:PORT. An empty HOST means localhost. */
const char *probe_url_set_endpoint(struct probe_url *url, const char *endpoint, bool is_tls,
                                   const char *path);
/* Rejects a redirect from https to http. */
const char *probe_url_redirect(struct probe_url *url, const char *location);
void probe_url_done(struct probe_url *url);

bool probe_url_is_health_request(const struct probe_url *url, const char *method);

enum { PROBE_ENDPOINT_SIZE = TARGET_NAME_SIZE + sizeof "[]:65535" };
/* Formats HOST:PORT, with brackets for IPv6. Port 0 is omitted. */
void probe_endpoint_write(const char *host, uint16_t port, char ret[PROBE_ENDPOINT_SIZE]);

#endif
