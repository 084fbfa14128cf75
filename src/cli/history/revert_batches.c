#include "cli/history/revert_batches.h"
#include "cli/classify.h"

#include "base/clock.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/signals.h"

enum {
    BODY_SIZE_MAX = 1 << 20, /* in base64, the largest batch that the server accepts */
    RETRY_MS = 60 * 1000,
    RETRY_PAUSE_MS = 200,
};

struct batches {
    struct history_call *call;
    const struct args *args;
    const struct preview *preview;
    struct revert_progress *progress;
    /* The Restore fields of the changes that add no data, and of those that do. Writing them in this order keeps the
     * state below max-state-size if the result is below it. */
    json_t *shrinking;
    json_t *growing;
    double growth;    /* bytes */
    uint64_t size;    /* changes per request */
    bool is_in_doubt; /* the last request may have been applied although it failed */
    struct signals signals;
    uint32_t signals_count;
};

/* -- reading the values -- */

static void page_url(const struct batches *batches)
{
    history_call_url(batches->call, REVERT_PATH);
    url_parameter(&batches->call->http.url, "to", batches->progress->to.text);
    url_number(&batches->call->http.url, "cas", batches->progress->guard);
    url_number(&batches->call->http.url, "limit", batches->size);
    call_continue(&batches->call->http);
}

static void page_take(struct batches *batches)
{
    const json_t *changes = json_object_get(batches->call->http.json, "Changes");

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        json_t *restore = json_object_get(change, "Restore");
        const double growth = json_number_value(json_object_get(change, "Growth"));
        if (json_is_string(restore)) {
            (void)json_array_append(growth > 0 ? batches->growing : batches->shrinking, restore);
            batches->growth += growth;
        }
    }
}

static bool has_room(const struct batches *batches)
{
    const json_t *room = json_object_get(batches->call->http.json, "Room");
    char missing[RK_SIZE_TEXT_SIZE];

    if (room == NULL || json_array_size(batches->growing) == 0 ||
        batches->growth <= json_number_value(room)) {
        return true;
    }
    cli_note(batches->call->http.cli,
             "the old values would exceed max-state-size by %s; delete data (see `raftkv kv du`), "
             "or raise the limit on every voter",
             rk_size_text((uint64_t)(batches->growth - json_number_value(room)), missing));
    return false;
}

/* Reads the plan again, with its values. */
static bool values_read(struct batches *batches)
{
    struct history_call *call = batches->call;
    bool is_conflict = false;

    do {
        page_url(batches);
        url_parameter(&call->http.url, "restores", "");
        if (!history_call_send(call, "GET")) {
            (void)history_call_refused(call);
            return false;
        }
        is_conflict = reply_is_true(call->http.json, "Conflict");
        page_take(batches);
        call_cursor_take(&call->http);
    } while (call->http.cursor.size > 0 && !is_conflict);
    if (is_conflict || json_array_size(batches->shrinking) + json_array_size(batches->growing) !=
                           batches->progress->planned) {
        cli_note(call->http.cli, "a key was written or erased after the revert was planned");
        return false;
    }
    return has_room(batches);
}

/* -- writing -- */

/* A revert that stops half way may be impossible to repeat, so only a second signal stops it. */
static bool is_stopped(struct batches *batches)
{
    bool is_typed = false;

    while (signals_next(&batches->signals, &is_typed) != 0) {
        if (++batches->signals_count == 1) {
            cli_note(batches->call->http.cli,
                     "finishing the revert; interrupt again to leave it incomplete");
        }
    }
    return batches->signals_count > 1;
}

/* Repeats the request during an election or an outage. That is safe, because a key that has its old value already is
 * left as it is. */
static bool batch_send(struct batches *batches, struct rk_bytes body)
{
    struct history_call *call = batches->call;
    const uint64_t deadline_ms = rk_monotonic_ms() + RETRY_MS;

    for (;;) {
        history_call_url(call, REVERT_PATH);
        url_number(&call->http.url, "cas", batches->progress->guard);
        key_plan_confirm(&call->http.url, batches->args, batches->preview);
        call->http.request.body = body;
        if (history_call_send(call, "PUT")) {
            batches->is_in_doubt = false;
            return true;
        }
        batches->is_in_doubt =
            batches->is_in_doubt || call->http.response.outcome == CLIENT_OUTCOME_UNKNOWN;
        if (!client_may_pass(&call->http.response) || rk_monotonic_ms() >= deadline_ms ||
            is_stopped(batches)) {
            return false;
        }
        client_pause(RETRY_PAUSE_MS);
    }
}

