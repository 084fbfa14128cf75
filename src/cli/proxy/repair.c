#include "cli/proxy/repair.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/proxy/writes.h"
#include "cli/reply.h"

enum {
    ROUND_MS = 2000,
    DOUBT_MS = 30000, /* in which a check that a cut has made critical can still cause a removal */
    KEY_SIZE = 1024,
};

void proxy_repair_init(struct proxy_repair *repair, struct proxy *proxy)
{
    *repair = (struct proxy_repair){.proxy = proxy,
                                    .store = &proxy->registrations,
                                    .listings = json_object(),
                                    .queue = json_array()};
}

void proxy_repair_done(struct proxy_repair *repair)
{
    proxy_errand_cancel(&repair->errand);
    json_decref(repair->listings);
    json_decref(repair->queue);
    json_decref(repair->sent);
}

static bool is_service_due(const struct proxy_repair *repair, const json_t *check)
{
    return proxy_number(json_object_get(repair->store->entries, reply_text(check, "service")),
                        "due") != 0;
}

/* --- judging --- */

/* Returns what the entry's token has seen of the kind 's' or 'c', or NULL. */
static json_t *listing_of(const struct proxy_repair *repair, const json_t *entry, char kind)
{
    return json_array_get(json_object_get(repair->listings, reply_text(entry, "token")),
                          kind == 'c');
}

static json_t *items_of(const json_t *listing)
{
    return json_object_get(listing, "items");
}

/* An absence proves nothing if ACLs filter the listing, unless the same rules have shown the entry before. */
static bool may_hide(const json_t *listing, const json_t *entry)
{
    const char *rules = reply_text(listing, "rules");

    return *rules != '\0' && strcmp(rules, reply_text(entry, "shown_by")) != 0;
}

/* The check of an instance is visible whenever the instance is, and is removed with it. */
static bool is_absence_proven(const struct proxy_registrations *store, const json_t *listing,
                              const json_t *entry)
{
    const json_t *instance = json_object_get(store->entries, reply_text(entry, "service"));
    const bool shows_all_services =
        rk_bytes_has_prefix(reply_bytes(listing, "rules"), rk_bytes_of("some node"));

    return !may_hide(listing, entry) ||
           (instance != NULL &&
            (!proxy_is_live(instance) || shows_all_services || !may_hide(listing, instance)));
}

static bool is_failing(json_t *checks, const char *service)
{
    const char *id = NULL;
    json_t *check = NULL;

    json_object_foreach(checks, id, check)
    {
        if (strcmp(reply_text(check, "ServiceID"), service) == 0 &&
            strcmp(reply_text(check, "Status"), "critical") == 0 &&
            strcmp(reply_text(check, "Type"), "maintenance") != 0) {
            return true;
        }
    }
    return false;
}

/* Maintenance that is missing although no instance was lost has been ended on purpose. Returns whether the entry has become due. */
static bool entry_judge(struct proxy_repair *repair, const char *key, json_t *entry, bool has_lost)
{
    struct proxy_registrations *store = repair->store;
    const json_t *listing = listing_of(repair, entry, *key);
    const bool is_listed = json_object_get(items_of(listing), key + 2) != NULL;
    const bool is_gone = proxy_number(entry, "gone") != 0;
    bool is_due = false;

    if (is_listed && is_gone) { /* somebody else has registered it since */
        json_object_del(store->entries, key);
        store->is_changed = true;
        return false;
    }
    if (is_gone) { /* the body of a lost instance may have this check */
        is_due = has_lost && *key == 'c' && !proxy_is_maintenance(key);
    } else if (!is_listed) {
        const bool is_of_machine = *key == 's' || strcmp(reply_text(entry, "service"), "s/") == 0;
        is_due = is_of_machine
                     ? proxy_number(entry, "doubt") != 0 && (has_lost || !proxy_is_maintenance(key))
                     : is_service_due(repair, entry);
        proxy_registrations_set(store, entry, "gone",
                                !is_due && is_absence_proven(store, listing, entry));
    } else if (may_hide(listing, entry)) {
        json_object_set(entry, "shown_by", json_object_get(listing, "rules"));
        store->is_changed = true;
    }
    if (proxy_number(entry, "doubt") < rk_wall_ms() ||
        !is_failing(items_of(listing_of(repair, entry, 'c')), key + 2)) {
        proxy_registrations_set(store, entry, "doubt", 0);
    }
    proxy_registrations_set(store, entry, "due", is_due);
    return is_due;
}

