#include <string.h>

#include "base/assert.h"
#include "base/le.h"
#include "registry/internal.h"

enum { HEAD_SIZE = 3, NUMBER_SIZE_MAX = 8 };

/* clang-format off */
#define ROW(identifier, tag_, type_, max_, name_, ...) \
    [tag_] = {.tag = (tag_), .type = REGISTRY_##type_, .max = (max_), .name = (name_), .alias = __VA_ARGS__},
#define WEIGHTS(...)    ROW(__VA_ARGS__, .parent = "Weights")
#define CONNECT(...)    ROW(__VA_ARGS__, .parent = "Connect")
#define DEFINITION(...) ROW(__VA_ARGS__, .parent = "Definition")
const struct registry_field registry_fields[REGISTRY_ALL_KINDS_COUNT][REGISTRY_FIELDS_MAX] = {
    [REGISTRY_NODE] = {REGISTRY_NODE_FIELDS(ROW) REGISTRY_NODE_SPECIAL_FIELDS(ROW)},
    [REGISTRY_SERVICE] = {REGISTRY_SERVICE_FIELDS(ROW) REGISTRY_SERVICE_SPECIAL_FIELDS(ROW)
                          REGISTRY_WEIGHTS_FIELDS(WEIGHTS) REGISTRY_CONNECT_FIELDS(CONNECT)},
    [REGISTRY_CHECK] = {REGISTRY_CHECK_FIELDS(ROW) REGISTRY_CHECK_SPECIAL_FIELDS(ROW)
                        REGISTRY_DEFINITION_FIELDS(DEFINITION)},
    [REGISTRY_EVENT] = {REGISTRY_EVENT_FIELDS(ROW)},
    [REGISTRY_COORDINATE] = {REGISTRY_COORDINATE_FIELDS(ROW)},
    [REGISTRY_QUERY] = {REGISTRY_QUERY_FIELDS(ROW)},
};
/* clang-format on */

static uint64_t number_of(struct rk_bytes bytes)
{
    uint64_t value = 0;

    for (uint32_t i = bytes.size; i > 0; i--) {
        value = value << 8 | bytes.data[i - 1];
    }
    return value;
}

uint64_t registry_number(const struct registry_record *record, uint8_t tag)
{
    const struct rk_bytes bytes = record->fields[tag];

    return bytes.data == NULL ? registry_fields[record->kind][tag].fallback : number_of(bytes);
}

bool registry_list_has(struct rk_bytes list, struct rk_bytes text)
{
    struct rk_bytes found;

    while (rk_list_next(&list, &found)) {
        if (rk_bytes_compare(found, text) == 0) {
            return true;
        }
    }
    return false;
}

bool registry_map_get(struct rk_bytes map, struct rk_bytes key, struct rk_bytes *ret)
{
    struct rk_bytes found;

    while (rk_list_next(&map, &found) && rk_list_next(&map, ret)) {
        if (rk_bytes_compare(found, key) == 0) {
            return true;
        }
    }
    return false;
}

/* --- validation --- */

static bool list_is_legal(struct rk_bytes list, bool is_map)
{
    struct rk_bytes before = {.data = NULL, .size = 0};
    struct rk_bytes text;
    uint32_t count = 0;

    while (rk_list_next(&list, &text) && text.size <= REGISTRY_TEXT_SIZE_MAX) {
        if (is_map && count % 2 == 0) {
            if (count > 0 && rk_bytes_compare(before, text) >= 0) {
                return false;
            }
            before = text;
        }
        count++;
    }
    return list.size == 0 && count > 0 && (!is_map || count % 2 == 0);
}

static bool number_is_legal(const struct registry_field *field, struct rk_bytes bytes)
{
    return bytes.size <= NUMBER_SIZE_MAX && (bytes.size == 0 || bytes.data[bytes.size - 1] != 0) &&
           number_of(bytes) <= field->max && number_of(bytes) != field->fallback;
}

static bool field_is_legal(const struct registry_field *field, struct rk_bytes bytes)
{
    switch (field->type) {
    case REGISTRY_NUMBER:
    case REGISTRY_FLAG:
    case REGISTRY_DURATION:
    case REGISTRY_STATUS:
        return number_is_legal(field, bytes);
    case REGISTRY_TEXT:
    case REGISTRY_OUTPUT:
    case REGISTRY_ADDRESS:
        return bytes.size > 0 && bytes.size <= field->max;
    case REGISTRY_LIST:
    case REGISTRY_HEADER:
    case REGISTRY_PORTS:
        return bytes.size <= field->max && list_is_legal(bytes, false);
    case REGISTRY_META:
    case REGISTRY_ADDRESSES:
    case REGISTRY_ENDPOINTS:
        return bytes.size <= field->max && list_is_legal(bytes, true);
    case REGISTRY_NO_FIELD:
        break;
    }
    return false;
}

static bool record_has_required_fields(const struct registry_record *record)
{
    if (record->kind == REGISTRY_SERVICE) {
        return record->fields[REGISTRY_SERVICE_NAME].size > 0;
    }
    return record->kind != REGISTRY_CHECK || registry_number(record, REGISTRY_CHECK_STATUS) > 0;
}

bool registry_record_read(enum registry_kind kind, struct rk_bytes bytes,
                          struct registry_record *ret)
{
    uint8_t before = 0;

    *ret = (struct registry_record){.kind = kind};
    while (bytes.size > 0) {
        const uint8_t tag = bytes.data[0];
        if (bytes.size < HEAD_SIZE || tag <= before || tag >= REGISTRY_FIELDS_MAX) {
            return false;
        }
        const struct rk_bytes value = {.data = bytes.data + HEAD_SIZE,
                                       .size = rk_le_u16(&bytes.data[1])};
        if (value.size > bytes.size - HEAD_SIZE ||
            !field_is_legal(&registry_fields[kind][tag], value)) {
            return false;
        }
        ret->fields[tag] = value;
        before = tag;
        bytes.data += HEAD_SIZE + value.size;
        bytes.size -= HEAD_SIZE + value.size;
    }
    return record_has_required_fields(ret);
}

/* --- writing --- */

static void put(struct rk_buf *buf, uint8_t tag, struct rk_bytes value)
{
    uint8_t head[HEAD_SIZE] = {tag};

    rk_le_put_u16(&head[1], (uint16_t)value.size);
    rk_buf_append(buf, head, sizeof(head));
    rk_buf_append(buf, value.data, value.size);
}

void registry_record_write(const struct registry_record *record, struct rk_buf *buf)
{
    for (uint32_t tag = 0; tag < REGISTRY_FIELDS_MAX; tag++) {
        if (record->fields[tag].data != NULL) {
            put(buf, (uint8_t)tag, record->fields[tag]);
        }
    }
}

bool registry_put_text(struct registry_writer *writer, uint8_t tag, struct rk_bytes text)
{
    if (text.size == 0) {
        return true;
    }
    if (!field_is_legal(&registry_fields[writer->kind][tag], text)) {
        return false;
    }
    put(writer->buf, tag, text);
    return true;
}

bool registry_put_number(struct registry_writer *writer, uint8_t tag, uint64_t value)
{
    const struct registry_field *field = &registry_fields[writer->kind][tag];
    uint8_t bytes[NUMBER_SIZE_MAX];
    uint32_t size = NUMBER_SIZE_MAX;

    if (value == field->fallback) {
        return true;
    }
    if (value > field->max) {
        return false;
    }
    rk_le_put_u64(bytes, value);
    while (size > 0 && bytes[size - 1] == 0) {
        size--;
    }
    put(writer->buf, tag, (struct rk_bytes){.data = bytes, .size = size});
    return true;
}

void registry_keep_status(struct rk_bytes record, const struct registry_record *old,
                          struct rk_buf *buf)
{
    struct registry_record joined;
    const bool is_legal = registry_record_read(REGISTRY_CHECK, record, &joined);

    RK_ASSERT(is_legal && old->kind == REGISTRY_CHECK);
    if (!registry_check_is_script(&joined)) { /* scripts never run, so a status would stick */
        joined.fields[REGISTRY_CHECK_STATUS] = old->fields[REGISTRY_CHECK_STATUS];
        joined.fields[REGISTRY_CHECK_OUTPUT] = old->fields[REGISTRY_CHECK_OUTPUT];
    }
    registry_record_write(&joined, buf);
}

void registry_set_status(const struct registry_record *check, enum registry_status status,
                         struct rk_bytes output, struct rk_buf *buf)
{
    const uint8_t number = (uint8_t)status;
    struct registry_record changed = *check;

    changed.fields[REGISTRY_CHECK_STATUS] = status == REGISTRY_CRITICAL
                                                ? (struct rk_bytes){.data = NULL}
                                                : (struct rk_bytes){.data = &number, .size = 1};
    changed.fields[REGISTRY_CHECK_OUTPUT] =
        output.size == 0 ? (struct rk_bytes){.data = NULL} : output;
    registry_record_write(&changed, buf);
}
