/* Random merge patches on random documents in random notations. The expected document comes from a model that shares no
 * code with the editor. */
#include <stdio.h>

#include "base/equal.h"
#include "base/prng.h"
#include "schema/text.h"
#include "settings/patch.h"
#include "support/run.h"

enum { ROUNDS = 1500, NAMES_COUNT = 6, DEPTH_MAX = 3, NODES_MAX = 20000, TEXT_SIZE_MAX = 1 << 20 };

/* A scalar in each notation that can hold it. In a notation, \n is followed by the indentation. */
struct scalar {
    enum document_kind kind;
    const char *value;
    const char *json;
    const char *anywhere; /* YAML */
    const char *in_block;
};

static const struct scalar scalars[] = {
    {DOCUMENT_NULL, "null", "null", "~", ""},
    {DOCUMENT_BOOLEAN, "true", "true", "true", "!!bool true"},
    {DOCUMENT_NUMBER, "20", "20", "&n 20", "20"},
    {DOCUMENT_NUMBER, "-0.10", "-0.10", "-0.10", "-0.10"},
    {DOCUMENT_STRING, "", "\"\"", "''", "|-"},
    {DOCUMENT_STRING, "no", "\"no\"", "'no'", "!!str no"},
    {DOCUMENT_STRING, "é 😀", "\"\\u00e9 😀\"", "é 😀", "é\n😀"},
    {DOCUMENT_STRING, "a, b", "\"a, b\"", "\"a,\nb\"", ">-\na,\nb"},
    {DOCUMENT_STRING, "it's # x", "\"it's # x\"", "'it''s\n# x'", "|-\nit's # x"},
    {DOCUMENT_STRING, "a\n# b\n", "\"a\\n# b\\n\"", "\"a\\n# b\\n\"", "|\na\n# b"},
    {DOCUMENT_STRING, "a\n b\nc\n", "\"a\\n b\\nc\\n\"", "\"a\\n b\\nc\\n\"", "&s >\na\n b\nc"},
    {DOCUMENT_STRING, "k\n\n", "\"k\\n\\n\"", "\"k\\n\\n\"", "|+\nk\n"},
    {DOCUMENT_STRING, " x: ", "\" x: \"", "' x: '", "\" x: \""},
};
static const char *const names[NAMES_COUNT] = {"a", "bb", "größe", "d e", "80", "f"};

struct node {
    const struct scalar *scalar; /* NULL for a collection */
    bool is_array;
    struct node *children[NAMES_COUNT]; /* by name or index; NULL if absent */
    /* Ranges in the generated text: */
    size_t start; /* of the member */
    size_t end;
    size_t comment_start; /* of the comment after a scalar; 0 if it has none */
};

static struct rk_prng prng;
static struct node nodes[NODES_MAX];
static uint32_t nodes_count;

static uint32_t below(uint32_t bound)
{
    return (uint32_t)rk_prng_below(&prng, bound);
}

/* ---- the model ---- */

static struct node *node_new(struct node node)
{
    if (nodes_count == NODES_MAX) {
        ck_abort_msg("too many nodes");
    }
    nodes[nodes_count] = node;
    return &nodes[nodes_count++];
}

static bool is_object(const struct node *node)
{
    return node != NULL && node->scalar == NULL && !node->is_array;
}

static uint32_t children_count(const struct node *node)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        count += node->children[i] != NULL ? 1 : 0;
    }
    return count;
}

static struct node *node_random(uint32_t depth)
{
    if (depth == DEPTH_MAX || (depth > 0 && below(2) == 0)) {
        return node_new(
            (struct node){.scalar = &scalars[below(sizeof(scalars) / sizeof(scalars[0]))]});
    }
    struct node *node = node_new((struct node){.is_array = depth > 0 && below(3) == 0});
    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        node->children[i] = below(5) < 2 ? node_random(depth + 1) : NULL;
    }
    return node;
}

/* Inside an array, the result repeats what it does not change. */
static struct node *patch_random(struct node *old, uint32_t depth, bool is_in_array)
{
    if (old == NULL || old->scalar != NULL || (depth > 0 && below(5) == 0)) {
        return node_random(depth);
    }
    struct node *patch = node_new((struct node){.is_array = old->is_array});
    is_in_array |= old->is_array;
    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        const uint32_t choice = below(old->children[i] != NULL ? 6 : 16);
        if (choice < 2) {
            patch->children[i] = patch_random(old->children[i], depth + 1, is_in_array);
        } else if (choice == 2) {
            patch->children[i] =
                is_in_array ? NULL : node_new((struct node){.scalar = &scalars[0]});
        } else if (is_in_array) {
            patch->children[i] = old->children[i];
        }
    }
    while (old->is_array && below(2) == 0) {
        struct node **a = &patch->children[below(NAMES_COUNT)];
        struct node **b = &patch->children[below(NAMES_COUNT)];
        struct node *moved = *a;
        *a = *b;
        *b = moved;
    }
    return patch;
}

