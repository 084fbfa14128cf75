#include "base/crc32c.h"

#include <isa-l/crc.h>
#include <limits.h>

#include "base/assert.h"

uint32_t rk_crc32c(uint32_t crc, const void *data, size_t size)
{
    RK_ASSERT(size <= INT_MAX);
    /* ISA-L only reads the bytes, and leaves both inversions to its caller. */
    const union {
        const void *given;
        unsigned char *taken;
    } bytes = {.given = data};
    return size == 0 ? crc : ~crc32_iscsi(bytes.taken, (int)size, ~crc);
}
