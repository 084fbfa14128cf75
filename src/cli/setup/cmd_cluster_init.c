/* raftkv cluster init. Each step finds out from the files whether it is done, so the command can be repeated. */
#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/net/http_status.h"
#include "cli/loopback_hosts.h"
#include "cli/setup/backups.h"
#include "cli/setup/first_data.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/private_folder.h"
#include "cli/setup/renewal.h"
#include "cli/setup/requests.h"
#include "cli/setup/single_node.h"

enum { REASON_SIZE = 512 };

/* Exists from the first change of a --restore until its end, and has the digest of the backup. */
static const char restore_marker[] = "restore-unfinished";

struct init {
    struct site site;
    struct path folder; /* the private one */
    const char *source; /* that folder, or the copy in --private */
    bool restores;
    struct first_data backup;
    char digest[24];
    bool is_log_unused; /* known only if `restores` */
    bool keeps_data;
    struct path ca;
    struct invitation own; /* its token is the management token */
    char address[INVITATION_ADDRESS_SIZE];
};

static bool restore_mark(const struct init *init)
{
    return !init->restores || site_write(&init->site, site_path(&init->site, restore_marker).text,
                                         SITE_PUBLIC, rk_bytes_of(init->digest));
}

/* A second cluster with the same CA and token would be accepted by the first one's clients. */
static bool folder_is_unused(const struct init *init)
{
    if (init->restores || !path_exists(path_join(init->source, "addresses").text)) {
        return true;
    }
    cli_note(init->site.cli,
             "%s belongs to an existing cluster; use `raftkv cluster invite` and `raftkv cluster "
             "join` to make this machine a member. If that cluster is lost for good, pass "
             "--restore BACKUP, or delete "
             "%s/addresses to create an empty one with the same keys",
             init->source, init->source);
    return false;
}

/* Fails if a node that client.env or the folder lists still has the data of the cluster with this folder's CA. */
static bool members_are_gone(struct init *init)
{
    struct cli *cli = init->site.cli;
    const struct path ca = path_join(init->source, "ca.pem");
    char list[ADDRESS_LIST_SIZE];
    char known[ADDRESS_LIST_SIZE];
    char reason[REASON_SIZE];

    (void)site_setting(&init->site, "client.env", "RAFTKV_ADDR", list, sizeof(list));
    if (process_read_line(path_join(init->source, "addresses").text, known, sizeof(known))) {
        address_list_add(list, known);
    }
    if (list[0] == '\0') {
        return true;
    }
    bool are_gone = requests_connect(cli, list, ca.text, init->own.fields[INVITATION_TOKEN]);
    for (char *rest = list; are_gone && rest != NULL;) {
        const char *address = strsep(&rest, ",");
        json_t *status = requests_node_status(cli, address, reason, sizeof(reason));
        are_gone = reply_take_number(status, "last_index") == 0;
        json_decref(status);
        if (!are_gone) {
            cli_note(cli,
                     "the node at %s still has the cluster's data, so no new cluster was created; "
                     "stop it, or "
                     "see \"Disaster recovery\" in the manual",
                     address);
        }
    }
    cli->credentials.ca = NULL;
    return are_gone;
}

static void data_loss_report(const struct init *init)
{
    cli_note(init->site.cli,
             "this member has lost its data. If the other members have a quorum, replace it with "
             "`raftkv cluster invite` and `raftkv cluster join`. If no member has the data, stop "
             "all nodes, move the contents of their data directories elsewhere, and repeat this "
             "command with --restore BACKUP. For an empty cluster with the same keys, delete "
             "%s/addresses instead. See \"Disaster recovery\" in the manual",
             init->folder.text);
}

/* Whether the command has yet to reach bootstrap_end(). */
static bool is_unfinished(const struct site *site)
{
    struct path value;

    return site_setting(site, "raftkv.conf", "acl-initial-token-file", value.text, PATH_MAX);
}

static bool has_data(const struct init *init)
{
    const struct site *site = &init->site;
    struct path value;

    return !site_setting(site, "raftkv.conf", "data-dir", value.text, PATH_MAX) ||
           (path_exists(path_join(value.text, "raft.db").text) && !init->is_log_unused);
}

