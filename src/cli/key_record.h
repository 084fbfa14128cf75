/* key_record.h -- a key with its value and metadata, and a decoder for the entries of a `?recurse` listing.
 *
 * Thread: the main one. Memory: rk_heap; key_decoder_done() frees.
 */
#ifndef RK_CLI_KEY_RECORD_H
#define RK_CLI_KEY_RECORD_H

#include "base/buf.h"
#include "base/limits.h"
#include "base/text/json_read.h"

struct key_record {
    struct rk_bytes key;
    struct rk_bytes value;
    uint64_t flags;
    uint64_t create_index;
    uint64_t modify_index;
    uint64_t ttl_ms; /* with has_ttl: the whole TTL, not the time that is left */
    bool is_locked;
    bool has_ttl;
    bool is_too_large; /* in a migration: the value exceeds RaftKV's limit, and `value` is empty */
};

#define KEY_ADVICE_FOR_ALL "to select all keys, pass / with --recurse"

/* Makes "app/" of "app", "/app" or "app/", so that the prefix does not include "app2/". The whole store is "".
 * Returns false if the result is longer than a key. */
RK_MUST_USE bool key_folder_prefix(const char *typed, char ret[static RK_KEY_SIZE_MAX + 1]);

/* Whether `key` starts with `name`, but is neither that key nor in its folder, as `apple` for the name `app`. Neither has
 * leading slashes. */
static inline bool key_is_outside_folder(struct rk_bytes name, struct rk_bytes key)
{
    return name.size > 0 && name.data[name.size - 1] != '/' && key.size > name.size &&
           rk_bytes_has_prefix(key, name) && key.data[name.size] != '/';
}

/* Reads the TTL of an entry, which is 0 if it is missing or empty. Returns false if it is not a duration. */
bool key_ttl_read(const struct rk_json_value *value, uint64_t *ret_ms);

struct key_decoder {
    struct rk_buf text;
    struct rk_buf key;
    struct rk_buf value;
    /* The last entry's "Key" as JSON text, in which the server replaced any invalid UTF-8. Empty if the entry
     * has "KeyBytes", so that the key is known to be exact. */
    struct rk_bytes key_json;
    struct rk_json_value shown_key; /* the last entry's "Key" in either case */
    bool has_value;                 /* its "Value" is not null */
};

void key_decoder_init(struct key_decoder *decoder, size_t element_size_max);
void key_decoder_done(struct key_decoder *decoder);

/* Decodes one element of a listing. *ret is valid until the next call. Returns false if it is invalid. */
bool key_decode(struct key_decoder *decoder, struct rk_bytes element, struct key_record *ret);

/* An iterator over the entries of a listing that is in memory. */
struct key_list {
    struct key_decoder decoder;
    struct rk_json_walk walk;
    bool is_invalid; /* the text is not an array, or the iteration ended at an invalid entry */
};

/* Borrows `text`. */
void key_list_init(struct key_list *list, struct rk_bytes text);
void key_list_done(struct key_list *list);
/* Returns false at the end. *ret is valid until the next call. */
bool key_list_next(struct key_list *list, struct key_record *ret);

#endif
