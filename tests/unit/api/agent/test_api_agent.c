/* What Consul's clients look for before they start (contract 2.5, case 53). */
#include <check.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

static json_t *answer;

static json_t *ask(const char *target)
{
    json_decref(answer);
    ck_assert_uint_eq(get(target)->status, 200);
    ck_assert_str_eq(header("Content-Type"), "application/json");
    answer = json_loads(harness.answer.body, JSON_DECODE_ANY, NULL);
    ck_assert_ptr_nonnull(answer);
    return answer;
}

static void setup(void)
{
    harness_open();
    harness.options.session_ttl_min_ms = 10000;
    harness.node.members[0].is_alive = true;
}

static void teardown(void)
{
    json_decref(answer);
    answer = NULL;
    harness_close();
}

static void add_member(raft_node_id id, const char *name, const char *peer_address, bool is_alive)
{
    struct node_view_member *member = &harness.node.members[harness.node.members_count++];

    member->id = id;
    member->is_alive = is_alive;
    member->is_voter = true;
    (void)snprintf(member->name, sizeof(member->name), "%s", name);
    (void)snprintf(member->peer_address, sizeof(member->peer_address), "%s", peer_address);
}

static const char *text_at(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

START_TEST(case_53_self_has_exactly_the_members_that_clients_compare)
{
    static const char *const names[] = {"Config", "Coord", "DebugConfig",
                                        "Member", "Meta",  "Stats"};
    const json_t *self = ask("/v1/agent/self");

    ck_assert_uint_eq(json_object_size(self), 6);
    for (size_t i = 0; i < 6; i++) {
        ck_assert_msg(json_object_get(self, names[i]) != NULL, "no %s", names[i]);
    }
    const json_t *config = json_object_get(self, "Config");
    ck_assert_str_eq(text_at(config, "Datacenter"), "dc1");
    ck_assert_str_eq(text_at(config, "NodeName"), "node1");
    ck_assert(json_is_true(json_object_get(config, "Server")));
    ck_assert_int_eq(json_integer_value(json_object_get(config, "SessionTTLMin")), 10000000000);
}
END_TEST

START_TEST(self_reports_the_consul_api_level_and_its_own_version)
{
    const json_t *config = json_object_get(ask("/v1/agent/self"), "Config");

    ck_assert_str_eq(text_at(config, "Version"), "1.8.1");
    ck_assert_str_eq(text_at(config, "RaftKVVersion"), PACKAGE_VERSION);
}
END_TEST

START_TEST(self_reports_the_listeners_that_nomad_fingerprints)
{
    const json_t *debug = json_object_get(ask("/v1/agent/self"), "DebugConfig");

    ck_assert(json_is_false(json_object_get(debug, "ConnectEnabled")));
    ck_assert_int_eq(json_integer_value(json_object_get(debug, "GRPCPort")), -1);
    ck_assert_int_eq(json_integer_value(json_object_get(debug, "DNSPort")), -1);
    ck_assert_uint_eq(json_array_size(json_object_get(debug, "DNSAddrs")), 0);

    harness.options.dns_listen = "[::1]:8600";
    debug = json_object_get(ask("/v1/agent/self"), "DebugConfig");
    ck_assert_int_eq(json_integer_value(json_object_get(debug, "DNSPort")), 8600);
    ck_assert_str_eq(json_string_value(json_array_get(json_object_get(debug, "DNSAddrs"), 1)),
                     "udp://[::1]:8600");
}
END_TEST

START_TEST(case_53_own_member_is_the_one_in_the_list_and_alive)
{
    add_member(9, "node2", "127.0.0.2:8300", true);
    json_t *self = json_incref(ask("/v1/agent/self"));
    const json_t *member = json_object_get(self, "Member");
    const json_t *members = ask("/v1/agent/members");

    ck_assert_uint_eq(json_array_size(members), 2);
    ck_assert(json_equal(member, json_array_get(members, 0)));
    ck_assert_int_eq(json_integer_value(json_object_get(member, "Status")), 1);
    ck_assert_str_eq(text_at(member, "Addr"), "127.0.0.1");
    ck_assert_int_eq(json_integer_value(json_object_get(member, "Port")), 8300);
    ck_assert_str_eq(text_at(json_object_get(member, "Tags"), "role"), "consul");
    json_decref(self);
}
END_TEST

START_TEST(case_53_leader_address_is_that_of_the_status)
{
    json_t *self = json_incref(ask("/v1/agent/self"));
    const json_t *consul = json_object_get(json_object_get(self, "Stats"), "consul");

    ck_assert_str_eq(text_at(consul, "leader_addr"), json_string_value(ask("/v1/status/leader")));
    ck_assert_str_eq(text_at(consul, "leader"), "true");
    json_decref(self);
}
END_TEST

/* Only the leader hears of everybody. */
START_TEST(member_that_does_not_answer_the_leader_has_failed)
{
    add_member(9, "node2", "[::1]:8300", false);
    const json_t *member = json_array_get(ask("/v1/agent/members"), 1);
    ck_assert_int_eq(json_integer_value(json_object_get(member, "Status")), 4);
    ck_assert_str_eq(text_at(member, "Addr"), "::1");
    harness.node.leader = 9;
    member = json_array_get(ask("/v1/agent/members"), 1);
    ck_assert_int_eq(json_integer_value(json_object_get(member, "Status")), 1);
}
END_TEST

START_TEST(wan_names_carry_the_datacenter)
{
    const json_t *member = json_array_get(ask("/v1/agent/members?wan=1"), 0);

    ck_assert_str_eq(text_at(member, "Name"), "node1.dc1");
}
END_TEST

START_TEST(node_of_no_cluster_yet_knows_itself)
{
    harness.node.members_count = 0;
    harness.node.has_leader = false;
    const json_t *self = ask("/v1/agent/self");
    ck_assert_str_eq(text_at(json_object_get(self, "Member"), "Name"), "node1");
}
END_TEST

START_TEST(version_and_datacenters_are_said)
{
    ck_assert_str_eq(text_at(ask("/v1/agent/version"), "HumanVersion"), PACKAGE_VERSION);
    expect("GET", "/v1/catalog/datacenters", "", 200, "[\"dc1\"]");
}
END_TEST

START_TEST(joining_a_member_changes_nothing)
{
    static const char *const own[] = {"127.0.0.1", "127.0.0.1:8300", "::1", "[::1]", "[::1]:8300"};

    add_member(9, "node2", "[::1]:8300", true);
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        char target[64];
        (void)snprintf(target, sizeof(target), "/v1/agent/join/%s", own[i]);
        expect("PUT", target, "", 200, "");
    }
}
END_TEST

