/* store.h -- changes the table of apps, for the state machine's commands. `index` is that of the current log entry.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_APPS_STORE_H
#define RK_STATEMACHINE_APPS_STORE_H

#include "omap/omap.h"
#include "statemachine/apps/plan.h"
#include "statemachine/result.h"

struct sm_apps {
    struct omap rows; /* rows.h describes both maps */
    struct omap orders;
    struct registry *registry;
    /* Called with registry->owner whenever an edit stores a rollout. May be NULL. */
    void (*on_rollout_stored)(void *owner, struct rk_bytes app, const struct sm_rollout *before,
                              const struct sm_rollout *after);
    struct rk_buf value; /* scratch space for a row */

    /* The current entry. */
    raft_index index;
    uint64_t time_ms;
    bool has_guarantees; /* the cluster has SM_GUARANTEES_LEVEL */
    bool has_evidence;   /* the cluster has SM_EVIDENCE_LEVEL */
    bool records_unwell; /* it has SM_INCONCLUSIVE_LEVEL */
    struct rk_buf cause; /* encoded; empty until it is known */
    /* The instances that it removes were not shut down in an orderly way. */
    bool is_removing_failed;
};

static inline struct sm_apps_root sm_apps_view(const struct sm_apps *apps)
{
    return (struct sm_apps_root){.rows = apps->rows.root, .orders = apps->orders.root};
}

/* The caller initializes and clears the maps. */
void sm_apps_init(struct sm_apps *apps, struct registry *registry);
void sm_apps_done(struct sm_apps *apps);
void sm_apps_begin_entry(struct sm_apps *apps, raft_index index, uint64_t time_ms,
                         uint32_t feature_level);
void sm_apps_annotate(struct sm_apps *apps, const struct sm_command_annotated *wrapper);

/* layers.c: makes the apps stale whose layers contain a written or deleted key. */
void sm_apps_key_changed(struct sm_apps *apps, raft_index index, struct rk_bytes key);
/* Call this before the prefix is deleted from `kv`. */
void sm_apps_removing_prefix(struct sm_apps *apps, raft_index index, const struct omap_node *kv,
                             struct rk_bytes prefix);

void sm_apps_set(struct sm_apps *apps, raft_index index, const struct sm_command_app_set *set,
                 struct sm_result *ret);
void sm_apps_merged(struct sm_apps *apps, raft_index index, const struct sm_app_merged *merged);
/* The caller has verified that the app and the instance exist. */
void sm_apps_report(struct sm_apps *apps, raft_index index, const struct sm_app_report *report);
void sm_apps_remove_report(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id);
/* Wakes the blocking queries of apps that no longer exist. */
void sm_apps_record_deletion(struct sm_apps *apps, raft_index index);

/* freeze.c */
enum sm_reason sm_apps_freeze(struct sm_apps *apps, const struct sm_command_app_freeze *freeze,
                              uint32_t feature_level);
/* Adds the freezes of the state that a restore replaces. If there are too many, those of the backup give way. */
void sm_apps_keep_freezes(struct sm_apps *apps, const struct sm_root *before,
                          uint32_t feature_level);

/* moves.c */
void sm_apps_plan(struct sm_apps *apps, const struct sm_plan *plan);
/* control.c */
void sm_apps_control(struct sm_apps *apps, const struct sm_command_app_control *control,
                     struct sm_result *ret);

/* progress.c: call this after a TTL update or a member's result was stored, even if it changed nothing. `check` is the
 * check as it was before. */
void sm_apps_follow_check(struct sm_apps *apps, const struct registry_item *check,
                          enum registry_status status);
/* A probe keeps passing for up to its interval after a restart, and would send clients to a program that does not
 * listen yet. After the reset, it is critical until it reaches the new process. */
void sm_apps_reset_probes(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id);

/* forget.c: appends the list of kept versions (apps.h) to the empty `body`, if there are any. */
void sm_apps_forget(struct sm_apps *apps, raft_index index, const struct sm_command_forget *forget,
                    struct rk_buf *body);

/* load.c: validates a row of an image by itself. */
bool sm_apps_row_is_legal(const struct omap_entry *row);
/* Stores the image's next legal row, which is renumbered unless `restore_index` is 0. Returns false if it refers to a
 * row or an instance that does not exist. */
RK_MUST_USE bool sm_apps_load(struct sm_apps *apps, const struct omap_entry *row,
                              raft_index restore_index);

/* -- for the files of this folder -- */

