/* command_extra.c -- user events, network coordinates and prepared queries (src/registry/extra.h).
 *
 *    4 name: an event's ID, a coordinate's node, a query's ID
 *      record; of a query's deletion empty
 *
 * Only the two extended query commands may carry the record fields of feature level 6. The extended creation also
 * rejects an ID that is in use, because the client may have chosen it.
 *
 * Each of these is u32 size and its bytes. Records: src/registry/record.h.
 */
#include "registry/extra.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static bool record_read(const struct sm_command *command, struct registry_record *ret)
{
    const enum registry_kind kind = command->type == SM_COMMAND_EVENT_FIRE ? REGISTRY_EVENT
                                    : command->type == SM_COMMAND_COORDINATE_SET
                                        ? REGISTRY_COORDINATE
                                        : REGISTRY_QUERY;

    return registry_record_read(kind, command->extra.record, ret) &&
           (kind != REGISTRY_QUERY || !registry_query_is_extended(ret) ||
            command->type == SM_COMMAND_QUERY_CREATE_EXTENDED ||
            command->type == SM_COMMAND_QUERY_UPDATE_EXTENDED);
}

static struct registry_record record_of(const struct sm_command *command)
{
    struct registry_record record;
    const bool is_legal = record_read(command, &record);

    RK_ASSERT(is_legal); /* validated during decoding */
    return record;
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, 0);
    rk_buf_append(buf, head, sizeof(head));
    registry_part_put(buf, command->extra.name);
    registry_part_put(buf, command->extra.record);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct rk_bytes rest =
        sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
    struct sm_command it = {.type = (enum sm_command_type)bytes.data[0]};
    struct registry_record record;

    if (!registry_part_take(&rest, &it.extra.name) ||
        !registry_part_take(&rest, &it.extra.record) || rest.size > 0 ||
        !registry_name_is_legal(it.extra.name) || !record_read(&it, &record) ||
        (it.type == SM_COMMAND_QUERY_DELETE && it.extra.record.size > 0)) {
        return RK_CORRUPT;
    }
    *ret = it;
    return RK_OK;
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    const struct registry_record record = record_of(command);

    sm_audit(texts, sm_kind_of(command)->name,
             record.kind == REGISTRY_EVENT ? registry_text(&record, REGISTRY_EVENT_NAME)
                                           : command->extra.name);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    const struct registry_root *root = &growth->root->registry;
    const enum registry_kind kind = record_of(command).kind;
    struct registry_extra row = {.name = command->extra.name};

    /* In a full table, a new event replaces the oldest one. */
    if (kind == REGISTRY_EVENT && registry_extras_count(root, kind) >= REGISTRY_EVENTS_MAX) {
        (void)registry_extra_next(root, kind, nothing, &row);
    }
    if (command->type != SM_COMMAND_QUERY_DELETE) {
        sm_growth_register(growth, kind, row.name, nothing, command->extra.record.size);
    }
}

/* --- events --- */

static void event_apply(struct sm *sm, const struct sm_place *place,
                        const struct sm_command *command, struct sm_result *ret)
{
    registry_event_append(&sm->registry, place->index, command->extra.record);
    rk_buf_append(&ret->body, command->extra.record.data, command->extra.record.size);
}

static void event_show(const struct sm_command *command, struct rk_json *json)
{
    const struct registry_record event = record_of(command);

    sm_show_bytes(json, "id", command->extra.name);
    sm_show_bytes(json, "name", registry_text(&event, REGISTRY_EVENT_NAME));
    sm_show_value(json, registry_text(&event, REGISTRY_EVENT_PAYLOAD));
}

static bool event_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct registry_record event;

    return record_read(command, &event) &&
           sm_authorize_write(auth, ACL_EVENT, registry_text(&event, REGISTRY_EVENT_NAME));
}

/* --- coordinates --- */

static bool node_exists(const struct sm_root *root, struct rk_bytes name)
{
    struct registry_item registered;
    struct sm_node member;

    return sm_node_get(root, name, &member) ||
           registry_get(&root->registry, REGISTRY_NODE, name, nothing, &registered);
}

