#include "cli/app/run/presence.h"

#include <string.h>

#include "base/net/http_status.h"
#include "cli/app/run/report.h"
#include "cli/app/run/separate.h"
#include "cli/backoff.h"
#include "cli/service/health_check.h"

enum {
    /* The cluster removes an instance that is critical for a minute after its last registration or heartbeat. */
    RENEWAL_MS = 20 * 1000,
    REFUSED_RETRY_MS = 30 * 1000,
    ADMISSION_MS = 30 * 1000, /* after that, the program starts despite an overload */
    PROBE_DELAY_MS = 1000,    /* from the end of its interval to its stored result */
    STALE_MAX_MS = 15 * 1000,
    FLUSH_MS = 5000,
    FLUSH_POLL_MS = 50,
    BEAT_RETRY_TTLS = 4, /* longest pause after a refused or failed heartbeat */
    TRAFFIC_MS = 5000,   /* longest interval between request counts */
    REFUSALS_BEFORE_LOG = 3,
    BEAT_GAP_MS = 100, /* time for the event loop between two heartbeats that wait */
};

void presence_set_failing(struct presence *presence, const char *output)
{
    (void)snprintf(presence->output, sizeof(presence->output), "%s", output);
    presence->heartbeat.instance.failure = presence->output;
    presence->heartbeat.due_ms = 0;
    presence->is_withdrawn = false;
    presence->is_status_new = true;
}

void presence_set_down(struct presence *presence, const char *output)
{
    presence_set_failing(presence, output);
    presence->up_ms = UINT64_MAX;
    presence->stale_until_ms = 0;
}

void presence_init(struct presence *presence, struct feed *feed)
{
    struct instance *instance = &presence->heartbeat.instance;

    presence_set_down(presence, "");
    presence->feed = feed;
    presence->incarnation = rk_wall_ms();
    instance->sequence = presence->incarnation; /* above the numbers of earlier runs */
    instance->interrupts = feed->child->interrupts;
    instance->call.request.keeps_connection = true;
    instance->call.request.handshake_ms = feed->call.request.handshake_ms;
}

/* Before the registration, a heartbeat changes nothing: the node either defers it or refuses it. */
void presence_await_admission(struct presence *presence)
{
    const struct instance *instance = &presence->heartbeat.instance;
    const uint64_t until_ms = rk_boottime_ms() + ADMISSION_MS;

    for (bool is_first = true; report_beat(presence, 0) == BEAT_FAILED; is_first = false) {
        const uint64_t delay_ms = report_retry_after_ms(presence);
        if (delay_ms == 0 || rk_boottime_ms() + delay_ms > until_ms) {
            return;
        }
        if (is_first) {
            cli_note(instance->call.cli, "the node is overloaded, waiting to register");
        }
        if (!client_rest(instance->interrupts, delay_ms)) {
            return;
        }
    }
}

/* The check is critical already, unless another process owns it. Sending an output now could hide an exit status,
 * because the cluster stores only one change of the output in five minutes while the status stays the same. */
void presence_begin(struct presence *presence)
{
    struct heartbeat *heartbeat = &presence->heartbeat;

    presence->is_withdrawn = true;
    heartbeat->due_ms = rk_boottime_ms() + instance_timeout_ms(&heartbeat->instance);
}

void presence_set_up(struct presence *presence, uint64_t up_ms)
{
    presence->up_ms = up_ms;
}

/* A heartbeat or a numbered TTL update resets the probes. If neither is confirmed, the instance waits for
 * their next run instead. Removing them would be quicker, but a full cluster would refuse to register them again. */
void presence_set_restarted(struct presence *presence)
{
    const struct instance *instance = &presence->heartbeat.instance;

    if (health_check_remote_count(instance->args) > 0 && instance->has_owned) {
        presence->restarts++;
        presence->stale_until_ms =
            rk_boottime_ms() +
            rk_min_u64(instance->args->interval_ms + PROBE_DELAY_MS, STALE_MAX_MS);
        presence->heartbeat.due_ms = 0;
    }
}

void presence_add_exit(struct presence *presence)
{
    presence->exits++;
    memcpy(presence->exited, presence->applied, sizeof(presence->exited));
}

void presence_set_service(struct presence *presence, const char *service)
{
    if (strcmp(presence->service, service) != 0) {
        (void)snprintf(presence->service, sizeof(presence->service), "%s", service);
        presence->is_registration_due =
            instance_set_service(&presence->heartbeat.instance, service);
    }
}

void presence_report_again(struct presence *presence)
{
    presence->is_report_due = true;
    presence->retry_ms = 0;
}

void presence_refresh(struct presence *presence)
{
    presence_report_again(presence);
    presence->heartbeat.due_ms = 0;
}

void presence_set_applied(struct presence *presence, const char *id)
{
    if (strcmp(presence->applied, id) != 0) {
        (void)snprintf(presence->applied, sizeof(presence->applied), "%s", id);
        presence_report_again(presence);
    }
}

