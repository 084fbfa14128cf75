#include "acl/store.h"

#include "acl/links.h"
#include "acl/read_only.h"
#include "acl/secret.h"
#include "base/le.h"
#include "base/list.h"

const struct rk_uuid acl_management_id = {.bytes = {[RK_UUID_SIZE - 1] = 1}};
const struct rk_uuid acl_anonymous_id = {.bytes = {[RK_UUID_SIZE - 1] = 2}};

enum { KEY_SIZE_MAX = 2 + ACL_ROLE_NAME_SIZE_MAX, BY_HANDLE = 'A' - 'a' };

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

/* --- tables --- */

const char *acl_table_name(enum acl_table table)
{
    switch (table) {
    case ACL_TOKENS:
        return "token";
    case ACL_POLICIES:
        return "policy";
    case ACL_ROLES:
        return "role";
    case ACL_METHODS:
        return "auth method";
    case ACL_BINDING_RULES:
        return "binding rule";
    }
    return NULL;
}

uint32_t acl_table_limit(enum acl_table table)
{
    switch (table) {
    case ACL_TOKENS:
        return ACL_TOKENS_MAX;
    case ACL_POLICIES:
        return ACL_POLICIES_MAX;
    case ACL_ROLES:
        return ACL_ROLES_MAX;
    case ACL_METHODS:
        return ACL_METHODS_MAX;
    case ACL_BINDING_RULES:
        return ACL_BINDING_RULES_MAX;
    }
    return 0;
}

static bool has_handles(enum acl_table table)
{
    return acl_table_name(table) != NULL && table != ACL_BINDING_RULES;
}

/* --- records --- */

static uint32_t fields_count(const struct acl_item *item)
{
    uint32_t count = ACL_FIELDS_COUNT;

    while (count > ACL_BASIC_FIELDS_COUNT && item->fields[count - 1].size == 0) {
        count--;
    }
    return count;
}

static bool fields_split(struct rk_bytes record, struct acl_item *item)
{
    uint32_t count = 0;

    while (count < ACL_FIELDS_COUNT && rk_list_next(&record, &item->fields[count])) {
        count++;
    }
    for (uint32_t i = count; i < ACL_FIELDS_COUNT; i++) {
        item->fields[i] = nothing;
    }
    return record.size == 0 && count == fields_count(item);
}

static bool links_are_legal(struct rk_bytes links, uint32_t count_max)
{
    return links.size % RK_UUID_SIZE == 0 && links.size / RK_UUID_SIZE <= count_max;
}

bool acl_record_read(struct rk_bytes record, struct acl_item *item)
{
    const struct rk_bytes *fields = item->fields;

    if (record.size > ACL_RECORD_SIZE_MAX || !fields_split(record, item) ||
        fields[ACL_TOKEN_SECRET].size > (item->table == ACL_TOKENS ? ACL_SECRET_SIZE_MAX : 0) ||
        fields[ACL_HANDLE].size >
            (item->table == ACL_ROLES ? ACL_ROLE_NAME_SIZE_MAX : ACL_NAME_SIZE_MAX)) {
        return false;
    }
    if (item->table == ACL_POLICIES) {
        return acl_is_basic(item) && acl_rules_are_legal(fields[ACL_POLICY_RULES]);
    }
    if (item->table == ACL_TOKENS || item->table == ACL_ROLES) {
        return links_are_legal(fields[ACL_POLICY_LINKS], ACL_LINKS_MAX) &&
               links_are_legal(fields[ACL_TOKEN_ROLES], ACL_LINKS_MAX) &&
               links_are_legal(fields[ACL_TOKEN_METHOD_ID], 1) &&
               acl_rules_are_legal(fields[ACL_IDENTITY_RULES]);
    }
    return acl_table_name(item->table) != NULL;
}

void acl_record_write(const struct acl_item *item, struct rk_buf *record)
{
    const uint32_t count = fields_count(item);

    for (uint32_t i = 0; i < count; i++) {
        rk_list_put(record, item->fields[i]);
    }
}

bool acl_is_basic(const struct acl_item *item)
{
    return (item->table == ACL_TOKENS || item->table == ACL_POLICIES) &&
           fields_count(item) == ACL_BASIC_FIELDS_COUNT;
}

uint64_t acl_token_ms(const struct acl_item *token, enum acl_field field)
{
    return token->fields[field].size == sizeof(uint64_t) ? rk_le_u64(token->fields[field].data) : 0;
}

