/* raftkv cluster invite. It does not change the membership: only `cluster join` can see whether the machine is usable
 * and still has its data, and an invitation that never arrives must not leave a change in flight. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "acl/identity.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "cli/defaults.h"
#include "cli/input.h"
#include "cli/security/acl_grants.h"
#include "cli/setup/machine_token.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/private_folder.h"
#include "cli/setup/renewal.h"
#include "cli/setup/requests.h"
#include "cli/setup/shared_settings.h"
#include "cli/terminal.h"

enum { SERVICE_NAME_SIZE_MAX = 100 }; /* it becomes part of a policy's name */
enum { TOKEN_POLICIES_MAX = 32 };

struct policy {
    const char *name;
    const char *description;
    const char *rules;
};

static const struct policy join_policy = {"raftkv-cluster-join", "Lets an invited machine join",
                                          "operator = \"write\"\n"};
static const struct policy lookup_policy = {
    "raftkv-cluster-lookup", "Lets an invited machine look up services",
    "service_prefix \"\" { policy = \"read\" }\nnode_prefix \"\" { policy = \"read\" }\n"};
static const struct policy unnamed_policy = {PROXY_UNNAMED_POLICY,
                                             "Lets an invited machine claim one name", ""};
static const struct policy unused_policy = {
    PROXY_UNUSED_POLICY, "Marks the token of an invitation that no machine has used", ""};
/* api/machine_rights.h describes the rule. It is not in a service's policy, which earlier tokens share. */
static const struct policy holders_policy = {
    "raftkv-lock-holders", "Lets an invited machine see who holds or waits for its locks",
    "session \"" PROXY_HOLDERS_SESSION "\" { policy = \"read\" }\n"};

struct invite {
    struct site site;
    struct path folder; /* the private one */
    struct path ca;
    struct invitation invitation;
    json_t *members;
    bool is_member; /* one of them has the invited name */
};

/* -- the cluster -- */

/* A copy of the folder may know only a lost machine, so this machine's client.env is also used. The CA ensures that the
 * token reaches no other cluster. */
static void addresses_find(const struct invite *invite, const struct args *args,
                           char list[ADDRESS_LIST_SIZE])
{
    const char *given = args->addr != NULL ? args->addr : getenv("RAFTKV_ADDR");
    static struct defaults defaults;
    struct rk_buf text;

    if (given != NULL && *given != '\0') {
        address_list_add(list, given);
        return;
    }
    if (args->dir != NULL) {
        (void)site_setting(&invite->site, "client.env", "RAFTKV_ADDR", defaults.addr,
                           sizeof(defaults.addr));
    } else {
        (void)defaults_load(NULL, &defaults);
    }
    address_list_add(list, defaults.addr);
    rk_buf_init(&text, ADDRESS_LIST_SIZE);
    if (input_try_text(path_join(invite->folder.text, "addresses").text, &text)) {
        rk_buf_append_byte(&text, '\0');
        address_list_add(list, rk_buf_status(&text) == RK_OK ? (const char *)text.data : "");
    }
    rk_buf_done(&text);
}

static bool members_fetch(struct invite *invite, const struct args *args)
{
    struct cli *cli = invite->site.cli;
    struct invitation secrets = {.fields = {NULL}};
    char list[ADDRESS_LIST_SIZE] = "";

    addresses_find(invite, args, list);
    const bool is_connected =
        private_folder_read(cli, invite->folder.text, "management.token", &secrets,
                            INVITATION_TOKEN) &&
        requests_connect(cli, list, args->ca != NULL ? args->ca : invite->ca.text,
                         secrets.fields[INVITATION_TOKEN]);
    invitation_done(&secrets);
    if (!is_connected) {
        return false;
    }
    invite->members = requests_fetch(&invite->site, "GET", "/v1/cluster/members?consistent", NULL);
    if (invite->members == NULL && requests_token_is_unknown(cli)) {
        cli_note(cli,
                 "the cluster does not know the token in %s/management.token, which this command "
                 "always uses; put a valid management token there",
                 invite->folder.text);
    } else if (invite->members == NULL) {
        cli_note(cli, "to contact another member, pass --addr; to renew a certificate without a "
                      "working cluster, pass --renew");
        cli_note(cli,
                 "this command ignores RAFTKV_CA, and trusts %s. While you rotate the CA, that "
                 "file must hold both CAs",
                 args->ca != NULL ? args->ca : invite->ca.text);
    }
    return invite->members != NULL;
}

