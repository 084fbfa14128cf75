/* draft.h -- rules while their text is parsed: what the words mean, whichever syntax they stand in.
 *
 * For src/acl alone. A `word` is a slice of the text, bare or with its quotes. False, everywhere: the
 * draft's fault says why.
 */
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
    struct rk_buf words; /* without their escapes; in `room`, so they never move */
    uint8_t room[ACL_TEXT_SIZE_MAX];
};

bool acl_draft_fail(struct acl_draft *draft, struct rk_bytes word, const char *reason);
/* The parts of a rule, in the order in which they are written. */
bool acl_draft_resource(struct acl_draft *draft, struct rk_bytes word);
bool acl_draft_name(struct acl_draft *draft, struct rk_bytes word);
bool acl_draft_attribute(struct acl_draft *draft, struct rk_bytes word, struct rk_bytes value);
bool acl_draft_level(struct acl_draft *draft, struct rk_bytes word);
/* The open rule is whole at `word`. */
bool acl_draft_add(struct acl_draft *draft, struct rk_bytes word);

bool acl_hcl_parse(struct acl_draft *draft);
bool acl_json_parse(struct acl_draft *draft);

#endif
