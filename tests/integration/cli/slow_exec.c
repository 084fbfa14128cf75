/* A preloaded library that delays the start of raftkv's signal witness, as a busy machine can. Nothing else in raftkv calls
 * execle(). */
#include <poll.h>
#include <string.h>
#include <unistd.h>

int execle(const char *path, const char *arg, ...)
{
    (void)poll(nullptr, 0, 1000);
    return execve(path, (char *[]){strdupa(arg), nullptr}, (char *[]){nullptr});
}
