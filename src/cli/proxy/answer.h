/* answer.h -- a member's response in memory. The cache and any number of clients can share one.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_ANSWER_H
#define RK_CLI_PROXY_ANSWER_H

#include <jansson.h>

#include "base/net/http.h"
#include "base/net/network.h"

struct proxy_answer {
    struct http_body_owner owner;
    uint32_t references;
    uint32_t status;    /* 0 until the head is complete */
    struct rk_buf head; /* names and values in turn, each with a NUL */
    struct rk_buf body;
    char local_address[RK_IP_TEXT_SIZE]; /* from which the request was sent */
};

struct proxy_answer *proxy_answer_new(void);
struct proxy_answer *proxy_answer_retain(struct proxy_answer *answer);
void proxy_answer_release(struct proxy_answer *answer); /* NULL is allowed */

/* Adds a line of the head. Returns false if the head is too large. */
bool proxy_answer_add_header(struct proxy_answer *answer, struct rk_bytes line);
/* Returns false, and adds nothing, if this body or all bodies together would be too large. An empty body always has room for
 * what libcurl delivers in one call. */
bool proxy_answer_add_body(struct proxy_answer *answer, struct rk_bytes part);
void proxy_answer_clear_body(struct proxy_answer *answer);

/* A missing header reads as "" or 0. */
const char *proxy_answer_header(const struct proxy_answer *answer, const char *name);
uint64_t proxy_answer_number(const struct proxy_answer *answer, const char *name);
enum error_code proxy_answer_code(const struct proxy_answer *answer);

/* Returns the parsed body of a 200, which the caller owns, or NULL. */
json_t *proxy_answer_json(const struct proxy_answer *answer);
/* Returns how much of the body is fit for a line of the log. */
int proxy_answer_line_size(const struct proxy_answer *answer);

/* A missing field or object reads as 0. */
uint64_t proxy_number(const json_t *object, const char *name);

/* Fills in the status, the headers that *response does not have yet and, unless it has a stream, the body. */
void proxy_answer_render(struct proxy_answer *answer, struct http_response *response);

#endif
