#include "apps/json.h"

#include "base/ascii.h"
#include "schema/number.h"
#include "schema/text.h"
#include "settings/quote.h"

static struct rk_bytes digits_take(struct rk_bytes *text)
{
    struct rk_bytes digits = {.data = text->data};

    while (text->size > 0 && *text->data >= '0' && *text->data <= '9') {
        text->data++;
        text->size--;
        digits.size++;
    }
    return digits;
}

/* YAML allows +5, .5 and 5., which become 5, 0.5 and 5.0. */
static const char *decimal_write(struct rk_buf *out, struct rk_bytes text)
{
    if (!text_take(&text, "+") && text_take(&text, "-")) {
        rk_buf_append_byte(out, '-');
    }
    const struct rk_bytes integer = digits_take(&text);
    const bool has_point = text_take(&text, ".");
    const struct rk_bytes fraction = digits_take(&text);
    if (integer.size + fraction.size == 0) {
        return "JSON has no infinity or NaN; quote the value to make it a string";
    }
    if (integer.size > 1 && integer.data[0] == '0') {
        return "a number with a leading zero is ambiguous; quote it, remove the zero, or write 0o "
               "before an octal number";
    }
    rk_buf_append_text(out, integer.size == 0 ? "0" : "");
    rk_buf_append(out, integer.data, integer.size);
    rk_buf_append_text(out, !has_point ? "" : fraction.size == 0 ? ".0" : ".");
    rk_buf_append(out, fraction.data, fraction.size);
    rk_buf_append(out, text.data, text.size);
    return NULL;
}

static void integer_write(struct rk_buf *out, struct rk_bytes text, struct schema_budget *budget)
{
    struct number number;

    number_parse(text, budget, &number);
    for (int64_t i = 0; i == 0 || i < number.count + number.exponent; i++) {
        rk_buf_append_byte(out, (uint8_t)('0' + (i < number.count ? number.digits[i] : 0)));
    }
}

const char *app_json_number(struct rk_buf *out, struct rk_bytes text, struct schema_budget *budget)
{
    uint8_t memory[DOCUMENT_NUMBER_SIZE_MAX];
    const char *problem = NULL;
    struct rk_buf json;

    rk_buf_init(&json, sizeof(memory));
    rk_buf_lend(&json, memory, sizeof(memory));
    if (rk_bytes_has_prefix(text, rk_bytes_of("0x")) ||
        rk_bytes_has_prefix(text, rk_bytes_of("0o"))) {
        integer_write(&json, text, budget);
    } else {
        problem = decimal_write(&json, text);
    }
    if (json.overflowed) {
        return "the number has too many digits; quote it to make it a string";
    }
    rk_buf_append(out, json.data, problem == NULL ? json.size : 0);
    return problem;
}

/* Without a budget, the scalars are known to be JSON already. YAML has several spellings for each. */
static const char *scalar_write(struct rk_buf *out, const struct document_node *node,
                                struct schema_budget *budget)
{
    if (node->kind == DOCUMENT_STRING) {
        quote_json(out, node->text);
    } else if (budget == NULL) {
        rk_buf_append(out, node->text.data, node->text.size);
    } else if (node->kind == DOCUMENT_NUMBER) {
        return app_json_number(out, node->text, budget);
    } else if (node->kind == DOCUMENT_NULL) {
        rk_buf_append_text(out, "null");
    } else {
        rk_buf_append_text(out, rk_ascii_lower(*node->text.data) == 't' ? "true" : "false");
    }
    return NULL;
}

const char *app_json_convert(struct rk_buf *out, const struct document_node *node,
                             struct schema_budget *budget)
{
    const bool is_array = node->kind == DOCUMENT_ARRAY;
    const char *fault = NULL;

    if (!is_array && node->kind != DOCUMENT_OBJECT) {
        return scalar_write(out, node, budget);
    }
    rk_buf_append_byte(out, is_array ? '[' : '{');
    /* A tree that shares its nodes can be far larger than the buffer. */
    for (uint32_t i = 0; i < node->count && fault == NULL && !out->overflowed; i++) {
        rk_buf_append_text(out, i > 0 ? "," : "");
        if (!is_array) {
            quote_json(out, node->members[i].key.text);
            rk_buf_append_byte(out, ':');
        }
        fault = app_json_convert(out, is_array ? &node->items[i] : &node->members[i].value, budget);
    }
    rk_buf_append_byte(out, is_array ? ']' : '}');
    return fault;
}

void app_json_node(struct rk_buf *out, const struct document_node *node)
{
    (void)app_json_convert(out, node, NULL);
}

bool app_json_is_sorted(const struct document_node *node)
{
    for (uint32_t i = 0; node != NULL && node->kind == DOCUMENT_OBJECT && i < node->count; i++) {
        const struct document_member *member = &node->members[i];
        if ((i > 0 && rk_bytes_compare(member[-1].key.text, member->key.text) > 0) ||
            !app_json_is_sorted(&member->value)) {
            return false;
        }
    }
    return true;
}

struct document *app_json_parse(struct rk_bytes text)
{
    struct schema_budget budget = {INT64_MAX}; /* the size of a document is limited */
    struct schema_violation violation;
    struct document *document = NULL;

    if (document_parse(text, DOCUMENT_JSON, &budget, &document, &violation) == RK_OK &&
        document_root(document)->kind != DOCUMENT_OBJECT) {
        document_free(document);
        return NULL;
    }
    return document;
}
