/* Forming a cluster and claiming a place in one (design: identity), seen from one node. */
#include "unit/node/node_fixture.h"

#include <stdio.h>
#include <string.h>

#include "node/peer/formation.h"
#include "support/run.h"

/* The time of one round of asking. */
static void next_round(void)
{
    fixture_lose_handshakes();
    fixture_wait(HANDSHAKE_INTERVAL_MS);
    handshake_turn(&fixture.node->bootstrap);
}

/* `name` is of a cluster, which knows "n1" with that incarnation. */
static struct wire_identity member_identity(const char *name, uint64_t asked_incarnation)
{
    struct wire_identity identity = fixture_new_identity(name);

    identity.is_forming = false;
    identity.envelope.cluster_high = 0xc1;
    identity.term = 4;
    identity.asked_is_member = true;
    identity.asked_incarnation = asked_incarnation;
    return identity;
}

START_TEST(node_forms_at_once_when_all_are_new)
{
    fixture_form();
    ck_assert_uint_eq(fixture.node->bootstrap.round.number, 2);
}
END_TEST

START_TEST(node_forms_with_a_new_majority_only_after_some_patience)
{
    const struct wire_identity identity = fixture_new_identity("n2");

    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    next_round();
    ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
    for (uint32_t i = 0; i < 15 && fixture.node->context.standing == STANDING_ASKING; i++) {
        fixture_answer_as("n2", &identity);
        next_round();
    }
    ck_assert_int_eq(fixture.node->context.standing, STANDING_FORMING);
}
END_TEST

START_TEST(node_does_not_form_alone)
{
    handshake_turn(&fixture.node->bootstrap);
    for (uint32_t i = 0; i < 30; i++) {
        next_round();
    }
    ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
}
END_TEST

/* One that has voted already is not new: it may hold what a cluster acknowledged. */
START_TEST(node_does_not_form_when_one_that_answers_is_not_new)
{
    const struct wire_identity fresh = fixture_new_identity("n2");
    struct wire_identity old = fixture_new_identity("n3");

    old.is_forming = false;
    old.term = 1;
    handshake_turn(&fixture.node->bootstrap);
    for (uint32_t i = 0; i < 30; i++) {
        fixture_answer_as("n2", &fresh);
        fixture_answer_as("n3", &old);
        next_round();
    }
    ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
}
END_TEST

START_TEST(node_with_another_initial_cluster_is_not_counted)
{
    struct wire_identity identity = fixture_new_identity("n2");

    identity.formation++;
    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    ck_assert_uint_eq(fixture.node->bootstrap.round.new_nodes, 0);
}
END_TEST

/* Else one node's answers to two rounds would make a majority. */
START_TEST(answer_to_an_earlier_round_is_not_counted)
{
    const struct wire_identity identity = fixture_new_identity("n2");

    handshake_turn(&fixture.node->bootstrap);
    struct fixture_post *late = fixture_post_to("/raft/identity", "n2");
    bootstrap_end_round(&fixture.node->bootstrap);
    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    fixture_identify(late, &identity);

    ck_assert_uint_eq(fixture.node->bootstrap.round.responses, 1);
    ck_assert_uint_eq(fixture.node->bootstrap.round.new_nodes, 1);
}
END_TEST

START_TEST(name_that_the_cluster_knows_with_another_disk_is_refused)
{
    const struct wire_identity identity = member_identity("n2", 0xdead);

    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REFUSED);
    ck_assert(strstr(fixture.node->identity.refused_reason, "data directory") != NULL);

    /* and it neither votes nor listens */
    struct http_exchange exchange;
    fixture_receive(&exchange, "n2", &(struct raft_message){.type = RAFT_VOTE_REQUEST, .term = 9});
    ck_assert_uint_eq(exchange.status, 403);
    fixture_exchange_done(&exchange);
}
END_TEST

START_TEST(name_that_the_cluster_does_not_know_is_refused)
{
    struct wire_identity identity = member_identity("n2", 0);

    identity.asked_is_member = false;
    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REFUSED);
}
END_TEST

