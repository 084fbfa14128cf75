/* Reading Consul's snapshots: a real one from tests/data/consul, and damaged copies of it. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/consul_snapshot.h"
#include "backup/tar.h"
#include "support/backup_bytes.h"
#include "support/quick.h"
#include "support/run.h"

/* The offsets of the headers in the real snapshot's tar file. */
enum { META_OFFSET = 0, STATE_OFFSET = 2 * TAR_BLOCK_SIZE, SUMS_FROM_END = 4 * TAR_BLOCK_SIZE };

static struct rk_buf file;
static struct rk_buf tar;
static struct rk_buf seen;
static json_t *lists; /* the objects, by kind */
static struct consul_snapshot_summary summary;
static char message[CONSUL_SNAPSHOT_MESSAGE_SIZE];

static void setup(void)
{
    rk_buf_init(&file, SIZE_MAX);
    rk_buf_init(&tar, SIZE_MAX);
    rk_buf_init(&seen, SIZE_MAX);
    consul_data_load("consul.snap", &file);
    gunzip_append(rk_buf_bytes(&file), &tar);
    lists = json_array();
    for (int i = 0; i < CONSUL_OBJECT_KINDS_COUNT; i++) {
        json_array_append_new(lists, json_array());
    }
}

static void teardown(void)
{
    rk_buf_done(&file);
    rk_buf_done(&tar);
    rk_buf_done(&seen);
    json_decref(lists);
}

static enum rk_status visit(const struct consul_snapshot_visitor *visitor)
{
    FILE *stream = tmpfile();

    quick_assert(stream != NULL);
    quick_assert(write(fileno(stream), file.data, file.size) == (ssize_t)file.size);
    const enum rk_status status =
        visitor != NULL ? consul_snapshot_read(fileno(stream), visitor, &summary, message)
                        : consul_snapshot_verify(fileno(stream), &summary, message);
    (void)fclose(stream);
    return status;
}

static enum rk_status verify_tar(void)
{
    rk_buf_reset(&file);
    gzip_append(rk_buf_bytes(&tar), &file);
    return visit(NULL);
}

static enum rk_status note_key(void *context, const struct consul_key *key)
{
    (void)context;
    rk_buf_append(&seen, key->key.data, key->key.size);
    rk_buf_append_byte(&seen, '=');
    if (key->value.size < 100) {
        rk_buf_append(&seen, key->value.data, key->value.size);
    } else {
        rk_buf_append_u64(&seen, key->value.size);
    }
    rk_buf_append_byte(&seen, ' ');
    rk_buf_append_u64(&seen, key->flags);
    rk_buf_append_text(&seen, key->is_locked ? " locked\n" : "\n");
    return RK_OK;
}

START_TEST(keys_arrive_in_order_without_tombstones)
{
    static const char expected[] = "app/binary=\0\377\376binary 18446744073709551615\n"
                                   "app/config={\"port\": 8080} 0\n"
                                   "app/empty= 0\n"
                                   "app/grüße=hello 0\n"
                                   "app/large=100000 0\n"
                                   "app/leader=server-1 42 locked\n";

    ck_assert_int_eq(visit(&(struct consul_snapshot_visitor){.on_key = note_key}), RK_OK);
    ck_assert_uint_eq(seen.size, sizeof(expected) - 1);
    ck_assert_mem_eq(seen.data, expected, seen.size);
    ck_assert_uint_eq(summary.keys_count, 6);
    ck_assert_uint_eq(summary.index, 38);
}
END_TEST

static enum rk_status note_object(void *context, enum consul_object_kind kind, json_t *object)
{
    (void)context;
    json_array_append(json_array_get(lists, kind), object);
    return RK_OK;
}

/* Consul 1.7 does not store the indexes of a node in a snapshot. */
static void remove_node_indexes(json_t *node)
{
    json_object_del(node, "CreateIndex");
    json_object_del(node, "ModifyIndex");
}

START_TEST(objects_equal_the_responses_of_consuls_api)
{
    const enum consul_object_kind kind = (enum consul_object_kind)_i;

    consul_data_load("api.json", &seen);
    json_t *api = json_loadb((const char *)seen.data, seen.size, 0, NULL);
    const json_t *expected = json_array_get(api, kind);
    ck_assert_int_eq(visit(&(struct consul_snapshot_visitor){.on_object = note_object}), RK_OK);
    ck_assert_uint_gt(json_array_size(expected), 0);
    ck_assert_uint_eq(summary.objects_counts[kind], json_array_size(expected));
    for (size_t i = 0; i < json_array_size(expected); i++) {
        json_t *wanted = json_array_get(expected, i);
        const json_t *actual = json_array_get(json_array_get(lists, kind), i);
        if (kind == CONSUL_NODE || kind == CONSUL_SERVICE) {
            remove_node_indexes(kind == CONSUL_NODE ? wanted : json_object_get(wanted, "Node"));
        }
        char *text = json_dumps(actual, JSON_COMPACT);
        ck_assert_msg(json_equal(actual, wanted), "%s", text);
        free(text);
    }
    json_decref(api);
}
END_TEST

