/* classify.h -- classifies error responses. No other part of the CLI may depend on the wording of a server's error.
 *
 * Thread: any. */
#ifndef RK_CLI_CLASSIFY_H
#define RK_CLI_CLASSIFY_H

#include "base/net/error_code.h"
#include "cli/client.h"

/* Returns the code of an error response, or ERROR_NONE after a success or without a response. If X-Raftkv-Error is
 * missing or unknown, the code is derived from the status and the text. */
enum error_code classify_error(const struct client_response *response);

/* Whether the request was refused for its own size, so that smaller ones may succeed. An exceeded quota has the same status. */
bool classify_is_too_large(const struct client_response *response);

/* Whether `what`, the error of one operation of a transaction, reports a failed check-and-set. */
bool classify_is_stale_index(const char *what);

/* Errors that only Consul sends, and that therefore have no code. */
enum consul_error {
    CONSUL_ERROR_NONE,
    CONSUL_ERROR_BUSY,            /* nothing was done, and a retry may succeed */
    CONSUL_ERROR_LEADERSHIP_LOST, /* the outcome of a write is unknown */
    CONSUL_ERROR_NO_FEATURE, /* the feature is disabled, or is not in this edition or version */
};

enum consul_error classify_consul_error(const struct client_response *response);

#endif
