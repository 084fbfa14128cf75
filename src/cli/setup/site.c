#include "cli/setup/site.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/equal.h"
#include "cli/defaults.h"
#include "cli/durable_file.h"
#include "cli/input.h"
#include "cli/settings_text.h"
#include "storage/files.h"

enum { PAUSE_MS = 100, QUIET_MS = 2000, FOLDER_SIZE_MAX = 800 };

struct path path_join(const char *directory, const char *name)
{
    struct path path;

    if (snprintf(path.text, sizeof(path.text), "%s/%s", directory, name) >= PATH_MAX) {
        path.text[0] = '\0';
    }
    return path;
}

bool path_exists(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0;
}

struct path site_path(const struct site *site, const char *name)
{
    return path_join(site->directory.text, name);
}

bool site_fail(const struct site *site, const char *path)
{
    cli_note(site->cli, "%s: %s", path, strerror(errno));
    return false;
}

/* -- directories -- */

void site_find(struct cli *cli, const struct args *args, struct site *ret)
{
    *ret = (struct site){.cli = cli,
                         .progress = cli->out,
                         .uses_systemd = args->dir == NULL,
                         .data = {"/var/lib/raftkv"},
                         .node_uid = (uid_t)-1,
                         .node_gid = (gid_t)-1,
                         .lock_fd = -1,
                         .quiet_until_ms = rk_monotonic_ms() + QUIET_MS,
                         .deadline_ms = rk_monotonic_ms() + args->timeout_ms};
    const char *directory = ret->uses_systemd ? defaults_directory() : args->dir;

    /* A folder that does not exist yet is resolved by site_lock(). */
    if (ret->uses_systemd || realpath(directory, ret->directory.text) == NULL) {
        (void)snprintf(ret->directory.text, PATH_MAX, "%s", directory);
    }
}

/* The path is written into configuration files, and must be spelled alike each time. */
static bool folder_resolve(struct site *site)
{
    struct path real;

    if (realpath(site->directory.text, real.text) == NULL) {
        return site_fail(site, site->directory.text);
    }
    if (strpbrk(real.text, "'\n\r") != NULL || strlen(real.text) > FOLDER_SIZE_MAX) {
        cli_note(site->cli, "--dir: the path is too long, or has a quote or a line break");
        return false;
    }
    site->directory = real;
    site->data = site_path(site, "data");
    return true;
}

bool site_lock(struct site *site)
{
    if (site->uses_systemd && geteuid() != 0) {
        cli_note(site->cli, "run this command with sudo, or name a folder with --dir");
        return false;
    }
    if (!site_make_directory(site, site->directory.text, site->uses_systemd ? 0755 : 0700) ||
        (!site->uses_systemd && !folder_resolve(site))) {
        return false;
    }
    site->lock_fd = open(site->directory.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (site->lock_fd < 0) {
        return site_fail(site, site->directory.text);
    }
    while (flock(site->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) {
            return site_fail(site, site->directory.text);
        }
        if (!site_wait(site, "another `raftkv cluster` command in %s", site->directory.text)) {
            return false;
        }
    }
    return true;
}

bool site_find_user(struct site *site)
{
    if (!site->uses_systemd) {
        return true;
    }
    if (!path_exists("/run/systemd/system")) {
        cli_note(site->cli, "systemd is not running; name a folder for the node with --dir");
        return false;
    }
    /* The ID of a systemd DynamicUser can change, so that user cannot own the key files. */
    const struct passwd *user = getpwnam("raftkv");
    if (user == NULL || (user->pw_uid >= 61184 && user->pw_uid <= 65519)) {
        cli_note(site->cli, "there is no permanent user raftkv to own the node's keys; install the "
                            "Debian package, or stop raftkvd and run `useradd --system raftkv`");
        return false;
    }
    site->node_uid = user->pw_uid;
    site->node_gid = user->pw_gid;
    return true;
}

void site_close(struct site *site)
{
    if (site->lock_fd >= 0) {
        (void)close(site->lock_fd);
    }
}

bool site_make_directory(const struct site *site, const char *path, mode_t mode)
{
    const mode_t mask = umask(0);
    const int result = mkdir(path, mode);

    (void)umask(mask);
    return (result == 0 ? files_sync_directory_of(path) || errno == EACCES : errno == EEXIST) ||
           site_fail(site, path);
}

/* -- files -- */

bool site_rename(const struct site *site, const char *from, const char *to)
{
    return (rename(from, to) == 0 && files_sync_directory_of(to)) || site_fail(site, to);
}

bool site_remove(const struct site *site, const char *path)
{
    return unlink(path) == 0 || errno == ENOENT || site_fail(site, path);
}

/* An interrupted write leaves its temporary file (staged_file.h), which may hold a secret. */
static void leftovers_remove(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    const size_t prefix_size = strlen(".XXXXXX");
    struct path directory;

    (void)snprintf(directory.text, PATH_MAX, "%.*s", (int)(name - path), path);
    DIR *entries = opendir(directory.text);
    if (entries == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(entries); entry != NULL; entry = readdir(entries)) {
        const char *found = entry->d_name;
        if (found[0] == '.' && strcspn(found + 1, ".-_") >= prefix_size - 1 &&
            strcmp(found + prefix_size, name) == 0) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here */
            (void)unlinkat(dirfd(entries), found, 0);
        }
    }
    (void)closedir(entries);
}