START_TEST(name_that_the_cluster_waits_for_claims_its_place)
{
    const struct wire_identity identity = member_identity("n2", 0);

    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_CLAIMING);
    ck_assert_uint_eq(transport_envelope(&fixture.node->transport, 1).cluster_high, 0xc1);
}
END_TEST

/* -- a first entry that is not committed -- */

/* Elected, the first entry on the own disk alone. */
static void lead_without_commit(void)
{
    fixture_lead();
    fixture.node->context.is_firm = false;
}

/* Others may come out with another cluster: its name would make them deaf to the truth. */
static void start_again_in_term(raft_term term)
{
    const char *reason = NULL;

    fixture.node->context.view.hard_state.term = term;
    ck_assert_int_eq(bootstrap_start(&fixture.node->bootstrap, &reason), RK_OK);
}

/* Pitfall 94: the term is all that the leader's first message has left on its disk. */
START_TEST(joining_node_with_a_term_and_no_log_forms_no_cluster)
{
    fixture.options.initial_cluster_count = 1;
    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8302");
    start_again_in_term(5);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
}
END_TEST

START_TEST(joining_node_does_not_care_who_is_left_of_initial_cluster)
{
    const struct member self = {.id = 77,
                                .name = "n1",
                                .peer_address = "127.0.0.1:8301",
                                .incarnation = fixture.node->context.incarnation,
                                .is_voter = true};

    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8309");
    fixture.node->context.membership = (struct membership){.election_timeout_ms = 400};
    ck_assert_int_eq(membership_add(&fixture.node->context.membership, &self), RK_OK);
    start_again_in_term(5);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

static void put_member(struct membership *membership, raft_node_id id, const char *name,
                       uint64_t incarnation)
{
    struct member member = {.id = id, .incarnation = incarnation, .is_voter = true};

    (void)snprintf(member.name, sizeof(member.name), "%s", name);
    (void)snprintf(member.peer_address, sizeof(member.peer_address), "127.0.0.1:830%c", name[1]);
    ck_assert_int_eq(membership_add(membership, &member), RK_OK);
}

/* Dissertation 4.2.2: a leader that removed itself stopped before another member had that entry. Only it can
 * win then. Its name may be a newcomer's by now. */
START_TEST(removal_that_may_be_taken_back_keeps_no_node_from_starting)
{
    struct node *node = fixture.node;

    node->identity.before = (struct membership){.election_timeout_ms = 400};
    put_member(&node->identity.before, 77, "n1", node->context.incarnation);
    put_member(&node->identity.before, 78, "n2", 5);
    node->context.membership = (struct membership){.election_timeout_ms = 400};
    put_member(&node->context.membership, 78, "n2", 5);
    if (_i == 1) {
        put_member(&node->context.membership, 79, "n1", 6);
    }
    start_again_in_term(5);
    ck_assert_int_eq(node->context.standing, STANDING_MEMBER);
    ck_assert_uint_eq(node->context.id, 77);
}
END_TEST

/* A snapshot holds the configuration without it. */
START_TEST(node_whose_removal_is_certain_does_not_start)
{
    struct node *node = fixture.node;
    const char *reason = NULL;

    node->context.membership = (struct membership){.election_timeout_ms = 400};
    put_member(&node->context.membership, 78, "n2", 5);
    ck_assert_int_eq(bootstrap_start(&node->bootstrap, &reason), RK_CONFLICT);
}
END_TEST

/* It was wiped, and replaced under its own name; it stopped after the first message of its leader
 * and before the first entry. */
START_TEST(replaced_node_with_a_term_and_no_log_takes_its_new_id)
{
    struct wire_identity identity = member_identity("n2", 0);
    struct raft_restored kept = {.hard_state = {.term = 5}};

    start_again_in_term(5);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_FORMING);
    formation_config(&fixture.options, &kept.config);
    consensus_start(&fixture.node->consensus, &kept);
    fixture.node->bootstrap.restored = &kept;
    identity.asked_id = 77;
    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity);
    fixture.node->bootstrap.restored = NULL;
    ck_assert_int_eq(fixture.node->context.standing, STANDING_CLAIMING);
    ck_assert_uint_eq(fixture.node->context.id, 77);
    ck_assert_uint_eq(kept.config.voters_count, 0);
}
END_TEST

