#include "cli/kv/setting_name.h"

#include "settings/cursor.h"
#include "settings/patch_split.h"

/* The best places so far: the setting itself, or else the existing parent that accounts for most of the name. */
struct search {
    struct settings_value *value;
    const char *name;
    bool is_chosen;        /* only one document is searched */
    bool splits_at_colons; /* as in .NET; this finds only existing settings */
    struct setting_place at;
    struct setting_place best;
    struct patch_choice choice; /* its fit is the size of that part of the name */
    struct rk_buf candidates;
};

const char *setting_name_seek(const char *text, const char *ends)
{
    while (*text != '\0' && strchr(ends, *text) == NULL) {
        text += text[0] == '\\' && text[1] != '\0' ? 2 : 1;
    }
    return text;
}

/* Returns the rest of `name` after `key`, or NULL. A key such as a[0].b may also be written a.0.b. */
static const char *key_take(const char *name, struct rk_bytes key)
{
    bool omits_bracket = false;

    for (uint32_t i = 0; i < key.size; i++) {
        const char *next = name + (*name == '\\');
        if (*name != '=' && (uint8_t)*next == key.data[i]) {
            name = next + 1;
        } else if (key.data[i] == '[' && (i == 0 || *name == '.')) {
            name += i > 0;
            omits_bracket = true;
        } else if (key.data[i] == ']' && omits_bracket) {
            omits_bracket = false;
        } else {
            return NULL;
        }
    }
    return name;
}

/* Takes .key or [key]. */
static const char *step_take(const char *name, struct rk_bytes key, bool splits_at_colons)
{
    name += *name == '.' || (splits_at_colons && *name == ':');
    const char *rest = key.size > 0 ? key_take(name, key) : NULL;

    if (rest == NULL && *name == '[') {
        rest = key_take(name + 1, key);
        rest = rest != NULL && *rest == ']' ? rest + 1 : NULL;
    }
    return rest != NULL && strchr(splits_at_colons ? ".[=:" : ".[=", *rest) != NULL ? rest : NULL;
}

static const struct document_node *node_at(const struct settings_value *value,
                                           const struct setting_place *place, uint32_t depth)
{
    return depth > 0 ? place->steps[depth - 1].old : &value->documents[place->document - 1];
}

/* Writes the name in the form that has only one meaning. */
static void candidate_write(struct search *it, const char *rest)
{
    struct rk_buf *out = &it->candidates;

    rk_buf_append_text(out, out->size > 0 ? ", " : "");
    for (uint32_t i = 0; i < it->at.count; i++) {
        const struct setting_step *step = &it->at.steps[i];
        const struct document_node *parent = node_at(it->value, &it->at, i);
        rk_buf_append_byte(out, '[');
        rk_buf_append(out, step->name.data, step->name.size);
        if (parent->kind == DOCUMENT_ARRAY) {
            rk_buf_append_u64(out, (uint64_t)(step->old - parent->items));
        }
        rk_buf_append_byte(out, ']');
    }
    rk_buf_append(out, rest, (size_t)(setting_name_seek(rest, "=") - rest));
    if (!it->is_chosen) {
        rk_buf_printf(out, " --document %u", it->at.document);
    }
    rk_buf_printf(out, " (line %u)", node_at(it->value, &it->at, it->at.count)->line);
}

static void candidate_add(struct search *it, const char *rest, bool is_parent)
{
    const size_t fit = *rest == '=' ? PATCH_FIT_WHOLE : (size_t)(rest - it->name);

    if ((it->splits_at_colons && *rest != '=') ||
        !patch_choice_offer(&it->choice, it->at.document - 1, fit, is_parent)) {
        return;
    }
    if (it->choice.count == 1) {
        it->best = it->at;
        rk_buf_reset(&it->candidates);
    }
    candidate_write(it, rest);
}

