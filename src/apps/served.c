#include "apps/served.h"

#include "apps/paths.h"
#include "base/ascii.h"
#include "base/equal.h"
#include "schema/compare.h"
#include "schema/number.h"
#include "settings/spelling.h"
#include "settings/value.h"

/* Each leaf repeats the names of its parents, so settings with longer names are not compared. */
enum { NAME_SIZE_MAX = 256 };

void served_name_append(struct rk_buf *out, struct rk_bytes name, enum served_spelling spelling)
{
    for (uint32_t i = 0; i <= name.size; i++) {
        const uint8_t byte = i < name.size ? name.data[i] : '.';
        if (byte == '.' || byte == '[' || byte == ']') {
            const bool ends_part = out->size > 0 && out->data[out->size - 1] != '.';
            rk_buf_append_text(out, ends_part && spelling != SERVED_VARIABLE ? "." : "");
        } else if (spelling == SERVED_EXACT) {
            rk_buf_append_byte(out, byte);
        } else if (byte != '-' && byte != '_') {
            rk_buf_append_byte(out, rk_ascii_lower(byte));
        }
    }
}

/* A list is a leaf too, so that its length can be compared. */
static void leaves_add(const struct document_node *node, enum served_spelling spelling,
                       struct rk_buf *name, struct app_paths *leaves)
{
    const size_t size = name->size;

    if (size > NAME_SIZE_MAX) {
        return;
    }
    if (node->kind != DOCUMENT_OBJECT) {
        app_paths_add(leaves, rk_buf_bytes(name), node, sizeof(*node));
    }
    for (uint32_t i = 0; i < node->count; i++) {
        if (node->kind == DOCUMENT_ARRAY) {
            rk_buf_printf(name, "%u.", i);
        } else {
            served_name_append(name, node->members[i].key.text, spelling);
        }
        leaves_add(node->kind == DOCUMENT_ARRAY ? &node->items[i] : &node->members[i].value,
                   spelling, name, leaves);
        name->size = size;
    }
}

/* Flat formats store every value as a string, and a schema may convert it again. */
static bool is_alike(const struct document_node *served, struct document_node wanted)
{
    if (served->kind == DOCUMENT_ARRAY || wanted.kind == DOCUMENT_ARRAY) {
        return wanted.kind == DOCUMENT_STRING || served->count == wanted.count;
    }
    if (served->kind == DOCUMENT_NUMBER && wanted.text.size <= DOCUMENT_NUMBER_SIZE_MAX &&
        number_is_valid(wanted.text)) {
        wanted.kind = DOCUMENT_NUMBER;
        return compare_nodes(served, &wanted, &(struct schema_budget){SCHEMA_BUDGET_STEPS}) == 0;
    }
    if (served->kind == DOCUMENT_BOOLEAN) {
        const char *boolean = spelling_boolean(wanted.text);
        return boolean != NULL && boolean == spelling_boolean(served->text);
    }
    return rk_bytes_equal(served->text, wanted.text);
}

/* A patch repeats the `on` or 1_000 of a list as a string. The file keeps that text, which Spring reads as YAML 1.1. */
static bool is_alike_for_spring(const struct document_node *served, struct rk_bytes text)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct settings_value value;

    if ((served->kind != DOCUMENT_BOOLEAN && served->kind != DOCUMENT_NUMBER) ||
        text.size > DOCUMENT_NUMBER_SIZE_MAX) {
        return false;
    }
    const bool is_equal =
        settings_value_read(text, SETTINGS_YAML, (struct settings_mode){.is_spring = true}, &budget,
                            &value, &violation) == RK_OK &&
        compare_nodes(served, value.documents, &budget) == 0;
    settings_value_done(&value);
    return is_equal;
}

static bool is_served(const struct app_paths *served, const struct app_path *leaf, bool is_spring)
{
    const struct document_node *wanted = leaf->item;
    const struct app_path *at = app_paths_below(served, leaf->path);

    if (at != NULL && at->path.size > leaf->path.size) {
        return wanted->kind >= DOCUMENT_STRING; /* a converted string, or Spring's form of a list */
    }
    for (; at != NULL && at < served->at + served->count && rk_bytes_equal(at->path, leaf->path);
         at++) {
        if (is_alike(at->item, *wanted) ||
            (is_spring && is_alike_for_spring(at->item, wanted->text))) {
            return true;
        }
    }
    return false;
}

uint32_t served_count_missing(const struct document_node *document,
                              const struct document_node *patch, bool is_spring,
                              uint32_t *ret_count)
{
    const enum served_spelling spelling = is_spring ? SERVED_RELAXED : SERVED_EXACT;
    struct app_paths served;
    struct app_paths wanted;
    struct rk_buf name;
    uint32_t missing_count = 0;

    app_paths_init(&served);
    app_paths_init(&wanted);
    rk_buf_init(&name, SIZE_MAX);
    leaves_add(document, spelling, &name, &served);
    leaves_add(patch, spelling, &name, &wanted);
    app_paths_sort(&served);
    for (size_t i = 0; i < wanted.count; i++) {
        const struct app_path *leaf = &wanted.at[i];
        const struct document_node *value = leaf->item;
        /* The merge joins the imports and the profiles of all layers. */
        const bool is_joined =
            is_spring && (rk_bytes_has_prefix(leaf->path, rk_bytes_of("spring.config.")) ||
                          rk_bytes_has_prefix(leaf->path, rk_bytes_of("spring.profiles.")));
        missing_count +=
            value->kind != DOCUMENT_NULL && !is_joined && !is_served(&served, leaf, is_spring);
    }
    *ret_count = (uint32_t)wanted.count;
    rk_buf_done(&name);
    app_paths_done(&served);
    app_paths_done(&wanted);
    return missing_count;
}
