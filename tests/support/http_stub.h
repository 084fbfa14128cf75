/* http_stub.h -- a loopback HTTP server that sends canned responses and records requests.
 *
 * It runs on its own thread and serves one connection at a time, with one request each. Call
 * http_stub_request() only after http_stub_stop() or after the client has its response.
 *
 * `raftkv` asks for the cluster time before a write. The stub responds by itself, without a time, so the write has no key. */
#ifndef RK_TESTS_SUPPORT_HTTP_STUB_H
#define RK_TESTS_SUPPORT_HTTP_STUB_H

#include <stdbool.h>
#include <stdint.h>

struct http_stub;

/* `target` is the raw request target; NULL matches all. `answer` is the raw response, including status
 * line and headers; "" closes the connection without responding. */
struct http_stub_answer {
    const char *target;
    const char *answer;
};

/* `answers` is borrowed until http_stub_stop(). Unmatched requests get a 501. */
struct http_stub *http_stub_start(const struct http_stub_answer *answers, uint32_t count);
/* Sends the responses in order, ignoring targets, and then keeps repeating the last one. */
struct http_stub *http_stub_start_sequence(const struct http_stub_answer *answers, uint32_t count);
/* Calls `answer` with each raw request, on the stub's thread, to get the response. */
struct http_stub *http_stub_start_with(const char *(*answer)(void *context, const char *request),
                                       void *context);
/* The same as http_stub_start(), on that port. */
struct http_stub *http_stub_start_at(uint16_t port, const struct http_stub_answer *answers,
                                     uint32_t count);
void http_stub_stop(struct http_stub *stub);

uint16_t http_stub_port(const struct http_stub *stub);

/* The last request as it came: request line, headers, body. */
const char *http_stub_request(const struct http_stub *stub);
/* True once a request has been read. Thread-safe. */
bool http_stub_was_asked(const struct http_stub *stub);

/* Whether the raw request is the one with which `raftkv` asks for the cluster time. */
bool http_stub_asks_time(const char *request);

/* A port on which nothing listens. */
uint16_t http_stub_port_unused(void);

#endif