bool acl_token_has_expired(const struct acl_item *token, uint64_t wall_ms)
{
    const uint64_t expires_ms = acl_token_ms(token, ACL_TOKEN_EXPIRES);

    return expires_ms != 0 && expires_ms <= wall_ms;
}

static struct rk_uuid id_at(const uint8_t *bytes)
{
    struct rk_uuid id;

    memcpy(id.bytes, bytes, sizeof(id.bytes));
    return id;
}

bool acl_token_is_orphan(const struct omap_node *rows, const struct acl_item *token)
{
    const struct rk_bytes id = token->fields[ACL_TOKEN_METHOD_ID];
    struct acl_item method;

    return id.size > 0 && !acl_get(rows, ACL_METHODS, id_at(id.data), &method);
}

bool acl_token_is_valid(const struct omap_node *rows, const struct acl_item *token,
                        uint64_t wall_ms)
{
    return !acl_token_has_expired(token, wall_ms) && !acl_token_is_orphan(rows, token);
}

bool acl_link_next(const struct omap_node *rows, enum acl_table table, struct rk_bytes *links,
                   struct acl_item *ret)
{
    bool exists = false;

    for (; !exists && links->size > 0; links->data += RK_UUID_SIZE, links->size -= RK_UUID_SIZE) {
        exists = acl_resolve_id(rows, table, id_at(links->data), ret);
    }
    return exists;
}

