#include "unit/checks/probe_fixture.h"

#include <check.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "checks/probe_internal.h"

#ifndef PROBE_SERVERS
#define PROBE_SERVERS "tests/unit/checks/probe_servers.py"
#endif

static struct {
    pid_t pid;
    int input;
    char ports[4][6];
    char certificate[512];
} servers;

static struct prober *prober;
static atomic_bool has_moved;
static pthread_mutex_t hang = PTHREAD_MUTEX_INITIALIZER; /* held as long as there is a prober */

/* Starts the servers and returns their standard output. */
static FILE *servers_spawn(void)
{
    char *const arguments[] = {(char[]){"python3"}, (char[]){PROBE_SERVERS}, NULL};
    posix_spawn_file_actions_t actions;
    int in[2];
    int out[2];

    RK_ASSERT(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0);
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, in[0], STDIN_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
    RK_ASSERT(posix_spawnp(&servers.pid, arguments[0], &actions, NULL, arguments, environ) == 0);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(in[0]);
    (void)close(out[1]);
    servers.input = in[1];
    return fdopen(out[0], "r");
}

void servers_start(void)
{
    FILE *line = servers_spawn();

    RK_ASSERT(fscanf(line, "%5s %5s %5s %5s %511[^\n]", servers.ports[0], servers.ports[1],
                     servers.ports[2], servers.ports[3], servers.certificate) == 5);
    (void)fclose(line);
    RK_ASSERT(setenv("RK_LOOPBACK_ONLY", "1", 1) == 0);
    /* Probes must ignore proxy variables. With these values, they would otherwise all fail. */
    RK_ASSERT(setenv("http_proxy", with_ports("http://127.0.0.4:$0"), 1) == 0);
    RK_ASSERT(setenv("https_proxy", with_ports("http://127.0.0.4:$0"), 1) == 0);
    RK_ASSERT(setenv("no_proxy", "none.test", 1) == 0);
}

void servers_stop(void)
{
    (void)close(servers.input);
    (void)waitpid(servers.pid, NULL, 0);
}

const char *with_ports(const char *text)
{
    static char texts[16][512];
    static uint32_t count;
    char *ret = texts[count++ % 16];
    char *to = ret;

    for (const char *at = text; at != NULL && *at != '\0'; at++) {
        if (*at == '$') {
            to = stpcpy(to, servers.ports[*++at - '0']);
        } else {
            *to++ = *at;
        }
    }
    *to = '\0';
    return ret;
}

/* Returns the last byte of each address that `name` resolves to. */
static const char *hosts_of(const char *name)
{
    if (strcmp(name, "hangs.test") == 0) {
        (void)pthread_mutex_lock(&hang);
        (void)pthread_mutex_unlock(&hang);
    } else if (strcmp(name, "moves.test") == 0) {
        return atomic_exchange(&has_moved, true) ? "\2" : "\1";
    } else if (strcmp(name, "all.test") == 0) {
        return "\4\3\2\1";
    } else if (strcmp(name, "two.test") == 0) {
        return "\2";
    }
    return strcmp(name, "one.test") == 0 ? "\1" : "";
}

static uint32_t resolve(const char *name, struct target_address *ret, uint32_t max)
{
    uint32_t count = 0;

    for (const char *host = hosts_of(name); *host != '\0' && count < max; host++) {
        ret[count++] = (struct target_address){{[10] = 0xff, 0xff, 127, 0, 0, (uint8_t)*host}};
    }
    return count;
}

static void on_done(void *context, void *cookie, const struct probe_result *result)
{
    struct outcome *outcome = cookie;

    (void)context;
    RK_ASSERT(outcome->status == 0 && result->output.size < sizeof outcome->output);
    *outcome = (struct outcome){.status = result->status, .connection = result->connection};
    rk_bytes_copy(outcome->output, result->output);
}

static struct tls_state *tls;

static void open_trusting(const char *ca_file)
{
    struct tls_settings settings = {.cert = ""};
    char message[256];

    (void)snprintf(settings.check_ca, sizeof settings.check_ca, "%s", ca_file);
    ck_assert_int_eq(tls_state_new(&settings, NULL, NULL, &tls, message, sizeof message), RK_OK);
    const struct prober_options options = {
        .probes_max = FIXTURE_PROBES_MAX, .done = on_done, .resolve = resolve, .tls = tls};

    (void)pthread_mutex_lock(&hang);
    ck_assert_int_eq(prober_new(&options, &prober), RK_OK);
}

void fixture_open(void)
{
    open_trusting(servers.certificate);
}

void fixture_open_with_system_trust(void)
{
    open_trusting("");
}

void fixture_close(void)
{
    prober_free(prober);
    tls_state_free(tls);
    (void)pthread_mutex_unlock(&hang);
}

