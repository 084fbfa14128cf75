/* The server's end of a TLS connection, against a GnuTLS client on a socket pair. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "support/run.h"
#include "tls/first_bytes.h"
#include "tls/session.h"
#include "unit/support/log_capture.h"
#include "unit/tls/tls_fixture.h"

static struct tls_state *state;
static struct tls_session server;
static gnutls_session_t client;
static gnutls_certificate_credentials_t client_x509;
static int ends[2];
static bool has_moved;
static int established_count;

static void on_established(struct tls_session *session)
{
    ck_assert_ptr_eq(session, &server);
    established_count++;
}

static void setup(void)
{
    tls_fixture_open();
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
}

static void sessions_close(void)
{
    if (client != NULL) {
        gnutls_deinit(client);
        gnutls_certificate_free_credentials(client_x509);
        gnutls_deinit(server.gnutls);
        tls_session_end(&server);
    }
    client = NULL;
    (void)close(ends[0]);
    (void)close(ends[1]);
}

static void teardown(void)
{
    sessions_close();
    tls_state_free(state);
    state = NULL;
    gnutls_global_set_time_function(time);
    tls_fixture_close();
}

/* The client presents client.pem, if that exists, whichever CAs the server asks for. */
static void sessions_open(enum tls_port port, const char *priorities)
{
    const unsigned flags = GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL;

    sessions_close();
    state = state != NULL ? state : state_make();
    tls.monotonic_ms += 10000;
    established_count = 0;
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    server = (struct tls_session){.state = state,
                                  .port = port,
                                  .socket = ends[1],
                                  .from = {[15] = 1},
                                  .has_moved = &has_moved,
                                  .on_established = on_established};
    ck_assert_int_eq(gnutls_init(&server.gnutls, GNUTLS_SERVER | flags), 0);
    tls_session_begin(&server);
    ck_assert_int_eq(gnutls_init(&client, GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT | flags), 0);
    ck_assert_int_eq(gnutls_certificate_allocate_credentials(&client_x509), 0);
    (void)gnutls_certificate_set_x509_key_file(client_x509, "client.pem", "client.key",
                                               GNUTLS_X509_FMT_PEM);
    ck_assert_int_eq(gnutls_credentials_set(client, GNUTLS_CRD_CERTIFICATE, client_x509), 0);
    ck_assert_int_eq(gnutls_priority_set_direct(client, priorities, NULL), 0);
    gnutls_transport_set_int(client, ends[0]);
}

static bool handshake(void)
{
    int results[] = {GNUTLS_E_AGAIN, GNUTLS_E_AGAIN};

    for (int step = 0; step < 20; step++) {
        if (results[step % 2] == GNUTLS_E_AGAIN) {
            results[step % 2] = gnutls_handshake(step % 2 == 0 ? client : server.gnutls);
        }
    }
    return results[0] == 0 && results[1] == 0;
}

static bool connects(enum tls_port port)
{
    sessions_open(port, "NORMAL");
    return handshake();
}

static const struct test_cert *client_cert_make(struct cert_spec spec)
{
    spec.name = "client";
    spec.issuer = spec.issuer != NULL ? spec.issuer : tls.ca;
    return cert_make(spec);
}

static void expect_refusal(enum tls_port port, const char *cause, gnutls_alert_description_t alert)
{
    const char *start = port == TLS_PEER_PORT ? "warn peer_connection_refused address=::1 cause="
                                              : "warn client_connection_refused address=::1 cause=";
    char byte = 0;

    ck_assert(!connects(port));
    tls_session_report_incomplete(&server);
    const char *line = log_capture_take();
    ck_assert_msg(strstr(line, start) == line && strstr(line, cause) != NULL, "%s", line);
    ck_assert_int_eq(strchr(line, '\n')[1], '\0');
    ck_assert_int_eq(gnutls_record_recv(client, &byte, 1), GNUTLS_E_FATAL_ALERT_RECEIVED);
    ck_assert_int_eq(gnutls_alert_get(client), alert);
}

