/* backup_write.c -- a root becomes a backup, record by record, as fast as somebody takes it. */
#include "backup/backup_file.h"
#include "backup/backup_seal.h"
#include "backup/backup_wrap.h"
#include "backup/gzip.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/text/json_write.h"
#include "statemachine/image/image.h"

enum {
    ABOUT_SIZE_MAX = 1024,
    PIECE_SIZE_MAX = 2 * (SM_IMAGE_RECORD_SIZE_MAX + SNAP_FRAME_EXTRA_SIZE),
};

struct backup_writer {
    struct backup_about about;
    struct sm_image_writer image;
    struct snap_sum sum;
    struct gzip_packer *packer;
    struct rk_buf piece;  /* frames that are being packed */
    struct rk_bytes rest; /* of it, not packed yet */
    bool has_end;         /* the last piece is made */
    bool is_over;
    uint64_t state_size; /* of a wrapped backup's state.bin, as far as it is measured */
    struct consul_archive_writer *archive; /* NULL until state.bin is measured */
    struct backup_writer *contents;        /* of an encrypted backup; otherwise NULL */
    struct seal next_block;
};

static void append_about(const struct backup_about *about, struct rk_buf *buf)
{
    struct rk_json json;

    rk_json_init(&json, buf, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "cluster_id", about->cluster_id);
    rk_json_member_text(&json, "node", about->node);
    rk_json_member_u64(&json, "made_ms", about->made_ms);
    if (about->undoes_tokens || about->undoes_services) {
        rk_json_member_bool(&json, "undoes_tokens", about->undoes_tokens);
        rk_json_member_bool(&json, "undoes_services", about->undoes_services);
    }
    if (about->key.number != 0) {
        rk_json_member_u64(&json, "key", about->key.number);
        rk_json_member_u64(&json, "key_fingerprint", about->key.fingerprint);
    }
    rk_json_object_end(&json);
}

static size_t piece_begin(struct backup_writer *writer)
{
    return writer->about.is_wrapped ? backup_wrap_begin(&writer->piece) : 0;
}

/* `offset` is the result of piece_begin(). */
static void piece_end(struct backup_writer *writer, size_t offset)
{
    if (writer->about.is_wrapped) {
        backup_wrap_end(&writer->piece, offset);
    }
}

/* Starts a pass over the state, and appends the head to the piece. */
static void begin(struct backup_writer *writer, struct sm_root root)
{
    struct rk_buf text;

    sm_image_writer_init(&writer->image, &root);
    if (writer->about.key.number != 0) {
        struct backup_about plain = writer->about;
        plain.is_wrapped = false;
        plain.key = (struct key_id){.number = 0};
        backup_writer_free(writer->contents);
        writer->contents = backup_writer_new(&root, &plain);
        writer->next_block =
            (struct seal){SEAL_BACKUP_BLOCK, writer->about.key, rk_random_u64(), 0};
    }
    writer->has_end = false;
    rk_buf_init(&text, ABOUT_SIZE_MAX);
    append_about(&writer->about, &text);
    RK_ASSERT(rk_buf_status(&text) == RK_OK);
    const struct snap_head head = {.id = writer->about.id, .config = rk_buf_bytes(&text)};
    const size_t offset = piece_begin(writer);
    snap_file_begin(&head, &writer->sum, &writer->piece);
    piece_end(writer, offset);
    rk_buf_done(&text);
    writer->rest = rk_buf_bytes(&writer->piece);
}

struct backup_writer *backup_writer_new(const struct sm_root *root,
                                        const struct backup_about *about)
{
    struct backup_writer *writer = rk_heap_zalloc(1, sizeof(*writer));

    writer->about = *about;
    writer->packer = gzip_packer_new();
    rk_buf_init(&writer->piece, PIECE_SIZE_MAX);
    begin(writer, *root);
    writer->state_size = BACKUP_WRAP_HEADER_SIZE + writer->piece.size;
    return writer;
}

void backup_writer_free(struct backup_writer *writer)
{
    if (writer != NULL) {
        backup_writer_free(writer->contents);
        consul_archive_writer_free(writer->archive);
        gzip_packer_free(writer->packer);
        rk_buf_done(&writer->piece);
        rk_heap_free(writer);
    }
}

