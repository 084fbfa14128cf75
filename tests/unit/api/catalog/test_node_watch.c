/* Blocking queries on single nodes, against the responses before and after each of many random changes. */
#include <stdlib.h>

#include "base/prng.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/harness_backup.h"

static const char *const hosts[] = {"h", "h1", "H1", "member"};
static const char *const routes[] = {"health/node", "catalog/node", "catalog/node-services"};
enum { HOSTS_COUNT = 4, QUERIES_COUNT = 3 * HOSTS_COUNT, ANY_HOST = HOSTS_COUNT };

static struct query {
    struct sm_watcher watcher;
    enum sm_topic_kind kind;
    raft_index index;
    char *body;
} queries[QUERIES_COUNT];
static struct sm_watch_set *set;
static struct rk_prng prng;
static struct rk_buf backup;
static struct sm_command backup_begin;

static uint32_t draw(uint32_t count)
{
    return (uint32_t)rk_prng_below(&prng, count);
}

static void send_to(const char *route, const char *host, const char *fields)
{
    (void)put(formatted("/v1/catalog/%s", route),
              formatted("{\"Node\":\"%s\",\"Address\":\"a\"%s}", host, fields));
}

static void change_member(void)
{
    const struct sm_command command = {
        .type = draw(4) > 0 ? SM_COMMAND_NODE_SET : SM_COMMAND_NODE_CLEAR,
        .node = {.term = 1,
                 .name = bytes_of("member"),
                 .id = 7,
                 .is_gone = true,
                 .status = draw(2) > 0 ? SM_CHECK_PASSING : SM_CHECK_CRITICAL,
                 .address = bytes_of(draw(2) > 0 ? "10.0.0.1:1" : "10.0.0.2:1")}};

    (void)sm_do(harness.sm, ++harness.index, &command);
}

/* Returns the host that may have changed, or ANY_HOST. */
static uint32_t change(void)
{
    const uint32_t host = draw(HOSTS_COUNT);
    const uint32_t id = draw(2);
    const uint32_t kind = draw(16);

    if (kind < 3) {
        send_to("register", hosts[host],
                formatted(",\"Service\":{\"Service\":\"s%u\",\"Tags\":[\"%u\"]}", id, draw(2)));
    } else if (kind < 7) {
        send_to("register", hosts[host],
                formatted(",\"Check\":{\"Name\":\"c%u\",\"ServiceID\":\"%s\",\"Status\":\"%s\"}",
                          id, id == 0 ? "s0" : "", draw(2) > 0 ? "passing" : "warning"));
    } else if (kind < 9) {
        send_to("deregister", hosts[host],
                formatted(kind == 7 ? ",\"ServiceID\":\"s%u\"" : ",\"CheckID\":\"c%u\"", id));
    } else if (kind == 9) {
        send_to("deregister", hosts[host], "");
    } else if (kind == 10) {
        send_to("register", hosts[host], formatted(",\"NodeMeta\":{\"m\":\"%u\"}", id));
    } else if (kind < 13) {
        change_member();
        return HOSTS_COUNT - 1;
    } else if (kind < 15) {
        (void)put(
            formatted("/v1/catalog/maintenance/s%u?enable=%s", id, draw(2) > 0 ? "true" : "false"),
            "");
        return ANY_HOST;
    } else if (backup.size == 0) {
        backup_begin = backup_take(harness.sm, &backup);
    } else {
        backup_restore(&backup_begin, rk_buf_bytes(&backup));
        rk_buf_reset(&backup);
        return ANY_HOST;
    }
    return host;
}

static const struct answer *read_node(uint32_t at)
{
    return get(formatted("/v1/%s/%s?index=1", routes[at / HOSTS_COUNT], hosts[at % HOSTS_COUNT]));
}

static bool is_of_one_node(enum sm_topic_kind kind)
{
    return kind == SM_TOPIC_NODE || kind == SM_TOPIC_NODE_HEALTH;
}

