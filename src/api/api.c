#include "api/api.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/attribution.h"
#include "api/browser.h"
#include "api/cached.h"
#include "api/conditions.h"
#include "api/error.h"
#include "api/head.h"
#include "api/idempotency_key.h"
#include "api/input.h"
#include "api/methods.h"
#include "api/paging.h"
#include "api/read_options.h"
#include "api/rejection.h"
#include "api/request.h"
#include "api/router.h"
#include "api/warning.h"
#include "auth/jwks_cache.h"
#include "base/assert.h"
#include "base/feature_levels.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "statemachine/command.h"

/* Member by member: zeroing the fields would cost more than parsing most queries. */
static void call_init(struct api_call *call, const struct api_options *options,
                      const struct http_request *request)
{
    call->options = options;
    call->request = request;
    call->route = NULL;
    call->wants_refresh = false;
    call->waits_after_write = false;
    call->is_newcomer = false;
    call->is_proposal = false;
    call->has_conditions = false;
    call->is_derived = false;
    call->written_hash = 0;
    call->action = API_RESPOND;
    call->is_queued = false;
    call->consistency = API_DEFAULT;
    call->cached_age_max_ms = 0;
    call->is_cache_hit = false;
    call->topic = (struct sm_topic){.kind = SM_TOPIC_NONE};
    call->topic_key = NULL;
    call->after = 0;
    call->wait_us = 0;
    call->fields_count = 0;
    call->admin = NULL;
    call->token = NULL;
    call->has_proxy_key = false;
    call->validated_index = 0;
    call->events = NULL;
    call->memo = NULL;
    call->variant = 0;
    call->is_paused = false;
    call->survey = NULL;
    call->is_deferred = false;
    call->values = NULL;
    call->lookaheads = NULL;
    call->is_backup = false;
    call->is_monitor = false;
    call->body_usage = NULL;
    rk_buf_init(&call->message, SM_AUTHOR_MESSAGE_SIZE_MAX);
    rk_buf_init(&call->author, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&call->warnings, WARNINGS_SIZE_MAX);
    rk_buf_init(&call->frame, RK_FRAME_SIZE_MAX);
    rk_buf_init(&call->fallback_frame, RK_FRAME_SIZE_MAX);
    rk_buf_init(&call->prepared_body, ANSWER_BODY_SIZE_MAX);
    rk_buf_init(&call->key, RK_TARGET_SIZE_MAX);
    rk_buf_init(&call->query, RK_TARGET_SIZE_MAX + 1);
    rk_buf_lend(&call->key, call->key_room, sizeof(call->key_room));
    rk_buf_lend(&call->query, call->query_room, sizeof(call->query_room));
}

static void seal(const struct api_call *call, struct http_response *response)
{
    answer_seal(call->request->method, response);
    /* A shared cache does not know X-Consul-Token, and would serve the response to other callers. */
    if (call->access != NULL && call->route != NULL && call->route->needs.scope != API_SCOPE_OPEN &&
        (call->route->method == HTTP_GET || call->route->needs.resource == ACL_APP) &&
        !answer_has_header(response, "Cache-Control")) {
        http_response_header_static(response, "Cache-Control", "private");
    }
    if (call->warnings.size > 0) {
        http_response_header(response, "X-Raftkv-Warning", (const char *)call->warnings.data);
    }
}

static bool rest_check(const struct api_call *call, struct http_response *response)
{
    if (call->route->rest_missing == NULL || request_key(call).size > 0) {
        return true;
    }
    answer_text(response, 400, call->route->rest_missing);
    return false;
}

/* Of several mistakes clients are told a name that is missing in the path first by a read, and by a write
 * between what is common to all parameters and what is its own. */
static bool parameters_are_good(struct api_call *call, struct http_response *response)
{

    return (call->route->finish_read == NULL || rest_check(call, response)) &&
           parameters_check(call, PARAMETERS_READ, response) && rest_check(call, response) &&
           parameters_check(call, call->route->parameters, response) &&
           (call->fields_count == 0 || paging_take(call, response));
}

