/* When a change of the registry is worth a round of heartbeats. */
#include "node/leader/announce.h"
#include "support/run.h"

enum { CHANGE = 7 };

static struct node_context context;
static struct announcement_state state;
static raft_index matches[4];

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    *ret = (struct raft_peer_view){.match_index = matches[id]};
    return RK_OK;
}

static bool is_due(void)
{
    return announce_is_due(&state, &context, CHANGE, NULL);
}

static void setup(void)
{
    context = (struct node_context){
        .id = 1,
        .membership = {.members_count = 3, .members = {{.id = 1}, {.id = 2}, {.id = 3}}},
        .view = {.role = RAFT_LEADER, .last = {.index = CHANGE}},
        .last_applied = CHANGE,
    };
    matches[2] = CHANGE;
}

START_TEST(each_follower_is_told_once_when_it_has_the_entry)
{
    ck_assert(is_due());
    ck_assert(!is_due());
    matches[3] = CHANGE;
    ck_assert(is_due());
    ck_assert(!is_due());
}
END_TEST

START_TEST(round_waits_until_nothing_more_is_being_written)
{
    context.view.last.index++;
    ck_assert(!is_due());
    context.last_applied++;
    ck_assert(is_due());
}
END_TEST

TEST_SUITE(announce)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, each_follower_is_told_once_when_it_has_the_entry);
    tcase_add_test(tcase, round_waits_until_nothing_more_is_being_written);
}
