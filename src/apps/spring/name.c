#include "apps/spring/name.h"

#include "base/ascii.h"
#include "schema/text.h"

enum { INDEX_DIGITS_MAX = 9 };

static struct rk_bytes bytes_take(struct rk_bytes *text, uint32_t size)
{
    const struct rk_bytes taken = {text->data, size};

    *text = (struct rk_bytes){text->data + size, text->size - size};
    return taken;
}

static uint32_t index_of(struct rk_bytes text)
{
    uint32_t index = 0;

    if (text.size == 0 || text.size > INDEX_DIGITS_MAX || (text.size > 1 && text.data[0] == '0')) {
        return SPRING_NO_INDEX;
    }
    for (uint32_t i = 0; i < text.size; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') {
            return SPRING_NO_INDEX;
        }
        index = 10 * index + (uint32_t)(text.data[i] - '0');
    }
    return index;
}

bool spring_part_take(struct rk_bytes *name, struct spring_part *ret)
{
    uint32_t size = 1;

    while (text_take(name, ".")) {
    }
    if (name->size == 0) {
        return false;
    }
    const bool is_open = name->data[0] == '[';
    uint32_t depth = is_open;
    for (; size < name->size; size++) {
        const uint8_t byte = name->data[size];
        if (is_open ? depth == 0 : byte == '.' || byte == '[') {
            break;
        }
        depth += byte == '[';
        depth -= is_open && byte == ']';
    }
    ret->has_brackets = is_open && depth == 0;
    ret->text = bytes_take(name, size);
    if (ret->has_brackets) {
        ret->text = (struct rk_bytes){ret->text.data + 1, size - 2};
    }
    ret->index = index_of(ret->text);
    return true;
}

/* Returns the next byte that counts, or -1. */
static int byte_next(const struct spring_part *part, uint32_t *at)
{
    while (*at < part->text.size) {
        const uint8_t byte = part->text.data[(*at)++];
        if (part->has_brackets) {
            return byte;
        }
        if (byte != '-' && byte != '_') {
            return rk_ascii_lower(byte);
        }
    }
    return -1;
}

int spring_part_compare(const struct spring_part *a, const struct spring_part *b)
{
    if (a->index != b->index) {
        return a->index < b->index ? -1 : 1;
    }
    for (uint32_t i = 0, k = 0;;) {
        const int left = byte_next(a, &i);
        const int right = byte_next(b, &k);
        if (left != right || left < 0) {
            return left - right;
        }
    }
}

int spring_name_compare(struct rk_bytes a, struct rk_bytes b)
{
    struct spring_part left;
    struct spring_part right;
    int order = 0;

    while (order == 0) {
        const bool has_left = spring_part_take(&a, &left);
        const bool has_right = spring_part_take(&b, &right);
        if (!has_left || !has_right) {
            return has_left - has_right;
        }
        order = spring_part_compare(&left, &right);
    }
    return order;
}

bool spring_name_take(struct rk_bytes *name, const char *prefix)
{
    struct rk_bytes rest = *name;
    struct spring_part wanted;
    struct spring_part part;

    for (struct rk_bytes parts = rk_bytes_of(prefix); spring_part_take(&parts, &wanted);) {
        if (!spring_part_take(&rest, &part) || spring_part_compare(&part, &wanted) != 0) {
            return false;
        }
    }
    *name = rest;
    return true;
}

struct rk_bytes spring_trim(struct rk_bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    while (text.size > 0 && text.data[0] <= ' ') {
        (void)bytes_take(&text, 1);
    }
    return text;
}

struct rk_bytes spring_item_take(struct rk_bytes *list)
{
    uint32_t size = 0;

    while (size < list->size && list->data[size] != ',') {
        size++;
    }
    const struct rk_bytes item = bytes_take(list, size);
    (void)text_take(list, ",");
    return spring_trim(item);
}
