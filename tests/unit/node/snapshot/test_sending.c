/* Tests of snapshot/sending.c: the leader sends its snapshot of entry 1 to n3. */
#include "base/log.h"
#include "unit/node/snapshot/snapshot_support.h"

static struct peer *peer;

static void exchange_heartbeat(void)
{
    fixture_wait(50);
    fixture_reply("/raft/append", "n3",
                  &(struct raft_message){.type = RAFT_HEARTBEAT_RESPONSE, .term = 1});
}

/* The log of n3 is empty and the leader's is compacted, so the core offers the snapshot. */
static void setup(void)
{
    open_leader();
    peer = fixture_peer("n3");
    write_snapshot();
    finish_recording();
    while (fixture_post_to("/raft/append", "n3") != NULL) {
        fixture_lose(fixture_post_to("/raft/append", "n3"), RK_UNKNOWN);
    }
    consensus_report_unreachable(&fixture.node->consensus);
    exchange_heartbeat();
}

static struct fixture_post *in_flight(void)
{
    return fixture_post_to("/raft/snapshot", "n3");
}

static struct wire_snapshot request(void)
{
    struct wire_snapshot decoded;
    const char *reason = NULL;

    ck_assert_ptr_nonnull(in_flight());
    ck_assert_int_eq(in_flight()->class, LINK_SNAPSHOT);
    ck_assert_uint_eq(in_flight()->timeout_ms, SENDING_TIMEOUT_MS);
    ck_assert_int_eq(wire_decode_snapshot(rk_buf_bytes(&in_flight()->body), &decoded, &reason),
                     RK_OK);
    return decoded;
}

static struct wire_snapshot_answer progress(uint64_t offset)
{
    return (struct wire_snapshot_answer){.envelope = fixture_envelope(peer),
                                         .term = 1,
                                         .sequence = request().sequence,
                                         .offset = offset};
}

static void respond_with_status(struct wire_snapshot_answer response, uint32_t http_status)
{
    struct fixture_post *post = in_flight();
    struct rk_buf body;

    rk_buf_init(&body, BODY_MAX);
    wire_encode_snapshot_answer(&response, &body);
    post->is_answered = true;
    node_link_result(fixture.node, &(struct link_result){.cookie = post->cookie,
                                                         .status = RK_OK,
                                                         .http_status = http_status,
                                                         .body = rk_buf_bytes(&body)});
    rk_buf_done(&body);
}

static void report_progress(uint64_t offset)
{
    respond_with_status(progress(offset), 200);
}

static void report_final(bool is_accepted)
{
    struct wire_snapshot_answer response = progress(0);

    response.is_over = true;
    response.accepted = is_accepted;
    response.match = is_accepted ? 1 : 0;
    respond_with_status(response, 200);
}

static void read_chunk(size_t size)
{
    memset(rk_buf_extend(&snap_job(SNAP_PIECE)->bytes, size), 0, size);
    finish_snap_job(SNAP_PIECE, RK_OK);
}

static void offer(struct peer *to, raft_index index, uint64_t sequence)
{
    const struct snapshot_offer offered = {
        .to = to->id, .term = 1, .sequence = sequence, .id = {.term = 1, .index = index}};

    sending_begin(&snaps->env, to, &offered);
}

static struct raft_peer_view core_view(void)
{
    struct raft_peer_view view;

    ck_assert_int_eq(raft_peer_view(context->raft, peer->id, &view), RK_OK);
    return view;
}

/* The transfer has ended, and the core learns of it in the next iteration. */
static void expect_failure(void)
{
    ck_assert(!peer->sending.is_active);
    ck_assert_uint_eq(core_view().snapshot_index, 1);
    ck_assert_uint_eq(sending_deadline_ms(&snaps->env), context->now_ms);
    turn();
    ck_assert_uint_eq(core_view().snapshot_index, 0);
    ck_assert_uint_eq(sending_deadline_ms(&snaps->env), UINT64_MAX);
}

START_TEST(transfer_resumes_at_the_offset_that_the_peer_reports)
{
    struct membership membership;

    ck_assert_uint_eq(request().piece.size, 0);
    report_progress(1000);
    ck_assert_uint_eq(snap_job(SNAP_PIECE)->offset, 1000);
    read_chunk(5);
    const struct wire_snapshot sent = request();
    ck_assert(sent.offset == 1000 && sent.piece.size == 5);
    ck_assert(sent.envelope.to == peer->id && sent.term == 1);
    ck_assert(sent.last.index == 1 && sent.size == FILE_SIZE && sent.digest == FILE_DIGEST);
    ck_assert_int_eq(membership_decode(sent.config, &membership), RK_OK);
    ck_assert_uint_eq(membership.members_count, 3);
}
END_TEST

