/* GET /v1/status/findings: the problems that this node can see. It reads from memory and needs no leader. */
#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/catalog/kept_maintenance.h"
#include "api/cluster/api_members.h"
#include "api/cluster/idempotency_finding.h"
#include "api/cluster/quota_finding.h"
#include "api/findings/rules.h"
#include "api/kv/session_share.h"
#include "api/router.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/heap.h"
#include "base/net/local_proxy.h"

enum { NAMED_APPS_MAX = 20, POLICIES_SHORT_COUNT = PROXY_POLICIES_MAX * 4 / 5 };

static void policies_check(const struct sm_root *root, struct findings *findings)
{
    const uint64_t count = acl_count(root->registry.rows, ACL_POLICIES);

    if (count >= POLICIES_SHORT_COUNT) {
        findings_add(findings, finding_of(FINDING_POLICIES, "",
                                          "there are %llu, and new machines get no name from %d on",
                                          (unsigned long long)count, PROXY_POLICIES_MAX));
    }
}

static struct finding app_finding(const struct rk_app_alert *alert)
{
    static const struct {
        const char *state;
        enum finding_kind kind;
        const char *evidence;
        const char *remedy;
    } rows[] = {
        {"broken", FINDING_APP_BROKEN, "its layers cannot be merged", "Repair the layer"},
        {"stalled", FINDING_APP_STALLED, "no other instance may switch", "Repair the instances"},
        {"failed", FINDING_APP_FAILED, "its settings are held back, or a rollback has failed",
         "Revert or correct the change"},
        {"stuck", FINDING_APP_STUCK, "a step is overdue, or a predecessor blocks it",
         "Supply what is missing"},
    };
    size_t i = 0;

    while (i + 1 < RK_COUNT_OF(rows) && strcmp(rows[i].state, alert->state) != 0) {
        i++;
    }
    struct finding finding = finding_of(rows[i].kind, alert->name, "%s", rows[i].evidence);
    FINDING_SET(finding.quorum_remedy, "%s that `raftkv app status %s` names.", rows[i].remedy,
                alert->name);
    return finding;
}

/* The metrics give the same token the number of these apps, but not the names that it may not read. */
static void apps_check(struct rk_meters *meters, const struct api_access *access,
                       struct findings *findings)
{
    uint32_t named_count = 0;

    rk_meters_lock(meters);
    for (uint32_t i = 0; i < meters->app_alerts.count; i++) {
        const struct rk_app_alert *alert = &meters->app_alerts.items[i];
        if (named_count < NAMED_APPS_MAX &&
            access_shows(access, ACL_APP, rk_bytes_of(alert->name))) {
            findings_add(findings, app_finding(alert));
            named_count++;
        }
    }
    const uint32_t others_count = meters->app_alerts.count - named_count;
    rk_meters_unlock(meters);
    if (others_count > 0) {
        findings_add(findings,
                     finding_of(FINDING_APPS_UNNAMED, "", "%u of their problems %s not listed",
                                others_count, others_count == 1 ? "is" : "are"));
    }
}

static void findings_render(const struct findings *findings, struct rk_json *json)
{
    rk_json_member_array_begin(json, "findings");
    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        rk_json_object_begin(json);
        finding_render(finding, json);
        rk_json_member_text(json, "quorum_remedy", finding->quorum_remedy);
        rk_json_member_bool(json, "secondhand", finding->is_secondhand);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

/* Lets members be compared without showing the networks. Their order does not matter. */
static uint32_t networks_digest(const struct rk_networks *networks)
{
    uint32_t digest = 0;

    for (uint32_t i = 0; i < networks->count; i++) {
        digest += rk_crc32c(0, &networks->network[i], sizeof(networks->network[i]));
    }
    return digest;
}

/* Unless `is_local`, another member may have forwarded the request without its token, so apps are left out. */
static void respond(struct api_call *call, const struct node_view *node, bool is_local,
                    struct http_response *response)
{
    const bool is_leader = node->has_leader && node->leader == node->node_id;
    struct findings *findings = rk_heap_alloc(sizeof(*findings));
    struct rk_json json;

    findings_clear(findings);
    rules_check_self(node, findings);
    if (is_leader) {
        rules_check_members(node, findings);
    }
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "node", node->node_name);
    rk_json_member_bool(&json, "is_leader", is_leader);
    if (is_leader) {
        rk_json_member_u64(&json, "failure_tolerance", rules_spare_voters(node));
    }
    if (is_local && node->meters != NULL) {
        apps_check(node->meters, call->access, findings);
        idempotency_finding_check(call->root, findings);
        session_share_check(call->root, findings);
        policies_check(call->root, findings);
        quota_finding_check(call->root, findings);
        kept_maintenance_check(call, findings);
        rk_json_member_u64(&json, "time_ms", rk_wall_ms());
        rk_json_member_u64(&json, "uptime_ms",
                           (rk_monotonic_us() - node->meters->started_us) / 1000);
        rk_json_member_u64(&json, "cluster_age_ms", call->root->time_ms);
        rk_json_member_u64(&json, "trusted_proxies_digest",
                           networks_digest(&call->options->trusted_proxies));
    }
    findings_render(findings, &json);
    rk_json_object_end(&json);
    rk_heap_free(findings);
}

static enum api_action findings_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    if (call->parameters.consistent) {
        return admin_look(call, response);
    }
    respond(call, node, true, response);
    return API_RESPOND;
}

static void findings_finish(struct api_call *call, const struct admin_outcome *outcome,
                            const struct node_view *node, struct http_response *response)
{
    (void)outcome;
    respond(call, node, false, response);
}

const struct api_route findings_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/status/findings",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(consistent),
     .begin = findings_begin,
     .finish_admin = findings_finish},
    {.path = NULL},
};
