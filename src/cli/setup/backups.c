#include "cli/setup/backups.h"

#include <time.h>

#include "base/equal.h"
#include "base/heap.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

static const char service_name[] = "raftkv-backup.service";
static const char timer_name[] = "raftkv-backup.timer";

/* Revokes the token of a lost machine with this name, or one whose secret an interrupted command did not store. */
static bool old_tokens_delete(struct site *site, const char *description)
{
    json_t *tokens = requests_fetch(site, "GET", "/v1/acl/tokens", NULL);
    bool is_done = tokens != NULL;

    for (size_t i = 0; is_done && i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        char accessor[64];
        if (rk_bytes_equal_text(reply_bytes(token, "Description"), description)) {
            reply_take_text(token, "AccessorID", accessor, sizeof(accessor));
            json_t *response =
                requests_fetch(site, "DELETE", path_join("/v1/acl/token", accessor).text, NULL);
            is_done = response != NULL;
            json_decref(response);
        }
    }
    json_decref(tokens);
    return is_done;
}

static bool settings_write(struct site *site, const char *node_name)
{
    const struct path client = site_path(site, "client.env");
    const struct path directory = site_path(site, "backups");
    char secret[CREDENTIALS_TOKEN_SIZE];
    char description[128];
    struct path old;
    /* The systemd unit has its own defaults. */
    const bool has_directory =
        site->uses_systemd || site_setting(site, "backup.env", "BACKUP_DIR", old.text, PATH_MAX);

    (void)snprintf(description, sizeof(description), "Scheduled backups on %s (raftkv cluster)",
                   node_name);
    return old_tokens_delete(site, description) &&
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
                         {has_directory ? NULL : "BACKUP_DIR", directory.text},
                         {"BACKUP_KEEP", "14"},
                         {NULL, NULL},
                     });
}

/* Names the file as deploy/raftkv-backup does, so that the script rotates it. */
static bool folder_backup_take(const struct site *site)
{
    const struct path directory = site_path(site, "backups");
    const time_t now = time(NULL);
    struct tm parts;
    char name[64];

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
    if (!site->uses_systemd) {
        return folder_backup_take(site);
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
