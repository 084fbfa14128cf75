#include "backup/consul_archive.h"

#include <gnutls/crypto.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/tar.h"
#include "base/heap.h"
#include "base/text/json_read.h"

enum member { META, STATE, SUMS, MEMBERS_COUNT };

enum {
    DIGEST_SIZE = 32,
    SUM_LINE_SIZE = 2 * DIGEST_SIZE + 16,
    SMALL_FILE_SIZE_MAX = 256 * 1024, /* size of every file except state.bin */
    TRAILER_BLOCKS_MAX = 2048,        /* tar programs pad an archive to their record size */
    META_SIZE_MAX = 256,
};

static const char *const names[MEMBERS_COUNT] = {"meta.json", "state.bin", "SHA256SUMS"};
static const uint8_t zeros[TAR_BLOCK_SIZE];

static gnutls_hash_hd_t hash_new(void)
{
    gnutls_hash_hd_t hash = NULL;

    if (gnutls_hash_init(&hash, GNUTLS_DIG_SHA256) < 0) {
        rk_heap_exhausted("SHA-256");
    }
    return hash;
}

static void hash_add(gnutls_hash_hd_t hash, const void *data, size_t size)
{
    if (size > 0 && gnutls_hash(hash, data, size) < 0) {
        rk_heap_exhausted("SHA-256");
    }
}

/* Formats the member's line of SHA256SUMS, without the newline, and resets the hash. */
static void hash_finish(gnutls_hash_hd_t hash, enum member member, char line[SUM_LINE_SIZE])
{
    uint8_t digest[DIGEST_SIZE];
    size_t size = 0;

    gnutls_hash_output(hash, digest);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        size += (size_t)snprintf(line + size, SUM_LINE_SIZE - size, "%02x", digest[i]);
    }
    (void)snprintf(line + size, SUM_LINE_SIZE - size, "  %s", names[member]);
}

/* ---- reading ---- */

struct consul_archive_reader {
    struct gzip_reader *file;
    gnutls_hash_hd_t hash;
    bool has[MEMBERS_COUNT];
    char lines[SUMS][SUM_LINE_SIZE]; /* the expected lines of SHA256SUMS */
    char *sums;
    uint64_t version;
    uint64_t state_size;
    uint64_t state_left;
    bool is_over;
};

struct consul_archive_reader *consul_archive_reader_new(struct gzip_reader *file)
{
    struct consul_archive_reader *reader = rk_heap_zalloc(1, sizeof(*reader));

    reader->file = file;
    reader->hash = hash_new();
    return reader;
}

void consul_archive_reader_free(struct consul_archive_reader *reader)
{
    if (reader != NULL) {
        gnutls_hash_deinit(reader->hash, NULL);
        rk_heap_free(reader->sums);
        rk_heap_free(reader);
    }
}

uint64_t consul_archive_version(const struct consul_archive_reader *reader)
{
    return reader->version;
}

static enum rk_status fail(struct consul_archive_reader *reader, const char *why)
{
    const bool is_archive = reader->has[META] || reader->has[STATE] || reader->has[SUMS];

    reader->file->why = is_archive ? why : "the file does not contain Consul's tar archive";
    return is_archive ? RK_CORRUPT : RK_INVALID;
}

/* Reads fewer than `size` bytes only at the end of the file. */
static enum rk_status read_up_to(struct gzip_reader *file, uint8_t *to, size_t size,
                                 size_t *ret_size)
{
    enum rk_status status = RK_OK;
    size_t count = 1;

    for (*ret_size = 0; status == RK_OK && count > 0 && *ret_size < size; *ret_size += count) {
        status = gzip_reader_read(file, to + *ret_size, size - *ret_size, &count);
    }
    return status;
}

static enum rk_status read_exactly(struct consul_archive_reader *reader, void *to, size_t size)
{
    size_t count = 0;
    const enum rk_status status = read_up_to(reader->file, to, size, &count);

    return status == RK_OK && count < size ? fail(reader, "the tar archive is truncated") : status;
}

/* Reads a file and its padding. The caller frees *ret_text, also after an error. */
static enum rk_status read_small_file(struct consul_archive_reader *reader, uint64_t size,
                                      char **ret_text)
{
    if (size > SMALL_FILE_SIZE_MAX) {
        return fail(reader, "the archive's metadata is too large");
    }
    const size_t padded_size = (size_t)size + tar_padding_size(size);
    *ret_text = rk_heap_alloc(padded_size + 1);
    const enum rk_status status = read_exactly(reader, *ret_text, padded_size);
    (*ret_text)[size] = '\0';
    return status;
}