static enum rk_status note_other(void *context, const struct consul_other *other)
{
    (void)context;
    if (!other->is_internal) {
        rk_buf_append_text(&seen, other->name);
        rk_buf_append_text(&seen, "; ");
    }
    return RK_OK;
}

START_TEST(other_records_are_named)
{
    ck_assert_int_eq(visit(&(struct consul_snapshot_visitor){.on_other = note_other}), RK_OK);
    rk_buf_append_byte(&seen, '\0');
    ck_assert_str_eq((const char *)seen.data,
                     "autopilot configuration; intention; service mesh CA root; service mesh CA "
                     "provider state; service mesh CA configuration; config entry; ");
}
END_TEST

static enum rk_status stop(void *context, const struct consul_key *key)
{
    (void)key;
    ++*(int *)context;
    return RK_NOT_FOUND;
}

START_TEST(callback_stops_the_reader)
{
    int calls = 0;

    ck_assert_int_eq(visit(&(struct consul_snapshot_visitor){.context = &calls, .on_key = stop}),
                     RK_NOT_FOUND);
    ck_assert_int_eq(calls, 1);
    ck_assert_str_eq(message, "");
}
END_TEST

START_TEST(truncated_file_is_rejected)
{
    const size_t size = file.size;

    for (size_t missing = 1; missing <= size; missing += missing < 16 ? 1 : 97) {
        file.size = size - missing;
        quick_assert(visit(NULL) == RK_CORRUPT);
        quick_assert(strstr(message, "truncated") != NULL);
    }
}
END_TEST

START_TEST(truncated_tar_is_rejected)
{
    for (tar.size -= SUMS_FROM_END / 2; tar.size > 8000; tar.size -= 4000) {
        quick_assert(verify_tar() == RK_CORRUPT);
        quick_assert(strstr(message, "the tar archive is truncated") != NULL);
    }
}
END_TEST

START_TEST(changed_byte_is_reported_with_its_cause)
{
    const struct {
        size_t offset;
        const char *cause;
    } changes[] = {
        {META_OFFSET + TAR_BLOCK_SIZE + 22, "meta.json does not match its SHA-256 checksum"},
        {META_OFFSET + TAR_BLOCK_SIZE, "meta.json is not a JSON object"},
        {STATE_OFFSET + 3, "a tar header is corrupt"},
        {STATE_OFFSET + TAR_BLOCK_SIZE + 2, "state.bin does not match its SHA-256 checksum"},
        {tar.size / 2, "state.bin does not match its SHA-256 checksum"},
        {tar.size - SUMS_FROM_END + TAR_BLOCK_SIZE, "does not match its SHA-256 checksum"},
        {tar.size - 1, "unexpected data after the end"},
    };

    tar.data[changes[_i].offset] ^= 1;
    ck_assert_int_eq(verify_tar(), RK_CORRUPT);
    ck_assert_msg(strstr(message, changes[_i].cause) != NULL, "%s", message);
}
END_TEST

START_TEST(archive_without_checksums_is_rejected)
{
    memset(tar.data + tar.size - SUMS_FROM_END, 0, SUMS_FROM_END);
    ck_assert_int_eq(verify_tar(), RK_CORRUPT);
    ck_assert_ptr_nonnull(strstr(message, "has no SHA256SUMS"));
}
END_TEST

/* GNU tar pads the archive, and a user may list the files in any order. */
START_TEST(repacked_archive_is_read)
{
    const size_t sums_offset = tar.size - SUMS_FROM_END;

    rk_buf_append(&seen, tar.data + sums_offset, SUMS_FROM_END / 2);
    rk_buf_append(&seen, tar.data + STATE_OFFSET, sums_offset - STATE_OFFSET);
    rk_buf_append(&seen, tar.data, STATE_OFFSET);
    memset(rk_buf_extend(&seen, 10240), 0, 10240);
    rk_buf_reset(&tar);
    rk_buf_append(&tar, seen.data, seen.size);
    ck_assert_msg(verify_tar() == RK_OK, "%s", message);
    ck_assert_uint_eq(summary.keys_count, 6);
}
END_TEST