/* The coordinate of a deregistered node is hidden, and is evicted only when the table is full. */
static bool coordinate_room_make(struct sm *sm, raft_index index, struct rk_bytes node)
{
    const struct sm_root root = sm_view(sm);
    struct registry_extra found;

    if (registry_extras_count(&root.registry, REGISTRY_COORDINATE) < REGISTRY_COORDINATES_MAX ||
        registry_extra_get(&root.registry, REGISTRY_COORDINATE, node, &found)) {
        return true;
    }
    found.name = nothing;
    while (registry_extra_next(&root.registry, REGISTRY_COORDINATE, found.name, &found)) {
        if (!node_exists(&root, found.name)) {
            registry_extra_remove(&sm->registry, index, &found);
            return true;
        }
    }
    return false;
}

static void coordinate_apply(struct sm *sm, const struct sm_place *place,
                             const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_command_extra *it = &command->extra;
    const struct sm_root root = sm_view(sm);

    if (!node_exists(&root, it->name)) {
        ret->reason = SM_NODE_UNKNOWN;
    } else if (!coordinate_room_make(sm, place->index, it->name)) {
        ret->reason = SM_TOO_MANY_SERVICES;
    } else {
        registry_extra_put(&sm->registry, place->index, REGISTRY_COORDINATE, it->name, it->record);
    }
}

static void coordinate_show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "node", command->extra.name);
}

static bool coordinate_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_NODE, command->extra.name);
}

/* --- queries --- */

static bool session_exists(const struct sm *sm, struct rk_bytes session)
{
    char text[REGISTRY_NAME_SIZE_MAX + 1] = "";
    struct rk_uuid id;

    rk_bytes_copy(text, session);
    return session.size == RK_UUID_TEXT_SIZE - 1 && rk_uuid_parse(text, &id) == RK_OK &&
           sm_session_exists(sm, &id);
}

/* Queries are executed by ID or name, so a name must differ from every other query's name and ID. */
static bool name_is_taken(const struct registry_root *root, struct rk_bytes id,
                          const struct registry_record *query)
{
    const struct rk_bytes name = registry_text(query, REGISTRY_QUERY_NAME);
    struct registry_extra other;

    return registry_query_is_named(query) &&
           (registry_query_find(root, REGISTRY_QUERY_NAME, name, &other) ||
            registry_extra_get(root, REGISTRY_QUERY, name, &other)) &&
           rk_bytes_compare(other.name, id) != 0;
}

/* Stores the query with the token of the query that it replaces. Returns false if there is no such token. */
static bool put_keeping_token(struct sm *sm, raft_index index, struct rk_bytes id,
                              struct registry_record *query)
{
    const struct registry_root root = registry_view(&sm->registry);
    struct registry_extra old;
    struct rk_buf record;

    if (!registry_extra_get(&root, REGISTRY_QUERY, id, &old) ||
        registry_text(&old.record, REGISTRY_QUERY_TOKEN).size == 0) {
        return false;
    }
    query->fields[REGISTRY_QUERY_TOKEN] = old.record.fields[REGISTRY_QUERY_TOKEN];
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(query, &record);
    registry_extra_put(&sm->registry, index, REGISTRY_QUERY, id, rk_buf_bytes(&record));
    rk_buf_done(&record);
    return true;
}

static void query_put(struct sm *sm, raft_index index, const struct sm_command *command,
                      struct sm_result *ret)
{
    const struct sm_command_extra *it = &command->extra;
    const struct registry_root root = registry_view(&sm->registry);
    struct registry_record query = record_of(command);
    const struct rk_bytes session = registry_text(&query, REGISTRY_QUERY_SESSION);

    if (session.size > 0 && !session_exists(sm, session)) {
        ret->reason = SM_SESSION_UNKNOWN;
    } else if (name_is_taken(&root, it->name, &query)) {
        ret->reason = SM_KEY_EXISTS;
    } else if (registry_query_keeps_token(&query)) {
        ret->reason = put_keeping_token(sm, index, it->name, &query) ? SM_DONE : SM_NOT_HOLDER;
    } else {
        registry_extra_put(&sm->registry, index, REGISTRY_QUERY, it->name, it->record);
        rk_buf_append(&ret->body, it->name.data, it->name.size);
    }
}

static void query_create(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    const struct registry_root root = registry_view(&sm->registry);
    const struct rk_bytes id = command->extra.name;
    struct registry_extra other;

    if (command->type == SM_COMMAND_QUERY_CREATE_EXTENDED &&
        (registry_extra_get(&root, REGISTRY_QUERY, id, &other) ||
         registry_query_find(&root, REGISTRY_QUERY_NAME, id, &other))) {
        ret->reason = SM_STALE_INDEX;
    } else if (registry_extras_count(&root, REGISTRY_QUERY) >= REGISTRY_QUERIES_MAX) {
        ret->reason = SM_TOO_MANY_SERVICES;
    } else {
        query_put(sm, place->index, command, ret);
    }
}

