/* api_txn.h -- /v1/txn: atomic transactions on keys, nodes, services and checks.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_TXN_API_TXN_H
#define RK_API_TXN_API_TXN_H

#include <stdbool.h>

#include "api/api.h"
#include "base/text/json_read.h"
#include "statemachine/command.h"

/* One operation of the body (api_txn_parse.c). */
struct txn_op {
    struct sm_kv_op op;      /* key and value point into the parser's buffers */
    struct rk_bytes verb;    /* as sent, but unescaped */
    struct rk_bytes session; /* as sent, but unescaped */
    const char *kind;        /* "Node", "Service" or "Check"; NULL for a key operation */
};

/* Walks the operations of a request's body. */
struct txn_parser {
    const struct api_options *options;
    char origin[RK_ADDRESS_SIZE_MAX + 1]; /* from host_origin(); needed only to propose */
    struct rk_json_usage *usage;          /* borrowed; NULL: unused fields are not tracked */
    struct rk_json_walk walk;
    struct rk_buf texts; /* the current operation's verb, key and session */
    struct rk_buf value;
    uint32_t op;         /* position of the next operation */
    struct rk_buf fault; /* the parse error, or empty */
    uint32_t fault_status;
    bool is_unknown_verb; /* refers to the operation parsed last */
};

void txn_parser_init(struct txn_parser *parser, const struct api_options *options);
void txn_parser_done(struct txn_parser *parser);
/* Returns false and sets `fault` if the body is not a JSON array. */
bool txn_parser_begin(struct txn_parser *parser, struct rk_bytes body);
/* Parses the next operation, valid until the next call. Returns false at the end or on an error (see
 * `fault`). */
bool txn_parser_next(struct txn_parser *parser, struct txn_op *ret);

#endif
