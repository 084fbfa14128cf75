#include "cli/kv/plan.h"

#include "base/heap.h"
#include "base/text/json_write.h"
#include "cli/diff.h"
#include "cli/output.h"

void plan_done(struct plan *plan)
{
    rk_heap_free(plan->changes);
    rk_heap_free(plan->kept);
}

void plan_report_origin(const struct cli *cli, const struct key_item *wanted)
{
    if (wanted->origin[0] != '\0') {
        key_report(cli, rk_bytes_of(wanted->origin), "the rejected value comes from this file");
    } else {
        key_report(cli, wanted->record.key, "the rejected value comes from this key");
    }
}

void plan_print_change(const struct plan_change *change, const struct secrets *secrets, FILE *out)
{
    struct diff_side before = {.label = rk_bytes_of("/dev/null")};
    struct diff_side after = before;

    if (change->live != NULL) {
        before = (struct diff_side){.label = change->key, .value = change->live->value};
    }
    if (change->wanted != NULL) {
        after = (struct diff_side){.label = change->key, .value = change->wanted->record.value};
    }
    /* A key that seems new may be hidden from the token, under a prefix that it is not told about. */
    const bool may_be_secret = change->live == NULL && secrets->is_filtered &&
                               !secrets->reads_other_keys && !secrets->are_shown;
    (may_be_secret || secrets_hide(secrets, change->key) ? diff_print_masked
                                                         : diff_print)(out, before, after);
}

void plan_print_summary(const struct plan *plan, FILE *out)
{
    if (plan->count > 0) {
        fprintf(out, "%u to create, %u to update, %u to delete.\n", plan->creates_count,
                plan->updates_count, plan->deletes_count);
    } else {
        fputs("No changes.\n", out);
    }
    if (plan->kept_count > 0) {
        fprintf(out, "Rolled-back keys that are left alone: %u\n", plan->kept_count);
    }
    if (plan->extras_count > 0) {
        fprintf(out, "Keys %s, which --delete would delete: %u\n",
                plan->is_copy ? "that only the target has" : "without a file", plan->extras_count);
    }
}

void plan_print(const struct plan *plan, const struct secrets *secrets, FILE *out)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_change *change = &plan->changes[i];
        if (change->live != NULL && change->live->has_ttl) {
            fputs("The sync removes the TTL of the following key.\n", out);
        }
        plan_print_change(change, secrets, out);
    }
    plan_print_summary(plan, out);
}

static const char *action_of(const struct plan_change *change)
{
    if (change->wanted == NULL) {
        return "delete";
    }
    return change->live == NULL ? "create" : "update";
}

static void changes_print_json(const struct plan_change *changes, uint32_t count, FILE *out)
{
    struct rk_buf buf;
    struct rk_json json;

    rk_buf_init(&buf, 10 * (size_t)RK_KEY_SIZE_MAX);
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_reset(&buf);
        rk_json_init(&json, &buf, false);
        rk_json_object_begin(&json);
        rk_json_member_bytes(&json, "Key", "KeyBytes", changes[i].key);
        rk_json_member_text(&json, "Action", action_of(&changes[i]));
        rk_json_object_end(&json);
        fputs(i > 0 ? "," : "", out);
        output_bytes(out, rk_buf_bytes(&buf));
    }
    rk_buf_done(&buf);
}

void plan_print_json(const struct plan *plan, uint32_t applied_count, FILE *out)
{
    fputs("{\"Changes\":[", out);
    changes_print_json(plan->changes, plan->count, out);
    if (plan->kept_count > 0) {
        fputs("],\"Kept\":[", out);
        changes_print_json(plan->kept, plan->kept_count, out);
    }
    fprintf(out, "],\"Applied\":%s,\"Changed\":%u",
            applied_count > 0 && applied_count == plan->count ? "true" : "false", applied_count);
}
