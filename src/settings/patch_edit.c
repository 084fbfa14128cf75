#include "settings/patch_edit.h"

#include "base/heap.h"
#include "schema/compare.h"
#include "settings/patch_entries.h"
#include "settings/patch_match.h"
#include "settings/quote.h"

enum { BYTE_STEPS = 1, ENTRY_STEPS = 16, LOOKUP_STEPS = 12, DEFAULT_STEP = 2 };

static const char anchor_reason[] = "the change affects a YAML anchor, so it would also affect the "
                                    "aliases that use the anchor; write the whole value instead";
static const char alias_reason[] =
    "the mapping is a YAML alias or comes from a merge key (<<), so it shares its text with an "
    "anchor; write the whole value instead";
static const char merge_reason[] =
    "the setting cannot be removed because a YAML merge key (<<) supplies it from an anchor; give "
    "it another value, or write the whole value instead";

struct editor {
    struct patch_text text;
    const struct layout_span *root; /* of the current document */
    struct schema_budget *budget;
    struct schema_budget pairing;   /* see patch_match() */
    struct patch_obstacle certain;  /* an edit was left out */
    struct patch_obstacle possible; /* an edit may have had a side effect */
};

static void obstacle_note(struct patch_obstacle *obstacle, const struct document_node *node,
                          const char *reason)
{
    if (obstacle->node == NULL) {
        *obstacle = (struct patch_obstacle){.node = node, .reason = reason};
    }
}

/* Returns NULL if `object` is NULL, is not an object, or lacks the member. */
static const struct document_node *member_find(const struct document_node *object,
                                               struct rk_bytes name, struct schema_budget *budget)
{
    if (object == NULL || object->kind != DOCUMENT_OBJECT) {
        return NULL;
    }
    const struct document_member *member = document_find(object, name);
    (void)schema_budget_spend(budget, LOOKUP_STEPS + name.size / 16);
    return member != NULL ? &member->value : NULL;
}

bool patch_is_result(const struct document_node *old, const struct document_node *patch,
                     const struct document_node *result, struct schema_budget *budget)
{
    uint32_t count = 0;

    if (patch->kind != DOCUMENT_OBJECT || result->kind != DOCUMENT_OBJECT) {
        return compare_nodes(patch, result, budget) == 0;
    }
    for (uint32_t i = 0; i < patch->count; i++) {
        const struct document_member *change = &patch->members[i];
        if (change->value.kind == DOCUMENT_NULL) {
            continue;
        }
        const struct document_node *found = member_find(result, change->key.text, budget);
        if (found == NULL || !patch_is_result(member_find(old, change->key.text, budget),
                                              &change->value, found, budget)) {
            return false;
        }
        count++;
    }
    for (uint32_t i = 0; old != NULL && old->kind == DOCUMENT_OBJECT && i < old->count; i++) {
        const struct document_member *kept = &old->members[i];
        if (member_find(patch, kept->key.text, budget) != NULL) {
            continue;
        }
        const struct document_node *found = member_find(result, kept->key.text, budget);
        if (found == NULL || compare_nodes(&kept->value, found, budget) != 0) {
            return false;
        }
        count++;
    }
    return count == result->count;
}

/* ---- replacing a value ---- */

static void note_lost_anchors(struct editor *editor, const struct patch_entry *entry,
                              const struct layout_span *first)
{
    for (const struct layout_span *span = first; span < entry->value + entry->value->size; span++) {
        if (span->is_aliased) {
            obstacle_note(&editor->possible, entry->old, anchor_reason);
        }
    }
}

/* Writes a block collection on the lines below the one that holds `at`. */
static void block_write_below(struct editor *editor, const struct patch_entry *entry,
                              const struct patch_style *style, uint32_t at)
{
    const bool is_listed = entry->key != NULL && entry->patch->kind == DOCUMENT_ARRAY;
    const bool is_same_block =
        entry->value->style == LAYOUT_BLOCK && entry->patch->kind == entry->old->kind;
    const struct layout *layout = editor->text.layout;
    struct rk_buf *out = patch_text_insert_lines(&editor->text, layout_next_line(layout, at));
    const uint32_t column = is_same_block
                                ? layout_column(layout, entry->value->body)
                                : entry->column + (is_listed ? style->dash_step : style->step);

    patch_write_indent(out, style, column);
    patch_write_value(out, style, entry->patch, column);
    rk_buf_append_text(out, style->newline);
}

