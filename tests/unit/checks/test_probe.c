/* Single runs of checks against real servers on loopback; probe_fixture.h says which there are. */
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/resource.h>

#include "registry/output.h"
#include "support/run.h"
#include "unit/checks/probe_fixture.h"

#define COUNT(array)      ((int)(sizeof(array) / sizeof((array)[0])))
#define HERE              "http://127.0.0.1:$0"
#define PASSES            REGISTRY_PASSING, PROBE_ANSWERED
#define FAILS(connection) REGISTRY_CRITICAL, PROBE_##connection
#define NOT_LISTED FAILS(FORBIDDEN), "*: 127.0.0.2:$0 is forbidden: *check-targets does not list it"
#define OWN_PORT   FAILS(FORBIDDEN), "* is forbidden: the cluster's own ports *check-targets*"
#define NOT_FOLLOWED FAILS(ANSWERED), "*: redirect not followed: another host *"

struct row {
    struct definition definition;
    enum registry_status status;
    enum probe_connection connection;
    const char *output; /* a glob pattern */
};

/* The registry learns how a probe has ended only from its output. */
static void expect_output_to_tell(const struct outcome *got)
{
    const struct registry_output read = registry_output_read(rk_bytes_of(got->output));
    const bool is_standby =
        strstr(got->output, "/503: ") != NULL || strstr(got->output, "/down: ") != NULL;
    const bool is_silent = got->connection == PROBE_SILENT || got->connection == PROBE_NOT_TRIED;
    const enum registry_cause cause = got->connection == PROBE_REFUSED ? REGISTRY_CAUSE_REFUSED
                                      : is_standby                     ? REGISTRY_CAUSE_STANDBY
                                      : is_silent                      ? REGISTRY_CAUSE_SILENT
                                                                       : REGISTRY_CAUSE_OTHER;

    ck_assert_msg(read.cause == cause, "%.500s", got->output);
}

static void expect(const struct row *rows, int count)
{
    for (int i = 0; i < count; i++) {
        const struct outcome got = fixture_probe(&rows[i].definition);
        ck_assert_msg(got.status == rows[i].status && got.connection == rows[i].connection &&
                          fnmatch(with_ports(rows[i].output), got.output, 0) == 0,
                      "row %d: status %u, connection %u: %.500s", i, got.status, got.connection,
                      got.output);
        expect_output_to_tell(&got);
    }
}

