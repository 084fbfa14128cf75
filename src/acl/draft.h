/* draft.h -- collects rules while a policy is parsed. The HCL and JSON parsers share it. Private to
 * src/acl.
 *
 * A `word` is a slice of the policy text, including any quotes. On an error, all functions set
 * draft->fault and return false. */
#ifndef RK_ACL_DRAFT_H
#define RK_ACL_DRAFT_H

#include "acl/rules.h"

struct acl_draft {
    struct rk_bytes text;
    struct acl_fault fault;
    struct acl_rule open; /* the rule that is being read */
    bool is_ignored;      /* the open rule is checked, but not added */
    struct acl_rule sorted[ACL_RULES_MAX];
    uint32_t count;
    struct rk_buf words; /* unescaped strings; stored in `room`, so they never move */
    uint8_t room[ACL_TEXT_SIZE_MAX];
};

bool acl_draft_fail(struct acl_draft *draft, struct rk_bytes word, const char *reason);
/* Set the parts of the open rule, in source order. */
bool acl_draft_resource(struct acl_draft *draft, struct rk_bytes word);
bool acl_draft_name(struct acl_draft *draft, struct rk_bytes word);
bool acl_draft_attribute(struct acl_draft *draft, struct rk_bytes word, struct rk_bytes value);
bool acl_draft_level(struct acl_draft *draft, struct rk_bytes word);
/* Adds the completed rule. `word` is the position for error messages. */
bool acl_draft_add(struct acl_draft *draft, struct rk_bytes word);

bool acl_hcl_parse(struct acl_draft *draft);
bool acl_json_parse(struct acl_draft *draft);

#endif
