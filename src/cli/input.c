#include "cli/input.h"

#include <errno.h>
#include <string.h>

#include "base/utf8.h"

static enum rk_status read_all(FILE *file, struct rk_buf *buf)
{
    uint8_t part[16 * 1024];
    size_t size = sizeof(part);

    while (size == sizeof(part) && rk_buf_status(buf) == RK_OK) {
        size = fread(part, 1, sizeof(part), file);
        rk_buf_append(buf, part, size);
    }
    return ferror(file) != 0 ? RK_IO : rk_buf_status(buf);
}

enum rk_status input_read(const struct cli *cli, const char *what, const char *path,
                          struct rk_buf *buf)
{
    const bool is_file = strcmp(path, "-") != 0;
    FILE *file = is_file ? fopen(path, "rb") : cli->in;

    if (file == NULL) {
        fprintf(cli->err, "raftkv: %s: %s: %s\n", what, path, strerror(errno));
        return RK_IO;
    }
    errno = 0;
    const enum rk_status status = read_all(file, buf);
    if (status == RK_TOO_LARGE) {
        fprintf(cli->err, "raftkv: %s: %s is larger than %llu bytes\n", what,
                is_file ? path : "standard input", (unsigned long long)buf->size_max);
    } else if (status != RK_OK) {
        fprintf(cli->err, "raftkv: %s: cannot read %s: %s\n", what,
                is_file ? path : "standard input", strerror(errno));
    }
    if (is_file) {
        (void)fclose(file);
    }
    return status;
}

enum rk_status input_read_operand(const struct cli *cli, const char *text, struct rk_buf *buf)
{
    if (strcmp(text, "-") == 0) {
        return input_read(cli, cli->what, text, buf);
    }
    if (text[0] == '@') {
        return input_read(cli, cli->what, text + 1, buf);
    }
    rk_buf_append_text(buf, text);
    return rk_buf_status(buf); /* a command line is shorter than a value may be */
}

static void text_normalize(struct rk_buf *buf)
{
    const size_t start = buf->size - rk_utf8_skip_mark(rk_buf_bytes(buf)).size;
    size_t kept = 0;

    for (size_t i = start; i < buf->size; i++) {
        if (buf->data[i] != '\r' || i + 1 == buf->size || buf->data[i + 1] != '\n') {
            buf->data[kept++] = buf->data[i];
        }
    }
    buf->size = kept;
}

enum rk_status input_read_text(const struct cli *cli, const char *what, const char *path,
                               struct rk_buf *buf)
{
    const enum rk_status status = input_read(cli, what, path, buf);

    if (status != RK_OK || buf->size == 0) {
        return status;
    }
    if (!rk_utf8_is_text(rk_buf_bytes(buf))) {
        fprintf(cli->err, "raftkv: %s: %s is not UTF-8 text; save it as UTF-8\n", what,
                strcmp(path, "-") != 0 ? path : "standard input");
        return RK_INVALID;
    }
    text_normalize(buf);
    return RK_OK;
}

bool input_try_text(const char *path, struct rk_buf *buf)
{
    FILE *file = fopen(path, "rbe");

    if (file == NULL) {
        return false;
    }
    const enum rk_status status = read_all(file, buf);
    (void)fclose(file);
    text_normalize(buf);
    return status == RK_OK;
}
