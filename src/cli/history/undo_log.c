#include "cli/history/undo_log.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/net/http_status.h"
#include "base/text/typed.h"
#include "cli/terminal.h"

enum {
    VERSION_SIZE = 160,           /* approximate bytes of a version, without its key and value */
    HISTORY_SIZE_MAX = 256 << 20, /* the highest MaxSize */
    SIGNAL_DELAY_MS = 3000,
    DOUBT_TIMEOUT_MS = 5000,
};

/* -- before the first write -- */

void undo_log_init(struct undo_log *log, const struct cli *cli, const struct args *args,
                   const char *scope, uint64_t total)
{
    struct call call = call_begin(cli, "GET", "/v1/history/config", NULL);

    *log = (struct undo_log){
        .cli = cli,
        .command = {.key = scope,
                    .is_folder = *scope == '\0' || scope[strlen(scope) - 1] == '/',
                    .needs_batches = args_has(args, ARGS_BATCHES),
                    .addr = args->addr},
        .total = total,
        .changes = json_object()};
    call.is_paced = true;
    (void)call_send(&call);
    log->history = reply_parse(&call.response);
    /* Unlike the settings, this needs no operator:read. Its index serves if the first write gets no response. */
    if (call.response.status != 0) {
        call_next(&call, "GET", "/v1/kv/", scope);
        url_query(&call.url,
                  log->command.is_folder ? "history&recurse&limit=1" : "history&limit=1");
        (void)call_send(&call);
        log->has_no_history = call.response.status == HTTP_STATUS_CONFLICT;
        log->command.to_index = call.response.index;
    }
    call_done(&call);
}

void undo_log_done(struct undo_log *log)
{
    json_decref(log->changes);
    json_decref(log->history);
}

static const char *name_of(struct rk_bytes key, char ret[static RK_KEY_SIZE_MAX + 1])
{
    (void)snprintf(ret, RK_KEY_SIZE_MAX + 1, "%.*s", (int)key.size,
                   key.size > 0 ? (const char *)key.data : "");
    return ret;
}

void undo_log_expect(struct undo_log *log, struct rk_bytes key, uint64_t position,
                     uint32_t old_size)
{
    const json_t *prefixes = json_object_get(log->history, "Exclude");
    char name[RK_KEY_SIZE_MAX + 1];
    bool is_excluded = false;

    if (json_object_get(log->changes, name_of(key, name)) != NULL) {
        return;
    }
    log->lacks_changes |= json_object_size(log->changes) > HISTORY_SIZE_MAX / VERSION_SIZE;
    (void)json_object_set_new_nocheck(log->changes, name, json_integer((json_int_t)position));
    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        is_excluded |=
            rk_bytes_has_prefix(key, rk_bytes_of(json_string_value(json_array_get(prefixes, i))));
    }
    log->excluded_count += is_excluded ? 1 : 0;
    log->size += is_excluded ? 0 : VERSION_SIZE + key.size + old_size;
}

void undo_log_cancel(struct undo_log *log, struct rk_bytes key)
{
    char name[RK_KEY_SIZE_MAX + 1];

    (void)json_object_del(log->changes, name_of(key, name));
}

bool undo_log_fits(const struct undo_log *log)
{
    const uint64_t limit = reply_take_number(log->history, "SizeLimit");

    return !log->has_no_history && log->size <= (limit > 0 ? limit : HISTORY_SIZE_MAX);
}