static enum rk_status parse_meta(struct consul_archive_reader *reader, struct rk_bytes text)
{
    static const char *const version_name = "Version";
    struct rk_json_value meta;
    struct rk_json_value version;
    struct rk_json_fault fault;

    hash_add(reader->hash, text.data, text.size);
    hash_finish(reader->hash, META, reader->lines[META]);
    if (rk_json_read(text, &meta, &fault) != RK_OK || meta.kind != RK_JSON_OBJECT) {
        return fail(reader, "meta.json is not a JSON object");
    }
    rk_json_pick(&meta, &version_name, 1, &version);
    if (rk_json_read_u64(&version, &reader->version) != RK_OK) {
        return fail(reader, "meta.json has no Version");
    }
    return RK_OK;
}

static enum rk_status read_meta(struct consul_archive_reader *reader, uint64_t size)
{
    char *text = NULL;
    enum rk_status status = read_small_file(reader, size, &text);

    if (status == RK_OK) {
        status = parse_meta(reader, (struct rk_bytes){(const uint8_t *)text, (uint32_t)size});
    }
    rk_heap_free(text);
    return status;
}

/* Errors: RK_NOT_FOUND at the end of the archive. */
static enum rk_status read_block_header(struct consul_archive_reader *reader,
                                        struct tar_header *ret)
{
    uint8_t block[TAR_BLOCK_SIZE];
    const enum rk_status status = read_exactly(reader, block, sizeof(block));

    if (status != RK_OK) {
        return status;
    }
    if (memcmp(block, zeros, sizeof(block)) == 0) {
        return RK_NOT_FOUND;
    }
    return tar_header_parse(block, ret) ? RK_OK : fail(reader, "a tar header is corrupt");
}

static enum rk_status read_header(struct consul_archive_reader *reader, struct tar_header *ret)
{
    char *attributes = NULL;
    enum rk_status status = read_block_header(reader, ret);

    if (status != RK_OK || !ret->is_extended) {
        return status;
    }
    status = read_small_file(reader, ret->size, &attributes);
    if (status == RK_OK) {
        status = read_block_header(reader, ret);
    }
    if (status == RK_OK) {
        (void)tar_extended_size(attributes, &ret->size);
    }
    rk_heap_free(attributes);
    return status;
}

static enum rk_status read_trailer(struct consul_archive_reader *reader)
{
    for (uint32_t i = 0; i < TRAILER_BLOCKS_MAX; i++) {
        uint8_t block[TAR_BLOCK_SIZE];
        size_t size = 0;
        const enum rk_status status = read_up_to(reader->file, block, sizeof(block), &size);
        if (status != RK_OK || size == 0) {
            return status;
        }
        if (memcmp(block, zeros, size) != 0) {
            break;
        }
    }
    return fail(reader, gzip_reader_trailing_data);
}

static enum rk_status finish(struct consul_archive_reader *reader)
{
    static const char *const missing[MEMBERS_COUNT] = {"the archive has no meta.json",
                                                       "the archive has no state.bin",
                                                       "the archive has no SHA256SUMS"};
    static const char *const mismatch[SUMS] = {"meta.json does not match its SHA-256 checksum",
                                               "state.bin does not match its SHA-256 checksum"};

    for (size_t i = 0; i < MEMBERS_COUNT; i++) {
        if (!reader->has[i]) {
            return fail(reader, missing[i]);
        }
    }
    for (size_t i = 0; i < SUMS; i++) {
        if (strstr(reader->sums, reader->lines[i]) == NULL) {
            return fail(reader, mismatch[i]);
        }
    }
    reader->is_over = true;
    return read_trailer(reader);
}

/* Consumes the padding and completes the checksum, once the last byte of state.bin has been read. */
static enum rk_status end_state(struct consul_archive_reader *reader)
{
    uint8_t padding[TAR_BLOCK_SIZE];

    hash_finish(reader->hash, STATE, reader->lines[STATE]);
    return read_exactly(reader, padding, tar_padding_size(reader->state_size));
}

