#include "cli/setup/backups.h"

#include <time.h>

#include "base/heap.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

static const char service_name[] = "raftkv-backup.service";
static const char timer_name[] = "raftkv-backup.timer";

/* Keeps the value if the operator has chosen one. */
static bool default_set(const struct site *site, const char *name, const char *value)
{
    struct path old;

    return site_setting(site, "backup.env", name, old.text, PATH_MAX) ||
           site_edit(site, "backup.env", SITE_SECRET,
                     (const char *const[][2]){{name, value}, {NULL, NULL}});
}

static bool settings_write(struct site *site, const char *node_name)
{
    const struct path client = site_path(site, "client.env");
    char secret[CREDENTIALS_TOKEN_SIZE];
    char description[128];
    struct path old;

    (void)snprintf(description, sizeof(description), "Scheduled backups on %s (raftkv cluster)",
                   node_name);
    /* The operator's own file may hold the only copy of a token. Its BACKUP_KEEP must stay in effect. */
    if (!site_setting(site, "backup.env", "RAFTKV_CLIENT_ENV", old.text, PATH_MAX) &&
        !site_keep_copy(site, site_path(site, "backup.env").text)) {
        return false;
    }
    /* An old token belongs to a lost machine with this name, or an interrupted command did not store it. */
    return requests_delete_tokens(site, description) &&
           requests_create_token(site,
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

/* Names the file as deploy/raftkv-backup does, so that the script rotates it. */
static bool folder_backup_take(const struct site *site)
{
    struct path directory;
    const time_t now = time(NULL);
    struct tm parts;
    char name[64];

    if (!site_setting(site, "backup.env", "BACKUP_DIR", directory.text, PATH_MAX)) {
        return site_fail(site, site_path(site, "backup.env").text);
    }
    (void)strftime(name, sizeof(name), "raftkv-%Y%m%dT%H%M%SZ.rkb", gmtime_r(&now, &parts));
    const struct path file = path_join(directory.text, name);
    struct args *args = rk_heap_zalloc(1, sizeof(*args));
    args->words[2] = file.text;
    const bool is_saved = site_make_directory(site, directory.text, 0700) &&
                          cmd_snapshot_save(site->cli, args) == CLI_DONE;
    rk_heap_free(args);
    if (is_saved) {
        fprintf(site->cli->out,
                "Without systemd, backups are not scheduled. Run the script raftkv-backup from "
                "cron, with the variables in %s/backup.env.\n",
                site->directory.text);
    }
    return is_saved;
}

bool backups_set_up(struct site *site, const char *node_name)
{
    char secret[CREDENTIALS_TOKEN_SIZE];
    bool has_token = false;

    (void)site_setting(site, "backup.env", "RAFTKV_TOKEN", secret, sizeof(secret));
    if (!requests_check_token(site, secret, &has_token) ||
        (!has_token && !settings_write(site, node_name))) {
        return false;
    }
    if (!site->uses_systemd) { /* the unit has its own defaults */
        return default_set(site, "BACKUP_DIR", site_path(site, "backups").text) &&
               default_set(site, "BACKUP_KEEP", "14") && folder_backup_take(site);
    }
    /* Each run of the service may rotate an old backup out, so a repeated command does not start it. */
    if (!has_token || !systemctl_test("is-enabled", timer_name)) {
        (void)systemctl_test("reset-failed", service_name); /* lifts the limit on starts */
        if (!systemctl(site, "start", service_name)) {
            return false;
        }
    }
    if (!systemctl(site, "enable", timer_name) || !systemctl(site, "start", timer_name)) {
        return false;
    }
    fprintf(site->cli->out, "This machine takes scheduled backups (%s).\n", timer_name);
    return true;
}