/* A fault is told before anybody waits for what would have been listed. */
static bool filter_check(const struct api_call *call, struct http_response *response)
{
    struct filter_fault fault;
    struct filter *filter = NULL;

    if (!request_filter_new(call, &filter, &fault)) {
        answer_text_begin(response, 400);
        rk_buf_append_text(&response->body, "Failed to create boolean expression evaluator: ");
        rk_buf_append_text(&response->body, fault.reason);
        rk_buf_append_text(&response->body, ", at character ");
        rk_buf_append_u64(&response->body, fault.at);
        return false;
    }
    filter_free(filter);
    return true;
}

/* Before anything else of the request is looked at. */
static bool is_admitted(struct api_call *call, const struct node_view *node,
                        struct http_response *response)
{
    const struct api_route *route = call->route;

    if (call->access != NULL) {
        return access_begin(call, node) &&
               !(route->is_of_acl && route->finish_write != NULL && api_waits_for_refresh(call));
    }
    if (route->is_of_acl) {
        answer_error(response, HTTP_STATUS_UNAUTHORIZED, ERROR_ACL_DISABLED,
                     "ACL support disabled");
    }
    return !route->is_of_acl;
}

/* Runs after is_admitted(), which has verified the token. Without ACLs a token proves nothing. */
static bool browser_check(const struct api_call *call, struct http_response *response)
{
    const struct api_route *route = call->route;

    /* The UI's files have no data. With ACLs, the UI also needs the public routes, which ignore its token. */
    if (route->method == HTTP_GET && route->needs.scope == API_SCOPE_OPEN &&
        (call->access != NULL || strncmp(route->path, "/v1/", strlen("/v1/")) != 0)) {
        return true;
    }
    const bool is_authenticated = call->access != NULL && call->access->secret != NULL;
    return browser_admit(call->options, call->request, route->method != HTTP_GET, is_authenticated,
                         response);
}

static enum api_action handler_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    const struct api_route *route = call->route;
    struct rk_json_usage usage;

    usage.marks = NULL;
    call->body_usage = &usage;
    const enum api_action action =
        route->begin == NULL ? API_READ : route->begin(call, node, response);
    call->body_usage = NULL;
    if (route->takes_message && (action == API_ADMIN || action == API_RESTORE)) {
        attribution_keep(call);
    }
    const bool is_stopped =
        call->wants_refresh || (call->access != NULL && call->access->why.size > 0);
    const bool is_good = is_stopped || input_check_after(call, &usage, action, response);
    if (usage.marks != NULL) {
        rk_json_usage_done(&usage);
    }
    return is_good ? action : API_RESPOND;
}

static enum api_action route_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    const struct api_route *route = call->route;

    parameters_take(call);
    if (!is_admitted(call, node, response) || !browser_check(call, response) ||
        !idempotency_key_take(call, node, response) || !parameters_are_good(call, response) ||
        !conditions_check_head(call, response) || !filter_check(call, response) ||
        !attribution_message_take(call, response) || !input_check_before(call, response)) {
        return API_RESPOND;
    }
    if (route->finish_read != NULL) {
        read_options_take(call, node);
        if (!cached_begin(call, node, response)) {
            return API_RESPOND;
        }
        const struct rk_bytes nothing = {.data = NULL, .size = 0};
        const bool is_named = route->topic == SM_TOPIC_SERVICE ||
                              route->topic == SM_TOPIC_SERVICE_LOOKUP ||
                              route->topic == SM_TOPIC_APP;
        read_options_watch(call, route->topic, is_named ? request_key(call) : nothing);
    }
    return handler_begin(call, node, response);
}

/* Any page can make a browser send a GET; the Consul clients that write so send none of these fields. */
static bool get_may_write(const struct api_call *call, struct rk_bytes path,
                          struct http_response *response)
{
    const char *site = http_request_header(call->request, "Sec-Fetch-Site");

