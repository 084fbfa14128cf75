/* rows.h -- the layout of the two maps that hold apps. Private to the state machine.
 *
 * `rows` is replicated. record.c describes the encodings of its values. A row refers only to rows that sort before it.
 *
 *   d APP                a cause and the definition
 *   g                    empty; modified by the last deletion of an app, and by a restore
 *   l LAYER              the cause of the last change to a key in it; exists while a definition has this layer
 *   r APP 0 NODE 0 ID    the outcome of a report
 *   t APP 0 NODE 0 ID    the detail of that report, unless it is empty
 *   v APP 0 NUMBER 0     the document of a version; NUMBER is a big-endian u64
 *   v APP 0 NUMBER 1     the rest of that version; lock_index: its cause_index
 *   w APP                the status: u64 served_number, u8 fault, detail; for its indexes, see struct app_status
 *
 * Values hold no log indexes, so that a restore can renumber the rows without rewriting them. The lock_index of a `d`
 * or `l` row is 0, or the modify_index that it had in the restored backup.
 *
 * `orders` has secondary indexes that are derived from `rows`:
 *
 *   f APP                    a version may have a former layer, which the definition lacks. It can be outdated.
 *   i NODE 0 ID              the name of the app that the instance reports. Deleting an app leaves these in place,
 *                            which bounds its work, so the `r` row is authoritative.
 *   n APP 0 UUID NODE 0 ID   the instance runs this version
 *   u LAYER 0 APP            the definition has this layer
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_APPS_ROWS_H
#define RK_STATEMACHINE_APPS_ROWS_H

#include "omap/omap.h"
#include "statemachine/apps/record.h"

enum {
    APP_ROW_DEFINITION = 'd',
    APP_ROW_GONE = 'g',
    APP_ROW_LAYER = 'l',
    APP_ROW_REPORT = 'r',
    APP_ROW_DETAIL = 't',
    APP_ROW_VERSION = 'v',
    APP_ROW_STATUS = 'w',

    APP_ORDER_FORMER = 'f',
    APP_ORDER_INSTANCE = 'i',
    APP_ORDER_RUNNING = 'n',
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
struct rk_bytes sm_app_key_prefix(struct app_key *key, uint8_t row,
                                  struct rk_bytes name); /* NAME 0 */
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

struct app_status {
    raft_index forget_index; /* create_index: older merges are ignored */
    raft_index modify_index; /* the index of SM_TOPIC_APP */
    raft_index merged_index; /* lock_index */
    raft_index good_index;   /* flags: merged_index of the last merge without a fault */
    uint64_t served_number;
    enum sm_app_fault fault;
    struct rk_bytes fault_detail;
};
enum { APP_STATUS_FIXED_SIZE = 9 };

/* Returns false if the row is invalid. */
bool sm_app_status_read(const struct omap_entry *row, struct app_status *ret);
/* Returns zeros if there is no such app. */
struct app_status sm_app_status_get(const struct omap_node *rows, struct rk_bytes name);

#endif
