/* raftkv tls: the files that it makes, as GnuTLS reads them. */
#include <gnutls/x509.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "support/test_dir.h"
#include "unit/cli/cli_run.h"

static char dir[64];

static const char *path_of(const char *name)
{
    static char path[128];

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    return path;
}

static void ca_make(void)
{
    (void)snprintf(dir, sizeof(dir), "raftkv-tls-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    ck_assert_int_eq(RUN("tls", "init", "--dir", dir, "--days", "10"), CLI_DONE);
}

static void ca_remove(void)
{
    test_dir_remove(dir);
}

static gnutls_x509_crt_t load(const char *name)
{
    gnutls_x509_crt_t crt = NULL;
    gnutls_datum_t pem;

    ck_assert_int_eq(gnutls_load_file(path_of(name), &pem), 0);
    ck_assert_int_eq(gnutls_x509_crt_init(&crt), 0);
    ck_assert_int_eq(gnutls_x509_crt_import(crt, &pem, GNUTLS_X509_FMT_PEM), 0);
    gnutls_free(pem.data);
    return crt;
}

static bool is_for(const char *name, const char *host)
{
    gnutls_x509_crt_t crt = load(name);
    const bool fits = gnutls_x509_crt_check_hostname(crt, host) != 0;

    gnutls_x509_crt_deinit(crt);
    return fits;
}

static time_t end_of(const char *name)
{
    gnutls_x509_crt_t crt = load(name);
    const time_t end = gnutls_x509_crt_get_expiration_time(crt);

    gnutls_x509_crt_deinit(crt);
    return end;
}

/* RFC 5915: version 1 is followed by an octet string of 32 bytes. By chance, half of all keys have that length. */
START_TEST(private_keys_have_32_bytes)
{
    gnutls_datum_t pem;
    gnutls_datum_t der;

    for (int i = 0; i < 20; i++) {
        ca_make();
        ck_assert_int_eq(gnutls_load_file(path_of("ca-key.pem"), &pem), 0);
        ca_remove();
        ck_assert_int_eq(gnutls_pem_base64_decode2(NULL, &pem, &der), 0);
        ck_assert_ptr_nonnull(memmem(der.data, der.size, "\x02\x01\x01\x04\x20", 5));
        gnutls_free(pem.data);
        gnutls_free(der.data);
    }
}
END_TEST

START_TEST(node_has_the_role_and_its_hosts_and_a_client_neither)
{
    static const char *const hosts[] = {"server.raftkv", "n1",        "localhost",  "127.0.0.1",
                                        "::1",           "a.example", "2001:db8::1"};

    ca_make();
    ck_assert_int_eq(RUN("tls", "cert", "n1=a.example,2001:db8::1", "n2", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(RUN("tls", "cert", "server.raftkv", "--client", "--dir", dir), CLI_DONE);
    for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
        ck_assert(is_for("n1.pem", hosts[i]));
        ck_assert(!is_for("server.raftkv.pem", hosts[i]));
    }
    ck_assert(!is_for("n2.pem", "a.example"));
    ck_assert(is_for("server.raftkv.pem", "client.raftkv")); /* so the CN is not used as a host */
    ca_remove();
}
END_TEST

START_TEST(certificate_ends_after_its_days_or_with_its_ca)
{
    ca_make();
    ck_assert_int_eq(RUN("tls", "cert", "short", "--days", "2", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(RUN("tls", "cert", "long", "--dir", dir), CLI_DONE);
    ck_assert_int_eq((end_of("short.pem") - time(NULL) + 3600) / 86400, 2);
    ck_assert_int_eq(end_of("long.pem"), end_of("ca.pem"));
    ca_remove();
}
END_TEST

START_TEST(key_is_private_and_never_overwritten)
{
    struct stat key;

    ca_make();
    ck_assert_int_eq(stat(path_of("ca-key.pem"), &key), 0);
    ck_assert_int_eq(key.st_mode & 0777, 0600);
    ck_assert_int_eq(unlink(path_of("ca.pem")), 0);
    ck_assert_int_eq(RUN("tls", "init", "--dir", dir), CLI_REFUSED);
    ck_assert_contains(err_text, "ca-key.pem: exists");
    ck_assert_int_eq(RUN("tls", "cert", "n1", "--dir", dir), CLI_REFUSED);
    ck_assert_contains(err_text, "create a CA with `raftkv tls init`");
    ca_remove();
}
END_TEST

START_TEST(one_bad_name_makes_no_certificate_at_all)
{
    static const char *const bad[] = {"", "ca", "a/b", "n2=", "n2=a,,b", "n2=a:8500", "*.a"};

    ca_make();
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        ck_assert_int_ne(RUN("tls", "cert", "n1", bad[i], "--dir", dir), CLI_DONE);
        ck_assert_int_ne(access(path_of("n1.pem"), F_OK), 0);
    }
    ck_assert_int_eq(RUN("tls", "cert", "me=a", "--client", "--dir", dir), CLI_USAGE);
    ca_remove();
}
END_TEST

START_TEST(renewal_keeps_names_and_mode)
{
    struct stat file;

    ca_make();
    ck_assert_int_eq(RUN("tls", "cert", "n1=a.example", "--days", "1", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(RUN("tls", "cert", "me", "--client", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(chmod(path_of("n1.pem"), 0640), 0);
    ck_assert_int_eq(unlink(path_of("n1-key.pem")), 0);
    ck_assert_int_eq(symlink("n1.pem", path_of("link.pem")), 0);
    ck_assert_int_eq(RUN("tls", "renew", "link", "me", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(end_of("n1.pem"), end_of("ca.pem"));
    ck_assert(is_for("n1.pem", "a.example") && is_for("n1.pem", "server.raftkv"));
    ck_assert(!is_for("me.pem", "server.raftkv"));
    ck_assert_int_eq(stat(path_of("n1.pem"), &file), 0);
    ck_assert_int_eq(file.st_mode & 0777, 0640);
    ca_remove();
}
END_TEST

/* Only root can give a file to another user. */
START_TEST(renewal_by_root_keeps_the_owner)
{
    struct stat file;

    ca_make();
    ck_assert_int_eq(RUN("tls", "cert", "n1", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(chown(path_of("n1.pem"), 12345, 23456), 0);
    ck_assert_int_eq(RUN("tls", "renew", "n1", "--dir", dir), CLI_DONE);
    ck_assert_int_eq(stat(path_of("n1.pem"), &file), 0);
    ck_assert_uint_eq(file.st_uid, 12345);
    ck_assert_uint_eq(file.st_gid, 23456);
    ca_remove();
}
END_TEST

START_TEST(one_bad_name_renews_no_certificate_at_all)
{
    static const char *const bad[][2] = {
        {"n2", "No such file"}, {"ca", "a CA certificate"}, {"n1-key", "holds a private key"}};

    ca_make();
    ck_assert_int_eq(RUN("tls", "cert", "n1", "--days", "1", "--dir", dir), CLI_DONE);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        ck_assert_int_eq(RUN("tls", "renew", "n1", bad[i][0], "--dir", dir), CLI_REFUSED);
        ck_assert_contains(err_text, bad[i][1]);
        ck_assert_int_lt(end_of("n1.pem"), end_of("ca.pem"));
    }
    ca_remove();
}
END_TEST

void tls_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, private_keys_have_32_bytes);
    tcase_add_test(tcase, node_has_the_role_and_its_hosts_and_a_client_neither);
    tcase_add_test(tcase, certificate_ends_after_its_days_or_with_its_ca);
    tcase_add_test(tcase, key_is_private_and_never_overwritten);
    tcase_add_test(tcase, one_bad_name_makes_no_certificate_at_all);
    tcase_add_test(tcase, renewal_keeps_names_and_mode);
    if (geteuid() == 0) {
        tcase_add_test(tcase, renewal_by_root_keeps_the_owner);
    }
    tcase_add_test(tcase, one_bad_name_renews_no_certificate_at_all);
}