/* Sends the query again if it has returned, as a client does. */
static void query_renew(uint32_t at, uint32_t changed_hosts)
{
    struct query *query = &queries[at];
    const struct answer *answer = read_node(at);
    const raft_index index = header_u64("X-Consul-Index");
    const bool has_changed = query->body != NULL && strcmp(query->body, answer->body) != 0;

    ck_assert_uint_ge(index, query->index + has_changed);
    if (query->watcher.group != NULL) {
        ck_assert(!has_changed);
        query->index = index;
        return;
    }
    ck_assert(!is_of_one_node(query->kind) ||
              (changed_hosts & (1U << ANY_HOST | 1U << at % HOSTS_COUNT)) != 0);
    free(query->body);
    *query =
        (struct query){.kind = answer->topic_kind, .index = index, .body = strdup(answer->body)};
    const struct sm_topic topic = {
        .kind = query->kind,
        .key = bytes_of(is_of_one_node(query->kind) ? hosts[at % HOSTS_COUNT] : "")};
    ck_assert(sm_watch_add(set, &topic, index, &query->watcher));
}

static void publish(void)
{
    const struct sm_root root = sm_publish(harness.sm);
    uint32_t budget = UINT32_MAX;

    sm_watch_advance(set, &root);
    while (sm_watch_next(set, &budget) != NULL) {
    }
}

START_TEST(query_on_a_node_wakes_for_each_of_its_changes_and_for_no_other_node)
{
    uint32_t narrow_count = 0;

    rk_prng_seed(&prng, (uint64_t)_i);
    memset(queries, 0, sizeof(queries));
    rk_buf_init(&backup, 1 << 20);
    set = sm_watch_set_new();
    for (uint32_t step = 0; step < 300; step++) {
        uint32_t changed_hosts = 1U << change();
        if (draw(8) == 0) { /* a follower that installs a snapshot sees several changes at once */
            changed_hosts |= 1U << change();
            snapshot_reload();
        }
        publish();
        for (uint32_t at = 0; at < QUERIES_COUNT; at++) {
            query_renew(at, changed_hosts);
            narrow_count += is_of_one_node(queries[at].kind);
        }
    }
    ck_assert_uint_gt(narrow_count, 1500);
    for (uint32_t at = 0; at < QUERIES_COUNT; at++) {
        sm_watch_remove(set, &queries[at].watcher);
        free(queries[at].body);
    }
    sm_watch_set_free(set);
    rk_buf_done(&backup);
}
END_TEST

/* The client saw the check at a member that was ahead. This member never has a root with it. */
START_TEST(query_that_is_ahead_of_the_member_wakes_when_the_node_returns_to_its_old_state)
{
    const struct sm_topic topic = {.kind = SM_TOPIC_NODE_HEALTH, .key = bytes_of("h")};
    struct sm_watcher watcher = {.group = NULL};

    set = sm_watch_set_new();
    send_to("register", "h", "");
    publish();
    ck_assert(sm_watch_add(set, &topic, harness.index + 1, &watcher));
    send_to("register", "h", ",\"Check\":{\"Name\":\"c\"}");
    send_to("deregister", "h", ",\"CheckID\":\"c\"");
    publish();
    ck_assert_ptr_null(watcher.group);
    sm_watch_set_free(set);
}
END_TEST

/* An earlier response would have a lower index than the client's. After the removal, the name stands for "H". */
START_TEST(query_that_is_ahead_of_the_member_outlasts_an_older_removal_of_its_node)
{
    const struct sm_topic topic = {.kind = SM_TOPIC_NODE_HEALTH, .key = bytes_of("h")};
    struct sm_watcher watcher = {.group = NULL};

    set = sm_watch_set_new();
    send_to("register", "H", "");
    send_to("register", "h", "");
    publish();
    ck_assert(sm_watch_add(set, &topic, harness.index + 1, &watcher));
    send_to("deregister", "h", "");
    publish();
    ck_assert_ptr_nonnull(watcher.group);
    send_to("register", "H", ",\"Check\":{\"Name\":\"c\"}");
    publish();
    ck_assert_ptr_null(watcher.group);
    sm_watch_set_free(set);
}
END_TEST

TEST_SUITE(node_watch)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, query_on_a_node_wakes_for_each_of_its_changes_and_for_no_other_node,
                        0, 6);
    tcase_add_test(tcase,
                   query_that_is_ahead_of_the_member_wakes_when_the_node_returns_to_its_old_state);
    tcase_add_test(tcase, query_that_is_ahead_of_the_member_outlasts_an_older_removal_of_its_node);
}
