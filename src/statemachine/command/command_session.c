/* command_session.c -- creates, destroys and renews sessions.
 *
 *     2 u16 options, for a tied session: 1 its node must be in the registry
 *     4 id, 16 bytes
 *    20 record (session.c), only for a creation */
#include <string.h>

#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/key_visitor.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = SM_COMMAND_HEAD_SIZE + RK_UUID_SIZE, NEEDS_NODE = 1 };

static bool is_tied(enum sm_command_type type)
{
    return type == SM_COMMAND_SESSION_CREATE_TIED || type == SM_COMMAND_SESSION_CREATE_REMOTE;
}

static bool creates(enum sm_command_type type)
{
    return type == SM_COMMAND_SESSION_CREATE || is_tied(type);
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, command->session.needs_node ? NEEDS_NODE : 0);
    memcpy(&fixed[4], command->session.id.bytes, RK_UUID_SIZE);
    rk_buf_append(buf, fixed, sizeof(fixed));
    if (creates(command->type)) {
        session_record_encode(&command->session.record, buf);
    }
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    struct session_record record = {.behavior = SESSION_RELEASE};

    if (bytes.size < FIXED_SIZE || (!creates(type) && bytes.size != FIXED_SIZE)) {
        return RK_CORRUPT;
    }
    if (creates(type) &&
        session_record_decode(sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE),
                              &record) != RK_OK) {
        return RK_CORRUPT;
    }
    if ((record.host.size > 0) != is_tied(type)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = type};
    memcpy(ret->session.id.bytes, &bytes.data[4], RK_UUID_SIZE);
    ret->session.record = record;
    ret->session.needs_node = rk_le_u16(&bytes.data[2]) == NEEDS_NODE;
    return RK_OK;
}

static void create(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                   struct sm_result *ret)
{
    const struct sm_command_session *session = &command->session;
    struct rk_buf record;

    if (omap_total(sm->sessions.root).count >= SM_SESSIONS_MAX ||
        sm_session_exists(sm, &session->id)) {
        ret->reason = SM_TOO_MANY_SESSIONS;
        return;
    }
    if (sm_ties_has_member(&session->record) && sm_catalog_is_critical(sm, session->record.node)) {
        ret->reason = SM_CHECK_IS_CRITICAL;
        return;
    }
    rk_buf_init(&record, SESSION_RECORD_SIZE_MAX);
    session_record_encode(&session->record, &record);
    struct omap_entry entry = {.key = {.data = session->id.bytes, .size = RK_UUID_SIZE},
                               .value = rk_buf_bytes(&record),
                               .create_index = place->index,
                               .modify_index = place->index,
                               .lock_index = place->index};
    entry.flags = sm_session_ends_ms(&entry, place->time_ms);
    sm_session_put(sm, &entry, 0);
    rk_buf_done(&record);
    sm_ties_add(sm, &session->record, &session->id);
    sm->session_index = place->index;
    ret->modify_index = place->index;
    rk_buf_append(&ret->body, session->id.bytes, RK_UUID_SIZE);
}

static void create_tied(struct sm *sm, const struct sm_place *place,
                        const struct sm_command *command, struct sm_result *ret)
{
    const struct registry_root root = sm_registry(sm);
    struct sm_command found = *command;
    struct registry_item node;

    if (found.session.needs_node && !registry_get(&root, REGISTRY_NODE, found.session.record.node,
                                                  (struct rk_bytes){0}, &node)) {
        ret->reason = SM_NODE_UNKNOWN;
        return;
    }
    ret->reason = sm_ties_find(sm, &found.session.record,
                               command->type == SM_COMMAND_SESSION_CREATE_REMOTE, &ret->body);
    if (ret->reason == SM_DONE) {
        create(sm, place, &found, ret);
    }
}

static void destroy(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                    struct sm_result *ret)
{
    (void)ret;
    sm_session_end(sm, place, &command->session.id);
}

static void renew(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct omap_entry entry;

    if (!sm_session_find(sm, &command->session.id, &entry) || entry.flags == SM_SESSION_OVERDUE) {
        ret->reason = SM_SESSION_UNKNOWN;
        return;
    }
    const uint64_t before_ms = entry.flags;
    entry.flags = sm_session_ends_ms(&entry, place->time_ms);
    entry.lock_index = place->index;
    sm_session_put(sm, &entry, before_ms);
    ret->modify_index = entry.modify_index;
    rk_buf_append(&ret->body, entry.value.data, entry.value.size);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct session_record *record = &command->session.record;

    if (creates(command->type)) {
        sm_show_bytes(json, "node", record->node);
        sm_show_bytes(json, "name", record->name);
        rk_json_member_u64(json, "ttl_ms", record->ttl_ms);
    }
    sm_show_session(json, &command->session.id);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    char text[RK_UUID_TEXT_SIZE];
    const struct rk_bytes asked = {.data = (const uint8_t *)text, .size = sizeof(text) - 1};
    struct sm_session session;

    if (creates(command->type)) {
        return sm_authorize_write(auth, ACL_SESSION, command->session.record.node);
    }
    rk_uuid_format(&command->session.id, text);
    return sm_session_get(auth->root, &command->session.id, &session)
               ? sm_authorize_found(auth, ACL_SESSION, session.record.node, asked, ACL_WRITE)
               : sm_authorize_unknown(auth, ACL_SESSION, asked);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit_id(texts, creates(command->type) ? "session-create" : sm_kind_of(command)->name,
                &command->session.id, command->session.record.node);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    if (creates(command->type)) {
        sm_growth_write(growth, SM_IMAGE_SESSIONS,
                        (struct rk_bytes){command->session.id.bytes, RK_UUID_SIZE},
                        growth->encoded_size - FIXED_SIZE);
    }
}

static bool destroy_visit_keys(const struct sm_key_visitor *visitor,
                               const struct sm_command *command)
{
    const struct rk_uuid *id = &command->session.id;
    struct rk_bytes key = {.size = 0};
    struct sm_session session;

    if (!sm_session_get(visitor->root, id, &session) || session.record.behavior != SESSION_DELETE) {
        return true;
    }
    while (sm_lock_next_of(visitor->root, id, &key)) {
        if (!sm_visit_deletion(visitor, key, SM_DELETION_KEY)) {
            return false;
        }
    }
    return true;
}

#define KIND(name_, apply_, cause_, keys_)                                                       \
    .name = (name_), .may_be_once = true, .cause = (cause_), .encode = encode, .decode = decode, \
    .apply = (apply_), .show = show, .keys = (keys_), .authorize = authorize, .audit = audit,    \
    .measure = measure
#define PLAIN(verb, keys_) KIND("session-" #verb, verb, SM_CAUSE_SESSION_DESTROY, keys_)
#define TIED(name_)        KIND(name_, create_tied, SM_CAUSE_CHECK, SM_KEYS_UNTOUCHED)

const struct sm_command_kind sm_kind_session_create = {PLAIN(create, SM_KEYS_UNTOUCHED)};
const struct sm_command_kind sm_kind_session_destroy = {PLAIN(destroy, SM_KEYS_DELETED),
                                                        .visit_keys = destroy_visit_keys};
const struct sm_command_kind sm_kind_session_renew = {PLAIN(renew, SM_KEYS_UNTOUCHED)};
const struct sm_command_kind sm_kind_session_create_tied = {TIED("session-create-tied"),
                                                            .options = NEEDS_NODE};
/* For a caller on another host, whose checks take precedence over those of the member that took the request. */
const struct sm_command_kind sm_kind_session_create_remote = {TIED("session-create-remote")};
