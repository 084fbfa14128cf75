#include "api/catalog/query_template.h"

#include <string.h>

#include "filter/regexp.h"

/* A group takes at least two bytes of the pattern. */
enum { GROUPS_MAX = REGEXP_PATTERN_SIZE_MAX / 2 + 1 };

static const char *const too_long = "the expanded template is too long";

/* The fields in which variables are expanded. In a map, only the values are expanded. */
static const struct expandable {
    enum registry_type type;
    const char *name;
} expandable[REGISTRY_FIELDS_MAX] = {
    [REGISTRY_QUERY_SERVICE] = {REGISTRY_TEXT, "Service.Service"},
    [REGISTRY_QUERY_IGNORED_CHECKS] = {REGISTRY_LIST, "Service.IgnoreCheckIDs"},
    [REGISTRY_QUERY_NEAR] = {REGISTRY_TEXT, "Service.Near"},
    [REGISTRY_QUERY_TAGS] = {REGISTRY_LIST, "Service.Tags"},
    [REGISTRY_QUERY_NODE_META] = {REGISTRY_META, "Service.NodeMeta"},
    [REGISTRY_QUERY_SERVICE_META] = {REGISTRY_META, "Service.ServiceMeta"},
    [REGISTRY_QUERY_FAILOVER_DATACENTERS] = {REGISTRY_LIST, "Service.Failover.Datacenters"},
    [REGISTRY_QUERY_FAILOVER_TARGETS] = {REGISTRY_LIST, "Service.Failover.Targets"},
};

struct expansion {
    const struct registry_record *query;
    struct rk_bytes name;
    struct rk_bytes groups[GROUPS_MAX];
    const char *error;
    const char *field; /* the field that caused the error */
};

/* --- one string --- */

static bool skip_prefix(struct rk_bytes *rest, struct rk_bytes prefix)
{
    if (prefix.size == 0 || !rk_bytes_has_prefix(*rest, prefix)) {
        return false;
    }
    rest->data += prefix.size;
    rest->size -= prefix.size;
    return true;
}

static bool skip(struct rk_bytes *rest, const char *text)
{
    return skip_prefix(rest, rk_bytes_of(text));
}

/* Skips a word inside ${...}, together with the spaces around it. */
static bool skip_word(struct rk_bytes *rest, const char *word)
{
    while (skip(rest, " ")) {
    }
    const bool is_found = skip(rest, word);
    while (skip(rest, " ")) {
    }
    return is_found;
}

/* As in Consul, a group that does not exist is empty. */
static bool group_take(const struct expansion *it, struct rk_bytes *rest, struct rk_bytes *ret)
{
    const bool is_negative = skip(rest, "-");
    const uint32_t size_before = rest->size;
    uint32_t number = 0;

    for (; rest->size > 0 && *rest->data >= '0' && *rest->data <= '9'; rest->data++, rest->size--) {
        number = number < GROUPS_MAX ? number * 10 + (uint32_t)(*rest->data - '0') : GROUPS_MAX;
    }
    if (!is_negative && number < GROUPS_MAX) {
        *ret = it->groups[number];
    }
    return rest->size < size_before;
}

static bool variable_take(const struct expansion *it, struct rk_bytes *rest, struct rk_bytes *ret)
{
    const struct rk_bytes prefix = registry_text(it->query, REGISTRY_QUERY_NAME);

    *ret = (struct rk_bytes){.data = NULL, .size = 0};
    if (skip_word(rest, "name.full")) {
        *ret = it->name;
    } else if (skip_word(rest, "name.prefix")) {
        *ret = prefix;
    } else if (skip_word(rest, "name.suffix")) {
        /* As in Consul, a prefix in another letter case is not removed. */
        *ret = it->name;
        (void)skip_prefix(ret, prefix);
    } else if (skip_word(rest, "match")) {
        return skip_word(rest, "(") && group_take(it, rest, ret) && skip_word(rest, ")");
    } else {
        return skip_word(rest, "agent.segment"); /* always the default segment, "" */
    }
    return true;
}

static void text_expand(struct expansion *it, struct rk_bytes rest, struct rk_buf *text)
{
    struct rk_bytes value;

    if (registry_number(it->query, REGISTRY_QUERY_HAS_VARIABLES) == 0) {
        rk_buf_append(text, rest.data, rest.size);
        return;
    }
    while (rest.size > 0 && it->error == NULL) {
        if (skip(&rest, "$$")) {
            rk_buf_append_byte(text, '$');
        } else if (!skip(&rest, "${")) {
            rk_buf_append_byte(text, *rest.data++);
            rest.size--;
        } else if (variable_take(it, &rest, &value) && skip(&rest, "}")) {
            rk_buf_append(text, value.data, value.size);
        } else {
            it->error = "expected ${name.full}, ${name.prefix}, ${name.suffix}, ${match(N)} or "
                        "${agent.segment}";
        }
    }
}