void undo_log_warn(const struct undo_log *log)
{
    const uint64_t limit = reply_take_number(log->history, "SizeLimit");
    /* A full history evicts from the largest folders first, even their newest versions (statemachine/versions/victim.h). */
    const bool may_be_evicted = limit > 0 && log->size > limit / 8 &&
                                log->size + reply_take_number(log->history, "Size") > limit;
    char size[RK_SIZE_TEXT_SIZE];

    if (log->has_no_history) {
        cli_note(log->cli, "warning: the key history is off, so no revert can undo the changes");
    } else if (!undo_log_fits(log) || may_be_evicted) {
        cli_note(log->cli,
                 "warning: the history %s too small to undo the changes, which need about %s%s; "
                 "save a backup first, or raise `raftkv history configure --max-size`",
                 undo_log_fits(log) ? "may be" : "is",
                 rk_size_text((log->size + 1023) / 1024 * 1024, size),
                 log->lacks_changes ? " or more" : "");
    } else if (log->excluded_count > 0) {
        cli_note(log->cli,
                 "warning: changes that no revert can undo, because the history excludes their "
                 "keys: %llu",
                 (unsigned long long)log->excluded_count);
    }
}

/* -- writing -- */

bool undo_log_is_interrupted(const struct undo_log *log)
{
    return log->abort_pipe[0] != 0 &&
           !client_rest((const int[CLIENT_INTERRUPTS_MAX]){log->signals.fd}, 0);
}

/* A request gets some time after a signal, so that its outcome is known unless the node hangs. */
static void abort_if_due(void *context)
{
    struct undo_log *log = context;

    if (log->abort_at_ms == 0) {
        log->abort_at_ms = undo_log_is_interrupted(log) ? rk_monotonic_ms() + SIGNAL_DELAY_MS : 0;
    } else if (rk_monotonic_ms() >= log->abort_at_ms && write(log->abort_pipe[1], "", 1) == 1) {
        log->abort_at_ms = UINT64_MAX;
    }
}

bool undo_log_send(struct undo_log *log, struct call *call, uint32_t count)
{
    const struct client_response *response = &call->response;

    if (log->abort_pipe[0] == 0 && signals_take(&log->signals) == RK_OK) {
        if (pipe2(log->abort_pipe, O_CLOEXEC) == 0) {
            client_set_ticker(abort_if_due, log);
        } else {
            signals_give_back(&log->signals);
        }
    }
    call->request.interrupts[0] = log->abort_pipe[0];
    if (!call_send(call)) {
        const bool is_rejected = response->outcome == CLIENT_OUTCOME_NOT_DONE ||
                                 (response->status >= HTTP_STATUS_BAD_REQUEST &&
                                  response->status < HTTP_STATUS_INTERNAL_SERVER_ERROR);
        log->in_doubt = is_rejected ? 0 : count;
        return false;
    }
    if (log->written == 0) {
        log->first_index = response->index;
        log->command.to_index = response->index > 0 ? response->index - 1 : 0;
    }
    log->command.needs_batches |= log->written > 0;
    log->written += count;
    return true;
}

/* -- the report -- */

/* What the revert would do, in numbers of keys. */
struct effect {
    const struct undo_log *log;
    unsigned long long restored;
    unsigned long long others_restored; /* keys that the command is not known to have changed */
    unsigned long long others_skipped;
};

static void effect_add(void *context, struct rk_bytes key, bool is_skipped)
{
    struct effect *effect = context;
    char name[RK_KEY_SIZE_MAX + 1];

    if (json_object_get(effect->log->changes, name_of(key, name)) != NULL ||
        (effect->log->lacks_changes && !is_skipped)) {
        effect->restored += is_skipped ? 0 : 1;
    } else {
        ++*(is_skipped ? &effect->others_skipped : &effect->others_restored);
    }
}

static unsigned long long changed_count(const struct undo_log *log)
{
    unsigned long long count = 0;

    for (void *it = json_object_iter(log->changes); it != NULL;
         it = json_object_iter_next(log->changes, it)) {
        count += (uint64_t)json_integer_value(json_object_iter_value(it)) < log->written ? 1 : 0;
    }
    return count;
}

