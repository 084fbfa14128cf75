#include "apps/merge.h"

#include <stdio.h>

#include "apps/combine.h"
#include "apps/layer.h"
#include "apps/spring/spring.h"
#include "base/equal.h"
#include "schema/cache.h"
#include "schema/report.h"

enum { START_STEPS = 200 };

static const struct rk_bytes no_key = {0};

/* Compiling has its own budget, so that the verdict does not depend on the cache. Apps that have the same text share
 * an entry. */
static bool schema_load(struct merger *merger)
{
    const struct rk_bytes text = merger->definition->schema;
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;

    if (text.size == 0) {
        return true;
    }
    if (!merger_spend(merger, text.size / 64)) {
        return false;
    }
    struct schema_cache *cache = schema_cache_begin();
    merger->schema = schema_cache_find(cache, 0, text);
    if (merger->schema != NULL) {
        return true;
    }
    const enum rk_status status = schema_compile(text, NULL, &budget, &schema, &violation);
    merger->trial->compile_steps += SCHEMA_COMPILE_STEPS - budget.steps;
    if (status != RK_OK) {
        return merger_fail(merger, SM_APP_SCHEMA, no_key, NULL,
                           "cannot compile the app's schema: %s", violation.message);
    }
    schema_cache_add(cache, 0, text, schema);
    merger->schema = schema;
    return true;
}

/* Returns the offset of a column, which counts characters from 1. */
static size_t offset_of(struct rk_bytes line, uint32_t column)
{
    size_t offset = 0;

    while (offset < line.size && ((line.data[offset] & 0xc0) == 0x80 || --column > 0)) {
        offset++;
    }
    return offset;
}

static bool validate(struct merger *merger)
{
    const struct rk_bytes document = rk_buf_bytes(&merger->result->document);
    struct schema_violation *violation = &merger->result->violation;

    if (merger->schema == NULL || merger->trial->skips_validation) {
        return true;
    }
    const enum rk_status status =
        schema_validate(merger->schema, document, DOCUMENT_JSON, &merger->trial->budget, violation);
    if (status == RK_OK) {
        return true;
    }
    const size_t offset = offset_of(document, violation->column);
    struct origin origin = {.line = 0};
    if (status == RK_INVALID) {
        origin = combine_locate(merger, offset);
    }
    violation->line = origin.line;
    violation->column = origin.column;
    return merger_fail_with(merger, status == RK_INVALID ? SM_APP_SCHEMA : SM_APP_LIMIT,
                            origin.key);
}

static bool layers_read(struct merger *merger)
{
    for (uint32_t i = 0; i < merger->definition->layers.count; i++) {
        if (!layer_read(merger, i)) {
            merger->result->layer = merger->result->fault == SM_APP_LIMIT ? SM_APP_LAYERS_MAX : i;
            return false;
        }
    }
    return true;
}

static void merge(struct app_trial *trial, const struct sm_app_definition *definition,
                  bool has_sources, struct app_merge *ret)
{
    struct merger merger = {.trial = trial, .definition = definition, .result = ret};

    app_merge_init(ret);
    ret->changes = trial->changes;
    rk_buf_init(&merger.properties, SIZE_MAX); /* the budget limits its size */
    if (!merger_spend(&merger, START_STEPS) || !layers_read(&merger) || !schema_load(&merger) ||
        !(definition->is_spring ? spring_combine(&merger, has_sources)
                                : combine(&merger, has_sources) && validate(&merger))) {
        rk_buf_reset(&ret->document);
        rk_buf_reset(&ret->sources);
    }
    for (uint32_t i = 0; i < definition->layers.count; i++) {
        arena_done(&merger.files[i]);
    }
    rk_buf_done(&merger.properties);
    arena_done(&merger.arena);
}

void app_merge(const struct sm_root *root, const struct sm_app_definition *definition,
               struct app_merge *ret)
{
    merge(&(struct app_trial){.root = root, .budget = {APP_MERGE_STEPS}}, definition, true, ret);
}

