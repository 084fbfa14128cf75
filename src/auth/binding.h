/* binding.h -- the selector and the name template of a binding rule, applied to an identity (identity.h).
 *
 * Thread: any. The functions that take `why` append the cause of a failure to it.
 */
#ifndef RK_AUTH_BINDING_H
#define RK_AUTH_BINDING_H

#include "auth/config.h"

bool auth_selector_check(struct rk_bytes selector, struct rk_buf *why);
/* An empty selector matches every identity, and an invalid one matches none. */
bool auth_selector_matches(struct rk_bytes selector, struct rk_bytes identity);

/* Appends `template` to `name`, with each ${value.NAME} replaced by that attribute. NAME must be a target of the
 * ClaimMappings of `config`. An empty `identity` yields a sample name, for validating a new rule. */
bool auth_bind_name_write(struct rk_bytes template, const struct auth_config *config,
                          struct rk_bytes identity, struct rk_buf *name, struct rk_buf *why);

#endif
