/* apps.h -- reads the replicated table of apps: their definitions, merged versions and the reports of their instances.
 *
 * The state machine never parses or merges a layer. It records when the inputs of each app last changed. The leader
 * merges the apps that are stale and proposes the results (SM_COMMAND_APP_MERGED). command.h has the other commands.
 *
 * A restore keeps each app as stale or as current as it was, and gives everything the index of the restore.
 *
 * Thread: any, on a held root. Returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_APPS_APPS_H
#define RK_STATEMACHINE_APPS_APPS_H

#include "acl/rights.h"
#include "statemachine/apps/policy.h"
#include "statemachine/command.h"

enum {
    SM_APPS_MAX = 10000,
    SM_APP_NAME_SIZE_MAX = 128,
    SM_APP_LAYERS_MAX = 32,
    SM_APP_DISTINCT_LAYERS_MAX = 65536, /* of all apps together */
    SM_APP_LAYER_SIZE_MAX = 512,        /* a layer's name */
    SM_APP_PROFILE_SIZE_MAX = 255,
    SM_APP_SCHEMA_SIZE_MAX = 512 << 10,
    SM_APP_RECORD_SIZE_MAX = SM_APP_SCHEMA_SIZE_MAX + (20 << 10), /* an encoded definition */
    SM_APP_DOCUMENT_SIZE_MAX = 512 << 10,
    SM_APP_SOURCES_SIZE_MAX = 384 << 10,
    SM_APP_HOLD_SIZE_MAX = 96 << 10, /* fits in one command with the largest version */
    SM_APP_GATE_SIZE_MAX = 8 << 10,  /* and so does this, in addition */
    SM_APP_LAYER_FORMAT_MAX = 4,
    SM_APP_VERSIONS_MAX = 20,
    SM_APP_DETAIL_SIZE_MAX = 1024, /* free text of a fault or a report */
    SM_APP_KEPT_MAX = 256,         /* versions that the result of a forget names */
};

/* -- definitions -- */

/* Segments of letters, digits, '-', '_' and '.', separated by single slashes; no segment is "." or "..". */
bool sm_app_name_is_valid(struct rk_bytes name);

struct sm_app_layer {
    struct rk_bytes name; /* a key, or a folder if it ends with a slash; no NUL bytes */
    bool is_optional;
    bool is_guarded; /* the definer could write it, so writes that break the app are rejected */
    /* Only in a version: some settings are not as the layer had them at cause_index, but as in an earlier version. */
    bool is_mixed;
    uint8_t format; /* an enum settings_format; 0 if the name decides */
};
struct sm_app_layers {
    uint32_t count; /* at least 1 */
    struct sm_app_layer items[SM_APP_LAYERS_MAX];
};

static inline bool sm_app_layer_is_folder(struct rk_bytes name)
{
    return name.size > 0 && name.data[name.size - 1] == '/';
}

static inline bool sm_app_layer_has_key(struct rk_bytes layer, struct rk_bytes key)
{
    return (sm_app_layer_is_folder(layer) || key.size == layer.size) &&
           rk_bytes_has_prefix(key, layer);
}

bool sm_app_layers_have(const struct sm_app_layers *layers, struct rk_bytes name);
/* Whether `rights` may read every key of these layers. NULL may read everything. */
bool sm_app_layer_is_readable(const struct acl_rights *rights, struct rk_bytes name);
bool sm_app_layers_are_readable(const struct acl_rights *rights,
                                const struct sm_app_layers *layers);

struct sm_app_definition {
    struct rk_bytes name;
    struct rk_bytes service; /* registry_name_is_legal() */
    struct rk_bytes profile; /* may be empty */
    struct rk_bytes schema;  /* JSON text; may be empty */
    struct sm_app_layers layers;
    struct sm_app_policy policy;

