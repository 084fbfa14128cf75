/* The rules of a named proxy's repair, against a model of its machine's catalog node, on a virtual clock. */
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "cli/proxy/comparison.h"
#include "cli/proxy/reconcile.h"
#include "cli/proxy/store_json.h"
#include "support/run.h"

enum { IDS = 300, ROUND_MS = 2000, CUT_MS = 20000, PORT = 8080 };

struct instance {
    uint32_t version; /* 0: it is not registered */
    bool is_drained;
    bool is_failing;
};

static struct world {
    struct proxy_store store;
    struct proxy_comparison comparison;
    struct instance catalog[IDS]; /* under the host that the proxy uses */
    struct instance backup[IDS];
    bool is_machine_drained;
    enum proxy_scope default_scope; /* any other token sees everything */
    bool is_hidden;                 /* from the default token */
    bool is_port_closed;
    uint32_t refusal;
    uint64_t now_ms;
    uint64_t cluster_ms;
    uint64_t restored;
    uint32_t views_count;
    char sent[4096]; /* the writes of the repair, such as "+1 -2 " */
} w;

static void setup(void)
{
    w = (struct world){.now_ms = 1000000, .cluster_ms = 1, .default_scope = PROXY_SCOPE_ALL};
    w.store.contact_ms = w.now_ms;
    w.store.holds_name = true;
    proxy_reconcile_follow(&w.store, "cluster", 0);
}

static void teardown(void)
{
    proxy_comparison_reset(&w.comparison);
    proxy_store_done(&w.store);
}

static void elapse(uint64_t ms)
{
    w.now_ms += ms;
    w.cluster_ms += ms;
}

static const char *id_of(uint32_t i)
{
    static char id[16];

    (void)snprintf(id, sizeof(id), "%u", i);
    return id;
}

static uint32_t number_of(const char *id)
{
    return (uint32_t)strtoul(id, NULL, 10);
}

static struct proxy_entry *stored(uint32_t i)
{
    return proxy_store_find(&w.store, PROXY_KIND_INSTANCE, id_of(i));
}

/* --- the clients --- */

static void record(struct proxy_entry *entry, const char *token)
{
    proxy_text_set(&entry->token, token);
    entry->host = w.store.is_by_address ? PROXY_AT_ADDRESS : PROXY_AT_NAME;
    ck_assert(proxy_reconcile_record(&w.store, entry, w.now_ms));
}

static void register_as(uint32_t i, const char *service, uint32_t port, uint32_t version,
                        const char *token)
{
    char body[128];

    (void)snprintf(body, sizeof(body),
                   "{\"V\": %u, \"ID\": \"%u\", \"Name\": \"%s\", \"Port\": %u}", version, i,
                   service, port);
    struct proxy_entry *entry =
        proxy_entry_of_registration(PROXY_KIND_INSTANCE, "/register", rk_bytes_of(body));
    w.catalog[i].is_drained |= proxy_reconcile_prepare(&w.store, entry, w.now_ms) != NULL;
    w.catalog[i].version = version;
    record(entry, token);
}

static void client_register(uint32_t i)
{
    register_as(i, "web", i + 1, 1, "");
}

static void client_deregister(uint32_t i, const char *token)
{
    struct proxy_entry *entry = proxy_entry_new(PROXY_KIND_INSTANCE, id_of(i));

    w.catalog[i] = (struct instance){0};
    entry->state = PROXY_REMOVED;
    record(entry, token);
}

static void client_drain(const char *id, bool is_on, const char *token)
{
    struct proxy_entry *entry = proxy_maintenance_new(id, "", "", w.now_ms);

    *(*id != '\0' ? &w.catalog[number_of(id)].is_drained : &w.is_machine_drained) = is_on;
    entry->state = is_on ? PROXY_REGISTERED : PROXY_REMOVED;
    record(entry, token);
}

/* --- the proxy's requests --- */

static void check_list(json_t *checks, const char *prefix, const char *id, const char *type)
{
    char name[64];

    (void)snprintf(name, sizeof(name), "%s%s", prefix, id);
    json_object_set_new(checks, name,
                        json_pack("{ssssss}", "ServiceID", id, "Type", type, "Status", "critical"));
}

