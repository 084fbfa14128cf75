/* part.c -- encodes names, records and checks inside commands. */
#include "base/le.h"
#include "registry/internal.h"

enum { SIZE_SIZE = 4 };

void registry_part_put(struct rk_buf *buf, struct rk_bytes part)
{
    uint8_t size[SIZE_SIZE];

    rk_le_put_u32(size, part.size);
    rk_buf_append(buf, size, sizeof(size));
    rk_buf_append(buf, part.data, part.size);
}

bool registry_part_take(struct rk_bytes *rest, struct rk_bytes *ret)
{
    if (rest->size < SIZE_SIZE || rk_le_u32(rest->data) > rest->size - SIZE_SIZE) {
        return false;
    }
    *ret = (struct rk_bytes){.data = rest->data + SIZE_SIZE, .size = rk_le_u32(rest->data)};
    rest->data += SIZE_SIZE + ret->size;
    rest->size -= SIZE_SIZE + ret->size;
    return true;
}

void registry_check_put(struct rk_buf *buf, struct rk_bytes id, struct rk_bytes record)
{
    registry_part_put(buf, id);
    registry_part_put(buf, record);
}

/* A truncated check is left in *rest, so that the caller can detect it. */
bool registry_check_next(struct rk_bytes *rest, struct rk_bytes *ret_id,
                         struct rk_bytes *ret_record)
{
    struct rk_bytes after = *rest;
    struct registry_record record;

    if (!registry_part_take(&after, ret_id) || !registry_part_take(&after, ret_record) ||
        !registry_id_is_legal(REGISTRY_CHECK, *ret_id) ||
        !registry_record_read(REGISTRY_CHECK, *ret_record, &record)) {
        return false;
    }
    *rest = after;
    return true;
}
