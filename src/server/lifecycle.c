#include "server/lifecycle.h"

#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <curl/curl.h>
#include <gnutls/gnutls.h>

#include "api/acl/api_acl.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/log_rotation.h"
#include "base/log_tap.h"
#include "base/thread.h"
#include "dns/server.h"
#include "encryption/keyring.h"
#include "http/self_test.h"
#include "node/node.h"
#include "options/dns_token.h"
#include "options/restart.h"
#include "options/secret_file.h"
#include "server/burst.h"
#include "server/checking.h"
#include "server/descriptors.h"
#include "server/dns_catalog.h"
#include "server/gateway.h"
#include "server/heap_trim.h"
#include "server/notifier.h"
#include "server/scheduled_backups.h"
#include "server/scraping.h"
#include "server/threads.h"
#include "storage/data_dir.h"
#include "storage/high_water.h"
#include "storage/log_store_mem.h"
#include "storage/log_store_sqlite.h"
#include "storage/snap_store.h"
#include "tls/report.h"
#include "tls/restart.h"

enum {
    STOP_MS = 4500, /* with the last lines of the log it may take 5 s */
    NODE_STOP_MS = 3500,
    TRIMMED_SIZE_MAX = 256 << 20, /* resident */
    MESSAGE_SIZE = 1024,
};

/* Of the board of roots, behind those of the HTTP loops. */
enum {
    SLOT_DNS,
    SLOT_CHECKS,
    SLOT_METRICS,
    SLOT_WORKER,
    SLOT_DNS_TOKEN,
    SLOT_BACKUPS,
    OTHER_SLOTS_COUNT
};

struct lifecycle {
    struct options *options;
    struct data_dir *dir;
    char *cluster_exists_path; /* the node borrows it */
    struct log_store *store;
    struct high_water *water;
    struct snap_store *snaps;
    struct root_board *board;
    struct node *node;
    struct gateway *gateway;
    struct http_loops *loops;
    struct dns_source *dns_source;
    struct dns_source *dns_token_source; /* the main thread's */
    struct scheduled_backups *backups;
    struct dns_server *dns;
    struct checking *checking;
    struct scraping *scraping;
    struct descriptors descriptors;
    struct rk_buf acl_bootstrap; /* the command for acl-initial-token-file, or empty */
    char message[MESSAGE_SIZE];
};

_Static_assert((int)MESSAGE_SIZE >= (int)HTTP_LISTENER_ERROR_SIZE, "a listener's error fits");

static enum rk_status open_high_water(struct lifecycle *life)
{
    bool is_new = false;
    const enum rk_status status =
        high_water_open(data_dir_path(life->dir, "high-water"), life->store->identity.incarnation,
                        &life->water, &is_new, life->message, sizeof(life->message));

    if (status == RK_OK && is_new && life->store->bounds.last.index > 0) {
        rk_log(RK_LOG_WARN, "node", "high_water_missing",
               RK_TEXT("meaning", "whether the log lost its end cannot be told"), RK_END);
    }
    return status;
}

static void log_access(const struct lifecycle *life)
{
    const enum data_access access = data_dir_access(life->dir);

    if (access == DATA_ACCESS_CLOSED) {
        rk_log(
            RK_LOG_INFO, "node", "data_dir_closed_to_others",
            RK_TEXT("data_dir", life->options->data_dir),
            RK_TEXT("meaning", "removed group and world write permission from the data directory"),
            RK_END);
    } else if (access == DATA_ACCESS_GROUP) {
        rk_log(RK_LOG_WARN, "node", "data_dir_open_to_group",
               RK_TEXT("data_dir", life->options->data_dir),
               RK_TEXT("meaning", "the data directory is group-writable: users in its group can "
                                  "modify this node's data"),
               RK_END);
    }
}

/* A recreated container has a new host name, but its old volume. */
static void stored_name_take(struct lifecycle *life)
{
    struct options *options = life->options;
    const char *name = life->store->identity.node_name;

    if (strcmp(name, options->node_id) != 0) {
        memcpy(options->node_id, name, sizeof(options->node_id));
        memcpy(options->initial_cluster[0].name, name, sizeof(options->node_id));
        rk_log_setup(options->log_level, options->log_format, options->node_id);
    }
}

