/* paths.h -- identifies the settings of documents, and finds those in which two documents differ.
 *
 * A path is the names from the root to a setting, each followed by a NUL. In a name, the bytes 0 and 1 are written as 1 1
 * and 1 2. Paths therefore sort by their names, and the path of an object is a prefix of those of its members. Paths and
 * digests are stored on disk.
 *
 * Thread: any. The documents are those that app_merge() wrote. NULL stands for a missing value.
 */
#ifndef RK_APPS_PATHS_H
#define RK_APPS_PATHS_H

#include "base/buf.h"
#include "schema/arena.h"
#include "schema/document.h"
#include "schema/types.h"

/* With its NUL, the last step in the path of an object's order (order.h). No name is written like this. */
#define APP_PATH_ORDER "\1\3"

/* Removes that step from the end of the path, and returns whether it was there. */
bool app_path_take_order(struct rk_bytes *path);
void app_path_append(struct rk_buf *path, struct rk_bytes name);
void app_path_append_steps(struct rk_buf *path, const struct schema_path *steps);
/* Appends the name that users see, such as "db.url". */
void app_path_print(struct rk_buf *out, struct rk_bytes path);
const struct document_node *app_path_value(const struct document_node *root, struct rk_bytes path);
/* A 64-bit hash of the value at the path, or one of these constants if there is none. */
enum { APP_DIGEST_MISSING = 0, APP_DIGEST_NO_PARENT = 1 };
uint64_t app_path_digest(const struct document_node *root, struct rk_bytes path);

/* A set of paths, each with an item of the owner's. */
struct app_path {
    struct rk_bytes path;
    void *item;
};
struct app_paths {
    struct app_path *at;
    size_t count;
    struct rk_buf memory;
    struct arena arena;
};

void app_paths_init(struct app_paths *paths);
void app_paths_done(struct app_paths *paths);
/* Copies the path and the item. The lookups need the paths in order. */
void app_paths_add(struct app_paths *paths, struct rk_bytes path, const void *item, uint32_t size);
void app_paths_sort(struct app_paths *paths);
/* These return NULL if there is none: the path itself; it or the nearest above it; it or the first below it. */
const struct app_path *app_paths_find(const struct app_paths *paths, struct rk_bytes path);
const struct app_path *app_paths_above(const struct app_paths *paths, struct rk_bytes path);
const struct app_path *app_paths_below(const struct app_paths *paths, struct rk_bytes path);

/* Initializes *ret with the added, changed and removed settings. A list is one setting, and so is a value that is an object
 * in one document and something else in the other. */
void app_paths_compare(const struct document_node *a, const struct document_node *b,
                       struct app_paths *ret);

/* Walks the members of two objects together, in no particular order. Set only `objects`. */
struct app_pair {
    const struct document_node *objects[2];
    uint32_t places[2];
    struct rk_bytes name;
    const struct document_node *values[2];
};
bool app_pair_next(struct app_pair *pair);

#endif