/* --- the record --- */

static void list_expand(struct expansion *it, uint8_t tag, struct rk_buf *list)
{
    const bool removes_empty = tag == REGISTRY_QUERY_TAGS &&
                               registry_number(it->query, REGISTRY_QUERY_REMOVE_EMPTY_TAGS) != 0;
    struct rk_bytes rest = registry_text(it->query, tag);
    struct rk_bytes element;
    struct rk_buf text;

    rk_buf_init(&text, REGISTRY_TEXT_SIZE_MAX);
    for (uint32_t i = 0; it->error == NULL && rk_list_next(&rest, &element); i++) {
        if (expandable[tag].type == REGISTRY_META && i % 2 == 0) {
            rk_list_put(list, element);
            continue;
        }
        rk_buf_reset(&text);
        text_expand(it, element, &text);
        if (rk_buf_status(&text) != RK_OK) {
            it->error = too_long;
        } else if (text.size > 0 || !removes_empty) {
            rk_list_put(list, rk_buf_bytes(&text));
        }
    }
    rk_buf_done(&text);
}

static void field_expand(struct expansion *it, uint8_t tag, struct registry_writer *writer)
{
    const struct rk_bytes stored = registry_text(it->query, tag);
    struct rk_buf value;

    rk_buf_init(&value, REGISTRY_TEXT_SIZE_MAX);
    if (expandable[tag].type == REGISTRY_NO_FIELD) {
        rk_buf_append(&value, stored.data, stored.size);
    } else if (expandable[tag].type == REGISTRY_TEXT) {
        text_expand(it, stored, &value);
    } else {
        list_expand(it, tag, &value);
    }
    if (rk_buf_status(&value) != RK_OK || !registry_put_text(writer, tag, rk_buf_bytes(&value))) {
        it->error = too_long;
    }
    it->field = expandable[tag].name;
    rk_buf_done(&value);
}

static void groups_capture(struct expansion *it)
{
    const struct rk_bytes pattern = registry_text(it->query, REGISTRY_QUERY_REGEXP);

    if (it->name.size > REGEXP_CAPTURE_TEXT_SIZE_MAX) {
        it->error = "the name is too long for a template: at most 255 bytes";
    } else if (pattern.size > 0) {
        struct regexp *regexp = regexp_new_capturing(pattern, &it->error);
        if (regexp != NULL) {
            regexp_capture(regexp, it->name, it->groups, GROUPS_MAX);
        }
        regexp_free(regexp);
    }
}

static const char *expand(const struct registry_record *query, struct rk_bytes name,
                          struct rk_buf *record, const char **ret_field)
{
    struct expansion it = {.query = query, .name = name, .field = "Regexp"};
    struct registry_writer writer = {.kind = REGISTRY_QUERY, .buf = record};

    groups_capture(&it);
    for (uint32_t tag = 1; tag < REGISTRY_FIELDS_MAX && it.error == NULL; tag++) {
        field_expand(&it, (uint8_t)tag, &writer);
    }
    *ret_field = it.field;
    return it.error;
}

static bool is_template(const struct registry_record *query)
{
    return registry_text(query, REGISTRY_QUERY_TEMPLATE).size > 0;
}

static bool has_variable(struct rk_bytes text)
{
    for (uint32_t i = 1; i < text.size; i++) {
        if (text.data[i - 1] == '$' && text.data[i] == '{') {
            return true;
        }
    }
    return false;
}

bool query_template_has_variables(const struct registry_record *query)
{
    struct rk_bytes element;
    bool is_found = false;

    for (uint32_t tag = 1; tag < REGISTRY_FIELDS_MAX; tag++) {
        struct rk_bytes rest = query->fields[tag];
        if (expandable[tag].type == REGISTRY_TEXT) {
            is_found |= has_variable(rest);
        } else if (expandable[tag].type != REGISTRY_NO_FIELD) {
            while (rk_list_next(&rest, &element)) {
                is_found |= has_variable(element);
            }
        }
    }
    return is_found && is_template(query);
}

const char *query_template_check(const struct registry_record *query, const char **ret_field)
{
    struct rk_buf record;

    if (!is_template(query)) {
        return NULL;
    }
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    const char *error =
        expand(query, registry_text(query, REGISTRY_QUERY_NAME), &record, ret_field);
    rk_buf_done(&record);
    return error;
}

bool query_template_needs_expansion(const struct registry_record *query)
{
    return is_template(query) && (registry_number(query, REGISTRY_QUERY_HAS_VARIABLES) != 0 ||
                                  registry_number(query, REGISTRY_QUERY_REMOVE_EMPTY_TAGS) != 0);
}

const char *query_template_expand(const struct registry_record *query, struct rk_bytes name,
                                  struct rk_buf *record)
{
    const char *field = NULL;

    return expand(query, name, record, &field);
}
