/* inventory.h -- everything in a cluster except its keys: ACL objects, prepared queries and the catalog.
 *
 * Objects have the shape of Consul's HTTP API. A service has one more member, "Node", the name of its node.
 *
 * Thread: the main one. Memory: jansson; inventory_done() frees.
 */
#ifndef RK_CLI_MIGRATE_INVENTORY_H
#define RK_CLI_MIGRATE_INVENTORY_H

#include <jansson.h>

#include "cli/migrate/report.h"

#define MANAGEMENT_POLICY_ID "00000000-0000-0000-0000-000000000001"
#define ANONYMOUS_TOKEN_ID   "00000000-0000-0000-0000-000000000002"
#define HIDDEN_SECRET        "<hidden>"

struct inventory {
    /* For each kind, a JSON object that maps an ID to its object. The ID of a service or check is NODE/ID. */
    json_t *objects[ITEM_OBJECT_KINDS_COUNT];
    json_t *agents; /* has a member for each node that runs a Consul agent */
    json_t *others; /* maps the name of a kind that RaftKV does not migrate to a count */
    bool has_acls_disabled;
};

void inventory_init(struct inventory *inventory);
void inventory_done(struct inventory *inventory);

/* Keeps a reference to `object`. What belongs to a peer or to an Enterprise namespace is only counted. */
void inventory_add(struct inventory *inventory, enum item_kind kind, json_t *object);
void inventory_count_others(struct inventory *inventory, const char *name, size_t count);
/* Returns true, and counts the item as left out, unless it is in the default namespace of the default partition. */
bool inventory_count_if_foreign(struct inventory *inventory, enum item_kind kind,
                                struct rk_bytes namespace, struct rk_bytes partition);

/* The inventory's object that has the same ID as `object`; NULL: none. */
json_t *inventory_find(const struct inventory *inventory, enum item_kind kind,
                       const json_t *object);

/* The member of an object of this kind that holds its ID. */
const char *inventory_id_member(enum item_kind kind);

/* Reports an object under its name and ID. */
void inventory_report(struct report *report, enum item_kind kind, enum item_outcome outcome,
                      const json_t *object, const char *reason);
/* Reports that the object is copied without a field. This does not count in the totals of the object's kind. */
void inventory_report_field(struct report *report, enum item_kind kind, const json_t *object,
                            const char *field);

/* A new JSON string with `text` in lower case. Consul ignores the case of UUIDs and of node names. */
json_t *lower_case_new(const char *text);

#endif
