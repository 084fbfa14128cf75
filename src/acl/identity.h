/* identity.h -- service, node and app identities, which grant a token or a role a fixed set of rules for one name.
 *
 * The field ACL_IDENTITIES is a list (base/list.h). Each element is itself a list: one byte for the kind, the name,
 * and then the datacenters in which the identity is valid. Without datacenters it is valid everywhere.
 *
 * Thread: any; no state.
 */
#ifndef RK_ACL_IDENTITY_H
#define RK_ACL_IDENTITY_H

#include "base/buf.h"

enum {
    ACL_IDENTITIES_MAX = 32, /* per token or role */
    ACL_IDENTITY_NAME_SIZE_MAX = 256,
    ACL_DATACENTERS_SIZE_MAX = 1024,
};

/* Values on disk. The first two templated policies grant the same rules as the identities, but clients see them in
 * another field. */
enum acl_identity_kind {
    ACL_SERVICE_IDENTITY = 1,
    ACL_NODE_IDENTITY = 2,
    ACL_SERVICE_TEMPLATE = 3,
    ACL_NODE_TEMPLATE = 4,
    /* These have fixed rules, so their name may be empty. They need feature level 9. */
    ACL_DNS_TEMPLATE = 5,
    ACL_NOMAD_SERVER_TEMPLATE = 6,
    ACL_NOMAD_CLIENT_TEMPLATE = 7,
    /* An app identity (statemachine/access/app_identity.h). It needs feature level 10. */
    ACL_APP_TEMPLATE = 8,
};

struct acl_identity {
    enum acl_identity_kind kind;
    struct rk_bytes name;
    struct rk_bytes datacenters; /* a list of at most ACL_DATACENTERS_SIZE_MAX bytes */
};

static inline bool acl_identity_has_fixed_rules(enum acl_identity_kind kind)
{
    return kind >= ACL_DNS_TEMPLATE && kind <= ACL_NOMAD_CLIENT_TEMPLATE;
}

static inline bool acl_identity_is_of_service(enum acl_identity_kind kind)
{
    return kind == ACL_SERVICE_IDENTITY || kind == ACL_SERVICE_TEMPLATE;
}

/* Lowercase letters and digits, with '-' and '_' allowed between them. App identities have app names instead. */
bool acl_identity_name_is_valid(struct rk_bytes name);
/* Appends an identity with a valid name, unless the list has an equal one. Returns false if the list is full. */
RK_MUST_USE bool acl_identity_add(struct rk_buf *list, const struct acl_identity *identity);
/* Takes the first identity off *list. Returns false at the end. */
bool acl_identity_next(struct rk_bytes *list, struct acl_identity *ret);
/* Appends the compiled rules that a list from acl_identity_add() grants in the datacenter. */
void acl_identities_compile(struct rk_bytes list, struct rk_bytes datacenter,
                            struct rk_buf *compiled);

#endif