static enum rk_status open_store(struct lifecycle *life)
{
    const struct options *options = life->options;

    if (options->log_store_memory) {
        const struct log_store_mem_options memory = {
            .node_name = options->node_id,
            .incarnation = rk_random_u64(),
        };
        life->store = log_store_mem_new(&memory);
        life->snaps = snap_store_mem_new();
        rk_log(RK_LOG_WARN, "node", "log_store_memory",
               RK_TEXT("meaning", "all data is kept in memory and is lost when this process exits"),
               RK_END);
        return RK_OK;
    }
    enum rk_status status =
        data_dir_open(options->data_dir, &life->dir, life->message, sizeof(life->message));
    if (status != RK_OK) {
        return status;
    }
    log_access(life);
    const struct log_store_sqlite_options sqlite = {
        .path = data_dir_path(life->dir, "raft.db"),
        .node_name = options->node_id,
        .incarnation = rk_random_u64(),
        .changes_key = true,
        .accepts_any_name = options->takes_stored_name,
    };
    status = log_store_sqlite_open(&sqlite, &life->store, life->message, sizeof(life->message));
    if (status == RK_FULL) {
        /* Folding the log in needs room: the ballast is there for this. */
        data_dir_drop_ballast(life->dir);
        status = log_store_sqlite_open(&sqlite, &life->store, life->message, sizeof(life->message));
    }
    if (status == RK_OK) {
        stored_name_take(life);
        status = open_high_water(life);
    }
    if (status == RK_OK) {
        status = snap_store_file_open(data_dir_path(life->dir, "snapshots"), &life->snaps,
                                      life->message, sizeof(life->message));
    }
    if (status == RK_OK) {
        data_dir_hold(life->dir);
    }
    return status;
}

static uint32_t slots_of_loops(const struct options *options)
{
    return options->http_threads * GATEWAY_SLOTS_PER_LOOP;
}

static enum rk_status open_node(struct lifecycle *life)
{
    life->cluster_exists_path =
        life->dir != NULL ? rk_heap_text(data_dir_path(life->dir, "cluster-exists")) : NULL;
    const struct node_start_options start = {
        .options = life->options,
        .store = life->store,
        .water = life->water,
        .snaps = life->snaps,
        .dir = life->dir,
        .cluster_exists_path = life->cluster_exists_path,
        .board = life->board,
        .peer_connections_max = life->descriptors.peers_max,
        .acl_bootstrap = rk_buf_bytes(&life->acl_bootstrap),
    };

    life->water = NULL;
    life->snaps = NULL;
    life->store = NULL; /* the node's, whatever comes of it */
    return node_start(&start, &life->node, life->message, sizeof(life->message));
}

/* Ports in use must be found before the data directory is touched: nothing is changed on disk by
 * a start that fails. */
static enum rk_status probe_listeners(struct lifecycle *life)
{
    const char *const addresses[] = {life->options->client_listen, life->options->peer_listen,
                                     life->options->dns_listen};

    for (size_t i = 0; i < sizeof(addresses) / sizeof(addresses[0]) && addresses[i][0] != '\0';
         i++) {
        const enum rk_status status = http_listener_try(addresses[i], life->message);
        if (status != RK_OK) {
            return status;
        }
    }
    return RK_OK;
}

static enum rk_status open_dns(struct lifecycle *life)
{
    const struct options *options = life->options;

    if (options->dns_listen[0] == '\0') {
        return RK_OK;
    }
    life->dns_source =
        dns_source_new(options, life->node, life->board, slots_of_loops(options) + SLOT_DNS);
    life->dns_token_source =
        dns_source_new(options, life->node, life->board, slots_of_loops(options) + SLOT_DNS_TOKEN);
    const struct dns_server_options dns = {
        .address = options->dns_listen,
        .catalog = dns_source_catalog(life->dns_source),
        .ttl_s = options->dns_ttl_ms / 1000,
        .recursors = options->dns_recursors,
    };
    return dns_server_start(&dns, &life->dns, life->message);
}

static enum rk_status open_checks(struct lifecycle *life)
{
    const struct checking_options with = {
        .options = life->options,
        .node = life->node,
        .board = life->board,
        .slot = slots_of_loops(life->options) + SLOT_CHECKS,
        .probes_max = life->descriptors.probes_max,
    };

