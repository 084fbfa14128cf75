#include "schema/reference.h"

#include <search.h>

#include "base/heap.h"
#include "base/text/parse.h"
#include "schema/compare.h"
#include "schema/pointer.h"
#include "schema/report.h"
#include "schema/text.h"
#include "schema/uri.h"

enum { NAME_STEPS = 40, BYTE_STEPS = 2 };

/* The URI of a resource, or an anchor in a resource. */
struct name {
    const struct subschema *resource; /* NULL for a URI */
    struct rk_bytes text;
    struct subschema *target;
    bool is_ambiguous; /* generators often repeat an identifier, which matters only if it is used */
};

static int compare_names(const void *left, const void *right)
{
    const struct name *a = left;
    const struct name *b = right;

    return a->resource != b->resource ? compare_addresses(a->resource, b->resource)
                                      : text_compare(a->text, b->text);
}

/* ---- declaring ---- */

static void add_name(struct compiler *compiler, const struct subschema *resource,
                     struct rk_bytes text, struct subschema *target)
{
    struct name *name = arena_alloc(&compiler->schema->arena, sizeof(*name));

    *name = (struct name){.resource = resource, .text = text, .target = target};
    struct name **slot = tsearch(name, &compiler->by_name, compare_names);
    if (slot == NULL) {
        rk_heap_exhausted("schema identifiers");
    }
    (*slot)->is_ambiguous |= (*slot)->target != target;
    (void)schema_budget_spend(compiler->budget, NAME_STEPS + (uint64_t)text.size * BYTE_STEPS);
}

static struct rk_bytes resolve_uri(struct compiler *compiler, const struct scope *scope,
                                   struct rk_bytes reference)
{
    (void)schema_budget_spend(compiler->budget, (uint64_t)scope->base.size * BYTE_STEPS);
    return uri_resolve(&compiler->schema->arena, scope->base, reference);
}

/* Returns NULL unless the keyword is present, belongs to the draft and has a string value. */
static const struct document_node *string_of(const struct subschema *subschema,
                                             enum keyword keyword)
{
    const struct document_member *member =
        document_find(subschema->node, rk_bytes_of(keyword_table[keyword].name));

    return member != NULL && member->value.kind == DOCUMENT_STRING &&
                   keyword_is_in_draft(keyword, subschema->scope->draft)
               ? &member->value
               : NULL;
}

/* A node is compiled once for each scope that contains it. If every `$schema` had a scope of its own, an alias below many
 * of them would be compiled many times. */
static void declare_draft(struct compiler *compiler, struct subschema *subschema, enum draft draft)
{
    const struct scope **dialects = subschema->scope->dialects;

    if (dialects[draft] == NULL) {
        struct scope *scope = arena_alloc(&compiler->schema->arena, sizeof(*scope));
        *scope = *subschema->scope;
        scope->draft = draft;
        dialects[draft] = scope;
    }
    subschema->scope = dialects[draft];
}

static void declare_id(struct compiler *compiler, struct subschema *subschema, struct rk_bytes id)
{
    const struct rk_bytes anchor = uri_take_fragment(&id);
    const bool is_root = subschema == subschema->outer->resource;

    if (!is_root && subschema->scope->draft <= DRAFT_7 &&
        string_of(subschema, KEYWORD_REF) != NULL) {
        return;
    }
    const struct rk_bytes base = id.size > 0 ? resolve_uri(compiler, subschema->scope, id) : id;
    if (base.size > 0 && text_compare(base, subschema->scope->base) != 0) {
        struct scope *scope = compiler_new_scope(compiler, *subschema->scope);
        subschema->scope = scope;
        scope->base = base;
        scope->resource = subschema;
        add_name(compiler, NULL, base, subschema);
    }
    if (anchor.size > 0) {
        add_name(compiler, subschema->scope->resource, anchor, subschema);
    }
}

bool reference_declare(struct compiler *compiler, struct subschema *subschema)
{
    const struct document_node *dialect = string_of(subschema, KEYWORD_SCHEMA);

    if (dialect != NULL) {
        const enum draft draft = draft_find(dialect->text);
        declare_draft(compiler, subschema, draft);
        if (draft == DRAFT_UNKNOWN && !compiler_warn(compiler, dialect, IGNORED_DIALECT)) {
            return false;
        }
    }
    for (enum keyword keyword = KEYWORD_ID; keyword <= KEYWORD_DYNAMIC_ANCHOR; keyword++) {
        const struct document_node *name = string_of(subschema, keyword);
        if (name != NULL && keyword < KEYWORD_ANCHOR) {
            declare_id(compiler, subschema, name->text);
        } else if (name != NULL) {
            add_name(compiler, subschema->scope->resource, name->text, subschema);
        }
    }
    return compiler_spend(compiler, subschema->node, 0);
}

/* ---- resolving ---- */

struct lookup {
    struct compiler *compiler;
    const struct scope *scope;
    const struct document_node *reference;
    bool is_final;
    struct rk_buf decoded;
};

static bool fail(const struct lookup *lookup, const char *problem, const char *detail)
{
    return compiler_fail(lookup->compiler, lookup->reference, "the reference \"%s\" %s%s",
                         excerpt_of(lookup->reference->text).text, problem, detail);
}

static bool decode(struct lookup *lookup, struct rk_bytes text)
{
    rk_buf_reset(&lookup->decoded);
    return rk_percent_decode(text, false, &lookup->decoded) == RK_OK ||
           fail(lookup, "has an invalid percent escape", "");
}

