#include "settings/patch.h"

#include "base/equal.h"
#include "base/min.h"
#include "base/utf8.h"
#include "schema/compare.h"
#include "schema/parse.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/formats.h"
#include "settings/patch_edit.h"
#include "settings/patch_flat.h"
#include "settings/patch_review.h"
#include "settings/patch_split.h"

static const struct document_node nowhere = {.line = 0};
static const char gap_reason[] =
    "the numbers of a list would have a gap, which Spring Boot rejects; set the whole list instead";
static const char twin_reason[] =
    "the patch would add a name that differs from this one only in case, dashes or nesting; use "
    "this spelling, set it to null in the same patch, or write the whole value";

static enum rk_status fail_unicode_break(struct rk_bytes text, struct schema_violation *violation)
{
    struct document_node at = {.line = 1, .column = 1};

    parse_advance(&at, text, 0, format_yaml_unicode_break(text));
    report_violation(violation, &at, "patch",
                     "the text has U+0085, U+2028 or U+2029, which is a line break in YAML 1.1 but "
                     "not in 1.2; write the whole value instead");
    return RK_INVALID;
}

/* Whether `edited` is a usable text of the patched documents. The answer is meaningless once the budget is exhausted. */
static bool is_verified(const struct settings_value *value, const struct document_node *parts,
                        struct rk_bytes edited, const struct patch_listener *listener,
                        struct schema_budget *budget, struct patch_obstacle *obstacle)
{
    static const struct document_node empty = {.kind = DOCUMENT_OBJECT};
    const bool is_flat = settings_format_is_flat(value->format);
    struct schema_violation ignored;
    struct settings_value result;
    bool is_exact =
        settings_value_read(edited, value->format, (struct settings_mode){.notation = NULL}, budget,
                            &result, &ignored) == RK_OK;
    const uint32_t count = is_flat && result.documents->count == 0 ? 0 : result.count;
    uint32_t at = 0;

    for (uint32_t i = 0; is_exact && i < value->count; i++) {
        const struct document_node *old = &value->documents[i];
        if (parts[i].kind != DOCUMENT_OBJECT) {
            is_exact = at < count && compare_nodes(old, &result.documents[at++], budget) == 0;
        } else if (!is_flat || !patch_is_result(old, &parts[i], &empty, budget)) {
            const struct document_node *now = &result.documents[at];
            is_exact = at++ < count && patch_is_result(old, &parts[i], now, budget);
            if (is_exact && value->format == SETTINGS_PROPERTIES &&
                patch_opens_gap(old, now, budget, listener)) {
                *obstacle = (struct patch_obstacle){.node = &nowhere, .reason = gap_reason};
                is_exact = false;
            }
            const struct document_node *twin =
                is_exact ? patch_find_respelled(old, now, value->format) : NULL;
            if (twin != NULL) {
                *obstacle = (struct patch_obstacle){.node = twin, .reason = twin_reason};
                is_exact = false;
            }
        }
    }
    settings_value_done(&result);
    return is_exact && at == count;
}

static enum rk_status fail_size(struct schema_violation *violation, size_t size_max)
{
    report_violation(violation, &nowhere, "limit",
                     "the patched value would be larger than %zu bytes; split it into several keys",
                     size_max);
    return RK_TOO_LARGE;
}

struct request {
    const struct document_node *patch;
    uint32_t document;
    const struct patch_listener *listener;
};

static enum rk_status value_patch(struct settings_value *value,
                                  const struct settings_notation *notation, struct request request,
                                  struct rk_buf *edited, struct schema_violation *violation)
{
    const struct patch_listener *listener = request.listener;
    const bool is_flat = settings_format_is_flat(value->format);
    struct document_node patch = *request.patch;
    struct schema_budget *budget = notation->layout.budget;
    struct patch_obstacle obstacle = {.node = NULL};

    if (!is_flat && layout_count(&notation->layout) == 0) {
        return fail_unicode_break(notation->layout.text, violation);
    }
    if (is_flat && !patch_flatten(value, request.patch, budget, &patch, violation)) {
        return report_status(violation);
    }
    const struct document_node *parts =
        patch_split(value, request.document, &patch, budget, violation);
    if (parts == NULL) {
        return report_status(violation);
    }
    if (!is_flat) {
        obstacle = patch_edit(&notation->layout, value, parts, budget, edited);
    } else if (!patch_flat_edit(notation, value, parts, listener, edited, violation)) {
        return RK_INVALID;
    }
    if (edited->overflowed) {
        return RK_TOO_LARGE;
    }
    const bool is_exact =
        is_verified(value, parts, rk_buf_bytes(edited), listener, budget, &obstacle);
    if (budget->steps < 0) {
        return RK_TOO_LARGE;
    }
    if (is_exact) {
        if (listener->applied != NULL) {
            listener->applied(listener->context, value, parts);
        }
        return RK_OK;
    }
    if (obstacle.node == NULL) {
        report_violation(violation, &nowhere, "patch",
                         "the text has a notation that cannot be edited without changing other "
                         "settings; write the whole value instead");
        return RK_INVALID;
    }
    report_violation(violation, obstacle.node, "patch", "%s", obstacle.reason);
    for (uint32_t i = 0; i < value->count && violation->path[0] == '\0'; i++) {
        report_path_to(violation, &value->documents[i], obstacle.node);
    }
    return RK_INVALID;
}

enum rk_status settings_patch_with(const struct settings_source *source,
                                   const struct document_node *patch,
                                   const struct patch_listener *listener,
                                   struct schema_budget *budget, struct rk_buf *ret,
                                   struct schema_violation *violation)
{
    const size_t room = ret->overflowed ? 0 : ret->size_max - ret->size;
    struct rk_bytes text = source->text;
    struct settings_notation notation;
    struct settings_value value;
    struct rk_buf edited;

    if (patch->kind != DOCUMENT_OBJECT) {
        report_violation(
            violation, &nowhere, "patch",
            "the patch must be a JSON object; anything else would replace the whole value");
        return RK_INVALID;
    }
    settings_notation_init(&notation, budget);
    enum rk_status status = settings_value_parse_with(source, &notation, budget, &value, violation);
    if (status != RK_OK) {
        settings_notation_done(&notation);
        return status;
    }
    /* The budget could not pay for parsing a longer text. The editor may write a final line break and remove it. */
    const size_t affordable = (size_t)rk_min_u64((uint64_t)budget->steps / 2, INT32_MAX);
    rk_buf_init(&edited, (size_t)rk_min_u64(room, affordable) + strlen("\r\n"));
    text = rk_utf8_skip_mark(text);
    /* The byte-order mark. */
    rk_buf_append(&edited, source->text.data, source->text.size - text.size);
    status = value_patch(&value, &notation, (struct request){patch, source->document, listener},
                         &edited, violation);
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
    settings_value_done(&value);
    settings_notation_done(&notation);
    return status;
}

enum rk_status settings_patch(const struct settings_source *source,
                              const struct document_node *patch, struct schema_budget *budget,
                              struct rk_buf *ret, struct schema_violation *violation)
{
    return settings_patch_with(source, patch, &(struct patch_listener){.warn = NULL}, budget, ret,
                               violation);
}

bool settings_patch_gives(const struct settings_source *source, const struct document_node *patch,
                          struct rk_bytes result)
{
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct rk_buf patched;

    rk_buf_init(&patched, (size_t)result.size + 1);
    const bool is_equal = settings_patch(source, patch, &budget, &patched, &violation) == RK_OK &&
                          rk_bytes_equal(rk_buf_bytes(&patched), result);
    rk_buf_done(&patched);
    return is_equal;
}