static void member_addresses_add(const struct invite *invite, size_t first,
                                 char list[ADDRESS_LIST_SIZE])
{
    const size_t count = json_array_size(invite->members);
    char address[NODES_URL_SIZE];

    for (size_t i = 0; i < count; i++) {
        reply_take_text(json_array_get(invite->members, (first + i) % count), "client_address",
                        address, sizeof(address));
        address_list_add(list, address);
    }
}

/* Keeps the folder and this machine's client.env usable after the loss of a member. A copy may be read-only, and a
 * failure does not affect the invitation. */
static void addresses_record(const struct invite *invite)
{
    const struct site *site = &invite->site;
    const char *host = invite->invitation.fields[INVITATION_HOST];
    char list[ADDRESS_LIST_SIZE] = "";
    char address[INVITATION_ADDRESS_SIZE];
    const bool is_local = member_files_exist(site) && access(site->directory.text, W_OK) == 0 &&
                          member_files_trust(site, invite->invitation.fields[INVITATION_CA]);

    if (is_local) {
        member_files_address(site, address);
        address_list_add(list, address);
    }
    member_addresses_add(invite, 0, list);
    /* defaults_refresh() drops this address if the machine does not join. */
    if (invitation_kind(&invite->invitation) == INVITATION_FOR_MEMBER) {
        invitation_address(host, INVITATION_CLIENT_PORT, address);
        address_list_add(list, address);
    }
    if (access(invite->folder.text, W_OK) == 0) {
        (void)site_write(site, path_join(invite->folder.text, "addresses").text, SITE_SECRET,
                         rk_bytes_of(list));
    }
    if (is_local) {
        (void)member_files_set_client(site, list, NULL);
    }
}

static bool token_add(struct invite *invite, json_t *fields)
{
    char secret[CREDENTIALS_TOKEN_SIZE];

    if (!requests_create_token(&invite->site, fields, secret)) {
        return false;
    }
    invitation_set(&invite->invitation, INVITATION_TOKEN, rk_bytes_of(secret));
    return true;
}

/* If another command creates the policy first, this creation fails, and the read below finds it. */
static bool policy_ensure(struct site *site, const struct policy *wanted)
{
    const struct path path = path_join("/v1/acl/policy/name", wanted->name);
    struct call call = call_begin(site->cli, "GET", path.text, NULL);

    if (!requests_send(&call, NULL)) {
        call_next(&call, "PUT", "/v1/acl/policy", NULL);
        (void)requests_send(&call, json_pack("{ssssss}", "Name", wanted->name, "Rules",
                                             wanted->rules, "Description", wanted->description));
    }
    call_done(&call);
    json_t *policy = requests_fetch(site, "GET", path.text, NULL);
    const bool is_ours = rk_bytes_equal_text(reply_bytes(policy, "Rules"), wanted->rules);
    if (policy != NULL && !is_ours) {
        /* Under another name, a group's policy would cover members. */
        cli_note(site->cli, "the ACL policy %s has been changed; %s it, and it is created anew",
                 wanted->name,
                 strstr(wanted->name, PROXY_GROUP_POLICY) == wanted->name ? "delete"
                                                                          : "rename or delete");
    }
    json_decref(policy);
    return is_ours;
}

/* -- a member -- */

/* After a rotation, an old copy of the folder would give the new member a key that the others have dropped. */
static bool keys_check(struct invite *invite)
{
    const struct path file = path_join(invite->folder.text, "encryption.keys");
    bool has_key = false;

    if (requests_check_keys(&invite->site, file.text, &has_key) && !has_key) {
        cli_note(invite->site.cli,
                 "%s lacks the key that the cluster uses; copy the current file from a member",
                 file.text);
    }
    return has_key;
}

