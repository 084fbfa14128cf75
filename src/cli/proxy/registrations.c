#include "cli/proxy/registrations.h"

#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/net/origin.h"
#include "base/text/parse.h"
#include "cli/proxy/nearby.h"
#include "cli/proxy/reconcile.h"
#include "cli/proxy/store_json.h"
#include "cli/reply.h"

enum { ID_SIZE_MAX = 1024 };

/* A name is not resolved, because that could block. */
bool proxy_has_address(const char *address)
{
    uint8_t ip[RK_IP_SIZE];
    struct utsname host;

    if (rk_ip_parse(address, strlen(address), ip)) {
        return proxy_has_ip(ip);
    }
    const struct rk_bytes label = {(const uint8_t *)address, (uint32_t)strcspn(address, ".")};
    (void)uname(&host); /* fails only for a bad pointer */
    host.nodename[strcspn(host.nodename, ".")] = '\0';
    return rk_host_is_loopback(label) || rk_host_equal(label, rk_bytes_of(host.nodename));
}

/* --- the file --- */

/* Returns false if the file must be left alone. Its time is that of the last contact. */
static bool file_read(struct proxy *proxy, const char *path)
{
    struct proxy_store *store = &proxy->store;
    struct stat status;
    char boot[BOOT_TEXT_SIZE];

    if (stat(path, &status) != 0) {
        return true;
    }
    json_t *json = S_ISREG(status.st_mode) ? json_load_file(path, 0, NULL) : NULL;
    const bool is_read = proxy_store_from_json(
        store, json, boot_format(proxy->identity.own.boot, boot), rk_wall_ms());
    store->contact_ms = (uint64_t)status.st_mtime * 1000;
    if (!is_read) {
        cli_note(proxy->cli,
                 "%s is not a readable list of registrations, so it is neither used nor changed",
                 path);
    } else if (strcmp(reply_text(json, "node"), proxy->name) != 0) {
        cli_note(
            proxy->cli,
            "the name has changed; deregister the catalog node %.64s unless another machine has it",
            reply_text(json, "node"));
        store->cluster[0] = '\0'; /* as after a rebuild, the entries are sent under the new name */
    }
    json_decref(json);
    return is_read;
}

void proxy_registrations_init(struct proxy *proxy, const char *members_file)
{
    char path[PATH_MAX];

    proxy->store.contact_ms = rk_wall_ms();
    if (members_file == NULL) {
        cli_note(proxy->cli,
                 "without --members-file, a restart forgets which services to register again");
        return;
    }
    (void)snprintf(path, sizeof(path), "%s.registrations", members_file);
    proxy->saver = file_read(proxy, path) ? proxy_saver_new(proxy->cli, path, 0600) : NULL;
    proxy->identity.has_file = proxy->saver != NULL;
}

void proxy_registrations_save(struct proxy *proxy)
{
    struct proxy_store *store = &proxy->store;
    char boot[BOOT_TEXT_SIZE];

    if (proxy->saver != NULL && store->is_changed) {
        json_t *json =
            proxy_store_to_json(store, proxy->name, boot_format(proxy->identity.own.boot, boot));
        proxy_saver_write(proxy->saver, json_dumps(json, JSON_COMPACT), store->has_new_removal);
        json_decref(json);
        store->is_changed = store->has_new_removal = false;
    }
    if (proxy->saver != NULL) {
        proxy_saver_date(proxy->saver, store->contact_ms);
    }
}

void proxy_registrations_done(struct proxy *proxy)
{
    proxy_registrations_save(proxy);
    proxy_saver_free(proxy->saver);
    proxy_store_done(&proxy->store);
}

/* --- the clients' writes --- */

/* A command can learn the machine's new address before the proxy does. */
static bool is_own_address(const struct proxy *proxy, const char *node)
{
    uint8_t ip[RK_IP_SIZE];

    return strcmp(node, proxy->address) == 0 ||
           (proxy->store.is_by_address && rk_ip_parse(node, strlen(node), ip) && proxy_has_ip(ip));
}

static bool changes_machine(const struct proxy *proxy, const struct proxy_request *request)
{
    const char *node = request->node;

    return proxy->name != NULL && request->takes_node && !request->is_ttl_update &&
           (node == NULL || is_own_address(proxy, node) ||
            (strcmp(node, proxy->name) == 0 && !proxy->store.is_by_address));
}

/* The request is left as it is, because its client may mean another machine with the same host name. */
static void host_name_watch(struct proxy *proxy, const char *node)
{
    struct utsname host;

    if (proxy->name != NULL && node != NULL && !proxy->has_noted_host_name &&
        strcmp(node, proxy->name) != 0 && uname(&host) == 0 && strcmp(node, host.nodename) == 0) {
        proxy->has_noted_host_name = true;
        cli_note(proxy->cli,
                 "warning: a client wrote to the node %s, which is the host name but not this "
                 "proxy's name. Set RAFTKV_PROXY_NODE=%s for `raftkv service`",
                 node, proxy->name);
    }
}

