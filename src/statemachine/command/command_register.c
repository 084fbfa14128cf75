/* command_register.c -- registers and deregisters nodes, services and checks.
 *
 *    register                                        deregister
 *     2 u16 options: 1 has_node, 2 keeps_status,      2 u16 options: 1 must_exist
 *       4 replaces_checks, 8 adds_only,               4 u32 kind: 0 node, 1 instance, 2 check
 *       16 has a sidecar, 32 moves_host               8 node, ID, instance that must exist
 *     4 node, its record, instance, its record,
 *       [sidecar, its record, all its checks,]
 *       then check, its record, ...
 *
 * register-displacing and register-kept have the layout of register. deregister-if has that of deregister, followed by the
 * notes. catalog-register and catalog-deregister have the layouts of register and deregister.
 * Each name or record (src/registry/record.h) is a u32 size followed by the bytes. */
#include "base/array.h"
#include "registry/check.h"
#include "registry/kept.h"
#include "registry/ports.h"
#include "registry/sidecar.h"
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/catalog.h"
#include "statemachine/command/displace.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/levels.h"
#include "statemachine/lookup.h"
#include "statemachine/sm_internal.h"

enum {
    HAS_NODE = 1,
    KEEPS_STATUS = 2,
    REPLACES_CHECKS = 4,
    ADDS_ONLY = 8,
    HAS_SIDECAR = 16,
    MOVES_HOST = 32,
    REGISTER_OPTIONS = 63
};
enum { MUST_EXIST = 1 };

/* --- register --- */

static void register_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct registry_registration *it = &command->registration;
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(
        head, command->type,
        (uint16_t)((it->has_node ? HAS_NODE : 0) | (it->keeps_status ? KEEPS_STATUS : 0) |
                   (it->replaces_checks ? REPLACES_CHECKS : 0) | (it->adds_only ? ADDS_ONLY : 0) |
                   (it->sidecar.id.size > 0 ? HAS_SIDECAR : 0) |
                   (it->moves_host ? MOVES_HOST : 0)));
    rk_buf_append(buf, head, sizeof(head));
    registry_part_put(buf, it->node);
    registry_part_put(buf, it->node_record);
    registry_part_put(buf, it->service_id);
    registry_part_put(buf, it->service_record);
    if (it->sidecar.id.size > 0) {
        registry_part_put(buf, it->sidecar.id);
        registry_part_put(buf, it->sidecar.record);
        registry_part_put(buf, it->sidecar.checks);
    }
    rk_buf_append(buf, it->checks.data, it->checks.size);
}

static bool registration_is_legal(const struct registry_registration *it)
{
    struct registry_record record;
    struct rk_bytes rest = it->checks;
    struct rk_bytes check;
    struct rk_bytes check_record;

    while (registry_check_next(&rest, &check, &check_record)) {
    }
    return rest.size == 0 && registry_name_is_legal(it->node) &&
           registry_record_read(REGISTRY_NODE, it->node_record, &record) &&
           (it->service_id.size == 0
                ? it->service_record.size == 0
                : registry_name_is_legal(it->service_id) &&
                      registry_record_read(REGISTRY_SERVICE, it->service_record, &record));
}

static bool sidecar_take(struct rk_bytes *rest, struct registry_registration *it)
{
    if (!registry_part_take(rest, &it->sidecar.id) ||
        !registry_part_take(rest, &it->sidecar.record) ||
        !registry_part_take(rest, &it->sidecar.checks)) {
        return false;
    }
    const struct registry_registration sidecar = registry_sidecar_of(it);
    return sidecar.service_id.size > 0 && registration_is_legal(&sidecar);
}

static enum rk_status register_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint16_t options = rk_le_u16(&bytes.data[2]);
    struct rk_bytes rest =
        sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
    struct registry_registration it = {
        .has_node = (options & HAS_NODE) != 0,
        .keeps_status = (options & KEEPS_STATUS) != 0,
        .replaces_checks = (options & REPLACES_CHECKS) != 0,
        .adds_only = (options & ADDS_ONLY) != 0,
        .moves_host = (options & MOVES_HOST) != 0,
    };

    if (!registry_part_take(&rest, &it.node) || !registry_part_take(&rest, &it.node_record) ||
        !registry_part_take(&rest, &it.service_id) ||
        !registry_part_take(&rest, &it.service_record) ||
        ((options & HAS_SIDECAR) != 0 && !sidecar_take(&rest, &it))) {
        return RK_CORRUPT;
    }
    it.checks = rest;
    if (!registration_is_legal(&it)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = (enum sm_command_type)bytes.data[0]};
    ret->registration = it;
    return RK_OK;
}

