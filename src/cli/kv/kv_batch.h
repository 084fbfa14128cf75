/* kv_batch.h -- collects key operations into the body of one PUT /v1/txn.
 *
 * Thread: the main one. Memory: rk_heap; kv_batch_done() frees.
 */
#ifndef RK_CLI_KV_KV_BATCH_H
#define RK_CLI_KV_KV_BATCH_H

#include "cli/client.h"
#include "cli/kv/kv_file.h"

enum {
    KV_BATCH_OPS_PORTABLE = 128, /* every server of this API accepts this many operations */
    KV_BATCH_OPS_MAX = 1024,     /* the default of max-txn-ops */
};

struct kv_batch {
    struct rk_buf body;
    uint32_t ops_max; /* at most RK_TXN_OPS_MAX; may be changed while the batch is empty */
    bool is_greedy;   /* may grow until it surely exceeds a transaction; likewise */
    uint32_t ops_count;
    uint32_t size; /* total size of the keys, the values and the overhead of each operation */
};

void kv_batch_init(struct kv_batch *batch, uint32_t ops_max);
void kv_batch_done(struct kv_batch *batch);
void kv_batch_reset(struct kv_batch *batch);

/* Whether the batch must be sent and reset before `next` can be added. */
bool kv_batch_is_full(const struct kv_batch *batch, const struct kv_file_entry *next);

/* Adds an operation. `index` is the expected modify index of the verbs "cas" and "delete-cas". */
void kv_batch_add(struct kv_batch *batch, const char *verb, const struct kv_file_entry *entry,
                  uint64_t index);

/* Adds an operation for each entry from file->next on, until the batch is full or the file ends. Only the verb "set" gets the
 * values and flags, and it stops before an entry with a TTL, which a transaction cannot write. */
void kv_batch_fill(struct kv_batch *batch, const struct kv_file *file, const char *verb);

/* Completes a batch that is not empty, and returns the request body, which is valid until the reset. */
struct rk_bytes kv_batch_finish(struct kv_batch *batch);

/* Whether the server rejected a transaction for its size, so that nothing was written and a smaller one may succeed. */
bool kv_batch_was_too_large(const struct client_response *response);

#endif
