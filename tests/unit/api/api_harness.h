/* api_harness.h -- runs one node's API on a real state machine and returns complete responses. The
 * server's work between api_begin() and api_finish_*() is done synchronously. */
#ifndef RK_TESTS_UNIT_API_API_HARNESS_H
#define RK_TESTS_UNIT_API_API_HARNESS_H

#include <stdbool.h>

#include "api/api.h"
#include "base/net/http.h"
#include "statemachine/sm.h"

struct answer {
    uint32_t status;
    enum api_action action;
    enum api_consistency consistency; /* what the request asked for */
    enum sm_topic_kind topic_kind;    /* what a blocking query would watch */
    raft_index after;
    uint64_t wait_us;
    bool streamed;
    uint32_t pauses; /* pauses before the response began */
    uint32_t slices; /* reads of the stream */
    char *body;      /* NUL-terminated */
    size_t body_size;
    struct http_response response; /* its headers */
};

struct harness {
    struct sm *sm;
    raft_index index; /* index of the last entry */
    uint64_t time_ms; /* cluster time of the next entry */
    struct api_options options;
    struct node_view node;
    struct admin_outcome outcome;     /* canned result of an admin request */
    struct admin_request asked;       /* the last admin request */
    enum rk_status fail;              /* unless RK_OK, the node fails requests with this status */
    uint8_t peer[HTTP_PEER_SIZE];     /* source address of the requests */
    const struct http_field *headers; /* headers to send with the next requests */
    uint32_t headers_count;
    /* Called once, between the evaluation of the next write and its log entry. It may send requests. */
    void (*meanwhile)(void);
    /* The next request begins on this outdated root, as on a lagging follower. May be NULL. */
    const struct sm_root *lagging_root;
    size_t stream_step; /* bytes asked for at a time */
    struct answer answer;
};

extern struct harness harness;

/* A Check fixture: an empty store on a node that leads a cluster of one. */
/* The state begins at the highest feature level. A lower one has the rules by which old logs are replayed. */
void harness_set_level(uint32_t level);

void harness_open(void);
void harness_close(void);

/* Sends one request. The response is valid until the next request. */
const struct answer *send_bytes(const char *method, const char *target, struct rk_bytes body);
const struct answer *send_text(const char *method, const char *target, const char *body);
const struct answer *get(const char *target);
const struct answer *put(const char *target, const char *body);
const struct answer *del(const char *target);

/* A header of the last answer, by its exact spelling, or NULL. */
const char *header(const char *name);
uint64_t header_u64(const char *name); /* fails the test when it is not there */

/* Sends a request and asserts the status and the exact response body. */
void expect(const char *method, const char *target, const char *body, uint32_t status,
            const char *expected);

/* The same, but the body need only contain `part`. */
void expect_containing(const char *method, const char *target, const char *body, uint32_t status,
                       const char *part);

/* Returns a numeric field of the last JSON response. Ignores nesting. */
uint64_t member_u64(const char *name);

/* Returns whether the response to GET `target` contains `text`. */
bool get_has(const char *target, const char *text);

/* Counts the occurrences of `part` in the response to GET `target`. */
uint32_t count_in(const char *target, const char *part);

/* Stores the value "v" under each key. The list ends with NULL. */
void put_all(const char *const *keys);

/* Ends the event stream of `call`, if there is one. */
void events_hang_up(struct api_call *call);

/* Opens an event stream in `call`, after ending the previous one. */
void events_connect(struct api_call *call, const char *target, const struct http_field *headers,
                    uint32_t headers_count);

#endif