/* Its log ends with the entry that added it. It was removed since, and added anew: if it took the id of then for
 * certain, it would end itself when it is told the new one, at every start. */
START_TEST(node_that_was_added_twice_takes_its_new_id)
{
    struct node *node = fixture.node;
    struct wire_identity identity = member_identity("n2", 0);
    struct raft_restored kept = {.hard_state = {.term = 5}};

    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8302");
    node->context.membership = (struct membership){.election_timeout_ms = 400};
    put_member(&node->context.membership, 77, "n1", 0);
    put_member(&node->context.membership, 78, "n2", fixture_incarnation("n2"));
    start_again_in_term(5);
    consensus_start(&node->consensus, &kept);
    node->bootstrap.restored = &kept;
    identity.asked_id = 79;
    handshake_turn(&node->bootstrap);
    fixture_answer_as("n2", &identity);
    ck_assert_int_eq(node->context.standing, STANDING_CLAIMING);
    ck_assert_uint_eq(node->context.id, 79);

    /* And once more, before anybody has reached it: it had been added at a wrong address. */
    identity.asked_id = 80;
    next_round();
    fixture_answer_as("n2", &identity);
    ck_assert_uint_eq(node->context.id, 80);
    node->bootstrap.restored = NULL;
}
END_TEST

static struct fixture_post *post_to_address(const char *address)
{
    const struct peer *peer = NULL;

    for (uint32_t i = 0; i < fixture.node->peers.count; i++) {
        if (strcmp(fixture.node->peers.items[i].address, address) == 0) {
            peer = &fixture.node->peers.items[i];
        }
    }
    for (uint32_t i = fixture.posts_count; peer != NULL && i > 0; i--) {
        struct fixture_post *post = &fixture.posts[i - 1];
        if (!post->is_answered && ((struct outgoing *)(uintptr_t)post->cookie)->peer == peer->id) {
            return post;
        }
    }
    return NULL;
}

/* The member at the address to join was removed itself after it had told where the leader is. */
START_TEST(joining_node_goes_on_asking_the_leader_under_its_new_id)
{
    const struct wire_identity told = {
        .envelope = {.cluster_high = 0xc1,
                     .from = 9,
                     .from_incarnation = 0xabc2,
                     .protocol = RK_PROTOCOL_VERSION,
                     .election_timeout_ms = 400},
        .node_name = "n2",
        .peer_address = "127.0.0.1:8302",
        .leader_address = "127.0.0.1:8309",
        .asked_is_member = true,
        .asked_id = 77,
    };
    struct raft_restored kept = {.hard_state = {.term = 0}};

    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8302");
    start_again_in_term(0);
    fixture.node->bootstrap.restored = &kept;
    handshake_turn(&fixture.node->bootstrap);
    fixture_identify(post_to_address("127.0.0.1:8302"), &told);
    fixture.node->bootstrap.restored = NULL;
    ck_assert_uint_eq(fixture.node->context.id, 77);
    handshake_turn(&fixture.node->bootstrap);
    ck_assert_ptr_nonnull(post_to_address("127.0.0.1:8309"));
}
END_TEST

/* The member at the address to join is gone; the leader asks those that it waits for. */
START_TEST(joining_node_asks_the_leader_that_asks_it)
{
    struct http_exchange exchange;
    struct rk_buf body;
    const struct wire_identity leader = {
        .envelope = {.cluster_high = 0xc1,
                     .from = 9,
                     .from_incarnation = 0xabc9,
                     .protocol = RK_PROTOCOL_VERSION,
                     .election_timeout_ms = 400},
        .node_name = "n9",
        .peer_address = "127.0.0.1:8309",
        .term = 4,
        .leader = 9,
    };

    (void)snprintf(fixture.options.join, sizeof(fixture.options.join), "127.0.0.1:8302");
    start_again_in_term(0);
    rk_buf_init(&body, 8192);
    wire_encode_identity(&leader, &body);
    fixture_request(&exchange, "/raft/identity", &body);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
    handshake_turn(&fixture.node->bootstrap);
    ck_assert_ptr_nonnull(post_to_address("127.0.0.1:8309"));
}
END_TEST

