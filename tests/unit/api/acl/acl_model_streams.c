/* Streams of the model-based ACL test. Each reader keeps a replica that it builds from the events. No event may
 * name something hidden, and a reader that has caught up must have exactly what its token may read. Readers lag
 * at random, so tokens also change during listings and while events are pending. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/kv/api_watch.h"
#include "unit/api/acl/acl_model.h"

enum { STREAMS = 4, WAIT_MS_MAX = 15000 };

static struct stream {
    bool is_open;
    bool is_of_service;
    uint32_t token;
    uint32_t token_changes; /* model.token_changes when the stream was opened */
    char subject[REF_NAME_SIZE];
    uint32_t key_flags[KEYS];
    bool has_instance[NODES][INSTANCES_PER_NODE];
    struct exchange exchange;
} streams[STREAMS];

static void stream_close(struct stream *stream)
{
    if (stream->is_open) {
        exchange_end(&stream->exchange);
    }
    memset(stream, 0, sizeof(*stream));
}

void streams_close(void)
{
    for (uint32_t i = 0; i < STREAMS; i++) {
        stream_close(&streams[i]);
    }
}

void op_open_stream(uint32_t token)
{
    struct stream *stream = &streams[pick(STREAMS)];

    if (stream->is_open && chance(80)) {
        return;
    }
    stream_close(stream);
    stream->is_open = true;
    stream->is_of_service = chance(50);
    stream->token = token;
    stream->token_changes = model.token_changes[token];
    (void)snprintf(stream->subject, sizeof(stream->subject), "%s",
                   stream->is_of_service ? service_names[pick(SERVICES)] : random_prefix(2));
    exchange_begin(&stream->exchange, token,
                   text("GET /v1/watch%s/%s?since=0", stream->is_of_service ? "-service" : "",
                        stream->subject),
                   "");
    exchange_finish(&stream->exchange);
    const struct ref_need any_node = {REF_NODE, REF_READ, REF_SOME_BELOW, ""};
    const bool is_allowed =
        ref_token_is_valid(&model.acls, token) &&
        (!stream->is_of_service || (may_read(token, REF_SERVICE, stream->subject) &&
                                    ref_allows(&model.acls, token, any_node)));
    require(model.status == (is_allowed ? 200 : 403), "unexpected status");
    if (model.status != 200) {
        stream_close(stream);
    }
}

/* --- events --- */

static void receive_key_event(struct stream *stream, const char *event, const json_t *data)
{
    if (strcmp(event, "delete-prefix") == 0) {
        const struct ref_need any = {REF_KEY, REF_READ, REF_SOME_BELOW, field(data, "Prefix")};
        require(ref_allows(&model.acls, stream->token, any),
                "the stream names the hidden tree '%s'", any.name);
        for (uint32_t key = 0; key < KEYS; key++) {
            stream->key_flags[key] *= !ref_has_prefix(key_names[key], any.name);
        }
        return;
    }
    const char *name = field(data, "Key");
    require(may_read(stream->token, REF_KEY, name), "the stream names the hidden key '%s'", name);
    stream->key_flags[key_index(name)] =
        (uint32_t)json_integer_value(json_object_get(data, "Flags"));
}

static void receive_service_event(struct stream *stream, const char *event, const json_t *data)
{
    const char *name = field(data, "Node.Node");
    const uint32_t instance = (uint32_t)strtoul(field(data, "Service.ID") + 1, NULL, 10);
    uint32_t node = 0;

    while (node < NODES && strcmp(node_names[node], name) != 0) {
        node++;
    }
    require(node < NODES && instance < INSTANCES_PER_NODE, "the stream names an unknown instance");
    require(may_read(stream->token, REF_SERVICE, stream->subject) &&
                may_read(stream->token, REF_NODE, name),
            "the stream names a hidden instance of '%s' on '%s'", stream->subject, name);
    stream->has_instance[node][instance] = strcmp(event, "put") == 0;
}

