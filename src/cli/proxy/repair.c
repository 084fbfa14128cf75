#include "cli/proxy/repair.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/proxy/reconcile.h"
#include "cli/proxy/registrations.h"
#include "cli/proxy/writes.h"
#include "cli/service/port_wait.h"
#include "cli/url.h"

enum { ROUND_MS = 2000 };

static void round_end(struct proxy_repair *repair, bool is_complete, uint64_t due_ms)
{
    proxy_comparison_reset(&repair->comparison);
    repair->view = NULL;
    repair->listing = NULL;
    repair->may_send = is_complete;
    repair->due_ms = due_ms;
}

void proxy_repair_done(struct proxy_repair *repair)
{
    proxy_errand_cancel(&repair->errand);
    round_end(repair, false, 0);
}

/* --- listing --- */

/* The checks are listed first. Otherwise an instance that is lost in between would seem to have lost only its checks. */
static void view_next(struct proxy_repair *repair, uint64_t now_ms)
{
    struct proxy_store *store = &repair->proxy->store;

    repair->view = proxy_comparison_next(&repair->comparison, store);
    if (repair->view != NULL) {
        repair->listing = &repair->view->checks;
        return;
    }
    const bool is_judged =
        proxy_comparison_judge(&repair->comparison, store, repair->proxy->name, rk_wall_ms());
    round_end(repair, is_judged, is_judged ? now_ms + ROUND_MS : now_ms);
}

static void listing_ask(struct proxy_repair *repair)
{
    const struct proxy_errand_plan plan = {
        .target = repair->listing == &repair->view->checks ? "/v1/agent/checks?consistent"
                                                           : "/v1/agent/services?consistent",
        .token = repair->view->token,
        .host = repair->proxy->store.is_by_address ? PROXY_ERRAND_ADDRESS : PROXY_ERRAND_MACHINE,
        .headers = {{PROXY_COMPARE_HEADER, "true"}},
    };

    proxy_errand_start(repair->proxy, &repair->errand, &plan);
}

/* X-Raftkv-Readable is "all", or else "some" or "none" and the first resource that is restricted. Without ACLs it is absent. */
static void listing_parse(struct proxy_listing *listing, const struct proxy_answer *answer)
{
    const char *readable = proxy_answer_header(answer, "X-Raftkv-Readable");
    const char *resource = readable + strcspn(readable, " ");

    listing->items = proxy_answer_json(answer);
    (void)snprintf(listing->rules, sizeof(listing->rules), "%s", readable);
    if (listing->items == NULL) {
        listing->scope = PROXY_SCOPE_REFUSED;
    } else if (*readable == '\0' || strcmp(readable, "all") == 0) {
        listing->scope = PROXY_SCOPE_ALL;
    } else {
        listing->scope = strncmp(resource, " node ", strlen(" node ")) == 0
                             ? PROXY_SCOPE_ALL_SERVICES
                             : PROXY_SCOPE_SOME;
    }
}

/* A rebuilt cluster can answer before a probe has seen its ID, and a new address is another host before the name check has
 * seen it. Such a listing lacks instances that nobody has deregistered. A proxy with a name gives that check one attempt,
 * because its default token may be refused. */
static bool is_of_other_place(const struct proxy_repair *repair, const struct proxy_answer *answer)
{
    const struct proxy *proxy = repair->proxy;
    const char *cluster = proxy_answer_header(answer, "X-Raftkv-Cluster");
    const char *source = proxy_answer_header(answer, "X-Raftkv-Source");

    return (*cluster != '\0' && strcmp(cluster, proxy->members.cluster) != 0) ||
           (*source != '\0' && strcmp(source, proxy->address) != 0 &&
            (proxy->store.is_by_address || strcmp(source, repair->doubted) != 0));
}

static void listing_take(struct proxy_repair *repair, const struct proxy_answer *answer,
                         uint64_t now_ms)
{
    struct proxy_store *store = &repair->proxy->store;

    listing_parse(repair->listing, answer);
    if (repair->listing->items == NULL && answer->status != HTTP_STATUS_FORBIDDEN) {
        round_end(repair, false, now_ms + ROUND_MS);
        return;
    }
    if (is_of_other_place(repair, answer)) {
        (void)snprintf(repair->doubted, sizeof(repair->doubted), "%s",
                       proxy_answer_header(answer, "X-Raftkv-Source"));
        store->is_name_doubted = true;
        round_end(repair, false, now_ms + ROUND_MS);
        return;
    }
    proxy_reconcile_follow(store, repair->proxy->members.cluster,
                           proxy_answer_number(answer, PROXY_RESTORED_HEADER));
    if (proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND) {
        proxy_reconcile_token_lost(store, repair->view->token);
    }
    proxy_reconcile_contact(store, rk_wall_ms(), proxy_answer_number(answer, PROXY_TIME_HEADER));
    if (repair->listing == &repair->view->checks && repair->listing->items != NULL) {
        repair->listing = &repair->view->instances;
    } else {
        view_next(repair, now_ms);
    }
}

static void round_begin(struct proxy_repair *repair, uint64_t now_ms)
{
    struct proxy_store *store = &repair->proxy->store;

    /* There is nothing to lose. But the host of the address must be seen before anybody drains this machine there. */
    if (store->count == 0 && !store->is_by_address) {
        store->contact_ms = rk_wall_ms();
        store->contact_cluster_ms = 0;
        round_end(repair, true, now_ms + ROUND_MS);
        return;
    }
    view_next(repair, now_ms);
}

/* --- sending --- */

