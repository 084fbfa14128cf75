/* parse_yaml.c -- builds the tree of a YAML document from libyaml's events. libyaml only parses the syntax. This file
 * resolves types, tags and aliases. */
#include <search.h>
#include <yaml.h>

#include "base/array.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/text/slice.h"
#include "base/utf8.h"
#include "schema/number.h"
#include "schema/parse.h"
#include "schema/report.h"
#include "schema/text.h"

enum {
    START_STEPS = 200,
    BYTE_STEPS = 2,
    EVENT_STEPS = 16,
    ANCHOR_STEPS = 100,
    NODE_WEIGHT = 8,
    TAG_DIRECTIVES_MAX = 64,
};

/* The size of a subtree after alias expansion. */
struct extent {
    uint64_t weight; /* see DOCUMENT_EXPANSION_MAX */
    uint32_t height; /* levels of arrays and objects */
};

struct anchor {
    struct rk_bytes name;
    struct document_node node;
    struct extent extent;
    uint32_t span; /* index in the layout, if there is one */
    bool is_complete;
};

struct level {
    struct anchor *anchor; /* may be NULL */
    struct extent extent;  /* of the children so far */
};

struct reader {
    struct builder *builder;
    void *anchors; /* a tsearch() tree; the anchors themselves are in the arena */
    uint64_t expansion;
    bool has_document;
    struct rk_buf *roots;                        /* NULL: only one document is allowed */
    struct level levels[DOCUMENT_DEPTH_MAX + 1]; /* indexed by the builder's depth */
    /* The position that was last converted from characters to bytes. */
    size_t mark_index;
    uint32_t mark_offset;
};

static struct document_node node_at(yaml_mark_t mark)
{
    return (struct document_node){.line = (uint32_t)mark.line + 1,
                                  .column = (uint32_t)mark.column + 1};
}

/* ---- anchors ---- */

static int compare_anchors(const void *a, const void *b)
{
    return text_compare(((const struct anchor *)a)->name, ((const struct anchor *)b)->name);
}

static void keep_anchor(void *anchor)
{
    (void)anchor;
}

/* Returns NULL if `name` is NULL. A new anchor hides an earlier one with the same name. */
static struct anchor *define_anchor(struct reader *reader, const yaml_char_t *name)
{
    struct arena *arena = reader->builder->arena;

    if (name == NULL) {
        return NULL;
    }
    struct anchor *anchor = arena_alloc(arena, sizeof(*anchor));
    *anchor = (struct anchor){.name = arena_copy(arena, rk_bytes_of((const char *)name))};
    anchor->span = reader->builder->layout != NULL ? layout_count(reader->builder->layout) : 0;
    struct anchor **slot = tsearch(anchor, &reader->anchors, compare_anchors);
    if (slot == NULL) {
        rk_heap_exhausted("YAML anchors");
    }
    *slot = anchor;
    (void)schema_budget_spend(reader->builder->budget, ANCHOR_STEPS);
    return anchor;
}

/* Records the extent of a node in its parent and in its anchor, which may be NULL. */
static void complete_node(struct reader *reader, struct anchor *anchor,
                          const struct document_node *node, struct extent extent)
{
    struct extent *parent = &reader->levels[reader->builder->depth].extent;

    parent->weight += extent.weight;
    parent->height = extent.height > parent->height ? extent.height : parent->height;
    if (anchor != NULL) {
        anchor->node = *node;
        anchor->extent = extent;
        anchor->is_complete = true;
    }
}

static bool read_alias(struct reader *reader, const yaml_event_t *event)
{
    struct builder *builder = reader->builder;
    const struct document_node at = node_at(event->start_mark);
    const struct anchor wanted = {.name = rk_bytes_of((const char *)event->data.alias.anchor)};
    struct anchor *const *slot = tfind(&wanted, &reader->anchors, compare_anchors);

    if (slot == NULL) {
        return builder_fail(builder, &at,
                            "the alias has no anchor; quote a string that starts with *");
    }
    const struct anchor *anchor = *slot;
    if (!anchor->is_complete) {
        return builder_fail(builder, &at, "the alias refers to a node that contains it");
    }
    if (builder->layout != NULL) {
        layout_span_at(builder->layout, anchor->span)->is_aliased = true;
    }
    reader->expansion += anchor->extent.weight;
    if (reader->expansion > DOCUMENT_EXPANSION_MAX) {
        return builder_fail(builder, &at, "aliases expand to more than %d MiB",
                            DOCUMENT_EXPANSION_MAX >> 20);
    }
    struct document_node node = anchor->node;
    node.line = at.line;
    node.column = at.column;
    complete_node(reader, NULL, &node, anchor->extent);
    /* The expansion is charged because later stages may walk the whole tree. */
    return builder_spend(builder, &at, ANCHOR_STEPS + anchor->extent.weight / 16) &&
           builder_check_height(builder, &at, anchor->extent.height) && builder_add(builder, &node);
}

