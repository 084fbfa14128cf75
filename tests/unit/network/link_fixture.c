#include "unit/network/link_fixture.h"

#include <check.h>
#include <poll.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct link_server *server;
struct link *link_;
struct result results[RESULTS_MAX];
uint32_t results_count;
uint32_t posts_from_callback;

/* ---- C library functions overridden for libcurl ---- */

_Atomic int64_t held_ns; /* frozen value of CLOCK_MONOTONIC; 0: the clock runs */

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *ret)
{
    const int64_t now_ns = atomic_load(&held_ns);

    clock = clock == CLOCK_MONOTONIC_RAW ? CLOCK_MONOTONIC : clock; /* libcurl may use either */
    if (now_ns == 0 || clock != CLOCK_MONOTONIC) {
        return (int)syscall(SYS_clock_gettime, clock, ret);
    }
    *ret = (struct timespec){.tv_sec = now_ns / 1000000000, .tv_nsec = now_ns % 1000000000};
    return 0;
}

void hold_time(void)
{
    atomic_store(&held_ns, (int64_t)rk_monotonic_us() * 1000);
}

/* ---- A mock resolver: peer.test has the addresses 127.0.0.N for each byte N of `peer_hosts` ---- */

_Atomic(const char *) peer_hosts = "\1";
pthread_mutex_t resolver_gate = PTHREAD_MUTEX_INITIALIZER; /* lookups hang while it is locked */
atomic_uint lookups_count;

uint32_t mock_resolve(const char *name, struct target_address *ret, uint32_t max)
{
    const char *hosts = strcmp(name, "peer.test") == 0 ? atomic_load(&peer_hosts) : "";
    uint32_t count = 0;

    atomic_fetch_add(&lookups_count, 1);
    (void)pthread_mutex_lock(&resolver_gate);
    (void)pthread_mutex_unlock(&resolver_gate);
    if (strcmp(name, LINK_LOCAL_HOST) == 0) {
        ret[0] = (struct target_address){{0xfe, 0x80, [15] = 1}};
        return 1;
    }
    for (; hosts[count] != '\0' && count < max; count++) {
        ret[count] = (struct target_address){{[10] = 0xff, 0xff, 127, 0, 0, (uint8_t)hosts[count]}};
    }
    return count;
}

/* ---- Requests ---- */

void post_text(enum link_class class, const char *path, const char *text, uint64_t cookie)
{
    struct rk_buf body;

    rk_buf_init(&body, 1 << 20);
    rk_buf_append_text(&body, text);
    ck_assert_int_eq(
        link_post(link_, class, link_server_address(server), path, &body, TIMEOUT_MS, cookie),
        RK_OK);
    ck_assert_uint_eq(body.size, 0);
    rk_buf_done(&body);
}

void on_result(void *context, const struct link_result *result)
{
    ck_assert_ptr_eq(context, &results);
    ck_assert_uint_lt(results_count, RESULTS_MAX);
    struct result *kept = &results[results_count++];
    const size_t size = result->body.size < TEXT_MAX - 1 ? result->body.size : TEXT_MAX - 1;
    kept->is = *result;
    if (size > 0) {
        memcpy(kept->text, result->body.data, size);
    }
    kept->text[size] = '\0';
    if (posts_from_callback > 0) {
        posts_from_callback--;
        post_text(LINK_BULK, "/echo", "again", result->cookie + 1);
    }
}

void open_with(uint32_t requests_max)
{
    const struct link_options options = {.on_result = on_result,
                                         .context = &results,
                                         .resolve = mock_resolve,
                                         .connect_timeout_ms = TIMEOUT_MS,
                                         .requests_max = requests_max,
                                         .answer_size_max = ANSWER_SIZE_MAX};

    link_free(link_);
    link_ = link_new(&options);
}

void open_all(void)
{
    server = link_server_start();
    open_with(REQUESTS_MAX);
}

void close_all(void)
{
    link_free(link_);
    link_server_stop(server);
}

/* Runs one iteration of the link's event loop. */
void turn(uint64_t until_ms)
{
    const uint64_t now = rk_monotonic_ms();
    uint64_t at = link_deadline_ms(link_);
    struct pollfd watched = {.fd = link_fd(link_), .events = POLLIN};

    at = at < until_ms ? at : until_ms;
    (void)poll(&watched, 1, at <= now ? 0 : (int)(at - now));
    link_run(link_, rk_monotonic_ms());
}

void run_until(uint32_t count)
{
    const uint64_t until_ms = rk_monotonic_ms() + PATIENCE_MS;

    while (results_count < count && rk_monotonic_ms() < until_ms) {
        turn(until_ms);
    }
    ck_assert_uint_eq(results_count, count);
}

const struct result *ask(enum link_class class, const char *path, const char *text)
{
    post_text(class, path, text, 1);
    run_until(results_count + 1);
    return &results[results_count - 1];
}

/* Runs the loop until the server's `counter` reaches `count`. */
void run_until_server(uint32_t (*counter)(struct link_server *), uint32_t count)
{
    const uint64_t until_ms = rk_monotonic_ms() + PATIENCE_MS;

    while (counter(server) < count && rk_monotonic_ms() < until_ms) {
        turn(rk_monotonic_ms() + 1);
    }
    ck_assert_uint_eq(counter(server), count);
}

void post_to(const char *address, uint32_t timeout_ms)
{
    struct rk_buf body;

    rk_buf_init(&body, 100);
    rk_buf_append_text(&body, "x");
    ck_assert_int_eq(link_post(link_, LINK_BULK, address, "/echo", &body, timeout_ms, 1), RK_OK);
}

/* Advances the frozen clock. Call hold_time() first. */
void advance_time(int64_t ms)
{
    atomic_fetch_add(&held_ns, ms * 1000000);
}