static bool member_invite(struct invite *invite)
{
    struct invitation *invitation = &invite->invitation;
    const char *name = invitation->fields[INVITATION_NAME];
    char list[ADDRESS_LIST_SIZE] = "";
    char text[NODES_URL_SIZE];

    for (size_t i = 0; i < json_array_size(invite->members); i++) {
        const json_t *member = json_array_get(invite->members, i);
        if (!rk_bytes_equal_text(reply_bytes(member, "name"), name)) {
            reply_take_text(member, "client_address", text, sizeof(text));
            address_list_add(list, text);
            invitation_set(invitation, INVITATION_JOIN, reply_bytes(member, "peer_address"));
        }
    }
    invitation_set(invitation, INVITATION_ADDRESSES, rk_bytes_of(list));
    json_t *status = requests_fetch(&invite->site, "GET", "/v1/status/node", NULL);
    const bool has_keys = status != NULL && keys_check(invite);
    if (reply_bytes(status, "leader_peer_address").size > 0) { /* it is known to be alive */
        invitation_set(invitation, INVITATION_JOIN, reply_bytes(status, "leader_peer_address"));
    }
    json_decref(status);
    (void)snprintf(text, sizeof(text), INVITATION_TOKEN_FORMAT, name);
    /* With two valid invitations for one name, two machines could replace each other. */
    return has_keys && private_folder_share(invite->site.cli, invite->folder.text, invitation) &&
           policy_ensure(&invite->site, &join_policy) &&
           requests_delete_tokens(&invite->site, text) &&
           token_add(invite, json_pack("{sssss[{ss}]}", "Description", text, "ExpirationTTL", "1h",
                                       "Policies", "Name", join_policy.name));
}

/* An old copy of the folder must not replace a member's token with a deleted one. */
static bool dns_token_add(struct invite *invite)
{
    const struct path file = path_join(invite->folder.text, "dns.token");
    char secret[CREDENTIALS_TOKEN_SIZE];
    bool is_valid = false;

    if (!process_read_line(file.text, secret, sizeof(secret))) {
        return true;
    }
    if (!requests_check_token(&invite->site, secret, &is_valid)) {
        return false;
    }
    if (is_valid) {
        invitation_set(&invite->invitation, INVITATION_DNS_TOKEN, rk_bytes_of(secret));
    } else {
        cli_note(invite->site.cli,
                 "warning: the token in %s is no longer valid, so the invitation does not set up "
                 "DNS; repeat `raftkv cluster init` with --dns, and then this invitation",
                 file.text);
    }
    return true;
}

static bool node_invite(struct invite *invite)
{
    const struct cli *cli = invite->site.cli;
    const char *name = invite->invitation.fields[INVITATION_NAME];
    const char *purpose = "adds it to the cluster";
    char prefix[INVITATION_ADDRESS_SIZE];
    char peer[NODES_URL_SIZE];
    char other[NODES_URL_SIZE];

    invitation_address(invite->invitation.fields[INVITATION_HOST], "", prefix);
    for (size_t i = 0; i < json_array_size(invite->members); i++) {
        const json_t *member = json_array_get(invite->members, i);
        reply_take_text(member, "name", other, sizeof(other));
        reply_take_text(member, "peer_address", peer, sizeof(peer));
        const bool is_there = strncmp(peer, prefix, strlen(prefix)) == 0;
        invite->is_member |= strcmp(other, name) == 0;
        if (strcmp(other, name) != 0) {
            if (is_there) {
                cli_note(cli, "%s has the address %s; invite it under that name, or remove it",
                         other, peer);
                return false;
            }
        } else if (!requests_member_responds(cli, member)) {
            purpose = "replaces it, unless the machine still has its data";
        } else if (!is_there) {
            cli_note(cli, "%s still responds at %s; stop it before you replace it", name, peer);
            return false;
        } else if (!reply_is_true(member, "wants_vote")) {
            char list[ADDRESS_LIST_SIZE] = "";
            member_addresses_add(invite, 0, list);
            invitation_set(&invite->invitation, INVITATION_ADDRESSES, rk_bytes_of(list));
            fprintf(cli->err, "The invitation for %s renews its certificate.\n", name);
            return true;
        }
    }
    if (!member_invite(invite)) {
        return false;
    }
    shared_settings_adopt(&invite->site, invite->members, &invite->invitation);
    fprintf(cli->err, "The invitation for %s %s. Use it within an hour.\n", name, purpose);
    return true;
}