static void view_fill(struct proxy_view *view)
{
    const bool is_default = *view->token == '\0';
    struct proxy_listing *listings[] = {&view->checks, &view->instances};

    for (size_t i = 0; i < 2; i++) {
        listings[i]->items = json_object();
        listings[i]->scope = is_default ? w.default_scope : PROXY_SCOPE_ALL;
        (void)snprintf(listings[i]->rules, sizeof(listings[i]->rules), "rules %d", w.is_hidden);
    }
    for (uint32_t i = 0; i < IDS && !(is_default && w.is_hidden); i++) {
        if (w.catalog[i].version != 0) {
            json_t *item =
                json_pack("{so}", "ContentHash", json_sprintf("%u", w.catalog[i].version));
            json_object_set_new(view->instances.items, id_of(i), item);
        }
        if (w.catalog[i].is_drained) {
            check_list(view->checks.items, "_service_maintenance:", id_of(i), "maintenance");
        }
        if (w.catalog[i].is_failing) {
            check_list(view->checks.items, "service:", id_of(i), "ttl");
        }
    }
    if (w.is_machine_drained) {
        check_list(view->checks.items, "_node_maintenance", "", "maintenance");
    }
    w.views_count++;
}

/* Fetches one view, or judges a complete round and returns true. */
static bool round_step(void)
{
    struct proxy_view *view = proxy_comparison_next(&w.comparison, &w.store);

    if (view == NULL) {
        const bool is_judged = proxy_comparison_judge(&w.comparison, &w.store, "", w.now_ms);
        proxy_comparison_reset(&w.comparison);
        return is_judged;
    }
    view_fill(view);
    proxy_reconcile_follow(&w.store, "cluster", w.restored);
    proxy_reconcile_contact(&w.store, w.now_ms, w.cluster_ms);
    return false;
}

static bool may_run(const struct proxy_entry *instance)
{
    return !instance->is_inherited || !w.is_port_closed;
}

static void apply(const struct proxy_entry *entry, enum proxy_action action)
{
    struct instance *at =
        &w.catalog[number_of(entry->kind == PROXY_KIND_INSTANCE ? entry->id : entry->instance)];
    const bool is_on = action != PROXY_DEREGISTER;

    if (entry->kind == PROXY_KIND_MAINTENANCE && *entry->instance == '\0') {
        w.is_machine_drained = is_on;
    } else if (entry->kind == PROXY_KIND_MAINTENANCE) {
        at->is_drained = is_on && at->version != 0;
    } else if (is_on) {
        at->version = number_of(entry->body + strlen("{\"V\": "));
        at->is_drained |=
            proxy_entry_is_live(proxy_store_maintenance_of(&w.store, entry->id), w.now_ms);
    } else {
        *at = (struct instance){0};
    }
}

static bool send_step(void)
{
    static const char signs[] = {[PROXY_REGISTER] = '+',
                                 [PROXY_MOVE] = '>',
                                 [PROXY_DEREGISTER] = '-',
                                 [PROXY_DEREGISTER_COPY] = 'x'};
    enum proxy_action action = PROXY_REGISTER;
    const struct proxy_entry *entry = proxy_reconcile_next(&w.store, w.now_ms, may_run, &action);
    const size_t size = strlen(w.sent);

    if (entry == NULL) {
        return false;
    }
    (void)snprintf(w.sent + size, sizeof(w.sent) - size, "%c%s%s ", signs[action],
                   entry->kind == PROXY_KIND_MAINTENANCE ? "m" : entry->id,
                   entry->kind == PROXY_KIND_MAINTENANCE ? entry->instance : "");
    if (w.refusal == 0 && action != PROXY_DEREGISTER_COPY) {
        apply(entry, action);
    }
    proxy_reconcile_sent(&w.store, w.refusal != 0 ? w.refusal : 200, w.refusal == 403, w.now_ms);
    return true;
}

/* Runs whole rounds, and returns the writes that they have sent. */
static const char *rounds(uint32_t count)
{
    w.sent[0] = '\0';
    w.views_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        elapse(ROUND_MS);
        while (!round_step()) {
        }
        while (send_step()) {
        }
    }
    return w.sent;
}

/* --- events --- */

static void backup(void)
{
    memcpy(w.backup, w.catalog, sizeof(w.backup));
}

static void restore(void)
{
    memcpy(w.catalog, w.backup, sizeof(w.backup));
    w.restored++;
}