struct app_checks;
struct app_status;

/* Returns a root in which only the apps can be read. Any change invalidates it. */
#define APPS_ROOT(apps_) (&(const struct sm_root){.apps = sm_apps_view(apps_)})

/* The encoded time and author of the current entry. */
struct rk_bytes sm_apps_entry_cause(struct sm_apps *apps);
void sm_apps_put_status(struct sm_apps *apps, struct rk_bytes name,
                        const struct app_status *status);
/* hold.c */
void sm_apps_put_hold(struct sm_apps *apps, struct rk_bytes name, const struct sm_app_hold *hold);
/* Stores the row with the contents of apps->value, and empties that buffer. */
void sm_apps_put_value(struct sm_apps *apps, struct omap_entry row);
/* Stores everything but the document. */
void sm_apps_put_version(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_app_version *version);
/* evict.c: erases the unused versions that `keep` does not cover (struct sm_app_merged). */
void sm_apps_evict(struct sm_apps *apps, struct rk_bytes name, uint8_t keep);
/* Deletes the app's versions from `first` to `last`, inclusive. */
void sm_apps_erase_versions(struct sm_apps *apps, struct rk_bytes name, uint64_t first,
                            uint64_t last);
/* These add the secondary index entries of a definition, a report and the layers of a version. */
void sm_apps_order_definition(struct sm_apps *apps, const struct sm_app_definition *definition);
void sm_apps_order_report(struct sm_apps *apps, const struct sm_app_report *report);
void sm_apps_order_version(struct sm_apps *apps, struct rk_bytes name,
                           const struct sm_app_layers *layers);

/* transitions.c. The two "follow" functions run after the status or the definition was stored. */
void sm_apps_follow_merge(struct sm_apps *apps, const struct sm_app_merged *merged);
void sm_apps_follow_definition(struct sm_apps *apps, struct rk_bytes name, bool has_new_service);
void sm_apps_put_rollout(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_rollout *rollout);
void sm_rollout_add_failure(struct sm_rollout *rollout, const struct sm_app_report *report,
                            enum sm_rollout_reason reason);

/* departures.c: a reporting instance leaves the catalog, or has stored its first report. */
void sm_apps_follow_departure(struct sm_apps *apps, const struct sm_app_report *report);
void sm_apps_follow_arrival(struct sm_apps *apps, const struct sm_app_report *report);
/* Sets the unwell_ms of a stored report, if its instance has ever been healthy. */
void sm_apps_mark_unwell(struct sm_apps *apps, const struct sm_app_report *report,
                         uint64_t unwell_ms);
/* The joined_ms of a first report that is about to be stored. */
uint64_t sm_apps_joined_ms(const struct sm_apps *apps, const struct sm_app_report *report);

/* jobs.c */
void sm_apps_report_job(struct sm_apps *apps, const struct sm_app_report *report);

/* restored.c: `apps` has been loaded from a backup, and replaces the state `before`. */
void sm_apps_follow_restore(struct sm_apps *apps, const struct sm_root *before);

/* progress.c. A stored report identifies the instance. `has_switched`: its applied version has changed. */
void sm_apps_follow_report(struct sm_apps *apps, const struct sm_app_report *report,
                           bool has_switched);
/* Assigns the candidate to a process that has no version yet, if the leader has allowed that (struct sm_harm). */
void sm_apps_offer_cure(struct sm_apps *apps, const struct sm_app_report *report);
void sm_apps_assign(struct sm_apps *apps, const struct sm_app_report *report,
                    const struct sm_app_assignment *assignment);
void sm_apps_put_vacancy(struct sm_apps *apps, struct rk_bytes name,
                         const struct sm_app_vacancy *vacancy);
void sm_apps_set_progress(struct sm_apps *apps, const struct sm_app_report *report,
                          enum sm_app_progress progress, enum sm_rollout_reason reason);
void sm_apps_unassign(struct sm_apps *apps, const struct sm_app_report *report);
void sm_apps_unassign_all(struct sm_apps *apps, struct rk_bytes name);
struct app_checks sm_apps_checks(const struct sm_apps *apps, const struct sm_app_report *report);
void sm_apps_order_assignment(struct sm_apps *apps, const struct sm_app_report *report,
                              const struct sm_app_assignment *assignment);
/* Call this after any change to the app's policy, stable version, rollout, reports or assigned versions. */
void sm_apps_order_unsettled(struct sm_apps *apps, struct rk_bytes name);

#endif
