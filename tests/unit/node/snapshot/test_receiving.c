/* Tests of snapshot/receiving.c: n2, the leader of term 3, sends its snapshot to this node. */
#include <stdio.h>

#include "unit/node/snapshot/snapshot_support.h"

enum { TERM = 3, INDEX = 50, CONFIG_INDEX = 7, SEQUENCE = 9, CHAIN = 99, EXCHANGES_MAX = 32 };

static struct membership membership;
static struct rk_buf config;
static struct wire_snapshot offer;
static struct http_exchange exchanges[EXCHANGES_MAX];
static struct http_exchange *latest;
static uint32_t exchanges_count;

static void setup(void)
{
    const char *const names[] = {"n1", "n2", "n3"};

    open_node();
    fixture_form();
    exchanges_count = 0;
    membership = (struct membership){.cluster = {5, 6}, .election_timeout_ms = 400};
    for (uint32_t i = 0; i < 3; i++) {
        struct member member = {.incarnation = fixture_incarnation(names[i]), .is_voter = true};
        member.id = i == 0 ? context->id : fixture_peer(names[i])->id;
        (void)snprintf(member.name, sizeof(member.name), "%s", names[i]);
        (void)snprintf(member.peer_address, sizeof(member.peer_address), "127.0.0.1:830%u", i + 1);
        ck_assert_int_eq(membership_add(&membership, &member), RK_OK);
    }
    rk_buf_init(&config, BODY_MAX);
    membership_encode(&membership, &config);
    offer = (struct wire_snapshot){
        .term = TERM,
        .last = {.term = 2, .index = INDEX},
        .config_index = CONFIG_INDEX,
        .sequence = SEQUENCE,
        .size = FILE_SIZE,
        .digest = FILE_DIGEST,
        .config = rk_buf_bytes(&config),
    };
}

static void teardown(void)
{
    for (uint32_t i = 0; i < exchanges_count; i++) {
        ck_assert_uint_le(exchanges[i].answers, 1);
        fixture_exchange_done(&exchanges[i]);
    }
    rk_buf_done(&config);
    fixture_close();
}

static void send_offer(void)
{
    struct rk_buf body;

    rk_buf_init(&body, BODY_MAX);
    wire_encode_snapshot(&offer, &body);
    ck_assert_uint_lt(exchanges_count, EXCHANGES_MAX);
    latest = &exchanges[exchanges_count++];
    fixture_request(latest, "/raft/snapshot", &body);
    rk_buf_done(&body);
}

static void send_chunk(uint64_t offset, uint32_t size)
{
    static const uint8_t bytes[FILE_SIZE];

    offer.envelope = fixture_envelope(fixture_peer("n2"));
    offer.offset = offset;
    offer.piece = (struct rk_bytes){.data = bytes, .size = size};
    send_offer();
}

static struct wire_snapshot_answer response_to(const struct http_exchange *exchange)
{
    struct wire_snapshot_answer response;
    const char *reason = NULL;

    ck_assert_uint_eq(exchange->answers, 1);
    ck_assert_uint_eq(exchange->status, 200);
    ck_assert_int_eq(wire_decode_snapshot_answer(rk_buf_bytes(&exchange->body), &response, &reason),
                     RK_OK);
    return response;
}

/* The file now has `size` bytes. */
static void finish_write(uint64_t size)
{
    snap_job(SNAP_RECEIVE)->offset = size;
    finish_snap_job(SNAP_RECEIVE, RK_OK);
}

static void receive_file(void)
{
    send_chunk(0, FILE_SIZE);
    fixture_persist(); /* the new term */
    finish_write(FILE_SIZE);
}

static void finish_build(void)
{
    struct snap_job *job = snap_job(SNAP_BUILD);

    job->sm = sm_new();
    sm_skip(job->sm, &(struct sm_place){.term = 2, .index = INDEX, .time_ms = 1234});
    job->info.chain = CHAIN;
    job->info.config_index = offer.config_index;
    job->info.membership = membership;
    finish_snap_job(SNAP_BUILD, RK_OK);
}

static void install(void)
{
    receive_file();
    finish_build();
    finish_recording();
}

/* The core no longer waits for the snapshot, and its file is deleted. */
static void expect_discarded(void)
{
    ck_assert_int_eq(snaps->receiving.state, RECEIVING_IDLE);
    ck_assert_uint_eq(context->view.installing.index, 0);
    ck_assert_uint_eq(context->last_applied, 0);
    ck_assert_ptr_null(last_disk_job(DISK_SNAPSHOT));
    turn();
    ck_assert_uint_eq(snap_job(SNAP_RETAIN)->ids_count, 0);
}

/* -- requests and responses -- */

START_TEST(response_reports_the_bytes_received)
{
    send_chunk(0, 0);
    ck_assert_uint_eq(latest->answers, 0);
    context->view.hard_state.term = TERM + 1; /* not durable, so it must not be sent */
    finish_write(1200);
    const struct wire_snapshot_answer response = response_to(latest);
    ck_assert(!response.is_over && response.term == TERM && response.sequence == SEQUENCE);
    ck_assert_uint_eq(response.offset, 1200);
    ck_assert_uint_eq(response.envelope.to, fixture_peer("n2")->id);
}
END_TEST

