#include "api/cluster/quota_finding.h"

#include <inttypes.h>

#include "base/text/typed.h"
#include "statemachine/quotas.h"

enum { FILLING_PERCENT = 80 };

static bool is_filling(uint64_t used, uint64_t limit)
{
    return limit > 0 && used * 100 >= limit * FILLING_PERCENT;
}

void quota_finding_check(const struct sm_root *root, struct findings *findings)
{
    struct sm_quota quota = {.max_size = 0};
    char prefix[QUOTA_PREFIX_SIZE_MAX + 1];
    char sizes[2][RK_SIZE_TEXT_SIZE];
    struct finding finding;

    while (sm_quota_next(root->registry.rows, &quota)) {
        const struct omap_total used = omap_prefix_total(root->kv, quota.prefix);
        FINDING_SET(prefix, "%.*s", (int)quota.prefix.size, quota.prefix.data);
        if (is_filling(used.size, quota.max_size)) {
            finding = finding_of(FINDING_QUOTA_FILLING, prefix, "%s has %s of %s (%" PRIu64 "%%)",
                                 prefix, rk_size_text(used.size, sizes[0]),
                                 rk_size_text(quota.max_size, sizes[1]),
                                 used.size * 100 / quota.max_size);
        } else if (is_filling(used.count, quota.max_keys)) {
            finding = finding_of(FINDING_QUOTA_FILLING, prefix,
                                 "%s has %" PRIu64 " of %" PRIu64 " keys (%" PRIu64 "%%)", prefix,
                                 used.count, quota.max_keys, used.count * 100 / quota.max_keys);
        } else {
            continue;
        }
        FINDING_SET(finding.quorum_remedy,
                    "Find its largest subfolders with `raftkv kv du` and "
                    "delete keys, or raise the limit with `raftkv quota set`.");
        findings_add(findings, finding);
    }
}
