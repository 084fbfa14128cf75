#include "cli/setup/first_data.h"

#include "backup/backup_file.h"
#include "backup/backup_token.h"
#include "base/clock.h"
#include "base/heap.h"
#include "cli/backup_disk.h"

bool first_data_check(const struct site *site, const char *backup, const char *folder)
{
    const struct path keys = path_join(folder, "encryption.keys");
    struct backup_summary summary;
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
    return status == RK_OK;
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
    if (would_lock_out(site->cli, args->restore)) {
        restore->given[ARGS_KEEP_TOKENS] = "";
        cli_note(site->cli, "warning: the backup lacks the private folder's management token, so "
                            "its tokens and policies are not restored");
    }
    const bool is_done = cmd_snapshot_restore(site->cli, restore) == CLI_DONE;
    rk_heap_free(restore);
    return is_done;
}
