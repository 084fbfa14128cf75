#include "node/status/vitals.h"

#include <string.h>

#include "acl/rights.h"
#include "acl/store.h"
#include "statemachine/sm.h"

enum {
    SYNCS_MIN = 7, /* enough that a few slow syncs do not move the median */
    /* A quiet or leaderless cluster syncs too rarely for that, so a streak of very slow syncs also counts. */
    STREAK_SYNCS_MIN = 2,
    STREAK_SYNC_US = 100000,
};

/* A window ends after a number of syncs, not after a time, so that a slow disk stays known while the cluster is idle.
 * A streak counts only while it lasts, so that a short stall leaves no warning behind. */
static void sample_syncs(struct vitals_sampler *sampler, const struct node_context *context,
                         struct rk_meters *meters)
{
    const struct rk_meter *disk = rk_meter_of(meters, RK_METER_DISK, 0);
    struct rk_histogram_values total = {.count = 0};

    rk_histogram_collect(&disk->histograms[RK_MEASURE_DISK_SYNC - disk->first], &total);
    if (total.count >= sampler->syncs.count + SYNCS_MIN) {
        struct rk_histogram_values window = total;
        rk_histogram_since(&window, &sampler->syncs);
        sampler->window_median_us = rk_histogram_percentile(&window, 5000);
        sampler->window_count = window.count;
        sampler->syncs = total;
    }
    sampler->vitals.sync_us = sampler->window_median_us;
    sampler->vitals.syncs_count = sampler->window_count;

    struct rk_histogram_values streak = total;
    rk_histogram_since(&streak, &sampler->before_streak);
    const bool delays_election =
        context->view.leader == 0 && streak.sum / 1000 >= context->options->election_timeout_ms;
    if (rk_histogram_least(&streak) < STREAK_SYNC_US) {
        sampler->before_streak = total;
    } else if (sampler->window_median_us < STREAK_SYNC_US &&
               (streak.count >= STREAK_SYNCS_MIN || delays_election)) {
        sampler->vitals.sync_us = rk_histogram_percentile(&streak, 5000);
        sampler->vitals.syncs_count = streak.count;
    }
}

/* A node that has applied nothing yet cannot know whether the cluster has tokens. */
static enum node_acls acls_of(const struct node_context *context, const struct sm_root *root)
{
    const struct options *options = context->options;

    if (options->acl == OPTIONS_ACL_OFF) {
        return NODE_ACLS_OFF;
    }
    if (options->acl == OPTIONS_ACL_AUTO && root->acl_index == 0) {
        return context->last_applied > 0 ? NODE_ACLS_UNUSED : NODE_ACLS_UNKNOWN;
    }
    return options->acl_default_allow ? NODE_ACLS_ALLOW : NODE_ACLS_DENY;
}

static bool dns_lacks_token(const struct options *options, const struct sm_root *root)
{
    const struct rk_bytes any = {.data = (const uint8_t *)"", .size = 0};
    struct acl_rights anonymous;

    if (options->dns_listen[0] == '\0' || options->dns_token[0] != '\0' ||
        options->dns_token_file[0] != '\0') {
        return false;
    }
    return !acl_rights_of(root->registry.rows, acl_anonymous_id, false, &anonymous) ||
           !acl_allows(&anonymous, ACL_SERVICE, any, ACL_READ) ||
           !acl_allows(&anonymous, ACL_NODE, any, ACL_READ);
}

void vitals_sample(struct vitals_sampler *sampler, const struct node_context *context,
                   struct rk_meters *meters)
{
    const struct options *options = context->options;
    const struct sm_root root = sm_view(context->sm);
    struct node_vitals *vitals = &sampler->vitals;

    sample_syncs(sampler, context, meters);
    vitals->disk_free = atomic_load(&meters->figures[RK_FIGURE_DISK_FREE_BYTES]);
    vitals->disk_limit = atomic_load(&meters->figures[RK_FIGURE_DISK_LIMIT_BYTES]);
    vitals->data_size = context->data_size;
    vitals->delay_ms = context->delay_ms;
    vitals->unreachable_count = context->unreachable_count;
    vitals->election_timeout_ms = options->election_timeout_ms;
    vitals->is_client_port_local = options_is_on_loopback(options->client_listen);
    vitals->is_peer_port_local = options_is_on_loopback(options->peer_listen);
    vitals->acls = acls_of(context, &root);
    vitals->dns_lacks_token = vitals->acls == NODE_ACLS_DENY && dns_lacks_token(options, &root);
}
