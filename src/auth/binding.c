#include "auth/binding.h"

#include "auth/jose.h"
#include "base/ascii.h"
#include "filter/filter.h"

static const char shape[] = "{\"value\":{\"*\":\"\"},\"list\":{\"*\":[\"\"]}}";

bool auth_selector_check(struct rk_bytes selector, struct rk_buf *why)
{
    struct filter_fault fault;

    if (selector.size == 0) {
        return true;
    }
    struct filter *filter = filter_new(selector, shape, &fault);
    if (filter == NULL) {
        rk_buf_append_text(why, fault.reason);
        rk_buf_append_text(why, ", at character ");
        rk_buf_append_u64(why, fault.at);
        return false;
    }
    filter_free(filter);
    return true;
}

bool auth_selector_matches(struct rk_bytes selector, struct rk_bytes identity)
{
    struct filter_fault fault;

    if (selector.size == 0) {
        return true;
    }
    struct filter *filter = filter_new(selector, shape, &fault);
    const bool matches = filter != NULL && filter_takes(filter, identity);
    filter_free(filter);
    return matches;
}

static bool is_mapped(const struct auth_config *config, struct rk_bytes attribute)
{
    struct rk_json_walk walk;
    struct rk_bytes claim;
    struct rk_json_value target;

    if (config->settings[AUTH_MAPPINGS].kind == RK_JSON_NULL) {
        return false;
    }
    rk_json_walk_begin(&walk, &config->settings[AUTH_MAPPINGS]);
    while (rk_json_walk_member(&walk, &claim, &target)) {
        if (jose_string_equals(&target, attribute)) {
            return true;
        }
    }
    return false;
}

/* Returns NAME if the expression is value.NAME between optional spaces, and otherwise nothing. */
static struct rk_bytes attribute_of(struct rk_bytes expression)
{
    static const char prefix[] = "value.";
    const uint32_t prefix_size = sizeof(prefix) - 1;

    while (expression.size > 0 && expression.data[0] == ' ') {
        expression.data++;
        expression.size--;
    }
    while (expression.size > 0 && expression.data[expression.size - 1] == ' ') {
        expression.size--;
    }
    if (expression.size < prefix_size || memcmp(expression.data, prefix, prefix_size) != 0) {
        return (struct rk_bytes){.size = 0};
    }
    return (struct rk_bytes){expression.data + prefix_size, expression.size - prefix_size};
}

/* Returns NULL, or what is wrong with the expression. */
static const char *expression_write(struct rk_bytes expression, const struct auth_config *config,
                                    struct rk_bytes identity, struct rk_buf *name)
{
    const struct rk_bytes attribute = attribute_of(expression);
    const size_t start = name->size;
    struct rk_json_value object;

    if (attribute.size == 0 || !is_mapped(config, attribute)) {
        return "} is not a value in the auth method's ClaimMappings";
    }
    if (!jose_object_read(identity, &object)) {
        rk_buf_append_byte(name, 'x');
        return NULL;
    }
    const struct rk_json_value values = jose_member(&object, "value");
    const struct rk_json_value value = jose_member_bytes(&values, attribute);
    jose_string_append(&value, name);
    /* Converting the case would give the workload "Web" the permissions of the workload "web". */
    for (size_t at = start; at < name->size; at++) {
        if (rk_ascii_lower(name->data[at]) != name->data[at]) {
            return "} contains uppercase characters";
        }
    }
    return NULL;
}

bool auth_bind_name_write(struct rk_bytes template, const struct auth_config *config,
                          struct rk_bytes identity, struct rk_buf *name, struct rk_buf *why)
{
    for (uint32_t at = 0; at < template.size; at++) {
        const uint8_t *start = template.data + at;
        if (template.size - at < 2 || memcmp(start, "${", 2) != 0) {
            rk_buf_append_byte(name, *start);
            continue;
        }
        const uint8_t *end = memchr(start, '}', template.size - at);
        if (end == NULL) {
            rk_buf_append_text(why, "${ has no closing }");
            return false;
        }
        const uint32_t size = (uint32_t)(end - start);
        const char *problem =
            expression_write((struct rk_bytes){start + 2, size - 2}, config, identity, name);
        if (problem != NULL) {
            rk_buf_append(why, start, size);
            rk_buf_append_text(why, problem);
            return false;
        }
        at += size;
    }
    if (name->overflowed) {
        rk_buf_append_text(why, "the name is too long");
    }
    return !name->overflowed;
}
