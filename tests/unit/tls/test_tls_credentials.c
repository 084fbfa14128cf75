/* Loading of certificates, keys and CAs: errors, expiry dates, and large bundles. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "support/run.h"
#include "tls/pem.h"
#include "tls/report.h"
#include "tls/trial.h"
#include "unit/support/log_capture.h"
#include "unit/tls/tls_fixture.h"

static struct tls_credentials *loaded;
static int initial_descriptors;

static void setup(void)
{
    tls_fixture_open();
    initial_descriptors = descriptors_count();
}

static void teardown(void)
{
    tls_credentials_drop(loaded);
    loaded = NULL;
    ck_assert_int_eq(descriptors_count(), initial_descriptors);
    tls_fixture_close();
}

/* Returns the error message, or an empty string. */
static const char *load(void)
{
    tls_credentials_drop(loaded);
    tls.message[0] = '\0';
    loaded = tls_credentials_load(&tls.settings, tls.message, MESSAGE_SIZE);
    ck_assert((loaded != NULL) == (tls.message[0] == '\0'));
    return tls.message;
}

static void expect_error(const char *part)
{
    ck_assert_msg(strstr(load(), part) != NULL, "\"%s\" lacks \"%s\"", tls.message, part);
}

static void expect_expiry(int days, const char *setting)
{
    ck_assert_str_eq(load(), "");
    ck_assert_int_eq(loaded->modes.expires_s, tls.start_s + days * DAY_S);
    ck_assert_str_eq(loaded->modes.expiring, setting);
}

static unsigned certs_in(gnutls_datum_t pem)
{
    unsigned count = 0;

    ck_assert(pem.size == 0 || strlen((const char *)pem.data) == pem.size);
    for (const char *at = (const char *)pem.data; at != NULL && (at = strstr(at, "BEGIN")) != NULL;
         at++) {
        count++;
    }
    return count;
}

static const struct test_cert *ca_make(const char *name, const struct test_cert *issuer, int days)
{
    return cert_make(
        (struct cert_spec){.name = name, .issuer = issuer, .is_ca = true, .until_days = days});
}

static void use_check_cert(struct cert_spec spec)
{
    spec.name = "check";
    spec.issuer = tls.ca;
    spec.dns_names[0] = spec.dns_names[0] != NULL ? spec.dns_names[0] : "monitor";
    (void)cert_make(spec);
    path_set(tls.settings.check_cert, "check.pem");
    path_set(tls.settings.check_key, "check.key");
}

static void use_client_port_cert(struct cert_spec spec)
{
    spec.name = "public";
    spec.dns_names[0] = "public.example";
    (void)cert_make(spec);
    path_set(tls.settings.client_cert, "public.pem");
    path_set(tls.settings.client_key, "public.key");
}

static const struct {
    char *setting;
    const char *path;
    const char *message;
} bad_files[] = {
    {tls.settings.cert, "none", "tls-cert = none: No such file or directory"},
    {tls.settings.cert, ".", "tls-cert = .: not a regular file of at most 1 MiB"},
    {tls.settings.cert, "empty",
     "tls-cert = empty: not a PEM certificate, or a chain of more than 8"},
    {tls.settings.cert, "node.key",
     "tls-cert = node.key: not a PEM certificate, or a chain of more than 8"},
    {tls.settings.key, "none", "tls-key = none: No such file or directory"},
    {tls.settings.key, "empty", "tls-key = empty: not a PEM private key without a passphrase"},
    {tls.settings.key, "node.pem",
     "tls-key = node.pem: not a PEM private key without a passphrase"},
    {tls.settings.key, "ca.key",
     "tls-key = ca.key: the key does not match the certificate in tls-cert"},
    {tls.settings.ca, "none", "tls-ca = none: No such file or directory"},
    {tls.settings.ca, "ca.key", "tls-ca = ca.key: not a list of PEM certificates"},
    {tls.settings.ca, "node.pem", "tls-ca = node.pem: none of these certificates is a CA's"},
    {tls.settings.client_cert, "none", "client-tls-cert = none: No such file or directory"},
    {tls.settings.client_cert, "node.pem", "client-tls-key = : No such file or directory"},
    {tls.settings.check_cert, "none", "check-tls-cert = none: No such file or directory"},
    {tls.settings.check_ca, "ca.key", "check-tls-ca = ca.key: not a list of PEM certificates"},
};

