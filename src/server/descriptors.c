#include "server/descriptors.h"

#include <stdio.h>
#include <sys/resource.h>

#include "base/min.h"
#include "dns/recursor.h"
#include "dns/streams.h"
#include "http/overflow.h"
#include "http/shards.h"

enum {
    OWN_COUNT = 64, /* about 30 in steady state, plus snapshots and backups */
    PER_LOOP_COUNT = 8,
    PER_SHARD_COUNT = 4, /* two per HTTP daemon, of which there may be two: plain and TLS */
    PEERS_MIN = 8,
    PEERS_MAX = 1024,
    PEERS_SHARE = 4,    /* each direction gets a quarter of the surplus */
    CHECKER_COUNT = 16, /* for the checker's event loop and DNS lookups */
    PROBES_MIN = 8,
    PROBES_MAX = 1024,
    PROBES_SHARE = 8,
    CLIENTS_MIN = 16,
};

static uint64_t own_count(const struct options *options)
{
    const uint64_t recursions = options->dns_recursors.count > 0 ? DNS_RECURSIONS_MAX : 0;
    const uint64_t dns =
        options->dns_listen[0] != '\0' ? DNS_STREAMS_MAX + PER_LOOP_COUNT + recursions : 0;

    return OWN_COUNT + CHECKER_COUNT + HTTP_OVERFLOW_SIZE +
           (uint64_t)options->http_threads * PER_LOOP_COUNT + dns;
}

/* Includes the HTTP loops' overhead for that many clients. */
static uint64_t count_for_clients(uint64_t clients)
{
    return clients + (clients / HTTP_SHARD_CONNECTIONS_MAX + 1) * PER_SHARD_COUNT;
}

static uint64_t clients_of_count(uint64_t count)
{
    const uint64_t shards = count / (HTTP_SHARD_CONNECTIONS_MAX + PER_SHARD_COUNT) + 1;

    return count - shards * PER_SHARD_COUNT;
}

uint64_t descriptors_wanted(const struct options *options)
{
    return own_count(options) + 2 * PEERS_MAX + PROBES_MAX +
           count_for_clients(options->max_connections);
}

uint64_t descriptors_needed(const struct options *options)
{
    return own_count(options) + 2 * PEERS_MIN + PROBES_MIN + count_for_clients(CLIENTS_MIN);
}

struct descriptors descriptors_share(const struct options *options, uint64_t allowed)
{
    const uint64_t more = allowed - descriptors_needed(options);
    const uint64_t peers = rk_min_u64(PEERS_MIN + more / PEERS_SHARE, PEERS_MAX);
    const uint64_t probes = rk_min_u64(PROBES_MIN + more / PROBES_SHARE, PROBES_MAX);
    const uint64_t clients = clients_of_count(allowed - own_count(options) - 2 * peers - probes);

    return (struct descriptors){
        .clients_max = (uint32_t)rk_min_u64(clients, options->max_connections),
        .probes_max = (uint32_t)probes,
        .peers_max = (uint32_t)peers,
    };
}

/* Returns the resulting limit. Assumes `wanted` if getrlimit() is blocked, as by
 * `SystemCallFilter=~@resources` in older systemd. */
static uint64_t limit_raise(uint64_t wanted)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return wanted;
    }
    if (limit.rlim_cur >= wanted) {
        return limit.rlim_cur;
    }
    const struct rlimit raised = {
        .rlim_cur = limit.rlim_max < wanted ? limit.rlim_max : wanted,
        .rlim_max = limit.rlim_max,
    };
    return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

enum rk_status descriptors_settle(struct options *options, struct descriptors *ret, char *message,
                                  size_t message_size)
{
    const uint64_t wanted = descriptors_wanted(options);
    const uint64_t needed = descriptors_needed(options);
    const uint64_t allowed = limit_raise(wanted);

    if (allowed < needed) {
        (void)snprintf(message, message_size,
                       "only %llu open files are allowed, and a node needs %llu: raise the limit "
                       "(ulimit -n, LimitNOFILE)",
                       (unsigned long long)allowed, (unsigned long long)needed);
        return RK_BUSY;
    }
    const struct descriptors shares = descriptors_share(options, allowed);
    if (shares.clients_max < options->max_connections) {
        rk_log(RK_LOG_WARN, "node", "few_descriptors", RK_U64("wanted", wanted),
               RK_U64("allowed", allowed), RK_U64("client_connections", shares.clients_max),
               RK_U64("peer_connections", shares.peers_max),
               RK_U64("checks_at_once", shares.probes_max), RK_END);
    }
    options->max_connections = shares.clients_max;
    *ret = shares;
    return RK_OK;
}