/* RFC 7396, section 2. */
static struct node *merge(const struct node *old, struct node *patch)
{
    if (!is_object(patch)) {
        return patch;
    }
    struct node *result = node_new(is_object(old) ? *old : (struct node){.scalar = NULL});
    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        struct node *change = patch->children[i];
        if (change != NULL) {
            result->children[i] =
                change->scalar == &scalars[0] ? NULL : merge(result->children[i], change);
        }
    }
    return result;
}

static bool is_equal(const struct node *node, const struct document_node *parsed)
{
    if (node->scalar != NULL) {
        return parsed->kind == node->scalar->kind &&
               (parsed->kind == DOCUMENT_NULL ||
                rk_bytes_equal_text(parsed->text, node->scalar->value));
    }
    if (parsed->kind != (node->is_array ? DOCUMENT_ARRAY : DOCUMENT_OBJECT) ||
        parsed->count != children_count(node)) {
        return false;
    }
    for (uint32_t i = 0, index = 0; i < NAMES_COUNT; i++) {
        if (node->children[i] == NULL) {
            continue;
        }
        const struct document_member *member =
            node->is_array ? NULL : document_find(parsed, rk_bytes_of(names[i]));
        const struct document_node *child = node->is_array   ? &parsed->items[index++]
                                            : member != NULL ? &member->value
                                                             : NULL;
        if (child == NULL || !is_equal(node->children[i], child)) {
            return false;
        }
    }
    return true;
}

/* ---- writing a document ---- */

struct writer {
    struct rk_buf out;
    const char *newline;
    bool is_json;
    bool is_patch;
    bool is_after_block_scalar;
    uint32_t comments_count; /* of those with a line of their own */
};

static void line_begin(struct writer *writer, uint32_t column)
{
    rk_buf_printf(&writer->out, "%s%*s", writer->newline, (int)column, "");
}

static void comment_write(struct writer *writer, struct node *node)
{
    if (!writer->is_json && !writer->is_after_block_scalar && below(3) == 0) {
        node->comment_start = writer->out.size;
        rk_buf_printf(&writer->out, " # at %06zu", writer->out.size);
    }
}

/* Writes comments and blank lines at random, and then begins a line. */
static void lines_write(struct writer *writer, uint32_t column)
{
    while (below(4) == 0) {
        if (!writer->is_after_block_scalar && below(2) == 0) {
            line_begin(writer, below(2) * below(12));
        } else if (!writer->is_json) {
            line_begin(writer, writer->is_after_block_scalar ? 0 : below(2) * column + below(3));
            rk_buf_printf(&writer->out, "# own %u, ü", writer->comments_count++);
            writer->is_after_block_scalar = false;
        }
    }
    writer->is_after_block_scalar = false;
    line_begin(writer, column);
}

static void scalar_write(struct writer *writer, const char *notation, uint32_t column)
{
    writer->is_after_block_scalar = strpbrk(notation, "|>") != NULL;
    for (; *notation != '\0'; notation++) {
        if (*notation == '\n') {
            line_begin(writer, notation[1] != '\0' ? column : 0);
        } else {
            rk_buf_append(&writer->out, notation, 1);
        }
    }
}

