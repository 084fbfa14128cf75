#include "settings/reading.h"

#include <stdlib.h>

#include "schema/text.h"

enum { MEMBER_STEPS = 32 };

void settings_notation_init(struct settings_notation *notation, struct schema_budget *budget)
{
    *notation = (struct settings_notation){.layout = {.budget = budget}};
    rk_buf_init(&notation->layout.spans, SIZE_MAX);
    rk_buf_init(&notation->places, SIZE_MAX);
}

void settings_notation_done(struct settings_notation *notation)
{
    layout_done(&notation->layout);
    rk_buf_done(&notation->places);
}

void reading_init(struct reading *reading, enum settings_format format,
                  struct schema_budget *budget, struct settings *settings,
                  struct schema_violation *violation)
{
    *settings = (struct settings){.sections_count = 0};
    *reading = (struct reading){
        .settings = settings,
        .format = format,
        .builder = {.arena = &settings->arena, .budget = budget, .violation = violation}};
    /* The budget limits these buffers. */
    rk_buf_init(&reading->builder.pending, SIZE_MAX);
    rk_buf_init(&reading->documents, SIZE_MAX);
    rk_buf_init(&reading->name, SIZE_MAX);
    rk_buf_init(&reading->value, SIZE_MAX);
    rk_buf_init(&reading->assignments, SIZE_MAX);
}

void reading_done(struct reading *reading)
{
    rk_buf_done(&reading->builder.pending);
    rk_buf_done(&reading->documents);
    rk_buf_done(&reading->name);
    rk_buf_done(&reading->value);
    rk_buf_done(&reading->assignments);
}

bool reading_fail(struct reading *reading, uint32_t line, const char *message)
{
    return builder_fail(&reading->builder, &(struct document_node){.line = line, .column = 1}, "%s",
                        message);
}

void reading_warn(struct reading *reading, uint32_t line, const char *message)
{
    struct settings *settings = reading->settings;
    struct settings_warning *warnings = settings->warnings;
    uint32_t equal_count = 0;

    for (uint32_t i = 0; i < settings->warnings_count; i++) {
        if (warnings[i].message == message && warnings[i].line == line) {
            return;
        }
        equal_count += warnings[i].message == message ? 1 : 0;
    }
    if (equal_count == SETTINGS_EQUAL_WARNINGS_MAX ||
        settings->warnings_count == SETTINGS_WARNINGS_MAX) {
        settings->omitted_warnings_count++;
        return;
    }
    uint32_t at = settings->warnings_count++;
    for (; at > 0 && warnings[at - 1].line > line; at--) {
        warnings[at] = warnings[at - 1];
    }
    warnings[at] = (struct settings_warning){.line = line, .message = message};
}

static struct document_node string_take(struct reading *reading, struct rk_buf *buf, uint32_t line)
{
    const struct rk_bytes text = arena_copy(reading->builder.arena, rk_buf_bytes(buf));

    rk_buf_reset(buf);
    return (struct document_node){.kind = DOCUMENT_STRING, .line = line, .column = 1, .text = text};
}

bool reading_end_assignment(struct reading *reading, struct reading_place place)
{
    const struct document_member member = {.key = string_take(reading, &reading->name, place.line),
                                           .value =
                                               string_take(reading, &reading->value, place.line)};

    if (reading->notation != NULL) {
        place.document = (uint32_t)(reading->documents.size / sizeof(struct document_node));
        place.name = member.key.text;
        rk_buf_append(&reading->notation->places, &place, sizeof(place));
    }
    rk_buf_append(&reading->assignments, &member, sizeof(member));
    return builder_spend(&reading->builder, &member.key, MEMBER_STEPS);
}

bool reading_end_document(struct reading *reading)
{
    if (reading->assignments.size == 0) {
        return true;
    }
    const struct document_member *first = (const void *)reading->assignments.data;
    struct document_node root = {.line = first->key.line, .column = 1};
    const bool is_built = reading_set_members(reading, &root, &reading->assignments);

    rk_buf_append(&reading->documents, &root, sizeof(root));
    rk_buf_reset(&reading->assignments);
    return is_built;
}

const struct document_node *reading_document(const struct reading *reading, size_t index)
{
    const struct document_node *documents = (const void *)reading->documents.data;

    return index < reading->documents.size / sizeof(*documents) ? &documents[index] : NULL;
}

/* Members with the same name keep their order. */
static int index_compare(const void *left, const void *right, void *context)
{
    const struct document_member *members = context;
    const uint32_t a = *(const uint32_t *)left;
    const uint32_t b = *(const uint32_t *)right;
    const int order = text_compare(members[a].key.text, members[b].key.text);

    return order != 0 ? order : (a > b) - (a < b);
}

/* Gives each member that a later one supersedes a null key. */
static bool repeats_resolve(struct reading *reading, struct document_member *members,
                            uint32_t count)
{
    uint32_t *order = arena_alloc(reading->builder.arena, count * sizeof(*order));

    for (uint32_t i = 0; i < count; i++) {
        order[i] = i;
    }
    qsort_r(order, count, sizeof(*order), index_compare, members);
    for (uint32_t i = 1; i < count; i++) {
        struct document_member *earlier = &members[order[i - 1]];
        struct document_member *later = &members[order[i]];
        if (text_compare(earlier->key.text, later->key.text) != 0) {
            continue;
        }
        earlier->key.kind = DOCUMENT_NULL;
        if (earlier->value.kind != DOCUMENT_OBJECT || later->value.kind != DOCUMENT_OBJECT) {
            reading_warn(reading, later->key.line, "the name is repeated; the last value is used");
        } else if (reading_merge(reading, &earlier->value, &later->value)) {
            later->value = earlier->value;
        } else {
            return false;
        }
    }
    return true;
}

bool reading_set_members(struct reading *reading, struct document_node *object,
                         struct rk_buf *members)
{
    struct builder *builder = &reading->builder;
    struct document_member *items = (void *)members->data;
    const uint32_t count = (uint32_t)(members->size / sizeof(*items));
    const struct document_node empty = {
        .kind = DOCUMENT_OBJECT, .line = object->line, .column = object->column};
    bool is_built = builder_spend(builder, object, (uint64_t)count * MEMBER_STEPS) &&
                    repeats_resolve(reading, items, count) && builder_open(builder, &empty);

    for (uint32_t i = 0; is_built && i < count; i++) {
        is_built = items[i].key.kind == DOCUMENT_NULL ||
                   (builder_add(builder, &items[i].key) && builder_add(builder, &items[i].value));
    }
    if (!is_built || !builder_close(builder)) {
        return false;
    }
    *object = *builder_last(builder);
    return true;
}

bool reading_merge(struct reading *reading, struct document_node *object,
                   const struct document_node *later)
{
    struct rk_buf members;

    rk_buf_init(&members, SIZE_MAX);
    rk_buf_append(&members, object->members, object->count * sizeof(*object->members));
    rk_buf_append(&members, later->members, later->count * sizeof(*later->members));
    const bool is_merged = reading_set_members(reading, object, &members);
    rk_buf_done(&members);
    return is_merged;
}
