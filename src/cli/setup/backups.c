#include "cli/setup/backups.h"

#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

static bool settings_write(struct site *site, const char *description)
{
    const struct path client = site_path(site, "client.env");
    char secret[CREDENTIALS_TOKEN_SIZE];
    struct path old;

    /* The operator's own file may hold the only copy of a token. Its BACKUP_KEEP must stay in effect. */
    if (!site_setting(site, "backup.env", "RAFTKV_CLIENT_ENV", old.text, PATH_MAX) &&
        !site_keep_copy(site, site_path(site, "backup.env").text)) {
        return false;
    }
    return requests_create_token(site,
                                 json_pack("{sss[{ss}]}", "Description", description, "Policies",
                                           "Name", "global-management"),
                                 secret) &&
           site_edit(site, "backup.env", SITE_SECRET,
                     (const char *const[][2]){
                         {"RAFTKV_ADDR", NULL},
                         {"RAFTKV_CA", NULL},
                         {"RAFTKV_CLIENT_ENV", client.text},
                         {"RAFTKV_TOKEN", secret},
                         {NULL, NULL},
                     });
}

struct path backups_directory(const struct site *site)
{
    return site->uses_systemd ? path_join("/var/lib", "raftkv-backups")
                              : site_path(site, "backups");
}

bool backups_add_directory(const struct site *site)
{
    struct path directory;

    if (site_setting(site, "raftkv.conf", "backup-dir", directory.text, PATH_MAX)) {
        return true;
    }
    directory = backups_directory(site);
    fprintf(site->cli->out,
            "Adding backup-dir to raftkv.conf. Restart the node to store backups in %s.\n",
            directory.text);
    return site_edit(site, "raftkv.conf", SITE_PUBLIC,
                     (const char *const[][2]){{"backup-dir", directory.text}, {NULL, NULL}});
}

bool backups_set_up(struct site *site, const char *node_name)
{
    const bool has_timer =
        path_exists(site_path(site, "backup.env").text) ||
        (site->uses_systemd && systemctl_test("is-enabled", "raftkv-backup.timer"));
    char secret[CREDENTIALS_TOKEN_SIZE];
    char description[128];
    struct path directory;
    bool has_token = false;

    if (site_setting(site, "raftkv.conf", "backup-dir", directory.text, PATH_MAX)) {
        fprintf(site->cli->out,
                "This member stores backups in %s. Copy the backups off the cluster regularly.\n",
                directory.text);
    }
    (void)snprintf(description, sizeof(description), BACKUP_TOKEN_FORMAT, node_name);
    (void)site_setting(site, "backup.env", "RAFTKV_TOKEN", secret, sizeof(secret));
    if (!requests_check_token(site, secret, &has_token)) {
        return false;
    }
    /* An old token belongs to a lost machine with this name, or an interrupted command did not store it. */
    return has_token || (requests_delete_tokens(site, description) &&
                         (!has_timer || settings_write(site, description)));
}
