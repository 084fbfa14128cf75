/* The JSON Schema Test Suite, from Debian's json-schema-test-suite or from the `tests` directory that
 * JSON_SCHEMA_TEST_SUITE names. Each case either passes, or is skipped for one of the reasons listed here. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/text/json_write.h"
#include "schema/compare.h"
#include "schema/schema.h"
#include "support/run.h"

static const char *const reasons[] = {"is remote", "points to another file", "dynamic reference"};

static const struct part {
    const char *files;
    const char *dialect;
    uint32_t passed_min; /* with version 2.0.0 of the suite, which ends with draft 7 */
    bool is_optional;
} parts[] = {
    {"draft4/*.json", "draft-04", 301, false},
    {"draft6/*.json", "draft-06", 386, false},
    {"draft7/*.json", "draft-07", 404, false},
    {"draft2019-09/*.json", "draft/2019-09", 0, false},
    {"draft2020-12/*.json", "draft/2020-12", 0, false},
    {"draft7/optional/*.json", "draft-07", 10, true},
    {"draft7/optional/format/*.json", "draft-07", 89, true},
};

struct counts {
    const struct part *part;
    uint32_t passed;
    uint32_t rejected;
    uint32_t skipped;
};

static void write_node(struct rk_json *json, const struct document_node *node)
{
    if (node->kind == DOCUMENT_STRING) {
        (void)rk_json_bytes(json, node->text);
    } else if (node->kind == DOCUMENT_ARRAY) {
        rk_json_array_begin(json);
        for (uint32_t i = 0; i < node->count; i++) {
            write_node(json, &node->items[i]);
        }
        rk_json_array_end(json);
    } else if (node->kind == DOCUMENT_OBJECT) {
        rk_json_object_begin(json);
        for (uint32_t i = 0; i < node->count; i++) {
            rk_json_name_bytes(json, node->members[i].key.text);
            write_node(json, &node->members[i].value);
        }
        rk_json_object_end(json);
    } else {
        rk_json_number(json, node->text);
    }
}

static const struct document_node *field(const struct document_node *object, const char *name)
{
    const struct document_member *member = document_find(object, rk_bytes_of(name));

    ck_assert_ptr_nonnull(member);
    return &member->value;
}

/* Replaces the contents of `buf`. */
static struct rk_bytes serialize(const struct document_node *node, struct rk_buf *buf)
{
    struct rk_json json;

    rk_buf_reset(buf);
    rk_json_init(&json, buf, false);
    write_node(&json, node);
    return rk_buf_bytes(buf);
}

static bool is_listed(const char *message)
{
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        if (strstr(message, reasons[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Before draft 2019-09, only the directory of a case states its draft. */
static struct rk_bytes serialize_schema(const struct document_node *node, const char *dialect,
                                        struct rk_buf *buf)
{
    (void)serialize(node, buf);
    if (node->count > 0 && document_find(node, rk_bytes_of("$schema")) == NULL) {
        buf->size--;
        rk_buf_append_text(buf, ",\"$schema\":\"http://json-schema.org/");
        rk_buf_append_text(buf, dialect);
        rk_buf_append_text(buf, "/schema\"}");
    }
    return rk_buf_bytes(buf);
}

static void note_unknown_format(void *is_unknown, const struct schema_violation *warning)
{
    *(bool *)is_unknown |= strstr(warning->message, "is not enforced") != NULL;
}

static void run_group(const char *path, const struct document_node *group, struct rk_buf *buf,
                      struct counts *counts)
{
    const struct document_node *tests = field(group, "tests");
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation = {0};
    struct schema *schema = NULL;
    bool has_unknown_format = false;
    const struct schema_options options = {.context = &has_unknown_format,
                                           .warn = note_unknown_format};

    if (schema_compile(serialize_schema(field(group, "schema"), counts->part->dialect, buf),
                       &options, &budget, &schema, &violation) != RK_OK) {
        ck_assert_msg(is_listed(violation.message), "%s:%u: %s", path, group->line,
                      violation.message);
        counts->rejected += tests->count;
        return;
    }
    for (uint32_t i = 0; i < tests->count; i++) {
        const struct document_node *test = &tests->items[i];
        const struct rk_bytes value = serialize(field(test, "data"), buf);
        const enum rk_status expected = compare_is_true(field(test, "valid")) ? RK_OK : RK_INVALID;
        /* Known formats are always enforced, and other formats, content and vocabularies never are.
 * The format `regex` does not check escapes. */
        if (counts->part->is_optional
                ? has_unknown_format || strstr(path, "/content.json") != NULL ||
                      strstr(path, "/ecmascript-regex.json") != NULL
                : strstr(path, "/vocabulary.json") != NULL ||
                      (strstr(path, "/format.json") != NULL && !has_unknown_format &&
                       field(test, "data")->kind == DOCUMENT_STRING)) {
            counts->skipped++;
            continue;
        }
        for (enum document_format format = DOCUMENT_JSON; format <= DOCUMENT_YAML; format++) {
            violation = (struct schema_violation){.rule = ""};
            const enum rk_status status =
                schema_validate(schema, value, format, &budget, &violation);
            ck_assert_msg(status == expected && strcmp(violation.rule, "syntax") != 0,
                          "%s:%u: %s %s", path, test->line, rk_status_text(status),
                          violation.message);
        }
        counts->passed++;
    }
    schema_free(schema);
}

static void run_file(const char *path, struct counts *counts)
{
    static uint8_t text[1 << 18];
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *document = NULL;
    struct rk_buf buf;
    FILE *file = fopen(path, "rb");

    ck_assert_ptr_nonnull(file);
    const struct rk_bytes bytes = {text, (uint32_t)fread(text, 1, sizeof(text), file)};
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_msg(document_parse(bytes, DOCUMENT_JSON, &budget, &document, &violation) == RK_OK,
                  "%s:%u: %s", path, violation.line, violation.message);
    rk_buf_init(&buf, sizeof(text));
    for (uint32_t i = 0; i < document_root(document)->count; i++) {
        run_group(path, &document_root(document)->items[i], &buf, counts);
    }
    rk_buf_done(&buf);
    document_free(document);
}

START_TEST(case_passes_or_its_schema_is_rejected)
{
    const char *directory = parts[_i].is_optional ? NULL : getenv("JSON_SCHEMA_TEST_SUITE");
    struct counts counts = {.part = &parts[_i]};
    char pattern[1024];
    glob_t found = {0};

    (void)snprintf(pattern, sizeof(pattern), "%s/%s",
                   directory != NULL ? directory : "/usr/share/json-schema-test-suite/tests",
                   parts[_i].files);
    ck_assert_msg(glob(pattern, 0, NULL, &found) == 0 || parts[_i].passed_min == 0,
                  "install json-schema-test-suite");
    for (size_t i = 0; i < found.gl_pathc; i++) {
        run_file(found.gl_pathv[i], &counts);
    }
    globfree(&found);
    printf("%s: %u cases passed, %u have a rejected schema, %u skipped\n", parts[_i].files,
           counts.passed, counts.rejected, counts.skipped);
    (void)fflush(stdout);
    ck_assert_uint_ge(counts.passed, parts[_i].passed_min);
}
END_TEST

TEST_SUITE(conformance)
{
    tcase_add_loop_test(tcase, case_passes_or_its_schema_is_rejected, 0,
                        sizeof(parts) / sizeof(parts[0]));
}
