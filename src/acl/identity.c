#include "acl/identity.h"

#include "acl/rules.h"
#include "base/assert.h"
#include "base/list.h"

bool acl_identity_name_is_valid(struct rk_bytes name)
{
    for (uint32_t i = 0; i < name.size; i++) {
        const uint8_t byte = name.data[i];
        const bool is_inside = i > 0 && i + 1 < name.size;
        if (!(byte >= 'a' && byte <= 'z') && !(byte >= '0' && byte <= '9') &&
            !(is_inside && (byte == '-' || byte == '_'))) {
            return false;
        }
    }
    return name.size > 0 && name.size <= ACL_IDENTITY_NAME_SIZE_MAX;
}

bool acl_identity_next(struct rk_bytes *list, struct acl_identity *ret)
{
    struct rk_bytes kind;

    if (!rk_list_next(list, &ret->datacenters) || !rk_list_next(&ret->datacenters, &kind) ||
        kind.size != 1 || !rk_list_next(&ret->datacenters, &ret->name)) {
        return false;
    }
    ret->kind = (enum acl_identity_kind)kind.data[0];
    return true;
}

bool acl_identity_add(struct rk_buf *list, const struct acl_identity *identity)
{
    const uint8_t kind = (uint8_t)identity->kind;
    struct rk_bytes rest = rk_buf_bytes(list);
    struct acl_identity other;
    struct rk_buf element;
    uint32_t count = 0;

    for (; acl_identity_next(&rest, &other); count++) {
        if (other.kind == identity->kind && rk_bytes_compare(other.name, identity->name) == 0 &&
            rk_bytes_compare(other.datacenters, identity->datacenters) == 0) {
            return true;
        }
    }
    if (count == ACL_IDENTITIES_MAX) {
        return false;
    }
    rk_buf_init(&element, UINT16_MAX);
    rk_list_put(&element, (struct rk_bytes){.data = &kind, .size = 1});
    rk_list_put(&element, identity->name);
    rk_buf_append(&element, identity->datacenters.data, identity->datacenters.size);
    rk_list_put(list, rk_buf_bytes(&element));
    rk_buf_done(&element);
    return true;
}

static bool is_valid_in(struct rk_bytes datacenters, struct rk_bytes datacenter)
{
    bool is_valid = datacenters.size == 0;
    struct rk_bytes name;

    while (!is_valid && rk_list_next(&datacenters, &name)) {
        is_valid = rk_bytes_compare(name, datacenter) == 0;
    }
    return is_valid;
}

static void append_write_rule(struct rk_buf *text, const char *resource, struct rk_bytes name,
                              const char *suffix)
{
    rk_buf_append_text(text, resource);
    rk_buf_append_text(text, " \"");
    rk_buf_append(text, name.data, name.size);
    rk_buf_append_text(text, suffix);
    rk_buf_append_text(text, "\" { policy = \"write\" }\n");
}

#define ON_ALL(resource, level) resource "_prefix \"\" { policy = \"" level "\" }\n"

/* These are the rules of Consul's synthetic policies. */
static void append_rules(struct rk_buf *text, const struct acl_identity *identity)
{
    switch (identity->kind) {
    case ACL_SERVICE_IDENTITY:
    case ACL_SERVICE_TEMPLATE:
        append_write_rule(text, "service", identity->name, "");
        append_write_rule(text, "service", identity->name, "-sidecar-proxy");
        rk_buf_append_text(text, ON_ALL("node", "read") ON_ALL("service", "read"));
        break;
    case ACL_NODE_IDENTITY:
    case ACL_NODE_TEMPLATE:
        append_write_rule(text, "node", identity->name, "");
        rk_buf_append_text(text, ON_ALL("service", "read"));
        break;
    case ACL_DNS_TEMPLATE:
        rk_buf_append_text(text, ON_ALL("node", "read") ON_ALL("service", "read"));
        rk_buf_append_text(text, ON_ALL("query", "read"));
        break;
    case ACL_NOMAD_SERVER_TEMPLATE:
        rk_buf_append_text(text, ON_ALL("agent", "read") ON_ALL("node", "read"));
        rk_buf_append_text(text, ON_ALL("service", "write") "acl = \"write\"\n");
        break;
    case ACL_NOMAD_CLIENT_TEMPLATE:
        rk_buf_append_text(text, ON_ALL("agent", "read") ON_ALL("node", "read"));
        rk_buf_append_text(text, ON_ALL("service", "write") ON_ALL("key", "read"));
        break;
    case ACL_APP_TEMPLATE: /* the language of policies cannot express its rule */
        break;
    }
}

enum { RULES_PER_IDENTITY_MAX = 4 };

struct sorted_rules {
    uint32_t count;
    struct acl_rule at[RULES_PER_IDENTITY_MAX * ACL_IDENTITIES_MAX];
};

static void rule_insert(struct sorted_rules *rules, struct acl_rule rule)
{
    uint32_t place = 0;

    while (place < rules->count && acl_rule_compare(&rules->at[place], &rule) < 0) {
        place++;
    }
    if (place == rules->count || acl_rule_compare(&rules->at[place], &rule) != 0) {
        RK_ASSERT(rules->count < RULES_PER_IDENTITY_MAX * ACL_IDENTITIES_MAX);
        memmove(rules->at + place + 1, rules->at + place, (rules->count - place) * sizeof(rule));
        rules->at[place] = rule;
        rules->count++;
    }
}

void acl_identities_compile(struct rk_bytes list, struct rk_bytes datacenter,
                            struct rk_buf *compiled)
{
    struct sorted_rules rules = {.count = 0};
    struct acl_identity identity;
    struct acl_fault fault;
    struct rk_buf text;
    struct rk_buf parsed;

    rk_buf_init(&text, ACL_TEXT_SIZE_MAX);
    rk_buf_init(&parsed, ACL_COMPILED_SIZE_MAX);
    while (acl_identity_next(&list, &identity)) {
        if (!is_valid_in(identity.datacenters, datacenter)) {
            continue;
        }
        append_rules(&text, &identity);
        if (identity.kind == ACL_APP_TEMPLATE) {
            rule_insert(&rules, (struct acl_rule){.resource = ACL_APP_INSTANCE,
                                                  .level = ACL_WRITE,
                                                  .name = identity.name});
        }
    }
    const bool is_compiled = text.size == 0 || acl_compile(rk_buf_bytes(&text), &parsed, &fault);
    RK_ASSERT(is_compiled && rk_buf_status(&text) == RK_OK);
    for (uint32_t i = 0; i < acl_rules_count(rk_buf_bytes(&parsed)); i++) {
        rule_insert(&rules, acl_rule_at(rk_buf_bytes(&parsed), i));
    }
    acl_rules_write(rules.at, rules.count, compiled);
    rk_buf_done(&parsed);
    rk_buf_done(&text);
}
