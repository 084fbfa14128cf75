#include "settings/patch.h"

#include <strings.h>

#include "base/equal.h"
#include "base/min.h"
#include "schema/parse.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/patch_edit.h"
#include "settings/settings.h"

static const struct document_node nowhere = {.line = 0};

static const char way_out[] = "; read or write the whole value instead";

struct value {
    enum document_format format;
    struct document *document;
    struct layout *layout; /* NULL if it is not needed; becomes NULL if the text cannot have one */
};

/* Returns the extension of `key` if it belongs to another format, and otherwise NULL. */
static const char *foreign_extension(struct rk_bytes key)
{
    static const char *const extensions[] = {".env", ".properties", ".toml",   ".ini",   ".xml",
                                             ".hcl", ".tf",         ".tfvars", ".json5", ".jsonc"};

    for (size_t i = 0; i < sizeof(extensions) / sizeof(extensions[0]); i++) {
        const size_t size = strlen(extensions[i]);
        if (key.size >= size &&
            strncasecmp((const char *)key.data + key.size - size, extensions[i], size) == 0) {
            return extensions[i];
        }
    }
    return NULL;
}

/* Returns the position of the first U+0085, U+2028 or U+2029, or the size of the text. libyaml takes them for line breaks
 * everywhere, as YAML 1.1 requires, whereas YAML 1.2 and the layout do not. */
static uint32_t unicode_break_find(struct rk_bytes text)
{
    static const char *const breaks[] = {"\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"};
    uint32_t first = text.size;

    for (size_t i = 0; first > 0 && i < sizeof(breaks) / sizeof(breaks[0]); i++) {
        const uint8_t *found = memmem(text.data, first, breaks[i], strlen(breaks[i]));
        first = found != NULL ? (uint32_t)(found - text.data) : first;
    }
    return first;
}

static enum rk_status fail_unicode_break(struct rk_bytes text, struct schema_violation *violation)
{
    struct document_node at = {.line = 1, .column = 1};

    (void)text_take(&text, "\xef\xbb\xbf");
    parse_advance(&at, text, 0, unicode_break_find(text));
    report_violation(violation, &at, "patch",
                     "the text has U+0085, U+2028 or U+2029, which is a line break in YAML 1.1 but "
                     "not in 1.2; write the whole value instead");
    return RK_INVALID;
}

static enum rk_status parse_as(enum document_format format, struct rk_bytes text,
                               struct schema_budget *budget, struct value *value,
                               struct schema_violation *violation)
{
    value->format = format;
    if (value->layout != NULL && format == DOCUMENT_YAML && unicode_break_find(text) < text.size) {
        value->layout = NULL;
    }
    return document_parse_layout(text, format, budget, value->layout, &value->document, violation);
}

static void value_done(struct value *value)
{
    document_free(value->document);
    if (value->layout != NULL) {
        layout_done(value->layout);
    }
}

static enum rk_status parse_by_contents(struct rk_bytes text, struct schema_budget *budget,
                                        struct value *value, struct schema_violation *violation)
{
    struct schema_violation as_yaml;
    enum rk_status status = parse_as(DOCUMENT_JSON, text, budget, value, violation);

    if (status != RK_INVALID) {
        return status;
    }
    status = parse_as(DOCUMENT_YAML, text, budget, value, &as_yaml);
    if (status != RK_OK) {
        const struct layout start = {.text = text};
        const bool resembles_json = layout_is_at(&start, layout_skip(&start, 0, " \t\r\n"), "[{");
        if (status != RK_INVALID || !resembles_json) {
            *violation = as_yaml;
        }
        return status;
    }
    /* Almost any text is a YAML scalar. */
    const enum document_kind kind = document_root(value->document)->kind;
    if (kind != DOCUMENT_OBJECT && kind != DOCUMENT_ARRAY) {
        value_done(value);
        report_violation(violation, &nowhere, "format",
                         "the value is neither JSON nor a YAML mapping or sequence");
        return RK_INVALID;
    }
    return RK_OK;
}

static enum rk_status value_parse(struct rk_bytes key, struct rk_bytes text,
                                  struct schema_budget *budget, struct value *value,
                                  struct schema_violation *violation)
{
    const enum settings_format format = settings_format_of(key);
    const char *extension = foreign_extension(key);

    if (extension != NULL) {
        report_violation(violation, &nowhere, "format",
                         "the key ends in %s, but only JSON and YAML are supported%s", extension,
                         way_out);
        return RK_INVALID;
    }
    const enum rk_status status =
        format == SETTINGS_NONE ? parse_by_contents(text, budget, value, violation)
                                : parse_as(format == SETTINGS_JSON ? DOCUMENT_JSON : DOCUMENT_YAML,
                                           text, budget, value, violation);
    if (status == RK_INVALID && strcmp(violation->rule, "syntax") == 0) {
        report_append_printable(violation->message, sizeof(violation->message),
                                text_of(" (in the stored value)"));
    }
    if (status != RK_OK) {
        report_append_printable(violation->message, sizeof(violation->message), text_of(way_out));
    }
    return status;
}

