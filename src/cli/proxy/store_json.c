#include "cli/proxy/store_json.h"

#include "base/heap.h"
#include "base/text/json_read.h"
#include "base/utf8.h"
#include "cli/proxy/answer.h"
#include "cli/reply.h"

enum { PREFIX_SIZE = 2 }; /* of "s/" and "c/" */

enum {
    FIELD_ID,
    FIELD_NAME,
    FIELD_CHECK_ID,
    FIELD_ADDRESS,
    FIELD_SERVICE_ID,
    FIELD_SERVICE_ID_SNAKE,
    FIELD_PORT,
    FIELDS_COUNT
};

/* Replaces *text, unless the field is missing, empty or no string. */
static void text_take(char **text, const struct rk_json_value *field)
{
    struct rk_buf buf;

    rk_buf_init(&buf, (size_t)field->text.size + 1);
    if (rk_json_read_text(field, &buf) == RK_OK && buf.size > 0) {
        rk_buf_append_byte(&buf, '\0');
        proxy_text_set(text, (const char *)buf.data);
    }
    rk_buf_done(&buf);
}

struct proxy_entry *proxy_entry_of_registration(enum proxy_kind kind, const char *target,
                                                struct rk_bytes body)
{
    static const char *const names[FIELDS_COUNT] = {"ID",        "Name",       "CheckID", "Address",
                                                    "ServiceID", "service_id", "Port"};
    struct rk_json_value fields[FIELDS_COUNT] = {0};
    struct rk_json_value json;
    struct rk_json_fault fault;
    char *id = rk_heap_text("");
    uint64_t port = 0;

    if (rk_json_read(body, &json, &fault) == RK_OK && json.kind == RK_JSON_OBJECT) {
        rk_json_pick(&json, names, FIELDS_COUNT, fields);
    }
    text_take(&id, &fields[FIELD_NAME]);
    text_take(&id, &fields[FIELD_ID]);
    text_take(&id, &fields[kind == PROXY_KIND_INSTANCE ? FIELD_ID : FIELD_CHECK_ID]);
    struct proxy_entry *entry = proxy_entry_new(kind, id);
    rk_heap_free(id);
    if (kind == PROXY_KIND_INSTANCE) {
        text_take(&entry->service, &fields[FIELD_NAME]);
        text_take(&entry->address, &fields[FIELD_ADDRESS]);
    } else {
        proxy_text_set(&entry->instance, "");
        text_take(&entry->instance, &fields[FIELD_SERVICE_ID_SNAKE]);
        text_take(&entry->instance, &fields[FIELD_SERVICE_ID]);
    }
    entry->port = rk_json_read_u64(&fields[FIELD_PORT], &port) == RK_OK ? (uint16_t)port : 0;
    proxy_text_set(&entry->target, target);
    char *text = rk_heap_zalloc(1, (size_t)body.size + 1);
    rk_bytes_copy(text, rk_utf8_skip_mark(body));
    proxy_text_set(&entry->body, text);
    rk_heap_free(text);
    return entry;
}

static const char *unless_empty(const char *text)
{
    return *text != '\0' ? text : NULL;
}

static json_t *unless_zero(uint64_t number)
{
    return number != 0 ? json_integer((json_int_t)number) : NULL;
}

/* Returns NULL if a text is not UTF-8. */
static json_t *entry_to_json(const struct proxy_entry *entry)
{
    /* The token is not optional, because an entry that lost an invalid one would get the default token. */
    return json_pack(
        "{ss ss+ ss ss* ss* ss* ss* so* so* so* so* so* so* so* so* so*}", "token", entry->token,
        "service", "s/", entry->instance, "reason", entry->reason, "target",
        unless_empty(entry->target), "body", unless_empty(entry->body), "shown_by",
        unless_empty(entry->shown_by), "digest", unless_empty(entry->digest), "lasts",
        unless_zero(entry->lasts_ms), "until", unless_zero(entry->until_ms), "keep",
        unless_zero(entry->is_kept), "gone", unless_zero(proxy_entry_is_removal(entry)), "due",
        unless_zero(entry->state != PROXY_REGISTERED && entry->state != PROXY_REMOVED), "doubt",
        unless_zero(entry->doubt_until_ms), "host", unless_zero(entry->host), "inherited",
        unless_zero(entry->is_inherited), "own_address", unless_zero(entry->is_address_own));
}