/* Who is told that it is done relies on it. */
START_TEST(what_only_an_administrator_changes_is_refused)
{
    static const char leave[] = "A server leaves the cluster by: raftkv member remove";
    static const char join[] = "No member has this address; a server joins by: raftkv member add";

    expect("PUT", "/v1/agent/join/127.0.0.10", "", 400, join);
    expect("PUT", "/v1/agent/join/127.0.0.1:8301", "", 400, join);
    expect("PUT", "/v1/agent/join/", "", 400, "Missing address");
    expect("PUT", "/v1/agent/leave", "", 400, leave);
    expect("PUT", "/v1/agent/force-leave/node1", "", 400, leave);
    expect("PUT", "/v1/agent/force-leave/node", "", 500, "agent: No node found with name 'node'");
    expect("PUT", "/v1/agent/reload", "", 200, "");
}
END_TEST

/* Without a key file, an attempt to encrypt again would fail with another message. */
START_TEST(body_is_refused_before_the_node_encrypts_again)
{
    expect("PUT", "/v1/agent/reencrypt", "{\"DryRun\":true}", 400,
           "PUT /v1/agent/reencrypt takes no request body");
}
END_TEST

START_TEST(another_datacenter_is_refused)
{
    expect("GET", "/v1/agent/self?dc=dc2", "", 500, "No path to datacenter");
    expect("GET", "/v1/agent/members?dc=dc2", "", 500, "No path to datacenter");
}
END_TEST

TEST_SUITE(api_agent)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, case_53_self_has_exactly_the_members_that_clients_compare);
    tcase_add_test(tcase, self_reports_the_consul_api_level_and_its_own_version);
    tcase_add_test(tcase, self_reports_the_listeners_that_nomad_fingerprints);
    tcase_add_test(tcase, case_53_own_member_is_the_one_in_the_list_and_alive);
    tcase_add_test(tcase, case_53_leader_address_is_that_of_the_status);
    tcase_add_test(tcase, member_that_does_not_answer_the_leader_has_failed);
    tcase_add_test(tcase, wan_names_carry_the_datacenter);
    tcase_add_test(tcase, node_of_no_cluster_yet_knows_itself);
    tcase_add_test(tcase, version_and_datacenters_are_said);
    tcase_add_test(tcase, joining_a_member_changes_nothing);
    tcase_add_test(tcase, what_only_an_administrator_changes_is_refused);
    tcase_add_test(tcase, body_is_refused_before_the_node_encrypts_again);
    tcase_add_test(tcase, another_datacenter_is_refused);
}
