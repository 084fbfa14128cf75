/* fuzz_patch.c -- the first line is a merge patch, and the rest is a value. In both formats, the patch is refused with a
 * message, or gives a text that the same patch does not change again. */
#include "base/assert.h"
#include "fuzz/fuzz.h"
#include "schema/text.h"
#include "settings/patch.h"

static void check_format(const char *key, struct rk_bytes text, const struct document_node *patch)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS / 10};
    struct schema_violation violation;
    struct rk_buf once;
    struct rk_buf twice;

    rk_buf_init(&once, SIZE_MAX);
    rk_buf_init(&twice, SIZE_MAX);
    if (settings_patch(&(struct settings_source){.key = rk_bytes_of(key), .text = text}, patch,
                       &budget, &once, &violation) == RK_OK) {
        budget.steps = INT64_MAX;
        const enum rk_status status = settings_patch(
            &(struct settings_source){.key = rk_bytes_of(key), .text = rk_buf_bytes(&once)}, patch,
            &budget, &twice, &violation);
        RK_ASSERT(status == RK_OK && text_compare(rk_buf_bytes(&once), rk_buf_bytes(&twice)) == 0);
    } else {
        RK_ASSERT(once.size == 0 && violation.message[0] != '\0');
    }
    rk_buf_done(&once);
    rk_buf_done(&twice);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *line_end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS / 100};
    struct schema_violation violation;
    struct document *patch = NULL;

    if (line_end == NULL) {
        return 0;
    }
    const struct rk_bytes line = {.data = data, .size = (uint32_t)(line_end - data)};
    const struct rk_bytes text = {.data = line_end + 1, .size = (uint32_t)size - line.size - 1};
    if (document_parse(line, DOCUMENT_JSON, &budget, &patch, &violation) == RK_OK) {
        check_format("a.json", text, document_root(patch));
        check_format("a.yaml", text, document_root(patch));
        document_free(patch);
    }
    return 0;
}