/* ---- types ---- */

static enum document_kind resolve_plain(struct rk_bytes text)
{
    if (text.size == 0 || rk_bytes_equal_text(text, "~") || rk_bytes_equal_text(text, "null") ||
        rk_bytes_equal_text(text, "Null") || rk_bytes_equal_text(text, "NULL")) {
        return DOCUMENT_NULL;
    }
    if (rk_bytes_equal_text(text, "true") || rk_bytes_equal_text(text, "True") ||
        rk_bytes_equal_text(text, "TRUE") || rk_bytes_equal_text(text, "false") ||
        rk_bytes_equal_text(text, "False") || rk_bytes_equal_text(text, "FALSE")) {
        return DOCUMENT_BOOLEAN;
    }
    return number_is_valid(text) ? DOCUMENT_NUMBER : DOCUMENT_STRING;
}

static bool is_string_tag(const yaml_char_t *tag)
{
    return strcmp((const char *)tag, "!") == 0 || strcmp((const char *)tag, YAML_STR_TAG) == 0;
}

static bool check_tag(struct builder *builder, const struct document_node *node,
                      const yaml_char_t *tag)
{
    static const struct {
        const char *name;
        enum document_kind kind;
    } tags[] = {
        {YAML_NULL_TAG, DOCUMENT_NULL},  {YAML_BOOL_TAG, DOCUMENT_BOOLEAN},
        {YAML_INT_TAG, DOCUMENT_NUMBER}, {YAML_FLOAT_TAG, DOCUMENT_NUMBER},
        {YAML_STR_TAG, DOCUMENT_STRING}, {YAML_SEQ_TAG, DOCUMENT_ARRAY},
        {YAML_MAP_TAG, DOCUMENT_OBJECT},
    };

    if (tag == NULL || strcmp((const char *)tag, "!") == 0) {
        return true;
    }
    for (size_t i = 0; i < RK_COUNT_OF(tags); i++) {
        if (strcmp((const char *)tag, tags[i].name) == 0) {
            return node->kind == tags[i].kind ||
                   builder_fail(builder, node, "the value does not match its tag !!%s",
                                strrchr(tags[i].name, ':') + 1);
        }
    }
    return builder_fail(builder, node,
                        "unsupported tag: only !!str, !!int, !!float, !!bool, !!null, !!seq and "
                        "!!map are allowed; quote a string that starts with !");
}

/* ---- events ---- */

static bool is_irregular(const struct builder *builder, const yaml_event_t *scalar)
{
    const bool has_key = builder->depth > 0 &&
                         builder->frames[builder->depth - 1].node.kind == DOCUMENT_OBJECT &&
                         !builder_expects_key(builder);
    const uint32_t first_line =
        has_key ? builder_last(builder)->line : node_at(scalar->start_mark).line;

    return scalar->data.scalar.length == 0 || node_at(scalar->end_mark).line > first_line;
}

static bool read_scalar(struct reader *reader, const yaml_event_t *event)
{
    struct builder *builder = reader->builder;
    const yaml_char_t *tag = event->data.scalar.tag;
    const bool is_plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    const struct rk_bytes text = {.data = event->data.scalar.value,
                                  .size = (uint32_t)event->data.scalar.length};
    const bool is_merge =
        (tag == NULL ? is_plain : strcmp((const char *)tag, "tag:yaml.org,2002:merge") == 0) &&
        rk_bytes_equal_text(text, "<<") && builder_expects_key(builder);
    const bool is_string = tag == NULL ? !is_plain : is_string_tag(tag);
    struct document_node node = node_at(event->start_mark);

    /* Concatenated files can have a byte-order mark in the middle, which libyaml would make part of a key. */
    if (is_plain && text_contains(text, RK_UTF8_MARK)) {
        return builder_fail(builder, &node,
                            "a byte-order mark that is not at the beginning: were files joined?");
    }
    builder->has_irregular_scalar |= is_plain && is_irregular(builder, event);
    node.kind = is_string ? DOCUMENT_STRING : resolve_plain(text);
    node.text = arena_copy(builder->arena, text);
    if (!is_string && builder->resolve != NULL) {
        builder->resolve(builder, &node);
    }
    complete_node(reader, define_anchor(reader, event->data.scalar.anchor), &node,
                  (struct extent){.weight = NODE_WEIGHT + text.size});
    return (is_merge || check_tag(builder, &node, tag)) && builder_add(builder, &node) &&
           (!is_merge || builder_mark_merge(builder));
}