static void skipped_report(const struct history_call *call)
{
    const json_t *keys = json_object_get(call->http.json, "SkippedKeys");

    for (size_t i = 0; i < json_array_size(keys); i++) {
        struct rk_buf key;
        history_key_take(json_array_get(keys, i), &key);
        fputs("raftkv: kv revert: skipped, because it was written during the revert: ",
              call->http.cli->err);
        output_escaped(call->http.cli->err, rk_buf_bytes(&key));
        fputc('\n', call->http.cli->err);
        rk_buf_done(&key);
    }
}

/* Fills `body` with the changes from `first` on, one per line. Returns their number, which is at least 1. */
static size_t body_make(const struct batches *batches, const json_t *restores, size_t first,
                        struct rk_buf *body)
{
    size_t count = 0;

    rk_buf_reset(body);
    for (; count < batches->size && first + count < json_array_size(restores); count++) {
        const json_t *restore = json_array_get(restores, first + count);
        if (count > 0 && body->size + json_string_length(restore) + 1 > BODY_SIZE_MAX) {
            break;
        }
        rk_buf_append_text(body, json_string_value(restore));
        rk_buf_append_byte(body, '\n');
    }
    return count;
}

/* Halves the batch size after a 413, which means that the batch takes too much work to validate or apply. */
static bool batch_shrink(struct batches *batches, uint64_t rejected_count)
{
    if (!classify_is_too_large(&batches->call->http.response) || rejected_count < 2) {
        return false;
    }
    batches->size = rejected_count / 2;
    return true;
}

static bool values_write(struct batches *batches, const json_t *restores)
{
    struct history_call *call = batches->call;
    struct rk_buf body;
    size_t done = 0;

    rk_buf_init(&body, BODY_SIZE_MAX);
    while (done < json_array_size(restores) && !is_stopped(batches)) {
        const size_t count = body_make(batches, restores, done, &body);
        if (batch_send(batches, rk_buf_bytes(&body))) {
            /* Count all keys not skipped: a retry does not report what the first attempt changed. */
            batches->progress->changed +=
                count - rk_min_u64(count, reply_take_number(call->http.json, "Skipped"));
            batches->progress->index = reply_take_number(call->http.json, "Index");
            skipped_report(call);
            done += count;
        } else if (!batch_shrink(batches, count)) {
            break;
        }
    }
    rk_buf_done(&body);
    return done == json_array_size(restores);
}

/* Asks whether the history still has the versions that a second run would need. */
static void remedy_report(struct batches *batches)
{
    struct history_call *call = batches->call;
    const char *to = batches->progress->to.text;

    history_call_url(call, REVERT_PATH);
    url_parameter(&call->http.url, "to", to);
    url_number(&call->http.url, "limit", 1);
    if (history_call_send(call, "GET")) {
        fprintf(call->http.cli->err,
                "raftkv: run the command again with --to %s to plan the rest\n", to);
    } else if (call->http.response.status == HTTP_STATUS_GONE) {
        fprintf(call->http.cli->err,
                "raftkv: the history no longer reaches back to index %s; recover the remaining "
                "keys from a backup\n",
                to);
    } else {
        fprintf(call->http.cli->err,
                "raftkv: run the command again with --to %s; if the history no longer reaches back "
                "that far, recover the remaining keys from a backup\n",
                to);
    }
}

static void failure_report(struct batches *batches)
{
    const struct revert_progress *progress = batches->progress;

    if (batches->call->http.response.status != HTTP_STATUS_OK) {
        (void)history_call_refused(batches->call);
    }
    if (progress->changed == 0 && !batches->is_in_doubt) {
        cli_note(batches->call->http.cli, "nothing was written");
        return;
    }
    cli_note(batches->call->http.cli,
             "the revert is incomplete: earlier batches changed %llu of %llu keys%s",
             (unsigned long long)progress->changed, (unsigned long long)progress->planned,
             batches->is_in_doubt ? ", and the outcome of the last batch is unknown" : "");
    remedy_report(batches);
}

bool revert_batches_apply(struct history_call *call, const struct args *args,
                          const struct preview *preview, struct revert_progress *progress)
{
    struct batches batches = {.call = call,
                              .args = args,
                              .preview = preview,
                              .progress = progress,
                              .shrinking = json_array(),
                              .growing = json_array(),
                              .size = REVERT_BATCH_SIZE};
    bool is_done = false;

    if (!values_read(&batches)) {
        cli_note(call->http.cli, "nothing was written");
    } else if (signals_take(&batches.signals) != RK_OK) {
        cli_note(call->http.cli, "cannot handle signals; nothing was written");
    } else {
        is_done =
            values_write(&batches, batches.shrinking) && values_write(&batches, batches.growing);
        if (!is_done) {
            failure_report(&batches);
        }
        /* A pending signal would end the process before it prints the result. */
        for (bool is_typed = false; signals_next(&batches.signals, &is_typed) != 0;) {
        }
        signals_give_back(&batches.signals);
    }
    json_decref(batches.shrinking);
    json_decref(batches.growing);
    return is_done;
}