static void flow_write(struct writer *writer, struct node *node, uint32_t column)
{
    if (node->scalar != NULL) {
        scalar_write(writer, writer->is_json ? node->scalar->json : node->scalar->anywhere,
                     column + 1);
        return;
    }
    const uint32_t breaks = writer->is_patch ? 0 : below(3); /* never, sometimes or always */
    const char *quote = writer->is_json || below(3) == 0 ? "\"" : "";
    const char *space = quote[0] != '\0' && below(2) == 0 ? "" : " ";
    const bool has_leading_commas = breaks > 0 && below(6) == 0;
    const uint32_t count = children_count(node);

    rk_buf_append_text(&writer->out, node->is_array ? "[" : "{");
    for (uint32_t i = 0, index = 0; i < NAMES_COUNT; i++) {
        struct node *child = node->children[i];
        if (child == NULL) {
            continue;
        }
        if (below(2) < breaks) {
            comment_write(writer, &(struct node){.scalar = NULL});
            lines_write(writer, column + 2);
        } else if (index > 0) {
            rk_buf_append_text(&writer->out, space);
        }
        rk_buf_append_text(&writer->out, has_leading_commas && index > 0 ? ", " : "");
        const size_t start = writer->out.size;
        if (!node->is_array) {
            rk_buf_printf(&writer->out, "%s%s%s:%s", quote, names[i], quote, space);
        }
        flow_write(writer, child, column + 2);
        if (!writer->is_patch) {
            child->start = start;
            child->end = writer->out.size;
        }
        if (!has_leading_commas && (++index < count || (!writer->is_json && below(4) == 0))) {
            rk_buf_append_byte(&writer->out, ',');
        }
        index += has_leading_commas ? 1 : 0;
    }
    if (below(2) < breaks) {
        comment_write(writer, &(struct node){.scalar = NULL});
        lines_write(writer, column + 1);
    }
    rk_buf_append_text(&writer->out, node->is_array ? "]" : "}");
}

static void block_write(struct writer *writer, struct node *node, uint32_t column);

/* Writes what follows a colon or a dash. */
static void block_value_write(struct writer *writer, struct node *node, uint32_t column,
                              bool is_item)
{
    if (children_count(node) == 0 || below(4) == 0) {
        if (node->scalar != &scalars[0] && below(8) == 0) {
            lines_write(writer, column + 1);
        }
        rk_buf_append_byte(&writer->out, ' ');
        if (node->scalar != NULL && below(2) == 0) {
            scalar_write(writer, node->scalar->in_block, column + 1 + below(3));
        } else {
            flow_write(writer, node, column);
        }
        comment_write(writer, node);
    } else if (is_item && below(4) > 0) {
        rk_buf_append_byte(&writer->out, ' ');
        block_write(writer, node, column + 2);
    } else {
        column += node->is_array && !is_item ? below(3) : 1 + below(4);
        rk_buf_append_text(&writer->out, below(8) == 0 ? " &c" : "");
        comment_write(writer, &(struct node){.scalar = NULL});
        lines_write(writer, column);
        block_write(writer, node, column);
    }
}

static void block_write(struct writer *writer, struct node *node, uint32_t column)
{
    for (uint32_t i = 0, index = 0; i < NAMES_COUNT; i++) {
        struct node *child = node->children[i];
        if (child == NULL) {
            continue;
        }
        if (index++ > 0) {
            lines_write(writer, column);
        }
        child->start = writer->out.size;
        rk_buf_printf(&writer->out, "%s%s", node->is_array ? "" : names[i],
                      node->is_array ? "-" : ":");
        block_value_write(writer, child, column, node->is_array);
        child->end = writer->out.size;
    }
}

static void document_write(struct writer *writer, struct node *root)
{
    rk_buf_append_text(&writer->out, below(8) == 0 ? "\xef\xbb\xbf" : "");
    if (!writer->is_json && below(2) == 0) {
        rk_buf_append_text(&writer->out, below(2) == 0 ? "---" : "# top");
        lines_write(writer, 0);
    }
    if (writer->is_json || children_count(root) == 0 || below(6) == 0) {
        flow_write(writer, root, 0);
    } else {
        block_write(writer, root, 0);
    }
    if (writer->is_after_block_scalar || below(4) > 0) {
        lines_write(writer, 0);
    }
}

/* ---- the properties ---- */

/* Moves `rest` past the first occurrence of the bytes. */
static bool find_next(struct rk_bytes *rest, const void *data, size_t size)
{
    const uint8_t *found = memmem(rest->data, rest->size, data, size);

    if (found != NULL) {
        rest->size -= (uint32_t)(found + size - rest->data);
        rest->data = found + size;
    }
    return found != NULL;
}

/* Members that the patch does not name keep their text and order, and a replaced scalar keeps its comment. */
static bool is_preserved(const uint8_t *text, const struct node *old, const struct node *patch,
                         struct rk_bytes *rest)
{
    for (uint32_t i = 0; is_object(old) && is_object(patch) && i < NAMES_COUNT; i++) {
        const struct node *member = old->children[i];
        const struct node *change = patch->children[i];
        if (member == NULL || (change != NULL && change->scalar == &scalars[0])) {
            continue;
        }
        const size_t start = change == NULL ? member->start : member->comment_start;
        if ((change == NULL || start > 0) && !find_next(rest, text + start, member->end - start)) {
            return false;
        }
        if (change != NULL && start == 0 && !is_preserved(text, member, change, rest)) {
            return false;
        }
    }
    return true;
}

