/* read.c -- reads a configuration file, which may be a pipe such as /dev/stdin or <(command). */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "options/load.h"

enum { NOTICE_MS = 1000, PIECE_SIZE = 64 * 1024 };

static enum rk_status refuse(const char *reason, char *why, size_t why_size)
{
    snprintf(why, why_size, "%s", reason);
    return RK_INVALID;
}

/* Waits for input, and logs a warning after one second. Returns false on timeout. */
static bool wait_for_text(int file, const char *path, uint32_t silence_ms_max)
{
    struct pollfd wanted = {.fd = file, .events = POLLIN};
    const uint32_t quiet_ms = silence_ms_max < NOTICE_MS ? silence_ms_max : NOTICE_MS;

    if (poll(&wanted, 1, (int)quiet_ms) != 0) {
        return true;
    }
    if (silence_ms_max == quiet_ms) {
        return false;
    }
    rk_log(RK_LOG_WARN, "options", "waits_for_configuration", RK_TEXT("file", path),
           RK_TEXT("meaning",
                   "the configuration file is a pipe, and nothing has been written to it yet"),
           RK_END);
    return poll(&wanted, 1, (int)(silence_ms_max - quiet_ms)) != 0;
}

static enum rk_status read_all(int file, const char *path, uint32_t silence_ms_max,
                               struct rk_buf *text, char *why, size_t why_size)
{
    while (text->size <= OPTIONS_FILE_SIZE_MAX) {
        if (!wait_for_text(file, path, silence_ms_max)) {
            snprintf(why, why_size,
                     "no data arrived for %u ms; allowed: a file, or a pipe with a writer",
                     (unsigned)silence_ms_max);
            return RK_INVALID;
        }
        uint8_t piece[PIECE_SIZE];
        const ssize_t size = read(file, piece, sizeof(piece));
        if (size == 0) {
            return RK_OK;
        }
        if (size > 0) {
            rk_buf_append(text, piece, (size_t)size);
        } else if (errno != EAGAIN && errno != EINTR) {
            return refuse(strerror(errno), why, why_size);
        }
    }
    return refuse("too large; allowed: a file of at most 1 MiB", why, why_size);
}

enum rk_status options_file_read(const char *path, uint32_t silence_ms_max, struct rk_buf *text,
                                 char *why, size_t why_size)
{
    /* Without O_NONBLOCK, opening a FIFO blocks until it has a writer. */
    const int file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat status;

    if (file < 0) {
        return refuse(strerror(errno), why, why_size);
    }
    const enum rk_status result = fstat(file, &status) == 0 && S_ISDIR(status.st_mode)
                                      ? refuse("a directory; allowed: a file", why, why_size)
                                      : read_all(file, path, silence_ms_max, text, why, why_size);
    (void)close(file);
    return result;
}
