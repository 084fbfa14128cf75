/* Lists that are read from a derived index must equal the matching elements of the full list, which is a plain scan. */
#include <string.h>

#include "acl/store.h"
#include "base/prng.h"
#include "support/quick.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/harness_backup.h"

#define POLICY_ID "aaaaaaaa-0000-4000-8000-00000000000%u"
#define ROLE_ID   "bbbbbbbb-0000-4000-8000-00000000000%u"
#define TOKEN_ID  "cccccccc-0000-4000-8000-00000000000%u"

enum { SEEDS = 6, STEPS = 300, NAMES = 3, TOKENS = 6, LIST_SIZE_MAX = 1 << 20 };
enum filter {
    BY_POLICY,
    BY_ROLE,
    BY_METHOD,
    BY_SERVICE,
    BY_BOTH,
    OF_ROLES,
    BY_STATUS,
    BY_NODE,
    FILTERS
};

/* Each name is a prefix of the next. */
static const char *const names[NAMES] = {"a", "ab", "abc"};
static const char *const statuses[] = {"passing", "warning", "critical"};

static struct rk_prng prng;
static uint32_t matches_count[FILTERS];
static struct rk_buf backup;
static struct sm_command backup_begin;

static uint32_t draw(uint32_t count)
{
    return (uint32_t)rk_prng_below(&prng, count);
}

/* Random requests may be refused, for example because they name a deleted object. */
static void attempt(const char *request, const char *body)
{
    (void)secured_send(ROOT_SECRET, request, body);
}

/* -- writes -- */

static void policy_change(void)
{
    const uint32_t number = draw(NAMES);

    if (draw(4) == 0) {
        attempt(formatted("DELETE acl/policy/" POLICY_ID, number), "");
    } else {
        attempt("PUT acl/policy?keep-id",
                formatted("{'ID':'" POLICY_ID "','Name':'p%u'}", number, number));
    }
}

static void role_change(void)
{
    const uint32_t number = draw(NAMES);
    const char *body =
        formatted("{'ID':'" ROLE_ID "','Name':'r%u','Policies':[{'ID':'" POLICY_ID "'}]}", number,
                  number, draw(NAMES));

    attempt("PUT acl/role?keep-id", body);
    attempt(formatted("%s acl/role/" ROLE_ID, draw(4) == 0 ? "DELETE" : "PUT", number), body);
}

static const char *identities_make(void)
{
    const char *name = names[draw(NAMES)];
    const char *other = names[draw(NAMES)];

    return formatted("'ServiceIdentities':[{'ServiceName':'%s'}],'TemplatedPolicies':[{"
                     "'TemplateName':'builtin/service','TemplateVariables':{'name':'%s'}}]",
                     name, other);
}

static void token_change(void)
{
    const uint32_t number = draw(TOKENS);
    const uint32_t policy = draw(NAMES);
    const uint32_t role = draw(NAMES);
    const char *body = formatted("{'AccessorID':'" TOKEN_ID "','Policies':[{'ID':'" POLICY_ID
                                 "'}],'Roles':[{'ID':'" ROLE_ID "'}],%s}",
                                 number, policy, role, identities_make());

    attempt("PUT acl/token", body);
    attempt(formatted("%s acl/token/" TOKEN_ID, draw(4) == 0 ? "DELETE" : "PUT", number), body);
}

/* Stores or removes a token like those of a login, which would need a signed JWT. */
static void login_change(void)
{
    const uint8_t number = (uint8_t)draw(TOKENS);
    const uint8_t digest[ACL_DIGEST_SIZE] = {number};
    const struct acl_item token = {.table = ACL_TOKENS,
                                   .fields = {[ACL_HANDLE] = {digest, sizeof(digest)},
                                              [ACL_TOKEN_METHOD] = bytes_of(names[draw(NAMES)])}};
    struct sm_command command = {.type = SM_COMMAND_ACL_REMOVE,
                                 .acl = {.table = ACL_TOKENS, .id.bytes = {1, number}}};
    struct rk_buf record;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    if (draw(3) > 0) {
        acl_record_write(&token, &record);
        command.type = SM_COMMAND_ACL_PUT;
        command.acl.record = rk_buf_bytes(&record);
    }
    (void)sm_do(harness.sm, ++harness.index, &command);
    rk_buf_done(&record);
}

static void check_change(void)
{
    const char *node = names[draw(NAMES)];
    const char *check = names[draw(NAMES)];
    const char *status = statuses[draw(3)];

    attempt("PUT catalog/register",
            formatted("{'Node':'%s','Address':'h','Service':{'Service':'web'},'Check':{"
                      "'CheckID':'%s','Name':'c','Status':'%s','ServiceID':'%s'}}",
                      node, check, status, draw(2) == 0 ? "web" : ""));
}

static void catalog_remove(void)
{
    static const char *const parts[] = {"", ",'ServiceID':'web'", ",'CheckID':'a'"};
    const char *node = names[draw(NAMES)];

    attempt("PUT catalog/deregister", formatted("{'Node':'%s'%s}", node, parts[draw(3)]));
}

static void maintenance_change(void)
{
    const char *enable = draw(2) == 0 ? "true" : "false";

    attempt(draw(2) == 0
                ? formatted("PUT catalog/maintenance/web?enable=%s", enable)
                : formatted("PUT agent/maintenance?enable=%s&node=%s", enable, names[draw(NAMES)]),
            "");
}