START_TEST(error_names_the_setting_the_file_and_the_cause)
{
    const struct tls_settings valid = tls.settings;

    file_append("empty", "", 0);
    for (size_t i = 0; i < sizeof(bad_files) / sizeof(bad_files[0]); i++) {
        tls.settings = valid;
        path_set(bad_files[i].setting, bad_files[i].path);
        ck_assert_str_eq(load(), bad_files[i].message);
    }
}
END_TEST

static const struct {
    struct cert_spec spec;
    const char *cause;
} bad_certs[] = {
    {{.only_purpose = GNUTLS_KP_TLS_WWW_CLIENT}, "it lacks serverAuth"},
    {{.only_purpose = GNUTLS_KP_TLS_WWW_SERVER}, "lacks clientAuth"},
    {{.dns_names = {"*.raftkv", "server.raftkw", "server.raftk"}}, "lacks the role"},
    {{.key_usage = GNUTLS_KEY_KEY_AGREEMENT}, "a test handshake failed: the key cannot sign"},
};

START_TEST(unsuitable_member_certificate_is_rejected)
{
    struct cert_spec spec = bad_certs[_i].spec;

    spec.name = "node";
    spec.issuer = tls.ca;
    (void)cert_make(spec);
    expect_error(bad_certs[_i].cause);
}
END_TEST

START_TEST(every_certificate_in_use_is_proved_by_a_handshake)
{
    use_client_port_cert((struct cert_spec){.key_usage = GNUTLS_KEY_KEY_AGREEMENT});
    expect_error("client-tls-cert = public.pem: a test handshake failed");
    use_client_port_cert((struct cert_spec){.only_purpose = GNUTLS_KP_TLS_WWW_SERVER});
    use_check_cert((struct cert_spec){.key_usage = GNUTLS_KEY_KEY_AGREEMENT});
    expect_error("check-tls-cert = check.pem: a test handshake failed");
}
END_TEST

START_TEST(check_certificate_is_for_a_client_and_not_for_a_member)
{
    use_check_cert((struct cert_spec){.dns_names = {"a.name.longer.than.the.role", TLS_PEER_ROLE}});
    expect_error("must not present a member's certificate");
    use_check_cert((struct cert_spec){.only_purpose = GNUTLS_KP_TLS_WWW_SERVER});
    expect_error("it lacks clientAuth");
    use_check_cert((struct cert_spec){.only_purpose = GNUTLS_KP_TLS_WWW_CLIENT});
    ck_assert_str_eq(load(), "");
    ck_assert(certs_in(loaded->check.cert) == 1 && certs_in(loaded->check.key) == 1);
}
END_TEST

START_TEST(certificate_is_valid_from_its_first_to_its_last_second)
{
    const int64_t bound_s = tls.start_s + (_i == 0 ? -1 : 100) * DAY_S;
    char times[2][TLS_TIME_SIZE];
    char expected[256];

    tls.wall_ms = (uint64_t)bound_s * 1000 + (_i == 0 ? 0 : 999);
    ck_assert_str_eq(load(), "");
    tls.wall_ms = _i == 0 ? tls.wall_ms - 1 : tls.wall_ms + 1;
    (void)snprintf(expected, sizeof(expected),
                   "the certificate %s %s; this machine's clock says %s",
                   _i == 0 ? "is not valid before" : "expired at", tls_time_text(bound_s, times[0]),
                   tls_time_text((int64_t)(tls.wall_ms / 1000), times[1]));
    expect_error(expected);
}
END_TEST