static bool read_start(struct reader *reader, const yaml_event_t *event)
{
    const bool is_array = event->type == YAML_SEQUENCE_START_EVENT;
    const yaml_char_t *tag =
        is_array ? event->data.sequence_start.tag : event->data.mapping_start.tag;
    const yaml_char_t *anchor =
        is_array ? event->data.sequence_start.anchor : event->data.mapping_start.anchor;
    struct document_node node = node_at(event->start_mark);

    node.kind = is_array ? DOCUMENT_ARRAY : DOCUMENT_OBJECT;
    if (!check_tag(reader->builder, &node, tag) || !builder_open(reader->builder, &node)) {
        return false;
    }
    reader->levels[reader->builder->depth] =
        (struct level){.anchor = define_anchor(reader, anchor)};
    return true;
}

static bool read_end(struct reader *reader)
{
    const struct level level = reader->levels[reader->builder->depth];

    if (!builder_close(reader->builder)) {
        return false;
    }
    complete_node(reader, level.anchor, builder_last(reader->builder),
                  (struct extent){.weight = level.extent.weight + NODE_WEIGHT,
                                  .height = level.extent.height + 1});
    return true;
}

static void end_document(struct reader *reader)
{
    const struct document_node *root = builder_last(reader->builder);

    if (reader->roots != NULL && (root->kind != DOCUMENT_NULL || root->text.size > 0)) {
        rk_buf_append(reader->roots, root, sizeof(*root));
    }
    tdestroy(reader->anchors, keep_anchor);
    reader->anchors = NULL;
}

static bool read_event(struct reader *reader, const yaml_event_t *event)
{
    struct builder *builder = reader->builder;
    const struct document_node at = node_at(event->start_mark);
    const struct document_node null = {.line = 1, .column = 1, .text = rk_bytes_of("")};

    /* For each token, libyaml scans a stack that has one entry for each level. */
    if (!builder_spend(builder, &at, EVENT_STEPS + builder->depth)) {
        return false;
    }
    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        if (reader->has_document && reader->roots == NULL) {
            return builder_fail(builder, &at, "a second YAML document follows the first");
        }
        reader->has_document = true;
        return true;
    case YAML_DOCUMENT_END_EVENT:
        end_document(reader);
        return true;
    case YAML_STREAM_END_EVENT:
        return reader->has_document || builder_add(builder, &null);
    case YAML_ALIAS_EVENT:
        return read_alias(reader, event);
    case YAML_SCALAR_EVENT:
        return read_scalar(reader, event);
    case YAML_SEQUENCE_START_EVENT:
    case YAML_MAPPING_START_EVENT:
        return read_start(reader, event);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        return read_end(reader);
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
        break;
    }
    return true;
}

/* ---- the layout ---- */

/* libyaml counts characters. Successive marks are close to each other, so the total work is linear. */
static uint32_t offset_of(struct reader *reader, yaml_mark_t mark)
{
    const struct rk_bytes text = reader->builder->layout->text;
    uint32_t at = reader->mark_offset;

    for (; reader->mark_index < mark.index && at < text.size; reader->mark_index++) {
        do {
            at++;
        } while (at < text.size && (text.data[at] & 0xc0) == 0x80);
    }
    for (; reader->mark_index > mark.index; reader->mark_index--) {
        do {
            at--;
        } while ((text.data[at] & 0xc0) == 0x80);
    }
    reader->mark_offset = at;
    return at;
}

static void record_event(struct reader *reader, const yaml_event_t *event)
{
    static const enum layout_style styles[] = {
        [YAML_PLAIN_SCALAR_STYLE] = LAYOUT_PLAIN,
        [YAML_SINGLE_QUOTED_SCALAR_STYLE] = LAYOUT_SINGLE_QUOTED,
        [YAML_DOUBLE_QUOTED_SCALAR_STYLE] = LAYOUT_DOUBLE_QUOTED,
        [YAML_LITERAL_SCALAR_STYLE] = LAYOUT_LITERAL,
        [YAML_FOLDED_SCALAR_STYLE] = LAYOUT_FOLDED,
    };
    struct builder *builder = reader->builder;
    struct layout_span span = {.start = offset_of(reader, event->start_mark)};
    struct rk_bytes value = {.size = 0};

    span.end = span.body = offset_of(reader, event->end_mark);
    if (event->type == YAML_SCALAR_EVENT) {
        value = builder_last(builder)->text;
        span.style = styles[event->data.scalar.style];
        span.has_anchor = event->data.scalar.anchor != NULL;
        span.untyped_text =
            span.style == LAYOUT_PLAIN && event->data.scalar.tag == NULL ? value.data : NULL;
        span.is_merge_key = builder_is_after_merge_key(builder);
    } else if (event->type == YAML_ALIAS_EVENT) {
        span.style = LAYOUT_ALIAS;
    } else if (event->type == YAML_SEQUENCE_START_EVENT) {
        span.style = event->data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE ? LAYOUT_FLOW
                                                                                  : LAYOUT_BLOCK;
        span.has_anchor = event->data.sequence_start.anchor != NULL;
    } else if (event->type == YAML_MAPPING_START_EVENT) {
        span.style =
            event->data.mapping_start.style == YAML_FLOW_MAPPING_STYLE ? LAYOUT_FLOW : LAYOUT_BLOCK;
        span.has_anchor = event->data.mapping_start.anchor != NULL;
        span.is_mapping = true;
    } else if (event->type == YAML_SEQUENCE_END_EVENT || event->type == YAML_MAPPING_END_EVENT) {
        layout_close(builder->layout, span.start, span.end);
        return;
    } else if (event->type != YAML_STREAM_END_EVENT || reader->has_document) {
        return;
    }
    /* In a stream without a document, the end of the stream stands for the null. */
    layout_add(builder->layout, span, value);
}