START_TEST(missing_certificate_is_refused_where_one_is_required)
{
    tls.settings.modes.client_certs = (enum rk_client_certs)_i;
    expect_refusal(TLS_PEER_PORT, "no certificate", GNUTLS_A_CERTIFICATE_REQUIRED);
    if (_i == RK_CLIENT_CERTS_REQUIRE) {
        expect_refusal(TLS_CLIENT_PORT, "no certificate", GNUTLS_A_CERTIFICATE_REQUIRED);
    } else {
        ck_assert(connects(TLS_CLIENT_PORT) && tls_session_refusal(&server) == NULL);
        ck_assert_int_eq(gnutls_certificate_client_get_request_status(client), _i);
    }
}
END_TEST

START_TEST(invalid_certificate_is_refused_with_its_cause)
{
    tls.settings.modes.client_certs = RK_CLIENT_CERTS_WANT;
    (void)client_cert_make((struct cert_spec){.from_days = -2, .until_days = -1});
    expect_refusal(TLS_CLIENT_PORT, "has expired", GNUTLS_A_CERTIFICATE_EXPIRED);
    (void)client_cert_make((struct cert_spec){.from_days = 1});
    expect_refusal(TLS_PEER_PORT, "not valid yet", GNUTLS_A_CERTIFICATE_EXPIRED);
    (void)client_cert_make((struct cert_spec){.only_purpose = GNUTLS_KP_TLS_WWW_SERVER});
    expect_refusal(TLS_CLIENT_PORT, "lacks clientAuth", GNUTLS_A_UNSUPPORTED_CERTIFICATE);
    (void)cert_make((struct cert_spec){.name = "client", .dns_names = {"app"}});
    expect_refusal(TLS_PEER_PORT, "not signed by a CA", GNUTLS_A_UNKNOWN_CA);
}
END_TEST

START_TEST(peer_port_needs_the_role_and_both_purposes)
{
    (void)client_cert_make((struct cert_spec){.dns_names = {"app", TLS_PEER_ROLE "x"}});
    ck_assert(connects(TLS_CLIENT_PORT));
    expect_refusal(TLS_PEER_PORT, "lacks the role", GNUTLS_A_ACCESS_DENIED);
    (void)client_cert_make((struct cert_spec){.only_purpose = GNUTLS_KP_TLS_WWW_CLIENT});
    ck_assert(connects(TLS_CLIENT_PORT));
    expect_refusal(TLS_PEER_PORT, "serverAuth", GNUTLS_A_UNSUPPORTED_CERTIFICATE);
    (void)client_cert_make((struct cert_spec){.dns_names = {"app", TLS_PEER_ROLE}});
    ck_assert(connects(TLS_PEER_PORT) && tls_session_refusal(&server) == NULL);
    ck_assert_int_eq(established_count, 1);
}
END_TEST

START_TEST(presented_chain_has_at_most_eight_certificates)
{
    const struct test_cert *issuers[8] = {tls.ca};
    char name[] = "link0";

    for (int i = 1; i < 8; i++, name[4]++) {
        issuers[i] =
            cert_make((struct cert_spec){.name = name, .issuer = issuers[i - 1], .is_ca = true});
    }
    (void)client_cert_make((struct cert_spec){.issuer = issuers[7]});
    for (int i = 7; i > 0; i--) {
        cert_append("client.pem", issuers[i]);
    }
    ck_assert(connects(TLS_PEER_PORT));
    cert_append("client.pem", tls.ca);
    expect_refusal(TLS_PEER_PORT, "chain too long", GNUTLS_A_BAD_CERTIFICATE);
}
END_TEST

START_TEST(each_port_presents_its_own_certificate)
{
    const struct test_cert *public = cert_make((struct cert_spec){.name = "public"});
    unsigned count = 0;

    (void)client_cert_make((struct cert_spec){.from_days = 0});
    path_set(tls.settings.client_cert, "public.pem");
    path_set(tls.settings.client_key, "public.key");
    ck_assert(connects((enum tls_port)_i));
    gnutls_datum_t shown = *gnutls_certificate_get_peers(client, &count);
    ck_assert(gnutls_x509_crt_equals2((_i == TLS_PEER_PORT ? tls.node : public)->cert, &shown));
}
END_TEST

