#include "base/list.h"

#include "base/le.h"

bool rk_list_next(struct rk_bytes *rest, struct rk_bytes *ret)
{
    if (rest->size < 2 || rk_le_u16(rest->data) > rest->size - 2) {
        return false;
    }
    *ret = (struct rk_bytes){.data = rest->data + 2, .size = rk_le_u16(rest->data)};
    rest->data += 2 + ret->size;
    rest->size -= 2 + ret->size;
    return true;
}

void rk_list_put(struct rk_buf *list, struct rk_bytes text)
{
    uint8_t size[2];

    if (text.size > UINT16_MAX) {
        list->overflowed = true;
        return;
    }
    rk_le_put_u16(size, (uint16_t)text.size);
    rk_buf_append(list, size, sizeof(size));
    rk_buf_append(list, text.data, text.size);
}
