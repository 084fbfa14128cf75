/* uuid.h -- 128-bit identifiers of sessions, ACL tokens and ACL policies.
 *
 * The text form is 8-4-4-4-12 lower-case hexadecimal digits. The version and variant bits have no meaning.
 *
 * Thread: any; no state.
 */
#ifndef RK_BASE_UUID_H
#define RK_BASE_UUID_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

enum { RK_UUID_SIZE = 16, RK_UUID_TEXT_SIZE = 37 /* including the NUL */ };

struct rk_uuid {
    uint8_t bytes[RK_UUID_SIZE];
};

bool rk_uuid_equal(const struct rk_uuid *a, const struct rk_uuid *b);
void rk_uuid_format(const struct rk_uuid *id, char text[RK_UUID_TEXT_SIZE]);
/* Errors: RK_INVALID if `text` is not in the text form; upper-case digits are rejected. */
RK_MUST_USE enum rk_status rk_uuid_parse(const char *text, struct rk_uuid *ret);

#endif
