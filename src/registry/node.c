/* node.c -- stores catalog nodes, and decides which registrations may change a node's address. */
#include "base/assert.h"
#include "registry/internal.h"
#include "registry/probed.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static bool is_host(const struct registry_record *node)
{
    return registry_number(node, REGISTRY_NODE_IS_HOST) != 0;
}

/* Only a service without its own address implies that the host is at the caller's address. Other services,
 * checks and maintenance may be registered on the host's behalf from anywhere, unless `moves_host` says otherwise. */
static bool implies_host_address(const struct registry_registration *registration)
{
    struct registry_record service;

    return registration->moves_host ||
           (registration->service_id.size > 0 &&
            registry_record_read(REGISTRY_SERVICE, registration->service_record, &service) &&
            registry_text(&service, REGISTRY_SERVICE_ADDRESS).size == 0);
}

/* Returns true to keep the old row. An explicitly registered node is never replaced by an implicit host. */
static bool stays(const struct registry_registration *registration,
                  const struct registry_record *node, const struct registry_record *old)
{
    if (!registration->has_node || (is_host(node) && !is_host(old))) {
        return true;
    }
    return is_host(node) && registry_text(old, REGISTRY_NODE_ADDRESS).size > 0 &&
           !implies_host_address(registration);
}

static void record_put(struct registry *registry, raft_index index, struct rk_bytes name,
                       struct rk_bytes id, const struct registry_record *record)
{
    struct registry_key key;
    struct rk_buf bytes;

    rk_buf_init(&bytes, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(record, &bytes);
    registry_key_of(&key, record->kind, name, id);
    registry_item_put(registry, index, &key, rk_buf_bytes(&bytes), 0);
    rk_buf_done(&bytes);
}

/* Gives a new or moved host a passing serfHealth check, since it has just sent a request. A client-defined
 * check with the same ID is kept. */
static void host_check_put(struct registry *registry, raft_index index, struct rk_bytes name,
                           struct rk_bytes address)
{
    static const uint8_t passing = REGISTRY_PASSING;
    const struct registry_root root = registry_view(registry);
    const struct rk_bytes id = REGISTRY_BYTES(REGISTRY_HOST_CHECK);
    const struct registry_record check = {
        .kind = REGISTRY_CHECK,
        .fields = {[REGISTRY_CHECK_NAME] = REGISTRY_BYTES("Serf Health Status"),
                   [REGISTRY_CHECK_STATUS] = {.data = &passing, .size = 1},
                   [REGISTRY_CHECK_ORIGIN] = address}};
    struct registry_item old;

    if (!registry_get(&root, REGISTRY_CHECK, name, id, &old) ||
        (registry_check_is_of_host(&old) &&
         rk_bytes_compare(registry_text(&old.record, REGISTRY_CHECK_ORIGIN), address) != 0)) {
        record_put(registry, index, name, id, &check);
    }
}

/* Only implicit hosts get a serfHealth here. Members have their own, and explicitly registered nodes have
 * none. */
static void node_put(struct registry *registry, raft_index index, struct rk_bytes name,
                     const struct registry_record *node, bool is_member)
{
    const struct rk_bytes address = registry_text(node, REGISTRY_NODE_ADDRESS);

    record_put(registry, index, name, nothing, node);
    if (is_host(node) && !is_member && address.size > 0) {
        host_check_put(registry, index, name, address);
    } else {
        registry_host_check_remove(registry, index, name);
    }
}

void registry_node_put(struct registry *registry, raft_index index,
                       const struct registry_registration *registration)
{
    static const uint8_t host[] = {REGISTRY_NODE_IS_HOST, 1, 0, 1};
    const struct registry_root root = registry_view(registry);
    struct rk_bytes bytes = registration->node_record;
    struct registry_record record;
    struct registry_item old;

    if (!registration->has_node) {
        bytes = (struct rk_bytes){.data = host, .size = sizeof(host)};
    }
    const bool is_legal = registry_record_read(REGISTRY_NODE, bytes, &record);
    RK_ASSERT(is_legal);
    if (registry_get(&root, REGISTRY_NODE, registration->node, nothing, &old) &&
        stays(registration, &record, &old.record)) {
        return;
    }
    if (registration->member_address.size > 0) {
        record.fields[REGISTRY_NODE_ADDRESS] = registration->member_address;
    }
    node_put(registry, index, registration->node, &record, registration->is_node_known);
}

static bool records_differ(const struct registry_record *a, const struct registry_record *b)
{
    bool differ = false;

    for (uint32_t tag = 0; tag < REGISTRY_FIELDS_MAX; tag++) {
        differ = differ || rk_bytes_compare(a->fields[tag], b->fields[tag]) != 0;
    }
    return differ;
}

bool registry_defines_node(const struct registry_root *root,
                           const struct registry_registration *registration)
{
    struct registry_record record;
    struct registry_item old;

    if (!registration->has_node ||
        !registry_record_read(REGISTRY_NODE, registration->node_record, &record)) {
        return false;
    }
    if (!registry_get(root, REGISTRY_NODE, registration->node, nothing, &old)) {
        return !is_host(&record);
    }
    if (registration->member_address.size > 0) {
        record.fields[REGISTRY_NODE_ADDRESS] = registration->member_address;
    }
    return !stays(registration, &record, &old.record) && records_differ(&record, &old.record);
}

/* Returns the port of the first instance that is known to run on the host, or 0. */
static uint16_t own_port(const struct registry_root *root, const struct registry_item *check)
{
    struct registry_walk walk;
    uint16_t port = 0;

    registry_walk_all(&walk, root, REGISTRY_SERVICE, check->node);
    for (struct registry_item it; port == 0 && registry_walk_next(&walk, &it);) {
        if (registry_host_has_address(check, registry_text(&it.record, REGISTRY_SERVICE_ADDRESS))) {
            port = (uint16_t)registry_number(&it.record, REGISTRY_SERVICE_PORT);
        }
    }
    return port;
}

bool registry_host_adopt(struct registry *registry, raft_index index, struct rk_bytes name,
                         bool is_alive, uint16_t peer_port)
{
    struct registry_root root = registry_view(registry);
    struct registry_item item;
    struct rk_buf output;

    if (registry_get(&root, REGISTRY_NODE, name, nothing, &item)) {
        node_put(registry, index, name, &item.record, false);
    }
    root = registry_view(registry);
    if (!registry_host_check_get(&root, name, &item)) {
        return false;
    }
    rk_buf_init(&output, REGISTRY_TEXT_SIZE_MAX);
    registry_output_write_host(&output, is_alive, is_alive ? own_port(&root, &item) : peer_port,
                               false);
    registry_check_set(registry, index, &item, is_alive ? REGISTRY_PASSING : REGISTRY_CRITICAL,
                       rk_buf_bytes(&output));
    rk_buf_done(&output);
    return true;
}

void registry_node_move(struct registry *registry, raft_index index, struct rk_bytes name,
                        struct rk_bytes address)
{
    const struct registry_root root = registry_view(registry);
    struct registry_item node;

    if (address.size > 0 && registry_get(&root, REGISTRY_NODE, name, nothing, &node)) {
        node.record.fields[REGISTRY_NODE_ADDRESS] = address;
        node_put(registry, index, name, &node.record, true);
    }
}
