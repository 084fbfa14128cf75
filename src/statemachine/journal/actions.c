/* actions.c -- decides which commands of people and pipelines are events, and describes them. */
#include "base/min.h"
#include "registry/check.h"
#include "statemachine/apps/record.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

/* -- which commands are actions -- */

/* Each table has three consecutive actions. */
static enum journal_action acl_action(const struct sm_command_acl *acl)
{
    const enum journal_action create = acl->table == ACL_TOKENS     ? JOURNAL_TOKEN_CREATE
                                       : acl->table == ACL_POLICIES ? JOURNAL_POLICY_CREATE
                                       : acl->table == ACL_ROLES    ? JOURNAL_ROLE_CREATE
                                       : acl->table == ACL_METHODS  ? JOURNAL_METHOD_CREATE
                                                                    : JOURNAL_RULE_CREATE;

    return create + (acl->record.size == 0 ? 2 : acl->index != 0);
}

static enum journal_action control_action(enum sm_app_action action)
{
    static const enum journal_action actions[] = {
        [SM_APP_PROMOTE] = JOURNAL_APP_PROMOTE,   [SM_APP_PROMOTE_ALL] = JOURNAL_APP_PROMOTE,
        [SM_APP_ABORT] = JOURNAL_APP_ABORT,       [SM_APP_RETRY] = JOURNAL_APP_RETRY,
        [SM_APP_ROLLBACK] = JOURNAL_APP_ROLLBACK, [SM_APP_HOTFIX] = JOURNAL_APP_HOTFIX};

    return actions[action];
}

static enum journal_action history_action(const struct sm_command_versions_config *config)
{
    if ((config->fields & SM_VERSIONS_FIELD_ENABLED) == 0) {
        return JOURNAL_HISTORY_CONFIGURE;
    }
    return config->is_enabled ? JOURNAL_HISTORY_ENABLE : JOURNAL_HISTORY_DISABLE;
}

static enum journal_action drain_action(struct rk_bytes check_id, bool is_start)
{
    if (rk_bytes_has_prefix(check_id, REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE ":"))) {
        return is_start ? JOURNAL_INSTANCE_DRAIN : JOURNAL_INSTANCE_UNDRAIN;
    }
    if (rk_bytes_compare(check_id, REGISTRY_BYTES(REGISTRY_NODE_MAINTENANCE)) == 0) {
        return is_start ? JOURNAL_MACHINE_DRAIN : JOURNAL_MACHINE_UNDRAIN;
    }
    return JOURNAL_NO_ACTION;
}

/* A registration that brings an instance along only repeats an earlier drain. */
static struct rk_bytes lone_check_of(const struct registry_registration *registration)
{
    struct rk_bytes rest = registration->checks;
    struct rk_bytes record;
    struct rk_bytes id;

    return registration->service_id.size == 0 && registry_check_next(&rest, &id, &record)
               ? id
               : REGISTRY_BYTES("");
}

