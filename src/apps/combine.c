/* combine.c -- walks all patches at once. For each name, the values that the patches give it form a group. The last
 * value of the group decides, and objects at its end are merged. */
#include "apps/combine.h"

#include <stdlib.h>

#include "apps/convert.h"
#include "apps/json.h"
#include "apps/lint.h"
#include "apps/sources.h"
#include "base/equal.h"
#include "schema/report.h"
#include "settings/quote.h"
#include "settings/spelling.h"

enum { MEMBER_STEPS = 8, VALUE_STEPS = 8, CONVERSION_STEPS = 60 };

/* What the sources record, besides the layer of each value. */
enum detail { DETAIL_NONE, DETAIL_OVERRIDES, DETAIL_VALUES };

struct writer {
    struct merger *merger;
    struct rk_buf *out;
    struct rk_buf *sources; /* NULL if none are wanted */
    enum detail detail;
    bool is_first;      /* not a repetition, so it is charged to the merge's budget */
    bool is_overridden; /* writes a value that is not in the document, and reports no fault */
    struct schema_budget *budget;
    struct schema_path path;
    bool is_converted; /* writes the value of a converted string */
    uint64_t paths_size;
    size_t wanted_offset; /* combine_locate(): the writer stops there; otherwise SIZE_MAX */
    struct origin origin;
};

static bool value_write(struct writer *writer, const struct patch *patch,
                        const struct document_node *node);

/* ---- faults ---- */

/* `node` is at the writer's path in `patch`. */
static struct origin origin_of(const struct writer *writer, const struct patch *patch,
                               const struct document_node *node)
{
    const struct sm_app_layer *layer = &writer->merger->definition->layers.items[patch->layer];
    struct origin origin = {.line = node->line, .column = node->column};
    struct rk_buf key;

    rk_buf_init(&key, SIZE_MAX);
    sources_append_key(&key, layer, &writer->path);
    origin.key = arena_copy(&writer->merger->arena, rk_buf_bytes(&key));
    rk_buf_done(&key);
    return origin;
}

static bool fail(const struct writer *writer, const struct patch *patch,
                 const struct document_node *node, const char *problem)
{
    struct schema_violation *violation = &writer->merger->result->violation;

    report_violation(violation, node, "syntax", "%s", problem);
    for (uint32_t i = 0; i < writer->path.count; i++) {
        const struct schema_step *step = &writer->path.steps[i];
        if (step->is_item) {
            report_path_index(violation, step->index);
        } else {
            report_path_key(violation, step->name);
        }
    }
    return merger_fail_with(writer->merger, SM_APP_SYNTAX, origin_of(writer, patch, node).key);
}

/* Also stops the writer at the size limits. */
static bool spend(const struct writer *writer, uint64_t steps)
{
    const struct rk_bytes no_key = {0};

    if (!writer->is_first) {
        return !writer->out->overflowed;
    }
    if (writer->out->overflowed) {
        return merger_fail(writer->merger, SM_APP_LIMIT, no_key, NULL,
                           "the merged document is larger than %d KiB",
                           SM_APP_DOCUMENT_SIZE_MAX >> 10);
    }
    if (writer->paths_size > APP_PATHS_SIZE_MAX) {
        return merger_fail(writer->merger, SM_APP_LIMIT, no_key, NULL,
                           "the full names of the settings are longer than %d MiB together",
                           APP_PATHS_SIZE_MAX >> 20);
    }
    return merger_spend(writer->merger, steps);
}

/* Call after writing `node` from the offset `start`. Returns false if it contains the wanted offset. */
static bool search_continues(struct writer *writer, size_t start, const struct patch *patch,
                             const struct document_node *node)
{
    if (writer->wanted_offset < start || writer->wanted_offset >= writer->out->size ||
        writer->is_converted) {
        return true;
    }
    writer->origin = origin_of(writer, patch, node);
    return false;
}

/* ---- sources ---- */

static void overrides_record(const struct writer *writer, const struct patch_entry *group,
                             size_t count)
{
    for (size_t i = count - 1; i-- > 0 && writer->detail != DETAIL_NONE;) {
        sources_append_head(writer->sources, SOURCES_OVERRIDE, group[i].patch->layer);
        if (writer->detail == DETAIL_VALUES && !writer->sources->overflowed) {
            struct writer quoting = {.merger = writer->merger,
                                     .out = writer->sources,
                                     .is_overridden = true,
                                     .budget = &(struct schema_budget){INT64_MAX},
                                     .wanted_offset = SIZE_MAX};
            (void)value_write(&quoting, group[i].patch, &group[i].member->value);
        }
        rk_buf_append_byte(writer->sources, 0);
    }
}

