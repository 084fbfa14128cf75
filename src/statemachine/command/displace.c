#include "statemachine/command/displace.h"

#include "base/net/origin.h"
#include "registry/check.h"
#include "registry/endpoint.h"
#include "registry/life.h"
#include "registry/mark.h"
#include "registry/probed.h"
#include "registry/sidecar.h"
#include "statemachine/access/authorize.h"
#include "statemachine/apps/apps.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

enum {
    FOUND_SIZE_MAX = REGISTRY_ENDPOINT_SEARCH_MAX * 2 * (4 + REGISTRY_NAME_SIZE_MAX),
    DENIAL_SIZE_MAX = 4096,
};

bool sm_displace_is_new(const struct sm *sm, const struct registry_registration *it)
{
    static const uint8_t identity[] = {REGISTRY_SERVICE_NAME, REGISTRY_SERVICE_ADDRESS,
                                       REGISTRY_SERVICE_PORT};
    const struct registry_root root = sm_registry(sm);
    struct registry_record record;
    struct registry_item old;

    if (it->service_id.size == 0 ||
        !registry_record_read(REGISTRY_SERVICE, it->service_record, &record)) {
        return false;
    }
    bool is_new = !registry_get(&root, REGISTRY_SERVICE, it->node, it->service_id, &old);
    for (size_t i = 0; i < sizeof(identity) && !is_new; i++) {
        is_new = rk_bytes_compare(record.fields[identity[i]], old.record.fields[identity[i]]) != 0;
    }
    return is_new;
}

/* The caller needs the rights for a deregistration. Without them the registration still succeeds. */
static bool is_authorized(const struct sm *sm, const struct acl_rights *caller,
                          struct rk_bytes node, struct rk_bytes id)
{
    const struct sm_command command = {
        .type = SM_COMMAND_DEREGISTER,
        .deregister = {.kind = REGISTRY_SERVICE, .node = node, .id = id}};
    const struct sm_root root = sm_view(sm);
    struct rk_buf denial;

    if (caller == NULL) {
        return true;
    }
    /* The registration that raises the cluster to feature level 5 is not yet marked as strict. */
    struct acl_rights rights = *caller;
    rights.is_strict = true;
    rk_buf_init(&denial, DENIAL_SIZE_MAX);
    const bool is_allowed = sm_authorize_command(
        &(struct sm_authorizer){.rights = &rights, .root = &root, .why = &denial}, &command);
    rk_buf_done(&denial);
    return is_allowed;
}

static bool is_registered_by(const struct registry_registration *it, struct rk_bytes node,
                             struct rk_bytes id)
{
    return rk_bytes_compare(node, it->node) == 0 &&
           (rk_bytes_compare(id, it->service_id) == 0 || rk_bytes_compare(id, it->sidecar.id) == 0);
}

/* --- the exceptions below SM_LIFE_LEVEL, for the replay of stored logs --- */

/* The address of a catalog node, which the registration may be about to create. */
static struct rk_bytes node_address(const struct registry_root *root,
                                    const struct registry_registration *it, struct rk_bytes name)
{
    struct registry_item node;

    return registry_get(root, REGISTRY_NODE, name, REGISTRY_BYTES(""), &node) ||
                   registry_record_read(REGISTRY_NODE, it->node_record, &node.record)
               ? registry_text(&node.record, REGISTRY_NODE_ADDRESS)
               : REGISTRY_BYTES("");
}

/* Reads a check's target, and fills in what `localhost` stands for, as the prober does. */
static bool target_resolve(const struct registry_record *check,
                           const struct registry_record *service, struct rk_bytes of_node,
                           struct registry_target *ret)
{
    const struct rk_bytes own = registry_text(service, REGISTRY_SERVICE_ADDRESS);
    const bool connects = registry_target_read(check, service, ret);

    if (ret->host.size == 0 || registry_host_is_local(ret->host)) {
        const bool is_origin =
            own.size > 0 && rk_bytes_compare(own, registry_text(check, REGISTRY_CHECK_ORIGIN)) == 0;
        ret->host = is_origin ? own : of_node;
    }
    return connects;
}

