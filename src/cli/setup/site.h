/* site.h -- the directories and files of this machine's installation: those of the systemd unit, or one folder.
 *
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_SITE_H
#define RK_CLI_SETUP_SITE_H

#include <limits.h>
#include <sys/types.h>

#include "cli/cli.h"

struct path {
    char text[PATH_MAX];
};

struct site {
    struct cli *cli;
    FILE *progress; /* for site_wait(); initially standard output */
    bool uses_systemd;
    struct path directory; /* of raftkv.conf; absolute */
    struct path data;
    uid_t node_uid; /* -1 until site_find_user(), and in a folder */
    gid_t node_gid;
    int lock_fd;
    pid_t child;          /* the raftkvd that this process started, or 0 */
    uint64_t deadline_ms; /* monotonic; ends all waiting */
    uint64_t quiet_until_ms;
    char waiting_for[640];
};

enum site_access {
    SITE_PUBLIC,      /* 0644 */
    SITE_SECRET,      /* 0600 */
    SITE_NODE_SECRET, /* 0600, and owned by the node's user */
};

/* A path that is too long becomes "", which every system call rejects. */
struct path path_join(const char *directory, const char *name);
bool path_exists(const char *path);
struct path site_path(const struct site *site, const char *name);

/* Chooses the directories from --dir, and changes nothing. */
void site_find(struct cli *cli, const struct args *args, struct site *ret);
/* Creates the directory, and locks it against another `cluster init` or `cluster join` until site_close(). */
bool site_lock(struct site *site);
bool site_find_user(struct site *site);
void site_close(struct site *site);

/* Reports errno for `path`. Returns false. */
bool site_fail(const struct site *site, const char *path);

bool site_make_directory(const struct site *site, const char *path, mode_t mode);
bool site_rename(const struct site *site, const char *from, const char *to);
bool site_remove(const struct site *site, const char *path);

/* Creates or replaces a file atomically and durably. */
bool site_write(const struct site *site, const char *path, enum site_access access,
                struct rk_bytes contents);
/* Renames the file, if it exists, to an unused name that ends in .before-setup or .before-setup-N. */
bool site_set_aside(const struct site *site, const char *path);
/* Like site_set_aside(), but the file also keeps its name. The copy is a hard link, so only replace the file. */
bool site_keep_copy(const struct site *site, const char *path);
/* Writes the file `name` of the site, after setting aside one with other contents. */
bool site_install(const struct site *site, const char *name, enum site_access access,
                  const char *contents);

/* settings_text_get() for the file `name` of the site. Prints nothing. */
bool site_setting(const struct site *site, const char *name, const char *setting, char *ret,
                  size_t ret_size);
/* Applies settings_text_set() to that file for each pair, up to a NULL name. `access` is for a new file, and for one
 * that gets a secret. */
bool site_edit(const struct site *site, const char *name, enum site_access access,
               const char *const settings[][2]);

/* Prints what the command waits for, if that has changed, and pauses. After the deadline, fails instead. */
bool site_wait(struct site *site, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