static void restart(const char *boot)
{
    json_t *json = proxy_store_to_json(&w.store, "m", "first");
    const uint64_t contact_ms = w.store.contact_ms;

    teardown();
    w.store = (struct proxy_store){.contact_ms = contact_ms, .holds_name = true};
    ck_assert(proxy_store_from_json(&w.store, json, boot, w.now_ms));
    json_decref(json);
}

static bool file_has(const char *text)
{
    json_t *json = proxy_store_to_json(&w.store, "m", "first");
    char *file = json_dumps(json, 0);
    const bool has = strstr(file, text) != NULL;

    free(file);
    json_decref(json);
    return has;
}

static void three_register(void)
{
    for (uint32_t i = 0; i < 3; i++) {
        client_register(i);
    }
    ck_assert_str_eq(rounds(1), "");
}

/* --- cases; `_i` is the instance that decides --- */

START_TEST(removal_during_contact_stays_across_a_cut_and_a_restore)
{
    char expected[16];

    three_register();
    backup();
    w.catalog[_i].version = 0;
    ck_assert_str_eq(rounds(1), "");
    elapse(CUT_MS);
    ck_assert_str_eq(rounds(2), "");
    restore();
    (void)snprintf(expected, sizeof(expected), "-%d ", _i);
    ck_assert_str_eq(rounds(3), expected);
}
END_TEST

START_TEST(loss_during_a_cut_or_a_pause_is_repaired_with_its_maintenance)
{
    char expected[16];

    three_register();
    w.catalog[_i % 3].is_drained = true;
    ck_assert_str_eq(rounds(1), "");
    w.catalog[_i % 3] = (struct instance){0};
    w.cluster_ms += CUT_MS;
    w.now_ms += _i < 3 ? CUT_MS : 0; /* the clock of a paused machine stands still */
    (void)snprintf(expected, sizeof(expected), "+%d +m%d ", _i % 3, _i % 3);
    ck_assert_str_eq(rounds(2), expected);
}
END_TEST

START_TEST(doubt_lasts_only_while_a_check_fails_and_for_30_seconds)
{
    three_register();
    elapse(CUT_MS);
    w.catalog[0].is_failing = w.catalog[1].is_failing = true;
    ck_assert_str_eq(rounds(10), "");
    w.catalog[0] = w.catalog[2] = (struct instance){0};
    ck_assert_str_eq(rounds(10), "+0 ");
    w.catalog[1] = (struct instance){0};
    ck_assert_str_eq(rounds(2), "");
}
END_TEST

START_TEST(restore_sends_only_what_differs_and_running_instances_first)
{
    for (uint32_t i = 0; i < 4; i++) {
        client_register(i);
    }
    w.catalog[9].version = 1; /* of an operator */
    backup();
    client_deregister(0, "");
    for (uint32_t i = 10; i < IDS; i++) {
        client_register(i);
        client_deregister(i, "");
    }
    register_as(2, "web", 3, 2, "");
    client_register(4);
    client_drain("3", true, "");
    client_drain("", true, "");
    ck_assert_str_eq(rounds(1), "");
    restore();
    w.is_machine_drained = false;
    ck_assert_str_eq(rounds(3), "+m +2 +4 +m3 -0 ");
    ck_assert_uint_eq(w.catalog[9].version, 1);
}
END_TEST

START_TEST(idle_round_lists_only_with_the_tokens_of_what_runs_and_is_hidden)
{
    w.is_hidden = _i == 1;
    w.default_scope = w.is_hidden ? PROXY_SCOPE_SOME : PROXY_SCOPE_ALL;
    for (uint32_t i = 0; i < IDS; i++) {
        char token[16];
        (void)snprintf(token, sizeof(token), "job%u", i);
        register_as(i, "web", i + 1, 1, token);
        if (i >= 2) {
            client_deregister(i, token);
        }
    }
    ck_assert_str_eq(rounds(1), "");
    ck_assert_uint_eq(w.views_count, w.is_hidden ? 3 : 1);
}
END_TEST

START_TEST(only_the_tokens_of_registrations_are_stored)
{
    w.store.holds_name = _i == 0;
    register_as(0, "web", 1, 1, "program");
    register_as(1, "web", 2, 1, "job");
    rounds(1);
    client_drain("0", true, "administrator");
    client_deregister(1, "administrator");
    client_deregister(2, "administrator");
    ck_assert(!file_has("administrator") && file_has("program"));
    ck_assert(file_has("job") == !w.store.holds_name); /* no other token could remove it again */
    client_drain("", true, "administrator");
    ck_assert(file_has("administrator") == !w.store.holds_name);
    client_drain("", false, "administrator");
    ck_assert(!file_has("administrator"));
}
END_TEST