START_TEST(uncommitted_cluster_id_is_not_said_aloud)
{
    lead_without_commit();
    ck_assert(cluster_id_is_set(fixture.node->context.membership.cluster));
    ck_assert_uint_eq(transport_envelope(&fixture.node->transport, 1).cluster_high, 0);
    fixture.node->context.is_firm = true;
    ck_assert_uint_eq(transport_envelope(&fixture.node->transport, 1).cluster_high,
                      fixture.node->context.membership.cluster.high);
}
END_TEST

/* A member whose cluster is certain asks who is there, as after its start. */
static void ask_as_a_member(void)
{
    lead_without_commit();
    next_round();
    fixture.node->context.is_firm = true;
    fixture.node->context.view.role = RAFT_FOLLOWER;
    fixture.node->context.view.leader_contact_ms = fixture.node->context.now_ms;
}

START_TEST(one_member_of_another_cluster_ends_nobody)
{
    const struct wire_identity foreign = member_identity("n2", fixture_incarnation("n1"));

    ask_as_a_member();
    fixture.options.initial_cluster_count = 1; /* as of a node that was started without it */
    fixture_answer_as("n2", &foreign);

    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
    ck_assert(fixture_peer("n2")->is_foreign);
}
END_TEST

START_TEST(node_ends_where_most_members_are_of_another_cluster)
{
    const struct wire_identity second = member_identity("n2", fixture_incarnation("n1"));
    const struct wire_identity third = member_identity("n3", fixture_incarnation("n1"));

    ask_as_a_member();
    fixture_answer_as("n2", &second);
    fixture.is_end_expected = true;
    fixture.end_status = RK_CONFLICT;
    fixture_answer_as("n3", &third);
}
END_TEST

START_TEST(uncommitted_first_entry_gives_way_to_the_cluster_of_the_others)
{
    const struct wire_identity second = member_identity("n2", fixture_incarnation("n1"));
    const struct wire_identity third = member_identity("n3", 0);

    lead_without_commit();
    next_round();
    fixture_answer_as("n2", &second); /* its leader will send what there is */
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
    fixture_answer_as("n3", &third); /* it waits for this node to ask */
    ck_assert_int_eq(fixture.node->context.standing, STANDING_CLAIMING);
}
END_TEST

/* -- a claim that is cut off -- */

static void truncate_configurations(raft_index from)
{
    struct node *node = fixture.node;

    node->consensus.results.is_configuration_truncated =
        identity_truncate(&node->identity, &node->context, from);
    node_deliver_results(node);
}

START_TEST(truncated_claim_is_made_again)
{
    struct node *node = fixture.node;

    fixture_lead();
    fixture_lose_handshakes();
    handshake_turn(&node->bootstrap);
    ck_assert_uint_eq(node->bootstrap.due_ms, UINT64_MAX);
    struct membership without = node->context.membership;
    const struct membership with = node->context.membership;
    for (uint32_t i = 0; i < without.members_count; i++) {
        if (without.members[i].id == node->context.id) {
            without.members[i].incarnation = 0;
        }
    }
    identity_add_configuration(&node->identity, &node->context, &without, 5);
    identity_add_configuration(&node->identity, &node->context, &with, 6);
    node->context.standing = STANDING_MEMBER;
    truncate_configurations(6);

    ck_assert_int_eq(node->context.standing, STANDING_CLAIMING);
    ck_assert_uint_le(node->bootstrap.due_ms, node->context.now_ms);
    ck_assert(cluster_id_equal(node->identity.seen_cluster, without.cluster));
}
END_TEST

START_TEST(truncated_first_configuration_is_formed_again)
{
    struct node *node = fixture.node;

    fixture_lead();
    truncate_configurations(1);
    ck_assert_int_eq(node->context.standing, STANDING_FORMING);
    ck_assert_uint_eq(node->peers.count, 2);
    ck_assert_uint_le(node->bootstrap.due_ms, node->context.now_ms);
}
END_TEST

/* -- being asked -- */

static struct wire_identity asked_as(const char *name)
{
    struct http_exchange exchange;
    struct wire_identity asker = fixture_new_identity(name);
    struct wire_identity said;
    struct rk_buf body;
    const char *reason = NULL;

