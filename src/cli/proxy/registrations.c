#include "cli/proxy/registrations.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "cli/durable_file.h"
#include "cli/reply.h"

enum {
    STORE_SIZE_MAX = 4 << 20,
    ENTRY_SIZE_MIN = STORE_SIZE_MAX / 1024,
    KEY_SIZE_MAX = 1024,
    GAP_MS = 10000, /* longer than a failover or a restart of the proxy */
};

/* --- the file --- */

static void file_read(struct proxy_registrations *store)
{
    struct stat status;

    if (stat(store->file, &status) != 0) {
        return;
    }
    store->contact_ms = (uint64_t)status.st_mtime * 1000;
    store->state = S_ISREG(status.st_mode) ? json_load_file(store->file, 0, NULL) : NULL;
    if (!json_is_object(json_object_get(store->state, "registrations"))) {
        cli_note(store->cli,
                 "%s is not a readable list of registrations, so it is neither used nor changed",
                 store->file);
        json_decref(store->state);
        store->state = NULL;
        store->file[0] = '\0';
    }
}

void proxy_registrations_init(struct proxy_registrations *store, const struct cli *cli,
                              const char *name, const char *members_file)
{
    *store = (struct proxy_registrations){
        .cli = cli, .touched = json_object(), .contact_ms = rk_wall_ms()};
    if (members_file != NULL) {
        (void)snprintf(store->file, sizeof(store->file), "%s.registrations", members_file);
        file_read(store);
    } else {
        cli_note(cli, "without --members-file, a restart forgets which services to register again");
    }
    if (store->state == NULL) {
        store->state = json_pack("{sss{}}", "node", name, "registrations");
    }
    store->entries = json_object_get(store->state, "registrations");
    if (strcmp(reply_text(store->state, "node"), name) !=
        0) { /* they are needed under the new name */
        cli_note(
            cli,
            "the name has changed; deregister the catalog node %.64s unless another machine has it",
            reply_text(store->state, "node"));
        json_object_set_new(store->state, "node", json_string(name));
        json_object_del(store->state, "cluster_id");
    }
}

void proxy_registrations_done(struct proxy_registrations *store)
{
    json_decref(store->state);
    json_decref(store->touched);
}

static void file_write(struct proxy_registrations *store)
{
    char *text = json_dumps(store->state, JSON_COMPACT);
    const int error =
        durable_file_write(store->file, 0600, (uid_t)-1, (gid_t)-1, rk_bytes_of(text));
    if (error != 0 && error != store->error) {
        cli_note(store->cli, "cannot write %s: %s", store->file, strerror(error));
    }
    store->error = error;
    store->is_changed = error != 0;
    free(text);
}

/* The file's time tells the next process when this one last had contact. */
void proxy_registrations_save(struct proxy_registrations *store)
{
    const struct timespec contact = {.tv_sec = (time_t)(store->contact_ms / 1000)};

    if (store->file[0] != '\0' && store->is_changed) {
        file_write(store);
    }
    if (!store->is_changed) {
        (void)utimensat(AT_FDCWD, store->file, (const struct timespec[]){contact, contact}, 0);
    }
}

/* --- entries --- */

bool proxy_is_maintenance(const char *key)
{
    return strcmp(key, PROXY_NODE_MAINTENANCE) == 0 ||
           strncmp(key, PROXY_SERVICE_MAINTENANCE, strlen(PROXY_SERVICE_MAINTENANCE)) == 0;
}

bool proxy_is_live(const json_t *entry)
{
    const uint64_t until_ms = proxy_number(entry, "until");

    return entry != NULL && proxy_number(entry, "gone") == 0 &&
           (until_ms == 0 || until_ms > rk_wall_ms());
}

bool proxy_registrations_have_gap(const struct proxy_registrations *store)
{
    return rk_wall_ms() - store->contact_ms > GAP_MS;
}

void proxy_registrations_set(struct proxy_registrations *store, json_t *entry, const char *field,
                             uint64_t value)
{
    store->is_changed |= proxy_number(entry, field) != value;
    if (value != 0) {
        json_object_set_new(entry, field, json_integer((json_int_t)value));
    } else {
        json_object_del(entry, field);
    }
}

