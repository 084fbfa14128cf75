/* raftkv kv copy: makes one folder or key equal to another. */
#include "base/equal.h"
#include "base/heap.h"
#include "base/utf8.h"
#include "cli/confirm.h"
#include "cli/sync/apply.h"
#include "cli/sync/key_comparison.h"

/* -- the plan -- */

/* Such a key belongs to a running program, or is a temporary override. A copy of it would be permanent. */
static bool is_temporary(const struct key_record *record)
{
    return record->is_locked || record->has_ttl;
}

static const char *temporary_reason(const struct key_record *record)
{
    return record->is_locked ? "left out: a session holds its lock" : "left out: it has a TTL";
}

static bool source_check(const struct key_comparison *copy)
{
    const struct key_set *keys = &copy->first.keys;
    bool has_keys = false;

    for (uint32_t i = 0; i < keys->count && !has_keys; i++) {
        const struct key_record *record = &keys->items[i].record;
        has_keys = !copy->is_folder || !(key_is_folder_marker(record) || is_temporary(record) ||
                                         exclusions_match(&copy->first.exclusions, record->key));
    }
    if (!has_keys && keys->count > 0) {
        cli_note(copy->cli,
                 "all keys of the source are excluded, locked, temporary or folder markers");
    } else if (!has_keys) {
        key_comparison_report_empty(copy, &copy->first);
    } else if (copy->first.is_partial && args_has(copy->args, ARGS_DELETE)) {
        cli_note(copy->cli, "--delete needs a token that may read every key of the source");
    } else if (copy->has_unused_pattern && !args_has(copy->args, ARGS_NO_STRICT)) {
        cli_note(copy->cli, "correct or remove the --exclude, or pass --no-strict");
    } else if (copy->secrets.prefixes == NULL) {
        cli_note(copy->cli, "a copy needs the list of secret prefixes");
    } else {
        return true;
    }
    return false;
}

/* Returns false if the difference forbids the whole copy. */
static bool write_add(const struct key_comparison *copy, const struct key_difference *difference,
                      struct plan *plan)
{
    const struct key_record *source = &difference->first->record;
    const struct key_record *live = difference->second != NULL ? &difference->second->record : NULL;

    if (copy->is_folder && is_temporary(source)) {
        key_report(copy->cli, source->key, temporary_reason(source));
        return true;
    }
    if (live != NULL && !live->has_ttl && live->flags == source->flags &&
        rk_bytes_equal(live->value, source->value)) {
        return true; /* only the source's TTL differs */
    }
    if (difference->second_key.size > RK_KEY_SIZE_MAX) {
        key_report(copy->cli, source->key, "the name of the copy would be too long");
        return false;
    }
    if (secrets_cover(&copy->secrets, source->key) &&
        !secrets_cover(&copy->secrets, difference->second_key) &&
        !args_has(copy->args, ARGS_EXPOSE_SECRETS)) {
        key_report(copy->cli, source->key,
                   "is secret, but its copy would not be; use --exclude, `raftkv secret add` or "
                   "--expose-secrets");
        return false;
    }
    plan->changes[plan->count++] = (struct plan_change){
        .key = difference->second_key, .live = live, .wanted = difference->first};
    ++*(live == NULL ? &plan->creates_count : &plan->updates_count);
    return true;
}

static void deletion_add(const struct key_comparison *copy, const struct key_record *live,
                         struct plan *plan)
{
    const char *reason = is_temporary(live) ? temporary_reason(live) : NULL;

    if (plan_keeps_secrets(&copy->secrets, &copy->second.name) &&
        secrets_cover(&copy->secrets, live->key)) {
        reason = "left out: it is secret, and the target folder is not";
    }
    if (!args_has(copy->args, ARGS_DELETE)) {
        plan->extras_count += reason == NULL ? 1 : 0;
    } else if (reason != NULL) {
        key_report(copy->cli, live->key, reason);
    } else {
        plan->changes[plan->count++] = (struct plan_change){.key = live->key, .live = live};
        plan->deletes_count++;
    }
}

