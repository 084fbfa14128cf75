#include "node/request/acl_bootstrap.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/text/parse.h"
#include "node/common/command_frame.h"
#include "node/common/context.h"
#include "node/propose/proposals.h"

/* Unauthenticated clients must not be able to flood the log. */
enum { WARNING_INTERVAL_MS = 10000 };

enum rk_status acl_bootstrap_add(struct acl_bootstrap *bootstrap, struct rk_buf *frame,
                                 struct origin origin)
{
    if (*rk_frame_body(rk_buf_bytes(frame)).data != SM_COMMAND_ACL_BOOTSTRAP) {
        return RK_INVALID;
    }
    return confirmed_writes_add(&bootstrap->queue, frame, origin);
}

/* Reads the first word of a file. Returns 0 or an errno. */
static int read_word(const char *path, char *text, size_t size)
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

static bool is_reset_allowed(struct acl_bootstrap *bootstrap, raft_index previous)
{
    const struct node_context *context = bootstrap->queue.proposals->context;
    char path[OPTIONS_PATH_SIZE + 32];
    char word[RK_U64_DIGITS_MAX + 1] = "";
    char text[128];
    raft_index index = 0;

    (void)snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", context->options->data_dir);
    const int error =
        context->options->log_store_memory ? ENOENT : read_word(path, word, sizeof(word));
    if (error == 0 && rk_parse_u64(word, &index) == RK_OK && index == previous) {
        rk_log(RK_LOG_WARN, "acl", "bootstrap_reset", RK_U64("index", previous), RK_END);
        return true;
    }
    if (error != ENOENT && context->now_ms >= bootstrap->next_warning_ms[error != 0]) {
        bootstrap->next_warning_ms[error != 0] = context->now_ms + WARNING_INTERVAL_MS;
        const char *cause =
            error != 0 ? strerror_r(error, text, sizeof(text)) : "it does not hold the reset index";
        rk_log(RK_LOG_WARN, "acl", "bootstrap_reset_ignored", RK_TEXT("path", path),
               RK_TEXT("cause", cause), RK_U64("index", previous), RK_END);
    }
    return false;
}

static void decide(struct acl_bootstrap *bootstrap, struct rk_buf *frame)
{
    const struct node_context *context = bootstrap->queue.proposals->context;
    const raft_index previous = acl_mark_index(sm_registry(context->sm).rows, ACL_BOOTSTRAPPED);
    struct sm_command command;
    struct sm_result result;

    if (previous != 0 ? !is_reset_allowed(bootstrap, previous) : context->awaits_initial_token) {
        sm_result_init(&result);
        result.reason = SM_STALE_INDEX;
        result.modify_index = previous;
        confirmed_writes_answer(&bootstrap->queue, &result);
        sm_result_done(&result);
        return;
    }
    /* The state machine compares this index, so only one of several concurrent requests succeeds. */
    command_frame_decode(frame, &command);
    command.acl.index = previous;
    command_frame_replace(frame, &command);
    confirmed_writes_propose(&bootstrap->queue);
}

void acl_bootstrap_turn(struct acl_bootstrap *bootstrap)
{
    for (uint32_t i = 0; i < CONFIRMED_WRITES_TURN_MAX; i++) {
        struct queued_write *request = confirmed_writes_next(&bootstrap->queue);
        if (request == NULL) {
            break;
        }
        decide(bootstrap, &request->frame);
    }
}
