/* cmd_proxy.c -- `raftkv proxy`: its arguments, and the event loop that serves clients and members in one thread. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/log_rotation.h"
#include "base/min.h"
#include "base/net/origin.h"
#include "cli/defaults.h"
#include "cli/proxy/checks.h"
#include "cli/proxy/dns.h"
#include "cli/proxy/lookups_file.h"
#include "cli/proxy/presence.h"
#include "cli/proxy/registrations.h"
#include "cli/proxy/relay.h"
#include "cli/proxy/repair.h"
#include "cli/proxy/writes.h"
#include "cli/signals.h"
#include "http/budget.h"
#include "http/listener.h"

enum {
    STOP_MS = 5000,
    ACCEPTS_PER_TURN_MAX = 64,
    CONNECTIONS_MAX = 2048,
    DESCRIPTORS_PER_CONNECTION = 4, /* the client's, a member's, and idle ones to other members */
    BODY_SIZE_MAX = 8 << 20,        /* the most that a node accepts, except for a backup */
    BODIES_SIZE_MAX = 32 << 20,
};

struct loop {
    struct proxy proxy;
    struct proxy_presence presence;
    struct proxy_repair repair;
    struct proxy_checks *checks;     /* NULL without local checks */
    struct proxy_dns *dns;           /* NULL unless it answers DNS */
    char dns_listen[NODES_URL_SIZE]; /* or "" */
    struct proxy_lookups_file lookups_file;
    struct signals signals;
    struct http_listener *listener; /* NULL once the proxy is stopping */
    struct http_server *server;
    uint64_t exit_ms;
};

static void connections_accept(const struct loop *loop)
{
    int socket = -1;

    for (uint32_t i = 0;
         i < ACCEPTS_PER_TURN_MAX && http_listener_accept(loop->listener, &socket) == RK_OK; i++) {
        const enum rk_status added = http_server_add(loop->server, socket);
        RK_MAYBE(added == RK_BUSY);
    }
}

/* SIGHUP is ignored, because the files are reread anyway. */
static void signal_handle(struct loop *loop)
{
    bool is_typed = false;
    const int number = signals_next(&loop->signals, &is_typed);

    if (number != 0 && number != SIGHUP && !loop->proxy.is_stopping) {
        http_listener_close(loop->listener);
        http_server_drain(loop->server);
        proxy_errand_cancel(&loop->presence.errand);
        proxy_repair_done(&loop->repair);
        proxy_checks_free(loop->checks);
        loop->checks = NULL;
        proxy_dns_free(loop->dns);
        loop->dns = NULL;
        loop->listener = NULL;
        loop->proxy.is_stopping = true;
        loop->exit_ms = rk_monotonic_ms() + STOP_MS;
    }
}

/* The response to a probe can move the proxy to another cluster. */
static void fetcher_run(struct loop *loop, bool reads_sockets)
{
    proxy_fetcher_run(&loop->proxy.fetcher, reads_sockets);
    if (proxy_members_take_switch(&loop->proxy.members)) {
        proxy_lookups_file_leave_cluster(&loop->lookups_file);
        if (loop->dns != NULL) {
            proxy_dns_leave_cluster(loop->dns);
        }
    }
}

