/* link_fixture.h -- a link, a server to send to, a mock resolver and a clock that can be stopped. */
#ifndef RK_TESTS_UNIT_NETWORK_LINK_FIXTURE_H
#define RK_TESTS_UNIT_NETWORK_LINK_FIXTURE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "network/link.h"
#include "unit/network/link_server.h"

enum {
    RESULTS_MAX = 512,
    REQUESTS_MAX = 100,
    ANSWER_SIZE_MAX = 200 * 1024,
    TEXT_MAX = 64,
    PATIENCE_MS = 20000,
    TIMEOUT_MS = 10000,
    SHORT_MS = 50,
    REFRESH_MS = 10000,
    OUTAGE_MS = 600 * 1000,
};

/* The mock resolver gives this host a link-local address. To libcurl it is 127.0.0.1. */
#define LINK_LOCAL_HOST "127.1"

struct result {
    struct link_result is;
    char text[TEXT_MAX]; /* the start of the body */
};

extern struct link_server *server;
extern struct link *link_;
extern struct result results[RESULTS_MAX];
extern uint32_t results_count;
extern uint32_t posts_from_callback;
extern _Atomic int64_t held_ns;
extern _Atomic(const char *) peer_hosts;
extern pthread_mutex_t resolver_gate;
extern atomic_uint lookups_count;

uint32_t mock_resolve(const char *name, struct target_address *ret, uint32_t max);
void hold_time(void);
void post_text(enum link_class class, const char *path, const char *text, uint64_t cookie);
void on_result(void *context, const struct link_result *result);
void open_with(uint32_t requests_max);
void open_all(void);
void close_all(void);
void turn(uint64_t until_ms);
void run_until(uint32_t count);
const struct result *ask(enum link_class class, const char *path, const char *text);
void run_until_server(uint32_t (*counter)(struct link_server *), uint32_t count);
void post_to(const char *address, uint32_t timeout_ms);
void advance_time(int64_t ms);

#endif
