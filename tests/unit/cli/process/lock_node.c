#include "unit/cli/process/lock_node.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

/* Default rules: a node that refuses to queue, and grants the lock to every caller. */
static const struct rule obliging[] = {
    {.part = "/session/create", .answer = CREATED},
    {.part = "GET /v1/locks?", .answer = OK_JSON "[]"},
    {.part = "PUT /v1/locks/", .answer = NO_ROUTE},
    {.part = "GET /v1/kv/job HTTP", .answer = NO_KEY},
    {.part = "\"lock\"", .answer = TAKEN},
    {.part = "?index=", .answer = HELD_BY(ID)},
    {.part = "/session/renew/", .answer = SESSION},
    {.part = "\"unlock\"", .answer = TAKEN},
    {.part = "/session/destroy/", .answer = OK_TRUE},
};

static struct rule rules[RULES_MAX];
char requests[LOG_SIZE];
char path[PATH_SIZE];

static const char *rule_answer(void *context, const char *request)
{
    const size_t used = strlen(requests);

    (void)context;
    ck_assert_uint_lt(used + strlen(request), sizeof(requests));
    memcpy(requests + used, request, strlen(request) + 1);
    for (struct rule *rule = rules; rule->part != NULL; rule++) {
        if (strstr(request, rule->part) == NULL || rule->times == UINT32_MAX) {
            continue;
        }
        rule->times = rule->times == 1 ? UINT32_MAX : rule->times - (rule->times > 0);
        if (rule->before != NULL) {
            rule->before();
        }
        return rule->answer;
    }
    return "";
}

struct http_stub *lock_node_start(const struct rule *special)
{
    uint32_t count = 0;

    for (; special[count].part != NULL; count++) {
        rules[count] = special[count];
    }
    ck_assert_uint_lt(count + sizeof(obliging) / sizeof(obliging[0]), RULES_MAX);
    memcpy(rules + count, obliging, sizeof(obliging));
    (void)snprintf(path, sizeof(path), "/tmp/test_cli_lock-XXXXXX");
    close(mkstemp(path));
    struct http_stub *stub = http_stub_start_with(rule_answer, NULL);
    (void)snprintf(addr, sizeof(addr), "http://127.0.0.1:%u", http_stub_port(stub));
    return stub;
}

void lock_node_stop(struct http_stub *node)
{
    http_stub_stop(node);
    (void)unlink(path);
}

pid_t pid_read(void)
{
    char line[32] = "";
    FILE *file = fopen(path, "r");

    ck_assert_ptr_nonnull(file);
    if (fgets(line, sizeof(line), file) == NULL || strchr(line, '\n') == NULL) {
        line[0] = '\0';
    }
    (void)fclose(file);
    return (pid_t)strtol(line, NULL, 10);
}

pid_t pid_await(void)
{
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;

    while (pid_read() == 0) {
        ck_assert_uint_lt(rk_monotonic_ms(), until_ms);
        (void)poll(NULL, 0, 5);
    }
    return pid_read();
}

void clock_await(uint64_t time_ms)
{
    while (rk_boottime_ms() < time_ms) {
        (void)poll(NULL, 0, 1);
    }
}

void shown_await(int terminal, const char *text)
{
    static char shown[4096];
    const uint64_t until_ms = rk_monotonic_ms() + DEADLINE_MS;
    size_t size = 0;

    shown[0] = '\0';
    while (strstr(shown, text) == NULL) {
        struct pollfd news = {.fd = terminal, .events = POLLIN};
        ck_assert_msg(rk_monotonic_ms() < until_ms, "no \"%s\" in: %s", text, shown);
        if (poll(&news, 1, 100) > 0) {
            const ssize_t got = read(terminal, shown + size, sizeof(shown) - 1 - size);
            ck_assert_msg(got > 0, "no \"%s\" in: %s", text, shown);
            size += (size_t)got;
            shown[size] = '\0';
        }
    }
}
