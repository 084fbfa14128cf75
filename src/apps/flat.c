#include "apps/flat.h"

#include <stdio.h>
#include <stdlib.h>

#include "apps/json.h"
#include "apps/merge.h"
#include "apps/sources.h"
#include "base/ascii.h"
#include "base/equal.h"
#include "schema/pointer.h"
#include "schema/report.h"
#include "settings/quote.h"

/* Indexes make a name up to eight times as long as the size that app_merge() limits. */
enum { NAMES_SIZE_MAX = 8 * APP_PATHS_SIZE_MAX, EXCERPT_SIZE = 256 };

/* ---- errors and warnings ---- */

static void printable_append(struct rk_buf *why, struct rk_bytes text)
{
    char excerpt[EXCERPT_SIZE] = "";

    report_append_printable(excerpt, sizeof(excerpt), text);
    rk_buf_append_text(why, excerpt);
}

struct key_search {
    const struct document_node *value;
    const struct sm_app_layer *layer; /* NULL if it is unknown */
    struct schema_path path;
};

static bool key_find(void *context, const struct sources_setting *setting)
{
    struct key_search *search = context;
    uint32_t route[DOCUMENT_DEPTH_MAX];

    if (setting->value == NULL || setting->layer == NULL ||
        pointer_find_route(setting->value, search->value, route) < 0) {
        return true;
    }
    search->layer = setting->layer;
    search->path = *setting->path;
    return false;
}

static void settings_visit(const struct rendering *rendering,
                           bool (*visit)(void *context, const struct sources_setting *setting),
                           void *context)
{
    const struct app_rendition *rendition = rendering->rendition;

    if (rendition->layers != NULL) {
        sources_visit(rendering->root, rendition->sources, rendition->layers, visit, context);
    }
}

void render_warn(const struct rendering *rendering, const struct document_node *value,
                 const char *problem)
{
    const struct app_rendition *rendition = rendering->rendition;

    if (rendition->warn == NULL || *rendering->warnings_count == APP_FORMAT_WARNINGS_MAX) {
        return;
    }
    struct key_search search = {.value = value};
    struct schema_violation violation;
    char message[APP_WARNING_SIZE];
    ++*rendering->warnings_count;
    settings_visit(rendering, key_find, &search);
    report_path_to(&violation, rendering->root, value);
    (void)snprintf(message, sizeof(message), "the setting %s %s",
                   excerpt_of(rk_bytes_of(violation.path)).text, problem);
    rendition->warn(rendition->context, search.layer, &search.path, message);
}

/* A JSON pointer tells `db.url` from `url` in `db`, which a dotted path would not. */
static void setting_describe(const struct rendering *rendering, const struct document_node *value)
{
    struct key_search search = {.value = value};
    struct schema_violation violation;

    report_path_to(&violation, rendering->root, value);
    rk_buf_append_text(rendering->why, violation.path);
    settings_visit(rendering, key_find, &search);
    if (search.layer != NULL && !rendering->rendition->hides_keys) {
        struct rk_buf key;
        rk_buf_init(&key, SIZE_MAX);
        sources_append_key(&key, search.layer, &search.path);
        rk_buf_append_text(rendering->why, " (from ");
        printable_append(rendering->why, rk_buf_bytes(&key));
        rk_buf_append_text(rendering->why, ")");
        rk_buf_done(&key);
    }
}

bool flat_fail(const struct rendering *rendering, const struct document_node *value,
               const char *problem)
{
    rk_buf_append_text(rendering->why, "the setting ");
    setting_describe(rendering, value);
    rk_buf_append_byte(rendering->why, ' ');
    rk_buf_append_text(rendering->why, problem);
    return false;
}

static bool collision_fail(const struct rendering *rendering, const struct flat_setting *first,
                           const struct flat_setting *second)
{
    rk_buf_append_text(rendering->why, "the settings ");
    setting_describe(rendering, first->value);
    rk_buf_append_text(rendering->why, " and ");
    setting_describe(rendering, second->value);
    rk_buf_append_text(rendering->why, " are both named ");
    printable_append(rendering->why, first->name);
    rk_buf_append_text(rendering->why, " in this format");
    return false;
}

/* ---- names ---- */

struct listing {
    const struct rendering *rendering;
    enum flat_style style;
    struct arena *arena;
    struct rk_buf name;
    struct rk_buf settings;
    const char *separator;
    bool *is_from_env; /* for each member of the root */
    bool is_respelled; /* in `name` */
};

