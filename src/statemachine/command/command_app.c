/* command_app.c -- the commands of apps (statemachine/apps/apps.h). apps/record.c describes the encodings of the fields.
 *
 *   set                                     report                           merged
 *    2 u16 options; bit 0: has_cas           4 outcome                        4 one or more items
 *    4 u64 cas; 0 if unused                 37 text app, text node,
 *   12 text name, then the definition;         text service ID, then
 *      no definition for a deletion            the detail and an optional sequence number (apps/sequence.h)
 *
 *   control                                                                  plan
 *    2 u16 options; bit 0: has_expected, bit 1: is_hurried,                   4 one or more items (apps/plan.c)
 *      bit 3: passes_freeze
 *    4 u8 action, u64 number, ID expected, ID new_id, text name;
 *      for a hotfix: u64 seen_index, u8 has_held, part held_record;
 *      with bit 2 of the options: content
 */
#include "base/equal.h"
#include "statemachine/access/app_identity.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/sequence.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

static void head_append(struct rk_buf *buf, enum sm_command_type type, uint16_t options)
{
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, type, options);
    rk_buf_append(buf, head, sizeof(head));
}

static struct rk_bytes body_of(struct rk_bytes bytes)
{
    return sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
}

/* -- set -- */

static void set_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_app_set *it = &command->app_set;

    head_append(buf, command->type, it->has_cas ? SM_OPTION_HAS_CAS : 0);
    rk_write_u64(buf, it->has_cas ? it->cas : 0);
    sm_app_text_write(buf, it->name);
    rk_buf_append(buf, it->record.data, it->record.size);
}

/* Returns false, with no layers in *ret, for a deletion. */
static bool definition_of(const struct sm_command_app_set *set, struct sm_app_definition *ret)
{
    struct rk_reader in = {.rest = set->record};

    ret->name = set->name;
    sm_app_definition_read(&in, ret);
    return rk_read_end(&in) == RK_OK;
}

static enum rk_status set_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_app_set it = {.has_cas = (bytes.data[2] & SM_OPTION_HAS_CAS) != 0};
    struct rk_reader in = {.rest = body_of(bytes)};
    struct sm_app_definition definition;

    it.cas = rk_read_u64(&in, 0, it.has_cas ? UINT64_MAX : 0);
    it.name = sm_app_text_read(&in);
    it.record = in.rest;
    if (in.has_failed || !sm_app_name_is_valid(it.name) ||
        (it.record.size > 0 &&
         !(definition_of(&it, &definition) && sm_app_definition_is_valid(&definition)))) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_SET, .app_set = it};
    return RK_OK;
}

/* Returns the record to store, which may be in `room`. It depends on the rights
 * that the definer has when the command is applied. */
static struct rk_bytes record_complete(const struct sm_root *root, const struct acl_rights *definer,
                                       const struct sm_command_app_set *set, struct rk_buf *room)
{
    struct sm_app_definition definition;

    if (!sm_rules_at(root->feature_level).has_guarantees || !definition_of(set, &definition)) {
        return set->record;
    }
    sm_app_service_record(root, definer, &definition);
    sm_app_definition_encode(&definition, room);
    return rk_buf_bytes(room);
}

static void set_apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                      struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    struct sm_command_app_set set = command->app_set;
    struct rk_buf record;

    rk_buf_init(&record, SM_APP_RECORD_SIZE_MAX);
    set.record = record_complete(&root, sm->caller, &set, &record);
    sm_apps_set(&sm->apps, place->index, &set, ret);
    rk_buf_done(&record);
}

static void set_show(const struct sm_command *command, struct rk_json *json)
{
    struct sm_app_definition definition;

    sm_show_bytes(json, "app", command->app_set.name);
    if (command->app_set.has_cas) {
        rk_json_member_u64(json, "cas", command->app_set.cas);
    }
    if (!definition_of(&command->app_set, &definition)) {
        rk_json_member_bool(json, "delete", true);
        return;
    }
    sm_show_bytes(json, "service", definition.service);
    rk_json_member_u64(json, "layers", definition.layers.count);
    rk_json_member_u64(json, "schema_size", definition.schema.size);
}

static bool changes_only_policy(const struct sm_root *root,
                                const struct sm_app_definition *definition)
{
    struct sm_app old;
    bool is_same = sm_app_get(root, definition->name, &old) &&
                   sm_app_definition_is_like(definition, &old.definition);

    for (uint32_t i = 0; is_same && i < definition->layers.count; i++) {
        is_same =
            definition->layers.items[i].is_guarded == old.definition.layers.items[i].is_guarded;
    }
    return is_same;
}

