/* record_json.h -- parses a JSON object into a catalog record, as registry/fields.h describes it.
 *
 * Names are case-insensitive, a null counts as absent, and api/input.h handles unknown members.
 * A function that returns false has put the error in the response.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_RECORD_JSON_H
#define RK_API_RECORD_JSON_H

#include "base/net/http.h"
#include "base/text/json_read.h"
#include "registry/record.h"

/* Appends `field` if `holder`, the object that directly contains it, has a value for it. */
bool record_field_take(const struct rk_json_value *holder, const struct registry_field *field,
                       struct registry_writer *writer, struct http_response *response);
/* Appends the fields with tags from `first` to `last`, and finds nested ones in their parent objects. */
bool record_take(const struct rk_json_value *object, uint8_t first, uint8_t last,
                 struct registry_writer *writer, struct http_response *response);

/* Returns the member with either name, or a null if there is none or `object` is not an object. */
struct rk_json_value record_pick(const struct rk_json_value *object, const char *name,
                                 const char *other_name);
/* Appends the content of a JSON string. A null appends nothing. */
bool record_text_take(const struct rk_json_value *value, const char *name, struct rk_buf *ret,
                      struct http_response *response);
/* Validates a name (name.h). The error message refers to it as `member`. */
bool record_name_check(enum registry_kind kind, const char *member, struct rk_bytes name,
                       struct http_response *response);
/* 400 `Request decode failed: NAME WHAT`; returns false. */
bool record_fault(struct http_response *response, const char *name, const char *what);

#endif