static void loop_turn(struct loop *loop)
{
    struct proxy *proxy = &loop->proxy;
    struct pollfd watched[] = {
        {.fd = loop->listener != NULL ? http_listener_fd(loop->listener) : -1, .events = POLLIN},
        {.fd = loop->signals.fd, .events = POLLIN},
        {.fd = http_server_fd(loop->server), .events = POLLIN},
        {.fd = proxy->fetcher.sockets.epoll_fd, .events = POLLIN},
        {.fd = loop->checks != NULL ? proxy_checks_fd(loop->checks) : -1, .events = POLLIN},
        {.fd = loop->dns != NULL ? proxy_dns_fd(loop->dns) : -1, .events = POLLIN},
    };
    uint64_t now_ms = rk_monotonic_ms();
    uint64_t due_ms = rk_min_u64(rk_min_u64(proxy->tick_ms, proxy->fetcher.deadline_ms),
                                 http_server_deadline_ms(loop->server, now_ms));

    if (loop->checks != NULL) {
        due_ms = rk_min_u64(due_ms, proxy_checks_deadline_ms(loop->checks, now_ms));
    }
    if (loop->dns != NULL) {
        due_ms = rk_min_u64(due_ms, proxy_dns_deadline_ms(loop->dns));
    }
    (void)poll(watched, RK_COUNT_OF(watched), due_ms > now_ms ? (int)(due_ms - now_ms) : 0);
    if (watched[0].revents != 0) {
        connections_accept(loop);
    }
    if (watched[1].revents != 0) {
        signal_handle(loop);
    }
    /* Responses are read first, so that a delay of the proxy is not blamed on the members. */
    now_ms = rk_monotonic_ms();
    fetcher_run(loop, watched[3].revents != 0 ||
                          now_ms >= rk_min_u64(proxy->tick_ms, proxy->fetcher.deadline_ms));
    now_ms = rk_monotonic_ms();
    if (now_ms >= proxy->tick_ms) {
        proxy_members_tick(&proxy->members, now_ms);
        proxy_relays_tick(proxy, now_ms);
        if (proxy->name != NULL && !proxy->is_stopping) {
            proxy_presence_tick(&loop->presence, now_ms);
            proxy_repair_tick(&loop->repair, now_ms);
        }
        proxy_lookups_file_tick(&loop->lookups_file, now_ms);
        rk_log_rotate_stderr("proxy.log");
    }
    http_server_run(loop->server, now_ms);
    proxy_writes_advance(proxy, now_ms);
    if (loop->checks != NULL) {
        proxy_checks_turn(loop->checks, now_ms);
    }
    if (loop->dns != NULL) {
        proxy_dns_turn(loop->dns, watched[5].revents != 0, now_ms);
    }
    /* Reads are sent at once. Writes take another iteration, in which writes.c sees whether the server is quiet. */
    if (TAILQ_EMPTY(&proxy->writes)) {
        const bool was_long =
            rk_monotonic_ms() > now_ms + 1; /* a kept connection may have been closed since */
        fetcher_run(loop, was_long);
    }
}

static uint32_t connections_max(void)
{
    struct rlimit limit = {.rlim_cur = 0};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit.rlim_max, limit.rlim_max}) == 0) {
        limit.rlim_cur = limit.rlim_max;
    }
    return (uint32_t)rk_min_u64(CONNECTIONS_MAX, limit.rlim_cur / DESCRIPTORS_PER_CONNECTION);
}

/* `cluster join` passes the name in a file, because the unit has a fixed command line. */
static const char *name_of(const struct args *args)
{
    const char *name = args->node != NULL ? args->node : getenv("RAFTKV_PROXY_NODE");

    if (name == NULL && args->members_file != NULL) {
        name = defaults_machine_name(args->members_file);
    }
    return name != NULL && *name != '\0' ? name : NULL;
}

/* As with the name, `cluster join` passes these settings in proxy.env. */
static enum cli_exit checks_open(struct loop *loop, struct cli *cli, const struct args *args)
{
    char text[RK_NETWORKS_MAX * 64];
    struct rk_networks allowed = {.count = 0};

    defaults_proxy_setting(args->members_file, DEFAULTS_LOCAL_CHECKS, text, sizeof(text));
    if (!args_has(args, ARGS_LOCAL_CHECKS) && strcmp(text, "true") != 0) {
        if (*text != '\0' && strcmp(text, "false") != 0) {
            return cli_fail(cli, CLI_USAGE, DEFAULTS_LOCAL_CHECKS ": expected true or false");
        }
        return args->check_targets == NULL
                   ? CLI_DONE
                   : cli_fail(cli, CLI_USAGE, "--check-targets needs --local-checks");
    }
    defaults_proxy_setting(args->members_file, "RAFTKV_PROXY_CHECK_TARGETS", text, sizeof(text));
    const char *targets = args->check_targets != NULL ? args->check_targets : text;
    if (*targets != '\0' && !rk_networks_parse(targets, &allowed)) {
        return cli_fail(cli, CLI_USAGE,
                        "--check-targets or RAFTKV_PROXY_CHECK_TARGETS: expected up to %d "
                        "addresses and networks, such as 10.0.0.7,10.1.0.0/16",
                        RK_NETWORKS_MAX);
    }
    if (name_of(args) == NULL && args_has(args, ARGS_LOCAL_CHECKS)) {
        return cli_fail(cli, CLI_USAGE, "--local-checks needs the machine's name: add --node");
    }
    if (name_of(args) == NULL) {
        cli_note(cli, "warning: the members run this machine's checks, because it has no name");
        return CLI_DONE;
    }
    loop->proxy.runs_checks = true;
    loop->checks = proxy_checks_new(&loop->proxy, args->listen, &allowed);
    return loop->checks != NULL ? CLI_DONE : cli_fail(cli, CLI_REFUSED, "too many open files");
}