static bool is_outdated(const struct sm_root *root, const struct sm_command_app_set *set)
{
    struct sm_app old;

    return set->has_cas && set->cas != (sm_app_get(root, set->name, &old) ? old.modify_index : 0);
}

static bool set_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    struct sm_app_definition definition;

    if (!sm_authorize_write(auth, ACL_APP, command->app_set.name)) {
        return false;
    }
    if (!definition_of(&command->app_set, &definition) ||
        (sm_rules_at(auth->root->feature_level).has_guarantees &&
         changes_only_policy(auth->root, &definition))) {
        return true;
    }
    for (uint32_t i = 0; i < definition.layers.count; i++) {
        const struct rk_bytes layer = definition.layers.items[i].name;
        if (sm_app_layer_is_readable(auth->rights, layer)) {
            continue;
        }
        /* The caller may have sent only a new policy, and must not learn the layer's name. */
        if (sm_rules_at(auth->root->feature_level).has_guarantees &&
            is_outdated(auth->root, &command->app_set)) {
            rk_buf_append_text(auth->why,
                               "Permission denied: the app has changed during the request");
            return false;
        }
        return (sm_app_layer_is_folder(layer) ? acl_refuse_prefix : acl_refuse)(
            auth->rights, ACL_KEY, layer, ACL_READ, auth->why);
    }
    return true;
}

static void set_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->app_set.record.size > 0 ? "app-set" : "app-delete",
             command->app_set.name);
}

/* Reports a row that is written only if it is missing. */
static void measure_new(struct sm_growth *growth, struct rk_bytes key, uint32_t value_size)
{
    if (omap_find(growth->root->apps.rows, key) == NULL) {
        sm_growth_write(growth, SM_IMAGE_APPS, key, value_size);
    }
}

/* As in the key history, the author is not counted. The author is assumed to have permission on the service. */
static void set_measure(struct sm_growth *growth, const struct sm_command *command)
{
    const struct sm_command_app_set *it = &command->app_set;
    struct sm_app_definition definition;
    struct app_key key;
    struct rk_buf record;

    if (!definition_of(it, &definition)) {
        return;
    }
    rk_buf_init(&record, SM_APP_RECORD_SIZE_MAX);
    sm_growth_write(growth, SM_IMAGE_APPS, sm_app_key(&key, APP_ROW_DEFINITION, it->name),
                    APP_CAUSE_SIZE_MIN + record_complete(growth->root, NULL, it, &record).size);
    rk_buf_done(&record);
    measure_new(growth, sm_app_key(&key, APP_ROW_STATUS, it->name), APP_STATUS_FIXED_SIZE);
    if (sm_app_has_policy(&definition)) {
        measure_new(growth, sm_app_key(&key, APP_ROW_ROLLOUT, it->name),
                    APP_ROLLOUT_SIZE_MIN + (sm_rules_at(growth->root->feature_level).has_guarantees
                                                ? APP_ROLLOUT_TAIL_SIZE
                                                : 0));
    }
    for (uint32_t i = 0; i < definition.layers.count; i++) {
        measure_new(growth, sm_app_key(&key, APP_ROW_LAYER, definition.layers.items[i].name),
                    APP_CAUSE_SIZE_MIN);
    }
}

const struct sm_command_kind sm_kind_app_set = {
    .name = "app-set",
    .options = SM_OPTION_HAS_CAS,
    .may_be_once = true,
    .encode = set_encode,
    .decode = set_decode,
    .apply = set_apply,
    .show = set_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = set_authorize,
    .audit = set_audit,
    .measure = set_measure,
};

/* -- report -- */

enum { OPTIONS_OF_JOB = SM_APP_JOB_STARTING | SM_APP_JOB_ENDED };

static void report_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_app_report *it = &command->app_report;

    head_append(buf, command->type,
                (uint16_t)((it->sequence != 0 ? SM_OPTION_HAS_SEQUENCE : 0U) | it->job));
    sm_app_outcome_write(buf, it);
    sm_app_text_write(buf, it->app);
    sm_app_text_write(buf, it->node);
    sm_app_text_write(buf, it->service_id);
    rk_buf_append(buf, it->detail.data, it->detail.size);
    sm_sequence_append(buf, it->sequence);
}

