/* probe_plan.h -- validates a check definition and turns it into the request to send.
 *
 * Functions that can fail return NULL on success, or a static error message.
 * Thread: the owner's. */
#ifndef RK_CHECKS_PROBE_PLAN_H
#define RK_CHECKS_PROBE_PLAN_H

#include "checks/probe_url.h"
#include "registry/record.h"

enum { PROBE_TARGET_SIZE = sizeof "http://" + PROBE_ENDPOINT_SIZE + REGISTRY_TEXT_SIZE_MAX };

enum probe_kind { PROBE_KIND_HTTP, PROBE_KIND_TCP, PROBE_KIND_GRPC };

struct probe_plan {
    enum probe_kind kind;
    char title[1024]; /* prefix of the output, such as "HTTP GET <url>" */
    struct probe_url url;
    char method[REGISTRY_NAME_SIZE_MAX + 1];
    struct curl_slist *headers;
    struct rk_buf body;
    char server_name[TARGET_NAME_SIZE]; /* for TLS; "": the URL's host */
    const char *tls_fault;              /* why the check cannot use TLS, or NULL */
    bool verifies;
    bool follows_redirects;
    uint32_t redirects_count;
    uint16_t first_port; /* before any redirect */
    uint32_t output_size_max;
    uint64_t timeout_ms;
};

/* Copies from `check`. Even on failure, sets the title and limits and requires probe_plan_done(). */
const char *probe_plan_init(struct probe_plan *plan, const struct registry_record *check);
void probe_plan_done(struct probe_plan *plan);

/* Updates the plan to follow a redirect with the given HTTP status. The caller decides about its host. */
const char *probe_plan_redirect(struct probe_plan *plan, uint32_t status, const char *location);
/* Whether the request may be sent to a client port of this cluster. */
bool probe_plan_is_health_request(const struct probe_plan *plan);

/* Copies `text` as a C string. Returns false, leaving a prefix in `ret`, if it is too long or has a NUL. */
bool probe_text_copy(struct rk_bytes text, char *ret, size_t size);

#endif