    /* Options, each of which needs SM_GUARANTEES_LEVEL. */
    bool is_service_granted; /* whoever chose the service could write it (access/app_identity.h) */
    bool is_service_denied;  /* they could not */
    bool is_spring;          /* the layers are merged by Spring's rules */
    bool keeps_order;        /* members stay in the order of the layers */
    struct rk_bytes after;   /* the name of the predecessor (chain.h); may be empty */
};

static inline bool sm_app_has_policy(const struct sm_app_definition *definition)
{
    return definition->policy.steps.count > 0;
}

/* Whether the definition is within the limits above and names no layer twice. Only then can it be proposed. */
bool sm_app_definition_is_valid(const struct sm_app_definition *definition);
/* Appends the record of SM_COMMAND_APP_SET, which does not contain the name. */
void sm_app_definition_encode(const struct sm_app_definition *definition, struct rk_buf *buf);

/* Whether `definition` differs from `old` at most in its policy, its predecessor and the record of the definer's permissions. */
bool sm_app_definition_is_like(const struct sm_app_definition *definition,
                               const struct sm_app_definition *old);

/* -- apps -- */

/* The values are stored on disk. */
enum sm_app_fault {
    SM_APP_OK,
    SM_APP_LAYER_MISSING,
    SM_APP_SYNTAX,
    SM_APP_SCHEMA,
    SM_APP_LIMIT,
    SM_APP_NO_SPACE,
};
/* "", "missing-layer", "syntax", "schema", "limit" or "no-space". */
const char *sm_app_fault_text(enum sm_app_fault fault);

/* What the last merge left out. All zeros below SM_GUARANTEES_LEVEL. */
struct sm_app_hold {
    struct rk_bytes record; /* opaque here (apps/held.h); has names and digests, but no values */
    bool has_held;          /* the record holds settings back */
    bool is_deferred;       /* changes of the keys wait for the running rollout */
    raft_index due_index;   /* of the entry since which another merge is needed, or 0 */

    /* For an app with a predecessor. */
    bool is_waiting;             /* changes of the keys wait for a predecessor */
    bool inherits;               /* settings are held back because a predecessor holds them */
    bool is_promoted;            /* the next merge overrides the first of those two that applies */
    struct rk_bytes gate_report; /* opaque here (apps/gate_report.h) */
};

/* Whether the last merge left the changes of the keys for later, so that neither a version nor the record has them. */
static inline bool sm_app_hold_postpones(const struct sm_app_hold *hold)
{
    return hold->is_deferred || hold->is_waiting;
}

static inline bool sm_app_hold_is_empty(const struct sm_app_hold *hold)
{
    return hold->record.size == 0 && hold->gate_report.size == 0 && !sm_app_hold_postpones(hold) &&
           hold->due_index == 0;
}

struct sm_app {
    struct sm_app_definition definition;
    raft_index create_index;
    raft_index modify_index; /* of the definition */
    /* last_applied of the state that was merged last, successfully or not; 0: not yet */
    raft_index merged_index;
    uint64_t stable_number; /* the stable version; 0: no version yet */
    /* The candidate, or a version that is held back and that `hold` does not account for yet; otherwise 0. */
    uint64_t unpromoted_number;
    /* The latest index at which the layers are known to have merged into the stable document; 0 after a restore. */
    raft_index stable_index;
    enum sm_app_fault fault;      /* of that merge; a new definition clears it */
    struct rk_bytes fault_detail; /* may quote the layers of the current definition */
    struct sm_app_hold hold;
};

/* The functions that return false leave *ret untouched. */
bool sm_app_get(const struct sm_root *root, struct rk_bytes name, struct sm_app *ret);
/* Finds the next app by name, or the first if `after` is empty. */
bool sm_app_next(const struct sm_root *root, struct rk_bytes after, struct sm_app *ret);
uint64_t sm_apps_count(const struct sm_root *root);

/* -- versions -- */

/* The values are stored on disk. */
enum sm_app_standing {
    SM_APP_PROMOTED,   /* it is or was the stable version */
    SM_APP_UNPROMOTED, /* it has only been a candidate */
    SM_APP_WITHDRAWN,  /* it was stable until a rollback */
};

