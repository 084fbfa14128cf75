/* command_frame.h -- commands in unsealed log frames, the form in which writes pass through the node.
 * Thread: any. */
#ifndef RK_NODE_COMMON_COMMAND_FRAME_H
#define RK_NODE_COMMON_COMMAND_FRAME_H

#include "base/assert.h"
#include "base/frame.h"
#include "statemachine/command.h"

/* The caller owns the returned buffer. */
static inline struct rk_buf command_frame(const struct sm_command *command)
{
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(command, &frame);
    rk_frame_end(&frame, begin);
    RK_ASSERT(!frame.overflowed);
    return frame;
}

/* The part of a frame that is forwarded to the leader. */
static inline struct rk_bytes command_frame_payload(const struct rk_buf *frame)
{
    return (struct rk_bytes){.data = frame->data + RK_FRAME_HEADER_SIZE,
                             .size = (uint32_t)frame->size - RK_FRAME_HEADER_SIZE};
}

/* The command was encoded by this node or validated when it was forwarded. *ret points into `frame`. */
static inline void command_frame_decode(const struct rk_buf *frame, struct sm_command *ret)
{
    const enum rk_status status = sm_command_decode(rk_frame_body(rk_buf_bytes(frame)), ret);

    RK_ASSERT(status == RK_OK);
}

/* `command` may point into `frame`. */
static inline void command_frame_replace(struct rk_buf *frame, const struct sm_command *command)
{
    const struct rk_buf replacement = command_frame(command);

    rk_buf_done(frame);
    *frame = replacement;
}

/* The type of the command, or of the one inside it if it is SM_COMMAND_GUARDED. */
static inline uint8_t command_frame_type(const struct rk_buf *frame)
{
    return *sm_command_unguarded(rk_frame_body(rk_buf_bytes(frame))).data;
}

/* Whether the frame has the results of the checks that a member runs. */
static inline bool command_frame_is_member_report(const struct rk_buf *frame)
{
    return *rk_frame_body(rk_buf_bytes(frame)).data == SM_COMMAND_CHECK_REPORT;
}

static inline bool command_frame_renews_ttl(const struct rk_buf *frame)
{
    const uint8_t type = command_frame_type(frame);

    return type == SM_COMMAND_CHECK_SET || type == SM_COMMAND_APP_HEARTBEAT;
}

/* Returns the type of the encoded command inside all of its wrappers. The bytes need not be a valid command. */
static inline uint8_t command_inner_type(struct rk_bytes command)
{
    struct rk_bytes inner = sm_command_unannotated(command);
    struct sm_command once;

    if (inner.size > SM_GUARDED_FIXED_SIZE && *inner.data == SM_COMMAND_GUARDED) {
        inner = sm_command_unguarded(inner);
    }
    if (inner.size == 0) {
        return 0;
    }
    if (*inner.data == SM_COMMAND_ONCE && sm_command_decode(inner, &once) == RK_OK) {
        return *once.once.command.data;
    }
    return *inner.data;
}

/* Whether a refusal could make a check or a session expire. */
static inline bool command_frame_is_renewal(const struct rk_buf *frame)
{
    return command_frame_renews_ttl(frame) ||
           command_inner_type(rk_frame_body(rk_buf_bytes(frame))) == SM_COMMAND_SESSION_RENEW;
}

#endif