/* The session ends with its check or its node, or when it is destroyed. */
static void session_change(void)
{
    static struct uuid last;
    const char *node = names[draw(NAMES)];

    if (draw(4) == 0) {
        attempt(formatted("PUT session/destroy/%s", last.text), "");
    } else if (secured_send(ROOT_SECRET, "PUT session/create",
                            formatted("{'Node':'%s','Checks':[%s]}", node,
                                      draw(2) == 0 ? "'a'" : "")) == 200) {
        last = secured_uuid("ID");
    }
}

static void state_change(void)
{
    const uint32_t choice = draw(4);

    if (choice == 0) {
        snapshot_reload();
    } else if (choice == 1 || backup.size == 0) {
        rk_buf_reset(&backup);
        backup_begin = backup_take(harness.sm, &backup);
    } else {
        struct sm_command begin = backup_begin;
        begin.type = choice == 2 ? SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS : begin.type;
        backup_restore(&begin, rk_buf_bytes(&backup));
    }
}

/* -- comparisons -- */

/* Copies the first object of a JSON array, and returns the text after it. No string in these tests has a brace. */
static const char *element_take(const char *text, struct rk_buf *ret)
{
    const char *start = strchr(text, '{');
    const char *at = start;

    for (int depth = 0; at == start || depth > 0; at++) {
        depth += (*at == '{') - (*at == '}');
    }
    rk_buf_reset(ret);
    rk_buf_append(ret, start, (size_t)(at - start));
    rk_buf_append_byte(ret, '\0');
    return at;
}

/* `query` must list exactly the elements of `all` that contain both marks, in the same order. */
static void compare(enum filter filter, const char *all, const char *query, const char *mark,
                    const char *second_mark)
{
    struct rk_buf expected;
    struct rk_buf element;

    rk_buf_init(&expected, LIST_SIZE_MAX);
    rk_buf_init(&element, LIST_SIZE_MAX);
    quick_assert(secured_send(ROOT_SECRET, all, "") == 200);
    rk_buf_append_byte(&expected, '[');
    for (const char *rest = secured.body; strchr(rest, '{') != NULL;) {
        rest = element_take(rest, &element);
        const char *text = (const char *)element.data;
        if (strstr(text, mark) != NULL && strstr(text, second_mark) != NULL) {
            rk_buf_printf(&expected, "%s%s", expected.size > 1 ? "," : "", text);
            matches_count[filter]++;
        }
    }
    rk_buf_append(&expected, "]", 2);
    quick_assert(secured_send(ROOT_SECRET, query, "") == 200);
    ck_assert_msg(strcmp(secured.body, (const char *)expected.data) == 0, "%s", query);
    rk_buf_done(&element);
    rk_buf_done(&expected);
}

/* A list does not show the links to a deleted object, although its filter matches them. */
static bool exists(const char *kind, const char *id)
{
    return secured_send(ROOT_SECRET, formatted("GET acl/%s/%s", kind, id), "") == 200;
}

static void acl_compare(uint32_t number)
{
    static const char tokens[] = "GET acl/tokens";
    const char *name = names[number];
    char policy[RK_UUID_TEXT_SIZE];
    char role[RK_UUID_TEXT_SIZE];

    (void)snprintf(policy, sizeof(policy), POLICY_ID, number % NAMES);
    (void)snprintf(role, sizeof(role), ROLE_ID, draw(NAMES) % NAMES);
    if (exists("policy", policy)) {
        compare(BY_POLICY, tokens, formatted("%s?policy=%s", tokens, policy), policy, "");
        compare(OF_ROLES, "GET acl/roles", formatted("GET acl/roles?policy=%s", policy), policy,
                "");
        compare(BY_BOTH, tokens, formatted("%s?policy=%s&servicename=%s", tokens, policy, name),
                policy, formatted("ame\":\"%s\"", name));
    }
    if (exists("role", role)) {
        compare(BY_ROLE, tokens, formatted("%s?role=%s", tokens, role), role, "");
    }
    compare(BY_SERVICE, tokens, formatted("%s?servicename=%s", tokens, name),
            formatted("ame\":\"%s\"", name), "");
    compare(BY_METHOD, tokens, formatted("%s?authmethod=%s", tokens, name),
            formatted("\"AuthMethod\":\"%s\"", name), "");
}

START_TEST(indexed_lists_equal_the_scans_across_snapshots_and_restores)
{
    static void (*const changes[])(void) = {policy_change,  role_change,    token_change,
                                            token_change,   login_change,   check_change,
                                            check_change,   catalog_remove, maintenance_change,
                                            session_change, session_change, state_change};

    rk_prng_seed(&prng, (uint64_t)_i + 1);
    memset(matches_count, 0, sizeof(matches_count));
    rk_buf_init(&backup, LIST_SIZE_MAX);
    for (uint32_t i = 0; i < 2 * NAMES; i++) { /* so that an early backup is not empty */
        policy_change();
        role_change();
    }
    for (uint32_t step = 0; step < STEPS; step++) {
        changes[draw(sizeof(changes) / sizeof(changes[0]))]();
        const uint32_t number = draw(NAMES);
        acl_compare(number);
        compare(BY_STATUS, "GET health/state/any",
                formatted("GET health/state/%s", statuses[number]),
                formatted("\"Status\":\"%s\"", statuses[number]), "");
        compare(BY_NODE, "GET session/list", formatted("GET session/node/%s", names[number]),
                formatted("\"Node\":\"%s\"", names[number]), "");
    }
    for (uint32_t filter = 0; filter < FILTERS; filter++) {
        ck_assert_msg(matches_count[filter] > 0, "filter %u never matched", filter);
    }
    rk_buf_done(&backup);
}
END_TEST

TEST_SUITE(indexed_lists)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, indexed_lists_equal_the_scans_across_snapshots_and_restores, 0,
                        SEEDS);
}
