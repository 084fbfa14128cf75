#include "cli/process/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/min.h"
#include "cli/process/descendants.h"
#include "cli/process/witness.h"

enum {
    WAIT_MS = 1000,     /* longest sleep, because timers stop during system suspend */
    SCAN_MIN_MS = 10,   /* first interval between scans for descendants; it doubles */
    ORPHAN_MS = 5000,   /* from SIGTERM to SIGKILL when this program was killed */
    LEFTOVER_MS = 1000, /* for a filter to write the last output, or a daemon to detach */
    OWN_FDS_MAX = 1024,
    NOT_EXECUTABLE = 126,
    NOT_FOUND = 127,
};

static bool is_hidden[OWN_FDS_MAX];

static bool is_socket(int fd)
{
    return getsockopt(fd, SOL_SOCKET, SO_TYPE, &(int){0}, &(socklen_t){sizeof(int)}) == 0;
}

/* --- the supervisor's own process --- */

struct watch {
    int line; /* socket to raftkv; -1 after raftkv has exited */
    int ends; /* signalfd for SIGCHLD and the job-control stop signals */
    struct supervisor_order order;
    struct supervisor_report report;
    struct descendants descendants;
    struct witness witness; /* while the command runs */
    uint64_t scan_ms;
    bool has_ended;   /* the command has exited; descendants may remain */
    bool is_stopping; /* the command has been sent its stop_signal */
    bool has_printed; /* the message about waiting for them was printed */
    const struct supervisor_command *command;
};