void presence_set_rejected(struct presence *presence, const char *id, const char *reason,
                           const char *detail)
{
    (void)snprintf(presence->rejected, sizeof(presence->rejected), "%s", id);
    (void)snprintf(presence->detail, sizeof(presence->detail), "%s", detail);
    presence->reason = reason;
    presence->is_rejection_past = false;
    presence_report_again(presence);
}

bool presence_report_job(struct presence *presence, const char *job)
{
    presence->job = job;
    return report_send(presence);
}

static bool has_updates(const struct presence *presence)
{
    return presence->heartbeat.instance.is_registered &&
           (presence->is_report_due || presence->is_registration_due);
}

/* A running instance obeys Retry-After only as far as its TTL allows. */
static uint64_t deferral_ms(const struct presence *presence)
{
    return rk_min_u64(report_retry_after_ms(presence),
                      instance_timeout_ms(&presence->heartbeat.instance));
}

static uint64_t retry_time_ms(struct presence *presence)
{
    return rk_boottime_ms() + deferral_ms(presence) +
           backoff_ms(++presence->failures, instance_timeout_ms(&presence->heartbeat.instance));
}

static void updates_send(struct presence *presence)
{
    if (!separate_send_updates(presence)) {
        presence->retry_ms =
            presence->is_refused ? rk_boottime_ms() + REFUSED_RETRY_MS : retry_time_ms(presence);
    }
}

/* -- the TTL status -- */

static void setback_record(struct setback *setback, const struct instance *instance,
                           bool has_failed)
{
    setback->count = has_failed ? setback->count + 1 : 0;
    setback->until_ms =
        has_failed
            ? rk_boottime_ms() + backoff_ms(setback->count, BEAT_RETRY_TTLS * instance->ttl_ms)
            : 0;
}

/* A heartbeat always includes the report, so it cannot be used while that is held back. */
static bool may_beat(const struct presence *presence)
{
    return presence->heartbeat.instance.is_registered && !presence->is_registration_due &&
           !presence->holds_report && rk_boottime_ms() >= presence->refused_beats.until_ms;
}

static uint64_t beat_interval_ms(const struct presence *presence)
{
    return rk_min_u64(presence->heartbeat.instance.ttl_ms / HEARTBEATS_IN_TTL,
                      presence->scraper != NULL ? TRAFFIC_MS : UINT64_MAX);
}

static bool is_counted(enum beat_result result)
{
    return result == BEAT_COUNTED || result == BEAT_NEW_OFFER;
}

/* The separate requests that follow a refusal usually repair its cause. If they do not, they keep the instance
 * healthy but carry no request counts, which nothing else would reveal. */
static void refusals_report(struct presence *presence)
{
    struct call *call = &presence->heartbeat.instance.call;
    const uint32_t count = presence->refused_beats.count;

    if (count == 0 && presence->has_logged_refusal) {
        presence->has_logged_refusal = false;
        cli_note(call->cli, "the cluster accepts heartbeats again");
    } else if (count >= REFUSALS_BEFORE_LOG && !presence->has_logged_refusal) {
        presence->has_logged_refusal = true;
        call->response.outcome = CLIENT_OUTCOME_NONE; /* omit the advice to check or retry */
        (void)cli_refused(call->cli, "app run: warning: the cluster keeps refusing heartbeats",
                          &call->response);
    }
}

/* An overloaded or refusing node can still withdraw a candidate. */
static void contact_record(struct presence *presence)
{
    const struct instance *instance = &presence->heartbeat.instance;
    const uint32_t status = instance->call.response.status;

    if (status != 0 && status < HTTP_STATUS_INTERNAL_SERVER_ERROR) {
        presence->cut_off_ms = 0;
    } else if (presence->cut_off_ms == 0) {
        presence->cut_off_ms = rk_boottime_ms();
    }
}

static enum beat_result beat(struct presence *presence, uint64_t wait_ms)
{
    struct heartbeat *heartbeat = &presence->heartbeat;
    const uint64_t sent_ms = rk_boottime_ms();
    const enum beat_result result = report_beat(presence, wait_ms);

    contact_record(presence);
    if (is_counted(result) && heartbeat->instance.failure == NULL &&
        strcmp(presence->applied, presence->feed->offered.id) == 0) {
        presence->reverted[0] = '\0';
    }
    if (result != BEAT_FAILED) {
        setback_record(&presence->refused_beats, &heartbeat->instance, result == BEAT_REFUSED);
        refusals_report(presence);
    }
    if (is_counted(result)) {
        presence->is_report_due = false;
        presence->is_refused = false;
        presence->beat_ms = sent_ms;
        presence->stale_until_ms = 0;
    }
    /* A request that waits tries only one node, so its failure is not yet an outage. */
    if (is_counted(result) || (result == BEAT_FAILED && wait_ms == 0)) {
        heartbeat_record(heartbeat, sent_ms, is_counted(result));
    }
    heartbeat->due_ms = rk_min_u64(heartbeat->due_ms, sent_ms + beat_interval_ms(presence));
    return result;
}

