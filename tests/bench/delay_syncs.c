/* delay_syncs.c -- runs a program and delays its fsync and fdatasync calls.
 *
 *   delay_syncs CONTROL_FILE PROGRAM [ARGUMENT...]
 *
 * The control file is that of the fault tests' shim. The shim itself cannot slow down etcd, because
 * Go bypasses the C library, so this program uses a seccomp filter. Needs root and Linux 5.19. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "integration/faults/shim.h"

enum { CONCURRENT_SYNCS_MAX = 4, US_PER_S = 1000000, NS_PER_US = 1000 };

static int filter_install(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {.len = sizeof(rules) / sizeof(rules[0]), .filter = rules};

    /* The kernel requires this of a process without capabilities. */
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return -1;
    }
    /* Without the second flag, each signal would restart the delay. */
    return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                        SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
                        &filter);
}

static _Noreturn void serve(int listener, const struct shim_control *control, pid_t parent)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    while (getppid() == parent) {
        struct seccomp_notif request = {.id = 0};
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request) == 0) {
            const int64_t us = control->settings[control->used % 2].sync_wait_us;
            const struct timespec delay = {us / US_PER_S, us % US_PER_S * NS_PER_US};
            struct seccomp_notif_resp response = {.id = request.id,
                                                  .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
            (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &delay, NULL);
            (void)ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
        } else if (errno != EINTR && errno != ENOENT) {
            err(1, "cannot receive a system call");
        }
    }
    _exit(0);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        errx(2, "usage: delay_syncs CONTROL_FILE PROGRAM [ARGUMENT...]");
    }
    const int fd = open(argv[1], O_RDONLY | O_CLOEXEC);
    const struct shim_control *control =
        fd < 0 ? MAP_FAILED : mmap(NULL, sizeof(*control), PROT_READ, MAP_SHARED, fd, 0);
    if (control == MAP_FAILED) {
        err(1, "cannot map %s", argv[1]);
    }
    const int listener = filter_install();
    if (listener < 0) {
        err(1, "cannot install the seccomp filter");
    }
    const pid_t parent = getpid();
    for (int i = 0; i < CONCURRENT_SYNCS_MAX; i++) {
        const pid_t child = fork();
        if (child < 0) {
            err(1, "cannot fork");
        }
        if (child == 0) {
            serve(listener, control, parent);
        }
    }
    execvp(argv[2], &argv[2]);
    err(1, "cannot run %s", argv[2]);
}
