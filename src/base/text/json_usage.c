#include "base/text/json_usage.h"

#include <string.h>

#include "base/array.h"
#include "base/ascii.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/hex.h"
#include "base/text/slice.h"

enum {
    /* USED and IGNORED are stored at the first byte of a value, the others at the last byte of an object. */
    MARK_USED = 1,
    MARK_IGNORED = 2,
    MARK_SEARCHED = 1,
    MARK_HAS_DEFAULTS = 2,
    MARKS_PER_BYTE = 4,
    NAME_SIZE_MAX = 40,
    SECRET_DIGITS = 8,
    PATH_SIZE_MAX = (RK_JSON_READ_DEPTH_MAX + 1) * (4 * NAME_SIZE_MAX + 8),
};

void rk_json_usage_begin(struct rk_json_usage *usage, struct rk_json_value *root)
{
    rk_json_usage_done(usage);
    root->usage = usage;
    usage->root = *root;
    usage->may_have_unused = false;
    usage->invalid = NULL;
    usage->marks = rk_heap_zalloc(root->text.size / MARKS_PER_BYTE + 1, 1);
}

void rk_json_usage_done(struct rk_json_usage *usage)
{
    rk_heap_free(usage->marks);
    usage->marks = NULL;
}

static size_t offset_of(const struct rk_json_value *value, uint32_t at)
{
    const size_t offset = (size_t)(value->text.data - value->usage->root.text.data) + at;

    RK_ASSERT(offset < value->usage->root.text.size);
    return offset;
}

static void mark(const struct rk_json_value *value, uint32_t at, unsigned bits)
{
    if (value->usage != NULL) {
        const size_t offset = offset_of(value, at);
        value->usage->marks[offset / MARKS_PER_BYTE] |=
            (uint8_t)(bits << offset % MARKS_PER_BYTE * 2);
    }
}

static unsigned marks_of(const struct rk_json_value *value, uint32_t at)
{
    const size_t offset = offset_of(value, at);

    return (unsigned)value->usage->marks[offset / MARKS_PER_BYTE] >> offset % MARKS_PER_BYTE * 2 &
           3;
}

void rk_json_mark_searched(const struct rk_json_value *object, bool has_others)
{
    object->usage->may_have_unused |= has_others;
    mark(object, object->text.size - 1, MARK_SEARCHED);
}

void rk_json_mark_has_defaults(const struct rk_json_value *object)
{
    mark(object, object->text.size - 1, MARK_HAS_DEFAULTS);
}

void rk_json_mark_used(const struct rk_json_value *field)
{
    mark(field, 0, MARK_USED);
}

void rk_json_mark_ignored(const struct rk_json_value *field)
{
    if (field->kind != RK_JSON_NULL && field->usage != NULL) {
        field->usage->may_have_unused = true;
        mark(field, 0, MARK_IGNORED);
    }
}

/* --- names --- */

static bool starts_with_secret(struct rk_bytes name, uint32_t at)
{
    uint32_t digits = 0;

    while (digits < SECRET_DIGITS && at + digits < name.size &&
           rk_hex_value(name.data[at + digits]) != RK_HEX_NONE) {
        digits++;
    }
    return digits == SECRET_DIGITS || memchr("=: ", name.data[at], 3) != NULL;
}

void rk_json_append_name(struct rk_bytes name, struct rk_buf *buf)
{
    static const char digits[] = "0123456789abcdef";

    for (uint32_t i = 0; i < name.size; i++) {
        const uint8_t byte = name.data[i];
        const uint8_t lower = rk_ascii_lower(byte);
        if (i == NAME_SIZE_MAX || starts_with_secret(name, i)) {
            rk_buf_append_text(buf, "...");
            return;
        }
        if ((lower >= 'a' && lower <= 'z') || memchr("0123456789_-./", byte, 14) != NULL) {
            rk_buf_append_byte(buf, byte);
        } else {
            rk_buf_append_text(buf, "\\x");
            rk_buf_append_byte(buf, (uint8_t)digits[byte >> 4]);
            rk_buf_append_byte(buf, (uint8_t)digits[byte & 15]);
        }
    }
}

/* --- the search for unused fields; rk_json_read() has limited the depth of the recursion --- */

static bool is_container(const struct rk_json_value *value)
{
    return value->kind == RK_JSON_OBJECT || value->kind == RK_JSON_ARRAY;
}

static bool next_child(struct rk_json_walk *walk, const struct rk_json_value *parent,
                       struct rk_bytes *name, struct rk_json_value *ret)
{
    return parent->kind == RK_JSON_OBJECT ? rk_json_walk_member(walk, name, ret)
                                          : rk_json_walk_element(walk, ret);
}

static bool is_zero(const struct rk_json_value *value)
{
    static const char *const zeros[] = {"null", "false", "0", "\"\"", "\"0s\""};
    struct rk_json_walk walk;
    struct rk_json_value child;
    struct rk_bytes name;

    if (is_container(value)) {
        for (rk_json_walk_begin(&walk, value); next_child(&walk, value, &name, &child);) {
            if (!is_zero(&child)) {
                return false;
            }
        }
        return true;
    }
    for (size_t i = 0; i < RK_COUNT_OF(zeros); i++) {
        if (value->text.size == strlen(zeros[i]) &&
            memcmp(value->text.data, zeros[i], value->text.size) == 0) {
            return true;
        }
    }
    return false;
}

bool rk_json_text_is_zero(struct rk_bytes text)
{
    struct rk_json_value value;
    struct rk_json_fault fault;

    text = text_trim(text);
    return text.size == 0 || (rk_json_read(text, &value, &fault) == RK_OK && is_zero(&value));
}

