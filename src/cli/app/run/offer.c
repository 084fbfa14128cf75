/* Decides whether and when `app run` accepts the version that the cluster offers. */
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "cli/app/run/wrapper.h"
#include "cli/process/listing_watch.h"
#include "cli/process/validator.h"

void offer_reject(struct wrapper *wrapper, const struct version *version, const char *reason,
                  const char *detail)
{
    fprintf(wrapper->child.cli->err, "raftkv: app run: version %s is rejected: %s\n",
            version->number, detail);
    if (version_is(version, &wrapper->feed.offered)) {
        presence_set_rejected(&wrapper->presence, version->id, reason, detail);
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

static void change_notice(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;

    memcpy(wrapper->offer.id, offered->id, sizeof(offered->id));
    delay_begin(&wrapper->offer, wrapper->args);
    rejection_review(wrapper);
    /* A withdrawn candidate must not start. A stable version may, or constant changes would prevent every restart. */
    if (wrapper->accepted.is_candidate) {
        version_clear(&wrapper->accepted);
    }
}

/* The leader paces a rollout, and a program that is not serving has nothing to lose. */
static bool is_urgent(const struct wrapper *wrapper)
{
    return wrapper->feed.offered.is_candidate || wrapper->current.is_candidate ||
           wrapper->program.state == PROGRAM_DOWN;
}

/* Staging also shows that the version can be delivered, before the program is stopped for it. */
static void validation_begin(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;
    struct delivery *delivery = &wrapper->delivery;

    if (!delivery_stage(delivery, offered)) {
        offer_reject(wrapper, offered, "error", delivery->failure);
    } else if (wrapper->args->validate == NULL) {
        version_copy(&wrapper->accepted, offered);
    } else if (validator_start(&wrapper->offer.validator, &wrapper->child, wrapper->args,
                               delivery->environment)) {
        wrapper->offer.is_validating = true;
        return;
    } else {
        offer_reject(wrapper, offered, "error", "the validation command cannot be started");
    }
    delivery_unstage(delivery);
}

static void validation_end(struct wrapper *wrapper)
{
    char failure[VALIDATOR_FAILURE_SIZE];

    if (validator_end(&wrapper->offer.validator, failure)) {
        version_copy(&wrapper->accepted, &wrapper->feed.offered);
    } else {
        offer_reject(wrapper, &wrapper->feed.offered, "invalid", failure);
    }
    wrapper->offer.is_validating = false;
    delivery_unstage(&wrapper->delivery);
    feed_wait(&wrapper->feed, &wrapper->presence.heartbeat.instance,
              0); /* the offer may be withdrawn */
}

void offer_cancel(struct wrapper *wrapper)
{
    char failure[VALIDATOR_FAILURE_SIZE];

    if (wrapper->offer.is_validating) {
        validator_stop(&wrapper->offer.validator);
        (void)validator_end(&wrapper->offer.validator, failure);
    }
}

/* Whether the offer needs no decision. Settings that the program already has only change their version. */
static bool offer_settle(struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;

    if (strcmp(wrapper->presence.rejected, offered->id) == 0) {
        return true;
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
    const bool was_validating = offer->is_validating;

    if (was_validating && !guard_has_ended(&offer->validator)) {
        return UINT64_MAX;
    }
    if (was_validating) {
        validation_end(wrapper);
    }
    if (strcmp(offer->id, wrapper->feed.offered.id) != 0) {
        change_notice(wrapper);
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
