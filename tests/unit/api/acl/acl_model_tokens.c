/* Random policies and tokens of the model-based ACL test. */
#include <stdio.h>
#include <string.h>

#include "unit/api/acl/acl_model.h"

static const char *const resource_words[] = {"key",   "session", "service", "node",
                                             "event", "acl",     "operator"};
static const char *const level_words[] = {"read", "list", "write", "deny"};

static char policy_ids[REF_POLICIES][ID_SIZE];
static char accessors[REF_TOKENS][ID_SIZE];

static void copy_id(char id[ID_SIZE], const char *member)
{
    (void)snprintf(id, ID_SIZE, "%s", field(model.json, member));
}

/* --- policies --- */

static struct ref_rule random_rule(void)
{
    static const enum ref_resource resources[] = {
        REF_KEY,     REF_KEY,     REF_KEY,     REF_KEY,     REF_KEY,  REF_SERVICE,
        REF_SERVICE, REF_SERVICE, REF_SESSION, REF_NODE,    REF_NODE, REF_NODE,
        REF_SESSION, REF_EVENT,   REF_ACL,     REF_OPERATOR};
    static const enum ref_level levels[] = {REF_READ,  REF_READ, REF_WRITE, REF_WRITE,
                                            REF_WRITE, REF_DENY, REF_DENY,  REF_LIST};
    static const char *const names[] = {"", "", "", "a", "a", "b", "aa", "ab", "ba", "bb"};
    struct ref_rule rule = {.resource = resources[pick(sizeof(resources) / sizeof(resources[0]))]};

    rule.level = levels[pick(sizeof(levels) / sizeof(levels[0]) - (rule.resource != REF_KEY))];
    if (rule.resource < REF_ACL) {
        rule.is_prefix = chance(70);
        (void)snprintf(rule.name, sizeof(rule.name), "%s",
                       rule.resource == REF_KEY ? random_prefix(4)
                                                : names[pick(sizeof(names) / sizeof(names[0]))]);
    }
    return rule;
}

static bool has_same_target(const struct ref_policy *policy, const struct ref_rule *rule)
{
    for (uint32_t i = 0; i < policy->rules_count; i++) {
        const struct ref_rule *other = &policy->rules[i];
        if (other->resource == rule->resource && other->is_prefix == rule->is_prefix &&
            strcmp(other->name, rule->name) == 0) {
            return true;
        }
    }
    return false;
}

/* The result is the content of a JSON string. */
static void append_hcl(char *rules, const struct ref_rule *rule)
{
    const char *resource = resource_words[rule->resource];
    const char *level = level_words[rule->level];

    append(rules, rule->resource >= REF_ACL
                      ? text("%s = \\\"%s\\\"\\n", resource, level)
                      : text("%s%s \\\"%s\\\" { policy = \\\"%s\\\" }\\n", resource,
                             rule->is_prefix ? "_prefix" : "", rule->name, level));
}

static void note_policy_change(uint32_t policy)
{
    for (uint32_t token = 0; token < REF_TOKENS; token++) {
        model.token_changes[token] += model.acls.tokens[token].has_policy[policy];
    }
}

static void write_policy(uint32_t index)
{
    struct ref_policy *policy = &model.acls.policies[index];
    char rules[TEXT_SIZE] = "";

    policy->rules_count = 0;
    for (uint32_t left = 1 + pick(REF_RULES_MAX); left > 0; left--) {
        const struct ref_rule rule = random_rule();
        if (!has_same_target(policy, &rule)) {
            policy->rules[policy->rules_count++] = rule;
            append_hcl(rules, &rule);
        }
    }
    manage(policy->exists ? text("PUT /v1/acl/policy/%s", policy_ids[index]) : "PUT /v1/acl/policy",
           text("{\"Name\":\"p%u\",\"Rules\":\"%s\"}", index, rules));
    copy_id(policy_ids[index], "ID");
    policy->exists = true;
    note_policy_change(index);
}

/* A later policy with the same name is another policy, and no token has it. */
static void delete_policy(uint32_t index)
{
    manage(text("DELETE /v1/acl/policy/%s", policy_ids[index]), "");
    model.acls.policies[index].exists = false;
    note_policy_change(index);
    for (uint32_t token = 0; token < REF_TOKENS; token++) {
        model.acls.tokens[token].has_policy[index] = false;
    }
}