START_TEST(http_status_decides)
{
    static const struct row rows[] = {
        {{.http = HERE}, PASSES, "HTTP GET " HERE ": 200 OK Output: 127.0.0.1"},
        {{.http = HERE "/429"}, REGISTRY_WARNING, PROBE_ANSWERED, "*: 429 Status Output: body"},
        {{.http = HERE "/500"}, FAILS(ANSWERED), "*: 500 Status Output: body"},
        {{.http = HERE "/hints"}, PASSES, "*: 204 No Content Output: "},
        {{.http = HERE "/binary"}, PASSES, "* Output: a[?][?]\xc3\xa4z"},
        {{.http = HERE, .output_size_max = 6}, PASSES, "HTTP G"},
        {{.http = "http://127.0.0.4:$0", .allowed = "127.0.0.4"},
         FAILS(REFUSED),
         "*: connection refused"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(request_is_as_defined)
{
    static const struct row rows[] = {
        {{.http = HERE "/echo?a=%20"},
         PASSES,
         "*GET /echo?a=%20 *\nUser-Agent: RaftKV Health Check\r*"},
        {{.http = HERE "/echo", .method = "PUT", .body = "hi", .header = {"A", "b"}},
         PASSES,
         "HTTP PUT *PUT /echo *\nA: b\r*\n\r\nhi"},
        {{.http = HERE "/echo", .method = "POST"}, PASSES, "*\nContent-Length: 0\r*"},
        {{.http = HERE "/echo", .method = "HEAD"}, PASSES, "* Output: "},
        {{.http = HERE "/echo", .header = {"host", "web"}}, PASSES, "*1.1\r\nHost: web\r*"},
        {{.http = HERE "/echo", .header = {"A", ""}}, PASSES, "*\nA:\r*"},
        {{.http = HERE "/echo", .body = "hi", .header = {"content-length", "0"}},
         PASSES,
         "*\nContent-Length: 2\r*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(malformed_definition_is_named_and_not_tried)
{
    static const struct row rows[] = {
        {{.http = HERE, .header = {"A", "b\r\nC: d"}}, FAILS(INVALID), "*value in Header*"},
        {{.http = HERE, .header = {"A: b\r\nC", "d"}}, FAILS(INVALID), "*name in Header*"},
        {{.http = HERE, .method = "GET /a"}, FAILS(INVALID), "*Method*"},
        {{.http = HERE "/a\r\nB:c"}, FAILS(INVALID), "*URL*"},
        {{.http = "gopher://127.0.0.1:$0"}, FAILS(INVALID), "*http:// or https://"},
        {{.http = "127.0.0.1:$0"}, FAILS(INVALID), "*http:// or https://"},
        {{.http = "https://one.test:$1", .server_name = "a/b"}, FAILS(INVALID), "*TLSServerName*"},
        {{.tcp = "one.test"}, FAILS(INVALID), "*HOST:PORT"},
        {{.tcp = "one.test:65536"}, FAILS(INVALID), "*65535"},
        {{.tcp = NULL}, FAILS(INVALID), "*no HTTP, TCP or GRPC*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(redirects_are_followed_in_place)
{
    static const struct row rows[] = {
        {{.http = HERE "/302?/echo", .method = "PUT", .body = "hi"}, PASSES, "*: GET /echo *\r\n"},
        {{.http = HERE "/307?" HERE "/echo", .method = "PUT", .body = "hi"},
         PASSES,
         "*: PUT /echo *hi"},
        {{.http = HERE "/302"}, FAILS(ANSWERED), "*stopped after 10 redirects*"},
        {{.http = HERE "/302?/", .disables_redirects = true}, FAILS(ANSWERED), "*: 302 Status *"},
        {{.http = "https://one.test:$1/302?http://one.test:$1"}, FAILS(ANSWERED), "*without TLS*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

#define TO_TLS(host) "http://" host ":$0/307?https://" host ":$1"

START_TEST(redirect_to_another_port_is_like_a_target_of_the_check)
{
    static const struct row rows[] = {
        {{.http = TO_TLS("one.test") "/echo", .header = {"Authorization", "a"}},
         PASSES,
         "*\nHost: one.test:$1\r*\nAuthorization: a\r*"},
        {{.http = TO_TLS("127.0.0.1")}, FAILS(ANSWERED), "*certificate*"},
        {{.http = TO_TLS("localhost"), .skips_verify = true}, PASSES, "*"},
        {{.http = TO_TLS("127.0.0.1") "/echo", .server_name = "one.test"},
         PASSES,
         "*\nHost: 127.0.0.1:$1\r*"},
        {{.http = HERE, .server_name = "a/b"}, PASSES, "*"},
        {{.http = TO_TLS("one.test"), .server_name = "a/b"}, FAILS(ANSWERED), "*TLSServerName*"},
        {{.http = "http://localhost:$0/302?http://127.0.0.2:$0",
          .host = "two.test",
          .allowed = "127.0.0.2"},
         PASSES,
         "* Output: 127.0.0.2"},
        {{.http = TO_TLS("localhost"), .host = "two.test", .allowed = "127.0.0.2"},
         FAILS(REFUSED),
         "*: connection refused (dialed 127.0.0.2:$1)"},
        {{.http = "https://one.test:$1/302?http://one.test:$0"}, FAILS(ANSWERED), "*without TLS*"},
        {{.http = TO_TLS("one.test"), .peer_port = ":$1"},
         FAILS(ANSWERED),
         "*: redirect not followed: 127.0.0.1:$1 is forbidden: the cluster's own ports *"},
        {{.http = TO_TLS("one.test") "/v1/kv/a", .client_port = ":$1"},
         FAILS(ANSWERED),
         "* is forbidden: *"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(failure_names_the_address_unless_the_target_does)
{
    static const struct row rows[] = {
        {{.http = "http://localhost:$1/", .host = "two.test", .allowed = "127.0.0.2"},
         FAILS(REFUSED),
         "HTTP GET http://localhost:$1/: connection refused (dialed 127.0.0.2:$1)"},
        {{.tcp = "all.test:$0", .origin = "192.0.2.1", .allowed = "127.0.0.3", .skips_wait = true},
         FAILS(SILENT),
         "*not accepted (dialed 127.0.0.3:$0)"},
        {{.http = "http://one.test:$0/never", .timeout_ms = 200},
         FAILS(ANSWERED),
         "*no answer within 200ms (dialed 127.0.0.1:$0)"},
        {{.http = "http://one.test:$0/503"}, FAILS(ANSWERED), "*: 503 Status Output: body"},
        /* The order of a name's addresses must not show. */
        {{.tcp = "all.test:$1", .origin = "192.0.2.1", .allowed = "127.0.0.2/31"},
         FAILS(REFUSED),
         "*: connection refused (dialed 127.0.0.2:$1)"},
        {{.http = "http://all.test:$0/endless-line"}, FAILS(ANSWERED), "*larger than 64 KiB"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(forbidden_place_sees_no_connection)
{
    static const struct definition visits = {.http = HERE "/visits"};
    static const struct row rows[] = {
        {{.http = "http://127.0.0.2:$0"}, NOT_LISTED},
        {{.http = "http://[::ffff:127.0.0.2]:$0"}, NOT_LISTED},
        {{.http = "http://0x7f000002:$0"}, NOT_LISTED},
        {{.http = "http://127.0.0.1@two.test:$0"}, NOT_LISTED},
        {{.http = HERE, .host = "two.test"}, NOT_LISTED},
        {{.tcp = "127.0.0.2:$0"}, NOT_LISTED},
        {{.grpc = "two.test:$0/up"}, NOT_LISTED},
        {{.http = HERE "/302?http://127.0.0.2:$0"}, NOT_FOLLOWED},
        {{.http = HERE "/302?//two.test:$0", .allowed = "127.0.0.2"}, NOT_FOLLOWED},
        {{.http = "http://moves.test:$0/302?/"}, PASSES, "* Output: 127.0.0.1"},
        {{.http = "http://all.test:$0"}, PASSES, "* Output: 127.0.0.1"},
    };
    const struct outcome before = fixture_probe(&visits);

    expect(rows, COUNT(rows));
    const struct outcome after = fixture_probe(&visits);
    ck_assert_str_eq(after.output, before.output);
}
END_TEST

START_TEST(names_lead_to_an_address_that_accepts)
{
    static const struct row rows[] = {
        {{.http = "http://localhost:$0"}, PASSES, "* Output: 127.0.0.1"},
        {{.http = "http://localhost:$0", .host = "two.test", .allowed = "127.0.0.2"},
         PASSES,
         "* Output: 127.0.0.2"},
        {{.http = "http://all.test:$0", .allowed = "127.0.0.4"}, PASSES, "* Output: 127.0.0.1"},
        {{.tcp = "all.test:$0", .allowed = "127.0.0.3", .skips_wait = true}, PASSES, "*: Success"},
        {{.http = HERE, .host = "two.test", .origin = "two.test"}, PASSES, "* Output: 127.0.0.2"},
        {{.http = HERE, .host = "two.test", .origin = "one.test"}, NOT_LISTED},
        {{.http = HERE, .origin = "localhost"}, PASSES, "* Output: 127.0.0.1"},
        {{.tcp = "none.test:$0"}, FAILS(NOT_TRIED), "*: cannot resolve none.test"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(wildcard_address_means_the_host_of_the_instance)
{
    static const struct row rows[] = {
        {{.http = "http://0.0.0.0:$0"}, PASSES, "* Output: 127.0.0.1"},
        {{.tcp = "[::]:$0"}, PASSES, "*: Success"},
        {{.grpc = "0.0.0.0:$2"}, PASSES, "*"},
        {{.http = "http://[::]:$0", .host = "two.test", .allowed = "127.0.0.2"},
         PASSES,
         "* Output: 127.0.0.2"},
        {{.http = "http://0.0.0.0:$0", .host = "two.test"}, NOT_LISTED},
        {{.tcp = "0.0.0.0:$0", .client_port = ":$0"}, OWN_PORT},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(own_ports_take_health_requests_only)
{
    static const struct row rows[] = {
        {{.http = HERE "/healthz", .client_port = "127.0.0.1:$0"}, PASSES, "*"},
        {{.http = HERE "/v1/kv/a", .client_port = "127.0.0.1:$0"}, OWN_PORT},
        {{.http = HERE "/?a", .client_port = ":$0"}, OWN_PORT},
        {{.http = HERE, .body = "a", .client_port = "[::]:$0"}, OWN_PORT},
        {{.http = HERE, .method = "PUT", .client_port = "0.0.0.0:$0"}, OWN_PORT},
        {{.http = HERE "/readyz", .client_port = ":$0"}, OWN_PORT}, /* which redirects */
        {{.tcp = "127.0.0.1:$0", .client_port = ":$0"}, OWN_PORT},
        {{.http = HERE, .peer_port = "one.test:$0"}, OWN_PORT},
        {{.http = HERE, .peer_port = "none.test:$0"}, FAILS(FORBIDDEN), "*does not resolve*"},
        {{.http = HERE, .peer_port = "hangs.test:$1"}, PASSES, "*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(endless_answer_is_cut_off)
{
    static const struct row rows[] = {
        {{.http = HERE "/endless"}, PASSES, "* Output: xxxx*"},
        {{.http = HERE "/endless-headers"}, FAILS(ANSWERED), "*larger than 64 KiB"},
        {{.http = HERE "/endless-line"}, FAILS(ANSWERED), "*larger than 64 KiB"},
        {{.http = HERE "/endless-hints"}, FAILS(ANSWERED), "*larger than 64 KiB"},
        {{.http = HERE "/not-http"}, FAILS(ANSWERED), "*"},
    };
    const struct outcome large =
        fixture_probe(&(struct definition){.http = HERE "/gigabyte", .output_size_max = 1 << 20});

    ck_assert_uint_eq(strlen(large.output), 4096);
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(timeout_says_how_far_it_came)
{
    static const struct row rows[] = {
        {{.tcp = "hangs.test:$0", .timeout_ms = 50},
         FAILS(NOT_TRIED),
         "*timeout: cannot resolve hangs.test"},
        {{.tcp = "127.0.0.3:$0", .allowed = "127.0.0.3", .timeout_ms = 50},
         FAILS(SILENT),
         "*not accepted"},
        {{.http = HERE "/never", .timeout_ms = 200}, FAILS(ANSWERED), "*no answer within 200ms"},
        {{.http = HERE "/stalls", .skips_wait = true}, PASSES, "* Output: begun"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(tcp_passes_when_accepted)
{
    static const struct row rows[] = {
        {{.tcp = "127.0.0.1:$0"}, PASSES, "TCP connect 127.0.0.1:$0: Success"},
        {{.tcp = ":$0"}, PASSES, "*"},
        {{.tcp = "127.0.0.4:$0", .allowed = "127.0.0.0/8"},
         FAILS(REFUSED),
         "*: connection refused"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(tls_verifies_the_name)
{
    static const struct row rows[] = {
        {{.http = "https://127.0.0.1:$1", .skips_verify = true}, PASSES, "*"},
        {{.http = "https://127.0.0.1:$1"}, FAILS(ANSWERED), "*certificate*"},
        {{.http = "https://one.test:$1"}, PASSES, "*"},
        {{.http = "https://one.test:$1", .server_name = "two.test"},
         FAILS(ANSWERED),
         "*certificate*"},
        {{.http = "https://127.0.0.1:$1/302?/echo", .server_name = "one.test"},
         PASSES,
         "*\nHost: 127.0.0.1:$1\r*"},
        {{.tcp = "one.test:$1", .uses_tls = true}, PASSES, "TCP+TLS connect one.test:$1: Success"},
        {{.tcp = "127.0.0.1:$1", .uses_tls = true}, FAILS(ANSWERED), "*certificate*"},
        {{.grpc = "one.test:$3", .uses_tls = true}, PASSES, "*"},
        {{.grpc = "127.0.0.1:$3", .uses_tls = true}, FAILS(ANSWERED), "*certificate*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(tls_verifies_the_issuer)
{
    static const struct row rows[] = {
        {{.http = "https://one.test:$1", .skips_verify = true}, PASSES, "*"},
        {{.http = "https://one.test:$1"}, FAILS(ANSWERED), "*certificate*"},
    };
    fixture_close();
    fixture_open_with_system_trust();
    expect(rows, COUNT(rows));
}
END_TEST

START_TEST(grpc_passes_when_serving)
{
    static const struct row rows[] = {
        {{.grpc = "one.test:$2"}, PASSES, "gRPC check one.test:$2: success"},
        {{.grpc = "one.test:$2/up"}, PASSES, "gRPC check one.test:$2/up: success"},
        {{.grpc = "one.test:$2/down"}, FAILS(ANSWERED), "*: serving status: NOT_SERVING"},
        {{.grpc = "one.test:$2/unsure"}, FAILS(ANSWERED), "*: serving status: UNKNOWN"},
        {{.grpc = "one.test:$2/other"}, FAILS(ANSWERED), "*code = NotFound desc = unknown service"},
        {{.grpc = "one.test:$2/garbled"}, FAILS(ANSWERED), "*not a HealthCheckResponse"},
        /* Not HTTP/2. libcurl 8.14 does not end this transfer, so the check's timeout does. */
        {{.grpc = "127.0.0.1:$0", .timeout_ms = 200}, FAILS(ANSWERED), "*"},
    };
    expect(rows, COUNT(rows));
}
END_TEST

/* The fixture's teardown stops the prober while the resolver still hangs. */
START_TEST(hanging_probes_hold_up_neither_others_nor_a_stop)
{
    static const struct definition hanging[] = {{.tcp = "hangs.test:$0"}, {.http = HERE "/never"}};
    static const struct definition quick = {.http = "http://one.test:$0"};
    static struct outcome outcomes[FIXTURE_PROBES_MAX + 1];

    for (int i = 1; i < FIXTURE_PROBES_MAX; i++) {
        ck_assert_int_eq(fixture_start(&hanging[i % 2], &outcomes[i]), RK_OK);
    }
    ck_assert_int_eq(fixture_start(&quick, &outcomes[0]), RK_OK);
    ck_assert_int_eq(fixture_start(&quick, &outcomes[FIXTURE_PROBES_MAX]), RK_BUSY);
    fixture_await(&outcomes[0]);
    ck_assert_int_eq(fixture_probe(&quick).status, REGISTRY_PASSING);
}
END_TEST

static int descriptors_count(void)
{
    int count = 0;

    for (int fd = 0; fd < 256; fd++) {
        count += fcntl(fd, F_GETFD) >= 0;
    }
    return count;
}

START_TEST(no_connection_is_kept)
{
    static const struct row rows[] = {
        {{.http = HERE}, PASSES, "*"},
        {{.tcp = "127.0.0.1:$0"}, PASSES, "*"},
        {{.grpc = "127.0.0.1:$2"}, PASSES, "*"},
    };
    const int before = descriptors_count();

    expect(rows, COUNT(rows));
    ck_assert_int_le(descriptors_count(), before);
}
END_TEST

START_TEST(lack_of_descriptors_is_not_blamed_on_the_target)
{
    struct rlimit before;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, before.rlim_max}), 0);
    const struct outcome outcome = fixture_probe(&(struct definition){.http = HERE});
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
    ck_assert_int_eq(outcome.connection, PROBE_NO_SOCKET);
}
END_TEST

TEST_SUITE(probe)
{
    tcase_add_unchecked_fixture(tcase, servers_start, servers_stop);
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, http_status_decides);
    tcase_add_test(tcase, request_is_as_defined);
    tcase_add_test(tcase, malformed_definition_is_named_and_not_tried);
    tcase_add_test(tcase, redirects_are_followed_in_place);
    tcase_add_test(tcase, redirect_to_another_port_is_like_a_target_of_the_check);
    tcase_add_test(tcase, failure_names_the_address_unless_the_target_does);
    tcase_add_test(tcase, forbidden_place_sees_no_connection);
    tcase_add_test(tcase, names_lead_to_an_address_that_accepts);
    tcase_add_test(tcase, wildcard_address_means_the_host_of_the_instance);
    tcase_add_test(tcase, own_ports_take_health_requests_only);
    tcase_add_test(tcase, endless_answer_is_cut_off);
    tcase_add_test(tcase, timeout_says_how_far_it_came);
    tcase_add_test(tcase, tcp_passes_when_accepted);
    tcase_add_test(tcase, tls_verifies_the_name);
    tcase_add_test(tcase, tls_verifies_the_issuer);
    tcase_add_test(tcase, grpc_passes_when_serving);
    tcase_add_test(tcase, hanging_probes_hold_up_neither_others_nor_a_stop);
    tcase_add_test(tcase, no_connection_is_kept);
    tcase_add_test(tcase, lack_of_descriptors_is_not_blamed_on_the_target);
}
