/* Decides whether and when `app run` accepts the version that the cluster offers. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "cli/app/run/wrapper.h"
#include "cli/backoff.h"
#include "cli/process/listing_watch.h"
#include "cli/process/validator.h"

enum {
    RETRY_FIRST_MS = 20 * 1000,
    RETRY_DOUBLINGS_MAX = 6,
    READ_MS = 1000,
};

static void retry_schedule(struct retry *retry, const struct version *version, const char *reason)
{
    if (strcmp(retry->id, version->id) != 0) {
        *retry = (struct retry){.failures = 0};
        memcpy(retry->id, version->id, sizeof(retry->id));
    }
    const uint64_t doublings = rk_min_u64(retry->failures++, RETRY_DOUBLINGS_MAX);
    retry->due_ms = rk_boottime_ms() + jitter_ms((uint32_t)RETRY_FIRST_MS << doublings);
    retry->has_exited = retry->has_exited || strcmp(reason, "exited") == 0;
}

void offer_reject(struct wrapper *wrapper, const struct version *version, const char *reason,
                  const char *detail)
{
    cli_note(wrapper->child.cli, "version %s is rejected: %s", version->number, detail);
    if (version_is(version, &wrapper->feed.offered)) {
        presence_set_rejected(&wrapper->presence, version->id, reason, detail);
        retry_schedule(&wrapper->retry, version, reason);
    }
}

static void delay_begin(struct offer *offer, const struct args *args)
{
    const uint64_t from_ms =
        rk_boottime_ms() + (args->splay_ms != 0 ? rk_random_u64() % args->splay_ms : 0);

    if (offer->latest_ms == 0) {
        offer->latest_ms = from_ms + (DEBOUNCES_MAX * args->debounce_ms);
    }
    offer->due_ms = rk_min_u64(from_ms + args->debounce_ms, offer->latest_ms);
}

/* While the instance stays on the version that it returned to, its report keeps the cause for `app status`. */
static void rejection_review(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;
    struct presence *presence = &wrapper->presence;
    const bool is_rejected = strcmp(presence->rejected, offered->id) == 0;

    if (presence->rejected[0] == '\0' || (is_rejected && !presence->is_rejection_past)) {
        return;
    }
    if (!is_rejected && version_is(offered, &wrapper->current)) {
        presence->is_rejection_past = true;
        presence_report_again(presence); /* prompts the TTL update that the leader waits for */
    } else {
        presence_set_rejected(presence, "", "", "");
    }
}

/* Without a policy, a version that a later one has replaced may still start, or constant changes would prevent every
 * restart. */
static bool is_withdrawn(const struct wrapper *wrapper, const struct version *version)
{
    const struct version *offered = &wrapper->feed.offered;

    return !version_is(version, offered) &&
           (version->is_candidate || wrapper->feed.turn != FEED_UNPACED ||
            strtoull(offered->number, NULL, 10) <= strtoull(version->number, NULL, 10) ||
            version_has_settings_of(offered, &wrapper->current));
}

static void change_notice(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;

    memcpy(wrapper->offer.id, offered->id, sizeof(offered->id));
    delay_begin(&wrapper->offer, wrapper->args);
    rejection_review(wrapper);
    if (is_withdrawn(wrapper, &wrapper->accepted)) {
        version_clear(&wrapper->accepted);
    }
}

/* With a policy, the leader paces the switches, and a delay could outlast the instance's slot. A program that is not serving
 * has nothing to lose. */
static bool is_urgent(const struct wrapper *wrapper)
{
    return wrapper->feed.offered.is_candidate || wrapper->current.is_candidate ||
           wrapper->feed.turn == FEED_NOW || wrapper->program.state == PROGRAM_DOWN;
}

/* A retry takes its rejection back, which asks the leader for a new turn. */
static void version_accept(struct wrapper *wrapper, const struct version *version)
{
    version_copy(&wrapper->accepted, version);
    if (strcmp(wrapper->presence.rejected, version->id) == 0) {
        presence_set_rejected(&wrapper->presence, "", "", "");
    }
}

/* Staging also shows that the version can be delivered, before the program is stopped for it. */
static void validation_begin(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;
    struct delivery *delivery = &wrapper->delivery;

    if (!delivery_stage(delivery, offered)) {
        offer_reject(wrapper, offered, "error", delivery->failure);
    } else if (wrapper->args->validate == NULL) {
        version_accept(wrapper, offered);
    } else if (validator_start(&wrapper->offer.validator, &wrapper->child, wrapper->args,
                               delivery->environment)) {
        version_copy(&wrapper->offer.validating, offered);
        wrapper->offer.is_cancelled = false;
        wrapper->offer.read_ms = rk_boottime_ms() + READ_MS;
        return;
    } else {
        offer_reject(wrapper, offered, "error", "the validation command cannot be started");
    }
    delivery_unstage(delivery);
}