void proxy_registrations_prepare(struct proxy *proxy, struct proxy_request *request)
{
    host_name_watch(proxy, request->node);
    if (!changes_machine(proxy, request) ||
        !proxy_request_has_path(request, "/v1/agent/service/register")) {
        return;
    }
    struct proxy_entry *instance =
        proxy_entry_of_registration(PROXY_KIND_INSTANCE, request->target, request->http->body);
    const struct proxy_entry *maintenance =
        proxy_reconcile_prepare(&proxy->store, instance, rk_wall_ms());
    if (maintenance != NULL && request->maintenance == NULL) {
        request->maintenance = rk_heap_text(maintenance->reason);
    }
    proxy_entry_free(instance);
}

/* If the path is /v1/agent/`route`ID, returns the ID, which belongs to `id`. Otherwise returns NULL. */
static const char *route_take(const struct proxy_request *request, const char *route,
                              struct rk_buf *id)
{
    const char *rest = request->target + strlen("/v1/agent/");

    if (strncmp(rest, route, strlen(route)) != 0) {
        return NULL;
    }
    rest += strlen(route);
    const enum rk_status status = rk_percent_decode(
        (struct rk_bytes){(const uint8_t *)rest, (uint32_t)strcspn(rest, "?")}, false, id);
    rk_buf_append_byte(id, '\0');
    return status == RK_OK && !id->overflowed ? (const char *)id->data : NULL;
}

static struct proxy_entry *maintenance_read(const struct proxy_request *request,
                                            const char *instance)
{
    json_t *query = proxy_request_parameters(request);
    char *reason = proxy_encode(reply_text(query, "reason"));
    struct proxy_entry *entry =
        proxy_maintenance_new(instance, reason, reply_text(query, "for"), rk_wall_ms());

    entry->is_kept = json_object_get(query, "keep") != NULL && *instance != '\0';
    entry->state =
        strspn(reply_text(query, "enable"), "1tT") > 0 ? PROXY_REGISTERED : PROXY_REMOVED;
    rk_heap_free(reason);
    json_decref(query);
    return entry;
}

static struct proxy_entry *removal_new(enum proxy_kind kind, const char *id)
{
    struct proxy_entry *entry = proxy_entry_new(kind, id);

    entry->state = PROXY_REMOVED;
    return entry;
}

/* Returns NULL unless the write changes something that is stored. */
static struct proxy_entry *entry_read(const struct proxy_request *request, bool is_done,
                                      struct rk_buf *buf)
{
    const char *id = route_take(request, "service/deregister/", buf);

    if (id != NULL) {
        return removal_new(PROXY_KIND_INSTANCE, id);
    }
    id = route_take(request, "check/deregister/", buf);
    if (id != NULL || !is_done) {
        return id != NULL ? removal_new(PROXY_KIND_CHECK, id) : NULL;
    }
    if (proxy_request_has_path(request, "/v1/agent/service/register")) {
        return proxy_entry_of_registration(PROXY_KIND_INSTANCE, request->target,
                                           request->http->body);
    }
    if (proxy_request_has_path(request, "/v1/agent/check/register")) {
        return proxy_entry_of_registration(PROXY_KIND_CHECK, request->target, request->http->body);
    }
    id = proxy_request_has_path(request, "/v1/agent/maintenance")
             ? ""
             : route_take(request, "service/maintenance/", buf);
    return id != NULL ? maintenance_read(request, id) : NULL;
}

/* A service that stops during an outage must not return. Without the cluster's verdict, only its own token can say so. */
static bool is_withdrawn(const struct proxy_store *store, const struct proxy_entry *entry,
                         uint32_t status)
{
    const struct proxy_entry *old = proxy_store_find(store, entry->kind, entry->id);

    return old != NULL && strcmp(proxy_reconcile_token(store, old), entry->token) == 0 &&
           (status == HTTP_STATUS_NOT_FOUND || status >= HTTP_STATUS_TOO_MANY_REQUESTS);
}

bool proxy_registrations_record(struct proxy *proxy, const struct proxy_request *request,
                                struct http_response *response)
{
    const char *own = *request->token != '\0' ? request->token : "anonymous";
    const bool is_done = response->status == HTTP_STATUS_OK;
    struct rk_buf id;

    if (proxy->store.is_by_address && request->takes_node && is_done) {
        http_response_header_static(
            response, "X-Raftkv-Warning",
            "another machine has the proxy's name, so this one goes by its address");
    }
    rk_buf_init(&id, ID_SIZE_MAX);
    struct proxy_entry *entry =
        changes_machine(proxy, request) ? entry_read(request, is_done, &id) : NULL;
    rk_buf_done(&id);
    if (entry != NULL) {
        proxy_text_set(&entry->token, request->has_default_token ? "" : own);
        entry->is_address_own = proxy_has_address(entry->address);
        entry->host = (is_done ? request->machine == NULL : proxy->store.is_by_address)
                          ? PROXY_AT_ADDRESS
                          : PROXY_AT_NAME;
    }
    if (entry == NULL || *entry->id == '\0' ||
        !(is_done || is_withdrawn(&proxy->store, entry, response->status))) {
        proxy_entry_free(entry);
        return false;
    }
    char name[64];
    proxy->changes_count++;
    (void)snprintf(name, sizeof(name), "%s", entry->id);
    if (!proxy_reconcile_record(&proxy->store, entry, rk_wall_ms())) {
        cli_note(proxy->cli, "too many registrations: %s will not be registered again", name);
    }
    const bool is_changed = proxy->store.is_changed;
    proxy_registrations_save(proxy);
    return is_changed && proxy->saver != NULL;
}