/* The diff masks these values, so it does not show that they belong to another environment. */
static bool secrets_check(const struct key_comparison *copy, const struct plan *plan)
{
    bool is_allowed = true;

    if (!copy->is_folder || args_has(copy->args, ARGS_OVERWRITE_SECRETS)) {
        return true;
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_change *change = &plan->changes[i];
        if (change->live != NULL && secrets_cover(&copy->secrets, change->key) &&
            (change->wanted == NULL ||
             !rk_bytes_equal(change->live->value, change->wanted->record.value))) {
            key_report(copy->cli, change->key,
                       "the target would lose this secret; keep it with --exclude, or pass "
                       "--overwrite-secrets");
            is_allowed = false;
        }
    }
    return is_allowed;
}

static bool plan_fill(const struct key_comparison *copy, struct plan *plan)
{
    bool is_allowed = true;

    for (uint32_t i = 0; i < copy->count; i++) {
        if (copy->differences[i].first != NULL) {
            is_allowed &= write_add(copy, &copy->differences[i], plan);
        }
    }
    for (uint32_t i = 0; i < copy->count; i++) {
        if (copy->differences[i].first == NULL) {
            deletion_add(copy, &copy->differences[i].second->record, plan);
        }
    }
    return secrets_check(copy, plan) && is_allowed;
}

static void changes_print(const struct key_comparison *copy, const struct plan *plan, FILE *out)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_change *change = &plan->changes[i];
        const struct key_difference difference = {.first = change->wanted,
                                                  .second_key = change->key};
        struct key_item after = change->wanted != NULL ? *change->wanted : (struct key_item){0};
        after.record.key = change->key;
        if (change->live != NULL && change->live->has_ttl) {
            fputs("The copy removes the TTL of the following key, and no revert can restore it.\n",
                  out);
        }
        key_comparison_print(out, key_set_find(&copy->second.keys, change->key),
                             change->wanted != NULL ? &after : NULL,
                             key_comparison_hides(copy, &difference));
    }
    plan_print_summary(plan, out);
}

/* -- the target -- */

/* Returns a key of `keys` that `others` lacks or has in another version, or NULL. */
static const struct key_record *changed_find(const struct key_comparison *copy,
                                             const struct key_set *keys,
                                             const struct key_set *others)
{
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct key_record *record = &keys->items[i].record;
        const struct key_item *other = key_set_find(others, record->key);
        if ((other == NULL || other->record.modify_index != record->modify_index) &&
            !is_temporary(record) && !exclusions_match(&copy->second.exclusions, record->key)) {
            return record;
        }
    }
    return NULL;
}

/* The transaction guards only the keys that it writes. While a question waits, any other key can make the diff untrue. */
static bool target_is_unchanged(const struct key_comparison *copy)
{
    struct key_set now = {.count = 0};
    bool is_unchanged = key_comparison_reread(copy, &copy->second, &now);

    if (is_unchanged) {
        const struct key_record *changed = changed_find(copy, &now, &copy->second.keys);
        changed = changed != NULL ? changed : changed_find(copy, &copy->second.keys, &now);
        if (changed != NULL) {
            key_report(copy->cli, changed->key,
                       "another client wrote the key after the diff was made");
            is_unchanged = false;
        }
    }
    key_set_done(&now);
    return is_unchanged;
}

static void plan_write(const struct key_comparison *copy, const struct plan *plan,
                       const struct preview *preview, struct undo_log *undo)
{
    char message[ARGS_MESSAGE_SIZE_MAX + 1];
    const bool fits = snprintf(message, sizeof(message), "copy from %s", copy->first.name.text) <=
                      ARGS_MESSAGE_SIZE_MAX;

    if (copy->args->message == NULL) {
        client_set_message(fits && rk_utf8_is_text(rk_bytes_of(message)) ? message : "copy");
    }
    if (apply_plan(copy->cli, copy->args, plan, preview, undo) == plan->count &&
        !copy->args->json) {
        fprintf(copy->cli->out, "Applied %u change%s.\n", plan->count, plan->count == 1 ? "" : "s");
    }
    client_set_message(NULL);
    undo->may_be_silent = copy->args->json && !args_has(copy->args, ARGS_BATCHES);
    /* Standard output has the revert only if a change is known to be applied. */
    undo_log_finish(undo, copy->cli->json || undo->written == 0 ? NULL : copy->cli->out);
}

