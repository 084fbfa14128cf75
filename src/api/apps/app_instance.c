#include "api/apps/app_instance.h"

#include "api/catalog/catalog_checks.h"
#include "api/catalog/catalog_render.h"
#include "base/equal.h"
#include "registry/check.h"

static const struct rk_bytes empty = {.size = 0};

/* Among equally bad checks the last one is shown, because the instance's own checks follow those of its node. */
static void health_read(const struct sm_root *root, struct app_instance *instance)
{
    const struct registry_item *service = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    catalog_checks_begin(&checks, root, instance->listed);
    while (!instance->is_in_maintenance && catalog_checks_next(&checks, &check, &service)) {
        if (catalog_check_status(&check) >= instance->status) {
            instance->status = catalog_check_status(&check);
            instance->output = registry_text(&check.record, REGISTRY_CHECK_OUTPUT);
            instance->is_in_maintenance = registry_check_is_maintenance(&check);
        }
    }
}

bool app_instance_read(const struct app_view *view, const struct catalog_instance *listed,
                       struct app_instance *ret)
{
    *ret = (struct app_instance){.listed = listed, .status = REGISTRY_PASSING};
    ret->is_reporting =
        sm_app_report_get(view->root, listed->service.node, listed->service.id, &ret->report);
    if (ret->is_reporting && !rk_bytes_equal(ret->report.app, view->app.definition.name)) {
        return false;
    }
    health_read(view->root, ret);
    return true;
}

bool app_instance_is_shown(const struct app_view *view, struct rk_bytes node)
{
    return access_shows(view->access, ACL_SERVICE, view->app.definition.service) &&
           access_shows(view->access, ACL_NODE, node);
}

/* The detail may quote the rejected version. If that version is gone, it could have had any layers. */
static bool detail_is_shown(const struct api_access *access, const struct sm_app_version *rejected)
{
    return rejected->number > 0
               ? app_access_reads(access, &rejected->layers)
               : access == NULL || acl_allows_all(&access->token.rights, ACL_KEY, empty, ACL_READ);
}

static void report_render(struct rk_json *json, const struct app_view *view,
                          const struct sm_app_report *report)
{
    struct sm_app_version applied = {.number = 0};
    struct sm_app_version rejected = {.number = 0};

    (void)sm_app_version_find(view->root, view->app.definition.name, &report->applied, &applied);
    (void)sm_app_version_find(view->root, view->app.definition.name, &report->rejected, &rejected);
    rk_json_member_u64(json, "Applied", applied.number);
    app_id_render(json, "AppliedID", &report->applied);
    rk_json_member_u64(json, "Rejected", rejected.number);
    app_id_render(json, "RejectedID", &report->rejected);
    rk_json_member_text(json, "Reason", sm_app_reason_text(report->reason));
    app_text_render(json, "Detail",
                    detail_is_shown(view->access, &rejected) ? report->detail : empty);
}

void app_instance_render(struct rk_json *json, const struct app_view *view,
                         const struct app_instance *instance)
{
    const struct registry_item *service = &instance->listed->service;
    const struct rk_bytes address = registry_text(&service->record, REGISTRY_SERVICE_ADDRESS);

    rk_json_object_begin(json);
    app_text_render(json, "Node", service->node);
    app_text_render(json, "ID", service->id);
    app_text_render(json, "Address",
                    address.size > 0 ? address
                                     : registry_text(&instance->listed->node.item.record,
                                                     REGISTRY_NODE_ADDRESS));
    rk_json_member_u64(json, "Port", registry_number(&service->record, REGISTRY_SERVICE_PORT));
    rk_json_member_text(json, "Health",
                        instance->is_in_maintenance ? "maintenance"
                                                    : catalog_status_text(instance->status));
    app_text_render(json, "Output", instance->output);
    rk_json_member_bool(json, "Reporting", instance->is_reporting);
    report_render(json, view, &instance->report);
    rk_json_member_u64(json, "Target", view->app.served_number);
    rk_json_member_bool(json, "Chosen", false);
    rk_json_member_text(json, "Progress", "");
    rk_json_object_end(json);
}

void app_counts_add(struct app_counts *counts, const struct app_instance *instance,
                    const struct rk_uuid *stable_id)
{
    static const struct rk_uuid none;
    const bool is_healthy = instance->status != REGISTRY_CRITICAL;

    counts->instances++;
    counts->healthy += is_healthy;
    counts->critical += !is_healthy && !instance->is_in_maintenance;
    counts->rejecting += !rk_uuid_equal(&instance->report.rejected, &none);
    counts->outdated += is_healthy && instance->is_reporting &&
                        !rk_uuid_equal(&instance->report.applied, stable_id);
}

void app_counts_render(struct rk_json *json, const struct app_counts *counts)
{
    rk_json_name(json, "Counts");
    rk_json_object_begin(json);
    rk_json_member_u64(json, "Instances", counts->instances);
    rk_json_member_u64(json, "Healthy", counts->healthy);
    rk_json_member_u64(json, "Critical", counts->critical);
    rk_json_member_u64(json, "Rejecting", counts->rejecting);
    rk_json_member_u64(json, "Outdated", counts->outdated);
    rk_json_object_end(json);
}