START_TEST(hidden_instance_is_not_taken_for_removed)
{
    w.default_scope = PROXY_SCOPE_SOME;
    three_register();
    w.is_hidden = true;
    ck_assert_str_eq(rounds(3), "");
    ck_assert_int_eq(stored((uint32_t)_i)->state, PROXY_REGISTERED);
    w.is_hidden = false;
    w.catalog[_i].version = 0;
    ck_assert_str_eq(rounds(1), "");
    ck_assert_int_eq(stored((uint32_t)_i)->state, PROXY_REMOVED);
}
END_TEST

START_TEST(instance_of_an_earlier_boot_returns_only_when_its_port_is_open)
{
    register_as(0, "primary", PORT, 1, "");
    register_as(1, "replica", PORT, 1, "");
    memset(w.catalog, 0, sizeof(w.catalog));
    elapse(CUT_MS);
    restart("second");
    w.is_port_closed = true;
    ck_assert_str_eq(rounds(100), "");
    w.is_port_closed = false;
    ck_assert_str_eq(rounds(2), "+0 +1 ");
}
END_TEST

/* The new process registers before the first round, after it, or after it has begun to listen. */
START_TEST(new_id_after_a_reboot_leaves_only_itself_at_its_port)
{
    register_as(0, "web", PORT, 1, "");
    register_as(2, "web", PORT + 1, 1, "");
    w.catalog[0].version = 0;
    elapse(CUT_MS);
    restart("second");
    w.is_port_closed = _i != 2;
    rounds(_i > 0);
    register_as(1, "web", PORT, 1, "");
    w.is_port_closed = false;
    rounds(3);
    ck_assert(w.catalog[0].version == 0 && w.catalog[1].version == 1 && w.catalog[2].version == 1);
}
END_TEST

START_TEST(instance_that_was_displaced_after_a_cut_stays_away)
{
    register_as(0, "old", PORT, 1, "");
    rounds(1);
    elapse(CUT_MS);
    w.catalog[0].version = 0;
    register_as(1, "new", PORT, 1, "");
    ck_assert_str_eq(rounds(3), "");
}
END_TEST

START_TEST(registrations_follow_the_name_and_only_a_successor_inherits_its_maintenance)
{
    const bool is_successor = _i == 0;

    client_register(0);
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    ck_assert_str_eq(rounds(2), "+0 ");
    w.store.is_address_shared = true;
    w.catalog[0].version = 0; /* another machine behind the NAT has removed its own */
    ck_assert_str_eq(rounds(2), "+0 ");
    client_register(1);
    client_drain("1", true, "");
    ck_assert_str_eq(rounds(1), "");
    proxy_reconcile_name_gained(&w.store, is_successor, w.now_ms);
    ck_assert_str_eq(rounds(3), is_successor ? ">0 >1 >m1 x0 x1 " : ">0 >1 >m1 -m -m0 x0 x1 ");
    ck_assert(stored(0)->host == PROXY_AT_NAME && stored(1)->host == PROXY_AT_NAME);
}
END_TEST

START_TEST(deregistration_during_a_move_removes_the_copy_too)
{
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    client_register(0);
    proxy_reconcile_name_gained(&w.store, true, w.now_ms);
    client_deregister(0, "");
    ck_assert_str_eq(rounds(2), "x0 ");
}
END_TEST

START_TEST(drained_machine_registers_nothing_under_its_address_before_its_drain)
{
    client_register(0);
    client_drain("", true, "");
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    memset(w.catalog, 0, sizeof(w.catalog));
    w.is_machine_drained = false;
    ck_assert_str_eq(rounds(3), "");
    if (_i == 0) {
        client_drain("", false, "");
    } else {
        proxy_reconcile_drain_settle(&w.store, _i == 2); /* 1 is a clone of a drained machine */
    }
    w.refusal = 403;
    ck_assert(_i != 2 || strstr(rounds(3), "+0") == NULL);
    w.refusal = 0;
    ck_assert_str_eq(rounds(3), _i == 2 ? "+m +0 " : "+0 ");
    ck_assert(w.is_machine_drained == (_i == 2));
}
END_TEST

