/* fuzz_schema.c -- the input is a schema, a line "===" and a YAML value. Every error is printable UTF-8 with a
 * position, and a smaller budget never changes the result except to RK_TOO_LARGE. Bundling does not change it either.
 * A reference to a file reads the schema again as a second file. */
#include "base/assert.h"
#include "base/utf8.h"
#include "fuzz/fuzz.h"
#include "schema/schema.h"

enum { STEPS = SCHEMA_BUDGET_STEPS / 50 };

static void check_printable(const char *text)
{
    for (uint32_t left = (uint32_t)strlen(text), size = 0; left > 0; left -= size, text += size) {
        size = rk_utf8_size((const uint8_t *)text, left);
        RK_ASSERT(size > 0 && (uint8_t)*text >= ' ');
    }
}

static void check_violation(const struct schema_violation *violation)
{
    RK_ASSERT(violation->line >= 1 && violation->column >= 1);
    RK_ASSERT(violation->rule != NULL && violation->message[0] != '\0');
    check_printable(violation->path);
    check_printable(violation->message);
}

static enum rk_status check_value(const struct schema *schema, struct rk_bytes value)
{
    struct schema_budget budget = {STEPS};
    struct schema_violation violation;
    const enum rk_status status =
        schema_validate(schema, value, DOCUMENT_YAML, &budget, &violation);

    if (status != RK_OK) {
        check_violation(&violation);
    }
    budget.steps = STEPS - budget.steps - value.size % 32;
    const enum rk_status again = schema_validate(schema, value, DOCUMENT_YAML, &budget, &violation);
    RK_ASSERT(again == status || again == RK_TOO_LARGE || status == RK_TOO_LARGE);
    return status;
}

static void check_warning(void *text, const struct schema_violation *warning)
{
    (void)text;
    check_violation(warning);
}

static const char *load(void *text, uint32_t from, const char *path, struct schema_file *ret)
{
    *ret = (struct schema_file){.number = 1 - from, .text = *(struct rk_bytes *)text};
    return path[0] == 'f' ? NULL : "no such file";
}

static void check_with_bundle(const struct schema *schema, struct rk_bytes value)
{
    const enum rk_status status = check_value(schema, value);
    struct schema_budget budget = {STEPS};
    struct schema_violation violation;
    struct schema *bundled = NULL;
    struct rk_buf buf;

    rk_buf_init(&buf, 1 << 16);
    if (schema_bundle(schema, &buf, &violation) == RK_OK && !buf.overflowed &&
        schema_compile(rk_buf_bytes(&buf), NULL, &budget, &bundled, &violation) == RK_OK) {
        const enum rk_status again = check_value(bundled, value);
        RK_ASSERT(again == status || again == RK_TOO_LARGE || status == RK_TOO_LARGE);
    }
    schema_free(bundled);
    rk_buf_done(&buf);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char separator[] = "\n===\n";
    const uint8_t *end = size > 0 ? memmem(data, size, separator, strlen(separator)) : NULL;
    struct rk_bytes text = {data, (uint32_t)(end != NULL ? (size_t)(end - data) : size)};
    struct schema_budget budget = {STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;
    const struct schema_options options = {.context = &text, .warn = check_warning, .load = load};

    if (schema_compile(text, &options, &budget, &schema, &violation) != RK_OK) {
        check_violation(&violation);
    } else if (end != NULL) {
        check_with_bundle(schema,
                          (struct rk_bytes){end + strlen(separator),
                                            (uint32_t)(size - text.size - strlen(separator))});
    }
    schema_free(schema);
    return 0;
}