void app_merge_changed(const struct sm_root *root, const struct app_changes *changes,
                       const struct sm_app_definition *definition, struct app_merge *ret)
{
    merge(&(struct app_trial){.root = root, .changes = changes, .budget = {APP_MERGE_STEPS}},
          definition, true, ret);
}

void app_merge_try(struct app_trial *trial, const struct sm_app_definition *definition,
                   struct app_merge *ret)
{
    merge(trial, definition, false, ret);
}

static uint32_t line_of(const struct document_member *member, const struct schema_path *path,
                        uint32_t depth)
{
    const struct document_node *object = &member->value;

    if (depth == path->count) {
        return member->key.line;
    }
    for (uint32_t i = 0; object->kind == DOCUMENT_OBJECT && i < object->count; i++) {
        if (rk_bytes_equal(object->members[i].key.text, path->steps[depth].name)) {
            return line_of(&object->members[i], path, depth + 1);
        }
    }
    return 0;
}

uint32_t app_merge_find_line(const struct sm_root *root, const struct sm_app_layer *layer,
                             struct rk_bytes profile, const struct schema_path *path)
{
    const struct sm_app_definition definition = {.profile = profile, .layers = {1, {*layer}}};
    struct app_trial trial = {.root = root, .budget = {SCHEMA_BUDGET_STEPS}};
    struct app_merge result;
    struct merger merger = {.trial = &trial, .definition = &definition, .result = &result};
    uint32_t line = 0;

    app_merge_init(&result);
    if (!app_layer_is_folder(layer) && layer_read(&merger, 0)) {
        for (uint32_t i = merger.patches_count; line == 0 && i-- > 0;) {
            line = line_of(&merger.patches[i].root, path, 0);
        }
    }
    arena_done(&merger.files[0]);
    arena_done(&merger.arena);
    app_merge_done(&result);
    return line;
}

void app_merge_done(struct app_merge *merge)
{
    rk_buf_done(&merge->document);
    rk_buf_done(&merge->sources);
    rk_buf_done(&merge->key);
    rk_buf_done(&merge->record);
    rk_buf_done(&merge->gate.report);
    app_paths_done(&merge->held);
}

void app_merge_init(struct app_merge *merge)
{
    *merge = (struct app_merge){.fault = SM_APP_OK, .layer = SM_APP_LAYERS_MAX};
    rk_buf_init(&merge->document, SM_APP_DOCUMENT_SIZE_MAX);
    rk_buf_init(&merge->sources, SM_APP_SOURCES_SIZE_MAX);
    rk_buf_init(&merge->key, SIZE_MAX);
    rk_buf_init(&merge->record, SM_APP_HOLD_SIZE_MAX);
    rk_buf_init(&merge->gate.report, SM_APP_GATE_SIZE_MAX);
}

void app_merge_fail(struct app_merge *merge, enum sm_app_fault fault, const char *detail)
{
    merge->fault = fault;
    (void)snprintf(merge->detail, sizeof(merge->detail), "%s", detail);
    rk_buf_reset(&merge->document);
    rk_buf_reset(&merge->sources);
}

/* The detail names only the rule, because the document may have settings from layers that the definition lacks. */
void app_merge_validate(struct app_trial *trial, const struct sm_app_definition *definition,
                        struct app_merge *merge)
{
    struct merger merger = {.trial = trial, .definition = definition, .result = merge};
    char detail[SM_APP_DETAIL_SIZE_MAX];

    if (merge->fault != SM_APP_OK || !schema_load(&merger) || merger.schema == NULL) {
        return;
    }
    const struct rk_bytes document = rk_buf_bytes(&merge->document);
    const enum rk_status status =
        definition->is_spring
            ? spring_validate(merger.schema, document, &trial->budget, &merge->violation)
            : schema_validate(merger.schema, document, DOCUMENT_JSON, &trial->budget,
                              &merge->violation);
    if (status == RK_INVALID) {
        (void)snprintf(detail, sizeof(detail), "the document violates the schema's rule \"%s\"",
                       merge->violation.rule);
        app_merge_fail(merge, SM_APP_SCHEMA, detail);
    } else if (status != RK_OK) {
        app_merge_fail(merge, SM_APP_LIMIT, "the document is too complex to validate");
    }
}
