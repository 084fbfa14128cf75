/* api_txn_registry.h -- transaction operations on nodes, services and checks.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_TXN_API_TXN_REGISTRY_H
#define RK_API_TXN_API_TXN_REGISTRY_H

#include "api/txn/api_txn.h"
#include "base/text/json_write.h"
#include "statemachine/query.h"
#include "statemachine/txn.h"

/* Returns "Node", "Service" or "Check" if `element` has the form `{"Node": ...}` etc., and stores the
 * inner object in *ret. Otherwise returns NULL. */
const char *txn_registered_kind(const struct rk_json_value *element, struct rk_json_value *ret);

/* Parses the operation into ret->op, storing its key in parser->texts and its record in parser->value. An
 * unknown verb yields SM_KV_SET. Returns false with an error in `response`. */
bool txn_registered_take(const char *kind, const struct rk_json_value *operation,
                         struct txn_parser *parser, struct txn_op *ret,
                         struct http_response *response);

/* Appends the error message for a failed operation. */
void txn_registered_what(struct rk_buf *what, const struct txn_op *op,
                         const struct sm_txn_error *error);
/* Appends the names and tags of the instances whose checks are in `ops`. The results of a transaction lack them. Also
 * marks the checks that `access` sees unmasked, because its rules are no longer at hand when a write completes. */
void txn_services_collect(const struct api_access *access, const struct registry_root *root,
                          struct rk_bytes ops, struct rk_buf *services);
/* Renders an operation's result as an element of Results. Adds an instance to `services`, for later checks. */
void txn_registered_render(struct rk_json *json, const char *datacenter,
                           const struct sm_kv_entry *row, struct rk_buf *services);

#endif