/* A successor may add its check later, or have only a TTL. */
static bool is_unchecked_twin(const struct registry_registration *it,
                              const struct registry_record *other)
{
    struct registry_record record;
    struct rk_bytes bytes;
    struct rk_bytes id;

    for (struct rk_bytes rest = it->checks; registry_check_next(&rest, &id, &bytes);) {
        if (registry_record_read(REGISTRY_CHECK, bytes, &record) &&
            registry_check_connects(&record)) {
            return false;
        }
    }
    return registry_record_read(REGISTRY_SERVICE, it->service_record, &record) &&
           rk_bytes_compare(record.fields[REGISTRY_SERVICE_NAME],
                            other->fields[REGISTRY_SERVICE_NAME]) == 0 &&
           rk_bytes_compare(record.fields[REGISTRY_SERVICE_TAGS],
                            other->fields[REGISTRY_SERVICE_TAGS]) == 0;
}

static bool has_target(const struct registry_root *root, const struct registry_registration *it,
                       const struct registry_target *wanted)
{
    struct registry_record service;
    struct registry_record check;
    struct registry_target target;
    struct rk_bytes record;
    struct rk_bytes id;
    bool is_found = false;

    if (!registry_record_read(REGISTRY_SERVICE, it->service_record, &service)) {
        return false;
    }
    for (struct rk_bytes rest = it->checks;
         !is_found && registry_check_next(&rest, &id, &record);) {
        is_found = registry_record_read(REGISTRY_CHECK, record, &check) &&
                   target_resolve(&check, &service, node_address(root, it, it->node), &target) &&
                   target.tag == wanted->tag && target.port == wanted->port &&
                   rk_host_equal(target.host, wanted->host) &&
                   rk_bytes_compare(target.path, wanted->path) == 0;
    }
    return is_found;
}

/* Whether the instance is another role of a running server, such as the "primary" of a standby database. If the
 * registration checks the same target, the answer comes from a successor that is warming up. */
static bool is_other_role(const struct registry_root *root, const struct registry_registration *it,
                          struct rk_bytes node, struct rk_bytes id)
{
    struct registry_item instance;
    struct registry_item check;
    struct registry_target target;
    struct registry_walk walk;

    registry_walk_checks(&walk, root, node, id);
    while (registry_walk_next(&walk, &check)) {
        if (registry_check_cause(&check) == REGISTRY_CAUSE_STANDBY &&
            registry_get(root, REGISTRY_SERVICE, node, id, &instance) &&
            target_resolve(&check.record, &instance.record, node_address(root, it, node),
                           &target) &&
            !has_target(root, it, &target) && !is_unchecked_twin(it, &instance.record)) {
            return true;
        }
    }
    return false;
}

/* Whether the registration leaves this failed instance alone. */
static bool is_spared(const struct sm *sm, const struct registry_registration *it,
                      const struct registry_item *other)
{
    const struct registry_root root = sm_registry(sm);
    const struct sm_rules rules = sm_rules_at(sm->feature_level);

    return registry_life_of(&root, other).has_ttl
               ? rules.spares_unexpired_ttl
               : rules.spares_other_roles && is_other_role(&root, it, other->node, other->id);
}

/* --- displacement --- */

/* The instance may be running after all, so it keeps its registration. Returns false if it has the mark already. */
static bool instance_mark(struct sm *sm, raft_index index, const struct registry_item *instance)
{
    const struct registry_root root = sm_registry(sm);
    struct registry_fault fault;
    struct rk_buf checks;

    rk_buf_init(&checks, REGISTRY_MARKS_SIZE_MAX);
    registry_mark_put(&checks, &root, instance, REGISTRY_MARK_REPLACED, REGISTRY_BYTES(""));
    const struct registry_registration mark = {.node = instance->node,
                                               .checks = rk_buf_bytes(&checks)};
    const bool is_marked =
        checks.size > 0 && registry_register(&sm->registry, index, &mark, &fault);
    rk_buf_done(&checks);
    return is_marked;
}

