/* Settings for access control: insecure, allowed-origins, allowed-hosts, trusted-proxies, dns-recursors and dns-token-file. */
#include <string.h>

#include "base/array.h"
#include "options/load.h"
#include "support/run.h"

enum { ARGUMENT_SIZE = 512 };

static struct options options;
static char message[OPTIONS_MESSAGE_SIZE];

/* Runs --check-config with two more arguments. */
static enum rk_status check(const char *first, const char *second)
{
    static char words[][ARGUMENT_SIZE] = {"raftkvd", "--check-config", "--node-id=n1", "", ""};
    char *argv[] = {words[0], words[1], words[2], words[3], words[4], NULL};

    (void)snprintf(words[3], ARGUMENT_SIZE, "%s", first);
    (void)snprintf(words[4], ARGUMENT_SIZE, "%s", second);
    return options_load(5, argv, &options, message, sizeof(message));
}

static void expect_refusal(const char *first, const char *second, const char *text)
{
    ck_assert_int_eq(check(first, second), RK_INVALID);
    ck_assert_msg(strstr(message, text) != NULL, "no %s in: %s", text, message);
    ck_assert_ptr_null(strstr(message, "s3cret"));
}

#define CLIENT "--client-listen=0.0.0.0:85 "
#define PEER   "--peer-listen=10.0.0.1:83 "
#define FILES  "--tls-cert=c --tls-key=k --tls-ca=a "
#define OWN    "--client-tls-cert=c --client-tls-key=k "

static const struct {
    const char *flags;
    const char *refusal; /* NULL if the flags are accepted */
} exposures[] = {
    {CLIENT, "client-listen = 0.0.0.0:85: any machine"},
    {CLIENT, "`raftkv cluster init`"},
    {CLIENT, "insecure = yes"},
    {"--client-listen=[::]:85", "client-listen"},
    {"--client-listen=localhost.example:85", "client-listen"},
    {"--client-listen=127.example:85", "client-listen"},
    {CLIENT "--acl=on", NULL},
    {CLIENT "--acl=on --acl-default-policy=allow", "client-listen"},
    {CLIENT FILES "--client-tls=require", "client-listen"},
    {CLIENT FILES "--client-tls=require --client-certs=want", "client-listen"},
    {CLIENT FILES "--client-tls=require --client-certs=require", NULL},
    {PEER "--acl=on", "peer-listen = 10.0.0.1:83: any machine"},
    {PEER FILES "--peer-tls=send", "or set peer-tls = require. "},
    {PEER FILES "--peer-tls=require", NULL},
    {CLIENT PEER, "peer-tls = require, and acl = on"},
    {CLIENT PEER "--insecure", NULL},
    {"--insecure " CLIENT PEER, NULL},
    {"--insecure yes " CLIENT, NULL},
    {"--insecure no " CLIENT, "client-listen"},
    {CLIENT PEER "--dev", NULL},
    {CLIENT "--dev --insecure=no", "client-listen"},
    {"--client-listen=LocalHost:85 --peer-listen=[::1]:83 --dns-listen=0.0.0.0:86", NULL},
    {"--acl=on --acl-initial-token-file=t", "accept the risk with insecure = yes"},
    {"--acl=on --acl-initial-token-file=t --insecure", NULL},
    {PEER "--acl=on --acl-initial-token-file=t --acl-insecure-peers=yes", "peer-listen"},
    {FILES, "tls-cert: unused"},
    {FILES "--insecure", "tls-cert: unused"},
    {FILES "--peer-tls=accept", NULL},
    {FILES "--client-tls=accept", NULL},
    {FILES OWN "--peer-tls=require", "client-tls-cert: unused"},
    {OWN "--client-tls=accept", NULL},
};

START_TEST(open_port_or_unused_certificate_is_refused)
{
    char line[ARGUMENT_SIZE];
    char *argv[16];
    char *rest = line;
    int argc = 0;

    (void)snprintf(line, sizeof(line), "raftkvd --node-id=n1 %s", exposures[_i].flags);
    while ((argv[argc] = strtok_r(rest, " ", &rest)) != NULL) {
        argc++;
    }
    const char *refusal = exposures[_i].refusal;
    const enum rk_status status = options_read(argc, argv, &options, message, sizeof(message));
    ck_assert_msg(refusal == NULL ? status == RK_OK
                                  : status == RK_INVALID && strstr(message, refusal) != NULL,
                  "%s: %s", exposures[_i].flags, status == RK_OK ? "accepted" : message);
}
END_TEST

