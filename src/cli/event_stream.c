#include "cli/event_stream.h"

#include <string.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/advice.h"
#include "cli/backoff.h"
#include "cli/call.h"
#include "cli/entry.h"
#include "cli/events.h"
#include "cli/first_read.h"
#include "cli/output.h"
#include "cli/stream_rights.h"

enum {
    SILENCE_S = 20, /* nodes send a keep-alive every 15 s */
    PAUSE_MS = 500,
    DENIED_PAUSE_MS = 1000, /* pause while waiting for a permission or a restore */
    VAIN_MS = 60 * 1000,    /* give up after this long without a response */
};

struct watch {
    const struct cli *cli;
    const struct event_stream *kind;
    const char *name; /* the prefix or service */
    bool json;
    struct stream_rights rights;
    bool has_other_rights;                /* the token's rights changed; response skipped */
    bool lacks_right;                     /* a missing permission has been reported */
    char cluster[CLIENT_CLUSTER_ID_SIZE]; /* ID of the events' cluster; "" if unknown */
    bool awaits_restore;                  /* paused until a different cluster is restored */
    struct events events;
    uint64_t denied_since_ms; /* see credentials_may_be_rotating() */
    bool has_begun;           /* a node has responded, so later failures are retried */
    bool is_over;             /* the received data cannot be processed: stop */
};

static void print_json(const struct watch *watch, const char *name, struct rk_bytes data)
{
    fprintf(watch->cli->out, "{\"Event\":\"%s\",\"Id\":\"%s\"", name, watch->events.last_id);
    if (data.size > 2) { /* append the event's own JSON fields */
        fputc(',', watch->cli->out);
        fwrite(data.data + 1, 1, data.size - 1, watch->cli->out);
    } else {
        fputc('}', watch->cli->out);
    }
    fputc('\n', watch->cli->out);
}

/* Prints the event's ID, name and fields, separated by tabs. */
static void print_line(const struct watch *watch, const char *name, const json_t *object)
{
    struct rk_buf line;

    rk_buf_init(&line, ENTRY_LINE_SIZE_MAX);
    rk_buf_printf(&line, "%s\t%s", watch->events.last_id, name);
    watch->kind->cells_append(&line, object);
    rk_buf_append_byte(&line, '\n');
    output_bytes(watch->cli->out, rk_buf_bytes(&line));
    rk_buf_done(&line);
}

static void on_event(void *context, const char *name, struct rk_bytes data)
{
    struct watch *watch = context;
    json_t *object = reply_load(data);

    if (!json_is_object(object)) {
        cli_note(watch->cli, "skipped an event that is not a JSON object");
    } else if (watch->json) {
        print_json(watch, name, data);
    } else {
        print_line(watch, name, object);
    }
    stream_rights_record(&watch->rights, name, object);
    json_decref(object);
    fflush(watch->cli->out);
}

static bool cluster_has_data(const struct watch *watch, const char *cluster)
{
    struct call call = call_begin(watch->cli, "GET", watch->kind->listing_path, watch->name);

    rk_buf_append_text(&call.url, watch->kind->listing_query);
    const bool has_data = call_send(&call) && json_array_size(call_json(&call)) > 0 &&
                          strcmp(call.response.cluster, cluster) == 0;
    call_done(&call);
    return has_data;
}

/* Handles a response from a different cluster. Restarts the stream only once that cluster has data,
 * because an empty listing would look like a deletion. */
static void cluster_check(struct watch *watch, const struct client_response *response)
{
    if (response->status == HTTP_STATUS_OK && cluster_has_data(watch, response->cluster)) {
        cli_note(watch->cli, "starting over with the data of a different cluster");
        memcpy(watch->cluster, response->cluster, sizeof(watch->cluster));
        (void)snprintf(watch->events.last_id, sizeof(watch->events.last_id), "0");
        watch->awaits_restore = false;
        return;
    }
    if (!watch->awaits_restore) {
        cli_note(watch->cli,
                 "a different cluster responds, which %s; paused until that cluster is restored",
                 response->is_denied ? "denies access" : "has none of the data");
        cli_note(watch->cli, "%s", advice_other_cluster(response, watch->kind->is_of_service));
    }
    watch->awaits_restore = true;
    client_skip_node();
}

static bool on_head(void *context, const struct client_response *response)
{
    struct watch *watch = context;

    if (client_is_other_cluster(response, watch->cluster)) {
        return false;
    }
    if (response->cluster[0] != '\0') {
        memcpy(watch->cluster, response->cluster, sizeof(watch->cluster));
    }
    watch->awaits_restore = false;
    watch->has_other_rights = !stream_rights_accept(&watch->rights, &response->readable);
    if (watch->lacks_right && !watch->has_other_rights) {
        cli_note(watch->cli, "permission is restored, resuming");
        watch->lacks_right = false;
    }
    return !watch->has_other_rights;
}