enum journal_action journal_action_of(const struct sm_command *command)
{
    switch ((int)command->type) {
    case SM_COMMAND_APP_SET:
        return command->app_set.record.size > 0 ? JOURNAL_APP_SET : JOURNAL_APP_DELETE;
    case SM_COMMAND_APP_CONTROL:
        return control_action(command->app_control.action);
    case SM_COMMAND_APP_FREEZE:
        return command->app_freeze.is_lifted ? JOURNAL_APP_UNFREEZE : JOURNAL_APP_FREEZE;
    case SM_COMMAND_ACL_SET:
    case SM_COMMAND_ACL_DELETE:
    case SM_COMMAND_ACL_PUT_BASIC:
    case SM_COMMAND_ACL_PUT:
    case SM_COMMAND_ACL_PUT_9:
    case SM_COMMAND_ACL_PUT_10:
    case SM_COMMAND_ACL_REMOVE:
        return acl_action(&command->acl);
    case SM_COMMAND_ACL_BOOTSTRAP:
        return JOURNAL_ACL_BOOTSTRAP;
    case SM_COMMAND_ACL_CONFIG:
        return JOURNAL_READABLE_SECRETS;
    case SM_COMMAND_SCHEMA:
    case SM_COMMAND_SCHEMA_EXTENDED:
        return command->schema.text.size > 0 ? JOURNAL_SCHEMA_SET : JOURNAL_SCHEMA_DELETE;
    case SM_COMMAND_SECRET_ADD:
        return JOURNAL_SECRET_ADD;
    case SM_COMMAND_SECRET_REMOVE:
        return JOURNAL_SECRET_REMOVE;
    case SM_COMMAND_QUOTA_SET:
        return JOURNAL_QUOTA_SET;
    case SM_COMMAND_QUOTA_DELETE:
        return JOURNAL_QUOTA_DELETE;
    case SM_COMMAND_VERSIONS_CONFIG:
        return history_action(&command->versions_config);
    case SM_COMMAND_KV_FORGET:
        return JOURNAL_HISTORY_ERASE;
    case SM_COMMAND_MAINTENANCE:
        return command->maintenance.record.size > 0 ? JOURNAL_SERVICE_DRAIN
                                                    : JOURNAL_SERVICE_UNDRAIN;
    case SM_COMMAND_REGISTER:
    case SM_COMMAND_REGISTER_DISPLACING:
    case SM_COMMAND_REGISTER_KEPT:
    case SM_COMMAND_CATALOG_REGISTER:
        return drain_action(lone_check_of(&command->registration), true);
    case SM_COMMAND_DEREGISTER:
    case SM_COMMAND_CATALOG_DEREGISTER:
        return command->deregister.kind == REGISTRY_CHECK
                   ? drain_action(command->deregister.id, false)
                   : JOURNAL_NO_ACTION;
    default:
        return JOURNAL_NO_ACTION;
    }
}

/* -- their objects, in the state before the command -- */

struct journal_event journal_drain_event(const struct registry_root *root, struct rk_bytes node,
                                         struct rk_bytes check_id, bool is_start)
{
    enum { PREFIX_SIZE = sizeof(REGISTRY_SERVICE_MAINTENANCE ":") - 1 };
    struct journal_event event = {.action = drain_action(check_id, is_start), .name = node};
    struct registry_item instance;

    if (event.action != JOURNAL_INSTANCE_DRAIN && event.action != JOURNAL_INSTANCE_UNDRAIN) {
        return event;
    }
    event.node = node;
    event.id = sm_command_part(check_id, PREFIX_SIZE, check_id.size - PREFIX_SIZE);
    if (!registry_get(root, REGISTRY_SERVICE, node, event.id, &instance)) {
        return (struct journal_event){.action = JOURNAL_NO_ACTION};
    }
    event.name = registry_text(&instance.record, REGISTRY_SERVICE_NAME);
    return event;
}

/* Logins are no events, because every start of a program may be one. So neither are logouts. */
static void acl_describe(const struct sm *sm, const struct sm_command_acl *acl,
                         struct journal_event *event, char id[RK_UUID_TEXT_SIZE])
{
    struct acl_item item = {.table = acl->table};
    const bool exists = acl->record.size > 0
                            ? acl_record_read(acl->record, &item)
                            : acl_get(sm->registry.rows.root, acl->table, acl->id, &item);

    if (!exists ||
        (event->action == JOURNAL_TOKEN_DELETE && item.fields[ACL_TOKEN_METHOD_ID].size > 0 &&
         sm->caller != NULL && rk_uuid_equal(&sm->caller->accessor, &acl->id))) {
        event->action = JOURNAL_NO_ACTION;
    }
    /* The handle of a token is the digest of its secret. */
    event->name = item.fields[acl->table == ACL_TOKENS          ? ACL_DESCRIPTION
                              : acl->table == ACL_BINDING_RULES ? ACL_BINDING_METHOD
                                                                : ACL_HANDLE];
    event->name.size = rk_min_u32(event->name.size, ACL_DESCRIPTION_SIZE_MAX);
    rk_uuid_format(&acl->id, id);
    event->id = rk_bytes_of(id);
}

static uint64_t stable_number(const struct sm *sm, struct rk_bytes name)
{
    struct sm_app app;

    return sm_app_get(APPS_ROOT(&sm->apps), name, &app) ? app.stable_number : 0;
}

static void control_describe(const struct sm *sm, const struct sm_command_app_control *control,
                             struct journal_event *event)
{
    const struct sm_rollout rollout = sm_rollout_get(APPS_ROOT(&sm->apps), control->name);

