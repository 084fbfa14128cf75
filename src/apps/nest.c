#include "apps/nest.h"

#include <stdlib.h>

#include "base/equal.h"
#include "schema/report.h"
#include "schema/text.h"

enum { STEP_STEPS = 16 };

struct nester {
    struct merger *merger;
    const struct sm_app_layer *layer;
    bool is_folder;
};

static struct rk_bytes key_of(const struct nester *nester, const struct nest_entry *entry)
{
    const struct rk_bytes layer = nester->layer->name;

    return nester->is_folder ? (struct rk_bytes){.data = entry->name.data - layer.size,
                                                 .size = layer.size + entry->name.size}
                             : layer;
}

static bool fail(const struct nester *nester, const struct nest_entry *entry, const char *problem)
{
    return merger_fail(nester->merger, SM_APP_SYNTAX, key_of(nester, entry), &entry->value,
                       "\"%s\" %s", excerpt_of(entry->name).text, problem);
}

static bool fail_conflict(const struct nester *nester, const struct nest_entry *a,
                          const struct nest_entry *b, const char *problem)
{
    const struct nest_entry *later = a->value.line > b->value.line ? a : b;

    return merger_fail(nester->merger, SM_APP_SYNTAX, key_of(nester, later), &later->value,
                       "\"%s\" conflicts with \"%s\": %s", excerpt_of(later->name).text,
                       excerpt_of((later == a ? b : a)->name).text, problem);
}

/* ---- names ---- */

static bool is_complete(const struct nest_entry *entry)
{
    return entry->offset == entry->name.size;
}

static bool byte_take(struct nest_entry *entry, uint8_t byte)
{
    const bool is_next = !is_complete(entry) && entry->name.data[entry->offset] == byte;

    entry->offset += is_next ? 1 : 0;
    return is_next;
}

static void step_take_until(struct nest_entry *entry, uint8_t end, uint8_t other_end)
{
    entry->step = (struct rk_bytes){.data = entry->name.data + entry->offset};
    while (!is_complete(entry) && entry->name.data[entry->offset] != end &&
           entry->name.data[entry->offset] != other_end) {
        entry->offset++;
        entry->step.size++;
    }
}

static bool folder_step_take(const struct nester *nester, struct nest_entry *entry)
{
    step_take_until(entry, '/', '/');
    (void)byte_take(entry, '/');
    return entry->step.size > 0 || fail(nester, entry, "has an empty name between two slashes");
}

/* As in Spring, brackets hold a list index, or a name that may contain dots. */
static bool property_step_take(const struct nester *nester, struct nest_entry *entry)
{
    const bool is_separated = entry->offset == 0 || byte_take(entry, '.');
    const bool has_brackets = byte_take(entry, '[');

    step_take_until(entry, has_brackets ? ']' : '.', has_brackets ? ']' : '[');
    if (has_brackets ? !byte_take(entry, ']') || entry->step.size == 0 : !is_separated) {
        return fail(nester, entry, "has invalid brackets; write list[0] or map[some.name]");
    }
    entry->is_index = has_brackets;
    for (uint32_t i = 0; entry->is_index && i < entry->step.size; i++) {
        entry->is_index = entry->step.data[i] >= '0' && entry->step.data[i] <= '9';
    }
    return entry->step.size > 0 || fail(nester, entry, "has an empty name before or after a dot");
}

/* ---- the tree ---- */

/* Shorter steps sort first, so indexes are in numeric order. A complete name leads the names that extend it. */
static int entry_compare(const void *left, const void *right)
{
    const struct nest_entry *a = left;
    const struct nest_entry *b = right;
    const int order = text_compare(a->step, b->step);

    if (order != 0) {
        return order;
    }
    return is_complete(a) != is_complete(b) ? (is_complete(a) ? -1 : 1)
                                            : text_compare(a->name, b->name);
}

static bool steps_take(const struct nester *nester, struct nest_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct nest_entry *entry = &entries[i];
        if (!(nester->is_folder ? folder_step_take : property_step_take)(nester, entry) ||
            !merger_spend(nester->merger,
                          STEP_STEPS + merger_sort_steps(count, entry->name.size))) {
            return false;
        }
        if (entry->is_index != entries[0].is_index) {
            return fail_conflict(nester, &entries[0], entry,
                                 "a setting cannot be both a list and an object");
        }
    }
    qsort(entries, count, sizeof(*entries), entry_compare);
    return true;
}

