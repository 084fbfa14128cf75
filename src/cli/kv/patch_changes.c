#include "cli/kv/patch_changes.h"

#include "apps/json.h"
#include "cli/kv/setting_name.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "schema/compare.h"
#include "settings/patch.h"

struct printer {
    FILE *out;
    bool is_masked;
    bool has_printed;
    uint32_t document;                      /* 0 if there is only one */
    const struct document_node *properties; /* the old document, if it has that format */
    struct rk_buf name;
    struct arena arena;
};

static void value_print(const struct printer *it, const struct document_node *node,
                        const char *missing)
{
    struct rk_buf json;

    rk_buf_init(&json, SIZE_MAX);
    if (node == NULL || it->is_masked) {
        rk_buf_append_text(&json, node == NULL ? missing : SECRETS_MASK);
    } else if (node->kind == DOCUMENT_NUMBER) {
        rk_buf_append(&json, node->text.data, node->text.size);
    } else if (app_json_convert(&json, node, &(struct schema_budget){SCHEMA_BUDGET_STEPS}) !=
               NULL) {
        rk_buf_append_text(&json, "...");
    }
    output_bytes(it->out, rk_buf_bytes(&json));
    rk_buf_done(&json);
}

/* Whether the entries of `now` describe the whole change. Inside a list, a patch removes a member by omitting it. */
static bool is_divisible(const struct document_node *old, const struct document_node *now,
                         bool is_in_list)
{
    if (now == NULL || now->count == 0 || (old != NULL && old->kind != now->kind)) {
        return false;
    }
    if (now->kind == DOCUMENT_ARRAY) {
        return old != NULL && old->count == now->count;
    }
    for (uint32_t i = 0; is_in_list && old != NULL && i < old->count; i++) {
        if (document_find(now, old->members[i].key.text) == NULL) {
            return false;
        }
    }
    return true;
}

/* A patch repeats the other items of a list, and {} changes nothing in a mapping. */
static bool is_untouched(const struct document_node *old, const struct document_node *patch,
                         bool is_in_list)
{
    return is_in_list ? compare_nodes(old, patch, &(struct schema_budget){SCHEMA_BUDGET_STEPS}) == 0
                      : old->kind == DOCUMENT_OBJECT && patch->kind == DOCUMENT_OBJECT &&
                            patch->count == 0;
}

/* Returns what a patch stores where there was no mapping. The result cannot be searched by name. */
static struct document_node removals_drop(const struct document_node *patch, struct arena *arena)
{
    if (patch->kind != DOCUMENT_OBJECT || patch->count == 0) {
        return *patch;
    }
    struct document_member *members = arena_alloc(arena, patch->count * sizeof(*members));
    struct document_node stored = {.kind = DOCUMENT_OBJECT, .members = members};
    for (uint32_t i = 0; i < patch->count; i++) {
        if (patch->members[i].value.kind != DOCUMENT_NULL) {
            members[stored.count] = patch->members[i];
            members[stored.count++].value = removals_drop(&patch->members[i].value, arena);
        }
    }
    return stored;
}

static void entries_print(struct printer *it, const struct document_node *old,
                          const struct document_node *patch, bool is_in_list);

static void change_print(struct printer *it, const struct document_node *old,
                         const struct document_node *patch, bool is_in_list)
{
    const bool is_new = !is_in_list && (old == NULL || old->kind != DOCUMENT_OBJECT);
    const struct document_node stored = is_new ? removals_drop(patch, &it->arena) : *patch;
    const struct document_node *now = is_in_list || patch->kind != DOCUMENT_NULL ? &stored : NULL;

    if (old == NULL ? now == NULL : is_untouched(old, patch, is_in_list)) {
        return;
    }
    if (is_divisible(old, now, is_in_list)) {
        entries_print(it, old, patch, is_in_list);
        return;
    }
    output_escaped(it->out, rk_buf_bytes(&it->name));
    fputs(": ", it->out);
    value_print(it, old,
                it->properties != NULL &&
                        setting_name_is_list(it->properties, rk_buf_bytes(&it->name))
                    ? "(list)"
                    : "(new)");
    fputs(" -> ", it->out);
    value_print(it, now, "(not set)");
    if (it->document > 0) {
        fprintf(it->out, " (document %u)", it->document);
    }
    fputc('\n', it->out);
    it->has_printed = true;
}

static void entries_print(struct printer *it, const struct document_node *old,
                          const struct document_node *patch, bool is_in_list)
{
    const size_t size = it->name.size;

    for (uint32_t i = 0; i < patch->count; i++) {
        if (patch->kind == DOCUMENT_ARRAY) {
            rk_buf_printf(&it->name, "[%u]", i);
            change_print(it, old != NULL ? &old->items[i] : NULL, &patch->items[i], true);
        } else {
            const struct rk_bytes key = patch->members[i].key.text;
            const struct document_member *member =
                old != NULL && old->count > 0 ? document_find(old, key) : NULL;
            rk_buf_append_text(&it->name, size > 0 ? "." : "");
            rk_buf_append(&it->name, key.data, key.size);
            change_print(it, member != NULL ? &member->value : NULL, &patch->members[i].value,
                         is_in_list);
        }
        it->name.size = size;
    }
}

static void parts_print(void *context, const struct settings_value *old,
                        const struct document_node *parts)
{
    struct printer *it = context;

    for (uint32_t i = 0; i < old->count; i++) {
        it->document = old->count > 1 ? i + 1 : 0;
        it->properties = old->format == SETTINGS_PROPERTIES ? &old->documents[i] : NULL;
        entries_print(it, &old->documents[i], &parts[i], false);
    }
}

void patch_changes_print(const struct cli *cli, const struct settings_source *source,
                         struct rk_bytes body, bool is_masked)
{
    struct printer it = {.out = cli->err, .is_masked = is_masked};
    const struct patch_listener listener = {.context = &it, .applied = parts_print};
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS + SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct document *patch = NULL;
    struct rk_buf text;

    rk_buf_init(&it.name, SIZE_MAX);
    rk_buf_init(&text, SIZE_MAX);
    if (document_parse(body, DOCUMENT_JSON, &budget, &patch, &violation) != RK_OK ||
        settings_patch_with(source, document_root(patch), &listener, &budget, &text, &violation) !=
            RK_OK) {
        cli_note(cli, "warning: the server applied a patch that this version refuses: %s",
                 violation.message);
    } else if (!it.has_printed) {
        cli_note(cli, "warning: no setting has changed");
    }
    document_free(patch);
    rk_buf_done(&text);
    rk_buf_done(&it.name);
    arena_done(&it.arena);
}
