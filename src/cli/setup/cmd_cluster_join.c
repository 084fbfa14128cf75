/* raftkv cluster join. All checks come before the first change, and each step can be repeated. */
#include <string.h>
#include <unistd.h>

#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "cli/setup/admission.h"
#include "cli/setup/backups.h"
#include "cli/setup/local_proxy.h"
#include "cli/setup/machine_token.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/private_folder.h"
#include "cli/setup/renewal.h"
#include "cli/setup/requests.h"
#include "cli/setup/single_node.h"

enum { REASON_SIZE = 400 };

struct join {
    struct site site;
    struct invitation invitation;
    struct path ca; /* that the requests trust */
    char address[INVITATION_ADDRESS_SIZE];
    char expires[RENEWAL_TIME_SIZE]; /* of a renewed certificate that the node serves */
};

/* -- a machine for programs -- */

static bool parents_make(const struct site *site, struct path path)
{
    for (char *slash = strchr(path.text + strlen(site->directory.text) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (!site_make_directory(site, path.text, 0755)) {
            return false;
        }
        *slash = '/';
    }
    return true;
}

/* The package's single node would only mislead programs that connect to the default address. */
static bool single_node_disable(const struct site *site)
{
    static const char unit[] = "raftkvd.service";

    if (!site->uses_systemd ||
        !(systemctl_test("is-enabled", unit) || systemctl_test("is-active", unit))) {
        return true;
    }
    fputs("Stopping and disabling the unused single node.\n", site->cli->out);
    return systemctl(site, "disable", unit) && systemctl(site, "stop", unit);
}

static bool client_prepare(const struct join *join)
{
    const struct site *site = &join->site;

    return member_files_exist(site) ||
           (single_node_check(site) && single_node_disable(site) &&
            site_install(site, "ca.pem", SITE_PUBLIC, join->invitation.fields[INVITATION_CA]));
}

static bool app_install(const struct join *join, struct machine_token *token)
{
    const struct site *site = &join->site;
    char *const *fields = join->invitation.fields;
    const char *file = token->file.text;
    struct path old;
    const bool has_token =
        site_setting(site, "client.env", "RAFTKV_TOKEN_FILE", old.text, PATH_MAX);

    if (!parents_make(site, token->file) || !machine_token_install(token, SITE_SECRET) ||
        (fields[INVITATION_GRANTS] == NULL &&
         !member_files_set_client(site, fields[INVITATION_ADDRESSES], has_token ? NULL : file))) {
        return false;
    }
    fprintf(site->cli->out,
            "This machine can run %s. Its token is in %s, and the addresses and the CA are in "
            "%s/client.env.\n",
            fields[INVITATION_APP], file, site->directory.text);
    if (has_token && strcmp(old.text, file) != 0 &&
        strcmp(old.text, site_path(site, "proxy.token").text) != 0) {
        fprintf(site->cli->out,
                "The default token is still %s. For %s, pass --token-file '%s', or change "
                "RAFTKV_TOKEN_FILE in client.env.\n",
                old.text, fields[INVITATION_APP], file);
    }
    return true;
}

/* The CA has a temporary name, because the machine's own files must not change before the checks have passed. */
static bool tokens_choose(struct join *join, struct machine_token *proxy, struct machine_token *app)
{
    struct site *site = &join->site;
    char *const *fields = join->invitation.fields;
    const bool has_services = fields[INVITATION_GRANTS] != NULL;

    join->ca = site_path(site, "ca.pem.part");
    const bool is_done =
        site_write(site, join->ca.text, SITE_PUBLIC, rk_bytes_of(fields[INVITATION_CA])) &&
        requests_connect(site->cli, fields[INVITATION_ADDRESSES], join->ca.text,
                         fields[INVITATION_TOKEN]) &&
        (!has_services || machine_token_choose(proxy, fields[INVITATION_TOKEN],
                                               fields[INVITATION_SERVICES_DIGEST])) &&
        (fields[INVITATION_APP] == NULL ||
         machine_token_choose(app, fields[has_services ? INVITATION_APP_TOKEN : INVITATION_TOKEN],
                              fields[INVITATION_APP_DIGEST]));
    const bool is_removed = site_remove(site, join->ca.text);
    join->ca = site_path(site, "ca.pem");
    return is_done && is_removed;
}

static bool programs_join(struct join *join, const struct args *args)
{
    struct site *site = &join->site;
    const struct invitation *invitation = &join->invitation;
    const char *name = invitation->fields[INVITATION_APP];
    const bool has_services = invitation_kind(invitation) == INVITATION_FOR_SERVICES;
    struct machine_token proxy = {.site = site, .wants_new = args_has(args, ARGS_NEW_TOKEN)};
    struct machine_token app = proxy;
    struct path file;

    (void)snprintf(file.text, sizeof(file.text), "apps/%s.token", name != NULL ? name : "");
    proxy.file = site_path(site, "proxy.token");
    app.file = site_path(site, file.text);
    app.may_be_offline = !has_services;
    return (!has_services || local_proxy_check(site, invitation)) &&
           tokens_choose(join, &proxy, &app) && client_prepare(join) &&
           (!has_services ||
            local_proxy_set_up(&proxy, invitation, (uint16_t)args->port, args->node)) &&
           (name == NULL || app_install(join, &app));
}

/* -- a renewal -- */

/* The request has no token, because that of the invitation may have expired. */
static bool is_ready(const struct join *join)
{
    char reason[REASON_SIZE];
    json_t *status = requests_node_status(join->site.cli, join->address, reason, sizeof(reason));
    const bool is_it = reply_is_true(status, "ready");

    json_decref(status);
    return is_it;
}

/* Waits for a restarted member, so that the pipe for the next one does not cost the quorum. */
static bool dns_apply(struct join *join)
{
    struct site *site = &join->site;
    char *const *fields = join->invitation.fields;
    struct path own;

    /* A token in raftkv.conf is the operator's choice. */
    if (fields[INVITATION_DNS_TOKEN] == NULL ||
        site_setting(site, "raftkv.conf", "dns-token", own.text, PATH_MAX)) {
        return true;
    }
    if (!member_files_enable_dns(site, fields[INVITATION_HOST], fields[INVITATION_DNS_TOKEN])) {
        return false;
    }
    if (!node_process_needs_restart(site)) {
        return node_process_reload(site);
    }
    const bool is_member = invitation_kind(&join->invitation) == INVITATION_FOR_RENEWAL;
    fputs("Restarting the node, so that it serves DNS.\n", site->cli->out);
    bool is_done = node_process_restart(site);
    while (is_done && is_member && !is_ready(join)) {
        is_done = node_process_check(site) && site_wait(site, "the node to be ready again");
    }
    return is_done;
}

static bool renew(struct join *join)
{
    struct site *site = &join->site;

    member_files_address(site, join->address);
    join->ca = site_path(site, "ca.pem");
    site->cli->credentials.ca = join->ca.text;
    return renewal_run(site, &join->invitation, join->expires) && dns_apply(join);
}

static void renewal_print(const struct join *join)
{
    fprintf(join->site.cli->out, "%s has a new certificate, valid until %.10s.\n",
            join->invitation.fields[INVITATION_NAME], join->expires);
}

/* Writes the node's own address and those of the invitation to client.env and to `list`. */
static bool addresses_record(struct join *join, char list[ADDRESS_LIST_SIZE])
{
    member_files_address(&join->site, join->address);
    address_list_add(list, join->address);
    address_list_add(list, join->invitation.fields[INVITATION_ADDRESSES]);
    return member_files_set_client(&join->site, list, NULL);
}

static bool renewal_join(struct join *join)
{
    char list[ADDRESS_LIST_SIZE] = "";

    if (!renew(join) || !backups_add_directory(&join->site)) {
        return false;
    }
    renewal_print(join);
    return join->invitation.fields[INVITATION_ADDRESSES] == NULL || addresses_record(join, list);
}

/* -- a member -- */

/* With `initial-cluster` left from a recovery, a node without data would create a second cluster. */
static bool bootstrap_prevent(const struct join *join)
{
    struct path value;

    return !site_setting(&join->site, "raftkv.conf", "initial-cluster", value.text, PATH_MAX) ||
           site_edit(&join->site, "raftkv.conf", SITE_PUBLIC,
                     (const char *const[][2]){{"initial-cluster", NULL},
                                              {"join", join->invitation.fields[INVITATION_JOIN]},
                                              {NULL, NULL}});
}

/* A machine that was already set up keeps its key file, and may have missed a rotation. */
static void keys_warn(struct site *site)
{
    struct path file;
    bool has_key = false;

    if (site_setting(site, "raftkv.conf", "encryption-key-file", file.text, PATH_MAX) &&
        requests_check_keys(site, file.text, &has_key) && !has_key) {
        cli_note(site->cli,
                 "warning: %s lacks the key that the cluster uses; copy the current file from a "
                 "member, and run `raftkv reload`",
                 file.text);
    }
}

/* The CA has a temporary name, as in tokens_choose(). */
static bool member_create(struct join *join)
{
    struct site *site = &join->site;
    char *const *fields = join->invitation.fields;

    join->ca = site_path(site, "ca.pem.part");
    if (!single_node_check(site) ||
        !site_write(site, join->ca.text, SITE_PUBLIC, rk_bytes_of(fields[INVITATION_CA]))) {
        return false;
    }
    const bool is_welcome = requests_connect(site->cli, fields[INVITATION_ADDRESSES], join->ca.text,
                                             fields[INVITATION_TOKEN]) &&
                            admission_check(site, &join->invitation);
    return site_remove(site, join->ca.text) && is_welcome && single_node_set_aside(site) &&
           member_files_create(site, &join->invitation, NULL) && node_process_start(site);
}

/* A member that has this cluster's private folder takes over from a lost first machine. */
static bool administration_set_up(struct join *join, const char *addresses)
{
    struct site *site = &join->site;
    const struct path folder = site_path(site, "private");
    struct invitation secrets = {.fields = {NULL}};

    if (!path_exists(folder.text)) {
        return true;
    }
    bool is_done =
        private_folder_read(site->cli, folder.text, "ca.pem", &secrets, INVITATION_CA) &&
        private_folder_read(site->cli, folder.text, "management.token", &secrets, INVITATION_TOKEN);
    if (is_done && member_files_trust(site, secrets.fields[INVITATION_CA])) {
        is_done = member_files_set_client(site, addresses,
                                          path_join(folder.text, "management.token").text);
        backups_describe(site);
    }
    invitation_done(&secrets);
    return is_done;
}

/* Asks the other members, because a node may not know yet that it was removed. */
static bool is_listed(const struct join *join)
{
    struct credentials *credentials = &join->site.cli->credentials;
    char peer[INVITATION_ADDRESS_SIZE];
    bool is_found = false;

    member_files_peer_address(&join->site, peer);
    credentials_set_token(credentials, "");
    struct call call = call_begin(join->site.cli, "GET", "/v1/status/peers", NULL);
    const json_t *peers = requests_send(&call, NULL) ? call_json(&call) : NULL;
    for (size_t i = 0; i < json_array_size(peers); i++) {
        is_found |=
            rk_bytes_equal_text(rk_bytes_of(json_string_value(json_array_get(peers, i))), peer);
    }
    call_done(&call);
    credentials_set_token(credentials, join->invitation.fields[INVITATION_TOKEN]);
    return is_found;
}

static bool member_join(struct join *join)
{
    struct site *site = &join->site;
    char *const *fields = join->invitation.fields;
    char list[ADDRESS_LIST_SIZE] = "";
    const bool is_set_up = member_files_exist(site);

    if (!(is_set_up ? bootstrap_prevent(join) && renew(join) : member_create(join))) {
        return false;
    }
    join->ca = site_path(site, "ca.pem");
    const bool has_joined = is_set_up && is_ready(join);
    bool is_valid = true;
    if (!requests_connect(site->cli, fields[INVITATION_ADDRESSES], join->ca.text,
                          fields[INVITATION_TOKEN]) ||
        (has_joined && !requests_check_token(site, fields[INVITATION_TOKEN], &is_valid))) {
        return false;
    }
    if (!is_valid && is_listed(join)) {
        fprintf(site->cli->out, "%s is already a member.\n", fields[INVITATION_NAME]);
        return true;
    }
    if (!addresses_record(join, list) || !admission_run(site, &join->invitation)) {
        return false;
    }
    if (is_set_up) {
        renewal_print(join);
        keys_warn(site);
    }
    return administration_set_up(join, list) && backups_add_directory(site);
}

static bool join_run(struct join *join, const struct args *args)
{
    struct site *site = &join->site;
    const struct invitation *invitation = &join->invitation;
    const enum invitation_kind kind = invitation_kind(invitation);
    const bool is_for_programs = kind == INVITATION_FOR_APP || kind == INVITATION_FOR_SERVICES;

    if (args_has(args, ARGS_NEW_TOKEN) && !is_for_programs) {
        cli_note(site->cli, "--new-token needs an invitation with --service or --app");
        return false;
    }
    if (args_has(args, ARGS_PORT) && kind != INVITATION_FOR_SERVICES) {
        cli_note(site->cli, "--port is the proxy's port, and needs an invitation with --service");
        return false;
    }
    if (args->node != NULL &&
        (kind != INVITATION_FOR_SERVICES || !proxy_name_is_valid(args->node))) {
        cli_note(site->cli,
                 "--node needs an invitation with --service, and takes " PROXY_NAME_RULE);
        return false;
    }
    if (args->node != NULL && invitation->fields[INVITATION_HOST_PREFIX] != NULL) {
        cli_note(site->cli, "--node does not apply to an invitation with --host-prefix, whose "
                            "machines go by their host names");
        return false;
    }
    if ((kind != INVITATION_FOR_APP && !site_find_user(site)) || !site_lock(site) ||
        !private_folder_protect(site) || !member_files_check_cluster(site, invitation)) {
        return false;
    }
    if (is_for_programs) {
        return programs_join(join, args);
    }
    if (!member_files_check_member(site, invitation)) {
        return false;
    }
    if (kind == INVITATION_FOR_MEMBER) {
        return member_join(join);
    }
    if (!member_files_exist(site)) {
        cli_note(site->cli,
                 "the invitation only renews the certificate of %s, which is not set up in %s; to "
                 "replace that member, stop it and create a new invitation",
                 invitation->fields[INVITATION_NAME], site->directory.text);
        return false;
    }
    return renewal_join(join);
}

enum cli_exit cmd_cluster_join(struct cli *cli, const struct args *args)
{
    struct join join = {.address = ""};

    if (isatty(fileno(cli->in))) {
        return cli_fail(cli, CLI_USAGE,
                        "expected an invitation on standard input, as in `sudo raftkv cluster "
                        "invite NAME=HOST | ssh HOST sudo raftkv cluster join`");
    }
    bool is_done = invitation_read(cli, &join.invitation);
    if (is_done) {
        site_find(cli, args, &join.site);
        is_done = join_run(&join, args);
        site_close(&join.site);
    }
    cli->credentials.ca = NULL;
    invitation_done(&join.invitation);
    return is_done ? CLI_DONE : CLI_REFUSED;
}