static bool instance_displace(struct sm *sm, raft_index index,
                              const struct registry_registration *it, bool is_for_sidecar,
                              struct rk_bytes node, struct rk_bytes id)
{
    const struct registry_root root = sm_registry(sm);
    const struct registry_registration own = is_for_sidecar ? registry_sidecar_of(it) : *it;
    struct registry_item other;
    struct registry_item sidecar;

    if (is_registered_by(it, node, id) ||
        !registry_get(&root, REGISTRY_SERVICE, node, id, &other)) {
        return false;
    }
    const enum registry_fate fate = sm->feature_level >= SM_LIFE_LEVEL
                                        ? registry_fate_of(&root, &other, sm->registry.time_ms)
                                    : is_spared(sm, &own, &other) ? REGISTRY_STAYS
                                                                  : REGISTRY_GONE;
    if (fate == REGISTRY_STAYS || !is_authorized(sm, sm->caller, node, id)) {
        return false;
    }
    if (fate == REGISTRY_DOUBTFUL) {
        return instance_mark(sm, index, &other);
    }
    const bool has_sidecar =
        registry_sidecar_find(&root, node, id, &sidecar) && !is_registered_by(it, node, sidecar.id);
    const bool is_removed = registry_deregister(&sm->registry, index, REGISTRY_SERVICE, node, id);
    if (has_sidecar) {
        registry_sidecar_remove(&sm->registry, index, node, id);
    }
    return is_removed;
}

/* Resets the host's serfHealth to passing if only the new instances remain on it. The host then counts as
 * new, and the previous host's failure must not make these instances unhealthy. */
static void host_check_reset(struct sm *sm, raft_index index,
                             const struct registry_registration *it)
{
    const struct registry_root root = sm_registry(sm);
    struct registry_record caller;
    struct registry_walk walk;
    struct registry_item item;

    registry_walk_all(&walk, &root, REGISTRY_SERVICE, it->node);
    while (registry_walk_next(&walk, &item)) {
        if (!is_registered_by(it, item.node, item.id)) {
            return;
        }
    }
    if (registry_record_read(REGISTRY_NODE, it->node_record, &caller) &&
        registry_host_check_get(&root, it->node, &item) &&
        rk_bytes_compare(registry_text(&item.record, REGISTRY_CHECK_ORIGIN),
                         registry_text(&caller, REGISTRY_NODE_ADDRESS)) == 0) {
        registry_check_set(&sm->registry, index, &item, REGISTRY_PASSING, REGISTRY_BYTES(""));
    }
}

void sm_displace(struct sm *sm, raft_index index, const struct registry_registration *it,
                 struct rk_bytes new_id, struct rk_buf *ret_displaced)
{
    const struct registry_root root = sm_registry(sm);
    struct registry_item instance;
    struct rk_buf found;
    struct rk_bytes node;
    struct rk_bytes id;
    bool is_host_reused = false;

    if (!registry_get(&root, REGISTRY_SERVICE, it->node, new_id, &instance)) {
        return;
    }
    rk_buf_init(&found, FOUND_SIZE_MAX);
    registry_endpoint_find(&root, index, &instance,
                           sm->feature_level >= SM_LIFE_LEVEL ? REGISTRY_ENDPOINT_ALL
                           : sm_rules_at(sm->feature_level).ignores_declined
                               ? REGISTRY_ENDPOINT_FAILED
                               : REGISTRY_ENDPOINT_FAILED_OR_DECLINED,
                           &found);
    struct rk_bytes rest = rk_buf_bytes(&found);
    sm->apps.is_removing_failed = true;
    while (registry_part_take(&rest, &node) && registry_part_take(&rest, &id)) {
        if (instance_displace(sm, index, it, rk_bytes_compare(new_id, it->service_id) != 0, node,
                              id)) {
            is_host_reused = is_host_reused || rk_bytes_compare(node, it->node) == 0;
            rk_buf_append(ret_displaced, node.data, node.size);
            rk_buf_append_byte(ret_displaced, 0);
            rk_buf_append(ret_displaced, id.data, id.size);
            rk_buf_append_byte(ret_displaced, 0);
        }
    }
    rk_buf_done(&found);
    if (is_host_reused) {
        host_check_reset(sm, index, it);
    }
}
