/* output.h -- the texts in a check's output on which decisions depend, with their writers and their reader.
 *
 * The output is written for people, but it is also the only record of why a check has failed. Stored outputs outlast an upgrade, and
 * the state machine reads them, so these texts are a format: see "Check outputs" in docs/internals/on-disk-format.md.
 * Do not reword or add one. A new fact needs a field or a check of its own.
 *
 * Thread: any; no state. */
#ifndef RK_REGISTRY_OUTPUT_H
#define RK_REGISTRY_OUTPUT_H

#include <stdbool.h>

#include "base/buf.h"

/* These begin an output. */
#define REGISTRY_NOT_RUN_TEXT     "This check is not run: "
#define REGISTRY_TTL_EXPIRED_TEXT "TTL expired"
#define REGISTRY_HOST_ALIVE_TEXT  "Agent alive and reachable"
#define REGISTRY_HOST_SILENT_TEXT "Agent not live or unreachable"

/* The prober writes "KIND VERB TARGET", REGISTRY_RESULT_TEXT, and a result that can have the other texts. */
#define REGISTRY_RESULT_TEXT       ": "
#define REGISTRY_RESPONSE_TEXT     " Output: "
#define REGISTRY_SERVING_TEXT      "serving status: "
#define REGISTRY_NOT_ACCEPTED_TEXT "timeout: the connection was not accepted"
#define REGISTRY_UNRESOLVED_TEXT   "cannot resolve "

enum registry_output_kind {
    REGISTRY_OUTPUT_OTHER,
    REGISTRY_OUTPUT_NOT_RUN, /* the check's member has declined to run it */
    REGISTRY_OUTPUT_TTL_EXPIRED,
    REGISTRY_OUTPUT_HOST_ALIVE,   /* the host has responded to a probe */
    REGISTRY_OUTPUT_HOST_REVIVED, /* only a TTL update shows that the host is alive */
};

enum registry_cause {
    REGISTRY_CAUSE_OTHER,
    REGISTRY_CAUSE_REFUSED, /* the machine is up, and the port is closed */
    REGISTRY_CAUSE_STANDBY, /* a running program answers 503 or NOT_SERVING */
    REGISTRY_CAUSE_SILENT,  /* the probe got no response from the machine */
};

/* A client can set any output, so each field has a meaning only for its type of check. */
struct registry_output {
    /* HTTP, TCP and gRPC checks */
    enum registry_cause cause;
    bool is_of_probe; /* the output begins as the prober's do */
    /* For the log only */
    bool has_timed_out;
    bool has_status;      /* the result is an HTTP or a gRPC status */
    uint16_t http_status; /* or 0 */
    /* Other checks. Unlike the kind, this is also true for an alias check that quotes an expired one. */
    bool mentions_expiry;
    /* A host's serfHealth */
    bool has_answered; /* on some port, at some time */
    bool has_listened; /* it has accepted a connection, although no instance has its address */
    uint16_t port;     /* of the last answer, or 0 */
};

/* Compares only the beginning, so it is cheap enough for each TTL update. */
enum registry_output_kind registry_output_kind(struct rk_bytes output);
/* Searches the whole output. */
struct registry_output registry_output_read(struct rk_bytes output);

/* Appends the output of a host's serfHealth after a probe. `port` is 0 if none is known. */
void registry_output_write_host(struct rk_buf *output, bool is_alive, uint16_t port,
                                bool has_listened);
/* Appends the output of a serfHealth that a TTL update has revived. It keeps the port of the `old` output. */
void registry_output_write_revived(struct rk_buf *output, struct rk_bytes old);
/* Writes the output of an expired TTL check, which quotes as much of the `last` one as fits. */
void registry_output_write_expired(struct rk_buf *output, struct rk_bytes last);

#endif