    if (call->options->refuses_get_writes) {
        (void)methods_respond_other(call, path, response);
        return false;
    }
    if ((site != NULL && strcmp(site, "none") != 0) ||
        http_request_header(call->request, "Origin") != NULL ||
        http_request_header(call->request, "Referer") != NULL) {
        answer_text(response, 403, "Writes from a web page cannot use GET: use PUT");
        return false;
    }
    return true;
}

static enum request_fault target_decode(struct api_call *call, struct rk_bytes rest,
                                        struct rk_bytes query)
{
    const struct api_route *route = call->route;
    const bool has_key = route->rest != NULL && (route->rest_is_key || route->rest_is_name);
    const enum request_fault fault = has_key ? request_decode_key(call, rest) : REQUEST_OK;

    return fault == REQUEST_OK ? request_parse_query(call, query) : fault;
}

static enum api_action begin(struct api_call *call, const struct node_view *node,
                             struct http_response *response)
{
    struct request_target target;
    const struct api_route *route = NULL;
    struct rk_bytes rest = {.data = NULL, .size = 0};
    enum request_fault fault = request_split(call->request->target, &target);

    if (fault != REQUEST_OK) {
        const bool is_ping = /* RFC 9110 9.3.7 */
            call->request->method == HTTP_OPTIONS && strcmp(call->request->target, "*") == 0;
        return is_ping ? API_RESPOND : answer_fault(call, fault, response);
    }
    switch (route_find(target.path, call->request->method, &route, &rest)) {
    case ROUTE_UNKNOWN:
        return methods_respond_unknown(call, &target, response);
    case ROUTE_OTHER_METHODS:
        if (!methods_is_probe(call, route)) {
            return methods_respond_other(call, target.path, response);
        }
        methods_add_allow(call, target.path, response);
        break;
    case ROUTE_FOUND:
        break;
    }
    call->route = route;
    if (route->takes_get && call->request->method == HTTP_GET &&
        !get_may_write(call, target.path, response)) {
        return API_RESPOND;
    }
    fault = target_decode(call, rest, target.query);
    if (fault != REQUEST_OK) {
        return answer_fault(call, fault, response);
    }
    return route_begin(call, node, response);
}

enum api_action api_begin(struct api_call *call, const struct api_options *options,
                          const struct http_request *request, const struct node_view *node,
                          struct http_response *response)
{
    static const struct sm_root empty;

    return api_begin_at(call, &empty, false, options, request, node, response);
}

static enum api_action refresh(struct api_call *call)
{
    call->wants_refresh = true;
    call->consistency = API_CONSISTENT;
    call->topic.kind = SM_TOPIC_NONE;
    return API_READ;
}

enum api_action api_begin_at(struct api_call *call, const struct sm_root *root, bool is_fresh,
                             const struct api_options *options, const struct http_request *request,
                             const struct node_view *node, struct http_response *response)
{
    RK_ASSERT(options->key_size_max <= RK_KEY_SIZE_MAX);
    RK_ASSERT(options->value_size_max <= RK_VALUE_SIZE_MAX);
    call_init(call, options, request);
    call->access = NULL;
    call->root = root;
    call->is_fresh = is_fresh;
    http_response_init(response, ANSWER_BODY_SIZE_MAX);
    const enum api_action action = begin(call, node, response);
    call->action = call->wants_refresh ? refresh(call) : action;
    call->root = NULL;
    if (call->action == API_RESPOND) {
        seal(call, response);
    }
    return call->action;
}

static void access_init(struct api_access *access)
{
    access->secret = NULL;
    access->is_filtered = false;
    access->code = ERROR_PERMISSION_DENIED;
    access->prepared = NULL;
    access->node_alias = (struct rk_bytes){.size = 0};
    access->token.exists = false;
    access->subject[0] = '\0';
    rk_buf_init(&access->why, 2 * RK_TARGET_SIZE_MAX);
    rk_buf_init(&access->jwks_source, JWKS_SOURCE_SIZE_MAX);
}

