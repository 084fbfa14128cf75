#include "options/restart.h"

#include <string.h>

#include "base/heap.h"
#include "options/load.h"
#include "options/table.h"

static bool is_reloaded(const char *key)
{
    static const char *const keys[] = {"tls-cert",        "tls-key",        "tls-ca",
                                       "client-tls",      "client-certs",   "peer-tls",
                                       "client-tls-cert", "client-tls-key", "check-tls-ca",
                                       "check-tls-cert",  "check-tls-key",  "insecure"};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(key, keys[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_same_cluster(const struct options *a, const struct options *b)
{
    bool is_same = a->initial_cluster_count == b->initial_cluster_count;

    for (uint32_t i = 0; is_same && i < a->initial_cluster_count; i++) {
        is_same = strcmp(a->initial_cluster[i].name, b->initial_cluster[i].name) == 0 &&
                  strcmp(a->initial_cluster[i].address, b->initial_cluster[i].address) == 0;
    }
    return is_same;
}

static bool is_same(const struct options_row *row, const struct options *a, const struct options *b)
{
    const char *left = (const char *)a + row->offset;
    const char *right = (const char *)b + row->offset;
    size_t size = row->max > UINT32_MAX ? sizeof(uint64_t) : sizeof(uint32_t);

    switch (row->kind) {
    case OPTIONS_NAME:
    case OPTIONS_PATH:
    case OPTIONS_SECRET:
    case OPTIONS_ADDRESS:
    case OPTIONS_ORIGINS:
    case OPTIONS_HOSTS:
        return strcmp(left, right) == 0;
    case OPTIONS_CLUSTER:
        return is_same_cluster(a, b);
    case OPTIONS_NETWORKS:
        size = sizeof(struct rk_networks);
        break;
    case OPTIONS_DNS_SERVERS:
        size = sizeof(struct rk_ip_ports);
        break;
    case OPTIONS_SWITCH:
        size = sizeof(bool);
        break;
    case OPTIONS_DURATION:
    case OPTIONS_TIME:
    case OPTIONS_COUNT:
    case OPTIONS_SIZE:
    case OPTIONS_PERCENT:
    case OPTIONS_CHOICE:
        break;
    }
    return memcmp(left, right, size) == 0;
}

bool options_restart_find(const void *context, struct rk_buf *names)
{
    const struct options *started = context;
    char message[OPTIONS_MESSAGE_SIZE];
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);

    if (started->argv == NULL) {
        return true;
    }
    struct options *now = rk_heap_alloc(sizeof *now);
    const bool is_read =
        options_read(started->argc, started->argv, now, message, sizeof message) == RK_OK;
    if (started->dev) { /* the directory was created after the settings were read */
        memcpy(now->data_dir, started->data_dir, sizeof now->data_dir);
    }
    for (uint32_t i = 0; is_read && i < count; i++) {
        if (!is_reloaded(rows[i].key) && !is_same(&rows[i], started, now)) {
            rk_buf_printf(names, "%s%s", names->size > 0 ? ", " : "", rows[i].key);
        }
    }
    rk_heap_free(now);
    return is_read;
}