static void record(const struct writer *writer, enum sources_kind kind,
                   const struct patch_entry *group, size_t count)
{
    const struct patch_entry *last = &group[count - 1];

    if (writer->sources == NULL || (kind == SOURCES_REMOVED && writer->detail == DETAIL_NONE)) {
        return;
    }
    sources_append_head(writer->sources, kind, last->patch->layer);
    if (kind == SOURCES_REMOVED) {
        sources_append_name(writer->sources, last->member->key.text);
    }
    if (kind == SOURCES_REMOVED || kind == SOURCES_VALUE) {
        overrides_record(writer, group, count);
    }
}

/* ---- objects ---- */

static int entry_compare(const void *left, const void *right)
{
    const struct patch_entry *a = left;
    const struct patch_entry *b = right;
    const int order = rk_bytes_compare(a->member->key.text, b->member->key.text);

    return order != 0 ? order : (a->patch > b->patch) - (a->patch < b->patch);
}

static int place_compare(const void *left, const void *right)
{
    const struct patch_entry *a = left;
    const struct patch_entry *b = right;

    return a->place != b->place ? (a->place > b->place) - (a->place < b->place)
                                : entry_compare(a, b);
}

static size_t group_end(const struct patch_entry *entries, size_t count, size_t first)
{
    size_t end = first + 1;

    while (end < count &&
           rk_bytes_equal(entries[end].member->key.text, entries[first].member->key.text)) {
        end++;
    }
    return end;
}

/* A name without a value only reserves its place. */
static bool is_removal(const struct document_node *value)
{
    return value->kind == DOCUMENT_NULL && value->text.size > 0;
}

/* Moves each group to the place where its name first appears, or reappears after a removal. */
static void groups_arrange(struct patch_entry *entries, size_t count)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        end = group_end(entries, count, first);
        size_t start = end - 1;
        while (start > first && !is_removal(&entries[start - 1].member->value)) {
            start--;
        }
        for (size_t i = first; i < end; i++) {
            entries[i].place = entries[start].place;
        }
    }
    qsort(entries, count, sizeof(*entries), place_compare);
}

/* Returns the members of all `objects`, grouped by name and then sorted by patch, or NULL after a fault. */
static struct patch_entry *members_sort(const struct writer *writer,
                                        const struct patch_entry *objects, size_t objects_count,
                                        size_t *ret_count)
{
    size_t count = 0;
    uint64_t steps = VALUE_STEPS;

    for (size_t i = 0; i < objects_count; i++) {
        count += objects[i].member->value.count;
    }
    if (!spend(writer, count * MEMBER_STEPS)) {
        return NULL;
    }
    struct patch_entry *entries = arena_alloc(&writer->merger->arena, count * sizeof(*entries));
    *ret_count = 0;
    for (size_t i = 0; i < objects_count; i++) {
        const struct document_node *object = &objects[i].member->value;
        for (uint32_t k = 0; k < object->count; k++) {
            entries[*ret_count] =
                (struct patch_entry){&object->members[k], objects[i].patch, *ret_count};
            ++*ret_count;
            steps += merger_sort_steps(count, object->members[k].key.text.size);
        }
    }
    if (!spend(writer, steps)) {
        return NULL;
    }
    qsort(entries, count, sizeof(*entries), entry_compare);
    if (writer->merger->definition->keeps_order) {
        groups_arrange(entries, count);
    }
    return entries;
}

static void path_count(struct writer *writer)
{
    for (uint32_t i = 0; i < writer->path.count; i++) {
        writer->paths_size += 1 + writer->path.steps[i].name.size;
    }
}

/* In YAML, `db:` is a null if the lines below it are commented out or not indented. */
static bool omissions_check(const struct writer *writer, const struct patch_entry *group,
                            size_t count)
{
    for (size_t i = 1; i < count; i++) {
        const struct document_member *member = group[i].member;
        if (member->value.kind == DOCUMENT_NULL && member->value.text.size == 0 &&
            group[i - 1].member->value.kind != DOCUMENT_NULL) {
            return fail(writer, group[i].patch, &member->key,
                        "the value is missing; write null to remove the inherited setting, or "
                        "delete the line to keep it");
        }
    }
    return true;
}

/* Call after writing the group's value from the offset `start`. */
static void group_lint(const struct writer *writer, const struct patch_entry *group, size_t count,
                       size_t start)
{
    const struct rk_buf *out = writer->out;

    if (writer->is_first && merger_lints(writer->merger)) {
        lint_group(writer->merger, &writer->path, group, count,
                   (struct rk_bytes){out->data + start, (uint32_t)(out->size - start)});
    }
}

