/* Committed entries on their way into the state, and what readers see of it. */
#include "node/consensus/apply.h"

#include <check.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/propose/leader.h"
#include "node/propose/levels.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, TERM = 5, FIRST = 11, ENDED = 9, TURNED_US = 77 };

static struct options options = {.feature_level_max = RK_FEATURE_LEVEL_MAX};
static struct node_context context;
static struct node_applier applier;
static struct sm *sm;
static struct tail tail;
static struct root_board *board;
static struct completions completions;
static struct waits waits;
static struct node_peers peers;
static struct disk_job *asked; /* of the disk */
static raft_index heard;       /* the others, of this entry */
static uint64_t committed_us;  /* and when it was committed */
static raft_index reported;    /* to the core */
static raft_index match_index; /* of the follower */
static uint64_t now_us;
static uint64_t look_us; /* so much later it is at each look at the clock */
static bool is_readable;
static enum rk_status end_status; /* with which the process is to end */

/* -- what the part asks of the others -- */

uint64_t rk_monotonic_us(void)
{
    now_us += look_us;
    return now_us;
}

uint64_t rk_monotonic_ms(void)
{
    return now_us / 1000;
}

uint64_t rk_boottime_ms(void)
{
    return now_us / 1000;
}

uint64_t rk_wall_ms(void)
{
    return 1;
}

uint64_t rk_random_u64(void)
{
    return 1;
}

void node_end(struct node *node, enum rk_status status, const char *event, raft_index index)
{
    (void)node;
    (void)event;
    ck_assert_int_eq(status, end_status);
    ck_assert_uint_le(index, context.last_applied + 1);
    _exit(ENDED);
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    (void)node;
    ck_assert_ptr_null(asked);
    asked = job;
}

void node_entry_applied(struct node *node, const struct rk_frame *frame,
                        uint64_t entry_committed_us, struct sm_result *result)
{
    (void)node;
    ck_assert_uint_eq(frame->index, context.last_applied);
    ck_assert_uint_eq(frame->index, result->index);
    heard = frame->index;
    committed_us = entry_committed_us;
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    (void)node;
    ck_assert_int_eq(event->type, RAFT_EVENT_APPLIED);
    reported = context.view.last_applied = event->index;
    return RK_OK;
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    ck_assert_uint_eq(id, OTHER);
    ret->match_index = match_index;
    return RK_OK;
}

void node_status_changed(struct node *node)
{
    (void)node;
}

bool node_feature_is_readable(const struct node *node)
{
    (void)node;
    return is_readable;
}

uint64_t node_snapshot_oldest_version(const struct node *node)
{
    (void)node;
    return UINT64_MAX;
}

void http_server_complete_many(struct http_server *server, const struct http_completion *items,
                               uint32_t count)
{
    (void)server;
    (void)items;
    (void)count;
}

#ifdef RK_TEST_HOOKS
struct rk_bytes node_hook_command(struct node *node, struct rk_bytes command)
{
    (void)node;
    return command;
}
#endif

/* -- */

/* A snapshot stands for all before FIRST. */
static void setup(void)
{
    const struct raft_entry_id last = {.term = TERM - 1, .index = FIRST - 1};

    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .membership = {.members_count = 2},
        .view = {.role = RAFT_LEADER, .commit_index = last.index, .last_applied = last.index},
    };
    sm = sm_new();
    board = root_board_new(1);
    peers = (struct node_peers){.count = 1, .items = {{.id = OTHER}}};
    waits_open(&waits, &completions);
    tail_init(&tail, last, 0);
    applier = (struct node_applier){
        .around = {.sm = &sm, .tail = &tail, .board = board, .waits = &waits, .peers = &peers},
        .published = last.index};
    apply_set(&applier, &context, last, 0);
    is_readable = true;
}

static void teardown(void)
{
    if (asked != NULL) {
        disk_job_free(asked);
    }
    waits_close(&waits);
    tail_done(&tail);
    root_board_free(board);
    sm_free(sm);
}