static void node_search(struct search *it, const struct document_node *node, const char *rest,
                        bool is_in_list)
{
    const bool is_list = node->kind == DOCUMENT_ARRAY && node->count > 0;
    const bool is_parent = *rest != '=' && !is_in_list && !is_list;

    candidate_add(it, rest, is_parent);
    for (uint32_t i = 0; *rest != '=' && i < node->count; i++) {
        char digits[RK_U64_DIGITS_MAX];
        const struct rk_bytes index = {(const uint8_t *)digits, rk_u64_write(i, digits)};
        const struct setting_step step =
            is_list ? (struct setting_step){.old = &node->items[i]}
                    : (struct setting_step){node->members[i].key.text, &node->members[i].value};
        const char *after = step_take(rest, is_list ? index : step.name, it->splits_at_colons);
        /* com.shop.db is a neighbor of the log level com.shop, and not a part of it. */
        if (after == NULL ||
            (*after != '=' && step.old->kind < DOCUMENT_ARRAY &&
             (settings_format_is_flat(it->value->format) || text_contains(step.name, ".")))) {
            continue;
        }
        it->at.steps[it->at.count++] = step;
        node_search(it, step.old, after, is_in_list || is_list);
        it->at.count--;
    }
}

static void documents_search(struct search *it, uint32_t document)
{
    for (it->at.document = 1; it->at.document <= it->value->count; it->at.document++) {
        const struct document_node *root = node_at(it->value, &it->at, 0);
        if ((document == 0 || document == it->at.document) && patch_is_mapping(root)) {
            node_search(it, root, it->name, false);
        }
    }
}

/* ---- new settings ---- */

/* At the root, only the names that begin like `rest` count. */
static bool has_dotted_names(const struct document_node *parent, bool is_root, const char *rest)
{
    const struct rk_bytes first = {(const uint8_t *)rest,
                                   (uint32_t)(setting_name_seek(rest, ".=") - rest) + 1};

    for (uint32_t i = 0; i < parent->count; i++) {
        const struct rk_bytes key = parent->members[i].key.text;
        if (text_contains(key, ".") && parent->members[i].value.kind != DOCUMENT_OBJECT &&
            (!is_root || rk_bytes_has_prefix(key, first))) {
            return true;
        }
    }
    return false;
}

static struct rk_bytes unescape(struct arena *arena, const char *start, const char *end)
{
    uint8_t *name = arena_alloc(arena, (size_t)(end - start));
    uint32_t size = 0;

    for (const char *at = start; at < end; at++) {
        at += *at == '\\';
        name[size++] = (uint8_t)*at;
    }
    return (struct rk_bytes){name, size};
}

bool setting_name_is_list(const struct document_node *properties, struct rk_bytes name)
{
    for (uint32_t i = 0; i < properties->count; i++) {
        const struct rk_bytes key = properties->members[i].key.text;
        if (key.size > name.size && key.data[name.size] == '[' && rk_bytes_has_prefix(key, name)) {
            return true;
        }
    }
    return false;
}

static bool has_list(const struct settings_value *value, struct rk_bytes name)
{
    for (uint32_t i = 0; i < value->count; i++) {
        if (setting_name_is_list(&value->documents[i], name)) {
            return true;
        }
    }
    return false;
}

/* Turns servers.1.port into servers[1].port if the properties have such a list. */
static struct rk_bytes indexes_respell(struct settings_value *value, struct rk_bytes name)
{
    struct text_cursor cursor = {.rest = name};
    struct rk_buf out;

    rk_buf_init(&out, 2 * (size_t)name.size);
    while (cursor.rest.size > 0) {
        struct text_cursor after = cursor;
        const bool is_dot = cursor_accept(&after, ".");
        const struct rk_bytes digits = cursor_span(&after, is_dot ? CURSOR_DIGITS : "");
        if (digits.size > 0 && (after.rest.size == 0 || cursor_is_at(&after, ".[")) &&
            has_list(value, rk_buf_bytes(&out))) {
            rk_buf_append_byte(&out, '[');
            rk_buf_append(&out, digits.data, digits.size);
            rk_buf_append_byte(&out, ']');
            cursor = after;
        } else {
            rk_buf_append_byte(&out, *cursor.rest.data++);
            cursor.rest.size--;
        }
    }
    name = arena_copy(&value->arena, rk_buf_bytes(&out));
    rk_buf_done(&out);
    return name;
}