/* A member without data creates a cluster only with --restore, or if the operator has deleted `addresses`. */
static bool member_prepare(struct init *init)
{
    const struct site *site = &init->site;

    if (is_unfinished(site) || has_data(init)) {
        return true;
    }
    if (init->restores) {
        return members_are_gone(init);
    }
    if (path_exists(path_join(init->source, "addresses").text)) {
        data_loss_report(init);
        return false;
    }
    const struct path value = site_path(site, "initial.token");
    return members_are_gone(init) &&
           site_install(site, "initial.token", SITE_NODE_SECRET,
                        init->own.fields[INVITATION_TOKEN]) &&
           node_process_configure(site,
                                  (const char *const[][2]){{"join", NULL},
                                                           {"initial-cluster", NULL},
                                                           {"acl-initial-token-file", value.text},
                                                           {NULL, NULL}});
}

static bool restore_check(struct init *init, const char *backup)
{
    const struct site *site = &init->site;
    const struct path marker = site_path(site, restore_marker);
    const bool is_interrupted = path_exists(marker.text);
    char digest[sizeof(init->digest)];

    if (backup == NULL) {
        if (is_interrupted) {
            cli_note(site->cli,
                     "a restore was interrupted; repeat it with --restore BACKUP, or delete %s to "
                     "go on without the backup",
                     marker.text);
        }
        return !is_interrupted;
    }
    if (!first_data_check(site, backup, init->source, &init->backup)) {
        return false;
    }
    (void)snprintf(init->digest, sizeof(init->digest), "%016" PRIx64,
                   init->backup.source.summary.file_digest);
    const bool is_resumed =
        process_read_line(marker.text, digest, sizeof(digest)) && strcmp(digest, init->digest) == 0;
    /* A node that starts without its data waits to join, and leaves an empty log. The keys to read it are loaded now. */
    init->is_log_unused = member_files_exist(site) && single_node_is_unused(site);
    if (member_files_exist(site) && has_data(init) && !is_resumed) {
        cli_note(site->cli,
                 "this member already has data, so nothing was restored. To keep the data, omit "
                 "--restore. To replace it in a working cluster, use `raftkv snapshot restore`. To "
                 "start anew, stop all nodes, and move the contents of %s elsewhere",
                 site->data.text);
        return false;
    }
    return true;
}

/* The copy does not get the original's addresses until the cluster exists. */
static bool folder_import(struct init *init)
{
    return private_folder_read(init->site.cli, init->source, "ca.pem", &init->own, INVITATION_CA) &&
           private_folder_read(init->site.cli, init->source, "management.token", &init->own,
                               INVITATION_TOKEN) &&
           member_files_check_cluster(&init->site, &init->own) &&
           ((member_files_exist(&init->site) && has_data(init)) || members_are_gone(init)) &&
           restore_mark(init) && private_folder_import(&init->site, init->source);
}

/* A node that is to get a backup has `join` from the beginning, so that no reboot makes it found an empty cluster. */
static bool member_create(struct init *init)
{
    struct site *site = &init->site;
    char peer[INVITATION_ADDRESS_SIZE];

    if (init->restores) {
        invitation_address(init->own.fields[INVITATION_HOST], INVITATION_PEER_PORT, peer);
        invitation_set(&init->own, INVITATION_JOIN, rk_bytes_of(peer));
    }
    return members_are_gone(init) && restore_mark(init) &&
           (init->keeps_data ? single_node_keep(site, &init->own) : single_node_set_aside(site)) &&
           member_files_create(site, &init->own,
                               init->restores ? NULL : init->own.fields[INVITATION_TOKEN]);
}

static bool files_prepare(struct init *init, const struct args *args)
{
    struct site *site = &init->site;
    const char *folder = init->folder.text;
    const bool is_new = !member_files_exist(site);

    if (!member_files_check_member(site, &init->own) || !restore_check(init, args->restore)) {
        return false;
    }
    if (args->private_folder == NULL && !path_exists(folder) &&
        (!is_new || path_exists(site_path(site, "client.env").text))) {
        cli_note(site->cli,
                 "this machine has already joined a cluster; to administer that cluster from "
                 "here, copy its private folder to %s",
                 folder);
        return false;
    }
    if ((is_new &&
         !(folder_is_unused(init) &&
           (init->keeps_data ? single_node_check_keepable(site, init->own.fields[INVITATION_NAME])
                             : single_node_check(site)))) ||
        (args->private_folder != NULL && !folder_import(init)) ||
        (is_new && !private_folder_create(site))) {
        return false;
    }
    const struct certificate_names kept = renewal_installed_names(site);
    return private_folder_issue(site->cli, folder, args, is_new ? "" : kept.further, &init->own) &&
           private_folder_share(site->cli, folder, &init->own) &&
           (!path_exists(path_join(folder, "dns.token").text) ||
            private_folder_read(site->cli, folder, "dns.token", &init->own,
                                INVITATION_DNS_TOKEN)) &&
           private_folder_read(site->cli, folder, "management.token", &init->own,
                               INVITATION_TOKEN) &&
           member_files_check_cluster(site, &init->own) &&
           (is_new ? member_create(init) : member_prepare(init));
}

