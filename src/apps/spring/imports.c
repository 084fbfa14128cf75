/* imports.c -- joins spring.config.import across documents. Spring Boot loads the imports of every active document, whereas
 * any other setting has only the value of the last. The program loads them itself, so RaftKV never sees their settings. */
#include "acl/secret_prefixes.h"
#include "apps/spring/property.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/text/slice.h"
#include "schema/text.h"

enum { LOCATION_STEPS = 60 };

struct location {
    struct rk_bytes text; /* without "optional:" */
    const struct spring_value *value;
    bool is_optional;
    bool is_dropped;
};

/* The locations are ordered from the highest precedence to the lowest. */
struct imports {
    struct merger *merger;
    struct rk_buf locations;
    /* A part of a string may be empty, on which Spring fails in SPRING_APPLICATION_JSON. */
    bool has_gap;
    bool needs_list; /* an item of a list may have a comma, at which a string would be split */
    const struct spring_value *expanded; /* a string with a placeholder, or NULL */
};

static struct location *locations_of(const struct imports *it)
{
    return (void *)it->locations.data;
}

static size_t locations_count(const struct imports *it)
{
    return it->locations.size / sizeof(struct location);
}

/* ---- reading ---- */

/* Removes the last part from the list. A separator inside a placeholder belongs to its default value. */
static struct rk_bytes last_take(struct rk_bytes *list, uint8_t separator)
{
    uint32_t start = list->size;

    for (uint32_t depth = 0; start > 0 && (depth > 0 || list->data[start - 1] != separator);
         start--) {
        depth += list->data[start - 1] == '}';
        depth -= depth > 0 && list->data[start - 1] == '{';
    }
    const struct rk_bytes last = {list->data + start, list->size - start};
    list->size = start - (start > 0);
    return last;
}

/* Whether the location, or one in its group, is a path without a prefix such as `file:`, or a leading slash or placeholder. */
static bool is_relative(struct rk_bytes group)
{
    while (group.size > 0) {
        struct rk_bytes path = last_take(&group, ';');
        uint32_t size = 0;
        (void)text_take(&path, "optional:");
        (void)text_take(&path, "resource:");
        while (size < path.size && strchr(":/$", path.data[size]) == NULL) {
            size++;
        }
        if (size > 0 && (size == path.size || path.data[size] != ':')) {
            return true;
        }
    }
    return false;
}

/* Whether the location has the form ${NAME:}. */
static bool has_empty_default(struct rk_bytes text)
{
    return rk_bytes_has_prefix(text, rk_bytes_of("${")) &&
           memchr(text.data, '}', text.size) == &text.data[text.size - 1] &&
           memchr(text.data, ':', text.size) == &text.data[text.size - 2];
}

static bool location_add(struct imports *it, const struct spring_value *value, struct rk_bytes text)
{
    const bool is_optional = text_take(&text, "optional:");
    const struct location location = {.text = text, .value = value, .is_optional = is_optional};
    const bool is_empty = spring_trim(text).size == 0;

    it->has_gap |= (is_empty || has_empty_default(text)) && text.size < value->node.text.size;
    if (is_empty) {
        return true;
    }
    if (is_relative(text)) {
        property_warn(it->merger, value->properties,
                      "the program looks for a relative import in its working directory or next to "
                      "its --file, not among the keys or in its jar; replace the import with a "
                      "layer, or write classpath: or an absolute path");
    }
    rk_buf_append(&it->locations, &location, sizeof(location));
    return merger_spend(it->merger, LOCATION_STEPS);
}

static bool value_read(struct imports *it, const struct spring_value *value)
{
    const struct document_node *node = &value->node;
    bool is_read = true;

    if (node->kind == DOCUMENT_ARRAY) {
        for (uint32_t i = node->count; is_read && i-- > 0;) {
            const struct document_node *item = &node->items[i];
            if (item->count == 0) {
                it->needs_list |= text_contains(item->text, ",") || text_contains(item->text, "${");
                is_read = location_add(it, value, item->text);
            }
        }
        return is_read;
    }
    it->expanded = text_contains(node->text, "${") ? value : it->expanded;
    for (struct rk_bytes list = node->text; is_read && list.size > 0;) {
        is_read = location_add(it, value, spring_trim(last_take(&list, ',')));
    }
    return is_read;
}

/* ---- joining ---- */

/* Spring loads a location once, and it loads those of conditional documents last. */
static bool repetitions_drop(const struct imports *it)
{
    struct location *all = locations_of(it);

    for (size_t i = 0; i < locations_count(it); i++) {
        if (!merger_spend(it->merger, i * (1 + all[i].text.size / 64))) {
            return false;
        }
        for (size_t k = 0; k < i && !all[i].is_dropped; k++) {
            if (all[k].is_dropped || !rk_bytes_equal(all[k].text, all[i].text)) {
                continue;
            }
            const bool is_loaded_first = all[k].value->properties->is_conditional &&
                                         !all[i].value->properties->is_conditional;
            all[is_loaded_first ? k : i].is_dropped = true;
            all[i].is_optional = all[k].is_optional = all[i].is_optional && all[k].is_optional;
        }
    }
    return true;
}