START_TEST(chunks_are_rate_limited)
{
    fixture.options.snapshot_rate = 100000;
    report_progress(0);
    read_chunk(1000);
    report_progress(1000);
    ck_assert_uint_eq(snap_jobs(SNAP_PIECE), 0);
    ck_assert_uint_eq(sending_deadline_ms(&snaps->env), context->now_ms + 10);
    fixture_advance(10);
    turn();
    ck_assert_uint_eq(snap_job(SNAP_PIECE)->offset, 1000);
}
END_TEST

START_TEST(peer_with_the_whole_file_is_polled_until_it_accepts)
{
    report_progress(FILE_SIZE);
    report_progress(FILE_SIZE);
    ck_assert_ptr_null(in_flight());
    fixture_advance(SENDING_POLL_MS);
    turn();
    report_final(true);
    ck_assert_uint_eq(core_view().match_index, 1);
    ck_assert(!peer->sending.is_active);
    ck_assert_uint_eq(sending_deadline_ms(&snaps->env), UINT64_MAX);
}
END_TEST

/* The core repeats its offer if a transfer makes no progress for some election timeouts. */
START_TEST(progress_keeps_the_offer_alive)
{
    const uint64_t sequence = request().sequence;

    for (uint32_t i = 0; i < 40; i++) {
        fixture_advance(fixture.options.election_timeout_ms / 4);
        exchange_heartbeat();
        turn();
        report_progress(FILE_SIZE);
    }
    ck_assert_uint_eq(peer->sending.sequence, sequence);
}
END_TEST

START_TEST(lost_request_fails_the_transfer)
{
    fixture_lose(in_flight(), RK_UNKNOWN);
    expect_failure();
}
END_TEST

START_TEST(invalid_response_fails_the_transfer)
{
    struct wire_snapshot_answer response = progress(0);

    if (_i == 1) {
        response.offset = FILE_SIZE + 1;
    } else if (_i == 2) {
        response.envelope = fixture_envelope(fixture_peer("n2"));
    } else if (_i == 3) {
        response.term = NODE_TERM_MAX + 1;
    } else if (_i == 4) {
        response.envelope.cluster_low++;
    }
    respond_with_status(response, _i == 0 ? 403 : 200);
    expect_failure();
}
END_TEST

/* The transport cannot send to a peer that is not in its table. */
START_TEST(request_that_cannot_be_sent_fails_the_transfer)
{
    static struct peer unknown = {.id = 99};

    offer(&unknown, 1, 1);
    ck_assert(unknown.sending.is_failed_due);
    ck_assert(!unknown.sending.is_active && !unknown.sending.is_busy);
}
END_TEST

START_TEST(unreadable_file_is_an_error_unless_a_newer_snapshot_replaced_it)
{
    const uint64_t errors = rk_log_count(RK_LOG_ERROR);

    report_progress(0);
    snaps->list.count = (uint32_t)_i;
    snap_job(SNAP_PIECE)->status = RK_NOT_FOUND;
    sending_read(&snaps->env, snap_job(SNAP_PIECE));
    expect_failure();
    ck_assert_uint_eq(rk_log_count(RK_LOG_ERROR) - errors, (uint64_t)_i);
}
END_TEST

START_TEST(file_that_fails_authentication_is_not_sent_again_at_once)
{
    const uint64_t due_ms = context->now_ms + SENDING_REFUSED_MS;

    report_progress(0);
    snap_job(SNAP_PIECE)->status = RK_CORRUPT;
    sending_read(&snaps->env, snap_job(SNAP_PIECE));
    turn();
    exchange_heartbeat(); /* the core repeats its offer */
    turn();
    ck_assert_ptr_null(in_flight());
    ck_assert_uint_eq(sending_deadline_ms(&snaps->env), due_ms);
}
END_TEST

START_TEST(offer_of_a_removed_snapshot_fails)
{
    offer(peer, 7, 3);
    expect_failure();
}
END_TEST

