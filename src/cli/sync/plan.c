#include "cli/sync/plan.h"

#include <string.h>

#include "base/heap.h"
#include "cli/sync/expand.h"

static void writes_add(struct plan *plan, const struct key_set *wanted, const struct key_set *live)
{
    for (uint32_t i = 0; i < wanted->count; i++) {
        const struct key_item *item = &wanted->items[i];
        const struct key_item *found = key_set_find(live, item->record.key);
        const struct key_record *old = found != NULL ? &found->record : NULL;
        if (old == NULL || old->has_ttl || rk_bytes_compare(old->value, item->record.value) != 0) {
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

/* Returns the list of a file that the key belongs to, or NULL. A key that is left in a list would be read as a part of it. A key
 * with the list's own name is the empty list or the scalar that the list has replaced. */
static const struct key_item *list_of(const struct key_set *lists, struct rk_bytes key)
{
    const struct key_item *list = key_set_find(lists, key);

    for (struct rk_bytes name = key; list == NULL && name.size > 0;) {
        name.size--;
        list = expand_has_item_at(key, name.size) ? key_set_find(lists, name) : NULL;
    }
    return list;
}

bool plan_keeps_secrets(const struct secrets *secrets, const struct key_folder *folder)
{
    return folder->size == 0 || !secrets_cover(secrets, rk_bytes_of(folder->text));
}

void plan_make(struct plan *plan, const struct cli *cli, const struct exclusions *exclusions,
               const struct directory *files, const struct key_set *live,
               const struct secrets *secrets)
{
    const struct key_set *wanted = &files->keys;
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
        const struct key_item *list = list_of(&files->lists, record->key);
        const bool deletes = args_has(args, ARGS_DELETE) || list != NULL;
        if (keeps_secrets && secrets_cover(secrets, record->key) &&
            (list == NULL || !secrets_cover(secrets, list->record.key))) {
            reason = "it is secret, and the prefix of the sync is not";
        }
        if (reason == NULL && deletes) {
            plan->changes[plan->count++] = (struct plan_change){.key = record->key, .live = record};
            plan->deletes_count++;
        } else if (deletes) {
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
                    cli, rk_bytes_of(item->origin),
                    "the file holds no settings; to delete all of its keys, remove the file");
                reported = item;
            }
        }
    }
    return reported == NULL;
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