START_TEST(invalid_request_is_rejected)
{
    offer.envelope = fixture_envelope(fixture_peer("n2"));
    if (_i == 0) {
        offer.config = (struct rk_bytes){.data = (const uint8_t *)"?", .size = 1};
    } else if (_i == 1) {
        offer.term = NODE_TERM_MAX + 1;
    } else {
        offer.envelope.to++;
    }
    send_offer();
    ck_assert_uint_eq(latest->status, _i == 0 ? 400 : 403);
    ck_assert_uint_eq(fixture.snap_jobs_count, 0);
}
END_TEST

START_TEST(pitfall_69_duplicate_chunk_is_not_written)
{
    send_chunk(0, 1000);
    send_chunk(0, 1000);
    ck_assert(!response_to(&exchanges[0]).is_over && !response_to(latest).is_over);
    finish_write(1000);
    ck_assert_uint_eq(snaps->receiving.offset, 1000);
}
END_TEST

START_TEST(pitfall_70_chunks_of_two_snapshots_are_not_mixed)
{
    send_chunk(0, 1000);
    finish_write(1000);
    offer.digest++;
    send_chunk(1000, 1000);
    ck_assert_uint_eq(snap_job(SNAP_RECEIVE)->info.ref.digest, offer.digest);
    ck_assert_uint_eq(snaps->receiving.offset, 0);
}
END_TEST

START_TEST(next_request_completes_the_previous_one)
{
    send_chunk(0, 1000);
    finish_write(1000);
    send_chunk(1000, 1000);
    offer.sequence++;
    send_chunk(0, 0);
    ck_assert_uint_eq(response_to(&exchanges[1]).sequence, SEQUENCE);
    ck_assert_uint_eq(response_to(&exchanges[1]).offset, 1000);
}
END_TEST

START_TEST(offer_from_an_earlier_term_is_rejected_with_the_current_term)
{
    receive_file();
    offer.term--;
    offer.sequence--;
    send_chunk(0, 0);
    const struct wire_snapshot_answer response = response_to(latest);
    ck_assert(response.is_over && !response.accepted && response.term == TERM);
}
END_TEST

START_TEST(known_snapshot_is_accepted_without_a_transfer)
{
    install();
    fixture_persist();
    send_chunk(0, 1000);
    ck_assert(response_to(latest).accepted);
    ck_assert_uint_eq(snap_jobs(SNAP_RECEIVE), 0);
}
END_TEST

/* In one step, the core rejects the offer that it was waiting for and accepts the new one. */
START_TEST(last_response_of_the_core_is_sent)
{
    install();
    fixture_persist();
    offer.last.index = INDEX + 1;
    send_chunk(0, 0);
    offer.last.index = INDEX;
    send_chunk(0, 0);
    ck_assert(response_to(latest).accepted);
}
END_TEST

START_TEST(delayed_response_to_the_previous_offer_is_dropped)
{
    install(); /* the acknowledgement waits for the disk */
    offer.sequence++;
    offer.last.index++;
    send_chunk(0, 1000);
    fixture_persist();
    ck_assert_uint_eq(latest->answers, 0);
}
END_TEST

/* The write releases more responses than the consensus results can hold. */
START_TEST(pitfall_68_snapshot_is_acknowledged_when_the_new_log_is_durable)
{
    install();
    ck_assert_uint_eq(expect_disk_job(DISK_WRITE)->write.snapshot->id.index, INDEX);
    for (uint32_t i = 0; i <= CONSENSUS_SNAPSHOT_RESPONSES_MAX; i++) {
        offer.sequence++;
        send_chunk(FILE_SIZE, 0);
    }
    ck_assert_uint_eq(latest->answers, 0);
    fixture_persist();
    const struct wire_snapshot_answer response = response_to(latest);
    ck_assert(response.is_over && response.accepted && response.match == INDEX);
    for (uint32_t i = 0; i < exchanges_count; i++) {
        ck_assert_uint_eq(exchanges[i].answers, 1);
    }
}
END_TEST

/* -- failures -- */

START_TEST(full_disk_rejects_the_snapshot)
{
    send_chunk(0, 1000);
    fixture_persist();
    finish_snap_job(SNAP_RECEIVE, RK_FULL);
    ck_assert(response_to(latest).is_over && !response_to(latest).accepted);
    expect_discarded();
}
END_TEST

START_TEST(io_error_is_fatal)
{
    fixture.is_end_expected = true;
    fixture.end_status = RK_IO;
    send_chunk(0, 1000);
    finish_snap_job(SNAP_RECEIVE, RK_IO);
}
END_TEST