static enum cli_exit serve(struct loop *loop, struct cli *cli, const struct args *args)
{
    struct proxy *proxy = &loop->proxy;
    struct http_server_options options = proxy_server_options(proxy);

    options.connections_max = connections_max();
    options.body_size_max = BODY_SIZE_MAX;
    options.body_size_swallowed = (size_t)2 * BODY_SIZE_MAX;
    options.budget = http_budget_new(BODIES_SIZE_MAX, 1);
    loop->server = http_server_new(&options);
    if (loop->server == NULL) {
        http_budget_free(options.budget);
        return cli_fail(cli, CLI_REFUSED, "too many open files");
    }
    rk_log_rotate_stderr("proxy.log"); /* it must see the file before the first line */
    proxy->cli = cli;
    proxy->waits_max = options.connections_max / 2; /* leaked watches leave room for lookups */
    proxy_fetcher_init(&proxy->fetcher, &cli->credentials);
    proxy_members_init(&proxy->members, cli, &proxy->fetcher, args->members_file);
    proxy_lookups_init(&proxy->lookups);
    if (args->members_file != NULL) {
        proxy_lookups_file_init(&loop->lookups_file, proxy, args->members_file);
    }
    TAILQ_INIT(&proxy->writes);
    proxy->name = name_of(args);
    if (proxy->name != NULL) {
        proxy_presence_init(&loop->presence, proxy);
        proxy_registrations_init(proxy, args->members_file);
        loop->repair.proxy = proxy;
    }
    loop->dns = loop->dns_listen[0] != '\0' ? proxy_dns_new(proxy, loop->dns_listen) : NULL;
    cli_note(cli, "listening on %s", args->listen);
    while (!proxy->is_stopping ||
           (!LIST_EMPTY(&proxy->relays) && rk_monotonic_ms() < loop->exit_ms)) {
        loop_turn(loop);
    }
    http_server_abandon(loop->server);
    http_server_free(loop->server);
    http_budget_free(options.budget);
    proxy_registrations_done(proxy);
    proxy_lookups_file_done(&loop->lookups_file);
    proxy_lookups_done(&proxy->lookups);
    proxy_members_done(&proxy->members);
    proxy_fetcher_done(&proxy->fetcher);
    return CLI_DONE;
}

static bool is_loopback_port(const char *address)
{
    struct rk_authority parsed;

    return rk_authority_parse(rk_bytes_of(address), &parsed) && parsed.port != 0 &&
           rk_host_is_loopback(parsed.host);
}

/* Another machine would look up names with this one's token. */
static enum cli_exit dns_listen_take(struct loop *loop, struct cli *cli, const struct args *args)
{
    static const char fault[] =
        DEFAULTS_DNS_LISTEN ": expected a loopback address with a port, such as 127.0.0.1:8600";

    defaults_proxy_setting(args->members_file, DEFAULTS_DNS_LISTEN, loop->dns_listen,
                           sizeof(loop->dns_listen));
    if (args->dns_listen != NULL) {
        (void)snprintf(loop->dns_listen, sizeof(loop->dns_listen), "%s", args->dns_listen);
    }
    if (loop->dns_listen[0] == '\0' || is_loopback_port(loop->dns_listen)) {
        return CLI_DONE;
    }
    if (args_has(args, ARGS_DNS_LISTEN, ARGS_DRY_RUN)) {
        return cli_fail(cli, CLI_USAGE, "--dns-listen or %s", fault);
    }
    /* A mistake in proxy.env may show only at the next reboot. */
    cli_note(cli, "warning: serving HTTP but not DNS: %s", fault);
    loop->dns_listen[0] = '\0';
    return CLI_DONE;
}