/* Go writes the size of a large file as a pax attribute, and 0 in the header itself. */
START_TEST(size_in_an_extended_header_applies)
{
    static const char attributes[TAR_BLOCK_SIZE] = "15 size=114178\n";

    rk_buf_append(&seen, tar.data, STATE_OFFSET);
    tar_header_append("x", strlen(attributes), 0, &seen);
    seen.data[STATE_OFFSET] = '0'; /* swapped with the type, which preserves the checksum */
    seen.data[STATE_OFFSET + 156] = 'x';
    rk_buf_append(&seen, attributes, sizeof(attributes));
    tar_header_append("state.bin", 0, 0, &seen);
    rk_buf_append(&seen, tar.data + STATE_OFFSET + TAR_BLOCK_SIZE,
                  tar.size - STATE_OFFSET - TAR_BLOCK_SIZE);
    rk_buf_reset(&tar);
    rk_buf_append(&tar, seen.data, seen.size);
    ck_assert_msg(verify_tar() == RK_OK, "%s", message);
}
END_TEST

START_TEST(tar_header_holds_sizes_beyond_its_octal_digits)
{
    const uint64_t size = (UINT64_C(8) << 30) - 1 + (uint64_t)_i;
    struct tar_header header;

    tar_header_append("state.bin", size, 0, &seen);
    ck_assert(tar_header_parse(seen.data, &header));
    ck_assert_uint_eq(header.size, size);
}
END_TEST

START_TEST(other_files_are_not_snapshots)
{
    rk_buf_reset(&file);
    rk_buf_append_text(&file, "[{\"key\": \"from consul kv export\"}]");
    ck_assert_int_eq(visit(NULL), RK_INVALID);
    ck_assert_str_eq(
        message, "not a Consul snapshot: the file is not in gzip format, so it is not a backup");
    memset(tar.data, 'x', TAR_BLOCK_SIZE);
    ck_assert_int_eq(verify_tar(), RK_INVALID);
    ck_assert_str_eq(message,
                     "not a Consul snapshot: the file does not contain Consul's tar archive");
}
END_TEST

START_TEST(wrapped_raftkv_backup_is_not_a_snapshot)
{
    rk_buf_reset(&file);
    consul_data_load("raftkv.snap", &file);
    ck_assert_int_eq(visit(NULL), RK_INVALID);
    ck_assert_str_eq(message, "not a Consul snapshot: the file is a RaftKV backup; use `raftkv "
                              "snapshot restore`");
}
END_TEST

START_TEST(read_error_is_reported)
{
    ck_assert_int_eq(consul_snapshot_verify(-1, &summary, message), RK_IO);
    ck_assert_str_eq(message, "cannot read the snapshot: Bad file descriptor");
}
END_TEST

START_TEST(pipe_is_rejected_with_advice)
{
    int fds[2];

    ck_assert_int_eq(pipe(fds), 0);
    ck_assert_int_eq(consul_snapshot_verify(fds[0], &summary, message), RK_IO);
    ck_assert_str_eq(message, "cannot read the snapshot: it is a pipe; save it to a file first");
    (void)close(fds[0]);
    (void)close(fds[1]);
}
END_TEST

TEST_SUITE(consul_snapshot)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, keys_arrive_in_order_without_tombstones);
    tcase_add_loop_test(tcase, objects_equal_the_responses_of_consuls_api, 0,
                        CONSUL_OBJECT_KINDS_COUNT);
    tcase_add_test(tcase, other_records_are_named);
    tcase_add_test(tcase, callback_stops_the_reader);
    tcase_add_test(tcase, truncated_file_is_rejected);
    tcase_add_test(tcase, truncated_tar_is_rejected);
    tcase_add_loop_test(tcase, changed_byte_is_reported_with_its_cause, 0, 7);
    tcase_add_test(tcase, archive_without_checksums_is_rejected);
    tcase_add_test(tcase, repacked_archive_is_read);
    tcase_add_test(tcase, pipe_is_rejected_with_advice);
    tcase_add_test(tcase, size_in_an_extended_header_applies);
    tcase_add_loop_test(tcase, tar_header_holds_sizes_beyond_its_octal_digits, 0, 2);
    tcase_add_test(tcase, other_files_are_not_snapshots);
    tcase_add_test(tcase, wrapped_raftkv_backup_is_not_a_snapshot);
    tcase_add_test(tcase, read_error_is_reported);
}
