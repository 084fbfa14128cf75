#include "cli/service/instance.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/json_write.h"
#include "base/text/parse.h"
#include "cli/backoff.h"
#include "cli/reply.h"
#include "cli/service/health_check.h"
#include "cli/service/registration.h"
#include "cli/warning.h"
#include "registry/check.h"

enum {
    ANSWERS_IN_TTL = 5, /* request timeouts per TTL, to leave time for failover */
    ANSWER_MIN_MS = 1000,
    ANSWER_MAX_MS = 3000,
    DEREGISTER_MS = 3000,
    RETRY_MS = 200,
    HANDOVER_MS = 2000, /* only a successor that was killed takes this long */
    HANDOVER_POLL_MS = 50,
    SUCCESSION_MS = 45000, /* for a dead machine's name to expire, and for the run to notice */
    PROBE_ID_SIZE = INSTANCE_NAME_SIZE + 32,
    HEADERS_SIZE_MAX = 64 << 10,
};

enum owner { OWNER_UNKNOWN, OWNER_NONE, OWNER_SELF, OWNER_OTHER };

/* The instance's checks, as the cluster has them. */
struct observation {
    enum owner owner;
    bool is_passing;
    bool has_expired;
    bool has_successor;
    bool is_marked; /* a proxy has taken it for an instance of the previous machine with its name */
};

static void check_ids_make(struct instance *instance)
{
    (void)snprintf(instance->heartbeat_id, sizeof(instance->heartbeat_id), "service:%s:heartbeat",
                   instance->id);
    (void)snprintf(instance->successor_id, sizeof(instance->successor_id), "service:%s:successor",
                   instance->id);
}

/* The default ID includes the port, so that instances on one host differ. Returns false if the ID is too long. */
static bool ids_make(struct instance *instance, const struct args *args, const char *service)
{
    const int size = args->id != NULL ? snprintf(instance->id, sizeof(instance->id), "%s", args->id)
                                      : snprintf(instance->id, sizeof(instance->id), "%s-%u",
                                                 service, (unsigned)args->port);

    check_ids_make(instance);
    (void)snprintf(instance->notes, sizeof(instance->notes), "run-%016" PRIx64, rk_random_u64());
    return size < INSTANCE_NAME_SIZE;
}

/* Returns an error message, or NULL if the arguments are valid. */
static const char *args_take(struct instance *instance, const struct args *args,
                             const char *service)
{
    instance->ttl_ms = args->ttl_ms;
    if (service[0] == '\0') {
        return "the service's name is empty";
    }
    if (!args_has(args, ARGS_PORT) && !args_has(args, ARGS_JOB)) {
        return "--port is missing (use 0 if the command does not listen on a port)";
    }
    if (!ids_make(instance, args, service) ||
        (args->node != NULL && strlen(args->node) >= INSTANCE_NAME_SIZE)) {
        return "the id (NAME-PORT by default) and the node name must each be at most 255 bytes";
    }
    return NULL;
}

bool instance_init(struct instance *instance, const struct cli *cli, const struct args *args,
                   const char *service)
{
    *instance = (struct instance){.args = args, .started_ms = rk_boottime_ms()};
    warning_suppress(REGISTRY_MIXED_HOST_WARNING); /* the program runs here, whatever its address */
    rk_buf_init(&instance->body, REGISTRATION_SIZE_MAX);
    instance->call = call_begin(cli, "GET", "", NULL);
    rk_buf_init(&instance->headers, HEADERS_SIZE_MAX);
    instance->call.response.headers = &instance->headers;
    const char *fault = args_take(instance, args, service);
    if (fault != NULL) {
        cli_note(cli, "%s", fault);
        return false;
    }
    (void)snprintf(instance->node, sizeof(instance->node), "%s", registration_node(args));
    return instance_set_service(instance, service);
}