/* Returns false if the new value does not fit the style of the old block scalar. */
static bool block_scalar_replace(struct editor *editor, const struct patch_entry *entry,
                                 const struct patch_style *style)
{
    const struct layout_span *old = entry->value;
    const char *header = patch_write_scalar_header(old, entry->patch);

    /* A final line break in the value needs one in the text. */
    if (header == NULL || (header[1] != '-' && old->end == editor->text.layout->text.size)) {
        return false;
    }
    struct rk_buf *out = patch_text_insert(&editor->text, old->body);
    rk_buf_append_text(out, header);
    patch_text_remove(&editor->text, old->end);
    patch_write_scalar_lines(out, style, old, entry->patch->text);
    editor->text.is_in_comment = false;
    editor->text.open_scalar = *old;
    editor->text.open_scalar.chomping = (uint8_t)header[1];
    return true;
}

static void root_replace(struct editor *editor, const struct patch_entry *entry,
                         const struct patch_style *style)
{
    const struct layout *layout = editor->text.layout;
    const struct layout_span *old = entry->value;
    const uint32_t line = layout_skip_back(layout, old->start, " \t");
    struct rk_buf *out = editor->text.out;

    if (old->start == old->end) {
        patch_write_value(patch_text_insert_lines(&editor->text, old->start), style, entry->patch,
                          0);
        rk_buf_append_text(out, style->newline);
        return;
    }
    if (old->style == LAYOUT_BLOCK && layout_starts_line(layout, old->start)) {
        patch_text_remove_lines(&editor->text, old->start, old->end);
        patch_write_value(out, style, entry->patch, 0);
        rk_buf_append_text(out, style->newline);
        return;
    }
    /* A block collection cannot begin on the line of `---`. */
    const bool is_block = patch_write_is_block(style, entry->patch);
    patch_text_copy(&editor->text, is_block ? line : old->start);
    rk_buf_append_text(out, is_block && !layout_starts_line(layout, line) ? style->newline : "");
    patch_write_value(out, style, entry->patch, 0);
    patch_text_remove(&editor->text, old->end);
}

/* Returns the position after the colon or dash, and after an anchor on the same line. Writes the colon if the text
 * has a key without one, as in {a, b}. */
static uint32_t head_complete(struct editor *editor, const struct patch_entry *entry,
                              const struct patch_style *style)
{
    const struct layout *layout = editor->text.layout;
    const uint32_t next = layout_skip(layout, entry->head, " \t");

    if (entry->key != NULL && entry->head == entry->key->end) {
        struct rk_buf *out = patch_text_insert(&editor->text, entry->head);
        if (!style->is_flow) {
            patch_write_line(out, style, entry->column);
        }
        rk_buf_append_byte(out, ':');
    } else if (entry->value->has_anchor && layout_is_at(layout, next, "&")) {
        return layout_seek(layout, next, " \t\r\n,]}");
    }
    return entry->head;
}

static void entry_replace(struct editor *editor, const struct patch_entry *entry,
                          const struct patch_style *style)
{
    struct patch_text *text = &editor->text;
    const struct layout_span *old = entry->value;
    const uint32_t head = head_complete(editor, entry, style);
    const bool is_omitted = old->end <= head;
    const uint32_t first = is_omitted ? head : layout_next_token(text->layout, head);
    const bool is_below = !is_omitted && layout_starts_line(text->layout, first);
    const bool is_block = patch_write_is_block(style, entry->patch);
    const bool may_begin_block = is_below || (entry->key == NULL && head == entry->head);

    if (is_below && old->style == LAYOUT_BLOCK) {
        if (!is_block) {
            rk_buf_append_byte(patch_text_insert(text, head), ' ');
            patch_write_value(text->out, style, entry->patch, entry->column);
        }
        patch_text_remove_lines(text, first, old->end);
    } else if (is_block && !may_begin_block) {
        (void)patch_text_insert(text, head);
        patch_text_remove(text, old->end);
    } else {
        const uint32_t column =
            is_block ? layout_column(text->layout, first) + (is_omitted ? 1 : 0) : entry->column;
        rk_buf_append_text(patch_text_insert(text, first), is_omitted ? " " : "");
        patch_write_value(text->out, style, entry->patch, column);
        patch_text_remove(text, old->end);
        return;
    }
    if (is_block) {
        block_write_below(editor, entry, style, old->end);
    }
}

static void value_replace(struct editor *editor, const struct patch_entry *entry,
                          struct patch_style style)
{
    const struct layout *layout = editor->text.layout;
    const struct layout_span *old = entry->value;

    note_lost_anchors(editor, entry, old);
    if (old->style == LAYOUT_FLOW && old->size > 1) {
        patch_style_learn_flow(&style, layout, old, entry->column);
    } else if (entry->old->kind == DOCUMENT_STRING && entry->patch->kind == DOCUMENT_STRING &&
               old->style <= LAYOUT_DOUBLE_QUOTED) {
        style.quote = old->style;
    }
    if (old == editor->root) {
        root_replace(editor, entry, &style);
    } else if (!block_scalar_replace(editor, entry, &style)) {
        entry_replace(editor, entry, &style);
    }
}

