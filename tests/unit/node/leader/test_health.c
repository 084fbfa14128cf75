/* How the cluster's nodes do, as the leader writes it down; the log and the others are played here. */
#include "node/leader/health.h"

#include "support/run.h"
#include "support/sm_commands.h"

enum { TERM = 1, TIMEOUT_MS = 15000, ENTRIES_MAX = 8, N1 = 1, N2, N3, N4 };

static const struct options options = {.health_timeout_ms = TIMEOUT_MS};
static const struct node_context leader = {
    .options = &options,
    .now_ms = 100000,
    .led_since_ms = 100000,
    .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}, .is_term_committed = true},
    .membership = {.members_count = 3,
                   .members = {{.id = N1, .incarnation = 1, .name = "n1", .peer_address = "h1:1"},
                               {.id = N2, .incarnation = 1, .name = "n2", .peer_address = "h2:1"},
                               {.id = N3, .incarnation = 1, .name = "n3", .peer_address = "h3:1"}}},
};

static struct node_context context;
static struct node_health health;
static struct sm *sm;
static bool is_silent[N4 + 1];
static uint64_t contact_ms[N4 + 1]; /* 0: never */
static struct rk_buf entries[ENTRIES_MAX];
static uint32_t entries_count; /* proposed, and not committed */
static uint32_t taken_max;     /* of them at once */

struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    ck_assert_ptr_null(node);
    if (entries_count == taken_max) {
        return (struct raft_entry_id){.index = 0};
    }
    rk_buf_reset(&entries[entries_count]);
    sm_command_encode(command, &entries[entries_count]);
    entries_count++;
    return (struct raft_entry_id){.term = TERM, .index = context.last_applied + entries_count};
}

bool node_member_answers(const struct node *node, raft_node_id id)
{
    ck_assert_ptr_null(node);
    return !is_silent[id];
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    ck_assert_ptr_null(node);
    *ret = (struct raft_peer_view){.contact_ms = contact_ms[id]};
    return id == N1 ? RK_NOT_FOUND : RK_OK;
}

static void apply(const struct sm_command *command)
{
    context.last_applied++;
    ck_assert(sm_do(sm, context.last_applied, command).accepted);
}

static void commit(void)
{
    for (uint32_t i = 0; i < entries_count; i++) {
        struct sm_command command;
        ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&entries[i]), &command), RK_OK);
        apply(&command);
    }
    entries_count = 0;
}

/* A look, after so long; returns how many entries it makes. */
static uint32_t look_after(uint64_t ms)
{
    const uint32_t before = entries_count;

    context.now_ms += ms;
    health_turn(&health, &context, sm, NULL);
    return entries_count - before;
}

/* Time goes on in turns: nothing is written. */
static void pass(uint64_t ms)
{
    for (; ms >= HEALTH_LOOK_MS; ms -= HEALTH_LOOK_MS) {
        ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 0);
    }
    ck_assert_uint_eq(look_after(ms), 0);
}

static struct sm_command proposed(uint32_t i)
{
    struct sm_command command = {.type = SM_COMMAND_KV_PUT};

    ck_assert_uint_lt(i, entries_count);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&entries[i]), &command), RK_OK);
    return command;
}

static void check_set(uint32_t i, const char *name, enum sm_check_status status)
{
    const struct sm_command command = proposed(i);

    ck_assert_int_eq(command.type, SM_COMMAND_NODE_SET);
    ck_assert_uint_eq(command.node.term, TERM);
    ck_assert_uint_eq(command.node.name.size, strlen(name));
    ck_assert_mem_eq(command.node.name.data, name, strlen(name));
    ck_assert_int_eq(command.node.status, status);
}

static void check_clear(uint32_t i, const char *name, bool is_gone)
{
    const struct sm_command command = proposed(i);

    ck_assert_int_eq(command.type, SM_COMMAND_NODE_CLEAR);
    ck_assert_uint_eq(command.node.name.size, strlen(name));
    ck_assert_mem_eq(command.node.name.data, name, strlen(name));
    ck_assert(command.node.is_gone == is_gone);
}

/* What a leader before has left. */
static void leave(const char *name, enum sm_check_status status)
{
    apply(&(struct sm_command){.type = SM_COMMAND_NODE_SET,
                               .node = {.term = TERM,
                                        .name = bytes_of(name),
                                        .status = status,
                                        .id = N2,
                                        .address = bytes_of("h2:1")}});
}

static void make_session(const char *name)
{
    apply(&(struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                               .session = {.id = {.bytes = {7}},
                                           .record = {.node = bytes_of(name),
                                                      .checks_count = 1,
                                                      .checks = {bytes_of("serfHealth")}}}});
}

static void setup(void)
{
    context = leader;
    health = (struct node_health){.turned_ms = context.now_ms};
    sm = sm_new();
    taken_max = ENTRIES_MAX;
    for (uint32_t i = 0; i < ENTRIES_MAX; i++) {
        rk_buf_init(&entries[i], 4096);
    }
}

static void teardown(void)
{
    for (uint32_t i = 0; i < ENTRIES_MAX; i++) {
        rk_buf_done(&entries[i]);
    }
    sm_free(sm);
}

START_TEST(members_are_written_down_once)
{
    ck_assert_uint_eq(look_after(0), 3);
    check_set(0, "n1", SM_CHECK_PASSING);
    check_set(1, "n2", SM_CHECK_PASSING);
    check_set(2, "n3", SM_CHECK_PASSING);
    commit();
    pass(10 * HEALTH_LOOK_MS);
}
END_TEST

