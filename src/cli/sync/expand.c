#include "cli/sync/expand.h"

#include <strings.h>

#include "base/array.h"

static bool fail(struct expansion *expansion, uint32_t line, const char *reason)
{
    expansion->line = line;
    expansion->reason = reason;
    return false;
}

static bool leaf_visit(struct expansion *expansion, struct rk_bytes value, uint32_t line)
{
    const char *fault =
        expansion->visit(expansion->context, rk_buf_bytes(expansion->key), value, line);

    return fault == NULL || fail(expansion, line, fault);
}

/* Truncates the key to `parent_size` bytes, and appends a slash and `name`. */
static bool key_descend(struct expansion *expansion, size_t parent_size, struct rk_bytes name,
                        uint32_t line)
{
    expansion->key->size = parent_size;
    rk_buf_append_byte(expansion->key, '/');
    rk_buf_append(expansion->key, name.data, name.size);
    if (name.size == 0) {
        return fail(expansion, line, "a name must not be empty");
    }
    return rk_buf_status(expansion->key) == RK_OK || fail(expansion, line, "the key is too long");
}

bool expand_has_item_at(struct rk_bytes key, uint32_t offset)
{
    uint32_t end = offset + 1;

    while (end < key.size && key.data[end] >= '0' && key.data[end] <= '9') {
        end++;
    }
    const uint8_t next = end < key.size ? key.data[end] : '/';
    return end > offset + 1 &&
           (key.data[offset] == '[' ? next == ']' : key.data[offset] == '/' && next == '/');
}

/* Visits the first `size` bytes of the key as the name of a list. */
static bool list_visit(struct expansion *expansion, size_t size, uint32_t line)
{
    const struct rk_bytes key = {.data = expansion->key->data, .size = (uint32_t)size};
    const char *fault =
        expansion->visit_list != NULL ? expansion->visit_list(expansion->context, key) : NULL;

    return fault == NULL || fail(expansion, line, fault);
}

/* Flat formats have their lists in the names, as in "hosts[0]". The last name of the key begins at `start`. */
static bool name_lists_visit(struct expansion *expansion, size_t start, uint32_t line)
{
    const struct rk_bytes key = rk_buf_bytes(expansion->key);

    for (uint32_t i = (uint32_t)start + 1; i < key.size; i++) {
        if (key.data[i] == '[' && expand_has_item_at(key, i) && !list_visit(expansion, i, line)) {
            return false;
        }
    }
    return true;
}

static bool node_expand(struct expansion *expansion, const struct document_node *node)
{
    const bool is_array = node->kind == DOCUMENT_ARRAY;
    const size_t size = expansion->key->size;
    char digits[RK_U64_DIGITS_MAX];

    /* A scalar counts as a list without items, because that is what remains of a YAML list whose last line is removed. */
    if (node->kind != DOCUMENT_OBJECT && !list_visit(expansion, size, node->line)) {
        return false;
    }
    if (!is_array && node->kind != DOCUMENT_OBJECT) {
        return leaf_visit(expansion, node->text, node->line);
    }
    if (node->count == 0) {
        return leaf_visit(expansion, rk_bytes_of(is_array ? "[]" : "{}"), node->line);
    }
    for (uint32_t i = 0; i < node->count; i++) {
        const struct document_node *child = is_array ? &node->items[i] : &node->members[i].value;
        const struct rk_bytes name = is_array ? (struct rk_bytes){.data = (const uint8_t *)digits,
                                                                  .size = rk_u64_write(i, digits)}
                                              : node->members[i].key.text;
        if (!key_descend(expansion, size, name, child->line) ||
            !name_lists_visit(expansion, size + 1, child->line) || !node_expand(expansion, child)) {
            return false;
        }
    }
    return true;
}

static bool is_named_after(struct rk_bytes stem, struct rk_bytes profile)
{
    if (stem.size < profile.size) {
        return false;
    }
    const uint8_t *end = stem.data + stem.size - profile.size;
    return memcmp(end, profile.data, profile.size) == 0 &&
           (end == stem.data || strchr("/-_.,", end[-1]) != NULL);
}

const struct settings_section *expand_main_section(const struct settings *settings,
                                                   struct rk_bytes stem)
{
    const struct settings_section *named = NULL;

    for (uint32_t i = 0; i < settings->sections_count; i++) {
        const struct settings_section *section = &settings->sections[i];
        if (section->profile.size == 0) {
            return section;
        }
        named = is_named_after(stem, section->profile) ? section : named;
    }
    return settings->documents_count == 1 || settings->sections_count == 1 ? named : NULL;
}

bool expand(const struct settings *settings, struct expansion *expansion)
{
    struct rk_buf *key = expansion->key;
    const size_t stem_size = key->size;
    const struct settings_section *main_section = expand_main_section(settings, rk_buf_bytes(key));

    for (uint32_t i = 0; i < settings->sections_count; i++) {
        const struct rk_bytes profile = settings->sections[i].profile;
        key->size = stem_size;
        if (&settings->sections[i] != main_section) {
            rk_buf_append_byte(key, ',');
            rk_buf_append(key, profile.data, profile.size);
        }
        if (!node_expand(expansion, &settings->sections[i].root)) {
            return false;
        }
    }
    return true;
}

struct rk_bytes expand_without_profile(struct rk_bytes folder)
{
    for (uint32_t i = folder.size; i > 1 && folder.data[i - 1] != '/'; i--) {
        if (folder.data[i - 1] == ',' && folder.data[i - 2] != '/') {
            return (struct rk_bytes){.data = folder.data, .size = i - 1};
        }
    }
    return folder;
}

bool expand_is_expected(const char *file_name)
{
    static const char *const extensions[] = {".toml", ".ini", ".cfg",    ".conf",  ".config",
                                             ".xml",  ".hcl", ".tfvars", ".jsonc", ".json5"};
    const char *extension = strrchr(file_name, '.');

    if (extension == NULL) {
        return false;
    }
    for (size_t i = 0; i < RK_COUNT_OF(extensions); i++) {
        if (strcasecmp(extension, extensions[i]) == 0) {
            return true;
        }
    }
    const struct rk_bytes stem = {.data = (const uint8_t *)file_name,
                                  .size = (uint32_t)(extension - file_name)};
    return settings_format_of(stem) != SETTINGS_NONE || strncmp(file_name, "env.", 4) == 0;
}