START_TEST(machine_without_its_name_registers_when_its_drain_runs_out)
{
    three_register();
    record(proxy_maintenance_new("", "", "25s", w.now_ms), "");
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    memset(w.catalog, 0, sizeof(w.catalog));
    ck_assert_str_eq(rounds(12), "");
    ck_assert_str_eq(rounds(1), "+0 +1 +2 ");
}
END_TEST

/* An operator drains the host of the address before this machine uses it, or afterwards. */
START_TEST(drain_moves_to_the_name_unless_an_earlier_machine_left_it_at_the_address)
{
    w.is_machine_drained = _i == 0;
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    rounds(1);
    w.is_machine_drained = true;
    client_register(0);
    rounds(2);
    proxy_reconcile_name_gained(&w.store, true, w.now_ms);
    w.is_machine_drained = false;
    ck_assert_str_eq(rounds(2), _i == 0 ? ">0 x0 " : ">m >0 x0 ");
}
END_TEST

START_TEST(deregistration_under_the_address_is_repeated_under_the_name)
{
    three_register();
    backup();
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    rounds(1);
    client_deregister((uint32_t)_i, "");
    memcpy(w.catalog, w.backup, sizeof(w.backup)); /* what the name still has */
    proxy_reconcile_name_gained(&w.store, true, w.now_ms);
    rounds(2);
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(w.catalog[i].version, i != _i);
    }
}
END_TEST

START_TEST(removal_follows_a_restore_to_the_host_of_the_address)
{
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    three_register();
    backup();
    client_deregister((uint32_t)_i, "");
    proxy_reconcile_name_gained(&w.store, true, w.now_ms);
    rounds(2);
    restore();
    proxy_reconcile_name_lost(&w.store, w.now_ms);
    rounds(4);
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(w.catalog[i].version, i != _i);
    }
}
END_TEST

START_TEST(refused_registration_backs_off_and_ends_with_its_token)
{
    register_as(0, "web", 1, 1, "revoked");
    restore();
    w.refusal = 403;
    rounds(300);
    ck_assert_uint_lt(strlen(rounds(60)), 6 * strlen("+0 "));
    ck_assert_ptr_nonnull(stored(0));
    rounds(2000);
    ck_assert_ptr_null(stored(0));
}
END_TEST

START_TEST(file_of_0_7_0_is_loaded)
{
    json_t *json = json_loads(
        "{\"node\":\"m\",\"cluster_id\":\"cluster\",\"registrations\":{"
        "\"s/0\":{\"target\":\"/v1/agent/service/register\",\"service\":\"s/\",\"token\":\"own\","
        "\"body\":\"{\\\"V\\\": 7, \\\"ID\\\": \\\"0\\\", \\\"Name\\\": "
        "\\\"web\\\"}\",\"due\":403},"
        "\"c/_service_maintenance:0\":{\"service\":\"s/0\",\"reason\":\"a%26b\",\"lasts\":0,"
        "\"until\":0,\"keep\":1,\"token\":\"administrator\"},"
        "\"s/1\":{\"gone\":1,\"token\":\"administrator\",\"due\":1},"
        "\"c/_node_maintenance\":{\"gone\":1,\"token\":\"administrator\"}}}",
        0, NULL);

    ck_assert(proxy_store_from_json(&w.store, json, "first", w.now_ms));
    json_decref(json);
    w.catalog[1].version = 1;
    w.is_port_closed = true;
    ck_assert_str_eq(rounds(2), "+0 +m0 -1 ");
    ck_assert(w.catalog[0].version == 7 && file_has("a%26b") && file_has("own"));
    ck_assert(!file_has("administrator"));
}
END_TEST

/* --- random sequences --- */

enum { USED = 4 };

/* What the owners and operators have asked for. `may_be_drained` is set if a restore can have brought maintenance back. */
static struct instance wanted[USED];
static bool may_be_drained[USED];

static void settle(int seed)
{
    rounds(3);
    for (uint32_t i = 0; i < USED; i++) {
        ck_assert_msg(w.catalog[i].version == wanted[i].version, "seed %d: %u has version %u", seed,
                      i, w.catalog[i].version);
        ck_assert_msg(w.catalog[i].is_drained == wanted[i].is_drained ||
                          (may_be_drained[i] && w.catalog[i].is_drained),
                      "seed %d: %u has the wrong maintenance", seed, i);
    }
}