START_TEST(open_connection_is_verified_again_after_a_reload)
{
    (void)client_cert_make((struct cert_spec){.from_days = 0});
    ck_assert(connects(TLS_CLIENT_PORT));
    ck_assert_int_eq(tls_reload(state, tls.message, MESSAGE_SIZE), RK_OK);
    ck_assert(tls_session_refusal(&server) == NULL && server.verified_generation == 2);

    const struct test_cert *next = cert_make((struct cert_spec){.name = "ca", .is_ca = true});
    (void)cert_make((struct cert_spec){.name = "node", .issuer = next});
    tls.settings.modes.client_certs = RK_CLIENT_CERTS_WANT;
    ck_assert_int_eq(tls_reload(state, tls.message, MESSAGE_SIZE), RK_OK);
    ck_assert_ptr_nonnull(tls_session_refusal(&server));
    tls.settings.modes.client_certs = RK_CLIENT_CERTS_OFF;
    ck_assert_int_eq(tls_reload(state, tls.message, MESSAGE_SIZE), RK_OK);
    ck_assert_ptr_null(tls_session_refusal(&server));
}
END_TEST

START_TEST(only_the_client_port_resumes_sessions_and_only_until_a_reload)
{
    const char *tls_1_2 = "NORMAL:-VERS-TLS1.3";
    gnutls_datum_t ticket;

    (void)client_cert_make((struct cert_spec){.from_days = 0});
    sessions_open((enum tls_port)_i, tls_1_2);
    ck_assert(handshake() && gnutls_session_get_data2(client, &ticket) == 0);
    for (int reloads = 0; reloads < 2; reloads++) {
        sessions_open((enum tls_port)_i, tls_1_2);
        ck_assert(gnutls_session_set_data(client, ticket.data, ticket.size) == 0 && handshake());
        ck_assert_int_eq(gnutls_session_is_resumed(client), _i == TLS_CLIENT_PORT && reloads == 0);
        ck_assert(tls_session_refusal(&server) == NULL && established_count == 1);
        ck_assert_int_eq(tls_reload(state, tls.message, MESSAGE_SIZE), RK_OK);
    }
    gnutls_free(ticket.data);
}
END_TEST

static time_t simulated_time(time_t *ret)
{
    const time_t now_s = (time_t)(tls.wall_ms / 1000);

    if (ret != NULL) {
        *ret = now_s;
    }
    return now_s;
}

/* Gets a ticket a minute before `expiry_s`, and presents it a minute after. Returns whether the session resumed. */
static bool resumes_across(int64_t expiry_s, bool is_tls_1_2)
{
    const char *priorities = is_tls_1_2 ? "NORMAL:-VERS-TLS1.3" : "NORMAL";
    gnutls_datum_t ticket;
    char byte = 0;

    state = state_make();
    tls.wall_ms = (uint64_t)(expiry_s - 60) * 1000;
    gnutls_global_set_time_function(simulated_time);
    sessions_open(TLS_CLIENT_PORT, priorities);
    ck_assert(handshake() && tls_session_refusal(&server) == NULL);
    ck_assert_int_eq(gnutls_record_recv(client, &byte, 1), GNUTLS_E_AGAIN);
    ck_assert_int_eq(gnutls_session_get_data2(client, &ticket), 0);
    tls.wall_ms += 120 * 1000;
    sessions_open(TLS_CLIENT_PORT, priorities);
    ck_assert(gnutls_session_set_data(client, ticket.data, ticket.size) == 0 && handshake());
    gnutls_free(ticket.data);
    return gnutls_session_is_resumed(client) != 0;
}

START_TEST(resumed_session_with_an_expired_client_certificate_is_refused)
{
    (void)client_cert_make((struct cert_spec){.until_days = 1});
    ck_assert(resumes_across(tls.start_s + DAY_S, _i));
    const char *cause = tls_session_refusal(&server);
    ck_assert(cause != NULL && strstr(cause, "expired") != NULL);
}
END_TEST

START_TEST(node_with_an_expired_certificate_resumes_no_session)
{
    tls.settings.modes.client_certs = RK_CLIENT_CERTS_OFF;
    ck_assert(!resumes_across(tls.start_s + (100 * DAY_S), _i));
}
END_TEST

