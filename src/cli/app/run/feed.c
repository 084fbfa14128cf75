#include "cli/app/run/feed.h"

#include <stdlib.h>
#include <string.h>

#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/app/run/delivery.h"
#include "cli/backoff.h"
#include "cli/first_read.h"

enum {
    FIRST_ANSWER_MS = 10 * 1000,
    FORMAT_ANSWER_MS = 3000,
    STALE_ANSWER_MS = 2000,
    HANDSHAKE_MAX_MS = 15 * 1000,
    WAIT_MS = 20 * 1000,
    INTERVAL_MS = 50, /* minimum interval between reads */
    RETRY_MAX_MS = 4000,
    HEADERS_SIZE_MAX = 64 << 10,
    BODY_SIZE_MAX = 4 << 20,
};

void feed_init(struct feed *feed, struct child *child, const struct args *args)
{
    *feed = (struct feed){
        .child = child, .args = args, .call = call_begin(child->cli, "GET", "", NULL)};
    rk_buf_init(&feed->headers, HEADERS_SIZE_MAX);
    rk_buf_init(&feed->call.response.body, BODY_SIZE_MAX);
    feed->call.response.headers = &feed->headers;
    feed->call.request.keeps_connection = true;
    /* Abandoning a queued handshake adds to an overload. A node that hangs must still leave time for the next one. */
    feed->call.request.handshake_ms = (uint32_t)rk_min_u64(args->ttl_ms / 2, HANDSHAKE_MAX_MS);
}

void feed_done(struct feed *feed)
{
    version_clear(&feed->offered);
    call_done(&feed->call);
    rk_buf_done(&feed->headers);
}

static enum feed_turn turn_of(const struct client_response *response, const char *stage)
{
    char turn[8];

    client_header(response, "X-Raftkv-App-Turn:", turn, sizeof(turn));
    if (strcmp(turn, "wait") == 0) {
        return FEED_WAIT;
    }
    if (strcmp(stage, "candidate") == 0) {
        return FEED_CANDIDATE;
    }
    return turn[0] != '\0' ? FEED_NOW : FEED_UNPACED;
}

static void reader_describe(const struct feed *feed, struct call *call)
{
    if (feed->instance != NULL) {
        url_parameter(&call->url, "instance", feed->instance->id);
        url_parameter(&call->url, "node", feed->instance->node);
    }
    if (feed->is_stale) {
        url_query(&call->url, "stale");
    }
}

/* Prepares a request for the version as the program gets it. Sending it prints the warnings of the response. */
static struct call format_request(const struct feed *feed, const struct version *version,
                                  bool are_variables)
{
    struct call call = call_begin(feed->child->cli, "GET", "/v1/app/", feed->args->words[2]);

    url_parameter(&call.url, "version", version->id);
    reader_describe(feed, &call); /* an app identity reads only what is offered */
    url_parameter(&call.url, "format", app_format_name(delivery_format(feed->args)));
    url_parameter(&call.url, "env-separator", feed->args->env_separator);
    if (are_variables) {
        url_query(&call.url, "variables");
    }
    call.request.timeout_ms = FORMAT_ANSWER_MS;
    call.request.keeps_connection = true;
    memcpy(call.request.interrupts, feed->child->interrupts, sizeof(call.request.interrupts));
    return call;
}

/* Makes the failure of a further request the result of the whole read. */
static void failure_adopt(struct client_response *response, struct client_response failure)
{
    rk_buf_reset(&response->body);
    rk_buf_append(&response->body, failure.body.data, failure.body.size);
    failure.body = response->body;
    failure.cursor = response->cursor;
    failure.headers = response->headers;
    *response = failure;
}