/* Runs in the command's process, which is killed if the supervisor dies so that it never runs unsupervised. */
static _Noreturn void command_exec(pid_t supervisor, const struct supervisor_command *command,
                                   const sigset_t *mask)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != supervisor) {
        _exit(NOT_EXECUTABLE);
    }
    (void)sigprocmask(SIG_SETMASK, mask, NULL);
    (void)dup2(command->input, STDIN_FILENO);
    if (command->output != 0) {
        (void)dup2(command->output, STDOUT_FILENO);
    }
    if (command->stop_signal != 0) { /* a shell's background job ignores SIGINT and SIGQUIT */
        (void)sigaction(command->stop_signal, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    }
    for (int fd = STDERR_FILENO + 1; fd < OWN_FDS_MAX; fd++) {
        if (is_hidden[fd] && is_socket(fd)) {
            (void)close(fd);
        }
    }
    (void)execvpe(command->argv[0], command->argv,
                  command->environment != NULL ? command->environment : environ);
    const int error = errno;
    (void)fprintf(stderr, "raftkv: %s: %s: %s\n", command->what, command->argv[0], strerror(error));
    _exit(error == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static int status_of(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void ended_take(struct watch *watch)
{
    struct signalfd_siginfo info;
    int status = 0;

    watch->scan_ms = 0;
    (void)!read(watch->ends, &info, sizeof(info));
    for (pid_t pid = waitpid(-1, &status, WNOHANG); pid > 0; pid = waitpid(-1, &status, WNOHANG)) {
        if (pid == watch->descendants.first) {
            watch->has_ended = true;
            watch->report.status = status_of(status);
            witness_stop(&watch->witness);
            watch->descendants.helper = 0;
        }
    }
}

static void signal_all(struct watch *watch, int signal)
{
    if (signal == SIGTERM && !watch->descendants.is_closed) {
        descendants_close(&watch->descendants);
    }
    (void)descendants_signal(&watch->descendants, signal);
    watch->descendants.spared_group = 0;
    if (signal == SIGTERM) { /* a stopped process must be resumed to handle it */
        (void)descendants_signal(&watch->descendants, SIGCONT);
    }
}

static void command_stop(struct watch *watch)
{
    if (!watch->descendants.is_closed) {
        descendants_close(&watch->descendants);
    }
    watch->is_stopping = true;
    descendants_signal_one(&watch->descendants, watch->descendants.first,
                           watch->command->stop_signal);
    (void)kill(watch->descendants.first, SIGCONT);
}

/* Many programs take a second signal as the order to quit without cleaning up. */
static void signal_pass(struct watch *watch, const struct supervisor_order *order)
{
    struct descendants *descendants = &watch->descendants;
    const bool is_witnessed = order->is_forwarded && witness_take(&watch->witness, order->signal);

    descendants->helper = watch->witness.pid;
    descendants->spared_group = is_witnessed || order->is_typed ? getpgrp() : 0;
    if (order->is_for_command) {
        descendants_signal_one(descendants, descendants->first, order->signal);
    } else {
        signal_all(watch, order->signal);
    }
    descendants->spared_group = 0;
}

static void order_take(struct watch *watch, const struct supervisor_order *order)
{
    if (order->signal != 0 && watch->has_ended) {
        if (!order->is_for_command || watch->command->leftovers != SUPERVISOR_AWAIT) {
            signal_all(watch, SIGTERM); /* background processes may ignore other signals */
        }
    } else if (order->signal == SIGTERM && watch->command->stop_signal != 0) {
        command_stop(watch);
    } else if (order->signal != 0) {
        signal_pass(watch, order);
    }
    if (!watch->report.was_cut) {
        watch->order = *order;
    } else if (order->kill_ms < watch->order.kill_ms) {
        watch->order.kill_ms = order->kill_ms;
    }
}

/* raftkv has exited and can no longer renew a lock, so terminate the command. */
static void orders_end(struct watch *watch)
{
    const uint64_t now_ms = rk_boottime_ms();

    (void)close(watch->line);
    watch->line = -1;
    order_take(watch, &(struct supervisor_order){
                          .term_ms = now_ms,
                          .kill_ms = rk_min_u64(watch->order.kill_ms, now_ms + ORPHAN_MS)});
}

static void orders_read(struct watch *watch)
{
    struct supervisor_order order;
    const ssize_t size = recv(watch->line, &order, sizeof(order), MSG_DONTWAIT);

    if (size == (ssize_t)sizeof(order)) {
        order_take(watch, &order);
    } else if (size >= 0 || errno != EAGAIN) {
        orders_end(watch);
    }
}

static void deadlines_keep(struct watch *watch)
{
    const uint64_t now_ms = rk_boottime_ms();
    const bool is_late = now_ms >= watch->order.term_ms;

    if (now_ms >= watch->order.kill_ms) {
        watch->report.was_cut = watch->report.was_cut || is_late;
        (void)descendants_signal(&watch->descendants, SIGKILL);
    } else if (is_late && !watch->report.was_cut) {
        watch->report.was_cut = true;
        signal_all(watch, SIGTERM);
    }
}

/* Returns the next wakeup time. Polls after the command has exited and while killing, because there is no
 * notification when a descendant daemonizes or forks. */
static uint64_t due_ms(struct watch *watch)
{
    const struct supervisor_order *order = &watch->order;
    const uint64_t now_ms = rk_boottime_ms();
    const bool is_killing = now_ms >= order->kill_ms;
    const uint64_t due_ms =
        watch->report.was_cut ? order->kill_ms : rk_min_u64(order->term_ms, order->kill_ms);

    if (!watch->has_ended && !is_killing) {
        return due_ms;
    }
    watch->scan_ms = rk_min_u64(watch->scan_ms == 0 ? SCAN_MIN_MS : 2 * watch->scan_ms, WAIT_MS);
    return is_killing ? now_ms + watch->scan_ms : rk_min_u64(due_ms, now_ms + watch->scan_ms);
}

/* Tells the user why raftkv keeps running after the command has exited. */
static void wait_notice_print(struct watch *watch)
{
    if (watch->command->leftovers == SUPERVISOR_AWAIT && watch->has_ended && !watch->has_printed &&
        watch->scan_ms == WAIT_MS) {
        watch->has_printed = true;
        (void)fprintf(stderr,
                      "raftkv: lock: %s has exited; the lock is held until its remaining child "
                      "processes exit\n",
                      watch->command->argv[0]);
    }
}

static void events_await(struct watch *watch)
{
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t until_ms = due_ms(watch);
    const uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    struct pollfd news[] = {{.fd = watch->ends, .events = POLLIN},
                            {.fd = watch->line, .events = POLLIN}};

    (void)poll(news, 2, left_ms > WAIT_MS ? WAIT_MS : (int)left_ms);
    if (news[0].revents != 0) {
        ended_take(watch);
    }
    if (news[1].revents != 0) {
        orders_read(watch);
    }
}

/* Sets the deadlines for SUPERVISOR_END, unless the descendants already have them. */
static void leftovers_limit(struct watch *watch)
{
    if (watch->has_ended && watch->command->leftovers == SUPERVISOR_END &&
        watch->order.kill_ms == UINT64_MAX) {
        watch->order.term_ms = rk_boottime_ms() + LEFTOVER_MS;
        watch->order.kill_ms = watch->order.term_ms + ORPHAN_MS;
    } else if (watch->has_ended && watch->is_stopping && watch->order.term_ms == UINT64_MAX) {
        watch->order.term_ms = rk_boottime_ms() + LEFTOVER_MS;
    }
}

static bool awaits_leftovers(struct watch *watch)
{
    const bool may_stay =
        watch->command->leftovers == SUPERVISOR_LEAVE && watch->order.kill_ms == UINT64_MAX;

    return !may_stay && descendants_signal(&watch->descendants, 0) > 0;
}

/* Whoever reads raftkv's output, or waits for a file lock that it has inherited, must not wait for the supervisor too. */
static void descriptors_drop(void)
{
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    for (int fd = 0; null >= 0 && fd <= STDERR_FILENO; fd++) {
        (void)dup2(null, fd);
    }
    for (int fd = STDERR_FILENO + 1; fd < OWN_FDS_MAX; fd++) {
        (void)close(fd);
    }
}

static _Noreturn void supervisor_run(struct watch *watch)
{
    while (!watch->has_ended || awaits_leftovers(watch)) {
        leftovers_limit(watch);
        deadlines_keep(watch);
        events_await(watch);
        wait_notice_print(watch);
    }
    watch->report.was_refused = watch->descendants.was_refused;
    if (send(watch->line, &watch->report, sizeof(watch->report), MSG_NOSIGNAL) < 0 &&
        watch->command->on_orphaned != NULL) {
        descriptors_drop();
        watch->command->on_orphaned(watch->command->context);
    }
    _exit(0);
}

/* The supervisor does not exec, so it would keep raftkv's addresses bound and its connections open. */
static void inherited_sockets_close(const struct watch *watch)
{
    for (int fd = STDERR_FILENO + 1; fd < OWN_FDS_MAX; fd++) {
        if (fd != watch->line && is_socket(fd)) {
            (void)close(fd);
        }
    }
}

/* Termination signals stay blocked, because raftkv handles them. Job-control stops are blocked too: the
 * supervisor must keep enforcing deadlines for descendants outside the stopped process group. */
static _Noreturn void supervisor_begin(struct watch *watch, const sigset_t *mask)
{
    const struct sigaction by_default = {.sa_handler = SIG_DFL};
    static const int taken[] = {SIGCHLD, SIGTSTP, SIGTTIN, SIGTTOU};
    const pid_t supervisor = getpid();
    sigset_t ends;

    (void)prctl(PR_SET_NAME, "raftkv-guard");
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    (void)sigaction(SIGCHLD, &by_default, NULL);
    (void)sigemptyset(&ends);
    for (size_t i = 0; i < RK_COUNT_OF(taken); i++) {
        (void)sigaddset(&ends, taken[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &ends, NULL);
    watch->ends = signalfd(-1, &ends, SFD_CLOEXEC | SFD_NONBLOCK);
    watch->descendants.first = watch->ends >= 0 ? fork() : -1;
    if (watch->descendants.first == 0) {
        command_exec(supervisor, watch->command, mask);
    }
    if (watch->descendants.first < 0) {
        (void)fprintf(stderr, "raftkv: %s: cannot create a process for %s: %s\n",
                      watch->command->what, watch->command->argv[0], strerror(errno));
        watch->has_ended = true;
        watch->report.status = NOT_EXECUTABLE;
    }
    inherited_sockets_close(watch);
    if (watch->command->forwards_signals && !watch->has_ended) {
        witness_start(&watch->witness);
        watch->descendants.helper = watch->witness.pid;
    }
    supervisor_run(watch);
}

/* --- the raftkv process --- */

void supervisor_hide_later_sockets(void)
{
    for (int fd = STDERR_FILENO + 1; fd < OWN_FDS_MAX; fd++) {
        is_hidden[fd] = !is_socket(fd);
    }
}

enum rk_status supervisor_start(struct supervisor *supervisor,
                                const struct supervisor_command *command, const sigset_t *mask,
                                const struct supervisor_order *order)
{
    int line[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, line) != 0) {
        return RK_IO;
    }
    *supervisor = (struct supervisor){.pid = fork(), .line = line[0]};
    if (supervisor->pid == 0) {
        struct watch watch = {.line = line[1],
                              .order = *order,
                              .descendants.what = command->what,
                              .command = command};
        (void)close(line[0]);
        supervisor_begin(&watch, mask);
    }
    (void)close(line[1]);
    if (supervisor->pid < 0) {
        (void)close(line[0]);
        return RK_IO;
    }
    return RK_OK;
}

void supervisor_send(const struct supervisor *supervisor, const struct supervisor_order *order)
{
    (void)send(supervisor->line, order, sizeof(*order), MSG_NOSIGNAL | MSG_DONTWAIT);
}

bool supervisor_has_ended(const struct supervisor *supervisor)
{
    struct pollfd news = {.fd = supervisor->line, .events = POLLIN};

    return poll(&news, 1, 0) > 0;
}

enum rk_status supervisor_end(struct supervisor *supervisor, struct supervisor_report *ret)
{
    ssize_t size = 0;

    do { /* if the supervisor left orders unread, ECONNRESET precedes its report */
        size = recv(supervisor->line, ret, sizeof(*ret), 0);
    } while (size < 0 && errno == ECONNRESET);
    (void)close(supervisor->line);
    (void)waitpid(supervisor->pid, NULL, 0);
    return size == (ssize_t)sizeof(*ret) ? RK_OK : RK_UNKNOWN;
}
