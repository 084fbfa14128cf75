/* changes.h -- the net effect on keys of a command that has not been applied yet.
 *
 * Thread: the owner's. Keys and values are borrowed.
 */
#ifndef RK_APPS_CHANGES_H
#define RK_APPS_CHANGES_H

#include "base/buf.h"

struct app_change {
    struct rk_bytes key;
    struct rk_bytes value;
    bool is_deletion;
    bool is_prefix;    /* a deletion of all keys that start with `key` */
    bool is_refusable; /* a stored value, or an unconfirmed deletion */
    uint32_t order;    /* set by app_changes_add() */
};

struct app_changes {
    struct rk_buf keys;     /* struct app_change */
    struct rk_buf prefixes; /* the same, with is_prefix */
    uint32_t count;
};

void app_changes_init(struct app_changes *changes);
void app_changes_done(struct app_changes *changes);
/* A change supersedes those that were added before it. The caller bounds their number. */
void app_changes_add(struct app_changes *changes, struct app_change change);
/* Call once, between the last app_changes_add() and the first lookup. */
void app_changes_seal(struct app_changes *changes);
/* Sets is_refusable of all deletions, and returns whether there are any. */
bool app_changes_mark_deletions(struct app_changes *changes, bool are_refusable);

/* Returns the change that decides the state of `key`, or NULL. */
const struct app_change *app_changes_find(const struct app_changes *changes, struct rk_bytes key);
/* Iterates over the changed keys that start with `prefix`, without the deleted prefixes. Pass NULL to begin. Returns
 * NULL at the end. */
const struct app_change *app_changes_next(const struct app_changes *changes, struct rk_bytes prefix,
                                          const struct app_change *previous);

#endif