struct sm_app_version {
    enum sm_app_standing standing;
    uint64_t number;        /* from 1 */
    struct rk_uuid id;      /* random, chosen by the leader */
    raft_index index;       /* of the entry that created it, or of the restore */
    raft_index cause_index; /* of the write or definition that caused it; 0 after a restore */
    uint64_t wall_ms;
    struct sm_author author; /* of the cause */
    struct sm_app_layers layers;
    struct rk_bytes document; /* minified JSON object with sorted members */
    struct rk_bytes sources;  /* opaque here; says where each setting comes from */
};

bool sm_app_version_get(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                        struct sm_app_version *ret);
bool sm_app_version_find(const struct sm_root *root, struct rk_bytes name, const struct rk_uuid *id,
                         struct sm_app_version *ret);
/* Newest first: pass UINT64_MAX, then ret->number. */
bool sm_app_version_before(const struct sm_root *root, struct rk_bytes name, uint64_t number,
                           struct sm_app_version *ret);
/* Appends the `version` of a rollback (struct sm_command_app_control): the layers, sources and document. */
void sm_app_content_encode(const struct sm_app_version *version, struct rk_buf *buf);
/* Counts the reports that have this version as `applied`. O(log n). */
uint64_t sm_app_running_count(const struct sm_root *root, struct rk_bytes name,
                              const struct rk_uuid *id);
/* Whether the version is stable, pending, assigned or running. Such a version is never evicted or erased. */
bool sm_app_version_is_in_use(const struct sm_root *root, struct rk_bytes name,
                              const struct sm_app_version *version);
/* The newest version before `number` that was stable and has not been rolled back, or 0. */
uint64_t sm_app_stable_before(const struct sm_root *root, struct rk_bytes name, uint64_t number);

/* -- reports -- */

/* "", "invalid", "exited", "unhealthy" or "error". */
const char *sm_app_reason_text(enum sm_app_reason reason);
bool sm_app_report_get(const struct sm_root *root, struct rk_bytes node, struct rk_bytes service_id,
                       struct sm_app_report *ret);

/* -- inputs -- */

/* The last change of the app's inputs: its definition, or a write or deletion of a key in one of its layers. */
struct sm_app_cause {
    raft_index index;
    uint64_t wall_ms; /* 0: the change had no annotation, like an expiry */
    struct sm_author author;
};
struct sm_app_cause sm_app_cause(const struct sm_root *root, const struct sm_app *app);
/* The index of the last change to a key in the layer, or 0 if no definition has the layer. */
raft_index sm_app_layer_index(const struct sm_root *root, struct rk_bytes layer);
/* The index that a merge must have seen: that of the cause, hold.due_index, or sm_app_chain_index(). */
raft_index sm_app_due_index(const struct sm_root *root, const struct sm_app *app);
/* sm_app_due_index() > app->merged_index */
bool sm_app_is_stale(const struct sm_root *root, const struct sm_app *app);
/* The highest cause index of all apps, or 0. It can fall when an app is deleted. O(log n). */
raft_index sm_apps_input_index(const struct sm_root *root);

/* The visits stop and return false when `visit` does. */
/* Visits the apps with a layer that is `key` or a folder above it; with is_prefix, also those with a layer below it.
 * An app is visited once for each such layer. */
bool sm_apps_visit_users(const struct sm_root *root, struct rk_bytes key, bool is_prefix,
                         bool (*visit)(void *context, struct rk_bytes app_name), void *context);
/* Visits the apps whose inputs changed after `index`, perhaps repeatedly, without scanning the others. */
bool sm_apps_visit_changed(const struct sm_root *root, raft_index index,
                           bool (*visit)(void *context, struct rk_bytes app_name), void *context);

/* -- results of merges -- */

