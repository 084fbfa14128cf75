/* api_txn_registry.h -- operations of a transaction on nodes, services and checks.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_TXN_API_TXN_REGISTRY_H
#define RK_API_TXN_API_TXN_REGISTRY_H

#include "api/txn/api_txn.h"
#include "base/text/json_write.h"
#include "statemachine/query.h"
#include "statemachine/txn.h"

/* The kind of `element`, `{"Node": ...}`, `{"Service": ...}` or `{"Check": ...}`; NULL: none of these. *ret is
 * what it says. */
const char *txn_registered_kind(const struct rk_json_value *element, struct rk_json_value *ret);

/* Makes ret->op of it: its key goes to the parser's texts, its record to its value. False: `response`
 * says what is wrong. A verb that nobody knows is SM_KV_SET. */
bool txn_registered_take(const char *kind, const struct rk_json_value *operation,
                         struct txn_parser *parser, struct txn_op *ret,
                         struct http_response *response);

/* What is said of one that failed. */
void txn_registered_what(struct rk_buf *what, const struct txn_op *op,
                         const struct sm_txn_error *error);
/* What it yields: an element of Results. */
void txn_registered_render(struct rk_json *json, const char *datacenter,
                           const struct sm_kv_entry *row);

#endif
