#include "api/kv/session_share.h"

#include <pthread.h>

#include "api/caller.h"
#include "api/head.h"
#include "base/clock.h"
#include "base/le.h"
#include "base/net/ledger_id.h"
#include "statemachine/sm.h"

enum { TAG_SIZE = 2, SHORT_COUNT = SM_SESSIONS_MAX / 5 * 4 }; /* refusals begin at eight ninths */

/* A hash does not give the client back, so the node remembers it. */
static pthread_mutex_t largest_lock = PTHREAD_MUTEX_INITIALIZER;
static struct ledger_client largest;

static void tag_write(const struct ledger_client *client, uint8_t tag[TAG_SIZE])
{
    rk_le_put_u16(tag, ledger_tag_of(client));
}

static uint64_t held_by(const struct sm_root *root, const struct ledger_client *client)
{
    uint8_t tag[TAG_SIZE];

    tag_write(client, tag);
    return omap_prefix_total(root->sessions, (struct rk_bytes){.data = tag, .size = TAG_SIZE})
        .count;
}

struct rk_uuid session_share_new_id(const struct api_call *call)
{
    const struct ledger_client client = head_client(call);
    struct rk_uuid id = rk_random_uuid();

    tag_write(&client, id.bytes);
    return id;
}

bool session_share_admits(const struct api_call *call)
{
    const uint64_t used = omap_total(call->root->sessions).count;

    if (used < SHORT_COUNT) {
        return true;
    }
    const struct ledger_client client = head_client(call);
    const uint64_t held = held_by(call->root, &client);
    (void)pthread_mutex_lock(&largest_lock);
    if (held >= held_by(call->root, &largest)) {
        largest = client;
    }
    (void)pthread_mutex_unlock(&largest_lock);
    return share_admits((struct share){.capacity = SM_SESSIONS_MAX, .used = used, .held = held}, 1);
}

void session_share_check(const struct sm_root *root, struct findings *findings)
{
    const uint64_t used = omap_total(root->sessions).count;
    char name[RK_IP_TEXT_SIZE];

    if (used < SHORT_COUNT) {
        return;
    }
    (void)pthread_mutex_lock(&largest_lock);
    const struct ledger_client client = largest;
    (void)pthread_mutex_unlock(&largest_lock);
    const uint64_t held = held_by(root, &client);
    findings_add(findings, finding_of(FINDING_SESSIONS, "", "%llu of %u are in use",
                                      (unsigned long long)used, SM_SESSIONS_MAX));
    if (held < used / SHARE_FACTOR) {
        return;
    }
    const char *kind = caller_id_write(client.has_token, ledger_id_of(&client).data, name);
    struct finding finding =
        finding_of(FINDING_SESSIONS, "", "%s%s holds %llu", kind, name, (unsigned long long)held);
    FINDING_SET(finding.subject, "%s", name);
    findings_add(findings, finding);
}