bool instance_set_service(struct instance *instance, const char *service)
{
    const struct cli *cli = instance->call.cli;
    const bool is_of_app = strcmp(instance->args->words[0], "app") == 0;
    const struct registration registration = {.what = cli->what,
                                              .name = service,
                                              .id = instance->id,
                                              .heartbeat_id = instance->heartbeat_id,
                                              .notes = instance->notes,
                                              .app = is_of_app ? instance->args->words[2] : NULL,
                                              .ttl_ms = instance->ttl_ms};

    rk_buf_reset(&instance->body);
    return registration_write(cli, instance->args, &registration, &instance->body);
}

/* The dot keeps the ID apart from the NAME-PORT of every other service. */
bool instance_set_number(struct instance *instance, const char *service, uint32_t number)
{
    (void)snprintf(instance->id, sizeof(instance->id), "%.240s-0.%" PRIu32, service, number);
    check_ids_make(instance);
    instance->is_replaced = false;
    return instance_set_service(instance, service);
}

void instance_done(struct instance *instance)
{
    rk_buf_done(&instance->body);
    call_done(&instance->call);
    rk_buf_done(&instance->headers);
    json_decref(instance->maintenance);
}

uint32_t instance_timeout_ms(const struct instance *instance)
{
    const uint64_t share_ms = instance->ttl_ms / ANSWERS_IN_TTL;

    if (share_ms < ANSWER_MIN_MS) {
        return ANSWER_MIN_MS;
    }
    return share_ms < ANSWER_MAX_MS ? (uint32_t)share_ms : ANSWER_MAX_MS;
}

struct call *instance_call(struct instance *instance, const char *method, const char *path,
                           const char *name)
{
    struct call *call = &instance->call;

    call_next(call, method, path, name);
    call->request.timeout_ms = instance_timeout_ms(instance);
    call->request.is_repeatable = true;
    call->request.is_blocking = false;
    memcpy(call->request.interrupts, instance->interrupts, sizeof(call->request.interrupts));
    return call;
}

static bool numbered_send(struct instance *instance)
{
    struct call *call = &instance->call;
    char number[RK_U64_DIGITS_MAX + 1];
    char header[sizeof("X-Raftkv-Sequence: ") + sizeof(number)];

    (void)snprintf(header, sizeof(header), "X-Raftkv-Sequence: %" PRIu64, instance->sequence);
    call->request.header = instance->sequence != 0 ? header : NULL;
    const bool is_sent = call_send(call);
    call->request.header = NULL;
    client_header(&call->response, "X-Raftkv-Sequence:", number, sizeof(number));
    if (rk_parse_u64(number, &instance->stored_sequence) != RK_OK) {
        instance->stored_sequence = 0;
    }
    return is_sent;
}

/* The cluster can only have a higher number from an earlier run, whose clock was ahead. */
bool instance_send_in_order(struct instance *instance)
{
    const bool is_sent = numbered_send(instance);

    if (is_sent || instance->stored_sequence <= instance->sequence) {
        return is_sent;
    }
    instance->sequence = instance->stored_sequence + 1;
    return numbered_send(instance);
}

/* Prepares instance->call for a request about the instance's catalog node. */
static struct call *request_begin(struct instance *instance, const char *method, const char *path,
                                  const char *id)
{
    struct call *call = instance_call(instance, method, path, id);

    url_parameter(&call->url, "node", instance->node);
    return call;
}

static bool put_empty(struct instance *instance, const char *path, const char *id)
{
    return call_send(request_begin(instance, "PUT", path, id));
}

/* Finds the instance's maintenance in the checks that the last request has listed. */
static json_t *maintenance_of(struct instance *instance)
{
    char id[INSTANCE_NAME_SIZE + 32];

    (void)snprintf(id, sizeof(id), REGISTRY_SERVICE_MAINTENANCE ":%s", instance->id);
    return json_object_get(call_json(&instance->call), id);
}

static struct observation observe(struct instance *instance)
{
    struct observation seen = {.owner = OWNER_UNKNOWN};
    char notes[sizeof(instance->notes)];
    char status[16];
    char mark_id[sizeof(PROXY_REPLACED_CHECK) + INSTANCE_NAME_SIZE];

