#include "registry/mark.h"

#include "base/min.h"
#include "base/net/local_proxy.h"
#include "base/time_units.h"
#include "registry/internal.h"
#include "registry/life.h"

enum { MARK_TTL_MS = 60000 };

static const struct {
    const char *prefix; /* of the ID, which ends with that of the instance */
    const char *name;
    const char *notes;
} marks[] = {
    [REGISTRY_MARK_DEAD] = {PROXY_DEAD_CHECK, "Dead machine",
                            "The machine is gone. This instance returns when the machine's proxy "
                            "has contact again, or when it is registered again."},
    [REGISTRY_MARK_REPLACED] = {PROXY_REPLACED_CHECK, "Replaced machine",
                                "The host has another address or is another machine, and this "
                                "instance has not registered from there."},
    [REGISTRY_MARK_UNCHECKED] =
        {"_raftkv_unchecked:", "Lost check",
         "Another instance has taken the ID of one of this instance's "
         "checks. Give it a check with an ID of its own, or deregister it."},
};

static void id_write(struct rk_buf *id, struct rk_bytes instance, enum registry_mark mark)
{
    rk_buf_init(id, REGISTRY_CHECK_ID_SIZE_MAX);
    rk_buf_append_text(id, marks[mark].prefix);
    rk_buf_append(id, instance.data, instance.size);
}

bool registry_proxy_check_get(const struct registry_root *root, struct rk_bytes node,
                              struct registry_item *ret)
{
    return registry_get(root, REGISTRY_CHECK, node, REGISTRY_BYTES(PROXY_CHECK), ret);
}

bool registry_check_is_mark(const struct registry_item *check, enum registry_mark mark)
{
    return rk_bytes_has_prefix(check->id, rk_bytes_of(marks[mark].prefix));
}

bool registry_has_mark(const struct registry_root *root, struct rk_bytes node,
                       struct rk_bytes instance, enum registry_mark mark)
{
    struct registry_item check;
    struct rk_buf id;

    id_write(&id, instance, mark);
    const bool is_marked = registry_get(root, REGISTRY_CHECK, node, rk_buf_bytes(&id), &check);
    rk_buf_done(&id);
    return is_marked;
}

bool registry_is_all_dead(const struct registry_root *root, struct rk_bytes node)
{
    struct registry_walk walk;
    bool has_instance = false;

    registry_walk_all(&walk, root, REGISTRY_SERVICE, node);
    for (struct registry_item instance; registry_walk_next(&walk, &instance); has_instance = true) {
        if (!registry_has_mark(root, node, instance.id, REGISTRY_MARK_DEAD)) {
            return false;
        }
    }
    return has_instance;
}

void registry_unchecked_mark_remove(struct registry *registry, raft_index index,
                                    struct rk_bytes node, struct rk_bytes instance)
{
    struct rk_buf id;

    id_write(&id, instance, REGISTRY_MARK_UNCHECKED);
    (void)registry_deregister(registry, index, REGISTRY_CHECK, node, rk_buf_bytes(&id));
    rk_buf_done(&id);
}

/* Returns their number, and the longest DeregisterCriticalServiceAfter among them. */
static uint32_t checks_survey(const struct registry_root *root,
                              const struct registry_item *instance, uint64_t *ret_deadline_ns)
{
    struct registry_walk walk;
    uint32_t count = 0;

    *ret_deadline_ns = 0;
    registry_walk_checks(&walk, root, instance->node, instance->id);
    for (struct registry_item check; registry_walk_next(&walk, &check); count++) {
        *ret_deadline_ns = rk_max_u64(
            *ret_deadline_ns, registry_number(&check.record, REGISTRY_CHECK_DEREGISTER_AFTER));
    }
    return count;
}

void registry_mark_put(struct rk_buf *checks, const struct registry_root *root,
                       const struct registry_item *instance, enum registry_mark mark,
                       struct rk_bytes local_to)
{
    struct rk_buf id;
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};
    const bool is_unchecked = mark == REGISTRY_MARK_UNCHECKED; /* it replaces a check */
    const bool has_expired = !is_unchecked || registry_life_of(root, instance).has_failed;
    uint64_t deadline_ns = 0;

    if ((checks_survey(root, instance, &deadline_ns) >= REGISTRY_CHECKS_MAX && !is_unchecked) ||
        registry_has_mark(root, instance->node, instance->id, mark)) {
        return;
    }
    id_write(&id, instance->id, mark);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    if (registry_put_text(&writer, REGISTRY_CHECK_NAME, rk_bytes_of(marks[mark].name)) &&
        registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_CRITICAL) &&
        registry_put_text(&writer, REGISTRY_CHECK_NOTES, rk_bytes_of(marks[mark].notes)) &&
        registry_put_text(
            &writer, REGISTRY_CHECK_OUTPUT,
            rk_bytes_of(has_expired ? REGISTRY_TTL_EXPIRED_TEXT : marks[mark].notes)) &&
        registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, instance->id) &&
        registry_put_number(&writer, REGISTRY_CHECK_TTL,
                            has_expired ? (uint64_t)MARK_TTL_MS * NS_PER_MS : 0) &&
        registry_put_number(&writer, REGISTRY_CHECK_DEREGISTER_AFTER,
                            is_unchecked ? deadline_ns : 0) &&
        registry_put_text(&writer, REGISTRY_CHECK_LOCAL_TO, local_to)) {
        registry_check_put(checks, rk_buf_bytes(&id), rk_buf_bytes(&record));
    }
    rk_buf_done(&record);
    rk_buf_done(&id);
}
