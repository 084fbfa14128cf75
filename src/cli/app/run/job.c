/* Runs the program of `app run --job` once. A run is registered only while it asks for a candidate or tries one. */
#include <inttypes.h>

#include "base/clock.h"
#include "cli/app/run/wrapper.h"

enum { OUTCOME_MS = 15 * 1000, OUTCOME_RETRY_MS = 250 };

/* Outlasts an election, because a run without an outcome may count as silent. */
static void trial_end(struct wrapper *wrapper)
{
    struct presence *presence = &wrapper->presence;
    const struct client_response *response = &presence->heartbeat.instance.call.response;
    const uint64_t until_ms = rk_boottime_ms() + OUTCOME_MS;

    while (!presence_report_job(presence, "ended")) {
        if (!client_may_pass(response) || rk_boottime_ms() >= until_ms ||
            !client_rest(wrapper->child.interrupts, OUTCOME_RETRY_MS)) {
            (void)cli_refused(wrapper->child.cli, "app run: cannot report the outcome of the job",
                              response);
            break;
        }
    }
    heartbeat_end(&presence->heartbeat);
}

/* Returns whether the run has got a candidate that passes validation. No failure here may keep the job from running. */
static bool trial_begin(struct wrapper *wrapper)
{
    struct heartbeat *heartbeat = &wrapper->presence.heartbeat;
    struct instance *instance = &heartbeat->instance;
    struct feed *feed = &wrapper->feed;
    struct version stable = {.document = NULL};

    heartbeat->child = &wrapper->child;
    instance->interrupts = wrapper->child.interrupts;
    if (!instance_register(instance) || !presence_report_job(&wrapper->presence, "starting")) {
        (void)cli_refused(wrapper->child.cli, "app run: cannot ask for the candidate",
                          &instance->call.response);
        heartbeat_end(heartbeat);
        return false;
    }
    version_copy(&stable, &feed->offered);
    const bool is_chosen = feed_read(feed, instance) && feed->turn == FEED_CANDIDATE &&
                           first_version_try(wrapper, &feed->offered);
    if (is_chosen) {
        cli_note(wrapper->child.cli, "this run tries version %s", wrapper->current.number);
    } else {
        trial_end(wrapper);
        version_copy(&feed->offered, &stable);
    }
    version_clear(&stable);
    return is_chosen;
}

static bool start(struct wrapper *wrapper)
{
    if (!delivery_commit(&wrapper->delivery, &wrapper->current)) {
        cli_note(wrapper->child.cli, "%s", wrapper->delivery.failure);
        return false;
    }
    wrapper->child.command.environment = wrapper->delivery.environment;
    return child_start(&wrapper->child);
}

static int candidate_run(struct wrapper *wrapper)
{
    struct heartbeat *heartbeat = &wrapper->presence.heartbeat;
    struct child *child = &wrapper->child;
    char cause[PRESENCE_OUTPUT_SIZE];

    if (!start(wrapper)) {
        trial_end(wrapper);
        return CLI_REFUSED;
    }
    heartbeat->due_ms = rk_boottime_ms() + HEARTBEAT_FIRST_MS;
    while (!child_wait_until(child, heartbeat->due_ms)) {
        (void)ttl_update_send(heartbeat);
    }
    const int status = child_wait(child);
    if (status != 0) {
        (void)snprintf(cause, sizeof(cause), "the job exited with status %d", status);
        offer_reject(wrapper, &wrapper->current, "exited", cause);
    } else if (child->stop_signal == 0) { /* a job that was cut short has proved nothing */
        presence_set_applied(&wrapper->presence, wrapper->current.id);
    }
    trial_end(wrapper);
    return status;
}

static int stable_run(struct wrapper *wrapper)
{
    int status = first_version_choose(wrapper);

    if (status == CLI_DONE) {
        status = start(wrapper) ? child_wait(&wrapper->child) : CLI_REFUSED;
    }
    if (status == 0) {
        version_copy(&wrapper->worked, &wrapper->current);
        version_copy(&wrapper->started, &wrapper->current);
        fallback_save(wrapper);
    }
    return status;
}

int job_run(struct wrapper *wrapper)
{
    struct instance *instance = &wrapper->presence.heartbeat.instance;
    struct args args = *wrapper->args;
    char id[INSTANCE_NAME_SIZE];
    int status = CLI_USAGE;

    /* Runs may overlap on one host. */
    (void)snprintf(id, sizeof(id), "job-%016" PRIx64, rk_random_u64());
    args.id = id;
    if (instance_init(instance, wrapper->child.cli, &args, wrapper->feed.offered.service)) {
        status = wrapper->feed.has_candidate && trial_begin(wrapper) ? candidate_run(wrapper)
                                                                     : stable_run(wrapper);
    }
    instance_done(instance);
    instance->args = NULL;
    return status;
}
