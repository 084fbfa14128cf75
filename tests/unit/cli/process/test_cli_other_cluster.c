/* raftkv env and the watch commands when a different cluster responds. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/run.h"
#include "unit/cli/cli_process.h"

#define READ "GET /v1/kv/app/?recurse "
#define WAIT "GET /v1/kv/app/?recurse&index="
#define OLD  "X-Raftkv-Cluster: 0a\r\n"
#define NEW  "X-Raftkv-Cluster: 0b\r\n"
#define HEAD(status, cluster, index) \
    "HTTP/1.1 " #status " X\r\n" cluster "X-Consul-Index: " #index "\r\n\r\n"
#define KEY(name, base64)   "{\"Key\":\"app/" name "\",\"Value\":\"" base64 "\",\"ModifyIndex\":5}"
#define KEYS(cluster, keys) HEAD(200, cluster, 5) "[" keys "]"
#define NO_KEYS(cluster)    HEAD(404, cluster, 9)
#define DENIED(cluster)     HEAD(403, cluster, 9) "ACL not found"
#define A1                  KEY("a", "MQ==")
#define A2                  KEY("a", "Mg==")
#define ALL                 A1 "," KEY("b", "") "," KEY("c", "")
#define ENV                 "env", "app", "--debounce=1ms", "--no-require-keys"
#define SERVER              "--", "sh", "-c", "echo ${a-unset}; read status; exit $status"

static void server_end(void)
{
    process_type("7\n");
    ck_assert_int_eq(process_end(), 7);
}

/* Serves the three reads of a restart: at the change, after the debounce, and after the exit. */
static void restart_serve(const char *first, const char *answer)
{
    node_serve(first, answer);
    node_serve(READ, answer);
    node_serve(READ, answer);
}

/* The last is from a node that has not joined a cluster. */
static const char *const unrestored[] = {NO_KEYS(NEW), KEYS(NEW, KEY("lock", "")), DENIED(NEW),
                                         HEAD(404, "", 4)};

START_TEST(env_keeps_its_settings_until_the_restore)
{
    START(ENV, SERVER);
    node_serve(READ, KEYS(OLD, A1));
    process_prints("1\n");
    node_serve(WAIT, unrestored[_i]);
    node_serve(READ, unrestored[_i]);
    restart_serve(READ, KEYS(NEW, A2));
    process_prints("2\n");
    restart_serve(WAIT, NO_KEYS(NEW)); /* this is a deletion */
    process_prints("unset\n");
    server_end();
    ck_assert_contains(err_text, "belongs to a different cluster");
    ck_assert_contains(err_text, _i == 2 ? "with a token that" : "delete that file");
}
END_TEST

static const char *const one_of_all[] = {KEYS(NEW, A2), KEYS(NEW, KEY("b", "")),
                                         KEYS(NEW, KEY("0", "") "," KEY("c", ""))};

START_TEST(env_follows_a_cluster_that_has_any_of_its_keys)
{
    START(ENV, SERVER);
    node_serve(READ, KEYS(OLD, ALL));
    process_prints("1\n");
    restart_serve(WAIT, one_of_all[_i]);
    process_prints(_i == 0 ? "2\n" : "unset\n");
    server_end();
}
END_TEST

static char cache[] = "/tmp/raftkv-env-XXXXXX";

static void cache_write(const char *cluster_field)
{
    FILE *file = fdopen(mkstemp(cache), "w");

    ck_assert_ptr_nonnull(file);
    fprintf(file, "{\"RaftKVEnvCache\":1,\"Prefix\":\"app/\",%s\"Keys\":[" A1 "]}\n",
            cluster_field);
    ck_assert_int_eq(fclose(file), 0);
}

static void once_prints(const char *answer, const char *text)
{
    START("env", "app", "--once", "--no-require-keys", "--cache", cache, SERVER);
    node_serve(READ, answer);
    process_prints(text);
    server_end();
}

START_TEST(env_starts_from_the_cache_until_the_restore)
{
    cache_write("\"Cluster\":\"0a\",");
    once_prints(unrestored[_i], "1\n");
    ck_assert_contains(err_text, "using the keys that were cached");
    once_prints("", "1\n"); /* the cache is intact */
    once_prints(NO_KEYS(OLD), "unset\n");
    ck_assert_int_eq(unlink(cache), 0);
}
END_TEST

START_TEST(env_starts_from_a_cache_that_names_no_cluster)
{
    cache_write("");
    once_prints(NO_KEYS(NEW), "1\n");
    once_prints(KEYS(NEW, A2), "2\n");
    once_prints(NO_KEYS(NEW), "unset\n");
    ck_assert_int_eq(unlink(cache), 0);
}
END_TEST

START_TEST(cache_names_the_new_cluster_although_the_settings_are_the_same)
{
    cache_write("\"Cluster\":\"0a\",");
    START(ENV, "--cache", cache, SERVER);
    node_serve(READ, NO_KEYS(NEW));
    process_prints("1\n");
    node_serve(READ, KEYS(NEW, A1));
    node_serve(READ, KEYS(NEW, A1));
    (void)node_expect(WAIT);
    server_end();
    once_prints(NO_KEYS(NEW), "unset\n");
    ck_assert_int_eq(unlink(cache), 0);
}
END_TEST

