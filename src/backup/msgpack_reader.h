/* msgpack_reader.h -- splits a stream into MessagePack values, in bounded memory.
 *
 * The msgpack library allocates whatever an array or map declares, before it has seen the elements.
 * This module therefore measures each value first, so that the library only receives complete values
 * within the limits below.
 *
 * Thread: any, one at a time.
 */
#ifndef RK_BACKUP_MSGPACK_READER_H
#define RK_BACKUP_MSGPACK_READER_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum {
    MSGPACK_VALUE_SIZE_MAX = 64 << 20,
    MSGPACK_ELEMENTS_MAX = 1 << 18, /* in one value, at any depth */
};

/* Reads the next `size` bytes of the stream, or fewer at its end. */
typedef enum rk_status msgpack_source(void *context, uint8_t *to, size_t size, size_t *ret_size);

struct msgpack_reader {
    msgpack_source *read;
    void *context;
    uint8_t *data;
    size_t capacity;
    size_t start; /* the unread bytes are data[start] to data[end - 1] */
    size_t end;
    const char *why; /* static; the cause of an error, or NULL if the source failed */
};

void msgpack_reader_init(struct msgpack_reader *reader, msgpack_source *read, void *context);
void msgpack_reader_done(struct msgpack_reader *reader);

/* Reads a byte that is not part of a value. Errors: RK_NOT_FOUND (end of the stream), those of the
 * source. */
RK_MUST_USE enum rk_status msgpack_reader_byte(struct msgpack_reader *reader, uint8_t *ret);

/* Reads the encoding of the next value, which is valid until the next call.
 * Errors: RK_CORRUPT, RK_TOO_LARGE, those of the source. */
RK_MUST_USE enum rk_status msgpack_reader_value(struct msgpack_reader *reader,
                                                struct rk_bytes *ret);

#endif
