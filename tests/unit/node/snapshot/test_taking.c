/* When a snapshot of the own state is taken, and when not. */
#include "node/snapshot/taking.h"

#include <check.h>
#include <unistd.h>

#include "node/bootstrap/identity.h"
#include "node/common/end.h"
#include "node/consensus/apply.h"
#include "node/consensus/step.h"
#include "node/peer/replica_check.h"
#include "node/snapshot/snapshots.h"
#include "support/run.h"

enum { TERM = 2, ENTRIES = 500, APPLIED = 1000, CHAIN = 9, CONFIG_INDEX = 3, ENDED = 9 };

static struct options options = {.snapshot_entries = ENTRIES};
static struct node_context context;
static struct noted_snapshots noted;
static struct taking taking;
static struct sm *sm;
static struct snap_job *asked; /* of the worker */
static struct membership membership;
static bool is_config_applied;
static raft_index published;
static enum rk_status end_status; /* with which the process is to end */

/* -- what the part asks of the others -- */

_Noreturn static void end(enum rk_status status)
{
    ck_assert_int_eq(status, end_status);
    _exit(ENDED);
}

void node_end(struct node *node, enum rk_status status, const char *event, raft_index index)
{
    (void)node;
    (void)event;
    (void)index;
    end(status);
}

void node_check_damaged(struct node *node, raft_index modify_index)
{
    (void)node;
    ck_assert_uint_eq(modify_index, 77);
    end(RK_DIFFERS);
}

void node_snap_submit(struct node *node, struct snap_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    asked = job;
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    (void)job;
    ck_abort_msg("nothing is noted down here");
}

const struct membership *node_membership_applied(const struct node *node, raft_index *ret_index)
{
    (void)node;
    *ret_index = CONFIG_INDEX;
    return is_config_applied ? &membership : NULL;
}

raft_index node_published_index(const struct node *node)
{
    (void)node;
    return published;
}

struct raft_entry_id node_applied_id(const struct node *node)
{
    (void)node;
    return (struct raft_entry_id){.term = TERM, .index = context.last_applied};
}

uint64_t node_applied_chain(const struct node *node)
{
    (void)node;
    return CHAIN;
}

bool node_sending_uses(const struct node *node, struct raft_entry_id id)
{
    (void)node;
    (void)id;
    return true;
}

/* -- */

/* Nothing was taken yet, and it is time. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 5000,
        .standing = STANDING_MEMBER,
        .last_applied = APPLIED,
    };
    published = APPLIED;
    is_config_applied = true;
    sm = sm_new();
}

static void teardown(void)
{
    if (asked != NULL) {
        snap_job_free(asked);
    }
    sm_free(sm);
}

static void turn(void)
{
    taking_turn(&taking, &context, &noted, sm, NULL);
}

static bool come_back(enum rk_status status)
{
    asked->status = status;
    asked->offset = 77;
    const bool is_there = taking_done(&taking, &context, asked, NULL);
    snap_job_free(asked);
    asked = NULL;
    return is_there;
}

static void hold(raft_index index, uint64_t size)
{
    noted_hold(&noted,
               &(struct snap_info){.ref = {.id = {.term = TERM, .index = index}, .size = size}});
}

START_TEST(one_is_taken_of_what_is_applied)
{
    turn();
    ck_assert_int_eq(asked->type, SNAP_TAKE);
    ck_assert_uint_eq(asked->info.ref.id.index, APPLIED);
    ck_assert_uint_eq(asked->info.ref.id.term, TERM);
    ck_assert_uint_eq(asked->info.chain, CHAIN);
    ck_assert_uint_eq(asked->info.config_index, CONFIG_INDEX);
    ck_assert_uint_eq(taking.root_version, asked->root.version);
    turn(); /* one at a time */
    ck_assert(come_back(RK_OK));
}
END_TEST

START_TEST(next_is_taken_after_so_many_entries)
{
    hold(APPLIED - ENTRIES + 1, 0);
    turn();
    ck_assert_ptr_null(asked);
    context.last_applied = published = APPLIED + 1;
    turn();
    ck_assert_ptr_nonnull(asked);
}
END_TEST

/* So many bytes as it would take itself, at least. */
START_TEST(next_is_taken_after_so_many_bytes)
{
    hold(APPLIED - 1, TAKING_BYTES + 1);
    taking_applied(&taking, TAKING_BYTES);
    turn();
    ck_assert_ptr_null(asked);
    taking_applied(&taking, 1);
    turn();
    ck_assert_ptr_nonnull(asked);
    ck_assert_uint_eq(taking.applied_bytes, 0);
}
END_TEST

START_TEST(one_is_taken_when_it_is_asked_for_once_there_is_something_new)
{
    hold(APPLIED, 0);
    taking_ask(&taking);
    turn();
    ck_assert_ptr_null(asked);
    context.last_applied = published = APPLIED + 1;
    turn();
    ck_assert(come_back(RK_OK));
    turn(); /* once */
    ck_assert_ptr_null(asked);
}
END_TEST

START_TEST(none_is_taken_of_a_state_that_is_not_whole)
{
    published = APPLIED - 1;
    turn();
    ck_assert_ptr_null(asked);
    published = APPLIED;
    is_config_applied = false;
    turn();
    ck_assert_ptr_null(asked);
    is_config_applied = true;
    context.standing = STANDING_REFUSED;
    turn();
    ck_assert_ptr_null(asked);
}
END_TEST

START_TEST(none_is_taken_while_another_is_noted_down_or_there_is_no_place)
{
    noted.is_noting = true;
    turn();
    ck_assert_ptr_null(asked);
    noted.is_noting = false;
    for (uint32_t i = 0; i < LOG_SNAPSHOTS_MAX; i++) {
        hold(1 + i, 0);
    }
    turn();
    ck_assert_ptr_null(asked);
}
END_TEST

START_TEST(without_room_it_is_tried_again_later)
{
    turn();
    ck_assert(!come_back(RK_FULL));
    context.now_ms += TAKING_RETRY_MS - 1;
    turn();
    ck_assert_ptr_null(asked);
    context.now_ms++;
    turn();
    ck_assert_ptr_nonnull(asked);
}
END_TEST

/* Each ends the node. */
START_TEST(one_that_fails_ends_the_node)
{
    end_status = _i == 0 ? RK_IO : RK_DIFFERS;
    turn();
    (void)come_back(end_status);
}
END_TEST

TEST_SUITE(taking)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, one_is_taken_of_what_is_applied);
    tcase_add_test(tcase, next_is_taken_after_so_many_entries);
    tcase_add_test(tcase, next_is_taken_after_so_many_bytes);
    tcase_add_test(tcase, one_is_taken_when_it_is_asked_for_once_there_is_something_new);
    tcase_add_test(tcase, none_is_taken_of_a_state_that_is_not_whole);
    tcase_add_test(tcase, none_is_taken_while_another_is_noted_down_or_there_is_no_place);
    tcase_add_test(tcase, without_room_it_is_tried_again_later);
    tcase_add_loop_exit_test(tcase, one_that_fails_ends_the_node, ENDED, 0, 2);
}
