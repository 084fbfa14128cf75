/* patch_write.h -- writes the values of a patch in the style of the text around them.
 *
 * The first line of the output continues the current line, and the last line has no line break. `column` is the
 * indentation of the entries of a block collection, and otherwise that of the line on which the value begins.
 */
#ifndef RK_SETTINGS_PATCH_WRITE_H
#define RK_SETTINGS_PATCH_WRITE_H

#include "schema/layout.h"

struct patch_style {
    const char *newline;
    uint8_t blank;           /* a space or a tab */
    uint32_t step;           /* how much further a nested collection is indented */
    uint32_t dash_step;      /* the same for a block sequence under a key */
    struct rk_bytes colon;   /* with its spaces */
    enum layout_style quote; /* preferred for strings */
    bool is_json;
    bool quotes_names;
    bool is_flow;
    bool is_expanded; /* flow: each entry has its own line */
    bool is_tight;    /* flow: no space follows a comma */
    bool keeps_nulls; /* in an array, a null member is a value instead of a removal */
};

/* Whether the value is written as a block collection. An empty collection is not. */
bool patch_write_is_block(const struct patch_style *style, const struct document_node *value);

void patch_write_value(struct rk_buf *out, const struct patch_style *style,
                       const struct document_node *value, uint32_t column);
/* Writes a member, or an item if `name` is NULL. */
void patch_write_entry(struct rk_buf *out, const struct patch_style *style,
                       const struct document_node *name, const struct document_node *value,
                       uint32_t column);
/* Writes what separates two entries. */
void patch_write_separator(struct rk_buf *out, const struct patch_style *style, uint32_t column);
void patch_write_indent(struct rk_buf *out, const struct patch_style *style, uint32_t column);
/* Writes a line break and indents the next line. */
void patch_write_line(struct rk_buf *out, const struct patch_style *style, uint32_t column);

/* Returns the header of a block scalar that holds `value` and resembles `old`, or NULL if there is none. */
const char *patch_write_scalar_header(const struct layout_span *old,
                                      const struct document_node *value);
/* Writes the lines that follow that header. */
void patch_write_scalar_lines(struct rk_buf *out, const struct patch_style *style,
                              const struct layout_span *old, struct rk_bytes value);

#endif
