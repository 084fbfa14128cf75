/* command_acl.c -- the commands that create, change and delete ACL objects (src/acl/store.h).
 *
 *    4 u8 table          21 u64 index
 *    5 id                29 record, management: each u32 size and its bytes
 *
 * ACL_PURGE has its own layout:
 *
 *    4 u64 wall_ms       12 accessors
 *
 * So does ACL_CONFIG:
 *
 *    4 u32 1 if secrets are readable, otherwise 0
 */
#include "registry/check.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/image/image.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 29, PURGE_FIXED_SIZE = 12, CONFIG_SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    fixed[4] = (uint8_t)command->acl.table;
    memcpy(&fixed[5], command->acl.id.bytes, RK_UUID_SIZE);
    rk_le_put_u64(&fixed[21], command->acl.index);
    rk_buf_append(buf, fixed, sizeof(fixed));
    registry_part_put(buf, command->acl.record);
    registry_part_put(buf, command->acl.management);
}

static bool is_legal(enum sm_command_type type, const struct sm_command_acl *it)
{
    struct acl_item item = {.table = it->table};
    struct acl_item management = {.table = ACL_POLICIES};

    if (type == SM_COMMAND_ACL_BOOTSTRAP) {
        return it->table == ACL_TOKENS && acl_record_read(it->record, &item) &&
               acl_is_basic(&item) && acl_record_read(it->management, &management);
    }
    if (acl_table_name(it->table) == NULL || it->management.size > 0) {
        return false;
    }
    if (type == SM_COMMAND_ACL_DELETE || type == SM_COMMAND_ACL_REMOVE) {
        return it->record.size == 0 && (type == SM_COMMAND_ACL_REMOVE || acl_is_basic(&item));
    }
    if (!acl_record_read(it->record, &item) ||
        (item.fields[ACL_TOKEN_SECRET].size > 0 && type != SM_COMMAND_ACL_PUT_9)) {
        return false;
    }
    if (type == SM_COMMAND_ACL_LOGIN) {
        return it->table == ACL_TOKENS && it->index == 0 &&
               item.fields[ACL_TOKEN_METHOD_ID].size > 0;
    }
    return type == SM_COMMAND_ACL_PUT || type == SM_COMMAND_ACL_PUT_9 ||
           type == SM_COMMAND_ACL_PUT_10 || acl_is_basic(&item);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < FIXED_SIZE) {
        return RK_CORRUPT;
    }
    struct rk_bytes rest = sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE);
    struct sm_command it = {
        .type = (enum sm_command_type)bytes.data[0],
        .acl = {.table = (enum acl_table)bytes.data[4], .index = rk_le_u64(&bytes.data[21])}};
    memcpy(it.acl.id.bytes, &bytes.data[5], RK_UUID_SIZE);
    if (!registry_part_take(&rest, &it.acl.record) ||
        !registry_part_take(&rest, &it.acl.management) || rest.size > 0 ||
        !is_legal(it.type, &it.acl)) {
        return RK_CORRUPT;
    }
    *ret = it;
    return RK_OK;
}

static struct acl_item item_of(enum acl_table table, struct rk_uuid id, struct rk_bytes record)
{
    struct acl_item item = {.table = table, .id = id};
    const bool is_read = acl_record_read(record, &item);

    RK_ASSERT(is_read); /* validated during decoding */
    return item;
}

static void note_change(struct sm *sm, raft_index index)
{
    acl_mark(&sm->registry.rows, index, ACL_CHANGED);
    sm->registry.acl_index = index;
}

static enum sm_reason conflict_of(const struct omap_node *rows, const struct acl_item *item)
{
    struct acl_item other;
    const raft_index created =
        acl_get(rows, item->table, item->id, &other) ? other.create_index : 0;

    if (created != item->create_index) {
        return item->create_index == 0 ? SM_KEY_EXISTS : SM_KEY_MISSING;
    }
    const bool is_taken = acl_find(rows, item->table, item->fields[ACL_HANDLE], &other) &&
                          !rk_uuid_equal(&other.id, &item->id);
    return is_taken ? SM_KEY_EXISTS : SM_DONE;
}

