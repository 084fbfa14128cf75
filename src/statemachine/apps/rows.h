/* rows.h -- the layout of the two maps that hold apps. Private to the state machine.
 *
 * `rows` is replicated. record.c describes the encodings of its values. Loading verifies each reference at the later row.
 *
 *   d APP                a cause and the definition
 *   e                    empty; modified when a freeze is set or lifted. This row, `f` and `o` need SM_EVIDENCE_LEVEL.
 *   f PREFIX             a freeze: u64 duration_ms and a cause; lock_index: its ends_ms
 *   g                    empty; modified by the last deletion of an app, and by a restore
 *   h APP                the hold, unless it is empty; lock_index: its due_index. Since SM_GUARANTEES_LEVEL.
 *   i NODE 0 ID          an incarnation: u64 number, u64 sequence, u64 restarts, u32 digest, u8 state, and
 *                        since SM_EVIDENCE_LEVEL u64 exits unless that is 0;
 *                        lock_index: the time of its last change. Since SM_GUARANTEES_LEVEL.
 *   l LAYER              the cause of the last change to a key in it; exists while a definition has this layer
 *   o APP                u64 number of the version that may pass the freezes that are older than the row
 *   p APP                the rollout (rollout.c); lock_index: its cause_index. Every app with a policy has this row.
 *   r APP 0 NODE 0 ID    the outcome of a report; lock_index: its joined_ms, or since SM_INCONCLUSIVE_LEVEL
 *                        APP_WAS_UNWELL plus its unwell_ms
 *   s APP 0 NODE 0 ID    the assignment: u64 number, u8 progress, u8 reason, u8 health_before, and since
 *                        SM_GUARANTEES_LEVEL u32 slot, u8 flags; lock_index: since_ms
 *   t APP 0 NODE 0 ID    the detail of the report, unless it is empty
 *   u APP 0 NODE 0 ID    a vacancy: u64 left_ms, u64 joined_ms and an assignment; lock_index: since_ms
 *   v APP 0 NUMBER 0     the document of a version; NUMBER is a big-endian u64
 *   v APP 0 NUMBER 1     the rest of that version; lock_index: its cause_index; flags: its standing
 *   w APP                the status: u64 stable_number, u64 unpromoted_number, u64 last_number, u64 stable_index,
 *                        u8 fault, detail; for its indexes, see struct app_status
 *   x APP 0 UUID         the runs of a version, which may have been erased: u8 start, u64 exits_count,
 *                        u64 last_exit_wall_ms. Since SM_EVIDENCE_LEVEL.
 *
 * Only the status has a log index in its value, so a restore renumbers the other rows without rewriting them. The
 * lock_index of a `d` or `l` row is 0, or the modify_index that it had in the restored backup.
 *
 * `orders` has secondary indexes that are derived from `rows`:
 *
 *   a APP 0 NUMBER PROGRESS NODE 0 ID    the instance has this assignment
 *   b APP                    the app is unsettled
 *   d TIME i NODE 0 ID       the instance of this incarnation left the catalog at TIME, a big-endian u64
 *   f APP                    a version may have a former layer, which the definition lacks. It can be outdated.
 *   i NODE 0 ID              the name of the app that the instance reports. Deleting an app leaves these in place,
 *                            which bounds its work, so the `r` row is authoritative.
 *   n APP 0 UUID NODE 0 ID   the instance runs this version
 *   s PREDECESSOR 0 APP      the definition names this predecessor
 *   u LAYER 0 APP            the definition has this layer
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_APPS_ROWS_H
#define RK_STATEMACHINE_APPS_ROWS_H

#include "omap/omap.h"
#include "statemachine/apps/freeze.h"
#include "statemachine/apps/record.h"
#include "statemachine/apps/rollout.h"

#define APP_WAS_UNWELL (UINT64_C(1) << 63)

enum {
    APP_ROW_DEFINITION = 'd',
    APP_ROW_FREEZES_CHANGED = 'e',
    APP_ROW_FREEZE = 'f',
    APP_ROW_GONE = 'g',
    APP_ROW_HOLD = 'h',
    APP_ROW_INCARNATION = 'i',
    APP_ROW_LAYER = 'l',
    APP_ROW_PASS = 'o',
    APP_ROW_ROLLOUT = 'p',
    APP_ROW_REPORT = 'r',
    APP_ROW_ASSIGNMENT = 's',
    APP_ROW_DETAIL = 't',
    APP_ROW_VACANCY = 'u',
    APP_ROW_VERSION = 'v',
    APP_ROW_STATUS = 'w',
    APP_ROW_RUNS = 'x',

    APP_ORDER_ASSIGNED = 'a',
    APP_ORDER_UNSETTLED = 'b',
    APP_ORDER_DEPARTED = 'd',
    APP_ORDER_FORMER = 'f',
    APP_ORDER_INSTANCE = 'i',
    APP_ORDER_RUNNING = 'n',
    APP_ORDER_SUCCESSOR = 's',
    APP_ORDER_USER = 'u',
};
enum app_version_part { APP_PART_DOCUMENT, APP_PART_REST };
enum { APP_VERSION_SUFFIX_SIZE = 9 };

/* -- keys -- */

/* Longer than any stored key. A key that does not fit is truncated, and therefore matches no row. */
struct app_key {
    uint32_t size;
    uint8_t bytes[768];
};

/* Each returns the key that it has built in *key. */
struct rk_bytes sm_app_key(struct app_key *key, uint8_t row, struct rk_bytes name);
/* The key ends with NAME 0. */
struct rk_bytes sm_app_key_prefix(struct app_key *key, uint8_t row, struct rk_bytes name);
struct rk_bytes sm_app_key_add(struct app_key *key, struct rk_bytes more);
struct rk_bytes sm_app_key_add_instance(struct app_key *key, struct rk_bytes node,
                                        struct rk_bytes id);