/* If the variables are invalid, the delivery rejects the version later. */
static bool env_names_read(struct feed *feed, struct version *version)
{
    struct call call = format_request(feed, version, true);
    json_t *names = call_send(&call) ? call_json(&call) : NULL;
    const bool is_read = names != NULL || call.response.status == HTTP_STATUS_UNPROCESSABLE_CONTENT;

    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        (void)json_object_iter_set_new(names, at, json_true());
    }
    if (names != NULL) {
        char *text = json_dumps(names, JSON_COMPACT);
        version->env_names = json_string(text);
        free(text);
    } else if (!is_read) {
        failure_adopt(&feed->call.response, call.response);
    }
    call_done(&call);
    return is_read;
}

/* The document does not tell which layer a setting is from, so names as written and warnings need another request. */
static bool version_complete(struct feed *feed, struct version *version)
{
    const bool has_file = feed->args->app_file != NULL;
    char env_layers[RK_U64_DIGITS_MAX + 1];
    char rules[16];

    client_header(&feed->call.response, "X-Raftkv-App-Merge:", rules, sizeof(rules));
    version->is_spring = strcmp(rules, "spring") == 0;
    if (version->is_spring) {
        return true;
    }
    client_header(&feed->call.response, "X-Raftkv-App-Env-Layers:", env_layers, sizeof(env_layers));
    if (env_layers[0] != '0' && delivery_format(feed->args) == APP_FORMAT_ENV &&
        !env_names_read(feed, version)) {
        return false;
    }
    if ((has_file || version->env_names == NULL) && delivery_may_warn(feed->args, version)) {
        struct call call = format_request(feed, version, !has_file);
        (void)call_send(&call);
        call_done(&call);
    }
    return true;
}

static bool offer_take(struct feed *feed, bool is_of_instance)
{
    const struct client_response *response = &feed->call.response;
    struct version version = {.document = NULL};
    char candidate[sizeof(version.number)];
    char needs_start[8];
    char stage[16];

    client_header(response, "X-Raftkv-App-Version-Id:", version.id, sizeof(version.id));
    client_header(response, "X-Raftkv-App-Version:", version.number, sizeof(version.number));
    client_header(response, "X-Raftkv-App-Service:", version.service, sizeof(version.service));
    client_header(response, "X-Raftkv-App-Stage:", stage, sizeof(stage));
    memcpy(version.cluster, response->cluster, sizeof(version.cluster));
    if (version.id[0] == '\0' || version.service[0] == '\0') {
        return false;
    }
    client_header(response, "X-Raftkv-App-Candidate:", candidate, sizeof(candidate));
    feed->has_candidate = candidate[0] != '\0';
    client_header(response, "X-Raftkv-App-Needs-Start:", needs_start, sizeof(needs_start));
    feed->needs_start = strcmp(needs_start, "false") != 0;
    const bool is_known = version_is(&feed->offered, &version);
    const enum feed_turn turn = is_of_instance ? turn_of(response, stage) : FEED_UNKNOWN;
    feed->may_lack_report = feed->may_lack_report || (turn == FEED_WAIT && feed->turn != FEED_WAIT);
    feed->turn = turn;
    /* The stable version is offered while an instance is deregistered, which must not withdraw its candidate. */
    if (turn == FEED_WAIT && !is_known && !feed->skips_turn) {
        memcpy(feed->offered.service, version.service, sizeof(version.service));
        return true;
    }
    /* The stage "old" covers both a former stable version and a failed or replaced candidate. */
    version.is_candidate =
        strcmp(stage, "stable") != 0 && (!is_known || feed->offered.is_candidate);
    if (is_known) {
        version.document = json_incref(feed->offered.document);
        version.is_spring = feed->offered.is_spring;
        version.env_names = json_incref(feed->offered.env_names);
    } else if (response->body.size > 0) {
        version.document = json_stringn((const char *)response->body.data, response->body.size);
    }
    if (!version_exists(&version)) {
        return false;
    }
    if (!is_known && !version_complete(feed, &version)) {
        version_clear(&version);
        feed->turn = FEED_UNKNOWN;
        feed->is_incomplete = true;
        return false;
    }
    version_clear(&feed->offered);
    feed->offered = version;
    client_header(response, "ETag:", feed->etag, sizeof(feed->etag));
    return true;
}