START_TEST(files_are_required_only_by_the_modes_that_use_them)
{
    tls.settings.modes = (struct rk_tls_modes){.client = RK_CLIENT_TLS_ACCEPT, .expires_s = 1};
    path_set(tls.settings.ca, "none");
    expect_expiry(100, "tls-cert");
    ck_assert(loaded->peer.cert.size == 0 && loaded->ca.pem.size == 0);
    tls.settings.modes.client_certs = RK_CLIENT_CERTS_WANT;
    expect_error("tls-ca = none");
    tls.settings.modes = (struct rk_tls_modes){.peer = RK_PEER_TLS_ACCEPT};
    expect_error("tls-ca = none");
    tls.settings.modes = (struct rk_tls_modes){.expires_s = 1};
    path_set(tls.settings.cert, "none");
    ck_assert_str_eq(load(), "");
    ck_assert_int_eq(loaded->modes.expires_s, 0);
}
END_TEST

START_TEST(self_signed_certificate_or_intermediate_may_be_the_only_ca)
{
    tls.settings.modes.peer = RK_PEER_TLS_OFF;
    if (_i == 0) {
        (void)cert_make((struct cert_spec){.name = "ca"});
    } else {
        (void)ca_make("intermediate", tls.ca, 100);
        path_set(tls.settings.ca, "intermediate.pem");
    }
    ck_assert_str_eq(load(), "");
}
END_TEST

START_TEST(chain_has_at_most_eight_certificates)
{
    const struct test_cert *issuers[8] = {tls.ca};
    char name[] = "link0";

    for (int i = 1; i < 8; i++, name[4]++) {
        issuers[i] = ca_make(name, issuers[i - 1], i == 3 ? 50 : 500);
    }
    (void)cert_make((struct cert_spec){.name = "node", .issuer = issuers[7]});
    expect_error("not signed by a CA in tls-ca");
    for (int i = 7; i > 0; i--) {
        cert_append("node.pem", issuers[i]);
    }
    expect_expiry(50, "tls-cert");
    ck_assert_uint_eq(certs_in(loaded->peer.cert), 8);
    cert_append("node.pem", tls.ca);
    expect_error("a chain of more than 8");
}
END_TEST

START_TEST(expiry_is_the_earliest_of_all_certificates_in_use)
{
    expect_expiry(100, "tls-cert");
    use_client_port_cert((struct cert_spec){.until_days = 90});
    expect_expiry(90, "client-tls-cert");
    use_check_cert((struct cert_spec){.until_days = 80});
    expect_expiry(80, "check-tls-cert");
    (void)cert_make(
        (struct cert_spec){.name = "ca", .is_ca = true, .renews = tls.ca, .until_days = 80});
    expect_expiry(80, "tls-ca");
}
END_TEST

START_TEST(only_the_cas_that_a_chain_leads_to_count_towards_its_expiry)
{
    const struct test_cert *same_name = ca_make("ca", NULL, 2000);
    const struct cert_spec old = {.name = "ca", .is_ca = true, .renews = tls.ca, .until_days = 10};
    const struct test_cert *intermediate = ca_make("intermediate", tls.ca, 500);

    const struct test_cert *expiring = cert_make(old);
    cert_append("ca.pem", ca_make("unrelated", NULL, 5));
    cert_append("ca.pem", same_name);
    cert_append("ca.pem", intermediate);
    (void)cert_make((struct cert_spec){.name = "node", .issuer = intermediate});
    tls.settings.modes = (struct rk_tls_modes){.client = RK_CLIENT_TLS_ACCEPT};
    expect_expiry(10, "tls-ca");
    cert_append("ca.pem", tls.ca);
    cert_append("ca.pem", expiring);
    expect_expiry(100, "tls-cert");
}
END_TEST