/* Below feature level 6, an expired token stays until its room is needed. */
static bool room_make(struct registry *registry, const struct acl_item *item)
{
    struct omap *rows = &registry->rows;
    const uint32_t limit = item->table == ACL_TOKENS ? ACL_BASIC_TOKENS_MAX : ACL_POLICIES_MAX;
    struct acl_item old = {.table = ACL_TOKENS};

    if (item->create_index > 0 || acl_count(rows->root, item->table) < limit) {
        return true;
    }
    while (item->table == ACL_TOKENS && acl_next(rows->root, ACL_TOKENS, old.id, &old)) {
        if (acl_token_has_expired(&old, acl_token_ms(item, ACL_TOKEN_CREATED))) {
            acl_remove(rows, &registry->orders, ACL_TOKENS, old.id);
            return true;
        }
    }
    return false;
}

static void set_apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                      struct sm_result *ret)
{
    struct acl_item item = item_of(command->acl.table, command->acl.id, command->acl.record);

    item.create_index = command->acl.index;
    ret->reason = conflict_of(sm->registry.rows.root, &item);
    if (ret->reason == SM_DONE && !room_make(&sm->registry, &item)) {
        ret->reason = SM_TOO_MANY_SERVICES;
    }
    if (ret->reason == SM_DONE) {
        acl_put(&sm->registry.rows, &sm->registry.orders, place->index, &item);
        note_change(sm, place->index);
    }
}

static bool lacks_method(const struct omap_node *rows, const struct acl_item *item)
{
    struct acl_item method;

    if (item->table == ACL_BINDING_RULES) {
        return !acl_find(rows, ACL_METHODS, item->fields[ACL_BINDING_METHOD], &method);
    }
    return item->table == ACL_TOKENS && acl_token_is_orphan(rows, item);
}

static void put_apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                      struct sm_result *ret)
{
    struct acl_item item = item_of(command->acl.table, command->acl.id, command->acl.record);
    struct omap *rows = &sm->registry.rows;

    item.create_index = command->acl.index;
    if (!acl_keeps_secrets(rows->root)) {
        item.fields[ACL_TOKEN_SECRET].size = 0;
    }
    ret->reason = lacks_method(rows->root, &item) ? SM_KEY_MISSING : conflict_of(rows->root, &item);
    if (ret->reason == SM_DONE && item.create_index == 0 &&
        acl_count(rows->root, item.table) >= acl_table_limit(item.table)) {
        ret->reason = SM_TOO_MANY_SERVICES;
    }
    if (ret->reason == SM_DONE) {
        acl_put(rows, &sm->registry.orders, place->index, &item);
        note_change(sm, place->index);
    }
}

static void binding_rules_remove(struct registry *registry, const struct acl_item *method)
{
    struct omap *rows = &registry->rows;
    struct acl_item rule = {.table = ACL_BINDING_RULES};

    while (acl_next(rows->root, ACL_BINDING_RULES, rule.id, &rule)) {
        if (rk_bytes_compare(rule.fields[ACL_BINDING_METHOD], method->fields[ACL_HANDLE]) == 0) {
            acl_remove(rows, &registry->orders, ACL_BINDING_RULES, rule.id);
        }
    }
}

/* An auth method can have too many tokens for one entry. They become orphans, which ACL_PURGE removes. */
static void delete_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    struct omap *rows = &sm->registry.rows;
    struct acl_item item;
    const bool exists = acl_get(rows->root, command->acl.table, command->acl.id, &item);

    if (exists && command->acl.index != 0 && command->acl.index != item.modify_index &&
        sm_rules_at(sm->feature_level).checks_acl_deletions) {
        ret->reason = SM_STALE_INDEX;
        return;
    }
    if (exists && command->acl.table == ACL_METHODS) {
        binding_rules_remove(&sm->registry, &item);
    }
    acl_remove(rows, &sm->registry.orders, command->acl.table, command->acl.id);
    note_change(sm, place->index);
}

static void builtins_put(struct registry *registry, raft_index index, const struct acl_item *first,
                         struct rk_bytes management)
{
    const struct acl_item policy = item_of(ACL_POLICIES, acl_management_id, management);
    const struct acl_item anonymous = {
        .table = ACL_TOKENS,
        .id = acl_anonymous_id,
        .fields = {[ACL_DESCRIPTION] = REGISTRY_BYTES("Anonymous Token"),
                   [ACL_TOKEN_CREATED] = first->fields[ACL_TOKEN_CREATED]}};