/* Sends the prepared request, and returns whether feed->offered is up to date. */
static bool offer_read(struct feed *feed, bool is_of_instance)
{
    struct call *call = &feed->call;
    char condition[sizeof(feed->etag) + sizeof("If-None-Match: ")];
    char version_index[sizeof(feed->version_index)];
    char last_id[VERSION_ID_SIZE];

    memcpy(last_id, feed->offered.id, sizeof(last_id));
    (void)snprintf(condition, sizeof(condition), "If-None-Match: %s", feed->etag);
    call->request.header = feed->etag[0] != '\0' ? condition : NULL;
    memcpy(call->request.interrupts, feed->child->interrupts, sizeof(call->request.interrupts));
    const bool is_answered = call_send(call) || call->response.status == HTTP_STATUS_NOT_MODIFIED;
    call->request.header = NULL;
    feed->is_incomplete = false;
    /* After a failure, the next response may come from a cluster with lower indexes. */
    feed->index = 0;
    if (!is_answered) {
        return false;
    }
    if (!offer_take(feed, is_of_instance)) {
        if (!feed->is_incomplete || call->response.status == HTTP_STATUS_OK) {
            rk_buf_reset(&call->response.body); /* it would be printed, and may hold settings */
            rk_buf_append_text(&call->response.body, "the response is not a version of an app");
        }
        feed->etag[0] = '\0';
        return false;
    }
    feed->index = call->response.index;
    feed->read_ms = rk_boottime_ms();
    client_header(&call->response, "X-Raftkv-App-Version-Index:", version_index,
                  sizeof(version_index));
    const bool is_restored =
        strcmp(last_id, feed->offered.id) == 0 && strcmp(version_index, feed->version_index) != 0;
    memcpy(feed->version_index, version_index, sizeof(version_index));
    feed->may_lack_report = feed->may_lack_report || is_restored || feed->failures > 0;
    if (feed->failures > 0) {
        cli_note(call->cli, "the app can be read again");
        feed->failures = 0;
    }
    return true;
}

/* Prints the start of an outage, and each new lasting cause. An interrupted request is not an outage. */
static void failure_record(struct feed *feed)
{
    const struct client_response *response = &feed->call.response;
    const bool is_foreign = client_is_other_cluster(response, feed->offered.cluster);

    if (!client_rest(feed->child->interrupts, 0)) {
        return;
    }
    if (feed->failures == 0 ||
        (!client_may_pass(response) && response->status != feed->failure_status)) {
        (void)cli_refused(
            feed->child->cli,
            is_foreign ? "app run: keeping the settings until this different cluster is restored"
                       : "app run: cannot read the app, retrying",
            response);
        feed->failure_status = response->status;
    }
    if (is_foreign) {
        client_skip_node();
    }
    feed->due_ms = rk_boottime_ms() + backoff_ms(++feed->failures, RETRY_MAX_MS);
}

bool feed_read_stable(struct feed *feed)
{
    call_next(&feed->call, "GET", "/v1/app/", feed->args->words[2]);
    reader_describe(feed, &feed->call);
    feed->call.request.timeout_ms = feed->is_stale ? STALE_ANSWER_MS : FIRST_ANSWER_MS;
    return offer_read(feed, false);
}

void feed_set_offer(struct feed *feed, const struct version *version)
{
    version_copy(&feed->offered, version);
    feed->turn = FEED_UNKNOWN;
    feed->etag[0] = '\0';
    feed->index = 0;
}

/* A missing app is retried too, because a deployment may start the program before it defines the app. */
static bool first_read(struct feed *feed)
{
    const struct client_response *response = &feed->call.response;
    const uint64_t until_ms = first_read_begin(feed->args->timeout_ms);

    while (!feed_read_stable(feed)) {
        const bool may_appear =
            (response->status == HTTP_STATUS_NOT_FOUND || feed->is_incomplete) &&
            rk_monotonic_ms() < until_ms;
        if (!may_appear && !first_read_may_retry(until_ms, response)) {
            return false;
        }
        failure_record(feed);
        if (!first_read_pause(until_ms, feed->child->interrupts)) {
            return false;
        }
    }
    return true;
}

