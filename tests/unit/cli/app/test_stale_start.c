/* The version with which `raftkv app run` starts its program while the cluster has no leader. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "support/test_dir.h"
#include "unit/cli/cli_process.h"

#define READ "GET /v1/app/shop"
#define VERSION_JSON(cluster, number)                                                   \
    "HTTP/1.1 200 OK\r\nX-Raftkv-Cluster: " cluster "\r\nX-Raftkv-App-Version: " number \
    "\r\nX-Raftkv-App-Version-Id: " cluster "-" number                                  \
    "\r\nX-Raftkv-App-Service: shop\r\nX-Raftkv-App-Env-Layers: 0"                      \
    "\r\nX-Raftkv-App-Stage: stable\r\n\r\n{\"v\":\"member\"}"

/* The cache has version 10 of the cluster 0a. */
static const struct {
    const char *response;
    const char *output;
} members[] = {
    {VERSION_JSON("0a", "11"), "member\n"},
    {VERSION_JSON("0a", "9"), "cached\n"},
    {VERSION_JSON("0b", "11"), "cached\n"},
};

static void cache_write(const char *path)
{
    FILE *file = fopen(path, "w");

    ck_assert_ptr_nonnull(file);
    fputs("{\"RaftKVAppCache\":1,\"App\":\"shop\",\"Cluster\":\"0a\",\"Version\":{\"ID\":\"0a-10\","
          "\"Number\":\"10\",\"Service\":\"shop\",\"Document\":\"{\\\"v\\\":\\\"cached\\\"}\"}}",
          file);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(member_replaces_the_cache_only_with_a_later_version_of_its_cluster)
{
    char directory[TEST_DIR_SIZE];

    test_dir_make(directory);
    const char *cache = test_dir_path(directory, "cache");
    cache_write(cache);
    START("app", "run", "shop", "--cache", cache, "--port=0", "--timeout=1s", "--", "sh", "-c",
          "echo $V; exec cat");
    while (strstr(node_expect(READ), "stale") == NULL) {
        node_answer(ANSWER("503") "No cluster leader");
    }
    node_answer(members[_i].response);
    node_close();
    process_prints(members[_i].output);
    process_signal(SIGTERM);
    (void)process_end();
    test_dir_remove(directory);
}
END_TEST

TEST_SUITE(stale_start)
{
    tcase_add_loop_test(tcase, member_replaces_the_cache_only_with_a_later_version_of_its_cluster,
                        0, sizeof(members) / sizeof(members[0]));
}
