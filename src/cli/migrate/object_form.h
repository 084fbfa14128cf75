/* object_form.h -- the canonical form of an object, in which a migration writes and compares it.
 *
 * The form has only the members that are migrated, and no empty values. Links consist of an ID and are sorted.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_OBJECT_FORM_H
#define RK_CLI_MIGRATE_OBJECT_FORM_H

#include "cli/migrate/inventory.h"

/* Returns a new object, which the caller owns. */
json_t *object_form_make(enum item_kind kind, const json_t *object);

/* Returns a new object with the members that have a value and that the form loses, including unknown ones. */
json_t *object_form_remainder(enum item_kind kind, const json_t *object);

/* The first member in which the form of `object` differs from `form`; NULL: none. Members that the target
 * changes or hides, such as the status of a check and the secret of a token, are not compared. */
const char *object_form_difference(enum item_kind kind, const json_t *form, const json_t *object);

/* Whether a token has any policy, role or identity. `token` may be NULL. */
bool object_form_has_grants(const json_t *token);

/* Whether the object is a token whose ExpirationTime has passed. */
bool object_form_is_expired(const json_t *object);

#endif