enum rk_status settings_value_parse(struct rk_bytes key, struct rk_bytes text,
                                    struct schema_budget *budget, struct document **ret,
                                    struct schema_violation *violation)
{
    struct value value = {.layout = NULL};
    const enum rk_status status = value_parse(key, text, budget, &value, violation);

    if (status == RK_OK) {
        *ret = value.document;
    }
    return status;
}

/* Whether `edited` is a text of the patched document. The answer is meaningless once the budget is exhausted. */
static bool is_verified(const struct value *value, const struct document_node *patch,
                        struct rk_bytes edited, struct schema_budget *budget)
{
    struct schema_violation ignored;
    struct document *result = NULL;
    const bool is_exact =
        document_parse(edited, value->format, budget, &result, &ignored) == RK_OK &&
        patch_is_result(document_root(value->document), patch, document_root(result), budget);

    document_free(result);
    return is_exact;
}

static enum rk_status fail_size(struct schema_violation *violation, size_t size_max)
{
    report_violation(violation, &nowhere, "limit",
                     "the patched value would be larger than %zu bytes; split it into several keys",
                     size_max);
    return RK_TOO_LARGE;
}

static enum rk_status value_patch(const struct value *value, const struct document_node *patch,
                                  struct schema_budget *budget, struct rk_buf *edited,
                                  struct schema_violation *violation)
{
    const struct document_node *root = document_root(value->document);
    const struct patch_obstacle obstacle =
        patch_edit(value->layout, value->format, root, patch, budget, edited);

    if (edited->overflowed) {
        return RK_TOO_LARGE;
    }
    const bool is_exact = is_verified(value, patch, rk_buf_bytes(edited), budget);
    if (budget->steps < 0) {
        return RK_TOO_LARGE;
    }
    if (is_exact) {
        return RK_OK;
    }
    if (obstacle.node == NULL) {
        report_violation(violation, &nowhere, "patch",
                         "the text has a notation that cannot be edited without changing other "
                         "settings; write the whole value instead");
        return RK_INVALID;
    }
    report_violation(violation, obstacle.node, "patch", "%s", obstacle.reason);
    report_path_to(violation, root, obstacle.node);
    return RK_INVALID;
}

enum rk_status settings_patch(struct rk_bytes key, struct rk_bytes text,
                              const struct document_node *patch, struct schema_budget *budget,
                              struct rk_buf *ret, struct schema_violation *violation)
{
    const size_t room = ret->overflowed ? 0 : ret->size_max - ret->size;
    struct layout layout = {.depth = 0};
    struct value value = {.layout = &layout};
    struct rk_buf edited;

    if (patch->kind != DOCUMENT_OBJECT) {
        report_violation(
            violation, &nowhere, "patch",
            "the patch must be a JSON object; anything else would replace the whole value");
        return RK_INVALID;
    }
    enum rk_status status = value_parse(key, text, budget, &value, violation);
    if (status != RK_OK) {
        return status;
    }
    if (value.layout == NULL) {
        value_done(&value);
        return fail_unicode_break(text, violation);
    }
    /* The budget could not pay for parsing a longer text. The editor may write a final line break and remove it. */
    const size_t affordable = (size_t)rk_min_u64((uint64_t)budget->steps / 2, INT32_MAX);
    rk_buf_init(&edited, (size_t)rk_min_u64(room, affordable) + strlen("\r\n"));
    rk_buf_append(&edited, text.data, text.size - layout.text.size); /* the byte-order mark */
    status = value_patch(&value, patch, budget, &edited, violation);
    if (edited.overflowed ? room <= affordable : status == RK_OK && edited.size > room) {
        status = fail_size(violation, ret->size_max);
    } else if (status == RK_TOO_LARGE) {
        report_violation(violation, &nowhere, "limit",
                         "the value and the patch are too large for the work limit; write the "
                         "whole value instead");
    } else if (status == RK_OK) {
        rk_buf_append(ret, edited.data, edited.size);
    }
    rk_buf_done(&edited);
    value_done(&value);
    return status;
}

bool settings_patch_gives(struct rk_bytes key, struct rk_bytes text,
                          const struct document_node *patch, struct rk_bytes result)
{
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct rk_buf patched;

    rk_buf_init(&patched, (size_t)result.size + 1);
    const bool is_equal =
        settings_patch(key, text, patch, &budget, &patched, &violation) == RK_OK &&
        rk_bytes_equal(rk_buf_bytes(&patched), result);
    rk_buf_done(&patched);
    return is_equal;
}
