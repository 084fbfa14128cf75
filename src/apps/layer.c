#include "apps/layer.h"

#include "apps/changes.h"
#include "apps/lint.h"
#include "apps/nest.h"
#include "apps/spring/spring.h"
#include "base/equal.h"
#include "base/utf8.h"
#include "schema/text.h"
#include "settings/settings.h"

enum { KEY_STEPS = 40 };

struct reader {
    struct merger *merger;
    uint32_t index;
    const struct sm_app_layer *layer;
    const struct app_changes *changes; /* NULL if none apply to this layer */
    struct rk_buf entries;             /* struct nest_entry; the budget limits their number */
};

static bool applies(const struct reader *reader, const struct app_change *change)
{
    return change != NULL && (change->is_refusable || !reader->merger->trial->is_refusable_only);
}

/* Returns NULL if the key is the same as in the root. */
static const struct app_change *change_of(const struct reader *reader, struct rk_bytes key)
{
    const struct app_change *change =
        reader->changes != NULL ? app_changes_find(reader->changes, key) : NULL;

    return applies(reader, change) ? change : NULL;
}

static bool key_spend(const struct reader *reader, struct rk_bytes key)
{
    const size_t lookup_steps = reader->changes != NULL ? reader->changes->prefixes.size / 32 : 0;

    return merger_spend(reader->merger, KEY_STEPS + key.size / 2 + lookup_steps);
}

static bool absence_accept(const struct reader *reader, const char *message)
{
    return reader->layer->is_optional || merger_fail(reader->merger, SM_APP_LAYER_MISSING,
                                                     reader->layer->name, NULL, "%s", message);
}

static void patch_add(const struct reader *reader, const struct document_node *root,
                      bool is_untyped)
{
    reader->merger->patches[reader->merger->patches_count++] =
        (struct patch){.root = {.value = *root}, .layer = reader->index, .is_untyped = is_untyped};
}

static bool entries_nest(struct reader *reader)
{
    struct document_node root;

    if (!nest(reader->merger, reader->layer, (void *)reader->entries.data,
              reader->entries.size / sizeof(struct nest_entry), &root)) {
        return false;
    }
    rk_buf_reset(&reader->entries);
    patch_add(reader, &root, true);
    return true;
}

/* ---- folders ---- */

static bool folder_add(struct reader *reader, struct rk_bytes key, struct rk_bytes value)
{
    const uint32_t skip = reader->layer->name.size;
    const struct nest_entry entry = {.name = {.data = key.data + skip, .size = key.size - skip},
                                     .value = {.kind = DOCUMENT_STRING, .text = value}};
    const bool is_marker = key.data[key.size - 1] == '/';
    const char *problem = NULL;

    if (is_marker && value.size == 0) {
        return true;
    }
    if (!merger_spend(reader->merger, value.size / 2)) {
        return false;
    }
    if (is_marker) {
        problem = "a key that ends with a slash must be empty";
    } else if (!rk_utf8_is_text(entry.name)) {
        problem = "the name is not UTF-8 text";
    } else if (!rk_utf8_is_text(value)) {
        problem = "the value is not UTF-8 text; store binary data as base64";
    }
    rk_buf_append(&reader->entries, &entry, sizeof(entry));
    return problem == NULL || merger_fail(reader->merger, SM_APP_SYNTAX, key, NULL, "%s", problem);
}

static bool folder_read(struct reader *reader)
{
    const struct rk_bytes folder = reader->layer->name;
    const uint32_t keys_max = reader->merger->trial->folder_keys_max;
    const struct app_change *change = NULL;
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;

    sm_kv_cursor_init(&cursor, reader->merger->trial->root, folder);
    for (uint32_t i = 0; sm_kv_cursor_next(&cursor, &entry); i++) {
        if (keys_max > 0 && i == keys_max) {
            reader->merger->trial->has_left_out_keys = true;
            break;
        }
        if (!key_spend(reader, entry.key) ||
            (change_of(reader, entry.key) == NULL && !folder_add(reader, entry.key, entry.value))) {
            return false;
        }
    }
    while (reader->changes != NULL &&
           (change = app_changes_next(reader->changes, folder, change)) != NULL) {
        if (!key_spend(reader, change->key) || (applies(reader, change) && !change->is_deletion &&
                                                !folder_add(reader, change->key, change->value))) {
            return false;
        }
    }
    if (reader->entries.size > 0 && reader->merger->definition->is_spring) {
        return spring_folder_add(reader->merger, reader->index, (void *)reader->entries.data,
                                 reader->entries.size / sizeof(struct nest_entry));
    }
    return reader->entries.size > 0 ? entries_nest(reader)
                                    : absence_accept(reader, "the folder has no keys");
}

