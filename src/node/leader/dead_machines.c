#include "node/leader/dead_machines.h"

#include "base/equal.h"
#include "base/log.h"
#include "base/min.h"
#include "base/net/local_proxy.h"
#include "node/leader/check_timers.h"
#include "registry/endpoint.h"
#include "registry/key.h"
#include "registry/local.h"
#include "registry/mark.h"
#include "registry/report.h"

enum {
    LOST_MAX = 1 << 16,
    NEIGHBORS_MAX = 16, /* hosts with one address that are examined */
    TURN_MAX = 32,      /* hosts that one iteration examines */
    RETRY_MS = 100,
};

void dead_machines_open(struct dead_machines *machines, struct proposals *proposals)
{
    *machines = (struct dead_machines){.proposals = proposals};
    omap_heap_init(&machines->heap, 1);
    omap_init(&machines->lost, &machines->heap);
    omap_init(&machines->confirmed, &machines->heap);
    omap_init(&machines->due, &machines->heap);
}

void dead_machines_close(struct dead_machines *machines)
{
    omap_clear(&machines->lost);
    omap_clear(&machines->confirmed);
    omap_clear(&machines->due);
    omap_heap_done(&machines->heap);
}

static struct registry_root root_of(const struct dead_machines *machines)
{
    return sm_registry(machines->proposals->context->sm);
}

static void due_add(struct dead_machines *machines, struct rk_bytes node)
{
    if (context_is_leader(machines->proposals->context)) {
        omap_put(&machines->due, &(struct omap_entry){.key = node});
    }
}

/* Returns the hosts at the address of `host` one by one, and then an empty name. *count begins at 0. */
static struct rk_bytes neighbor_next(const struct registry_root *root,
                                     const struct registry_item *host, struct rk_bytes after,
                                     uint32_t *count)
{
    const struct rk_bytes address = registry_text(&host->record, REGISTRY_CHECK_ORIGIN);

    return (*count)++ < NEIGHBORS_MAX ? registry_endpoint_next_node(root, address, after)
                                      : REGISTRY_BYTES("");
}

/* -- lost proxies -- */

/* Whether the same boot of the machine has a proxy under another name. That proxy would never bring these instances back. */
static bool is_renamed(const struct registry_root *root, const struct registry_item *proxy)
{
    struct rk_bytes name = REGISTRY_BYTES("");
    struct registry_item host;
    struct registry_item other;
    const bool has_host = registry_host_check_get(root, proxy->node, &host);

    for (uint32_t count = 0;
         has_host && (name = neighbor_next(root, &host, name, &count)).size > 0;) {
        if (!rk_bytes_equal(name, proxy->node) && registry_proxy_check_get(root, name, &other) &&
            rk_bytes_equal(registry_text(&other.record, REGISTRY_CHECK_NOTES),
                           registry_text(&proxy->record, REGISTRY_CHECK_NOTES))) {
            return true;
        }
    }
    return false;
}

static void lost_forget(struct dead_machines *machines, struct rk_bytes node)
{
    struct registry_key all;

    registry_key_of(&all, REGISTRY_SERVICE, node, REGISTRY_BYTES(""));
    (void)omap_delete_prefix(&machines->confirmed, registry_key_bytes(&all));
    machines->lost_count -= omap_delete(&machines->lost, node);
}

/* Whether the instance was last registered before its host lost the proxy. */
static bool predates_loss(const struct dead_machines *machines, const struct omap_entry *lost,
                          const struct registry_item *instance)
{
    struct registry_key key;

    registry_key_of(&key, REGISTRY_SERVICE, instance->node, instance->id);
    return instance->modify_index < lost->create_index &&
           omap_find(machines->confirmed.root, registry_key_bytes(&key)) == NULL;
}

/* Whether the host is still the one that lost its proxy, and has no new one. */
static bool is_still_lost(const struct registry_root *root, const struct omap_entry *lost,
                          struct registry_item *ret_host)
{
    struct registry_item proxy;

