/* held.h -- decides which of the settings that differ between the keys and the stable version are held back.
 *
 * docs/reference/apps.md has the rules. The leader stores its conclusions with each merge (struct sm_app_hold). The state
 * machine cannot update them when a rollout ends, so app_held_open() catches up from the rollout and the pending version.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_APPS_HELD_H
#define RK_APPS_HELD_H

#include "apps/paths.h"
#include "statemachine/apps/apps.h"

struct app_held {
    struct app_paths settings;
    const struct document_node *stable; /* borrowed */
    bool has_policy;
    const struct sm_root *root;
    struct rk_bytes name;
    bool follows_rollback; /* writes from before a rollback may not have been merged yet */
};

void app_held_open(const struct sm_root *root, const struct sm_app *app,
                   const struct document_node *stable, struct app_held *ret);
void app_held_close(struct app_held *held);

/* Accounts for the changes of the keys, which now merge into this document. */
void app_held_follow(struct app_held *held, const struct document_node *keys);
/* Plans another attempt, because this one violates the schema. Returns false if there is none. */
bool app_held_skip(struct app_held *held);
/* Initializes *ret with the settings that the next attempt leaves out. */
void app_held_paths(const struct app_held *held, struct app_paths *ret);
/* Replaces the contents of `record`. Returns false if they do not fit. */
bool app_held_encode(const struct app_held *held, struct rk_buf *record);

/* For the gate (predecessors.h), after app_held_follow(). A `place` is an index of held->settings. */
/* Whether the app holds any part of the setting back for a reason of its own. */
bool app_held_blames(const struct app_held *held, struct rk_bytes path);
/* A promoted setting bypasses the gate until its value changes. */
void app_held_promote(struct app_held *held, size_t place);
bool app_held_is_promoted(const struct app_held *held, struct rk_bytes path);
/* app_held_inherit() keeps the marked settings out of all attempts, and releases those that were inherited before. */
void app_held_mark_inherited(struct app_held *held, size_t place);
void app_held_inherit(struct app_held *held);
bool app_held_is_inherited(const struct app_held *held, size_t place);

/* Initializes *ret with the settings that are held back now. */
void app_held_list(const struct sm_root *root, const struct sm_app *app, struct app_paths *ret);
/* Whether the record has settings of a failed rollout, and not only those that an operator withdrew. Parses no document. */
bool app_held_has_failure(struct rk_bytes record);
/* Whether the app has no rollout in progress, and holds settings back only because a predecessor does. Parses no document. */
bool app_held_is_only_inherited(const struct sm_app *app);

#endif
