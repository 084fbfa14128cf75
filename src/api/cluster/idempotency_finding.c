#include "api/cluster/idempotency_finding.h"

#include "api/caller.h"
#include "base/text/typed.h"
#include "statemachine/once.h"

enum { SHORT_PERCENT = 80 }; /* refusals begin at eight ninths */

static struct finding finding_with_client(const struct sm_once_usage *usage)
{
    const bool is_token = usage->client.data[0] == SM_ONCE_CLIENT_TOKEN;
    char name[RK_IP_TEXT_SIZE];
    char size[RK_SIZE_TEXT_SIZE];
    const char *kind = caller_id_write(is_token, usage->client.data + 1, name);

    return finding_of(FINDING_IDEMPOTENCY_KEYS, "",
                      "%u%% of their room is in use, and %s%s holds %llu keys with %s",
                      usage->used_percent, kind, name, (unsigned long long)usage->client_keys_count,
                      rk_size_text(usage->client_bytes, size));
}

void idempotency_finding_check(const struct sm_root *root, struct findings *findings)
{
    const struct sm_once_usage usage = sm_once_usage(root);

    if (usage.used_percent < SHORT_PERCENT) {
        return;
    }
    if (usage.client.size > 0) {
        findings_add(findings, finding_with_client(&usage));
    } else {
        findings_add(findings, finding_of(FINDING_IDEMPOTENCY_KEYS, "",
                                          "%u%% of their room is in use", usage.used_percent));
    }
}
