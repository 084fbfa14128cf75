/* expiry_fixture.h -- a leader's timers of checks, on the state of the API's harness; the log is played here. */
#ifndef RK_TESTS_UNIT_NODE_LEADER_EXPIRY_FIXTURE_H
#define RK_TESTS_UNIT_NODE_LEADER_EXPIRY_FIXTURE_H

#include <stdio.h>

#include "base/log.h"
#include "node/leader/check_expiry.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

static struct options options;
static struct node_context context;
static struct check_expiry expiry;
static struct rk_buf entry; /* proposed, and not committed yet */
static uint32_t entries;    /* reports */
static uint32_t clock_entries;
static bool is_refusing;
static bool is_committing;

struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    quick_assert(node == NULL && entry.size == 0);
    if (is_refusing) {
        return (struct raft_entry_id){.index = 0};
    }
    *(command->type == SM_COMMAND_TTL_CLOCK ? &clock_entries : &entries) += 1;
    sm_command_encode(command, &entry);
    return (struct raft_entry_id){.term = context.view.hard_state.term, .index = harness.index + 1};
}

static inline void note_applied(raft_term term, raft_index index, struct rk_bytes command)
{
    check_expiry_applied(&expiry, &context, harness.sm,
                         (struct raft_entry_id){.term = term, .index = index}, command);
}

/* Reports the entries that the harness has applied, and begins a new term with an empty entry. */
static inline void catch_up(void)
{
    const struct raft_entry_id *applied = &expiry.silence.applied;

    while (applied->index < harness.index) {
        note_applied(applied->term > 0 ? applied->term : 1, applied->index + 1, bytes_of(""));
    }
    if (applied->term != context.view.hard_state.term) {
        note_applied(context.view.hard_state.term, ++harness.index, bytes_of(""));
    }
}

static inline void apply(const struct sm_command *command)
{
    struct rk_buf bytes;

    catch_up();
    (void)sm_do(harness.sm, ++harness.index, command);
    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &bytes);
    note_applied(context.view.hard_state.term, harness.index, rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
}

static inline void commit(void)
{
    struct sm_command command;

    quick_assert(sm_command_decode(rk_buf_bytes(&entry), &command) == RK_OK);
    apply(&command);
    rk_buf_reset(&entry);
}

static inline void turn(void)
{
    for (bool is_due = true; is_due;) {
        catch_up();
        context.last_applied = harness.index;
        check_expiry_turn(&expiry, &context, harness.sm, NULL);
        is_due = check_expiry_deadline_ms(&expiry, &context) <= context.now_ms;
        if (is_committing && entry.size > 0) {
            commit();
            is_due = true;
        }
    }
}

/* The node wakes only when the part has asked for it. */
static inline void pass_ms(uint32_t ms)
{
    const uint64_t until_ms = context.now_ms + ms;

    turn();
    while (check_expiry_deadline_ms(&expiry, &context) <= until_ms) {
        context.now_ms = check_expiry_deadline_ms(&expiry, &context);
        turn();
    }
    context.now_ms = until_ms;
}

/* An instance of "web" on host "h", whose check has the same ID and these members. */
static inline void enrol(const char *id, const char *check)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"Name\":\"web\",\"ID\":\"%s\",\"Check\":{\"CheckID\":\"%s\",%s}}", id, id,
                   check);
    quick_assert(put("/v1/agent/service/register?node=h", body)->status == 200);
}

/* True: it took an entry. */
static inline bool beat(const char *id, enum registry_status status, const char *note)
{
    const struct sm_command command = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {
            .status = status, .node = bytes_of("h"), .id = bytes_of(id), .output = bytes_of(note)}};
    enum sm_reason reason = SM_DONE;

    catch_up();
    const bool needs_entry =
        check_expiry_renew(&expiry, &context, harness.sm, &command.check, &reason);
    quick_assert(reason == SM_DONE);
    if (needs_entry) {
        apply(&command);
    }
    return needs_entry;
}

static inline bool shows(const char *text)
{
    return strstr(get("/v1/health/service/web")->body, text) != NULL;
}

static inline void setup(void)
{
    rk_log_setup(RK_LOG_ERROR, RK_LOG_LOGFMT, "n1");
    harness_open();
    context = (struct node_context){
        .options = &options,
        .now_ms = 5000,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .hard_state = {.term = 1}, .is_term_committed = true},
    };
    is_committing = true;
    check_expiry_open(&expiry);
    rk_buf_init(&entry, RK_COMMAND_SIZE_MAX);
}

static inline void teardown(void)
{
    rk_buf_done(&entry);
    check_expiry_close(&expiry);
    harness_close();
}

#endif
