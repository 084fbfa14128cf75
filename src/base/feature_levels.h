/* feature_levels.h -- the feature levels from which a format or a rule of the state machine applies.
 *
 * statemachine/feature.h explains levels. A command's own level is in its struct sm_command_kind, and
 * docs/internals/on-disk-format.md lists the formats of each level. Replicas diverge if a released value changes.
 *
 * Two more constants are private to their files:
 *   6  EXACT_LOCK_COUNT_LEVEL in statemachine/sm_catalog.c: the sessions of a failed member are batched by their true locks
 *   7  PACKING_FEATURE_LEVEL in storage/log_store_sqlite.c: the log may use database format 3 */
#ifndef RK_BASE_FEATURE_LEVELS_H
#define RK_BASE_FEATURE_LEVELS_H

enum {
    /* The level before any has been recorded. */
    RK_FEATURE_LEVEL_FIRST = 1,

    /* Updates of TTL checks. */
    SM_CHECK_SET_LEVEL = 4,

    /* The state machine can check a token's rights strictly. */
    SM_GUARDED_STRICT_LEVEL = 5,

    /* ACL objects other than basic tokens and policies. */
    ACL_EXTENDED_LEVEL = 6,

    /* The key history and schemas. */
    SM_VERSIONS_LEVEL = 7,

    /* Eviction from the history protects quiet keys from many busy ones. */
    SM_EVICTION_LEVEL = 8,

    /* Apps. */
    SM_APPS_LEVEL = 9,
    /* Reverts in batches, erasure marks, and the strict rules of statemachine/versions/revert.h. */
    SM_REVERT_LEVEL = 9,
    /* The history's clock follows the leader's in both directions. */
    SM_TIMELINE_LEVEL = 9,
    /* The history of an excluded prefix is cut out as by `kv forget`, and not record by record. */
    PURGE_EXCLUDED_LEVEL = 9,
    /* The sessions of a failed check may end in later entries. */
    POSTPONING_LEVEL = 9,
    /* The leader records its removal clocks. */
    REMOVAL_CLOCK_LEVEL = 9,
    /* A check that RaftKV declines to run is no reason to displace its instance. */
    IGNORES_DECLINED_LEVEL = 9,
    /* The command that begins a restore carries the backup's level. */
    SM_RESTORE_CARRIES_LEVEL = 9,

    /* A rollout's slots and held settings outlive it. */
    SM_GUARANTEES_LEVEL = 10,
    /* An instance with an unexpired TTL is not displaced. */
    SM_SPARES_TTL_LEVEL = 10,
    /* The built-in read-only policy. */
    ACL_READ_ONLY_LEVEL = 10,
    /* Instances with named ports. */
    REGISTRY_PORTS_LEVEL = 10,

    /* Rollouts need evidence of success, step back, and can be frozen. */
    SM_EVIDENCE_LEVEL = 11,

    /* The layers of an app can declare their format. */
    SM_APP_LAYER_FORMAT_LEVEL = 12,
    /* Schemas for formats other than JSON and YAML. */
    FORMATS_LEVEL = 12,
    /* A rollout can pause for lack of evidence, and reports record when their instances were unwell. */
    SM_INCONCLUSIVE_LEVEL = 12,
    /* The freeze of all apps does not count towards the limit, and only a command with a freeze's index shortens it. */
    SM_LASTING_FREEZES_LEVEL = 12,
    /* Each client has a share of the idempotency keys. */
    SM_ONCE_CLIENT_LEVEL = 12,
    /* The highest level to which configuring the key history raises a cluster. */
    HISTORY_LEVEL_MAX = 12,

    /* A standby is not displaced by another role of its server. */
    SM_ROLES_LEVEL = 13,

    /* Sessions wait for locks in queues. */
    SM_QUEUES_LEVEL = 14,
    /* A proxy can run the checks of its machine. */
    REGISTRY_LOCAL_LEVEL = 14,

    RK_FEATURE_LEVEL_MIN = 14, /* the lowest level at which this version serves */
    RK_FEATURE_LEVEL_MAX = 14, /* the highest level that this version supports */
};

#endif
