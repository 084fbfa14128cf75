/* The model applies each command to a copy of eight keys, sums the folders before and after, and keeps the copy unless a
 * figure has grown beyond its limit. Every node must have the model's keys and quotas at every index. */
#include "sim/node/tenants.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/equal.h"

enum {
    SLOTS = 8, /* the keys q/a/0 to q/a/3, and q/b/4 to q/b/7 */
    FOLDERS = 2,
    EMPTY_KEY_SIZE = 80 + 5,
    VALUE_SIZE_MAX = 200,
    PAUSE_US = 150 * MS,
};

static const char *const folders[FOLDERS] = {"q/", "q/a/"};
static const uint32_t slots_of_folder[FOLDERS] = {SLOTS, SLOTS / 2};

struct model {
    uint32_t sizes[SLOTS]; /* 0: the key is missing */
    uint32_t max_sizes[FOLDERS];
    uint32_t max_keys[FOLDERS];
};

static struct {
    bool is_active;
    struct model now;
    struct model after[LOG_MAX + 1];
    bool is_refused[LOG_MAX + 1];
    uint32_t unreported_count; /* refused entries, less the responses with status 413 */
} tenants;

static char folder_of(uint32_t slot)
{
    return slot < SLOTS / 2 ? 'a' : 'b';
}

/* -- the clients -- */

static uint32_t draw(struct world *world, uint32_t count)
{
    return tape_draw(&world->tape, TAPE_CLIENT, count);
}

/* Fills in the target and the body, and returns whether the request is a deletion. */
static bool request_draw(struct world *world, struct op *op)
{
    const uint32_t dice = draw(world, 20);
    const uint32_t slot = draw(world, SLOTS);
    const uint32_t other = draw(world, SLOTS);
    const uint32_t size = draw(world, VALUE_SIZE_MAX);

    (void)snprintf(op->target, sizeof(op->target), "/v1/kv/q/%c/%u", folder_of(slot), slot);
    if (dice < 9) {
        memset(op->body, 'v', size);
    } else if (dice < 12) {
        (void)snprintf(op->target, sizeof(op->target), "/v1/kv/q/%c/%u?rename=q/%c/%u",
                       folder_of(slot), slot, folder_of(other), other);
    } else if (dice < 14) {
        (void)snprintf(op->target, sizeof(op->target), "/v1/txn");
        (void)snprintf(op->body, sizeof(op->body),
                       "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"q/%c/%u\"}},"
                       "{\"KV\":{\"Verb\":\"%s\",\"Key\":\"q/a/%s\"}},"
                       "{\"KV\":{\"Verb\":\"set\",\"Key\":\"q/%c/%u\",\"Value\":\"dnZ2\"}}]",
                       folder_of(slot), slot, dice == 12 ? "delete" : "delete-tree",
                       dice == 12 ? "0" : "", folder_of(other), other);
    } else if (dice < 18) {
        (void)snprintf(op->target, sizeof(op->target), "/v1/quota/%s", folders[slot % FOLDERS]);
        if (dice < 17) {
            (void)snprintf(op->body, sizeof(op->body), "{\"MaxSize\":%u,\"MaxKeys\":%u}",
                           100 + 5 * size, other);
        }
    }
    return dice >= 17;
}

/* A tenant does not wait for its response, so its writes overlap. */
static void on_step(struct world *world, struct host *nobody, void *context, uint64_t number)
{
    (void)nobody;
    (void)context;
    (void)number;
    if (world->is_quiet) {
        return;
    }
    world_at(world, world->now_us + 1 + draw(world, PAUSE_US), on_step, NULL, NULL, 0);
    /* The model of the history knows of no earlier writes than those of the other clients. */
    for (uint32_t i = world->history.enabled_index != 0 ? draw(world, 4) : 0; i > 0; i--) {
        struct op *op = op_new(world, OP_TENANT);
        if (op == NULL) {
            return;
        }
        const bool deletes = request_draw(world, op);
        op->request = (struct http_request){.method = deletes ? HTTP_DELETE : HTTP_PUT,
                                            .method_name = deletes ? "DELETE" : "PUT",
                                            .target = op->target,
                                            .body = rk_bytes_of(op->body)};
        op_send(world, op, &world->hosts[draw(world, world->hosts_count)]);
    }
}

void tenants_open(struct world *world)
{
    /* No seed in seeds.txt has these remainders, so those runs stay the same. */
    tenants.is_active = (world->seed % 13 == 1 || world->seed % 15 == 6) && world->apps == NULL &&
                        !world->hardware.is_slow;
    tenants.now = (struct model){.sizes = {0}};
    tenants.unreported_count = 0;
    if (tenants.is_active) {
        memset(tenants.is_refused, 0, sizeof(tenants.is_refused));
        world_at(world, world->now_us + PAUSE_US, on_step, NULL, NULL, 0);
    }
}

void tenants_close(void)
{
    tenants.is_active = false;
}