/* Operators usually set maintenance at a member. It is restored with the token of its instance. */
static void maintenance_learn(struct proxy_repair *repair, const char *token, const json_t *listing)
{
    struct proxy_registrations *store = repair->store;
    json_t *checks = items_of(listing);
    const char *id = NULL;
    json_t *check = NULL;
    char key[KEY_SIZE];

    json_object_foreach(checks, id, check)
    {
        (void)snprintf(key, sizeof(key), "c/%s", id);
        const json_t *old = json_object_get(store->entries, key);
        if (!proxy_is_maintenance(key) || json_object_get(store->touched, key) != NULL ||
            proxy_number(old, "due") != 0) {
            continue;
        }
        const char *service = reply_text(check, "ServiceID");
        json_t *entry = proxy_maintenance_new(service, reply_text(check, "Notes"),
                                              reply_text(check, "Timeout"), true);
        const json_t *owner = json_object_get(store->entries, reply_text(entry, "service"));
        if ((*service == '\0' || proxy_is_live(owner)) &&
            strcmp(reply_text(owner, "token"), token) == 0 &&
            (!proxy_is_live(old) || proxy_number(old, "lasts") != proxy_number(entry, "lasts"))) {
            json_object_set(entry, "shown_by", json_object_get(listing, "rules"));
            proxy_registrations_put(store, key, json_incref(entry), token);
        }
        json_decref(entry);
    }
}

static void round_judge(struct proxy_repair *repair)
{
    struct proxy_registrations *store = repair->store;
    const char *key = NULL;
    json_t *entry = NULL;
    void *next = NULL;
    bool has_lost = false;

    for (const char *kind = "sc"; *kind != '\0'; kind++) {
        json_object_foreach_safe(store->entries, next, key, entry)
        {
            if (key[0] != *kind || key[1] != '/' || listing_of(repair, entry, 'c') == NULL ||
                json_object_get(store->touched, key) != NULL ||
                (proxy_number(entry, "due") == 0 && !entry_judge(repair, key, entry, has_lost))) {
                continue;
            }
            has_lost |= *kind == 's';
            json_array_insert_new(
                repair->queue,
                strcmp(key, PROXY_NODE_MAINTENANCE) == 0 ? 0 : json_array_size(repair->queue),
                json_string(key));
        }
    }
    json_object_foreach(repair->listings, key, entry)
    {
        maintenance_learn(repair, key, json_array_get(entry, 1));
    }
}

/* --- listing --- */

static void round_begin(struct proxy_repair *repair)
{
    const char *key = NULL;
    json_t *entry = NULL;

    json_object_clear(repair->store->touched);
    json_object_clear(repair->listings);
    repair->reading = NULL;
    if (repair->proxy->is_name_taken) {
        return;
    }
    json_object_foreach(repair->store->entries, key, entry)
    {
        json_object_set_new(repair->listings, "", json_array());
        json_object_set_new(repair->listings, reply_text(entry, "token"), json_array());
    }
    repair->reading = json_object_iter(repair->listings);
    if (repair->reading == NULL) {
        repair->store->contact_ms = rk_wall_ms(); /* there is nothing to lose */
    }
}

/* Returns whether this ends a gap. */
static bool contact_note(struct proxy_registrations *store)
{
    const bool has_gap = proxy_registrations_have_gap(store);
    const char *key = NULL;
    json_t *entry = NULL;

    store->contact_ms = rk_wall_ms();
    if (has_gap) {
        json_object_foreach(store->entries, key, entry)
        {
            proxy_registrations_set(store, entry, "doubt", store->contact_ms + DOUBT_MS);
        }
    }
    return has_gap;
}

/* The default token can be replaced, and the tokens of a rebuilt cluster can still be restored. */
static void token_forget(struct proxy_registrations *store, const char *token)
{
    const char *key = NULL;
    json_t *entry = NULL;
    void *next = NULL;

    json_object_foreach_safe(store->entries, next, key, entry)
    {
        if (*token != '\0' && strcmp(reply_text(entry, "token"), token) == 0 &&
            proxy_number(entry, "due") == 0) {
            json_object_del(store->entries, key);
            store->is_changed = true;
        }
    }
}

/* Returns NULL unless the answer is a listing. "rules" identifies the ACL rules that filtered it, or is "" if it is complete. */
static json_t *listing_parse(const struct proxy_answer *answer)
{
    const char *readable = proxy_answer_header(answer, "X-Raftkv-Readable");
    json_t *items = proxy_answer_json(answer);

    if (items == NULL) {
        return NULL;
    }
    return json_pack("{soss}", "items", items, "rules",
                     strcmp(readable, "all") == 0 ? "" : readable);
}

static void listing_take(struct proxy_repair *repair, const struct proxy_answer *answer)
{
    json_t *pair = json_object_iter_value(repair->reading);
    json_t *listing = listing_parse(answer);

    if (listing == NULL && answer->status != HTTP_STATUS_FORBIDDEN) {
        repair->reading = NULL;
        return;
    }
    proxy_registrations_follow(repair->store, repair->proxy->members.cluster, answer);
    if (proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND) {
        token_forget(repair->store, json_object_iter_key(repair->reading));
    }
    if (contact_note(repair->store)) { /* the listings so far may be from before the loss */
        json_decref(listing);
        round_begin(repair);
        return;
    }
    if (json_array_append_new(pair, listing) != 0 || json_array_size(pair) == 2) {
        repair->reading = json_object_iter_next(repair->listings, repair->reading);
    }
    if (repair->reading == NULL) {
        round_judge(repair);
    }
}

