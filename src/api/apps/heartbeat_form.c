#include "api/apps/heartbeat_form.h"

#include <stdlib.h>

#include "api/caller.h"
#include "api/record_json.h"
#include "base/crc32c.h"
#include "base/equal.h"
#include "base/le.h"
#include "base/utf8.h"
#include "registry/check.h"
#include "statemachine/apps/heartbeat.h"
#include "statemachine/apps/rollout.h"

enum { TTL_MS_MIN = 100, TTL_MS_DEFAULT = 15000, TTL_MS_MAX = 24 * 3600 * 1000 };
enum {
    INCARNATION,
    SEQUENCE,
    RESTARTS,
    STATUS,
    OUTPUT,
    TTL,
    RECEIVED,
    SERVICE,
    CHECK,
    TRAFFIC,
    FIELDS_COUNT
};

/* A missing number is 0. */
static bool number_take(const struct heartbeat_form *form, const struct rk_json_value *value,
                        const char *name, bool is_required, uint64_t *ret)
{
    const bool is_number = value->kind == RK_JSON_NULL || rk_json_read_u64(value, ret) == RK_OK;

    return (is_number && *ret <= SM_HEARTBEAT_NUMBER_MAX && (*ret > 0 || !is_required)) ||
           record_fault(form->base.response, name,
                        is_required ? "must be an integer from 1 to 2^53 - 1"
                                    : "must be an integer from 0 to 2^53 - 1");
}

static bool health_take(struct heartbeat_form *form, const struct rk_json_value *fields)
{
    struct sm_command_heartbeat *beat = &form->beat;
    struct rk_bytes word;

    if (!app_form_string(&form->base, &fields[STATUS], "Status", &word) ||
        !app_form_string(&form->base, &fields[OUTPUT], "Output", &beat->output)) {
        return false;
    }
    app_form_mask(&form->base, &beat->report, REGISTRY_TEXT_SIZE_MAX, &beat->output);
    beat->is_stopped = rk_bytes_equal_text(word, "stopped");
    beat->status = REGISTRY_CRITICAL;
    if (rk_bytes_equal_text(word, "passing")) {
        beat->status = REGISTRY_PASSING;
    } else if (rk_bytes_equal_text(word, "warning")) {
        beat->status = REGISTRY_WARNING;
    } else if (!beat->is_stopped && !rk_bytes_equal_text(word, "critical")) {
        return record_fault(form->base.response, "Status",
                            "must be passing, warning, critical or stopped");
    }
    if (!sm_app_id_is_set(&beat->report.applied)) {
        beat->status = REGISTRY_CRITICAL;
    }
    return true;
}

static bool ttl_take(struct heartbeat_form *form, const struct rk_json_value *value)
{
    struct sm_app_amount ttl = {.value = TTL_MS_DEFAULT};
    struct rk_bytes text;

    if (!app_form_string(&form->base, value, "TTL", &text)) {
        return false;
    }
    const bool is_duration = text.size == 0 || app_form_duration(text, &ttl);
    form->ttl_ms = ttl.value;
    return (is_duration && ttl.value >= TTL_MS_MIN && ttl.value <= TTL_MS_MAX) ||
           record_fault(form->base.response, "TTL", "must be a duration from 100ms to 24h");
}

/* The host's address is that of the caller, so a new one needs a new registration. */
static uint32_t digest_of(const struct heartbeat_form *form)
{
    uint8_t fixed[RK_IP_SIZE + sizeof(form->ttl_ms)];

    caller_address(form->base.call, fixed);
    rk_le_put_u64(&fixed[RK_IP_SIZE], form->ttl_ms);
    const uint32_t digest = rk_crc32c(0, fixed, sizeof(fixed));
    return form->service.kind == RK_JSON_NULL
               ? digest
               : rk_crc32c(digest, form->service.text.data, form->service.text.size);
}

static bool check_take(struct heartbeat_form *form, const struct rk_json_value *check)
{
    const struct rk_bytes prefix = REGISTRY_BYTES("service:");
    struct sm_command_heartbeat *beat = &form->beat;
    struct http_response *response = form->base.response;

    if (check->kind == RK_JSON_NULL) {
        rk_bytes_copy(form->check_id, prefix);
        rk_bytes_copy(form->check_id + prefix.size, beat->report.service_id);
        beat->check_id = (struct rk_bytes){.data = form->check_id,
                                           .size = prefix.size + beat->report.service_id.size};
        beat->digest = digest_of(form);
        return true;
    }
    if (form->service.kind != RK_JSON_NULL) {
        return record_fault(response, "Check",
                            "cannot be combined with Service; use Service.Checks");
    }
    const struct rk_json_value id = record_pick(check, "ID", NULL);
    const struct rk_json_value notes = record_pick(check, "Notes", NULL);
    return app_form_string(&form->base, &id, "Check.ID", &beat->check_id) &&
           record_name_check(REGISTRY_CHECK, "Check.ID", beat->check_id, response) &&
           app_form_string(&form->base, &notes, "Check.Notes", &beat->notes) &&
           ((beat->notes.size > 0 && beat->notes.size <= REGISTRY_TEXT_SIZE_MAX) ||
            record_fault(response, "Check.Notes", "must have 1 to 4096 bytes"));
}