/* To leave no gap, ${NAME:} gets a default that loads nothing. */
static void location_write(struct rk_buf *out, const struct location *location)
{
    const struct rk_bytes text = location->text;
    const bool needs_default = has_empty_default(text);

    rk_buf_append_text(out, location->is_optional ? "optional:" : "");
    rk_buf_append(out, text.data, text.size - needs_default);
    if (needs_default) {
        rk_buf_append_text(out, location->is_optional ? "" : "optional:");
        rk_buf_append_text(out, "classpath:no-import.properties}");
    }
}

/* A string is preferred, because a schema accepts it both as a string and as an array. */
static struct document_node node_build(const struct imports *it)
{
    struct arena *arena = &it->merger->arena;
    struct document_node *items = arena_alloc(arena, locations_count(it) * sizeof(*items));
    struct document_node node = {.kind = DOCUMENT_ARRAY, .items = items};
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX); /* the budget limits its size */
    for (size_t i = locations_count(it); i-- > 0;) {
        const struct location *location = &locations_of(it)[i];
        if (location->is_dropped) {
            continue;
        }
        rk_buf_append_text(&text, text.size > 0 ? "," : "");
        location_write(&text, location);
        if (it->needs_list) {
            items[node.count++] = (struct document_node){
                .kind = DOCUMENT_STRING, .text = arena_copy(arena, rk_buf_bytes(&text))};
            rk_buf_reset(&text);
        }
    }
    if (!it->needs_list) {
        node = (struct document_node){.kind = DOCUMENT_STRING,
                                      .text = arena_copy(arena, rk_buf_bytes(&text))};
    }
    rk_buf_done(&text);
    return node;
}

static bool is_secret(const struct merger *merger, const struct spring_value *value)
{
    const struct rk_bytes rules = secret_prefixes_get(merger->trial->root->registry.rows).rules;

    for (size_t i = 0; i < value->count; i++) {
        if (secret_prefixes_match(rules, value->properties[i].key) > 0) {
            return true;
        }
    }
    return false;
}

/* A setting is masked according to its source, so a secret part must be the source of the whole. The others appear as
 * overridden values. */
static const struct spring_value *value_build(const struct imports *it,
                                              const struct spring_value *latest)
{
    const struct spring_value *source = latest;

    while (source != NULL && !is_secret(it->merger, source)) {
        source = source->overridden;
    }
    source = source != NULL ? source : latest;
    struct spring_value *joined = arena_alloc(&it->merger->arena, sizeof(*joined));
    struct spring_value *last = joined;
    *joined = *source;
    joined->node = node_build(it);
    for (const struct spring_value *value = latest; value != source; value = value->overridden) {
        struct spring_value *copy = arena_alloc(&it->merger->arena, sizeof(*copy));
        *copy = *value;
        last->overridden = copy;
        last = copy;
    }
    last->overridden = source->overridden;
    return joined;
}

/* ---- the setting ---- */

static void precedence_warn(struct merger *merger, const struct spring_value *value)
{
    property_warn(merger, value->properties,
                  "spring.config.import is left to the program, and loses its place among the "
                  "layers: SPRING_APPLICATION_JSON overrides the imported settings, and they "
                  "override a file; use `app run --file`, or replace the import with a layer");
}

/* Replaces *value if earlier documents add to it, or if it has a gap. */
static bool join(struct imports *it, const struct spring_value **value)
{
    const struct spring_value *latest = *value;

    RK_ASSERT(latest != NULL);
    for (const struct spring_value *at = latest; at != NULL; at = at->overridden) {
        const size_t count = locations_count(it);
        if (!value_read(it, at)) {
            return false;
        }
        if (locations_count(it) > count) {
            precedence_warn(it->merger, at);
        }
    }
    const size_t count = locations_count(it);
    if (count == 0 || (locations_of(it)[count - 1].value == latest && !it->has_gap)) {
        return true;
    }
    if (locations_of(it)->value != latest) {
        property_warn(it->merger, latest->properties,
                      "as in Spring Boot, an empty spring.config.import cancels no import of an "
                      "earlier document; give that document a condition");
    }
    if (it->needs_list && it->expanded != NULL) {
        property_warn(it->merger, it->expanded->properties,
                      "the imports are joined into a list, so this placeholder must name a single "
                      "location; to allow several, write all imports as strings");
    }
    if (!repetitions_drop(it)) {
        return false;
    }
    *value = value_build(it, latest);
    return true;
}

bool spring_imports_join(struct merger *merger, struct spring_setting *settings, size_t count)
{
    const struct spring_value *value = NULL; /* all spellings share it */
    struct imports it = {.merger = merger};
    bool is_joined = true;

    rk_buf_init(&it.locations, SIZE_MAX); /* the budget limits its size */
    for (size_t i = 0; is_joined && i < count; i++) {
        if (spring_name_compare(settings[i].name, rk_bytes_of(SPRING_IMPORT)) != 0) {
            continue;
        }
        if (value == NULL) {
            value = settings[i].value;
            is_joined = join(&it, &value);
        }
        if (value != settings[i].value) {
            settings[i].value = value;
            settings[i].node = &value->node;
        }
    }
    rk_buf_done(&it.locations);
    return is_joined;
}