void tenant_answered(struct op *op, const struct http_response *response)
{
    const raft_index index = header_number(response, "X-Consul-Index");

    if (response->status == 200 && index <= LOG_MAX && tenants.is_refused[index]) {
        world_fail("O29", "%s succeeded at %" PRIu64 ", beyond a quota", op->target, index);
    }
    if (response->status == 413) {
        if (tenants.unreported_count == 0 || op->claimed != OP_NOT_DONE) {
            world_fail("O29", "%s got 413 without a refused entry or without an outcome",
                       op->target);
        }
        tenants.unreported_count--;
    }
}

/* -- the model -- */

static uint32_t *size_of(struct model *model, struct rk_bytes key)
{
    RK_ASSERT(key.size == 5);
    return &model->sizes[key.data[4] - '0'];
}

static bool is_in_folder(struct rk_bytes key)
{
    return rk_bytes_has_prefix(key, rk_bytes_of(folders[0]));
}

static bool txn_fold(struct model *model, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (!is_in_folder(op.key)) {
            return false;
        }
        if (op.verb == SM_KV_DELETE_TREE) {
            memset(model->sizes, 0, sizeof(model->sizes) / 2);
        } else {
            *size_of(model, op.key) = op.verb == SM_KV_SET ? EMPTY_KEY_SIZE + op.value.size : 0;
        }
    }
    return true;
}

/* Applies the command regardless of the limits. Returns false if it is not a tenant's. */
static bool fold(struct model *model, const struct sm_command *command)
{
    const enum sm_command_type type = command->type;

    if (type == SM_COMMAND_QUOTA_SET || type == SM_COMMAND_QUOTA_DELETE) {
        const uint32_t folder = rk_bytes_equal_text(command->quota.prefix, folders[1]);
        model->max_sizes[folder] = (uint32_t)command->quota.max_size;
        model->max_keys[folder] = (uint32_t)command->quota.max_keys;
    } else if (type == SM_COMMAND_KV_PUT && is_in_folder(command->put.key)) {
        *size_of(model, command->put.key) = EMPTY_KEY_SIZE + command->put.value.size;
    } else if (type == SM_COMMAND_KV_DELETE && is_in_folder(command->delete.key)) {
        *size_of(model, command->delete.key) = 0;
    } else if (type == SM_COMMAND_KV_RENAME) {
        uint32_t *from = size_of(model, command->rename.key);
        uint32_t *to = size_of(model, command->rename.new_key);
        if (*to == 0) {
            *to = *from;
            *from = 0;
        }
    } else {
        return type == SM_COMMAND_TXN && txn_fold(model, command->txn.ops);
    }
    return true;
}

static uint32_t sum(const struct model *model, uint32_t folder, bool counts_keys)
{
    uint32_t total = 0;

    for (uint32_t slot = 0; slot < slots_of_folder[folder]; slot++) {
        total += counts_keys ? model->sizes[slot] > 0 : model->sizes[slot];
    }
    return total;
}

bool oracle_quota_committed(struct world *world, raft_index index, const struct sm_command *command)
{
    struct model next = tenants.now;

    if (!tenants.is_active || !fold(&next, command)) {
        return false;
    }
    for (uint32_t i = 0; i < 2 * FOLDERS; i++) {
        const uint32_t folder = i / 2;
        const bool counts_keys = i % 2 == 1;
        const uint32_t limit = counts_keys ? next.max_keys[folder] : next.max_sizes[folder];
        const uint32_t total = sum(&next, folder, counts_keys);
        tenants.is_refused[index] |=
            limit > 0 && total > limit && total > sum(&tenants.now, folder, counts_keys);
    }
    if (tenants.is_refused[index]) {
        tenants.unreported_count++;
        world->counts->quota_refusals++;
    } else {
        tenants.now = next;
        world->counts->quota_writes++;
    }
    return true;
}

void oracle_quota_entry_ended(const struct world *world, raft_index index)
{
    if (tenants.is_active) {
        if (world->committed[index].restored != NULL) {
            tenants.now = tenants.after[world->restorer.backup.index];
        }
        tenants.after[index] = tenants.now;
    }
}

void oracle_quota_applied(const struct host *host, const struct sm_root *root)
{
    struct model found = {.sizes = {0}};
    struct sm_quota quota = {.max_size = 0};
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;

    if (!tenants.is_active) {
        return;
    }
    sm_kv_cursor_init(&cursor, root, rk_bytes_of(folders[0]));
    while (sm_kv_cursor_next(&cursor, &entry)) {
        *size_of(&found, entry.key) = EMPTY_KEY_SIZE + entry.value.size;
    }
    while (sm_quota_next(root->registry.rows, &quota)) {
        (void)fold(&found, &(struct sm_command){.type = SM_COMMAND_QUOTA_SET, .quota = quota});
    }
    if (memcmp(&found, &tenants.after[root->last_applied], sizeof(found)) != 0) {
        world_fail("O29", "n%u has other keys or quotas at %" PRIu64 " than the quotas allow",
                   host->number + 1, root->last_applied);
    }
}