/* ---- planning the changes to a collection ---- */

static void plan_addition(struct patch_entries *list, uint32_t position,
                          const struct document_node *name, const struct document_node *value)
{
    list->additions[list->additions_count++] =
        (struct patch_addition){.position = position, .name = name, .value = value};
}

/* Whether a YAML 1.1 reader may take `node` for another value, as with `no` or 0644. `span` is NULL if a merge key
 * supplies the node. */
static bool is_ambiguous(struct editor *editor, const struct document_node *node,
                         const struct layout_span *span)
{
    const struct layout *layout = editor->text.layout;

    if (node->kind == DOCUMENT_NUMBER) {
        return quote_yaml_number_is_ambiguous(node->text);
    }
    if (node->kind != DOCUMENT_STRING || node->text.size == 0 ||
        !quote_yaml_string_is_ambiguous(node->text)) {
        return false;
    }
    if (span != NULL && span->style != LAYOUT_ALIAS) {
        return span->untyped_text != NULL;
    }
    for (uint32_t i = 0; i < layout_count(layout) && schema_budget_spend(editor->budget, 1); i++) {
        if (layout_span_at(layout, i)->untyped_text == node->text.data) {
            return true;
        }
    }
    return false;
}

/* A member that a merge key supplies has no text of its own, but a new member can override it. */
static bool may_override(struct editor *editor, const struct document_node *merged,
                         const struct document_node *patch)
{
    if (patch->kind == DOCUMENT_NULL) {
        obstacle_note(&editor->certain, merged, merge_reason);
        return false;
    }
    if (patch_is_result(merged, patch, merged, editor->budget)) {
        return is_ambiguous(editor, merged, NULL);
    }
    if (patch->kind == DOCUMENT_OBJECT && merged->kind == DOCUMENT_OBJECT) {
        obstacle_note(&editor->certain, merged, alias_reason);
        return false;
    }
    return true;
}

/* Inside an array, `patch` is the new object itself, not a list of changes. Returns false if the mapping must be
 * replaced as a whole. */
static bool plan_members(struct editor *editor, struct patch_entries *list,
                         const struct document_node *old, const struct document_node *patch)
{
    const bool is_literal = list->style.keeps_nulls;
    uint32_t own_count = 0;

    for (uint32_t i = 0; i < list->count; i++) {
        struct patch_entry *entry = &list->entries[i];
        if (!entry->key->is_merge_key) {
            const struct document_member *member = &old->members[own_count++];
            entry->old = &member->value;
            entry->patch = member_find(patch, member->key.text, editor->budget);
            entry->is_removed = entry->patch == NULL
                                    ? is_literal
                                    : !is_literal && entry->patch->kind == DOCUMENT_NULL;
        }
        list->kept_end = entry->is_removed ? list->kept_end : i + 1;
    }
    if (list->kept_end == 0 || (is_literal && own_count < list->count)) {
        return false;
    }
    for (uint32_t i = 0; i < patch->count; i++) {
        const struct document_member *change = &patch->members[i];
        const struct document_member *member = document_find(old, change->key.text);
        const bool is_removal = !is_literal && change->value.kind == DOCUMENT_NULL;
        const bool is_merged = member != NULL && member >= old->members + own_count;
        if (is_merged ? may_override(editor, &member->value, &change->value)
                      : member == NULL && !is_removal) {
            plan_addition(list, list->kept_end, &change->key, &change->value);
        } else if (member != NULL && is_removal && own_count < list->count) {
            obstacle_note(&editor->possible, &member->value, merge_reason);
        }
    }
    return true;
}

/* Returns false if the sequence must be replaced as a whole. */
static bool plan_items(struct editor *editor, struct patch_entries *list,
                       const struct document_node *old, const struct document_node *patch)
{
    struct patch_origin *origins = patch_match(old, patch, editor->budget, &editor->pairing);

    for (uint32_t i = 0; i < old->count; i++) {
        list->entries[i].old = &old->items[i];
        list->entries[i].is_removed = true;
    }
    for (uint32_t i = 0; i < patch->count; i++) {
        const struct patch_origin *origin = &origins[i];
        if (origin->is_in_place) {
            list->entries[origin->index].is_removed = false;
            list->entries[origin->index].patch = origin->is_equal ? NULL : &patch->items[i];
            list->kept_end = origin->index + 1;
        } else {
            plan_addition(list, list->kept_end, NULL, &patch->items[i]);
            list->additions[list->additions_count - 1].moved =
                origin->is_equal ? &list->entries[origin->index] : NULL;
        }
    }
    rk_heap_free(origins);
    return list->kept_end > 0;
}

