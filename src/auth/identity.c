#include "auth/identity.h"

#include "auth/jose.h"
#include "base/equal.h"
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

static bool is_pointer(struct rk_bytes name)
{
    return name.size > 0 && name.data[0] == '/';
}

static struct rk_json_value claim_at(const struct rk_json_value *claims, struct rk_bytes name)
{
    return is_pointer(name) ? pointer_follow(*claims, name) : jose_member_bytes(claims, name);
}

static struct rk_json_value claim_find(const struct rk_json_value *claims,
                                       const struct rk_json_value *source)
{
    struct rk_buf name;

    rk_buf_init(&name, source->text.size);
    jose_string_append(source, &name);
    const struct rk_json_value claim = claim_at(claims, rk_buf_bytes(&name));
    rk_buf_done(&name);
    return claim;
}

/* OpenID Connect Core, section 5.6.2: `_claim_names` lists the claims that must be obtained elsewhere. It can occur
 * twice, from the ID token and from UserInfo. Entra ID may also send `hasgroups` in place of `groups`. */
static bool is_withheld(const struct rk_json_value *claims, const struct rk_json_value *source)
{
    struct rk_json_walk walk;
    struct rk_json_value member = {.kind = RK_JSON_TEXT};
    struct rk_json_value names;
    struct rk_buf text;

    rk_buf_init(&text, source->text.size);
    jose_string_append(source, &text);
    struct rk_bytes top = rk_buf_bytes(&text);
    if (is_pointer(top)) {
        const uint8_t *end = memchr(top.data + 1, '/', top.size - 1);
        top.size = end != NULL ? (uint32_t)(end - top.data) : top.size;
    }
    bool is_found = (rk_bytes_equal_text(top, "groups") || rk_bytes_equal_text(top, "/groups")) &&
                    jose_member(claims, "groups").kind == RK_JSON_NULL &&
                    rk_bytes_equal_text(jose_member(claims, "hasgroups").text, "true");
    rk_json_walk_begin(&walk, claims);
    while (!is_found && rk_json_walk_member(&walk, &member.text, &names)) {
        is_found =
            jose_string_is(&member, "_claim_names") && claim_at(&names, top).kind != RK_JSON_NULL;
    }
    rk_buf_done(&text);
    return is_found;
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

    rk_json_member_object_begin(json, are_lists ? "list" : "value");
    if (mappings->kind == RK_JSON_OBJECT) {
        rk_json_walk_begin(&walk, mappings);
    }
    while (mappings->kind == RK_JSON_OBJECT && rk_json_walk_member(&walk, &source.text, &target)) {
        const struct rk_json_value claim = claim_find(claims, &source);
        const bool is_unknown = is_withheld(claims, &source);
        if (claim.kind == RK_JSON_NULL && !is_unknown) {
            continue;
        }
        rk_buf_init(&name, target.text.size);
        jose_string_append(&target, &name);
        rk_json_name_bytes(json, rk_buf_bytes(&name));
        rk_buf_done(&name);
        if (is_unknown) {
            rk_json_bool(json, false);
        } else if (!(are_lists ? list_write(json, &claim) : scalar_write(json, &claim))) {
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

bool auth_identity_is_withheld(struct rk_bytes identity, const char *map, struct rk_bytes attribute)
{
    struct rk_json_value object;

    if (!jose_object_read(identity, &object)) {
        return false;
    }
    const struct rk_json_value attributes = jose_member(&object, map);
    return jose_member_bytes(&attributes, attribute).kind == RK_JSON_BOOL;
}

void auth_withheld_describe(const struct auth_config *config, const struct rk_json_value *claims,
                            struct rk_buf *why)
{
    struct rk_json_walk walk;
    struct rk_json_value source = {.kind = RK_JSON_TEXT};
    struct rk_json_value target;

    for (enum auth_setting i = AUTH_MAPPINGS; i <= AUTH_LIST_MAPPINGS; i++) {
        if (!auth_config_has(config, i)) {
            continue;
        }
        rk_json_walk_begin(&walk, &config->settings[i]);
        while (rk_json_walk_member(&walk, &source.text, &target)) {
            if (is_withheld(claims, &source)) {
                rk_buf_append_text(why, "; the provider withheld the claim ");
                rk_buf_append(why, source.text.data, source.text.size);
            }
        }
    }
}