bool acl_links_have(struct rk_bytes links, const struct rk_uuid *id)
{
    for (uint32_t at = 0; at < links.size; at += RK_UUID_SIZE) {
        if (memcmp(links.data + at, id->bytes, RK_UUID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* --- reading --- */

static struct rk_bytes key_of(uint8_t key[KEY_SIZE_MAX], int letter, struct rk_bytes name)
{
    key[0] = ACL_ROW;
    key[1] = (uint8_t)letter;
    rk_bytes_copy(key + 2, name);
    return (struct rk_bytes){.data = key, .size = 2 + name.size};
}

static struct rk_bytes id_bytes(const struct rk_uuid *id)
{
    return (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE};
}

static bool row_read(const struct omap_item *found, struct omap_entry *ret)
{
    if (found != NULL) {
        omap_item_read(found, ret);
    }
    return found != NULL && ret->key.data[0] == ACL_ROW;
}

static bool item_read(const struct omap_item *found, enum acl_table table, struct acl_item *ret)
{
    struct omap_entry row;

    if (!row_read(found, &row) || row.key.data[1] != table) {
        return false;
    }
    *ret = (struct acl_item){.table = table,
                             .id = id_at(row.key.data + 2),
                             .create_index = row.create_index,
                             .modify_index = row.modify_index};
    return fields_split(row.value, ret);
}

bool acl_get(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
             struct acl_item *ret)
{
    uint8_t key[KEY_SIZE_MAX];

    return item_read(omap_find(rows, key_of(key, (int)table, id_bytes(&id))), table, ret);
}

bool acl_find(const struct omap_node *rows, enum acl_table table, struct rk_bytes handle,
              struct acl_item *ret)
{
    uint8_t key[KEY_SIZE_MAX];
    struct omap_entry row;

    return handle.size <= ACL_ROLE_NAME_SIZE_MAX &&
           row_read(omap_find(rows, key_of(key, (int)table + BY_HANDLE, handle)), &row) &&
           acl_get(rows, table, id_at(row.value.data), ret);
}

bool acl_resolve_id(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
                    struct acl_item *ret)
{
    if (acl_get(rows, table, id, ret)) {
        return true;
    }
    if (!acl_is_read_only_policy(table, &id)) {
        return false;
    }
    *ret = acl_read_only_policy;
    return true;
}

bool acl_resolve_name(const struct omap_node *rows, enum acl_table table, struct rk_bytes name,
                      struct acl_item *ret)
{
    return acl_find(rows, table, name, ret) ||
           (table == ACL_POLICIES &&
            rk_bytes_compare(name, acl_read_only_policy.fields[ACL_HANDLE]) == 0 &&
            acl_resolve_id(rows, table, acl_read_only_policy.id, ret));
}

bool acl_next(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
              struct acl_item *ret)
{
    uint8_t key[KEY_SIZE_MAX];
    const struct omap_cut cut = {.key = key_of(key, (int)table, id_bytes(&id)), .side = OMAP_AFTER};

    return item_read(omap_first_after(rows, cut).item, table, ret);
}

uint64_t acl_count(const struct omap_node *rows, enum acl_table table)
{
    uint8_t key[KEY_SIZE_MAX];

    return omap_prefix_total(rows, key_of(key, (int)table, nothing)).count;
}

raft_index acl_mark_index(const struct omap_node *rows, enum acl_mark mark)
{
    uint8_t key[KEY_SIZE_MAX];
    struct omap_entry row;

    return row_read(omap_find(rows, key_of(key, (int)mark, nothing)), &row) ? row.modify_index : 0;
}

bool acl_keeps_secrets(const struct omap_node *rows)
{
    return acl_mark_index(rows, ACL_SECRETS_KEPT) > 0;
}

bool acl_row_is_legal(const struct omap_entry *row)
{
    const uint8_t letter = row->key.data[1];
    struct acl_item item = {.table = (enum acl_table)letter};

    if (row->key.data[0] != ACL_ROW) {
        return false;
    }
    if (letter == ACL_BOOTSTRAPPED || letter == ACL_CHANGED || letter == ACL_SECRETS_KEPT) {
        return row->key.size == 2 && row->value.size == 0;
    }
    if (has_handles((enum acl_table)(letter - BY_HANDLE))) {
        return row->value.size == RK_UUID_SIZE;
    }
    return row->key.size == 2 + RK_UUID_SIZE && acl_record_read(row->value, &item);
}

/* --- writing --- */

void acl_remove(struct omap *rows, struct omap *orders, enum acl_table table, struct rk_uuid id)
{
    uint8_t key[KEY_SIZE_MAX];
    struct acl_item old;

    if (acl_get(rows->root, table, id, &old)) {
        acl_links_set(orders, &old, false);
        (void)omap_delete(rows, key_of(key, (int)table + BY_HANDLE, old.fields[ACL_HANDLE]));
        (void)omap_delete(rows, key_of(key, (int)table, id_bytes(&id)));
    }
}

void acl_put(struct omap *rows, struct omap *orders, raft_index index, const struct acl_item *item)
{
    struct omap_entry row = {.create_index = item->create_index > 0 ? item->create_index : index,
                             .modify_index = index};
    uint8_t key[KEY_SIZE_MAX];
    struct rk_buf record;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(item, &record);
    acl_remove(rows, orders, item->table, item->id);
    acl_links_set(orders, item, true);
    row.key = key_of(key, (int)item->table, id_bytes(&item->id));
    row.value = rk_buf_bytes(&record);
    omap_put(rows, &row);
    if (has_handles(item->table)) {
        row.key = key_of(key, (int)item->table + BY_HANDLE, item->fields[ACL_HANDLE]);
        row.value = id_bytes(&item->id);
        omap_put(rows, &row);
    }
    rk_buf_done(&record);
}

void acl_follow(struct omap *orders, const struct omap_entry *row)
{
    struct acl_item item = {.table = (enum acl_table)row->key.data[1]};

    if (acl_table_name(item.table) != NULL && fields_split(row->value, &item)) {
        item.id = id_at(row->key.data + 2);
        acl_links_set(orders, &item, true);
    }
}

void acl_mark(struct omap *rows, raft_index index, enum acl_mark mark)
{
    uint8_t key[KEY_SIZE_MAX];

    omap_put(rows, &(struct omap_entry){.key = key_of(key, (int)mark, nothing),
                                        .create_index = index,
                                        .modify_index = index});
}

void acl_unmark(struct omap *rows, enum acl_mark mark)
{
    uint8_t key[KEY_SIZE_MAX];

    (void)omap_delete(rows, key_of(key, (int)mark, nothing));
}

bool acl_copy(struct omap *to, const struct omap_node *from, uint64_t size_max)
{
    static const uint8_t letter = ACL_ROW;
    const struct rk_bytes prefix = {.data = &letter, .size = 1};
    const struct omap_cut end = {.key = prefix, .side = OMAP_AFTER_PREFIX};
    struct omap_entry row;
    const bool resumes = row_read(omap_last_before(to->root, end).item, &row);
    const struct omap_cut start = {.key = resumes ? row.key : prefix, .side = OMAP_AFTER};
    uint64_t size = 0;

    for (struct omap_place at = omap_first_after(from, start); row_read(at.item, &row);
         at = omap_next(from, at)) {
        if (size >= size_max) {
            return true;
        }
        omap_put(to, &row);
        size += omap_size_of(row.key.size, row.value.size);
    }
    return false;
}
