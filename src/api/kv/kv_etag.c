#include "api/kv/kv_etag.h"

#include "acl/secret_prefixes.h"
#include "base/hash.h"

uint64_t kv_etag_hash(const struct sm_root *root, const struct node_view *node,
                      const struct sm_kv_entry *entry)
{
    const struct rk_bytes secrets = secret_prefixes_get(root->registry.rows).rules;
    const uint64_t hash = secrets.size > 0 && secret_prefixes_match(secrets, entry->key) > 0
                              ? rk_hash(0, rk_bytes_of(node->cluster_id))
                              : rk_hash(entry->flags, entry->value);

    return hash != 0 ? hash : 1;
}

/* Every read and write of a key comes here, and snprintf() would take longer than the hash. */
static char *hex_write(char *at, uint64_t number)
{
    for (int shift = 60 - __builtin_clzll(number | 1) / 4 * 4; shift >= 0; shift -= 4) {
        *at++ = "0123456789abcdef"[number >> shift & 15];
    }
    return at;
}

void kv_etag_format(raft_index modify_index, uint64_t hash, char etag[KV_ETAG_SIZE])
{
    char *at = etag;

    *at++ = '"';
    at = hex_write(at, modify_index);
    *at++ = '-';
    at = hex_write(at, hash);
    *at++ = '"';
    *at = '\0';
}