static void removal_record(struct writer *writer, const struct patch_entry *group, size_t count)
{
    group_lint(writer, group, count, writer->out->size);
    for (size_t i = 0; i < count; i++) {
        if (group[i].member->value.kind != DOCUMENT_NULL) {
            path_count(writer);
            record(writer, SOURCES_REMOVED, group, count);
            return;
        }
    }
}

static bool object_write(struct writer *writer, const struct patch_entry *objects,
                         size_t objects_count, bool is_patch);

static bool spells_boolean(const struct patch_entry *entry)
{
    return entry->patch->is_untyped && entry->member->value.kind == DOCUMENT_STRING &&
           spelling_boolean(entry->member->value.text) != NULL;
}

/* An untyped layer cannot hold a boolean, and the string "off" is true in most languages. */
static struct document_node last_value_of(const struct writer *writer,
                                          const struct patch_entry *group, size_t count)
{
    struct document_node value = group[count - 1].member->value;
    size_t at = count - 1;

    while (at > 0 && spells_boolean(&group[at])) {
        at--;
    }
    const char *boolean =
        at < count - 1 && group[at].member->value.kind == DOCUMENT_BOOLEAN
            ? convert_override(writer->merger->schema, &writer->path, &value, writer->budget)
            : NULL;
    if (boolean != NULL) {
        value.kind = DOCUMENT_BOOLEAN;
        value.text = rk_bytes_of(boolean);
    }
    return value;
}

/* `is_patch` is false inside a value that replaces another as a whole, such as a list. */
static bool member_write(struct writer *writer, const struct patch_entry *group, size_t count,
                         bool is_patch)
{
    const struct patch_entry *last = &group[count - 1];
    const size_t name_start = writer->out->size;
    size_t first = count;

    quote_json(writer->out, last->member->key.text);
    rk_buf_append_byte(writer->out, ':');
    if (!search_continues(writer, name_start, last->patch, &last->member->key)) {
        return false;
    }
    while (is_patch && first > 0 && group[first - 1].member->value.kind == DOCUMENT_OBJECT) {
        first--;
    }
    if (is_patch) {
        record(writer, first < count ? SOURCES_OBJECT : SOURCES_VALUE, group, count);
    }
    const size_t start = writer->out->size;
    const struct document_node value = last_value_of(writer, group, count);
    if (first == count ? !value_write(writer, last->patch, &value)
                       : !object_write(writer, group + first, count - first, true)) {
        return false;
    }
    if (is_patch) {
        group_lint(writer, group, count, start);
    }
    if (first == count) {
        return true;
    }
    path_count(writer);
    record(writer, SOURCES_END, group, count);
    return search_continues(writer, start, last->patch, &last->member->value);
}

static bool object_write(struct writer *writer, const struct patch_entry *objects,
                         size_t objects_count, bool is_patch)
{
    size_t count = 0;
    const struct patch_entry *entries = members_sort(writer, objects, objects_count, &count);
    const char *separator = "";

    if (entries == NULL) {
        return false;
    }
    rk_buf_append_byte(writer->out, '{');
    for (size_t first = 0, end = 0; first < count; first = end) {
        const struct rk_bytes name = entries[first].member->key.text;
        end = group_end(entries, count, first);
        writer->path.steps[writer->path.count++] = (struct schema_step){.name = name};
        if (!spend(writer, name.size / 4) ||
            !omissions_check(writer, entries + first, end - first)) {
            return false;
        }
        if (is_patch && entries[end - 1].member->value.kind == DOCUMENT_NULL) {
            removal_record(writer, entries + first, end - first);
        } else {
            rk_buf_append_text(writer->out, separator);
            separator = ",";
            if (!member_write(writer, entries + first, end - first, is_patch)) {
                return false;
            }
        }
        writer->path.count--;
    }
    rk_buf_append_byte(writer->out, '}');
    return true;
}

/* ---- values that replace others as a whole ---- */

static bool array_write(struct writer *writer, const struct patch *patch,
                        const struct document_node *array)
{
    rk_buf_append_byte(writer->out, '[');
    for (uint32_t i = 0; i < array->count; i++) {
        rk_buf_append_text(writer->out, i > 0 ? "," : "");
        writer->path.steps[writer->path.count++] =
            (struct schema_step){.is_item = true, .index = i};
        if (!value_write(writer, patch, &array->items[i])) {
            return false;
        }
        writer->path.count--;
    }
    rk_buf_append_byte(writer->out, ']');
    return true;
}

static uint32_t height_of(const struct document_node *node)
{
    uint32_t height = 0;

    for (uint32_t i = 0; i < node->count; i++) {
        const uint32_t child =
            height_of(node->kind == DOCUMENT_ARRAY ? &node->items[i] : &node->members[i].value);
        height = child > height ? child : height;
    }
    return node->kind == DOCUMENT_ARRAY || node->kind == DOCUMENT_OBJECT ? height + 1 : 0;
}