/* ---- files ---- */

static bool section_add(struct reader *reader, enum settings_format format,
                        const struct document_node *root)
{
    if (root->kind != DOCUMENT_OBJECT) {
        return merger_fail(reader->merger, SM_APP_SYNTAX, reader->layer->name, root,
                           "a layer must be an object with names and values");
    }
    if (format != SETTINGS_PROPERTIES) {
        patch_add(reader, root, format == SETTINGS_ENV);
        return true;
    }
    for (uint32_t i = 0; i < root->count; i++) {
        const struct nest_entry entry = {.name = root->members[i].key.text,
                                         .value = root->members[i].value};
        rk_buf_append(&reader->entries, &entry, sizeof(entry));
    }
    return entries_nest(reader);
}

static bool profile_add(struct reader *reader, enum settings_format format,
                        const struct settings *settings, struct rk_bytes profile)
{
    for (uint32_t i = 0; i < settings->sections_count; i++) {
        if (rk_bytes_equal(settings->sections[i].profile, profile)) {
            return section_add(reader, format, &settings->sections[i].root);
        }
    }
    return true;
}

/* A failed command in a pipeline, or a lock without a value, leaves such a file. It may have document separators. */
static bool is_blank(struct rk_bytes text, uint64_t *ret_size)
{
    text = rk_utf8_skip_mark(text);
    for (*ret_size = 0; *ret_size < text.size; ++*ret_size) {
        if (memchr(" \t\r\n\f-.", text.data[*ret_size], 7) == NULL) {
            return false;
        }
    }
    return true;
}

static bool file_parse(struct reader *reader, struct rk_bytes text)
{
    struct merger *merger = reader->merger;
    const struct rk_bytes key = reader->layer->name;
    const struct rk_bytes profile = merger->definition->profile;
    const enum settings_format format = settings_format_or(reader->layer->format, key);
    struct settings settings;

    if (format == SETTINGS_NONE) {
        return merger_fail(merger, SM_APP_SYNTAX, key, NULL,
                           "the name must end with .yaml, .yml, .json, .properties, .env or /");
    }
    const bool is_unchanged =
        merger->trial->is_quiet_on_unchanged_files && change_of(reader, key) == NULL;
    const struct settings_mode mode = {.is_quiet = merger->trial->warnings == NULL || is_unchanged,
                                       .is_spring = merger->definition->is_spring};
    const enum rk_status status = settings_read_with(text, format, mode, &merger->trial->budget,
                                                     &settings, &merger->result->violation);
    if (status != RK_OK) {
        return merger_fail_with(merger, status == RK_INVALID ? SM_APP_SYNTAX : SM_APP_LIMIT, key);
    }
    merger->files[reader->index] = settings.arena;
    merger_warn_of_file(merger, key, &settings);
    if (merger_lints(merger)) {
        lint_file(merger, reader->index, text, &settings);
    }
    if (mode.is_spring) {
        return spring_file_add(merger, reader->index, &settings);
    }
    return profile_add(reader, format, &settings, rk_bytes_of("")) &&
           (profile.size == 0 || profile_add(reader, format, &settings, profile));
}

static bool file_read(struct reader *reader)
{
    const struct rk_bytes key = reader->layer->name;
    const struct app_change *change = change_of(reader, key);
    struct sm_kv_entry entry = {.value = change != NULL ? change->value : rk_bytes_of("")};
    uint64_t blank_size = 0;

    if (!key_spend(reader, key)) {
        return false;
    }
    if (change != NULL ? change->is_deletion
                       : !sm_kv_get(reader->merger->trial->root, key, &entry)) {
        return absence_accept(reader, "the key does not exist");
    }
    if (!is_blank(entry.value, &blank_size)) {
        return file_parse(reader, entry.value);
    }
    return merger_spend(reader->merger, blank_size) &&
           absence_accept(reader, "the key is empty; for a layer without settings, write a comment "
                                  "or, in JSON, {}");
}

bool layer_read(struct merger *merger, uint32_t index)
{
    const struct sm_app_layer *layer = &merger->definition->layers.items[index];
    const bool has_changes = layer->is_guarded || !merger->trial->is_refusable_only;
    struct reader reader = {.merger = merger,
                            .index = index,
                            .layer = layer,
                            .changes = has_changes ? merger->trial->changes : NULL};

    rk_buf_init(&reader.entries, SIZE_MAX);
    const bool is_read = app_layer_is_folder(layer) ? folder_read(&reader) : file_read(&reader);
    rk_buf_done(&reader.entries);
    return is_read;
}
