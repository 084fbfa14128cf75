#include "api/apps/app_traffic.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/answer.h"
#include "api/apps/app_request.h"
#include "api/apps/app_response.h"
#include "api/cluster/api_members.h"
#include "api/router.h"
#include "api/timestamp.h"
#include "base/heap.h"

enum { MESSAGE_SIZE = 320, NUMBER_SIZE = 32 };

/* -- verdicts -- */

/* The figures of a group, rounded for a message. */
struct figures {
    char percent[NUMBER_SIZE];
    char declined_percent[NUMBER_SIZE];
    char ms[NUMBER_SIZE];
};

static void figure_format(double value, char text[NUMBER_SIZE])
{
    (void)snprintf(text, NUMBER_SIZE, value < 10 ? "%.2g" : "%.0f", value);
}

static struct figures figures_of(const struct sm_traffic_group *group)
{
    struct figures figures;

    figure_format(100.0 * group->errors_ppm / (double)SM_TRAFFIC_MILLION, figures.percent);
    figure_format(100.0 * group->declined_ppm / (double)SM_TRAFFIC_MILLION,
                  figures.declined_percent);
    figure_format(group->latency_us / 1000.0, figures.ms);
    return figures;
}

static void numbers_describe(const struct sm_traffic *traffic, char text[MESSAGE_SIZE])
{
    const struct figures own = figures_of(&traffic->candidate);
    const struct figures other = figures_of(&traffic->stable);
    const uint64_t count = traffic->candidate.requests_count;
    /* Metrics that have only counters report no time. */
    const bool has_latency = traffic->candidate.latency_us > 0 && traffic->stable.latency_us > 0;
    char reference[2 * NUMBER_SIZE];

    (void)snprintf(reference, sizeof(reference), "with version %" PRIu64 "%s",
                   traffic->stable_number, traffic->is_against_usual ? " before the change" : "");
    if (traffic->state == SM_TRAFFIC_LOST) {
        (void)snprintf(text, MESSAGE_SIZE,
                       "%" PRIu64 " requests were completed where %" PRIu64
                       " were expected, so the others hang or are dropped.",
                       count, traffic->stable.requests_count);
    } else if (traffic->state == SM_TRAFFIC_DECLINED) {
        (void)snprintf(text, MESSAGE_SIZE,
                       "%s%% of %" PRIu64
                       " requests got a redirect or a client error, against %s%% %s. "
                       "If that is intended, raise DeclineMargin and retry.",
                       own.declined_percent, count, other.declined_percent, reference);
    } else if (traffic->state == SM_TRAFFIC_ERRORS ||
               (traffic->state != SM_TRAFFIC_LATENCY && !has_latency)) {
        (void)snprintf(text, MESSAGE_SIZE, "%s%% of %" PRIu64 " requests failed, against %s%% %s.",
                       own.percent, count, other.percent, reference);
    } else if (traffic->state == SM_TRAFFIC_LATENCY) {
        (void)snprintf(text, MESSAGE_SIZE,
                       "%" PRIu64 " requests took %s ms on average, against %s ms %s.", count,
                       own.ms, other.ms, reference);
    } else {
        (void)snprintf(text, MESSAGE_SIZE,
                       "%" PRIu64 " requests took %s ms on average and %s%% failed, against %s ms "
                       "and %s%% %s.",
                       count, own.ms, own.percent, other.ms, other.percent, reference);
    }
}

void app_traffic_message_render(struct rk_json *json, const struct sm_app_policy *policy,
                                const struct sm_rollout *rollout)
{
    static const char *const messages[SM_TRAFFIC_STATES_COUNT] = {
        [SM_TRAFFIC_COMPARING] = "Comparing the candidate's requests with the stable version's.",
        [SM_TRAFFIC_MISSING] = "Waiting, as the chosen instances send no request counts.",
        [SM_TRAFFIC_OUTAGE] = "Waiting for the end of an outage, whose cause is not known yet.",
        [SM_TRAFFIC_NO_STABLE] = "No stable instance reports requests, so health decides.",
        [SM_TRAFFIC_IDLE] = "There are too few requests to compare, so health decides.",
        [SM_TRAFFIC_UNVISITED] = "Waiting, as only the stable instances complete requests.",
        [SM_TRAFFIC_UNREADABLE] = "Waiting, as the metrics of the chosen instances cannot be read.",
        [SM_TRAFFIC_SUSPECT] = "Waiting for more requests, as the candidate's last ones were bad.",
    };
    const struct sm_traffic *traffic = &rollout->traffic;
    char text[MESSAGE_SIZE] = "No requests were compared.";
    const char *message = text;

    if (!sm_rollout_is_active(rollout) || sm_traffic_has_failed(traffic)) {
        if (traffic->candidate.requests_count > 0 || traffic->state == SM_TRAFFIC_LOST) {
            numbers_describe(traffic, text);
        }
    } else if (traffic->state == SM_TRAFFIC_MIN_REQUESTS) {
        (void)snprintf(text, sizeof(text),
                       "Waiting until the candidate has served %" PRIu64 " requests.",
                       policy->min_requests);
    } else {
        message = messages[traffic->state];
    }
    rk_json_member_text(json, "Message", message);
}

