/* fuzz_acl_hcl.c -- the input is either rejected with a valid line number, or compiles to valid rules that
 * each match their own name. So must raw bytes that are accepted as compiled rules (backups). */
#include "acl/rules.h"
#include "base/assert.h"
#include "fuzz/fuzz.h"

static void each_is_found(struct rk_bytes rules)
{
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        const struct acl_rule rule = acl_rule_at(rules, i);
        struct acl_rule found;
        RK_ASSERT(acl_rules_match(rules, rule, &found) && found.name.data == rule.name.data);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes text = {.data = data, .size = (uint32_t)size};
    struct acl_fault fault;
    struct rk_buf rules;

    rk_buf_init(&rules, ACL_COMPILED_SIZE_MAX);
    if (acl_compile(text, &rules, &fault)) {
        RK_ASSERT(!rules.overflowed && acl_rules_are_legal(rk_buf_bytes(&rules)));
        each_is_found(rk_buf_bytes(&rules));
    } else {
        RK_ASSERT(rules.size == 0 && fault.reason != NULL && fault.line >= 1 &&
                  fault.line <= size + 1);
    }
    if (acl_rules_are_legal(text)) {
        each_is_found(text);
    }
    rk_buf_done(&rules);
    return 0;
}
