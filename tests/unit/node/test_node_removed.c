/* A member that was removed: how it learns of it, and what it then leaves alone (pitfalls 85, 86). */
#include "unit/node/node_fixture.h"

#include "support/run.h"

static void lose_all(const char *path)
{
    static const char *const names[] = {"n2", "n3"};

    for (uint32_t i = 0; i < 2; i++) {
        while (fixture_post_to(path, names[i]) != NULL) {
            fixture_lose(fixture_post_to(path, names[i]), RK_IO);
        }
    }
}

/* This node was a member and a leader, n2 leads term 5 and was heard just now. */
static void set_up(void)
{
    struct http_exchange exchange;
    const struct raft_message heartbeat = {.type = RAFT_HEARTBEAT_REQUEST, .term = 5};

    fixture_open();
    fixture_lead();
    fixture_receive(&exchange, "n2", &heartbeat);
    fixture_persist();
    fixture_exchange_done(&exchange);
    fixture_lose_handshakes();
    handshake_turn(&fixture.node->bootstrap);
    fixture_lose_handshakes();
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}

static bool asks(void)
{
    handshake_turn(&fixture.node->bootstrap);
    return fixture_post_to("/raft/identity", "n2") != NULL;
}

static void fall_silent(void)
{
    fixture_wait(3 * (uint64_t)fixture.options.election_timeout_ms);
    ck_assert(asks());
}

/* What `name` says of this node; a leader says of itself that it leads. */
static struct wire_identity word_of(const char *name, bool is_leader)
{
    struct wire_identity identity = fixture_new_identity(name);

    identity.is_forming = false;
    identity.term = 5;
    identity.leader = is_leader ? fixture_peer(name)->id : 0;
    return identity;
}

START_TEST(member_that_hears_a_leader_asks_nobody)
{
    fixture_wait(fixture.options.election_timeout_ms);
    ck_assert(!asks());
}
END_TEST

START_TEST(pitfall_86_leaders_word_removes)
{
    fall_silent();
    const struct wire_identity word = word_of("n2", true);
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REMOVED);
}
END_TEST

