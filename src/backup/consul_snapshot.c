#include "backup/consul_snapshot.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/backup_file.h"
#include "backup/consul_archive.h"
#include "backup/consul_state.h"

struct snapshot {
    int fd;
    int error; /* errno of a failed read */
    struct gzip_reader file;
    struct consul_archive_reader *archive;
};

static enum rk_status read_file(void *context, uint64_t offset, uint8_t *to, size_t size,
                                size_t *ret_size)
{
    struct snapshot *snapshot = context;
    ssize_t count = 0;

    do {
        count = pread(snapshot->fd, to, size, (off_t)offset);
    } while (count < 0 && errno == EINTR);
    if (count < 0) {
        snapshot->error = errno;
        return RK_IO;
    }
    *ret_size = (size_t)count;
    return RK_OK;
}

static enum rk_status read_state(void *context, uint8_t *to, size_t size, size_t *ret_size)
{
    struct snapshot *snapshot = context;
    const enum rk_status status = consul_archive_read(snapshot->archive, to, size, ret_size);

    if (status == RK_OK && consul_archive_version(snapshot->archive) > CONSUL_ARCHIVE_VERSION) {
        snapshot->file.why = "meta.json has an unknown Version";
        return RK_INVALID;
    }
    return status;
}

/* Damage to the file often appears as an invalid record first. The checksums reveal the real cause. */
static enum rk_status read_rest(struct snapshot *snapshot)
{
    uint8_t block[16 * 1024];
    size_t size = sizeof(block);
    enum rk_status status = RK_OK;

    while (status == RK_OK && size == sizeof(block)) {
        status = read_state(snapshot, block, sizeof(block), &size);
    }
    return status;
}

static bool is_raftkv_backup(struct snapshot *snapshot)
{
    struct backup_reader *reader = NULL;
    const char *why = NULL;
    const enum rk_status opened = backup_open(read_file, snapshot, UINT64_MAX, &reader, &why);
    const bool is_backup = opened == RK_OK || opened == RK_CONFLICT;

    backup_reader_free(reader);
    return is_backup;
}

static void describe(struct snapshot *snapshot, enum rk_status status, char *message)
{
    const char *summary = "the snapshot is corrupt or truncated";
    const char *cause = snapshot->file.why;

    if (status == RK_IO) {
        summary = "cannot read the snapshot";
        cause = snapshot->error == ESPIPE ? "it is a pipe; save it to a file first"
                                          : strerror(snapshot->error);
    } else if (status == RK_INVALID) {
        summary = "not a Consul snapshot";
        if (is_raftkv_backup(snapshot)) {
            cause = "the file is a RaftKV backup; use `raftkv snapshot restore`";
        }
    }
    (void)snprintf(message, CONSUL_SNAPSHOT_MESSAGE_SIZE, "%s: %s", summary, cause);
}

enum rk_status consul_snapshot_read(int fd, const struct consul_snapshot_visitor *visitor,
                                    struct consul_snapshot_summary *ret,
                                    char message[CONSUL_SNAPSHOT_MESSAGE_SIZE])
{
    struct snapshot snapshot = {.fd = fd};

    gzip_reader_init(&snapshot.file, read_file, &snapshot, UINT64_MAX);
    snapshot.archive = consul_archive_reader_new(&snapshot.file);
    enum rk_status status = consul_state_read(read_state, &snapshot, visitor, ret, message);
    if (message[0] != '\0') {
        const enum rk_status archive_status = read_rest(&snapshot);
        status = archive_status != RK_OK ? archive_status : status;
    }
    if (snapshot.file.why != NULL) {
        describe(&snapshot, status, message);
    }
    consul_archive_reader_free(snapshot.archive);
    gzip_reader_done(&snapshot.file);
    return status;
}

enum rk_status consul_snapshot_verify(int fd, struct consul_snapshot_summary *ret,
                                      char message[CONSUL_SNAPSHOT_MESSAGE_SIZE])
{
    return consul_snapshot_read(fd, &(struct consul_snapshot_visitor){.context = NULL}, ret,
                                message);
}