    return checking_start(&with, &life->checking, life->message, sizeof(life->message));
}

static void open_metrics(struct lifecycle *life)
{
    const struct scraping_options with = {
        .options = life->options,
        .node = life->node,
        .gateway = life->gateway,
        .loops = life->loops,
        .board = life->board,
        .slot = slots_of_loops(life->options) + SLOT_METRICS,
    };

    life->scraping = scraping_new(&with);
}

static enum rk_status start_all(struct lifecycle *life)
{
    enum rk_status status = probe_listeners(life);

    if (status == RK_OK) {
        const bool needs_tls = tls_is_accepted(life->options->tls, TLS_CLIENT_PORT) ||
                               tls_is_accepted(life->options->tls, TLS_PEER_PORT);
        status = http_self_test(needs_tls, life->message, sizeof(life->message));
    }
    if (status == RK_OK) {
        status = open_store(life);
    }
    if (status == RK_OK) {
        life->board = root_board_new(slots_of_loops(life->options) + OTHER_SLOTS_COUNT);
        status = open_node(life);
    }
    if (status == RK_OK) {
        life->gateway = gateway_new(life->options, life->node, life->board);
        gateway_limit_connections(life->gateway);
        gateway_add_worker(life->gateway, slots_of_loops(life->options) + SLOT_WORKER);
        status = gateway_open(life->gateway, &life->loops, life->message);
    }
    if (status == RK_OK) {
        threads_allow_polling(life->options);
        open_metrics(life);
        status = http_loops_start(life->loops);
        if (status != RK_OK) {
            (void)snprintf(life->message, sizeof(life->message), "%s", RK_THREAD_REFUSED);
        }
    }
    if (status == RK_OK) {
        status = open_dns(life);
    }
    if (status == RK_OK) {
        status = open_checks(life);
    }
    if (status == RK_OK) {
        life->backups = scheduled_backups_start(life->options, life->node, life->board,
                                                slots_of_loops(life->options) + SLOT_BACKUPS,
                                                gateway_restore_undo(life->gateway));
    }
    return status;
}

static void await_loops(const struct http_loops *loops, bool (*is_done)(const struct http_loops *),
                        uint64_t until_ms)
{
    const struct timespec pause = {.tv_nsec = 2000000};

    while (!is_done(loops) && rk_monotonic_ms() < until_ms) {
        (void)nanosleep(&pause, NULL);
    }
}

/* The node keeps serving, as a follower if it can hand over, until the last client has its response. */
static void let_clients_leave(const struct lifecycle *life)
{
    const uint64_t until_ms = rk_monotonic_ms() + NODE_STOP_MS;

    http_loops_drain(life->loops);
    await_loops(life->loops, http_loops_are_closed, until_ms);
    node_end_waits(life->node);
    log_taps_stop();
    await_loops(life->loops, http_loops_are_drained, until_ms);
    gateway_stop_logins(life->gateway);
    gateway_stop_worker(life->gateway);
}

static void stop_all(struct lifecycle *life)
{
    const uint64_t stop_by_ms = rk_monotonic_ms() + STOP_MS;

    keyring_stop_checking();
    scheduled_backups_stop(life->backups);
    checking_stop(life->checking);
    dns_server_stop(life->dns);
    if (life->node != NULL) {
        node_begin_stop(life->node, NODE_STOP_MS);
        if (life->loops != NULL) {
            let_clients_leave(life);
        }
        node_stop(life->node);
    }
    const uint64_t now_ms = rk_monotonic_ms();
    const uint32_t left_ms = now_ms < stop_by_ms ? (uint32_t)(stop_by_ms - now_ms) : 0;
    if (life->loops != NULL && http_loops_stop(life->loops, left_ms) != RK_OK) {
        rk_log(RK_LOG_WARN, "node", "connections_cut_off", RK_END);
    }
    http_loops_free(life->loops);
    gateway_free(life->gateway);
    scraping_free(life->scraping);
    checking_free(life->checking);
    dns_source_free(life->dns_source);
    dns_source_free(life->dns_token_source);
    node_free(life->node);
    rk_heap_free(life->cluster_exists_path);
    root_board_free(life->board);
    snap_store_close(life->snaps);
    high_water_close(life->water);
    log_store_close(life->store);
    data_dir_close(life->dir);
    rk_buf_done(&life->acl_bootstrap);
}