static void refuse(const struct registry_fault *fault, struct sm_result *ret)
{
    static const enum sm_reason reasons[] = {
        [REGISTRY_NODE_UNKNOWN] = SM_NODE_UNKNOWN,
        [REGISTRY_SERVICE_UNKNOWN] = SM_SERVICE_UNKNOWN,
        [REGISTRY_TOO_MANY] = SM_TOO_MANY_SERVICES,
        [REGISTRY_CHECK_TAKEN] = SM_CHECK_TAKEN,
    };

    ret->reason = reasons[fault->refusal];
    if (fault->refusal == REGISTRY_SERVICE_UNKNOWN || fault->refusal == REGISTRY_CHECK_TAKEN) {
        rk_buf_append(&ret->body, fault->service.data, fault->service.size);
        rk_buf_append_byte(&ret->body, 0);
        rk_buf_append(&ret->body, fault->check.data, fault->check.size);
    }
}

static bool passes(const struct sm_root *root, const struct registry_item *service)
{
    struct registry_walk walk;
    struct registry_item check;

    registry_walk_checks(&walk, &root->registry, service->node, service->id);
    while (registry_walk_next(&walk, &check)) {
        if (registry_number(&check.record, REGISTRY_CHECK_STATUS) != REGISTRY_PASSING) {
            return false;
        }
    }
    return true;
}

/* Reports that a passing instance is changing its address, which may mean that two machines appear as one
 * host. */
static void report_replaced(const struct sm_root *root, const struct registry_registration *it,
                            struct rk_buf *ret)
{
    struct registry_record record;
    struct registry_item before;

    if (!it->keeps_status ||
        !registry_get(&root->registry, REGISTRY_SERVICE, it->node, it->service_id, &before) ||
        !registry_record_read(REGISTRY_SERVICE, it->service_record, &record)) {
        return;
    }
    const struct rk_bytes from = registry_text(&before.record, REGISTRY_SERVICE_ADDRESS);
    const struct rk_bytes to = registry_text(&record, REGISTRY_SERVICE_ADDRESS);
    if (from.size > 0 && to.size > 0 && rk_bytes_compare(from, to) != 0 && passes(root, &before)) {
        const struct rk_bytes said[] = {it->node, it->service_id, from, to};
        for (size_t i = 0; i < RK_COUNT_OF(said); i++) {
            rk_buf_append(ret, said[i].data, said[i].size);
            rk_buf_append_byte(ret, 0);
        }
    }
}

static void register_apply(struct sm *sm, const struct sm_place *place,
                           const struct sm_command *command, struct sm_result *ret)
{
    struct registry_registration it = command->registration;
    const struct sm_root root = sm_view(sm);
    struct registry_fault fault;
    struct sm_node member;

    it.time_ms = place->time_ms;
    it.guards_checks = sm->feature_level >= SM_LIFE_LEVEL;
    it.is_node_known = sm_node_get(&root, it.node, &member);
    if (it.is_node_known) {
        it.member_address = sm_node_registry_address(&member);
    }
    /* A program that drains itself for a moment must not shorten the maintenance that a person set. */
    it.adds_only |= command->type == SM_COMMAND_REGISTER && registry_kept_has(&sm->registry, &it);
    report_replaced(&root, &it, &ret->body);
    const bool is_registered =
        it.sidecar.id.size == 0
            ? registry_register(&sm->registry, place->index, &it, &fault)
            : registry_register_with_sidecar(&sm->registry, place->index, &it, &fault);
    if (is_registered) {
        registry_kept_restore(&sm->registry, place->index, it.time_ms, it.node, it.service_id);
        registry_kept_restore(&sm->registry, place->index, it.time_ms, it.node, it.sidecar.id);
        ret->modify_index = place->index;
    } else {
        rk_buf_reset(&ret->body);
        refuse(&fault, ret);
    }
}

static void register_kept_apply(struct sm *sm, const struct sm_place *place,
                                const struct sm_command *command, struct sm_result *ret)
{
    struct rk_bytes checks = command->registration.checks;
    struct rk_bytes id;
    struct rk_bytes record;

    register_apply(sm, place, command, ret);
    if (ret->reason == SM_DONE && registry_check_next(&checks, &id, &record)) {
        registry_kept_add(&sm->registry, place->index, command->registration.node, id);
    }
}