START_TEST(pitfall_71_transfer_that_holds_back_too_much_of_the_log_fails)
{
    context->view.last.index = 1 + compaction_lag_max(&snaps->env);
    report_progress(FILE_SIZE);
    ck_assert(peer->sending.is_active);
    context->view.last.index = 2 + compaction_lag_max(&snaps->env);
    report_progress(FILE_SIZE);
    expect_failure();
}
END_TEST

START_TEST(response_to_the_previous_offer_is_ignored)
{
    const uint64_t sequence = request().sequence;

    offer(peer, 1, sequence + 1);
    ck_assert_uint_eq(request().sequence, sequence); /* only one request is in flight */
    report_progress(1000);
    ck_assert_uint_eq(snap_jobs(SNAP_PIECE), 0);
    ck_assert_uint_eq(request().sequence, sequence + 1);
}
END_TEST

START_TEST(former_leader_stops_sending)
{
    report_progress(FILE_SIZE);
    report_progress(FILE_SIZE);
    fixture_advance(SENDING_POLL_MS);
    context->view.role = RAFT_FOLLOWER;
    turn();
    ck_assert_ptr_null(in_flight());
    ck_assert(!peer->sending.is_active);
}
END_TEST

START_TEST(backoff_doubles_while_the_peer_rejects_the_snapshot)
{
    static const uint64_t waits_ms[] = {1000, 2000, 4000, 8000, 16000, 30000, 30000};

    for (size_t i = 0; i < sizeof(waits_ms) / sizeof(waits_ms[0]); i++) {
        const uint64_t due_ms = context->now_ms + waits_ms[i];
        report_final(false);
        exchange_heartbeat(); /* the core repeats its offer */
        turn();
        ck_assert_ptr_null(in_flight());
        ck_assert_uint_eq(sending_deadline_ms(&snaps->env), due_ms);
        fixture_advance(due_ms - context->now_ms);
        turn();
        report_progress(FILE_SIZE);
    }
    report_final(true);
    ck_assert(peer->snapshot_retry_ms == 0 && peer->snapshots_refused == 0);
}
END_TEST

/* The chunk is in flight on a slow link, or waits for the rate limit. */
START_TEST(slow_chunk_keeps_the_offer_alive)
{
    const uint64_t sequence = request().sequence;

    fixture.options.snapshot_rate = 100;
    report_progress(0);
    read_chunk(1000);
    if (_i == 1) {
        report_progress(1000);
    }
    for (uint32_t i = 0; i < 20; i++) {
        fixture_advance(fixture.options.election_timeout_ms / 4);
        exchange_heartbeat();
        turn();
    }
    ck_assert_uint_eq(peer->sending.sequence, sequence);
}
END_TEST

START_TEST(timeout_of_a_chunk_grows_with_the_election_timeout)
{
    report_progress(0);
    fixture.options.election_timeout_ms = 5000;
    read_chunk(1000);
    ck_assert_uint_ge(in_flight()->timeout_ms, 20000);
}
END_TEST

TEST_SUITE(sending)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, transfer_resumes_at_the_offset_that_the_peer_reports);
    tcase_add_test(tcase, chunks_are_rate_limited);
    tcase_add_test(tcase, peer_with_the_whole_file_is_polled_until_it_accepts);
    tcase_add_test(tcase, progress_keeps_the_offer_alive);
    tcase_add_test(tcase, lost_request_fails_the_transfer);
    tcase_add_loop_test(tcase, invalid_response_fails_the_transfer, 0, 5);
    tcase_add_test(tcase, request_that_cannot_be_sent_fails_the_transfer);
    tcase_add_loop_test(tcase, unreadable_file_is_an_error_unless_a_newer_snapshot_replaced_it, 0,
                        2);
    tcase_add_test(tcase, file_that_fails_authentication_is_not_sent_again_at_once);
    tcase_add_test(tcase, offer_of_a_removed_snapshot_fails);
    tcase_add_test(tcase, pitfall_71_transfer_that_holds_back_too_much_of_the_log_fails);
    tcase_add_test(tcase, response_to_the_previous_offer_is_ignored);
    tcase_add_test(tcase, former_leader_stops_sending);
    tcase_add_test(tcase, backoff_doubles_while_the_peer_rejects_the_snapshot);
    tcase_add_loop_test(tcase, slow_chunk_keeps_the_offer_alive, 0, 2);
    tcase_add_test(tcase, timeout_of_a_chunk_grows_with_the_election_timeout);
}
