/* registry_maker.h -- random commands about a few nodes, services and checks. */
#ifndef RK_TESTS_SUPPORT_REGISTRY_MAKER_H
#define RK_TESTS_SUPPORT_REGISTRY_MAKER_H

#include "base/prng.h"
#include "registry/report.h"
#include "support/registrations.h"
#include "support/sm_commands.h"

/* Generator state, including the buffers that back the last command. */
struct registry_maker {
    struct rk_prng *prng;
    const raft_index *last_index; /* indexes are drawn up to it */
    struct registration_parts parts;
    struct rk_buf ops;
};

static inline void registry_maker_init(struct registry_maker *maker, struct rk_prng *prng,
                                       const raft_index *last_index)
{
    *maker = (struct registry_maker){.prng = prng, .last_index = last_index};
    registration_parts_init(&maker->parts);
    rk_buf_init(&maker->ops, RK_COMMAND_SIZE_MAX);
}

static inline void registry_maker_done(struct registry_maker *maker)
{
    registration_parts_done(&maker->parts);
    rk_buf_done(&maker->ops);
}

static inline void random_registration(struct registry_maker *maker, struct sm_command *ret)
{
    static const char *const nodes[] = {"n1", "n2", "n3"};
    static const char *const ids[] = {"a", "b"};
    static const char *const names[] = {"web", "api"};
    const char *id = ids[rk_prng_below(maker->prng, 2)];

    ret->registration = registration_begin(&maker->parts, nodes[rk_prng_below(maker->prng, 3)],
                                           rk_prng_below(maker->prng, 4) == 0 ? "h2" : "h1");
    if (rk_prng_below(maker->prng, 4) != 0) {
        registration_service(&maker->parts, &ret->registration, id,
                             names[rk_prng_below(maker->prng, 2)],
                             (uint16_t)rk_prng_below(maker->prng, 2));
    }
    registration_check(&maker->parts, &ret->registration, id,
                       rk_prng_below(maker->prng, 4) == 0 ? "" : id,
                       (enum registry_status)(1 + rk_prng_below(maker->prng, 3)));
    ret->registration.keeps_status = rk_prng_below(maker->prng, 2) == 0;
    ret->registration.replaces_checks = rk_prng_below(maker->prng, 2) == 0;
}

static inline void random_deregistration(struct registry_maker *maker, struct sm_command *ret)
{
    ret->deregister = (struct sm_command_deregister){
        .kind = (enum registry_kind)rk_prng_below(maker->prng, REGISTRY_KINDS_COUNT),
        .must_exist = rk_prng_below(maker->prng, 2) == 0,
        .node = bytes_of(rk_prng_below(maker->prng, 2) == 0 ? "n1" : "n2"),
    };
    if (ret->deregister.kind != REGISTRY_NODE) {
        ret->deregister.id = bytes_of(rk_prng_below(maker->prng, 2) == 0 ? "a" : "b");
    }
}

/* Generates an operation on one row of a random registration. */
static inline void random_registry_op(struct registry_maker *maker, struct sm_kv_op *ret,
                                      struct registry_key *key)
{
    struct sm_command made = {.type = SM_COMMAND_REGISTER};
    struct rk_bytes id = {.data = NULL, .size = 0};
    struct rk_bytes record;

    random_registration(maker, &made);
    ret->verb = (enum sm_kv_verb)(SM_REGISTRY_GET + rk_prng_below(maker->prng, 5));
    ret->index = rk_prng_below(maker->prng, *maker->last_index + 1);
    enum registry_kind kind = (enum registry_kind)rk_prng_below(maker->prng, REGISTRY_KINDS_COUNT);
    if (kind == REGISTRY_CHECK) {
        quick_assert(registry_check_next(&made.registration.checks, &id, &record));
    } else if (kind == REGISTRY_SERVICE && made.registration.service_id.size > 0) {
        id = made.registration.service_id;
        record = made.registration.service_record;
    } else {
        kind = REGISTRY_NODE;
        record = made.registration.node_record;
    }
    registry_key_of(key, kind, made.registration.node, id);
    ret->key = registry_key_bytes(key);
    if (ret->verb == SM_REGISTRY_SET || ret->verb == SM_REGISTRY_CAS) {
        ret->value = record;
    }
}

static inline void random_registry_txn(struct registry_maker *maker, struct sm_command *ret)
{
    struct registry_key key;

    rk_buf_reset(&maker->ops);
    for (ret->txn.count = 0; ret->txn.count < 3; ret->txn.count++) {
        struct sm_kv_op op = {.flags = 0};
        random_registry_op(maker, &op, &key);
        sm_kv_op_append(&op, &maker->ops);
    }
    ret->txn.ops = rk_buf_bytes(&maker->ops);
}

/* Generates enough items that some match a check's current modify index. */
static inline void random_report(struct registry_maker *maker, struct sm_command *ret)
{
    rk_buf_reset(&maker->ops);
    for (raft_index back = 0; back < 32 && back <= *maker->last_index; back++) {
        struct registry_report report = {.id = bytes_of("a"),
                                         .modify_index = *maker->last_index - back};
        report.verb = (enum registry_verb)(1 + rk_prng_below(maker->prng, REGISTRY_REPORT_OVER));
        report.node = bytes_of(rk_prng_below(maker->prng, 2) == 0 ? "n1" : "n2");
        report.status = (enum registry_status)(1 + rk_prng_below(maker->prng, 3));
        registry_report_put(&maker->ops, &report);
    }
    ret->reports = rk_buf_bytes(&maker->ops);
}

static inline void random_maintenance(struct registry_maker *maker, struct sm_command *ret)
{
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &maker->ops};

    rk_buf_reset(&maker->ops);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_LASTS,
                                     rk_prng_below(maker->prng, 3) * 1000000000));
    ret->maintenance.service = bytes_of("web");
    ret->maintenance.record = rk_buf_bytes(&maker->ops);
}

static inline void random_tied_session(struct registry_maker *maker, struct sm_command *ret)
{
    ret->session = (struct sm_command_session){
        .id = {{0xee, (uint8_t)rk_prng_below(maker->prng, 8)}},
        .record = {.node = bytes_of("n1"),
                   .host = bytes_of("n3"),
                   .checks_count = 1,
                   .in_registry = 1},
    };
    ret->session.record.checks[0] = bytes_of(rk_prng_below(maker->prng, 2) == 0 ? "a" : "b");
}

/* Generates a command of the type that the caller has set in ret->type. */
static inline void random_registry_command(struct registry_maker *maker, struct sm_command *ret)
{
    if (ret->type == SM_COMMAND_REGISTER || ret->type == SM_COMMAND_REGISTER_DISPLACING) {
        random_registration(maker, ret);
    } else if (ret->type == SM_COMMAND_DEREGISTER) {
        random_deregistration(maker, ret);
    } else if (ret->type == SM_COMMAND_CHECK_REPORT) {
        random_report(maker, ret);
    } else if (ret->type == SM_COMMAND_MAINTENANCE) {
        random_maintenance(maker, ret);
    } else if (ret->type == SM_COMMAND_SESSION_CREATE_TIED) {
        random_tied_session(maker, ret);
    } else {
        random_registry_txn(maker, ret);
    }
}

#endif
