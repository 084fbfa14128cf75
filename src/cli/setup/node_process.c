#include "cli/setup/node_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text/parse.h"

enum { LOG_TAIL_SIZE = 1024 };

static const char unit_name[] = "raftkvd.service";
/* Exists from before a change of raftkv.conf until the node has stopped. */
static const char restart_marker[] = "restart-needed";

int process_spawn(const char *const *words, const char *log, pid_t *ret)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    char *const *argv = NULL;

    memcpy((void *)&argv, (const void *)&words, sizeof(argv)); /* POSIX omits the const */
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    (void)posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, log != NULL ? log : "/dev/null",
                                           O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (log != NULL) {
        (void)posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
        (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
    }
    (void)posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    const int error = posix_spawnp(ret, words[0], &actions, &attributes, argv, environ);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&actions);
    return error;
}

/* Returns whether the program succeeded. errno is 0 if it ran. */
static bool run(const char *const *words, const char *log)
{
    pid_t pid = 0;
    int status = 1;
    const int error = process_spawn(words, log, &pid);

    while (error == 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    errno = error;
    return status == 0;
}

bool systemctl_test(const char *verb, const char *unit)
{
    return run((const char *const[]){"systemctl", "--quiet", verb, unit, NULL}, "/dev/null");
}

bool systemctl(const struct site *site, const char *verb, const char *unit)
{
    if (run((const char *const[]){"systemctl", "--quiet", verb, unit, NULL}, NULL)) {
        return true;
    }
    if (errno != 0) {
        return site_fail(site, "systemctl");
    }
    cli_note(site->cli, "`systemctl %s %s` failed; see `journalctl -u %s`", verb, unit, unit);
    return false;
}

/* The portable launcher runs the loader as the executable, so that AT_BASE is 0, and passes its own path as argv[0]. */
bool process_own_path(struct path *ret)
{
    const bool is_portable = getauxval(AT_BASE) == 0;

    return realpath(is_portable ? program_invocation_name : "/proc/self/exe", ret->text) != NULL;
}

/* Prefers the raftkvd that was installed with this raftkv. */
static struct path server_path(void)
{
    struct path own;

    if (process_own_path(&own)) {
        *strrchr(own.text, '/') = '\0';
        const struct path beside = path_join(own.text, "raftkvd");
        if (access(beside.text, X_OK) == 0) {
            return beside;
        }
    }
    return (struct path){"raftkvd"};
}

bool node_process_check_config(const struct site *site, const char *path)
{
    const struct path server = server_path();

    if (run((const char *const[]){server.text, "--check-config", "--config", path, NULL}, NULL)) {
        return true;
    }
    if (errno != 0) {
        return site_fail(site, server.text);
    }
    cli_note(
        site->cli,
        "raftkvd rejects %s; a new member gets settings from shared.conf in the private folder",
        path);
    return false;
}

/* -- a node in a folder -- */

static bool is_data_locked(const struct site *site)
{
    const int fd = open(path_join(site->data.text, "LOCK").text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0) {
        return false;
    }
    const bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0;
    (void)close(fd);
    return is_locked;
}

bool process_read_line(const char *path, char *ret, size_t ret_size)
{
    FILE *file = fopen(path, "re");

    if (file == NULL) {
        return false;
    }
    const bool is_read = fgets(ret, (int)ret_size, file) != NULL;
    (void)fclose(file);
    if (is_read) {
        ret[strcspn(ret, "\n")] = '\0';
    }
    return is_read;
}

/* LOCK has a stale process ID while `raftkv inspect` holds it, so the process's name is checked. */
static bool signal_send(const struct site *site, int number)
{
    char text[64];
    char path[64];
    uint64_t pid = 0;

    if (!process_read_line(path_join(site->data.text, "LOCK").text, text, sizeof(text)) ||
        rk_parse_u64(text + strspn(text, " "), &pid) != RK_OK || pid < 2 || pid > INT_MAX) {
        return false;
    }
    (void)snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    return process_read_line(path, text, sizeof(text)) && strcmp(text, "raftkvd") == 0 &&
           kill((pid_t)pid, number) == 0;
}

bool node_process_start(struct site *site)
{
    if (site->uses_systemd) {
        return systemctl(site, "enable", unit_name) && systemctl(site, "start", unit_name);
    }
    if (is_data_locked(site)) {
        return true;
    }
    const struct path server = server_path();
    const struct path config = site_path(site, "raftkv.conf");
    errno = process_spawn((const char *const[]){server.text, "--config", config.text, NULL},
                          site_path(site, "raftkvd.log").text, &site->child);
    return errno == 0 || site_fail(site, server.text);
}

bool node_process_stop(struct site *site)
{
    bool is_signalled = false;

    if (site->uses_systemd && !systemctl(site, "stop", unit_name)) {
        return false;
    }
    while (is_data_locked(site)) {
        is_signalled = is_signalled || (!site->uses_systemd && signal_send(site, SIGTERM));
        if (is_signalled ? !site_wait(site, "the node to restart with its new settings")
                         : !site_wait(site, "the process that uses %s to exit", site->data.text)) {
            return false;
        }
    }
    site->child = 0;
    return true;
}

bool node_process_configure(const struct site *site, const char *const settings[][2])
{
    return site_write(site, site_path(site, restart_marker).text, SITE_PUBLIC, rk_bytes_of("")) &&
           site_edit(site, "raftkv.conf", SITE_PUBLIC, settings);
}

bool node_process_needs_restart(const struct site *site)
{
    return path_exists(site_path(site, restart_marker).text);
}

bool node_process_restart(struct site *site)
{
    return node_process_check_config(site, site_path(site, "raftkv.conf").text) &&
           node_process_stop(site) && site_remove(site, site_path(site, restart_marker).text) &&
           node_process_start(site);
}

bool node_process_reload(const struct site *site)
{
    if (site->uses_systemd) {
        return systemctl(site, "reload", unit_name);
    }
    if (!signal_send(site, SIGHUP)) {
        cli_note(site->cli, "cannot send SIGHUP to the node in %s", site->data.text);
        return false;
    }
    return true;
}

void process_report_exit(const struct site *site, const char *what, const char *path)
{
    char tail[LOG_TAIL_SIZE + 1] = "";
    FILE *file = fopen(path, "re");

    if (file != NULL) {
        (void)fseek(file, -LOG_TAIL_SIZE, SEEK_END); /* fails for a shorter file */
        const size_t size = fread(tail, 1, LOG_TAIL_SIZE, file);
        tail[size > 0 ? size - 1 : 0] = '\0';
        (void)fclose(file);
    }
    const char *newline = strrchr(tail, '\n');
    cli_note(site->cli, "the %s has exited; %s ends with: %s", what, path,
             newline != NULL ? newline + 1 : tail);
}

bool node_process_check(struct site *site)
{
    if (site->child == 0 || waitpid(site->child, NULL, WNOHANG) == 0) {
        return true;
    }
    site->child = 0;
    /* An interrupted command may have started a node that took the lock first. */
    if (is_data_locked(site)) {
        return true;
    }
    process_report_exit(site, "node", site_path(site, "raftkvd.log").text);
    return false;
}
