#include "cli/sync/key_comparison.h"

#include <string.h>

#include "base/equal.h"
#include "base/heap.h"
#include "cli/diff.h"

static const char folder_advice[] = "to name a folder, end it with a slash";

/* -- the names -- */

static bool key_name_init(struct key_folder *name, const struct cli *cli, const char *start,
                          const char *end)
{
    const int size =
        snprintf(name->text, sizeof(name->text), "%s%s", start + strspn(start, "/"), end);

    if (size > RK_KEY_SIZE_MAX || key_has_control_byte(rk_bytes_of(name->text))) {
        cli_note(cli, "the key is too long or contains a control character");
        return false;
    }
    name->size = (uint32_t)size;
    return true;
}

bool key_comparison_init(struct key_comparison *comparison, const struct cli *cli,
                         const struct args *args)
{
    const char *first = args_operand(args, 0);
    const char *second = args_operand(args, 1);

    *comparison =
        (struct key_comparison){.cli = cli,
                                .args = args,
                                .is_folder = key_is_folder(first) || args_has(args, ARGS_RECURSE)};
    /* A pattern may begin with the name of either folder. */
    comparison->first.exclusions = (struct exclusions){
        .args = args, .folder = &comparison->first.name, .directory = comparison->second.name.text};
    comparison->second.exclusions = (struct exclusions){
        .args = args, .folder = &comparison->second.name, .directory = comparison->first.name.text};
    /* An unset shell variable must not select the whole store. */
    if (first[0] == '\0' || second[0] == '\0') {
        cli_note(cli, "the %s name is empty", first[0] == '\0' ? "first" : "second");
        return false;
    }
    if (!exclusions_check(&comparison->first.exclusions, cli)) {
        return false;
    }
    if (comparison->is_folder) {
        return key_folder_init(&comparison->first.name, cli, first) &&
               key_folder_init(&comparison->second.name, cli, second);
    }
    if (args_has(args, ARGS_EXCLUDE)) {
        cli_note(cli, "--exclude needs two folders; %s", folder_advice);
        return false;
    }
    /* As with cp, a key keeps the last part of its name in another folder. */
    const char *slash = strrchr(first, '/');
    const char *last_part = slash != NULL ? slash + 1 : first;
    return key_name_init(&comparison->first.name, cli, first, "") &&
           key_name_init(&comparison->second.name, cli, second,
                         key_is_folder(second) ? last_part : "");
}

void key_comparison_done(struct key_comparison *comparison)
{
    key_set_done(&comparison->first.keys);
    key_set_done(&comparison->second.keys);
    secrets_done(&comparison->secrets);
    rk_heap_free(comparison->differences);
    arena_done(&comparison->arena);
}

/* -- reading -- */

static struct rk_bytes name_of(const struct key_comparison_side *side)
{
    return rk_bytes_of(side->name.size > 0 ? side->name.text : "/");
}

static bool keys_read(const struct key_comparison *comparison, struct key_source *source,
                      struct key_set *ret)
{
    return comparison->is_folder
               ? key_set_fetch(ret, comparison->cli, comparison->args, source) == CLI_DONE
               : key_set_fetch_one(ret, comparison->cli, source->prefix);
}

bool key_comparison_reread(const struct key_comparison *comparison,
                           const struct key_comparison_side *side, struct key_set *ret)
{
    return keys_read(comparison, &(struct key_source){.prefix = side->name.text}, ret);
}

static bool side_read(struct key_comparison *comparison, struct key_comparison_side *side)
{
    struct key_source source = {.prefix = side->name.text, .progress = "reading"};

    if (!keys_read(comparison, &source, &side->keys)) {
        return false;
    }
    side->is_partial = source.is_partial;
    if (side->is_partial) {
        struct secrets secrets = secrets_fetch(comparison->cli, NULL, side->name.text);
        side->is_incomplete = !secrets.reads_other_keys;
        secrets_done(&secrets);
    }
    if (side->is_incomplete) {
        key_report(comparison->cli, name_of(side),
                   "warning: the token may read only part of the folder");
    }
    return true;
}

void key_comparison_report_empty(const struct key_comparison *comparison,
                                 const struct key_comparison_side *side)
{
    char text[64];

    if (comparison->is_folder) {
        (void)snprintf(text, sizeof(text), "the folder has no keys%s",
                       side->is_partial ? " that the token may read" : "");
    } else {
        (void)snprintf(text, sizeof(text), "no such key; %s", folder_advice);
    }
    key_report(comparison->cli, name_of(side), text);
}