START_TEST(ca_of_the_check_certificate_counts_without_any_tls_port)
{
    tls.settings.modes = (struct rk_tls_modes){.expires_s = 0};
    use_check_cert((struct cert_spec){.until_days = 2000});
    expect_expiry(1000, "tls-ca");
}
END_TEST

static void expect_published(const struct tls_bundle *bundle, unsigned count)
{
    gnutls_datum_t text;

    ck_assert_ptr_null(tls_pem_read_file(bundle->path, &text));
    ck_assert(certs_in(text) == count && certs_in(bundle->pem) == count);
    tls_pem_free(&text);
    initial_descriptors++; /* the copy stays open */
}

START_TEST(peers_get_only_the_own_ca_of_a_bundle_of_more_than_eight)
{
    const struct test_cert *unrelated = ca_make("unrelated", NULL, 100);

    cert_append("node.pem", tls.ca);
    for (int i = 1; i < 8; i++) {
        cert_append(_i == 0 ? "ca.pem" : "unrelated.pem", unrelated);
    }
    if (_i == 0) {
        ck_assert_str_eq(load(), "");
        ck_assert(loaded->needs_all_cas && loaded->own_ca.pem.size == 0 && loaded->ca.path == NULL);
        cert_append("ca.pem", unrelated);
    } else {
        cert_append("unrelated.pem", tls.ca);
        path_set(tls.settings.ca, "unrelated.pem");
    }
    ck_assert_str_eq(load(), "");
    ck_assert(!loaded->needs_all_cas);
    ck_assert_uint_eq(certs_in(loaded->own_ca.pem), 1);
    expect_published(&loaded->ca, 9);
    tls.settings.modes.peer = RK_PEER_TLS_OFF;
    ck_assert_str_eq(load(), "");
    ck_assert(loaded->own_ca.pem.size == 0 && loaded->ca.path == NULL);
}
END_TEST

START_TEST(each_content_keeps_its_own_path_up_to_the_limit)
{
    const char *paths[16];

    for (unsigned round = 0; round < 2; round++) {
        for (unsigned char i = 0; i <= 16; i++) {
            unsigned char content = i;
            struct tls_bundle bundle = {.pem = {&content, 1}};
            const char *cause = tls_bundle_publish(&bundle);
            if (i == 16) {
                ck_assert(bundle.path == NULL && strstr(cause, "limit of 16") != NULL);
                continue;
            }
            gnutls_datum_t text;
            ck_assert(cause == NULL && tls_pem_read_file(bundle.path, &text) == NULL);
            ck_assert(text.size == 1 && text.data[0] == i);
            ck_assert(round == 0 || strcmp(paths[i], bundle.path) == 0);
            paths[i] = bundle.path;
            tls_pem_free(&text);
        }
    }
    initial_descriptors += 16;
}
END_TEST

static const char *trial_with(const struct tls_identity *client, const struct tls_bundle *ca)
{
    static char cause[TLS_TRIAL_CAUSE_SIZE];
    const struct tls_trial trial = {
        .server = loaded->x509, .priorities = loaded->priorities, .client = client, .ca = ca};

    return tls_trial_run(&trial, cause) != NULL ? cause : "";
}

START_TEST(trial_names_the_failure_of_either_end)
{
    const struct tls_identity none = {.cert.size = 0};
    struct tls_bundle other = {.pem.size = 0};

    (void)ca_make("other", NULL, 100);
    ck_assert_ptr_null(tls_pem_read_file("other.pem", &other.pem));
    ck_assert_str_eq(load(), "");
    ck_assert_str_eq(trial_with(&loaded->peer, &loaded->ca), "");
    ck_assert_ptr_nonnull(strstr(trial_with(NULL, &other), "local issuer"));
    ck_assert_ptr_nonnull(strstr(trial_with(&none, NULL), "Certificate is required"));
    tls_pem_free(&other.pem);

    use_client_port_cert((struct cert_spec){.issuer = tls.ca});
    ck_assert_str_eq(load(), "");
    ck_assert_ptr_nonnull(strstr(trial_with(NULL, &loaded->ca), TLS_PEER_ROLE));
}
END_TEST

