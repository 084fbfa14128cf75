/* probe_internal.h -- shared by the prober's loop (probe.c) and the probe state machine (probe_steps.c). */
#ifndef RK_CHECKS_PROBE_INTERNAL_H
#define RK_CHECKS_PROBE_INTERNAL_H

#include <sys/queue.h>

#include "checks/probe_rules.h"
#include "checks/probe_transfer.h"

enum probe_phase {
    PROBE_READY,     /* waiting for probe_advance() */
    PROBE_RESOLVING, /* looking up the target's or a member's host name */
    PROBE_TRANSFERRING,
    PROBE_ENDED, /* the result awaits delivery */
    PROBE_PHASES_COUNT
};

struct probe {
    TAILQ_ENTRY(probe) link;
    enum probe_phase phase;
    struct prober *prober;
    void *cookie;
    struct probe_plan plan;
    bool has_origin;
    bool is_host_origin; /* `host` and the origin are the same string */
    bool has_moved;      /* a redirect has led to another name of this machine */
    struct target_address origin;
    char host[TARGET_NAME_SIZE];       /* host to connect to */
    struct target_addresses addresses; /* addresses of `host`; empty until resolved */
    uint32_t tried_count;              /* addresses that have failed */
    bool has_choice; /* DNS gave several addresses, in an order that may change between runs */
    char dialed[RK_IP_TEXT_SIZE]; /* the address whose failure is the result so far */
    struct probe_transfer *transfer;
    uint64_t deadline_ms; /* 0 until the probe starts */
    uint64_t due_ms;      /* when to call probe_overdue() */
    /* The result so far. */
    enum registry_status status;
    enum probe_connection connection;
    struct rk_buf output;
};

struct prober {
    struct prober_options options;
    struct probe_rules rules;
    struct resolver *resolver;
    CURLM *multi;
    int epoll;
    int plain_epoll; /* within `epoll`; has the probes that wait for a plain connection */
    TAILQ_HEAD(probe_list, probe) probes[PROBE_PHASES_COUNT];
    uint32_t count;
    uint64_t due_ms; /* lower bound of all probes' due_ms */
};

/* Between these two calls, a probe is in the list prober->probes[phase]. */
void probe_begin(struct prober *prober, const struct probe_request *request);
void probe_free(struct probe *probe);

/* These may change the phase of `probe`, but not of any other probe. */
void probe_advance(struct probe *probe);
void probe_resolved(struct probe *probe, const struct resolver_answer *answer); /* for any name */
void probe_transferred(struct probe *probe, CURLcode code);
void probe_poll(struct probe *probe); /* of a plain connection */
void probe_overdue(struct probe *probe);

#endif
