/* patch_text.h -- produces an edited text in one pass, by copying or skipping ranges of the original and writing between
 * them. A position that has been passed already is ignored. */
#ifndef RK_SETTINGS_PATCH_TEXT_H
#define RK_SETTINGS_PATCH_TEXT_H

#include "schema/layout.h"

struct patch_text {
    const struct layout *layout;
    struct rk_buf *out;
    const char *newline; /* that of the first line */
    uint32_t at;         /* everything before it has been copied or skipped */
    /* The output ends with a comment from a removed range, so its line must end. */
    bool is_in_comment;
    /* The block scalar that the output ends with, or zeros. Blank lines and comments could become part of it. */
    struct layout_span open_scalar;
};

void patch_text_begin(struct patch_text *text, const struct layout *layout, struct rk_buf *out);
/* Copies the rest. The result ends with a line break only if the original does, or if a block scalar needs it. */
void patch_text_end(struct patch_text *text);

/* Whether the output so far ends with `byte`. */
bool patch_text_ends_with(const struct patch_text *text, uint8_t byte);

void patch_text_copy(struct patch_text *text, uint32_t to);
void patch_text_skip(struct patch_text *text, uint32_t to);
/* Copies up to `at`, and returns the buffer for inserting text there. */
struct rk_buf *patch_text_insert(struct patch_text *text, uint32_t at);
/* The same for inserting whole lines. `at` is the start of a line or the end of the text. */
struct rk_buf *patch_text_insert_lines(struct patch_text *text, uint32_t at);

/* Removes the lines from the one that holds `from` to the one that holds `to`, except for lines that are comments. */
void patch_text_remove_lines(struct patch_text *text, uint32_t from, uint32_t to);
/* Skips to `to`, but keeps the comment at the end of the first line, and lines that are comments. */
void patch_text_remove(struct patch_text *text, uint32_t to);
/* Skips to `to`, and keeps only lines that are comments. */
void patch_text_discard(struct patch_text *text, uint32_t to);

/* Returns the position of the first comment in the range that has a line of its own, or `to`. */
uint32_t patch_text_comment_line(const struct layout *layout, uint32_t from, uint32_t to);

#endif
