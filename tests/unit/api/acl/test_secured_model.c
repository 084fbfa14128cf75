/* Listings, their indexes and their blocking queries for a token with many policies, against a plain evaluation of the rules.
 * Keys, policies, the role, the token and the secret prefixes all change at random. */
#include <stdlib.h>

#include "base/prng.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"

/* Sorted. Each name that a rule can have is followed by one that only its prefix rule matches. */
static const char *const names[] = {"",   "a",   "a0", "aa", "aa0", "aaa", "aaa0", "aab", "aab0",
                                    "ab", "ab0", "b",  "b0", "ba",  "ba0", "bb",   "bb0", "c"};
static const char *const ruled[] = {"", "a", "aa", "aaa", "aab", "ab", "b", "ba", "bb"};
static const char *const levels[] = {"read", "write", "deny"}; /* the later one wins */
enum { NAMES_COUNT = 18, RULED_COUNT = 9, DENY = 2, POLICIES_COUNT = 7, RULES_COUNT = 2 };

static struct model {
    struct rule {
        const char *name;
        bool is_prefix;
        uint32_t level;
    } rules[POLICIES_COUNT][RULES_COUNT];
    uint32_t of_token; /* sets of policies */
    uint32_t of_role;
    bool is_secret[RULED_COUNT];
    bool exists[NAMES_COUNT];
    raft_index changed[NAMES_COUNT]; /* the last write or deletion that is still recorded */
    raft_index cleared[NAMES_COUNT]; /* likewise, for the deletion of the name as a prefix */
} model;
static struct uuid policies[POLICIES_COUNT], role, accessor, secret;
static struct rk_prng prng;

static uint32_t draw(uint32_t count)
{
    return (uint32_t)rk_prng_below(&prng, count);
}

static bool begins(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

static bool is_readable(const char *key)
{
    bool verdict = secured.guard.allows_by_default;
    size_t best = 0;

    for (uint32_t i = 0; i < POLICIES_COUNT * RULES_COUNT; i++) {
        const struct rule *rule = &model.rules[i / RULES_COUNT][i % RULES_COUNT];
        const size_t rank = 10 * (rule->is_prefix ? strlen(rule->name) : 99) + 2 + rule->level;
        if (((model.of_token | model.of_role) >> i / RULES_COUNT & 1) != 0 && rank > best &&
            (rule->is_prefix ? begins(key, rule->name) : strcmp(key, rule->name) == 0)) {
            best = rank;
            verdict = rule->level != DENY;
        }
    }
    for (uint32_t i = 0; i < RULED_COUNT; i++) {
        verdict &= !(model.is_secret[i] && begins(key, ruled[i]) && 10 * strlen(ruled[i]) > best);
    }
    return verdict;
}

static bool has_readable(const char *prefix)
{
    bool has = false;

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        has |= begins(names[i], prefix) && is_readable(names[i]);
    }
    return has || is_readable(formatted("%s~", prefix));
}

/* Returns 0 if no readable key has changed. */
static raft_index index_of(const char *prefix)
{
    raft_index index = 0;

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        const bool is_below = begins(names[i], prefix);
        if (is_below && model.changed[i] > index && is_readable(names[i])) {
            index = model.changed[i];
        }
        if (model.cleared[i] > index && (is_below || begins(prefix, names[i])) &&
            has_readable(is_below ? names[i] : prefix)) {
            index = model.cleared[i];
        }
    }
    return index;
}

static void policy_draw(uint32_t policy, const char *request)
{
    char text[256] = "";

    for (uint32_t i = 0; i < RULES_COUNT; i++) {
        struct rule *rule = &model.rules[policy][i];
        rule->name = ruled[draw(RULED_COUNT)];
        rule->is_prefix = draw(3) > 0;
        rule->level = draw(3);
        (void)snprintf(strchr(text, '\0'), 64, "key%s `%s` {policy=%s} ",
                       rule->is_prefix ? "_prefix" : "", rule->name, levels[rule->level]);
    }
    secured_do(request, formatted("{'Name':'p%u','Rules':'%s'}", policy, text));
}

static void links_draw(uint32_t *set, const char *request, const char *other_field)
{
    char links[256] = "";

    *set = draw(1U << POLICIES_COUNT);
    *set &= draw(1U << POLICIES_COUNT);
    for (uint32_t i = 0; i < POLICIES_COUNT; i++) {
        if ((*set >> i & 1) != 0) {
            (void)snprintf(strchr(links, '\0'), 32, "%s{'Name':'p%u'}", *links != '\0' ? "," : "",
                           i);
        }
    }
    secured_do(request, formatted("{%s,'Policies':[%s]}", other_field, links));
}

