/* authorize.h -- decides whether an ACL token may run a command in a given state.
 *
 * A command is authorized twice. The node that receives the request checks it, so that a denied request costs no log
 * entry. Every replica checks it again when the entry is applied, because by then the token may have been deleted or
 * an ID may belong to another service. Replicas of different versions must agree, so a released rule cannot change.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_ACCESS_AUTHORIZE_H
#define RK_STATEMACHINE_ACCESS_AUTHORIZE_H

#include "acl/rights.h"
#include "statemachine/command.h"
#include "statemachine/result.h"

struct sm_authorizer {
    const struct acl_rights *rights;
    const struct sm_root *root;
    struct rk_buf *why; /* a denial appends the text of the 403 response */
    const struct registry_registration *registration; /* the one being authorized, or NULL */
    struct rk_bytes
        node_alias; /* the address by which the request has named the command's node, or empty */
};

/* Also returns false for the commands that only the cluster itself proposes. */
bool sm_authorize_command(const struct sm_authorizer *auth, const struct sm_command *command);

/* Rules that several kinds of command share. */
bool sm_authorize_nobody(const struct sm_authorizer *auth, const struct sm_command *command);
bool sm_authorize_operator(const struct sm_authorizer *auth, const struct sm_command *command);
bool sm_authorize_op(const struct sm_authorizer *auth, const struct sm_kv_op *op);
bool sm_authorize_write(const struct sm_authorizer *auth, enum acl_resource resource,
                        struct rk_bytes name);
bool sm_authorize_write_all(const struct sm_authorizer *auth, enum acl_resource resource,
                            struct rk_bytes prefix);
bool sm_authorize_write_keys(const struct sm_authorizer *auth, struct rk_bytes key, bool is_prefix);
bool sm_authorize_name(const struct sm_authorizer *auth, enum acl_resource resource,
                       struct rk_bytes name, enum acl_level level);
/* For a name that was looked up by the ID `asked`. If the caller may not read the name, the denial shows the ID. */
bool sm_authorize_found(const struct sm_authorizer *auth, enum acl_resource resource,
                        struct rk_bytes name, struct rk_bytes asked, enum acl_level level);
/* A write to an ID that does not exist requires write access to at least one resource of that kind. */
bool sm_authorize_unknown(const struct sm_authorizer *auth, enum acl_resource resource,
                          struct rk_bytes id);

/* Removes the keys that the token may not read from a transaction's result. Also sets result->is_filtered, which is part
 * of the stored result of an idempotent write. */
void sm_authorize_result(const struct acl_rights *rights, struct sm_result *result);
/* Like sm_kv_cursor_next(), but skips the keys that the token may not read. */
bool sm_authorize_next_key(struct acl_key_walk *walk, struct sm_kv_cursor *cursor,
                           struct sm_kv_entry *ret);

/* authorize_registry.c: the rules for catalog nodes, service instances and checks. */
bool sm_authorize_registration(const struct sm_authorizer *auth, const struct sm_command *command);
bool sm_authorize_registered(const struct sm_authorizer *auth, enum registry_kind kind,
                             struct rk_bytes node, struct rk_bytes id);
bool sm_authorize_deregistration(const struct sm_authorizer *auth,
                                 const struct sm_command *command);
bool sm_authorize_registry_op(const struct sm_authorizer *auth, const struct sm_kv_op *op);
/* For an operation on a node in a transaction in which IDs identify nodes. */
bool sm_authorize_node_op(const struct sm_authorizer *auth, const struct sm_kv_op *op);

#endif
