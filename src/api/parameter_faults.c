/* Error responses for invalid query parameters on all routes. Clients match these texts, so they reproduce
 * the Go error messages that Consul returns. */
#include "api/answer.h"
#include "api/duration_hints.h"
#include "api/parameters.h"
#include "api/request.h"
#include "base/text/parse.h"

static void respond_bad_max_stale(const struct api_call *call, const char *value,
                                  struct http_response *response)
{
    (void)call;
    answer_text_begin(response, 400);
    rk_buf_append_text(&response->body, "Invalid max_stale value ");
    answer_append_quoted(&response->body, value);
}

static void respond_bad_consistent(const struct api_call *call, const char *value,
                                   struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;

    (void)value;
    answer_text(response, 400,
                given->stale || given->max_stale_ns > 0
                    ? "Cannot specify ?stale with ?consistent, conflicting semantics."
                    : "Cannot specify ?cached with ?consistent, conflicting semantics.");
}

static void respond_conflict(const struct api_call *call, const char *value,
                             struct http_response *response)
{
    (void)value;
    answer_text_begin(response, 400);
    rk_buf_append_text(&response->body, "Conflicting flags: ");
    request_encode_query(call, &response->body);
    rk_buf_append_byte(&response->body, '\n');
}

static void respond_bad_number(const struct api_call *call, const char *value,
                               struct http_response *response)
{
    uint64_t number = 0;
    const bool is_number = rk_parse_u64(value, &number) != RK_INVALID;

    (void)call;
    answer_text_begin(response, 500);
    rk_buf_append_text(&response->body, "strconv.ParseUint: parsing ");
    answer_append_quoted(&response->body, value);
    rk_buf_append_text(&response->body, is_number ? ": value out of range" : ": invalid syntax");
}

/* `Invalid NAME "VALUE", must be between LEAST and MOST` */
static void respond_out_of_range(enum api_parameter parameter, const char *value,
                                 struct http_response *response)
{
    answer_text_begin(response, 400);
    rk_buf_printf(&response->body, "Invalid %s ", parameter_name(parameter));
    answer_append_quoted(&response->body, value);
    rk_buf_append_text(&response->body, ", must be ");
    parameter_append_legal(parameter, &response->body);
}

#define NO_OTHER(name) {.status = 400, .text = name " is not supported: only \"default\" exists"}

/* A parameter without an entry here gets a generic error that describes the valid values. */
static const struct fault {
    uint32_t status;
    const char *text; /* a fixed message; if NULL, `say` builds the response */
    void (*say)(const struct api_call *call, const char *value, struct http_response *response);
} faults[API_PARAMETERS_COUNT] = {
    [API_PARAMETER_max_stale_ns] = {.say = respond_bad_max_stale},
    [API_PARAMETER_consistent] = {.say = respond_bad_consistent},
    [API_PARAMETER_wait_ns] = {.status = 400, .text = "Invalid wait time"},
    [API_PARAMETER_index] = {.status = 400, .text = "Invalid index"},
    [API_PARAMETER_dc] = {.status = 500, .text = "No path to datacenter"},
    [API_PARAMETER_ns] = NO_OTHER("ns"),
    [API_PARAMETER_partition] = NO_OTHER("partition"),
    [API_PARAMETER_peer] = NO_OTHER("peer"),
    [API_PARAMETER_sameness_group] = NO_OTHER("sameness-group"),
    [API_PARAMETER_acquire] = {.say = respond_conflict},
    [API_PARAMETER_release] = {.say = respond_conflict},
    [API_PARAMETER_recurse] = {.say = respond_conflict},
    [API_PARAMETER_flags] = {.say = respond_bad_number},
    [API_PARAMETER_cas] = {.say = respond_bad_number},
    [API_PARAMETER_members_cas] = {.status = 400,
                                   .text = "cas must be the index of the configuration"},
    [API_PARAMETER_revert_cas] = {.status = 400, .text = "cas must be the Index of the plan"},
    [API_PARAMETER_app_cas] = {.status = 400,
                               .text = "cas must be the ModifyIndex of the definition"},
    [API_PARAMETER_all] = {.status = 400, .text = "Invalid value for ?all"},
    [API_PARAMETER_dry_run] = {.status = 400, .text = "Invalid value for ?dry-run"},
    [API_PARAMETER_query_limit] = {.status = 500, .text = "Bad limit: must be a whole number"},
    [API_PARAMETER_connect] = {.status = 400, .text = "Invalid value for ?connect"},
    [API_PARAMETER_passing] = {.status = 400, .text = "Invalid value for ?passing"},
};

/* Only a DURATION has a signed field. */
static const bool parameter_is_duration[API_PARAMETERS_COUNT] = {
#define API_ROW(member, name, type) _Generic((API_MEMBER_##type){0}, int64_t: true, default: false),
    API_PARAMETERS(API_ROW)
#undef API_ROW
};

static const bool parameter_is_boolean[API_PARAMETERS_COUNT] = {
#define API_ROW(member, name, type) _Generic((API_MEMBER_##type){0}, bool: true, default: false),
    API_PARAMETERS(API_ROW)
#undef API_ROW
};

bool parameters_check(const struct api_call *call, parameter_set which,
                      struct http_response *response)
{
    const parameter_set wrong = call->parameters.faults & which;

    if (wrong == 0) {
        return true;
    }
    const enum api_parameter first = parameter_set_first(wrong);
    const char *value = request_parameter(call, first);
    if (faults[first].text != NULL) {
        answer_text(response, faults[first].status, faults[first].text);
    } else if (faults[first].say != NULL) {
        faults[first].say(call, value, response);
    } else if (parameter_is_boolean[first]) {
        answer_text_begin(response, 400);
        rk_buf_printf(&response->body, "?%s takes true or false", parameter_name(first));
    } else {
        respond_out_of_range(first, value, response);
    }
    /* Consul's text names only the value, which identifies no parameter if it is empty. */
    if (faults[first].say == respond_bad_number && *value == '\0') {
        rk_buf_printf(&response->body, " (?%s is empty; give it a whole number)",
                      parameter_name(first));
    }
    if (parameter_is_duration[first]) {
        (void)duration_hints_append(rk_bytes_of(value), &response->body);
    }
    return false;
}