START_TEST(member_that_moved_is_written_down_again)
{
    (void)look_after(0);
    commit();
    memcpy(context.membership.members[1].peer_address, "h4:1", sizeof("h4:1"));
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_set(0, "n2", SM_CHECK_PASSING);
    const struct sm_command command = proposed(0);
    ck_assert_mem_eq(command.node.address.data, "h4:1", 4);
}
END_TEST

START_TEST(silent_member_is_critical_after_the_timeout_and_not_before)
{
    (void)look_after(0);
    commit();
    pass(HEALTH_LOOK_MS);
    contact_ms[N3] = context.now_ms;
    is_silent[N3] = true;
    pass(TIMEOUT_MS - 1);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_set(0, "n3", SM_CHECK_CRITICAL);
}
END_TEST

/* An election ends no session: who leads has not heard anybody yet. */
START_TEST(new_leader_counts_from_when_it_began_to_lead)
{
    leave("n2", SM_CHECK_PASSING);
    is_silent[N2] = true;
    ck_assert_uint_eq(look_after(0), 2); /* the two others */
    commit();
    pass(TIMEOUT_MS - 1);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_set(0, "n2", SM_CHECK_CRITICAL);
}
END_TEST

START_TEST(leader_that_stood_still_counts_from_then)
{
    (void)look_after(0);
    commit();
    is_silent[N3] = true;
    pass(TIMEOUT_MS - HEALTH_LOOK_MS);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS + HEALTH_LATE_MS + 1), 0);
    pass(TIMEOUT_MS - 1);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
}
END_TEST

START_TEST(who_does_not_lead_writes_nothing)
{
    context.view.role = RAFT_FOLLOWER;
    pass(HEALTH_LOOK_MS);
    ck_assert_uint_eq(health_deadline_ms(&health, &context), UINT64_MAX);
}
END_TEST

/* Pitfall 131. */
START_TEST(what_is_under_way_is_not_proposed_again)
{
    ck_assert_uint_eq(look_after(0), 3);
    ck_assert_uint_eq(health_deadline_ms(&health, &context), UINT64_MAX);
    pass(HEALTH_LOOK_MS);
    commit();
    ck_assert_uint_le(health_deadline_ms(&health, &context), context.now_ms);
}
END_TEST

/* Another member may not be able to read it yet. */
START_TEST(what_is_not_taken_is_looked_at_again)
{
    taken_max = 0;
    pass(0);
    ck_assert_uint_eq(health_deadline_ms(&health, &context), context.now_ms + HEALTH_LOOK_MS);
    taken_max = ENTRIES_MAX;
    pass(HEALTH_LOOK_MS - 1);
    ck_assert_uint_eq(look_after(1), 3);
}
END_TEST

START_TEST(sessions_of_a_critical_member_end_before_it_passes)
{
    (void)look_after(0);
    commit();
    make_session("n2");
    leave("n2", SM_CHECK_CRITICAL);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_clear(0, "n2", false);
    commit();
    ck_assert_uint_eq(look_after(0), 1);
    check_set(0, "n2", SM_CHECK_PASSING);
}
END_TEST

START_TEST(former_member_is_critical_first_and_then_forgotten)
{
    (void)look_after(0);
    commit();
    leave("n9", SM_CHECK_PASSING);
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_set(0, "n9", SM_CHECK_CRITICAL);
    ck_assert_uint_eq(proposed(0).node.id, 0); /* it was well */
    commit();
    ck_assert_uint_eq(look_after(0), 1);
    check_clear(0, "n9", true);
    commit();
    pass(HEALTH_LOOK_MS);
}
END_TEST

/* From before there was such a table. */
START_TEST(sessions_of_nobody_end)
{
    (void)look_after(0);
    commit();
    make_session("n9");
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    check_clear(0, "n9", false);
}
END_TEST

/* A disk that was lost and made anew: two members of one name, until the old one goes. */
START_TEST(name_stands_for_the_member_that_takes_the_place_once_it_is_there)
{
    context.membership.members_count = 4;
    context.membership.members[3] =
        (struct member){.id = N4, .name = "n3", .peer_address = "h3:1", .replaces = N3};
    (void)look_after(0);
    ck_assert_uint_eq(entries_count, 3);
    ck_assert_uint_eq(proposed(2).node.id, N3);
    commit();
    context.membership.members[3].incarnation = 2;
    ck_assert_uint_eq(look_after(HEALTH_LOOK_MS), 1);
    ck_assert_uint_eq(proposed(0).node.id, N4);
}
END_TEST

TEST_SUITE(health)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, members_are_written_down_once);
    tcase_add_test(tcase, member_that_moved_is_written_down_again);
    tcase_add_test(tcase, silent_member_is_critical_after_the_timeout_and_not_before);
    tcase_add_test(tcase, new_leader_counts_from_when_it_began_to_lead);
    tcase_add_test(tcase, leader_that_stood_still_counts_from_then);
    tcase_add_test(tcase, who_does_not_lead_writes_nothing);
    tcase_add_test(tcase, what_is_under_way_is_not_proposed_again);
    tcase_add_test(tcase, what_is_not_taken_is_looked_at_again);
    tcase_add_test(tcase, sessions_of_a_critical_member_end_before_it_passes);
    tcase_add_test(tcase, former_member_is_critical_first_and_then_forgotten);
    tcase_add_test(tcase, sessions_of_nobody_end);
    tcase_add_test(tcase, name_stands_for_the_member_that_takes_the_place_once_it_is_there);
}
