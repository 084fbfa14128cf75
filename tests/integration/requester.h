/* requester.h -- HTTP client of the load programs. It sends one request at a time over a keep-alive
 * connection and records the reported outcome. A requester belongs to one thread. */
#ifndef RK_TESTS_INTEGRATION_REQUESTER_H
#define RK_TESTS_INTEGRATION_REQUESTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <curl/curl.h>

enum { REQUESTER_BODY_SIZE = 512 };

struct answer {
    char body[REQUESTER_BODY_SIZE]; /* start of the body, NUL-terminated */
    size_t size;
    long code;      /* HTTP status; 0: no response */
    uint64_t index; /* X-Consul-Index; 0: none */
    bool says_not_done;
    bool says_unknown;
    bool was_sent; /* some of the request may have reached a node */
};

struct requester {
    bool only_once; /* set by the owner: never let curl send a request again by itself */
    CURL *easy;
    struct answer answer; /* to the last request */
};

/* Opens `requester`. Set only_once first. Aborts if out of memory. */
void requester_open(struct requester *requester, long timeout_ms);
void requester_close(struct requester *requester);

/* Sends a request and waits for the response. `value` is the body, or NULL. */
void requester_ask(struct requester *requester, const char *method, const char *url,
                   const char *value);

/* Sleeps briefly, so that a client does not spin on a node that refuses connections. */
void requester_back_off(void);

#endif
