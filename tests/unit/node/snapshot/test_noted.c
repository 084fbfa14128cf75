/* Which snapshots count, and which of them stay when another comes. */
#include "node/snapshot/noted.h"

#include <check.h>

#include "node/consensus/step.h"
#include "node/snapshot/snapshots.h"
#include "support/run.h"

enum { TERM = 2, TRAILING = 100 };

static struct options options = {.trailing_entries = TRAILING};
static struct node_context context;
static struct noted_snapshots noted;
static struct disk_job *asked; /* of the disk */
static raft_index sent;        /* a peer is being sent that one */

/* -- what the part asks of the others -- */

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    asked = job;
}

bool node_sending_uses(const struct node *node, struct raft_entry_id id)
{
    (void)node;
    return id.index == sent;
}

/* -- */

static void setup(void)
{
    context = (struct node_context){.options = &options};
}

static void teardown(void)
{
    if (asked != NULL) {
        disk_job_free(asked);
    }
}

static struct snap_info snapshot(raft_index index)
{
    return (struct snap_info){
        .ref = {.id = {.term = TERM, .index = index}, .size = index * 10, .digest = 7},
        .chain = index + 1,
        .config_index = 1,
        .membership = {.cluster = {.low = 1},
                       .election_timeout_ms = 400,
                       .members_count = 1,
                       .members = {{.id = 1,
                                    .incarnation = 1,
                                    .name = "n1",
                                    .peer_address = "h:1",
                                    .is_voter = true}}},
    };
}

static void hold(raft_index index)
{
    const struct snap_info info = snapshot(index);

    noted_hold(&noted, &info);
}

static void add(raft_index index)
{
    const struct snap_info info = snapshot(index);

    noted_add(&noted, &context, &info, NULL);
}

static void come_back(void)
{
    noted_added(&noted, asked);
    disk_job_free(asked);
    asked = NULL;
}

static bool counts(raft_index index)
{
    return noted_find(&noted, (struct raft_entry_id){.term = TERM, .index = index}) != NULL;
}

START_TEST(snapshot_counts_once_it_is_noted_down)
{
    ck_assert_ptr_null(noted_newest(&noted));
    ck_assert_uint_eq(noted_newest_index(&noted), 0);
    add(50);
    ck_assert(!counts(50));
    ck_assert_int_eq(asked->type, DISK_SNAPSHOT);
    come_back();
    const struct snap_info *newest = noted_newest(&noted);
    ck_assert_uint_eq(newest->ref.id.index, 50);
    ck_assert_uint_eq(newest->ref.size, 500);
    ck_assert_uint_eq(newest->chain, 51);
    ck_assert_str_eq(newest->membership.members[0].name, "n1");
}
END_TEST

START_TEST(entry_of_another_term_is_another_snapshot)
{
    hold(50);
    ck_assert(counts(50));
    ck_assert_ptr_null(noted_find(&noted, (struct raft_entry_id){.term = TERM + 1, .index = 50}));
}
END_TEST

START_TEST(one_before_stays_while_the_log_reaches_back_to_it)
{
    hold(10);
    hold(50);
    add(50 + TRAILING);
    come_back();
    ck_assert(!counts(10));
    ck_assert(counts(50));
    add(50 + 2 * TRAILING + 1);
    come_back();
    ck_assert_uint_eq(noted.count, 1);
}
END_TEST

START_TEST(one_that_a_peer_is_being_sent_stays)
{
    hold(10);
    hold(50);
    sent = 10;
    add(1000);
    come_back();
    ck_assert(counts(10));
    ck_assert(!counts(50));
}
END_TEST

/* They are of a log that went another way than the leader's. */
START_TEST(one_that_is_older_leaves_none_of_the_newer)
{
    hold(10);
    hold(50);
    sent = 50;
    add(40);
    come_back();
    ck_assert(!counts(50));
    ck_assert_uint_eq(noted_newest_index(&noted), 40);
}
END_TEST

START_TEST(there_is_a_place_unless_all_stay)
{
    for (uint32_t i = 0; i + 1 < LOG_SNAPSHOTS_MAX; i++) {
        hold(10);
    }
    sent = 10;
    ck_assert(noted_has_place(&noted, &context, 60, NULL));
    hold(50);
    ck_assert(!noted_has_place(&noted, &context, 60, NULL));
    ck_assert(noted_has_place(&noted, &context, 1000, NULL));
}
END_TEST

static bool miss(raft_index index)
{
    struct disk_job job = {.type = DISK_SPACE, .missing = {index}, .missing_count = 1};

    return noted_miss(&noted, &job);
}

START_TEST(one_whose_file_is_missing_counts_no_more_and_goes_with_the_next)
{
    hold(10);
    hold(50);
    ck_assert(miss(50));
    ck_assert(!miss(50)); /* known already */
    ck_assert(!counts(50));
    ck_assert(counts(10));
    add(60);
    ck_assert_uint_eq(asked->forgotten_count, 1);
    ck_assert_uint_eq(asked->forgotten[0], 50);
    ck_assert(!miss(10)); /* the next look is early enough */
    come_back();
    add(70);
    ck_assert_uint_eq(asked->forgotten[0], 10);
}
END_TEST

START_TEST(those_that_cannot_be_read_at_start_go_with_the_next)
{
    const struct log_store store = {.snapshots = {{.id = {.index = 10}}, {.id = {.index = 50}}},
                                    .snapshots_count = 2};

    noted_lose_all(&noted, &store);
    ck_assert_uint_eq(noted.count, 0);
    add(60);
    ck_assert_uint_eq(asked->forgotten_count, 2);
    come_back();
    add(70);
    ck_assert_uint_eq(asked->forgotten_count, 0);
}
END_TEST

TEST_SUITE(noted)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, snapshot_counts_once_it_is_noted_down);
    tcase_add_test(tcase, entry_of_another_term_is_another_snapshot);
    tcase_add_test(tcase, one_before_stays_while_the_log_reaches_back_to_it);
    tcase_add_test(tcase, one_that_a_peer_is_being_sent_stays);
    tcase_add_test(tcase, one_that_is_older_leaves_none_of_the_newer);
    tcase_add_test(tcase, there_is_a_place_unless_all_stay);
    tcase_add_test(tcase, one_whose_file_is_missing_counts_no_more_and_goes_with_the_next);
    tcase_add_test(tcase, those_that_cannot_be_read_at_start_go_with_the_next);
}