    struct call *call = request_begin(instance, "GET", "/v1/agent/checks", NULL);
    if (strchr(instance->id, '`') == NULL) { /* a backtick would end the filter's string */
        rk_buf_append_text(&call->url, "&filter=ServiceID%3D%3D%60");
        client_append_key(&call->url, instance->id);
        rk_buf_append_text(&call->url, "%60");
    }
    (void)call_send(call);
    const json_t *checks = call_json(call);
    const json_t *heartbeat = json_object_get(checks, instance->heartbeat_id);
    if (heartbeat != NULL) {
        reply_take_text(heartbeat, "Notes", notes, sizeof(notes));
        reply_take_text(heartbeat, "Status", status, sizeof(status));
        seen.owner = strcmp(notes, instance->notes) == 0 ? OWNER_SELF : OWNER_OTHER;
        seen.is_passing = strcmp(status, "passing") == 0;
        /* Before its first heartbeat a check is critical too, but has no output. */
        seen.has_expired = strcmp(status, "critical") == 0 &&
                           json_string_length(json_object_get(heartbeat, "Output")) > 0;
        seen.has_successor = json_object_get(checks, instance->successor_id) != NULL;
        (void)snprintf(mark_id, sizeof(mark_id), PROXY_REPLACED_CHECK "%s", instance->id);
        seen.is_marked = json_object_get(checks, mark_id) != NULL;
    } else if (checks != NULL) {
        seen.owner = OWNER_NONE;
    }
    if (seen.owner == OWNER_SELF) {
        instance->was_drained = maintenance_of(instance) != NULL;
    }
    return seen;
}

bool instance_is_alive(struct instance *instance)
{
    return instance_locate(instance) && observe(instance).is_passing;
}

/* The cluster numbers an instance's checks from 1, and the TTL check is the first. */
static const char *probe_id(const struct instance *instance, uint32_t probe,
                            char ret[PROBE_ID_SIZE])
{
    (void)snprintf(ret, PROBE_ID_SIZE, "service:%s:%" PRIu32, instance->id, probe + 2);
    return ret;
}

enum instance_probes instance_probes_read(struct instance *instance)
{
    const uint32_t count = health_check_remote_count(instance->args);
    char id[PROBE_ID_SIZE];
    char status[16];

    if (count > 0 && observe(instance).owner != OWNER_SELF) {
        return INSTANCE_PROBES_UNKNOWN;
    }
    for (uint32_t i = 0; i < count; i++) {
        const json_t *check =
            json_object_get(call_json(&instance->call), probe_id(instance, i, id));
        reply_take_text(check, "Status", status, sizeof(status));
        if (check == NULL || strcmp(status, "critical") == 0) {
            return INSTANCE_PROBES_FAIL;
        }
    }
    return INSTANCE_PROBES_PASS;
}

/* The check must never expire: if this run is killed, it stays on an instance that is healthy. */
void instance_announce(struct instance *instance)
{
    struct rk_json json;
    struct rk_buf body;
    char name[COMMAND_NAME_SIZE + 32];

    (void)snprintf(name, sizeof(name), "raftkv %s: waiting to take over", instance->call.cli->what);
    rk_buf_init(&body, REGISTRATION_SIZE_MAX);
    rk_json_init(&json, &body, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "ID", instance->successor_id);
    rk_json_member_text(&json, "Name", name);
    rk_json_member_text(&json, "ServiceID", instance->id);
    rk_json_member_text(&json, "TTL", "87600h");
    rk_json_member_text(&json, "Status", "passing");
    rk_json_object_end(&json);
    struct call *call = request_begin(instance, "PUT", "/v1/agent/check/register", NULL);
    call->request.body = rk_buf_bytes(&body);
    instance->is_announced = call_send(call);
    rk_buf_done(&body);
}

bool instance_is_released(struct instance *instance)
{
    const struct observation seen = observe(instance);

    return seen.owner != OWNER_UNKNOWN &&
           (!seen.is_passing || (instance->is_announced && !seen.has_successor));
}