static bool has_comments(struct rk_bytes text, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        char comment[32];
        if (!find_next(&text, comment,
                       (size_t)snprintf(comment, sizeof(comment), "# own %u, ü", i))) {
            return false;
        }
    }
    return true;
}

static bool has_only_crlf(struct rk_bytes text)
{
    for (uint32_t i = 1; i < text.size; i++) {
        if ((text.data[i] == '\n') != (text.data[i - 1] == '\r')) {
            return false;
        }
    }
    return true;
}

/* Returns NULL, or the property that does not hold. */
static const char *patch_check(const struct writer *writer, const struct node *old,
                               struct node *patch, const struct document_node *parsed_patch,
                               struct rk_buf *out)
{
    static struct schema_violation violation;
    const struct rk_bytes key = rk_bytes_of(writer->is_json ? "a.json" : "a.yaml");
    const struct rk_bytes text = rk_buf_bytes(&writer->out);
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct settings_value parsed;
    struct rk_buf again;

    if (settings_patch(&(struct settings_source){.key = key, .text = text}, parsed_patch, &budget,
                       out, &violation) != RK_OK ||
        settings_value_parse(&(struct settings_source){.key = key, .text = rk_buf_bytes(out)},
                             &budget, &parsed, &violation) != RK_OK) {
        return violation.message;
    }
    const struct rk_bytes result = rk_buf_bytes(out);
    struct rk_bytes rest = result;
    const bool is_exact = is_equal(merge(old, patch), parsed.documents);
    settings_value_done(&parsed);
    rk_buf_init(&again, TEXT_SIZE_MAX);
    const bool is_idempotent = settings_patch(&(struct settings_source){.key = key, .text = result},
                                              parsed_patch, &budget, &again, &violation) == RK_OK &&
                               text_compare(rk_buf_bytes(&again), result) == 0;
    rk_buf_done(&again);
    const bool has_crlf = memchr(text.data, '\r', text.size) != NULL;
    return !is_exact        ? "the result is not the patched document"
           : !is_idempotent ? "a second application changes the text"
           : !has_comments(result, writer->comments_count) ? "a comment is lost"
           : !is_preserved(text.data, old, patch, &rest) ? "the text of another setting has changed"
           : has_crlf && !has_only_crlf(result)          ? "the line ends are mixed"
                                                         : NULL;
}

START_TEST(random_patch_changes_only_its_settings)
{
    for (uint64_t seed = (uint64_t)_i * ROUNDS; seed < (uint64_t)(_i + 1) * ROUNDS; seed++) {
        rk_prng_seed(&prng, seed);
        nodes_count = 0;
        struct writer writer = {.newline = below(4) == 0 ? "\r\n" : "\n", .is_json = below(4) == 0};
        struct writer patch_writer = {.is_json = true, .is_patch = true};
        struct node *old = node_random(0);
        struct node *patch = patch_random(old, 0, false);
        struct schema_violation violation;
        struct document *parsed = NULL;
        struct rk_buf out;

        rk_buf_init(&writer.out, TEXT_SIZE_MAX);
        rk_buf_init(&patch_writer.out, TEXT_SIZE_MAX);
        rk_buf_init(&out, TEXT_SIZE_MAX);
        document_write(&writer, old);
        flow_write(&patch_writer, patch, 0);
        ck_assert_int_eq(document_parse(rk_buf_bytes(&patch_writer.out), DOCUMENT_JSON,
                                        &(struct schema_budget){INT64_MAX}, &parsed, &violation),
                         RK_OK);
        const char *problem = patch_check(&writer, old, patch, document_root(parsed), &out);
        if (problem != NULL) {
            fprintf(stderr, "%.*s\n== patch\n%.*s\n== result\n%.*s\n", (int)writer.out.size,
                    writer.out.data, (int)patch_writer.out.size, patch_writer.out.data,
                    (int)out.size, out.size > 0 ? (char *)out.data : "");
            ck_abort_msg("seed %u: %s", (unsigned)seed, problem);
        }
        document_free(parsed);
        rk_buf_done(&writer.out);
        rk_buf_done(&patch_writer.out);
        rk_buf_done(&out);
    }
}
END_TEST

TEST_SUITE(settings_patch_random)
{
    tcase_add_loop_test(tcase, random_patch_changes_only_its_settings, 0, 4);
}
