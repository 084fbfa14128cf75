/* A write never ignores a guard, and no parameter of a real client is mistaken for one. The names that make a
 * removal seem narrower than it is are those that were released. */
#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "base/array.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define UNKNOWN(name)      "Unknown parameter \"" name "\": "
#define MEANT(name, guard) UNKNOWN(name) "did you mean \"" guard "\"?"

static const struct {
    const char *method;
    const char *target;
    const char *text;
} refusals[] = {
    {"PUT", "/v1/kv/k?cass=1", MEANT("cass", "cas")},
    {"PUT", "/v1/kv/k?flags=1&CAS=1", MEANT("CAS", "cas")},
    {"PUT", "/v1/kv/k?csa=1", MEANT("csa", "cas")},
    {"PUT", "/v1/kv/k??cas=1", MEANT("\\x3fcas", "cas")},
    {"PUT", "/v1/kv/k?cas%3D1", MEANT("cas...", "cas")},
    {"PUT", "/v1/kv/k?aquire=", MEANT("aquire", "acquire")},
    {"PUT", "/v1/kv/k?accuir%C3%A9=s", MEANT("accuir\\xc3\\xa9", "acquire")},
    {"PUT", "/v1/kv/k?relese=s", MEANT("relese", "release")},
    {"DELETE", "/v1/kv/k?Cas=1", MEANT("Cas", "cas")},
    {"PUT", "/v1/schema/k?dry_run", MEANT("dry_run", "dry-run")},
    {"PUT", "/v1/apps/definition/a?dryRun=All", MEANT("dryRun", "dry-run")},
    {"PUT", "/v1/apps/promote/a?expected=x", MEANT("expected", "expect")},
    {"PUT", "/v1/snapshot?keep-token", MEANT("keep-token", "keep-tokens")},
    {"PUT", "/v1/kv/k?if-match=x", UNKNOWN("if-match") "If-Match is a header"},
    {"PUT", "/v1/kv/k?ifNoneMatch=*", UNKNOWN("ifNoneMatch") "If-None-Match is a header"},
    {"PUT", "/v1/kv/k?dry-run",
     UNKNOWN("dry-run") "PUT /v1/kv/ does not support \"dry-run\"; use `raftkv kv put --dry-run`"},
    {"DELETE", "/v1/kv/?recurse&dryrun=1",
     UNKNOWN(
         "dryrun") "DELETE /v1/kv/ does not support \"dry-run\"; use `raftkv kv delete --dry-run`"},
    {"DELETE", "/v1/kv/k?release=s",
     UNKNOWN("release") "DELETE /v1/kv/ does not support \"release\""},
    {"PUT", "/v1/txn?cas=1",
     UNKNOWN("cas") "PUT /v1/txn does not support \"cas\"; use a verb such as \"cas\" or \"lock\" "
                    "in the body"},
    {"GET", "/v1/agent/check/pass/c?dry",
     UNKNOWN("dry") "PUT /v1/agent/check/pass/ does not support \"dry-run\""},
};

START_TEST(write_with_an_ignored_guard_is_refused)
{
    expect("PUT", "/v1/kv/k", "old", 200, "true");
    const raft_index index = harness.index;
    expect(refusals[_i].method, refusals[_i].target, "new", 400, refusals[_i].text);
    ck_assert_uint_eq(harness.index, index);
    expect("GET", "/v1/kv/k?raw", "", 200, "old");
}
END_TEST

START_TEST(reads_and_disabled_switches_only_warn)
{
    expect("PUT", "/v1/kv/k?dry-run=false", "v", 200, "true");
    expect("GET", "/v1/kv/k?raw&cass=1", "", 200, "v");
    ck_assert_str_eq(header("X-Raftkv-Warning"), "parameter \"cass\" is ignored");
    ck_assert_uint_eq(send_text("POST", "/v1/schema-check/k?dry-run", "{}")->status, 200);
}
END_TEST

static bool is_refused(const struct api_route *route, const char *name)
{
    char target[256];

    (void)snprintf(target, sizeof(target), "%s%s?%s=1", route->path, route->rest != NULL ? "a" : "",
                   name);
    return strstr(send_text(route_method_name(route->method), target, "")->body,
                  "Unknown parameter") != NULL;
}

static bool is_guard(const char *name)
{
    char word[64];

    (void)snprintf(word, sizeof(word), " %s ", name);
    return strstr(" cas acquire release expect dry-run keep-tokens ", word) != NULL;
}

START_TEST(every_write_refuses_exactly_the_guards_that_it_lacks)
{
    uint32_t count = 0;

    for (uint32_t at = 0; route_at(at) != NULL; at++) {
        const struct api_route *route = route_at(at);
        if (route->is_of_acl || (route->finish_write == NULL && route->finish_restore == NULL &&
                                 (route->finish_admin == NULL || route->method == HTTP_GET))) {
            continue;
        }
        for (uint32_t i = 0; i < API_PARAMETERS_COUNT; i++) {
            const char *name = parameter_name(i);
            const bool is_lacking =
                is_guard(name) && parameter_find(route->parameters, name) == API_PARAMETERS_COUNT;
            ck_assert_msg(is_refused(route, name) == is_lacking, "%s?%s", route->path, name);
            count += is_lacking;
        }
    }
    ck_assert_uint_gt(count, 100);
}
END_TEST

