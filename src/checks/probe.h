/* probe.h -- single runs of HTTP, TCP and gRPC health checks: many at once, none blocking.
 *
 * The owner polls prober_fd() for reading, for at most prober_timeout_ms(), and then calls prober_run().
 * With RK_LOOPBACK_ONLY=1 in the environment nothing outside loopback is connected to, whatever the rules
 * allow, and the system's resolver is not asked.
 *
 * Thread: one at a time for a prober. Names are resolved on threads of its own.
 */
#ifndef RK_CHECKS_PROBE_H
#define RK_CHECKS_PROBE_H

#include "base/status.h"
#include "checks/target.h"
#include "registry/record.h"
#include "tls/state.h"

enum { PROBE_TIMEOUT_DEFAULT_MS = 10000, PROBE_OWN_PORTS_MAX = 64 };

enum probe_connection {
    PROBE_ANSWERED,  /* accepted, whatever came after */
    PROBE_REFUSED,   /* the machine is there, nothing listens */
    PROBE_SILENT,    /* not accepted in time, or unreachable */
    PROBE_FORBIDDEN, /* by the rules; not tried */
    PROBE_INVALID,   /* a malformed definition; not tried */
    PROBE_NOT_TRIED, /* a name that does not resolve, or a local error */
    PROBE_NO_SOCKET, /* this process is out of descriptors: says nothing of the target */
};

struct probe_result {
    enum registry_status status;
    enum probe_connection connection;
    struct rk_bytes output; /* UTF-8, at most 4096 bytes and OutputMaxSize; lent for the call */
};

struct prober_options {
    uint32_t probes_max; /* under way at once; each holds one descriptor */
    /* Once for each probe that was started, and only from prober_run(). It may start probes. */
    void (*done)(void *context, void *cookie, const struct probe_result *result);
    void *context;
    /* NULL: the system's. Fills in at most `max` addresses and returns how many. Runs on other threads,
     * may block, and may outlast the prober. */
    uint32_t (*resolve)(const char *name, struct target_address *ret, uint32_t max);
    struct tls_state
        *tls; /* borrowed: CAs and client certificate; NULL: the system's CAs, and none */
};

struct probe_own_port {
    const char *address; /* HOST:PORT; HOST is a name, an address ([::1]), a wildcard or empty */
    bool is_client;      /* else for peers, or for DNS */
};

struct probe_request {
    const struct registry_record *check; /* with HTTP, TCP or GRPC; another is PROBE_INVALID */
    struct rk_bytes origin; /* the IP address that the registration came from, as text; or empty */
    /* Address or name of the instance's host, which `localhost`, loopback and wildcard addresses in the
     * check stand for. The rules apply to it like to any other. Empty or loopback: this machine. */
    struct rk_bytes host;
    void *cookie;
};

struct prober;

/* Until rules are set, only origins are allowed. Errors: RK_IO (no descriptors). */
RK_MUST_USE enum rk_status prober_new(const struct prober_options *options, struct prober **ret);
/* Drops what is under way without calling `done`, and waits for no resolver. NULL is allowed. */
void prober_free(struct prober *prober);

/* For every connection from now on; all is copied. `allowed` is check-targets. `own` is at most
 * PROBE_OWN_PORTS_MAX: every member's ports and this node's listeners; one without a port is skipped. */
void prober_set_rules(struct prober *prober, const struct rk_networks *allowed,
                      const struct probe_own_port *own, uint32_t own_count);

/* Copies what it needs. The check's Timeout counts from its first turn; all that is wrong with the check or
 * its target is a critical result. Errors: RK_BUSY (probes_max are under way). */
RK_MUST_USE enum rk_status prober_start(struct prober *prober, const struct probe_request *request);

int prober_fd(const struct prober *prober);
/* Until prober_run() is due even if the descriptor stays quiet; -1: never. Ask before each poll. */
int prober_timeout_ms(const struct prober *prober);
/* Does a bounded share of what is due; may be called at any time. */
void prober_run(struct prober *prober);

#endif
