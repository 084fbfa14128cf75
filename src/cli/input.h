/* input.h -- reads a command's input from a file or standard input.
 *
 * Thread: the main one. */
#ifndef RK_CLI_INPUT_H
#define RK_CLI_INPUT_H

#include "cli/cli.h"

enum { INPUT_SIZE_MAX = 8 << 20 };

/* Appends the whole file, or standard input for "-". Errors: RK_IO, RK_TOO_LARGE (exceeds the limit of
 * `buf`). They are reported on cli->err, prefixed with the command `what`. */
RK_MUST_USE enum rk_status input_read(const struct cli *cli, const char *what, const char *path,
                                      struct rk_buf *buf);

/* Appends standard input for "-", a file's contents for "@FILE", and otherwise `text`. Fails as input_read() does. */
RK_MUST_USE enum rk_status input_read_operand(const struct cli *cli, const char *text,
                                              struct rk_buf *buf);

/* Like input_read(), but strips a byte order mark and converts CRLF to LF. `buf` must be empty. Also fails
 * with RK_INVALID if the input is not UTF-8. */
RK_MUST_USE enum rk_status input_read_text(const struct cli *cli, const char *what,
                                           const char *path, struct rk_buf *buf);

/* Reads a file as input_read_text() does, but does not validate it or report a failure. */
bool input_try_text(const char *path, struct rk_buf *buf);

#endif