    event->name = control->name;
    event->cause = rk_bytes_of(control->action == SM_APP_PROMOTE_ALL ? "all" : "");
    if (sm_rollout_is_active(&rollout)) {
        event->numbers[0] = rollout.number;
    } else if (control->action == SM_APP_ROLLBACK) {
        event->numbers[0] = stable_number(sm, control->name);
    }
}

static struct journal_event describe(const struct sm *sm, const struct sm_command *command,
                                     enum journal_action action, char id[RK_UUID_TEXT_SIZE])
{
    const struct registry_root registry = sm_registry(sm);
    struct journal_event event = {.action = action};

    switch ((int)action) {
    case JOURNAL_APP_SET:
    case JOURNAL_APP_DELETE:
        event.name = command->app_set.name;
        return event;
    case JOURNAL_APP_FREEZE:
    case JOURNAL_APP_UNFREEZE:
        return (struct journal_event){.action = action,
                                      .is_prefix = true,
                                      .name = command->app_freeze.prefix,
                                      .numbers = {command->app_freeze.duration_ms}};
    case JOURNAL_READABLE_SECRETS:
        event.cause = rk_bytes_of(command->acl_keeps_secrets ? "on" : "off");
        return event;
    case JOURNAL_SCHEMA_SET:
    case JOURNAL_SCHEMA_DELETE:
        return (struct journal_event){action, true, .name = command->schema.prefix};
    case JOURNAL_SECRET_ADD:
    case JOURNAL_SECRET_REMOVE:
        return (struct journal_event){action, true, .name = command->secret_prefix};
    case JOURNAL_QUOTA_SET:
    case JOURNAL_QUOTA_DELETE:
        return (struct journal_event){
            action, true, .name = command->quota.prefix,
            .numbers = {command->quota.max_size, command->quota.max_keys}};
    case JOURNAL_HISTORY_ERASE:
        return (struct journal_event){action, command->forget.is_prefix,
                                      .name = command->forget.key};
    case JOURNAL_SERVICE_DRAIN:
    case JOURNAL_SERVICE_UNDRAIN:
        event.name = command->maintenance.service;
        return event;
    case JOURNAL_INSTANCE_DRAIN:
    case JOURNAL_MACHINE_DRAIN:
        return journal_drain_event(&registry, command->registration.node,
                                   lone_check_of(&command->registration), true);
    case JOURNAL_INSTANCE_UNDRAIN:
    case JOURNAL_MACHINE_UNDRAIN:
        return journal_drain_event(&registry, command->deregister.node, command->deregister.id,
                                   false);
    default:
        break;
    }
    if (command->type == SM_COMMAND_APP_CONTROL) {
        control_describe(sm, &command->app_control, &event);
    } else if (command->type == SM_COMMAND_VERSIONS_CONFIG) {
        event.numbers[0] = command->versions_config.fields;
    } else {
        acl_describe(sm, &command->acl, &event, id);
    }
    return event;
}

/* -- recording -- */

/* The apps keep the annotation of every entry. A second copy would slow down each put. */
void journal_attribute(struct sm *sm, struct journal_event *event)
{
    const struct sm_app_cause cause =
        sm_app_cause_read(&(struct rk_reader){.rest = sm_apps_entry_cause(&sm->apps)});

    event->wall_ms = cause.wall_ms;
    event->author = cause.author;
}

void journal_apply_action(struct sm *sm, const struct sm_place *place,
                          const struct sm_command *command, enum journal_action action,
                          struct sm_result *ret)
{
    char id[RK_UUID_TEXT_SIZE];
    struct journal_event event = describe(sm, command, action, id);
    const uint64_t digest = sm_digest_now(sm);

    sm_kind_of(command)->apply(sm, place, command, ret);
    /* A pipeline that repeats its definitions at each run must not push out the real changes. */
    if (event.action == JOURNAL_NO_ACTION || ret->reason != SM_DONE ||
        sm_digest_now(sm) == digest) {
        return;
    }
    if (action == JOURNAL_APP_ROLLBACK || action == JOURNAL_APP_HOTFIX) {
        event.numbers[1] = stable_number(sm, event.name);
    }
    journal_attribute(sm, &event);
    journal_add_action(&sm->journal, place, event);
}
