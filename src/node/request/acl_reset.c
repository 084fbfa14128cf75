#include "node/request/acl_reset.h"

#include <errno.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/log.h"
#include "base/text/parse.h"

/* Returns 0, or an errno. */
static int text_read(const char *path, char *text, size_t size)
{
    FILE *file = fopen(path, "re");

    if (file == NULL) {
        return errno;
    }
    text[fread(text, 1, size - 1, file)] = '\0';
    const int error = ferror(file) != 0 ? errno : 0;
    (void)fclose(file);
    text[strcspn(text, " \r\n")] = '\0';
    return error;
}

/* Anybody may ask for a bootstrap, so the same cause is told once in ten seconds. */
static void say_ignored(const char *path, int error, raft_index last)
{
    enum { AGAIN_MS = 10000 };
    static _Thread_local uint64_t next_ms[2];
    const uint64_t now_ms = rk_monotonic_ms();
    char text[128];

    if (now_ms >= next_ms[error != 0]) {
        next_ms[error != 0] = now_ms + AGAIN_MS;
        const char *cause =
            error != 0 ? strerror_r(error, text, sizeof(text)) : "it does not hold the reset index";
        rk_log(RK_LOG_WARN, "acl", "bootstrap_reset_ignored", RK_TEXT("path", path),
               RK_TEXT("cause", cause), RK_U64("index", last), RK_END);
    }
}

static bool file_holds(const struct options *options, raft_index last)
{
    char path[OPTIONS_PATH_SIZE + 32];
    char text[RK_U64_DIGITS_MAX + 1] = "";
    raft_index index = 0;

    (void)snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", options->data_dir);
    const int error = options->log_store_memory ? ENOENT : text_read(path, text, sizeof(text));
    const bool holds = error == 0 && rk_parse_u64(text, &index) == RK_OK && index == last;
    if (!holds && error != ENOENT) {
        say_ignored(path, error, last);
    }
    return holds;
}

static void index_set(struct rk_buf *frame, raft_index index)
{
    struct rk_buf old = *frame;
    struct sm_command command;
    const enum rk_status status = sm_command_decode(rk_frame_body(rk_buf_bytes(&old)), &command);

    RK_ASSERT(status == RK_OK); /* made here, or looked at when it was forwarded */
    command.acl.index = index;
    rk_buf_init(frame, RK_FRAME_SIZE_MAX);
    const size_t offset = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(&command, frame);
    rk_frame_end(frame, offset);
    rk_buf_done(&old);
}

bool acl_reset_admits(const struct options *options, const struct sm *sm, struct rk_buf *frame,
                      struct sm_result *ret)
{
    const raft_index last = acl_mark_index(sm_registry(sm).rows, ACL_BOOTSTRAPPED);

    if (last != 0 && !file_holds(options, last)) {
        ret->reason = SM_STALE_INDEX;
        ret->modify_index = last;
        return false;
    }
    if (last != 0) {
        rk_log(RK_LOG_WARN, "acl", "bootstrap_reset", RK_U64("index", last), RK_END);
    }
    index_set(frame, last);
    return true;
}