/* An operator's change at a member counts once a round has seen it. */
static void operator_act(struct rk_prng *prng, uint32_t i, int seed)
{
    settle(seed);
    if (rk_prng_chance(prng, 500)) {
        wanted[i] = (struct instance){0};
    } else {
        wanted[i].is_drained = wanted[i].version != 0 && rk_prng_chance(prng, 500);
    }
    w.catalog[i] = wanted[i];
    settle(seed);
}

static void fault_inject(struct rk_prng *prng, uint32_t i)
{
    const uint64_t choice = rk_prng_below(prng, 4);

    if (choice == 0) {
        backup();
    } else if (choice == 1) {
        restore();
        for (uint32_t j = 0; j < USED; j++) {
            may_be_drained[j] |= w.backup[j].is_drained;
        }
    } else if (choice == 2) {
        elapse(CUT_MS);
        w.catalog[i] = (struct instance){0};
    } else {
        restart("first");
    }
}

START_TEST(catalog_settles_to_what_was_asked_for)
{
    struct rk_prng prng;

    memset(wanted, 0, sizeof(wanted));
    memset(may_be_drained, 0, sizeof(may_be_drained));
    rk_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t step = 0; step < 1500; step++) {
        const uint32_t i = (uint32_t)rk_prng_below(&prng, USED);
        const uint64_t choice = rk_prng_below(&prng, 20);
        if (choice < 3) {
            wanted[i].version = 1 + (uint32_t)rk_prng_below(&prng, 2);
            register_as(i, "web", i + 1, wanted[i].version, i % 2 == 0 ? "" : "own");
        } else if (choice < 4) {
            wanted[i] = (struct instance){0};
            client_deregister(i, "");
        } else if (choice < 6 && w.catalog[i].version != 0 && wanted[i].version != 0) {
            wanted[i].is_drained = choice == 4;
            client_drain(id_of(i), wanted[i].is_drained, "");
        } else if (choice < 9) {
            fault_inject(&prng, i);
        } else if (choice < 10) {
            operator_act(&prng, i, _i);
        } else if (choice < 15 || w.comparison.count > 0) {
            (void)round_step();
        } else {
            (void)send_step();
        }
    }
    settle(_i);
}
END_TEST

TEST_SUITE(proxy_repair)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, removal_during_contact_stays_across_a_cut_and_a_restore, 0, 3);
    tcase_add_loop_test(tcase, loss_during_a_cut_or_a_pause_is_repaired_with_its_maintenance, 0, 6);
    tcase_add_test(tcase, doubt_lasts_only_while_a_check_fails_and_for_30_seconds);
    tcase_add_test(tcase, restore_sends_only_what_differs_and_running_instances_first);
    tcase_add_loop_test(tcase, idle_round_lists_only_with_the_tokens_of_what_runs_and_is_hidden, 0,
                        2);
    tcase_add_loop_test(tcase, only_the_tokens_of_registrations_are_stored, 0, 2);
    tcase_add_loop_test(tcase, hidden_instance_is_not_taken_for_removed, 0, 3);
    tcase_add_test(tcase, instance_of_an_earlier_boot_returns_only_when_its_port_is_open);
    tcase_add_loop_test(tcase, new_id_after_a_reboot_leaves_only_itself_at_its_port, 0, 3);
    tcase_add_test(tcase, instance_that_was_displaced_after_a_cut_stays_away);
    tcase_add_loop_test(
        tcase, registrations_follow_the_name_and_only_a_successor_inherits_its_maintenance, 0, 2);
    tcase_add_test(tcase, deregistration_during_a_move_removes_the_copy_too);
    tcase_add_loop_test(tcase, drained_machine_registers_nothing_under_its_address_before_its_drain,
                        0, 3);
    tcase_add_test(tcase, machine_without_its_name_registers_when_its_drain_runs_out);
    tcase_add_loop_test(
        tcase, drain_moves_to_the_name_unless_an_earlier_machine_left_it_at_the_address, 0, 2);
    tcase_add_loop_test(tcase, deregistration_under_the_address_is_repeated_under_the_name, 0, 3);
    tcase_add_loop_test(tcase, removal_follows_a_restore_to_the_host_of_the_address, 0, 3);
    tcase_add_test(tcase, refused_registration_backs_off_and_ends_with_its_token);
    tcase_add_test(tcase, file_of_0_7_0_is_loaded);
    tcase_add_loop_test(tcase, catalog_settles_to_what_was_asked_for, 0, 40);
}