/* Returns the number of entries that have the same step as the first. */
static size_t group_size(const struct nest_entry *entries, size_t count)
{
    size_t size = 1;

    while (size < count && rk_bytes_equal(entries[size].step, entries[0].step)) {
        size++;
    }
    return size;
}

static bool index_check(const struct nester *nester, const struct nest_entry *entry, uint32_t index)
{
    char digits[RK_U64_DIGITS_MAX];
    const struct rk_bytes expected = {.data = (const uint8_t *)digits,
                                      .size = rk_u64_write(index, digits)};

    return rk_bytes_equal(entry->step, expected) ||
           fail(nester, entry,
                "skips an index; the items of a list are numbered 0, 1, 2 and so on");
}

/* The keys of a folder have no lines. */
static int member_compare(const void *left, const void *right)
{
    const struct document_node *a = &((const struct document_member *)left)->key;
    const struct document_node *b = &((const struct document_member *)right)->key;

    return a->line != b->line ? (a->line > b->line) - (a->line < b->line)
                              : rk_bytes_compare(a->text, b->text);
}

/* Returns the name of a group, with the first line that uses it. */
static struct document_node name_of(const struct nest_entry *entries, size_t count)
{
    struct document_node name = entries->value;

    name.text = entries->step;
    for (size_t i = 1; i < count; i++) {
        name.line = entries[i].value.line < name.line ? entries[i].value.line : name.line;
    }
    return name;
}

static bool container_build(const struct nester *nester, struct nest_entry *entries, size_t count,
                            uint32_t depth, struct document_node *ret);

static bool value_build(const struct nester *nester, struct nest_entry *entries, size_t count,
                        uint32_t depth, struct document_node *ret)
{
    if (!is_complete(entries)) {
        return depth < DOCUMENT_DEPTH_MAX ? container_build(nester, entries, count, depth, ret)
                                          : fail(nester, entries, "has more than 64 levels");
    }
    *ret = entries->value;
    return count == 1 ||
           fail_conflict(nester, &entries[0], &entries[1],
                         is_complete(&entries[1])
                             ? "both name the same setting"
                             : "a setting cannot have both a value and settings below it");
}

static bool container_build(const struct nester *nester, struct nest_entry *entries, size_t count,
                            uint32_t depth, struct document_node *ret)
{
    struct document_node node = {.line = entries->value.line, .column = entries->value.column};

    if (!steps_take(nester, entries, count)) {
        return false;
    }
    const bool is_list = entries->is_index;
    if (is_list && depth == 0) {
        return fail(nester, entries, "needs the name of the list before the index");
    }
    for (size_t i = 0; i < count; i += group_size(entries + i, count - i)) {
        node.count++;
    }
    struct document_node *items =
        arena_alloc(&nester->merger->arena,
                    node.count * (is_list ? sizeof(*items) : sizeof(struct document_member)));
    struct document_member *members = (void *)items;
    for (uint32_t i = 0; i < node.count; i++) {
        const size_t size = group_size(entries, count);
        if (!is_list) {
            members[i].key = name_of(entries, size);
        }
        if ((is_list && !index_check(nester, entries, i)) ||
            !value_build(nester, entries, size, depth + 1,
                         is_list ? &items[i] : &members[i].value)) {
            return false;
        }
        entries += size;
        count -= size;
    }
    node.kind = is_list ? DOCUMENT_ARRAY : DOCUMENT_OBJECT;
    if (is_list) {
        node.items = items;
    } else {
        node.members = members;
    }
    if (!is_list && nester->merger->definition->keeps_order) {
        qsort(members, node.count, sizeof(*members), member_compare);
    }
    *ret = node;
    return true;
}

bool nest(struct merger *merger, const struct sm_app_layer *layer, struct nest_entry *entries,
          size_t count, struct document_node *ret)
{
    const struct nester nester = {
        .merger = merger, .layer = layer, .is_folder = app_layer_is_folder(layer)};

    *ret = (struct document_node){.kind = DOCUMENT_OBJECT};
    return count == 0 || container_build(&nester, entries, count, 0, ret);
}
