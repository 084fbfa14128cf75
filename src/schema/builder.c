#include "schema/builder.h"

#include <stdlib.h>

#include "schema/report.h"
#include "schema/text.h"

enum { NODE_STEPS = 16, MEMBER_STEPS = 6 };

static uint32_t pending_count(const struct builder *builder)
{
    return (uint32_t)(builder->pending.size / sizeof(struct document_node));
}

static const struct document_node *pending_at(const struct builder *builder, uint32_t index)
{
    return (const struct document_node *)(const void *)builder->pending.data + index;
}

const struct document_node *builder_last(const struct builder *builder)
{
    return pending_at(builder, pending_count(builder) - 1);
}

bool builder_fail(struct builder *builder, const struct document_node *at, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    report_list(builder->violation, at, "syntax", format, arguments);
    va_end(arguments);
    return false;
}

bool builder_spend(struct builder *builder, const struct document_node *at, uint64_t steps)
{
    if (!schema_budget_spend(builder->budget, steps)) {
        report_exhausted_budget(builder->violation, at);
        return false;
    }
    return true;
}

bool builder_check_height(struct builder *builder, const struct document_node *at, uint32_t height)
{
    return builder->depth + height <= DOCUMENT_DEPTH_MAX ||
           builder_fail(builder, at, "arrays and objects are nested more than %d levels deep",
                        DOCUMENT_DEPTH_MAX);
}

bool builder_expects_key(const struct builder *builder)
{
    if (builder->depth == 0) {
        return false;
    }
    const struct builder_frame *frame = &builder->frames[builder->depth - 1];
    return frame->node.kind == DOCUMENT_OBJECT && (pending_count(builder) - frame->first) % 2 == 0;
}

bool builder_add(struct builder *builder, const struct document_node *node)
{
    struct document_node copy = *node;

    if (builder_expects_key(builder)) {
        if (node->kind == DOCUMENT_ARRAY || node->kind == DOCUMENT_OBJECT) {
            return builder_fail(builder, node,
                                "a key must be a scalar; quote a value that starts with {{");
        }
        copy.kind = DOCUMENT_STRING;
    }
    if (copy.kind == DOCUMENT_NUMBER && copy.text.size > DOCUMENT_NUMBER_SIZE_MAX) {
        return builder_fail(builder, node,
                            "a number has more than %d characters; quote it to make it a string",
                            DOCUMENT_NUMBER_SIZE_MAX);
    }
    rk_buf_append(&builder->pending, &copy, sizeof(copy));
    return builder_spend(builder, node, NODE_STEPS);
}

bool builder_open(struct builder *builder, const struct document_node *node)
{
    if (!builder_check_height(builder, node, 1)) {
        return false;
    }
    builder->frames[builder->depth++] =
        (struct builder_frame){.node = *node, .first = pending_count(builder)};
    return true;
}

/* ---- objects ---- */

/* `key` belongs to the innermost open object. */
static bool fail_duplicate(struct builder *builder, const struct document_node *key,
                           const struct document_node *original)
{
    (void)builder_fail(builder, key, "duplicate key \"%s\" (first used on line %u)",
                       excerpt_of(key->text).text, original->line);
    for (uint32_t i = 1; i < builder->depth; i++) {
        const struct builder_frame *parent = &builder->frames[i - 1];
        const uint32_t index = builder->frames[i].first - parent->first;
        if (parent->node.kind == DOCUMENT_ARRAY) {
            report_path_index(builder->violation, index);
        } else if (index % 2 == 1) {
            report_path_key(builder->violation,
                            pending_at(builder, parent->first + index - 1)->text);
        }
    }
    report_path_key(builder->violation, key->text);
    return false;
}

bool builder_mark_merge(struct builder *builder)
{
    struct builder_frame *frame = &builder->frames[builder->depth - 1];

    if (frame->merge != 0) {
        return fail_duplicate(builder, builder_last(builder),
                              pending_at(builder, frame->merge - 1));
    }
    frame->merge = pending_count(builder);
    return true;
}

bool builder_is_after_merge_key(const struct builder *builder)
{
    return builder->depth > 0 &&
           builder->frames[builder->depth - 1].merge == pending_count(builder);
}

static int compare_members(const void *left, const void *right)
{
    const struct document_member *a = *(const struct document_member *const *)left;
    const struct document_member *b = *(const struct document_member *const *)right;
    const int order = text_compare(a->key.text, b->key.text);

    return order != 0 ? order : (a > b) - (a < b);
}

/* Sorting has a guaranteed cost, whereas chosen keys could make a hash table quadratic. Equal keys keep their order. */
static bool sort_members(struct builder *builder, struct document_node *object)
{
    const size_t pointer_size = sizeof(const struct document_member *);
    const uint32_t levels = 32 - (uint32_t)__builtin_clz(object->count | 1);
    const struct document_member **sorted =
        arena_alloc(builder->arena, object->count * pointer_size);
    uint64_t steps = 0;

    for (uint32_t i = 0; i < object->count; i++) {
        sorted[i] = &object->members[i];
        steps += 2 + sorted[i]->key.text.size / 64;
    }
    object->sorted = sorted;
    if (!builder_spend(builder, object, steps * levels)) {
        return false;
    }
    qsort(sorted, object->count, pointer_size, compare_members);
    return true;
}

