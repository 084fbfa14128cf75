#include "cli/kv/kv_batch.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/text/parse.h"
#include "cli/classify.h"

enum {
    BATCH_SIZE_MAX = 768 * 1024, /* key and value bytes; a Raft command is limited to 1 MiB */
    OP_SIZE = 128,               /* overhead per operation */
    GREEDY_SIZE_MAX = RK_COMMAND_SIZE_MAX + RK_TXN_OPS_MAX * OP_SIZE,
    BODY_SIZE_MAX = RK_REQUEST_SIZE_MAX,
};

_Static_assert(RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX + OP_SIZE <= BATCH_SIZE_MAX,
               "any operation fits an empty batch");
_Static_assert(6 * GREEDY_SIZE_MAX + 4096 <= BODY_SIZE_MAX,
               "keys of nothing but escapes fit a request");

void kv_batch_init(struct kv_batch *batch, uint32_t ops_max)
{
    *batch = (struct kv_batch){.ops_max = ops_max};
    rk_buf_init(&batch->body, BODY_SIZE_MAX);
}

void kv_batch_done(struct kv_batch *batch)
{
    rk_buf_done(&batch->body);
}

void kv_batch_reset(struct kv_batch *batch)
{
    rk_buf_reset(&batch->body);
    batch->ops_count = 0;
    batch->size = 0;
}

static uint32_t size_of(const struct kv_file_entry *entry)
{
    return entry->key_size + entry->value.size + OP_SIZE;
}

bool kv_batch_is_full(const struct kv_batch *batch, const struct kv_file_entry *next)
{
    const uint32_t size_max = batch->is_greedy ? GREEDY_SIZE_MAX : BATCH_SIZE_MAX;

    return batch->ops_count == batch->ops_max ||
           (batch->ops_count > 0 && batch->size + size_of(next) > size_max);
}

void kv_batch_add(struct kv_batch *batch, const char *verb, const struct kv_file_entry *entry,
                  uint64_t index)
{
    struct rk_buf *body = &batch->body;

    rk_buf_append_byte(body, batch->ops_count == 0 ? '[' : ',');
    rk_buf_append_text(body, "{\"KV\":{\"Verb\":\"");
    rk_buf_append_text(body, verb);
    rk_buf_append_text(body, entry->is_bytes ? "\",\"KeyBytes\":" : "\",\"Key\":");
    rk_buf_append(body, entry->key.data, entry->key.size);
    if (index != 0) {
        rk_buf_printf(body, ",\"Index\":%llu", (unsigned long long)index);
    }
    rk_buf_append_text(body, ",\"Flags\":");
    rk_buf_append_u64(body, entry->flags);
    rk_buf_append_text(body, ",\"Value\":\"");
    rk_base64_encode(entry->value, body);
    rk_buf_append_text(body, "\"}}");
    RK_ASSERT(!body->overflowed);
    batch->ops_count++;
    batch->size += size_of(entry);
}

void kv_batch_fill(struct kv_batch *batch, const struct kv_file *file, const char *verb)
{
    for (uint32_t i = file->next; i < file->count; i++) {
        struct kv_file_entry entry = file->entries[i];
        if (strcmp(verb, "set") != 0) {
            entry.value.size = 0;
            entry.flags = 0;
            entry.ttl_ms = 0;
        }
        if (entry.ttl_ms > 0 || kv_batch_is_full(batch, &entry)) {
            break;
        }
        kv_batch_add(batch, verb, &entry, 0);
    }
}

struct rk_bytes kv_batch_finish(struct kv_batch *batch)
{
    RK_ASSERT(batch->ops_count > 0);
    rk_buf_append_byte(&batch->body, ']');
    return rk_buf_bytes(&batch->body);
}

/* A value above the server's max-value-size also gets 413, but a smaller batch does not help then. */
bool kv_batch_was_too_large(const struct client_response *response)
{
    return classify_error(response) == ERROR_TRANSACTION_TOO_LARGE;
}