START_TEST(incomplete_handshake_is_logged_unless_the_client_disconnected)
{
    sessions_open(TLS_CLIENT_PORT, "NORMAL:-VERS-TLS1.3:-CIPHER-ALL:+AES-128-CBC");
    ck_assert(!handshake());
    tls_session_report_incomplete(&server);
    ck_assert_ptr_nonnull(strstr(log_capture_take(), "no common TLS version or cipher suite"));

    sessions_open(TLS_CLIENT_PORT, "NORMAL");
    ck_assert(gnutls_handshake(client) == GNUTLS_E_AGAIN &&
              gnutls_handshake(server.gnutls) == GNUTLS_E_AGAIN);
    ck_assert_int_eq(established_count, 0);
    tls_session_report_incomplete(&server);
    ck_assert_ptr_nonnull(strstr(log_capture_take(), "gave up in the handshake"));

    /* The server notices when it writes, when it reads the end of the stream, or by a reset. */
    sessions_open(TLS_CLIENT_PORT, "NORMAL");
    if (_i != 1) {
        (void)gnutls_handshake(client);
    }
    if (_i == 2) {
        (void)gnutls_handshake(server.gnutls);
    }
    (void)close(ends[0]);
    ends[0] = -1;
    errno = EAGAIN;
    ck_assert(gnutls_error_is_fatal(gnutls_handshake(server.gnutls)));
    tls_session_report_incomplete(&server);
    ck_assert_str_eq(log_capture_take(), "");
}
END_TEST

START_TEST(handshake_message_of_more_than_64_kib_is_rejected)
{
    /* A ClientHello that announces 100,000 bytes, in records of 10,000. */
    static uint8_t record[5 + 10000] = {0x16, 3, 1, 0x27, 0x10, 1, 0x01, 0x86, 0xa0};

    sessions_open(TLS_CLIENT_PORT, "NORMAL");
    int result = GNUTLS_E_AGAIN;
    for (int i = 0; i < 11 && result == GNUTLS_E_AGAIN; i++) {
        ck_assert_int_eq(send(ends[0], record, sizeof(record), 0), sizeof(record));
        result = gnutls_handshake(server.gnutls);
    }
    ck_assert_int_eq(result, GNUTLS_E_HANDSHAKE_TOO_LARGE);
}
END_TEST

static ssize_t server_read(uint8_t *data, size_t size, bool expects_progress)
{
    has_moved = false;
    const ssize_t got = gnutls_record_recv(server.gnutls, data, size);
    ck_assert(has_moved == expects_progress);
    return got;
}

START_TEST(records_of_any_size_arrive_and_count_as_progress)
{
    static const size_t sizes[] = {1, 2, 700, 746, 747, 768, 1, 1600, 16384, 3};
    static uint8_t sent[16384];
    static uint8_t received[16384];

    tls.settings.modes.client_certs = RK_CLIENT_CERTS_OFF;
    ck_assert(connects(TLS_CLIENT_PORT));
    for (size_t i = 0; i < sizeof(sent); i++) {
        sent[i] = (uint8_t)(i % 251);
    }
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        ck_assert_int_eq(gnutls_record_send(client, sent, sizes[i]), (ssize_t)sizes[i]);
    }
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        ck_assert_int_eq(server_read(received, sizeof(received), true), (ssize_t)sizes[i]);
        ck_assert_mem_eq(received, sent, sizes[i]);
    }
    ck_assert_int_eq(server_read(received, 1, false), GNUTLS_E_AGAIN);
    ck_assert(gnutls_record_send(server.gnutls, sent, 1) == 1 && has_moved);
    while (gnutls_record_send(server.gnutls, sent, sizeof(sent)) > 0) {
    }
    has_moved = false;
    ck_assert(gnutls_record_send(server.gnutls, NULL, 0) == GNUTLS_E_AGAIN && !has_moved);
    ck_assert(!server.is_disconnected);
    ck_assert_int_eq(shutdown(ends[0], SHUT_WR), 0);
    ck_assert_int_eq(server_read(received, 1, false), GNUTLS_E_PREMATURE_TERMINATION);
}
END_TEST

