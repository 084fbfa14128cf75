#include "unit/node/leader/expiry_fixture.h"

#include "registry/report.h"

struct options options;
struct node_context context;
struct check_expiry expiry;
uint32_t entries;
uint32_t clock_entries;
bool is_refusing;
bool is_committing;

static struct proposals proposals = {.context = &context};
static const struct cluster_time cluster_time = {.is_running = true}; /* equals context.now_ms */
static struct rk_buf entry; /* proposed, and not committed yet */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines this name */
struct raft_entry_id __wrap_proposals_add_own(struct proposals *target,
                                              const struct sm_command *command);
/* NOLINTEND(bugprone-reserved-identifier) */

struct raft_entry_id __wrap_proposals_add_own(struct proposals *target,
                                              const struct sm_command *command)
{
    if (command->type == SM_COMMAND_CATALOG_REGISTER && entry.size > 0) {
        commit(); /* the marks of several hosts may be in flight */
    }
    quick_assert(target == &proposals && entry.size == 0);
    if (is_refusing) {
        return (struct raft_entry_id){.index = 0};
    }
    *(command->type == SM_COMMAND_CHECK_REPORT ? &entries : &clock_entries) += 1;
    sm_command_encode(command, &entry);
    return (struct raft_entry_id){.term = context.view.hard_state.term, .index = harness.index + 1};
}

void note_applied(raft_term term, raft_index index, struct rk_bytes command)
{
    check_expiry_applied(&expiry, (struct raft_entry_id){.term = term, .index = index}, command);
}

void catch_up(void)
{
    const struct raft_entry_id *applied = &expiry.silence.applied;

    while (applied->index < harness.index) {
        note_applied(applied->term > 0 ? applied->term : 1, applied->index + 1, bytes_of(""));
    }
    if (applied->term != context.view.hard_state.term) {
        note_applied(context.view.hard_state.term, ++harness.index, bytes_of(""));
    }
}

void apply(const struct sm_command *command)
{
    struct rk_buf bytes;

    catch_up();
    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &bytes);
    dead_machines_applying(&expiry.machines,
                           (struct raft_entry_id){context.view.hard_state.term, ++harness.index},
                           rk_buf_bytes(&bytes));
    (void)sm_do(harness.sm, harness.index, command);
    note_applied(context.view.hard_state.term, harness.index, rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
}

void commit(void)
{
    struct sm_command command;

    quick_assert(sm_command_decode(rk_buf_bytes(&entry), &command) == RK_OK);
    apply(&command);
    rk_buf_reset(&entry);
}

void commit_in(raft_term term)
{
    dead_machines_applying(&expiry.machines, (struct raft_entry_id){term, harness.index + 1},
                           rk_buf_bytes(&entry));
    commit();
}

void turn(void)
{
    for (bool is_due = true; is_due;) {
        catch_up();
        context.last_applied = harness.index;
        context.applied_term = context.view.hard_state.term;
        check_expiry_turn(&expiry);
        if (entry.size == 0) {
            dead_machines_turn(&expiry.machines);
        }
        is_due = check_expiry_deadline_ms(&expiry) <= context.now_ms;
        if (is_committing && entry.size > 0) {
            commit();
            is_due = true;
        }
    }
}

void pass_ms(uint32_t ms)
{
    const uint64_t until_ms = context.now_ms + ms;

    turn();
    while (check_expiry_deadline_ms(&expiry) <= until_ms) {
        context.now_ms = check_expiry_deadline_ms(&expiry);
        turn();
    }
    context.now_ms = until_ms;
}

void enroll(const char *id, const char *check)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "{\"Name\":\"web\",\"ID\":\"%s\",\"Check\":{\"CheckID\":\"%s\",%s}}", id, id,
                   check);
    quick_assert(put("/v1/agent/service/register?node=h", body)->status == 200);
}

bool update_ttl(const char *id, enum registry_status status, const char *note)
{
    const struct sm_command command = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {
            .status = status, .node = bytes_of("h"), .id = bytes_of(id), .output = bytes_of(note)}};
    enum sm_reason reason = SM_DONE;

    catch_up();
    const bool needs_entry = check_expiry_renew(&expiry, &command.check, &reason);
    quick_assert(reason == SM_DONE);
    if (needs_entry) {
        apply(&command);
    }
    return needs_entry;
}

void check_report(const char *id, enum registry_status status, const char *output)
{
    const struct registry_item check = check_of(id);
    struct rk_buf items;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = check.node,
                                                          .id = check.id,
                                                          .modify_index = check.modify_index,
                                                          .status = status,
                                                          .output = bytes_of(output)});
    apply(&(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
}

bool shows(const char *text)
{
    return strstr(get("/v1/health/service/web")->body, text) != NULL;
}

void setup(void)
{
    rk_log_setup(RK_LOG_ERROR, RK_LOG_LOGFMT, "n1");
    harness_open();
    context = (struct node_context){
        .options = &options,
        .sm = harness.sm,
        .now_ms = 5000,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .hard_state = {.term = 1}, .is_term_committed = true},
    };
    is_committing = true;
    check_expiry_open(&expiry, &proposals, &cluster_time);
    rk_buf_init(&entry, RK_COMMAND_SIZE_MAX);
}

void teardown(void)
{
    rk_buf_done(&entry);
    check_expiry_close(&expiry);
    harness_close();
}

void begin_term(void)
{
    context.view.hard_state.term++;
    turn();
}

void expires_after(uint32_t ms)
{
    pass_ms(ms);
    ck_assert(!shows("critical"));
    pass_ms(1);
    ck_assert(shows("critical"));
}

struct registry_item check_of(const char *id)
{
    const struct registry_root root = sm_registry(harness.sm);
    struct registry_item item;

    quick_assert(registry_get(&root, REGISTRY_CHECK, bytes_of("h"), bytes_of(id), &item));
    return item;
}

void note_wrapped(const struct sm_command *command)
{
    struct rk_buf inner;
    struct rk_buf outer;

    rk_buf_init(&inner, RK_COMMAND_SIZE_MAX);
    rk_buf_init(&outer, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &inner);
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_GUARDED}, &outer);
    sm_command_encode(
        &(struct sm_command){
            .type = SM_COMMAND_ONCE,
            .once = {.token = bytes_of("key"), .window_ms = 1000, .command = rk_buf_bytes(&inner)}},
        &outer);
    note_applied(context.view.hard_state.term, ++harness.index, rk_buf_bytes(&outer));
    rk_buf_done(&inner);
    rk_buf_done(&outer);
}

void note_registration(const char *id)
{
    const struct registry_item check = check_of(id);
    struct rk_buf record;
    struct rk_buf checks;

    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    registry_record_write(&check.record, &record);
    rk_buf_init(&checks, RK_COMMAND_SIZE_MAX);
    registry_check_put(&checks, check.id, rk_buf_bytes(&record));
    note_wrapped(&(struct sm_command){
        .type = SM_COMMAND_REGISTER,
        .registration = {.node = check.node, .checks = rk_buf_bytes(&checks)}});
    rk_buf_done(&record);
    rk_buf_done(&checks);
}
