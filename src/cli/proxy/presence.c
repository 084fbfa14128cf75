#include "cli/proxy/presence.h"

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/proxy/reconcile.h"
#include "cli/proxy/registrations.h"
#include "cli/reply.h"

enum { RENEW_MS = 3000, RETRY_MS = 500, READ_MS = 14000, KNOWN_MS = 10000 };

void proxy_presence_init(struct proxy_presence *presence, struct proxy *proxy)
{
    proxy->identity.own.boot = boot_read();
    *presence = (struct proxy_presence){.proxy = proxy, .epoch = UINT32_MAX};
}

/* `former` is the value of PROXY_CLAIM_HEADER. */
static void step_send(struct proxy_presence *presence, enum proxy_name_step step,
                      const char *former, bool is_back)
{
    struct proxy_errand_plan plan = {.target = "/v1/agent/check/register", .body = ""};
    char body[BOOT_NOTES_SIZE + 128];

    if (step == PROXY_NAME_RENEW) {
        plan.target = "/v1/agent/check/pass/" PROXY_CHECK;
    } else if (step == PROXY_NAME_REMOVE) {
        plan.target = "/v1/agent/check/deregister/" PROXY_CHECK;
    } else { /* the leader uses PROXY_CHECK_TTL_MS instead of this TTL */
        (void)snprintf(body, sizeof(body),
                       "{\"ID\": \"" PROXY_CHECK "\", \"Name\": \"Local proxy\", "
                       "\"TTL\": \"87600h\", \"Status\": \"passing\", \"Notes\": \"%s\"}",
                       presence->proxy->identity.sent);
        plan.body = body;
    }
    if (step == PROXY_NAME_CLAIM) {
        plan.headers[0] = (struct http_field){PROXY_CLAIM_HEADER, former};
        plan.headers[1] = (struct http_field){is_back ? PROXY_RETURN_HEADER : NULL, "true"};
    }
    presence->is_reading = false;
    presence->step = step;
    proxy_errand_start(presence->proxy, &presence->errand, &plan);
}

static void name_yield(struct proxy_presence *presence, const char *notes,
                       const struct proxy_addresses *addresses, uint64_t now_ms)
{
    struct proxy *proxy = presence->proxy;
    const enum proxy_name_owner owner =
        proxy_name_owner(&proxy->identity, notes, addresses, now_ms);

    if (!proxy->store.is_by_address) {
        const struct boot_notes other = boot_notes_parse(notes);
        cli_note(proxy->cli,
                 "another machine has the name %s, so this one goes by its address. Give one of "
                 "them another name. The other is at %s via %s",
                 proxy->name, other.local, other.source);
        proxy_reconcile_name_lost(&proxy->store, rk_wall_ms());
    }
    if (owner != PROXY_OWNER_UNKNOWN) {
        proxy_reconcile_drain_settle(&proxy->store, owner == PROXY_OWNER_SELF);
    }
    presence->has_verdict = true;
    presence->has_claimed = false;
}

/* A proxy whose token may not register the check uses a free name too. */
static void name_use(struct proxy_presence *presence, const struct proxy_addresses *addresses)
{
    struct proxy *proxy = presence->proxy;

    if (proxy->store.is_by_address) {
        cli_note(proxy->cli, "the name %s is free again", proxy->name);
    }
    if (proxy->store.is_by_address || !presence->has_verdict) {
        proxy_reconcile_name_gained(&proxy->store, proxy_name_gain(&proxy->identity), rk_wall_ms());
    }
    if (presence->has_claimed) {
        cli_note(proxy->cli, "this machine is %s", proxy->name);
    }
    const char *before = proxy_name_former_address(addresses, proxy->store.holds_name);
    /* A check is local only if it was registered from the proxy's current address, even if the machine still has the old one. */
    if (before == NULL && proxy->runs_checks) {
        before = addresses->stored;
    }
    if (before != NULL) {
        proxy_reconcile_address(&proxy->store, before, proxy->address);
    }
    presence->has_verdict = true;
    presence->has_claimed = false;
}

