#include "cli/process/witness.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LATE_MS = 20 }; /* systemd signals the main process before the others */

void witness_start(struct witness *witness)
{
    int ends[2];
    char name[16] = "";

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    /* On a busy machine, the child may wait long before it runs cat. It must not have our name meanwhile. */
    (void)prctl(PR_GET_NAME, name);
    (void)prctl(PR_SET_NAME, "cat");
    const pid_t pid = fork();
    if (pid == 0) {
        (void)dup2(ends[0], STDIN_FILENO);
        (void)execle("/bin/cat", "cat", (char *)NULL, (char *[]){NULL});
        _exit(1);
    }
    (void)prctl(PR_SET_NAME, name);
    (void)close(ends[0]);
    if (pid < 0) {
        (void)close(ends[1]);
        return;
    }
    witness->pid = pid;
    witness->input = ends[1];
}

/* The caller may have reaped a witness that has died, after which its PID can be another process's. */
void witness_stop(struct witness *witness)
{
    if (witness->pid == 0) {
        return;
    }
    if (waitpid(witness->pid, NULL, WNOHANG) == 0) {
        (void)kill(witness->pid, SIGKILL);
        (void)waitpid(witness->pid, NULL, 0);
    }
    (void)close(witness->input);
    witness->pid = 0;
}

static uint64_t pending_read(pid_t pid)
{
    static const char name[] = "ShdPnd:";
    char line[256];
    uint64_t signals = 0;

    (void)snprintf(line, sizeof(line), "/proc/%d/status", (int)pid);
    FILE *file = waitpid(pid, NULL, WNOHANG) == 0 ? fopen(line, "re") : NULL;
    if (file == NULL) {
        return 0;
    }
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0) {
            signals = strtoull(line + strlen(name), NULL, 16);
        }
    }
    (void)fclose(file);
    return signals;
}

bool witness_take(struct witness *witness, int signal)
{
    const uint64_t bit = UINT64_C(1) << (signal - 1);

    if (witness->pid == 0) {
        return false;
    }
    if (((witness->signals | pending_read(witness->pid)) & bit) == 0) {
        (void)poll(NULL, 0, LATE_MS);
    }
    const uint64_t pending = pending_read(witness->pid);
    if (pending != 0) { /* only a new process can witness them again */
        witness_stop(witness);
        witness_start(witness);
    }
    const uint64_t signals = witness->signals | pending;
    witness->signals = signals & ~bit;
    return (signals & bit) != 0;
}