static enum cli_exit arguments_take(struct cli *cli, const struct args *args)
{
    if (!is_loopback_port(args->listen)) {
        return cli_fail(
            cli, CLI_USAGE,
            "--listen: expected a loopback address with a port, such as 127.0.0.1:8500. "
            "Each machine needs its own proxy");
    }
    if (name_of(args) != NULL && !proxy_name_is_valid(name_of(args))) {
        return cli_fail(cli, CLI_USAGE, "--node or RAFTKV_PROXY_NODE: expected " PROXY_NAME_RULE);
    }
    if (cli->uses_default_addr) {
        return cli_fail(cli, CLI_USAGE, "name the cluster's nodes with --addr or RAFTKV_ADDR");
    }
    if (args_has(args, ARGS_TOKEN, ARGS_TOKEN_FILE)) {
        return cli_fail(cli, CLI_USAGE,
                        "the proxy needs no token. To give one to all local users, use "
                        "--default-token-file");
    }
    if (args->default_token_file != NULL &&
        !credentials_load_token(cli, "--default-token-file", args->default_token_file)) {
        return CLI_USAGE;
    }
    /* A proxy that uses the wrong scheme still starts, and the cluster may be down during the check. */
    if (args_has(args, ARGS_DRY_RUN) && cli->nodes.protects_token) {
        return cli_fail(cli, CLI_USAGE,
                        "--addr or RAFTKV_ADDR: with a token, an address without a scheme means "
                        "HTTPS for other machines, so the proxy would lose a cluster without TLS. "
                        "Write http://HOST:8500 or https://HOST:8500, or set --ca or RAFTKV_CA");
    }
    return CLI_DONE;
}

static ssize_t log_queue_write(void *unused, const char *line, size_t size)
{
    (void)unused;
    rk_log_write_line(line, size);
    return (ssize_t)size;
}

/* A log on a stalled disk must not stop the event loop. Returns the stream that was replaced, or NULL. */
static FILE *log_queue_begin(struct cli *cli)
{
    FILE *direct = cli->err;
    FILE *queued = direct == stderr && rk_log_start() == RK_OK
                       ? fopencookie(NULL, "w", (cookie_io_functions_t){.write = log_queue_write})
                       : NULL;

    if (queued == NULL) {
        return NULL;
    }
    (void)setvbuf(queued, NULL, _IOLBF, 0);
    cli->err = queued;
    return direct;
}

static void log_queue_end(struct cli *cli, FILE *direct)
{
    if (direct != NULL) {
        (void)fclose(cli->err);
        cli->err = direct;
        rk_log_finish();
    }
}

enum cli_exit cmd_proxy(struct cli *cli, const struct args *args)
{
    char error[HTTP_LISTENER_ERROR_SIZE];
    enum cli_exit result = arguments_take(cli, args);

    if (result != CLI_DONE) {
        return result;
    }
    struct loop *loop = rk_heap_zalloc(1, sizeof(*loop));
    result = dns_listen_take(loop, cli, args);
    result = result == CLI_DONE ? checks_open(loop, cli, args) : result;
    if (result != CLI_DONE || args_has(args, ARGS_DRY_RUN)) {
        proxy_checks_free(loop->checks);
        rk_heap_free(loop);
        return result;
    }
    (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    if (http_listener_open(args->listen, &loop->listener, error) != RK_OK) {
        result = cli_fail(cli, CLI_REFUSED, "%s", error);
    } else if (signals_take(&loop->signals) != RK_OK) {
        result = cli_fail(cli, CLI_REFUSED, "cannot receive signals: %s", strerror(errno));
    } else {
        FILE *direct = log_queue_begin(cli);
        result = serve(loop, cli, args);
        log_queue_end(cli, direct);
        signals_give_back(&loop->signals);
    }
    proxy_checks_free(loop->checks);
    http_listener_close(loop->listener);
    rk_heap_free(loop);
    return result;
}
