/* sm_fixture.h -- one state machine, and helpers that apply each command at the next index. */
#ifndef RK_TESTS_UNIT_STATEMACHINE_SM_FIXTURE_H
#define RK_TESTS_UNIT_STATEMACHINE_SM_FIXTURE_H

#include "support/sm_commands.h"

static struct sm *sm;
static raft_index last_index;

static inline void state_open(void)
{
    sm = sm_new();
    last_index = 10;
}

/* Also sets the cluster time, for tests of sessions and TTLs. */
static inline void state_open_timed(void)
{
    state_open();
    sm_now_ms = 1000;
}

static inline void state_close(void)
{
    sm_free(sm);
}

static inline struct sm_result put_key(const char *key, const char *value)
{
    return sm_do_put(sm, ++last_index,
                     &(struct sm_command_put){.key = bytes_of(key), .value = bytes_of(value)});
}

static inline bool get_key(const char *key, struct sm_kv_entry *ret)
{
    const struct sm_root root = sm_publish(sm);
    return sm_kv_get(&root, bytes_of(key), ret);
}

static inline struct sm_result delete_key(const char *key)
{
    return sm_do_delete(sm, ++last_index, &(struct sm_command_delete){.key = bytes_of(key)});
}

static inline struct sm_result delete_prefix(const char *prefix)
{
    return sm_do_delete_prefix(sm, ++last_index, bytes_of(prefix));
}

static inline struct rk_uuid id_of(uint8_t first)
{
    return (struct rk_uuid){.bytes = {first}};
}

static inline bool session_exists(uint8_t session)
{
    const struct sm_root root = sm_publish(sm);
    const struct rk_uuid id = id_of(session);
    struct sm_session found;
    return sm_session_get(&root, &id, &found);
}

static inline struct sm_result lock_do(enum sm_kv_verb verb, const char *key, const char *value,
                                       uint8_t session)
{
    return sm_do(sm, ++last_index,
                 &(struct sm_command){.type = SM_COMMAND_KV_OP,
                                      .op = {.verb = verb,
                                             .key = bytes_of(key),
                                             .value = bytes_of(value),
                                             .has_session = true,
                                             .session = id_of(session)}});
}

/* Applies the expirations that the leader of `term` finds now. Returns their number. */
static inline uint32_t expire_in(raft_term term)
{
    const struct sm_place now = {.term = term, .time_ms = sm_now_ms};
    struct sm_command command;
    struct rk_buf items;
    uint32_t count = 0;

    rk_buf_init(&items, RK_COMMAND_SIZE_MAX / 2);
    if (sm_find_expired(sm, &now, &items, &command)) {
        count = command.expire.count;
        (void)sm_do(sm, ++last_index, &command);
    }
    rk_buf_done(&items);
    return count;
}

static inline uint32_t expire(void)
{
    return expire_in(1);
}

#endif