/* Returns false after a failure that may pass. */
static bool ttl_update(struct presence *presence)
{
    const struct instance *instance = &presence->heartbeat.instance;
    const enum beat_result result = may_beat(presence) ? beat(presence, 0) : BEAT_REFUSED;
    const bool is_sent =
        result == BEAT_REFUSED ? separate_send_status(presence) : is_counted(result);

    if (result == BEAT_REFUSED) {
        contact_record(presence);
    }
    if (is_sent) {
        presence->is_status_new = false;
        presence->failures = 0;
    } else {
        presence->heartbeat.due_ms = retry_time_ms(presence);
    }
    if (result == BEAT_FAILED) {
        presence->retry_ms = presence->heartbeat.due_ms;
    }
    presence->is_withdrawn =
        instance->failure != NULL && (is_sent || !client_may_pass(&instance->call.response));
    return is_sent || !client_may_pass(&instance->call.response);
}

/* -- steps -- */

/* Whether only the clock keeps the TTL check from passing. */
static bool may_come_up(const struct presence *presence)
{
    return presence->heartbeat.instance.failure != NULL && presence->is_withdrawn &&
           (!has_updates(presence) || presence->is_refused);
}

static uint64_t up_time_ms(const struct presence *presence)
{
    if (presence->awaits_checks) {
        return UINT64_MAX;
    }
    return presence->up_ms > presence->stale_until_ms ? presence->up_ms : presence->stale_until_ms;
}

static uint64_t updates_time_ms(const struct presence *presence)
{
    return has_updates(presence) && !presence->holds_report ? presence->retry_ms : UINT64_MAX;
}

uint64_t presence_step(struct presence *presence)
{
    struct heartbeat *heartbeat = &presence->heartbeat;
    struct instance *instance = &heartbeat->instance;

    if (instance->failure != NULL && rk_boottime_ms() >= instance->registered_ms + RENEWAL_MS &&
        rk_boottime_ms() >= presence->beat_ms + RENEWAL_MS && presence->is_withdrawn) {
        presence->is_registration_due = true;
    }
    /* With its rejection stored and its check still passing, the instance would seem to have recovered. */
    if (instance->failure != NULL && !presence->is_withdrawn &&
        rk_boottime_ms() >= heartbeat->due_ms) {
        (void)ttl_update(presence);
    }
    if (rk_boottime_ms() >= updates_time_ms(presence) && may_beat(presence)) {
        (void)ttl_update(presence);
    }
    if (rk_boottime_ms() >= updates_time_ms(presence)) {
        updates_send(presence);
    }
    if (may_come_up(presence) && rk_boottime_ms() >= up_time_ms(presence) &&
        !child_has_ended(heartbeat->child)) {
        instance->failure = NULL;
        presence->is_status_new = true;
        presence->stale_until_ms = 0;
        heartbeat->due_ms = 0;
    }
    if (rk_boottime_ms() >= heartbeat->due_ms) {
        (void)ttl_update(presence);
    }
    return rk_min_u64(updates_time_ms(presence),
                      may_come_up(presence) ? up_time_ms(presence) : UINT64_MAX);
}

static bool is_idle(const struct presence *presence)
{
    return presence->failures == 0 && presence->refused_beats.count == 0 && may_beat(presence) &&
           rk_boottime_ms() >= presence->failed_waits.until_ms &&
           feed_is_settled(presence->feed, presence->applied);
}

void presence_wait(struct presence *presence, uint64_t until_ms)
{
    struct heartbeat *heartbeat = &presence->heartbeat;
    const struct instance *instance = &heartbeat->instance;

    if (until_ms <= rk_boottime_ms() || !is_idle(presence)) {
        feed_wait(presence->feed, instance, rk_min_u64(until_ms, heartbeat->due_ms));
        return;
    }
    const uint64_t wait_ms =
        rk_min_u64(feed_wait_begin(presence->feed, until_ms), beat_interval_ms(presence));
    if (wait_ms == 0) {
        return;
    }
    const enum beat_result result = beat(presence, wait_ms);
    if (result == BEAT_FAILED && !client_rest(instance->interrupts, deferral_ms(presence))) {
        return;
    }
    setback_record(&presence->failed_waits, instance, result == BEAT_FAILED);
    if (result != BEAT_COUNTED) {
        feed_invalidate(presence->feed, result == BEAT_FAILED);
    }
    if (!is_counted(result)) {
        heartbeat->due_ms = rk_min_u64(heartbeat->due_ms, presence->feed->due_ms);
    } else if (heartbeat->due_ms < rk_boottime_ms() + BEAT_GAP_MS) {
        heartbeat->due_ms = rk_boottime_ms() + BEAT_GAP_MS;
    }
}

bool presence_confirm(struct presence *presence)
{
    presence_report_again(presence);
    if (!ttl_update(presence)) {
        return false;
    }
    if (has_updates(presence)) {
        updates_send(presence);
    }
    return !has_updates(presence) || presence->is_refused;
}

void presence_flush(struct presence *presence)
{
    const uint64_t until_ms = rk_boottime_ms() + FLUSH_MS;

    do {
        (void)presence_step(presence);
    } while (!may_come_up(presence) && rk_boottime_ms() < until_ms &&
             client_rest(presence->heartbeat.child->interrupts, FLUSH_POLL_MS));
}
