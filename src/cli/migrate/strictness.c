#include "cli/migrate/strictness.h"

#include <string.h>

#include "cli/migrate/object_form.h"
#include "cli/migrate/selection.h"
#include "cli/reply.h"

/* In ascending order. */
enum strictness { ACLS_DISABLED, DEFAULT_ALLOW, DEFAULT_DENY };

static const char anonymous_path[] = "/v1/acl/token/" ANONYMOUS_TOKEN_ID;

struct check {
    struct endpoint *target;
    enum strictness needed;
    const char *source_state; /* describes the source's ACL mode, for messages */
    enum strictness weakest;  /* weakest ACL mode of the members checked so far */
    json_t *checked;          /* the set of their names */
};

/* --- the source --- */

/* Returns NULL if the source does not reveal it. The servers enforce the policy, and a client agent's own setting may
 * differ from theirs. Only Consul 1.12 and later report the servers' setting through any agent. */
static json_t *source_policy_fetch(struct endpoint *source)
{
    json_t *token = endpoint_get(source, "/v1/acl/token/" ANONYMOUS_TOKEN_ID "?expanded", "");
    json_t *policy = json_incref(json_object_get(token, "AgentACLDefaultPolicy"));

    json_decref(token);
    if (policy != NULL) {
        return policy;
    }
    json_t *agent = endpoint_get(source, "/v1/agent/self", "");
    const json_t *config = json_object_get(agent, "DebugConfig");
    const json_t *resolver = json_object_get(config, "ACLResolverSettings"); /* newer versions */
    if (!json_is_false(json_object_get(json_object_get(agent, "Config"), "Server"))) {
        policy =
            json_incref(json_object_get(resolver != NULL ? resolver : config, "ACLDefaultPolicy"));
    }
    json_decref(agent);
    return policy;
}

static void source_assess(struct endpoint *source, struct check *check)
{
    check->needed = DEFAULT_DENY;
    if (source->nodes.count == 0) {
        check->source_state = "the snapshot has ACLs and does not record their default policy";
        return;
    }
    json_t *policy = source_policy_fetch(source);
    const char *text = json_is_string(policy) ? json_string_value(policy) : "";
    if (strcmp(text, "allow") == 0) {
        check->needed = DEFAULT_ALLOW;
        check->source_state = "the source has ACLs";
    } else if (strcmp(text, "deny") == 0) {
        check->source_state = "the source's default ACL policy is deny";
    } else {
        check->source_state = "the source has ACLs and does not reveal its servers' default policy";
    }
    json_decref(policy);
}

/* --- the members of the target --- */

static bool status_check(struct check *check, const json_t *status)
{
    const json_t *acl = json_object_get(status, "acl");
    const char *name = reply_text(status, "node");
    enum strictness strictness = ACLS_DISABLED;

    if (json_is_true(json_object_get(acl, "enabled"))) {
        strictness =
            strcmp(reply_text(acl, "default_policy"), "deny") == 0 ? DEFAULT_DENY : DEFAULT_ALLOW;
    }
    (void)json_object_set_new(check->checked, name, json_true());
    check->weakest = strictness < check->weakest ? strictness : check->weakest;
    return strictness >= check->needed ||
           report_error(check->target->report,
                        "%s, but the target's member %s %s, so anyone could use the copied data: "
                        "set acl = on%s on every member",
                        check->source_state, name,
                        strictness == ACLS_DISABLED ? "does not enforce ACLs" : "allows by default",
                        check->needed == DEFAULT_DENY ? " and acl-default-policy = deny" : "");
}

/* Ignores an address at which no member of the cluster responds. */
static bool address_check(struct check *check, const char *url, const char *cluster_id)
{
    json_t *status = endpoint_get_status(check->target, url);
    const bool is_good = status == NULL ||
                         strcmp(reply_text(status, "cluster_id"), cluster_id) != 0 ||
                         status_check(check, status);

    json_decref(status);
    return is_good;
}