/* A follower may be behind the configuration that added this node. */
START_TEST(followers_word_does_not_remove)
{
    fall_silent();
    struct wire_identity word = word_of("n3", false);
    word.leader = fixture_peer("n2")->id;
    fixture_answer_as("n3", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

/* A leader that was deposed before this node was added may not know of that. */
START_TEST(word_of_an_older_leader_does_not_remove)
{
    fall_silent();
    struct wire_identity word = word_of("n2", true);
    word.term = fixture.node->context.view.last.term - 1;
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

START_TEST(word_of_another_cluster_does_not_remove)
{
    fall_silent();
    struct wire_identity word = word_of("n2", true);
    word.envelope.cluster_low++;
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

START_TEST(member_that_is_known_stays_one)
{
    fall_silent();
    struct wire_identity word = word_of("n2", true);
    word.asked_is_member = true;
    word.asked_id = fixture.node->context.id;
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

/* Another member has the name now. */
START_TEST(member_whose_name_has_another_id_is_removed)
{
    fall_silent();
    struct wire_identity word = word_of("n2", true);
    word.asked_is_member = true;
    word.asked_id = fixture.node->context.id + 1;
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REMOVED);
}
END_TEST

static void be_removed(void)
{
    fall_silent();
    const struct wire_identity word = word_of("n2", true);
    fixture_answer_as("n2", &word);
}

/* Pitfall 85. */
START_TEST(pitfall_85_removed_node_sends_nothing)
{
    be_removed();
    lose_all("/raft/vote");
    for (uint32_t i = 0; i < 10; i++) {
        fixture_wait(2 * (uint64_t)fixture.options.election_timeout_ms);
    }
    ck_assert(fixture_post_to("/raft/vote", "n2") == NULL);
}
END_TEST

START_TEST(pitfall_86_removed_node_has_nothing_to_read)
{
    fixture_apply();
    fixture.node->status.numbers.has_caught_up = true;
    be_removed();
    status_turn(&fixture.node->status);
    ck_assert(!node_has_caught_up(fixture.node));
}
END_TEST

/* The configuration was taken back: the next leader never had it. */
START_TEST(removed_node_becomes_a_member_again_when_told_so)
{
    be_removed();
    fixture_lose_handshakes();
    fixture_wait(HANDSHAKE_MEMBER_INTERVAL_MS);
    ck_assert(asks());
    struct wire_identity word = word_of("n3", true);
    word.asked_is_member = true;
    word.asked_id = fixture.node->context.id;
    fixture_answer_as("n3", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);
}
END_TEST

static void claim(void)
{
    struct node *node = fixture.node;

    node->context.membership.members_count = 0;
    for (uint32_t i = 2; i <= 3; i++) {
        struct member member = {.id = 100 + i, .incarnation = i, .is_voter = true};
        (void)snprintf(member.name, sizeof(member.name), "n%u", i);
        (void)snprintf(member.peer_address, sizeof(member.peer_address), "127.0.0.1:830%u", i);
        ck_assert_int_eq(membership_add(&node->context.membership, &member), RK_OK);
    }
    node->identity.before = node->context.membership;
    node->context.standing = STANDING_CLAIMING;
    node->identity.seen_cluster = node->context.membership.cluster;
    node->bootstrap.due_ms = 0;
    peers_update(&node->peers, &node->context);
}

/* A newcomer has got entries, but not yet the one that names it: what it serves would grow old for ever. */
START_TEST(pitfall_86_newcomer_that_was_removed_hears_of_it)
{
    claim();
    ck_assert(asks());
    struct wire_identity word = word_of("n3", false);
    fixture_answer_as("n3", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_CLAIMING);
    word = word_of("n2", true);
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REMOVED);

    fixture_lose_handshakes();
    fixture_wait(HANDSHAKE_MEMBER_INTERVAL_MS);
    ck_assert(asks());
    word.asked_is_member = true;
    word.asked_id = fixture.node->context.id;
    fixture_answer_as("n2", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_CLAIMING);
}
END_TEST

static struct fixture_post *post_to_contact(void)
{
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        struct fixture_post *post = &fixture.posts[i];
        if (!post->is_answered &&
            ((struct outgoing *)(uintptr_t)post->cookie)->peer == NODE_CONTACT_LEADER) {
            return post;
        }
    }
    return NULL;
}

static struct wire_identity word_with_leader(const char *name, const char *address)
{
    struct wire_identity word = word_of(name, false);

    (void)snprintf(word.leader_address, sizeof(word.leader_address), "%s", address);
    return word;
}

/* Who leads came when this node was no member any more: its log cannot name it, but others can. */
START_TEST(pitfall_86_leader_that_came_later_is_asked_and_removes)
{
    fall_silent();
    struct wire_identity word = word_with_leader("n3", "127.0.0.1:8309");
    word.leader = 77;
    fixture_answer_as("n3", &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_MEMBER);

    lose_all("/raft/identity");
    fixture_wait(HANDSHAKE_MEMBER_INTERVAL_MS);
    ck_assert(asks());
    word.envelope.from = 77;
    fixture_identify(post_to_contact(), &word);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_REMOVED);
}
END_TEST

/* What one who follows nobody heard last is worth less than the word of who has a leader. */
START_TEST(leader_that_others_follow_is_asked_rather_than_a_former_one)
{
    fall_silent();
    struct wire_identity word = word_with_leader("n3", "127.0.0.1:8309");
    word.leader = 77;
    fixture_answer_as("n3", &word);
    word = word_with_leader("n2", "127.0.0.1:8308");
    fixture_answer_as("n2", &word);
    ck_assert_str_eq(peers_find(&fixture.node->peers, NODE_CONTACT_LEADER)->address,
                     "127.0.0.1:8309");
}
END_TEST

/* A learner hears of no new leader while there is none, and names the former one: this node. */
START_TEST(node_that_led_does_not_ask_itself)
{
    fall_silent();
    const struct wire_identity word =
        word_with_leader("n3", fixture.node->context.options->peer_advertise);
    fixture_answer_as("n3", &word);
    ck_assert(peers_find(&fixture.node->peers, NODE_CONTACT_LEADER) == NULL);
}
END_TEST

/* As a peer it would count for one that lacks all entries, and be asked for ever. */
START_TEST(leader_that_was_named_is_forgotten_when_one_is_heard)
{
    struct http_exchange exchange;
    const struct raft_message heartbeat = {.type = RAFT_HEARTBEAT_REQUEST, .term = 5};

    fall_silent();
    const struct wire_identity word = word_with_leader("n3", "127.0.0.1:8309");
    fixture_answer_as("n3", &word);
    ck_assert(peers_find(&fixture.node->peers, NODE_CONTACT_LEADER) != NULL);
    fixture_receive(&exchange, "n2", &heartbeat);
    fixture_persist();
    fixture_exchange_done(&exchange);
    lose_all("/raft/identity");
    fixture.node->context.now_ms += HANDSHAKE_MEMBER_INTERVAL_MS;
    fixture.node->context.view.leader_contact_ms = fixture.node->context.now_ms;
    handshake_turn(&fixture.node->bootstrap);
    ck_assert(peers_find(&fixture.node->peers, NODE_CONTACT_LEADER) == NULL);
}
END_TEST

/* Others that were removed may know nobody else. */
START_TEST(removed_node_names_the_leader_that_told_it)
{
    struct http_exchange exchange;
    struct wire_identity asker = word_of("n3", false);
    struct wire_identity answer;
    const char *reason = NULL;
    struct rk_buf body;

    be_removed();
    for (uint32_t i = 0; i < 10; i++) {
        fixture_wait(fixture.options.election_timeout_ms / 4);
    }
    ck_assert_uint_eq(fixture.node->context.view.leader, 0);
    rk_buf_init(&body, 8192);
    wire_encode_identity(&asker, &body);
    fixture_request(&exchange, "/raft/identity", &body);
    ck_assert_int_eq(wire_decode_identity(rk_buf_bytes(&exchange.body), &answer, &reason), RK_OK);
    ck_assert_str_eq(answer.leader_address, fixture_peer("n2")->address);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
}
END_TEST

TEST_SUITE(node_removed)
{
    tcase_add_checked_fixture(tcase, set_up, fixture_close);
    tcase_add_test(tcase, member_that_hears_a_leader_asks_nobody);
    tcase_add_test(tcase, pitfall_86_leaders_word_removes);
    tcase_add_test(tcase, followers_word_does_not_remove);
    tcase_add_test(tcase, word_of_an_older_leader_does_not_remove);
    tcase_add_test(tcase, word_of_another_cluster_does_not_remove);
    tcase_add_test(tcase, member_that_is_known_stays_one);
    tcase_add_test(tcase, member_whose_name_has_another_id_is_removed);
    tcase_add_test(tcase, pitfall_85_removed_node_sends_nothing);
    tcase_add_test(tcase, pitfall_86_removed_node_has_nothing_to_read);
    tcase_add_test(tcase, removed_node_becomes_a_member_again_when_told_so);
    tcase_add_test(tcase, pitfall_86_newcomer_that_was_removed_hears_of_it);
    tcase_add_test(tcase, pitfall_86_leader_that_came_later_is_asked_and_removes);
    tcase_add_test(tcase, leader_that_others_follow_is_asked_rather_than_a_former_one);
    tcase_add_test(tcase, node_that_led_does_not_ask_itself);
    tcase_add_test(tcase, leader_that_was_named_is_forgotten_when_one_is_heard);
    tcase_add_test(tcase, removed_node_names_the_leader_that_told_it);
}
