/* legacy_rules.h -- translates the rules of a token from before Consul 1.4 into the rules of a policy.
 *
 * Thread: any.
 */
#ifndef RK_CLI_MIGRATE_LEGACY_RULES_H
#define RK_CLI_MIGRATE_LEGACY_RULES_H

#include "base/buf.h"

/* Appends `rules`, in HCL or JSON, to `ret`. Every legacy rule matches a prefix, so `key` becomes `key_prefix`,
 * and so on. All other text stays as it is, and the target validates the result. Returns false if the rules name a
 * resource that legacy rules lack, such as `acl` or `key_prefix`. Consul ignores those, but a policy would not. */
bool legacy_rules_translate(const char *rules, struct rk_buf *ret);

#endif
