#include "statemachine/lookup.h"

#include "acl/rights.h"
#include "base/assert.h"
#include "registry/check.h"
#include "registry/names.h"

/* Consul accepts two characters, with which a missing node named "db" could match an unrelated ID. */
enum { ID_PREFIX_SIZE_MIN = 8, ID_SIZE = RK_UUID_TEXT_SIZE - 1 };

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* --- for reads --- */

static bool may_read(const struct acl_rights *reader, enum acl_resource resource,
                     struct rk_bytes name)
{
    return reader == NULL || acl_allows(reader, resource, name, ACL_READ);
}

static struct rk_bytes readable_spelling(const struct sm_root *root,
                                         const struct acl_rights *reader, enum registry_kind kind,
                                         struct rk_bytes name)
{
    struct registry_spellings spellings;

    registry_spellings_begin(&spellings, &root->registry, kind, name);
    while (registry_spellings_next(&spellings, &name)) {
        if (may_read(reader, kind == REGISTRY_NODE ? ACL_NODE : ACL_SERVICE, name)) {
            return name;
        }
    }
    return nothing;
}

struct rk_bytes sm_lookup_service(const struct sm_root *root, const struct acl_rights *reader,
                                  struct rk_bytes name)
{
    const struct rk_bytes of_members = REGISTRY_BYTES(SM_SERVICE_OF_MEMBERS);
    bool is_absent = false;

    (void)sm_service_index(root, name, &is_absent);
    if (!is_absent && may_read(reader, ACL_SERVICE, name)) {
        return name;
    }
    if (registry_equal_in_any_case(name, of_members) && may_read(reader, ACL_SERVICE, of_members)) {
        return of_members;
    }
    return readable_spelling(root, reader, REGISTRY_SERVICE, name);
}

struct rk_bytes sm_lookup_node(const struct sm_root *root, const struct acl_rights *reader,
                               struct rk_bytes name)
{
    struct registry_item node;
    struct sm_node member;

    if ((registry_get(&root->registry, REGISTRY_NODE, name, nothing, &node) ||
         sm_node_get(root, name, &member)) &&
        may_read(reader, ACL_NODE, name)) {
        return name;
    }
    for (member.name = nothing; sm_node_next(root, member.name, &member);) {
        if (registry_equal_in_any_case(member.name, name) &&
            may_read(reader, ACL_NODE, member.name)) {
            return member.name;
        }
    }
    return readable_spelling(root, reader, REGISTRY_NODE, name);
}

static struct rk_bytes unless_member(const struct sm_root *root, struct rk_bytes name)
{
    struct sm_node member;

    return sm_node_get(root, name, &member) ? nothing : name;
}

struct rk_bytes sm_lookup_node_id(const struct sm_root *root, const struct acl_rights *reader,
                                  struct rk_bytes id)
{
    struct rk_bytes name = nothing;
    char digits[RK_U64_DIGITS_MAX];

    if (id.size >= ID_PREFIX_SIZE_MIN) {
        name = unless_member(root, registry_node_by_id(&root->registry, id));
    }
    for (struct sm_node member = {.name = nothing}; sm_node_next(root, member.name, &member);) {
        const struct rk_bytes own = {.data = (const uint8_t *)digits,
                                     .size = rk_u64_write(member.id, digits)};
        name = rk_bytes_compare(own, id) == 0 ? member.name : name;
    }
    return name.size > 0 && may_read(reader, ACL_NODE, name) ? name : nothing;
}

/* --- for commands --- */

struct rk_bytes sm_lookup_id_holder(const struct sm_root *root, struct rk_bytes id)
{
    return id.size == ID_SIZE ? unless_member(root, registry_node_by_id(&root->registry, id))
                              : nothing;
}

struct rk_bytes sm_lookup_claimed_id(const struct sm_root *root, struct rk_bytes name,
                                     struct rk_bytes record)
{
    struct registry_record node;
    const bool is_legal = registry_record_read(REGISTRY_NODE, record, &node);

    RK_ASSERT(is_legal);
    return unless_member(root, name).size > 0 ? registry_text(&node, REGISTRY_NODE_ID) : nothing;
}

/* Earlier releases let any number of nodes have one ID, so the ID alone must not remove a node. */
bool sm_lookup_is_same_host(struct rk_bytes record, struct rk_bytes other_record)
{
    struct registry_record node;
    struct registry_record other;

    return registry_record_read(REGISTRY_NODE, record, &node) &&
           registry_record_read(REGISTRY_NODE, other_record, &other) &&
           registry_equal_in_any_case(registry_text(&node, REGISTRY_NODE_ADDRESS),
                                      registry_text(&other, REGISTRY_NODE_ADDRESS));
}

static struct rk_bytes record_of(const struct sm_root *root, enum registry_kind kind,
                                 struct rk_bytes node, struct rk_bytes id)
{
    struct omap_entry row = {.value = nothing};
    struct registry_key key;

    registry_key_of(&key, kind, node, id);
    const struct omap_item *item = omap_find(root->registry.rows, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &row);
    }
    return row.value;
}

struct rk_bytes sm_lookup_renamed(const struct sm_root *root, struct rk_bytes name,
                                  struct rk_bytes record)
{
    const struct rk_bytes holder =
        sm_lookup_id_holder(root, sm_lookup_claimed_id(root, name, record));

    return holder.size > 0 &&
                   sm_lookup_is_same_host(record, record_of(root, REGISTRY_NODE, holder, nothing))
               ? holder
               : nothing;
}

/* As in Consul, a node without an ID may be given a new one, and a node without serfHealth does not count as live. */
bool sm_lookup_name_is_reserved(struct rk_bytes stored_id, struct rk_bytes serf_health,
                                bool is_id_taken)
{
    struct registry_record check;

    return (is_id_taken || stored_id.size > 0) && serf_health.size > 0 &&
           registry_record_read(REGISTRY_CHECK, serf_health, &check) &&
           registry_number(&check, REGISTRY_CHECK_STATUS) != REGISTRY_CRITICAL;
}

struct sm_node_claim sm_lookup_claim(const struct sm_root *root, const struct sm_command *command)
{
    struct sm_node_claim claim = {.registration = command->registration};
    struct registry_registration *it = &claim.registration;
    struct registry_item stored = {.record = {.kind = REGISTRY_NODE}};

    if (command->type != SM_COMMAND_CATALOG_REGISTER || unless_member(root, it->node).size == 0) {
        return claim;
    }
    if (!registry_get(&root->registry, REGISTRY_NODE, it->node, nothing, &stored)) {
        it->has_node = true;
    }
    const struct rk_bytes stored_id = registry_text(&stored.record, REGISTRY_NODE_ID);
    const struct rk_bytes id = sm_lookup_claimed_id(root, it->node, it->node_record);
    if (it->has_node && id.size > 0 && !registry_equal_in_any_case(id, stored_id)) {
        claim.renamed = sm_lookup_renamed(root, it->node, it->node_record);
        claim.is_reserved = sm_lookup_name_is_reserved(
            stored_id,
            record_of(root, REGISTRY_CHECK, it->node, REGISTRY_BYTES(REGISTRY_HOST_CHECK)),
            sm_lookup_id_holder(root, id).size > 0);
    }
    return claim;
}