/* ---- walking the document ---- */

static void value_edit(struct editor *editor, const struct patch_entry *entry,
                       struct patch_style style);

/* Returns false, without editing, if no entry of the collection would be left. */
static bool collection_edit(struct editor *editor, const struct patch_entry *parent,
                            const struct patch_style *style)
{
    struct patch_entries list;
    bool is_planned = true;

    patch_entries_init(&list, &editor->text, parent, style, parent->patch->count);
    (void)schema_budget_spend(editor->budget,
                              ENTRY_STEPS * ((uint64_t)list.count + parent->patch->count));
    if (parent->value->is_mapping) {
        is_planned = plan_members(editor, &list, parent->old, parent->patch);
    } else {
        list.style.keeps_nulls = true;
        is_planned = plan_items(editor, &list, parent->old, parent->patch);
    }
    for (uint32_t i = 0; is_planned && i <= list.count && editor->budget->steps >= 0; i++) {
        const struct patch_entry *entry = &list.entries[i];
        patch_entries_insert(&list, i);
        if (i < list.count && entry->is_removed) {
            note_lost_anchors(editor, entry, entry->key != NULL ? entry->key : entry->value);
            patch_entries_remove(&list, i);
        } else if (i < list.count && entry->patch != NULL) {
            value_edit(editor, entry, patch_entries_style(&list, i));
        }
    }
    patch_entries_done(&list);
    return is_planned;
}

static void value_edit(struct editor *editor, const struct patch_entry *entry,
                       struct patch_style style)
{
    const struct layout_span *span = entry->value;
    const bool is_same_kind = entry->old->kind == entry->patch->kind;
    const bool is_merge =
        is_same_kind && entry->patch->kind == DOCUMENT_OBJECT && !style.keeps_nulls;
    const bool has_entries = span->size > 1 && span->style != LAYOUT_PAIR;
    const uint32_t at = editor->text.at;

    if (is_merge
            ? !has_entries && patch_is_result(entry->old, entry->patch, entry->old, editor->budget)
            : compare_nodes(entry->old, entry->patch, editor->budget) == 0) {
        /* A patch has to repeat all of an array, so repeating a scalar in it does not ask for a change. */
        if (!style.is_json && !style.keeps_nulls && is_ambiguous(editor, entry->old, span)) {
            value_replace(editor, entry, style);
        }
        return;
    }
    if (is_merge && span->style == LAYOUT_ALIAS) {
        obstacle_note(&editor->certain, entry->old, alias_reason);
    } else if (!is_same_kind || !has_entries || !collection_edit(editor, entry, &style)) {
        value_replace(editor, entry, style);
    } else if (span->is_aliased && editor->text.at > at) {
        obstacle_note(&editor->possible, entry->old, anchor_reason);
    }
}

/* The style of the file as a whole. Each collection refines it. */
static struct patch_style style_of(const struct patch_text *text, bool is_json)
{
    struct patch_style style = {
        .newline = text->newline,
        .blank = ' ',
        .step = DEFAULT_STEP,
        .dash_step = UINT32_MAX,
        .colon = rk_bytes_of(": "),
        .is_json = is_json,
        .is_flow = is_json,
    };

    for (uint32_t i = layout_count(text->layout); i > 0 && text->layout->budget->steps >= 0; i--) {
        patch_style_learn(&style, text->layout, layout_span_at(text->layout, i - 1));
    }
    style.dash_step = style.dash_step == UINT32_MAX ? style.step : style.dash_step;
    return style;
}

struct patch_obstacle patch_edit(const struct layout *layout, const struct settings_value *value,
                                 const struct document_node *parts, struct schema_budget *budget,
                                 struct rk_buf *out)
{
    const struct layout_span *next = layout_span_at(layout, 0);
    struct editor editor = {.budget = budget, .pairing = {PATCH_PAIRING_STEPS}};

    (void)schema_budget_spend(budget, (uint64_t)layout->text.size * BYTE_STEPS);
    patch_text_begin(&editor.text, layout, out);
    const struct patch_style style = style_of(&editor.text, layout->is_json);
    for (uint32_t i = 0; i < value->count; i++) {
        const struct document_node *root = &value->documents[i];
        editor.root = next;
        if (root->kind == DOCUMENT_OBJECT) {
            while (!editor.root->is_mapping) { /* empty documents have spans too */
                editor.root += editor.root->size;
            }
            next = editor.root + editor.root->size;
        }
        if (parts[i].kind == DOCUMENT_OBJECT) {
            value_edit(&editor,
                       &(struct patch_entry){.value = editor.root, .old = root, .patch = &parts[i]},
                       style);
        }
    }
    patch_text_end(&editor.text);
    return editor.certain.node != NULL ? editor.certain : editor.possible;
}
