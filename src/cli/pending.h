/* pending.h -- a request that stays open while the command sends others.
 *
 * The request goes to the current node and does not fail over. Sending it again does not close the earlier connections,
 * because a node may take a hang-up for a cancellation. Only the newest request's response is reported, and its
 * warnings are not printed.
 *
 * Thread: the main one. Memory: a zeroed struct is ready for use, and must not move until pending_close(). */
#ifndef RK_CLI_PENDING_H
#define RK_CLI_PENDING_H

#include "cli/transfer.h"

enum { PENDING_MAX = 4 }; /* open connections; a further request closes the oldest */

struct pending_request {
    CURLM *multi; /* NULL if this element is unused */
    uint64_t number;
    CURLcode result; /* until libcurl has another */
    struct transfer transfer;
    struct client_request request;
    struct client_response response;
    struct rk_buf headers;
};

struct pending {
    struct pending_request requests[PENDING_MAX];
    struct pending_request *newest; /* NULL once its response has been reported */
    uint64_t sent_count;
};

/* Starts the request, which must be repeatable and have a timeout. Its body is borrowed until pending_close(). */
void pending_send(struct pending *pending, const struct client_request *request);

/* Waits for the newest request until `until_ms` (rk_monotonic_ms()) or an interrupt. If it has ended, replaces *ret by its
 * response and returns true. The response's headers stay valid until the next call of this module. */
bool pending_await(struct pending *pending, uint64_t until_ms, struct client_response *ret);

/* Closes all connections. The struct can then be used again. */
void pending_close(struct pending *pending);

#endif
