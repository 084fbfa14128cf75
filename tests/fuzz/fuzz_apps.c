/* fuzz_apps.c -- any layers give a fault in UTF-8, or a document that merges to itself, survives YAML, and has an
 * explanation in valid JSON.
 *
 * The input consists of parts that end with '%': a schema, then the files of `layers` in order, then pairs of a name and a
 * value for the folder. */
#include "apps/changes.h"
#include "apps/explain.h"
#include "apps/json.h"
#include "apps/merge.h"
#include "apps/render.h"
#include "apps/sources.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/text/json_check.h"
#include "base/utf8.h"
#include "fuzz/fuzz.h"
#include "schema/compare.h"
#include "schema/text.h"
#include "statemachine/sm.h"

enum { INPUT_SIZE_MAX = 4096, OUTPUT_SIZE_MAX = 4 << 20 };

static struct rk_bytes part_take(struct rk_bytes *rest)
{
    struct rk_bytes part = {.data = rest->data};

    while (rest->size > 0 && !text_take(rest, "%")) {
        *rest = (struct rk_bytes){.data = rest->data + 1, .size = rest->size - 1};
        part.size++;
    }
    return part;
}

static void put(struct sm *sm, struct rk_bytes key, struct rk_bytes value)
{
    const struct sm_place place = {.term = 1, .index = sm_view(sm).last_applied + 1};
    struct sm_result result;
    struct rk_buf command;

    rk_buf_init(&command, RK_COMMAND_SIZE_MAX);
    sm_command_encode(
        &(struct sm_command){.type = SM_COMMAND_KV_PUT, .put = {.key = key, .value = value}},
        &command);
    const enum rk_status status = sm_apply(sm, &place, rk_buf_bytes(&command), &result);
    RK_ASSERT(status == RK_OK);
    sm_result_done(&result);
    rk_buf_done(&command);
}

static void layers_store(struct sm *sm, struct rk_bytes rest, struct sm_app_layers *ret)
{
    static const char *const layers[] = {"1.yaml", "2.json", "3.properties",
                                         "4.env",  "5.yml",  "s/"};
    struct rk_buf key;

    for (; ret->count < sizeof(layers) / sizeof(layers[0]); ret->count++) {
        const struct rk_bytes name = rk_bytes_of(layers[ret->count]);
        ret->items[ret->count] = (struct sm_app_layer){.name = name, .is_optional = true};
        put(sm, name, name.size > strlen("s/") ? part_take(&rest) : rk_bytes_of(""));
    }
    rk_buf_init(&key, RK_KEY_SIZE_MAX);
    while (rest.size > 0) {
        const struct rk_bytes name = part_take(&rest);
        rk_buf_reset(&key);
        rk_buf_append_text(&key, "s/");
        rk_buf_append(&key, name.data, name.size);
        put(sm, rk_buf_bytes(&key), part_take(&rest));
    }
    rk_buf_done(&key);
}

/* YAML may write a number with more digits, so the values are compared. */
static void yaml_check(struct rk_bytes json, struct rk_bytes yaml)
{
    struct schema_budget budget = {INT64_MAX};
    struct document *original = app_json_parse(json);
    struct schema_violation violation;
    struct document *copy = NULL;

    if (document_parse(yaml, DOCUMENT_YAML, &budget, &copy, &violation) == RK_OK) {
        RK_ASSERT(compare_nodes(document_root(original), document_root(copy), &budget) == 0);
    } else {
        RK_ASSERT(strstr(violation.message, "a number has more than") != NULL);
    }
    document_free(original);
    document_free(copy);
}

