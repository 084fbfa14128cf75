/* output.h -- human-readable output: tables, and escaping of untrusted text for a terminal.
 *
 * Thread: the main one. */
#ifndef RK_CLI_OUTPUT_H
#define RK_CLI_OUTPUT_H

#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/bytes.h"

enum {
    OUTPUT_COLUMNS_MAX = 12,
    OUTPUT_DURATION_SIZE = 32,
    OUTPUT_ESCAPE_SIZE = 4, /* length of \xNN */
};

/* Appends a table with two spaces between columns and no trailing padding. Widths are counted in bytes, so
 * the cells should be ASCII. */
void output_table(struct rk_buf *buf, const char *const *cells, uint32_t rows, uint32_t columns);

/* Writes tab-separated lines of at most OUTPUT_COLUMNS_MAX cells. On a terminal, aligns the columns two
 * spaces apart, counting UTF-8 characters. Otherwise writes the lines unchanged, for scripts. */
void output_tabbed(FILE *file, struct rk_bytes lines);

/* Appends `text` as part of one line, without its trailing whitespace. Control bytes become '?'. If standard output is a
 * terminal, the text is instead escaped as by output_escaped(), tabs included, and a byte can take OUTPUT_ESCAPE_SIZE bytes. */
void output_append_safe(struct rk_buf *buf, struct rk_bytes text);

/* Writes `text` with \xNN for each byte of a control character (other than a tab), of a bidirectional
 * override, of a byte order mark, or of invalid UTF-8. Unlike output_append_safe(), it hides no difference. */
void output_escaped(FILE *file, struct rk_bytes text);

/* Writes the bytes as they are. */
void output_bytes(FILE *file, struct rk_bytes bytes);

/* The same as rk_bytes_of(), for the files in scripts/unlinted. */
struct rk_bytes output_text(const char *text);

/* Appends `text`, word-wrapped to `columns`, and a newline. Continuation lines start with `indent`. The
 * first line is assumed to follow a prefix of the same width. */
void output_append_wrapped(struct rk_buf *buf, const char *text, const char *indent,
                           uint32_t columns);

/* Formats a duration in its two largest units: 45s, 3m05s, 2h10m, 13d04h. */
void output_duration(uint64_t time_s, char ret[OUTPUT_DURATION_SIZE]);

struct output_size {
    uint32_t columns;
    uint32_t rows;
};

/* Returns the terminal's size, or 80 by 24 if it is unknown. */
struct output_size output_size(FILE *file);

#endif