struct rk_bytes sm_app_key_of_report(struct app_key *key, uint8_t row,
                                     const struct sm_app_report *report);
struct rk_bytes sm_app_key_of_version(struct app_key *key, struct rk_bytes name, uint64_t number,
                                      enum app_version_part part);
/* The prefix of the instances that run a version. */
struct rk_bytes sm_app_key_of_running(struct app_key *key, struct rk_bytes name,
                                      const struct rk_uuid *id);
/* The prefix of the instances with such an assignment. */
struct rk_bytes sm_app_key_of_assigned(struct app_key *key, struct rk_bytes name, uint64_t number,
                                       enum sm_app_progress progress);

/* Returns what follows the first `size` bytes. */
static inline struct rk_bytes sm_app_key_rest(struct rk_bytes key, uint32_t size)
{
    return (struct rk_bytes){.data = key.data + size, .size = key.size - size};
}
/* `key` ends with a version's number and part. */
uint64_t sm_app_key_number(struct rk_bytes key);

/* -- rows -- */

/* Returns false, leaving *ret untouched, if there is no such row. */
bool sm_app_row_find(const struct omap_node *rows, struct rk_bytes key, struct omap_entry *ret);
/* The same for an item, which may be NULL and must have the prefix. */
bool sm_app_row_read(const struct omap_item *item, struct rk_bytes prefix, struct omap_entry *ret);
struct omap_total sm_app_rows_total(const struct omap_node *rows, uint8_t row);
struct omap_total sm_app_assignments_total(const struct omap_node *rows, struct rk_bytes name);
bool sm_app_version_has_id(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                           const struct rk_uuid *id);

struct app_status {
    /* create_index: merges of an older state are ignored, because they would undo a verdict, an action or a `kv forget` */
    raft_index fence_index;
    raft_index modify_index; /* the index of SM_TOPIC_APP */
    raft_index merged_index; /* lock_index */
    raft_index good_index;   /* flags: merged_index of the last merge without a fault */
    raft_index stable_index;
    uint64_t stable_number;
    uint64_t unpromoted_number;
    uint64_t last_number; /* of the newest version, which may have been erased */
    enum sm_app_fault fault;
    struct rk_bytes fault_detail;
};
/* The flags of an assignment. */
enum { APP_HAS_STOPPED = 1, APP_WAS_CHOSEN = 2, APP_IS_JOB = 4, APP_IS_STOP_DUE = 8 };
enum { APP_STATUS_FIXED_SIZE = 33, APP_ROLLOUT_SIZE_MIN = 71, APP_ROLLOUT_TAIL_SIZE = 52 };

/* The version that the last merge without a fault produced. */
static inline uint64_t sm_app_current_number(const struct app_status *status)
{
    return status->unpromoted_number > 0 ? status->unpromoted_number : status->stable_number;
}

/* Returns false if the row is invalid. */
bool sm_app_status_read(const struct omap_entry *row, struct app_status *ret);
/* Returns zeros if there is no such app. */
struct app_status sm_app_status_get(const struct omap_node *rows, struct rk_bytes name);

/* read.c: compares the apps, the versions and the rejections. */
bool sm_app_reports_are_equal(const struct sm_app_report *a, const struct sm_app_report *b);

/* hold.c: returns zeros if the app has none. */
struct sm_app_hold sm_app_hold_get(const struct omap_node *rows, struct rk_bytes name);

/* freeze.c: returns false if the row is invalid. */
bool sm_freeze_read(const struct omap_entry *row, struct sm_freeze *ret);

/* -- rollout.c -- */

void sm_rollout_write(struct rk_buf *out, const struct sm_rollout *rollout);
void sm_rollout_tail_write(struct rk_buf *out, const struct sm_rollout *rollout);
/* Returns false if the row is invalid. */
bool sm_rollout_read(const struct omap_entry *row, struct sm_rollout *ret);
/* Updates chosen_count and ready_count of an active rollout. */
void sm_rollout_count(const struct sm_root *root, struct rk_bytes name, struct sm_rollout *rollout);
/* Counts the assignments of a version with this progress, or all of them for SM_APP_UNASSIGNED. O(log n). */
uint64_t sm_app_assigned_count(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                               enum sm_app_progress progress);

/* -- instance.c -- */

/* Returns false if the row is invalid. */
bool sm_app_assignment_read(const struct omap_entry *row, struct sm_app_assignment *ret);
bool sm_app_vacancy_read(const struct omap_entry *row, struct sm_app_vacancy *ret);
/* Like sm_app_vacancy_next(), but finds the assignments of the instances that are in the catalog. */
bool sm_app_assigned_next(const struct sm_root *root, struct rk_bytes name,
                          struct sm_app_vacancy *it);
/* Whether the instance has applied its assigned version, and is not ready yet. */
bool sm_app_is_proving(const struct sm_root *root, const struct sm_app_report *report,
                       const struct sm_app_assignment *assignment);

/* A summary of an instance's checks. See struct sm_app_instance. */
struct app_checks {
    enum sm_app_health health;
    struct rk_bytes output;
    enum sm_app_health own_health;
    bool is_silent;
    raft_index oldest_index; /* the lowest modify_index of those that can give evidence, or 0 */
};
struct app_checks sm_app_checks_read(const struct registry_root *root,
                                     const struct registry_item *instance);
bool sm_app_checks_are_evidence(const struct app_checks *checks,
                                const struct sm_app_assignment *assignment);
bool sm_app_check_is_probed(const struct registry_item *check);

#endif