START_TEST(corrupt_file_is_discarded)
{
    receive_file();
    send_chunk(FILE_SIZE, 0);
    ck_assert(!response_to(latest).is_over); /* the state is being built */
    finish_snap_job(SNAP_BUILD, RK_CORRUPT);
    expect_discarded();
}
END_TEST

START_TEST(file_with_another_configuration_is_discarded)
{
    receive_file();
    if (_i == 0) {
        offer.config_index++;
    } else {
        membership.members[1].incarnation++;
    }
    finish_build();
    expect_discarded();
}
END_TEST

START_TEST(snapshot_that_is_no_longer_wanted_is_discarded)
{
    receive_file();
    snapshot_notify(&snaps->env,
                    (struct raft_event){.type = RAFT_EVENT_INSTALL_FAILED, .snapshot = offer.last});
    finish_build();
    expect_discarded();
}
END_TEST

/* -- installing -- */

START_TEST(pitfall_73_log_configuration_and_state_are_replaced_together)
{
    const struct sm *before = context->sm;
    const struct node_log *log = &fixture.node->log;

    receive_file();
    finish_build();
    ck_assert(context->sm == before && context->view.last.index == 0);
    finish_recording();
    ck_assert(context->sm != before && context->last_applied == INDEX);
    ck_assert(context->view.last.index == INDEX && context->view.base.index == INDEX);
    ck_assert(context->membership_index == CONFIG_INDEX && context->membership.members_count == 3);
    ck_assert(log->tail.last == INDEX && log->tail.chain_before == CHAIN);
    ck_assert(log->base.id.index == INDEX && log->base.chain == CHAIN);
    ck_assert_int_eq(snaps->receiving.state, RECEIVING_IDLE);
    turn();
    ck_assert_ptr_null(last_disk_job(DISK_COMPACT));
    ck_assert_uint_eq(compaction_deadline_ms(&snaps->compaction), UINT64_MAX);
}
END_TEST

START_TEST(built_snapshot_waits_while_another_is_being_recorded)
{
    struct snap_info own = snapshot_at(1);

    own.membership = membership;
    receive_file();
    snapshot_list_add(&snaps->list, &own);
    finish_build();
    ck_assert_int_eq(snaps->receiving.state, RECEIVING_BUILT);
    struct disk_job *job = take_disk_job(DISK_SNAPSHOT);
    snapshot_list_added(&snaps->list, job);
    disk_job_free(job);
    turn();
    ck_assert_uint_eq(snaps->list.recording.index, INDEX);
}
END_TEST

START_TEST(file_that_is_not_recorded_yet_is_retained)
{
    receive_file();
    snaps->receiving.has_unused_file = true;
    turn();
    ck_assert_uint_eq(snap_job(SNAP_RETAIN)->ids_count, 1);
    ck_assert_uint_eq(snap_job(SNAP_RETAIN)->ids[0].index, INDEX);
}
END_TEST

START_TEST(replaced_state_is_kept_for_its_readers)
{
    context->published_index = 1; /* forces the empty state to be published */
    fixture_apply();
    ck_assert_ptr_nonnull(root_acquire(fixture.board, 0));
    install();
    fixture_apply();
    turn();
    ck_assert_uint_eq(snap_jobs(SNAP_FREE), 0);
    root_release(fixture.board, 0);
    turn();
    ck_assert_uint_eq(snap_jobs(SNAP_FREE), 1);
}
END_TEST

TEST_SUITE(receiving)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, response_reports_the_bytes_received);
    tcase_add_loop_test(tcase, invalid_request_is_rejected, 0, 3);
    tcase_add_test(tcase, pitfall_69_duplicate_chunk_is_not_written);
    tcase_add_test(tcase, pitfall_70_chunks_of_two_snapshots_are_not_mixed);
    tcase_add_test(tcase, next_request_completes_the_previous_one);
    tcase_add_test(tcase, offer_from_an_earlier_term_is_rejected_with_the_current_term);
    tcase_add_test(tcase, known_snapshot_is_accepted_without_a_transfer);
    tcase_add_test(tcase, last_response_of_the_core_is_sent);
    tcase_add_test(tcase, delayed_response_to_the_previous_offer_is_dropped);
    tcase_add_test(tcase, pitfall_68_snapshot_is_acknowledged_when_the_new_log_is_durable);
    tcase_add_test(tcase, full_disk_rejects_the_snapshot);
    tcase_add_exit_test(tcase, io_error_is_fatal, FIXTURE_ENDED);
    tcase_add_test(tcase, corrupt_file_is_discarded);
    tcase_add_loop_test(tcase, file_with_another_configuration_is_discarded, 0, 2);
    tcase_add_test(tcase, snapshot_that_is_no_longer_wanted_is_discarded);
    tcase_add_test(tcase, pitfall_73_log_configuration_and_state_are_replaced_together);
    tcase_add_test(tcase, built_snapshot_waits_while_another_is_being_recorded);
    tcase_add_test(tcase, file_that_is_not_recorded_yet_is_retained);
    tcase_add_test(tcase, replaced_state_is_kept_for_its_readers);
}
