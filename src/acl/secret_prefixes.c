#include "acl/secret_prefixes.h"

#include "base/assert.h"

static const struct rk_bytes row_key = {.data = (const uint8_t *)"xs", .size = 2};

static struct acl_rule rule_of(struct rk_bytes prefix)
{
    return (struct acl_rule){
        .resource = ACL_KEY, .is_prefix = true, .level = ACL_DENY, .name = prefix};
}

struct secret_prefixes secret_prefixes_get(const struct omap_node *rows)
{
    const struct omap_item *item = omap_find(rows, row_key);
    struct omap_entry row = {.modify_index = 0};

    if (item != NULL) {
        omap_item_read(item, &row);
    }
    return (struct secret_prefixes){.rules = row.value, .index = row.modify_index};
}

bool secret_prefixes_row_is_legal(const struct omap_entry *row)
{
    bool is_legal = rk_bytes_compare(row->key, row_key) == 0 && acl_rules_are_legal(row->value) &&
                    acl_rules_count(row->value) <= SECRET_PREFIXES_STORED_MAX;

    for (uint32_t i = 0; is_legal && i < acl_rules_count(row->value); i++) {
        const struct acl_rule rule = acl_rule_at(row->value, i);
        is_legal = rule.resource == ACL_KEY && rule.is_prefix && rule.level == ACL_DENY &&
                   rule.name.size > 0 && rule.name.size <= SECRET_PREFIX_SIZE_MAX;
    }
    return is_legal;
}

uint32_t secret_prefixes_match(struct rk_bytes rules, struct rk_bytes key)
{
    struct acl_rule found;

    return acl_rules_match(rules, rule_of(key), &found) ? found.name.size : 0;
}

bool secret_prefixes_overlap(struct rk_bytes rules, struct rk_bytes prefix)
{
    const struct acl_rule top = rule_of(prefix);
    const uint32_t next = acl_rules_rank(rules, &top);

    return secret_prefixes_match(rules, prefix) > 0 ||
           (next < acl_rules_count(rules) &&
            rk_bytes_has_prefix(acl_rule_at(rules, next).name, prefix));
}

bool secret_prefixes_would_restrict(struct rk_bytes rules, struct rk_bytes prefix,
                                    struct rk_bytes policy)
{
    struct acl_rule rule;

    return acl_rules_match(policy, rule_of(prefix), &rule) && rule.level != ACL_DENY &&
           rule.name.size < prefix.size && rule.name.size >= secret_prefixes_match(rules, prefix);
}

/* An empty list keeps its row, because cached permissions are identified by the row's index. */
static void store(struct omap *rows, uint64_t index, const struct acl_rule *sorted, uint32_t count)
{
    struct rk_buf value;

    rk_buf_init(&value, UINT16_MAX);
    acl_rules_write(sorted, count, &value);
    RK_ASSERT(rk_buf_status(&value) == RK_OK);
    omap_put(rows, &(struct omap_entry){.key = row_key,
                                        .value = rk_buf_bytes(&value),
                                        .create_index = index,
                                        .modify_index = index});
    rk_buf_done(&value);
}

bool secret_prefixes_join(struct omap *rows, uint64_t index, struct rk_bytes added,
                          uint32_t count_max)
{
    const struct rk_bytes old = secret_prefixes_get(rows->root).rules;
    struct acl_rule sorted[2 * SECRET_PREFIXES_STORED_MAX];
    uint32_t count = 0;
    uint32_t taken = 0;

    for (uint32_t i = 0; i < acl_rules_count(added); i++) {
        const struct acl_rule rule = acl_rule_at(added, i);
        for (const uint32_t rank = acl_rules_rank(old, &rule); taken < rank; taken++) {
            sorted[count++] = acl_rule_at(old, taken);
        }
        if (count == 0 || acl_rule_compare(&sorted[count - 1], &rule) != 0) {
            sorted[count++] = rule;
        }
    }
    for (; taken < acl_rules_count(old); taken++) {
        sorted[count++] = acl_rule_at(old, taken);
    }
    if (count > taken && count <= count_max) {
        store(rows, index, sorted, count);
    }
    return count == taken || count <= count_max;
}

bool secret_prefixes_add(struct omap *rows, uint64_t index, struct rk_bytes prefix)
{
    const struct acl_rule rule = rule_of(prefix);
    struct rk_buf added;

    rk_buf_init(&added, UINT16_MAX);
    acl_rules_write(&rule, 1, &added);
    const bool fits = secret_prefixes_join(rows, index, rk_buf_bytes(&added), SECRET_PREFIXES_MAX);
    rk_buf_done(&added);
    return fits;
}

void secret_prefixes_remove(struct omap *rows, uint64_t index, struct rk_bytes prefix)
{
    const struct rk_bytes old = secret_prefixes_get(rows->root).rules;
    struct acl_rule kept[SECRET_PREFIXES_STORED_MAX] = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < acl_rules_count(old); i++) {
        kept[count] = acl_rule_at(old, i);
        count += rk_bytes_compare(kept[count].name, prefix) != 0;
    }
    store(rows, index, kept, count);
}