static bool string_write(struct writer *writer, const struct patch *patch,
                         const struct document_node *string)
{
    const bool may_convert = writer->merger->schema != NULL && patch->is_untyped &&
                             !writer->is_overridden && !writer->is_converted;
    struct document *converted =
        may_convert ? convert_string(writer->merger->schema, &writer->path, string, writer->budget)
                    : NULL;

    if (converted == NULL) {
        quote_json(writer->out, string->text);
        return spend(writer, string->text.size / 4);
    }
    const struct document_node *root = document_root(converted);
    writer->is_converted = true;
    const bool is_written =
        writer->path.count + height_of(root) <= DOCUMENT_DEPTH_MAX
            ? spend(writer, CONVERSION_STEPS) && value_write(writer, patch, root)
            : fail(writer, patch, string, "the setting has more than 64 levels");
    writer->is_converted = false;
    document_free(converted);
    return is_written;
}

static bool number_write(const struct writer *writer, const struct patch *patch,
                         const struct document_node *number)
{
    const char *problem = app_json_number(writer->out, number->text, writer->budget);

    if (problem != NULL && writer->is_overridden) {
        quote_json(writer->out, number->text);
        return true;
    }
    return problem == NULL || fail(writer, patch, number, problem);
}

static bool value_write(struct writer *writer, const struct patch *patch,
                        const struct document_node *node)
{
    const size_t start = writer->out->size;
    bool is_written = true;

    path_count(writer);
    if (!spend(writer, VALUE_STEPS)) {
        return false;
    }
    switch (node->kind) {
    case DOCUMENT_NULL:
        rk_buf_append_text(writer->out, "null");
        break;
    case DOCUMENT_BOOLEAN:
        rk_buf_append_text(writer->out, node->text.size == strlen("true") ? "true" : "false");
        break;
    case DOCUMENT_NUMBER:
        is_written = number_write(writer, patch, node);
        break;
    case DOCUMENT_STRING:
        is_written = string_write(writer, patch, node);
        break;
    case DOCUMENT_ARRAY:
        is_written = array_write(writer, patch, node);
        break;
    case DOCUMENT_OBJECT:
        is_written = object_write(
            writer, &(struct patch_entry){&(struct document_member){.value = *node}, patch, 0}, 1,
            false);
        break;
    }
    return is_written && search_continues(writer, start, patch, node);
}

/* ---- the document ---- */

static bool document_write(struct writer *writer)
{
    const struct merger *merger = writer->merger;
    struct patch_entry roots[2 * SM_APP_LAYERS_MAX];

    for (uint32_t i = 0; i < merger->patches_count; i++) {
        roots[i] = (struct patch_entry){&merger->patches[i].root, &merger->patches[i], i};
    }
    rk_buf_reset(writer->out);
    if (writer->sources != NULL) {
        rk_buf_reset(writer->sources);
        rk_buf_append_byte(writer->sources, SOURCES_VERSION);
    }
    return object_write(writer, roots, merger->patches_count, true) && spend(writer, 0);
}

bool combine(struct merger *merger, bool has_sources)
{
    struct app_merge *result = merger->result;
    struct schema_budget unlimited = {INT64_MAX}; /* the first pass bounds the others */
    struct writer writer = {.merger = merger,
                            .out = &result->document,
                            .sources = has_sources ? &result->sources : NULL,
                            .detail = DETAIL_VALUES,
                            .is_first = true,
                            .budget = &merger->trial->budget,
                            .wanted_offset = SIZE_MAX};

    rk_buf_init(&merger->lint.names, SIZE_MAX); /* the budget limits their number */
    bool is_written = document_write(&writer);
    result->paths_size = writer.paths_size;
    if (is_written && merger_lints(merger)) {
        lint_finish(merger);
    }
    rk_buf_done(&merger->lint.names);
    /* Without any detail, the sources are less than half as large as the document. */
    while (is_written && result->sources.overflowed && writer.detail != DETAIL_NONE) {
        writer.detail = writer.detail == DETAIL_VALUES ? DETAIL_OVERRIDES : DETAIL_NONE;
        writer.is_first = false;
        writer.budget = &unlimited;
        is_written = document_write(&writer);
    }
    return is_written;
}

struct origin combine_locate(struct merger *merger, size_t offset)
{
    struct writer writer = {.merger = merger,
                            .out = &merger->result->document,
                            .budget = &(struct schema_budget){INT64_MAX},
                            .wanted_offset = offset};

    (void)document_write(&writer);
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): the origin does not refer to the budget */
    return writer.origin;
}