/* Handles a 403 for a valid token, or a response that on_head() skipped because the token's rights have changed. */
static void rights_check(struct watch *watch, struct client_response *response)
{
    const struct client_readable now = response->readable;
    char what[80];

    if (watch->has_other_rights &&
        stream_rights_verify(&watch->rights, watch->cli, watch->name, response)) {
        cli_note(watch->cli,
                 "the token's rules have changed and now grant '%s:read' on only part of the "
                 "watched data",
                 now.resource);
        client_response_reset(response);
    } else if (response->lacks_right && watch->has_begun && !watch->lacks_right) {
        (void)snprintf(what, sizeof(what), "%s: paused until permission is restored",
                       watch->cli->what);
        (void)cli_refused(watch->cli, what, response);
        watch->lacks_right = true;
    }
}

static bool on_bytes(void *context, struct rk_bytes bytes)
{
    struct watch *watch = context;

    client_clear_deadline();
    watch->has_begun = true;
    if (events_take(&watch->events, bytes) != RK_OK) {
        cli_note(watch->cli, "an event is too large");
        watch->is_over = true;
    }
    watch->is_over = watch->is_over || ferror(watch->cli->out) != 0;
    return !watch->is_over;
}

static bool may_come_back(struct watch *watch, const struct client_response *response)
{
    if (response->status == HTTP_STATUS_FORBIDDEN) {
        return response->lacks_right || client_is_other_cluster(response, watch->cluster) ||
               credentials_may_be_rotating(&watch->cli->credentials, &watch->denied_since_ms);
    }
    return response->status == 0 || response->status == HTTP_STATUS_OK ||
           response->status == HTTP_STATUS_TOO_MANY_REQUESTS ||
           response->status == HTTP_STATUS_INTERNAL_SERVER_ERROR;
}

/* Reads the stream until the connection ends. Returns whether a node accepted the request. */
static bool follow(struct watch *watch, const char *url, struct client_response *response)
{
    const struct client_stream stream = {
        .url = url,
        .last_event_id = watch->events.last_id,
        .silence_s = SILENCE_S,
        .on_head = on_head,
        .on_bytes = on_bytes,
        .context = watch,
    };

    events_restart(&watch->events);
    watch->has_other_rights = false;
    client_stream(&stream, response);
    if (client_is_other_cluster(response, watch->cluster)) {
        cluster_check(watch, response);
        return true;
    }
    if (watch->has_other_rights || response->lacks_right) {
        rights_check(watch, response);
        return true;
    }
    if (response->status == HTTP_STATUS_OK && response->error[0] != '\0' && !watch->has_begun) {
        response->status = 0; /* the first read broke off after its headers */
    }
    if (response->status == HTTP_STATUS_OK && response->error[0] != '\0' && !watch->is_over) {
        cli_note(watch->cli, "lost the connection to %s, reconnecting", response->node);
    }
    return response->status == HTTP_STATUS_OK;
}

static enum cli_exit watch_run(struct watch *watch, const char *url, uint64_t timeout_ms)
{
    const uint64_t first_until_ms = first_read_begin(timeout_ms);
    uint64_t until_ms = rk_monotonic_ms() + VAIN_MS;
    bool goes_on = true;

    while (goes_on && !watch->is_over) {
        struct client_response response;
        client_response_init(&response);
        if (follow(watch, url, &response) || client_has_no_leader(&response)) {
            until_ms = rk_monotonic_ms() + VAIN_MS;
            watch->denied_since_ms = 0;
        }
        if (watch->has_begun) {
            goes_on =
                watch->is_over || (may_come_back(watch, &response) && rk_monotonic_ms() < until_ms);
        } else {
            goes_on = first_read_may_retry(first_until_ms, &response) &&
                      first_read_pause(first_until_ms, client_no_interrupts);
        }
        if (!goes_on) {
            (void)cli_refused(watch->cli, watch->cli->what, &response);
        }
        client_response_done(&response);
        if (goes_on && watch->has_begun && !watch->is_over) {
            client_pause(jitter_ms(watch->lacks_right || watch->awaits_restore ? DENIED_PAUSE_MS
                                                                               : PAUSE_MS));
        }
    }
    client_clear_deadline();
    /* Output errors are reported centrally for all commands. */
    return ferror(watch->cli->out) != 0 ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit event_stream_print(const struct cli *cli, const struct args *args,
                                 const struct event_stream *kind)
{
    struct watch watch = {.cli = cli,
                          .kind = kind,
                          .name = args->words_count > 2 ? args->words[2] : "",
                          .json = args->json,
                          .rights = {.is_of_service = kind->is_of_service}};
    struct rk_buf url;

    url_begin(&url, kind->path, watch.name);
    rk_buf_append_text(&url, kind->query);
    if (url_text(&url) == NULL) {
        fprintf(cli->err, "raftkv: the %s is too long\n", kind->operand);
        rk_buf_done(&url);
        return CLI_REFUSED;
    }
    events_init(&watch.events);
    watch.events.on_event = on_event;
    watch.events.context = &watch;
    const enum cli_exit result = watch_run(&watch, url_text(&url), args->timeout_ms);
    events_done(&watch.events);
    stream_rights_done(&watch.rights);
    rk_buf_done(&url);
    return result;
}