/* The following functions leave *ret unchanged if they do not find the target. */
static bool find_name(const struct lookup *lookup, const struct subschema *resource,
                      struct rk_bytes text, struct subschema **ret)
{
    const struct name key = {.resource = resource, .text = text};
    struct name **slot = tfind(&key, &lookup->compiler->by_name, compare_names);

    if (slot == NULL) {
        return true;
    }
    *ret = (*slot)->target;
    return !(*slot)->is_ambiguous ||
           fail(lookup, "is ambiguous: ", "several subschemas have this name");
}

static bool find_file(struct lookup *lookup, struct rk_bytes path, struct subschema **ret)
{
    struct compiler *compiler = lookup->compiler;
    struct schema_file file = {0};

    if (compiler->options.load == NULL) {
        return !lookup->is_final || fail(lookup, "points to another file: ",
                                         "use `raftkv schema set`, which bundles local files");
    }
    if (!decode(lookup, path)) {
        return false;
    }
    rk_buf_append_byte(&lookup->decoded, '\0');
    const char *name = (const char *)lookup->decoded.data;
    const char *reason =
        strlen(name) + 1 < lookup->decoded.size
            ? "the name contains a NUL character"
            : compiler->options.load(compiler->options.context, lookup->scope->file, name, &file);
    if (reason != NULL) {
        return !lookup->is_final || compiler_fail(compiler, lookup->reference,
                                                  "cannot read the referenced file \"%s\": %s",
                                                  excerpt_of(rk_bytes_of(name)).text, reason);
    }
    compiler->schema->refers_to_files = true;
    if (file.number == compiler->schema->files_count) {
        return compiler_add_file(compiler, file.text);
    }
    *ret = compiler->schema->files[file.number].root;
    return true;
}

static bool find_resource(struct lookup *lookup, struct rk_bytes address, struct subschema **ret)
{
    const struct subschema *root = lookup->compiler->schema->files[lookup->scope->file].root;
    const struct rk_bytes uri = resolve_uri(lookup->compiler, lookup->scope, address);

    if (!find_name(lookup, NULL, uri, ret)) {
        return false;
    }
    if (*ret != NULL) {
        return true;
    }
    /* A URI in the same directory as the file's base URI maps to a file in the same local directory. */
    const struct rk_bytes directory = resolve_uri(lookup->compiler, root->scope, rk_bytes_of("."));
    const bool is_absolute_path =
        address.data[0] == '/' && root->scope->base.data == root->outer->base.data;
    if (!is_absolute_path && rk_bytes_has_prefix(uri, directory)) {
        return find_file(
            lookup, (struct rk_bytes){uri.data + directory.size, uri.size - directory.size}, ret);
    }
    if (uri_is_path(address) || text_take(&address, "file://")) {
        return find_file(lookup, address, ret);
    }
    return !lookup->is_final ||
           fail(lookup, "is remote: ", "download that schema and refer to the local file");
}

static bool find_pointer(const struct lookup *lookup, const struct subschema *resource,
                         struct rk_bytes pointer, struct subschema **ret)
{
    const struct document_node *node = resource->node;
    const struct scope *outer = resource->outer;

    while (node != NULL && pointer.size > 0) {
        const struct subschema *parent = compiler_find(lookup->compiler, outer, node);
        outer = parent != NULL ? parent->scope : outer;
        node = pointer_step(node, &pointer);
    }
    return node == NULL || compiler_queue(lookup->compiler, outer, node, ret);
}

static bool find_target(struct lookup *lookup, struct subschema **ret)
{
    struct rk_bytes address = lookup->reference->text;
    const struct rk_bytes encoded = uri_take_fragment(&address);
    struct subschema *resource = address.size == 0 ? lookup->scope->resource : NULL;

    if (address.size > 0 && !find_resource(lookup, address, &resource)) {
        return false;
    }
    if (resource == NULL) {
        return true;
    }
    if (!decode(lookup, encoded)) {
        return false;
    }
    const struct rk_bytes fragment = rk_buf_bytes(&lookup->decoded);
    const bool is_anchor = fragment.size > 0 && fragment.data[0] != '/';
    return (is_anchor ? find_name(lookup, resource, fragment, ret)
                      : find_pointer(lookup, resource, fragment, ret)) &&
           (*ret != NULL || !lookup->is_final || fail(lookup, "does not point to a subschema", ""));
}

bool reference_resolve(struct compiler *compiler, const struct subschema *subschema, bool is_final)
{
    const struct rule *rule = subschema_rule(subschema, KEYWORD_REF);

    compiler->file = subschema->scope->file;
    if (rule == NULL || rule->children[0] != NULL) {
        return compiler_spend(compiler, subschema->node, 1);
    }
    struct lookup lookup = {.compiler = compiler,
                            .scope = subschema->scope,
                            .reference = rule->value,
                            .is_final = is_final};
    rk_buf_init(&lookup.decoded, SIZE_MAX); /* decoding never makes a text longer */
    const bool is_ok = compiler_spend(compiler, rule->value,
                                      NAME_STEPS + (uint64_t)rule->value->text.size * BYTE_STEPS) &&
                       find_target(&lookup, &rule->children[0]);
    rk_buf_done(&lookup.decoded);
    return is_ok;
}
