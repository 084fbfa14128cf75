/* raftkv locks: lists the holders, lock delays and waiters of locks. */
#include <string.h>

#include "base/text/slice.h"
#include "base/text/slot_key.h"
#include "cli/call.h"
#include "cli/output.h"

/* `party` is the lock itself, or one of its slots or waiters. */
static void line_append(struct rk_buf *buf, const json_t *lock, const char *state,
                        const json_t *party)
{
    reply_append_cell(buf, lock, "Key", '\t');
    rk_buf_printf(buf, "%s\t", state);
    reply_append_cell(buf, party, "Since", '\t');
    reply_append_cell(buf, party, "Session", '\t');
    reply_append_cell(buf, party, "SessionName", '\n');
}

/* `entry` is the lock itself or one of its slots. */
static void entry_append(struct rk_buf *buf, const json_t *lock, const json_t *entry)
{
    const json_t *waiters = json_object_get(entry, "Waiters");
    const uint64_t delay_ms = (uint64_t)json_integer_value(json_object_get(entry, "DelayMs"));
    /* A member of 0.9.0 does not group, and lists the first waiter as the holder of the gate. */
    const bool is_gate =
        text_ends_with(reply_bytes(entry, "Key"), LOCK_SLOTS_FOLDER LOCK_SLOTS_GATE);
    size_t position = 0;
    char delay[OUTPUT_DURATION_SIZE];
    char state[OUTPUT_DURATION_SIZE + 16];

    if (*reply_text(entry, "Session") != '\0') {
        line_append(buf, lock, is_gate ? "waiter 1" : "held", entry);
        position += is_gate;
    }
    if (delay_ms > 0) {
        output_duration((delay_ms + 999) / 1000, delay);
        (void)snprintf(state, sizeof(state), "delay %s", delay);
        line_append(buf, lock, state, NULL);
    }
    for (size_t i = 0; i < json_array_size(waiters); i++) {
        (void)snprintf(state, sizeof(state), "waiter %zu", ++position);
        line_append(buf, lock, state, json_array_get(waiters, i));
    }
}

static void lock_append(struct rk_buf *buf, const json_t *lock)
{
    const json_t *slots = json_object_get(lock, "Slots");

    for (size_t i = 0; i < json_array_size(slots); i++) {
        entry_append(buf, lock, json_array_get(slots, i));
    }
    entry_append(buf, lock, lock);
}

enum cli_exit cmd_locks(struct cli *cli, const struct args *args)
{
    const char *given = args->words_count > 1 ? args->words[1] : "";
    const char *prefix = given + strspn(given, "/");
    struct call call = call_begin(cli, "GET", "/v1/locks", NULL);

    url_query(&call.url, "unheld");
    url_parameter(&call.url, "prefix", *prefix != '\0' ? prefix : NULL);
    url_parameter(&call.url, "format", cli->json ? NULL : "grouped");
    call.response.hides_warnings = true; /* a member of 0.9.0 warns that it ignores the format */
    const json_t *locks = call_fetch(&call);
    if (locks == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    if (!json_is_array(locks)) {
        return call_end(&call, cli_fail(cli, CLI_REFUSED, "the response is not a list of locks"));
    }
    if (cli->json) {
        (void)json_dumpf(locks, cli->out, JSON_COMPACT);
        fputc('\n', cli->out);
    } else {
        (void)reply_print_table(cli, "KEY\tSTATE\tSINCE\tSESSION\tNAME\n", locks, lock_append);
    }
    cli_omission_tell(cli, call.what, &call.response);
    return call_end(&call, CLI_DONE);
}
