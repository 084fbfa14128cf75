/* sm_commands.h -- applies commands to a state machine the way the node does: encoded. */
#ifndef RK_TESTS_SUPPORT_SM_COMMANDS_H
#define RK_TESTS_SUPPORT_SM_COMMANDS_H

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/limits.h"
#include "statemachine/command.h"
#include "statemachine/sm.h"
#include "support/bytes.h"
#include "support/quick.h"

/* Cluster time of what is applied next. */
static uint64_t sm_now_ms;

/* Returns the result without its body. */
static inline struct sm_result sm_do_at(struct sm *sm, const struct sm_place *place,
                                        const struct sm_command *command)
{
    struct rk_buf buf;
    struct sm_result result;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &buf);
    quick_assert(sm_apply(sm, place, rk_buf_bytes(&buf), &result) == RK_OK);
    rk_buf_done(&buf);
    sm_result_done(&result);
    return result;
}

/* Applies the command in term 1, at the time sm_now_ms. */
static inline struct sm_result sm_do(struct sm *sm, raft_index index,
                                     const struct sm_command *command)
{
    const struct sm_place place = {.term = 1, .index = index, .time_ms = sm_now_ms};
    const struct sm_result result = sm_do_at(sm, &place, command);

    quick_assert(result.index == index || command->type == SM_COMMAND_ONCE);
    return result;
}

static inline struct sm_result sm_do_put(struct sm *sm, raft_index index,
                                         const struct sm_command_put *put)
{
    return sm_do(sm, index, &(struct sm_command){.type = SM_COMMAND_KV_PUT, .put = *put});
}

static inline struct sm_result sm_do_delete(struct sm *sm, raft_index index,
                                            const struct sm_command_delete *delete)
{
    return sm_do(sm, index, &(struct sm_command){.type = SM_COMMAND_KV_DELETE, .delete = *delete});
}

static inline struct sm_result sm_do_delete_prefix(struct sm *sm, raft_index index,
                                                   struct rk_bytes prefix)
{
    return sm_do(sm, index,
                 &(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                      .delete_prefix = {.prefix = prefix}});
}

/* Encodes `command` into `buf` and compares the bytes with `hex`. */
static inline void ck_encoded(const struct sm_command *command, const char *hex, struct rk_buf *buf)
{
    char text[512] = "";

    rk_buf_reset(buf);
    sm_command_encode(command, buf);
    for (size_t i = 0; i < buf->size; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", buf->data[i]);
    }
    ck_assert_str_eq(text, hex);
}

#endif