    acl_put(&registry->rows, &registry->orders, index, &policy);
    acl_put(&registry->rows, &registry->orders, index, &anonymous);
}

/* The token is stored even if the table is full, because a bootstrap is how operators regain access. */
static void bootstrap_apply(struct sm *sm, const struct sm_place *place,
                            const struct sm_command *command, struct sm_result *ret)
{
    const struct acl_item token = item_of(ACL_TOKENS, command->acl.id, command->acl.record);
    struct omap *rows = &sm->registry.rows;

    ret->modify_index = acl_mark_index(rows->root, ACL_BOOTSTRAPPED);
    ret->reason =
        ret->modify_index == command->acl.index ? conflict_of(rows->root, &token) : SM_STALE_INDEX;
    if (ret->reason != SM_DONE) {
        return;
    }
    if (ret->modify_index == 0) {
        builtins_put(&sm->registry, place->index, &token, command->acl.management);
    }
    acl_put(rows, &sm->registry.orders, place->index, &token);
    acl_mark(rows, place->index, ACL_BOOTSTRAPPED);
    note_change(sm, place->index);
}

bool sm_command_shows_tokens(struct rk_bytes command)
{
    const uint8_t type = command.size > 0 ? *sm_command_unannotated(command).data : 0;
    struct sm_command decoded;
    struct omap_entry row;

    if (type != SM_COMMAND_RESTORE_RECORD) {
        return type == SM_COMMAND_ACL_BOOTSTRAP || type == SM_COMMAND_ACL_LOGIN ||
               type == SM_COMMAND_GUARDED;
    }
    if (sm_command_decode(command, &decoded) != RK_OK ||
        decoded.restore.record_type != SM_IMAGE_REGISTRY) {
        return false;
    }
    while (sm_image_entry_next(&decoded.restore.body, &row) == RK_OK) {
        if (row.key.size > 0 && *row.key.data == ACL_ROW) {
            return true;
        }
    }
    return false;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    char id[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&command->acl.id, id);
    rk_json_member_text(
        json, command->acl.table == ACL_TOKENS ? "accessor" : acl_table_name(command->acl.table),
        id);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const bool is_logout = command->type == SM_COMMAND_ACL_REMOVE &&
                           command->acl.table == ACL_TOKENS &&
                           rk_uuid_equal(&command->acl.id, &auth->rights->accessor) &&
                           !rk_uuid_equal(&command->acl.id, &acl_anonymous_id);

    return is_logout || sm_authorize_write(auth, ACL_ACL, REGISTRY_BYTES(""));
}

/* Several types have the same name in the audit log. */
static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    const char *what = command->acl.record.size > 0 ? "acl-set" : "acl-delete";

    if (command->type == SM_COMMAND_ACL_BOOTSTRAP || command->type == SM_COMMAND_ACL_LOGIN) {
        what = sm_kind_of(command)->name;
    }
    sm_audit_id(texts, what, &command->acl.id, REGISTRY_BYTES(""));
}

/* Only logins count towards max-state-size, so that a full cluster can still grant the right to delete
 * data. */
static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    if (command->type == SM_COMMAND_ACL_LOGIN) {
        uint8_t key[1 + RK_UUID_SIZE] = {ACL_ROW};
        memcpy(&key[1], command->acl.id.bytes, RK_UUID_SIZE);
        sm_growth_write(growth, SM_IMAGE_REGISTRY, (struct rk_bytes){key, sizeof(key)},
                        growth->encoded_size);
    }
}

#define KIND(name_, apply_)                                                               \
    .name = (name_), .encode = encode, .decode = decode, .apply = (apply_), .show = show, \
    .keys = SM_KEYS_UNTOUCHED, .audit = audit, .measure = measure
#define EDIT(name_, apply_) KIND(name_, apply_), .authorize = authorize

const struct sm_command_kind sm_kind_acl_bootstrap = {KIND("acl-bootstrap", bootstrap_apply),
                                                      .authorize = sm_authorize_nobody};
