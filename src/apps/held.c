#include "apps/held.h"

#include "apps/json.h"
#include "base/equal.h"

/* The values of one name in the three documents. Each is NULL if its document lacks the name. */
struct values {
    const struct document_node *stable;
    const struct document_node *held;
    const struct document_node *other;
};

struct comparison {
    struct rk_buf name;
    bool (*visit)(void *context, struct rk_bytes name); /* NULL: compare with `other` instead */
    void *context;
};

/* Members are sorted, so equal objects have them in the same order. */
static bool are_equal(const struct document_node *a, const struct document_node *b)
{
    if (a == NULL || b == NULL || a->kind != b->kind || a->count != b->count) {
        return a == b;
    }
    bool is_equal = a->kind >= DOCUMENT_ARRAY || rk_bytes_equal(a->text, b->text);
    for (uint32_t i = 0; is_equal && i < a->count; i++) {
        is_equal = a->kind == DOCUMENT_ARRAY
                       ? are_equal(&a->items[i], &b->items[i])
                       : are_equal(&a->members[i].key, &b->members[i].key) &&
                             are_equal(&a->members[i].value, &b->members[i].value);
    }
    return is_equal;
}

static bool is_object(const struct document_node *node)
{
    return node != NULL && node->kind == DOCUMENT_OBJECT;
}

static const struct document_node *member_of(const struct document_node *node, struct rk_bytes name)
{
    const struct document_member *member = is_object(node) ? document_find(node, name) : NULL;

    return member != NULL ? &member->value : NULL;
}

/* Returns the name of the member at `place`, or NULL if there is none. `node` is an object or NULL. */
static const struct rk_bytes *name_at(const struct document_node *node, uint32_t place)
{
    return node != NULL && place < node->count ? &node->members[place].key.text : NULL;
}

static bool is_setting(struct values values)
{
    return (values.stable != NULL && !is_object(values.stable)) ||
           (values.held != NULL && !is_object(values.held)) ||
           (name_at(values.stable, 0) == NULL && name_at(values.held, 0) == NULL);
}

static bool compare(struct comparison *it, struct values values)
{
    const size_t parent_size = it->name.size;
    uint32_t stable_place = 0;
    uint32_t held_place = 0;

    if (is_setting(values)) {
        return are_equal(values.stable, values.held) ||
               (it->visit != NULL ? it->visit(it->context, rk_buf_bytes(&it->name))
                                  : are_equal(values.held, values.other));
    }
    for (;;) {
        const struct rk_bytes *name = name_at(values.stable, stable_place);
        const struct rk_bytes *held_name = name_at(values.held, held_place);
        if (name == NULL || (held_name != NULL && app_name_compare(*held_name, *name) < 0)) {
            name = held_name;
        }
        if (name == NULL) {
            return true;
        }
        const struct values inner = {.stable = member_of(values.stable, *name),
                                     .held = member_of(values.held, *name),
                                     .other = member_of(values.other, *name)};
        stable_place += inner.stable != NULL;
        held_place += inner.held != NULL;
        it->name.size = parent_size;
        rk_buf_append_text(&it->name, parent_size > 0 ? "." : "");
        rk_buf_append(&it->name, name->data, name->size);
        if (!compare(it, inner)) {
            return false;
        }
    }
}

static bool documents_compare(struct comparison *it, struct rk_bytes stable_text,
                              struct rk_bytes held_text, const struct document_node *other)
{
    struct document *stable = app_json_parse(stable_text);
    struct document *held = app_json_parse(held_text);

    rk_buf_init(&it->name, (size_t)stable_text.size + held_text.size);
    const bool is_complete = stable != NULL && held != NULL &&
                             compare(it, (struct values){.stable = document_root(stable),
                                                         .held = document_root(held),
                                                         .other = other});
    rk_buf_done(&it->name);
    document_free(stable);
    document_free(held);
    return is_complete;
}

void app_held_visit(struct rk_bytes stable, struct rk_bytes held,
                    bool (*visit)(void *context, struct rk_bytes name), void *context)
{
    (void)documents_compare(&(struct comparison){.visit = visit, .context = context}, stable, held,
                            NULL);
}

bool app_held_remains(struct rk_bytes stable, struct rk_bytes held, struct rk_bytes document)
{
    struct document *other = app_json_parse(document);
    const bool remains = other != NULL && documents_compare(&(struct comparison){.visit = NULL},
                                                            stable, held, document_root(other));

    document_free(other);
    return remains;
}
