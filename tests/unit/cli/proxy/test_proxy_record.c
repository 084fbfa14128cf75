/* What a client's registration changes in a named proxy's store. test_proxy_repair.c covers the repairs that follow. */
#include <stdio.h>

#include "cli/proxy/reconcile.h"
#include "cli/proxy/store_json.h"
#include "support/run.h"

enum { NOW_MS = 1000000 };

static struct proxy_store store;
static json_t *file;

static void setup(void)
{
    store = (struct proxy_store){.contact_ms = NOW_MS, .holds_name = true};
    file = NULL;
}

static void teardown(void)
{
    proxy_store_done(&store);
    json_decref(file);
}

/* Registers an instance at port 80. Returns whether the proxy writes its file, which it does only after a change. */
static bool register_as(const char *id, const char *service, const char *token)
{
    char body[128];

    (void)snprintf(body, sizeof(body), "{\"ID\": \"%s\", \"Name\": \"%s\", \"Port\": 80}", id,
                   service);
    struct proxy_entry *entry =
        proxy_entry_of_registration(PROXY_KIND_INSTANCE, "/register", rk_bytes_of(body));
    proxy_text_set(&entry->token, token);
    store.is_changed = false;
    ck_assert(proxy_reconcile_record(&store, entry, NOW_MS));
    if (store.is_changed) {
        json_decref(file);
        file = proxy_store_to_json(&store, "m", "first");
    }
    return store.is_changed;
}

static void restart(const char *boot)
{
    proxy_store_done(&store);
    store = (struct proxy_store){.contact_ms = NOW_MS, .holds_name = true};
    ck_assert(proxy_store_from_json(&store, file, boot, NOW_MS));
}

static const struct proxy_entry *stored(const char *id)
{
    const struct proxy_entry *entry = proxy_store_find(&store, PROXY_KIND_INSTANCE, id);

    ck_assert_ptr_nonnull(entry);
    return entry;
}

START_TEST(new_id_after_a_reboot_spares_another_service_at_its_port)
{
    register_as("web-1", "web", "");
    register_as("admin-1", "admin", "");
    restart("second");
    register_as("web-2", "web", "");
    ck_assert_int_eq(stored("web-1")->state, PROXY_REMOVAL_DUE);
    ck_assert(proxy_entry_is_live(stored("admin-1"), NOW_MS));
}
END_TEST

/* The old token may be revoked by the time that a restore makes the proxy register the instance again. */
START_TEST(repeated_registration_is_saved_only_if_its_token_is_new)
{
    ck_assert(register_as("web-1", "web", "old"));
    ck_assert(!register_as("web-1", "web", "old"));
    register_as("web-1", "web", "new");
    restart("first");
    ck_assert_str_eq(stored("web-1")->token, "new");
}
END_TEST

TEST_SUITE(proxy_record)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, new_id_after_a_reboot_spares_another_service_at_its_port);
    tcase_add_test(tcase, repeated_registration_is_saved_only_if_its_token_is_new);
}
