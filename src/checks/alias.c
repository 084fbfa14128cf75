#include "checks/alias.h"

#include "base/utf8.h"
#include "checks/rules.h"
#include "registry/maintenance.h"
#include "registry/output.h"
#include "registry/sidecar.h"

struct aliased {
    const struct sm_root *root;
    const struct registry_item *alias;
    struct rk_bytes node;
    struct rk_bytes service; /* empty if the target is the node itself */
    uint32_t checks_count;
    enum registry_status status; /* status, name and output of the worst check */
    struct rk_bytes name;
    struct rk_bytes output;
    bool is_declined; /* all checks with that status are marked as not run */
};

static void check_add(struct aliased *aliased, enum registry_status status, struct rk_bytes name,
                      struct rk_bytes output, bool is_declined)
{
    aliased->checks_count++;
    if (status > aliased->status || (status == aliased->status && aliased->is_declined)) {
        aliased->is_declined = is_declined;
        aliased->status = status;
        aliased->name = name;
        aliased->output = output;
    }
}

static void row_add(struct aliased *aliased, const struct registry_item *check)
{
    check_add(aliased, registry_check_status(check),
              registry_text(&check->record, REGISTRY_CHECK_NAME),
              registry_text(&check->record, REGISTRY_CHECK_OUTPUT),
              registry_check_is_declined(&check->record));
}

/* Aliases start as critical, so one that depends on itself or on an alias of its node would never pass. */
static bool is_circular(const struct registry_item *alias, const struct registry_item *check)
{
    const bool is_of_node = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID).size == 0;

    return check_kind_of(check) == CHECK_ALIAS && rk_bytes_compare(alias->node, check->node) == 0 &&
           (is_of_node || rk_bytes_compare(alias->id, check->id) == 0);
}

static void checks_add(struct aliased *aliased, struct rk_bytes service)
{
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_checks(&walk, &aliased->root->registry, aliased->node, service);
    while (registry_walk_next(&walk, &check)) {
        if (!is_circular(aliased->alias, &check)) {
            row_add(aliased, &check);
        }
    }
}

static void maintenance_add(struct aliased *aliased)
{
    const struct registry_root *root = &aliased->root->registry;
    struct registry_item instance;
    struct registry_item check;

    if (registry_get(root, REGISTRY_SERVICE, aliased->node, aliased->service, &instance) &&
        registry_maintenance_of(root, &instance, &check)) {
        row_add(aliased, &check);
    }
}

/* A member's serfHealth does not count for an instance that has a check of its own. */
static void all_add(struct aliased *aliased)
{
    struct sm_node member;

    if (aliased->service.size > 0) {
        maintenance_add(aliased);
        checks_add(aliased, aliased->service);
    }
    if (aliased->checks_count == 0 && sm_node_get(aliased->root, aliased->node, &member)) {
        check_add(aliased, member.status == SM_CHECK_PASSING ? REGISTRY_PASSING : REGISTRY_CRITICAL,
                  REGISTRY_BYTES("Serf Health Status"), REGISTRY_BYTES(REGISTRY_HOST_SILENT_TEXT),
                  false);
    }
    checks_add(aliased, REGISTRY_BYTES(""));
}

static bool exists(const struct aliased *aliased)
{
    const enum registry_kind kind = aliased->service.size > 0 ? REGISTRY_SERVICE : REGISTRY_NODE;
    const bool members_have_it =
        kind == REGISTRY_NODE ||
        rk_bytes_compare(aliased->service, REGISTRY_BYTES(SM_SERVICE_OF_MEMBERS)) == 0;
    struct registry_item item;
    struct sm_node member;

    return registry_get(&aliased->root->registry, kind, aliased->node, aliased->service, &item) ||
           (members_have_it && sm_node_get(aliased->root, aliased->node, &member));
}

static void say(struct rk_buf *output, const char *words, struct rk_bytes text)
{
    rk_buf_append_text(output, words);
    const uint32_t room = (uint32_t)(output->size_max - output->size);
    rk_buf_append(output, text.data, rk_utf8_prefix_size(text.data, text.size, room));
}

static void respond_missing(const struct aliased *aliased, struct rk_buf *output)
{
    if (aliased->service.size > 0) {
        say(output, "Service ", aliased->service);
        say(output, " could not be found on node ", aliased->node);
    } else {
        say(output, "Node ", aliased->node);
        rk_buf_append_text(output, " could not be found");
    }
}

static void describe_worst(const struct aliased *aliased, struct rk_buf *output)
{
    if (aliased->status == REGISTRY_PASSING) {
        rk_buf_append_text(output,
                           aliased->checks_count > 0 ? "All checks passing." : "No checks found.");
    } else if (aliased->is_declined) {
        say(output, REGISTRY_NOT_RUN_TEXT "it is an alias of \"", aliased->name);
        rk_buf_append_text(output, "\", which is not run");
    } else {
        say(output, "Aliased check \"", aliased->name);
        say(output, "\" failing: ", aliased->output);
    }
}

/* Whether the alias check belongs to a sidecar that has no port and is thus unreachable. Consul would
 * assign a port. */
static bool is_of_sidecar_without_port(const struct sm_root *root,
                                       const struct registry_item *alias)
{
    struct registry_item sidecar;

    return registry_sidecar_find(&root->registry, alias->node,
                                 registry_text(&alias->record, REGISTRY_CHECK_ALIAS_SERVICE),
                                 &sidecar) &&
           rk_bytes_compare(sidecar.id, registry_text(&alias->record, REGISTRY_CHECK_SERVICE_ID)) ==
               0 &&
           registry_number(&sidecar.record, REGISTRY_SERVICE_PORT) == 0;
}

enum registry_status alias_evaluate(const struct sm_root *root, const struct registry_item *alias,
                                    struct rk_buf *output)
{
    const struct rk_bytes node = registry_text(&alias->record, REGISTRY_CHECK_ALIAS_NODE);
    struct aliased aliased = {
        .root = root,
        .alias = alias,
        .node = node.size > 0 ? node : alias->node,
        .service = registry_text(&alias->record, REGISTRY_CHECK_ALIAS_SERVICE),
        .status = REGISTRY_PASSING,
    };

    if (!exists(&aliased)) {
        respond_missing(&aliased, output);
        return REGISTRY_CRITICAL;
    }
    if (is_of_sidecar_without_port(root, alias)) {
        rk_buf_append_text(
            output, "The sidecar has no port. RaftKV assigns none, so set SidecarService.Port.");
        return REGISTRY_CRITICAL;
    }
    all_add(&aliased);
    describe_worst(&aliased, output);
    return aliased.status;
}
