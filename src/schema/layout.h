/* layout.h -- the byte range and the notation of each node of a document, for editing its text.
 *
 * Thread: any.
 */
#ifndef RK_SCHEMA_LAYOUT_H
#define RK_SCHEMA_LAYOUT_H

#include "base/buf.h"
#include "schema/document.h"

enum layout_style {
    LAYOUT_PLAIN,
    LAYOUT_SINGLE_QUOTED,
    LAYOUT_DOUBLE_QUOTED,
    LAYOUT_LITERAL, /* | */
    LAYOUT_FOLDED,  /* > */
    LAYOUT_ALIAS,
    /* Collections: */
    LAYOUT_BLOCK,
    LAYOUT_FLOW, /* in brackets or braces, like every collection in JSON */
    LAYOUT_PAIR, /* the mapping without braces in [a: 1] */
};

/* Spans are in the order of the text. The children of a collection follow it, and keys alternate with values. */
struct layout_span {
    /* Includes the anchor and the tag; an omitted value is empty and follows its colon or dash. */
    uint32_t start;
    uint32_t end;
    /* The first key or dash of a block collection, the byte after an opening bracket, or a block scalar's | or >. */
    uint32_t body;
    uint32_t size;   /* the number of spans in the subtree, including this one */
    uint32_t indent; /* of a block scalar's lines; 0 if they are all blank */
    /* Of a plain scalar without a tag: the address of its node's text, which its aliases share. Otherwise NULL. */
    const uint8_t *untyped_text;
    enum layout_style style;
    uint8_t chomping; /* of a block scalar: '-', '+' or 0 */
    bool is_mapping;
    bool is_merge_key;
    bool has_anchor;
    bool is_aliased; /* an alias refers to the anchor */
};

/* For YAML, a layout is only correct if the text has no U+0085, U+2028 or U+2029. Each document has a root span. */
struct layout {
    struct rk_bytes text; /* the parsed text after its byte-order mark; offsets refer to it */
    struct rk_buf spans;
    struct schema_budget *budget; /* pays for the bytes that are scanned; may be NULL */
    bool is_json;                 /* comments begin with a slash instead of # */
    /* While parsing: */
    uint32_t open[DOCUMENT_DEPTH_MAX];
    uint32_t depth;
    uint32_t last_end;
};

void layout_done(struct layout *layout);

static inline struct layout_span *layout_span_at(const struct layout *layout, uint32_t index)
{
    return (struct layout_span *)(void *)layout->spans.data + index;
}

static inline uint32_t layout_count(const struct layout *layout)
{
    return (uint32_t)(layout->spans.size / sizeof(struct layout_span));
}

static inline bool layout_is_block_scalar(const struct layout_span *span)
{
    return span->style == LAYOUT_LITERAL || span->style == LAYOUT_FOLDED;
}

/* Returns the last span that starts at or before `at`, or else the root. Takes logarithmic time. */
const struct layout_span *layout_find(const struct layout *layout, uint32_t at);

/* ---- positions in the text; a line ends with LF, CR LF or CR ---- */

/* Whether the byte at `at` exists and is in `set`. */
bool layout_is_at(const struct layout *layout, uint32_t at, const char *set);
/* Move forward or backward over the bytes in `set`. */
uint32_t layout_skip(const struct layout *layout, uint32_t at, const char *set);
uint32_t layout_skip_back(const struct layout *layout, uint32_t at, const char *set);
/* Moves forward to the next byte in `set`, or to the end of the text. */
uint32_t layout_seek(const struct layout *layout, uint32_t at, const char *set);
/* Returns the end of the comment that begins at `at`, without its line break, or `at` if none begins there. */
uint32_t layout_comment_end(const struct layout *layout, uint32_t at);
/* Skips whitespace and comments. `at` is not inside a scalar. */
uint32_t layout_next_token(const struct layout *layout, uint32_t at);
uint32_t layout_line_start(const struct layout *layout, uint32_t at);
uint32_t layout_column(const struct layout *layout, uint32_t at); /* in bytes, from 0 */
uint32_t layout_next_line(const struct layout *layout, uint32_t at);
/* Whether only spaces and tabs precede `at` on its line. */
bool layout_starts_line(const struct layout *layout, uint32_t at);
/* Whether only spaces, tabs and comments that end on this line follow `at`. */
bool layout_ends_line(const struct layout *layout, uint32_t at);

/* ---- for the parsers ---- */

/* Adds a scalar or an alias, or opens a collection. `value` is the contents of a block scalar. */
void layout_add(struct layout *layout, struct layout_span span, struct rk_bytes value);
/* Closes a collection. The range is that of its closing bracket, and is empty if it has none. */
void layout_close(struct layout *layout, uint32_t start, uint32_t end);

#endif
