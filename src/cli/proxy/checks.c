#include "cli/proxy/checks.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/proxy/check_table.h"
#include "cli/proxy/errand.h"
#include "cli/proxy/nearby.h"
#include "registry/report.h"

enum {
    PROBES_MAX = 256,
    STARTS_TURN_MAX = 16,
    LIST_MS = 2000,
    PAUSE_MS = 100,  /* between two listings that changes have caused */
    STALL_MS = 1000, /* an iteration this late means that the process was paused */
    QUIET_MS = 5000, /* for which a refusal is not logged, as while the name moves */
};

struct proxy_checks {
    struct proxy *proxy;
    const char *listen;
    struct rk_networks allowed;
    struct proxy_nearby nearby;
    struct prober *prober;
    struct proxy_check_table table;
    struct proxy_check *running[PROBES_MAX]; /* a probe's cookie is its slot */
    uint32_t running_count;
    uint64_t probe_due_ms;    /* no idle check is due earlier */
    uint64_t turn_due_ms;     /* of the next iteration */
    uint64_t steady_since_ms; /* a probe from before may have timed out during a pause */

    struct proxy_errand errand;
    bool is_listing; /* the errand is no report */
    bool has_news;
    bool is_current; /* a listing has succeeded since the last report */
    uint64_t list_due_ms;
    uint32_t changes_count; /* that of the proxy when the last listing began */
    char local_address[RK_IP_TEXT_SIZE];

    uint32_t noted_status; /* of the last listing that the log describes */
    uint64_t quiet_until_ms;
};

/* --- probes --- */

static void probed(void *context, void *cookie, const struct probe_result *result)
{
    struct proxy_checks *checks = context;
    struct proxy_check **slot = cookie;
    const bool is_useful =
        result->connection != PROBE_NO_SOCKET && (*slot)->started_ms >= checks->steady_since_ms;

    checks->has_news |= proxy_check_end(*slot, is_useful ? result : NULL, rk_monotonic_ms());
    *slot = NULL;
    checks->running_count--;
    checks->probe_due_ms = 0;
}

static bool is_nearby(void *context, const struct target_address *address)
{
    struct proxy_checks *checks = context;

    return proxy_is_nearby(&checks->nearby, address->bytes, checks->local_address);
}

/* A request to the proxy's own port would get the default token. */
static void rules_set(struct proxy_checks *checks)
{
    struct probe_own_port own[PROBE_OWN_PORTS_MAX] = {{checks->listen, true}};
    uint32_t count = 1;

    for (uint32_t i = 0; i < PROXY_MEMBERS_MAX && count < PROBE_OWN_PORTS_MAX; i++) {
        const char *scheme_end = strstr(checks->proxy->members.at[i].url, "://");
        if (scheme_end != NULL) {
            own[count++] = (struct probe_own_port){scheme_end + strlen("://"), true};
        }
    }
    prober_set_rules(checks->prober, &checks->allowed, own, count);
}

static void probes_start(struct proxy_checks *checks, uint64_t now_ms)
{
    struct proxy_check **slot = checks->running;

    for (uint32_t i = 0; i < STARTS_TURN_MAX && now_ms >= checks->probe_due_ms; i++) {
        struct proxy_check *check =
            checks->running_count < PROBES_MAX ? proxy_check_table_next(&checks->table) : NULL;
        checks->probe_due_ms = check != NULL ? check->due_ms : UINT64_MAX;
        if (check == NULL || check->due_ms > now_ms) {
            return;
        }
        while (*slot != NULL) {
            slot++;
        }
        *slot = check;
        checks->running_count++;
        proxy_check_begin(check, now_ms);
        const enum rk_status status = prober_start(
            checks->prober, &(struct probe_request){.check = &check->listed.item.record,
                                                    .host = rk_bytes_of(checks->local_address),
                                                    .cookie = slot});
        RK_ASSERT(status == RK_OK);
    }
}

/* --- requests --- */

static void listing_note(struct proxy_checks *checks, uint32_t status, struct rk_bytes why,
                         uint64_t now_ms)
{
    if (status == HTTP_STATUS_OK || status == 0) {
        checks->quiet_until_ms = now_ms + QUIET_MS;
    }
    if (status == 0 || status == checks->noted_status ||
        (status != HTTP_STATUS_OK && now_ms < checks->quiet_until_ms)) {
        return;
    }
    checks->noted_status = status;
    if (status == HTTP_STATUS_OK) {
        cli_note(checks->proxy->cli, "running this machine's checks");
    } else {
        cli_note(checks->proxy->cli, "warning: %s: %.*s",
                 status == HTTP_STATUS_CONFLICT ? "this proxy cannot run the machine's checks"
                                                : "cannot list this machine's checks",
                 (int)why.size, (const char *)why.data);
    }
}

