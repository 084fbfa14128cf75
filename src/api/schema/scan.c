#include "api/schema/scan.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/request.h"
#include "api/schema/validator.h"

/* A page ends after a few milliseconds of work, or when its body is large. */
enum { PAGE_STEPS = SCHEMA_BUDGET_STEPS / 8, KEY_STEPS = 50, PAGE_SIZE_TARGET = 256 << 10 };

static bool entry_check(struct validator *validator, const struct sm_schema *schema,
                        const struct sm_kv_entry *entry)
{
    const struct sm_schema_value value = {.key = entry->key, .value = entry->value};

    /* Each value gets the budget of a write, so the result does not depend on its place in the page. */
    validator->budget.steps = SCHEMA_BUDGET_STEPS;
    validator->has_validated = false;
    return schema == NULL ? validator_check(validator, &value)
                          : sm_schema_value_is_folder(&value) ||
                                validator_check_against(validator, schema, &value);
}

void scan_render(const struct api_call *call, const struct sm_root *root,
                 const struct sm_schema *schema, struct rk_json *json)
{
    const struct rk_bytes after = rk_bytes_of(call->parameters.start_after);
    struct validator validator;
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;
    uint64_t checked_count = 0;
    int64_t steps = 0;
    bool is_full = false;

    validator_init(&validator, root);
    sm_kv_cursor_init(&cursor, root, request_key(call));
    sm_kv_cursor_seek(&cursor, after);
    rk_json_member_array_begin(json, "Violations");
    while (!is_full && access_next_key(call->access, &cursor, &entry)) {
        if (entry.key.size == after.size && memcmp(entry.key.data, after.data, after.size) == 0) {
            continue;
        }
        if (!entry_check(&validator, schema, &entry)) {
            validator_render(&validator, json);
        }
        checked_count += validator.has_validated;
        steps += KEY_STEPS + SCHEMA_BUDGET_STEPS - validator.budget.steps;
        is_full = steps >= PAGE_STEPS || validator.compile_steps > SCHEMA_COMPILE_STEPS ||
                  json->buf->size >= PAGE_SIZE_TARGET;
    }
    rk_json_array_end(json);
    rk_json_member_u64(json, "Checked", checked_count);
    rk_json_member_bool(
        json, "Filtered",
        call->access != NULL &&
            !acl_allows_all(&call->access->token.rights, ACL_KEY, request_key(call), ACL_READ));
    if (is_full) {
        answer_continuation_render(json, entry.key);
    }
}