/* The programs of an earlier boot are dead, so an instance from then returns only if something has opened its port again. */
static bool may_run(const struct proxy_entry *instance)
{
    if (*instance->address != '\0' && !proxy_has_address(instance->address)) {
        return !instance->is_address_own;
    }
    return !instance->is_inherited || instance->port == 0 || port_wait_is_open(instance->port);
}

/* Initializes `url`, into which the result may point. */
static const char *target_of(const struct proxy_entry *entry, bool is_removal, struct rk_buf *url)
{
    url_begin(url, "/v1/agent/", NULL);
    if (is_removal) {
        rk_buf_printf(url, "%s/deregister/",
                      entry->kind == PROXY_KIND_INSTANCE ? "service" : "check");
        rk_percent_encode(rk_bytes_of(entry->id), "", url);
        return url_text(url);
    }
    if (*entry->target != '\0') {
        return entry->target;
    }
    rk_buf_append_text(url, *entry->instance == '\0' ? "maintenance" : "service/maintenance/");
    rk_percent_encode(rk_bytes_of(entry->instance), "", url);
    rk_buf_printf(url, "?enable=true&reason=%s", entry->reason); /* it is stored encoded */
    if (entry->until_ms != 0) {
        rk_buf_printf(url, "&for=%" PRIu64 "ms", entry->until_ms + 1000 - rk_wall_ms());
    }
    if (entry->is_kept) {
        url_query(url, "keep");
    }
    return url_text(url);
}

static void entry_send(struct proxy_repair *repair, const struct proxy_entry *entry,
                       enum proxy_action action)
{
    struct proxy *proxy = repair->proxy;
    const bool is_removal = action == PROXY_DEREGISTER || action == PROXY_DEREGISTER_COPY;
    const bool is_instance = entry->kind == PROXY_KIND_INSTANCE;
    const struct proxy_entry *maintenance = proxy_store_maintenance_of(&proxy->store, entry->id);
    struct rk_buf url;
    const char *target = target_of(entry, is_removal, &url);
    char *body = NULL;
    struct proxy_errand_plan plan = {
        .target = target != NULL ? target : "/",
        .token = proxy_reconcile_token(&proxy->store, entry),
        .body = is_removal ? "" : entry->body,
        .is_ordered = true,
    };

    if (proxy->store.is_by_address || action == PROXY_DEREGISTER_COPY) {
        plan.host = PROXY_ERRAND_ADDRESS;
    } else if (action == PROXY_MOVE) {
        plan.host = PROXY_ERRAND_NAME;
        plan.headers[0] = (struct http_field){PROXY_MOVE_HEADER, "true"};
    } else if (action == PROXY_DEREGISTER && entry->refusal == HTTP_STATUS_FORBIDDEN) {
        /* Here, the right to write the node suffices. */
        json_t *json = json_pack("{ssss}", "Node", proxy->name,
                                 is_instance ? "ServiceID" : "CheckID", entry->id);
        plan.target = "/v1/catalog/deregister";
        plan.body = body = json_dumps(json, JSON_COMPACT);
        json_decref(json);
    }
    /* An instance returns together with its maintenance, so that it is not offered in between. */
    if (is_instance && !is_removal && proxy_entry_is_live(maintenance, rk_wall_ms())) {
        plan.headers[1] = (struct http_field){PROXY_MAINTENANCE_HEADER, maintenance->reason};
    }
    proxy_errand_start(proxy, &repair->errand, &plan);
    rk_buf_done(&url);
    free(body);
}

static void result_take(struct proxy_repair *repair, const struct proxy_answer *answer)
{
    struct proxy *proxy = repair->proxy;
    const struct proxy_entry *entry = proxy->store.sending;

    if (answer->status == 0) {
        repair->may_send = false;
        return;
    }
    if (entry != NULL && entry->state == PROXY_DUE && answer->status == HTTP_STATUS_OK) {
        cli_note(proxy->cli, "registered %s again", entry->id);
    } else if (entry != NULL && entry->state == PROXY_DUE && entry->refusal != answer->status) {
        cli_note(proxy->cli, "cannot register %s again: %.*s", entry->id,
                 proxy_answer_line_size(answer), (const char *)answer->body.data);
    }
    proxy->changes_count++;
    proxy_reconcile_sent(&proxy->store, answer->status,
                         proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND, rk_wall_ms());
}

void proxy_repair_tick(struct proxy_repair *repair, uint64_t now_ms)
{
    struct proxy *proxy = repair->proxy;
    struct proxy_answer *answer = proxy_errand_take(&repair->errand);
    const bool is_listing = repair->listing != NULL;
    enum proxy_action action = PROXY_REGISTER;

    if (answer != NULL && is_listing) {
        listing_take(repair, answer, now_ms);
        proxy_registrations_save(proxy);
    } else if (answer != NULL) {
        result_take(repair, answer);
    }
    proxy_answer_release(answer);
    if (repair->errand.relay != NULL || now_ms >= proxy->present_until_ms ||
        proxy->store.is_name_doubted) {
        return;
    }
    if (repair->listing == NULL && now_ms >= repair->due_ms) {
        round_begin(repair, now_ms);
    }
    if (repair->listing != NULL) {
        listing_ask(repair);
    } else if (repair->may_send && !proxy_writes_change_registrations(proxy)) {
        const struct proxy_entry *entry =
            proxy_reconcile_next(&proxy->store, rk_wall_ms(), may_run, &action);
        if (entry != NULL) {
            entry_send(repair, entry, action);
        } else if (proxy->store.is_changed) {
            proxy_registrations_save(proxy);
        }
    }
}