/* ---- the stream ---- */

static bool fail_parser(struct builder *builder, const yaml_parser_t *parser, struct rk_bytes text)
{
    struct document_node at = node_at(parser->problem_mark);

    if (parser->error == YAML_MEMORY_ERROR) {
        rk_heap_exhausted("the YAML parser");
    }
    const char *problem = parser->problem != NULL ? parser->problem : "syntax error";
    if (parser->error == YAML_READER_ERROR) {
        parse_advance(&at, text, 0, (uint32_t)parser->problem_offset);
        return rk_utf8_is_text(text) ? builder_fail(builder, &at, "invalid YAML: %s", problem)
                                     : builder_fail(builder, &at, RK_UTF8_REFUSAL);
    }
    if (strstr(problem, "cannot start any token") != NULL) {
        return builder_fail(builder, &at,
                            "invalid YAML: unexpected character; indent with spaces instead of "
                            "tabs, and quote a string that starts with @, ` or %%");
    }
    const char *hint =
        memmem(text.data, text.size, "\xc2\xa0", 2) != NULL
            ? "; the input contains a no-break space, which is not whitespace in YAML"
            : "";
    if (parser->context == NULL) {
        return builder_fail(builder, &at, "invalid YAML: %s%s", problem, hint);
    }
    return builder_fail(builder, &at, "invalid YAML: %s %s that starts on line %zu%s", problem,
                        parser->context, parser->context_mark.line + 1, hint);
}

/* libyaml compares each %TAG directive with all earlier ones before it returns an event. Counting the word wherever
 * it follows a line break does not need a parser. The last bytes of the non-ASCII line breaks are above 0x7f. */
static bool has_too_many_directives(struct rk_bytes text)
{
    uint32_t count = 0;

    for (uint32_t i = 1; i + 4 < text.size; i++) {
        const uint8_t before = text.data[i - 1];
        if (text.data[i] == '%' && (before == '\n' || before == '\r' || before > 0x7f) &&
            memcmp(text.data + i, "%TAG", 4) == 0 && text.data[i + 4] <= ' ') {
            count++;
        }
    }
    return count > TAG_DIRECTIVES_MAX;
}

bool parse_yaml(struct builder *builder, struct rk_bytes text)
{
    return parse_yaml_stream(builder, text, NULL);
}

bool parse_yaml_stream(struct builder *builder, struct rk_bytes text, struct rk_buf *roots)
{
    const struct document_node start = {.line = 1, .column = 1};
    struct reader reader = {.builder = builder, .roots = roots};
    yaml_parser_t parser;
    bool is_ok = true;

    if (!builder_spend(builder, &start, START_STEPS + (uint64_t)text.size * BYTE_STEPS)) {
        return false;
    }
    if (has_too_many_directives(text)) {
        return builder_fail(builder, &start, "more than %d %%TAG directives", TAG_DIRECTIVES_MAX);
    }
    if (yaml_parser_initialize(&parser) == 0) {
        rk_heap_exhausted("the YAML parser");
    }
    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser, text.size > 0 ? text.data : rk_bytes_of("").data,
                                 text.size);
    for (bool is_end = false; is_ok && !is_end;) {
        yaml_event_t event;
        if (yaml_parser_parse(&parser, &event) == 0) {
            is_ok = fail_parser(builder, &parser, text);
            break;
        }
        is_end = event.type == YAML_STREAM_END_EVENT;
        is_ok = read_event(&reader, &event);
        if (is_ok && builder->layout != NULL) {
            record_event(&reader, &event);
        }
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    tdestroy(reader.anchors, keep_anchor);
    return is_ok;
}
