/* command_heartbeat.c -- stores the registration, the report and the health of an app's instance in one step.
 *
 *     2 u16 options; bit 0: is_stopped, bit 1: has_traffic, bit 2: the traffic has details, bit 3: has_process
 *     4 u64 incarnation, u64 sequence, u64 restarts, u32 digest, u8 status, ID received, outcome (apps/record.c)
 *    82 app, node, instance, detail, check ID, notes, output, registration: each u32 size and its bytes
 *       with has_process: ID started, ID reverted, ID exited, u64 exits, u64 wall_ms
 *       with has_traffic, which is never in the log: u64 requests, u64 errors, u64 microseconds
 *       with details: u8 has_declined, u64 declined, u8 has_active, u64 active, u8 source, u32 size and the source's text */
#include "base/array.h"
#include "base/equal.h"
#include "statemachine/access/app_identity.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/apps/heartbeat.h"
#include "statemachine/apps/rows.h"
#include "statemachine/apps/sequence.h"
#include "statemachine/apps/traffic.h"
#include "statemachine/command_kind.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

enum { IS_STOPPED = 1, HAS_TRAFFIC = 2, HAS_DETAILS = 4, HAS_PROCESS = 8 };

static bool has_details(const struct sm_command_heartbeat *it)
{
    return it->has_traffic && (it->traffic.has_declined || it->traffic.has_active ||
                               it->traffic.source != SM_TRAFFIC_SOURCE_NONE);
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_heartbeat *it = &command->heartbeat;
    const struct rk_bytes parts[] = {it->report.app,    it->report.node, it->report.service_id,
                                     it->report.detail, it->check_id,    it->notes,
                                     it->output,        it->registration};
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(
        head, command->type,
        (uint16_t)((it->is_stopped ? IS_STOPPED : 0) | (it->has_process ? HAS_PROCESS : 0) |
                   (it->has_traffic ? HAS_TRAFFIC : 0) | (has_details(it) ? HAS_DETAILS : 0)));
    rk_buf_append(buf, head, sizeof(head));
    rk_write_u64(buf, it->incarnation);
    rk_write_u64(buf, it->sequence);
    rk_write_u64(buf, it->restarts);
    rk_write_u32(buf, it->digest);
    rk_buf_append_byte(buf, (uint8_t)it->status);
    rk_buf_append(buf, it->received.bytes, RK_UUID_SIZE);
    sm_app_outcome_write(buf, &it->report);
    for (size_t i = 0; i < RK_COUNT_OF(parts); i++) {
        registry_part_put(buf, parts[i]);
    }
    if (it->has_process) {
        sm_process_write(buf, &it->process);
    }
    if (it->has_traffic) {
        rk_write_u64(buf, it->traffic.requests);
        rk_write_u64(buf, it->traffic.errors);
        rk_write_u64(buf, it->traffic.microseconds);
    }
    if (has_details(it)) {
        rk_buf_append_byte(buf, it->traffic.has_declined);
        rk_write_u64(buf, it->traffic.declined);
        rk_buf_append_byte(buf, it->traffic.has_active);
        rk_write_u64(buf, it->traffic.active);
        rk_buf_append_byte(buf, it->traffic.source);
        registry_part_put(buf, it->traffic.source_text);
    }
}

static struct rk_bytes part_read(struct rk_reader *in, uint32_t size_max)
{
    return rk_read_bytes(in, rk_read_u32(in, 0, size_max));
}

static void details_read(struct rk_reader *in, struct sm_command_heartbeat *it)
{
    it->traffic.has_declined = rk_read_u8(in, 0, 1) != 0;
    it->traffic.declined = rk_read_u64(in, 0, SM_HEARTBEAT_NUMBER_MAX);
    it->traffic.has_active = rk_read_u8(in, 0, 1) != 0;
    it->traffic.active = rk_read_u64(in, 0, SM_HEARTBEAT_NUMBER_MAX);
    it->traffic.source = rk_read_u8(in, 0, SM_TRAFFIC_SOURCE_PROBLEM);
    it->traffic.source_text = part_read(in, SM_TRAFFIC_SOURCE_SIZE_MAX);
    in->has_failed |= !has_details(it);
}

