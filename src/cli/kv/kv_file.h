/* kv_file.h -- parses the format of `consul kv export`: a JSON array of {"key", "flags", "value"} with
 * base64 values. A key that is not UTF-8 or starts with a slash is given in base64 as "keybytes", which
 * takes precedence over "key". A key with a TTL also has "ttl", which Consul ignores.
 *
 * Thread: the main one. Memory: rk_heap; kv_file_done() frees the entries. */
#ifndef RK_CLI_KV_KV_FILE_H
#define RK_CLI_KV_KV_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "cli/progress.h"

enum { KV_FILE_REASON_SIZE = 256 };

struct kv_file_entry {
    struct rk_bytes key;        /* a JSON string, including its quotes */
    struct rk_bytes stored_key; /* decoded, as the node stores it */
    struct rk_bytes value;
    uint64_t flags;
    uint64_t ttl_ms;   /* 0 for a permanent key */
    uint32_t key_size; /* decoded size */
    bool is_bytes;     /* `key` is in base64 */
    bool has_slash;    /* has a leading slash, which the node strips */
};

/* The decoded entries of a document. The caller may reorder and remove them. */
struct kv_file {
    struct kv_file_entry *entries;
    uint32_t count;
    uint32_t capacity;
    uint32_t next;                    /* the caller's position in `entries` */
    char reason[KV_FILE_REASON_SIZE]; /* error message: "line 3, entry 2: ..." */
    struct kv_file_block *blocks;     /* hold the keys and values */
};

/* Validates and decodes all entries, and shows its position in the document as `progress`.
 * Errors: RK_INVALID (see file->reason). Call kv_file_done() in either case. */
RK_MUST_USE enum rk_status kv_file_read(struct kv_file *file, struct rk_bytes document,
                                        struct progress *progress);
void kv_file_done(struct kv_file *file);

/* Splits a JSON array into its elements as the bytes arrive. */
struct kv_split {
    struct rk_buf element;
    uint32_t depth;
    bool in_text;
    bool is_escaped;
    bool is_closed; /* the array has ended */
    bool (*on_element)(void *context, struct rk_bytes element);
    void *context;
};

void kv_split_init(struct kv_split *split);
void kv_split_done(struct kv_split *split);
/* Returns false if an element is too large or on_element() returns false. */
bool kv_split_take(struct kv_split *split, struct rk_bytes bytes);

#endif