/* -- a machine for programs -- */

static bool policy_attach(struct site *site, const struct policy *policy, json_t *token)
{
    (void)json_array_append_new(json_object_get(token, "Policies"),
                                json_pack("{ss}", "Name", policy->name));
    return policy_ensure(site, policy);
}

static bool app_grant(struct invite *invite, const char *app, json_t *token)
{
    struct call call = call_begin(invite->site.cli, "GET", "/v1/apps/definition/", app);

    /* Not an error, because a machine may be prepared before its app. */
    if (!requests_send(&call, NULL) && call.response.status == HTTP_STATUS_NOT_FOUND) {
        cli_note(invite->site.cli,
                 "warning: the app %s does not exist; check the name with `raftkv app list`", app);
    }
    call_done(&call);
    invitation_set(&invite->invitation, INVITATION_APP, rk_bytes_of(app));
    return policy_attach(&invite->site, &lookup_policy, token);
}

/* Spring Cloud Consul reads config/NAME/ and config/application/, each also with ",PROFILE". The own folder of a
 * service named config would hold the settings of all others. */
static bool service_grant(struct site *site, const char *service, json_t *token)
{
    char name[SERVICE_NAME_SIZE_MAX + 32];
    char rules[1024];

    (void)snprintf(name, sizeof(name), "raftkv-invited-%s", service);
    const int size = snprintf(rules, sizeof(rules),
                              "key_prefix \"config/application/\" { policy = \"read\" }\n"
                              "key_prefix \"config/application,\" { policy = \"read\" }\n"
                              "key_prefix \"config/%s/\" { policy = \"read\" }\n"
                              "key_prefix \"config/%s,\" { policy = \"read\" }\n"
                              "key_prefix \"locks/%s/\" { policy = \"write\" }\n"
                              "agent \"" PROXY_SELF_AGENT "\" { policy = \"read\" }\n",
                              service, service, service);
    if (strcmp(service, "config") != 0) {
        (void)snprintf(rules + size, sizeof(rules) - (size_t)size,
                       "key_prefix \"%s/\" { policy = \"read\" }\n", service);
    }
    (void)json_array_append_new(json_object_get(token, "ServiceIdentities"),
                                json_pack("{ss}", "ServiceName", service));
    return policy_attach(
        site, &(struct policy){name, "Lets a service read its settings and take locks", rules},
        token);
}

static bool group_grant(struct invite *invite, const char *prefix, json_t *token)
{
    char name[2 * RK_NODE_NAME_SIZE_MAX];
    char rules[4 * RK_NODE_NAME_SIZE_MAX];

    (void)snprintf(name, sizeof(name), PROXY_GROUP_POLICY "%.*s%08x", (int)strcspn(prefix, "."),
                   prefix, rk_crc32c(0, prefix, strlen(prefix)));
    (void)snprintf(rules, sizeof(rules),
                   "node_prefix \"%s\" { policy = \"write\" }\n"
                   "session_prefix \"%s\" { policy = \"write\" }\n",
                   prefix, prefix);
    invitation_set(&invite->invitation, INVITATION_HOST_PREFIX, rk_bytes_of(prefix));
    return policy_attach(
        &invite->site,
        &(struct policy){name, "Lets proxies stand for the machines of a group", rules}, token);
}

static bool has_room(const json_t *token)
{
    return json_array_size(json_object_get(token, "Policies")) < TOKEN_POLICIES_MAX;
}

static bool services_grant(struct invite *invite, const struct args *args, json_t *token)
{
    struct rk_buf grants;
    bool is_done = true;

    rk_buf_init(&grants, INVITATION_GRANTS_SIZE);
    for (uint32_t i = 0; is_done && i < args->services.count; i++) {
        rk_buf_printf(&grants, "%s--service=%s", i > 0 ? " " : "", args->services.values[i]);
        is_done = service_grant(&invite->site, args->services.values[i], token);
    }
    for (uint32_t i = 0; i < args->policies.count; i++) {
        rk_buf_printf(&grants, " --policy=%.128s", args->policies.values[i]);
    }
    invitation_set(&invite->invitation, INVITATION_GRANTS, rk_buf_bytes(&grants));
    rk_buf_done(&grants);
    if (args_has(args, ARGS_LOCAL_CHECKS)) {
        invitation_set(&invite->invitation, INVITATION_LOCAL_CHECKS, rk_bytes_of("true"));
    }
    if (args->host_prefix != NULL) {
        is_done = is_done && group_grant(invite, args->host_prefix, token);
    } else if (has_room(token)) {
        is_done = is_done && policy_attach(&invite->site, &unnamed_policy, token);
    }
    return is_done && (!has_room(token) || policy_attach(&invite->site, &holders_policy, token));
}

