/* json_read.h -- a JSON reader (RFC 8259) that builds no tree. It validates the whole document, then
 * iterates over slices of it. Integers may reach 2^64 - 1, whereas Jansson stops at 2^63 - 1. Field names
 * are compared after unescaping, ignoring case.
 *
 * A document is one UTF-8 value with optional whitespace and byte-order mark. Unpaired surrogate escapes
 * are rejected. `\u0000` decodes to a NUL byte, even in names.
 * Thread: any. Nothing is allocated; all slices point into the document. */
#ifndef RK_BASE_TEXT_JSON_READ_H
#define RK_BASE_TEXT_JSON_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"

enum { RK_JSON_READ_DEPTH_MAX = 16 };

enum rk_json_kind {
    RK_JSON_NULL,
    RK_JSON_BOOL,
    RK_JSON_NUMBER,
    RK_JSON_TEXT,
    RK_JSON_ARRAY,
    RK_JSON_OBJECT,
};

struct rk_json_usage; /* json_usage.h */

struct rk_json_value {
    enum rk_json_kind kind;
    struct rk_bytes text;        /* source text, including quotes and brackets */
    struct rk_json_usage *usage; /* NULL unless the document is tracked */
};

/* The location and cause of a syntax error. */
struct rk_json_fault {
    uint32_t offset;
    uint32_t line;      /* 1-based */
    uint32_t element;   /* 1-based position in the outermost array; 0 if outside */
    const char *reason; /* static text */
};

/* Validates the document and returns its value. Errors: RK_INVALID (see *fault); *ret is then unchanged. */
RK_MUST_USE enum rk_status rk_json_read(struct rk_bytes document, struct rk_json_value *ret,
                                        struct rk_json_fault *fault);

/* Returns the 1-based line number of `place`. Lines may end with LF, CR LF or CR. */
uint32_t rk_json_line(struct rk_bytes document, const uint8_t *place);

/* An iterator over an object's fields or an array's elements. Other values are not allowed (asserted). */
struct rk_json_walk {
    struct rk_bytes rest;
    struct rk_json_usage *usage;
};
void rk_json_walk_begin(struct rk_json_walk *walk, const struct rk_json_value *of);
/* Returns false at the end. `name` keeps its quotes and escapes. */
bool rk_json_walk_member(struct rk_json_walk *walk, struct rk_bytes *name,
                         struct rk_json_value *ret);
bool rk_json_walk_element(struct rk_json_walk *walk, struct rk_json_value *ret);

/* Whether the quoted field name equals the ASCII string `name`, ignoring case. */
bool rk_json_name_is(struct rk_bytes quoted, const char *name);
/* The same for a list that ends with NULL. */
bool rk_json_name_is_in(struct rk_bytes quoted, const char *const *names);

/* Sets ret[i] to the field names[i] of `object`, which must be an object (asserted). The last duplicate
 * wins. A missing field yields a null with empty text; see rk_json_is_given(). */
void rk_json_pick(const struct rk_json_value *object, const char *const *names, uint32_t count,
                  struct rk_json_value *ret);

/* Whether rk_json_pick() found the field, even if its value is null. */
bool rk_json_is_given(const struct rk_json_value *value);

/* Appends the unescaped string. Errors: RK_INVALID (not a string), RK_TOO_LARGE (`buf` is full). */
RK_MUST_USE enum rk_status rk_json_read_text(const struct rk_json_value *value, struct rk_buf *buf);

/* Integers only: no fraction, no exponent. Errors: RK_INVALID, RK_TOO_LARGE (out of range). */
RK_MUST_USE enum rk_status rk_json_read_u64(const struct rk_json_value *value, uint64_t *ret);
RK_MUST_USE enum rk_status rk_json_read_i64(const struct rk_json_value *value, int64_t *ret);

#endif