/* A new leader creates the management token just after it is elected. */
static bool node_wait(struct init *init, bool is_bootstrapping)
{
    struct site *site = &init->site;
    char reason[REASON_SIZE];

    for (;;) {
        json_t *status = requests_node_status(site->cli, init->address, reason, sizeof(reason));
        bool is_ready = reply_is_true(status, "ready");
        if (status != NULL && !is_bootstrapping && reply_take_number(status, "last_index") == 0) {
            json_decref(status);
            data_loss_report(init);
            return false;
        }
        if (status != NULL) {
            reply_take_text(status, "not_ready_reason", reason, sizeof(reason));
        }
        json_decref(status);
        if (is_ready && is_bootstrapping) {
            struct call call = call_begin(site->cli, "GET", "/v1/acl/token/self", NULL);
            is_ready = requests_send(&call, NULL);
            call_done(&call);
            (void)snprintf(reason, sizeof(reason), "it does not accept the management token yet");
        }
        if (is_ready) {
            return true;
        }
        if (!node_process_check(site) || !site_wait(site, "the node: %s", reason)) {
            return false;
        }
    }
}

static bool token_check(const struct init *init)
{
    if (!requests_token_is_unknown(init->site.cli)) {
        return true;
    }
    cli_note(init->site.cli,
             "the cluster does not know the token in %s/management.token; put a valid management "
             "token there, and repeat this command without --private. If you have none, see \"The "
             "last management token is lost\" in the manual",
             init->folder.text);
    return false;
}

/* With `join`, a node that loses its data directory waits to be replaced instead of creating a second cluster. Any
 * address will do, because the leader contacts a new member. */
static bool bootstrap_end(const struct init *init)
{
    char peer[INVITATION_ADDRESS_SIZE];

    invitation_address(init->own.fields[INVITATION_HOST], INVITATION_PEER_PORT, peer);
    return node_process_configure(&init->site,
                                  (const char *const[][2]){{"acl-initial-token-file", NULL},
                                                           {"initial-cluster", NULL},
                                                           {"join", peer},
                                                           {NULL, NULL}});
}

static bool dns_enable(struct init *init)
{
    struct site *site = &init->site;
    const char *stored = init->own.fields[INVITATION_DNS_TOKEN];
    char secret[CREDENTIALS_TOKEN_SIZE];
    bool is_valid = false;

    (void)snprintf(secret, sizeof(secret), "%s", stored != NULL ? stored : "");
    if (!requests_check_token(site, secret, &is_valid)) {
        return false;
    }
    if (!is_valid &&
        !(requests_create_token(site,
                                json_pack("{sss[{ss}]}", "Description", "DNS (raftkv cluster)",
                                          "TemplatedPolicies", "TemplateName", "builtin/dns"),
                                secret) &&
          site_write(site, site_path(site, "private/dns.token").text, SITE_SECRET,
                     rk_bytes_of(secret)))) {
        return false;
    }
    return member_files_enable_dns(site, init->own.fields[INVITATION_HOST], secret) &&
           (node_process_needs_restart(site) || node_process_reload(site));
}

static bool node_configure(struct init *init, const struct args *args)
{
    struct site *site = &init->site;
    struct path token;
    char expires[RENEWAL_TIME_SIZE];
    const bool is_bootstrapping = is_unfinished(site) || init->restores;
    const bool could_bootstrap =
        is_unfinished(site) ||
        site_setting(site, "raftkv.conf", "initial-cluster", token.text, PATH_MAX);
    const bool serves_dns =
        site_setting(site, "raftkv.conf", "dns-token-file", token.text, PATH_MAX);
    /* The folder's DNS token is unknown to a new cluster, and can be after a restore. */
    const bool wants_dns =
        args_has(args, ARGS_DNS) ||
        (is_bootstrapping &&
         site_setting(site, "raftkv.conf", "dns-listen", token.text, PATH_MAX)) ||
        ((is_bootstrapping || serves_dns) && init->own.fields[INVITATION_DNS_TOKEN] != NULL);

    /* A single node that keeps its data still runs with its old settings. */
    if (is_bootstrapping && node_process_needs_restart(site) && !node_process_restart(site)) {
        return false;
    }
    const bool is_started = renewal_is_needed(site, &init->own)
                                ? renewal_run(site, &init->own, expires)
                                : node_process_start(site);
    if (!is_started || !node_wait(init, is_bootstrapping) || !token_check(init) ||
        (wants_dns && !dns_enable(init)) || (could_bootstrap && !bootstrap_end(init))) {
        return false;
    }
    return (!node_process_needs_restart(site) ||
            (node_process_restart(site) && node_wait(init, false))) &&
           site_remove(site, site_path(site, "initial.token").text);
}

