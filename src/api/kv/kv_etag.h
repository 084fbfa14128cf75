/* kv_etag.h -- the ETag of a key.
 *
 * The tag consists of the key's modify index and a hash of its value and flags. The index alone would not do, because
 * another cluster, or one that was rebuilt from a backup, uses the same indexes for other values.
 *
 * Thread: any. */
#ifndef RK_API_KV_KV_ETAG_H
#define RK_API_KV_KV_ETAG_H

#include "statemachine/query.h"

enum { KV_ETAG_SIZE = sizeof("\"0123456789abcdef-0123456789abcdef\"") };

/* Never returns 0. */
uint64_t kv_etag_hash(struct rk_bytes value, uint64_t flags);
/* These write the tag with its quotes. */
void kv_etag_format(raft_index modify_index, uint64_t hash, char etag[KV_ETAG_SIZE]);
void kv_etag_of(const struct sm_kv_entry *entry, char etag[KV_ETAG_SIZE]);

#endif
