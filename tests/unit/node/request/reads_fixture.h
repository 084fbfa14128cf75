/* reads_fixture.h -- helpers for tests of the read path on node_fixture.h. */
#ifndef RK_TESTS_UNIT_NODE_REQUEST_READS_FIXTURE_H
#define RK_TESTS_UNIT_NODE_REQUEST_READS_FIXTURE_H

#include <check.h>

#include "unit/node/node_fixture.h"

enum { FOLLOWED_TERM = 2, READ_INDEX_SIZE_MAX = 4096 };

/* The leader of term 1 learns that n3 leads FOLLOWED_TERM. */
static inline void follow_n3(void)
{
    fixture_follow("n3", FOLLOWED_TERM);
}

/* A valid request or response from the peer `name`. */
static inline struct wire_read_index read_index_from(const char *name, raft_index read_index)
{
    return (struct wire_read_index){
        .envelope = fixture_envelope(fixture_peer(name)), .term = 1, .read_index = read_index};
}

static inline struct rk_buf encode_read_index(struct wire_read_index message)
{
    struct rk_buf body;

    rk_buf_init(&body, READ_INDEX_SIZE_MAX);
    wire_encode_read_index(&message, &body);
    return body;
}

static inline struct wire_read_index decode_read_index(const struct rk_buf *body)
{
    struct wire_read_index message;
    const char *reason = NULL;

    ck_assert_int_eq(wire_decode_read_index(rk_buf_bytes(body), &message, &reason), RK_OK);
    return message;
}

static inline void receive_read_index(struct http_exchange *exchange, struct rk_buf body)
{
    fixture_request(exchange, "/raft/read-index", &body);
    rk_buf_done(&body);
}

#endif
