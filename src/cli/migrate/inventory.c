#include "cli/migrate/inventory.h"

#include <string.h>

#include "base/ascii.h"
#include "base/equal.h"
#include "base/text/parse.h"
#include "cli/reply.h"

void inventory_init(struct inventory *inventory)
{
    *inventory = (struct inventory){.agents = json_object(), .others = json_object()};
    for (uint32_t kind = 0; kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        inventory->objects[kind] = json_object();
    }
}

void inventory_done(struct inventory *inventory)
{
    for (uint32_t kind = 0; kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        json_decref(inventory->objects[kind]);
    }
    json_decref(inventory->agents);
    json_decref(inventory->others);
}

json_t *lower_case_new(const char *text)
{
    struct rk_buf lower;

    rk_buf_init(&lower, UINT32_MAX);
    do {
        rk_buf_append_byte(&lower, rk_ascii_lower((uint8_t)*text));
    } while (*text++ != '\0');
    json_t *string = json_string((const char *)lower.data);
    rk_buf_done(&lower);
    return string;
}

const char *inventory_id_member(enum item_kind kind)
{
    return kind == ITEM_TOKEN         ? "AccessorID"
           : kind == ITEM_AUTH_METHOD ? "Name"
           : kind == ITEM_NODE        ? "Node"
           : kind == ITEM_CHECK       ? "CheckID"
                                      : "ID";
}

/* Initializes `id` with the object's ID, without a NUL. */
static void id_make(enum item_kind kind, const json_t *object, struct rk_buf *id)
{
    rk_buf_init(id, CLIENT_BODY_SIZE_MAX);
    if (kind == ITEM_SERVICE || kind == ITEM_CHECK) {
        rk_percent_encode(rk_bytes_of(reply_text(object, "Node")), "", id);
        rk_buf_append_byte(id, '/');
    }
    rk_buf_append_text(id, reply_text(object, inventory_id_member(kind)));
}

json_t *inventory_find(const struct inventory *inventory, enum item_kind kind, const json_t *object)
{
    struct rk_buf id;

    id_make(kind, object, &id);
    rk_buf_append_byte(&id, '\0');
    json_t *found = json_object_get(inventory->objects[kind], (const char *)id.data);
    rk_buf_done(&id);
    return found;
}

void inventory_count_others(struct inventory *inventory, const char *name, size_t count)
{
    const json_int_t before = json_integer_value(json_object_get(inventory->others, name));

    if (count > 0) {
        (void)json_object_set_new(inventory->others, name,
                                  json_integer(before + (json_int_t)count));
    }
}

static bool is_default(struct rk_bytes name)
{
    return name.size == 0 || rk_bytes_equal_text(name, "default");
}

static void scope_append(struct rk_buf *label, const char *prefix, struct rk_bytes name)
{
    if (!is_default(name)) {
        rk_buf_append_text(label, prefix);
        rk_percent_encode(name, "", label); /* the label must be UTF-8 without a NUL */
    }
}

bool inventory_count_if_foreign(struct inventory *inventory, enum item_kind kind,
                                struct rk_bytes namespace, struct rk_bytes partition)
{
    struct rk_buf label;

    if (is_default(namespace) && is_default(partition)) {
        return false;
    }
    rk_buf_init(&label, UINT32_MAX);
    rk_buf_append_text(&label, item_kind_name(kind));
    scope_append(&label, " in namespace ", namespace);
    scope_append(&label, " in partition ", partition);
    rk_buf_append_byte(&label, '\0');
    inventory_count_others(inventory, (const char *)label.data, 1);
    rk_buf_done(&label);
    return true;
}

void inventory_add(struct inventory *inventory, enum item_kind kind, json_t *object)
{
    struct rk_buf id;

    if (*reply_text(object, "PeerName") != '\0') {
        inventory_count_others(inventory, "catalog entry of a peer", 1);
        return;
    }
    if (inventory_count_if_foreign(inventory, kind, rk_bytes_of(reply_text(object, "Namespace")),
                                   rk_bytes_of(reply_text(object, "Partition")))) {
        return;
    }
    if (kind == ITEM_CHECK && strcmp(reply_text(object, "CheckID"), "serfHealth") == 0) {
        (void)json_object_set_new(inventory->agents, reply_text(object, "Node"), json_true());
    }
    id_make(kind, object, &id);
    if (id.size == 0) { /* a new legacy token has no accessor yet, but must be reported */
        rk_buf_append_u64(&id, json_object_size(inventory->objects[kind]));
    }
    rk_buf_append_byte(&id, '\0');
    (void)json_object_set(inventory->objects[kind], (const char *)id.data, object);
    rk_buf_done(&id);
}

static void name_make(enum item_kind kind, const json_t *object, struct rk_buf *name)
{
    const bool has_name = kind == ITEM_POLICY || kind == ITEM_ROLE || kind == ITEM_QUERY;
    const char *label = kind == ITEM_TOKEN ? reply_text(object, "Description")
                        : has_name         ? reply_text(object, "Name")
                                           : "";

    id_make(kind, object, name);
    if (*label != '\0') {
        rk_buf_printf(name, " (%s)", label);
    }
}

void inventory_report(struct report *report, enum item_kind kind, enum item_outcome outcome,
                      const json_t *object, const char *reason)
{
    struct rk_buf name;

    name_make(kind, object, &name);
    report_item(report, kind, outcome, rk_buf_bytes(&name), "%s", reason);
    rk_buf_done(&name);
}

void inventory_report_field(struct report *report, enum item_kind kind, const json_t *object,
                            const char *field)
{
    char label[REPORT_TEXT_SIZE];
    struct rk_buf name;

    name_make(kind, object, &name);
    rk_buf_append_byte(&name, '\0');
    (void)snprintf(label, sizeof(label), "field %s of %s %s", field, item_kind_name(kind),
                   (const char *)name.data);
    report_item(report, ITEM_OTHER, OUTCOME_LEFT_OUT, rk_bytes_of(label),
                "RaftKV does not store it");
    rk_buf_done(&name);
}