/* Without an answer, the checks go on, so that their results are known when the cluster returns. */
static void listing_take(struct proxy_checks *checks, const struct proxy_answer *answer,
                         uint64_t now_ms)
{
    const uint32_t status = answer->status;
    const struct rk_bytes line = {answer->body.data, (uint32_t)proxy_answer_line_size(answer)};

    checks->is_current = status == HTTP_STATUS_OK;
    checks->list_due_ms = now_ms + LIST_MS;
    if (checks->is_current || status == HTTP_STATUS_CONFLICT) {
        proxy_check_table_follow(&checks->table,
                                 checks->is_current ? rk_buf_bytes(&answer->body) : rk_bytes_of(""),
                                 now_ms);
        memcpy(checks->local_address, answer->local_address, sizeof(checks->local_address));
        rules_set(checks);
        checks->probe_due_ms = 0;
    }
    listing_note(checks, status, line, now_ms);
}

static void report_send(struct proxy_checks *checks)
{
    struct rk_buf items;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    proxy_check_table_report(&checks->table, rk_bytes_of(checks->proxy->name), &items);
    checks->has_news = items.size > 0; /* there may be more */
    if (checks->has_news) {
        proxy_errand_start(checks->proxy, &checks->errand,
                           &(struct proxy_errand_plan){
                               .target = "/v1/agent/check/update/" PROXY_CHECK,
                               .body = (const char *)items.data,
                               .body_size = (uint32_t)items.size,
                               .host = PROXY_ERRAND_NAME,
                               .local_checks = PROXY_LOCAL_REPORT,
                           });
        checks->is_listing = checks->is_current = false;
        checks->list_due_ms = 0;
    }
    rk_buf_done(&items);
}

static void errand_turn(struct proxy_checks *checks, uint64_t now_ms)
{
    static const struct proxy_errand_plan list = {.target = "/v1/agent/checks?consistent",
                                                  .host = PROXY_ERRAND_NAME,
                                                  .local_checks = PROXY_LOCAL_LIST};
    struct proxy *proxy = checks->proxy;
    struct proxy_answer *answer = proxy_errand_take(&checks->errand);

    if (answer != NULL && checks->is_listing) {
        listing_take(checks, answer, now_ms);
    }
    proxy_answer_release(answer);
    /* A machine that has been cut off may have lost its name to another one behind the same NAT. */
    if (checks->errand.relay != NULL || now_ms >= proxy->present_until_ms) {
        return;
    }
    if (!proxy->store.holds_name) {
        proxy_check_table_follow(&checks->table, rk_bytes_of(""), now_ms);
        listing_note(checks, HTTP_STATUS_CONFLICT, rk_bytes_of("the proxy does not hold its name"),
                     now_ms);
    } else if (checks->has_news && checks->is_current) {
        report_send(checks);
    } else if (now_ms >= checks->list_due_ms ||
               (checks->changes_count != proxy->changes_count &&
                now_ms + LIST_MS >= checks->list_due_ms + PAUSE_MS)) {
        checks->is_listing = true;
        checks->changes_count = proxy->changes_count;
        proxy_errand_start(proxy, &checks->errand, &list);
    }
}

/* --- the loop --- */

struct proxy_checks *proxy_checks_new(struct proxy *proxy, const char *listen,
                                      const struct rk_networks *allowed)
{
    struct proxy_checks *checks = rk_heap_zalloc(1, sizeof(*checks));
    const struct prober_options options = {
        .probes_max = PROBES_MAX, .done = probed, .is_nearby = is_nearby, .context = checks};

    if (prober_new(&options, &checks->prober) != RK_OK) {
        rk_heap_free(checks);
        return NULL;
    }
    checks->proxy = proxy;
    checks->listen = listen;
    checks->allowed = *allowed;
    checks->quiet_until_ms = rk_monotonic_ms() + QUIET_MS;
    return checks;
}

void proxy_checks_free(struct proxy_checks *checks)
{
    if (checks == NULL) {
        return;
    }
    proxy_errand_cancel(&checks->errand);
    prober_free(checks->prober);
    proxy_check_table_follow(&checks->table, rk_bytes_of(""), 0);
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        if (checks->running[i] != NULL) {
            (void)proxy_check_end(checks->running[i], NULL, 0);
        }
    }
    rk_heap_free(checks);
}

int proxy_checks_fd(const struct proxy_checks *checks)
{
    return prober_fd(checks->prober);
}

uint64_t proxy_checks_deadline_ms(const struct proxy_checks *checks, uint64_t now_ms)
{
    const int prober_ms = prober_timeout_ms(checks->prober);

    return rk_min_u64(rk_min_u64(checks->turn_due_ms, checks->probe_due_ms),
                      prober_ms >= 0 ? now_ms + (uint64_t)prober_ms : UINT64_MAX);
}

void proxy_checks_turn(struct proxy_checks *checks, uint64_t now_ms)
{
    if (now_ms > checks->turn_due_ms + STALL_MS) {
        checks->steady_since_ms = now_ms;
    }
    checks->turn_due_ms = now_ms + STALL_MS;
    prober_run(checks->prober);
    errand_turn(checks, now_ms);
    probes_start(checks, now_ms);
}