/* A new TTL check is critical, so the instance is not offered before this. */
static bool maintenance_restore(struct instance *instance)
{
    if (instance->maintenance == NULL) {
        return true;
    }
    const char *duration = reply_text(instance->maintenance, "Timeout");
    struct call *call =
        request_begin(instance, "PUT", "/v1/agent/service/maintenance/", instance->id);

    url_parameter(&call->url, "enable", "true");
    url_parameter(&call->url, "reason", reply_text(instance->maintenance, "Notes"));
    url_parameter(&call->url, "for", *duration != '\0' ? duration : NULL);
    if (!call_send(call) && client_may_pass(&call->response)) {
        return false;
    }
    json_decref(instance->maintenance);
    instance->maintenance = NULL;
    return true;
}

static bool registration_send(struct instance *instance, const char *query)
{
    if (!instance_locate(instance)) {
        return false;
    }
    struct call *call = request_begin(instance, "PUT", REGISTRATION_PATH, NULL);

    rk_buf_append_text(&call->url, query);
    call->request.body = rk_buf_bytes(&instance->body);
    const bool is_done = call_send(call);
    if (is_done) {
        instance->registered_ms = rk_boottime_ms();
        source_address_registered(&instance->source, instance->call.response.source);
        instance->may_be_registered = true;
    }
    return is_done && maintenance_restore(instance);
}

bool instance_move(struct instance *instance)
{
    return registration_send(instance, "");
}

bool instance_register(struct instance *instance)
{
    const struct client_response *answer = &instance->call.response;

    instance->is_registered = registration_send(instance, REGISTRATION_QUERY);
    if (instance->is_registered) {
        instance->has_owned = true;
        instance->is_announced = false; /* the registration has removed the successor check */
    }
    if (client_may_pass(answer) && answer->outcome != CLIENT_OUTCOME_NOT_DONE) {
        instance->may_be_registered = true;
    }
    return instance->is_registered;
}

/* Any permanent error, not only 404, means that the registered check is gone or was replaced. */
static bool ttl_update(struct instance *instance)
{
    const char *path =
        instance->failure != NULL ? "/v1/agent/check/fail/" : "/v1/agent/check/pass/";
    struct call *call = request_begin(instance, "PUT", path, instance->heartbeat_id);

    url_parameter(&call->url, "note", instance->failure);
    const bool is_updated = instance_send_in_order(instance);
    instance->is_registered = is_updated || client_may_pass(&instance->call.response);
    instance->was_lost =
        instance->was_lost || instance->call.response.status == HTTP_STATUS_NOT_FOUND;
    return is_updated;
}

/* A restore can bring back this run's registration from an earlier address, which TTL updates would keep passing.
 * instance->call has the response to an observation. */
static void restore_follow(struct instance *instance)
{
    char number[RK_U64_DIGITS_MAX + 1];
    uint64_t index = 0;

    client_header(&instance->call.response, PROXY_RESTORED_HEADER ":", number, sizeof(number));
    if (rk_parse_u64(number, &index) == RK_OK && index != instance->restored_index &&
        (instance_move(instance) || !client_may_pass(&instance->call.response))) {
        instance->restored_index = index;
    }
}

/* Returns false if the owner is unknown. A run whose heartbeats have stopped owns nothing: it was killed, or its
 * registration came from a backup. */
static bool owner_update(struct instance *instance)
{
    const struct observation seen = observe(instance);

    if (seen.owner == OWNER_UNKNOWN) {
        return false;
    }
    instance->is_replaced = seen.owner == OWNER_OTHER && !seen.has_expired;
    if (seen.owner == OWNER_OTHER || seen.is_marked) {
        instance->is_registered = false;
    } else if (seen.owner == OWNER_SELF) {
        restore_follow(instance);
    }
    return true;
}

bool instance_heartbeat(struct instance *instance)
{
    /* If the owner is unknown, a heartbeat is harmless, but a registration could overwrite a successor's. */
    const bool may_register = !instance->has_owned || owner_update(instance) ||
                              !client_may_pass(&instance->call.response);

    if (instance->is_replaced) {
        return may_register;
    }
    if (instance->is_registered && ttl_update(instance)) {
        return true;
    }
    return !instance->is_registered && may_register && instance_register(instance) &&
           ttl_update(instance);
}