    return registry_host_check_get(root, lost->key, ret_host) &&
           ret_host->create_index < lost->create_index &&
           !registry_proxy_check_get(root, lost->key, &proxy);
}

/* Each new entry checks two others, so that those of removed hosts cannot fill the table. */
static void lost_add(struct dead_machines *machines, const struct registry_item *proxy,
                     raft_index index)
{
    const struct registry_root root = root_of(machines);
    struct registry_item host;
    struct omap_entry other;

    for (uint32_t i = 0; i < 2; i++) {
        const struct omap_cut cut = {.key = i == 0 ? proxy->node : REGISTRY_BYTES(""),
                                     .side = OMAP_AFTER};
        const struct omap_item *item = omap_first_after(machines->lost.root, cut).item;
        if (item != NULL) {
            omap_item_read(item, &other);
            /* The checks that expire in this same entry have not been removed yet. */
            if (other.create_index != index && !is_still_lost(&root, &other, &host)) {
                lost_forget(machines, other.key);
            }
        }
    }
    lost_forget(machines, proxy->node);
    if (machines->lost_count < LOST_MAX && !is_renamed(&root, proxy)) {
        omap_put(&machines->lost,
                 &(struct omap_entry){.key = proxy->node,
                                      .value = registry_text(&proxy->record, REGISTRY_CHECK_NOTES),
                                      .flags = registry_local_address(&root, proxy->node).size > 0,
                                      .create_index = index});
        machines->lost_count++;
        due_add(machines, proxy->node);
    }
}

static void reports_follow(struct dead_machines *machines, raft_index index, struct rk_bytes items)
{
    const struct registry_root root = root_of(machines);
    struct registry_report report;
    struct registry_item proxy;

    while (registry_report_next(&items, &report)) {
        if (report.verb == REGISTRY_REPORT_OVER && rk_bytes_equal_text(report.id, PROXY_CHECK) &&
            registry_proxy_check_get(&root, report.node, &proxy) &&
            proxy.modify_index == report.modify_index) {
            lost_add(machines, &proxy, index);
        }
    }
}

/* Each loss marks an instance only once. A later leader must not undo a registration that has removed the mark. */
static void marks_follow(struct dead_machines *machines, raft_term term,
                         struct registry_registration registration)
{
    struct registry_item first;
    struct rk_bytes record;

    if (registry_check_next(&registration.checks, &first.id, &record) &&
        registry_check_is_mark(&first, REGISTRY_MARK_DEAD) &&
        !context_leads_in(machines->proposals->context, term)) {
        lost_forget(machines, registration.node);
    }
}

void dead_machines_applying(struct dead_machines *machines, struct raft_entry_id id,
                            struct rk_bytes command)
{
    struct sm_command decoded;

    /* Only the leader's own entries matter, and those have no wrapper. */
    if (command.size == 0 ||
        (*command.data != SM_COMMAND_CHECK_REPORT &&
         *command.data != SM_COMMAND_CATALOG_REGISTER) ||
        sm_command_decode(command, &decoded) != RK_OK) {
        return;
    }
    if (decoded.type == SM_COMMAND_CHECK_REPORT) {
        reports_follow(machines, id.index, decoded.reports);
    } else {
        marks_follow(machines, id.term, decoded.registration);
    }
    /* The maps have no other readers, so their retired nodes are freed at once. */
    (void)omap_heap_reclaim(&machines->heap, machines->heap.version, UINT32_MAX);
}

/* A registration that changes nothing leaves no trace in the state. */
void dead_machines_registered(struct dead_machines *machines, struct rk_bytes node,
                              struct rk_bytes id)
{
    const struct omap_item *item = omap_find(machines->lost.root, node);
    struct registry_item instance;
    struct registry_key key;
    struct omap_entry lost;

    if (item == NULL) {
        return;
    }
    const struct registry_root root = root_of(machines);
    omap_item_read(item, &lost);
    if (registry_get(&root, REGISTRY_SERVICE, node, id, &instance) &&
        predates_loss(machines, &lost, &instance)) {
        registry_key_of(&key, REGISTRY_SERVICE, node, id);
        omap_put(&machines->confirmed, &(struct omap_entry){.key = registry_key_bytes(&key)});
        (void)omap_heap_reclaim(&machines->heap, machines->heap.version, UINT32_MAX);
    }
}