json_t *proxy_store_to_json(const struct proxy_store *store, const char *name, const char *boot)
{
    json_t *entries = json_object();

    for (uint32_t i = 0; i < store->count; i++) {
        const struct proxy_entry *entry = store->at[i];
        json_t *key = json_pack("s+", entry->kind == PROXY_KIND_INSTANCE ? "s/" : "c/", entry->id);
        json_object_set_new(entries, json_string_value(key), entry_to_json(entry));
        json_decref(key);
    }
    return json_pack("{ss ss ss ss sI so}", "node", name, "source", store->source, "boot", boot,
                     "cluster_id", store->cluster, "restored", (json_int_t)store->restored_index,
                     "registrations", entries);
}

static struct proxy_entry *entry_from_json(const char *key, const json_t *json)
{
    const enum proxy_kind kind = *key == 's' ? PROXY_KIND_INSTANCE : PROXY_KIND_CHECK;
    const bool is_gone = proxy_number(json, "gone") != 0;
    const bool is_due = proxy_number(json, "due") != 0;
    const char *instance = reply_text(json, "service");
    struct proxy_entry *entry = is_gone || *reply_text(json, "body") == '\0'
                                    ? proxy_entry_new(kind, key + PREFIX_SIZE)
                                    : proxy_entry_of_registration(kind, reply_text(json, "target"),
                                                                  reply_bytes(json, "body"));

    if (is_gone) {
        entry->state = is_due ? PROXY_REMOVAL_UNCERTAIN : PROXY_REMOVED;
    } else {
        entry->state = is_due ? PROXY_DUE : PROXY_REGISTERED;
    }
    if (entry->kind == PROXY_KIND_CHECK && strlen(instance) > PREFIX_SIZE) {
        proxy_text_set(&entry->instance, instance + PREFIX_SIZE);
    }
    proxy_text_set(&entry->token, reply_text(json, "token"));
    proxy_text_set(&entry->reason, reply_text(json, "reason"));
    proxy_text_set(&entry->shown_by, reply_text(json, "shown_by"));
    proxy_text_set(&entry->digest, reply_text(json, "digest"));
    entry->lasts_ms = proxy_number(json, "lasts");
    entry->until_ms = proxy_number(json, "until");
    entry->is_kept = proxy_number(json, "keep") != 0;
    entry->doubt_until_ms = proxy_number(json, "doubt");
    entry->is_inherited = proxy_number(json, "inherited") != 0;
    entry->is_address_own = proxy_number(json, "own_address") != 0;
    if (proxy_number(json, "host") <= PROXY_AT_BOTH) {
        entry->host = (enum proxy_host)proxy_number(json, "host");
    }
    return entry;
}

bool proxy_store_from_json(struct proxy_store *store, json_t *json, const char *boot,
                           uint64_t now_ms)
{
    json_t *entries = json_object_get(json, "registrations");
    /* A file that 0.7.0 stored names no boot. */
    const bool has_booted =
        *reply_text(json, "boot") != '\0' && strcmp(reply_text(json, "boot"), boot) != 0;
    const char *key = NULL;
    json_t *value = NULL;

    reply_take_text(json, "cluster_id", store->cluster, sizeof(store->cluster));
    reply_take_text(json, "source", store->source, sizeof(store->source));
    store->restored_index = proxy_number(json, "restored");
    json_object_foreach(entries, key, value)
    {
        if (strlen(key) > PREFIX_SIZE) {
            struct proxy_entry *entry = entry_from_json(key, value);
            entry->is_inherited |= has_booted && entry->kind == PROXY_KIND_INSTANCE;
            (void)proxy_store_put(store, entry);
        }
    }
    store->booted_ms = has_booted ? now_ms : 0;
    store->is_changed = strcmp(reply_text(json, "boot"), boot) != 0;
    return json_is_object(entries);
}