/* Fails if two of the first `own_count` members have the same key. Removes merged members that repeat a key. */
static bool resolve_duplicates(struct builder *builder, struct document_node *object,
                               struct document_member *members, uint32_t own_count)
{
    uint32_t kept_count = 0;

    for (uint32_t i = 1; i < object->count; i++) {
        const struct document_member *previous = object->sorted[i - 1];
        const ptrdiff_t index = object->sorted[i] - members;
        if (text_compare(previous->key.text, members[index].key.text) != 0) {
            continue;
        }
        if (index < (ptrdiff_t)own_count) {
            return fail_duplicate(builder, &members[index].key, &previous->key);
        }
        members[index].key.kind = DOCUMENT_NULL;
    }
    for (uint32_t i = 0; i < object->count; i++) {
        if (members[i].key.kind != DOCUMENT_NULL) {
            members[kept_count++] = members[i];
        }
    }
    if (kept_count == object->count) {
        return true;
    }
    object->count = kept_count;
    return sort_members(builder, object);
}

static void member_place(const struct document_node *object, struct rk_bytes key, bool *is_placed,
                         struct document_member **end)
{
    const struct document_member *member = document_find(object, key);

    if (!is_placed[member - object->members]) {
        is_placed[member - object->members] = true;
        *(*end)++ = *member;
    }
}

/* Orders the members by the first occurrence of their keys, as if the sources were written in place of the merge key. */
static bool inline_merged(struct builder *builder, struct builder_frame *frame,
                          const struct document_node *sources, uint32_t sources_count)
{
    struct document_node *object = &frame->node;
    struct document_member *members = arena_alloc(builder->arena, object->count * sizeof(*members));
    struct document_member *end = members;
    bool *is_placed = memset(arena_alloc(builder->arena, object->count), 0, object->count);

    for (uint32_t i = 0; i < (frame->merge - frame->first) / 2; i++) {
        member_place(object, object->members[i].key.text, is_placed, &end);
    }
    for (uint32_t i = 0; i <= sources_count; i++) {
        const struct document_node *source = i < sources_count ? &sources[i] : object;
        for (uint32_t k = 0; k < source->count; k++) {
            member_place(object, source->members[k].key.text, is_placed, &end);
        }
    }
    object->members = members;
    return sort_members(builder, object);
}

static bool close_object(struct builder *builder, struct builder_frame *frame)
{
    struct document_node *object = &frame->node;
    const struct document_node *sources = NULL;
    const uint32_t end = pending_count(builder);
    const uint32_t own_count = (end - frame->first) / 2 - (frame->merge != 0 ? 1 : 0);
    uint32_t sources_count = 0;
    size_t capacity = own_count;

    if (frame->merge != 0) {
        const struct document_node *value = pending_at(builder, frame->merge);
        sources = value->kind == DOCUMENT_ARRAY ? value->items : value;
        sources_count = value->kind == DOCUMENT_ARRAY ? value->count : 1;
    }
    for (uint32_t i = 0; i < sources_count; i++) {
        if (sources[i].kind != DOCUMENT_OBJECT) {
            return builder_fail(builder, &sources[i],
                                "the merge key << needs a mapping or a list of mappings");
        }
        capacity += sources[i].count;
    }
    if (!builder_spend(builder, object, MEMBER_STEPS * (capacity + 1))) {
        return false;
    }
    struct document_member *members = arena_alloc(builder->arena, capacity * sizeof(*members));
    for (uint32_t i = frame->first; i < end; i += 2) {
        if (i + 1 != frame->merge) {
            members[object->count++] = (struct document_member){
                .key = *pending_at(builder, i), .value = *pending_at(builder, i + 1)};
        }
    }
    for (uint32_t i = 0; i < sources_count; i++) {
        memcpy(members + object->count, sources[i].members, sources[i].count * sizeof(*members));
        object->count += sources[i].count;
    }
    object->members = members;
    return sort_members(builder, object) &&
           resolve_duplicates(builder, object, members, own_count) &&
           (builder->resolve == NULL || sources_count == 0 ||
            inline_merged(builder, frame, sources, sources_count));
}

static void close_array(struct builder *builder, struct builder_frame *frame)
{
    const uint32_t count = pending_count(builder) - frame->first;
    struct document_node *items = arena_alloc(builder->arena, count * sizeof(*items));

    if (count > 0) {
        memcpy(items, pending_at(builder, frame->first), count * sizeof(*items));
    }
    frame->node.items = items;
    frame->node.count = count;
}

bool builder_close(struct builder *builder)
{
    struct builder_frame *frame = &builder->frames[builder->depth - 1];

    if (frame->node.kind == DOCUMENT_ARRAY) {
        close_array(builder, frame);
    } else if (!close_object(builder, frame)) {
        return false;
    }
    builder->pending.size = frame->first * sizeof(struct document_node);
    builder->depth--;
    return builder_add(builder, &frame->node);
}