/* A mistyped pattern would let the keys through that it was meant to protect. */
static void unused_patterns_report(struct key_comparison *comparison)
{
    const struct args_list *patterns = &comparison->args->excludes;
    const struct key_comparison_side *first = &comparison->first;
    const struct key_comparison_side *second = &comparison->second;

    for (uint32_t i = 0; i < patterns->count && !first->is_partial && !second->is_partial; i++) {
        if (!exclusions_pattern_is_used(&first->exclusions, patterns->values[i], &first->keys) &&
            !exclusions_pattern_is_used(&second->exclusions, patterns->values[i], &second->keys)) {
            key_report(comparison->cli, rk_bytes_of(patterns->values[i]),
                       "this --exclude matches no key");
            comparison->has_unused_pattern = true;
        }
    }
}

/* -- comparing -- */

/* Returns the key at *position without the name of its side, after skipping folder markers. Returns NULL at the end. */
static const struct key_item *item_at(const struct key_comparison_side *side, uint32_t *position,
                                      struct rk_bytes *ret_suffix)
{
    for (; *position < side->keys.count; ++*position) {
        const struct key_item *item = &side->keys.items[*position];
        if (!key_is_folder_marker(&item->record)) {
            *ret_suffix = (struct rk_bytes){item->record.key.data + side->name.size,
                                            item->record.key.size - side->name.size};
            return item;
        }
    }
    return NULL;
}

static void pair_compare(struct key_comparison *comparison, const struct key_item *first,
                         const struct key_item *second, struct rk_bytes suffix)
{
    if (first != NULL && second != NULL && first->record.flags == second->record.flags &&
        first->record.has_ttl == second->record.has_ttl &&
        rk_bytes_equal(first->record.value, second->record.value)) {
        return;
    }
    const struct key_folder *name = &comparison->second.name;
    uint8_t *text = arena_alloc(&comparison->arena, name->size + suffix.size);
    const struct rk_bytes key = {text, name->size + suffix.size};

    memcpy(text, name->text, name->size);
    rk_bytes_copy(text + name->size, suffix);
    if (!exclusions_match(&comparison->second.exclusions, key)) {
        comparison->differences[comparison->count++] = (struct key_difference){first, second, key};
    }
}

static void sides_compare(struct key_comparison *comparison)
{
    comparison->differences =
        rk_heap_zalloc((size_t)comparison->first.keys.count + comparison->second.keys.count + 1,
                       sizeof(*comparison->differences));
    for (uint32_t i = 0, j = 0;;) {
        struct rk_bytes left = {.size = 0};
        struct rk_bytes right = {.size = 0};
        const struct key_item *first = item_at(&comparison->first, &i, &left);
        const struct key_item *second = item_at(&comparison->second, &j, &right);
        if (first == NULL && second == NULL) {
            return;
        }
        const int order = first == NULL ? 1 : (second == NULL ? -1 : rk_bytes_compare(left, right));
        pair_compare(comparison, order <= 0 ? first : NULL, order >= 0 ? second : NULL,
                     order <= 0 ? left : right);
        i += order <= 0 ? 1 : 0;
        j += order >= 0 ? 1 : 0;
    }
}

bool key_comparison_read(struct key_comparison *comparison)
{
    if (!side_read(comparison, &comparison->first)) {
        /* A token for the folder `shop/` may not read the key `shop`. */
        if (!comparison->is_folder) {
            cli_note(comparison->cli, "the first name was taken as a key; %s", folder_advice);
        }
        return false;
    }
    if (!side_read(comparison, &comparison->second)) {
        return false;
    }
    comparison->secrets = secrets_fetch(comparison->cli, NULL, NULL);
    unused_patterns_report(comparison);
    sides_compare(comparison);
    return true;
}

/* -- output -- */

bool key_comparison_hides(const struct key_comparison *comparison,
                          const struct key_difference *difference)
{
    return secrets_hide(&comparison->secrets, difference->second_key) ||
           (difference->first != NULL &&
            secrets_hide(&comparison->secrets, difference->first->record.key));
}

static struct diff_side side_of(const struct key_item *item)
{
    return item != NULL ? (struct diff_side){item->record.key, item->record.value}
                        : (struct diff_side){.label = rk_bytes_of("/dev/null")};
}

void key_comparison_print(FILE *out, const struct key_item *before, const struct key_item *after,
                          bool is_masked)
{
    (is_masked ? diff_print_masked : diff_print)(out, side_of(before), side_of(after));
    if (before != NULL && after != NULL && before->record.flags != after->record.flags) {
        fprintf(out, "The flags differ: -%llu +%llu\n", (unsigned long long)before->record.flags,
                (unsigned long long)after->record.flags);
    }
}