static void successor_check_remove(struct instance *instance)
{
    (void)put_empty(instance, "/v1/agent/check/deregister/", instance->successor_id);
}

/* Returns the last observation. */
static struct observation hand_over(struct instance *instance)
{
    struct observation seen = {.owner = OWNER_SELF};

    successor_check_remove(instance);
    const uint64_t until_ms = rk_boottime_ms() + HANDOVER_MS;
    while (seen.owner == OWNER_SELF && rk_boottime_ms() < until_ms &&
           client_rest(instance->interrupts, HANDOVER_POLL_MS)) {
        seen = observe(instance);
    }
    return seen;
}

/* The condition closes the race with a successor that registers after the observation. */
static bool deregister_own(struct instance *instance)
{
    const struct client_response *answer = &instance->call.response;
    struct observation seen = observe(instance);

    if (seen.owner == OWNER_SELF && seen.has_successor) {
        seen = hand_over(instance);
    }
    if (seen.owner == OWNER_OTHER || (seen.owner == OWNER_UNKNOWN && client_may_pass(answer))) {
        return seen.owner == OWNER_OTHER;
    }
    struct call *call = request_begin(instance, "PUT", DEREGISTRATION_PATH, instance->id);
    url_parameter(&call->url, "check-notes", instance->notes);
    (void)call_send(call);
    return answer->status == HTTP_STATUS_OK || answer->status == HTTP_STATUS_NOT_FOUND ||
           answer->status == HTTP_STATUS_CONFLICT;
}

/* A young run is the successor of the instance with its ID. An older one has run beside it, on a clone. */
static bool is_drained(struct instance *instance, const char *node)
{
    const bool is_successor = rk_boottime_ms() < instance->started_ms + SUCCESSION_MS;
    struct call *call = instance_call(instance, "GET", "/v1/agent/checks", NULL);

    url_parameter(&call->url, "node", node);
    url_parameter(&call->url, "filter", "Type==maintenance");
    return call_send(call) &&
           (json_object_get(call_json(call), REGISTRY_NODE_MAINTENANCE) != NULL ||
            (is_successor && maintenance_of(instance) != NULL));
}

/* If the instance cannot be removed from the previous node, it expires there. */
bool instance_locate(struct instance *instance)
{
    const char *name = registration_node(instance->args);
    const bool wants_name = instance->is_registered &&
                            (strcmp(instance->node, name) == 0 || is_drained(instance, name));
    const struct own_host host =
        registration_node_choose(instance_call(instance, "GET", "", NULL), instance->args,
                                 wants_name ? NULL : instance->id, false);

    if (host.node == NULL || strcmp(host.node, instance->node) == 0) {
        return host.node != NULL;
    }
    /* The proxy may have moved the instance to the name. A deregistration at the address would then find it there. */
    const bool has_left =
        !wants_name && strcmp(host.node, name) == 0 && strcmp(instance->node, host.address) == 0;
    if (instance->may_be_registered && !has_left) {
        /* After a restore, the owner can be an earlier run. */
        if (instance->maintenance == NULL && observe(instance).owner != OWNER_UNKNOWN &&
            instance->was_drained) {
            instance->maintenance = json_incref(maintenance_of(instance));
        }
        (void)deregister_own(instance);
    }
    (void)snprintf(instance->node, sizeof(instance->node), "%s", host.node);
    instance->is_registered = instance->is_registered && has_left;
    return true;
}

bool instance_deregister(struct instance *instance)
{
    const uint64_t until_ms = rk_boottime_ms() + DEREGISTER_MS;

    if (instance->is_announced) {
        instance->is_announced = false;
        successor_check_remove(instance);
    }
    while (instance->may_be_registered && !deregister_own(instance)) {
        if (!client_may_pass(&instance->call.response) || rk_boottime_ms() >= until_ms ||
            !client_rest(instance->interrupts, jitter_ms(RETRY_MS))) {
            return false;
        }
    }
    instance->is_registered = false;
    instance->may_be_registered = false;
    return true;
}
