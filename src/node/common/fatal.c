#include "node/common/fatal.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "storage/data_dir.h"

enum {
    EXIT_STORAGE = 3,
    EXIT_DAMAGE = 4,
    ARGUMENTS_SIZE_MAX = 64 << 10,
    ARGUMENTS_MAX = 1024,
};

/* Executes this program again with the same arguments, without inheriting open files. */
static void restart_process(void)
{
    static char text[ARGUMENTS_SIZE_MAX];
    static char *arguments[ARGUMENTS_MAX + 1];
    uint32_t count = 0;

    const int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    const ssize_t size = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    for (ssize_t at = 0; at < size && count < ARGUMENTS_MAX; at += (ssize_t)strlen(&text[at]) + 1) {
        arguments[count] = &text[at];
        count++;
    }
    if (size > 0 && size < (ssize_t)sizeof(text) - 1 &&
        close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) == 0) {
        (void)execv("/proc/self/exe", arguments);
    }
}

/* If files were removed from the data directory, that is the real cause of the error. */
static void log_cause(const struct node_context *context, enum rk_status status, const char *event,
                      raft_index index)
{
    const char *lost = context->dir == NULL ? NULL : data_dir_lost(context->dir);

    if (lost != NULL) {
        rk_log(RK_LOG_ERROR, "node", "files_gone", RK_TEXT("node", context->options->node_id),
               RK_TEXT("file", lost), RK_U64("index", index),
               RK_TEXT("meaning", "the file was removed, replaced or moved while the node was "
                                  "running; further writes would be lost at the next start"),
               RK_END);
        return;
    }
    rk_log(RK_LOG_ERROR, "node", event, RK_TEXT("node", context->options->node_id),
           RK_TEXT("status", rk_status_text(status)), RK_U64("index", index), RK_END);
}

_Noreturn void node_fatal(const struct node_context *context, enum rk_status status,
                          const char *event, raft_index index)
{
    log_cause(context, status, event, index);
    rk_log_finish();
    switch ((int)status) {
    case RK_DIFFERS:
        restart_process();
        _exit(EXIT_DAMAGE); /* the next start finds the `differs` file */
    case RK_CORRUPT:
        _exit(EXIT_DAMAGE);
    case RK_IO:
    case RK_FULL:
        _exit(EXIT_STORAGE);
    default:
        _exit(EXIT_FAILURE);
    }
}
