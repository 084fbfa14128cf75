#include "acl/read_only.h"

static const uint8_t name[] = "builtin/global-read-only";
static const uint8_t description[] =
    "Builtin Policy that grants read access to everything except secret prefixes";
static const uint8_t text[] = "acl = \"read\"\n"
                              "agent_prefix \"\" { policy = \"read\" }\n"
                              "app_prefix \"\" { policy = \"read\" }\n"
                              "event_prefix \"\" { policy = \"read\" }\n"
                              "key_prefix \"\" { policy = \"read\" }\n"
                              "node_prefix \"\" { policy = \"read\" }\n"
                              "operator = \"read\"\n"
                              "query_prefix \"\" { policy = \"read\" }\n"
                              "service_prefix \"\" { policy = \"read\" }\n"
                              "session_prefix \"\" { policy = \"read\" }\n";

/* The compiled form of `text` (rules.c). The state machine authorizes by it, so it must never change. */
/* clang-format off */
static const uint8_t rules[] = {
    22, 0, 25, 0, 28, 0, 31, 0, 34, 0, 37, 0, 40, 0, 43, 0, 46, 0, 49, 0, 52, 0,
    ACL_KEY, true, ACL_READ,    ACL_SESSION, true, ACL_READ,  ACL_SERVICE, true, ACL_READ,
    ACL_NODE, true, ACL_READ,   ACL_AGENT, true, ACL_READ,    ACL_EVENT, true, ACL_READ,
    ACL_QUERY, true, ACL_READ,  ACL_ACL, false, ACL_READ,     ACL_OPERATOR, false, ACL_READ,
    ACL_APP, true, ACL_READ,
};
/* clang-format on */

/* Clients use a policy's hash only to detect changes. */
static const uint8_t hash[ACL_DIGEST_SIZE] = {0};

const struct acl_item acl_read_only_policy = {
    .table = ACL_POLICIES,
    .id = {.bytes = {[RK_UUID_SIZE - 2] = 1, [RK_UUID_SIZE - 1] = 2}},
    .fields = {[ACL_HANDLE] = {name, sizeof(name) - 1},
               [ACL_DESCRIPTION] = {description, sizeof(description) - 1},
               [ACL_POLICY_TEXT] = {text, sizeof(text) - 1},
               [ACL_POLICY_RULES] = {rules, sizeof(rules)},
               [ACL_POLICY_HASH] = {hash, sizeof(hash)}},
    .create_index = 1,
    .modify_index = 1,
};