void api_begin_head(struct api_call *call, struct api_access *access,
                    const struct api_options *options, const struct http_request *request,
                    const struct node_view *node)
{
    struct request_target target;
    const struct api_route *route = NULL;
    struct rk_bytes rest = {.data = NULL, .size = 0};
    /* Some load balancers probe with OPTIONS. */
    const enum http_method method = request->method == HTTP_OPTIONS ? HTTP_GET : request->method;

    call_init(call, options, request);
    call->access = NULL;
    if (request_split(request->target, &target) != REQUEST_OK ||
        route_find(target.path, method, &route, &rest) != ROUTE_FOUND) {
        return;
    }
    call->route = route;
    if (target_decode(call, rest, target.query) != REQUEST_OK) {
        call->route = NULL;
    } else if (access != NULL) {
        call->access = access;
        access_init(access);
        parameters_take(call);
        (void)access_begin(call, node);
    }
}

void api_refresh_before_forwarding(struct api_call *call)
{
    if (call->action != API_RESPOND && call->action != API_READ) {
        call->action = refresh(call);
    }
}

void api_validate_again(struct api_call *call)
{
    call->action = refresh(call);
}

void api_refresh_before_reading(struct api_call *call)
{
    if (call->action == API_READ) {
        call->action = refresh(call);
    }
}

void api_authorize_late(struct api_call *call, struct api_access *access,
                        const struct node_view *node)
{
    RK_ASSERT(call->access == NULL && call->action == API_READ);
    call->access = access;
    access_init(access);
    (void)access_begin(call, node);
}

static enum api_action judged_action(struct api_call *call, enum api_action action,
                                     struct http_response *response)
{
    const bool is_refused = call->access->why.size > 0;
    const bool is_final =
        action == API_RESTORE || (action == API_ADMIN && call->route->method != HTTP_GET);

    if (call->wants_refresh || ((is_refused || is_final) && api_waits_for_refresh(call))) {
        return refresh(call);
    }
    if (is_refused || action == API_RESPOND) {
        if (!is_refused && call->route != NULL && response->status == 200) {
            access_note_route(call);
        }
        access_conclude(call->access, response);
        seal(call, response);
        return API_RESPOND;
    }
    return action;
}

enum api_action api_begin_as(struct api_call *call, struct api_access *access, bool is_fresh,
                             const struct api_options *options, const struct http_request *request,
                             const struct node_view *node, struct http_response *response)
{
    call_init(call, options, request);
    call->access = access;
    call->root = access->root;
    call->is_fresh = is_fresh;
    access_init(access);
    http_response_init(response, ANSWER_BODY_SIZE_MAX);
    call->action = judged_action(call, begin(call, node, response), response);
    call->root = NULL;
    return call->action;
}

static void fail(const struct api_call *call, enum rk_status status, enum error_code code,
                 const char *text, struct http_response *response)
{
    answer_error(response, error_http_status(status), code, text);
    if (status == RK_BUSY || status == RK_RESTORING) {
        http_response_header_static(response, "Retry-After", "1");
    }
    seal(call, response);
}

enum { WRITE_TEXT_SIZE = 256 };

/* The leader puts the details in the result, such as the limit. */
static const char *write_text(enum rk_status status, const struct sm_result *result,
                              const struct node_view *node, char text[WRITE_TEXT_SIZE])
{
    /* Clients know the first words, and try another node. */
    if (status == RK_NO_LEADER && node->has_leader && node->feature_level < RK_FEATURE_LEVEL_MIN) {
        return "No cluster leader: this node accepts no writes until the cluster's feature level "
               "has risen. Use another node, and see /readyz of this one";
    }
    if ((status != RK_BEHIND && status != RK_QUOTA) || result->body.size == 0 ||
        result->body.size >= WRITE_TEXT_SIZE) {
        return error_write_text(status);
    }
    rk_bytes_copy(text, rk_buf_bytes(&result->body));
    text[result->body.size] = '\0';
    return text;
}

