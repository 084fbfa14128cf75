#include "statemachine/tables.h"

#include <string.h>

#include "statemachine/levels.h"
#include "statemachine/versions/rows.h"

static uint64_t digest_step(uint64_t digest, uint64_t value)
{
    digest = (digest ^ value) * UINT64_C(0x9fb21c651e98df25);
    return digest ^ (digest >> 29);
}

uint64_t sm_digest_of(const struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1],
                      const struct sm_root *numbers)
{
    uint64_t digest = 0;

    for (uint32_t type = SM_IMAGE_KV; type <= SM_IMAGE_TABLE_TYPE_MAX; type++) {
        /* Skip newer tables while they are empty, so that the digest matches that of older images. */
        if (type <= SM_IMAGE_TOKENS || totals[type].count > 0) {
            digest = digest_step(digest, totals[type].digest);
        }
    }
    digest = digest_step(digest, numbers->kv_index);
    digest = digest_step(digest, numbers->session_index);
    digest = digest_step(digest, numbers->time_ms);
    digest = digest_step(digest, numbers->tombstone_floor);
    if (numbers->versions.state.is_configured) {
        uint8_t state[VERSIONS_STATE_SIZE];
        versions_state_encode(&numbers->versions.state, state);
        digest = digest_step(digest, omap_entry_hash(&(struct omap_entry){
                                         .value = {.data = state, .size = sizeof(state)}}));
    }
    /* Omit the first level, so that the digest matches versions that predate feature levels. */
    return numbers->feature_level > SM_FIRST_LEVEL ? digest_step(digest, numbers->feature_level)
                                                   : digest;
}

void sm_table_totals(const struct sm_root *root, struct omap_total ret[SM_IMAGE_TABLE_TYPE_MAX + 1])
{
    const struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1] = {
        [SM_IMAGE_KV] = omap_total(root->kv),
        [SM_IMAGE_TOMBSTONES] = omap_total(root->tombstones),
        [SM_IMAGE_TOMBSTONES_OLD] = omap_total(root->tombstones_old),
        [SM_IMAGE_LOCKS] = omap_total(root->locks),
        [SM_IMAGE_DELAYS] = omap_total(root->delays),
        [SM_IMAGE_SESSIONS] = omap_total(root->sessions),
        [SM_IMAGE_TOKENS] = omap_total(root->tokens),
        [SM_IMAGE_TTLS] = omap_total(root->ttls),
        [SM_IMAGE_CATALOG] = omap_total(root->catalog),
        [SM_IMAGE_REGISTRY] = omap_total(root->registry.rows),
        [SM_IMAGE_SCHEMAS] = omap_total(root->schemas),
        [SM_IMAGE_VERSIONS] = omap_total(root->versions.records),
        [SM_IMAGE_VERSIONS_NOTES] = omap_total(root->versions.notes),
        [SM_IMAGE_APPS] = omap_total(root->apps.rows),
        [SM_IMAGE_QUEUES] = omap_total(root->queues),
        [SM_IMAGE_JOURNAL] = omap_total(root->journal),
    };

    memcpy(ret, totals, sizeof(totals));
}

uint64_t sm_digest(const struct sm_root *root)
{
    struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1];

    sm_table_totals(root, totals);
    return sm_digest_of(totals, root);
}