static struct rk_bytes bytes_of(const char *text)
{
    const char *whole = with_ports(text);

    return (struct rk_bytes){(const uint8_t *)whole, (uint32_t)strlen(whole)};
}

static void rules_set(const struct definition *definition)
{
    const struct probe_own_port own[] = {{with_ports(definition->client_port), true},
                                         {with_ports(definition->peer_port), false}};
    struct rk_networks allowed;

    RK_ASSERT(rk_networks_parse(definition->allowed, &allowed));
    prober_set_rules(prober, &allowed, own, 2);
}

static void header_put(struct registry_writer *writer, const char *const header[2])
{
    struct rk_buf list;

    rk_buf_init(&list, REGISTRY_LIST_SIZE_MAX);
    for (int i = 0; i < 2 && header[i] != NULL; i++) {
        rk_list_put(&list, bytes_of(header[i]));
    }
    (void)registry_put_text(writer, REGISTRY_CHECK_HEADER, rk_buf_bytes(&list));
    rk_buf_done(&list);
}

static void record_write(const struct definition *check, struct rk_buf *buf)
{
    struct registry_writer to = {REGISTRY_CHECK, buf};
    const uint64_t timeout_ms = check->timeout_ms > 0 ? check->timeout_ms : 3600 * 1000;

    (void)registry_put_number(&to, REGISTRY_CHECK_TIMEOUT, timeout_ms * 1000 * 1000);
    (void)registry_put_text(&to, REGISTRY_CHECK_HTTP, bytes_of(check->http));
    (void)registry_put_text(&to, REGISTRY_CHECK_METHOD, bytes_of(check->method));
    header_put(&to, check->header);
    (void)registry_put_text(&to, REGISTRY_CHECK_BODY, bytes_of(check->body));
    (void)registry_put_number(&to, REGISTRY_CHECK_DISABLE_REDIRECTS, check->disables_redirects);
    (void)registry_put_text(&to, REGISTRY_CHECK_TCP, bytes_of(check->tcp));
    (void)registry_put_number(&to, REGISTRY_CHECK_TCP_USE_TLS, check->uses_tls);
    (void)registry_put_text(&to, REGISTRY_CHECK_GRPC, bytes_of(check->grpc));
    (void)registry_put_number(&to, REGISTRY_CHECK_GRPC_USE_TLS, check->uses_tls);
    (void)registry_put_text(&to, REGISTRY_CHECK_TLS_SERVER_NAME, bytes_of(check->server_name));
    (void)registry_put_number(&to, REGISTRY_CHECK_TLS_SKIP_VERIFY, check->skips_verify);
    (void)registry_put_number(&to, REGISTRY_CHECK_OUTPUT_SIZE_MAX, check->output_size_max);
}

enum rk_status fixture_start(const struct definition *definition, struct outcome *outcome)
{
    struct registry_record check;
    struct rk_buf buf;

    rules_set(definition);
    rk_buf_init(&buf, REGISTRY_RECORD_SIZE_MAX);
    record_write(definition, &buf);
    RK_ASSERT(registry_record_read(REGISTRY_CHECK, rk_buf_bytes(&buf), &check));
    const struct probe_request request = {
        .check = &check,
        .origin = bytes_of(definition->origin != NULL ? definition->origin : "127.0.0.1"),
        .host = bytes_of(definition->host),
        .cookie = outcome};
    memset(outcome, 0, sizeof *outcome);
    const enum rk_status status = prober_start(prober, &request);
    rk_buf_done(&buf);
    return status;
}

/* Uses exactly the prober's timeout, so that a missed wake-up makes the test time out. */
static void run_once(void)
{
    struct pollfd readable = {.fd = prober_fd(prober), .events = POLLIN};

    (void)poll(&readable, 1, prober_timeout_ms(prober));
    prober_run(prober);
}

void fixture_await(const struct outcome *outcome)
{
    while (outcome->status == 0) {
        run_once();
    }
}

/* Brings a stalled probe's timers forward. A short timeout could expire before the probe got this far. */
static void skip_wait(void)
{
    struct probe *probe = TAILQ_FIRST(&prober->probes[PROBE_TRANSFERRING]);
    const uint64_t now_ms = rk_monotonic_ms();

    if (probe != NULL && (probe->transfer->address.bytes[RK_IP_SIZE - 1] == 3 ||
                          probe->transfer->answer.body_size > 0)) {
        probe->deadline_ms -= probe->due_ms - now_ms;
        probe->due_ms = now_ms;
        prober->due_ms = now_ms;
    }
}

struct outcome fixture_probe(const struct definition *definition)
{
    struct outcome outcome;

    RK_ASSERT(fixture_start(definition, &outcome) == RK_OK);
    while (outcome.status == 0) {
        run_once();
        if (definition->skips_wait) {
            skip_wait();
        }
    }
    return outcome;
}
