/* Rules as JSON: {"key_prefix":{"app/":{"policy":"write"}},"operator":"read"}. */
#include "acl/draft.h"
#include "base/text/json_read.h"

typedef bool member_parser(struct acl_draft *draft, struct rk_bytes name,
                           const struct rk_json_value *value);

static bool object_parse(struct acl_draft *draft, const struct rk_json_value *object,
                         member_parser *parse)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;
    bool is_good = true;

    if (object->kind != RK_JSON_OBJECT) {
        return acl_draft_fail(draft, object->text, "expected an object");
    }
    for (rk_json_walk_begin(&walk, object); is_good && rk_json_walk_member(&walk, &name, &value);) {
        is_good = parse(draft, name, &value);
    }
    return is_good;
}

/* Converters from HCL write each block as an array of objects. */
static bool block_parse(struct acl_draft *draft, const struct rk_json_value *block,
                        member_parser *parse)
{
    struct rk_json_walk walk;
    struct rk_json_value object;
    bool is_good = true;

    if (block->kind != RK_JSON_ARRAY) {
        return object_parse(draft, block, parse);
    }
    for (rk_json_walk_begin(&walk, block); is_good && rk_json_walk_element(&walk, &object);) {
        is_good = object_parse(draft, &object, parse);
    }
    return is_good;
}

static bool attribute_parse(struct acl_draft *draft, struct rk_bytes name,
                            const struct rk_json_value *value)
{
    return acl_draft_attribute(draft, name, value->text);
}

static bool named_parse(struct acl_draft *draft, struct rk_bytes name,
                        const struct rk_json_value *value)
{
    return acl_draft_name(draft, name) && block_parse(draft, value, attribute_parse) &&
           acl_draft_add(draft, name);
}

static bool rule_parse(struct acl_draft *draft, struct rk_bytes name,
                       const struct rk_json_value *value)
{
    if (!acl_draft_resource(draft, name)) {
        return false;
    }
    if (!acl_resource_is_named(draft->open.resource)) {
        return acl_draft_level(draft, value->text) && acl_draft_add(draft, name);
    }
    return block_parse(draft, value, named_parse);
}

bool acl_json_parse(struct acl_draft *draft)
{
    struct rk_json_value rules;
    struct rk_json_fault fault;

    if (rk_json_read(draft->text, &rules, &fault) != RK_OK) {
        draft->fault = (struct acl_fault){.line = fault.line, .reason = fault.reason};
        return false;
    }
    return object_parse(draft, &rules, rule_parse);
}