/* Drops the oldest deregistration, or else the newest entry, so that one client cannot push out the running services. */
static bool trim(struct proxy_registrations *store)
{
    const char *victim = NULL;
    const char *key = NULL;
    json_t *entry = NULL;
    bool is_gone = false;
    size_t total = 0;

    json_object_foreach(store->entries, key, entry)
    {
        const size_t size =
            strlen(reply_text(entry, "body")) + strlen(reply_text(entry, "target")) +
            strlen(reply_text(entry, "token")) + strlen(reply_text(entry, "reason"));
        total += size > ENTRY_SIZE_MIN ? size : ENTRY_SIZE_MIN;
        victim = is_gone ? victim : key;
        is_gone |= proxy_number(entry, "gone") != 0;
    }
    if (total <= STORE_SIZE_MAX) {
        return false;
    }
    if (!is_gone) {
        cli_note(store->cli, "too many registrations: %s will not be registered again", victim + 2);
    }
    json_object_del(store->entries, victim);
    return true;
}

void proxy_registrations_put(struct proxy_registrations *store, const char *key, json_t *entry,
                             const char *token)
{
    if (*token != '\0' && json_object_set_new(entry, "token", json_string(token)) != 0) {
        json_decref(entry); /* it must not get the default token instead */
        return;
    }
    const json_t *old = json_object_get(store->entries, key);
    json_t *shown_by = json_object_get(old, "shown_by");
    /* A program that repeats its registration must not cause a write each time. */
    if (shown_by != NULL && json_object_get(entry, "shown_by") == NULL) {
        json_object_set(entry, "shown_by", shown_by);
    }
    store->is_changed |= !json_equal(entry, old);
    json_object_set_new(store->entries, key, entry);
    while (trim(store)) {
    }
}

void proxy_registrations_follow(struct proxy_registrations *store, const char *cluster,
                                const struct proxy_answer *listing)
{
    const uint64_t restored = proxy_answer_number(listing, PROXY_RESTORED_HEADER);
    const char *key = NULL;
    json_t *entry = NULL;

    if (*cluster == '\0' || (strcmp(cluster, reply_text(store->state, "cluster_id")) == 0 &&
                             restored <= proxy_number(store->state, "restored"))) {
        return;
    }
    json_object_set_new(store->state, "cluster_id", json_string(cluster));
    proxy_registrations_set(store, store->state, "restored", restored);
    json_object_foreach(store->entries, key, entry)
    {
        /* An old end of maintenance must not undo an operator's later drain. */
        proxy_registrations_set(store, entry, "due",
                                proxy_is_live(entry) || !proxy_is_maintenance(key));
    }
    store->is_changed = true;
    store->epoch++;
}

json_t *proxy_maintenance_new(const char *id, const char *reason, const char *duration,
                              bool is_kept)
{
    int64_t ns = 0;
    const json_int_t ms = rk_parse_duration(duration, &ns) == RK_OK ? ns / NS_PER_MS : 0;

    return json_pack("{ss+sosIsIsi}", "service", "s/", id, "reason", proxy_encode(reason), "lasts",
                     ms, "until", ms > 0 ? (json_int_t)rk_wall_ms() + ms : 0, "keep",
                     is_kept && *id != '\0');
}

/* --- the clients' writes --- */

