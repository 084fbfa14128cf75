/* fuzz_image.c -- an image whose bytes are anything: reading stays inside them, and what is taken
 * for an image is exactly what the writer writes of the state it made. A record is a byte of type
 * and two of size before its body. The key history of such a state must also survive commands. */
#include <string.h>

#include "base/assert.h"
#include "base/le.h"
#include "base/limits.h"
#include "fuzz/fuzz.h"
#include "statemachine/image/image.h"
#include "statemachine/versions/versions.h"

enum { HEAD_SIZE = 3 };

/* Takes a record off the front; a size past the end is cut. False: nothing is left. */
static bool take_record(struct rk_bytes *rest, uint8_t *ret_type, struct rk_bytes *ret_body)
{
    if (rest->size < HEAD_SIZE) {
        return false;
    }
    const uint32_t size = rk_le_u16(rest->data + 1);
    const uint32_t left = rest->size - HEAD_SIZE;
    *ret_type = rest->data[0];
    *ret_body =
        (struct rk_bytes){.data = rest->data + HEAD_SIZE, .size = size < left ? size : left};
    rest->data += HEAD_SIZE + ret_body->size;
    rest->size -= HEAD_SIZE + ret_body->size;
    return true;
}

static struct sm *read_image(struct rk_bytes rest)
{
    struct sm_image_reader *reader = sm_image_reader_new();
    struct rk_bytes body;
    struct sm *sm = NULL;
    uint8_t type = 0;
    enum rk_status status = RK_OK;

    while (status == RK_OK && take_record(&rest, &type, &body)) {
        status = sm_image_read(reader, type, body);
    }
    if (status == RK_OK) {
        status = sm_image_finish(reader, &sm);
    }
    RK_ASSERT(status == RK_OK || status == RK_CORRUPT);
    sm_image_reader_free(reader);
    return sm;
}

static void check_written_the_same(struct sm *sm, struct rk_bytes rest)
{
    const struct sm_root root = sm_publish(sm);
    struct sm_image_writer writer;
    struct rk_bytes body = {0};
    struct rk_buf buf;
    uint8_t type = 0;
    uint8_t written = 0;

    rk_buf_init(&buf, SM_IMAGE_RECORD_SIZE_MAX);
    sm_image_writer_init(&writer, &root);
    while (sm_image_write(&writer, &buf, &written)) {
        const bool has_record = take_record(&rest, &type, &body);
        if (!has_record && written == SM_IMAGE_HISTORY) {
            break; /* the recent events are optional */
        }
        RK_ASSERT(has_record && type == written);
        RK_ASSERT(buf.size == body.size && memcmp(buf.data, body.data, body.size) == 0);
        rk_buf_reset(&buf);
    }
    rk_buf_done(&buf);
}

/* The reader checks each row of the key history, but not whether the rows agree with each other. */
static void use_key_history(struct sm *sm)
{
    const struct sm_root root = sm_view(sm);
    const struct rk_bytes key = {.data = (const uint8_t *)"a/a", .size = 3};
    const struct sm_command commands[] = {
        {.type = SM_COMMAND_KV_REVERT,
         .revert = {.is_prefix = true, .to = root.last_applied - 1, .guard = root.last_applied}},
        {.type = SM_COMMAND_KV_PUT, .put.key = key},
        {.type = SM_COMMAND_KV_FORGET, .forget.key = key},
        {.type = SM_COMMAND_KV_DELETE_PREFIX},
        {.type = SM_COMMAND_VERSIONS_TRIM,
         .versions_trim = {.wall_ms = root.versions.state.wall_ms, .size_cap = 1024}},
        {.type = SM_COMMAND_VERSIONS_TRIM, .versions_trim.wall_ms = SM_WALL_MS_MAX},
    };
    struct sm_place place = {.term = 1, .index = root.last_applied, .time_ms = root.time_ms};
    struct sm_version versions[8];
    struct sm_result result;
    struct rk_buf buf;

    if (!root.versions.state.is_enabled || root.last_applied > UINT32_MAX) {
        return;
    }
    (void)sm_versions_log(&root, &(struct sm_versions_query){.scope.is_prefix = true}, versions, 8);
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        rk_buf_reset(&buf);
        sm_command_encode(&commands[i], &buf);
        place.index++;
        const enum rk_status status = sm_apply(sm, &place, rk_buf_bytes(&buf), &result);
        RK_ASSERT(status == RK_OK);
        sm_result_done(&result);
    }
    rk_buf_done(&buf);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes bytes = {.data = data, .size = (uint32_t)size};
    struct sm *sm = read_image(bytes);

    if (sm != NULL) {
        check_written_the_same(sm, bytes);
        use_key_history(sm);
        sm_free(sm);
    }
    return 0;
}