/* Returns false unless the heartbeat has a registration of its own instance. */
static bool registration_of(const struct sm_command_heartbeat *it, struct sm_command *ret)
{
    return it->registration.size > 0 && *it->registration.data == SM_COMMAND_REGISTER_DISPLACING &&
           sm_command_decode(it->registration, ret) == RK_OK &&
           rk_bytes_equal(ret->registration.node, it->report.node) &&
           rk_bytes_equal(ret->registration.service_id, it->report.service_id) &&
           ret->registration.sidecar.id.size == 0;
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_heartbeat it = {.is_stopped = (bytes.data[2] & IS_STOPPED) != 0,
                                      .has_traffic = (bytes.data[2] & HAS_TRAFFIC) != 0};
    struct rk_reader in = {.rest = bytes};
    struct sm_command registration;

    (void)rk_read_bytes(&in, SM_COMMAND_HEAD_SIZE);
    it.incarnation = rk_read_u64(&in, 1, SM_HEARTBEAT_NUMBER_MAX);
    it.sequence = rk_read_u64(&in, 1, SM_HEARTBEAT_NUMBER_MAX);
    it.restarts = rk_read_u64(&in, 0, SM_HEARTBEAT_NUMBER_MAX);
    it.digest = rk_read_u32(&in, 0, UINT32_MAX);
    it.status = (enum registry_status)rk_read_u8(&in, REGISTRY_PASSING, REGISTRY_CRITICAL);
    it.received = sm_app_id_read(&in);
    sm_app_outcome_read(&in, &it.report);
    it.report.app = part_read(&in, SM_APP_NAME_SIZE_MAX);
    it.report.node = part_read(&in, REGISTRY_NAME_SIZE_MAX);
    it.report.service_id = part_read(&in, REGISTRY_NAME_SIZE_MAX);
    it.report.detail = part_read(&in, SM_APP_DETAIL_SIZE_MAX);
    it.check_id = part_read(&in, REGISTRY_CHECK_ID_SIZE_MAX);
    it.notes = part_read(&in, REGISTRY_TEXT_SIZE_MAX);
    it.output = part_read(&in, REGISTRY_TEXT_SIZE_MAX);
    it.registration = part_read(&in, SM_HEARTBEAT_REGISTRATION_SIZE_MAX);
    it.has_process = (bytes.data[2] & HAS_PROCESS) != 0;
    if (it.has_process) {
        it.process = sm_process_read(&in);
    }
    if (it.has_traffic) {
        it.traffic.requests = rk_read_u64(&in, 0, SM_HEARTBEAT_NUMBER_MAX);
        it.traffic.errors = rk_read_u64(&in, 0, SM_HEARTBEAT_NUMBER_MAX);
        it.traffic.microseconds = rk_read_u64(&in, 0, INT64_MAX);
    }
    if ((bytes.data[2] & HAS_DETAILS) != 0) {
        details_read(&in, &it);
    }
    if (rk_read_end(&in) != RK_OK || !sm_app_name_is_valid(it.report.app) ||
        !registry_name_is_legal(it.report.node) ||
        !registry_id_is_legal(REGISTRY_SERVICE, it.report.service_id) ||
        !registry_id_is_legal(REGISTRY_CHECK, it.check_id) ||
        (it.registration.size > 0 && !registration_of(&it, &registration))) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_APP_HEARTBEAT, .heartbeat = it};
    return RK_OK;
}

/* -- applying -- */

static struct sm_command deregistration_of(const struct sm_command_heartbeat *it)
{
    return (struct sm_command){.type = SM_COMMAND_DEREGISTER,
                               .deregister = {.kind = REGISTRY_SERVICE,
                                              .node = it->report.node,
                                              .id = it->report.service_id}};
}

static struct sm_command report_of(const struct sm_app_report *report)
{
    return (struct sm_command){.type = SM_COMMAND_APP_REPORT, .app_report = *report};
}

/* Ignores a rejection, such as that of a report for a deleted app. */
static void part_apply(struct sm *sm, const struct sm_place *place, struct sm_command part)
{
    struct sm_result result;

    sm_result_init(&result);
    sm_kind_of(&part)->apply(sm, place, &part, &result);
    sm_result_done(&result);
}

/* A failure precedes the report, or the instance would seem to have recovered from what it rejects. Good health follows
 * the report, because it describes the reported version. */
