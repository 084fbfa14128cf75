/* command_journal.c -- the leader's entry in the journal (journal/journal.h): its clock, and the events that only it knows.
 *
 *    2 u16 options; bit 0: lacks_outages
 *    4 u64 wall_ms      12 u64 judged_index      20 events
 */
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum { OPTION_LACKS_OUTAGES = 1 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_journal *it = &command->journal;
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, it->lacks_outages ? OPTION_LACKS_OUTAGES : 0);
    rk_buf_append(buf, head, sizeof(head));
    rk_write_u64(buf, it->wall_ms);
    rk_write_u64(buf, it->judged_index);
    rk_buf_append(buf, it->events.data, it->events.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_journal it = {.lacks_outages = (bytes.data[2] & OPTION_LACKS_OUTAGES) != 0};
    struct rk_reader in = {
        .rest = sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE)};

    it.wall_ms = rk_read_u64(&in, 1, SM_WALL_MS_MAX);
    it.judged_index = rk_read_u64(&in, 0, UINT64_MAX);
    it.events = in.rest;
    while (!in.has_failed && in.rest.size > 0) {
        (void)journal_event_read(&in);
    }
    if (in.has_failed) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_JOURNAL, .journal = it};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    (void)ret;
    journal_apply(&sm->journal, place, &command->journal);
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_member_u64(json, "wall_ms", command->journal.wall_ms);
    rk_json_member_array_begin(json, "events");
    for (struct rk_reader in = {.rest = command->journal.events}; in.rest.size > 0;) {
        const struct journal_event event = journal_event_read(&in);
        rk_json_object_begin(json);
        rk_json_member_text(json, "action", journal_actions[event.action].text);
        sm_show_bytes(json, "name", event.name);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

const struct sm_command_kind sm_kind_journal = {
    .name = "journal",
    .options = OPTION_LACKS_OUTAGES,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
