/* reconcile.h -- the rules by which events change the store, and the choice of the next request that repairs the catalog.
 *
 * comparison.h has the rules for listings. `now_ms` is a Unix time. No function here does I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_RECONCILE_H
#define RK_CLI_PROXY_RECONCILE_H

#include "cli/proxy/store.h"

/* Changes the state. A removal forgets the registration, and also removes the checks of an instance. */
void proxy_reconcile_state_set(struct proxy_store *store, struct proxy_entry *entry,
                               enum proxy_state state);
/* Returns the token with which the entry is listed and sent. */
const char *proxy_reconcile_token(const struct proxy_store *store, const struct proxy_entry *entry);
/* Forgets the tokens that the default token makes unnecessary. */
void proxy_reconcile_tokens_prune(struct proxy_store *store);
/* Drops the entries of a token that the cluster does not know, except those that a restore of the token could still repair. */
void proxy_reconcile_token_lost(struct proxy_store *store, const char *token);

/* --- the clients' writes --- */

/* Call before a client's registration of an instance is sent. If the instance may have been lost, that hides the loss from the
 * next comparison. This then makes its checks due, and returns its maintenance, which the request must carry, or NULL. */
const struct proxy_entry *proxy_reconcile_prepare(struct proxy_store *store,
                                                  const struct proxy_entry *instance,
                                                  uint64_t now_ms);
/* Takes over the entry for a client's finished write, which has the client's token. Returns false if there is no room for it. */
bool proxy_reconcile_record(struct proxy_store *store, struct proxy_entry *entry, uint64_t now_ms);

/* --- the cluster and the machine --- */

/* Call for each listing. `cluster_ms` is its cluster time, or 0. A long pause between two calls is a loss of contact. */
void proxy_reconcile_contact(struct proxy_store *store, uint64_t now_ms, uint64_t cluster_ms);
/* Blames the next absences on a loss of contact. */
void proxy_reconcile_doubt(struct proxy_store *store, uint64_t now_ms);
/* Call for each listing. A restore or another cluster makes the entries uncertain. */
void proxy_reconcile_follow(struct proxy_store *store, const char *cluster,
                            uint64_t restored_index);
/* Makes the entries due if the machine's address has changed. `before` is "" if it is unknown. */
void proxy_reconcile_address(struct proxy_store *store, const char *before, const char *address);
void proxy_reconcile_name_lost(struct proxy_store *store, uint64_t now_ms);
/* Call while the machine goes by its address. A drain from under the name follows it there, unless it is another machine's. */
void proxy_reconcile_drain_settle(struct proxy_store *store, bool is_own);
/* A successor inherits the maintenance of its name. A machine that has run beside the last holder does not. */
void proxy_reconcile_name_gained(struct proxy_store *store, bool is_successor, uint64_t now_ms);

/* --- repairing --- */

enum proxy_action { PROXY_REGISTER, PROXY_MOVE, PROXY_DEREGISTER, PROXY_DEREGISTER_COPY };

/* Returns the entry to send next, or NULL. `may_run` tells whether this machine can be running an instance. */
const struct proxy_entry *proxy_reconcile_next(struct proxy_store *store, uint64_t now_ms,
                                               bool (*may_run)(const struct proxy_entry *instance),
                                               enum proxy_action *ret_action);
/* Takes the HTTP status with which a member has answered that request. */
void proxy_reconcile_sent(struct proxy_store *store, uint32_t status, bool is_token_unknown,
                          uint64_t now_ms);

#endif
