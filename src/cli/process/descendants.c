#include "cli/process/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STAT_SIZE = 512, CLIMBS_MAX = 16 };

/* Returns false if the process does not exist or is not accessible. */
static bool parent_read(pid_t pid, pid_t *ret_parent)
{
    char path[64];
    char text[STAT_SIZE];
    int parent = 0;

    (void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    (void)fclose(file);
    /* The process name is in parentheses and may itself contain parentheses. */
    const char *rest = strrchr(text, ')');
    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the kernel wrote it */
    if (rest == NULL || sscanf(rest, ") %*c %d", &parent) != 1) {
        return false;
    }
    *ret_parent = parent;
    return true;
}

/* Returns the caller's child that is `pid` or an ancestor of it, or 0. Starts over if an ancestor exits
 * during the search, because its children are then reparented. */
static pid_t branch_of(pid_t pid)
{
    const pid_t root = getpid();

    for (uint32_t climbs = 0; climbs < CLIMBS_MAX; climbs++) {
        pid_t parent = 0;
        for (pid_t at = pid; parent_read(at, &parent); at = parent) {
            if (parent == root || parent <= 1) {
                return parent == root ? at : 0;
            }
        }
    }
    return 0;
}

/* Returns the next PID in /proc, or 0 at the end. */
static pid_t pid_next(DIR *processes)
{
    for (const struct dirent *entry = processes != NULL ? readdir(processes) : NULL; entry != NULL;
         entry = readdir(processes)) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0) {
            return pid;
        }
    }
    return 0;
}

static bool is_daemon(const struct descendants *descendants, pid_t branch)
{
    if (!descendants->is_closed) {
        return branch != descendants->first && getsid(branch) != getsid(0);
    }
    for (uint32_t i = 0; i < descendants->daemons_count; i++) {
        if (descendants->daemons[i] == branch) {
            return true;
        }
    }
    return false;
}

static bool counts(const struct descendants *descendants, pid_t pid)
{
    const pid_t branch = branch_of(pid);
    return branch != 0 && branch != descendants->helper && !is_daemon(descendants, branch);
}

/* Saves a scan of /proc, which takes long on a busy machine. */
static bool has_children(void)
{
    siginfo_t info;

    return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 || errno != ECHILD;
}

static void children_exclude(struct descendants *descendants, bool only_daemons)
{
    DIR *processes = has_children() ? opendir("/proc") : NULL;

    for (pid_t pid = pid_next(processes);
         pid != 0 && descendants->daemons_count < DESCENDANTS_DAEMONS_MAX;
         pid = pid_next(processes)) {
        if (branch_of(pid) == pid && (!only_daemons || is_daemon(descendants, pid))) {
            descendants->daemons[descendants->daemons_count++] = pid;
        }
    }
    descendants->is_closed = true;
    if (processes != NULL) {
        (void)closedir(processes);
    }
}

void descendants_close(struct descendants *descendants)
{
    children_exclude(descendants, true);
}

void descendants_exclude_present(struct descendants *descendants)
{
    children_exclude(descendants, false);
}

void descendants_signal_one(struct descendants *descendants, pid_t pid, int signal)
{
    if (signal == 0 ||
        (descendants->spared_group != 0 && getpgid(pid) == descendants->spared_group)) {
        return;
    }
    if (kill(pid, signal) != 0 && errno == EPERM && !descendants->was_refused) {
        descendants->was_refused = true;
        (void)fprintf(
            stderr,
            "raftkv: %s: not permitted to signal process %d, which may keep running; stop it "
            "yourself, and next time run raftkv as the same user\n",
            descendants->what, (int)pid);
    }
}

uint32_t descendants_signal(struct descendants *descendants, int signal)
{
    if (!has_children()) {
        return 0;
    }
    DIR *processes = opendir("/proc");
    uint32_t count = 0;

    if (processes == NULL) { /* without /proc, only the original child is known */
        const bool exists = descendants->first > 0 && getpgid(descendants->first) >= 0;
        if (exists) {
            descendants_signal_one(descendants, descendants->first, signal);
        }
        return exists;
    }
    for (pid_t pid = pid_next(processes); pid != 0; pid = pid_next(processes)) {
        if (counts(descendants, pid)) {
            descendants_signal_one(descendants, pid, signal);
            count++;
        }
    }
    (void)closedir(processes);
    return count;
}