void rk_json_mark_invalid(const struct rk_json_value *field, const char *fault)
{
    if (field->kind != RK_JSON_NULL && field->usage != NULL && field->usage->invalid == NULL &&
        !is_zero(field)) {
        field->usage->invalid = field->text.data;
        field->usage->fault = fault;
    }
    rk_json_mark_ignored(field);
}

/* Whether a zero value could be meant to override a default, unlike null and "". */
static bool can_override(const struct rk_json_value *value)
{
    return value->kind != RK_JSON_NULL &&
           (value->kind != RK_JSON_TEXT || value->text.size > strlen("\"\""));
}

static bool is_harmless(struct rk_bytes name, const struct rk_json_value *value, bool reports_zero)
{
    static const char *const read_only[] = {"CreateIndex", "ModifyIndex", "LockIndex",
                                            "RaftIndex",   "CreateTime",  "Hash",
                                            "ContentHash", NULL};
    static const char *const scopes[] = {"Namespace", "Partition", NULL};

    return rk_json_name_is_in(name, read_only) ||
           (is_zero(value) && !(reports_zero && can_override(value))) ||
           (rk_json_name_is_in(name, scopes) && value->kind == RK_JSON_TEXT &&
            rk_json_name_is(value->text, "default"));
}

/* The server computes these fields of a catalog object. They are read-only in an object that was read from the server,
 * but probably a mistake in one that a user wrote. */
static bool is_derived(struct rk_bytes name)
{
    static const char *const derived[] = {"Datacenter", "ServiceName", "ServiceTags", "Type",
                                          "Interval",   "Timeout",     NULL};

    return rk_json_name_is_in(name, derived);
}

static bool was_read_from_server(const struct rk_json_value *object)
{
    static const char *const names[] = {"CreateIndex", "ContentHash"};
    const struct rk_json_value untracked = {.kind = object->kind, .text = object->text};
    struct rk_json_value values[2];

    rk_json_pick(&untracked, names, 2, values);
    return (rk_json_is_given(&values[0]) && !is_zero(&values[0])) ||
           (rk_json_is_given(&values[1]) && !is_zero(&values[1]));
}

struct search {
    bool (*visit)(void *context, const struct rk_json_unused *field);
    void *context;
};

/* The position of a value. The path is rendered only for an unused field, which most documents do not have. */
struct place {
    const struct place *parent; /* NULL: a child of the root */
    struct rk_bytes name;       /* empty for an array element */
    uint32_t index;
};

static void append_path(const struct place *place, struct rk_buf *path)
{
    if (place->parent != NULL) {
        append_path(place->parent, path);
    }
    if (place->name.size == 0) {
        rk_buf_append_byte(path, '[');
        rk_buf_append_u64(path, place->index);
        rk_buf_append_byte(path, ']');
        return;
    }
    rk_buf_append_text(path, place->parent != NULL ? "." : "");
    rk_json_append_name(
        (struct rk_bytes){.data = place->name.data + 1, .size = place->name.size - 2}, path);
}

static bool report(const struct search *search, const struct place *place,
                   const struct rk_json_value *value, bool is_echo)
{
    const struct place *named = place->parent;
    struct rk_buf path;

    rk_buf_init(&path, PATH_SIZE_MAX);
    append_path(place, &path);
    rk_buf_append_byte(&path, '\0');
    RK_ASSERT(!path.overflowed);
    while (named != NULL && named->name.size == 0) {
        named = named->parent;
    }
    const struct rk_json_unused field = {
        .path = (const char *)path.data,
        .name = place->name,
        .object_name = named != NULL ? named->name : (struct rk_bytes){.size = 0},
        .value = *value,
        .fault = value->text.data == value->usage->invalid ? value->usage->fault : NULL,
        .is_tolerated = marks_of(value, 0) != 0 || is_zero(value),
        .is_echo = is_echo,
    };
    const bool continues = search->visit(search->context, &field);
    rk_buf_done(&path);
    return continues;
}

static bool search_in(const struct search *search, const struct rk_json_value *parent,
                      const struct place *parent_place)
{
    const unsigned parent_marks = marks_of(parent, parent->text.size - 1);
    struct place place = {.parent = parent_place};
    struct rk_json_walk walk;
    struct rk_json_value child;
    bool continues = true;
    bool knows_origin = false; /* found out at most once, to keep the time linear */
    bool is_echo = false;

    rk_json_walk_begin(&walk, parent);
    for (; continues && next_child(&walk, parent, &place.name, &child); place.index++) {
        const unsigned marks = marks_of(&child, 0);
        if (child.text.data == child.usage->invalid) {
            continues = report(search, &place, &child, false);
        } else if ((parent_marks & MARK_SEARCHED) != 0 && marks != MARK_USED) {
            if (is_harmless(place.name, &child,
                            (parent_marks & MARK_HAS_DEFAULTS) != 0 && marks == 0)) {
                continue;
            }
            is_echo = knows_origin ? is_echo : was_read_from_server(parent);
            knows_origin = true;
            continues =
                (is_echo && is_derived(place.name)) || report(search, &place, &child, is_echo);
        } else if (is_container(&child)) {
            continues = search_in(search, &child, &place);
        }
    }
    return continues;
}

void rk_json_usage_visit(const struct rk_json_usage *usage,
                         bool (*visit)(void *context, const struct rk_json_unused *field),
                         void *context)
{
    if (usage->marks != NULL && usage->may_have_unused && is_container(&usage->root)) {
        (void)search_in(&(struct search){.visit = visit, .context = context}, &usage->root, NULL);
    }
}

static bool stop_at_first(void *context, const struct rk_json_unused *field)
{
    (void)context;
    (void)field;
    return false;
}

bool rk_json_has_unused(const struct rk_json_value *object)
{
    return object->usage != NULL &&
           !search_in(&(struct search){.visit = stop_at_first}, object, NULL);
}
