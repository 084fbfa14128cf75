#include "backup/tar.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    MODE_OFFSET = 100,
    SIZE_OFFSET = 124,
    TIME_OFFSET = 136,
    CHECKSUM_OFFSET = 148,
    TYPE_OFFSET = 156,
    MAGIC_OFFSET = 257,
    SHORT_FIELD_SIZE = 8,
    LONG_FIELD_SIZE = 12,
    BINARY_MARK = 0x80, /* GNU's encoding of a number that does not fit in octal digits */
};

static uint64_t checksum(const uint8_t *block)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < TAR_BLOCK_SIZE; i++) {
        const bool is_own = i >= CHECKSUM_OFFSET && i < CHECKSUM_OFFSET + SHORT_FIELD_SIZE;
        sum += is_own ? ' ' : block[i];
    }
    return sum;
}

static uint64_t number_parse(const uint8_t *field, size_t size)
{
    char text[LONG_FIELD_SIZE + 1] = "";
    uint64_t number = 0;

    if (field[0] != BINARY_MARK) {
        memcpy(text, field, size);
        return strtoull(text, NULL, 8);
    }
    for (size_t i = 1; i < size; i++) {
        number = number << 8 | field[i];
    }
    return number;
}

static void number_put(uint8_t *field, size_t size, uint64_t number)
{
    if (number >> (3 * (size - 1)) == 0) {
        for (size_t i = size - 1; i > 0; i--, number >>= 3) {
            field[i - 1] = (uint8_t)('0' + (number & 7));
        }
        field[size - 1] = '\0';
        return;
    }
    for (size_t i = size - 1; i > 0; i--, number >>= 8) {
        field[i] = (uint8_t)number;
    }
    field[0] = BINARY_MARK;
}

bool tar_header_parse(const uint8_t block[TAR_BLOCK_SIZE], struct tar_header *ret)
{
    if (number_parse(block + CHECKSUM_OFFSET, SHORT_FIELD_SIZE) != checksum(block)) {
        return false;
    }
    *ret = (struct tar_header){.size = number_parse(block + SIZE_OFFSET, LONG_FIELD_SIZE),
                               .is_extended = block[TYPE_OFFSET] == 'x'};
    memcpy(ret->name, block, TAR_NAME_SIZE_MAX);
    return true;
}

bool tar_extended_size(const char *attributes, uint64_t *ret)
{
    static const char keyword[] = " size=";
    const char *found = strstr(attributes, keyword);

    if (found != NULL) {
        *ret = strtoull(found + strlen(keyword), NULL, 10);
    }
    return found != NULL;
}

uint32_t tar_padding_size(uint64_t size)
{
    return (uint32_t)((TAR_BLOCK_SIZE - size % TAR_BLOCK_SIZE) % TAR_BLOCK_SIZE);
}

void tar_header_append(const char *name, uint64_t size, uint64_t modified_s, struct rk_buf *buf)
{
    static const uint8_t magic[] = {'u', 's', 't', 'a', 'r', '\0', '0', '0'};
    uint8_t block[TAR_BLOCK_SIZE] = {0};

    (void)snprintf((char *)block, TAR_NAME_SIZE_MAX, "%s", name);
    number_put(block + MODE_OFFSET, SHORT_FIELD_SIZE, 0600);
    number_put(block + SIZE_OFFSET, LONG_FIELD_SIZE, size);
    number_put(block + TIME_OFFSET, LONG_FIELD_SIZE, modified_s);
    block[TYPE_OFFSET] = '0';
    memcpy(block + MAGIC_OFFSET, magic, sizeof(magic));
    number_put(block + CHECKSUM_OFFSET, SHORT_FIELD_SIZE, checksum(block));
    rk_buf_append(buf, block, sizeof(block));
}
