#include "cli/migrate/snapshot_source.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "backup/consul_snapshot.h"
#include "cli/reply.h"

enum { PROGRESS_KEYS = 1024 };

struct loading {
    struct report *report;
    struct key_spool *keys;
    struct inventory *inventory;
};

static enum rk_status on_key(void *context, const struct consul_key *key)
{
    const struct loading *loading = context;
    const struct key_record record = {
        .key = key->key, .value = key->value, .flags = key->flags, .is_locked = key->is_locked};

    if (inventory_count_if_foreign(loading->inventory, ITEM_KEY, key->namespace, key->partition)) {
        return RK_OK;
    }
    if (loading->keys->count % PROGRESS_KEYS == 0) {
        progress_show(&loading->report->progress, loading->keys->count);
    }
    return key_spool_add(loading->keys, &record) ? RK_OK : RK_IO;
}

static void service_add(struct inventory *inventory, const json_t *entry)
{
    const json_t *node = json_object_get(entry, "Node");
    json_t *service = json_object_get(entry, "Service");

    (void)json_object_set_new(service, "Node", json_string(reply_text(node, "Node")));
    if (*reply_text(node, "PeerName") != '\0') {
        (void)json_object_set(service, "PeerName", json_object_get(node, "PeerName"));
    }
    if (*reply_text(service, "Partition") == '\0') {
        (void)json_object_set(service, "Partition", json_object_get(node, "Partition"));
    }
    inventory_add(inventory, ITEM_SERVICE, service);
}

static enum rk_status on_object(void *context, enum consul_object_kind kind, json_t *object)
{
    static const enum item_kind kinds[CONSUL_OBJECT_KINDS_COUNT] = {
        [CONSUL_NODE] = ITEM_NODE,
        [CONSUL_CHECK] = ITEM_CHECK,
        [CONSUL_QUERY] = ITEM_QUERY,
        [CONSUL_TOKEN] = ITEM_TOKEN,
        [CONSUL_POLICY] = ITEM_POLICY,
        [CONSUL_ROLE] = ITEM_ROLE,
        [CONSUL_BINDING_RULE] = ITEM_BINDING_RULE,
        [CONSUL_AUTH_METHOD] = ITEM_AUTH_METHOD,
    };
    const struct loading *loading = context;

    if (kind == CONSUL_SESSION) {
        inventory_count_others(loading->inventory, "session", 1);
    } else if (kind == CONSUL_SERVICE) {
        service_add(loading->inventory, object);
    } else {
        inventory_add(loading->inventory, kinds[kind], object);
        loading->inventory->has_acls_disabled &= kinds[kind] > ITEM_TOKEN;
    }
    return RK_OK;
}

static enum rk_status on_other(void *context, const struct consul_other *other)
{
    const struct loading *loading = context;

    inventory_count_others(loading->inventory, other->name, other->is_internal ? 0 : 1);
    loading->inventory->has_acls_disabled &= !other->is_of_acls;
    return RK_OK;
}

bool snapshot_source_load(const char *path, struct report *report, struct key_spool *keys,
                          struct inventory *inventory)
{
    struct loading loading = {.report = report, .keys = keys, .inventory = inventory};
    const struct consul_snapshot_visitor visitor = {
        .context = &loading, .on_key = on_key, .on_object = on_object, .on_other = on_other};
    struct consul_snapshot_summary summary;
    char message[CONSUL_SNAPSHOT_MESSAGE_SIZE] = "";

    if (!key_spool_clear(keys)) {
        return false;
    }
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a FIFO must fail, not block */
    if (fd < 0) {
        return report_error(report, "%s: %s", path, strerror(errno));
    }
    /* Consul stores its built-in policy and the anonymous token as soon as ACLs are enabled. */
    inventory->has_acls_disabled = true;
    progress_begin(&report->progress, report->cli->err, "reading the snapshot", "keys", 0);
    const enum rk_status status = consul_snapshot_read(fd, &visitor, &summary, message);
    progress_end(&report->progress);
    (void)close(fd);
    if (status != RK_OK && message[0] != '\0') {
        return report_error(report, "%s: %s", path, message);
    }
    return status == RK_OK;
}