/* The parameters of Consul's HTTP API that RaftKV does not have, and those that HTTP libraries add. */
START_TEST(parameters_of_consul_clients_are_not_guards)
{
    static const char *const names[] = {
        "relay-factor",
        "local-only",
        "prune",
        "segment",
        "global",
        "merge-central-config",
        "force",
        "include-cross-partition",
        "datacenter",
        "namespace",
        "authmethod-ns",
        "node_meta",
        "tags",
        "kind",
        "source",
        "destination",
        "source-type",
        "by",
        "pem",
        "append-filename",
        "stale-if-error",
        "max-age",
        "timeout",
        "session",
        "serviceid",
        "checkid",
        "status",
        "output",
        "acl",
        "buffer",
        "ctx",
        "_",
    };
    const struct api_route *route = NULL;
    struct rk_bytes rest;

    ck_assert_int_eq(
        route_find((struct rk_bytes){(const uint8_t *)"/v1/txn", 7}, HTTP_PUT, &route, &rest),
        ROUTE_FOUND);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        ck_assert_msg(!is_refused(route, names[i]), "%s", names[i]);
    }
}
END_TEST

/* --- the closed list of guesses (api/guesses.h) --- */

static const char *const prefix_names[] = {"Key",       "KeyBytes",  "KeyName", "KeyPath",
                                           "KeyPrefix", "Name",      "Prefix",  "Path",
                                           "Dir",       "Directory", "Folder",  "Tree"};
static const char *const part_names[] = {"Service", "ServiceID", "ServiceName", "SvcID",
                                         "Check",   "CheckID",   "CheckName"};
static const char *const id_names[] = {"ID", "Instance", "InstanceID"};

/* The request has `name` and `typos` in place of the "@" in its target or body. */
static uint32_t status_with(const char *method, const char *target, const char *body,
                            const char *name, const char *typos)
{
    const bool is_in_target = strchr(target, '@') != NULL;
    const char *pattern = is_in_target ? target : body;
    const int at = (int)strcspn(pattern, "@");
    char text[256];

    (void)put("/v1/catalog/register",
              "{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"12\"}}");
    (void)snprintf(text, sizeof(text), "%.*s%s%s%s", at, pattern, name, typos, pattern + at + 1);
    return send_text(method, is_in_target ? text : target, is_in_target ? body : text)->status;
}

/* The name itself may be a known field, so the refused request has one typo. */
static void expect_guess(const char *method, const char *target, const char *body, const char *name)
{
    ck_assert_msg(status_with(method, target, body, name, "z") == 400, "%s %s %s", name, target,
                  body);
    ck_assert_msg(status_with(method, target, body, name, "zz") == 200, "%s %s %s", name, target,
                  body);
}

START_TEST(names_within_one_typo_of_a_prefix_are_refused)
{
    expect_guess("DELETE", "/v1/kv/?recurse&@=a/", "", prefix_names[_i]);
    expect_guess("PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"delete-tree\",\"@\":\"a/\"}}]",
                 prefix_names[_i]);
}
END_TEST

START_TEST(names_within_one_typo_of_an_instance_or_a_check_are_refused)
{
    expect_guess("PUT", "/v1/catalog/deregister?@=gone", "{\"Node\":\"n\"}", part_names[_i]);
    expect_guess("PUT", "/v1/catalog/deregister", "{\"Node\":\"n\",\"@\":\"gone\"}",
                 part_names[_i]);
    expect_guess("PUT", "/v1/txn",
                 "[{\"Node\":{\"Verb\":\"delete\",\"Node\":{\"Node\":\"n\",\"@\":\"gone\"}}}]",
                 part_names[_i]);
    expect_guess("PUT", "/v1/txn",
                 "[{\"Node\":{\"Verb\":\"delete\",\"@\":\"gone\",\"Node\":{\"Node\":\"n\"}}}]",
                 part_names[_i]);
}
END_TEST

START_TEST(names_within_one_typo_of_an_id_may_hold_it_in_a_number_or_an_object)
{
    expect_guess("PUT", "/v1/catalog/deregister", "{\"Node\":\"n\",\"@\":12}", id_names[_i]);
    expect_guess("PUT", "/v1/catalog/deregister", "{\"Node\":\"n\",\"@\":{\"ID\":\"12\"}}",
                 id_names[_i]);
}
END_TEST

/* Released clients may send any other name, including these likely additions to the list. */
START_TEST(other_names_are_never_refused)
{
    static const char *const names[] = {"Filter", "Root",        "Subtree",  "Pattern", "Match",
                                        "Scope",  "Base",        "App",      "Job",     "Target",
                                        "Probe",  "HealthCheck", "ServerID", "Host"};

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        ck_assert_uint_eq(status_with("DELETE", "/v1/kv/?recurse&@=a/", "", names[i], ""), 200);
        ck_assert_uint_eq(
            status_with("PUT", "/v1/catalog/deregister", "{\"Node\":\"n\",\"@\":12}", names[i], ""),
            200);
    }
}
END_TEST

TEST_SUITE(api_guards)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, write_with_an_ignored_guard_is_refused, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, reads_and_disabled_switches_only_warn);
    tcase_add_test(tcase, every_write_refuses_exactly_the_guards_that_it_lacks);
    tcase_add_test(tcase, parameters_of_consul_clients_are_not_guards);
    tcase_add_loop_test(tcase, names_within_one_typo_of_a_prefix_are_refused, 0,
                        RK_COUNT_OF(prefix_names));
    tcase_add_loop_test(tcase, names_within_one_typo_of_an_instance_or_a_check_are_refused, 0,
                        RK_COUNT_OF(part_names));
    tcase_add_loop_test(tcase, names_within_one_typo_of_an_id_may_hold_it_in_a_number_or_an_object,
                        0, RK_COUNT_OF(id_names));
    tcase_add_test(tcase, other_names_are_never_refused);
}
