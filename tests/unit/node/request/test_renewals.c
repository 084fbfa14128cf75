/* The queue of TTL updates: batching, confirmation of leadership, and hand-back. The rest of the node is faked. */
#include "node/request/renewals.h"

#include "node/request/acl_reset.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { TERM = 3, LAST_APPLIED = 77 };

static struct renewals renewals;
static struct node_context context;
static struct sm *sm;
static struct client_request clients[4];

/* The behaviour of the fakes, and the calls that they have received. */
static struct fakes {
    uint64_t next_round;
    uint64_t confirmed_round;
    bool needs_entry;
    enum sm_reason reason;
    enum rk_status proposal_status;

    uint32_t renewed, proposed, flushed, requeued, retried, completed, bootstraps;
    enum rk_status status;
    struct sm_result result;
} fakes;

uint64_t reads_want_round(struct node_reads *reads)
{
    (void)reads;
    return fakes.next_round;
}

bool reads_round_is_over(const struct node_reads *reads, uint64_t number)
{
    (void)reads;
    return number <= fakes.confirmed_round;
}

bool check_expiry_renew(struct check_expiry *expiry, const struct node_context *current,
                        const struct sm *state, const struct sm_command_check *heartbeat,
                        enum sm_reason *ret_reason)
{
    quick_assert(expiry == NULL && current == &context && state == sm &&
                 *heartbeat->id.data == 'c');
    fakes.renewed++;
    *ret_reason = fakes.reason;
    return fakes.needs_entry;
}

bool acl_reset_admits(const struct options *options, const struct sm *state, struct rk_buf *frame,
                      struct sm_result *ret)
{
    quick_assert(options == NULL && state == sm && frame->size > 0);
    fakes.bootstraps++;
    ret->reason = fakes.reason;
    return fakes.needs_entry;
}

enum rk_status proposals_add(struct proposals *proposals, const struct node_context *current,
                             struct rk_buf *frame, struct origin origin, struct node *node)
{
    quick_assert(proposals == NULL && current == &context && node == NULL);
    quick_assert(renewal_is(frame) && origin.type != ORIGIN_NOBODY);
    fakes.proposed++;
    return fakes.proposal_status;
}

void proposals_flush(struct proposals *proposals, const struct node_context *current,
                     struct node *node)
{
    quick_assert(proposals == NULL && current == &context && node == NULL);
    fakes.flushed = fakes.proposed;
}

void origin_done(struct origin origin, enum rk_status status, struct sm_result *result,
                 struct node *node)
{
    quick_assert(origin.type != ORIGIN_NOBODY && node == NULL);
    fakes.completed++;
    fakes.status = status;
    fakes.result = result != NULL ? *result : (struct sm_result){.index = 0};
}

void node_writes_add(struct node *node, struct client_request *request)
{
    quick_assert(node == NULL && request >= clients);
    fakes.requeued++;
}

void node_retry_later(struct node *node)
{
    (void)node;
    fakes.retried++;
}

static void setup(void)
{
    renewals = (struct renewals){.count = 0};
    fakes = (struct fakes){.next_round = 1};
    context = (struct node_context){.now_ms = 1000,
                                    .last_applied = LAST_APPLIED,
                                    .membership = {.members_count = 3},
                                    .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}}};
    sm = sm_new();
}

static void teardown(void)
{
    renewals_stop(&renewals, NULL);
    ck_assert(renewals_are_idle(&renewals) && renewals.count == 0);
    for (size_t i = 0; i < sizeof(clients) / sizeof(clients[0]); i++) {
        rk_buf_done(&clients[i].frame);
    }
    sm_free(sm);
}

/* `client` is NULL for an update that another member has forwarded. */
static enum rk_status add_as(const struct sm_command *wrapper, const struct sm_command *command,
                             struct client_request *client)
{
    const struct origin origin = {.type = client != NULL ? ORIGIN_CLIENT : ORIGIN_FORWARD,
                                  .client = client};
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t offset = rk_frame_begin(&frame, RAFT_ENTRY_COMMAND);
    if (wrapper != NULL) {
        sm_command_encode(wrapper, &frame);
    }
    sm_command_encode(command, &frame);
    rk_frame_end(&frame, offset);
    const enum rk_status status = renewals_add(&renewals, &context, sm, &frame, origin);
    quick_assert((frame.size == 0) == (status == RK_OK));
    rk_buf_done(&frame);
    return status;
}

static enum rk_status add_guarded(const struct sm_command *wrapper, struct client_request *client)
{
    const struct sm_command update = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {.status = REGISTRY_PASSING, .node = bytes_of("h"), .id = bytes_of("c")}};

    return add_as(wrapper, &update, client);
}

static void add(struct client_request *client)
{
    quick_assert(add_guarded(NULL, client) == RK_OK);
}

static void confirm(void)
{
    fakes.confirmed_round = fakes.next_round++;
    renewals_turn(&renewals, &context, sm, NULL);
}

START_TEST(larger_batch_delays_the_next_one_longer)
{
    static const uint64_t delays_ms[] = {0, 2, 6, 10, 10};

    renewals_send(&renewals, &context, NULL);
    ck_assert_uint_eq(renewals_deadline_ms(&renewals, &context), UINT64_MAX);
    for (int i = 0; i < _i; i++) {
        renewals_gather(&renewals, &clients[i]);
    }
    ck_assert(!renewals_are_idle(&renewals));
    renewals_send(&renewals, &context, NULL);
    ck_assert_int_eq(fakes.requeued, _i);

    renewals_gather(&renewals, &clients[0]);
    ck_assert_uint_eq(renewals_deadline_ms(&renewals, &context), 1000 + delays_ms[_i]);
    context.now_ms += delays_ms[_i] - 1;
    renewals_send(&renewals, &context, NULL);
    ck_assert_int_eq(fakes.requeued, _i);
    context.now_ms++;
    renewals_send(&renewals, &context, NULL);
    ck_assert_int_eq(fakes.requeued, _i + 1);
}
END_TEST

