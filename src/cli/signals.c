#include "cli/signals.h"

#include <stddef.h>
#include <strings.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/array.h"

static const struct {
    const char *name;
    int number;
} known[] = {{"HUP", SIGHUP},   {"INT", SIGINT},   {"QUIT", SIGQUIT},   {"TERM", SIGTERM},
             {"USR1", SIGUSR1}, {"USR2", SIGUSR2}, {"WINCH", SIGWINCH}, {"TSTP", SIGTSTP}};

enum { ENDING_COUNT = 4, WITH_USER_COUNT = 6, NAMED_COUNT = 7, KNOWN_COUNT = RK_COUNT_OF(known) };

int signals_find(const char *name)
{
    const char *bare = strncasecmp(name, "SIG", 3) == 0 ? name + 3 : name;

    for (size_t i = 0; i < NAMED_COUNT; i++) {
        if (strcasecmp(bare, known[i].name) == 0) {
            return known[i].number;
        }
    }
    return 0;
}

static enum rk_status first_take(struct signals *signals, size_t count)
{
    sigset_t taken;

    (void)sigemptyset(&taken);
    for (size_t i = 0; i < count; i++) {
        struct sigaction action;
        /* Respect signals that nohup, or a shell for a background job, has set to be ignored. */
        if (sigaction(known[i].number, NULL, &action) == 0 && action.sa_handler != SIG_IGN) {
            (void)sigaddset(&taken, known[i].number);
        }
    }
    signals->fd = signalfd(-1, &taken, SFD_CLOEXEC | SFD_NONBLOCK);
    if (signals->fd < 0) {
        return RK_IO;
    }
    (void)sigprocmask(SIG_BLOCK, &taken, &signals->before);
    return RK_OK;
}

enum rk_status signals_take(struct signals *signals)
{
    return first_take(signals, ENDING_COUNT);
}

enum rk_status signals_take_with_user(struct signals *signals)
{
    return first_take(signals, WITH_USER_COUNT);
}

enum rk_status signals_take_with_terminal(struct signals *signals)
{
    return first_take(signals, KNOWN_COUNT);
}

void signals_give_back(struct signals *signals)
{
    (void)close(signals->fd);
    (void)sigprocmask(SIG_SETMASK, &signals->before, NULL);
}

/* Terminal signals go to the whole process group, except a hangup, which goes to the session leader. */
static bool is_typed(const struct signalfd_siginfo *info)
{
    const bool is_hangup = info->ssi_signo == SIGHUP && getsid(0) == getpid();

    return info->ssi_code == SI_KERNEL && !is_hangup;
}

int signals_next(const struct signals *signals, bool *ret_is_typed)
{
    struct signalfd_siginfo info;

    if (read(signals->fd, &info, sizeof(info)) != (ssize_t)sizeof(info)) {
        return 0;
    }
    *ret_is_typed = is_typed(&info);
    return (int)info.ssi_signo;
}
