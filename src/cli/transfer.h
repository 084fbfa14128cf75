/* transfer.h -- sends one request with libcurl and fails over between nodes. Used by client.c, keyed_write.c and auto_login.c.
 *
 * A URL that is only a path can go to any chosen node. The next node is tried if one is unreachable, is full or
 * reports that it cannot serve. If a node received the request but does not respond, only reads and
 * idempotent writes (Idempotency-Key or is_repeatable) fail over. If all nodes refuse the connection, they
 * are retried for one second, in case one is just starting. Each address of a host name counts as a node.
 *
 * Thread: the main one. */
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
    bool is_read_once; /* the request body cannot be sent again */
    bool is_stream;
    uint64_t silence_ms;   /* the node's share of the time until the deadline; 0: all of it */
    const char *own_fault; /* static description of a local failure, or NULL */
    uint32_t handshake_ms; /* that of the request, or 0 without TLS */
    uint64_t sent_ms;      /* 0 until the request is sent */
    uint32_t sends_count;
    bool has_reused_connection;
    /* How it failed. */
    bool is_unsent;
    bool is_refused;
    bool is_interrupted;
};

/* Behaviour specific to one kind of request. */
struct transfer_kind {
    bool is_read_once;
    bool is_stream; /* keep the HTTP status even if the transfer is cut off */
    void (*prepare)(struct transfer *transfer, void *context); /* optional */
    void (*record)(const struct transfer *transfer,
                   void *context); /* optional; after each attempt */
    void *context;
};

/* These return what client_choose() has set. */
struct nodes *transfer_nodes(void);
struct credentials *transfer_credentials(void);

void transfer_do(const struct client_request *request, const struct transfer_kind *kind,
                 struct client_response *response);

/* For parallel requests: begin and add each transfer, call transfers_run(), then end each transfer. */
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

/* A callback of libcurl: fills in the response of the transfer `context` once its head is complete. */
size_t transfer_header_take(char *data, size_t size, size_t count, void *context);
/* A libcurl callback: appends the received data to the buffer `context`. */
size_t transfer_body_take(char *data, size_t size, size_t count, void *context);

#endif
