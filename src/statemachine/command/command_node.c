/* command_node.c -- records a cluster member's address and health, as observed by the leader.
 *
 *    set                          clear
 *     4 u8  status                 4 u8  is_gone
 *     5 u8  name_size              5 u8  name_size
 *     6 u16 address_size           6 u16 zero
 *     8 u64 term                   8 u64 term
 *    16 u64 id                    16 name
 *    24 name, address */
#include <string.h>

#include "registry/report.h"
#include "statemachine/catalog.h"
#include "statemachine/command_kind.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

enum { SET_FIXED_SIZE = 24, CLEAR_FIXED_SIZE = 16 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_node *node = &command->node;
    const bool is_set = command->type == SM_COMMAND_NODE_SET;
    uint8_t fixed[SET_FIXED_SIZE];

    RK_ASSERT(node->name.size > 0 && node->name.size <= RK_NODE_NAME_SIZE_MAX);
    RK_ASSERT(node->address.size <= RK_ADDRESS_SIZE_MAX);
    sm_command_head(fixed, command->type, 0);
    fixed[4] = (uint8_t)(is_set ? (int)node->status : (int)node->is_gone);
    fixed[5] = (uint8_t)node->name.size;
    rk_le_put_u16(&fixed[6], is_set ? (uint16_t)node->address.size : 0);
    rk_le_put_u64(&fixed[8], node->term);
    rk_le_put_u64(&fixed[16], node->id);
    rk_buf_append(buf, fixed, is_set ? SET_FIXED_SIZE : CLEAR_FIXED_SIZE);
    rk_buf_append(buf, node->name.data, node->name.size);
    rk_buf_append(buf, node->address.data, is_set ? node->address.size : 0);
}

static bool status_is_legal(uint8_t status)
{
    return status == SM_CHECK_PASSING || status == SM_CHECK_CRITICAL;
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    const bool is_set = type == SM_COMMAND_NODE_SET;
    const uint32_t at = is_set ? SET_FIXED_SIZE : CLEAR_FIXED_SIZE;
    const uint32_t name_size = bytes.data[5];
    const uint32_t address_size = rk_le_u16(&bytes.data[6]);

    if (bytes.size != at + name_size + address_size || name_size == 0 ||
        name_size > RK_NODE_NAME_SIZE_MAX || address_size > (is_set ? RK_ADDRESS_SIZE_MAX : 0) ||
        !(is_set ? status_is_legal(bytes.data[4]) : bytes.data[4] <= 1)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = type};
    ret->node.term = rk_le_u64(&bytes.data[8]);
    ret->node.name = sm_command_part(bytes, at, name_size);
    if (is_set) {
        ret->node.status = (enum sm_check_status)bytes.data[4];
        ret->node.id = rk_le_u64(&bytes.data[16]);
        ret->node.address = sm_command_part(bytes, at + name_size, address_size);
    } else {
        ret->node.is_gone = bytes.data[4] == 1;
    }
    return RK_OK;
}

static void indexes_note(struct sm *sm, raft_index index, bool is_node, bool is_check)
{
    const struct omap_item *item = omap_find(sm->catalog.root, (struct rk_bytes){.data = NULL});
    struct omap_entry entry = {.create_index = index};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    entry.modify_index = index;
    entry.flags = is_node ? index : entry.flags;
    entry.lock_index = is_check ? index : entry.lock_index;
    omap_put(&sm->catalog, &entry);
}

static bool is_same_node(const struct sm_node *a, const struct sm_command_node *b)
{
    return a->id == b->id && a->address.size == b->address.size &&
           memcmp(a->address.data, b->address.data, b->address.size) == 0;
}

static void node_store(struct sm *sm, const struct sm_command_node *node,
                       const struct omap_entry *indexes)
{
    const struct node_record record = {
        .status = node->status, .id = node->id, .address = node->address};
    struct omap_entry entry = *indexes;
    struct rk_buf value;

    rk_buf_init(&value, NODE_RECORD_SIZE_MAX);
    sm_node_record_encode(&record, &value);
    entry.key = node->name;
    entry.value = rk_buf_bytes(&value);
    omap_put(&sm->catalog, &entry);
    rk_buf_done(&value);
}

static void set(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                struct sm_result *ret)
{
    const struct sm_command_node *node = &command->node;
    const struct sm_root root = sm_view(sm);
    struct sm_node old;

    (void)ret;
    if (node->term != place->term) {
        return;
    }
    const bool exists = sm_node_get(&root, node->name, &old);
    const bool is_node = !exists || !is_same_node(&old, node);
    const bool is_check = !exists || old.status != node->status;
    if (!is_node && !is_check) {
        return;
    }
    node_store(sm, node,
               &(struct omap_entry){
                   .create_index = exists ? old.create_index : place->index,
                   .modify_index = place->index,
                   .flags = is_node ? place->index : old.modify_index,
                   .lock_index = is_check ? place->index : old.check_modify_index,
               });
    indexes_note(sm, place->index, is_node, is_check);
    if (exists && is_check && node->id != 0) { /* a removal is no failure */
        const bool is_up = node->status == SM_CHECK_PASSING;
        journal_add(
            &sm->journal, place,
            (struct journal_event){.action = is_up ? JOURNAL_MEMBER_UP : JOURNAL_MEMBER_DOWN,
                                   .name = node->name});
    }
    const struct sm_node now = {.address = node->address};
    registry_node_move(&sm->registry, place->index, node->name, sm_node_registry_address(&now));
    registry_touch_node(&sm->registry, place->index, node->name);
}

static void clear(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_node *node = &command->node;
    const struct sm_root root = sm_view(sm);
    struct sm_node found;

    (void)ret;
    const bool exists = sm_node_get(&root, node->name, &found);
    if (node->term != place->term || (exists && found.status != SM_CHECK_CRITICAL)) {
        return;
    }
    sm_catalog_end_tied(sm, place, node->name);
    if (exists && node->is_gone && sm_tied_count(sm, node->name) == 0) {
        uint16_t port = 0;
        (void)sm_node_host(&found, &port);
        const bool is_adopted =
            sm->feature_level >= SM_LIFE_LEVEL &&
            registry_host_adopt(&sm->registry, place->index, node->name, found.id == 0, port);
        if (!is_adopted && found.id != 0) {
            registry_unchecked_remove(&sm->registry, place->index, node->name);
        }
        registry_report_apply(
            &sm->registry, place->index,
            &(struct registry_report){.verb = REGISTRY_REPORT_TRUST, .node = node->name});
        (void)omap_delete(&sm->catalog, node->name);
        indexes_note(sm, place->index, true, true);
        registry_touch_node(&sm->registry, place->index, node->name);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "name", command->node.name);
    sm_show_bytes(json, "address", command->node.address);
    rk_json_member_u64(json, "term", command->node.term);
}

#define NODE(verb)            \
    {.name = "node-" #verb,   \
     .cause = SM_CAUSE_CHECK, \
     .encode = encode,        \
     .decode = decode,        \
     .apply = (verb),         \
     .show = show,            \
     .is_internal = true}
const struct sm_command_kind sm_kind_node_set = NODE(set);
const struct sm_command_kind sm_kind_node_clear = NODE(clear);