static bool sidecar_is_new(const struct sm *sm, const struct registry_registration *it)
{
    const struct registry_registration sidecar = registry_sidecar_of(it);

    return sm_displace_is_new(sm, &sidecar);
}

static void register_displacing_apply(struct sm *sm, const struct sm_place *place,
                                      const struct sm_command *command, struct sm_result *ret)
{
    static const uint8_t nothing_replaced[4] = {0};
    const struct registry_registration *it = &command->registration;
    const bool is_new = sm_displace_is_new(sm, it);
    const bool is_sidecar_new = it->sidecar.id.size > 0 && sidecar_is_new(sm, it);

    register_apply(sm, place, command, ret);
    if (ret->reason != SM_DONE) {
        return;
    }
    if (ret->body.size == 0) {
        rk_buf_append(&ret->body, nothing_replaced, sizeof(nothing_replaced));
    }
    if (is_new) {
        sm_displace(sm, place->index, it, it->service_id, &ret->body);
    }
    if (is_sidecar_new) {
        sm_displace(sm, place->index, it, it->sidecar.id, &ret->body);
    }
}

/* As in Consul, a renamed node starts afresh: the instances, checks and sessions of its old name are removed. */
static void catalog_register_apply(struct sm *sm, const struct sm_place *place,
                                   const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_node_claim claim = sm_lookup_claim(&root, command);
    const struct sm_command resolved = {.type = command->type, .registration = claim.registration};

    if (claim.is_reserved) {
        ret->reason = SM_KEY_EXISTS;
        return;
    }
    register_displacing_apply(sm, place, &resolved, ret);
    if (ret->reason == SM_DONE && claim.renamed.size > 0) {
        (void)registry_deregister(&sm->registry, place->index, REGISTRY_NODE, claim.renamed,
                                  (struct rk_bytes){.size = 0});
        sm_ties_lose_node(sm, claim.renamed);
    }
}

static void register_show(const struct sm_command *command, struct rk_json *json)
{
    struct rk_bytes rest = command->registration.checks;
    struct rk_bytes check;
    struct rk_bytes record;

    sm_show_bytes(json, "node", command->registration.node);
    if (command->registration.service_id.size > 0) {
        sm_show_bytes(json, "service", command->registration.service_id);
    }
    if (command->registration.sidecar.id.size > 0) {
        sm_show_bytes(json, "sidecar", command->registration.sidecar.id);
    }
    rk_json_member_array_begin(json, "checks");
    while (registry_check_next(&rest, &check, &record)) {
        rk_json_bytes(json, check);
    }
    rk_json_array_end(json);
}

static void register_audit(const struct sm_command *command, struct rk_buf *texts)
{
    struct registry_registration it = command->registration;
    struct rk_bytes id;
    struct rk_bytes record;

    if (it.service_id.size > 0 || it.checks.size == 0) {
        sm_audit_on(texts, "register", it.service_id, it.node);
    }
    if (it.sidecar.id.size > 0) {
        sm_audit_on(texts, "register", it.sidecar.id, it.node);
    }
    while (registry_check_next(&it.checks, &id, &record)) {
        sm_audit_on(texts, "register-check", id, it.node);
    }
}

/* Returns the size of the record that a check has after the registration. */
static uint32_t check_size(const struct registry_root *root, const struct registry_registration *it,
                           struct rk_bytes id, struct rk_bytes record)
{
    struct registry_item old;
    struct registry_record joined;
    struct rk_buf stored;