/* -- successors -- */

/* The notes are "LOCAL via SOURCE, BOOT". Two boots cannot have one address at the same time, except behind NAT. Stored notes may
 * lack the end of the boot. */
static bool is_successor(struct rk_bytes address, struct rk_bytes old, struct rk_bytes notes)
{
    struct rk_buf place;

    rk_buf_init(&place, REGISTRY_TEXT_SIZE_MAX);
    rk_buf_printf(&place, "%.*s via %.*s, ", (int)address.size, (const char *)address.data,
                  (int)address.size, (const char *)address.data);
    const bool has_place = rk_bytes_has_prefix(old, rk_buf_bytes(&place)) &&
                           rk_bytes_has_prefix(notes, rk_buf_bytes(&place));
    rk_buf_done(&place);
    return has_place && memcmp(old.data, notes.data, rk_min_u32(old.size, notes.size)) != 0;
}

static bool has_successor(const struct registry_root *root, const struct registry_item *host,
                          struct rk_bytes notes)
{
    struct rk_bytes name = REGISTRY_BYTES("");
    struct registry_item proxy;

    for (uint32_t count = 0; (name = neighbor_next(root, host, name, &count)).size > 0;) {
        if (registry_proxy_check_get(root, name, &proxy) &&
            is_successor(registry_text(&host->record, REGISTRY_CHECK_ORIGIN), notes,
                         registry_text(&proxy.record, REGISTRY_CHECK_NOTES))) {
            return true;
        }
    }
    return false;
}

void dead_machines_follow(struct dead_machines *machines, const struct registry_item *check)
{
    const struct registry_root root = root_of(machines);
    struct rk_bytes name = REGISTRY_BYTES("");
    struct registry_item host;

    if (registry_check_is_mark(check, REGISTRY_MARK_DEAD) ||
        (registry_check_is_of_host(check) && omap_find(machines->lost.root, check->node) != NULL)) {
        due_add(machines, check->node);
    } else if (rk_bytes_equal_text(check->id, PROXY_CHECK)) {
        due_add(machines, check->node);
        const bool has_host = registry_host_check_get(&root, check->node, &host);
        for (uint32_t count = 0;
             has_host && (name = neighbor_next(&root, &host, name, &count)).size > 0;) {
            due_add(machines, name);
        }
    }
}

/* -- entries -- */

/* An instance whose own TTL has expired needs no mark: only its program can make it pass. */
static bool has_expired_check(const struct registry_root *root,
                              const struct registry_item *instance)
{
    struct registry_walk walk;

    registry_walk_checks(&walk, root, instance->node, instance->id);
    for (struct registry_item check; registry_walk_next(&walk, &check);) {
        if (check_has_ttl(&check) && !check_may_expire(&check)) {
            return true;
        }
    }
    return false;
}

static void marks_write(struct dead_machines *machines, struct rk_bytes node, struct rk_buf *checks)
{
    const struct registry_root root = root_of(machines);
    const struct omap_item *item = omap_find(machines->lost.root, node);
    struct registry_item host;
    struct registry_walk walk;
    struct omap_entry lost;

    if (item == NULL) {
        return;
    }
    omap_item_read(item, &lost);
    const bool is_lost = is_still_lost(&root, &lost, &host);
    const bool is_local = is_lost && lost.flags != 0; /* nobody probes such a host */
    if (is_lost && !is_local && registry_check_status(&host) != REGISTRY_CRITICAL &&
        !has_successor(&root, &host, lost.value)) {
        return;
    }
    registry_walk_all(&walk, &root, REGISTRY_SERVICE, node);
    for (struct registry_item instance; is_lost && checks->size < REGISTRY_MARKS_SIZE_MAX &&
                                        registry_walk_next(&walk, &instance);) {
        if (predates_loss(machines, &lost, &instance) &&
            (is_local || !has_expired_check(&root, &instance))) {
            registry_mark_put(checks, &root, &instance, REGISTRY_MARK_DEAD,
                              is_local ? registry_text(&host.record, REGISTRY_CHECK_ORIGIN)
                                       : REGISTRY_BYTES(""));
        }
    }
    if (checks->size == 0) {
        lost_forget(machines, node);
    }
}

