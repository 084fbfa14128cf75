#include "api/apps/app_instance.h"

#include "api/catalog/catalog_view.h"

static const struct rk_bytes empty = {.size = 0};

bool app_instance_is_shown(const struct app_view *view, struct rk_bytes node)
{
    return access_shows(view->access, ACL_SERVICE, view->app.definition.service) &&
           access_shows(view->access, ACL_NODE, node);
}

/* The detail may quote the rejected version. If that version is gone, it could have had any layers. */
static bool detail_is_shown(const struct app_view *view, uint64_t rejected_number)
{
    struct sm_app_version rejected;

    if (view->access == NULL) {
        return true;
    }
    return sm_app_version_get(view->root, view->app.definition.name, rejected_number, &rejected)
               ? app_access_reads(view->access, &rejected.layers)
               : acl_allows_all(&view->access->token.rights, ACL_KEY, empty, ACL_READ);
}

static void address_render(struct rk_json *json, const struct sm_root *root,
                           const struct registry_item *item)
{
    struct rk_bytes address = registry_text(&item->record, REGISTRY_SERVICE_ADDRESS);
    struct catalog_node node;

    if (address.size == 0 && catalog_node_get(root, item->node, &node)) {
        address = registry_text(&node.item.record, REGISTRY_NODE_ADDRESS);
    }
    app_text_render(json, "Address", address);
    rk_json_member_u64(json, "Port", registry_number(&item->record, REGISTRY_SERVICE_PORT));
}

/* The ready timeout of the rollout limits how long this can last. */
static bool is_restarting(const struct sm_app_instance *instance)
{
    return instance->health == SM_APP_CRITICAL && instance->is_chosen && !instance->is_silent &&
           instance->assignment.progress == SM_APP_SWITCHING &&
           sm_app_was_healthy(&instance->assignment);
}

void app_instance_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_app_instance *instance)
{
    const struct sm_app_report *report = &instance->report;

    rk_json_object_begin(json);
    app_text_render(json, "Node", instance->item.node);
    app_text_render(json, "ID", instance->item.id);
    address_render(json, view->root, &instance->item);
    rk_json_member_text(json, "Health", sm_app_health_text(instance->health));
    app_text_render(json, "Output", instance->output);
    rk_json_member_bool(json, "Reporting", instance->is_reporting);
    rk_json_member_u64(json, "Applied", instance->applied_number);
    app_id_render(json, "AppliedID", &report->applied);
    rk_json_member_u64(json, "Rejected", instance->rejected_number);
    app_id_render(json, "RejectedID", &report->rejected);
    rk_json_member_text(json, "Reason", sm_app_reason_text(report->reason));
    app_text_render(json, "Detail",
                    detail_is_shown(view, instance->rejected_number) ? report->detail : empty);
    rk_json_member_u64(json, "Target", instance->target_number);
    rk_json_member_bool(json, "Chosen", instance->is_chosen);
    rk_json_member_text(json, "Progress", sm_app_progress_text(instance));
    if (is_restarting(instance)) {
        rk_json_member_bool(json, "Restarting", true);
    }
    rk_json_object_end(json);
}

void app_counts_add(struct app_counts *counts, const struct sm_app_instance *instance,
                    uint64_t stable_number)
{
    const bool is_live = !instance->is_silent && instance->health != SM_APP_MAINTENANCE;

    counts->instances++;
    counts->healthy += instance->health <= SM_APP_WARNING;
    counts->critical += instance->health == SM_APP_CRITICAL;
    counts->restarting += is_restarting(instance);
    counts->rejecting +=
        instance->rejected_number != 0 && instance->rejected_number == instance->target_number;
    counts->outdated +=
        is_live && instance->is_reporting && instance->applied_number != stable_number;
}

void app_counts_render(struct rk_json *json, const struct app_counts *counts)
{
    rk_json_member_object_begin(json, "Counts");
    rk_json_member_u64(json, "Instances", counts->instances);
    rk_json_member_u64(json, "Healthy", counts->healthy);
    rk_json_member_u64(json, "Critical", counts->critical);
    rk_json_member_u64(json, "Rejecting", counts->rejecting);
    rk_json_member_u64(json, "Outdated", counts->outdated);
    if (counts->restarting > 0) {
        rk_json_member_u64(json, "Restarting", counts->restarting);
    }
    rk_json_object_end(json);
}
