#include "schema/compiler.h"

#include <search.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/utf8.h"
#include "schema/compare.h"
#include "schema/report.h"
#include "schema/text.h"

enum { SUBSCHEMA_STEPS = 100 };

static void keep_in_arena(void *item)
{
    (void)item;
}

void compiler_done(struct compiler *compiler)
{
    tdestroy(compiler->by_node, keep_in_arena);
    tdestroy(compiler->by_name, keep_in_arena);
}

/* ---- diagnostics ---- */

bool compiler_fail(struct compiler *compiler, const struct document_node *at, const char *format,
                   ...)
{
    va_list arguments;

    va_start(arguments, format);
    report_list(compiler->violation, at, "schema", format, arguments);
    va_end(arguments);
    report_path_to(compiler->violation,
                   document_root(compiler->schema->files[compiler->file].document), at);
    return false;
}

static bool fail_ignored(struct compiler *compiler, const struct document_node *name,
                         enum ignored reason)
{
    static const char *const phrases[][2] = {
        [IGNORED_KEYWORD] = {"unknown keyword", "has no effect"},
        [IGNORED_IN_DRAFT] = {"the keyword",
                              "has no effect unless \"$schema\" selects a draft that defines it"},
        [IGNORED_NEXT_TO_REF] = {"drafts 4 to 7 ignore",
                                 "next to \"$ref\": move the reference into \"allOf\""},
        [IGNORED_ANNOTATION] = {"the annotation", "has a value of the wrong type"},
        [IGNORED_FORMAT] = {"the format", "is not enforced"},
        [IGNORED_DIALECT] = {"the dialect",
                             "is unknown, so the keywords of drafts 4 to 2020-12 apply"},
    };
    const enum keyword meant =
        reason == IGNORED_KEYWORD ? keyword_suggest(name->text) : KEYWORDS_COUNT;
    const char *suggestion = meant != KEYWORDS_COUNT    ? keyword_table[meant].name
                             : reason == IGNORED_FORMAT ? format_suggest(name->text)
                                                        : NULL;
    char hint[64] = "";

    if (suggestion != NULL) {
        (void)snprintf(hint, sizeof(hint), "; did you mean \"%s\"?", suggestion);
    }
    return compiler_fail(compiler, name, "%s \"%s\" %s%s", phrases[reason][0],
                         excerpt_of(name->text).text, phrases[reason][1], hint);
}

/* Keywords that constrain nothing have look-alikes in common use, such as OpenAPI's `example`. */
static bool spelling_check(struct compiler *compiler, const struct document_node *name)
{
    const enum keyword meant = keyword_suggest(name->text);

    return meant >= KEYWORD_DEFINITIONS ||
           compiler_fail(compiler, name,
                         "unknown keyword \"%s\"; did you mean \"%s\"? A keyword of your own can "
                         "begin with \"x-\"",
                         excerpt_of(name->text).text, keyword_table[meant].name);
}

bool compiler_warn(struct compiler *compiler, const struct document_node *name, enum ignored reason)
{
    const uint32_t count = compiler->warnings_count;

    if (reason == IGNORED_KEYWORD && compiler->options.refuses_typos &&
        !spelling_check(compiler, name)) {
        return false;
    }
    if (compiler->options.is_strict) {
        return fail_ignored(compiler, name, reason);
    }
    if (compiler->options.warn == NULL || count > SCHEMA_WARNINGS_MAX) {
        return true;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (compiler->warnings[i].reason == reason &&
            text_compare(compiler->warnings[i].name, name->text) == 0) {
            return true;
        }
    }
    compiler->warnings[count].reason = reason;
    compiler->warnings[count].name = name->text;
    compiler->warnings_count++;
    if (count < SCHEMA_WARNINGS_MAX) {
        (void)fail_ignored(compiler, name, reason);
    } else {
        (void)compiler_fail(compiler, name, "further warnings are omitted");
    }
    compiler->violation->file = compiler->file;
    compiler->options.warn(compiler->options.context, compiler->violation);
    return true;
}