    if (!(it->adds_only || it->keeps_status) ||
        !registry_get(root, REGISTRY_CHECK, it->node, id, &old) ||
        !registry_record_read(REGISTRY_CHECK, record, &joined)) {
        return record.size;
    }
    joined.fields[REGISTRY_CHECK_STATUS] = old.record.fields[REGISTRY_CHECK_STATUS];
    joined.fields[REGISTRY_CHECK_OUTPUT] = old.record.fields[REGISTRY_CHECK_OUTPUT];
    rk_buf_init(&stored, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(it->adds_only ? &old.record : &joined, &stored);
    const uint32_t size = (uint32_t)stored.size;
    rk_buf_done(&stored);
    return size;
}

static void instance_measure(struct sm_growth *growth, struct registry_registration it)
{
    const struct registry_root *root = &growth->root->registry;
    struct registry_walk walk;
    struct registry_item old;
    struct rk_bytes id;
    struct rk_bytes record;

    if (it.service_id.size > 0) {
        sm_growth_register(growth, REGISTRY_SERVICE, it.node, it.service_id,
                           it.service_record.size);
    }
    registry_walk_checks(&walk, root, it.node, it.service_id);
    while (it.replaces_checks && registry_walk_next(&walk, &old)) {
        if (!registry_check_is_maintenance(&old)) {
            sm_growth_deregister(growth, REGISTRY_CHECK, it.node, old.id);
        }
    }
    while (registry_check_next(&it.checks, &id, &record)) {
        sm_growth_register(growth, REGISTRY_CHECK, it.node, id, check_size(root, &it, id, record));
    }
}

/* A registration that leaves its node as it is, or only moves a host, is not charged for the node. */
static void register_measure(struct sm_growth *growth, const struct sm_command *command)
{
    const struct sm_root *root = growth->root;
    const struct sm_node_claim claim = sm_lookup_claim(root, command);
    const struct registry_registration *it = &claim.registration;
    const struct rk_bytes none = {.size = 0};
    struct registry_item node;

    if (claim.renamed.size > 0) {
        sm_growth_deregister(growth, REGISTRY_NODE, claim.renamed, none);
    }
    if (!registry_get(&root->registry, REGISTRY_NODE, it->node, none, &node) ||
        registry_defines_node(&root->registry, it)) {
        sm_growth_register(growth, REGISTRY_NODE, it->node, none, it->node_record.size);
    }
    instance_measure(growth, *it);
    if (it->sidecar.id.size > 0) {
        instance_measure(growth, registry_sidecar_of(it));
    }
}

/* --- deregister --- */

static void deregister_encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_deregister *it = &command->deregister;
    uint8_t fixed[8];

    sm_command_head(fixed, command->type, it->must_exist ? MUST_EXIST : 0);
    rk_le_put_u32(&fixed[4], it->kind);
    rk_buf_append(buf, fixed, sizeof(fixed));
    registry_part_put(buf, it->node);
    registry_part_put(buf, it->id);
    registry_part_put(buf, it->service);
    if (command->type == SM_COMMAND_DEREGISTER_IF) {
        registry_part_put(buf, it->notes);
    }
}

static bool notes_take(struct rk_bytes *rest, uint32_t kind, struct rk_bytes *ret)
{
    return kind == REGISTRY_SERVICE && registry_part_take(rest, ret) && ret->size > 0 &&
           ret->size <= REGISTRY_TEXT_SIZE_MAX;
}

static enum rk_status deregister_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    const uint32_t kind = rk_le_u32(&bytes.data[4]);
    struct rk_bytes rest = sm_command_part(bytes, 8, bytes.size - 8);
    struct sm_command_deregister it = {.must_exist = rk_le_u16(&bytes.data[2]) == MUST_EXIST};

    if (kind >= REGISTRY_KINDS_COUNT || !registry_part_take(&rest, &it.node) ||
        !registry_part_take(&rest, &it.id) || !registry_part_take(&rest, &it.service) ||
        (type == SM_COMMAND_DEREGISTER_IF && !notes_take(&rest, kind, &it.notes)) ||
        rest.size > 0 || !registry_name_is_legal(it.node) ||
        (it.service.size > 0 && !registry_name_is_legal(it.service))) {
        return RK_CORRUPT;
    }
    it.kind = (enum registry_kind)kind;
    if (it.kind == REGISTRY_NODE ? it.id.size > 0 : !registry_id_is_legal(it.kind, it.id)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = type};
    ret->deregister = it;
    return RK_OK;
}

static void deregister_apply(struct sm *sm, const struct sm_place *place,
                             const struct sm_command *command, struct sm_result *ret)
{
    static const enum sm_reason reasons[REGISTRY_KINDS_COUNT] = {
        [REGISTRY_NODE] = SM_NODE_UNKNOWN,
        [REGISTRY_SERVICE] = SM_SERVICE_UNKNOWN,
        [REGISTRY_CHECK] = SM_CHECK_UNKNOWN,
    };
    const struct sm_command_deregister *it = &command->deregister;
    const struct sm_root root = sm_view(sm);
    struct registry_item service;

    if (it->service.size > 0 &&
        !registry_get(&root.registry, REGISTRY_SERVICE, it->node, it->service, &service)) {
        ret->reason = SM_SERVICE_UNKNOWN;
        return;
    }
    const bool has_sidecar = it->kind == REGISTRY_SERVICE &&
                             registry_sidecar_find(&root.registry, it->node, it->id, &service);
    if (!registry_deregister(&sm->registry, place->index, it->kind, it->node, it->id) &&
        it->must_exist) {
        ret->reason = reasons[it->kind];
    } else if (has_sidecar) {
        registry_sidecar_remove(&sm->registry, place->index, it->node, it->id);
    }
}