START_TEST(allowed_origins_and_hosts_are_validated)
{
    ck_assert_int_eq(check("--allowed-origins", "https://a.test/, http://[::1]:81"), RK_OK);
    ck_assert_int_eq(check("--allowed-hosts", "a.test,b.test"), RK_OK);
    ck_assert_str_eq(options.allowed_hosts, "a.test,b.test");
    expect_refusal("--allowed-origins", "a.test", "not a list of origins");
    expect_refusal("--allowed-origins", "http://a.test/ui", "not a list of origins");
    expect_refusal("--allowed-hosts", "a.test:80", "without ports");
    expect_refusal("--allowed-hosts", "a.test,*", "2047 bytes");
}
END_TEST

static void expect_proxies(const char *listen, const char *proxies, const char *trusted)
{
    struct rk_networks expected = {0};

    ck_assert_int_eq(check(listen, proxies), RK_OK);
    ck_assert(rk_networks_parse(trusted, &expected));
    ck_assert_mem_eq(&options.trusted_proxies, &expected, sizeof(expected));
}

START_TEST(proxy_on_localhost_is_trusted_at_both_loopback_addresses)
{
    const char *localhost = "--client-listen=localhost:85";

    expect_proxies(localhost, "--trusted-proxies=::1", "::1,127.0.0.1");
    expect_proxies("--client-listen=LocalHost:85", "--trusted-proxies=127.0.0.0/8",
                   "127.0.0.0/8,::1");
    expect_proxies(localhost, "--trusted-proxies=::1,127.0.0.1", "::1,127.0.0.1");
    expect_proxies(localhost, "--trusted-proxies=127.0.0.2", "127.0.0.2");
    expect_proxies("--client-listen=[::1]:85", "--trusted-proxies=::1", "::1");
}
END_TEST

START_TEST(full_list_of_proxies_stays_as_it_is)
{
#define EIGHT "::1,::2,::3,::4,::5,::6,::7,::8"
#define FULL  EIGHT "," EIGHT "," EIGHT "," EIGHT
    expect_proxies("--client-listen=localhost:85", "--trusted-proxies=" FULL, FULL);
}
END_TEST

START_TEST(dns_recursors_are_ip_addresses_with_optional_ports)
{
    const struct rk_ip_port *servers = options.dns_recursors.items;

    ck_assert_int_eq(check("--dns-recursors", "127.0.0.2, ::1,[::1]:54,127.0.0.3:55"), RK_OK);
    ck_assert_uint_eq(options.dns_recursors.count, 4);
    ck_assert(servers[0].port == 53 && servers[1].port == 53 && servers[2].port == 54);
    ck_assert(servers[3].port == 55 && servers[3].address[RK_IP_SIZE - 1] == 3);
    expect_refusal("--dns-recursors", "ns.test", "not a list of IP addresses");
    expect_refusal("--dns-recursors", "::1,::1,::1,::1,::1,::1,::1,::1,::1", "up to 8");
}
END_TEST

START_TEST(dns_token_file_must_hold_one_secret)
{
    static const char *const contents[] = {"\xef\xbb\xbf s3cret/+=\r\n", "", "\n",
                                           "s3cret s3cret\n", "s3cret\x7f"};
    FILE *file = tmpfile();
    char path[ARGUMENT_SIZE];

    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(contents[_i], file), 0);
    ck_assert_int_eq(fflush(file), 0);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
    if (_i == 0) {
        ck_assert_int_eq(check("--dns-token-file", path), RK_OK);
    } else {
        expect_refusal("--dns-token-file", path, "dns-token-file: invalid token");
    }
    ck_assert_int_eq(fclose(file), 0);
}
END_TEST

START_TEST(dns_token_may_be_any_printable_secret)
{
    ck_assert_int_eq(check("--dns-token", "s3cret/+="), RK_OK);
    ck_assert_str_eq(options.dns_token, "s3cret/+=");
    expect_refusal("--dns-token", "s3cret s3cret", "invalid token");
}
END_TEST

START_TEST(dns_token_file_must_be_a_file_and_the_only_source)
{
    expect_refusal("--dns-token-file", "s3cret", "dns-token-file: No such file");
    expect_refusal("--dns-token-file", "/dev/null", "dns-token-file: not a regular file");
    expect_refusal("--dns-token=s3cret", "--dns-token-file=token", "one of them");
}
END_TEST

TEST_SUITE(options_access)
{
    tcase_add_loop_test(tcase, open_port_or_unused_certificate_is_refused, 0,
                        RK_COUNT_OF(exposures));
    tcase_add_test(tcase, dns_recursors_are_ip_addresses_with_optional_ports);
    tcase_add_test(tcase, proxy_on_localhost_is_trusted_at_both_loopback_addresses);
    tcase_add_test(tcase, full_list_of_proxies_stays_as_it_is);
    tcase_add_test(tcase, allowed_origins_and_hosts_are_validated);
    tcase_add_loop_test(tcase, dns_token_file_must_hold_one_secret, 0, 5);
    tcase_add_test(tcase, dns_token_may_be_any_printable_secret);
    tcase_add_test(tcase, dns_token_file_must_be_a_file_and_the_only_source);
}
