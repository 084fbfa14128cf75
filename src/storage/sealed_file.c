#include "storage/sealed_file.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "storage/files.h"

enum { RECORD_SIZE = SEALED_BLOCK_SIZE + SEAL_OVERHEAD };

/* -- reading -- */

static enum rk_status read_all(int fd, uint64_t offset, uint8_t *to, size_t size, size_t *ret_size)
{
    size_t done = 0;

    while (done < size) {
        const ssize_t got = pread(fd, to + done, size - done, (off_t)(offset + done));
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            return RK_IO;
        }
        if (got == 0) {
            break;
        }
        done += (size_t)got;
    }
    *ret_size = done;
    return RK_OK;
}

enum rk_status sealed_file_peek(int fd, struct seal *ret)
{
    uint8_t header[SEAL_HEADER_SIZE] = {0};
    size_t size = 0;
    /* A process without keys has verified that its directory needs none. */
    const enum rk_status status =
        keyring_is_loaded() ? read_all(fd, 0, header, sizeof(header), &size) : RK_OK;

    if (!seal_peek((struct rk_bytes){header, (uint32_t)size}, ret)) {
        *ret = (struct seal){.position = 0};
    }
    return status;
}

static enum rk_status blocks_read(int fd, struct seal seal, uint64_t offset, uint8_t *to,
                                  size_t size, size_t *ret_size)
{
    size_t record_size = RECORD_SIZE;
    size_t skipped = offset % SEALED_BLOCK_SIZE;
    struct rk_buf block;
    enum rk_status status = RK_OK;

    if (seal.key.number == 0) {
        return read_all(fd, offset, to, size, ret_size);
    }
    uint8_t *record = rk_heap_alloc(RECORD_SIZE);
    rk_buf_init(&block, SEALED_BLOCK_SIZE);
    seal.kind = SEAL_FILE_BLOCK;
    seal.position = offset / SEALED_BLOCK_SIZE;
    for (*ret_size = 0; status == RK_OK && *ret_size < size && record_size == RECORD_SIZE;
         seal.position++) {
        status = read_all(fd, seal.position * RECORD_SIZE, record, RECORD_SIZE, &record_size);
        if (status == RK_OK && record_size > 0) {
            status = seal_open(&seal, (struct rk_bytes){record, (uint32_t)record_size}, &block);
            skipped = rk_min_u64(skipped, block.size);
            *ret_size += rk_buf_read(&block, &skipped, to + *ret_size, size - *ret_size);
        }
        skipped = 0;
    }
    rk_buf_done(&block);
    rk_heap_free(record);
    return status;
}

enum rk_status sealed_file_read(int fd, uint64_t offset, uint8_t *to, size_t size, size_t *ret_size)
{
    struct seal first;
    const enum rk_status status = sealed_file_peek(fd, &first);

    return status == RK_OK ? blocks_read(fd, first, offset, to, size, ret_size) : status;
}

enum rk_status sealed_writer_read(const struct sealed_writer *writer, uint64_t offset, uint8_t *to,
                                  size_t size, size_t *ret_size)
{
    const uint64_t written = writer->next.position * SEALED_BLOCK_SIZE;

    if (writer->next.key.number == 0 || offset < written) {
        return blocks_read(writer->fd, writer->next, offset, to, size, ret_size);
    }
    size_t skipped = rk_min_u64(offset - written, writer->tail.size);
    *ret_size = rk_buf_read(&writer->tail, &skipped, to, size);
    return RK_OK;
}

/* -- writing -- */

static enum rk_status write_all(int fd, struct rk_bytes bytes)
{
    while (bytes.size > 0) {
        const ssize_t written = write(fd, bytes.data, bytes.size);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written <= 0) {
            return files_status(errno);
        }
        bytes.data += written;
        bytes.size -= (uint32_t)written;
    }
    return RK_OK;
}

void sealed_writer_init(struct sealed_writer *writer, int fd)
{
    const struct key_id key = keyring_active();

    writer->fd = fd;
    writer->next = (struct seal){
        .kind = SEAL_FILE_BLOCK, .key = key, .container = key.number != 0 ? rk_random_u64() : 0};
    rk_buf_init(&writer->tail, SEALED_BLOCK_SIZE);
}

void sealed_writer_done(struct sealed_writer *writer)
{
    rk_buf_done(&writer->tail);
}

enum rk_status sealed_writer_resume(struct sealed_writer *writer, uint64_t *size)
{
    struct seal first;
    const enum rk_status status = sealed_file_peek(writer->fd, &first);

    if (status != RK_OK || *size == 0 || (first.key.number == 0 && writer->next.key.number == 0)) {
        return status;
    }
    if (key_id_equal(first.key, writer->next.key)) {
        writer->next.container = first.container;
        writer->next.position = *size / RECORD_SIZE;
    }
    *size = writer->next.position * SEALED_BLOCK_SIZE;
    return ftruncate(writer->fd, (off_t)(writer->next.position * RECORD_SIZE)) == 0
               ? RK_OK
               : files_status(errno);
}

static enum rk_status block_write(struct sealed_writer *writer)
{
    struct rk_buf record;

    rk_buf_init(&record, RECORD_SIZE);
    seal_append(&writer->next, rk_buf_bytes(&writer->tail), &record);
    const enum rk_status status = write_all(writer->fd, rk_buf_bytes(&record));
    rk_buf_done(&record);
    rk_buf_reset(&writer->tail);
    writer->next.position++;
    return status;
}

enum rk_status sealed_writer_append(struct sealed_writer *writer, struct rk_bytes bytes)
{
    enum rk_status status = RK_OK;

    if (writer->next.key.number == 0) {
        return write_all(writer->fd, bytes);
    }
    while (status == RK_OK && bytes.size > 0) {
        const uint32_t size =
            (uint32_t)rk_min_u64(bytes.size, SEALED_BLOCK_SIZE - writer->tail.size);
        rk_buf_append(&writer->tail, bytes.data, size);
        bytes = (struct rk_bytes){bytes.data + size, bytes.size - size};
        status = writer->tail.size == SEALED_BLOCK_SIZE ? block_write(writer) : RK_OK;
    }
    return status;
}

enum rk_status sealed_writer_finish(struct sealed_writer *writer)
{
    return writer->tail.size > 0 ? block_write(writer) : RK_OK;
}
