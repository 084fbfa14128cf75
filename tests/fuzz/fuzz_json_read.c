/* fuzz_json_read.c -- whatever the bytes, reading JSON stays inside them; it takes what jansson takes, and
 * reads the same in it. */
#include <jansson.h>
#include <string.h>

#include "base/assert.h"
#include "base/text/json_read.h"
#include "fuzz/fuzz.h"

/* A member's value is `theirs` if no later member has its name. */
static bool counts(struct rk_json_walk after, const struct rk_buf *name)
{
    struct rk_json_value value;
    struct rk_bytes other;
    struct rk_buf text;
    bool is_last = true;

    while (is_last && rk_json_walk_member(&after, &other, &value)) {
        value = (struct rk_json_value){.kind = RK_JSON_TEXT, .text = other};
        rk_buf_init(&text, other.size);
        RK_ASSERT(rk_json_read_text(&value, &text) == RK_OK);
        is_last = text.size != name->size ||
                  (text.size > 0 && memcmp(text.data, name->data, text.size) != 0);
        rk_buf_done(&text);
    }
    return is_last;
}

static void compare(const struct rk_json_value *value, json_t *theirs);

static void compare_object(const struct rk_json_value *object, json_t *theirs)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;
    struct rk_buf text;
    size_t count = 0;

    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &name, &value)) {
        const struct rk_json_value quoted = {.kind = RK_JSON_TEXT, .text = name};
        rk_buf_init(&text, (size_t)name.size + 1);
        RK_ASSERT(rk_json_read_text(&quoted, &text) == RK_OK);
        rk_buf_append_byte(&text, '\0');
        json_t *member = json_object_get(theirs, (const char *)text.data);
        RK_ASSERT(member != NULL);
        text.size--;
        if (counts(walk, &text)) {
            count++;
            compare(&value, member);
        }
        rk_buf_done(&text);
    }
    RK_ASSERT(count == json_object_size(theirs));
}

static void compare_array(const struct rk_json_value *array, json_t *theirs)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    size_t count = 0;

    rk_json_walk_begin(&walk, array);
    while (rk_json_walk_element(&walk, &value)) {
        compare(&value, json_array_get(theirs, count++));
    }
    RK_ASSERT(count == json_array_size(theirs));
}

static void compare_text(const struct rk_json_value *value, json_t *theirs)
{
    struct rk_buf text;

    rk_buf_init(&text, value->text.size);
    RK_ASSERT(rk_json_read_text(value, &text) == RK_OK);
    RK_ASSERT(text.size == json_string_length(theirs));
    RK_ASSERT(text.size == 0 || memcmp(text.data, json_string_value(theirs), text.size) == 0);
    rk_buf_done(&text);
}

static void compare_number(const struct rk_json_value *value, json_t *theirs)
{
    uint64_t number = 0;
    int64_t signed_number = 0;

    if (rk_json_read_u64(value, &number) == RK_OK) {
        RK_ASSERT((double)number == json_number_value(theirs));
    }
    if (rk_json_read_i64(value, &signed_number) == RK_OK) {
        RK_ASSERT((double)signed_number == json_number_value(theirs));
    }
}

/* Levels are as many as the reader takes, so this ends. */
static void compare(const struct rk_json_value *value, json_t *theirs)
{
    switch (value->kind) {
    case RK_JSON_OBJECT:
        compare_object(value, theirs);
        break;
    case RK_JSON_ARRAY:
        compare_array(value, theirs);
        break;
    case RK_JSON_TEXT:
        compare_text(value, theirs);
        break;
    case RK_JSON_NUMBER:
        compare_number(value, theirs);
        break;
    case RK_JSON_BOOL:
        RK_ASSERT(json_is_true(theirs) == (*value->text.data == 't'));
        break;
    case RK_JSON_NULL:
        RK_ASSERT(json_is_null(theirs));
        break;
    }
}

/* What one of the two leaves out. */
static bool is_a_limit(const json_error_t *error)
{
    const enum json_error_code code = json_error_code(error);

    return code == json_error_numeric_overflow || code == json_error_null_byte_in_key;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char mark[] = "\xef\xbb\xbf";
    const size_t skipped = size >= 3 && memcmp(data, mark, 3) == 0 ? 3 : 0;
    const struct rk_bytes bytes = {.data = data, .size = (uint32_t)size};
    struct rk_json_value value;
    struct rk_json_fault fault = {.reason = NULL};
    json_error_t error;

    json_t *theirs = json_loadb((const char *)data + skipped, size - skipped,
                                JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, &error);
    if (rk_json_read(bytes, &value, &fault) != RK_OK) {
        RK_ASSERT(fault.reason != NULL && fault.offset <= size && fault.line > 0);
        /* To jansson a NUL behind the value is the end. */
        RK_ASSERT(theirs == NULL || memchr(data, 0, size) != NULL ||
                  strcmp(fault.reason, "nested too deep") == 0);
    } else if (theirs != NULL) {
        compare(&value, theirs);
    } else {
        RK_ASSERT(is_a_limit(&error));
    }
    json_decref(theirs);
    return 0;
}