/* Reads the next file, or only its header if the file is state.bin. */
static enum rk_status read_member(struct consul_archive_reader *reader)
{
    struct tar_header header = {.size = 0};
    size_t member = 0;
    const enum rk_status status = read_header(reader, &header);

    if (status != RK_OK) {
        return status == RK_NOT_FOUND ? finish(reader) : status;
    }
    while (member < MEMBERS_COUNT && strcmp(header.name, names[member]) != 0) {
        member++;
    }
    if (member == MEMBERS_COUNT || reader->has[member]) {
        return fail(reader, "the archive contains an unexpected file");
    }
    reader->has[member] = true;
    if (member == META) {
        return read_meta(reader, header.size);
    }
    if (member == SUMS) {
        return read_small_file(reader, header.size, &reader->sums);
    }
    reader->state_size = header.size;
    reader->state_left = header.size;
    return header.size == 0 ? end_state(reader) : RK_OK;
}

enum rk_status consul_archive_read(struct consul_archive_reader *reader, uint8_t *to, size_t size,
                                   size_t *ret_size)
{
    enum rk_status status = RK_OK;

    *ret_size = 0;
    while (status == RK_OK && *ret_size < size && !reader->is_over) {
        if (reader->state_left == 0) {
            status = read_member(reader);
            continue;
        }
        const size_t room = size - *ret_size;
        const size_t count = reader->state_left < room ? (size_t)reader->state_left : room;
        status = read_exactly(reader, to + *ret_size, count);
        if (status == RK_OK) {
            hash_add(reader->hash, to + *ret_size, count);
            *ret_size += count;
            reader->state_left -= count;
            status = reader->state_left == 0 ? end_state(reader) : RK_OK;
        }
    }
    return status;
}

/* ---- writing ---- */

struct consul_archive_writer {
    struct consul_archive_meta meta;
    gnutls_hash_hd_t hash;
    char meta_line[SUM_LINE_SIZE];
};

static void append_file(const struct consul_archive_writer *writer, enum member member,
                        const char *text, struct rk_buf *buf)
{
    tar_header_append(names[member], strlen(text), writer->meta.made_ms / 1000, buf);
    rk_buf_append_text(buf, text);
    rk_buf_append(buf, zeros, tar_padding_size(strlen(text)));
}

struct consul_archive_writer *consul_archive_writer_new(const struct consul_archive_meta *meta,
                                                        struct rk_buf *buf)
{
    struct consul_archive_writer *writer = rk_heap_zalloc(1, sizeof(*writer));
    char text[META_SIZE_MAX];

    writer->meta = *meta;
    writer->hash = hash_new();
    (void)snprintf(text, sizeof(text),
                   "{\"Version\":%" PRIu64 ",\"ID\":\"%" PRIu64 "-%" PRIu64 "-%" PRIu64
                   "\",\"Index\":%" PRIu64 ",\"Term\":%" PRIu64 ",\"Size\":%" PRIu64 "}\n",
                   meta->version, meta->id.term, meta->id.index, meta->made_ms, meta->id.index,
                   meta->id.term, meta->state_size);
    hash_add(writer->hash, text, strlen(text));
    hash_finish(writer->hash, META, writer->meta_line);
    append_file(writer, META, text, buf);
    tar_header_append(names[STATE], meta->state_size, meta->made_ms / 1000, buf);
    return writer;
}

void consul_archive_writer_free(struct consul_archive_writer *writer)
{
    if (writer != NULL) {
        gnutls_hash_deinit(writer->hash, NULL);
        rk_heap_free(writer);
    }
}

void consul_archive_writer_add(struct consul_archive_writer *writer, struct rk_bytes state)
{
    hash_add(writer->hash, state.data, state.size);
}

void consul_archive_writer_end(struct consul_archive_writer *writer, struct rk_buf *buf)
{
    char state_line[SUM_LINE_SIZE];
    char sums[2 * SUM_LINE_SIZE + 1];

    hash_finish(writer->hash, STATE, state_line);
    (void)snprintf(sums, sizeof(sums), "%s\n%s\n", writer->meta_line, state_line);
    rk_buf_append(buf, zeros, tar_padding_size(writer->meta.state_size));
    append_file(writer, SUMS, sums, buf);
    rk_buf_append(buf, zeros, sizeof(zeros));
    rk_buf_append(buf, zeros, sizeof(zeros));
}
