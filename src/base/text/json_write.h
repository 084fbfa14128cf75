/* json_write.h -- writes JSON to a buffer, keeping the order of fields. Integers may reach 2^64 - 1,
 * whereas Jansson stops at 2^63 - 1. In strings, invalid UTF-8 becomes U+FFFD, and control characters and
 * <>& are escaped as \u00XX.
 *
 * The writer inserts commas. Nesting is limited to RK_JSON_DEPTH_MAX (asserted). */
#ifndef RK_BASE_TEXT_JSON_WRITE_H
#define RK_BASE_TEXT_JSON_WRITE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum { RK_JSON_DEPTH_MAX = 16 };

struct rk_json {
    struct rk_buf *buf; /* borrowed */
    uint32_t depth;
    bool pretty;                            /* indent by four spaces and end with a newline */
    bool has_member[RK_JSON_DEPTH_MAX + 1]; /* a comma goes before the next member */
    bool after_name;
};

void rk_json_init(struct rk_json *json, struct rk_buf *buf, bool pretty);
void rk_json_object_begin(struct rk_json *json);
void rk_json_object_end(struct rk_json *json);
void rk_json_array_begin(struct rk_json *json);
void rk_json_array_end(struct rk_json *json);
void rk_json_name(struct rk_json *json, const char *name); /* exactly one value must follow */
void rk_json_name_bytes(struct rk_json *json, struct rk_bytes name);
void rk_json_text(struct rk_json *json, const char *text);
/* Writes a string. Returns false if the output contains U+FFFD, so that `text` cannot be recovered from
 * it. */
bool rk_json_bytes(struct rk_json *json, struct rk_bytes text);
void rk_json_base64(struct rk_json *json, struct rk_bytes bytes); /* null when empty */
void rk_json_u64(struct rk_json *json, uint64_t value);
void rk_json_i64(struct rk_json *json, int64_t value);
void rk_json_number(struct rk_json *json, struct rk_bytes number); /* copied without validation */
void rk_json_bool(struct rk_json *json, bool value);
void rk_json_null(struct rk_json *json);
void rk_json_hex64(struct rk_json *json, uint64_t value); /* as a string of 16 digits */

/* Writes `bytes` as a string field. If that is lossy, also writes them in base64 as `exact_name`. */
void rk_json_member_bytes(struct rk_json *json, const char *name, const char *exact_name,
                          struct rk_bytes bytes);

/* These write a field's name and value. */
void rk_json_member_text(struct rk_json *json, const char *name, const char *text);
void rk_json_member_u64(struct rk_json *json, const char *name, uint64_t value);
void rk_json_member_bool(struct rk_json *json, const char *name, bool value);

/* These write a field's name and begin its value. End it with rk_json_object_end() or rk_json_array_end(). */
void rk_json_member_object_begin(struct rk_json *json, const char *name);
void rk_json_member_array_begin(struct rk_json *json, const char *name);

#endif
