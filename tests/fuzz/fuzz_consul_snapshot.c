/* fuzz_consul_snapshot.c -- feeds any bytes to the reader of Consul's snapshots. The first byte selects
 * the layer that receives the rest, so that mutated input also gets past the checksums. */
#include <sys/mman.h>
#include <unistd.h>

#include "backup/consul_state.h"
#include "fuzz/fuzz.h"
#include "support/backup_bytes.h"

enum layer { LAYER_GZIP, LAYER_TAR, LAYER_STATE, LAYERS_COUNT };

/* Reads every byte, so that the sanitizer notices an invalid range. */
static enum rk_status on_key(void *context, const struct consul_key *key)
{
    struct rk_buf copy;

    (void)context;
    rk_buf_init(&copy, SIZE_MAX);
    rk_buf_append(&copy, key->key.data, key->key.size);
    rk_buf_append(&copy, key->value.data, key->value.size);
    rk_buf_done(&copy);
    return RK_OK;
}

static enum rk_status on_object(void *context, enum consul_object_kind kind, json_t *object)
{
    (void)context;
    RK_ASSERT(kind < CONSUL_OBJECT_KINDS_COUNT && json_is_object(object));
    RK_ASSERT(json_dumpb(object, NULL, 0, 0) > 0);
    return RK_OK;
}

static const struct consul_snapshot_visitor visitor = {.on_key = on_key, .on_object = on_object};

static enum rk_status read_state(void *context, uint8_t *to, size_t size, size_t *ret_size)
{
    struct rk_bytes *rest = context;
    const struct rk_bytes part = {rest->data, size < rest->size ? (uint32_t)size : rest->size};

    rk_bytes_copy(to, part);
    *rest = (struct rk_bytes){rest->data + part.size, rest->size - part.size};
    *ret_size = part.size;
    return RK_OK;
}

static enum rk_status read_file(struct rk_bytes bytes, struct consul_snapshot_summary *ret,
                                char *message)
{
    const int fd = memfd_create("snapshot", MFD_CLOEXEC);

    RK_ASSERT(fd >= 0);
    const ssize_t written = write(fd, bytes.data, bytes.size);
    RK_ASSERT(written == (ssize_t)bytes.size);
    const enum rk_status status = consul_snapshot_read(fd, &visitor, ret, message);
    (void)close(fd);
    return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct consul_snapshot_summary summary;
    char message[CONSUL_SNAPSHOT_MESSAGE_SIZE];
    struct rk_buf packed;

    if (size == 0) {
        return 0;
    }
    const int layer = data[0] % LAYERS_COUNT;
    struct rk_bytes rest = {.data = data + 1, .size = (uint32_t)(size - 1)};
    rk_buf_init(&packed, SIZE_MAX);
    if (layer == LAYER_TAR) {
        gzip_append(rest, &packed);
        rest = rk_buf_bytes(&packed);
    }
    const enum rk_status status =
        layer == LAYER_STATE ? consul_state_read(read_state, &rest, &visitor, &summary, message)
                             : read_file(rest, &summary, message);
    RK_ASSERT(status == RK_OK || status == RK_INVALID || status == RK_CORRUPT ||
              status == RK_TOO_LARGE);
    RK_ASSERT((status == RK_OK) == (message[0] == '\0'));
    rk_buf_done(&packed);
    return 0;
}