/* Appends the body of the next record to the piece. Returns false at the end. */
static bool record_append(struct backup_writer *writer, uint8_t *ret_type)
{
    if (writer->contents == NULL) {
        return sm_image_write(&writer->image, &writer->piece, ret_type);
    }
    uint8_t *block = rk_heap_alloc(BACKUP_BLOCK_SIZE_MAX);
    const size_t size = backup_write(writer->contents, block, BACKUP_BLOCK_SIZE_MAX);
    if (size > 0) {
        seal_append(&writer->next_block, (struct rk_bytes){block, (uint32_t)size}, &writer->piece);
        writer->next_block.position++;
    }
    rk_heap_free(block);
    *ret_type = BACKUP_SEALED_RECORD;
    return size > 0;
}

/* One record: what a call works on before it gives something back. */
static void make_piece(struct backup_writer *writer)
{
    uint8_t type = 0;

    rk_buf_reset(&writer->piece);
    const size_t piece_offset = piece_begin(writer);
    const size_t offset = snap_frame_begin(&writer->piece);
    if (record_append(writer, &type)) {
        snap_frame_end(&writer->piece, offset, type, &writer->sum);
    } else {
        writer->piece.size = offset;
        snap_file_end(&writer->sum, &writer->piece);
        writer->has_end = true;
    }
    piece_end(writer, piece_offset);
    if (writer->archive != NULL) {
        consul_archive_writer_add(writer->archive, rk_buf_bytes(&writer->piece));
        if (writer->has_end) {
            consul_archive_writer_end(writer->archive, &writer->piece);
        }
    }
    RK_ASSERT(rk_buf_status(&writer->piece) == RK_OK);
    writer->rest = rk_buf_bytes(&writer->piece);
}

/* Starts the second pass, which writes the same records into the archive. */
static void begin_archive(struct backup_writer *writer)
{
    const struct consul_archive_meta meta = {.version = CONSUL_ARCHIVE_VERSION_RAFTKV,
                                             .id = writer->about.id,
                                             .made_ms = writer->about.made_ms,
                                             .state_size = writer->state_size};

    rk_buf_reset(&writer->piece);
    writer->archive = consul_archive_writer_new(&meta, &writer->piece);
    const size_t offset = writer->piece.size;
    backup_wrap_header(meta.id.index, &writer->piece);
    begin(writer, writer->image.root);
    consul_archive_writer_add(writer->archive,
                              (struct rk_bytes){.data = writer->piece.data + offset,
                                                .size = (uint32_t)(writer->piece.size - offset)});
}

/* A tar header contains the size of the data that follows it, so a wrapped backup needs an extra pass
 * over the state. That pass has nothing to compress, and each of its steps yields an empty deflate
 * block. The output keeps the HTTP server calling, and shows the client that the node is working. */
static void measure_piece(struct backup_writer *writer)
{
    make_piece(writer);
    writer->state_size += writer->piece.size;
    writer->rest.size = 0;
    if (writer->has_end) {
        begin_archive(writer);
    }
}

bool backup_is_damaged(const struct backup_writer *writer)
{
    return (writer->contents != NULL ? writer->contents : writer)->image.damaged_index > 0;
}

/* A state that packs to nothing would be read for long before a byte comes out: each call takes one
 * record, and pushes it out if there is nothing else to give. */
size_t backup_write(struct backup_writer *writer, uint8_t *to, size_t size)
{
    size_t written = 0;

    if (writer->is_over) {
        return 0;
    }
    if (writer->about.is_wrapped && writer->archive == NULL) {
        measure_piece(writer);
    } else if (writer->rest.size == 0 && !writer->has_end) {
        make_piece(writer);
    }
    written = gzip_pack(writer->packer, &writer->rest, writer->has_end ? GZIP_END : GZIP_MORE, to,
                        size, &writer->is_over);
    if (written == 0 && !writer->is_over) {
        written = gzip_pack(writer->packer, &writer->rest, GZIP_PUSH, to, size, &writer->is_over);
    }
    RK_ASSERT(written > 0 || writer->is_over);
    return written;
}
