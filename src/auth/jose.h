/* jose.h -- the encodings that JWTs and JSON Web Keys share: base64url, and JSON with case-sensitive names.
 *
 * Thread: any.
 */
#ifndef RK_AUTH_JOSE_H
#define RK_AUTH_JOSE_H

#include "base/text/json_read.h"

/* Appends the decoded bytes. Returns false if `text` is not base64url, or if `buf` is full. */
bool jose_base64_decode(struct rk_bytes text, struct rk_buf *buf);
/* Appends base64url without padding. */
void jose_base64_encode(struct rk_bytes bytes, struct rk_buf *buf);

/* Parses a document. Returns false unless it is a JSON object. */
bool jose_object_read(struct rk_bytes document, struct rk_json_value *ret);

/* Returns the last member with exactly this name. Returns a null if there is none, or if `object` is no object. */
struct rk_json_value jose_member(const struct rk_json_value *object, const char *name);
struct rk_json_value jose_member_bytes(const struct rk_json_value *object, struct rk_bytes name);

/* Returns whether `value` is a string with this content. */
bool jose_string_is(const struct rk_json_value *value, const char *text);
bool jose_string_equals(const struct rk_json_value *value, struct rk_bytes text);
/* Returns whether both values are strings with the same content. */
bool jose_strings_equal(const struct rk_json_value *a, const struct rk_json_value *b);

/* Appends the content of a string, and nothing for any other value. */
void jose_string_append(const struct rk_json_value *value, struct rk_buf *buf);

/* Reads a number without its fraction. Returns false for other values, and for numbers beyond 2^62. */
bool jose_integer_read(const struct rk_json_value *value, int64_t *ret);

/* Iterates over the elements of an array. A null is an empty list, and any other value is a list of one. */
struct jose_list {
    struct rk_json_walk walk;
    struct rk_json_value value;
};
struct jose_list jose_list_of(const struct rk_json_value *value);
bool jose_list_next(struct jose_list *list, struct rk_json_value *ret);
/* Returns whether the list `value` contains the string `wanted`. */
bool jose_list_has(const struct rk_json_value *value, const struct rk_json_value *wanted);

#endif