/* How a result compares with the pending version, or with the stable one if none is pending. */
enum sm_app_change {
    SM_APP_KEEP_VERSION,   /* same document and provenance, or a fault */
    SM_APP_NEW_PROVENANCE, /* same document: replaces only `layers` and `sources` */
    SM_APP_NEW_VERSION,    /* a candidate if the app has a policy and a stable version */
    /* The stable document again, with its new provenance. It cancels a rollout, and no version is pending any more.
     * If the hold postpones changes, the provenance is theirs and is ignored. */
    SM_APP_BACK_TO_STABLE,
};

/* An item is ignored unless the app exists with this definition_index, stable_number and unpromoted_number, and merged_index
 * is above the stored one and not below the app's last `kv forget` or, since SM_GUARANTEES_LEVEL, the end of
 * its last rollout. An app that stays stale must be merged again. */
struct sm_app_merged {
    struct rk_bytes name;
    raft_index definition_index;
    raft_index merged_index;
    uint64_t stable_number;
    uint64_t unpromoted_number;
    enum sm_app_fault fault;
    struct rk_bytes fault_detail;
    /* So many of the newest versions are kept, and also every older one that is in use. It is
     * SM_APP_VERSIONS_MAX, or less near the quota. Since SM_GUARANTEES_LEVEL, only 0 evicts the previous stable version. */
    uint8_t keep;
    enum sm_app_change change;
    /* `number`, `index` and `standing` are assigned when it is applied. */
    struct sm_app_version version;
    bool has_hold; /* the merge has considered what is held back; needs SM_GUARANTEES_LEVEL */
    struct sm_app_hold hold; /* the stored record stays after a fault, and if it postpones */
};
void sm_app_merged_append(const struct sm_app_merged *merged, struct rk_buf *items);
uint32_t sm_app_merged_size(const struct sm_app_merged *merged);
/* Consumes one item from *rest. Returns false at the end, or if the item is invalid. */
bool sm_app_merged_next(struct rk_bytes *rest, struct sm_app_merged *ret);

/* -- blocking queries -- */

struct sm_topic_state sm_app_topic_state(const struct sm_root *root, const struct sm_topic *topic);
/* At least the index of the app's topic for every instance, so that all readers can share a response. */
raft_index sm_app_document_index(const struct sm_root *root, struct rk_bytes name);
raft_index sm_apps_index(const struct sm_root *root);          /* of SM_TOPIC_APPS; never 0 */
raft_index sm_apps_deletion_index(const struct sm_root *root); /* of the last deleted app, or 0 */
/* Visits the existing apps whose SM_TOPIC_APP changed after `index`. */
bool sm_apps_visit_modified(const struct sm_root *root, raft_index index,
                            bool (*visit)(void *context, struct rk_bytes app_name), void *context);
/* Visits the apps whose hold is not empty. Only these can become stale when a freeze ends. */
bool sm_apps_visit_held(const struct sm_root *root,
                        bool (*visit)(void *context, struct rk_bytes app_name), void *context);
/* Visits the apps that may have assigned a version to an instance after `index`. */
bool sm_apps_visit_planned(const struct sm_root *root, raft_index index,
                           bool (*visit)(void *context, struct rk_bytes app_name), void *context);

/* -- kv forget --
 *
 * SM_COMMAND_KV_FORGET erases every version with a layer that overlaps the key or prefix, unless it is in use:
 * stable, pending, assigned or running. Since SM_GUARANTEES_LEVEL, it spares those without a value of the key (key_search.h).
 * It also clears fault_detail and the report details of the apps with such a layer. The result's body lists
 * the kept versions that may hold an old value, because such a layer has changed since they were merged. */

struct sm_app_kept {
    struct rk_bytes app;
    uint64_t number;
};
/* Returns the total number of those versions, of which *ret_list has the first SM_APP_KEPT_MAX. */
uint64_t sm_app_kept_read(struct rk_bytes body, struct rk_bytes *ret_list);
/* Consumes one version from *list. Returns false at the end. */
bool sm_app_kept_next(struct rk_bytes *list, struct sm_app_kept *ret);

#endif
