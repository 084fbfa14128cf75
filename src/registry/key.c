#include "registry/key.h"

#include <string.h>

#include "base/assert.h"

void registry_key_begin(struct registry_key *key, uint8_t row)
{
    key->bytes[0] = row;
    key->size = 1;
}

void registry_key_add(struct registry_key *key, struct rk_bytes name)
{
    RK_ASSERT(name.size <= sizeof(key->bytes) - key->size);
    rk_bytes_copy(&key->bytes[key->size], name);
    key->size += name.size;
}

void registry_key_part(struct registry_key *key)
{
    RK_ASSERT(key->size < sizeof(key->bytes));
    key->bytes[key->size] = 0;
    key->size++;
}

void registry_key_of(struct registry_key *key, enum registry_kind kind, struct rk_bytes node,
                     struct rk_bytes id)
{
    static const uint8_t rows[REGISTRY_ALL_KINDS_COUNT] = {
        [REGISTRY_NODE] = REGISTRY_ROW_NODE,
        [REGISTRY_SERVICE] = REGISTRY_ROW_SERVICE,
        [REGISTRY_CHECK] = REGISTRY_ROW_CHECK,
        [REGISTRY_EVENT] = REGISTRY_ROW_EVENT,
        [REGISTRY_COORDINATE] = REGISTRY_ROW_COORDINATE,
        [REGISTRY_QUERY] = REGISTRY_ROW_QUERY,
    };

    registry_key_begin(key, rows[kind]);
    registry_key_add(key, node);
    if (kind == REGISTRY_SERVICE || kind == REGISTRY_CHECK) {
        registry_key_part(key);
        registry_key_add(key, id);
    }
}

struct rk_bytes registry_key_take(struct rk_bytes *rest)
{
    struct rk_bytes name = {.data = rest->data, .size = 0};

    while (name.size < rest->size && rest->data[name.size] != 0) {
        name.size++;
    }
    const uint32_t taken = name.size + (name.size < rest->size ? 1 : 0);
    rest->data += taken;
    rest->size -= taken;
    return name;
}

static bool is_legal(struct rk_bytes name, uint32_t size_max)
{
    return name.size > 0 && name.size <= size_max && memchr(name.data, 0, name.size) == NULL;
}

bool registry_name_is_legal(struct rk_bytes name)
{
    return is_legal(name, REGISTRY_NAME_SIZE_MAX);
}

bool registry_id_is_legal(enum registry_kind kind, struct rk_bytes id)
{
    return is_legal(id, kind == REGISTRY_CHECK ? (uint32_t)REGISTRY_CHECK_ID_SIZE_MAX
                                               : (uint32_t)REGISTRY_NAME_SIZE_MAX);
}

bool registry_key_is_legal(struct rk_bytes key)
{
    const uint8_t row = key.size > 1 ? *key.data : 0;
    struct rk_bytes rest = {.data = key.data + 1, .size = key.size > 1 ? key.size - 1 : 0};
    const struct rk_bytes node = registry_key_take(&rest);

    if (!registry_name_is_legal(node)) {
        return false;
    }
    if (row == REGISTRY_ROW_NODE) {
        return key.size == 1 + node.size;
    }
    return (row == REGISTRY_ROW_SERVICE || row == REGISTRY_ROW_CHECK) &&
           registry_id_is_legal(row == REGISTRY_ROW_CHECK ? REGISTRY_CHECK : REGISTRY_SERVICE,
                                rest);
}

void registry_order_key_of_checks(struct registry_key *key, struct rk_bytes node,
                                  struct rk_bytes service)
{
    registry_key_begin(key, REGISTRY_ORDER_CHECK);
    registry_key_add(key, node);
    registry_key_part(key);
    registry_key_add(key, service);
    registry_key_part(key);
}

void registry_order_key_of_failing(struct registry_key *key, enum registry_status status)
{
    const uint8_t byte = (uint8_t)status;

    registry_key_begin(key, REGISTRY_ORDER_FAILING);
    registry_key_add(key, (struct rk_bytes){.data = &byte, .size = 1});
}
