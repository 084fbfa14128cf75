#include "cli/instance.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "cli/registration.h"
#include "cli/reply.h"

enum {
    TTL_DEFAULT_MS = 15 * 1000,
    TTL_MIN_MS = 1000,
    ANSWERS_IN_TTL = 5, /* a node that hangs leaves time to ask others */
    ANSWER_MIN_MS = 1000,
    ANSWER_MAX_MS = 3000,
    DEREGISTER_MS = 3000,
    RETRY_MS = 200,
    STATUS_OK = 200,
    STATUS_NOT_FOUND = 404,
};

/* The port is in the id, so that two on one host are two instances. False: it is too long. */
static bool ids_make(struct instance *instance, const struct args *args)
{
    const int size = args->id != NULL ? snprintf(instance->id, sizeof(instance->id), "%s", args->id)
                                      : snprintf(instance->id, sizeof(instance->id), "%s-%u",
                                                 args->words[2], (unsigned)args->port);

    (void)snprintf(instance->heartbeat_id, sizeof(instance->heartbeat_id), "service:%s:heartbeat",
                   instance->id);
    return size < INSTANCE_NAME_SIZE;
}

/* Returns what is wrong with them; NULL: nothing. */
static const char *args_take(struct instance *instance, const struct args *args)
{
    instance->ttl_ms = args->ttl_ms != 0 ? args->ttl_ms : TTL_DEFAULT_MS;
    if (args->words[2][0] == '\0') {
        return "the service's name is empty";
    }
    if ((args->given & ARGS_PORT) == 0) {
        return "--port is missing (0 for a command that listens nowhere)";
    }
    if (!ids_make(instance, args) ||
        (args->node != NULL && strlen(args->node) >= INSTANCE_NAME_SIZE)) {
        return "the id (NAME-PORT by default) and the node's name may have 255 bytes each";
    }
    return instance->ttl_ms < TTL_MIN_MS ? "--ttl must be 1s at least" : NULL;
}

bool instance_init(struct instance *instance, const struct cli *cli, const struct args *args)
{
    *instance = (struct instance){.args = args};
    rk_buf_init(&instance->body, REGISTRATION_SIZE_MAX);
    client_response_init(&instance->answer);
    const char *fault = args_take(instance, args);
    if (fault != NULL) {
        fprintf(cli->err, "raftkv: service run: %s\n", fault);
        return false;
    }
    const struct registration registration = {.what = "service run",
                                              .id = instance->id,
                                              .heartbeat_id = instance->heartbeat_id,
                                              .ttl_ms = instance->ttl_ms};
    return registration_write(cli, args, &registration, &instance->body);
}

void instance_done(struct instance *instance)
{
    rk_buf_done(&instance->body);
    client_response_done(&instance->answer);
}

static uint32_t timeout_ms(const struct instance *instance)
{
    const uint64_t share_ms = instance->ttl_ms / ANSWERS_IN_TTL;

    if (share_ms < ANSWER_MIN_MS) {
        return ANSWER_MIN_MS;
    }
    return share_ms < ANSWER_MAX_MS ? (uint32_t)share_ms : ANSWER_MAX_MS;
}

static void url_begin(const struct instance *instance, const char *path, const char *id,
                      struct rk_buf *url)
{
    rk_buf_init(url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(url, path);
    client_append_key(url, id);
    registration_node_append(instance->args, url);
}

/* Asks, and frees `url`. */
static bool ask(struct instance *instance, const char *method, struct rk_buf *url,
                struct rk_bytes body)
{
    struct client_request request = {
        .method = method, .body = body, .timeout_ms = timeout_ms(instance), .is_repeatable = true};

    rk_buf_append_byte(url, '\0');
    RK_ASSERT(rk_buf_status(url) == RK_OK);
    request.url = (const char *)url->data;
    memcpy(request.interrupts, instance->interrupts, sizeof(request.interrupts));
    client_call(&request, &instance->answer);
    rk_buf_done(url);
    return instance->answer.status == STATUS_OK;
}

static bool put_empty(struct instance *instance, const char *path, const char *id)
{
    struct rk_buf url;

    url_begin(instance, path, id, &url);
    return ask(instance, "PUT", &url, (struct rk_bytes){.size = 0});
}

bool instance_is_alive(struct instance *instance)
{
    struct rk_buf url;
    char status[16];

    url_begin(instance, "/v1/agent/checks", "", &url);
    (void)ask(instance, "GET", &url, (struct rk_bytes){.size = 0});
    json_t *checks = reply_parse(&instance->answer);
    reply_take_text(json_object_get(checks, instance->heartbeat_id), "Status", status,
                    sizeof(status));
    json_decref(checks);
    return strcmp(status, "passing") == 0;
}

/* Frees `url`. */
static bool registration_send(struct instance *instance, struct rk_buf *url)
{
    const bool is_done = ask(instance, "PUT", url, rk_buf_bytes(&instance->body));

    if (is_done) {
        source_address_registered(&instance->source, instance->answer.source);
    }
    return is_done;
}

bool instance_move(struct instance *instance)
{
    struct rk_buf url;

    url_begin(instance, REGISTRATION_PATH, "", &url);
    return registration_send(instance, &url);
}

bool instance_register(struct instance *instance)
{
    const struct client_response *answer = &instance->answer;
    struct rk_buf url;

    url_begin(instance, REGISTRATION_PATH, "", &url);
    rk_buf_append_text(&url, REGISTRATION_QUERY);
    instance->is_registered = registration_send(instance, &url);
    if (instance->is_registered ||
        (client_may_pass(answer) && answer->outcome != CLIENT_OUTCOME_NOT_DONE)) {
        instance->may_be_registered = true;
    }
    return instance->is_registered;
}

/* Any refusal that lasts, not only 404, means that the check is no longer the one that was registered. */
static bool pass(struct instance *instance)
{
    const bool has_passed = put_empty(instance, "/v1/agent/check/pass/", instance->heartbeat_id);

    instance->is_registered = has_passed || client_may_pass(&instance->answer);
    instance->was_lost = instance->was_lost || instance->answer.status == STATUS_NOT_FOUND;
    return has_passed;
}

bool instance_heartbeat(struct instance *instance)
{
    if (instance->is_registered && pass(instance)) {
        return true;
    }
    return !instance->is_registered && instance_register(instance) && pass(instance);
}

bool instance_deregister(struct instance *instance)
{
    const uint64_t until_ms = rk_boottime_ms() + DEREGISTER_MS;

    while (instance->may_be_registered && !put_empty(instance, DEREGISTRATION_PATH, instance->id) &&
           instance->answer.status != STATUS_NOT_FOUND) {
        if (!client_may_pass(&instance->answer) || rk_boottime_ms() >= until_ms ||
            !client_rest(instance->interrupts, RETRY_MS)) {
            return false;
        }
    }
    instance->is_registered = false;
    instance->may_be_registered = false;
    return true;
}
