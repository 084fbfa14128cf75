#include "cli/kv/merge_patch.h"

#include <jansson.h>
#include <string.h>

#include "base/text/json_check.h"
#include "base/utf8.h"
#include "cli/input.h"
#include "cli/output.h"
#include "schema/document.h"
#include "settings/quote.h"

/* The patch is collected in a tree of objects. Each leaf is a string that holds the JSON text of a value, so that numbers keep
 * their spelling. */

/* Returns the first of the characters in `ends` that has no backslash before it, or the end of the text. */
static const char *unescaped_find(const char *text, const char *ends)
{
    while (*text != '\0' && strchr(ends, *text) == NULL) {
        text += text[0] == '\\' && text[1] != '\0' ? 2 : 1;
    }
    return text;
}

static void unescape(const char *start, const char *end, struct rk_buf *name)
{
    rk_buf_reset(name);
    for (const char *at = start; at < end; at++) {
        at += *at == '\\';
        rk_buf_append_byte(name, (uint8_t)*at);
    }
    rk_buf_append_byte(name, '\0');
}

static void name_report(const struct cli *cli, const char *assignment, const char *text)
{
    const size_t size = (size_t)(unescaped_find(assignment, "=") - assignment);

    fprintf(cli->err, "raftkv: %s: ", cli->what);
    output_escaped(cli->err, (struct rk_bytes){(const uint8_t *)assignment, (uint32_t)size});
    fprintf(cli->err, ": %s\n", text);
}

static json_t *leaf_make(const struct cli *cli, const char *assignment, const char *value)
{
    struct rk_json_fault fault;
    struct rk_bytes json;
    struct rk_buf quoted;

    rk_buf_init(&quoted, INPUT_SIZE_MAX);
    if (rk_json_check(output_text(value), DOCUMENT_DEPTH_MAX, &json, &fault) != RK_OK) {
        quote_json(&quoted, output_text(value));
        json = rk_buf_bytes(&quoted);
        /* A shell turns tags=["a","b"] into tags=[a,b]. */
        if (*value == '[' || *value == '{') {
            name_report(cli, assignment, "warning: the value is not valid JSON, so it is a string");
        }
    }
    json_t *leaf = json_stringn_nocheck((const char *)json.data, json.size);
    rk_buf_done(&quoted);
    return leaf;
}

/* Returns NULL, or why the assignment is invalid. `name` is scratch space. */
static const char *assignment_add(const struct cli *cli, json_t *object, const char *assignment,
                                  struct rk_buf *name)
{
    const char *start = assignment;

    for (uint32_t depth = 0; depth < DOCUMENT_DEPTH_MAX; depth++) {
        const char *end = unescaped_find(start, ".=");
        if (end == start) {
            return "a part of the name is empty; write a literal dot as \\.";
        }
        unescape(start, end, name);
        json_t *member = json_object_get(object, (const char *)name->data);
        if (member != NULL && (*end == '=' || !json_is_object(member))) {
            return "an earlier argument sets the same setting, its parent or a part of it";
        }
        if (member == NULL) {
            member = *end == '=' ? leaf_make(cli, assignment, end + 1) : json_object();
            json_object_set_new(object, (const char *)name->data, member);
        }
        if (*end == '=') {
            return NULL;
        }
        object = member;
        start = end + 1;
    }
    return "the name has more than 64 parts";
}

static void tree_write(json_t *node, struct rk_buf *patch)
{
    const char *separator = "{";

    if (json_is_string(node)) {
        rk_buf_append_text(patch, json_string_value(node));
        return;
    }
    for (void *at = json_object_iter(node); at != NULL; at = json_object_iter_next(node, at)) {
        rk_buf_append_text(patch, separator);
        quote_json(patch, output_text(json_object_iter_key(at)));
        rk_buf_append_byte(patch, ':');
        tree_write(json_object_iter_value(at), patch);
        separator = ",";
    }
    rk_buf_append_byte(patch, '}');
}

static bool tree_fill(const struct cli *cli, const char *const *assignments, json_t *tree,
                      struct rk_buf *name)
{
    for (uint32_t i = 0; assignments[i] != NULL; i++) {
        if (!rk_utf8_is_text(output_text(assignments[i]))) {
            cli_note(cli, "argument %u after the key is not UTF-8 text", i + 1);
            return false;
        }
        if (*unescaped_find(assignments[i], "=") == '\0') {
            cli_note(cli, "argument %u after the key is not of the form NAME=VALUE", i + 1);
            return false;
        }
        const char *fault = assignment_add(cli, tree, assignments[i], name);
        if (fault != NULL) {
            name_report(cli, assignments[i], fault);
            return false;
        }
        if (assignments[i][0] == '/') {
            name_report(cli, assignments[i],
                        "warning: the slash is part of the name; separate nested names with dots, "
                        "as in db.pool");
        }
    }
    return true;
}

bool merge_patch_build(const struct cli *cli, const char *const *assignments, struct rk_buf *patch)
{
    json_t *tree = json_object();
    struct rk_buf name;

    rk_buf_init(&name, INPUT_SIZE_MAX);
    const bool is_valid = tree_fill(cli, assignments, tree, &name);
    if (is_valid) {
        tree_write(tree, patch);
    }
    if (patch->overflowed) {
        cli_note(cli, "the patch is larger than %zu bytes", patch->size_max);
    }
    rk_buf_done(&name);
    json_decref(tree);
    return is_valid && !patch->overflowed;
}
