/* transfer.h -- one request to whichever node answers, by libcurl; what client.c is made of.
 *
 * A URL that is only a path is for any of the chosen nodes. It goes on to the next when one cannot be
 * reached, or cannot serve now and says so; when one took the request and is silent, only what may be
 * repeated does: a read, and a write under an Idempotency-Key, or that says so. When all refuse the connection they are
 * asked again for a second: a node may only just have been started.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_TRANSFER_H
#define RK_CLI_TRANSFER_H

#include <curl/curl.h>
#include <stdbool.h>

#include "cli/client.h"

struct transfer {
    CURL *easy;
    CURLM *multi; /* NULL until it is added */
    struct curl_slist *headers;
    struct curl_slist *resolve;
    const struct client_request *request;
    struct client_response *response;
    bool is_write;
    bool is_read_once; /* the body: it cannot be sent again */
    bool is_stream;
    uint64_t silence_ms;   /* the node's share of the time until the deadline; 0: all of it */
    const char *own_fault; /* static: why this side did not go on; NULL: it did */
    /* How it failed. */
    bool is_unsent;
    bool is_refused;
    bool is_interrupted;
};

/* What is particular to a kind of request. */
struct transfer_kind {
    bool is_read_once;
    bool is_stream; /* its status counts also when it broke off */
    void (*prepare)(struct transfer *transfer, void *context); /* NULL: nothing */
    void *context;
};

void transfer_do(const struct client_request *request, const struct transfer_kind *kind,
                 struct client_response *response);

/* For several at once: each is begun and added, all are run, each is ended with its result. */
void transfer_begin(struct transfer *transfer, const struct client_request *request,
                    struct client_response *response);
/* Adds the transfer once its host is resolved. Returns its result in case transfers_results() has none. */
CURLcode transfer_add(struct transfer *transfer, CURLM *multi,
                      const int interrupts[CLIENT_INTERRUPTS_MAX]);
/* Runs the transfers until all have ended or an interrupt can be read. False: `until_ms` came first. */
bool transfers_run(CURLM *multi, const int interrupts[CLIENT_INTERRUPTS_MAX], uint64_t until_ms);
void transfers_results(CURLM *multi, const struct transfer *transfers, uint32_t count,
                       CURLcode *results);
void transfer_end(struct transfer *transfer, CURLcode code);

/* A callback of libcurl: parses one header line into the client_response `context`. */
size_t transfer_header_take(char *data, size_t size, size_t count, void *context);
/* A callback of libcurl: appends what has come to the buffer `context`. */
size_t transfer_body_take(char *data, size_t size, size_t count, void *context);

#endif