static void env_name_mark(const struct listing *listing, struct rk_bytes name)
{
    const struct document_node *root = listing->rendering->root;
    const struct document_member *member = document_find(root, name);

    if (member != NULL) {
        listing->is_from_env[member - root->members] = true;
    }
}

static bool env_setting_mark(void *context, const struct sources_setting *setting)
{
    const struct listing *listing = context;

    if (setting->path->count == 1 && setting->layer != NULL &&
        (app_layer_is_env(setting->layer) ||
         sources_find_env(setting->overrides, listing->rendering->rendition->layers) != NULL)) {
        env_name_mark(listing, setting->path->steps[0].name);
    }
    return true;
}

static void env_names_mark(struct listing *listing)
{
    const struct rk_bytes text = listing->rendering->rendition->env_names;
    struct document *names = text.size > 0 ? app_json_parse(text) : NULL;

    settings_visit(listing->rendering, env_setting_mark, listing);
    for (uint32_t i = 0; names != NULL && i < document_root(names)->count; i++) {
        env_name_mark(listing, document_root(names)->members[i].key.text);
    }
    document_free(names);
}

/* A character that a shell does not allow in a name becomes an underscore. */
static void variable_append(struct rk_buf *name, struct rk_bytes part)
{
    while (part.size > 0) {
        const uint32_t code = quote_take_character(&part);
        const bool is_digit = code >= '0' && code <= '9';
        rk_buf_append_text(name, is_digit && name->size == 0 ? "_" : "");
        rk_buf_append_byte(name, (uint8_t)(code >= 'a' && code <= 'z' ? code - 'a' + 'A'
                                           : is_digit || (code >= 'A' && code <= 'Z') ? code
                                                                                      : '_'));
    }
}

static const struct document_node *child_name(struct listing *listing,
                                              const struct document_node *parent, uint32_t index)
{
    struct rk_buf *name = &listing->name;
    const bool is_nested = parent != listing->rendering->root;

    if (parent->kind == DOCUMENT_ARRAY) {
        rk_buf_append_byte(name, '[');
        rk_buf_append_u64(name, index);
        rk_buf_append_byte(name, ']');
        return &parent->items[index];
    }
    const struct document_member *member = &parent->members[index];
    if (listing->style != FLAT_PROPERTIES) {
        listing->is_respelled |= render_has_any(member->key.text, ".-:");
        rk_buf_append_text(name, is_nested ? listing->separator : "");
        variable_append(name, member->key.text);
    } else {
        rk_buf_append_text(name, is_nested ? "." : "");
        rk_buf_append(name, member->key.text.data, member->key.text.size);
    }
    return &member->value;
}

/* Only the separator or the names tell which framework reads the variables. */
static void variable_check(const struct listing *listing, const struct document_node *value)
{
    const struct rendering *rendering = listing->rendering;
    const bool may_be_dotnet = strcmp(listing->separator, "__") == 0;

    if (may_be_dotnet && listing->is_respelled) {
        render_warn(rendering, value,
                    "has a dot, dash or colon in its name, which becomes _, so .NET reads another "
                    "name; use a JSON file");
    } else if (may_be_dotnet && value->kind == DOCUMENT_ARRAY && value->count > 0) {
        render_warn(
            rendering, value,
            "is a list in JSON, which pydantic reads but .NET does not; for .NET, use a JSON file");
    } else if (value->kind == DOCUMENT_ARRAY &&
               document_find(rendering->root, rk_bytes_of("spring")) != NULL) {
        render_warn(rendering, value,
                    "is a list in JSON, which Spring splits at its commas; define the app with "
                    "--merge spring");
    }
}

/* Lists a name from a .env layer as written, unless that is listing->name. Returns whether it did. */
static bool written_add(struct listing *listing, const struct document_member *member)
{
    const struct flat_setting setting = {.name = member->key.text, .value = &member->value};

    if (setting.name.size == 0 || rk_bytes_equal(setting.name, rk_buf_bytes(&listing->name))) {
        return false;
    }
    bool is_shell_name = setting.name.size == listing->name.size;
    for (uint32_t i = 0; is_shell_name && i < setting.name.size; i++) {
        is_shell_name =
            rk_ascii_lower(setting.name.data[i]) == rk_ascii_lower(listing->name.data[i]);
    }
    if (listing->style == FLAT_ENV_FILE && !is_shell_name) {
        render_warn(listing->rendering, setting.value,
                    "has a name that a shell cannot assign, so the file has it only in capitals; "
                    "rename it, or use `app run` without --file");
        return false;
    }
    rk_buf_append(&listing->settings, &setting, sizeof(setting));
    return true;
}