/* Compares the plan of the revert with the changes. Returns the object of "To undo", or NULL if the revert is of no use. */
static const char *effect_report(struct undo_log *log)
{
    const struct cli *cli = log->cli;
    const unsigned long long changed = changed_count(log);
    struct call call = call_begin(cli, "GET", "", NULL);
    struct effect effect = {.log = log};

    call.request.interrupts[0] = log->abort_pipe[0];
    call.request.timeout_ms = log->in_doubt > 0 ? DOUBT_TIMEOUT_MS : CLIENT_CALL_TIMEOUT_MS;
    const bool is_read = undo_command_plan(&call, &log->command, effect_add, &effect);
    const bool is_denied = call.response.is_denied;
    const bool is_unknown = is_denied || client_may_pass(&call.response);
    call_done(&call);
    if (is_unknown) {
        cli_note(cli, "warning: %s",
                 is_denied ? "to revert the folder, a token must be able to write all its keys"
                           : "cannot check whether the history has all old values");
        return changed + log->in_doubt > 0 || log->lacks_changes ? "" : NULL;
    }
    effect = is_read ? effect : (struct effect){.log = log};
    if (!is_read && log->lacks_changes) {
        cli_note(cli, "warning: the history does not have the old values for a revert");
    } else if (effect.restored < changed) {
        cli_note(cli,
                 "warning: a revert can undo %llu of the %llu changes, because the history does "
                 "not show the other old values",
                 effect.restored, changed);
    }
    if (effect.others_skipped > 0) {
        cli_note(cli, "warning: %skeys that a revert skips because of a lock or a TTL: %llu",
                 effect.restored < changed ? "further " : "", effect.others_skipped);
    }
    if (!is_read || effect.restored + log->in_doubt == 0) {
        return NULL;
    }
    if (effect.others_restored > 0) {
        cli_note(cli, "warning: the revert also undoes other clients' changes to %llu key%s",
                 effect.others_restored, effect.others_restored == 1 ? "" : "s");
    }
    return effect.restored < changed ? " those" : "";
}

static void revert_report(struct undo_log *log, FILE *out)
{
    struct undo_command *command = &log->command;
    const char *object = effect_report(log);

    if (object == NULL) {
        return;
    }
    if (*command->key == '\0') {
        cli_note(log->cli, "warning: the revert covers the whole store, so it also undoes later "
                           "changes to keys that this command did not write");
    }
    if (out != NULL) {
        command->addr = NULL; /* scripts read this line, so its form must not change */
        fprintf(out, "To undo%s: ", object);
    } else {
        (void)fflush(log->cli->out);
        fprintf(log->cli->err, "raftkv: %s: to undo %s%s, run: ", log->cli->what,
                *object != '\0' ? object + 1 : "that",
                command->is_folder ? " and any later change in the folder" : "");
    }
    undo_command_print(command, out != NULL ? out : log->cli->err);
}

void undo_log_finish(struct undo_log *log, FILE *out)
{
    const bool is_interrupted = undo_log_is_interrupted(log);

    if (is_interrupted) {
        cli_note(log->cli, "interrupted after writing %llu of %llu keys%s",
                 (unsigned long long)log->written, (unsigned long long)log->total,
                 log->written < log->total ? "; run the command again to finish" : "");
    }
    if (log->in_doubt > 0) {
        cli_note(log->cli, "keys of the last transaction, which may have been written too: %llu",
                 (unsigned long long)log->in_doubt);
    }
    /* Scripts may take anything on standard error for a failure, and a plain `kv revert` undoes a single transaction. */
    const bool is_silent = log->may_be_silent && log->written == log->total && !is_interrupted &&
                           terminal_behind(log->cli->err) == NULL;
    if (log->written + log->in_doubt > 0 && log->command.to_index > 0 && !is_silent &&
        !(log->has_no_history && log->lacks_changes)) {
        revert_report(log, is_interrupted ? NULL : out);
    }
    if (log->abort_pipe[0] != 0) {
        client_set_ticker(NULL, NULL);
        (void)close(log->abort_pipe[0]);
        (void)close(log->abort_pipe[1]);
        log->abort_pipe[0] = 0;
        (void)fflush(log->cli->out);
        signals_give_back(&log->signals);
    }
}