static void validation_end(struct wrapper *wrapper)
{
    struct offer *offer = &wrapper->offer;
    char failure[VALIDATOR_FAILURE_SIZE];
    const bool is_valid = validator_end(&offer->validator, failure);

    if (offer->is_cancelled) {
        cli_note(wrapper->child.cli, "the validation of a withdrawn version is cancelled");
    } else if (is_valid) {
        version_accept(wrapper, &offer->validating);
    } else {
        offer_reject(wrapper, &offer->validating, "invalid", failure);
    }
    version_clear(&offer->validating);
    delivery_unstage(&wrapper->delivery);
}

/* Polls the feed, because the validator's exit would not interrupt a blocking query. */
static void validation_step(struct wrapper *wrapper)
{
    struct offer *offer = &wrapper->offer;
    const bool has_ended = supervisor_has_ended(&offer->validator);

    if (has_ended || rk_boottime_ms() >= offer->read_ms) {
        feed_wait(&wrapper->feed, &wrapper->presence.heartbeat.instance, 0);
        offer->read_ms = rk_boottime_ms() + READ_MS;
    }
    if (!offer->is_cancelled && is_withdrawn(wrapper, &offer->validating)) {
        offer->is_cancelled = true;
        validator_stop(&offer->validator);
    }
    if (has_ended) {
        validation_end(wrapper);
    }
}

void offer_cancel(struct wrapper *wrapper)
{
    char failure[VALIDATOR_FAILURE_SIZE];

    if (version_exists(&wrapper->offer.validating)) {
        validator_stop(&wrapper->offer.validator);
        (void)validator_end(&wrapper->offer.validator, failure);
        version_clear(&wrapper->offer.validating);
    }
}

/* After a restore or a fallback, the offer may rest on a report that no longer describes the instance. */
uint64_t offer_confirm(struct wrapper *wrapper)
{
    struct feed *feed = &wrapper->feed;
    struct offer *offer = &wrapper->offer;

    if (feed->turn == FEED_UNPACED || feed->turn == FEED_CANDIDATE ||
        outage_is_reverting(wrapper)) {
        return 0;
    }
    if (feed->turn == FEED_WAIT) {
        return UINT64_MAX;
    }
    if (rk_boottime_ms() < offer->confirm_ms) {
        return offer->confirm_ms;
    }
    if (!presence_confirm(&wrapper->presence) ||
        !feed_read(feed, &wrapper->presence.heartbeat.instance)) {
        offer->confirm_ms = rk_boottime_ms() + jitter_ms(2 * READ_MS);
        return offer->confirm_ms;
    }
    return feed->turn != FEED_WAIT && version_is(&wrapper->accepted, &feed->offered)
               ? 0
               : rk_boottime_ms();
}

/* Returns when the offer may be tried, which is 0 unless the instance has rejected it. */
static uint64_t retry_time_ms(const struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;

    if (strcmp(wrapper->presence.rejected, offered->id) != 0) {
        return 0;
    }
    return offered->is_candidate || version_has_settings_of(offered, &wrapper->current)
               ? UINT64_MAX
               : wrapper->retry.due_ms;
}

/* Whether the offer needs no decision. Settings that the program already has only change their version. */
static bool offer_settle(struct wrapper *wrapper)
{
    struct version *offered = &wrapper->feed.offered;

    /* Until its turn, an instance that fell back is offered the former stable version that it runs. */
    if (version_is(offered, &wrapper->current) && !wrapper->current.is_candidate &&
        wrapper->feed.turn != FEED_CANDIDATE) {
        offered->is_candidate = false;
    }
    if (version_has_settings_of(offered, &wrapper->current)) {
        version_clear(&wrapper->accepted);
        program_set_version(wrapper, offered);
        return true;
    }
    return version_is(offered, &wrapper->accepted);
}

uint64_t offer_step(struct wrapper *wrapper)
{
    struct offer *offer = &wrapper->offer;
    const bool was_validating = version_exists(&offer->validating);

    if (was_validating) {
        validation_step(wrapper);
    }
    if (version_exists(&offer->validating)) {
        return UINT64_MAX;
    }
    if (strcmp(offer->id, wrapper->feed.offered.id) != 0) {
        change_notice(wrapper);
    }
    if (rk_boottime_ms() < retry_time_ms(wrapper)) {
        offer->latest_ms = 0;
        return retry_time_ms(wrapper);
    }
    if (!offer_settle(wrapper)) {
        if (was_validating) {
            return 0; /* the program gets its turn between two validations */
        }
        if (!is_urgent(wrapper) && rk_boottime_ms() < offer->due_ms) {
            return offer->due_ms;
        }
        validation_begin(wrapper);
    }
    offer->latest_ms = 0;
    return UINT64_MAX;
}