const struct sm_command_kind sm_kind_acl_login = {KIND("acl-login", put_apply),
                                                  .authorize = sm_authorize_nobody};
const struct sm_command_kind sm_kind_acl_set = {EDIT("acl-set", set_apply)};
const struct sm_command_kind sm_kind_acl_delete = {EDIT("acl-delete", delete_apply)};
const struct sm_command_kind sm_kind_acl_put_basic = {EDIT("acl-put-basic", put_apply)};
const struct sm_command_kind sm_kind_acl_put = {EDIT("acl-put", put_apply)};
const struct sm_command_kind sm_kind_acl_put_9 = {EDIT("acl-put-9", put_apply)};
const struct sm_command_kind sm_kind_acl_put_10 = {EDIT("acl-put-10", put_apply)};
const struct sm_command_kind sm_kind_acl_remove = {EDIT("acl-remove", delete_apply)};

/* --- ACL_CONFIG --- */

static void config_encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[CONFIG_SIZE];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u32(&fixed[4], command->acl_keeps_secrets);
    rk_buf_append(buf, fixed, sizeof(fixed));
}

static enum rk_status config_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size != CONFIG_SIZE || rk_le_u32(&bytes.data[4]) > 1) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_ACL_CONFIG,
                               .acl_keeps_secrets = rk_le_u32(&bytes.data[4]) == 1};
    return RK_OK;
}

static void config_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    (void)ret;
    if (command->acl_keeps_secrets) {
        acl_mark(&sm->registry.rows, place->index, ACL_SECRETS_KEPT);
    } else {
        acl_unmark(&sm->registry.rows, ACL_SECRETS_KEPT);
    }
    note_change(sm, place->index);
}

static void config_show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_bool(json, "readable_secrets", command->acl_keeps_secrets);
}

static void config_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, "acl-readable-secrets",
             command->acl_keeps_secrets ? REGISTRY_BYTES("on") : REGISTRY_BYTES("off"));
}

const struct sm_command_kind sm_kind_acl_config = {
    .name = "acl-config",
    .encode = config_encode,
    .decode = config_decode,
    .apply = config_apply,
    .show = config_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = config_audit,
    .measure = measure,
};

/* --- ACL_PURGE --- */

static void purge_encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[PURGE_FIXED_SIZE];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u64(&fixed[4], command->acl_purge.wall_ms);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, command->acl_purge.accessors.data, command->acl_purge.accessors.size);
}

static enum rk_status purge_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint32_t size = bytes.size - PURGE_FIXED_SIZE;

    if (bytes.size < PURGE_FIXED_SIZE || size % RK_UUID_SIZE != 0 ||
        size / RK_UUID_SIZE > SM_ACL_PURGE_MAX) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){
        .type = SM_COMMAND_ACL_PURGE,
        .acl_purge = {.wall_ms = rk_le_u64(&bytes.data[4]),
                      .accessors = sm_command_part(bytes, PURGE_FIXED_SIZE, size)}};
    return RK_OK;
}

/* Each token is checked again, because its accessor may have been reused since the leader saw it. */
static void purge_apply(struct sm *sm, const struct sm_place *place,
                        const struct sm_command *command, struct sm_result *ret)
{
    struct rk_bytes accessors = command->acl_purge.accessors;
    struct omap *rows = &sm->registry.rows;
    struct acl_item token;
    bool has_changed = false;

    (void)ret;
    while (acl_link_next(rows->root, ACL_TOKENS, &accessors, &token)) {
        if (!acl_token_is_valid(rows->root, &token, command->acl_purge.wall_ms)) {
            acl_remove(rows, &sm->registry.orders, ACL_TOKENS, token.id);
            has_changed = true;
        }
    }
    if (has_changed) {
        note_change(sm, place->index);
    }
}

static void purge_show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "tokens", command->acl_purge.accessors.size / RK_UUID_SIZE);
}

const struct sm_command_kind sm_kind_acl_purge = {
    .name = "acl-purge",
    .encode = purge_encode,
    .decode = purge_decode,
    .apply = purge_apply,
    .show = purge_show,
    .is_internal = true,
};