static void check_judge(struct proxy_presence *presence, const struct proxy_answer *answer,
                        uint64_t now_ms)
{
    struct proxy *proxy = presence->proxy;
    struct proxy_store *store = &proxy->store;
    json_t *checks = proxy_answer_json(answer);
    const char *notes = reply_text(json_object_get(checks, PROXY_CHECK), "Notes");
    const char *source = proxy_answer_header(answer, "X-Raftkv-Source");
    const char *host = proxy_answer_header(answer, PROXY_HOST_ADDRESS_HEADER);
    const struct proxy_addresses addresses = {store->source, proxy->address, host,
                                              proxy_has_address};
    struct boot_notes *own = &proxy->identity.own;

    if (store->is_by_address && strcmp(source, proxy->address) != 0) {
        proxy_reconcile_doubt(store, rk_wall_ms()); /* the new address is another host */
        store->was_address_undrained = false;
    }
    store->is_address_shared = strcmp(answer->local_address, source) != 0;
    (void)snprintf(proxy->address, sizeof(proxy->address), "%s", source);
    (void)snprintf(own->local, sizeof(own->local), "%s", answer->local_address);
    (void)snprintf(own->source, sizeof(own->source), "%s", source);
    proxy_reconcile_follow(store, proxy->members.cluster,
                           proxy_answer_number(answer, PROXY_RESTORED_HEADER));
    store->is_name_doubted &= presence->epoch == store->epoch; /* this read shows the restore */
    const enum proxy_name_step step =
        proxy_name_judge(&proxy->identity, notes, presence->epoch != store->epoch, now_ms);
    store->holds_name = step == PROXY_NAME_RENEW || step == PROXY_NAME_REWRITE;
    if (step == PROXY_NAME_YIELD) {
        name_yield(presence, notes, &addresses, now_ms);
    } else if (step == PROXY_NAME_CLAIM &&
               (now_ms < presence->claim_due_ms || presence->has_claimed)) {
        name_use(presence, &addresses);
    } else {
        /* After a restore, the instances are those of whichever machine had the name in the backup. */
        const bool is_back = presence->held_epoch == store->epoch && !store->is_by_address &&
                             strcmp(store->source, source) == 0;
        step_send(presence, step, proxy_name_claim(&proxy->identity, &addresses), is_back);
    }
    if (store->holds_name) {
        presence->read_due_ms = now_ms + READ_MS;
        presence->held_epoch = store->epoch;
        name_use(presence, &addresses);
    }
    presence->epoch = step != PROXY_NAME_REMOVE ? store->epoch : presence->epoch;
    json_decref(checks);
}

static void answer_take(struct proxy_presence *presence, const struct proxy_answer *answer,
                        uint64_t now_ms)
{
    struct proxy *proxy = presence->proxy;
    const bool is_claim = !presence->is_reading && presence->step == PROXY_NAME_CLAIM;
    const bool is_removal = !presence->is_reading && presence->step == PROXY_NAME_REMOVE;

    presence->due_ms = now_ms + RENEW_MS;
    if (answer->status == 0 || answer->status == HTTP_STATUS_NOT_FOUND) {
        presence->due_ms = now_ms + RETRY_MS;
        presence->read_due_ms = proxy->present_until_ms = 0;
        return;
    }
    if (answer->status != HTTP_STATUS_OK) {
        if (presence->claim_due_ms == 0) {
            cli_note(
                proxy->cli,
                "the cluster cannot watch this machine, nor notice another one with its name: %.*s",
                proxy_answer_line_size(answer), (const char *)answer->body.data);
        }
        presence->claim_due_ms = now_ms + (is_claim ? READ_MS : 0);
        presence->read_due_ms = 0;
    } else if (presence->is_reading) {
        check_judge(presence, answer, now_ms);
    } else if (is_claim || is_removal) { /* only another read tells who has the name now */
        presence->has_claimed = is_claim;
        presence->due_ms = presence->read_due_ms = presence->claim_due_ms = 0;
        proxy->present_until_ms = 0;
        return;
    } else if (presence->step == PROXY_NAME_RENEW &&
               strcmp(proxy_answer_header(answer, "X-Raftkv-Source"), proxy->address) != 0) {
        presence->read_due_ms = 0;
    }
    if (presence->errand.relay == NULL) {
        proxy->present_until_ms = now_ms + KNOWN_MS;
        proxy->confirmed_ms = presence->began_ms;
    }
}

void proxy_presence_tick(struct proxy_presence *presence, uint64_t now_ms)
{
    static const struct proxy_errand_plan read = {.target = "/v1/agent/checks?consistent",
                                                  .headers = {{PROXY_COMPARE_HEADER, "true"}}};
    struct proxy_answer *answer = proxy_errand_take(&presence->errand);
    struct proxy *proxy = presence->proxy;

    if (answer != NULL) {
        answer_take(presence, answer, now_ms);
        proxy_answer_release(answer);
    }
    if (presence->errand.relay != NULL) {
        return;
    }
    /* Another machine may have taken the name during a loss of contact, or have had it in the backup. */
    if (proxy->store.is_name_doubted) {
        proxy->store.is_name_doubted = false;
        presence->due_ms = presence->read_due_ms = proxy->present_until_ms = 0;
    }
    if (now_ms < presence->due_ms && proxy->session_ms <= presence->began_ms) {
        return;
    }
    presence->began_ms = now_ms;
    if (now_ms < presence->read_due_ms) {
        step_send(presence, PROXY_NAME_RENEW, NULL, false);
    } else {
        presence->is_reading = true;
        presence->read_due_ms = 0;
        proxy_errand_start(proxy, &presence->errand, &read);
    }
}
