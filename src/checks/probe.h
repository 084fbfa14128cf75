/* probe.h -- runs probes concurrently, without blocking. A probe is one run of an HTTP, TCP or gRPC check.
 *
 * The owner polls prober_fd() for reading, for at most prober_timeout_ms(), and then calls prober_run().
 * With RK_LOOPBACK_ONLY=1 in the environment, probes connect only to loopback addresses, regardless of the
 * rules, and do not use the system resolver.
 *
 * Thread: one at a time per prober. Names are resolved on separate threads. */
#ifndef RK_CHECKS_PROBE_H
#define RK_CHECKS_PROBE_H

#include "base/status.h"
#include "checks/target.h"
#include "registry/record.h"
#include "tls/state.h"

enum { PROBE_TIMEOUT_DEFAULT_MS = 10000, PROBE_OWN_PORTS_MAX = 64 };

enum probe_connection {
    PROBE_ANSWERED,  /* connected, even if the request then failed */
    PROBE_REFUSED,   /* the host is up, but the port is closed */
    PROBE_SILENT,    /* connect timed out, or the host is unreachable */
    PROBE_FORBIDDEN, /* denied by the target rules; not tried */
    PROBE_INVALID,   /* a malformed definition; not tried */
    PROBE_NOT_TRIED, /* a name that does not resolve, or a local error */
    PROBE_NO_SOCKET, /* out of file descriptors; the target's state is unknown */
};

struct probe_result {
    enum registry_status status;
    enum probe_connection connection;
    struct rk_bytes output;        /* UTF-8, limited to 4096 bytes and OutputMaxSize; borrowed */
    struct target_address address; /* the first one of the target, if it was resolved */
};

struct prober_options {
    uint32_t probes_max; /* concurrent probes; each uses one file descriptor */
    /* Called once per probe, and only from prober_run(). May start new probes. */
    void (*done)(void *context, void *cookie, const struct probe_result *result);
    /* Only for a prober on the checked machine. Tells the addresses that are allowed in place of `origin`. A loopback target
     * then stays as it is, and the request's `host` is tried after it. */
    bool (*is_nearby)(void *context, const struct target_address *address);
    void *context;
    /* Stores up to `max` addresses and returns their number. Runs on other threads, may block, and may
     * outlive the prober. NULL selects the system resolver. */
    uint32_t (*resolve)(const char *name, struct target_address *ret, uint32_t max);
    struct tls_state *tls; /* borrowed CAs and client certificate; NULL: system CAs only */
};

struct probe_own_port {
    const char *address; /* HOST:PORT; HOST is a name, an address ([::1]), a wildcard or empty */
    bool is_client;      /* false for a peer or DNS port */
};

struct probe_request {
    const struct registry_record *check; /* with HTTP, TCP or GRPC; another is PROBE_INVALID */
    struct rk_bytes origin; /* source IP address of the registration, as text; may be empty */
    /* Address or name of the instance's host. It replaces `localhost`, loopback and wildcard addresses in
     * the check, and is subject to the rules. Empty or loopback means this machine. */
    struct rk_bytes host;
    void *cookie;
};

struct prober;

/* Until rules are set, a probe may connect only to its `origin`. Errors: RK_IO (out of descriptors). */
RK_MUST_USE enum rk_status prober_new(const struct prober_options *options, struct prober **ret);
/* Cancels running probes without calling `done` or waiting for name lookups. NULL is allowed. */
void prober_free(struct prober *prober);

/* Sets the rules for future connections, copying the arguments. `allowed` is the check-targets option.
 * `own` lists up to PROBE_OWN_PORTS_MAX member ports and local listeners; entries without a port are
 * skipped. */
void prober_set_rules(struct prober *prober, const struct rk_networks *allowed,
                      const struct probe_own_port *own, uint32_t own_count);

/* Queues a probe, copying the request. The check's Timeout starts when the probe first runs. An invalid
 * check or target gives a critical result, not an error. Errors: RK_BUSY (probes_max are in flight). */
RK_MUST_USE enum rk_status prober_start(struct prober *prober, const struct probe_request *request);

int prober_fd(const struct prober *prober);
/* Returns the poll timeout after which prober_run() is due, or -1 for none. Call it before each poll. */
int prober_timeout_ms(const struct prober *prober);
/* Does a bounded amount of pending work. May be called at any time. */
void prober_run(struct prober *prober);

#endif
