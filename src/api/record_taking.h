/* record_taking.h -- internals shared by record_json.c, record_pairs.c and record_ports.c. */
#ifndef RK_API_RECORD_TAKING_H
#define RK_API_RECORD_TAKING_H

#include <string.h>

#include "api/record_json.h"

enum { RECORD_TEXT_SIZE_MAX = 64 * 1024 };

/* The state for parsing one JSON field. */
struct taking {
    struct registry_field field;
    struct registry_writer *writer;
    struct http_response *response;
    struct rk_buf text; /* the encoded value */
};

/* Responds with the error `what` for this field, and returns false. */
bool record_taking_fault(const struct taking *taking, const char *what);
/* Appends a JSON string's content. Fails if it is not a string or contains NUL, which separates names in
 * keys. */
bool record_text_read(const struct rk_json_value *value, struct rk_buf *ret);
/* Writes taking->text to the record as the field's value. */
bool record_text_put(const struct taking *taking);

/* Parses a JSON object of metadata or tagged addresses. */
bool record_pairs_take(struct taking *taking, const struct rk_json_value *value);
/* Parses a JSON array of named ports. */
bool record_ports_take(struct taking *taking, const struct rk_json_value *value);

#endif
