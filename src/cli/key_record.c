#include "cli/key_record.h"

#include <stdio.h>
#include <string.h>

#include "base/text/json_read.h"
#include "base/text/parse.h"
#include "base/time_units.h"

bool key_folder_prefix(const char *typed, char ret[static RK_KEY_SIZE_MAX + 1])
{
    const char *name = typed + strspn(typed, "/");
    const bool lacks_slash = *name != '\0' && name[strlen(name) - 1] != '/';

    return snprintf(ret, RK_KEY_SIZE_MAX + 1, "%s%s", name, lacks_slash ? "/" : "") <=
           RK_KEY_SIZE_MAX;
}

void key_decoder_init(struct key_decoder *decoder, size_t element_size_max)
{
    rk_buf_init(&decoder->text, element_size_max);
    rk_buf_init(&decoder->key, element_size_max);
    rk_buf_init(&decoder->value, element_size_max);
}

void key_decoder_done(struct key_decoder *decoder)
{
    rk_buf_done(&decoder->text);
    rk_buf_done(&decoder->key);
    rk_buf_done(&decoder->value);
}

static bool base64_read(struct key_decoder *decoder, const struct rk_json_value *value,
                        struct rk_buf *ret)
{
    rk_buf_reset(&decoder->text);
    return value->kind == RK_JSON_NULL ||
           (rk_json_read_text(value, &decoder->text) == RK_OK &&
            rk_base64_decode(rk_buf_bytes(&decoder->text), ret) == RK_OK);
}

static bool number_read(const struct rk_json_value *value, uint64_t *ret)
{
    return value->kind == RK_JSON_NULL || rk_json_read_u64(value, ret) == RK_OK;
}

bool key_ttl_read(const struct rk_json_value *value, uint64_t *ret_ms)
{
    enum { TTL_SIZE_MAX = 64 };
    struct rk_buf text;
    int64_t ttl_ns = 0;

    rk_buf_init(&text, TTL_SIZE_MAX);
    bool is_valid = value->kind == RK_JSON_NULL || rk_json_read_text(value, &text) == RK_OK;
    if (is_valid && text.size > 0) {
        rk_buf_append_byte(&text, '\0');
        is_valid = !text.overflowed && strlen((const char *)text.data) + 1 == text.size &&
                   rk_parse_duration((const char *)text.data, &ttl_ns) == RK_OK && ttl_ns >= 0;
    }
    rk_buf_done(&text);
    *ret_ms = ((uint64_t)ttl_ns + NS_PER_MS - 1) / NS_PER_MS;
    return is_valid;
}

static bool object_decode(struct key_decoder *decoder, const struct rk_json_value *object,
                          struct key_record *ret)
{
    enum { KEY, VALUE, FLAGS, CREATE_INDEX, MODIFY_INDEX, SESSION, KEY_BYTES, TTL, COUNT };
    static const char *const names[COUNT] = {"Key",         "Value",   "Flags",    "CreateIndex",
                                             "ModifyIndex", "Session", "KeyBytes", "TTL"};
    struct rk_json_value members[COUNT];

    if (object->kind != RK_JSON_OBJECT) {
        return false;
    }
    rk_json_pick(object, names, COUNT, members);
    rk_buf_reset(&decoder->key);
    rk_buf_reset(&decoder->value);
    const bool has_bytes = members[KEY_BYTES].kind != RK_JSON_NULL;
    if (!(has_bytes ? base64_read(decoder, &members[KEY_BYTES], &decoder->key)
                    : rk_json_read_text(&members[KEY], &decoder->key) == RK_OK) ||
        !base64_read(decoder, &members[VALUE], &decoder->value)) {
        return false;
    }
    decoder->key_json = has_bytes ? (struct rk_bytes){.size = 0} : members[KEY].text;
    decoder->shown_key = members[KEY];
    decoder->has_value = members[VALUE].kind != RK_JSON_NULL;
    *ret = (struct key_record){.key = rk_buf_bytes(&decoder->key),
                               .value = rk_buf_bytes(&decoder->value),
                               .has_ttl = members[TTL].kind == RK_JSON_TEXT,
                               .is_locked = members[SESSION].kind == RK_JSON_TEXT &&
                                            members[SESSION].text.size > sizeof("\"\"") - 1};
    return number_read(&members[FLAGS], &ret->flags) && key_ttl_read(&members[TTL], &ret->ttl_ms) &&
           number_read(&members[CREATE_INDEX], &ret->create_index) &&
           number_read(&members[MODIFY_INDEX], &ret->modify_index);
}

bool key_decode(struct key_decoder *decoder, struct rk_bytes element, struct key_record *ret)
{
    struct rk_json_value object;
    struct rk_json_fault fault;

    return rk_json_read(element, &object, &fault) == RK_OK && object_decode(decoder, &object, ret);
}

void key_list_init(struct key_list *list, struct rk_bytes text)
{
    struct rk_json_value array;
    struct rk_json_fault fault;

    key_decoder_init(&list->decoder, (size_t)text.size + 1);
    list->is_invalid = rk_json_read(text, &array, &fault) != RK_OK || array.kind != RK_JSON_ARRAY;
    if (!list->is_invalid) {
        rk_json_walk_begin(&list->walk, &array);
    }
}

void key_list_done(struct key_list *list)
{
    key_decoder_done(&list->decoder);
}

bool key_list_next(struct key_list *list, struct key_record *ret)
{
    struct rk_json_value element;

    if (list->is_invalid || !rk_json_walk_element(&list->walk, &element)) {
        return false;
    }
    list->is_invalid = !object_decode(&list->decoder, &element, ret);
    return !list->is_invalid;
}