START_TEST(trial_ignores_a_proxy_in_the_environment)
{
    ck_assert_int_eq(setenv("https_proxy", "invalid://127.0.0.1:1", 1), 0);
    ck_assert_str_eq(load(), "");
    ck_assert_int_eq(unsetenv("https_proxy"), 0);
}
END_TEST

START_TEST(bundle_is_used_from_memory_if_it_cannot_be_published)
{
    const unsigned resource = _i == 0 ? RLIMIT_NOFILE : RLIMIT_FSIZE;
    struct tls_bundle bundle = {.pem.size = 0};
    struct rlimit original;

    ck_assert_ptr_null(tls_pem_read_file("ca.pem", &bundle.pem));
    ck_assert_int_eq(getrlimit(resource, &original), 0);
    (void)setrlimit(resource, &(struct rlimit){1, original.rlim_max});
    const char *cause = tls_bundle_publish(&bundle);
    (void)setrlimit(resource, &original);
    ck_assert(cause != NULL && bundle.path == NULL);
    ck_assert_str_eq(load(), "");
    ck_assert_str_eq(trial_with(NULL, &bundle), "");
    tls_pem_free(&bundle.pem);
}
END_TEST

START_TEST(released_certificates_are_an_empty_list)
{
    struct tls_certs certs;
    gnutls_datum_t text;

    ck_assert(tls_pem_read_file("ca.pem", &text) == NULL && tls_pem_parse_certs(&text, &certs));
    tls_certs_done(&certs);
    ck_assert(certs.count == 0 && certs.at == NULL);
    tls_pem_free(&text);
    ck_assert(text.size == 0 && text.data == NULL);
}
END_TEST

START_TEST(health_checks_trust_their_setting_or_else_the_environment)
{
    tls.settings.modes = (struct rk_tls_modes){.expires_s = 0};
    ck_assert_str_eq(load(), "");
    path_set(tls.settings.system_ca, "ca.pem");
    ck_assert_str_eq(load(), "");
    ck_assert_uint_eq(certs_in(loaded->check_ca.pem), 1);
    ck_assert_str_eq(log_capture_take(), "");

    path_set(tls.settings.system_ca, "ca.key");
    ck_assert_str_eq(load(), "");
    ck_assert(loaded->check_ca.pem.size == 0 && loaded->check_ca.path == NULL);
    ck_assert_ptr_nonnull(strstr(log_capture_take(), "warn ssl_cert_file_ignored path=ca.key"));

    path_set(tls.settings.check_ca, "ca.pem");
    for (int i = 1; i < 9; i++) {
        ck_assert(*load() == '\0' && loaded->check_ca.path == NULL);
        cert_append("ca.pem", tls.ca);
    }
    ck_assert_str_eq(load(), "");
    expect_published(&loaded->check_ca, 9);
}
END_TEST

START_TEST(file_has_at_most_1_mib_and_is_made_canonical)
{
    static char padding[1 << 20];
    gnutls_datum_t original;

    memset(padding, '\n', sizeof(padding));
    ck_assert_ptr_null(tls_pem_read_file("node.pem", &original));
    file_append("node.pem", padding, sizeof(padding) - original.size);
    file_append("node.key", "trailing text", 13);
    ck_assert_str_eq(load(), "");
    ck_assert_str_eq((const char *)loaded->peer.cert.data, (const char *)original.data);
    ck_assert(certs_in(loaded->peer.key) == 1 &&
              !strstr((const char *)loaded->peer.key.data, "text"));
    tls_pem_free(&original);
    file_append("node.pem", padding, 1);
    expect_error("at most 1 MiB");
}
END_TEST