/* With services, --policy is theirs. Neither token gets the other's grants. */
static json_t *token_draft(const struct args *args, bool is_app)
{
    const struct args_list *names = is_app ? &args->app_identities : &args->services;
    char description[512];

    (void)snprintf(description, sizeof(description), "%s%s runs %s%s (raftkv cluster)",
                   args->machine != NULL ? args->machine : "A machine",
                   args->machine != NULL ? ", which" : " that", names->values[0],
                   names->count > 1 ? " and other services" : "");
    json_t *token = acl_grants_apply(
        args, json_pack("{sss[]s[]}", "Description", description, "Policies", "ServiceIdentities"));
    if (!is_app) {
        (void)json_object_del(token, "TemplatedPolicies");
    } else if (args_has(args, ARGS_SERVICE)) {
        (void)json_array_clear(json_object_get(token, "Policies"));
    }
    return token;
}

static bool is_output_file(void)
{
    struct stat status;

    return fstat(STDOUT_FILENO, &status) == 0 && S_ISREG(status.st_mode);
}

/* A group's invitation is meant for further machines. So may be a file for an app, whose token is bound to no name. */
static bool is_for_one_machine(const struct args *args)
{
    return args->host_prefix == NULL &&
           (args_has(args, ARGS_SERVICE, ARGS_MACHINE) || !is_output_file());
}

static bool program_token_add(struct invite *invite, const struct args *args, bool is_app)
{
    const bool is_second = is_app && args_has(args, ARGS_SERVICE);
    json_t *token = token_draft(args, is_app);
    char text[64];

    if (!(is_app ? app_grant(invite, args->app_identities.values[0], token)
                 : services_grant(invite, args, token)) ||
        (is_for_one_machine(args) && has_room(token) &&
         !policy_attach(&invite->site, &unused_policy, token))) {
        json_decref(token);
        return false;
    }
    json_t *made = requests_fetch(&invite->site, "PUT", "/v1/acl/token", token);
    if (made == NULL) {
        return false;
    }
    invitation_set(&invite->invitation, is_second ? INVITATION_APP_TOKEN : INVITATION_TOKEN,
                   reply_bytes(made, "SecretID"));
    machine_token_digest(made, text);
    invitation_set(&invite->invitation, is_app ? INVITATION_APP_DIGEST : INVITATION_SERVICES_DIGEST,
                   rk_bytes_of(text));
    reply_take_text(made, "AccessorID", text, sizeof(text));
    json_decref(made);
    fprintf(invite->site.cli->err, "To revoke this %s's token%s: raftkv acl token delete %s\n",
            args->host_prefix != NULL ? "group" : "machine", is_second ? " for the app" : "", text);
    return true;
}

static bool programs_invite(struct invite *invite, const struct args *args)
{
    char list[ADDRESS_LIST_SIZE] = "";

    /* Programs use the first node that responds, so each machine gets another order. */
    member_addresses_add(invite, (size_t)(rk_random_u64() % UINT16_MAX), list);
    invitation_set(&invite->invitation, INVITATION_ADDRESSES, rk_bytes_of(list));
    return (!args_has(args, ARGS_SERVICE) || program_token_add(invite, args, false)) &&
           (!args_has(args, ARGS_APP) || program_token_add(invite, args, true));
}

/* -- the command -- */

