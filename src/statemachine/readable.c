#include "statemachine/readable.h"

#include "base/min.h"
#include "registry/record.h"
#include "statemachine/tombstones.h"

static raft_index index_of_items(const struct omap_node *map, const struct acl_rights *rights,
                                 struct rk_bytes prefix)
{
    const struct omap_cut end = {.key = prefix, .side = OMAP_AFTER_PREFIX};
    struct omap_cut cut = {.key = prefix, .side = OMAP_BEFORE};
    raft_index index = 0;
    struct omap_entry first;

    for (const struct omap_item *item = omap_first_after(map, cut).item; item != NULL;
         item = omap_first_after(map, cut).item) {
        omap_item_read(item, &first);
        if (!rk_bytes_has_prefix(first.key, prefix)) {
            break;
        }
        cut = acl_key_range_end(rights, first.key);
        if (acl_allows(rights, ACL_KEY, first.key, ACL_READ)) {
            const struct omap_cut low = {.key = first.key, .side = OMAP_BEFORE};
            const struct omap_cut high = rk_bytes_has_prefix(cut.key, prefix) ? cut : end;
            index = rk_max_u64(index, omap_range_total(map, low, high).index_max);
        }
    }
    return index;
}

static raft_index index_of_deletions_above(const struct sm_root *root, struct rk_bytes name)
{
    return rk_max_u64(sm_tombstones_index_above(root->tombstones, name),
                      sm_tombstones_index_above(root->tombstones_old, name));
}

/* Returns the index of the last recursive deletion that covers a readable rule's name. Its only tombstone
 * is at the deleted prefix, which may be hidden from the token although keys below it are not. */
static raft_index index_of_deletions_above_rules(const struct sm_root *root,
                                                 const struct acl_rights *rights,
                                                 struct rk_bytes rules, struct rk_bytes prefix)
{
    raft_index index = 0;

    for (uint32_t place = 0; place < acl_rules_count(rules); place++) {
        const struct acl_rule rule = acl_rule_at(rules, place);
        if (rule.resource != ACL_KEY) {
            break; /* rules for keys sort first */
        }
        const raft_index above =
            rk_bytes_has_prefix(rule.name, prefix) ? index_of_deletions_above(root, rule.name) : 0;
        if (above > index && acl_allows_some(rights, ACL_KEY, rule.name, ACL_READ)) {
            index = above;
        }
    }
    return index;
}

raft_index sm_readable_index(const struct sm_root *root, const struct acl_rights *rights,
                             struct rk_bytes prefix)
{
    if (!acl_allows_some(rights, ACL_KEY, prefix, ACL_READ)) {
        return 0;
    }
    raft_index index = index_of_deletions_above(root, prefix);
    index = rk_max_u64(index, index_of_items(root->kv, rights, prefix));
    index = rk_max_u64(index, index_of_items(root->tombstones, rights, prefix));
    index = rk_max_u64(index, index_of_items(root->tombstones_old, rights, prefix));
    for (uint32_t i = 0; i < rights->count; i++) {
        index = rk_max_u64(index,
                           index_of_deletions_above_rules(root, rights, rights->rules[i], prefix));
    }
    return index;
}