/* --- sending --- */

static json_t *target_of(const char *key, json_t *entry)
{
    if (proxy_is_live(entry) && json_object_get(entry, "target") != NULL) {
        return json_string(reply_text(entry, "target"));
    }
    const char *colon = strchr(key, ':');
    const char *instance = colon != NULL ? colon + 1 : "";
    json_t *id = proxy_encode(proxy_is_live(entry) ? instance : key + 2);
    char duration[40] = "";

    if (proxy_number(entry, "until") != 0) {
        (void)snprintf(duration, sizeof(duration), "&for=%" PRIu64 "ms",
                       proxy_number(entry, "until") + 1000 - rk_wall_ms());
    }
    json_t *target = proxy_is_live(entry)
                         ? json_sprintf("/v1/agent/%s%s?enable=true&reason=%s%s%s",
                                        colon != NULL ? "service/maintenance/" : "maintenance",
                                        json_string_value(id), reply_text(entry, "reason"),
                                        duration, proxy_number(entry, "keep") != 0 ? "&keep" : "")
                         : json_sprintf("/v1/agent/%s/deregister/%s",
                                        *key == 's' ? "service" : "check", json_string_value(id));
    json_decref(id);
    return target;
}

/* An instance returns together with its maintenance, so that it is not offered in between. */
static void entry_send(struct proxy_repair *repair, const char *key)
{
    json_t *entry = json_object_get(repair->store->entries, key);
    char other[KEY_SIZE];

    if (proxy_number(entry, "due") == 0) {
        json_array_remove(repair->queue, 0);
        return;
    }
    (void)snprintf(other, sizeof(other), PROXY_SERVICE_MAINTENANCE "%s", key + 2);
    const json_t *maintenance = json_object_get(repair->store->entries, other);
    repair->sent = json_incref(entry);
    repair->epoch = repair->store->epoch;
    proxy_errand_start(
        repair->proxy, &repair->errand,
        json_pack("{sossssss*}", "target", target_of(key, entry), "token",
                  reply_text(entry, "token"), "body",
                  proxy_is_live(entry) ? reply_text(entry, "body") : "", "maintenance",
                  proxy_is_live(maintenance) ? reply_text(maintenance, "reason") : NULL),
        true);
}

static void result_take(struct proxy_repair *repair, const struct proxy_answer *answer)
{
    struct proxy_registrations *store = repair->store;
    const char *id = json_string_value(json_array_get(repair->queue, 0)) + 2;
    json_t *entry = repair->sent;
    const bool is_done =
        answer->status == HTTP_STATUS_OK ||
        (answer->status == HTTP_STATUS_NOT_FOUND && !is_service_due(repair, entry)) ||
        (answer->status == HTTP_STATUS_FORBIDDEN && (!proxy_is_live(entry) || id[-2] == 'c'));

    if (answer->status == HTTP_STATUS_OK && proxy_is_live(entry)) {
        cli_note(store->cli, "registered %s again", id);
    } else if (answer->status != 0 && proxy_is_live(entry) &&
               proxy_number(entry, "due") != answer->status) {
        cli_note(store->cli, "cannot register %s again: %.*s", id, proxy_answer_line_size(answer),
                 (const char *)answer->body.data);
    }
    if (answer->status == 0) {
        json_array_clear(repair->queue);
    } else if (repair->epoch == store->epoch) {
        proxy_registrations_set(store, entry, "due", is_done ? 0 : answer->status);
        proxy_registrations_set(store, entry, "doubt", 0);
    }
    json_array_remove(repair->queue, 0);
    json_decref(entry);
    repair->sent = NULL;
}

void proxy_repair_tick(struct proxy_repair *repair, uint64_t now_ms)
{
    struct proxy *proxy = repair->proxy;
    struct proxy_answer *answer = proxy_errand_take(&repair->errand);

    if (answer != NULL) {
        (repair->sent != NULL ? result_take : listing_take)(repair, answer);
        proxy_answer_release(answer);
        repair->due_ms = now_ms + ROUND_MS;
        if (json_array_size(repair->queue) == 0) {
            proxy_registrations_save(repair->store);
        }
    }
    if (repair->errand.relay != NULL || now_ms >= proxy->present_until_ms) {
        return;
    }
    if (proxy->is_name_taken) {
        json_array_clear(repair->queue);
    }
    if (repair->reading != NULL) {
        const bool has_services = json_array_size(json_object_iter_value(repair->reading)) > 0;
        proxy_errand_start(proxy, &repair->errand,
                           json_pack("{ss++ss}", "target", "/v1/agent/",
                                     has_services ? "checks" : "services", "?consistent", "token",
                                     json_object_iter_key(repair->reading)),
                           false);
    } else if (json_array_size(repair->queue) > 0) {
        if (!proxy_writes_change_registrations(proxy)) {
            entry_send(repair, json_string_value(json_array_get(repair->queue, 0)));
        }
    } else if (now_ms >= repair->due_ms) {
        repair->due_ms = now_ms + ROUND_MS;
        round_begin(repair);
    }
}