static bool addresses_record(const struct init *init)
{
    const struct site *site = &init->site;
    const struct path file = path_join(init->folder.text, "addresses");
    char list[ADDRESS_LIST_SIZE] = "";
    char old[ADDRESS_LIST_SIZE];

    (void)site_setting(site, "client.env", "RAFTKV_ADDR", old, sizeof(old));
    address_list_add(list, init->address);
    address_list_add(list, old);
    return (path_exists(file.text) ||
            site_write(site, file.text, SITE_SECRET, rk_bytes_of(list))) &&
           member_files_set_client(site, list,
                                   path_join(init->folder.text, "management.token").text);
}

static void summary_print(const struct init *init)
{
    const struct site *site = &init->site;
    FILE *out = site->cli->out;

    fprintf(out,
            "%s is ready at https://%s, with TLS, ACLs, encryption and an audit log.\n\n"
            "Keep a copy of %s on another machine. It holds the CA's key, the encryption key and "
            "the management token. Without it, you cannot add members or read backups.\n\n",
            init->own.fields[INVITATION_NAME], init->address, init->folder.text);
    if (site->uses_systemd) {
        fputs("To add a member:\n"
              "  sudo raftkv cluster invite NAME=HOST | ssh HOST sudo raftkv cluster join\n",
              out);
    } else {
        fprintf(out,
                "To use the cluster, and to add a member:\n"
                "  export RAFTKV_CLIENT_ENV='%s/client.env'\n"
                "  raftkv cluster invite NAME=HOST --dir '%s' | raftkv cluster join --dir DIR\n",
                site->directory.text, site->directory.text);
    }
}

static bool init_run(struct init *init, const struct args *args)
{
    struct site *site = &init->site;

    if (!site_find_user(site) || !site_lock(site) || !private_folder_protect(site)) {
        return false;
    }
    init->folder = site_path(site, "private");
    init->source = args->private_folder != NULL ? args->private_folder : init->folder.text;
    init->keeps_data = args_has(args, ARGS_KEEP_DATA);
    init->restores = args->restore != NULL;
    init->ca = site_path(site, "ca.pem");
    const struct path marker = site_path(site, restore_marker);
    if (!files_prepare(init, args) || !restore_mark(init) ||
        (init->restores &&
         !first_data_restore(site, &init->backup, init->own.fields[INVITATION_TOKEN]))) {
        return false;
    }
    member_files_address(site, init->address);
    if (!requests_connect(site->cli, init->address, init->ca.text,
                          init->own.fields[INVITATION_TOKEN]) ||
        !node_configure(init, args) || !addresses_record(init)) {
        return false;
    }
    backups_describe(site);
    return backups_add_directory(site) && site_remove(site, marker.text);
}

enum cli_exit cmd_cluster_init(struct cli *cli, const struct args *args)
{
    struct init init = {.address = ""};

    if (!private_folder_issue(cli, NULL, args, "", &init.own)) {
        return CLI_USAGE;
    }
    site_find(cli, args, &init.site);
    const bool is_done = init_run(&init, args);
    if (is_done) {
        summary_print(&init);
    }
    if (is_done && args_has(args, ARGS_DNS)) {
        fputs("An existing member serves DNS after you invite it again in that way.\n", cli->out);
    }
    if (is_done && init.keeps_data) {
        fputs("The node's clients now need its new address, the CA and a token.\n", cli->out);
    }
    if (is_done && (init.keeps_data || init.restores)) {
        loopback_hosts_warn(cli);
    }
    cli->credentials.ca = NULL;
    first_data_close(&init.backup);
    site_close(&init.site);
    invitation_done(&init.own);
    return is_done ? CLI_DONE : CLI_REFUSED;
}
