/* versions_fixture.h -- a state machine with key history, and the commands that its tests need. */
#ifndef RK_TESTS_UNIT_STATEMACHINE_VERSIONS_VERSIONS_FIXTURE_H
#define RK_TESTS_UNIT_STATEMACHINE_VERSIONS_VERSIONS_FIXTURE_H

#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"
#include "statemachine/levels.h"
#include "statemachine/versions/revert.h"
#include "support/sm_commands.h"

#define EPOCH_MS UINT64_C(1700000000000)

struct replica {
    struct sm *sm;
    raft_index index;
    uint64_t time_ms;        /* cluster time; Unix time is EPOCH_MS later */
    int64_t clock_offset_ms; /* by how much the leader's wall clock is ahead of that */
    raft_term elections;     /* number of elections after the first */
};

static inline uint64_t replica_wall_ms(const struct replica *replica)
{
    return EPOCH_MS + replica->time_ms + (uint64_t)replica->clock_offset_ms;
}

static inline struct sm_root view_of(const struct replica *replica)
{
    return sm_view(replica->sm);
}

/* Each entry takes 10 ms. With a message, the command is annotated. */
static inline enum sm_reason replica_apply(struct replica *replica,
                                           const struct sm_command *command, const char *message)
{
    struct sm_result result;
    struct rk_buf buf;

    replica->index++;
    replica->time_ms += 10;
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    if (message != NULL) {
        const struct sm_author author = {.has_accessor = true,
                                         .accessor = {{7}},
                                         .description = bytes_of("alice"),
                                         .address = bytes_of("192.0.2.1"),
                                         .message = bytes_of(message)};
        sm_command_encode(&(struct sm_command){.type = SM_COMMAND_ANNOTATED,
                                               .annotated = {.author = author,
                                                             .wall_ms = replica_wall_ms(replica)}},
                          &buf);
    }
    sm_command_encode(command, &buf);
    const struct sm_place place = {
        .term = 1 + replica->elections, .index = replica->index, .time_ms = replica->time_ms};
    quick_assert(sm_apply(replica->sm, &place, rk_buf_bytes(&buf), &result) == RK_OK);
    rk_buf_done(&buf);
    sm_result_done(&result);
    (void)sm_reclaim(replica->sm, sm_publish(replica->sm).version, UINT32_MAX);
    return result.reason;
}

static inline void replica_configure(struct replica *replica,
                                     struct sm_command_versions_config config)
{
    config.wall_ms = replica_wall_ms(replica) + 10;
    (void)replica_apply(
        replica,
        &(struct sm_command){.type = SM_COMMAND_VERSIONS_CONFIG, .versions_config = config}, NULL);
}

static inline void replica_enable(struct replica *replica, bool is_enabled)
{
    replica_configure(replica, (struct sm_command_versions_config){
                                   .fields = SM_VERSIONS_FIELD_ENABLED, .is_enabled = is_enabled});
}

static inline struct replica replica_at_level(uint32_t feature_level)
{
    struct replica replica = {.sm = sm_new()};

    (void)replica_apply(&replica,
                        &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                             .feature_level.level = feature_level},
                        NULL);
    replica_enable(&replica, true);
    return replica;
}

static inline struct replica replica_new(void)
{
    return replica_at_level(SM_EVICTION_LEVEL);
}

static inline void replica_trim(struct replica *replica, uint64_t size_cap)
{
    const struct sm_command_versions_trim trim = {.wall_ms = replica_wall_ms(replica) + 10,
                                                  .size_cap = size_cap};

    (void)replica_apply(
        replica, &(struct sm_command){.type = SM_COMMAND_VERSIONS_TRIM, .versions_trim = trim},
        NULL);
}

/* Replaces the state machine with one that is loaded from its snapshot, which must also pass as a backup. */
static inline void replica_reload(struct replica *replica)
{
    const struct sm_root root = sm_publish(replica->sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_reader *checker = sm_image_checker_new();
    struct sm_image_summary summary;
    struct sm_image_writer writer;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        quick_assert(sm_image_read(reader, type, rk_buf_bytes(&body)) == RK_OK);
        quick_assert(sm_image_read(checker, type, rk_buf_bytes(&body)) == RK_OK);
    }
    rk_buf_done(&body);
    sm_free(replica->sm);
    quick_assert(sm_image_finish(reader, &replica->sm) == RK_OK);
    quick_assert(sm_image_check(checker, &summary) == RK_OK);
    sm_image_reader_free(reader);
    sm_image_reader_free(checker);
}

/* Restores a backup of `source`, which may be the same replica. */
static inline void replica_restore(struct replica *replica, const struct replica *source)
{
    enum { RECORDS_MAX = 64 };
    const struct sm_root root = sm_publish(source->sm);
    struct sm_command command = {.type = SM_COMMAND_RESTORE_BEGIN_7, .restore.id = 1};
    struct sm_image_writer writer;
    struct rk_buf bodies[RECORDS_MAX];
    uint8_t types[RECORDS_MAX];
    uint32_t count = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_init(&bodies[0], SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &bodies[count], &types[count]); rk_buf_reset(&bodies[count])) {
        if (sm_restore_takes(types[count])) {
            command.restore.digest = sm_restore_digest(command.restore.digest, types[count],
                                                       rk_buf_bytes(&bodies[count]));
            quick_assert(++count < RECORDS_MAX);
            rk_buf_init(&bodies[count], SM_IMAGE_RECORD_SIZE_MAX);
        }
    }
    rk_buf_done(&bodies[count]);
    command.restore.number = count;
    (void)replica_apply(replica, &command, NULL);
    for (uint32_t i = 0; i < count; i++) {
        command = (struct sm_command){.type = SM_COMMAND_RESTORE_RECORD,
                                      .restore = {.id = 1,
                                                  .number = i + 1,
                                                  .record_type = types[i],
                                                  .body = rk_buf_bytes(&bodies[i])}};
        (void)replica_apply(replica, &command, NULL);
        rk_buf_done(&bodies[i]);
    }
    command.type = SM_COMMAND_RESTORE_END;
    quick_assert(replica_apply(replica, &command, NULL) == SM_DONE);
    struct sm *successor = sm_take_successor(replica->sm);
    sm_free(replica->sm);
    replica->sm = successor;
}

#endif