/* -- the command -- */

static enum cli_exit nothing_written(const struct cli *cli)
{
    return cli_fail(cli, CLI_REFUSED, "nothing was written");
}

static enum cli_exit plan_run(const struct key_comparison *copy, const struct plan *plan,
                              struct preview *preview, struct undo_log *undo)
{
    const struct cli *cli = copy->cli;
    const struct args *args = copy->args;

    /* With --json, a user who is asked to confirm still needs to see the diff. */
    if (!args->json || !args_has(args, ARGS_YES, ARGS_DRY_RUN)) {
        changes_print(copy, plan, args->json ? cli->err : cli->out);
    }
    if (fflush(cli->out) != 0 || ferror(cli->out) != 0) {
        return cli_fail(cli, CLI_REFUSED, "cannot print the diff; nothing was written");
    }
    if (!apply_check(cli, args, plan, copy->second.name.text, &(struct key_set){0}, preview)) {
        return CLI_REFUSED;
    }
    if (plan->count > 0) {
        apply_prepare(undo, cli, args, plan, copy->second.name.text);
    }
    if (plan->count == 0 || args_has(args, ARGS_DRY_RUN)) {
        return CLI_DONE;
    }
    if (!confirm_ask(cli, args, "Apply these changes?")) {
        return CLI_REFUSED;
    }
    if (!args_has(args, ARGS_YES) && !target_is_unchanged(copy)) {
        return nothing_written(cli);
    }
    plan_write(copy, plan, preview, undo);
    return undo->written == plan->count ? CLI_DONE : CLI_REFUSED;
}

static enum cli_exit differences_copy(const struct key_comparison *copy)
{
    const struct cli *cli = copy->cli;
    struct plan plan = {.changes = rk_heap_zalloc((size_t)copy->count + 1, sizeof(*plan.changes)),
                        .is_copy = true};
    struct undo_log undo = {.written = 0};
    struct preview preview;

    if (!source_check(copy) || !plan_fill(copy, &plan)) {
        plan_done(&plan);
        return nothing_written(cli);
    }
    preview_init(&preview, cli);
    /* The server masks only the values of secret targets. */
    preview.hides_values = args_has(copy->args, ARGS_EXPOSE_SECRETS) && !cli->shows_secrets;
    const enum cli_exit result = plan_run(copy, &plan, &preview, &undo);
    if (cli->json) {
        plan_print_json(&plan, (uint32_t)undo.written, cli->out);
        if (undo.written > 0) {
            fprintf(cli->out, ",\"Index\":%llu", (unsigned long long)undo.first_index);
        }
        if (args_has(copy->args, ARGS_DRY_RUN, ARGS_STRICT) || preview.broken_count > 0) {
            preview_print_json(&preview, args_has(copy->args, ARGS_SHOW_VALUES));
        }
        fputs("}\n", cli->out);
    }
    undo_log_done(&undo);
    preview_done(&preview);
    plan_done(&plan);
    return result == CLI_DONE && (copy->first.is_incomplete || copy->second.is_incomplete)
               ? CLI_INCOMPLETE
               : result;
}

enum cli_exit cmd_kv_copy(struct cli *cli, const struct args *args)
{
    struct key_comparison copy;

    if (!key_name_check(cli, args_operand(args, 0)) ||
        !key_name_check(cli, args_operand(args, 1))) {
        return CLI_REFUSED;
    }
    if (!key_comparison_init(&copy, cli, args)) {
        return CLI_USAGE;
    }
    const struct rk_bytes source = rk_bytes_of(copy.first.name.text);
    const struct rk_bytes target = rk_bytes_of(copy.second.name.text);
    enum cli_exit result = CLI_REFUSED;

    if (rk_bytes_equal(source, target) ||
        (copy.is_folder &&
         (rk_bytes_has_prefix(source, target) || rk_bytes_has_prefix(target, source)))) {
        result = cli_fail(cli, CLI_USAGE, "the source and the target must not overlap");
    } else if (key_comparison_read(&copy)) {
        result = differences_copy(&copy);
    }
    key_comparison_done(&copy);
    return result;
}