static void state_apply(struct sm *sm, const struct sm_place *place,
                        const struct sm_command_heartbeat *it,
                        const struct sm_heartbeat_match *match)
{
    const struct sm_command update = {.type = SM_COMMAND_CHECK_SET,
                                      .check = sm_heartbeat_update(it)};
    const struct sm_command report = report_of(&match->report);
    const bool is_failing = it->status == REGISTRY_CRITICAL;

    sm_apps_follow_process(&sm->apps, it, &match->news);
    if (match->is_restart) {
        sm_apps_reset_probes(&sm->apps, it->report.node, it->report.service_id);
    }
    part_apply(sm, place, is_failing ? update : report);
    part_apply(sm, place, is_failing ? report : update);
    if (it->notes.size > 0) {
        sm_sequence_store(&sm->apps, it->report.node, it->report.service_id, it->sequence);
    }
    if (is_failing && !sm_app_id_is_set(&it->received) && !sm_app_id_is_set(&it->report.applied)) {
        sm_apps_offer_cure(&sm->apps, &match->report);
    }
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_heartbeat *it = &command->heartbeat;
    const struct sm_root root = sm_view(sm);
    struct sm_heartbeat_match match;
    struct sm_command registration;

    sm_heartbeat_match(&root, it, &match);
    if (!sm_heartbeat_admit(&root, it, &match, ret) || (it->is_stopped && match.is_stored)) {
        return;
    }
    if (match.needs_registration && registration_of(it, &registration)) {
        if (sm_rules_at(root.feature_level).has_evidence) {
            sm_apps_displace(&sm->apps, &it->report);
        }
        sm_kind_of(&registration)->apply(sm, place, &registration, ret);
        if (ret->reason != SM_DONE) {
            return;
        }
    }
    if (it->is_stopped) {
        if (match.has_report) {
            part_apply(sm, place, report_of(&match.report));
        }
        part_apply(sm, place, deregistration_of(it));
    } else {
        state_apply(sm, place, it, &match);
    }
    const bool keeps_restarts = it->incarnation == match.holder.number && !match.is_restart;
    const struct sm_incarnation holder = {
        .number = it->incarnation,
        .sequence = it->sequence,
        .restarts = keeps_restarts ? match.holder.restarts : it->restarts,
        .exits = it->process.exits,
        .digest = it->digest,
        .state = it->is_stopped ? SM_INCARNATION_STOPPED : SM_INCARNATION_LISTED};
    sm_incarnation_put(&sm->apps, it->report.node, it->report.service_id, holder);
    ret->modify_index = place->index;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_heartbeat *it = &command->heartbeat;
    const struct sm_command report = report_of(&it->report);

    sm_kind_of(&report)->show(&report, json);
    rk_json_member_u64(json, "incarnation", it->incarnation);
    rk_json_member_u64(json, "sequence", it->sequence);
    rk_json_member_u64(json, "status", it->status);
    rk_json_member_bool(json, "stopped", it->is_stopped);
    rk_json_member_bool(json, "registers", it->registration.size > 0);
}

/* Without a registration or a stop, a heartbeat for an existing app changes only an instance of that app's service. */
static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    const struct sm_command_heartbeat *it = &command->heartbeat;
    struct sm_command part = report_of(&it->report);
    struct registry_item instance;

    if (!sm_authorize_command(auth, &part) ||
        (registration_of(it, &part) && !sm_authorize_command(auth, &part))) {
        return false;
    }
    if (!it->is_stopped &&
        sm_app_status_get(auth->root->apps.rows, it->report.app).modify_index > 0) {
        return true;
    }
    /* An identity keeps its running instances when its app is deleted or gets another service. */
    if (registry_get(&auth->root->registry, REGISTRY_SERVICE, it->report.node,
                     it->report.service_id, &instance) &&
        sm_app_identity_owns(auth->rights, &instance.record)) {
        return true;
    }
    part = deregistration_of(it);
    return sm_authorize_command(auth, &part);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    const struct sm_command_heartbeat *it = &command->heartbeat;
    struct sm_command registration;

    sm_audit_on(texts, it->is_stopped ? "deregister" : "app-heartbeat", it->report.service_id,
                it->report.node);
    if (registration_of(it, &registration)) {
        sm_kind_of(&registration)->audit(&registration, texts);
    }
}

/* Like a report, the incarnation is not charged, so that registered instances keep working in a full cluster. */
static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct sm_command registration;

    if (registration_of(&command->heartbeat, &registration)) {
        sm_kind_of(&registration)->measure(growth, &registration);
    }
}

const struct sm_command_kind sm_kind_app_heartbeat = {
    .name = "app-heartbeat",
    .options = IS_STOPPED | HAS_TRAFFIC | HAS_DETAILS | HAS_PROCESS,
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = audit,
    .measure = measure,
};
