/* fuzz_acl_json.c -- rules in JSON are refused, or compile to the same bytes as they do when written in HCL. */
#include "acl/rules.h"
#include "base/assert.h"
#include "base/text/json_write.h"
#include "fuzz/fuzz.h"
#include "omap/omap.h"

static void hcl_write(struct acl_rule rule, struct rk_buf *hcl)
{
    const bool is_named = rule.resource < ACL_ACL;
    struct rk_json json;

    rk_buf_append_text(hcl, acl_resource_text(rule.resource));
    rk_buf_append_text(hcl, rule.is_prefix ? "_prefix " : " ");
    if (is_named) {
        rk_json_init(&json, hcl, false);
        rk_json_bytes(&json, rule.name);
    }
    rk_buf_append_text(hcl, is_named ? " { policy = \"" : "= \"");
    rk_buf_append_text(hcl, acl_level_text(rule.level));
    rk_buf_append_text(hcl, is_named ? "\" }\n" : "\"\n");
}

static void hcl_compare(struct rk_bytes rules)
{
    struct acl_fault fault;
    struct rk_buf hcl;
    struct rk_buf again;

    rk_buf_init(&hcl, ACL_TEXT_SIZE_MAX);
    rk_buf_init(&again, ACL_COMPILED_SIZE_MAX);
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        hcl_write(acl_rule_at(rules, i), &hcl);
    }
    RK_ASSERT(hcl.overflowed || (acl_compile(rk_buf_bytes(&hcl), &again, &fault) &&
                                 omap_bytes_compare(rules, rk_buf_bytes(&again)) == 0));
    rk_buf_done(&hcl);
    rk_buf_done(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes text = {.data = data, .size = (uint32_t)size};
    struct acl_fault fault;
    struct rk_buf rules;

    rk_buf_init(&rules, ACL_COMPILED_SIZE_MAX);
    if (size > 0 && *data == '{' && acl_compile(text, &rules, &fault)) {
        hcl_compare(rk_buf_bytes(&rules));
    }
    rk_buf_done(&rules);
    return 0;
}