#define LOCK         "{\"Key\":\"app/0\",\"Session\":\"s\"}"
#define EXPIRING     "{\"Key\":\"app/z\",\"TTL\":\"5s\"}"
#define INSTANCE(id) "[{\"Service\":{\"ID\":\"" id "\"}}]"

static const struct {
    const char *kind;
    const char *before;
    const char *unrestored;
    const char *after;
} watches[] = {
    {"kv", "[" A1 "]", NO_KEYS(NEW), "[" A2 "]"},
    {"kv", "[" LOCK "," A1 "," EXPIRING "]", KEYS(NEW, LOCK "," KEY("b", "") "," EXPIRING),
     "[" A2 "]"},
    {"kv", "[" LOCK "," EXPIRING "]", NO_KEYS(NEW), "[" KEY("b", "") "]"},
    {"kv", "[" A1 "]", DENIED(NEW), "[" A2 "]"},
    {"service", INSTANCE("1"), KEYS(NEW, ""), INSTANCE("2")},
};

static void listing_serve(const char *head, const char *listing)
{
    char answer[256];

    (void)snprintf(answer, sizeof(answer), "%s%s", head, listing);
    node_serve("GET /v1/", answer);
}

START_TEST(watch_runs_no_command_until_the_restore)
{
    START(watches[_i].kind, "watch", "app", "--debounce=1ms", "--", "cat");
    listing_serve(HEAD(200, OLD, 5), watches[_i].before);
    process_prints(watches[_i].before);
    node_serve("GET /v1/", watches[_i].unrestored);
    node_serve("GET /v1/", watches[_i].unrestored);
    listing_serve(HEAD(200, NEW, 3), watches[_i].after);
    listing_serve(HEAD(200, NEW, 3), watches[_i].after);
    process_prints("\n");
    process_prints(watches[_i].after);
    process_prints("\n");
    (void)node_expect("GET /v1/");
    process_signal(SIGINT);
    ck_assert_int_eq(process_end(), 128 + SIGINT);
}
END_TEST

#define STREAM(cluster, id, event) \
    HEAD(200, cluster, 5) "id: " id "\nevent: " event "\ndata: {}\n\n"

START_TEST(stream_starts_over_only_after_the_restore)
{
    static const char stream[] = "GET /v1/watch/app/ ";
    static const char listing[] = "GET /v1/kv/app/?keys&limit=1 ";

    START("kv", "watch", "app/");
    node_serve(stream, STREAM(OLD, "7", "start"));
    node_serve(stream, _i == 0 ? STREAM(NEW, "0", "reset") : DENIED(NEW));
    if (_i == 0) {
        node_serve(listing, NO_KEYS(NEW));
    }
    ck_assert_contains(node_expect(stream), "Last-Event-ID: 7\r\n");
    node_answer(STREAM(NEW, "8", "put"));
    node_serve(listing, KEYS(NEW, "\"app/a\""));
    ck_assert_contains(node_expect(stream), "Last-Event-ID: 0\r\n");
    node_answer(STREAM(NEW, "3", "listed"));
    process_prints("7\tstart\n3\tlisted\n");
    node_serve(stream, DENIED(NEW));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "paused until that cluster is restored");
    ck_assert_contains(err_text, _i == 0 ? "the keys are gone" : "with a token that");
}
END_TEST

/* A backup may lack the service, so the restore alone does not end the pause. */
START_TEST(paused_service_stream_says_how_to_resume)
{
    static const char stream[] = "GET /v1/watch-service/web";

    START("service", "watch", "web");
    node_serve(stream, STREAM(OLD, "7", "start"));
    node_serve(stream, STREAM(NEW, "0", "reset"));
    node_serve("GET /v1/health/service/web", KEYS(NEW, ""));
    process_prints("7\tstart\n");
    node_serve(stream, HEAD(400, OLD, 9));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "cluster ID has changed");
    ck_assert_contains(err_text, "register an instance");
}
END_TEST

TEST_SUITE(cli_other_cluster)
{
    tcase_add_loop_test(tcase, env_keeps_its_settings_until_the_restore, 0, 4);
    tcase_add_loop_test(tcase, env_follows_a_cluster_that_has_any_of_its_keys, 0, 3);
    tcase_add_loop_test(tcase, env_starts_from_the_cache_until_the_restore, 0, 4);
    tcase_add_test(tcase, env_starts_from_a_cache_that_names_no_cluster);
    tcase_add_test(tcase, cache_names_the_new_cluster_although_the_settings_are_the_same);
    tcase_add_loop_test(tcase, watch_runs_no_command_until_the_restore, 0, 5);
    tcase_add_loop_test(tcase, stream_starts_over_only_after_the_restore, 0, 2);
    tcase_add_test(tcase, paused_service_stream_says_how_to_resume);
}
