#include "cli/setup/backups.h"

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

void backups_describe(const struct site *site)
{
    struct path directory;

    if (site_setting(site, "raftkv.conf", "backup-dir", directory.text, PATH_MAX)) {
        fprintf(site->cli->out,
                "This member stores backups in %s. Copy the backups off the cluster regularly.\n",
                directory.text);
    }
}