static bool invitation_make(struct invite *invite, const struct args *args)
{
    const struct cli *cli = invite->site.cli;
    const char *folder = invite->folder.text;

    if (access(invite->ca.text, R_OK) != 0) {
        (void)site_fail(&invite->site, invite->ca.text);
        cli_note(cli, "use sudo on the machine of `raftkv cluster init`, or name a copy of its "
                      "private folder with --private");
        return false;
    }
    if (args->words[2] == NULL) {
        return private_folder_read(cli, folder, "ca.pem", &invite->invitation, INVITATION_CA) &&
               members_fetch(invite, args) && programs_invite(invite, args);
    }
    if (!private_folder_issue(cli, folder, args, "", &invite->invitation) ||
        !(args_has(args, ARGS_RENEW) ||
          (members_fetch(invite, args) && node_invite(invite) && dns_token_add(invite)))) {
        return false;
    }
    if (!args_has(args, ARGS_RENEW) && !invite->is_member) {
        return true;
    }
    const struct certificate_names kept = renewal_served_names(&invite->invitation);
    return private_folder_issue(cli, folder, args, kept.further, &invite->invitation);
}

static enum cli_exit usage_check(const struct cli *cli, const struct args *args,
                                 struct invitation *invitation)
{
    const struct args_list *apps = &args->app_identities;
    const bool is_member = args->words[2] != NULL;

    if (apps->count > 1 || args_has(args, ARGS_APP, ARGS_SERVICE) == is_member ||
        (is_member && args_has(args, ARGS_POLICY, ARGS_MACHINE)) ||
        (args_has(args, ARGS_HOST_PREFIX, ARGS_LOCAL_CHECKS) && !args_has(args, ARGS_SERVICE))) {
        return cli_usage(cli, args);
    }
    for (uint32_t i = 0; i < args->services.count; i++) {
        const struct rk_bytes name = rk_bytes_of(args->services.values[i]);
        if (!acl_identity_name_is_valid(name) || name.size > SERVICE_NAME_SIZE_MAX) {
            return cli_fail(cli, CLI_USAGE,
                            "--service: expected up to %d lowercase letters and digits, with - or "
                            "_ between them; repeat the flag for each service",
                            SERVICE_NAME_SIZE_MAX);
        }
    }
    if (args->host_prefix != NULL && !invitation_is_host_prefix(args->host_prefix)) {
        return cli_fail(cli, CLI_USAGE,
                        "--host-prefix: expected the beginning of a host name, such as web-");
    }
    if (args->machine != NULL && !certificate_is_host(args->machine)) {
        return cli_fail(cli, CLI_USAGE, "--machine: expected a host name or an IP address");
    }
    if (apps->count > 0 && !invitation_is_app(apps->values[0])) {
        return cli_fail(cli, CLI_USAGE, "--app: expected the name of an app, such as shop/prod");
    }
    if (is_member && !private_folder_issue(cli, NULL, args, "", invitation)) {
        return CLI_USAGE;
    }
    if (terminal_is_output()) {
        return cli_fail(cli, CLI_USAGE,
                        "an invitation holds secrets, and is not printed to a terminal; pipe it "
                        "to `ssh HOST sudo raftkv cluster join`");
    }
    return CLI_DONE;
}

/* The shell creates a file for `>` with the user's umask. */
static bool output_protect(const struct site *site)
{
    return !is_output_file() || fchmod(STDOUT_FILENO, 0600) == 0 ||
           site_fail(site, "standard output");
}

enum cli_exit cmd_cluster_invite(struct cli *cli, const struct args *args)
{
    struct invite invite = {.members = NULL};
    enum cli_exit result = usage_check(cli, args, &invite.invitation);

    if (result == CLI_DONE) {
        site_find(cli, args, &invite.site);
        invite.site.progress = cli->err;
        invite.folder = site_path(&invite.site, "private");
        if (args->private_folder != NULL) {
            (void)snprintf(invite.folder.text, PATH_MAX, "%s", args->private_folder);
        }
        invite.ca = path_join(invite.folder.text, "ca.pem");
        const bool is_made = invitation_make(&invite, args);
        if (is_made && invite.members != NULL) {
            addresses_record(&invite);
        }
        result =
            is_made && output_protect(&invite.site) && invitation_write(cli, &invite.invitation)
                ? CLI_DONE
                : CLI_REFUSED;
    }
    cli->credentials.ca = NULL;
    json_decref(invite.members);
    invitation_done(&invite.invitation);
    return result;
}
