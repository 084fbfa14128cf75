#include "cli/sync/plan.h"

#include <string.h>

#include "base/heap.h"
#include "base/text/json_write.h"
#include "cli/diff.h"
#include "cli/output.h"
#include "cli/sync/expand.h"

static void writes_add(struct plan *plan, const struct key_set *wanted, const struct key_set *live)
{
    for (uint32_t i = 0; i < wanted->count; i++) {
        const struct key_item *item = &wanted->items[i];
        const struct key_item *found = key_set_find(live, item->record.key);
        const struct key_record *old = found != NULL ? &found->record : NULL;
        if (old == NULL || old->has_ttl || key_compare(old->value, item->record.value) != 0) {
            plan->changes[plan->count++] =
                (struct plan_change){.key = item->record.key, .live = old, .wanted = item};
            ++*(old == NULL ? &plan->creates_count : &plan->updates_count);
        }
    }
}

/* A missing file is a request to delete only if a file could have defined the key, and if the key does not belong to a
 * running program. */
static const char *keep_reason(const struct args *args, const struct key_folder *folder,
                               const struct key_set *wanted, const struct key_set *live,
                               const struct key_record *record)
{
    struct rk_bytes key = record->key;

    if (record->is_locked) {
        return "a session holds its lock";
    }
    if (record->has_ttl) {
        return "it has a TTL";
    }
    if (args_has(args, ARGS_EXPAND)) {
        /* Only the first component must come from a file name. The names in a file can be anything. */
        const uint8_t *slash = memchr(key.data + folder->size, '/', key.size - folder->size);
        key.size = slash != NULL && slash > key.data + folder->size ? (uint32_t)(slash - key.data)
                                                                    : key.size;
        key = expand_without_profile(key);
    } else if (key_set_has_directory(wanted, folder, key) &&
               key_set_has_directory(live, folder, key)) {
        return "other keys need a directory with this name";
    }
    return key_file_name_fault(folder, key);
}

bool plan_keeps_secrets(const struct secrets *secrets, const struct key_folder *folder)
{
    return folder->size == 0 || !secrets_cover(secrets, output_text(folder->text));
}

void plan_make(struct plan *plan, const struct cli *cli, const struct exclusions *exclusions,
               const struct key_set *wanted, const struct key_set *live,
               const struct secrets *secrets)
{
    const struct args *args = exclusions->args;
    const struct key_folder *folder = exclusions->folder;
    const bool keeps_secrets = plan_keeps_secrets(secrets, folder);
    char text[128];

    *plan = (struct plan){
        .changes = rk_heap_zalloc((size_t)wanted->count + live->count, sizeof(*plan->changes))};
    writes_add(plan, wanted, live);
    for (uint32_t i = 0; i < live->count; i++) {
        const struct key_record *record = &live->items[i].record;
        if (key_set_find(wanted, record->key) != NULL || key_is_folder_marker(record) ||
            exclusions_protect(exclusions, record->key)) {
            continue;
        }
        const char *reason = exclusions_name_file_of(exclusions, record->key)
                                 ? "it may come from an excluded file"
                                 : keep_reason(args, folder, wanted, live, record);
        if (keeps_secrets && secrets_cover(secrets, record->key)) {
            reason = "it is secret, and the prefix of the sync is not";
        }
        if (reason == NULL && args_has(args, ARGS_DELETE)) {
            plan->changes[plan->count++] = (struct plan_change){.key = record->key, .live = record};
            plan->deletes_count++;
        } else if (args_has(args, ARGS_DELETE)) {
            (void)snprintf(text, sizeof(text), "not deleted: %s", reason);
            key_report(cli, record->key, text);
        } else if (reason == NULL) {
            plan->extras_count++;
            if (!args_has(args, ARGS_EXPAND) &&
                key_set_has_directory(wanted, folder, record->key)) {
                key_report(cli, record->key,
                           "a directory takes the name of this key; after this sync, only `raftkv "
                           "kv delete` removes the key");
            }
        }
    }
}

bool plan_check_documents(const struct plan *plan, const struct cli *cli,
                          const struct key_set *wanted)
{
    const struct key_item *reported = NULL;

    for (uint32_t i = plan->count - plan->deletes_count; i < plan->count; i++) {
        for (struct rk_bytes name = key_parent(plan->changes[i].key); name.size > 0;
             name = key_parent(name)) {
            const struct key_item *item = key_set_find(wanted, name);
            item = item != NULL ? item : key_set_find(wanted, expand_without_profile(name));
            if (item != NULL && item->is_whole_document && item != reported) {
                key_report(
                    cli, output_text(item->origin),
                    "the file holds no settings; to delete all of its keys, remove the file");
                reported = item;
            }
        }
    }
    return reported == NULL;
}

void plan_done(struct plan *plan)
{
    rk_heap_free(plan->changes);
    rk_heap_free(plan->kept);
}

void plan_set_aside_kept(struct plan *plan)
{
    const uint32_t count = plan->count;

    plan->kept = rk_heap_zalloc(count + 1, sizeof(*plan->kept));
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct plan_change change = plan->changes[i];
        if (!change.is_kept) {
            plan->changes[plan->count++] = change;
            continue;
        }
        plan->kept[plan->kept_count++] = change;
        if (change.wanted == NULL) {
            plan->deletes_count--;
        } else {
            --*(change.live == NULL ? &plan->creates_count : &plan->updates_count);
        }
    }
}

void plan_print_change(const struct plan_change *change, const struct secrets *secrets, FILE *out)
{
    struct diff_side before = {.label = output_text("/dev/null")};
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
        fprintf(out, "Keys without a file, which --delete would delete: %u\n", plan->extras_count);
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