static enum rk_status report_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_app_report it = {.job = (enum sm_app_job)(bytes.data[2] & OPTIONS_OF_JOB)};

    if (it.job > SM_APP_JOB_ENDED || !sm_sequence_take(&bytes, &it.sequence)) {
        return RK_CORRUPT;
    }
    struct rk_reader in = {.rest = body_of(bytes)};
    sm_app_outcome_read(&in, &it);
    it.app = sm_app_text_read(&in);
    it.node = sm_app_text_read(&in);
    it.service_id = sm_app_text_read(&in);
    it.detail = in.rest;
    if (in.has_failed || !sm_app_name_is_valid(it.app) || !registry_name_is_legal(it.node) ||
        !registry_id_is_legal(REGISTRY_SERVICE, it.service_id) ||
        it.detail.size > SM_APP_DETAIL_SIZE_MAX) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_REPORT, .app_report = it};
    return RK_OK;
}

static void report_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_app_report *it = &command->app_report;
    const struct sm_root root = sm_view(sm);
    struct registry_item instance;
    struct sm_app app;

    if (sm_sequence_compare(&root, it->node, it->service_id, it->sequence, ret) ==
        SM_SEQUENCE_LATE) {
        return;
    }
    if (sm_app_get(&root, it->app, &app) &&
        registry_get(&root.registry, REGISTRY_SERVICE, it->node, it->service_id, &instance) &&
        rk_bytes_equal(registry_text(&instance.record, REGISTRY_SERVICE_NAME),
                       app.definition.service)) {
        if (it->job == SM_APP_NO_JOB) {
            sm_apps_report(&sm->apps, place->index, it);
        } else {
            sm_apps_report_job(&sm->apps, it);
        }
        sm_sequence_store(&sm->apps, it->node, it->service_id, it->sequence);
    } else {
        ret->reason = SM_KEY_MISSING;
    }
}

static void id_show(struct rk_json *json, const char *name, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    rk_json_member_text(json, name, text);
}

static void report_show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_app_report *it = &command->app_report;

    sm_show_bytes(json, "app", it->app);
    sm_show_bytes(json, "node", it->node);
    sm_show_bytes(json, "service_id", it->service_id);
    id_show(json, "applied", &it->applied);
    id_show(json, "rejected", &it->rejected);
    rk_json_member_text(json, "reason", sm_app_reason_text(it->reason));
    if (it->job != SM_APP_NO_JOB) {
        rk_json_member_text(json, "job", it->job == SM_APP_JOB_STARTING ? "starting" : "ended");
    }
}

static bool report_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const struct rk_bytes name = command->app_report.app;
    struct sm_app app;

    return sm_app_get(auth->root, name, &app)
               ? sm_app_identity_runs(auth->rights, &app.definition) ||
                     sm_authorize_found(auth, ACL_SERVICE, app.definition.service, name, ACL_WRITE)
               : sm_authorize_unknown(auth, ACL_SERVICE, name);
}

static void report_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit_on(texts, "app-report", command->app_report.service_id, command->app_report.node);
}

/* A rollout depends on reports, so the quota admits them like check results. Each instance has only one. */
const struct sm_command_kind sm_kind_app_report = {
    .name = "app-report",
    .options = SM_OPTION_HAS_SEQUENCE | OPTIONS_OF_JOB,
    .may_be_once = true,
    .encode = report_encode,
    .decode = report_decode,
    .apply = report_apply,
    .show = report_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = report_authorize,
    .audit = report_audit,
    .measure = sm_measure_nothing,
};

/* -- merged -- */

static void merged_encode(const struct sm_command *command, struct rk_buf *buf)
{
    head_append(buf, command->type, 0);
    rk_buf_append(buf, command->app_merged.data, command->app_merged.size);
}

static enum rk_status merged_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_app_merged item;

    for (struct rk_bytes rest = body_of(bytes); rest.size > 0;) {
        if (!sm_app_merged_next(&rest, &item)) {
            return RK_CORRUPT;
        }
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_MERGED, .app_merged = body_of(bytes)};
    return RK_OK;
}

static void merged_apply(struct sm *sm, const struct sm_place *place,
                         const struct sm_command *command, struct sm_result *ret)
{
    struct sm_app_merged item;

    (void)ret;
    for (struct rk_bytes rest = command->app_merged; sm_app_merged_next(&rest, &item);) {
        sm_apps_merged(&sm->apps, place->index, &item);
    }
}

