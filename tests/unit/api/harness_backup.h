/* harness_backup.h -- replaces the state of api_harness.h from a backup or a snapshot. */
#ifndef RK_TESTS_UNIT_API_HARNESS_BACKUP_H
#define RK_TESTS_UNIT_API_HARNESS_BACKUP_H

#include <check.h>

#include "registry/registry.h"
#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

static inline void state_replace(struct sm *successor)
{
    sm_continue(successor, sm_publish(harness.sm).version);
    sm_free(harness.sm);
    harness.sm = successor;
}

/* Appends the records of a backup, each after its type and size. Returns the command that announces them. */
static inline struct sm_command backup_take(struct sm *sm, struct rk_buf *records)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_command begin = {.type = SM_COMMAND_RESTORE_BEGIN_REGISTRY, .restore = {.id = 1}};
    struct sm_image_writer writer;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        if (sm_restore_takes(type)) {
            begin.restore.number++;
            begin.restore.digest =
                sm_restore_digest(begin.restore.digest, type, rk_buf_bytes(&body));
            rk_buf_append_byte(records, type);
            registry_part_put(records, rk_buf_bytes(&body));
        }
    }
    rk_buf_done(&body);
    return begin;
}

static inline void backup_restore(const struct sm_command *begin, struct rk_bytes records)
{
    struct sm_command part = {.type = SM_COMMAND_RESTORE_RECORD, .restore = {.id = 1}};

    (void)sm_do(harness.sm, ++harness.index, begin);
    while (records.size > 0) {
        part.restore.number++;
        part.restore.record_type = *records.data++;
        records.size--;
        ck_assert(registry_part_take(&records, &part.restore.body));
        (void)sm_do(harness.sm, ++harness.index, &part);
    }
    part = (struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore = {.id = 1}};
    ck_assert(sm_do(harness.sm, ++harness.index, &part).accepted);
    state_replace(sm_take_successor(harness.sm));
}

/* Writes a snapshot and loads it, as a restart does. */
static inline void snapshot_reload(void)
{
    const struct sm_root root = sm_publish(harness.sm);
    struct sm_image_reader *reader = sm_image_reader_new();
    struct sm_image_writer writer;
    struct sm *loaded = NULL;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, &root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    for (; sm_image_write(&writer, &body, &type); rk_buf_reset(&body)) {
        ck_assert_int_eq(sm_image_read(reader, type, rk_buf_bytes(&body)), RK_OK);
    }
    ck_assert_int_eq(sm_image_finish(reader, &loaded), RK_OK);
    rk_buf_done(&body);
    sm_image_reader_free(reader);
    state_replace(loaded);
}

#endif