static void receive_events(struct stream *stream, char *chunk)
{
    const char *event = "";
    char *rest = NULL;

    for (char *line = strtok_r(chunk, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (ref_has_prefix(line, "event: ")) {
            event = line + strlen("event: ");
        } else if (ref_has_prefix(line, "data: ") &&
                   (ref_has_prefix(event, "put") || ref_has_prefix(event, "delete"))) {
            json_t *data = json_loads(line + strlen("data: "), 0, NULL);
            require(data != NULL, "an event is not JSON");
            (stream->is_of_service ? receive_service_event : receive_key_event)(stream, event,
                                                                                data);
            json_decref(data);
        }
    }
}

static void compare_keys(const struct stream *stream)
{
    for (uint32_t key = 0; key < KEYS; key++) {
        const bool is_visible = ref_has_prefix(key_names[key], stream->subject) &&
                                may_read(stream->token, REF_KEY, key_names[key]);
        require(stream->key_flags[key] == (is_visible ? model.key_flags[key] : 0),
                "the stream of '%s' for token %u is wrong about the key '%s'", stream->subject,
                stream->token, key_names[key]);
    }
}

static void compare_instances(const struct stream *stream)
{
    for (uint32_t node = 0; node < NODES; node++) {
        for (uint32_t i = 0; i < INSTANCES_PER_NODE; i++) {
            const bool is_visible = instance_is_visible(stream->token, node, i) &&
                                    strcmp(model.instances[node][i], stream->subject) == 0;
            require(stream->has_instance[node][i] == is_visible,
                    "the stream of '%s' for token %u is wrong about i%u on '%s'", stream->subject,
                    stream->token, i, node_names[node]);
        }
    }
}

/* --- one slice --- */

/* A stream must end once its token is invalid, has changed or cannot be confirmed, and for no other reason. */
static bool stream_ends(struct stream *stream, const struct sm_root *root)
{
    const bool is_cut_off = chance(1);
    const bool must_end = !ref_token_is_valid(&model.acls, stream->token) ||
                          stream->token_changes != model.token_changes[stream->token] ||
                          (is_cut_off && stream->token != ANONYMOUS);

    model.node.data_age_ms = is_cut_off ? 30001 : 30000;
    const char *reason = access_stream_refusal(&stream->exchange.call, root, &model.node);
    model.node.data_age_ms = 0;
    require((reason != NULL) == must_end, "the stream of token %u %s", stream->token,
            reason != NULL ? reason : "does not end");
    return must_end;
}

/* An idle stream must wake as soon as its token has expired. */
static void compare_wait(const struct stream *stream)
{
    const uint64_t expires_ms = model.acls.tokens[stream->token].expires_ms;
    const uint64_t left_ms = expires_ms == 0 ? UINT64_MAX : expires_ms + 1 - model.acls.now_ms;
    const uint64_t wait_ms = access_time_left_ms(&stream->exchange.access, WAIT_MS_MAX);

    require(wait_ms == (left_ms < WAIT_MS_MAX ? left_ms : WAIT_MS_MAX),
            "the stream of token %u waits for the wrong time", stream->token);
}

/* Returns whether more events are pending. */
static bool stream_advance(struct stream *stream)
{
    const struct sm_root root = sm_publish(model.sm);
    struct rk_buf chunk;

    if (stream_ends(stream, &root)) {
        stream_close(stream);
        return false;
    }
    rk_buf_init(&chunk, API_EVENTS_SIZE_MAX + 1);
    const enum api_events_status status =
        api_events_render(stream->exchange.call.events, &root, &chunk);
    rk_buf_append_byte(&chunk, '\0');
    receive_events(stream, (char *)chunk.data);
    rk_buf_done(&chunk);
    require(status != API_EVENTS_CUT, "the stream was cut off");
    if (status == API_EVENTS_DONE) {
        (stream->is_of_service ? compare_instances : compare_keys)(stream);
        compare_wait(stream);
    }
    return status == API_EVENTS_MORE;
}

void streams_advance(void)
{
    for (uint32_t i = 0; i < STREAMS; i++) {
        bool goes_on = streams[i].is_open && chance(30);
        while (goes_on) {
            goes_on = stream_advance(&streams[i]) && chance(60);
        }
    }
}