bool api_fall_back(struct api_call *call)
{
    if (call->fallback_frame.size == 0) {
        return false;
    }
    rk_buf_done(&call->frame);
    call->frame = call->fallback_frame;
    rk_buf_init(&call->fallback_frame, RK_FRAME_SIZE_MAX);
    warning_add(call, call->fallback_warning);
    return true;
}

void api_finish_write(struct api_call *call, enum rk_status status, const struct sm_result *result,
                      const struct node_view *node, struct http_response *response)
{
    RK_ASSERT(call->action == API_PROPOSE);
    if (proxy_key_finish(call, status, result, response)) {
        seal(call, response);
        return;
    }
    if (status != RK_OK) {
        char text[WRITE_TEXT_SIZE];
        http_response_header_static(response, "X-Raftkv-Outcome", error_outcome(status));
        /* The leader also forwards other refusals as RK_BEHIND, such as that of a full state. */
        const enum error_code code =
            status == RK_BEHIND && result->body.size > 0
                ? error_code_of_text(error_http_status(status), rk_buf_bytes(&result->body))
                : error_write_code(status);
        fail(call, status, code, write_text(status, result, node, text), response);
        return;
    }
    if (!rejection_respond(result, response)) {
        call->route->finish_write(call, result, response);
    }
    seal(call, response);
}

void api_continue_as_read(struct api_call *call, const struct sm_result *result)
{
    struct http_response unused;

    http_response_init(&unused, 0);
    call->route->finish_write(call, result, &unused);
    http_response_done(&unused);
    call->action = API_READ;
}

bool api_is_still_allowed(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node)
{
    if (cached_is_too_old(call, node)) {
        return false;
    }
    return call->access == NULL ||
           (access_renew(call, root, node) &&
            !(call->consistency == API_STALE && access_is_too_stale(call, node)));
}

/* Lets a proxy tell a registration that a restore has removed from one that was deregistered. */
static void restored_header(const struct api_call *call, const struct sm_root *root,
                            struct http_response *response)
{
    const raft_index index = rk_max_u64(root->restored_index, root->versions.state.restored_index);

    if (index != 0 && call->route->needs.resource == ACL_SERVICE) {
        http_response_header_u64(response, PROXY_RESTORED_HEADER, index);
    }
}

void api_finish_read(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node, struct http_response *response,
                     bool *ret_streams)
{
    RK_ASSERT(call->action == API_READ);
    *ret_streams = false;
    call->is_paused = false;
    if (api_is_still_allowed(call, root, node)) {
        call->route->finish_read(call, root, node, response, ret_streams);
        cached_headers(call, node, response);
        restored_header(call, root, response);
    } else {
        answer_error(response, error_http_status(RK_NO_LEADER), ERROR_NO_LEADER,
                     error_read_text(RK_NO_LEADER));
    }
    if (call->access != NULL) {
        access_note_route(call);
        access_conclude(call->access, response);
    }
    RK_ASSERT(*ret_streams == (response->stream != NULL));
    seal(call, response);
}

bool api_waits_by_content(const struct api_call *call)
{
    return call->route->is_unchanged != NULL;
}

bool api_waits_again(struct api_call *call, const struct sm_root *root,
                     const struct node_view *node)
{
    if (!api_is_still_allowed(call, root, node) ||
        sm_topic_state(root, &call->topic).index <= call->after ||
        !call->route->is_unchanged(call, root, node)) {
        return false;
    }
    call->after = sm_topic_state(root, &call->topic).index;
    return true;
}

void api_fail_read(struct api_call *call, enum rk_status status, const struct node_view *node,
                   struct http_response *response)
{
    RK_ASSERT(call->action == API_READ);
    RK_ASSERT(status != RK_OK);
    (void)node;
    fail(call, status, error_read_code(status), error_read_text(status), response);
}

