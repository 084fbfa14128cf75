#include <stdio.h>

#include "cli/proxy/store_json.h"
#include "support/run.h"

START_TEST(registration_is_read_as_a_member_reads_it)
{
    const char *body =
        "{\"id\":\"old\",\"ID\":\"\\u00e9\",\"name\":\"web\",\"port\":80,\"CheckID\":\"c\","
        "\"service_id\":\"s\",\"Index\":18446744073709551615}";
    char marked[256];

    (void)snprintf(marked, sizeof(marked), "\xef\xbb\xbf%s", body);
    struct proxy_entry *instance =
        proxy_entry_of_registration(PROXY_KIND_INSTANCE, "/", rk_bytes_of(marked));
    struct proxy_entry *check =
        proxy_entry_of_registration(PROXY_KIND_CHECK, "/", rk_bytes_of(body));
    ck_assert_str_eq(instance->id, "\xc3\xa9");
    ck_assert_str_eq(instance->service, "web");
    ck_assert_str_eq(instance->body, body);
    ck_assert_uint_eq(instance->port, 80);
    ck_assert_str_eq(check->id, "c");
    ck_assert_str_eq(check->instance, "s");
    proxy_entry_free(instance);
    proxy_entry_free(check);
}
END_TEST

TEST_SUITE(proxy_store_json)
{
    tcase_add_test(tcase, registration_is_read_as_a_member_reads_it);
}
