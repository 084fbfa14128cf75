/* key_set.h -- the keys under a prefix, in memory, and the rules that map their names to file names.
 *
 * Thread: the main one. Memory: rk_heap; key_set_done() frees. A zeroed set is empty.
 */
#ifndef RK_CLI_KV_KEY_SET_H
#define RK_CLI_KV_KEY_SET_H

#include "base/limits.h"
#include "cli/kv/key_source.h"

enum {
    KEY_SET_SIZE_MAX = 1 << 30, /* bytes of memory */
    KEY_SET_DEPTH_MAX = 100,    /* components of a file's path */
};

struct key_item {
    struct key_record record;
    const char
        *origin; /* "FILE" or "FILE:LINE" for a key that was read from a directory, else "" */
    bool is_whole_document; /* an expanded file that is only a scalar, or an empty map or list */
    uint8_t *memory;
};

struct key_set {
    struct key_item *items;
    uint32_t count;
    uint32_t capacity;
    uint64_t size;
};

/* The folder that corresponds to a directory: "" for the whole store, or a prefix that ends with a slash. */
struct key_folder {
    char text[RK_KEY_SIZE_MAX + 1];
    uint32_t size;
};

/* See key_folder_prefix(). Returns false, with the cause on cli->err, if no key can have this prefix. */
bool key_folder_init(struct key_folder *folder, const struct cli *cli, const char *prefix);

/* Returns false, with the cause on cli->err, if a user typed a URL in place of a key or folder. */
bool key_name_check(const struct cli *cli, const char *typed);

void key_set_done(struct key_set *set);

/* Adds a copy of the record. Returns false if the set would exceed KEY_SET_SIZE_MAX. */
bool key_set_add(struct key_set *set, const struct key_record *record, const char *origin);
void key_set_sort(struct key_set *set);

/* Returns the item of `key` in a sorted set, or NULL. */
const struct key_item *key_set_find(const struct key_set *set, struct rk_bytes key);

/* Returns the part of the key before its last slash, which is empty if there is no slash. */
struct rk_bytes key_parent(struct rk_bytes key);

/* Fills an empty set through key_source_read(), and sorts it. Sets source->on_key and source->context. */
enum cli_exit key_set_fetch(struct key_set *set, const struct cli *cli, const struct args *args,
                            struct key_source *source);

/* Adds one key to an empty set, if the key exists. Returns false, with the cause on cli->err, if it cannot be read. */
bool key_set_fetch_one(struct key_set *set, const struct cli *cli, const char *key);
/* Sends the GET of one key, which may be missing. Fails in the same way. */
bool key_fetch(struct call *call);

/* Whether the name is empty or ends with a slash. */
bool key_is_folder(const char *name);

/* Whether the key only marks a folder: it ends with a slash and has an empty value. */
bool key_is_folder_marker(const struct key_record *record);

/* Returns why no file that `kv sync` reads can have the name of this key, or NULL if one can. */
const char *key_file_name_fault(const struct key_folder *folder, struct rk_bytes key);

/* Whether `key` is the name of a directory, because the sorted set has a key "KEY/..." that can be a file. */
bool key_set_has_directory(const struct key_set *set, const struct key_folder *folder,
                           struct rk_bytes key);

/* Prints "raftkv: COMMAND: NAME: REASON" to cli->err, with the name escaped. */
void key_report(const struct cli *cli, struct rk_bytes name, const char *reason);

/* Whether the name has a byte that no key may contain. */
bool key_has_control_byte(struct rk_bytes name);

#endif
