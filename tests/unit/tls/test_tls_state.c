/* Reloads of the TLS state, and the log lines about expiry and refused connections. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "tls/report.h"
#include "unit/support/log_capture.h"
#include "unit/tls/tls_fixture.h"

static enum rk_status reload(struct tls_state *state)
{
    return tls_reload(state, tls.message, MESSAGE_SIZE);
}

static bool logged(const char *start)
{
    return strncmp(log_capture_take(), start, strlen(start)) == 0;
}

START_TEST(missing_state_means_no_tls)
{
    ck_assert(tls_generation(NULL) == 0 && tls_modes(NULL).expires_s == 0);
    ck_assert(!tls_is_accepted(NULL, TLS_PEER_PORT) && !tls_is_required(NULL, TLS_CLIENT_PORT));
    tls_state_free(NULL);
}
END_TEST

START_TEST(invalid_settings_give_no_state)
{
    struct tls_state *state = NULL;

    path_set(tls.settings.cert, "none");
    ck_assert_int_eq(tls_state_new(&tls.settings, NULL, NULL, &state, tls.message, MESSAGE_SIZE),
                     RK_INVALID);
}
END_TEST

START_TEST(each_port_follows_its_own_mode)
{
    static const struct rk_tls_modes steps[] = {
        {.peer = RK_PEER_TLS_OFF, .client = RK_CLIENT_TLS_REQUIRE},
        {.peer = RK_PEER_TLS_REQUIRE, .client = RK_CLIENT_TLS_ACCEPT},
        {.peer = RK_PEER_TLS_SEND, .client = RK_CLIENT_TLS_OFF},
    };

    tls.settings.modes = steps[0];
    struct tls_state *state = state_make();
    for (uint32_t i = 0; i < 3; i++) {
        tls.settings.modes = steps[i];
        ck_assert(i == 0 || reload(state) == RK_OK);
        ck_assert_uint_eq(tls_generation(state), i + 1);
        ck_assert(tls_is_accepted(state, TLS_PEER_PORT) == (i != 0));
        ck_assert(tls_is_required(state, TLS_PEER_PORT) == (i == 1));
        ck_assert(tls_is_accepted(state, TLS_CLIENT_PORT) == (i != 2));
        ck_assert(tls_is_required(state, TLS_CLIENT_PORT) == (i == 0));
    }
    tls_state_free(state);
}
END_TEST

START_TEST(held_credentials_outlive_a_reload)
{
    struct tls_state *state = state_make();
    struct tls_credentials *old = tls_hold(state);

    (void)cert_make((struct cert_spec){.name = "node", .issuer = tls.ca, .until_days = 200});
    ck_assert_int_eq(reload(state), RK_OK);
    ck_assert(logged("info reloaded client_tls=require peer_tls=require client_certs=require "
                     "expires=2"));
    ck_assert_int_eq(tls_modes(state).expires_s, tls.start_s + 200 * DAY_S);
    ck_assert(old->holders == 1 && old->generation == 1);
    ck_assert_int_eq(old->modes.expires_s, tls.start_s + 100 * DAY_S);
    tls_credentials_drop(old);
    tls_state_free(state);
}
END_TEST

static const struct {
    struct rk_tls_modes modes;
    const char *cert;
    const char *cause;
} refusals[] = {
    {{.client = RK_CLIENT_TLS_ACCEPT,
      .client_certs = RK_CLIENT_CERTS_WANT,
      .peer = RK_PEER_TLS_ACCEPT},
     "node.pem",
     "peer-tls: a reload can relax this setting by only one step at a time"},
    {{.client = RK_CLIENT_TLS_OFF, .client_certs = RK_CLIENT_CERTS_WANT, .peer = RK_PEER_TLS_SEND},
     "node.pem",
     "client-tls: a reload can relax this setting by only one step at a time"},
    {{.client = RK_CLIENT_TLS_ACCEPT,
      .client_certs = RK_CLIENT_CERTS_OFF,
      .peer = RK_PEER_TLS_SEND},
     "node.pem",
     "client-certs: a reload can relax this setting by only one step at a time"},
    {{.client = RK_CLIENT_TLS_ACCEPT,
      .client_certs = RK_CLIENT_CERTS_WANT,
      .peer = RK_PEER_TLS_SEND},
     "none",
     "tls-cert = none: No such file or directory"},
    {{.client = RK_CLIENT_TLS_ACCEPT,
      .client_certs = RK_CLIENT_CERTS_WANT,
      .peer = RK_PEER_TLS_SEND},
     "unreadable",
     "the source failed"},
};

START_TEST(refused_reload_changes_nothing)
{
    struct tls_state *state = state_make();

    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
        tls.settings.modes = refusals[i].modes;
        path_set(tls.settings.cert, refusals[i].cert);
        ck_assert_int_eq(reload(state), RK_INVALID);
        ck_assert_str_eq(tls.message, refusals[i].cause);
        ck_assert(logged("error reload_refused cause="));
        ck_assert(tls_generation(state) == 1 && tls_is_required(state, TLS_PEER_PORT));
    }
    tls_state_free(state);
}
END_TEST

START_TEST(reload_reports_when_tls_stays_unused)
{
    tls.settings.modes = (struct rk_tls_modes){.expires_s = 0};
    struct tls_state *state = state_make();

    ck_assert(reload(state) == RK_OK && logged("info reload_has_nothing_to_change\n"));
    path_set(tls.settings.check_ca, "ca.pem");
    ck_assert(reload(state) == RK_OK && logged("info reloaded"));
    ck_assert(reload(state) == RK_OK && logged("info reload_has_nothing_to_change\n"));
    path_set(tls.settings.check_ca, "");
    ck_assert(reload(state) == RK_OK &&
              logged("info reloaded client_tls=off peer_tls=off client_certs=off expires=\n"));
    tls_state_free(state);
}
END_TEST

enum { EXPIRES_S = 1893456000, HOUR_S = 3600 };
#define SOON    "warn certificate_expires_soon expires=2030-01-01T00:00:00Z setting=tls-ca"
#define EXPIRED "error certificate_expired expires=2030-01-01T00:00:00Z setting=tls-ca"

static const struct {
    int64_t offset_s;
    const char *line;
} reminders[] = {
    {-14 * DAY_S - 1, NULL},
    {-14 * DAY_S, SOON},
    {-14 * DAY_S + HOUR_S - 1, NULL},
    {-14 * DAY_S + HOUR_S, SOON},
    {-HOUR_S, SOON},
    {0, NULL},
    {1, EXPIRED},
    {HOUR_S, NULL},
    {HOUR_S + 1, EXPIRED},
};

START_TEST(expiry_is_logged_hourly_once_renewal_is_due_and_when_it_happens)
{
    const struct rk_tls_modes modes = {
        .expires_s = EXPIRES_S, .expiring = "tls-ca", .renew_s = EXPIRES_S - 14 * DAY_S};
    int64_t next_s = 0;

    tls_report_expiry((struct rk_tls_modes){.expires_s = 0}, &next_s);
    for (size_t i = 0; i < sizeof(reminders) / sizeof(reminders[0]); i++) {
        tls.wall_ms = (uint64_t)(EXPIRES_S + reminders[i].offset_s) * 1000;
        tls_report_expiry(modes, &next_s);
        ck_assert_msg(reminders[i].line != NULL ? logged(reminders[i].line)
                                                : *log_capture_take() == '\0',
                      "step %zu", i);
    }
    next_s = 0;
    tls.wall_ms = EXPIRES_S * UINT64_C(1000);
    tls_report_expiry(modes, &next_s);
    ck_assert(logged(SOON));
}
END_TEST

START_TEST(time_that_cannot_be_shown_is_empty)
{
    char text[TLS_TIME_SIZE] = "old";

    ck_assert_str_eq(tls_time_text(_i == 0 ? 0 : INT64_MAX, text), "");
}
END_TEST

static bool is_logged(const char *event, const char *cause)
{
    tls_report_fault(event, "address", cause);
    return *log_capture_take() != '\0';
}

START_TEST(faults_are_logged_once_and_at_most_32_in_ten_seconds)
{
    char cause[16];

    ck_assert(is_logged("a", "x") && is_logged("b", "x"));
    ck_assert(!is_logged("a", "x") && !is_logged("b", "x"));
    for (int i = 2; i <= 32; i++) {
        (void)snprintf(cause, sizeof(cause), "%d", i);
        ck_assert(is_logged("a", cause) == (i < 32));
    }
    tls.monotonic_ms += 9999;
    ck_assert(!is_logged("c", "x"));
    tls.monotonic_ms++;
    ck_assert(is_logged("a", "x"));
}
END_TEST

TEST_SUITE(tls_state)
{
    tcase_add_checked_fixture(tcase, tls_fixture_open, tls_fixture_close);
    tcase_add_test(tcase, missing_state_means_no_tls);
    tcase_add_test(tcase, invalid_settings_give_no_state);
    tcase_add_test(tcase, each_port_follows_its_own_mode);
    tcase_add_test(tcase, held_credentials_outlive_a_reload);
    tcase_add_test(tcase, refused_reload_changes_nothing);
    tcase_add_test(tcase, reload_reports_when_tls_stays_unused);
    tcase_add_test(tcase, expiry_is_logged_hourly_once_renewal_is_due_and_when_it_happens);
    tcase_add_loop_test(tcase, time_that_cannot_be_shown_is_empty, 0, 2);
    tcase_add_test(tcase, faults_are_logged_once_and_at_most_32_in_ten_seconds);
}