/* With standard input closed, a socket of the trial handshake (tls/trial.h) gets descriptor 0. */
START_TEST(descriptor_0_is_an_ordinary_descriptor)
{
    const int input = dup(0);

    (void)close(0);
    tls.settings.modes.peer = _i == 0 ? RK_PEER_TLS_REQUIRE : RK_PEER_TLS_OFF;
    loaded = tls_credentials_load(&tls.settings, tls.message, MESSAGE_SIZE);
    ck_assert_ptr_nonnull(loaded);
    tls_credentials_drop(loaded);
    loaded = NULL;
    ck_assert(input < 0 || (dup(input) == 0 && close(input) == 0));
}
END_TEST

/* The first load lets the libraries open their configuration files. */
START_TEST(load_fails_cleanly_at_any_descriptor_limit)
{
    struct rlimit original;

    ck_assert_str_eq(load(), "");
    tls_credentials_drop(loaded);
    loaded = NULL;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &original), 0);
    for (rlim_t limit = 0; loaded == NULL; limit++) {
        ck_assert(limit < 256 && descriptors_count() == initial_descriptors);
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit, original.rlim_max});
        loaded = tls_credentials_load(&tls.settings, tls.message, MESSAGE_SIZE);
        (void)setrlimit(RLIMIT_NOFILE, &original);
    }
}
END_TEST

START_TEST(ca_file_may_have_leaf_certificates_before_and_after_the_ca)
{
    for (int i = 0; i < 3; i++) {
        cert_append("mixed.pem", i == _i ? tls.ca : tls.node);
    }
    path_set(tls.settings.ca, "mixed.pem");
    ck_assert_str_eq(load(), "");
    ck_assert_uint_eq(certs_in(loaded->ca.pem), 3);
    expect_expiry(100, "tls-cert");
}
END_TEST

TEST_SUITE(tls_credentials)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, error_names_the_setting_the_file_and_the_cause);
    tcase_add_loop_test(tcase, unsuitable_member_certificate_is_rejected, 0,
                        sizeof(bad_certs) / sizeof(bad_certs[0]));
    tcase_add_test(tcase, every_certificate_in_use_is_proved_by_a_handshake);
    tcase_add_test(tcase, check_certificate_is_for_a_client_and_not_for_a_member);
    tcase_add_loop_test(tcase, certificate_is_valid_from_its_first_to_its_last_second, 0, 2);
    tcase_add_test(tcase, files_are_required_only_by_the_modes_that_use_them);
    tcase_add_loop_test(tcase, self_signed_certificate_or_intermediate_may_be_the_only_ca, 0, 2);
    tcase_add_test(tcase, chain_has_at_most_eight_certificates);
    tcase_add_test(tcase, expiry_is_the_earliest_of_all_certificates_in_use);
    tcase_add_test(tcase, only_the_cas_that_a_chain_leads_to_count_towards_its_expiry);
    tcase_add_test(tcase, ca_of_the_check_certificate_counts_without_any_tls_port);
    tcase_add_loop_test(tcase, peers_get_only_the_own_ca_of_a_bundle_of_more_than_eight, 0, 2);
    tcase_add_test(tcase, each_content_keeps_its_own_path_up_to_the_limit);
    tcase_add_test(tcase, trial_names_the_failure_of_either_end);
    tcase_add_test(tcase, trial_ignores_a_proxy_in_the_environment);
    tcase_add_loop_test(tcase, bundle_is_used_from_memory_if_it_cannot_be_published, 0, 2);
    tcase_add_test(tcase, released_certificates_are_an_empty_list);
    tcase_add_test(tcase, health_checks_trust_their_setting_or_else_the_environment);
    tcase_add_test(tcase, file_has_at_most_1_mib_and_is_made_canonical);
    tcase_add_loop_test(tcase, descriptor_0_is_an_ordinary_descriptor, 0, 2);
    tcase_add_test(tcase, load_fails_cleanly_at_any_descriptor_limit);
    tcase_add_loop_test(tcase, ca_file_may_have_leaf_certificates_before_and_after_the_ca, 0, 3);
}