static void outputs_check(const struct sm_app_version *version)
{
    struct rk_json_fault fault;
    struct rk_bytes value;
    struct rk_json json;
    struct rk_buf out;
    struct rk_buf why;

    rk_buf_init(&out, OUTPUT_SIZE_MAX);
    rk_buf_init(&why, OUTPUT_SIZE_MAX);
    for (enum app_format format = APP_FORMAT_JSON; format <= APP_FORMAT_PROPERTIES; format++) {
        const enum rk_status status =
            app_render(&(struct app_rendition){.document = version->document,
                                               .sources = version->sources,
                                               .layers = &version->layers,
                                               .is_spring = sources_are_spring(version->sources)},
                       format, &out, &why);
        RK_ASSERT(status == RK_OK || (format != APP_FORMAT_JSON && why.size > 0));
        RK_ASSERT(rk_utf8_is_text(rk_buf_bytes(&out)) && rk_utf8_is_text(rk_buf_bytes(&why)));
        if (status == RK_OK && format == APP_FORMAT_YAML) {
            yaml_check(version->document, rk_buf_bytes(&out));
        }
        rk_buf_reset(&out);
    }
    rk_json_init(&json, &out, false);
    app_explain(version, &json);
    RK_ASSERT(
        out.overflowed ||
        (rk_json_check(rk_buf_bytes(&out), 2 * DOCUMENT_DEPTH_MAX, &value, &fault) == RK_OK &&
         memmem(out.data, out.size, "\"Layer\":\"\",\"Key\":\"\",\"Overrides\"", 31) == NULL));
    rk_buf_reset(&out);
    rk_json_init(&json, &out, false);
    app_explain_partial((struct app_partial){.version = version, .hidden = version->document.size},
                        &json);
    RK_ASSERT(out.overflowed ||
              rk_json_check(rk_buf_bytes(&out), 2 * DOCUMENT_DEPTH_MAX, &value, &fault) == RK_OK);
    rk_buf_done(&out);
    rk_buf_done(&why);
}

/* Without a schema, no member of a document is a null, so applying it as a patch removes nothing. */
static void fixed_point_check(const struct sm_root *root, bool keeps_order,
                              struct rk_bytes document)
{
    const struct sm_app_definition definition = {.layers = {1, {{.name = rk_bytes_of("2.json")}}},
                                                 .keeps_order = keeps_order};
    struct app_changes changes;
    struct app_merge merge;

    app_changes_init(&changes);
    app_changes_add(&changes, (struct app_change){.key = rk_bytes_of("2.json"), .value = document});
    app_changes_seal(&changes);
    app_merge_try(&(struct app_trial){.root = root, .changes = &changes, .budget = {INT64_MAX}},
                  &definition, &merge);
    RK_ASSERT(rk_bytes_equal(rk_buf_bytes(&merge.document), document));
    app_merge_done(&merge);
    app_changes_done(&changes);
}

static void warnings_check(const struct sm_root *root, const struct sm_app_definition *definition)
{
    struct app_warnings warnings = {.count = 0};
    char line[APP_WARNING_SIZE];
    struct app_merge merge;

    app_merge_try(
        &(struct app_trial){.root = root, .budget = {APP_MERGE_STEPS}, .warnings = &warnings},
        definition, &merge);
    app_merge_done(&merge);
    for (uint32_t i = 0; app_warnings_line(&warnings, i, line); i++) {
        RK_ASSERT(rk_utf8_is_text(rk_bytes_of(line)) && strpbrk(line, "\r\n") == NULL);
    }
    app_warnings_done(&warnings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rk_bytes rest = {.data = data,
                            .size = size < INPUT_SIZE_MAX ? (uint32_t)size : INPUT_SIZE_MAX};
    struct sm_app_definition definition = {.profile = rk_bytes_of("prod"),
                                           .schema = part_take(&rest)};
    struct sm *sm = sm_new();
    struct app_merge merge;

    layers_store(sm, rest, &definition.layers);
    const struct sm_root root = sm_view(sm);
    definition.keeps_order = size % 3 == 1;
    definition.is_spring = size % 3 == 2;
    warnings_check(&root, &definition);
    app_merge(&root, &definition, &merge);
    RK_ASSERT((merge.fault == SM_APP_OK) == (merge.detail[0] == '\0'));
    RK_ASSERT(rk_utf8_is_text(rk_bytes_of(merge.detail)) && !merge.sources.overflowed);
    if (merge.fault == SM_APP_OK) {
        outputs_check(&(struct sm_app_version){.layers = definition.layers,
                                               .document = rk_buf_bytes(&merge.document),
                                               .sources = rk_buf_bytes(&merge.sources)});
    }
    if (merge.fault == SM_APP_OK && definition.schema.size == 0 && !definition.is_spring) {
        fixed_point_check(&root, definition.keeps_order, rk_buf_bytes(&merge.document));
    }
    app_merge_done(&merge);
    sm_free(sm);
    return 0;
}
