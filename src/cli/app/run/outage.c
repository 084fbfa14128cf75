/* Chooses the version for `app run` while the cluster has no leader: at the start, and for a canary. */
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "cli/app/run/wrapper.h"
#include "cli/output.h"

enum {
    SEARCH_MS = 5000,
    REVERT_RETRY_MS = 5000,
};

/* A member that has not heard from a leader since its start reports centuries. */
static const uint64_t contact_ms_max = UINT64_C(1000000000000);

/* The stable version as a member without a leader has it. */
struct stale_copy {
    struct version version;
    char node[NODES_URL_SIZE];
    uint64_t contact_ms; /* since that member heard from a leader */
};

static void copy_take(struct stale_copy *copy, const struct feed *feed)
{
    char contact[RK_U64_DIGITS_MAX + 1];

    version_copy(&copy->version, &feed->offered);
    (void)snprintf(copy->node, sizeof(copy->node), "%s", feed->call.response.node);
    client_header(&feed->call.response, "X-Consul-Lastcontact:", contact, sizeof(contact));
    if (rk_parse_u64(contact, &copy->contact_ms) != RK_OK) {
        copy->contact_ms = UINT64_MAX;
    }
}

/* Finds the newest version that is newer than ret->version. Each read fails over to a member that responds, so all of them
 * have been asked once the first one responds again. One that has restarted may lack the app. Returns whether it has found one. */
static bool members_search(struct wrapper *wrapper, struct stale_copy *ret)
{
    char first[NODES_URL_SIZE] = "";
    struct feed feed;

    feed_init(&feed, &wrapper->child, wrapper->args);
    feed.is_stale = true;
    client_set_deadline(rk_monotonic_ms() + SEARCH_MS);
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        const bool is_read = feed_read_stable(&feed);
        if (feed.call.response.status == 0) {
            break;
        }
        if (is_read && version_is_newer(&feed.offered, &ret->version)) {
            copy_take(ret, &feed);
        }
        if (i == 0) {
            (void)snprintf(first, sizeof(first), "%s", feed.call.response.node);
        } else if (strcmp(first, feed.call.response.node) == 0) {
            break;
        }
        client_skip_node();
    }
    client_clear_deadline();
    feed_done(&feed);
    return ret->node[0] != '\0';
}

static void copy_report(const struct cli *cli, const struct stale_copy *copy)
{
    char age[OUTPUT_DURATION_SIZE];

    if (copy->contact_ms > contact_ms_max) {
        cli_note(cli, "starting with version %s from %s, which has had no leader since its start",
                 copy->version.number, copy->node);
        return;
    }
    output_duration(copy->contact_ms / 1000, age);
    cli_note(cli, "starting with version %s from %s, which last heard from a leader %s ago",
             copy->version.number, copy->node, age);
}

bool outage_start(struct wrapper *wrapper)
{
    struct stale_copy copy = {.contact_ms = 0};

    version_copy(&copy.version, &wrapper->worked);
    const bool is_outage = client_may_pass(&wrapper->feed.call.response);
    const bool is_of_member = is_outage && members_search(wrapper, &copy);
    if (is_of_member) {
        copy_report(wrapper->child.cli, &copy);
    } else if (wrapper->cache.path != NULL) {
        cache_report(&wrapper->cache);
    }
    feed_set_offer(&wrapper->feed, &copy.version);
    version_clear(&copy.version);
    if (!version_exists(&wrapper->feed.offered) && is_outage) {
        cli_note(wrapper->child.cli,
                 "cannot start: no member supplied the settings, and none are cached; see `raftkv "
                 "status`. With ACLs, a start during a loss of quorum needs --cache");
    }
    return version_exists(&wrapper->feed.offered);
}

bool outage_find_older(struct wrapper *wrapper, struct version *ret)
{
    struct stale_copy copy = {.contact_ms = 0};

    if (!client_may_pass(&wrapper->feed.call.response) ||
        !version_is(&wrapper->worked, &wrapper->feed.offered)) {
        return false;
    }
    /* Every version of the cache's cluster is newer than this. */
    version_copy(&copy.version, &wrapper->worked);
    (void)snprintf(copy.version.number, sizeof(copy.version.number), "0");
    const bool is_found = members_search(wrapper, &copy) &&
                          !version_is(&copy.version, &wrapper->worked) &&
                          !version_is(&copy.version, &wrapper->started);
    if (is_found) {
        copy_report(wrapper->child.cli, &copy);
        version_copy(ret, &copy.version);
    }
    version_clear(&copy.version);
    return is_found;
}

bool outage_is_reverting(const struct wrapper *wrapper)
{
    return wrapper->presence.reverted[0] != '\0' && wrapper->presence.cut_off_ms != 0 &&
           !wrapper->feed.offered.is_candidate;
}

/* A leader that answers reads can withdraw the candidate, and after an outage a read may succeed before a heartbeat does. */
static uint64_t leaderless_since_ms(const struct wrapper *wrapper)
{
    return rk_max_u64(wrapper->presence.cut_off_ms, wrapper->feed.read_ms);
}

/* A member may know of a promotion that the instance has missed. */
static void candidate_leave(struct wrapper *wrapper)
{
    struct presence *presence = &wrapper->presence;
    struct stale_copy copy = {.contact_ms = 0};
    char duration[OUTPUT_DURATION_SIZE];

    version_copy(&copy.version, &wrapper->fallback);
    (void)members_search(wrapper, &copy);
    if (version_is(&copy.version, &wrapper->feed.offered)) {
        feed_set_stable(&wrapper->feed, copy.version.id);
    } else if (version_exists(&copy.version)) {
        output_duration((rk_boottime_ms() - leaderless_since_ms(wrapper)) / 1000, duration);
        cli_note(wrapper->child.cli,
                 "no leader has responded for %s: returning from the candidate to version %s",
                 duration, copy.version.number);
        memcpy(presence->reverted, wrapper->feed.offered.id, sizeof(presence->reverted));
        feed_set_offer(&wrapper->feed, &copy.version);
    }
    version_clear(&copy.version);
}

/* Replacing the offer would also end the rejection, which the next leader must still receive. */
static bool has_left_candidate(const struct wrapper *wrapper)
{
    return strcmp(wrapper->presence.rejected, wrapper->feed.offered.id) == 0 &&
           !wrapper->current.is_candidate;
}

uint64_t outage_step(struct wrapper *wrapper)
{
    const struct presence *presence = &wrapper->presence;

    if (presence->cut_off_ms == 0 || presence->revert_after_ms == 0 ||
        !wrapper->feed.offered.is_candidate || has_left_candidate(wrapper)) {
        return UINT64_MAX;
    }
    const uint64_t due_ms =
        rk_max_u64(leaderless_since_ms(wrapper) + presence->revert_after_ms, wrapper->revert_ms);
    if (rk_boottime_ms() < due_ms) {
        return due_ms;
    }
    candidate_leave(wrapper);
    wrapper->revert_ms = rk_boottime_ms() + REVERT_RETRY_MS;
    return wrapper->revert_ms;
}
