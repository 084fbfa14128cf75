/* endpoint.h -- one side of a migration: its addresses and its credentials.
 *
 * Every request of a migration goes through this module. It sends each side only that side's credentials, and
 * it asserts that the source receives only GET requests.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_ENDPOINT_H
#define RK_CLI_MIGRATE_ENDPOINT_H

#include <jansson.h>

#include "cli/migrate/report.h"

enum { CLUSTER_ID_SIZE = 64 };

struct endpoint {
    bool is_source;
    struct nodes nodes;
    struct credentials credentials;
    struct report *report;           /* receives the errors */
    struct client_response response; /* response to the last request */
};

void endpoint_init(struct endpoint *endpoint, bool is_source, struct report *report);
void endpoint_done(struct endpoint *endpoint);

/* "source" or "target". */
const char *endpoint_name(const struct endpoint *endpoint);

/* These functions fill endpoint->response. Except for a blocking query, they retry for about 30 s while the
 * endpoint is busy. */
void endpoint_call(struct endpoint *endpoint, const struct client_request *request);
void endpoint_stream(struct endpoint *endpoint, const struct client_stream *stream);
/* Sends a GET with `token` instead of the endpoint's token. "" sends no token. */
void endpoint_get_as(struct endpoint *endpoint, const char *token, const char *url);

/* Requests /v1/status/node from the node at `url` alone, without a token. Returns the JSON, which the caller owns.
 * NULL: the response is not a node status. Unless it is a 200, the report has the error. */
json_t *endpoint_get_status(struct endpoint *endpoint, const char *url);

/* Sends a GET for `path` followed by the escaped `name`, and also retries other transient failures a few times.
 * Returns the JSON, which the caller owns. NULL: the request failed or ACLs filtered the response, and the
 * report has the error. */
json_t *endpoint_get(struct endpoint *endpoint, const char *path, const char *name);

/* Whether the last request was not carried out because of a rate limit or because there is no leader. */
bool endpoint_is_busy(const struct endpoint *endpoint);

/* Whether the last response means that this version or configuration of Consul lacks the requested feature. */
bool endpoint_lacks_feature(const struct endpoint *endpoint);

/* Whether the last response is a 404, or Consul's 403 for an ACL object that does not exist. */
bool endpoint_is_absent(const struct endpoint *endpoint);

/* Whether the last response says that ACLs are disabled. A proxy's 401 does not. */
bool endpoint_has_acls_disabled(const struct endpoint *endpoint);

/* Returns false, with an error in the report, if ACLs may have filtered the last response. */
bool endpoint_check_unfiltered(struct endpoint *endpoint, const char *path);

/* Records the last response as the error of a request for `path`, and returns false. */
bool endpoint_fail(struct endpoint *endpoint, const char *path);

#endif
