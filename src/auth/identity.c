#include "auth/identity.h"

#include "auth/jose.h"
#include "base/text/json_write.h"

static struct rk_json_value child_of(const struct rk_json_value *parent, struct rk_bytes name)
{
    const struct rk_json_value number = {.kind = RK_JSON_NUMBER, .text = name};
    struct jose_list list = jose_list_of(parent);
    struct rk_json_value element;
    uint64_t position = 0;

    if (parent->kind == RK_JSON_ARRAY && name.size > 0 &&
        rk_json_read_u64(&number, &position) == RK_OK) {
        while (jose_list_next(&list, &element)) {
            if (position-- == 0) {
                return element;
            }
        }
    }
    return jose_member_bytes(parent, name);
}

/* Follows a JSON pointer (RFC 6901). */
static struct rk_json_value pointer_follow(struct rk_json_value value, struct rk_bytes pointer)
{
    struct rk_buf name;

    rk_buf_init(&name, pointer.size);
    for (uint32_t at = 1; at <= pointer.size; at++) {
        if (at == pointer.size || pointer.data[at] == '/') {
            value = child_of(&value, rk_buf_bytes(&name));
            rk_buf_reset(&name);
        } else if (pointer.data[at] == '~' && at + 1 < pointer.size &&
                   (pointer.data[at + 1] == '0' || pointer.data[at + 1] == '1')) {
            at++;
            rk_buf_append_byte(&name, pointer.data[at] == '0' ? '~' : '/');
        } else {
            rk_buf_append_byte(&name, pointer.data[at]);
        }
    }
    rk_buf_done(&name);
    return value;
}

static struct rk_json_value claim_find(const struct rk_json_value *claims,
                                       const struct rk_json_value *source)
{
    struct rk_buf name;

    rk_buf_init(&name, source->text.size);
    jose_string_append(source, &name);
    const struct rk_json_value claim = name.size > 0 && name.data[0] == '/'
                                           ? pointer_follow(*claims, rk_buf_bytes(&name))
                                           : jose_member_bytes(claims, rk_buf_bytes(&name));
    rk_buf_done(&name);
    return claim;
}

/* Writes a string, number or boolean as a string. Returns false for any other value. */
static bool scalar_write(struct rk_json *json, const struct rk_json_value *value)
{
    struct rk_buf text;
    int64_t number = 0;
    bool is_scalar = true;

    rk_buf_init(&text, (size_t)value->text.size + RK_U64_DIGITS_MAX + 1);
    if (value->kind == RK_JSON_TEXT) {
        jose_string_append(value, &text);
    } else if (jose_integer_read(value, &number)) {
        rk_buf_append_i64(&text, number);
    } else {
        is_scalar = value->kind == RK_JSON_BOOL || value->kind == RK_JSON_NUMBER;
        rk_buf_append(&text, value->text.data, value->text.size);
    }
    (void)rk_json_bytes(json, rk_buf_bytes(&text));
    rk_buf_done(&text);
    return is_scalar;
}

static bool list_write(struct rk_json *json, const struct rk_json_value *value)
{
    struct jose_list list = jose_list_of(value);
    struct rk_json_value element;
    bool is_valid = true;

    rk_json_array_begin(json);
    while (is_valid && jose_list_next(&list, &element)) {
        is_valid = jose_string_is(&element, "") || scalar_write(json, &element);
    }
    rk_json_array_end(json);
    return is_valid;
}

static bool attributes_write(struct rk_json *json, const struct rk_json_value *mappings,
                             const struct rk_json_value *claims, bool are_lists, struct rk_buf *why)
{
    struct rk_json_walk walk;
    struct rk_json_value source = {.kind = RK_JSON_TEXT};
    struct rk_json_value target;
    struct rk_buf name;

    rk_json_name(json, are_lists ? "list" : "value");
    rk_json_object_begin(json);
    if (mappings->kind == RK_JSON_OBJECT) {
        rk_json_walk_begin(&walk, mappings);
    }
    while (mappings->kind == RK_JSON_OBJECT && rk_json_walk_member(&walk, &source.text, &target)) {
        const struct rk_json_value claim = claim_find(claims, &source);
        if (claim.kind == RK_JSON_NULL) {
            continue;
        }
        rk_buf_init(&name, target.text.size);
        jose_string_append(&target, &name);
        rk_json_name_bytes(json, rk_buf_bytes(&name));
        rk_buf_done(&name);
        if (!(are_lists ? list_write(json, &claim) : scalar_write(json, &claim))) {
            rk_buf_append_text(why, "the claim ");
            rk_buf_append(why, source.text.data, source.text.size);
            rk_buf_append_text(why, are_lists ? " is not a list of strings, numbers or booleans"
                                              : " is not a string, number or boolean");
            return false;
        }
    }
    rk_json_object_end(json);
    return true;
}

bool auth_identity_write(const struct auth_config *config, const struct rk_json_value *claims,
                         struct rk_buf *identity, struct rk_buf *why)
{
    struct rk_json json;

    rk_json_init(&json, identity, false);
    rk_json_object_begin(&json);
    if (!attributes_write(&json, &config->settings[AUTH_MAPPINGS], claims, false, why) ||
        !attributes_write(&json, &config->settings[AUTH_LIST_MAPPINGS], claims, true, why)) {
        return false;
    }
    rk_json_object_end(&json);
    if (identity->overflowed) {
        rk_buf_append_text(why, "the mapped claims are too large");
    }
    return !identity->overflowed;
}