static bool seconds_take(struct heartbeat_form *form, const struct rk_json_value *value)
{
    char text[64] = "";
    double seconds = value->kind == RK_JSON_NULL ? 0 : -1;

    if (value->kind == RK_JSON_NUMBER && value->text.size < sizeof(text)) {
        rk_bytes_copy(text, value->text);
        seconds = strtod(text, NULL);
    }
    if (seconds < 0) {
        return record_fault(form->base.response, "Traffic.Seconds", "must be a number from 0");
    }
    /* The sum only grows, so refusing it would end the heartbeats of a program that measures in the wrong unit. */
    form->beat.traffic.microseconds = (uint64_t)((seconds < 1e12 ? seconds : 1e12) * 1e6);
    return true;
}

static bool source_take(struct heartbeat_form *form, const struct rk_json_value *traffic)
{
    const struct rk_json_value source = record_pick(traffic, "Source", NULL);
    const struct rk_json_value state = record_pick(traffic, "SourceState", NULL);
    struct rk_bytes *text = &form->beat.traffic.source_text;
    struct rk_bytes word;

    if (!app_form_string(&form->base, &source, "Traffic.Source", text) ||
        !app_form_string(&form->base, &state, "Traffic.SourceState", &word)) {
        return false;
    }
    text->size = rk_utf8_prefix_size(text->data, text->size, SM_TRAFFIC_SOURCE_SIZE_MAX);
    for (enum sm_traffic_source it = 0; it <= SM_TRAFFIC_SOURCE_PROBLEM; it++) {
        if (rk_bytes_equal_text(word, sm_traffic_source_text(it))) {
            form->beat.traffic.source = (uint8_t)it;
            return true;
        }
    }
    return record_fault(form->base.response, "Traffic.SourceState",
                        "must be counting, inexact, idle or problem");
}

static bool details_take(struct heartbeat_form *form, const struct rk_json_value *traffic)
{
    const struct rk_json_value declined = record_pick(traffic, "Declined", NULL);
    const struct rk_json_value active = record_pick(traffic, "Active", NULL);
    struct sm_command_heartbeat *beat = &form->beat;

    if (!number_take(form, &declined, "Traffic.Declined", false, &beat->traffic.declined) ||
        !number_take(form, &active, "Traffic.Active", false, &beat->traffic.active) ||
        !source_take(form, traffic)) {
        return false;
    }
    beat->traffic.has_declined = declined.kind != RK_JSON_NULL;
    beat->traffic.has_active = active.kind != RK_JSON_NULL;
    return true;
}

static bool traffic_take(struct heartbeat_form *form, const struct rk_json_value *traffic)
{
    const struct rk_json_value requests = record_pick(traffic, "Requests", NULL);
    const struct rk_json_value errors = record_pick(traffic, "Errors", NULL);
    const struct rk_json_value seconds = record_pick(traffic, "Seconds", NULL);
    struct sm_command_heartbeat *beat = &form->beat;

    beat->has_traffic = traffic->kind != RK_JSON_NULL;
    return number_take(form, &requests, "Traffic.Requests", false, &beat->traffic.requests) &&
           number_take(form, &errors, "Traffic.Errors", false, &beat->traffic.errors) &&
           seconds_take(form, &seconds) && details_take(form, traffic);
}

bool heartbeat_form_parse(struct heartbeat_form *form)
{
    static const char *const names[FIELDS_COUNT] = {
        "Incarnation", "Sequence", "Restarts", "Status", "Output",
        "TTL",         "Received", "Service",  "Check",  "Traffic"};
    struct sm_command_heartbeat *beat = &form->beat;
    struct rk_json_value fields[FIELDS_COUNT];

    if (!app_form_outcome(&form->base, &beat->report) ||
        !record_name_check(REGISTRY_NODE, "Node", beat->report.node, form->base.response)) {
        return false;
    }
    rk_json_pick(&form->base.body, names, FIELDS_COUNT, fields);
    for (uint32_t i = SERVICE; i <= TRAFFIC; i++) {
        if (fields[i].kind != RK_JSON_OBJECT && fields[i].kind != RK_JSON_NULL) {
            return record_fault(form->base.response, names[i], "must be an object");
        }
    }
    form->service = fields[SERVICE];
    return number_take(form, &fields[INCARNATION], "Incarnation", true, &beat->incarnation) &&
           number_take(form, &fields[SEQUENCE], "Sequence", true, &beat->sequence) &&
           number_take(form, &fields[RESTARTS], "Restarts", false, &beat->restarts) &&
           app_form_id(&form->base, &fields[RECEIVED], "Received", &beat->received) &&
           health_take(form, fields) && ttl_take(form, &fields[TTL]) &&
           check_take(form, &fields[CHECK]) && traffic_take(form, &fields[TRAFFIC]);
}
