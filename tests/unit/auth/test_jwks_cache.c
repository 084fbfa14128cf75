/* The timing of the JWKS cache. The test's own thread plays the HTTP server. */
#include "auth/jwks_cache.h"

#include <arpa/inet.h>
#include <check.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "auth/jose.h"
#include "auth/jwt.h"
#include "base/clock.h"
#include "support/run.h"

enum { NEVER_MS = 3600 * 1000 };

static const char first_keys[] = "{\"keys\":[{\"kid\":\"1\"}]}";
static const char second_keys[] = "{\"keys\":[]}";

static struct {
    int listener;
    char config_text[64];
    struct rk_buf source;
    struct jwks_cache *cache;
    sem_t done;
    char error[JWKS_ERROR_SIZE];
} it;

static void set_up(struct jwks_timing timing)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    struct rk_json_value object;
    struct auth_config config;

    ck_assert_int_eq(setenv("RK_LOOPBACK_ONLY", "1", 1), 0);
    it.listener = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(it.listener, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(getsockname(it.listener, (struct sockaddr *)&address, &size), 0);
    ck_assert_int_eq(listen(it.listener, 4), 0);
    const int length = snprintf(it.config_text, sizeof(it.config_text),
                                "{\"JWKSURL\":\"http://127.0.0.1:%d/\"}", ntohs(address.sin_port));
    ck_assert(jose_object_read((struct rk_bytes){(const uint8_t *)it.config_text, (uint32_t)length},
                               &object));
    ck_assert(auth_config_read(&object, &config, NULL));
    rk_buf_init(&it.source, JWKS_SOURCE_SIZE_MAX);
    auth_source_write_public(&config, AUTH_KEY_SET, &config.settings[AUTH_JWKS_URL], &it.source);
    ck_assert_int_eq(sem_init(&it.done, 0, 0), 0);
    it.cache = jwks_cache_new(&timing);
}

static void tear_down(void)
{
    jwks_cache_free(it.cache);
    rk_buf_done(&it.source);
    close(it.listener);
    sem_destroy(&it.done);
}

static void on_done(void *context)
{
    sem_post(context);
}

static void serve(const char *body)
{
    char request[1024];
    const int connection = accept(it.listener, NULL, NULL);

    ck_assert_int_gt(read(connection, request, sizeof(request)), 0);
    ck_assert_int_gt(dprintf(connection, "HTTP/1.0 200 OK\r\n\r\n%s", body), 0);
    close(connection);
}

static void fetch(const char *body)
{
    ck_assert(jwks_cache_fetch(it.cache, rk_buf_bytes(&it.source), on_done, &it.done));
    if (body != NULL) {
        serve(body);
    }
    ck_assert_int_eq(sem_wait(&it.done), 0);
}

static bool cached_is(const char *expected)
{
    struct rk_buf jwks;

    rk_buf_init(&jwks, JWKS_SIZE_MAX);
    jwks_cache_get(it.cache, rk_buf_bytes(&it.source), &jwks, it.error);
    const bool is_equal = jwks.size == strlen(expected) &&
                          (jwks.size == 0 || memcmp(jwks.data, expected, jwks.size) == 0);
    rk_buf_done(&jwks);
    return is_equal;
}

START_TEST(failed_fetch_keeps_the_cached_keys)
{
    set_up((struct jwks_timing){NEVER_MS, 0, NEVER_MS, NEVER_MS});
    ck_assert(cached_is(""));
    fetch(first_keys);
    fetch("<html>");
    ck_assert(cached_is(first_keys));
    ck_assert_str_eq(it.error, "the response is not a JSON Web Key Set");
    tear_down();
}
END_TEST

START_TEST(using_old_keys_refreshes_them_in_the_background)
{
    set_up((struct jwks_timing){NEVER_MS, 0, .refresh_ms = 0, NEVER_MS});
    fetch(first_keys);
    ck_assert(cached_is(first_keys));
    serve(second_keys);
    while (!cached_is(second_keys)) {
        (void)poll(NULL, 0, 1);
    }
    tear_down();
}
END_TEST

START_TEST(keys_beyond_their_maximum_age_are_not_used)
{
    set_up((struct jwks_timing){NEVER_MS, 0, NEVER_MS, .age_max_ms = 0});
    fetch(first_keys);
    ck_assert(cached_is(""));
    tear_down();
}
END_TEST

START_TEST(fetches_keep_their_interval)
{
    const uint64_t start_ms = rk_boottime_ms();

    set_up((struct jwks_timing){NEVER_MS, .interval_ms = 100, NEVER_MS, NEVER_MS});
    fetch(first_keys);
    fetch(second_keys);
    ck_assert_uint_ge(rk_boottime_ms() - start_ms, 100);
    ck_assert(cached_is(second_keys));
    tear_down();
}
END_TEST

START_TEST(silent_server_causes_a_timeout)
{
    set_up((struct jwks_timing){.timeout_ms = 20, 0, NEVER_MS, NEVER_MS});
    fetch(NULL);
    ck_assert(cached_is(""));
    ck_assert_ptr_nonnull(strstr(it.error, "Timeout"));
    tear_down();
}
END_TEST

START_TEST(waiters_are_limited_and_released_by_a_stop)
{
    int released = 0;

    set_up((struct jwks_timing){NEVER_MS, 0, NEVER_MS, NEVER_MS});
    while (jwks_cache_fetch(it.cache, rk_buf_bytes(&it.source), on_done, &it.done)) {
    }
    jwks_cache_stop(it.cache);
    ck_assert_int_eq(sem_getvalue(&it.done, &released), 0);
    ck_assert_int_eq(released, JWKS_WAITERS_MAX);
    ck_assert(!jwks_cache_fetch(it.cache, rk_buf_bytes(&it.source), on_done, &it.done));
    tear_down();
}
END_TEST

START_TEST(private_requests_have_their_own_limit)
{
    static struct jwks_response responses[JWKS_PRIVATE_MAX + 1];

    set_up((struct jwks_timing){NEVER_MS, 0, NEVER_MS, NEVER_MS});
    const struct rk_bytes source = rk_buf_bytes(&it.source);
    for (uint32_t i = 0; i <= JWKS_PRIVATE_MAX; i++) {
        ck_assert(jwks_cache_fetch_private(it.cache, source, &responses[i], on_done, &it.done) ==
                  (i < JWKS_PRIVATE_MAX));
    }
    ck_assert(jwks_cache_fetch(it.cache, source, on_done, &it.done));
    jwks_cache_stop(it.cache);
    for (uint32_t i = 0; i < JWKS_PRIVATE_MAX; i++) {
        ck_assert_str_ne(responses[i].error, "");
    }
    tear_down();
}
END_TEST

TEST_SUITE(jwks_cache)
{
    tcase_add_test(tcase, private_requests_have_their_own_limit);
    tcase_add_test(tcase, failed_fetch_keeps_the_cached_keys);
    tcase_add_test(tcase, using_old_keys_refreshes_them_in_the_background);
    tcase_add_test(tcase, keys_beyond_their_maximum_age_are_not_used);
    tcase_add_test(tcase, fetches_keep_their_interval);
    tcase_add_test(tcase, silent_server_causes_a_timeout);
    tcase_add_test(tcase, waiters_are_limited_and_released_by_a_stop);
}
