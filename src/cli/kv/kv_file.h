/* kv_file.h -- parses the format of `consul kv export`: a JSON array of {"key", "flags", "value"} with
 * base64 values. A key that is not UTF-8 or starts with a slash is given in base64 as "keybytes", which
 * takes precedence over "key". A key with a TTL also has "ttl", which Consul ignores.
 *
 * Thread: the main one. Memory: an entry's key and value are valid until the next call. */
#ifndef RK_CLI_KV_KV_FILE_H
#define RK_CLI_KV_KV_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "base/text/json_read.h"

enum { KV_FILE_REASON_SIZE = 256 };

struct kv_file_entry {
    struct rk_bytes key;        /* a JSON string, including its quotes */
    uint32_t key_size;          /* decoded size */
    bool is_bytes;              /* `key` is in base64 */
    bool has_slash;             /* has a leading slash, which the node strips */
    struct rk_bytes stored_key; /* decoded, as the node stores it */
    struct rk_bytes value;
    uint64_t flags;
    uint64_t ttl_ms;      /* 0 for a permanent key */
    struct rk_bytes text; /* the whole JSON object */
};

/* An iterator over the entries of a document. */
struct kv_file {
    struct rk_bytes document;
    struct rk_json_walk walk;
    struct rk_json_usage
        *usage;      /* may be set after kv_file_begin(): unknown fields are then errors */
    uint64_t number; /* position of the current entry, starting at 1 */
    char reason[KV_FILE_REASON_SIZE]; /* error message: "line 3, entry 2: ..." */
    struct rk_buf text;
    struct rk_buf value;
    struct rk_buf key; /* in base64, with quotes */
    struct rk_buf decoded_key;
};

/* Borrows the document. Errors: RK_INVALID (not a JSON array; see file->reason), after which only
 * kv_file_done() may be called. */
RK_MUST_USE enum rk_status kv_file_begin(struct kv_file *file, struct rk_bytes document);
void kv_file_done(struct kv_file *file);

/* Reads the next entry, or clears *ret_has at the end. Errors: RK_INVALID (see file->reason). */
RK_MUST_USE enum rk_status kv_file_next(struct kv_file *file, struct kv_file_entry *ret,
                                        bool *ret_has);

/* A place between two entries, from which they can be read again. */
struct kv_file_position {
    struct rk_json_walk walk;
    uint64_t number;
};

struct kv_file_position kv_file_tell(const struct kv_file *file);
void kv_file_seek(struct kv_file *file, struct kv_file_position position);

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