/* Right where a port is mapped; else one of the two was typed wrong, and nobody finds this node. */
static void warn_advertised(const struct options *options)
{
    const char *listened = strrchr(options->peer_listen, ':');
    const char *told = strrchr(options->peer_advertise, ':');

    if (listened != NULL && told != NULL && strcmp(listened, told) != 0) {
        rk_log(RK_LOG_WARN, "node", "peer_port_differs", RK_TEXT("listens", options->peer_listen),
               RK_TEXT("advertised", options->peer_advertise),
               RK_TEXT("meaning", "other members connect to the advertised address, whose port "
                                  "differs from the listening port"),
               RK_END);
    }
}

/* The host stops a guest's clocks with it, CLOCK_BOOTTIME too, and tells only the guest's kernel: the
 * lease of a leader that was paused looks as good as before. */
static void warn_leases(const struct options *options)
{
    if (options->lease_reads) {
        rk_log(RK_LOG_WARN, "node", "reads_trust_the_clock",
               RK_TEXT("meaning",
                       "default-read = lease must not be used in a virtual machine that may be "
                       "paused, snapshotted or migrated: reads could return stale values"),
               RK_END);
    }
}

/* Blocked before any thread starts, so that every thread inherits it and sigwaitinfo() gets them. */
static void block_signals(sigset_t *signals)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};

    const int unchanged = sigaction(SIGPIPE, &ignore, NULL); /* an error of the write instead */
    RK_ASSERT(unchanged == 0);
    (void)sigemptyset(signals);
    (void)sigaddset(signals, SIGTERM);
    (void)sigaddset(signals, SIGINT);
    (void)sigaddset(signals, SIGHUP);
    (void)sigaddset(signals, SIGUSR1);
#ifdef RK_TEST_HOOKS
    (void)sigaddset(signals, SIGALRM);
    (void)sigaddset(signals, SIGUSR2);
#endif
    const int failed = pthread_sigmask(SIG_BLOCK, signals, NULL);
    RK_ASSERT(failed == 0);
}

/* Giving back walks through the whole heap, and who allocates waits meanwhile: some 17 ms for each 100 MB. */
static bool is_heap_small(void)
{
    unsigned long resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    const bool is_read = file != NULL && fscanf(file, "%*u %lu", &resident) == 1;

    if (file != NULL) {
        (void)fclose(file);
    }
    return is_read && resident * (unsigned long)sysconf(_SC_PAGESIZE) <= TRIMMED_SIZE_MAX;
}

/* What a burst of requests took and freed lies between what is in use, where the heap keeps it. Beside a
 * large state it is little. */
static void give_memory_back(struct burst *burst)
{
    struct timespec cpu = {0};

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) == 0 &&
        burst_is_over(burst, (uint64_t)cpu.tv_sec * 1000000 + (uint64_t)cpu.tv_nsec / 1000) &&
        is_heap_small()) {
        (void)malloc_trim(0);
    }
}

static void reload(const struct lifecycle *life)
{
    char message[MESSAGE_SIZE];
    struct rk_buf names;

    rk_buf_init(&names, TLS_RESTART_NAMES_SIZE);
    if (tls_reload(life->options->tls, message, sizeof(message)) == RK_OK) { /* it logs a failure */
        tls_restart_report(life->options->tls, &names);
    }
    rk_buf_done(&names);
}

/* Secret managers replace the file without sending a signal. */
static void poll_dns_token(const struct lifecycle *life)
{
    char message[MESSAGE_SIZE];
    const enum rk_status status = options_dns_token_reload(life->options, message, sizeof(message));

    RK_MAYBE(status != RK_OK); /* it was logged */
    if (life->dns_token_source != NULL) {
        node_meters(life->node)->upkeep.is_dns_token_invalid =
            dns_source_lacks_token(life->dns_token_source);
    }
}

static void log_rotate(const struct options *options)
{
    (void)rk_log_rotate(STDERR_FILENO, "raftkvd.log",
                        options->log_max_size); /* tried each second */
}