bool site_write(const struct site *site, const char *path, enum site_access access,
                struct rk_bytes contents)
{
    const bool is_nodes = access == SITE_NODE_SECRET;

    errno = durable_file_write(path, access == SITE_PUBLIC ? 0644 : 0600,
                               is_nodes ? site->node_uid : (uid_t)-1,
                               is_nodes ? site->node_gid : (gid_t)-1, contents);
    if (errno != 0) {
        return site_fail(site, path);
    }
    if (site->lock_fd >= 0) {
        leftovers_remove(path);
    }
    return true;
}

static bool keep(const struct site *site, const char *path, bool is_copy)
{
    char aside[PATH_MAX + 32];

    if (!path_exists(path)) {
        return true;
    }
    (void)snprintf(aside, sizeof(aside), "%s.before-setup", path);
    for (uint32_t number = 2; path_exists(aside); number++) {
        (void)snprintf(aside, sizeof(aside), "%s.before-setup-%u", path, number);
    }
    if ((is_copy ? link(path, aside) : rename(path, aside)) != 0 ||
        !files_sync_directory_of(aside)) {
        return site_fail(site, aside);
    }
    fprintf(site->cli->out, "Kept the previous %s as %s.\n", strrchr(path, '/') + 1, aside);
    return true;
}

bool site_set_aside(const struct site *site, const char *path)
{
    return keep(site, path, false);
}

bool site_keep_copy(const struct site *site, const char *path)
{
    return keep(site, path, true);
}

bool site_install(const struct site *site, const char *name, enum site_access access,
                  const char *contents)
{
    const struct path path = site_path(site, name);
    struct rk_buf old;

    rk_buf_init(&old, SETTINGS_TEXT_SIZE_MAX);
    const bool is_same =
        input_try_text(path.text, &old) && rk_bytes_equal_text(rk_buf_bytes(&old), contents);
    rk_buf_done(&old);
    return (is_same || site_set_aside(site, path.text)) &&
           site_write(site, path.text, access, rk_bytes_of(contents));
}

bool site_setting(const struct site *site, const char *name, const char *setting, char *ret,
                  size_t ret_size)
{
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    (void)input_try_text(site_path(site, name).text, &text);
    const bool is_found = settings_text_get(rk_buf_bytes(&text), setting, ret, ret_size);
    rk_buf_done(&text);
    return is_found;
}

bool site_edit(const struct site *site, const char *name, enum site_access access,
               const char *const settings[][2])
{
    const struct path path = site_path(site, name);
    const bool exists = path_exists(path.text);
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    bool is_done =
        !exists || input_read_text(site->cli, site->cli->what, path.text, &text) == RK_OK;
    for (size_t i = 0; settings[i][0] != NULL; i++) {
        settings_text_set(&text, settings[i][0], strstr(name, ".conf") != NULL ? " = " : "=",
                          settings[i][1]);
    }
    if (is_done && rk_buf_status(&text) != RK_OK) {
        errno = EFBIG;
        is_done = site_fail(site, path.text);
    } else if (is_done && exists && access == SITE_PUBLIC) {
        errno = durable_file_replace(path.text, rk_buf_bytes(&text));
        is_done = errno == 0 || site_fail(site, path.text);
        if (site->lock_fd >= 0) {
            leftovers_remove(path.text);
        }
    } else if (is_done) {
        is_done = site_write(site, path.text, access, rk_buf_bytes(&text));
    }
    rk_buf_done(&text);
    return is_done;
}

/* -- waiting -- */

bool site_wait(struct site *site, const char *format, ...)
{
    char reason[sizeof(site->waiting_for)];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    if (rk_monotonic_ms() >= site->deadline_ms) {
        cli_note(site->cli, "timed out waiting for %s; repeat the command to continue", reason);
        return false;
    }
    /* Most reasons last only a moment, and many contain a counter. */
    const uint64_t now_ms = rk_monotonic_ms();
    if (now_ms >= site->quiet_until_ms && strcmp(reason, site->waiting_for) != 0) {
        fprintf(site->progress, "Waiting for %s\n", reason);
        memcpy(site->waiting_for, reason, sizeof(reason));
        site->quiet_until_ms = now_ms + QUIET_MS;
    }
    (void)fflush(site->progress);
    client_pause(PAUSE_MS);
    return true;
}