bool compiler_spend(struct compiler *compiler, const struct document_node *at, uint64_t steps)
{
    if (!schema_budget_spend(compiler->budget, steps)) {
        report_exhausted_budget(compiler->violation, at);
        return false;
    }
    return true;
}

/* ---- subschemas ---- */

static int compare_subschemas(const void *left, const void *right)
{
    const struct subschema *a = left;
    const struct subschema *b = right;

    return a->node != b->node ? compare_addresses(a->node, b->node)
                              : compare_addresses(a->outer, b->outer);
}

bool compiler_queue(struct compiler *compiler, const struct scope *outer,
                    const struct document_node *node, struct subschema **ret)
{
    if (node->kind != DOCUMENT_OBJECT && node->kind != DOCUMENT_BOOLEAN) {
        compiler->file = outer->file;
        return compiler_fail(compiler, node, "a schema must be an object or a boolean, found %s",
                             keyword_type_names[node->kind]);
    }
    struct subschema *subschema = arena_alloc(&compiler->schema->arena, sizeof(*subschema));
    *subschema = (struct subschema){.node = node, .outer = outer, .scope = outer};
    struct subschema **slot = tsearch(subschema, &compiler->by_node, compare_subschemas);
    if (slot == NULL) {
        rk_heap_exhausted("subschemas");
    }
    if (*slot == subschema) {
        *compiler->tail = subschema;
        compiler->tail = &subschema->next;
    }
    *ret = *slot;
    return compiler_spend(compiler, node, SUBSCHEMA_STEPS);
}

struct subschema *compiler_find(const struct compiler *compiler, const struct scope *outer,
                                const struct document_node *node)
{
    const struct subschema key = {.node = node, .outer = outer};
    struct subschema **slot = tfind(&key, &compiler->by_node, compare_subschemas);

    return slot != NULL ? *slot : NULL;
}

struct scope *compiler_new_scope(struct compiler *compiler, struct scope scope)
{
    const size_t size = (DRAFT_UNKNOWN + 1) * sizeof(const struct scope *);
    struct scope *copy = arena_alloc(&compiler->schema->arena, sizeof(*copy));

    *copy = scope;
    copy->dialects = memset(arena_alloc(&compiler->schema->arena, size), 0, size);
    copy->dialects[scope.draft] = copy;
    return copy;
}

/* ---- files ---- */

static void skip_whitespace(struct rk_bytes *text)
{
    while (text->size > 0 && *text->data <= ' ') {
        text->data++;
        text->size--;
    }
}

/* libyaml rejects some valid JSON, such as escaped surrogate pairs, and misreads comments in JSON. */
static enum document_format detect_format(struct rk_bytes text)
{
    text = rk_utf8_skip_mark(text);
    skip_whitespace(&text);
    if (text_take(&text, "//") || text_take(&text, "/*")) {
        return DOCUMENT_JSON;
    }
    if (!text_take(&text, "{")) {
        return DOCUMENT_YAML;
    }
    skip_whitespace(&text);
    return text_take(&text, "\"") || text_take(&text, "/") ? DOCUMENT_JSON : DOCUMENT_YAML;
}

bool compiler_add_file(struct compiler *compiler, struct rk_bytes text)
{
    struct schema *schema = compiler->schema;
    char base[32];

    RK_ASSERT(schema->files_count < SCHEMA_FILES_MAX);
    compiler->file = schema->files_count++;
    struct compiled_file *file = &schema->files[compiler->file];
    /* A scheme for each file keeps the relative identifiers of different files apart. */
    (void)snprintf(base, sizeof(base), "raftkv-file-%u:/", compiler->file);
    struct scope *scope = compiler_new_scope(
        compiler, (struct scope){.base = arena_copy(&schema->arena, rk_bytes_of(base)),
                                 .draft = DRAFT_UNKNOWN,
                                 .file = compiler->file});
    if (document_parse(text, detect_format(text), compiler->budget, &file->document,
                       compiler->violation) != RK_OK ||
        !compiler_queue(compiler, scope, document_root(file->document), &file->root)) {
        return false;
    }
    scope->resource = file->root;
    return true;
}