/* Puts `size` bytes as the value of "k". */
static void encode_put(uint32_t size, struct rk_buf *frame)
{
    static const uint8_t value[1 << 20];
    const struct sm_command put = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = {.data = (const uint8_t *)"k", .size = 1},
                .value = {.data = value, .size = size}},
    };

    const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(&put, frame);
    rk_frame_end(frame, begin);
}

static void seal(struct rk_buf *frame, raft_index index)
{
    (void)rk_frame_seal(frame->data, (uint32_t)frame->size,
                        &(struct rk_frame_place){.term = TERM, .index = index});
}

static void append_frame(struct rk_buf *frame)
{
    seal(frame, tail.last + 1);
    struct block *block = block_take(frame);
    const struct tail_entry entry = {
        .term = TERM,
        .frame = {.data = block->data, .size = (uint32_t)block->size},
        .block = block,
    };
    tail_append(&tail, &entry);
    block_unref(block);
}

static void append(uint32_t count, uint32_t size)
{
    for (uint32_t i = 0; i < count; i++) {
        struct rk_buf frame;
        rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
        encode_put(size, &frame);
        append_frame(&frame);
    }
}

static void turn(void)
{
    apply_turn(&applier, &context, NULL);
}

static struct sm_root published(void)
{
    const struct sm_root root = *root_acquire(board, 0);

    root_release(board, 0);
    return root;
}

START_TEST(what_is_committed_is_applied_and_seen)
{
    append(3, 10);
    context.view.commit_index = FIRST + 1;
    turn();
    ck_assert_uint_eq(context.last_applied, FIRST + 1);
    ck_assert_uint_eq(heard, FIRST + 1);
    ck_assert_uint_eq(published().last_applied, FIRST + 1);
    ck_assert_uint_eq(published().last_term, TERM);
}
END_TEST

START_TEST(configuration_makes_the_cluster_firm)
{
    struct rk_buf frame;

    rk_buf_init(&frame, 4096);
    rk_frame_end(&frame, rk_frame_begin(&frame, RAFT_ENTRY_CONFIG));
    append_frame(&frame);
    turn();
    ck_assert(!context.is_firm);
    context.view.commit_index = FIRST;
    turn();
    ck_assert(context.is_firm);
    ck_assert_uint_eq(heard, FIRST);
}
END_TEST

START_TEST(turn_of_large_entries_ends_in_time)
{
    append(3, 64 << 10);
    context.view.commit_index = tail.last;
    look_us = NODE_APPLY_TURN_US + 1;
    turn();
    ck_assert_uint_eq(context.last_applied, FIRST);
    ck_assert(apply_is_due(&applier));
    look_us = 0;
    turn();
    ck_assert_uint_eq(context.last_applied, tail.last);
}
END_TEST

/* -- from the disk: FIRST and the one after it have left memory -- */

static void ask(void)
{
    append(4, 10);
    tail_done(&tail);
    tail_init(&tail, (struct raft_entry_id){.term = TERM, .index = FIRST + 1}, 0);
    append(1, 10);
    context.view.commit_index = tail.last;
    turn();
}

static void come(enum rk_status status)
{
    struct disk_job *job = asked;

    asked = NULL;
    job->status = status;
    rk_buf_init(&job->frames, 1 << 16);
    for (raft_index i = job->first; i <= job->last; i++) {
        struct rk_buf frame;
        rk_buf_init(&frame, 4096);
        encode_put(10, &frame);
        seal(&frame, i);
        rk_buf_append(&job->frames, frame.data, (uint32_t)frame.size);
        rk_buf_done(&frame);
    }
    apply_read(&applier, &context, job, TURNED_US, NULL);
    disk_job_free(job);
}

