#include "api/catalog/catalog_wants.h"

#include <string.h>

#include "api/catalog/catalog_checks.h"
#include "registry/names.h"

/* All values of a parameter that may be given more than once. */
static void values_take(const struct api_call *call, enum api_parameter parameter,
                        struct rk_buf *ret)
{
    rk_buf_init(ret, 2 * RK_TARGET_SIZE_MAX);
    for (uint32_t i = 0; i < call->fields_count; i++) {
        if (strcmp(call->fields[i].name, parameter_name(parameter)) == 0) {
            const char *value = call->fields[i].value;
            rk_list_put(ret, rk_bytes_of(value));
        }
    }
}

void catalog_wants_init(struct catalog_wants *wants, const struct api_call *call)
{
    values_take(call, API_PARAMETER_tag, &wants->tags);
    values_take(call, API_PARAMETER_node_meta, &wants->node_meta);
    wants->access = call->access;
    wants->is_passing = call->parameters.passing;
    wants->is_expanded = call->parameters.expanded;
}

void catalog_wants_done(struct catalog_wants *wants)
{
    rk_buf_done(&wants->tags);
    rk_buf_done(&wants->node_meta);
}

bool catalog_has_tag(struct rk_bytes tags, struct rk_bytes wanted)
{
    struct rk_bytes tag;

    while (rk_list_next(&tags, &tag)) {
        if (registry_equal_in_any_case(tag, wanted)) {
            return true;
        }
    }
    return false;
}

/* "key:value"; without a colon the value is empty. */
static bool has_meta(struct rk_bytes meta, struct rk_bytes wanted)
{
    const uint8_t *colon = wanted.size == 0 ? NULL : memchr(wanted.data, ':', wanted.size);
    struct rk_bytes key = wanted;
    struct rk_bytes value = {.data = wanted.data, .size = 0};
    struct rk_bytes found;

    if (colon != NULL) {
        key.size = (uint32_t)(colon - wanted.data);
        value = (struct rk_bytes){.data = colon + 1, .size = wanted.size - key.size - 1};
    }
    return registry_map_get(meta, key, &found) && found.size == value.size &&
           (value.size == 0 || memcmp(found.data, value.data, value.size) == 0);
}

bool catalog_wants_node(const struct catalog_wants *wants, const struct catalog_node *node)
{
    const struct rk_bytes meta = registry_text(&node->item.record, REGISTRY_NODE_META);
    struct rk_bytes rest = rk_buf_bytes(&wants->node_meta);
    struct rk_bytes wanted;

    while (rk_list_next(&rest, &wanted)) {
        if (!has_meta(meta, wanted)) {
            return false;
        }
    }
    return access_shows(wants->access, ACL_NODE, node->item.node);
}

bool catalog_wants_in_any_state(const struct catalog_wants *wants,
                                const struct catalog_instance *instance)
{
    const struct rk_bytes tags = registry_text(&instance->service.record, REGISTRY_SERVICE_TAGS);
    struct rk_bytes rest = rk_buf_bytes(&wants->tags);
    struct rk_bytes wanted;

    while (rk_list_next(&rest, &wanted)) {
        if (!catalog_has_tag(tags, wanted)) {
            return false;
        }
    }
    return access_shows_service(wants->access, &instance->service) &&
           catalog_wants_node(wants, &instance->node);
}

bool catalog_wants_instance(const struct catalog_wants *wants, const struct sm_root *root,
                            const struct catalog_instance *instance)
{
    return catalog_wants_in_any_state(wants, instance) &&
           (!wants->is_passing || catalog_instance_status(root, instance) == REGISTRY_PASSING);
}