static void wait_for_stop(const struct lifecycle *life, const sigset_t *signals)
{
    const struct timespec second = {.tv_sec = 1};
    struct burst burst = {0};
    struct heap_trim trim = {0};
    int64_t next_warning_s = 0;

    while (true) {
        keyring_check_file();
        notifier_report(life->node, life->loops);
        const int number = sigtimedwait(signals, NULL, &second);
        if (number < 0) {
            tls_report_expiry(tls_modes(life->options->tls), &next_warning_s);
            gateway_audit_tick(life->gateway);
            gateway_limit_connections(life->gateway);
            log_taps_wake();
            log_rotate(life->options);
            poll_dns_token(life);
            give_memory_back(&burst);
            heap_trim_start(heap_trim_due(&trim, node_state_bytes(life->node)));
        }
        if (number == SIGTERM || number == SIGINT) {
            rk_log(RK_LOG_INFO, "node", "stopping",
                   RK_TEXT("signal", number == SIGTERM ? "SIGTERM" : "SIGINT"), RK_END);
            return;
        }
#ifdef RK_TEST_HOOKS
        if (number == SIGALRM || number == SIGUSR2) {
            node_hook(life->node, number);
        }
#endif
        if (number == SIGUSR1) {
            node_take_snapshot(life->node);
        }
        if (number == SIGHUP) {
            gateway_audit_reopen(life->gateway);
            reload(life);
        }
    }
}

static void log_started(const struct options *options)
{
    rk_log(RK_LOG_INFO, "node", "started", RK_TEXT("node", options->node_id),
           RK_TEXT("client", options->client_listen), RK_TEXT("peer", options->peer_listen),
           RK_TEXT("data_dir", options->data_dir), RK_TEXT("sqlite", log_store_sqlite_version()),
           RK_U64("max_connections", options->max_connections),
           RK_TEXT("libmicrohttpd", http_library_version()),
           RK_TEXT("libcurl", curl_version_info(CURLVERSION_NOW)->version),
           RK_TEXT("gnutls", gnutls_check_version(NULL)), RK_END);
}

static enum rk_status initial_token_load(struct lifecycle *life)
{
    char secret[ACL_SECRET_SIZE_MAX + 1];
    const enum rk_status status =
        options_initial_token_read(life->options, secret, life->message, sizeof(life->message));

    if (status == RK_OK && secret[0] != '\0') {
        struct api_guard *guard = gateway_guard_new(life->options);
        acl_initial_bootstrap_encode(guard, secret, &life->acl_bootstrap);
        rk_heap_free(guard);
    }
    return status;
}

enum rk_status lifecycle_run(struct options *options, char *message, size_t message_size)
{
    struct lifecycle life = {.options = options};
    const struct options configured = *options; /* before max-connections is lowered */
    sigset_t signals;

    rk_heap_tune();
    rk_buf_init(&life.acl_bootstrap, RK_COMMAND_SIZE_MAX);
    (void)umask(077);
    block_signals(&signals);
    rk_log_setup(options->log_level, options->log_format, options->node_id);
    log_rotate(options);
    notifier_start();
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    enum rk_status status =
        descriptors_settle(options, &life.descriptors, life.message, sizeof(life.message));
    if (status == RK_OK) {
        status = options_tls_open(options, life.message, sizeof(life.message));
    }
    if (status == RK_OK) {
        tls_restart_set_finder(options->tls, options_restart_find, &configured);
        status = options_dns_token_open(options, life.message, sizeof(life.message));
    }
    if (status == RK_OK) {
        status = options_keys_load(options, life.message, sizeof(life.message));
    }
    if (status == RK_OK) {
        status = initial_token_load(&life);
    }
    if (status == RK_OK) {
        status = start_all(&life);
    }
    if (status != RK_OK) {
        stop_all(&life);
        options_dns_token_close(options);
        options_tls_close(options);
        (void)snprintf(message, message_size, "%s", life.message);
        return status;
    }
    warn_advertised(options);
    warn_leases(options);
    options_log_variables();
    tls_report_modes("in_force", tls_modes(options->tls));
    log_started(options);
    wait_for_stop(&life, &signals);
    notifier_stopping();
    stop_all(&life);
    options_dns_token_close(options);
    options_tls_close(options);
    curl_global_cleanup();
    rk_log(RK_LOG_INFO, "node", "stopped", RK_END);
    return RK_OK;
}