static void rights_change(void)
{
    const uint32_t kind = draw(5);
    const uint32_t at = kind < 2 ? draw(POLICIES_COUNT) : 1 + draw(RULED_COUNT - 1);

    if (kind < 2) {
        policy_draw(at, formatted("PUT acl/policy/%s", policies[at].text));
    } else if (kind == 2) {
        links_draw(&model.of_role, formatted("PUT acl/role/%s", role.text), "'Name':'r'");
    } else if (kind == 3) {
        links_draw(&model.of_token, formatted("PUT acl/token/%s", accessor.text),
                   "'Roles':[{'Name':'r'}]");
    } else if (model.is_secret[at] || draw(2) == 0) {
        model.is_secret[at] = !model.is_secret[at];
        secured_do(
            formatted("%s secret-prefix/%s", model.is_secret[at] ? "PUT" : "DELETE", ruled[at]),
            "");
    }
}

static void key_change(void)
{
    const uint32_t at = 1 + draw(NAMES_COUNT - 1);
    const struct rk_bytes key = bytes_of(names[at]);
    const raft_index index = ++harness.index;

    if (!model.exists[at] || draw(3) == 0) {
        (void)sm_do_put(harness.sm, index, &(struct sm_command_put){.key = key, .flags = index});
        model.exists[at] = true;
    } else if (draw(2) == 0) {
        (void)sm_do_delete(harness.sm, index, &(struct sm_command_delete){.key = key});
        model.exists[at] = false;
    } else {
        (void)sm_do_delete_prefix(harness.sm, index, key);
        for (uint32_t i = at; i < NAMES_COUNT && begins(names[i], names[at]); i++) {
            model.exists[i] = false;
            model.changed[i] = model.cleared[i] = 0;
        }
        model.cleared[at] = index;
    }
    model.changed[at] = index;
}

/* Returns the X-Consul-Index. */
static raft_index listing_verify(const char *prefix)
{
    char expected[256] = "";

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        if (model.exists[i] && begins(names[i], prefix) && is_readable(names[i])) {
            (void)snprintf(strchr(expected, '\0'), 16, "%s\"%s\"", *expected != '\0' ? "," : "",
                           names[i]);
        }
    }
    const uint32_t status = secured_send(secret.text, formatted("GET kv/%s?keys", prefix), "");
    ck_assert_str_eq(status == 404 ? "[]" : secured.body, formatted("[%s]", expected));
    const raft_index index =
        strtoull(strstr((const char *)secured.headers.data, "X-Consul-Index: ") + 16, NULL, 10);
    ck_assert(index_of(prefix) == 0 || index == index_of(prefix));
    return index;
}

/* Changes keys while a query waits, which must wake exactly when its index rises. */
static void wait_verify(struct sm_watch_set *set, const char *prefix)
{
    struct sm_root root = sm_publish(harness.sm);
    struct acl_rights rights;
    struct rk_uuid id;
    struct sm_watcher watcher = {.group = NULL};
    const struct sm_topic topic = {
        .kind = SM_TOPIC_PREFIX, .key = bytes_of(prefix), .reader = &rights};
    const raft_index after = listing_verify(prefix);

    ck_assert_int_eq(rk_uuid_parse(accessor.text, &id), RK_OK);
    ck_assert(acl_rights_of(root.registry.rows, id, secured.guard.allows_by_default, &rights));
    sm_watch_advance(set, &root);
    ck_assert(!sm_watch_add(set, &topic, after - 1, &watcher));
    ck_assert(sm_watch_add(set, &topic, after, &watcher));
    for (uint32_t i = 0; i < 4 && watcher.group != NULL; i++) {
        uint32_t budget = UINT32_MAX;
        for (uint32_t count = 1 + draw(2); count > 0; count--) {
            key_change();
        }
        root = sm_publish(harness.sm);
        sm_watch_advance(set, &root);
        ck_assert((sm_watch_next(set, &budget) != NULL) == (index_of(prefix) > after));
        ck_assert_ptr_null(sm_watch_next(set, &budget));
    }
    if (watcher.group != NULL) {
        sm_watch_remove(set, &watcher);
    }
}

START_TEST(listings_indexes_and_waits_follow_the_rules)
{
    struct sm_watch_set *set = sm_watch_set_new();

    rk_prng_seed(&prng, (uint64_t)_i);
    model = (struct model){.of_token = 0};
    secured.guard.allows_by_default = _i % 2 != 0;
    for (uint32_t i = 0; i < POLICIES_COUNT; i++) {
        policy_draw(i, "PUT acl/policy");
        policies[i] = secured_uuid("ID");
    }
    links_draw(&model.of_role, "PUT acl/role", "'Name':'r'");
    role = secured_uuid("ID");
    links_draw(&model.of_token, "PUT acl/token", "'Roles':[{'Name':'r'}]");
    accessor = secured_uuid("AccessorID");
    secret = secured_uuid("SecretID");
    key_change();
    for (uint32_t step = 0; step < 300; step++) {
        rights_change();
        (void)listing_verify("");
        wait_verify(set, ruled[draw(RULED_COUNT)]);
    }
    sm_watch_set_free(set);
}
END_TEST

TEST_SUITE(secured_model)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, listings_indexes_and_waits_follow_the_rules, 0, 8);
}
