#include "cli/security/acl_folders.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "acl/store.h"
#include "base/crc32c.h"
#include "base/equal.h"
#include "base/utf8.h"
#include "cli/key_record.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "settings/quote.h"

#define NAME_PREFIX "raftkv-folder-"

enum { SLUG_SIZE = 64, VARIANTS_MAX = 32 /* names to try, if policies were edited */ };

struct grant {
    char folder[RK_KEY_SIZE_MAX + 1];
    const char *level;
};

/* Takes the flag at position `i` of all --read and --write flags. Returns false if it names no folder. */
static bool grant_take(const struct args *args, uint32_t i, struct grant *ret)
{
    const bool is_read = i < args->reads.count;
    const char *typed =
        is_read ? args->reads.values[i] : args->writes.values[i - args->reads.count];

    ret->level = is_read ? "read" : "write";
    /* "/" counts as empty, because "$FOLDER/" expands to it if the variable is unset. */
    return key_folder_prefix(typed, ret->folder) && ret->folder[0] != '\0' &&
           rk_utf8_is_text(rk_bytes_of(typed)) && strpbrk(typed, "\r\n") == NULL;
}

/* Returns the policy with this name, which is created with `rules` if there is none. */
static json_t *policy_ensure(const struct cli *cli, const char *name, const char *rules)
{
    struct call read = call_begin(cli, "GET", "/v1/acl/policy/name/", name);
    struct call create = call_begin(cli, "PUT", "/v1/acl/policy", NULL);
    json_t *fields = json_pack("{ssssss}", "Name", name, "Rules", rules, "Description",
                               "Shared by the tokens that got this folder with --read or --write");
    char *body = json_dumps(fields, JSON_COMPACT);
    json_t *policy = NULL;

    create.request.body = rk_bytes_of(body);
    /* The second read finds a policy that a concurrent command has created. */
    if (!call_send(&read) && call_send(&create)) {
        policy = json_incref(call_json(&create));
    } else if (call_json(&read) != NULL || call_send(&read)) {
        policy = json_incref(call_json(&read));
    }
    if (policy == NULL) {
        (void)call_refused(&create);
    }
    free(body);
    json_decref(fields);
    call_done(&create);
    call_done(&read);
    return policy;
}

static bool link_add(const struct cli *cli, const struct grant *grant, json_t *links)
{
    char slug[SLUG_SIZE] = "";
    char name[ACL_NAME_SIZE_MAX];
    struct rk_buf rules;
    bool is_edited = true;
    bool is_linked = false;

    for (size_t i = 0; i + 1 < sizeof(slug) && grant->folder[i + 1] != '\0'; i++) {
        slug[i] = isalnum((unsigned char)grant->folder[i]) != 0 ? grant->folder[i] : '-';
    }
    rk_buf_init(&rules, (6 * RK_KEY_SIZE_MAX) + 64);
    rk_buf_append_text(&rules, "key_prefix ");
    quote_json(&rules, rk_bytes_of(grant->folder));
    rk_buf_printf(&rules, " { policy = \"%s\" }\n", grant->level);
    rk_buf_append_byte(&rules, '\0');
    for (uint32_t variant = 0; is_edited && variant < VARIANTS_MAX; variant++) {
        (void)snprintf(name, sizeof(name), NAME_PREFIX "%s-%s-%08x", grant->level, slug,
                       rk_crc32c(variant, grant->folder, strlen(grant->folder)));
        json_t *policy = policy_ensure(cli, name, (const char *)rules.data);
        is_linked = rk_bytes_equal_text(reply_bytes(policy, "Rules"), (const char *)rules.data) &&
                    json_array_size(json_object_get(policy, "Datacenters")) == 0;
        is_edited = policy != NULL && !is_linked;
        if (is_linked) {
            (void)json_array_append_new(links, json_pack("{ss}", "ID", acl_object_id(policy)));
        } else if (is_edited) {
            cli_note(cli, "the policy %s was edited, so it is not used", name);
        }
        json_decref(policy);
    }
    rk_buf_done(&rules);
    return is_linked;
}

/* A rule for a folder does not reach into the secret prefixes below it. */
static void secrets_warn(const struct cli *cli, const struct args *args, uint32_t count)
{
    struct secrets secrets = secrets_fetch(cli, NULL, NULL);
    struct grant grant;

    for (size_t at = 0; at < json_array_size(secrets.prefixes); at++) {
        const char *prefix = json_string_value(json_array_get(secrets.prefixes, at));
        bool is_below = false;
        bool is_named = false;
        for (uint32_t i = 0; i < count && grant_take(args, i, &grant); i++) {
            is_below |= rk_bytes_has_prefix(rk_bytes_of(prefix), rk_bytes_of(grant.folder));
            is_named |= rk_bytes_equal_text(rk_bytes_of(prefix), grant.folder);
        }
        if (is_below && !is_named) {
            fputs("raftkv: warning: the folders do not include the secret prefix ", cli->err);
            output_escaped(cli->err, rk_bytes_of(prefix));
            fputs("; without it, the token cannot revert or delete a folder above it\n", cli->err);
        }
    }
    secrets_done(&secrets);
}

enum cli_exit acl_folders_apply(const struct cli *cli, const struct args *args, json_t *token)
{
    const uint32_t count = args->reads.count + args->writes.count;
    const json_t *old = json_object_get(token, "Policies");
    struct grant grant;

    for (uint32_t i = 0; i < count; i++) {
        if (!grant_take(args, i, &grant)) {
            return cli_fail(cli, CLI_USAGE, "--%s: the folder is %s", grant.level,
                            grant.folder[0] == '\0' ? "empty; to grant all keys, use a policy"
                                                    : "too long, or is not one line of UTF-8");
        }
    }
    if (count == 0) {
        return CLI_DONE;
    }
    json_t *links = json_array();
    for (size_t i = 0; i < json_array_size(old); i++) {
        /* Only the links that were read from the token have both an ID and a name. */
        json_t *link = json_array_get(old, i);
        if (*acl_object_id(link) == '\0' ||
            !rk_bytes_has_prefix(reply_bytes(link, "Name"), rk_bytes_of(NAME_PREFIX))) {
            (void)json_array_append(links, link);
        }
    }
    (void)json_object_set_new(token, "Policies", links);
    if (json_array_size(links) + count > ACL_LINKS_MAX) {
        return cli_fail(cli, CLI_USAGE, "a token can have at most %d folders and policies",
                        ACL_LINKS_MAX);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!grant_take(args, i, &grant) || !link_add(cli, &grant, links)) {
            return CLI_REFUSED;
        }
    }
    secrets_warn(cli, args, count);
    return CLI_DONE;
}