static bool leaf_add(struct listing *listing, const struct document_node *value, bool is_alias)
{
    if (listing->name.size == 0) {
        return flat_fail(listing->rendering, value, "has an empty name");
    }
    if (listing->arena->size > NAMES_SIZE_MAX) {
        return flat_fail(listing->rendering, value, "exceeds the limit on the size of all names");
    }
    if (listing->style != FLAT_PROPERTIES && !is_alias) {
        variable_check(listing, value);
    }
    const struct flat_setting setting = {
        .name = arena_copy(listing->arena, rk_buf_bytes(&listing->name)),
        .value = value,
        .is_alias = is_alias};
    rk_buf_append(&listing->settings, &setting, sizeof(setting));
    return true;
}

static bool children_add(struct listing *listing, const struct document_node *parent)
{
    const size_t size = listing->name.size;
    const bool is_respelled = listing->is_respelled;
    bool is_added = true;

    for (uint32_t i = 0; is_added && i < parent->count; i++) {
        const struct document_node *child = child_name(listing, parent, i);
        const bool is_leaf = child->count == 0 ||
                             (child->kind == DOCUMENT_ARRAY && listing->style != FLAT_PROPERTIES);
        const bool is_alias = parent == listing->rendering->root && listing->is_from_env[i] &&
                              written_add(listing, &parent->members[i]);
        is_added = is_leaf ? leaf_add(listing, child, is_alias) : children_add(listing, child);
        listing->name.size = size;
        listing->is_respelled = is_respelled;
    }
    return is_added;
}

/* The document is on one line. */
static int place_compare(const void *left, const void *right)
{
    const struct flat_setting *a = left;
    const struct flat_setting *b = right;
    const int order = (a->value->column > b->value->column) - (a->value->column < b->value->column);

    return order != 0 ? order : a->is_alias - b->is_alias;
}

static int name_compare(const void *left, const void *right)
{
    const struct flat_setting *a = left;
    const struct flat_setting *b = right;
    const int order = rk_bytes_compare(a->name, b->name);

    if (order != 0) {
        return order;
    }
    return a->is_alias != b->is_alias ? a->is_alias - b->is_alias : place_compare(a, b);
}

/* Sorts the settings by name, and drops the aliases whose names are taken. */
static bool collisions_resolve(const struct rendering *rendering, struct flat *flat)
{
    struct flat_setting *settings = flat->settings;
    size_t count = 0;

    qsort(settings, flat->count, sizeof(*settings), name_compare);
    for (size_t i = 0; i < flat->count; i++) {
        if (count == 0 || !rk_bytes_equal(settings[count - 1].name, settings[i].name)) {
            settings[count++] = settings[i];
        } else if (!settings[i].is_alias) {
            return collision_fail(rendering, &settings[count - 1], &settings[i]);
        }
    }
    flat->count = count;
    return true;
}

bool flat_list(const struct rendering *rendering, enum flat_style style, struct flat *ret)
{
    const char *separator = rendering->rendition->separator;
    const size_t marks_size = rendering->root->count * sizeof(bool);
    struct listing listing = {.rendering = rendering,
                              .style = style,
                              .arena = &ret->arena,
                              .separator = separator != NULL ? separator : "_"};

    *ret = (struct flat){.count = 0};
    listing.is_from_env = memset(arena_alloc(&ret->arena, marks_size), 0, marks_size);
    if (style != FLAT_PROPERTIES) {
        env_names_mark(&listing);
    }
    rk_buf_init(&listing.name, SIZE_MAX); /* the document limits both */
    rk_buf_init(&listing.settings, SIZE_MAX);
    bool is_listed = children_add(&listing, rendering->root);
    ret->settings = arena_alloc(&ret->arena, listing.settings.size);
    ret->count = listing.settings.size / sizeof(*ret->settings);
    rk_bytes_copy(ret->settings, rk_buf_bytes(&listing.settings));
    is_listed = is_listed && collisions_resolve(rendering, ret);
    if (style == FLAT_PROPERTIES || !app_json_is_sorted(rendering->root)) {
        qsort(ret->settings, ret->count, sizeof(*ret->settings), place_compare);
    }
    rk_buf_done(&listing.name);
    rk_buf_done(&listing.settings);
    return is_listed;
}

void flat_done(struct flat *flat)
{
    arena_done(&flat->arena);
}
