/* A preloaded library that kills the program before its Nth step, where N is RK_INTERRUPT_AT. A step is a call that
 * changes a directory, starts or signals a process, or opens a connection. With RK_INTERRUPT_SYNCS, so is a sync.
 * Child processes are not affected. */
#include <dlfcn.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static long steps_left;
static const char *sync_path; /* NULL: a sync is no step */

__attribute__((constructor)) static void begin(void)
{
    const char *text = getenv("RK_INTERRUPT_AT");

    steps_left = text != NULL ? strtol(text, NULL, 10) : 0;
    sync_path = getenv("RK_INTERRUPT_SYNCS") != NULL ? "" : NULL;
    (void)unsetenv("LD_PRELOAD");
}

/* Scratch files for the check of the data directory are not part of the machine's state. */
static void step(const char *call, const char *path)
{
    if (path != NULL && strstr(path, "/raftkv-setup-") == NULL &&
        strstr(path, "/raftkv-inspect-") == NULL && --steps_left == 0) {
        fprintf(stderr, "interrupted before %s %s\n", call, path);
        (void)raise(SIGKILL);
    }
}

#define INTERCEPT(name, path, parameters, ...)  \
    int name parameters                         \
    {                                           \
        __typeof__(name) *next = NULL;          \
        void *symbol = dlsym(RTLD_NEXT, #name); \
        memcpy(&next, &symbol, sizeof(next));   \
        step(#name, path);                      \
        return next(__VA_ARGS__);               \
    }

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved. */
INTERCEPT(rename, to, (const char *from, const char *to), from, to)
INTERCEPT(renameat, to, (int from_fd, const char *from, int to_fd, const char *to), from_fd, from,
          to_fd, to)
INTERCEPT(mkdir, path, (const char *path, mode_t mode), path, mode)
INTERCEPT(unlink, path, (const char *path), path)
INTERCEPT(kill, "", (pid_t pid, int number), pid, number)
INTERCEPT(posix_spawnp, argv[1],
          (pid_t * pid, const char *file, const posix_spawn_file_actions_t *actions,
           const posix_spawnattr_t *attributes, char *const argv[], char *const envp[]),
          pid, file, actions, attributes, argv, envp)
INTERCEPT(fsync, sync_path, (int fd), fd)
INTERCEPT(fdatasync, sync_path, (int fd), fd)
INTERCEPT(connect, "", (int fd, __CONST_SOCKADDR_ARG address, socklen_t size), fd, address, size)
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
