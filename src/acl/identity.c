#include "acl/identity.h"

#include "acl/rules.h"
#include "base/assert.h"
#include "base/list.h"
#include "omap/omap.h"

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
        if (other.kind == identity->kind && omap_bytes_compare(other.name, identity->name) == 0 &&
            omap_bytes_compare(other.datacenters, identity->datacenters) == 0) {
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
        is_valid = omap_bytes_compare(name, datacenter) == 0;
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
    }
}

bool acl_identities_have_fixed_rules(struct rk_bytes list)
{
    struct acl_identity identity;
    bool has = false;

    while (!has && acl_identity_next(&list, &identity)) {
        has = acl_identity_has_fixed_rules(identity.kind);
    }
    return has;
}

void acl_identities_compile(struct rk_bytes list, struct rk_bytes datacenter,
                            struct rk_buf *compiled)
{
    struct acl_identity identity;
    struct acl_fault fault;
    struct rk_buf text;

    rk_buf_init(&text, ACL_TEXT_SIZE_MAX);
    while (acl_identity_next(&list, &identity)) {
        if (is_valid_in(identity.datacenters, datacenter)) {
            append_rules(&text, &identity);
        }
    }
    const bool is_compiled = text.size == 0 || acl_compile(rk_buf_bytes(&text), compiled, &fault);
    RK_ASSERT(is_compiled && rk_buf_status(&text) == RK_OK);
    rk_buf_done(&text);
}
