/* watch_tree.h -- a crit-bit tree that finds all prefixes and all extensions of a byte string. Private to
 * watch.c.
 *
 * A key change affects every watched prefix of the key, and a prefix deletion affects every watched key
 * under it. Unlike a hash table, the tree answers both in one descent.
 *
 * Each byte counts as nine bits, the first marking its presence, so that one string may be a prefix of
 * another. A branch is at the first bit where its subtrees differ. Leaves are linked in sorted order.
 *
 * Thread: the owner's. Memory: the caller embeds the leaves in its own structs. */
#ifndef RK_STATEMACHINE_WATCH_WATCH_TREE_H
#define RK_STATEMACHINE_WATCH_WATCH_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct watch_branch;

/* A subtree. Exactly one pointer is set, or neither for an empty tree. */
struct watch_place {
    struct watch_branch *branch;
    struct watch_leaf *leaf;
};

struct watch_leaf {
    struct rk_bytes key; /* borrowed; must not change while in the tree */
    struct watch_leaf *previous;
    struct watch_leaf *next;
};

struct watch_tree {
    struct watch_place root;
};

/* Returns NULL if no leaf has this key. */
struct watch_leaf *watch_tree_find(const struct watch_tree *tree, struct rk_bytes key);
/* The key must not be in the tree yet (asserted). */
void watch_tree_add(struct watch_tree *tree, struct watch_leaf *leaf);
void watch_tree_remove(struct watch_tree *tree, struct watch_leaf *leaf);

/* Returns the first leaf whose key equals or begins with `prefix`, or NULL. Follow `next` for the others. */
struct watch_leaf *watch_tree_below(const struct watch_tree *tree, struct rk_bytes prefix);

/* Visits every leaf whose key equals `key` or is a prefix of it. */
void watch_tree_visit_above(const struct watch_tree *tree, struct rk_bytes key,
                            void (*visit)(void *context, struct watch_leaf *leaf), void *context);

#endif
