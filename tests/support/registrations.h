/* registrations.h -- builds catalog registrations from strings. */
#ifndef RK_TESTS_SUPPORT_REGISTRATIONS_H
#define RK_TESTS_SUPPORT_REGISTRATIONS_H

#include <string.h>

#include "registry/registry.h"
#include "statemachine/command.h"
#include "support/bytes.h"
#include "support/quick.h"

/* Backing buffers for one registration at a time. */
struct registration_parts {
    struct rk_buf node;
    struct rk_buf service;
    struct rk_buf checks;
};

static inline void registration_parts_init(struct registration_parts *parts)
{
    rk_buf_init(&parts->node, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&parts->service, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&parts->checks, REGISTRY_RECORD_SIZE_MAX);
}

static inline void registration_parts_done(struct registration_parts *parts)
{
    rk_buf_done(&parts->node);
    rk_buf_done(&parts->service);
    rk_buf_done(&parts->checks);
}

/* Begins the registration of a node that remains after its last service is removed. */
static inline struct registry_registration registration_begin(struct registration_parts *parts,
                                                              const char *node, const char *address)
{
    struct registry_writer writer = {.kind = REGISTRY_NODE, .buf = &parts->node};

    rk_buf_reset(&parts->node);
    rk_buf_reset(&parts->service);
    rk_buf_reset(&parts->checks);
    quick_assert(registry_put_text(&writer, REGISTRY_NODE_ADDRESS, bytes_of(address)));
    return (struct registry_registration){
        .node = bytes_of(node), .has_node = true, .node_record = rk_buf_bytes(&parts->node)};
}

static inline void registration_service(struct registration_parts *parts,
                                        struct registry_registration *it, const char *id,
                                        const char *name, uint16_t port)
{
    struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &parts->service};

    quick_assert(registry_put_text(&writer, REGISTRY_SERVICE_NAME, bytes_of(name)));
    quick_assert(registry_put_number(&writer, REGISTRY_SERVICE_PORT, port));
    it->service_id = bytes_of(id);
    it->service_record = rk_buf_bytes(&parts->service);
}

/* Adds a check. An empty `service` makes it a node check. */
static inline void registration_check(struct registration_parts *parts,
                                      struct registry_registration *it, const char *id,
                                      const char *service, enum registry_status status)
{
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    quick_assert(registry_put_text(&writer, REGISTRY_CHECK_NAME, bytes_of(id)));
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, status));
    quick_assert(registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of(service)));
    registry_check_put(&parts->checks, bytes_of(id), rk_buf_bytes(&record));
    rk_buf_done(&record);
    it->checks = rk_buf_bytes(&parts->checks);
}

/* The digest of a registry's orders without the change marks of instances and the times of failures, which are not replicated. */
static inline uint64_t orders_digest(const struct omap_node *orders)
{
    struct omap_entry entry;
    uint64_t digest = 0;

    for (struct omap_place at = omap_first_after(orders, (struct omap_cut){.side = OMAP_BEFORE});
         at.item != NULL; at = omap_next(orders, at)) {
        omap_item_read(at.item, &entry);
        if (*entry.key.data == REGISTRY_ORDER_SERVICE) {
            entry.modify_index = 0;
        }
        if (memchr("bfj", *entry.key.data, 3) != NULL) {
            entry.create_index = entry.lock_index = 0;
        }
        digest += omap_entry_hash(&entry);
    }
    return digest;
}

/* Registers a service instance with one passing check. */
static inline struct sm_command register_command(struct registration_parts *parts, const char *node,
                                                 const char *id, const char *name)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER};

    command.registration = registration_begin(parts, node, "h");
    registration_service(parts, &command.registration, id, name, 258);
    registration_check(parts, &command.registration, "c", id, REGISTRY_PASSING);
    command.registration.keeps_status = true;
    return command;
}

static inline struct sm_command deregister_command(const char *node, const char *id)
{
    return (struct sm_command){.type = SM_COMMAND_DEREGISTER,
                               .deregister = {.kind = REGISTRY_SERVICE,
                                              .must_exist = true,
                                              .node = bytes_of(node),
                                              .id = bytes_of(id)}};
}

#endif