START_TEST(entries_that_left_memory_are_asked_of_the_disk_once)
{
    ask();
    ck_assert_ptr_nonnull(asked);
    ck_assert_int_eq(asked->type, DISK_READ);
    ck_assert_uint_eq(asked->first, FIRST);
    ck_assert_uint_eq(asked->last, FIRST + 1);
    turn();
    come(RK_OK);
    ck_assert_uint_eq(heard, FIRST + 1);
    ck_assert_uint_eq(committed_us, TURNED_US);
    turn();
    ck_assert_uint_eq(context.last_applied, FIRST + 2);
    ck_assert_ptr_null(asked);
}
END_TEST

START_TEST(entries_that_a_snapshot_has_overtaken_are_dropped)
{
    ask();
    apply_set(&applier, &context, (struct raft_entry_id){.term = TERM, .index = FIRST + 1}, 0);
    come(RK_OK);
    ck_assert_uint_eq(heard, 0);
    ck_assert_uint_eq(context.last_applied, FIRST + 1);
}
END_TEST

/* -- the core and memory -- */

static void apply_large(void)
{
    append(4, 1 << 19);
    context.view.commit_index = context.view.durable_index = tail.last;
    turn();
    apply_report(&applier, &context, NULL);
}

START_TEST(core_hears_how_far_this_node_is)
{
    apply_report(&applier, &context, NULL);
    ck_assert_uint_eq(reported, 0);
    apply_large();
    ck_assert_uint_eq(reported, tail.last);
}
END_TEST

START_TEST(leader_keeps_in_memory_what_a_follower_lacks)
{
    match_index = FIRST - 1;
    apply_large();
    ck_assert_uint_eq(tail.first, FIRST);
    match_index = tail.last;
    apply_large();
    ck_assert_uint_gt(tail.first, FIRST);
}
END_TEST

/* -- the node ends: each of these with ENDED -- */

START_TEST(entry_that_cannot_be_read_ends_the_node)
{
    append(1, 10);
    tail.slots[FIRST & (tail.slots_count - 1)].frame.size--;
    context.view.commit_index = FIRST;
    end_status = RK_CORRUPT;
    turn();
}
END_TEST

/* Others apply it, so it may not be skipped. */
START_TEST(pitfall_141_unknown_command_ends_the_node)
{
    struct rk_buf frame;

    rk_buf_init(&frame, 4096);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_COMMAND);
    rk_buf_append_text(&frame, "\xff");
    rk_frame_end(&frame, begin);
    append_frame(&frame);
    context.view.commit_index = FIRST;
    end_status = RK_CORRUPT;
    turn();
}
END_TEST

START_TEST(pitfall_141_state_of_a_newer_version_ends_the_node)
{
    append(1, 10);
    context.view.commit_index = FIRST;
    is_readable = false;
    end_status = RK_BEHIND;
    turn();
}
END_TEST

START_TEST(entries_that_the_disk_cannot_give_end_the_node)
{
    ask();
    end_status = RK_IO;
    come(RK_IO);
}
END_TEST

TEST_SUITE(apply)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_is_committed_is_applied_and_seen);
    tcase_add_test(tcase, configuration_makes_the_cluster_firm);
    tcase_add_test(tcase, turn_of_large_entries_ends_in_time);
    tcase_add_test(tcase, entries_that_left_memory_are_asked_of_the_disk_once);
    tcase_add_test(tcase, entries_that_a_snapshot_has_overtaken_are_dropped);
    tcase_add_test(tcase, core_hears_how_far_this_node_is);
    tcase_add_test(tcase, leader_keeps_in_memory_what_a_follower_lacks);
    tcase_add_exit_test(tcase, entry_that_cannot_be_read_ends_the_node, ENDED);
    tcase_add_exit_test(tcase, pitfall_141_unknown_command_ends_the_node, ENDED);
    tcase_add_exit_test(tcase, pitfall_141_state_of_a_newer_version_ends_the_node, ENDED);
    tcase_add_exit_test(tcase, entries_that_the_disk_cannot_give_end_the_node, ENDED);
}