/* Returns NULL, or why `rest` cannot be created at the place. */
static const char *steps_create(struct settings_value *value, struct setting_place *place,
                                const char *rest)
{
    const struct document_node *parent = node_at(value, place, place->count);
    const char *first = rest + (*rest == '.');
    const size_t digits = strspn(first, CURSOR_DIGITS);

    if (parent->kind == DOCUMENT_ARRAY &&
        (parent->count > 0 || (digits > 0 && strchr(".[=", first[digits]) != NULL))) {
        return "the list has no such item; items are numbered from 0, and to add one, set the "
               "whole list";
    }
    const char *ends = has_dotted_names(parent, place->count == 0, rest) ? "[=" : ".[=";
    ends = settings_format_is_flat(value->format) ? "=" : ends;
    while (*rest != '=') {
        rest += *rest == '.';
        const bool has_brackets = *rest == '[';
        rest += has_brackets;
        const char *end = setting_name_seek(rest, has_brackets ? "]=" : ends);
        if (has_brackets && (*end != ']' || rest + strspn(rest, CURSOR_DIGITS) == end)) {
            return "there is no such list; write a literal bracket as \\[";
        }
        if (place->count == DOCUMENT_DEPTH_MAX) {
            return "the name has more than 64 parts";
        }
        const struct rk_bytes name = unescape(&value->arena, rest, end);
        place->steps[place->count++] = (struct setting_step){
            .name = value->format == SETTINGS_PROPERTIES ? indexes_respell(value, name) : name};
        place->nests_at_bracket |= has_brackets && place->count > 1;
        rest = end + has_brackets;
    }
    return NULL;
}

static bool precedes(const struct document_node *a, const struct document_node *b)
{
    return a->line < b->line || (a->line == b->line && a->column < b->column);
}

/* A patch repeats the whole list, and the server would write out the parts that come from an anchor, with `no` as a string.
 * The text of such a part precedes that of a parent. */
static bool is_in_shared_list(const struct settings_value *value, const struct setting_place *place)
{
    const struct document_node *latest = node_at(value, place, 0);
    bool is_in_list = false;

    for (uint32_t depth = 1; depth < place->count && node_at(value, place, depth) != NULL;
         depth++) {
        const struct document_node *node = node_at(value, place, depth);
        const bool is_list = node->kind == DOCUMENT_ARRAY;
        latest = precedes(latest, node) ? node : latest;
        is_in_list |= is_list;
        for (uint32_t i = 0; is_in_list && i < node->count; i++) {
            if (precedes(is_list ? &node->items[i] : &node->members[i].key, latest)) {
                return true;
            }
        }
    }
    return false;
}

bool setting_name_resolve(struct settings_value *value, uint32_t document, const char *name,
                          struct setting_place *ret, struct rk_buf *why)
{
    struct search it = {.value = value,
                        .name = name,
                        .is_chosen = document > 0 || value->count == 1,
                        .choice = patch_choice_begin(value, document)};
    const char *fault = NULL;

    rk_buf_init(&it.candidates, why->size_max / 2);
    documents_search(&it, document);
    if (it.choice.fit != PATCH_FIT_WHOLE && *name != ':' && *setting_name_seek(name, ":=") == ':') {
        it.splits_at_colons = true;
        documents_search(&it, document);
    }
    *ret = it.best;
    if (it.choice.count == 0) {
        fault = it.is_chosen ? "the stored value is not a mapping of names to values; write the "
                               "whole value instead"
                             : "the setting is new, and no document is common to all profiles; "
                               "choose one with --document N";
    } else if (it.choice.count > 1) {
        fault = "the name is ambiguous; write one of: ";
    } else if (it.choice.fit != PATCH_FIT_WHOLE) {
        fault = steps_create(value, ret, name + it.choice.fit);
        /* The server knows which document has the list of a new item. */
        ret->document = value->format == SETTINGS_PROPERTIES ? document : ret->document;
    }
    if (fault == NULL && value->format == SETTINGS_YAML && is_in_shared_list(value, ret)) {
        fault = "the list or its item takes values from a YAML anchor; set the whole list, or "
                "write the whole value instead";
    }
    rk_buf_append_text(why, fault != NULL ? fault : "");
    rk_buf_append(why, it.candidates.data, it.choice.count > 1 ? it.candidates.size : 0);
    rk_buf_done(&it.candidates);
    return fault == NULL;
}
