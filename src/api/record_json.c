#include "api/record_taking.h"

#include <string.h>

#include "api/answer.h"
#include "api/duration_hints.h"
#include "api/name.h"
#include "base/equal.h"
#include "base/text/json_usage.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "base/utf8.h"

bool record_fault(struct http_response *response, const char *name, const char *what)
{
    answer_text_begin(response, 400);
    rk_buf_printf(&response->body, "Request decode failed: %s %s", name, what);
    return false;
}

bool record_name_check(enum registry_kind kind, const char *member, struct rk_bytes name,
                       struct http_response *response)
{
    const char *fault = name_fault(kind, name);

    return fault == NULL || record_fault(response, member, fault);
}

bool record_taking_fault(const struct taking *taking, const char *what)
{
    return record_fault(taking->response, taking->field.name, what);
}

struct rk_json_value record_pick(const struct rk_json_value *object, const char *name,
                                 const char *other_name)
{
    const char *const names[] = {name, other_name != NULL ? other_name : name};
    struct rk_json_value values[2] = {{.kind = RK_JSON_NULL}, {.kind = RK_JSON_NULL}};

    if (object->kind == RK_JSON_OBJECT) {
        rk_json_pick(object, names, 2, values);
    } else {
        rk_json_mark_invalid(object, "must be an object");
    }
    const bool is_empty =
        values[0].kind == RK_JSON_NULL || rk_bytes_equal_text(values[0].text, "\"\"");
    return is_empty && values[1].kind != RK_JSON_NULL ? values[1] : values[0];
}

bool record_text_read(const struct rk_json_value *value, struct rk_buf *ret)
{
    const size_t begin = ret->size;

    return value->kind == RK_JSON_NULL ||
           (rk_json_read_text(value, ret) == RK_OK &&
            (ret->size == begin || memchr(ret->data + begin, 0, ret->size - begin) == NULL));
}

bool record_text_take(const struct rk_json_value *value, const char *name, struct rk_buf *ret,
                      struct http_response *response)
{
    return record_text_read(value, ret) ||
           record_fault(response, name, "must be a string within the length limit");
}

/* --- numbers --- */

static bool number_put(const struct taking *taking, uint64_t number)
{
    return registry_put_number(taking->writer, taking->field.tag, number) ||
           record_taking_fault(taking, "is out of range");
}

static bool number_take(const struct taking *taking, const struct rk_json_value *value)
{
    uint64_t number = 0;

    if (rk_json_read_u64(value, &number) != RK_OK) {
        return record_taking_fault(taking, "must be a whole number that is not negative");
    }
    return number_put(taking, number);
}

static bool flag_take(const struct taking *taking, const struct rk_json_value *value)
{
    if (value->kind != RK_JSON_BOOL) {
        return record_taking_fault(taking, "must be true or false");
    }
    return number_put(taking, *value->text.data == 't');
}

static bool duration_take(struct taking *taking, const struct rk_json_value *value)
{
    int64_t duration_ns = 0;

    if (value->kind == RK_JSON_NUMBER) {
        if (rk_json_read_i64(value, &duration_ns) != RK_OK) {
            return record_taking_fault(taking, "must be a duration");
        }
        /* A check with too short an interval works, because it runs at the minimum interval. */
        if (strcmp(taking->field.name, "Interval") != 0) {
            duration_hints_mark_value(value);
        } else if (duration_ns < (int64_t)NS_PER_MS) {
            rk_json_mark_ignored(value);
        }
    } else {
        if (!record_text_read(value, &taking->text)) {
            return record_taking_fault(taking, "must be a duration");
        }
        rk_buf_append_byte(&taking->text, '\0');
        if (taking->text.size > 1 &&
            rk_parse_duration((const char *)taking->text.data, &duration_ns) != RK_OK) {
            return record_taking_fault(taking, "must be a duration");
        }
    }
    if (duration_ns < 0) {
        return record_taking_fault(taking, "is negative");
    }
    return number_put(taking, (uint64_t)duration_ns);
}

static bool status_take(struct taking *taking, const struct rk_json_value *value)
{
    static const char *const words[] = {"", "passing", "warning", "critical"};
    uint64_t status = 0;

    if (!record_text_read(value, &taking->text)) {
        return record_taking_fault(taking, "must be a text");
    }
    while (status <= REGISTRY_CRITICAL &&
           !rk_bytes_equal_text(rk_buf_bytes(&taking->text), words[status])) {
        status++;
    }
    if (status > REGISTRY_CRITICAL) {
        answer_text(taking->response, 400,
                    "Status for checks must 'passing', 'warning', 'critical'");
        return false;
    }
    return number_put(taking, status == 0 ? REGISTRY_CRITICAL : status);
}

/* --- strings and string lists --- */

bool record_text_put(const struct taking *taking)
{
    return (!taking->text.overflowed &&
            registry_put_text(taking->writer, taking->field.tag, rk_buf_bytes(&taking->text))) ||
           record_taking_fault(taking, "is too long");
}

static bool text_take(struct taking *taking, const struct rk_json_value *value)
{
    return record_text_read(value, &taking->text)
               ? record_text_put(taking)
               : record_taking_fault(taking, "must be a string within the length limit");
}