/* A new machine's claim has added marks of its own (api/agent/agent_proxy.c), so any proxy ends these. */
static void removals_write(const struct registry_root *root, struct rk_bytes node,
                           struct rk_buf *items)
{
    struct registry_walk walk;
    uint32_t count = 0;

    registry_walk_all(&walk, root, REGISTRY_CHECK, node);
    for (struct registry_item check;
         count < REGISTRY_REPORT_ITEMS_MAX && registry_walk_next(&walk, &check);) {
        if (registry_check_is_mark(&check, REGISTRY_MARK_DEAD)) {
            registry_report_put(items,
                                &(struct registry_report){.verb = REGISTRY_REPORT_OVER,
                                                          .node = node,
                                                          .id = check.id,
                                                          .modify_index = check.modify_index});
            count++;
        }
    }
}

/* Returns false if the host needs no entry. Otherwise it is examined again after that entry, which may fail or be too small. */
static bool host_examine(struct dead_machines *machines, struct rk_bytes node)
{
    struct proposals *proposals = machines->proposals;
    const struct registry_root root = root_of(machines);
    struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT};
    struct registry_item proxy;
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    if (registry_proxy_check_get(&root, node, &proxy)) {
        removals_write(&root, node, &bytes);
        command.reports = rk_buf_bytes(&bytes);
    } else {
        marks_write(machines, node, &bytes);
        command =
            (struct sm_command){.type = SM_COMMAND_CATALOG_REGISTER,
                                .registration = {.node = node, .checks = rk_buf_bytes(&bytes)}};
    }
    const bool needs_entry = bytes.size > 0;
    if (needs_entry) {
        machines->proposed = proposals_add_own(proposals, &command);
        machines->retry_ms =
            machines->proposed.index == 0 ? proposals->context->now_ms + RETRY_MS : 0;
    }
    if (needs_entry && machines->proposed.index != 0) {
        char host[REGISTRY_NAME_SIZE_MAX + 1] = "";
        rk_bytes_copy(host, node);
        rk_log(RK_LOG_INFO, "registry",
               command.type == SM_COMMAND_CHECK_REPORT ? "machine_returned" : "machine_dead",
               RK_TEXT("host", host), RK_END);
    }
    rk_buf_done(&bytes);
    return needs_entry;
}

uint64_t dead_machines_deadline_ms(const struct dead_machines *machines)
{
    const struct node_context *context = machines->proposals->context;

    /* A leader that is still replaying its log would judge an old state. */
    return machines->due.root != NULL && context_may_propose(context, machines->proposed) &&
                   context_has_applied_earlier_terms(context)
               ? machines->retry_ms
               : UINT64_MAX;
}

void dead_machines_turn(struct dead_machines *machines)
{
    uint8_t name[REGISTRY_NAME_SIZE_MAX];
    struct omap_cut cut = {.key = {.data = name}, .side = OMAP_AFTER};
    struct omap_entry entry;

    if (machines->proposals->context->now_ms < dead_machines_deadline_ms(machines)) {
        return;
    }
    for (uint32_t i = 0; i < TURN_MAX; i++) {
        const struct omap_item *item = omap_first_after(machines->due.root, cut).item;
        if (item == NULL) {
            break;
        }
        omap_item_read(item, &entry);
        rk_bytes_copy(name, entry.key);
        cut.key.size = entry.key.size;
        if (!host_examine(machines, cut.key)) {
            (void)omap_delete(&machines->due, cut.key);
        }
    }
    (void)omap_heap_reclaim(&machines->heap, machines->heap.version, UINT32_MAX);
}