void api_seal_refusal(enum http_method method, struct http_response *response)
{
    answer_seal(method, response);
}

void api_finish_admin(struct api_call *call, const struct admin_outcome *outcome,
                      const struct node_view *node, struct http_response *response)
{
    RK_ASSERT(call->action == API_ADMIN);
    if (outcome->status != RK_OK) {
        http_response_header_static(response, "X-Raftkv-Outcome", error_outcome(outcome->status));
        fail(call, outcome->status, error_write_code(outcome->status),
             error_write_text(outcome->status), response);
        return;
    }
    call->route->finish_admin(call, outcome, node, response);
    seal(call, response);
}

void api_finish_restore(struct api_call *call, enum rk_status status, const char *why,
                        raft_index index, struct http_response *response)
{
    RK_ASSERT(call->action == API_RESTORE);
    call->route->finish_restore(status, why, index, response);
    seal(call, response);
}

void api_finish_relayed(struct api_call *call, const struct api_relayed *relayed,
                        struct http_response *response)
{
    RK_ASSERT(call->action == API_ADMIN);
    answer_error(response, relayed->http_status,
                 error_code_of_text(relayed->http_status, relayed->body), "");
    if (relayed->is_json) {
        response->headers_count = 0;
        http_response_header_static(response, "Content-Type", "application/json");
    }
    if (relayed->is_unknown) {
        http_response_header_static(response, "X-Raftkv-Outcome", "unknown");
    }
    rk_buf_append(&response->body, relayed->body.data, relayed->body.size);
    seal(call, response);
}

/* The NULs keep what is beside each other apart: names, values and keys have none. */
void api_append_identity(const struct api_call *call, struct rk_buf *buf)
{
    /* The response does not show how long a read waited, and the token counts only through its rights. */
    const parameter_set shown =
        call->route->parameters &
        ~(PARAMETER(index) | PARAMETER(wait_ns) | PARAMETER(token) | call->route->selectors);

    rk_buf_append(buf, &call->variant, sizeof(call->variant));
    rk_buf_append_byte(buf, (uint8_t)call->consistency);
    rk_buf_append_byte(buf, call->is_cache_hit);
    rk_buf_append_byte(buf, call->access != NULL);
    if (call->access != NULL) {
        access_append_identity(call->access, buf);
    }
    rk_buf_append(buf, call->warnings.data, call->warnings.size);
    rk_buf_append_text(buf, call->route->path);
    rk_buf_append_byte(buf, '\0');
    rk_buf_append(buf, call->key.data, call->key.size);
    rk_buf_append_byte(buf, '\0');
    for (uint32_t i = 0; i < call->fields_count; i++) {
        if (parameter_find(shown, call->fields[i].name) != API_PARAMETERS_COUNT) {
            rk_buf_append_text(buf, call->fields[i].name);
            rk_buf_append_byte(buf, '\0');
            rk_buf_append_text(buf, call->fields[i].value);
            rk_buf_append_byte(buf, '\0');
        }
    }
}

void api_end(struct api_call *call)
{
    if (call->access != NULL) {
        rk_buf_done(&call->access->why);
        rk_buf_done(&call->access->jwks_source);
        rk_heap_free(call->access->prepared);
    }
    rk_heap_free(call->admin);
    rk_heap_free(call->topic_key);
    if (call->events != NULL) {
        call->events_free(call->events);
    }
    rk_heap_free(call->memo);
    rk_heap_free(call->survey);
    rk_buf_done(&call->message);
    rk_buf_done(&call->author);
    rk_buf_done(&call->warnings);
    rk_buf_done(&call->frame);
    rk_buf_done(&call->fallback_frame);
    rk_buf_done(&call->prepared_body);
    rk_buf_done(&call->key);
    rk_buf_done(&call->query);
}
