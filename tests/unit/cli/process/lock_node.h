/* lock_node.h -- a stub of a node for the tests of raftkv lock, which responds by rules. */
#ifndef RK_TESTS_UNIT_CLI_PROCESS_LOCK_NODE_H
#define RK_TESTS_UNIT_CLI_PROCESS_LOCK_NODE_H

#include <sys/types.h>

#include "unit/cli/cli_run.h"

#define ID      "aa010203-0405-0607-0809-0a0b0c0d0e0f"
#define OK_JSON "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
#define CREATED OK_JSON "{\"ID\":\"" ID "\"}"
#define TAKEN                                                                              \
    OK_JSON "{\"Results\":[{\"KV\":{\"Key\":\"job\",\"ModifyIndex\":5}},{\"KV\":{\"Key\":" \
            "\"job\",\"ModifyIndex\":4711}}],\"Errors\":null}"
#define CONFLICT(op)                                     \
    "HTTP/1.1 409 Conflict\r\nConnection: close\r\n\r\n" \
    "{\"Results\":null,\"Errors\":[{\"OpIndex\":" op ",\"What\":\"no\"}]}"
#define HELD   CONFLICT("1")
#define GONE   "HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\nSession id not found"
#define NO_KEY "HTTP/1.1 404 Not Found\r\nX-Consul-Index: 1\r\n\r\n"
#define UNKNOWN                                                                 \
    "HTTP/1.1 500 Failed\r\nConnection: close\r\nX-Raftkv-Outcome: unknown\r\n" \
    "\r\noutcome unknown: leadership was lost in flight"
#define TURNED_AWAY(why)                                                         \
    "HTTP/1.1 500 Failed\r\nConnection: close\r\nX-Raftkv-Outcome: not-done\r\n" \
    "\r\n" why
#define LEADERLESS  TURNED_AWAY("No cluster leader")
#define STOPPING    TURNED_AWAY("this node is stopping; ask another one")
#define NO_ROUTE    "HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n"
#define GRANTED     "HTTP/1.1 200 OK\r\nX-Raftkv-Fence: 815\r\nConnection: close\r\n\r\ntrue\n"
#define HELD_BY(id) OK_JSON "[{\"Key\":\"job\",\"ModifyIndex\":5,\"Session\":\"" id "\"}]"
#define SESSION                                                  \
    OK_JSON "[{\"ID\":\"" ID "\",\"Name\":\"\",\"Node\":\"n1\"," \
            "\"TTL\":\"15s\",\"Behavior\":\"release\"}]"

enum {
    PATH_SIZE = 64,
    RULES_MAX = 20,
    LOG_SIZE = 256 * 1024,
    DEADLINE_MS = 20 * 1000,
    LATE_TTL_MS = 2000
};

/* The response to requests that contain `part`. The first matching rule applies. */
struct rule {
    const char *part;
    const char *answer;
    uint32_t times; /* maximum number of uses; 0: unlimited */
    /* Called before the answer is given. */
    void (*before)(void);
};

#define OBLIGING ((const struct rule[]){{.part = NULL}})

extern char requests[LOG_SIZE]; /* all requests received, concatenated */
extern char path[PATH_SIZE];    /* a file that the command may write to */

/* `special` takes precedence over the default rules and ends with an empty rule. */
struct http_stub *lock_node_start(const struct rule *special);
void lock_node_stop(struct http_stub *node);
/* Returns the PID in the file, or 0 if it has no complete line yet. */
pid_t pid_read(void);
pid_t pid_await(void);
void clock_await(uint64_t time_ms);
/* Reads what a terminal shows until `text` is among it. */
void shown_await(int terminal, const char *text);

#endif
