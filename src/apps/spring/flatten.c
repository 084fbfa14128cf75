/* flatten.c -- turns files and folders into properties. */
#include <stdlib.h>

#include "apps/spring/property.h"
#include "base/ascii.h"

enum { PROPERTY_STEPS = 60, PART_STEPS = 12, MEMBER_STEPS = 4 };

bool property_add(struct merger *merger, struct property property)
{
    struct spring_part parts[DOCUMENT_DEPTH_MAX];
    struct rk_bytes rest = arena_copy(&merger->arena, property.name);
    uint32_t count = 0;

    property.name = rest;
    while (count < DOCUMENT_DEPTH_MAX && spring_part_take(&rest, &parts[count])) {
        count++;
    }
    if (count == 0 || count == DOCUMENT_DEPTH_MAX || property.name.size > SPRING_NAME_SIZE_MAX) {
        return property_fail(merger, &property,
                             "a name must have 1 to 63 parts, and at most 1024 bytes");
    }
    property.parts =
        memcpy(arena_alloc(&merger->arena, count * sizeof(*parts)), parts, count * sizeof(*parts));
    property.parts_count = count;
    property.document = merger->documents_count;
    property.order = (uint32_t)properties_count(merger);
    rk_buf_append(&merger->properties, &property, sizeof(property));
    return merger_spend(merger, PROPERTY_STEPS + (uint64_t)count * PART_STEPS +
                                    4 * (uint64_t)property.name.size);
}

/* Adds property.value, or the scalars in it, under `name`. */
static bool node_add(struct merger *merger, struct rk_buf *name, struct property property)
{
    const struct document_node *node = &property.value;
    const size_t size = name->size;

    if (node->count == 0 && node->kind != DOCUMENT_OBJECT) {
        if (node->kind == DOCUMENT_NULL || node->kind == DOCUMENT_ARRAY) {
            property.value.kind = DOCUMENT_STRING;
            property.value.text = rk_bytes_of("");
        }
        property.name = rk_buf_bytes(name);
        return property_add(merger, property);
    }
    for (uint32_t i = 0; i < node->count; i++) {
        struct property child = property;
        if (node->kind == DOCUMENT_ARRAY) {
            child.value = node->items[i];
            rk_buf_append_byte(name, '[');
            rk_buf_append_u64(name, i);
            rk_buf_append_byte(name, ']');
        } else {
            const struct rk_bytes key = node->members[i].key.text;
            const bool has_bracket = key.size > 1 && key.data[0] == '[';
            child.value = node->members[i].value;
            child.is_in_map |= has_bracket && key.data[1] >= '0' && key.data[1] <= '9';
            rk_buf_append_text(name, size == 0 || has_bracket ? "" : ".");
            rk_buf_append(name, key.data, key.size);
        }
        if (!merger_spend(merger, MEMBER_STEPS) || !node_add(merger, name, child)) {
            return false;
        }
        name->size = size;
    }
    return true;
}

/* ---- .env files ---- */

/* Returns the property's name up to its first index, if that is how the variable starts. DB_MAX_POOL spells db.max-pool,
 * and ALLOWED_HOSTS_2 is an item of allowed-hosts. */
static struct rk_bytes dashed_prefix(struct rk_bytes name, struct rk_bytes variable)
{
    bool has_dash = false;
    uint32_t i = 0;

    for (; i < name.size && name.data[i] != '['; i++) {
        const uint8_t byte = name.data[i];
        has_dash |= byte == '-';
        if (i == variable.size || rk_ascii_lower(variable.data[i]) !=
                                      (byte == '.' || byte == '-' ? '_' : rk_ascii_lower(byte))) {
            return rk_bytes_of("");
        }
    }
    const bool is_whole = i == variable.size || (i + 1 < variable.size && variable.data[i] == '_' &&
                                                 variable.data[i + 1] <= '9');
    return (struct rk_bytes){name.data, has_dash && is_whole ? i : 0};
}

/* Adds DB_URL again as db.url, which is how Spring binds a variable. Only the program knows whether an underscore stands
 * for a dot or a dash, so the first `earlier_count` properties decide. */
static bool variable_add(struct merger *merger, struct rk_buf *name, struct property property,
                         size_t earlier_count)
{
    const struct rk_bytes variable = property.name;
    struct rk_bytes prefix = rk_bytes_of("");

    if (memchr(variable.data + 1, '_', variable.size - 1) == NULL || variable.data[0] == '_' ||
        property.parts_count > 1) {
        return true;
    }
    if (!merger_spend(merger, earlier_count * (1 + variable.size / 8))) {
        return false;
    }
    for (size_t i = 0; prefix.size == 0 && i < earlier_count; i++) {
        prefix = dashed_prefix(properties_of(merger)[i].name, variable);
    }
    rk_buf_reset(name);
    rk_buf_append(name, prefix.data, prefix.size);
    for (uint32_t i = prefix.size; i < variable.size; i++) {
        rk_buf_append_byte(name, variable.data[i] == '_' ? '.' : rk_ascii_lower(variable.data[i]));
    }
    property.name = rk_buf_bytes(name);
    return property_add(merger, property);
}

/* ---- layers ---- */

bool spring_file_add(struct merger *merger, uint32_t layer, const struct settings *settings)
{
    struct property root = {.key = merger->definition->layers.items[layer].name, .layer = layer};
    const size_t first = properties_count(merger);
    bool is_added = true;
    struct rk_buf name;

    rk_buf_init(&name, SIZE_MAX); /* the file limits its size */
    for (uint32_t i = 0; is_added && i < settings->documents_count; i++) {
        root.value = settings->documents[i];
        merger->documents_count++;
        is_added =
            root.value.kind == DOCUMENT_OBJECT
                ? node_add(merger, &name, root)
                : property_fail(merger, &root, "a layer must be an object with names and values");
    }
    const size_t end =
        settings_format_or(merger->definition->layers.items[layer].format, root.key) == SETTINGS_ENV
            ? properties_count(merger)
            : 0;
    for (size_t i = first; is_added && i < end; i++) {
        is_added = variable_add(merger, &name, properties_of(merger)[i], first);
    }
    rk_buf_done(&name);
    return is_added;
}

static int key_compare(const void *a, const void *b)
{
    return rk_bytes_compare(((const struct nest_entry *)a)->name,
                            ((const struct nest_entry *)b)->name);
}

bool spring_folder_add(struct merger *merger, uint32_t layer, struct nest_entry *keys, size_t count)
{
    const uint32_t skipped = merger->definition->layers.items[layer].name.size;
    bool is_added = true;

    qsort(keys, count, sizeof(*keys), key_compare); /* a trial lists the changed keys last */
    merger->documents_count++;
    for (size_t i = 0; is_added && i < count; i++) {
        const struct rk_bytes end = keys[i].name;
        uint8_t *name = arena_alloc(&merger->arena, end.size);
        bool is_in_brackets = false;
        for (uint32_t k = 0; k < end.size; k++) {
            is_in_brackets = end.data[k] == '[' || (is_in_brackets && end.data[k] != ']');
            name[k] = end.data[k] == '/' && !is_in_brackets ? '.' : end.data[k];
        }
        is_added =
            property_add(merger, (struct property){.name = {name, end.size},
                                                   .value = keys[i].value,
                                                   .key = {end.data - skipped, end.size + skipped},
                                                   .layer = layer});
    }
    return is_added;
}
