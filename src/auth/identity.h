/* identity.h -- the attributes of a caller, taken from verified claims by the mappings of an auth method.
 *
 * An identity is the JSON object {"value": {NAME: "text", ...}, "list": {NAME: ["text", ...], ...}}. A claim that
 * the token lacks has no attribute.
 *
 * Thread: any.
 */
#ifndef RK_AUTH_IDENTITY_H
#define RK_AUTH_IDENTITY_H

#include "auth/config.h"

enum { AUTH_IDENTITY_SIZE_MAX = 64 * 1024 };

/* Appends the identity to `identity`. On failure, returns false and appends the cause to `why`. */
bool auth_identity_write(const struct auth_config *config, const struct rk_json_value *claims,
                         struct rk_buf *identity, struct rk_buf *why);

#endif