static void query_change(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    const struct registry_root root = registry_view(&sm->registry);
    struct registry_extra old;

    if (!registry_extra_get(&root, REGISTRY_QUERY, command->extra.name, &old)) {
        ret->reason = SM_KEY_MISSING;
    } else if (command->type == SM_COMMAND_QUERY_DELETE) {
        registry_extra_remove(&sm->registry, place->index, &old);
    } else {
        query_put(sm, place->index, command, ret);
    }
}

static void query_show(const struct sm_command *command, struct rk_json *json)
{
    const struct registry_record query = record_of(command);

    sm_show_bytes(json, "id", command->extra.name);
    if (command->type != SM_COMMAND_QUERY_DELETE) {
        sm_show_bytes(json, "name", registry_text(&query, REGISTRY_QUERY_NAME));
        sm_show_bytes(json, "service", registry_text(&query, REGISTRY_QUERY_SERVICE));
    }
}

/* A query template matches every name that starts with its own name. `id` is NULL for a definition from the
 * caller. Otherwise it is the ID by which a stored query was found, and a denial must not reveal that
 * query's name. */
static bool authorize_definition(const struct sm_authorizer *auth,
                                 const struct registry_record *query, const struct rk_bytes *id)
{
    uint8_t room[REGISTRY_NAME_SIZE_MAX];
    const struct rk_bytes name = acl_query_name(registry_text(query, REGISTRY_QUERY_NAME), room);

    if (id != NULL && !sm_authorize_found(auth, ACL_QUERY, name, *id, ACL_WRITE)) {
        return false;
    }
    return registry_text(query, REGISTRY_QUERY_TEMPLATE).size > 0
               ? sm_authorize_write_all(auth, ACL_QUERY, name)
               : sm_authorize_write(auth, ACL_QUERY, name);
}

static bool query_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct registry_record query;
    struct registry_extra old;

    if (command->type != SM_COMMAND_QUERY_DELETE &&
        !(registry_record_read(REGISTRY_QUERY, command->extra.record, &query) &&
          authorize_definition(auth, &query, NULL))) {
        return false;
    }
    /* Reusing the stored token in a new definition grants that token's rights, so it requires acl:write. */
    if (command->type == SM_COMMAND_QUERY_UPDATE_EXTENDED && registry_query_keeps_token(&query) &&
        !sm_authorize_write(auth, ACL_ACL, nothing)) {
        return false;
    }
    return registry_extra_get(&auth->root->registry, REGISTRY_QUERY, command->extra.name, &old)
               ? authorize_definition(auth, &old.record, &command->extra.name)
               : sm_authorize_unknown(auth, ACL_QUERY, command->extra.name);
}

void sm_queries_drop(struct sm *sm, raft_index index, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];
    const struct rk_bytes session = {.data = (const uint8_t *)text, .size = sizeof(text) - 1};
    struct registry_root root = registry_view(&sm->registry);
    struct registry_extra query;

    rk_uuid_format(id, text);
    while (registry_query_find(&root, REGISTRY_QUERY_SESSION, session, &query)) {
        registry_extra_remove(&sm->registry, index, &query);
        root = registry_view(&sm->registry);
    }
}

#define KIND(name_, apply_, table)   \
    {.name = (name_),                \
     .may_be_once = true,            \
     .encode = encode,               \
     .decode = decode,               \
     .apply = (apply_),              \
     .show = table##_show,           \
     .keys = SM_KEYS_UNTOUCHED,      \
     .authorize = table##_authorize, \
     .audit = audit,                 \
     .measure = measure}

const struct sm_command_kind sm_kind_event_fire = KIND("event-fire", event_apply, event);
const struct sm_command_kind sm_kind_coordinate_set =
    KIND("coordinate-set", coordinate_apply, coordinate);
const struct sm_command_kind sm_kind_query_create = KIND("query-create", query_create, query);
const struct sm_command_kind sm_kind_query_update = KIND("query-update", query_change, query);
const struct sm_command_kind sm_kind_query_delete = KIND("query-delete", query_change, query);
const struct sm_command_kind sm_kind_query_create_extended =
    KIND("query-create", query_create, query);
const struct sm_command_kind sm_kind_query_update_extended =
    KIND("query-update", query_change, query);
