#include "cli/app/run/report.h"

#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "base/text/parse.h"
#include "cli/service/registration.h"

enum { RETRY_AFTER_MAX_S = 60, PROCESS_HEADER_SIZE = 256 };

/* Opens the request's object, and writes the fields that both requests have. The caller frees `body`. */
static void body_begin(const struct presence *presence, struct rk_json *json, struct rk_buf *body)
{
    const struct instance *instance = &presence->heartbeat.instance;

    rk_buf_init(body, REGISTRATION_SIZE_MAX);
    rk_json_init(json, body, false);
    rk_json_object_begin(json);
    rk_json_member_text(json, "Instance", instance->id);
    rk_json_member_text(json, "Node", instance->node);
    rk_json_member_text(json, "Applied", presence->applied);
    if (presence->job != NULL) {
        rk_json_member_text(json, "Job", presence->job);
    }
    if (presence->rejected[0] != '\0') {
        rk_json_member_text(json, "Rejected", presence->rejected);
        rk_json_member_text(json, "Reason", presence->reason);
        rk_json_member_text(json, "Detail", presence->detail);
    }
}

bool report_send(struct presence *presence)
{
    struct instance *instance = &presence->heartbeat.instance;
    struct call *call =
        instance_call(instance, "PUT", "/v1/apps/report/", instance->args->words[2]);
    struct rk_json json;
    struct rk_buf body;

    body_begin(presence, &json, &body);
    rk_json_object_end(&json);
    call->request.body = rk_buf_bytes(&body);
    instance->sequence++;
    const bool is_sent = instance_send_in_order(instance);
    rk_buf_done(&body);
    return is_sent;
}

static void beat_write(const struct presence *presence, struct rk_json *json)
{
    const struct instance *instance = &presence->heartbeat.instance;

    rk_json_member_u64(json, "Incarnation", presence->incarnation);
    rk_json_member_u64(json, "Sequence", instance->sequence);
    rk_json_member_text(json, "Status", instance->failure != NULL ? "critical" : "passing");
    rk_json_member_text(json, "Output", instance->failure != NULL ? instance->failure : "");
    rk_json_member_text(json, "TTL", "1m"); /* with Check, this only limits ?wait */
    rk_json_member_text(json, "Received", presence->feed->offered.id);
    /* If the number were always sent, a restore would reset the probes of a healthy program. */
    if (presence->stale_until_ms != 0) {
        rk_json_member_u64(json, "Restarts", presence->restarts);
    }
    scraper_write(presence->scraper, json);
    rk_json_member_object_begin(json, "Check");
    rk_json_member_text(json, "ID", instance->heartbeat_id);
    rk_json_member_text(json, "Notes", instance->notes);
    rk_json_object_end(json);
}

static void item_append(struct rk_buf *header, const char *name, const char *id)
{
    if (id[0] != '\0') {
        rk_buf_printf(header, ", %s=%s", name, id);
    }
}

/* Returns the header that describes the starts and exits of the program. The caller frees `header`. */
static const char *process_header(const struct presence *presence, struct rk_buf *header)
{
    rk_buf_init(header, PROCESS_HEADER_SIZE);
    rk_buf_append_text(header, "X-Raftkv-Process: exits=");
    rk_buf_append_u64(header, presence->exits);
    item_append(header, "exited", presence->exited);
    item_append(header, "started", presence->started);
    item_append(header, "reverted", presence->reverted);
    rk_buf_append_byte(header, '\0');
    return (const char *)header->data;
}

/* The feed reads a new version itself, because it also needs the turn and the rules of the merge. */
static enum beat_result beat_send(struct call *call, struct presence *presence)
{
    char stable[VERSION_ID_SIZE];

    if (!call_send(call)) {
        return client_may_pass(&call->response) ? BEAT_FAILED : BEAT_REFUSED;
    }
    const json_t *response = call_json(call);
    reply_take_text(response, "Stable", stable, sizeof(stable));
    feed_set_stable(presence->feed, stable);
    presence->revert_after_ms = reply_take_number(response, "RevertAfterMs");
    return response == NULL || json_object_get(response, "Version") != NULL ? BEAT_NEW_OFFER
                                                                            : BEAT_COUNTED;
}

enum beat_result report_beat(struct presence *presence, uint64_t wait_ms)
{
    struct instance *instance = &presence->heartbeat.instance;
    struct call *call =
        instance_call(instance, "PUT", "/v1/apps/heartbeat/", instance->args->words[2]);
    struct rk_json json;
    struct rk_buf header;
    struct rk_buf body;

    url_query(&call->url, "wait=");
    rk_duration_append(wait_ms, &call->url);
    call->request.is_blocking = wait_ms > 0;
    call->request.timeout_ms += (uint32_t)wait_ms;
    instance->sequence++;
    body_begin(presence, &json, &body);
    beat_write(presence, &json);
    rk_json_object_end(&json);
    call->request.body = rk_buf_bytes(&body);
    call->request.header = process_header(presence, &header);
    const enum beat_result result = beat_send(call, presence);
    call->request.header = NULL;
    rk_buf_done(&header);
    rk_buf_done(&body);
    return result;
}

uint64_t report_retry_after_ms(const struct presence *presence)
{
    const struct client_response *response = &presence->heartbeat.instance.call.response;
    char text[RK_U64_DIGITS_MAX + 1];
    uint64_t seconds = 0;

    client_header(response, "Retry-After:", text, sizeof(text));
    if (response->status != HTTP_STATUS_TOO_MANY_REQUESTS ||
        rk_parse_u64(text, &seconds) != RK_OK) {
        return 0;
    }
    return 1000 * rk_min_u64(seconds, RETRY_AFTER_MAX_S);
}