static void merged_show(const struct sm_command *command, struct rk_json *json)
{
    static const char *const changes[] = {"none", "provenance", "version", "stable"};
    struct sm_app_merged item;

    rk_json_member_array_begin(json, "apps");
    for (struct rk_bytes rest = command->app_merged; sm_app_merged_next(&rest, &item);) {
        rk_json_object_begin(json);
        sm_show_bytes(json, "app", item.name);
        rk_json_member_u64(json, "merged_index", item.merged_index);
        rk_json_member_text(json, "change", changes[item.change]);
        rk_json_member_text(json, "fault", sm_app_fault_text(item.fault));
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

const struct sm_command_kind sm_kind_app_merged = {
    .name = "app-merged",
    .encode = merged_encode,
    .decode = merged_decode,
    .apply = merged_apply,
    .show = merged_show,
    .is_internal = true,
};

/* -- plan -- */

static void plan_encode(const struct sm_command *command, struct rk_buf *buf)
{
    head_append(buf, command->type, 0);
    rk_buf_append(buf, command->app_plan.data, command->app_plan.size);
}

static enum rk_status plan_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_plan plan;

    for (struct rk_bytes rest = body_of(bytes); rest.size > 0;) {
        if (!sm_plan_next(&rest, &plan)) {
            return RK_CORRUPT;
        }
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_PLAN, .app_plan = body_of(bytes)};
    return RK_OK;
}

static void plan_apply(struct sm *sm, const struct sm_place *place,
                       const struct sm_command *command, struct sm_result *ret)
{
    struct sm_plan plan;

    (void)place;
    (void)ret;
    for (struct rk_bytes rest = command->app_plan; sm_plan_next(&rest, &plan);) {
        sm_apps_plan(&sm->apps, &plan);
    }
}

static void plan_show(const struct sm_command *command, struct rk_json *json)
{
    static const char *const verdicts[] = {"keep", "run",     "wait",  "suspend", "blame",
                                           "pass", "give-up", "yield", "settle",  "undo"};
    struct sm_plan plan;
    struct sm_move move;

    rk_json_member_array_begin(json, "apps");
    for (struct rk_bytes rest = command->app_plan; sm_plan_next(&rest, &plan);) {
        uint64_t counts[SM_MOVE_RELEASE + 1] = {0};
        while (sm_move_next(&plan.moves, &move)) {
            counts[move.kind]++;
        }
        rk_json_object_begin(json);
        sm_show_bytes(json, "app", plan.name);
        rk_json_member_text(json, "verdict", verdicts[plan.verdict]);
        rk_json_member_u64(json, "to_stable", counts[SM_MOVE_TO_STABLE]);
        rk_json_member_u64(json, "to_candidate", counts[SM_MOVE_TO_CANDIDATE]);
        rk_json_member_u64(json, "failed", counts[SM_MOVE_FAIL]);
        if (counts[SM_MOVE_RELEASE] > 0) {
            rk_json_member_u64(json, "released", counts[SM_MOVE_RELEASE]);
        }
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

const struct sm_command_kind sm_kind_app_plan = {
    .name = "app-plan",
    .encode = plan_encode,
    .decode = plan_decode,
    .apply = plan_apply,
    .show = plan_show,
    .is_internal = true,
};

/* -- control -- */

enum { OPTION_IS_HURRIED = 2, OPTION_HAS_VERSION = 4, OPTION_PASSES_FREEZE = 8 };

static const char *const actions[] = {"app-promote", "app-promote-all", "app-abort",
                                      "app-retry",   "app-rollback",    "app-hotfix"};

static void control_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_app_control *it = &command->app_control;

    head_append(buf, command->type,
                (uint16_t)((it->has_expected ? SM_OPTION_HAS_CAS : 0) |
                           (it->is_hurried ? OPTION_IS_HURRIED : 0) |
                           (it->passes_freeze ? OPTION_PASSES_FREEZE : 0) |
                           (it->version.size > 0 ? OPTION_HAS_VERSION : 0)));
    rk_buf_append_byte(buf, (uint8_t)it->action);
    rk_write_u64(buf, it->number);
    rk_buf_append(buf, it->expected.bytes, RK_UUID_SIZE);
    rk_buf_append(buf, it->new_id.bytes, RK_UUID_SIZE);
    sm_app_text_write(buf, it->name);
    if (it->action == SM_APP_HOTFIX) {
        rk_write_u64(buf, it->seen_index);
        rk_buf_append_byte(buf, it->has_held);
        registry_part_put(buf, it->held_record);
    }
    rk_buf_append(buf, it->version.data, it->version.size);
}

static enum rk_status control_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_app_control it = {.is_hurried = (bytes.data[2] & OPTION_IS_HURRIED) != 0,
                                        .has_expected = (bytes.data[2] & SM_OPTION_HAS_CAS) != 0};
    struct rk_reader in = {.rest = body_of(bytes)};

    it.passes_freeze = (bytes.data[2] & OPTION_PASSES_FREEZE) != 0;
    it.action = (enum sm_app_action)rk_read_u8(&in, 0, SM_APP_HOTFIX);
    it.number = rk_read_u64(&in, 0, UINT64_MAX);
    it.expected = sm_app_id_read(&in);
    it.new_id = sm_app_id_read(&in);
    it.name = sm_app_text_read(&in);
    const bool is_hotfix = it.action == SM_APP_HOTFIX;
    if (is_hotfix) {
        it.seen_index = rk_read_u64(&in, 0, UINT64_MAX);
        it.has_held = rk_read_u8(&in, 0, 1) != 0;
        it.held_record = rk_read_bytes(&in, rk_read_u32(&in, 0, SM_APP_HOLD_SIZE_MAX));
    }
    if ((bytes.data[2] & OPTION_HAS_VERSION) != 0) {
        it.version = in.rest;
        sm_app_content_read(&in, &(struct sm_app_version){.number = 0});
        in.has_failed |= !is_hotfix && (it.action != SM_APP_ROLLBACK || !it.has_expected);
    }
    if (rk_read_end(&in) != RK_OK || !sm_app_name_is_valid(it.name) ||
        (it.passes_freeze && it.action > SM_APP_PROMOTE_ALL) ||
        (it.action != SM_APP_PROMOTE_ALL && it.action != SM_APP_ROLLBACK &&
         it.is_hurried != is_hotfix)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_CONTROL, .app_control = it};
    return RK_OK;
}

static const char *action_text(const struct sm_command_app_control *control)
{
    if (control->is_hurried && control->action != SM_APP_HOTFIX) {
        return control->action == SM_APP_ROLLBACK ? "app-rollback-now" : "app-promote-all-now";
    }
    return actions[control->action];
}

static void control_apply(struct sm *sm, const struct sm_place *place,
                          const struct sm_command *command, struct sm_result *ret)
{
    (void)place;
    sm_apps_control(&sm->apps, &command->app_control, ret);
}

static void control_show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_app_control *it = &command->app_control;

    sm_show_bytes(json, "app", it->name);
    rk_json_member_text(json, "action", action_text(it));
    if (it->number > 0) {
        rk_json_member_u64(json, "version", it->number);
    }
    if (it->has_expected) {
        id_show(json, "expected", &it->expected);
    }
}