static bool output_take(struct taking *taking, const struct rk_json_value *value)
{
    struct rk_buf output;

    /* An invalid byte becomes a replacement character of three bytes. */
    rk_buf_init(&output, 3 * (size_t)value->text.size);
    const bool is_text = record_text_read(value, &output);
    rk_buf_append(&taking->text, output.data,
                  rk_utf8_prefix_size(output.data, (uint32_t)output.size, REGISTRY_TEXT_SIZE_MAX));
    rk_buf_done(&output);
    return is_text ? record_text_put(taking)
                   : record_taking_fault(taking, "must be a string without NUL characters");
}

static bool address_take(struct taking *taking, const struct rk_json_value *value)
{
    if (!text_take(taking, value)) {
        return false;
    }
    const char *fault = address_fault(rk_buf_bytes(&taking->text));
    return fault == NULL || record_taking_fault(taking, fault);
}

static bool item_take(struct taking *taking, const struct rk_json_value *value)
{
    struct rk_buf item;

    rk_buf_init(&item, RECORD_TEXT_SIZE_MAX);
    const bool is_text = record_text_read(value, &item);
    if (is_text) {
        rk_list_put(&taking->text, rk_buf_bytes(&item));
    }
    rk_buf_done(&item);
    return is_text || record_taking_fault(taking, "must contain only strings");
}

static bool texts_take(struct taking *taking, const struct rk_json_value *value)
{
    struct rk_json_walk walk;
    struct rk_json_value element;

    if (value->kind != RK_JSON_ARRAY) {
        return record_taking_fault(taking, "must be an array");
    }
    rk_json_walk_begin(&walk, value);
    while (rk_json_walk_element(&walk, &element)) {
        if (!item_take(taking, &element)) {
            return false;
        }
    }
    return record_text_put(taking);
}

static bool fields_take(struct taking *taking, const struct rk_json_value *value)
{
    struct rk_json_walk members;
    struct rk_json_walk values;
    struct rk_json_value element;
    struct rk_json_value member;
    struct rk_bytes name;

    rk_json_walk_begin(&members, value);
    while (rk_json_walk_member(&members, &name, &member)) {
        const struct rk_json_value quoted = {.kind = RK_JSON_TEXT, .text = name};
        if (member.kind != RK_JSON_ARRAY) {
            return record_taking_fault(taking, "must contain only arrays of strings");
        }
        rk_json_walk_begin(&values, &member);
        while (rk_json_walk_element(&values, &element)) {
            if (!item_take(taking, &quoted) || !item_take(taking, &element)) {
                return false;
            }
        }
    }
    return record_text_put(taking);
}

/* --- dispatch by field type --- */

static bool value_take(struct taking *taking, const struct rk_json_value *value)
{
    switch (taking->field.type) {
    case REGISTRY_TEXT:
        return text_take(taking, value);
    case REGISTRY_OUTPUT:
        return output_take(taking, value);
    case REGISTRY_ADDRESS:
        return address_take(taking, value);
    case REGISTRY_NUMBER:
        return number_take(taking, value);
    case REGISTRY_FLAG:
        return flag_take(taking, value);
    case REGISTRY_DURATION:
        return duration_take(taking, value);
    case REGISTRY_STATUS:
        return status_take(taking, value);
    case REGISTRY_LIST:
        return texts_take(taking, value);
    case REGISTRY_PORTS:
        return record_ports_take(taking, value);
    case REGISTRY_NO_FIELD:
    case REGISTRY_HEADER:
    case REGISTRY_ADDRESSES:
    case REGISTRY_META:
    case REGISTRY_ENDPOINTS:
        break;
    }
    if (value->kind != RK_JSON_OBJECT) {
        return record_taking_fault(taking, "must be an object");
    }
    return taking->field.type == REGISTRY_HEADER ? fields_take(taking, value)
                                                 : record_pairs_take(taking, value);
}

bool record_field_take(const struct rk_json_value *holder, const struct registry_field *field,
                       struct registry_writer *writer, struct http_response *response)
{
    struct taking taking = {.field = *field, .writer = writer, .response = response};

    if (field->name == NULL) {
        return true;
    }
    struct rk_json_value value = record_pick(holder, field->name, field->alias);
    if (field->second_name != NULL) {
        const struct rk_json_value second = record_pick(holder, field->second_name, NULL);
        if (value.kind == RK_JSON_NULL) {
            value = second;
            taking.field.name = field->second_name;
        }
    }
    rk_buf_init(&taking.text, RECORD_TEXT_SIZE_MAX);
    const bool is_good = value.kind == RK_JSON_NULL || value_take(&taking, &value);
    rk_buf_done(&taking.text);
    return is_good;
}

bool record_take(const struct rk_json_value *object, uint8_t first, uint8_t last,
                 struct registry_writer *writer, struct http_response *response)
{
    for (uint8_t tag = first; tag <= last; tag++) {
        const struct registry_field *field = &registry_fields[writer->kind][tag];
        const struct rk_json_value holder =
            field->parent != NULL ? record_pick(object, field->parent, NULL) : *object;
        if (!record_field_take(&holder, field, writer, response)) {
            return false;
        }
    }
    return true;
}