static json_t *registration_read(const struct proxy_request *request, bool is_check,
                                 struct rk_buf *key)
{
    const struct rk_bytes raw = request->http->body;
    const size_t mark = rk_bytes_has_prefix(raw, rk_bytes_of("\xef\xbb\xbf")) ? 3 : 0;
    const char *text = (const char *)raw.data + mark;
    json_t *body =
        json_loadb(text, raw.size - mark, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    const char *id = proxy_field(body, "ID", proxy_field(body, "Name", ""));
    json_t *entry =
        json_pack("{ssss%ss+}", "target", request->target, "body", text, raw.size - mark, "service",
                  "s/", proxy_field(body, "ServiceID", proxy_field(body, "service_id", "")));

    rk_buf_printf(key, "%s%s", is_check ? "c/" : "s/",
                  is_check ? proxy_field(body, "CheckID", id) : id);
    json_decref(body);
    return entry;
}

void proxy_registrations_complete(struct proxy_registrations *store, struct proxy_request *request)
{
    const char *key = NULL;
    json_t *entry = NULL;
    struct rk_buf id;

    if (!proxy_request_has_path(request, "/v1/agent/service/register") ||
        request->http->body.size == 0) {
        return;
    }
    rk_buf_init(&id, KEY_SIZE_MAX);
    json_decref(registration_read(request, false, &id));
    rk_buf_append_byte(&id, '\0');
    const char *service = id.overflowed ? "" : (const char *)id.data;
    const json_t *old = json_object_get(store->entries, service);
    const bool may_be_lost =
        proxy_is_live(old) && (proxy_registrations_have_gap(store) ||
                               proxy_number(old, "doubt") != 0 || proxy_number(old, "due") != 0);
    json_object_foreach(store->entries, key, entry)
    {
        if (!may_be_lost || !proxy_is_live(entry) ||
            strcmp(reply_text(entry, "service"), service) != 0) {
            continue;
        }
        if (proxy_is_maintenance(key) && request->maintenance == NULL) {
            request->maintenance = rk_heap_text(reply_text(entry, "reason"));
        }
        /* The header cannot carry a duration. */
        if (proxy_is_maintenance(key)
                ? proxy_number(entry, "until") != 0
                : strstr(request->target, "replace-existing-checks") == NULL) {
            proxy_registrations_set(store, entry, "due", 1);
        }
    }
    rk_buf_done(&id);
}

/* If the path is /v1/agent/`route`ID, appends `prefix` and the ID to `key`. */
static bool route_take(const struct proxy_request *request, const char *route, const char *prefix,
                       struct rk_buf *key)
{
    const char *rest = request->target + strlen("/v1/agent/");

    if (strncmp(rest, route, strlen(route)) != 0) {
        return false;
    }
    rest += strlen(route);
    rk_buf_append_text(key, prefix);
    return rk_percent_decode((struct rk_bytes){(const uint8_t *)rest, (uint32_t)strcspn(rest, "?")},
                             false, key) == RK_OK;
}

static json_t *maintenance_read(const struct proxy_request *request, struct rk_buf *key)
{
    json_t *query = proxy_request_parameters(request);

    rk_buf_append_byte(key, '\0');
    const char *colon = key->overflowed ? NULL : strchr((const char *)key->data, ':');
    json_t *entry = strspn(reply_text(query, "enable"), "1tT") == 0
                        ? json_pack("{si}", "gone", 1)
                        : proxy_maintenance_new(
                              colon != NULL ? colon + 1 : "", reply_text(query, "reason"),
                              reply_text(query, "for"), json_object_get(query, "keep") != NULL);
    json_decref(query);
    return entry;
}

void proxy_registrations_record(struct proxy_registrations *store,
                                const struct proxy_request *request, uint32_t status)
{
    const char *own = *request->token != '\0' ? request->token : "anonymous";
    const char *token = request->has_default_token ? "" : own;
    const bool is_check = proxy_request_has_path(request, "/v1/agent/check/register");
    const bool is_done = status == HTTP_STATUS_OK;
    json_t *entry = NULL;
    struct rk_buf key;

    rk_buf_init(&key, KEY_SIZE_MAX);
    if (route_take(request, "service/deregister/", "s/", &key) ||
        route_take(request, "check/deregister/", "c/", &key)) {
        entry = json_pack("{si}", "gone", 1);
    } else if (is_done &&
               (is_check || proxy_request_has_path(request, "/v1/agent/service/register"))) {
        entry = registration_read(request, is_check, &key);
    } else if (is_done &&
               (route_take(request, "service/maintenance/", PROXY_SERVICE_MAINTENANCE, &key) ||
                route_take(request, "maintenance", PROXY_NODE_MAINTENANCE, &key))) {
        entry = maintenance_read(request, &key);
    }
    rk_buf_append_byte(&key, '\0');
    const char *name = key.overflowed ? "" : (const char *)key.data;
    const json_t *old = json_object_get(store->entries, name);
    /* A service that stops during an outage must not return. Without the cluster's verdict, only its own token can say so. */
    const bool is_withdrawn =
        old != NULL && strcmp(reply_text(old, "token"), token) == 0 &&
        (status == HTTP_STATUS_NOT_FOUND || status >= HTTP_STATUS_TOO_MANY_REQUESTS);
    if (entry != NULL && strlen(name) > 2 && (is_done || is_withdrawn)) {
        proxy_registrations_put(store, name, json_incref(entry), token);
        json_object_set_new(store->touched, name, json_true());
        proxy_registrations_save(store);
    }
    json_decref(entry);
    rk_buf_done(&key);
}