static bool control_authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_APP, command->app_control.name);
}

static void control_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, action_text(&command->app_control), command->app_control.name);
    if (command->app_control.passes_freeze) {
        sm_audit(texts, "app-pass-freeze", command->app_control.name);
    }
}

/* Only a retry, which copies a version, needs room. The other actions must work in a full cluster. */
static void control_measure(struct sm_growth *growth, const struct sm_command *command)
{
    const struct rk_bytes name = command->app_control.name;
    const struct app_status status = sm_app_status_get(growth->root->apps.rows, name);
    struct omap_entry row;
    struct app_key key;

    for (enum app_version_part part = APP_PART_DOCUMENT; part <= APP_PART_REST; part++) {
        if (command->app_control.action == SM_APP_RETRY &&
            sm_app_row_find(growth->root->apps.rows,
                            sm_app_key_of_version(&key, name, status.unpromoted_number, part),
                            &row)) {
            sm_growth_write(growth, SM_IMAGE_APPS,
                            sm_app_key_of_version(&key, name, status.last_number + 1, part),
                            row.value.size);
        }
    }
}

const struct sm_command_kind sm_kind_app_control = {
    .name = "app-control",
    .options = SM_OPTION_HAS_CAS | OPTION_IS_HURRIED | OPTION_HAS_VERSION | OPTION_PASSES_FREEZE,
    .may_be_once = true,
    .encode = control_encode,
    .decode = control_decode,
    .apply = control_apply,
    .show = control_show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = control_authorize,
    .audit = control_audit,
    .measure = control_measure,
};
