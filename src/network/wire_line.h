/* wire_line.h -- writes and parses the JSON line that starts every peer message.
 *
 * The line is one flat, compact object in printable ASCII. The parser checks the type and range of known
 * fields and rejects duplicates. It ignores unknown fields, so that later versions can add some. The first
 * error is sticky and later getters return 0, so a decoder checks line.reason only once, at the end.
 *
 * A general JSON parser would need a dozen allocations and a hash table for each heartbeat, which would
 * dominate the cost of a message. The tests compare this parser with jansson.
 *
 * Thread: any; no state. Only for the wire_*.c files. */
#ifndef RK_NETWORK_WIRE_LINE_H
#define RK_NETWORK_WIRE_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "base/text/json_write.h"
#include "network/wire.h"

enum { WIRE_LINE_SIZE_MAX = 8192 };

/* Parsers that store numbers as doubles would round larger values. */
#define WIRE_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

/* To write a line, call begin, put each field, and call end. Numbers must not exceed WIRE_NUMBER_MAX
 * (asserted). */
void wire_line_begin(struct rk_json *json, struct rk_buf *buf, const char *type);
void wire_put_envelope(struct rk_json *json, const struct wire_envelope *envelope);
void wire_put_number(struct rk_json *json, const char *name, uint64_t value);
void wire_put_hex(struct rk_json *json, const char *name, uint64_t value); /* any value */
void wire_line_end(struct rk_json *json);

enum wire_kind {
    WIRE_ABSENT,
    WIRE_NULL,
    WIRE_TRUE,
    WIRE_FALSE,
    WIRE_NUMERAL,
    WIRE_STRING,         /* `value` excludes the quotes */
    WIRE_STRING_ESCAPED, /* a string with escapes, which no known field uses */
};

struct wire_member {
    enum wire_kind kind;
    struct rk_bytes name;
    struct rk_bytes value; /* raw text */
};

enum { WIRE_MEMBERS_MAX = 32 };

struct wire_line {
    struct wire_member members[WIRE_MEMBERS_MAX];
    uint32_t members_count;
    uint32_t next;        /* lookup hint: decoders usually read fields in order */
    struct rk_bytes rest; /* the bytes after the line; borrowed */
    const char *reason;   /* static message of the first error, or NULL */
};

/* Parses the line at the start of `body` and reads the envelope, checking the protocol version first.
 * `line` points into `body` afterwards. */
void wire_line_open(struct wire_line *line, struct rk_bytes body, struct wire_envelope *envelope);

/* Records an error, unless one is already recorded. */
void wire_line_refuse(struct wire_line *line, const char *reason);
/* Records an error unless the line has this type. */
void wire_line_expect(struct wire_line *line, const char *type);
/* Records an error unless the sender and receiver are set. */
void wire_line_expect_nodes(struct wire_line *line, const struct wire_envelope *envelope);
/* Records an error if unread bytes remain. */
void wire_line_expect_end(struct wire_line *line);
bool wire_line_is(struct wire_line *line, const char *type);

uint64_t wire_get_number(struct wire_line *line, const char *name, uint64_t max,
                         const char *reason);
/* Returns 0 if the field is absent. */
uint64_t wire_get_optional(struct wire_line *line, const char *name, uint64_t max,
                           const char *reason);
uint64_t wire_get_hex(struct wire_line *line, const char *name, const char *reason);
bool wire_get_bool(struct wire_line *line, const char *name, const char *reason);
/* Copies a string of at most `size_max` printable, non-space ASCII characters, and adds a NUL. */
void wire_get_text(struct wire_line *line, const char *name, char *ret, size_t size_max,
                   const char *reason);

/* Wrappers that build the error message from the field name. */
#define WIRE_NUMBER_UP_TO(line, name, max) \
    wire_get_number((line), name, (max), "member " name " is missing or out of range")
#define WIRE_NUMBER(line, name) WIRE_NUMBER_UP_TO(line, name, WIRE_NUMBER_MAX)
#define WIRE_OPTIONAL(line, name, max) \
    wire_get_optional((line), name, (max), "member " name " is out of range")
#define WIRE_HEX(line, name) \
    wire_get_hex((line), name, "member " name " is not 16 hexadecimal digits")
#define WIRE_BOOL(line, name) wire_get_bool((line), name, "member " name " is not true or false")
#define WIRE_TEXT(line, name, ret, size_max) \
    wire_get_text((line), name, (ret), (size_max), "member " name " is missing or malformed")

/* Statuses have separate, stable codes on the wire, so that enum rk_status can change. */
uint8_t wire_status_code(enum rk_status status);
/* Returns false for an unknown code, leaving *ret unchanged. */
RK_MUST_USE bool wire_status_of(uint64_t code, enum rk_status *ret);

#endif
