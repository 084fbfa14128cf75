/* levels.h -- the rules of the state machine that depend on the feature level. Private to src/statemachine.
 *
 * A node serves only from RK_FEATURE_LEVEL_MIN on, where all rules but the newest apply. A stored log may begin at any earlier level, and
 * must replay to the state that it led to then. Replicas diverge if a released value changes, which test_replay.c would show.
 *
 * Thread: any; no state. */
#ifndef RK_STATEMACHINE_LEVELS_H
#define RK_STATEMACHINE_LEVELS_H

#include <stdbool.h>
#include <stdint.h>

/* The levels that formats, or several rules, refer to. docs/internals/on-disk-format.md lists the formats of each. */
enum {
    SM_FIRST_LEVEL = 1,    /* before any has been recorded */
    SM_VERSIONS_LEVEL = 7, /* the key history and schemas */
    SM_EVICTION_LEVEL = 8, /* eviction from the history protects quiet keys from many busy ones */
    SM_APPS_LEVEL = 9,     /* apps */
    SM_REVERT_LEVEL = 9,   /* erasure marks, and the strict rules of versions/revert.h */
    SM_TIMELINE_LEVEL = 9, /* the history's clock follows the leader's in both directions */
    SM_GUARANTEES_LEVEL = 10, /* a rollout's slots and held settings outlive it */
    SM_EVIDENCE_LEVEL = 11,   /* rollouts need evidence of success, step back, and can be frozen */
    SM_INCONCLUSIVE_LEVEL = 12, /* a rollout can pause for lack of evidence */
    SM_QUEUES_LEVEL = 14,       /* sessions wait for locks in queues */
    SM_JOURNAL_LEVEL = 15,      /* journal/journal.h */
    SM_LIFE_LEVEL = 15,         /* registry/life.h, check_owner.h and registry_host_adopt() */
};

struct sm_rules {
    bool counts_locks_exactly; /* the sessions of a failed member are batched by their true locks */
    bool protects_quiet_keys;  /* SM_EVICTION_LEVEL */
    bool reverts_strictly;     /* SM_REVERT_LEVEL */
    bool has_timeline;         /* SM_TIMELINE_LEVEL */
    bool cuts_out_excluded;    /* the history of an excluded prefix is removed as by `kv forget` */
    bool postpones_sessions;   /* the sessions of a failed check may end in later entries */
    bool
        ignores_declined; /* a check that RaftKV declines to run does not get its instance displaced */
    bool has_guarantees;       /* SM_GUARANTEES_LEVEL */
    bool spares_unexpired_ttl; /* an instance with an unexpired TTL is not displaced */
    bool releases_keep_values; /* see sm_queue_keeps_value() */
    bool releases_void_copies; /* see sm_queue_release_failed() */
    bool has_evidence;         /* SM_EVIDENCE_LEVEL */
    bool records_unwell;       /* reports record when their instances were unwell */
    bool has_lasting_freezes;  /* see apps/freeze.h */
    bool spares_other_roles;   /* a standby is not displaced by another role of its server */
    bool
        measures_recorded_keys; /* unrecorded keys do not make a recursive delete too large for the history */
    bool protects_queued_locks; /* see sm_lock_protect() */
    bool checks_acl_deletions;  /* a deletion with an index spares an object that has changed */
};

struct sm_rules sm_rules_at(uint32_t feature_level);

#endif