int feed_begin(struct feed *feed)
{
    const bool is_read = first_read(feed);

    client_clear_deadline();
    feed->index = 0; /* the instance may already be assigned another version */
    feed->due_ms = 0;
    if (child_signal_take(feed->child)) {
        return child_signal_status(feed->child);
    }
    return is_read ? CLI_DONE : (int)call_refused(&feed->call);
}

bool feed_is_cut_off(const struct feed *feed, const char *cluster)
{
    return feed->is_incomplete || client_may_pass(&feed->call.response) ||
           client_is_other_cluster(&feed->call.response, cluster);
}

static bool instance_read(struct feed *feed, const struct instance *instance, uint64_t wait_ms)
{
    struct call *call = &feed->call;
    const bool is_of_instance = instance->has_owned && !instance->is_replaced;

    feed->due_ms = rk_boottime_ms() + INTERVAL_MS;
    call_next(call, "GET", "/v1/app/", feed->args->words[2]);
    feed->instance = is_of_instance ? instance : NULL;
    reader_describe(feed, call);
    call->request.timeout_ms = instance_timeout_ms(instance);
    call->request.is_blocking = feed->index != 0 && wait_ms > 0;
    if (call->request.is_blocking) {
        call->request.timeout_ms += (uint32_t)(wait_ms + (wait_ms / 16)); /* the node adds jitter */
        url_number(&call->url, "index", feed->index);
        url_query(&call->url, "wait=");
        rk_duration_append(wait_ms, &call->url);
    }
    const bool is_read = offer_read(feed, is_of_instance);
    if (!is_read) {
        failure_record(feed);
    }
    return is_read;
}

bool feed_read(struct feed *feed, const struct instance *instance)
{
    return instance_read(feed, instance, 0);
}

static uint64_t wait_time_ms(uint64_t until_ms)
{
    const uint64_t now_ms = rk_boottime_ms();

    return until_ms > now_ms ? rk_min_u64(until_ms - now_ms, WAIT_MS) : 0;
}

/* Returns false, without sleeping, if the next request may be sent. */
static bool rest(const struct feed *feed, uint64_t until_ms)
{
    if (rk_boottime_ms() >= feed->due_ms) {
        return false;
    }
    (void)client_rest(feed->child->interrupts, wait_time_ms(rk_min_u64(feed->due_ms, until_ms)));
    return true;
}

void feed_wait(struct feed *feed, const struct instance *instance, uint64_t until_ms)
{
    if (!rest(feed, until_ms)) {
        (void)instance_read(feed, instance, wait_time_ms(until_ms));
    }
}

bool feed_is_settled(const struct feed *feed, const char *applied_id)
{
    const bool has_turn = feed->offered.is_candidate
                              ? feed->turn == FEED_CANDIDATE
                              : feed->turn == FEED_UNPACED || feed->turn == FEED_NOW;

    return feed->index != 0 && has_turn && strcmp(feed->offered.id, applied_id) == 0;
}

/* The next read may already bring another candidate, and would then not reveal the promotion. */
void feed_set_stable(struct feed *feed, const char *id)
{
    if (feed->offered.is_candidate && strcmp(feed->offered.id, id) == 0) {
        feed->offered.is_candidate = false;
        feed_invalidate(feed, false);
    }
}

uint64_t feed_wait_begin(struct feed *feed, uint64_t until_ms)
{
    if (rest(feed, until_ms)) {
        return 0;
    }
    feed->due_ms = rk_boottime_ms() + INTERVAL_MS;
    return wait_time_ms(until_ms);
}

void feed_invalidate(struct feed *feed, bool has_failed)
{
    feed->index = 0;
    feed->due_ms = has_failed ? rk_boottime_ms() + backoff_ms(1, RETRY_MAX_MS) : 0;
}