START_TEST(update_is_acknowledged_only_after_a_later_round)
{
    add(&clients[0]);
    ck_assert_uint_eq(fakes.renewed, 1);
    renewals_turn(&renewals, &context, sm, NULL);
    ck_assert(fakes.completed == 0 && !renewals_are_idle(&renewals));
    ck_assert_uint_eq(renewals_deadline_ms(&renewals, &context), UINT64_MAX);

    fakes.confirmed_round = fakes.next_round++;
    add(NULL);
    ck_assert_uint_eq(renewals_deadline_ms(&renewals, &context), context.now_ms);
    renewals_turn(&renewals, &context, sm, NULL);
    ck_assert(fakes.completed == 1 && fakes.status == RK_OK && fakes.renewed == 3);
    ck_assert(fakes.result.accepted && fakes.result.index == LAST_APPLIED);

    fakes.reason = SM_CHECK_UNKNOWN;
    confirm();
    ck_assert(fakes.completed == 2 && fakes.proposed == 0 && renewals_are_idle(&renewals));
    ck_assert(!fakes.result.accepted && fakes.result.reason == SM_CHECK_UNKNOWN);
}
END_TEST

START_TEST(update_that_changes_the_check_is_proposed)
{
    static const enum rk_status statuses[] = {RK_OK, RK_BUSY, RK_NOT_LEADER};

    fakes.needs_entry = true;
    fakes.proposal_status = statuses[_i];
    add(&clients[0]);
    confirm();
    ck_assert_uint_eq(fakes.flushed, 1);
    ck_assert_uint_eq(fakes.completed, statuses[_i] == RK_BUSY);
    ck_assert(fakes.completed == 0 || fakes.status == RK_BUSY);
    ck_assert_uint_eq(fakes.requeued, statuses[_i] == RK_NOT_LEADER);
    ck_assert_uint_eq(fakes.retried, fakes.requeued);
}
END_TEST

START_TEST(lost_leadership_hands_updates_back)
{
    add(&clients[0]);
    add(NULL);
    if (_i == 0) {
        context.view.role = RAFT_FOLLOWER;
    } else {
        context.view.hard_state.term++;
    }
    renewals_turn(&renewals, &context, sm, NULL);
    ck_assert(fakes.requeued == 1 && fakes.retried > 0 && renewal_is(&clients[0].frame));
    ck_assert(fakes.completed == 1 && fakes.status == RK_NOT_LEADER);
}
END_TEST

START_TEST(stop_hands_everything_back)
{
    renewals_gather(&renewals, &clients[0]);
    add(&clients[1]);
    add(&clients[2]);
    renewals_stop(&renewals, NULL);
    ck_assert_uint_eq(fakes.requeued, 3);
}
END_TEST

START_TEST(unauthorized_update_renews_nothing)
{
    const bool is_allowed = _i == 1;
    const struct sm_command wrapper = {
        .type = SM_COMMAND_GUARDED,
        .guarded = {.accessor = acl_anonymous_id, .allows_by_default = is_allowed}};

    ck_assert_int_eq(add_guarded(&wrapper, NULL), RK_OK);
    confirm();
    ck_assert_uint_eq(fakes.renewed, is_allowed ? 2 : 0);
    ck_assert(fakes.completed == 1 && fakes.proposed == 0);
    ck_assert_int_eq(fakes.result.reason, is_allowed ? SM_DONE : SM_DENIED);
}
END_TEST

START_TEST(bootstrap_is_proposed_only_if_it_is_admitted)
{
    static const uint8_t empty[2 * ACL_FIELDS_COUNT];
    const struct rk_bytes record = {.data = empty, .size = sizeof(empty)};
    const struct sm_command bootstrap = {
        .type = SM_COMMAND_ACL_BOOTSTRAP,
        .acl = {.table = ACL_TOKENS, .record = record, .management = record}};

    fakes.needs_entry = _i == 1;
    ck_assert_int_eq(add_as(NULL, &bootstrap, NULL), RK_OK);
    confirm();
    ck_assert(fakes.bootstraps == 1 && fakes.renewed == 0);
    ck_assert_int_eq(fakes.proposed, _i);
}
END_TEST

START_TEST(queue_and_work_per_iteration_are_limited)
{
    for (int i = 0; i < RENEWALS_MAX; i++) {
        add(NULL);
    }
    ck_assert_int_eq(add_guarded(NULL, NULL), RK_BUSY);
    confirm();
    ck_assert_uint_eq(fakes.completed, RENEWALS_TURN_MAX);
    add(NULL);
}
END_TEST

TEST_SUITE(renewals)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, larger_batch_delays_the_next_one_longer, 1, 5);
    tcase_add_test(tcase, update_is_acknowledged_only_after_a_later_round);
    tcase_add_loop_test(tcase, update_that_changes_the_check_is_proposed, 0, 3);
    tcase_add_loop_test(tcase, lost_leadership_hands_updates_back, 0, 2);
    tcase_add_test(tcase, stop_hands_everything_back);
    tcase_add_loop_test(tcase, unauthorized_update_renews_nothing, 0, 2);
    tcase_add_loop_test(tcase, bootstrap_is_proposed_only_if_it_is_admitted, 0, 2);
    tcase_add_test(tcase, queue_and_work_per_iteration_are_limited);
}
