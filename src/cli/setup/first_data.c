#include "cli/setup/first_data.h"

#include <unistd.h>

#include "backup/backup_token.h"
#include "base/clock.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "snapshots/recover.h"

bool first_data_check(const struct site *site, const char *path, const char *folder,
                      struct first_data *ret)
{
    const struct path keys = path_join(folder, "encryption.keys");
    char message[RECOVER_MESSAGE_SIZE];

    if (path_exists(keys.text) &&
        keyring_load(keys.text, false, message, sizeof(message)) != RK_OK) {
        cli_note(site->cli, "%s", message);
        return false;
    }
    ret->path = path;
    const enum rk_status status = backup_check(site->cli, path, &ret->disk, &ret->source);
    if (status == RK_CONFLICT) {
        cli_note(site->cli,
                 "%s needs a key that is not in %s; name its cluster's private folder with "
                 "--private",
                 path, keys.text);
    }
    return status == RK_OK;
}

void first_data_close(struct first_data *backup)
{
    if (backup->path != NULL) {
        backup_disk_close(&backup->disk);
    }
}

/* If the backup lacks the token, the node creates it. This is configured before the data exists, because anyone could
 * bootstrap the ACLs of a node that has the data and no token. */
static bool settings_write(struct site *site, struct first_data *backup, const char *token,
                           const char *peer)
{
    const struct path file = site_path(site, "initial.token");
    enum backup_token found = BACKUP_HAS_NO_ACLS;
    const char *why = NULL;

    if (backup_token_find(backup_disk_read, &backup->disk, token, rk_wall_ms(), &found, &why) !=
        RK_OK) {
        cli_note(site->cli, "%s: %s", backup->path, why);
        return false;
    }
    backup->source.drops_tokens = found == BACKUP_LACKS_TOKEN;
    if (backup->source.drops_tokens) {
        cli_note(site->cli, "warning: the backup lacks the private folder's management token, so "
                            "its tokens and policies are not restored. To get them back, see "
                            "\"From a backup\" in the manual's Disaster recovery");
    }
    const bool has_token = found == BACKUP_HAS_TOKEN;
    return (has_token || site_install(site, "initial.token", SITE_NODE_SECRET, token)) &&
           site_edit(site, "raftkv.conf", SITE_PUBLIC,
                     (const char *const[][2]){
                         {"join", peer},
                         {"initial-cluster", NULL},
                         {"acl-initial-token-file", has_token ? NULL : file.text},
                         {NULL, NULL},
                     });
}

static bool directory_build(const struct site *site, const struct rebuild *rebuild,
                            struct recovered *ret)
{
    char message[RECOVER_MESSAGE_SIZE];
    struct path keys;
    struct path data;
    enum rk_status status = RK_OK;

    if (site->uses_systemd || !site_setting(site, "raftkv.conf", "data-dir", data.text, PATH_MAX)) {
        data = site->data;
    }
    if (site_setting(site, "raftkv.conf", "encryption-key-file", keys.text, PATH_MAX)) {
        status = keyring_load(keys.text, true, message, sizeof(message));
    }
    /* The node's user must own the files. Systemd has not prepared the directory if the node has never started. */
    if (site->uses_systemd && !site_make_directory(site, data.text, 0700)) {
        return false;
    }
    if (site->uses_systemd && (chown(data.text, site->node_uid, site->node_gid) != 0 ||
                               setegid(site->node_gid) != 0 || seteuid(site->node_uid) != 0)) {
        return site_fail(site, "switching to the user raftkv");
    }
    if (status == RK_OK) {
        status = recover_from_backup(data.text, rebuild, ret, message, sizeof(message));
    }
    if (site->uses_systemd && (seteuid(0) != 0 || setegid(getgid()) != 0)) {
        return site_fail(site, "switching back to root");
    }
    if (status != RK_OK) {
        cli_note(site->cli, "%s", message);
    }
    return status == RK_OK;
}

bool first_data_restore(struct site *site, struct first_data *backup, const char *token)
{
    struct rebuild rebuild = {.members_count = 1};
    struct member *self = &rebuild.members[0];
    struct recovered recovered = {.was_rebuilt = false};
    char peer[INVITATION_ADDRESS_SIZE];

    (void)site_setting(site, "raftkv.conf", "node-id", self->name, sizeof(self->name));
    member_files_peer_address(site, peer);
    (void)snprintf(self->peer_address, sizeof(self->peer_address), "%.*s", RK_ADDRESS_SIZE_MAX,
                   peer);
    if (!node_process_stop(site) || !settings_write(site, backup, token, peer)) {
        return false;
    }
    rebuild.backup = backup->source;
    if (!directory_build(site, &rebuild, &recovered)) {
        return false;
    }
    backup_describe(
        site->cli->out, backup->path,
        recovered.was_rebuilt ? ": restored earlier: " : ": restored: ", &backup->source.summary);
    return true;
}
