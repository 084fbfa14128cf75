#include "statemachine/levels.h"

struct sm_rules sm_rules_at(uint32_t feature_level)
{
    return (struct sm_rules){
        .counts_locks_exactly = feature_level >= 6,
        .protects_quiet_keys = feature_level >= SM_EVICTION_LEVEL,
        .reverts_strictly = feature_level >= SM_REVERT_LEVEL,
        .has_timeline = feature_level >= SM_TIMELINE_LEVEL,
        .cuts_out_excluded = feature_level >= 9,
        .postpones_sessions = feature_level >= 9,
        .ignores_declined = feature_level >= 9,
        .has_guarantees = feature_level >= SM_GUARANTEES_LEVEL,
        .spares_unexpired_ttl = feature_level >= 10,
        .releases_keep_values = feature_level >= 15,
        .releases_void_copies = feature_level >= 15,
        .has_evidence = feature_level >= SM_EVIDENCE_LEVEL,
        .records_unwell = feature_level >= SM_INCONCLUSIVE_LEVEL,
        .has_lasting_freezes = feature_level >= 12,
        .spares_other_roles = feature_level >= 13,
        .measures_recorded_keys = feature_level >= 15,
        .protects_queued_locks = feature_level >= 15,
        .checks_acl_deletions = feature_level >= 15,
    };
}
