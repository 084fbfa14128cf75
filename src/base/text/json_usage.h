/* json_usage.h -- finds the fields of a JSON document that its parser did not use.
 *
 * rk_json_usage_begin() attaches a tracker to a document. From then on, rk_json_pick() records each field that it
 * finds. The parser's own lookups therefore define the known fields, and there is no second list to maintain.
 *
 * Only objects that were passed to rk_json_pick() can have unused fields. An object that the parser only iterates
 * over (a map) or copies as text counts as fully used.
 *
 * Thread: the one that parses. Memory: rk_json_usage_done() frees; the document must outlive the tracker.
 */
#ifndef RK_BASE_TEXT_JSON_USAGE_H
#define RK_BASE_TEXT_JSON_USAGE_H

#include "base/text/json_read.h"

/* Zero-initialize before the first use. */
struct rk_json_usage {
    struct rk_json_value root;
    uint8_t *marks;         /* owned; two bits for each byte of root.text */
    bool may_have_unused;   /* false spares the search */
    const uint8_t *invalid; /* the start of the first invalid value, or NULL */
    const char *fault;
};

/* Tracks `root` and every value that is later taken from it. Forgets any earlier document. */
void rk_json_usage_begin(struct rk_json_usage *usage, struct rk_json_value *root);
void rk_json_usage_done(struct rk_json_usage *usage);

/* For rk_json_pick(): fields were looked up in this object, which may have others too; this field was found. */
void rk_json_mark_searched(const struct rk_json_value *object, bool has_others);
void rk_json_mark_used(const struct rk_json_value *field);

/* Reports the field as unused even though it was picked. Does nothing for an absent or untracked value. */
void rk_json_mark_ignored(const struct rk_json_value *field);

/* The same for a field that must not be ignored, unless its value is zero. `fault` is static, and completes a sentence about the
 * field. Only one such field of a document is reported with its fault. */
void rk_json_mark_invalid(const struct rk_json_value *field, const char *fault);

/* Declares that some fields of the object have a default other than zero. Misspelling such a field changes the result
 * even if its value is zero, so unknown fields of this object are reported unless they are null or "". */
void rk_json_mark_has_defaults(const struct rk_json_value *object);

struct rk_json_unused {
    const char *path;     /* such as `Checks[1].Intervall`; escaped by rk_json_append_name() */
    struct rk_bytes name; /* with its quotes, for rk_json_name_is() */
    struct rk_bytes object_name; /* likewise, of the nearest field around it; empty at the top */
    struct rk_json_value value;
    const char *fault; /* from rk_json_mark_invalid(), or NULL */
    bool is_tolerated; /* the parser knows the field, or its value is zero */
    bool is_echo;      /* its object was read from a server */
};

/* Calls `visit` for each unused field, in document order, until it returns false. Skips the fields that Consul's
 * clients send without meaning anything by them:
 * - zero values: null, false, 0, "", "0s", and arrays and objects that contain nothing else;
 * - read-only fields such as CreateIndex, which a client sends when it writes back an object that it has read;
 * - a Namespace or Partition of "default". */
void rk_json_usage_visit(const struct rk_json_usage *usage,
                         bool (*visit)(void *context, const struct rk_json_unused *field),
                         void *context);

/* Whether rk_json_usage_visit() would find a field in this object. False if the object is not tracked. */
bool rk_json_has_unused(const struct rk_json_value *object);

/* Whether `text` is blank, or is JSON with only zero values. */
bool rk_json_text_is_zero(struct rk_bytes text);

/* Appends a name that a user wrote, in a form that is safe for a header, a log or a terminal. Bytes other than
 * letters, digits and `_-./` become \xNN. The name ends in "..." after 40 bytes, and also where a secret may have
 * slipped into it: at a `=`, `:` or space, or before eight hexadecimal digits. */
void rk_json_append_name(struct rk_bytes name, struct rk_buf *buf);

#endif
