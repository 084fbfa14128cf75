/* Layout of a record, integers little-endian, nothing behind the last byte:
 *
 *    0 u8  version (1)         4 u64 lock_delay_ns
 *    1 u8  behavior           12 u64 ttl_ms
 *    2 u8  options, bit 0:    20 ttl, name, node, checks: each u16 size, bytes
 *          is_exact
 *    3 u8  checks_count
 *
 * Version 2, of a record with a host, goes on with: host as above; u16 of_services, in_registry, on_host.
 */
#include "statemachine/session.h"

#include <string.h>

#include "base/assert.h"
#include "base/codec.h"

enum {
    RECORD_VERSION = 1,
    RECORD_VERSION_HOST = 2,
    SETS_SIZE = 6,
    OPTION_EXACT = 1,
    FIXED_SIZE = 20
};

_Static_assert(FIXED_SIZE + SETS_SIZE + SESSION_HOST_SIZE_MAX + 2 * (4 + SESSION_CHECKS_MAX) +
                       SESSION_TTL_TEXT_SIZE_MAX + SESSION_NAME_SIZE_MAX + RK_NODE_NAME_SIZE_MAX +
                       SESSION_CHECKS_MAX * SESSION_CHECK_SIZE_MAX <=
                   SESSION_RECORD_SIZE_MAX,
               "the largest record is a legal one");

/* --- records --- */

static void append_text(struct rk_buf *buf, struct rk_bytes text, uint32_t size_max)
{
    RK_ASSERT(text.size <= size_max);
    rk_write_u16(buf, (uint16_t)text.size);
    rk_buf_append(buf, text.data, text.size);
}

void session_record_encode(const struct session_record *record, struct rk_buf *buf)
{
    RK_ASSERT(record->checks_count <= SESSION_CHECKS_MAX && record->node.size > 0);
    RK_ASSERT(record->lock_delay_ns <= SESSION_LOCK_DELAY_NS_MAX);
    RK_ASSERT(record->ttl_ms <= SESSION_TTL_MS_MAX);
    rk_buf_append_byte(buf, record->host.size > 0 ? RECORD_VERSION_HOST : RECORD_VERSION);
    rk_buf_append_byte(buf, (uint8_t)record->behavior);
    rk_buf_append_byte(buf, record->is_exact ? OPTION_EXACT : 0);
    rk_buf_append_byte(buf, (uint8_t)record->checks_count);
    rk_write_u64(buf, record->lock_delay_ns);
    rk_write_u64(buf, record->ttl_ms);
    append_text(buf, record->ttl, SESSION_TTL_TEXT_SIZE_MAX);
    append_text(buf, record->name, SESSION_NAME_SIZE_MAX);
    append_text(buf, record->node, RK_NODE_NAME_SIZE_MAX);
    for (uint32_t i = 0; i < record->checks_count; i++) {
        append_text(buf, record->checks[i], SESSION_CHECK_SIZE_MAX);
    }
    if (record->host.size > 0) {
        append_text(buf, record->host, SESSION_HOST_SIZE_MAX);
        rk_write_u16(buf, record->of_services);
        rk_write_u16(buf, record->in_registry);
        rk_write_u16(buf, record->on_host);
    }
}

static struct rk_bytes take_text(struct rk_reader *in, uint16_t size_min, uint16_t size_max)
{
    return rk_read_bytes(in, rk_read_u16(in, size_min, size_max));
}

enum rk_status session_record_decode(struct rk_bytes bytes, struct session_record *ret)
{
    struct rk_reader in = {.rest = bytes};
    struct session_record record = {0};
    const uint8_t version = rk_read_u8(&in, RECORD_VERSION, RECORD_VERSION_HOST);

    record.behavior = (enum session_behavior)rk_read_u8(&in, 0, SESSION_DELETE);
    record.is_exact = rk_read_u8(&in, 0, OPTION_EXACT) == OPTION_EXACT;
    record.checks_count = rk_read_u8(&in, 0, SESSION_CHECKS_MAX);
    record.lock_delay_ns = rk_read_u64(&in, 0, SESSION_LOCK_DELAY_NS_MAX);
    record.ttl_ms = rk_read_u64(&in, 0, SESSION_TTL_MS_MAX);
    record.ttl = take_text(&in, 0, SESSION_TTL_TEXT_SIZE_MAX);
    record.name = take_text(&in, 0, SESSION_NAME_SIZE_MAX);
    record.node = take_text(&in, 1, RK_NODE_NAME_SIZE_MAX);
    for (uint32_t i = 0; i < record.checks_count; i++) {
        record.checks[i] = take_text(&in, 0, SESSION_CHECK_SIZE_MAX);
    }
    if (version == RECORD_VERSION_HOST) {
        const uint16_t all_checks = (uint16_t)((1U << record.checks_count) - 1);
        record.host = take_text(&in, 1, SESSION_HOST_SIZE_MAX);
        record.of_services = rk_read_u16(&in, 0, all_checks);
        record.in_registry = rk_read_u16(&in, 0, all_checks);
        record.on_host = rk_read_u16(&in, 0, all_checks);
    }
    const enum rk_status status = rk_read_end(&in);
    if (status == RK_OK) {
        *ret = record;
    }
    return status;
}