/* --- tokens --- */

static const char *random_links(struct ref_token *token)
{
    char links[TEXT_SIZE] = "";
    const uint32_t first = pick(REF_POLICIES);

    for (uint32_t i = 0; i < REF_POLICIES; i++) {
        const uint32_t policy = (first + i) % REF_POLICIES;
        token->has_policy[policy] = model.acls.policies[policy].exists && chance(45);
        if (token->has_policy[policy]) {
            append(links, links[0] != '\0' ? "," : "");
            append(links, chance(50) ? text("{\"Name\":\"p%u\"}", policy)
                                     : text("{\"ID\":\"%s\"}", policy_ids[policy]));
        }
    }
    return text("\"Policies\":[%s]", links);
}

static void create_token(uint32_t index)
{
    struct ref_token *token = &model.acls.tokens[index];
    const uint32_t ttl_s = chance(50) ? 0 : 1 + pick(20);

    *token = (struct ref_token){
        .exists = true, .expires_ms = ttl_s == 0 ? 0 : model.acls.now_ms + UINT64_C(1000) * ttl_s};
    manage("PUT /v1/acl/token", text("{\"ExpirationTTL\":\"%us\",%s}", ttl_s, random_links(token)));
    copy_id(accessors[index], "AccessorID");
    copy_id(model.secrets[index], "SecretID");
}

static void change_token(uint32_t index)
{
    struct ref_token *token = &model.acls.tokens[index];

    if (index == MANAGEMENT) {
        return;
    }
    if (!ref_token_is_valid(&model.acls, index)) {
        create_token(index);
    } else if (index != ANONYMOUS && chance(25)) {
        manage(text("DELETE /v1/acl/token/%s", accessors[index]), "");
        token->exists = false;
    } else {
        const char *body = text("{%s}", random_links(token));
        manage(text("PUT /v1/acl/token/%s", accessors[index]), body);
    }
    model.token_changes[index]++;
}

void change_acls(uint32_t token)
{
    const uint32_t policy = pick(REF_POLICIES);

    if (chance(45) || !ref_token_is_valid(&model.acls, token)) {
        change_token(token);
    } else if (model.acls.policies[policy].exists && chance(25)) {
        delete_policy(policy);
    } else {
        write_policy(policy);
    }
}

void tokens_open(void)
{
    memset(policy_ids, 0, sizeof(policy_ids));
    (void)snprintf(accessors[ANONYMOUS], ID_SIZE, "00000000-0000-0000-0000-000000000002");
    model.acls.tokens[ANONYMOUS].exists = true;
    model.acls.tokens[MANAGEMENT] = (struct ref_token){.exists = true, .is_management = true};
    manage("PUT /v1/acl/bootstrap", "");
    copy_id(model.secrets[MANAGEMENT], "SecretID");
    for (uint32_t policy = 0; policy < REF_POLICIES; policy++) {
        write_policy(policy);
    }
    for (uint32_t token = FIRST_ORDINARY_TOKEN; token < REF_TOKENS; token++) {
        create_token(token);
    }
}

/* --- routes that need one permission --- */

void op_administration(uint32_t token)
{
    static const struct {
        const char *line;
        enum ref_resource resource;
        enum ref_level level;
        const char *name;
    } routes[] = {
        {"GET /v1/acl/tokens", REF_ACL, REF_READ, ""},
        {"GET /v1/acl/policies", REF_ACL, REF_READ, ""},
        {"PUT /v1/acl/token", REF_ACL, REF_WRITE, ""},
        {"GET /v1/snapshot", REF_ACL, REF_WRITE, ""},
        {"GET /v1/operator/raft/configuration", REF_OPERATOR, REF_READ, ""},
        {"DELETE /v1/cluster/members/n2", REF_OPERATOR, REF_WRITE, ""},
        {"PUT /v1/event/fire/ab", REF_EVENT, REF_WRITE, "ab"},
    };
    const uint32_t index = pick(sizeof(routes) / sizeof(routes[0]));

    need(routes[index].resource, routes[index].level, REF_NAME, routes[index].name);
    (void)request_ok(token, routes[index].line, "");
}