static void deregister_if_apply(struct sm *sm, const struct sm_place *place,
                                const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_command_deregister *it = &command->deregister;
    const struct registry_root root = sm_registry(sm);
    struct registry_walk walk;
    struct registry_item item;
    bool matches = false;

    registry_walk_checks(&walk, &root, it->node, it->id);
    while (!matches && registry_walk_next(&walk, &item)) {
        matches =
            rk_bytes_compare(registry_text(&item.record, REGISTRY_CHECK_NOTES), it->notes) == 0;
    }
    if (!matches && registry_get(&root, REGISTRY_SERVICE, it->node, it->id, &item)) {
        ret->reason = SM_STALE_INDEX;
    } else {
        deregister_apply(sm, place, command, ret);
    }
}

static void catalog_deregister_apply(struct sm *sm, const struct sm_place *place,
                                     const struct sm_command *command, struct sm_result *ret)
{
    deregister_apply(sm, place, command, ret);
    if (ret->reason == SM_DONE && command->deregister.kind == REGISTRY_NODE) {
        sm_ties_lose_node(sm, command->deregister.node);
    }
}

static void deregister_show(const struct sm_command *command, struct rk_json *json)
{
    static const char *const names[REGISTRY_KINDS_COUNT] = {[REGISTRY_SERVICE] = "service",
                                                            [REGISTRY_CHECK] = "check"};
    const struct sm_command_deregister *it = &command->deregister;

    sm_show_bytes(json, "node", it->node);
    if (it->kind != REGISTRY_NODE) {
        sm_show_bytes(json, names[it->kind], it->id);
    }
}

static bool catalog_deregister_authorize(const struct sm_authorizer *auth,
                                         const struct sm_command *command)
{
    return acl_allows(auth->rights, ACL_NODE, command->deregister.node, ACL_WRITE) ||
           sm_authorize_deregistration(auth, command);
}

static void deregister_audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit_on(texts,
                command->deregister.kind == REGISTRY_CHECK ? "deregister-check" : "deregister",
                command->deregister.id, command->deregister.node);
}

#define KIND(name_, apply_)                                                           \
    .name = (name_), .may_be_once = true, .cause = SM_CAUSE_CHECK, .apply = (apply_), \
    .keys = SM_KEYS_UNTOUCHED
#define REGISTER                                                                            \
    .options = REGISTER_OPTIONS, .encode = register_encode, .decode = register_decode,      \
    .show = register_show, .authorize = sm_authorize_registration, .audit = register_audit, \
    .measure = register_measure
#define DEREGISTER(authorize_)                                                       \
    .options = MUST_EXIST, .encode = deregister_encode, .decode = deregister_decode, \
    .show = deregister_show, .authorize = (authorize_), .audit = deregister_audit,   \
    .measure = sm_measure_nothing

const struct sm_command_kind sm_kind_register = {KIND("register", register_apply), REGISTER};
const struct sm_command_kind sm_kind_deregister = {KIND("deregister", deregister_apply),
                                                   DEREGISTER(sm_authorize_deregistration)};
const struct sm_command_kind sm_kind_register_displacing = {
    KIND("register-displacing", register_displacing_apply), REGISTER};
const struct sm_command_kind sm_kind_deregister_if = {KIND("deregister-if", deregister_if_apply),
                                                      DEREGISTER(sm_authorize_deregistration)};
const struct sm_command_kind sm_kind_register_kept = {KIND("register-kept", register_kept_apply),
                                                      REGISTER};
/* Node IDs identify nodes, and a missing node is created even without the option HAS_NODE. */
const struct sm_command_kind sm_kind_catalog_register = {
    KIND("catalog-register", catalog_register_apply), REGISTER};
/* The sessions of a node end with it, and write access to the node authorizes any deregistration on it. */
const struct sm_command_kind sm_kind_catalog_deregister = {
    KIND("catalog-deregister", catalog_deregister_apply), DEREGISTER(catalog_deregister_authorize)};