static bool member_check(struct check *check, const json_t *member, const char *cluster_id)
{
    const char *name = reply_text(member, "name");
    const char *address = reply_text(member, "client_address");
    char url[NODES_URL_SIZE];

    (void)snprintf(url, sizeof(url), "%s%s", nodes_scheme(check->target->nodes.urls[0]), address);
    if (json_object_get(check->checked, name) == NULL && *address != '\0' &&
        !address_check(check, url, cluster_id)) {
        return false;
    }
    return json_object_get(check->checked, name) != NULL ||
           report_error(check->target->report,
                        "%s, and the ACL settings of the target's member %s are unknown, because "
                        "it does not respond at %s: start it, or name all members in --addr",
                        check->source_state, name, url);
}

/* Checks every member, because each one has its own ACL settings and can serve all data. */
static bool members_check(struct check *check, const char *cluster_id)
{
    struct endpoint *target = check->target;

    for (uint32_t i = 0; i < target->nodes.count; i++) {
        if (!address_check(check, target->nodes.urls[i], cluster_id)) {
            return false;
        }
    }
    json_t *members = endpoint_get(target, "/v1/cluster/members?consistent", "");
    bool is_good = members != NULL && (json_array_size(members) > 0 ||
                                       report_error(target->report, "the target lists no members"));
    for (size_t i = 0; is_good && i < json_array_size(members); i++) {
        is_good = member_check(check, json_array_get(members, i), cluster_id);
    }
    json_decref(members);
    return is_good;
}

/* --- the anonymous token --- */

static bool have_same_grants(const struct inventory *source, const json_t *wanted, json_t *existing)
{
    json_t *copy = json_deep_copy(wanted);

    selection_prune_links(source, copy);
    (void)json_object_del(copy, "Description");
    (void)json_object_del(existing, "Description");
    json_t *form = object_form_make(ITEM_TOKEN, copy);
    const bool are_same = object_form_difference(ITEM_TOKEN, form, existing) == NULL;
    json_decref(form);
    json_decref(copy);
    return are_same;
}

/* The anonymous token changes what the default policy gives to a request without a token. */
static bool anonymous_check(struct migration *migration, enum strictness of_target)
{
    const json_t *wanted =
        json_object_get(migration->objects.objects[ITEM_TOKEN], ANONYMOUS_TOKEN_ID);
    json_t *existing = endpoint_get(&migration->target, anonymous_path, "");

    if (existing == NULL) {
        return false;
    }
    const bool has_grants = object_form_has_grants(existing);
    const bool is_good =
        !has_grants ||
        (wanted != NULL &&
         (migration->want_overwrite || have_same_grants(&migration->objects, wanted, existing)));
    json_decref(existing);
    migration->needs_anonymous_token =
        has_grants || (of_target == DEFAULT_ALLOW && object_form_has_grants(wanted));
    return is_good ||
           report_error(&migration->report,
                        "the target's anonymous token has permissions that differ from the "
                        "source's, so anyone might use the copied data: remove them%s",
                        wanted != NULL ? " or use --overwrite" : "");
}

/* RaftKV lacks Consul's enable_key_list_policy. Snapshots omit it, so it is assumed to be off. */
static bool key_list_policy_check(struct endpoint *source)
{
    if (source->nodes.count == 0) {
        return true;
    }
    json_t *agent = endpoint_get(source, "/v1/agent/self", "");
    if (agent == NULL) {
        return report_error(source->report,
                            "cannot tell whether the source has enable_key_list_policy, because "
                            "its /v1/agent/self cannot be read");
    }
    const bool is_enabled = json_is_true(
        json_object_get(json_object_get(agent, "DebugConfig"), "ACLEnableKeyListPolicy"));

    json_decref(agent);
    return !is_enabled ||
           report_error(source->report, "the source has enable_key_list_policy, but in RaftKV a "
                                        "token can list all keys that it can read");
}

bool strictness_check(struct migration *migration)
{
    if (migration->objects.has_acls_disabled) {
        return true;
    }
    struct check check = {
        .target = &migration->target, .weakest = DEFAULT_DENY, .checked = json_object()};

    source_assess(&migration->source, &check);
    const bool is_good = members_check(&check, migration->target_id) &&
                         anonymous_check(migration, check.weakest) &&
                         key_list_policy_check(&migration->source);
    json_decref(check.checked);
    return is_good;
}
