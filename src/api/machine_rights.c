#include "api/machine_rights.h"

#include <stdio.h>

#include "base/equal.h"
#include "base/le.h"
#include "base/net/ledger_id.h"
#include "base/net/local_proxy.h"

enum { MEMBER_RULES_MAX = 256 };

/* Tests the rule sets whose origin is at most `last`. */
static bool allows(const struct acl_rights *rights, enum acl_origin last,
                   enum acl_resource resource, struct rk_bytes name, enum acl_level level)
{
    struct acl_rights fewer = *rights;

    fewer.count = 0;
    for (uint32_t i = 0; i < rights->count; i++) {
        if (rights->origins[i] <= last) {
            fewer.rules[fewer.count++] = rights->rules[i];
        }
    }
    return acl_allows(&fewer, resource, name, level);
}

/* Returns the last origin that applies to a session on a member. What a token or the machine's proxy created before the
 * machine became that member stays its own. */
static enum acl_origin origin_on(const struct sm_node *member, const struct sm_session *session,
                                 struct rk_uuid accessor)
{
    const struct ledger_client client = {.has_token = true, .accessor = accessor};

    if (session->create_index >= member->create_index) {
        return ACL_OF_OPERATOR;
    }
    if (rk_le_u16(session->id.bytes) == ledger_tag_of(&client)) {
        return ACL_OF_GROUP;
    }
    for (uint32_t i = 0; i < session->record.checks_count; i++) {
        if (rk_bytes_equal_text(session->record.checks[i], PROXY_CHECK)) {
            return ACL_OF_MACHINE;
        }
    }
    return ACL_OF_OPERATOR;
}

static bool session_allows(const struct acl_rights *rights, const struct sm_root *root,
                           const struct sm_session *session, enum acl_level level)
{
    const struct rk_bytes node = session->record.node;
    char apart[RK_NODE_NAME_SIZE_MAX + 1];
    struct sm_node member;

    if (sm_node_get(root, node, &member)) {
        return allows(rights, origin_on(&member, session, rights->accessor), ACL_SESSION, node,
                      level);
    }
    for (member.name.size = 0; sm_node_next(root, member.name, &member);) {
        /* A long name is cut as in host_name_apart(). */
        (void)snprintf(apart, sizeof(apart), "proxy/%.*s", (int)member.name.size, member.name.data);
        if (rk_bytes_equal_text(node, apart)) {
            return allows(rights, ACL_OF_MACHINE, ACL_SESSION, node, level) ||
                   (allows(rights, ACL_OF_MACHINE, ACL_SESSION, member.name, level) &&
                    !allows(rights, ACL_OF_OPERATOR, ACL_SESSION, member.name, level) &&
                    !acl_denies_by_name(rights, ACL_SESSION, node));
        }
    }
    return acl_allows(rights, ACL_SESSION, node, level);
}

bool machine_rights_show(const struct api_access *access, const struct sm_root *root,
                         const struct sm_session *session)
{
    return access != NULL && access->token.rights.has_machine_policy
               ? session_allows(&access->token.rights, root, session, ACL_READ)
               : access_shows(access, ACL_SESSION, session->record.node);
}

bool machine_rights_show_name(const struct api_access *access, const struct sm_root *root,
                              const struct sm_session *session, struct rk_bytes key)
{
    if (machine_rights_show(access, root, session)) {
        return true;
    }
    const struct acl_rights *rights = &access->token.rights;
    /* A rule that also covers "/" is a general one. */
    if (!acl_allows(rights, ACL_SESSION, rk_bytes_of(PROXY_HOLDERS_SESSION), ACL_READ) ||
        acl_allows(rights, ACL_SESSION, rk_bytes_of("/"), ACL_READ) ||
        !acl_allows(rights, ACL_KEY, key, ACL_WRITE)) {
        return false;
    }
    struct acl_rights unless_denied = *rights;
    unless_denied.allows_by_default = true;
    return acl_allows(&unless_denied, ACL_SESSION, session->record.node, ACL_READ);
}

static bool creates_session(enum sm_command_type type)
{
    return type == SM_COMMAND_SESSION_CREATE || type == SM_COMMAND_SESSION_CREATE_TIED ||
           type == SM_COMMAND_SESSION_CREATE_REMOTE;
}

/* Finds the session that the command creates, renews or destroys. */
static bool session_find(const struct sm_root *root, const struct sm_command *command,
                         struct sm_session *ret)
{
    if (creates_session(command->type)) {
        *ret = (struct sm_session){.record = command->session.record, .create_index = UINT64_MAX};
        return true;
    }
    return (command->type == SM_COMMAND_SESSION_RENEW ||
            command->type == SM_COMMAND_SESSION_DESTROY) &&
           sm_session_get(root, &command->session.id, ret);
}

/* Authorizes the command again, with a read rule in place of the group's prefix for each member. Rules for nodes ignore case. */
static bool spares_members(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct acl_rights rights = *auth->rights;
    const struct sm_authorizer narrow = {.rights = &rights, .root = auth->root, .why = auth->why};
    struct acl_rule rules[MEMBER_RULES_MAX];
    uint32_t count = 0;
    struct rk_buf compiled;

    if (memchr(rights.origins, ACL_OF_GROUP, rights.count) == NULL) {
        return true;
    }
    for (struct sm_node member = {.id = 0};
         count < MEMBER_RULES_MAX && sm_node_next(auth->root, member.name, &member);) {
        if (!allows(&rights, ACL_OF_MACHINE, ACL_NODE, member.name, ACL_WRITE)) {
            rules[count++] = (struct acl_rule){ACL_NODE, false, ACL_READ, member.name};
        }
    }
    if (count == MEMBER_RULES_MAX || rights.count == ACL_RULE_SETS_MAX) {
        return sm_authorize_nobody(auth, command);
    }
    rk_buf_init(&compiled, ACL_COMPILED_SIZE_MAX);
    acl_rules_write(rules, count, &compiled);
    rights.rules[rights.count++] = rk_buf_bytes(&compiled);
    const bool is_allowed = sm_authorize_command(&narrow, command);
    rk_buf_done(&compiled);
    return is_allowed;
}

bool machine_rights_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    char id[RK_UUID_TEXT_SIZE];
    struct sm_session session;

    if (!session_find(auth->root, command, &session)) {
        return sm_authorize_command(auth, command) && spares_members(auth, command);
    }
    if (session_allows(auth->rights, auth->root, &session, ACL_WRITE)) {
        return true;
    }
    if (creates_session(command->type) ||
        session_allows(auth->rights, auth->root, &session, ACL_READ)) {
        return acl_refuse(auth->rights, ACL_SESSION, session.record.node, ACL_WRITE, auth->why);
    }
    rk_uuid_format(&session.id, id);
    return acl_refuse_id(auth->rights, ACL_SESSION, rk_bytes_of(id), ACL_WRITE, auth->why);
}

bool machine_rights_exceed_policy(const struct api_access *access, const struct sm_command *command)
{
    const struct acl_rights *rights = &access->token.rights;
    struct sm_session session;

    return rights->has_machine_policy && session_find(access->root, command, &session) &&
           !acl_allows(rights, ACL_SESSION, session.record.node, ACL_WRITE) &&
           session_allows(rights, access->root, &session, ACL_WRITE);
}