    rk_buf_init(&body, 8192);
    wire_encode_identity(&asker, &body);
    fixture_request(&exchange, "/raft/identity", &body);
    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_int_eq(wire_decode_identity(rk_buf_bytes(&exchange.body), &said, &reason), RK_OK);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
    return said;
}

START_TEST(leader_says_what_it_knows_of_who_asks)
{
    fixture_lead();
    const struct wire_identity said = asked_as("n2");

    ck_assert(said.asked_is_member);
    ck_assert_uint_eq(said.asked_incarnation, fixture_incarnation("n2"));
    ck_assert(!said.is_forming);
}
END_TEST

static void forget(const char *name)
{
    struct node *node = fixture.node;

    for (uint32_t i = 0; i < node->context.membership.members_count; i++) {
        if (strcmp(node->context.membership.members[i].name, name) == 0) {
            node->context.membership.members[i].incarnation = 0;
        }
    }
    fixture_peer(name)->incarnation = 0;
}

/* The one that the new member was told of has gone, and so it cannot find the leader. */
START_TEST(leader_asks_a_member_that_is_not_written_down)
{
    struct node *node = fixture.node;

    fixture_lead();
    forget("n3");
    const raft_index last = node->context.view.last.index;
    next_round();
    const struct wire_identity identity = fixture_new_identity("n3");
    fixture_answer_as("n3", &identity);
    ck_assert_uint_eq(node->context.view.last.index, last + 1);
    ck_assert_uint_eq(membership_by_name(&node->context.membership, "n3")->incarnation,
                      fixture_incarnation("n3"));
}
END_TEST

/* It began anew before it had an entry, and asks where nobody is any more: it takes nothing from a leader. */
START_TEST(leader_asks_a_member_that_refuses_it)
{
    struct node *node = fixture.node;

    fixture_lead();
    fixture_lose_handshakes();
    const uint32_t posts = fixture.posts_count;
    node->bootstrap.due_ms = 0;
    handshake_turn(&node->bootstrap);
    ck_assert_uint_eq(fixture.posts_count, posts);
    fixture_peer("n3")->refusals_reported = 1;
    node->bootstrap.due_ms = 0;
    handshake_turn(&node->bootstrap);
    ck_assert_uint_eq(fixture.posts_count, posts + 1);
    ck_assert_str_eq(fixture.posts[posts].path, "/raft/identity");
}
END_TEST

START_TEST(leader_writes_down_a_member_that_starts_late)
{
    struct node *node = fixture.node;

    fixture_lead();
    forget("n3");
    const raft_index last = node->context.view.last.index;
    (void)asked_as("n3");

    ck_assert_uint_eq(node->context.view.last.index, last + 1);
    ck_assert_uint_eq(membership_by_name(&node->context.membership, "n3")->incarnation,
                      fixture_incarnation("n3"));
}
END_TEST

/* -- a member whose address changed -- */

/* Its log has it at `address`, with two other voters or alone. */
static void start_known_at(const char *address, uint32_t voters)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    struct node *node = fixture.node;
    static struct raft_restored kept;

    node->context.membership =
        (struct membership){.cluster = {.high = 0xc1}, .election_timeout_ms = 400};
    node->context.is_firm = true;
    for (uint32_t i = 0; i < voters; i++) {
        struct member member = {.id = 71 + i, .is_voter = true};
        member.incarnation = i == 0 ? node->context.incarnation : fixture_incarnation(names[i]);
        (void)snprintf(member.name, sizeof(member.name), "%s", names[i]);
        (void)snprintf(member.peer_address, sizeof(member.peer_address), "127.0.0.1:830%u", 1 + i);
        if (i == 0) {
            (void)snprintf(member.peer_address, sizeof(member.peer_address), "%s", address);
        }
        ck_assert_int_eq(membership_add(&node->context.membership, &member), RK_OK);
    }
    start_again_in_term(0);
    kept = (struct raft_restored){.hard_state = {.term = 0}};
    node->bootstrap.restored = node->context.standing == STANDING_MEMBER ? NULL : &kept;
}

/* One of two copies of a directory may vote; until the cluster has said which, none but the one that is
 * where it always was. */
