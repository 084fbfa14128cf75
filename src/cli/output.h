/* output.h -- text for people: tables, and words of others made safe for a terminal.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_OUTPUT_H
#define RK_CLI_OUTPUT_H

#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/bytes.h"

enum {
    OUTPUT_COLUMNS_MAX = 12,
    OUTPUT_DURATION_SIZE = 32,
    OUTPUT_ESCAPE_SIZE = 4, /* of \xNN */
};

/* Appends rows of `columns` cells each, in columns two blanks apart; nothing is padded at the end
 * of a line. Widths are counted in bytes: names and addresses are ASCII. */
void output_table(struct rk_buf *buf, const char *const *cells, uint32_t rows, uint32_t columns);

/* Writes lines whose cells have a tab between, OUTPUT_COLUMNS_MAX at most: as they are, for scripts, or to a
 * terminal in columns two blanks apart, with characters of UTF-8 counted once. */
void output_tabbed(FILE *file, struct rk_bytes lines);

/* Appends `text` as part of one line, without its trailing whitespace. Control bytes become '?'. If standard output is a
 * terminal, the text is instead escaped as by output_escaped(), tabs included, and a byte can take OUTPUT_ESCAPE_SIZE bytes. */
void output_append_safe(struct rk_buf *buf, struct rk_bytes text);

/* Writes `text` with \xNN for each byte of a control character (other than a tab), of a bidirectional
 * override, of a byte order mark, or of invalid UTF-8. Unlike output_append_safe(), it hides no difference. */
void output_escaped(FILE *file, struct rk_bytes text);

/* Writes the bytes as they are. */
void output_bytes(FILE *file, struct rk_bytes bytes);

/* The bytes of `text`, borrowed; none of NULL. */
struct rk_bytes output_text(const char *text);

/* Appends `text` and a newline, broken at blanks to fit `columns`. Further lines begin with `indent`; as much
 * is taken to stand before the first. */
void output_append_wrapped(struct rk_buf *buf, const char *text, const char *indent,
                           uint32_t columns);

/* In its two largest units: 45s, 3m05s, 2h10m, 13d04h. */
void output_duration(uint64_t time_s, char ret[OUTPUT_DURATION_SIZE]);

struct output_size {
    uint32_t columns;
    uint32_t rows;
};

/* Of the terminal; 80 by 24 where it does not say. */
struct output_size output_size(FILE *file);

#endif