static void millionths_render(struct rk_json *json, const char *member, uint32_t value)
{
    char text[NUMBER_SIZE];

    (void)snprintf(text, sizeof(text), "%" PRIu32 ".%06" PRIu32, value / SM_TRAFFIC_MILLION,
                   value % SM_TRAFFIC_MILLION);
    rk_json_name(json, member);
    rk_json_number(json, rk_bytes_of(text));
}

static void group_render(struct rk_json *json, const char *member,
                         const struct sm_traffic_group *group)
{
    rk_json_member_object_begin(json, member);
    rk_json_member_u64(json, "Requests", group->requests_count);
    millionths_render(json, "ErrorRate", group->errors_ppm);
    millionths_render(json, "Latency", group->latency_us);
    if (group->has_declined) {
        millionths_render(json, "DeclineRate", group->declined_ppm);
    }
    rk_json_object_end(json);
}

void app_traffic_render(struct rk_json *json, const struct sm_app_policy *policy,
                        const struct sm_rollout *rollout)
{
    rk_json_member_object_begin(json, "Traffic");
    rk_json_member_text(json, "State", sm_traffic_state_text(rollout->traffic.state));
    app_traffic_message_render(json, policy, rollout);
    rk_json_member_u64(json, "StableVersion", rollout->traffic.stable_number);
    rk_json_member_bool(json, "AgainstBaseline", rollout->traffic.is_against_usual);
    group_render(json, "Candidate", &rollout->traffic.candidate);
    group_render(json, "Stable", &rollout->traffic.stable);
    rk_json_object_end(json);
}

/* -- measurements -- */

bool app_leader_authorize(struct api_call *call, struct http_response *response, struct sm_app *ret)
{
    return app_name_check(call, response) &&
           (call->access == NULL ||
            (!api_waits_for_refresh(call) && app_find(call, call->root, response, ret)));
}

enum api_action app_leader_look(struct api_call *call, struct http_response *response)
{
    if (admin_look(call, response) != API_ADMIN) {
        return API_RESPOND;
    }
    struct leader_notes *notes = rk_heap_zalloc(1, sizeof(*notes));
    call->memo = notes;
    call->admin->app = request_key(call);
    call->admin->notes = notes;
    return API_ADMIN;
}

static enum api_action series_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct sm_app app;

    (void)node;
    return app_leader_authorize(call, response, &app) ? app_leader_look(call, response)
                                                      : API_RESPOND;
}

static void source_render(struct rk_json *json, const struct traffic_source *source)
{
    if (source->state != SM_TRAFFIC_SOURCE_NONE) {
        rk_json_member_object_begin(json, "Source");
        rk_json_member_text(json, "State", sm_traffic_source_text(source->state));
        app_text_render(json, "Message", rk_bytes_of(source->text));
        rk_json_object_end(json);
    }
}

static void series_finish(struct api_call *call, const struct admin_outcome *outcome,
                          const struct node_view *node, struct http_response *response)
{
    const struct traffic_series *series = &call->admin->notes->traffic;
    struct rk_json json;

    (void)node;
    if (outcome->is_app_missing) {
        app_answer_error(call, response, 404, "does not exist");
        return;
    }
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "Version", series->number);
    rk_json_member_u64(&json, "Requests", series->requests_count);
    source_render(&json, &series->source);
    rk_json_member_array_begin(&json, "Intervals");
    for (uint32_t i = 0; i < series->intervals_count; i++) {
        rk_json_object_begin(&json);
        timestamp_render(&json, "Time", series->intervals[i].end_ms);
        rk_json_member_bool(&json, "AgainstBaseline", series->intervals[i].is_against_usual);
        group_render(&json, "Candidate", &series->intervals[i].candidate);
        group_render(&json, "Stable", &series->intervals[i].stable);
        rk_json_object_end(&json);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

const struct api_route app_traffic_routes[] = {
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/traffic/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = series_begin,
     .finish_admin = series_finish},
    {.path = NULL},
};