START_TEST(key_update_makes_the_owner_read_again)
{
    uint8_t byte = 0;

    tls.settings.modes.client_certs = RK_CLIENT_CERTS_OFF;
    sessions_open(TLS_CLIENT_PORT, "NORMAL");
    server.on_established = NULL;
    ck_assert(handshake() && gnutls_session_key_update(client, 0) == 0);
    ck_assert_int_eq(gnutls_record_send(client, "x", 1), 1);
    ck_assert_int_eq(server_read(&byte, 1, true), GNUTLS_E_INTERRUPTED);
    ck_assert(server_read(&byte, 1, true) == 1 && byte == 'x');
    ck_assert_int_eq(gnutls_session_key_update(server.gnutls, 0), 0);
}
END_TEST

static const struct {
    const char *start;
    uint32_t size;
    enum tls_first_bytes kind;
} first_bytes[] = {
    {"\x16\3\1\0\0", 0, TLS_FIRST_NONE},         {"GET /", 1, TLS_FIRST_PLAIN},
    {"\x16\3\1\xff\0", 4, TLS_FIRST_PARTIAL},    {"\x16\3\1\0\0", 1, TLS_FIRST_PARTIAL},
    {"\x16\3\1\0\0", 5, TLS_FIRST_RECORD},       {"\x16\3\1\1\2", 5 + 257, TLS_FIRST_PARTIAL},
    {"\x16\3\1\1\2", 5 + 258, TLS_FIRST_RECORD}, {"\x16\3\1\x40\0", 5, TLS_FIRST_PARTIAL},
    {"\x16\3\1\x40\1", 5, TLS_FIRST_RECORD},
};

START_TEST(first_bytes_are_classified_and_left_unread)
{
    const enum tls_first_bytes kind = first_bytes[_i].kind;
    const uint32_t size = first_bytes[_i].size;
    uint8_t data[512] = {0};

    memcpy(data, first_bytes[_i].start, 5);
    ck_assert_int_eq(tls_first_bytes_parse((struct rk_bytes){data, size}), kind);
    ck_assert_int_eq(send(ends[0], data, size, 0), size);
    ck_assert_int_eq(tls_first_bytes_peek(ends[1]), kind);
    /* Nothing more can arrive, so the connection must not be kept waiting. */
    ck_assert_int_eq(shutdown(ends[0], SHUT_WR), 0);
    errno = EAGAIN;
    ck_assert_int_eq(tls_first_bytes_peek(ends[1]),
                     kind <= TLS_FIRST_PLAIN ? TLS_FIRST_PLAIN : TLS_FIRST_RECORD);
    ck_assert_int_eq(tls_first_bytes_peek(-1), TLS_FIRST_PLAIN);
}
END_TEST

TEST_SUITE(tls_session)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, missing_certificate_is_refused_where_one_is_required, 0, 3);
    tcase_add_test(tcase, invalid_certificate_is_refused_with_its_cause);
    tcase_add_test(tcase, peer_port_needs_the_role_and_both_purposes);
    tcase_add_test(tcase, presented_chain_has_at_most_eight_certificates);
    tcase_add_loop_test(tcase, each_port_presents_its_own_certificate, 0, 2);
    tcase_add_test(tcase, open_connection_is_verified_again_after_a_reload);
    tcase_add_loop_test(tcase, only_the_client_port_resumes_sessions_and_only_until_a_reload, 0, 2);
    tcase_add_loop_test(tcase, resumed_session_with_an_expired_client_certificate_is_refused, 0, 2);
    tcase_add_loop_test(tcase, node_with_an_expired_certificate_resumes_no_session, 0, 2);
    tcase_add_loop_test(tcase, incomplete_handshake_is_logged_unless_the_client_disconnected, 0, 3);
    tcase_add_test(tcase, handshake_message_of_more_than_64_kib_is_rejected);
    tcase_add_test(tcase, records_of_any_size_arrive_and_count_as_progress);
    tcase_add_test(tcase, key_update_makes_the_owner_read_again);
    tcase_add_loop_test(tcase, first_bytes_are_classified_and_left_unread, 0,
                        sizeof(first_bytes) / sizeof(first_bytes[0]));
}
