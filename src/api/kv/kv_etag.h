/* kv_etag.h -- the ETag of a key.
 *
 * The tag consists of the key's modify index and a hash of its value and flags. The index alone would not do, because
 * another cluster, or a copy of a data directory, uses the same indexes for other values. A short value can be found
 * from its hash, so the tag of a secret key has a hash of the cluster ID instead.
 *
 * Thread: any. */
#ifndef RK_API_KV_KV_ETAG_H
#define RK_API_KV_KV_ETAG_H

#include "api/node_port.h"
#include "statemachine/query.h"

enum { KV_ETAG_SIZE = sizeof("\"0123456789abcdef-0123456789abcdef\"") };

/* Uses the key, the value and the flags of `entry`. Never returns 0. */
uint64_t kv_etag_hash(const struct sm_root *root, const struct node_view *node,
                      const struct sm_kv_entry *entry);
/* Writes the tag with its quotes. */
void kv_etag_format(raft_index modify_index, uint64_t hash, char etag[KV_ETAG_SIZE]);

#endif
