/* Behind the line of a request: count times u32 size (little-endian), payload.
 * Behind the line of an answer: count times u8 status, u32 size, result. */
#include <string.h>

#include "base/assert.h"
#include "base/codec.h"
#include "base/frame.h"
#include "network/wire_line.h"

void wire_encode_forward(const struct wire_forward *forward, struct rk_buf *buf)
{
    struct rk_json json;

    RK_ASSERT(forward->count > 0 && forward->count <= RK_FORWARD_ITEMS_MAX);
    wire_line_begin(&json, buf, "forward");
    wire_put_envelope(&json, &forward->envelope);
    wire_put_number(&json, "count", forward->count);
    wire_line_end(&json);
    for (uint32_t i = 0; i < forward->count; i++) {
        rk_write_u32(buf, forward->payloads[i].size);
        rk_buf_append(buf, forward->payloads[i].data, forward->payloads[i].size);
    }
}

static uint32_t get_count(struct wire_line *line)
{
    const uint64_t count = WIRE_NUMBER_UP_TO(line, "count", RK_FORWARD_ITEMS_MAX);

    if (count == 0) {
        wire_line_refuse(line, "the batch is empty");
    }
    return (uint32_t)count;
}

static enum rk_status get_payload(struct wire_line *line, struct rk_bytes *ret)
{
    struct rk_frame frame;
    struct rk_reader in = {.rest = line->rest};

    *ret = rk_read_bytes(&in, rk_read_u32(&in, 0, UINT32_MAX));
    if (in.has_failed) {
        wire_line_refuse(line, "a payload is truncated");
        return RK_INVALID;
    }
    if (rk_frame_read_payload(*ret, &frame) != RK_OK) {
        wire_line_refuse(line, "a payload has a checksum mismatch");
        return RK_CORRUPT;
    }
    /* Only the leader makes no-ops and configurations. */
    if (frame.type != RAFT_ENTRY_COMMAND) {
        wire_line_refuse(line, "a payload is not a command");
        return RK_INVALID;
    }
    line->rest = in.rest;
    return RK_OK;
}

static enum rk_status get_payloads(struct wire_line *line, struct wire_forward *ret)
{
    for (uint32_t i = 0; i < ret->count; i++) {
        const enum rk_status status = get_payload(line, &ret->payloads[i]);
        if (status != RK_OK) {
            return status;
        }
    }
    wire_line_expect_end(line);
    return line->reason == NULL ? RK_OK : RK_INVALID;
}

enum rk_status wire_decode_forward(struct rk_bytes body, struct wire_forward *ret,
                                   const char **reason)
{
    struct wire_line line;

    wire_line_open(&line, body, &ret->envelope);
    wire_line_expect(&line, "forward");
    wire_line_expect_nodes(&line, &ret->envelope);
    ret->count = get_count(&line);
    const enum rk_status status = line.reason == NULL ? get_payloads(&line, ret) : RK_INVALID;
    *reason = line.reason;
    return status;
}

void wire_encode_forward_answer(const struct wire_forward_answer *answer, struct rk_buf *buf)
{
    struct rk_json json;

    RK_ASSERT(answer->count > 0 && answer->count <= RK_FORWARD_ITEMS_MAX);
    wire_line_begin(&json, buf, "forward_answer");
    wire_put_envelope(&json, &answer->envelope);
    wire_put_number(&json, "term", answer->term);
    wire_put_number(&json, "count", answer->count);
    wire_line_end(&json);
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct wire_forward_item *item = &answer->items[i];
        RK_ASSERT(item->result.size <= WIRE_RESULT_SIZE_MAX);
        rk_buf_append_byte(buf, wire_status_code(item->status));
        rk_write_u32(buf, item->result.size);
        rk_buf_append(buf, item->result.data, item->result.size);
    }
}

static void get_item(struct wire_line *line, struct wire_forward_item *ret)
{
    struct rk_reader in = {.rest = line->rest};
    const uint8_t status_code = rk_read_u8(&in, 0, UINT8_MAX);

    ret->result = rk_read_bytes(&in, rk_read_u32(&in, 0, UINT32_MAX));
    if (in.has_failed) {
        wire_line_refuse(line, "a result is truncated");
        return;
    }
    if (ret->result.size > WIRE_RESULT_SIZE_MAX) {
        wire_line_refuse(line, "a result is too large");
        return;
    }
    if (!wire_status_of(status_code, &ret->status)) {
        wire_line_refuse(line, "unknown status");
        return;
    }
    line->rest = in.rest;
}

enum rk_status wire_decode_forward_answer(struct rk_bytes body, struct wire_forward_answer *ret,
                                          const char **reason)
{
    struct wire_line line;

    wire_line_open(&line, body, &ret->envelope);
    wire_line_expect(&line, "forward_answer");
    wire_line_expect_nodes(&line, &ret->envelope);
    ret->term = WIRE_NUMBER(&line, "term");
    ret->count = get_count(&line);
    for (uint32_t i = 0; i < ret->count && line.reason == NULL; i++) {
        get_item(&line, &ret->items[i]);
    }
    wire_line_expect_end(&line);
    *reason = line.reason;
    return line.reason == NULL ? RK_OK : RK_INVALID;
}