START_TEST(member_at_another_address_is_silent_until_the_cluster_knows_it_there)
{
    struct wire_identity identity = member_identity("n2", fixture.node->context.incarnation);
    struct http_exchange exchange;

    identity.asked_id = 71;
    start_known_at("10.0.0.1:8301", 3);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REFUSED);
    ck_assert_uint_ne(fixture.node->context.id, 71);
    ck_assert_msg(strstr(fixture.node->identity.refused_reason, "at peer address 10.0.0.1:8301") !=
                          NULL &&
                      strstr(fixture.node->identity.refused_reason,
                             "raftkv member update n1 127.0.0.1:8301") != NULL,
                  "%s", fixture.node->identity.refused_reason);
    fixture_receive(&exchange, "n2", &(struct raft_message){.type = RAFT_VOTE_REQUEST, .term = 9});
    ck_assert_uint_eq(exchange.status, 403);
    fixture_exchange_done(&exchange);

    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_as("n2", &identity); /* it knows the directory, at the old address */
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REFUSED);
    identity.asked_is_there = true;
    next_round();
    fixture_answer_as("n2", &identity);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
    ck_assert_uint_eq(fixture.node->context.id, 71);
    fixture.node->bootstrap.restored = NULL;
}
END_TEST

START_TEST(only_voter_at_another_address_asks_nobody)
{
    fixture.options.initial_cluster_count = 1;
    start_known_at("10.0.0.1:8301", 1);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
    ck_assert_uint_eq(fixture.node->context.id, 71);
}
END_TEST

TEST_SUITE(node_identity)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, node_forms_at_once_when_all_are_new);
    tcase_add_test(tcase, node_forms_with_a_new_majority_only_after_some_patience);
    tcase_add_test(tcase, node_does_not_form_alone);
    tcase_add_test(tcase, node_does_not_form_when_one_that_answers_is_not_new);
    tcase_add_test(tcase, node_with_another_initial_cluster_is_not_counted);
    tcase_add_test(tcase, answer_to_an_earlier_round_is_not_counted);
    tcase_add_test(tcase, name_that_the_cluster_knows_with_another_disk_is_refused);
    tcase_add_test(tcase, name_that_the_cluster_does_not_know_is_refused);
    tcase_add_test(tcase, name_that_the_cluster_waits_for_claims_its_place);
    tcase_add_test(tcase, joining_node_with_a_term_and_no_log_forms_no_cluster);
    tcase_add_test(tcase, joining_node_does_not_care_who_is_left_of_initial_cluster);
    tcase_add_loop_test(tcase, removal_that_may_be_taken_back_keeps_no_node_from_starting, 0, 2);
    tcase_add_test(tcase, node_whose_removal_is_certain_does_not_start);
    tcase_add_test(tcase, node_that_was_added_twice_takes_its_new_id);
    tcase_add_test(tcase, replaced_node_with_a_term_and_no_log_takes_its_new_id);
    tcase_add_test(tcase, joining_node_goes_on_asking_the_leader_under_its_new_id);
    tcase_add_test(tcase, joining_node_asks_the_leader_that_asks_it);
    tcase_add_test(tcase, uncommitted_cluster_id_is_not_said_aloud);
    tcase_add_test(tcase, one_member_of_another_cluster_ends_nobody);
    tcase_add_exit_test(tcase, node_ends_where_most_members_are_of_another_cluster, FIXTURE_ENDED);
    tcase_add_test(tcase, uncommitted_first_entry_gives_way_to_the_cluster_of_the_others);
    tcase_add_test(tcase, truncated_claim_is_made_again);
    tcase_add_test(tcase, truncated_first_configuration_is_formed_again);
    tcase_add_test(tcase, leader_says_what_it_knows_of_who_asks);
    tcase_add_test(tcase, leader_asks_a_member_that_is_not_written_down);
    tcase_add_test(tcase, leader_asks_a_member_that_refuses_it);
    tcase_add_test(tcase, leader_writes_down_a_member_that_starts_late);
    tcase_add_test(tcase, member_at_another_address_is_silent_until_the_cluster_knows_it_there);
    tcase_add_test(tcase, only_voter_at_another_address_asks_nobody);
}
