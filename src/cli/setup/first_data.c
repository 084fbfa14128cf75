#include "cli/setup/first_data.h"

#include <unistd.h>

#include "backup/backup_file.h"
#include "backup/backup_token.h"
#include "base/clock.h"
#include "base/heap.h"
#include "cli/backup_disk.h"
#include "cli/setup/node_process.h"
#include "snapshots/recover.h"

bool first_data_check(const struct site *site, const char *backup, const char *folder,
                      uint64_t *ret_index)
{
    const struct path keys = path_join(folder, "encryption.keys");
    struct backup_summary summary = {.is_opaque = false};
    struct backup_disk disk;
    char message[1024];
    const char *why = "expected a regular file";

    if (path_exists(keys.text) &&
        keyring_load(keys.text, false, message, sizeof(message)) != RK_OK) {
        cli_note(site->cli, "%s", message);
        return false;
    }
    enum rk_status status = backup_disk_open(&disk, backup, site->cli->in);
    if (status != RK_OK) {
        (void)site_fail(site, backup);
    } else {
        status = disk.spool != NULL
                     ? RK_INVALID
                     : backup_verify(backup_disk_read, &disk, UINT64_MAX, &summary, &why);
        if (status == RK_CONFLICT) {
            cli_note(site->cli,
                     "%s needs a key that is not in %s; name its cluster's private folder with "
                     "--private",
                     backup, keys.text);
        } else if (status != RK_OK) {
            cli_note(site->cli, "%s: %s", backup, why);
        }
    }
    backup_disk_close(&disk);
    *ret_index = summary.about.id.index;
    return status == RK_OK;
}

bool first_data_raise_index(struct site *site, uint64_t backup_index)
{
    char message[RECOVER_MESSAGE_SIZE];
    struct recovered recovered;
    struct path keys;
    struct path data;
    enum rk_status status = RK_OK;

    if (!node_process_stop(site)) {
        return false;
    }
    if (site->uses_systemd || !site_setting(site, "raftkv.conf", "data-dir", data.text, PATH_MAX)) {
        data = site->data;
    }
    if (site_setting(site, "raftkv.conf", "encryption-key-file", keys.text, PATH_MAX)) {
        status = keyring_load(keys.text, true, message, sizeof(message));
    }
    /* The node's user must own the new files. */
    if (site->uses_systemd && (setegid(site->node_gid) != 0 || seteuid(site->node_uid) != 0)) {
        return site_fail(site, "switching to the user raftkv");
    }
    if (status == RK_OK) {
        status = recover(data.text, NULL, backup_index, &recovered, message, sizeof(message));
    }
    if (site->uses_systemd && (seteuid(0) != 0 || setegid(getgid()) != 0)) {
        return site_fail(site, "switching back to root");
    }
    if (status != RK_OK) {
        cli_note(site->cli, "%s", message);
    }
    return status == RK_OK && node_process_start(site);
}

static bool would_lock_out(const struct cli *cli, const char *backup)
{
    enum backup_token found = BACKUP_HAS_NO_ACLS;
    struct backup_disk disk;
    const char *why = NULL;
    const bool is_read = backup_disk_open(&disk, backup, cli->in) == RK_OK &&
                         backup_token_find(backup_disk_read, &disk, cli->credentials.token,
                                           rk_wall_ms(), &found, &why) == RK_OK;

    backup_disk_close(&disk);
    return is_read && found == BACKUP_LACKS_TOKEN;
}

bool first_data_restore(struct site *site, const struct args *args)
{
    struct args *restore = rk_heap_zalloc(1, sizeof(*restore));

    restore->words[2] = args->restore;
    restore->timeout_ms = args->timeout_ms;
    restore->given[ARGS_YES] = "";
    restore->given[ARGS_RESTORE] = "";
    if (would_lock_out(site->cli, args->restore)) {
        restore->given[ARGS_KEEP_TOKENS] = "";
        cli_note(site->cli, "warning: the backup lacks the private folder's management token, so "
                            "its tokens and policies are not restored");
    }
    const bool is_done = cmd_snapshot_restore(site->cli, restore) == CLI_DONE;
    rk_heap_free(restore);
    return is_done;
}
