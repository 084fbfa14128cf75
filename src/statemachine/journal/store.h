/* store.h -- adds events to the journal, for the state machine's commands. Nothing is added before the journal has begun, and
 * adding never fails. Thread: the node thread. */
#ifndef RK_STATEMACHINE_JOURNAL_STORE_H
#define RK_STATEMACHINE_JOURNAL_STORE_H

#include "statemachine/journal/journal.h"
#include "statemachine/sm.h"

struct sm_journal {
    struct omap rows;          /* see rows.h */
    struct journal_place last; /* of the latest event that was not the action of its entry */
    /* While a session ends without being destroyed: why. Otherwise NULL. */
    const char *loss_cause;
};

/* store.c */
/* Adds an event that the entry at `place` causes. An "up" event is added only if its service or machine is down. */
void journal_add(struct sm_journal *journal, const struct sm_place *place,
                 struct journal_event event);
/* Adds the action of the entry, which precedes its other events. */
void journal_add_action(struct sm_journal *journal, const struct sm_place *place,
                        struct journal_event event);
void journal_apply(struct sm_journal *journal, const struct sm_place *place,
                   const struct sm_command_journal *command);
/* Copies some of the rows that `to` lacks, for a restore. Returns true if more remain. */
bool journal_copy(struct sm_journal *to, const struct sm_journal *from);

/* actions.c */
/* Applies a command for which journal_action_of() has returned `action`, and adds the event if that has changed anything. */
void journal_apply_action(struct sm *sm, const struct sm_place *place,
                          const struct sm_command *command, enum journal_action action,
                          struct sm_result *ret);
/* Gives the event the time and the author of the current entry. */
void journal_attribute(struct sm *sm, struct journal_event *event);
/* Describes the start or the end of a drain, given its maintenance check. */
struct journal_event journal_drain_event(const struct registry_root *root, struct rk_bytes node,
                                         struct rk_bytes check_id, bool is_start);

/* effects.c: the events that any entry can cause. */
/* Call it before a lock is removed without its holder having released it. */
void journal_lock_ended(struct sm *sm, const struct omap_item *lock);
/* The registry.on_check_stored callback. */
void journal_check_stored(void *owner, const struct registry_item *check);
/* Call it before a REGISTRY_REPORT_OVER is applied. */
struct registry_report;
void journal_report_over(struct sm *sm, const struct registry_report *report);
/* The sm_apps.on_rollout_stored callback. */
struct sm_rollout;
void journal_rollout_stored(void *owner, struct rk_bytes app, const struct sm_rollout *before,
                            const struct sm_rollout *after);

#endif
