#include "cli/app/run/worker.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "cli/service/registration.h"

enum { WORKERS_MAX = 10000 };

static unsigned name_hash(const char *name)
{
    return rk_crc32c(0, (const uint8_t *)name, strlen(name));
}

/* The lock is an abstract socket address, which needs no writable directory. Where such sockets are forbidden, every number
 * seems free, and the workers separate after a takeover instead. */
static bool number_lock(const struct worker *worker, const char *node,
                        const struct version *version)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    (void)snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1,
                   "raftkv-worker/%08x/%08x/%08x/%u", name_hash(version->cluster), name_hash(node),
                   name_hash(version->service), (unsigned)worker->number);
    return worker->lock < 0 ||
           bind(worker->lock, (const struct sockaddr *)&address, sizeof(address)) == 0 ||
           errno != EADDRINUSE;
}

void worker_claim(struct worker *worker, struct instance *instance, const struct version *version)
{
    const struct args *args = instance->args;

    if (args->port != 0 || args->id != NULL || worker->number == WORKERS_MAX) {
        return;
    }
    worker_release(worker);
    worker->lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    do {
        worker->number++;
    } while (!number_lock(worker, registration_node(args), version) &&
             worker->number < WORKERS_MAX);
    if (worker->number > 1 && instance_set_number(instance, version->service, worker->number)) {
        cli_note(instance->call.cli, "another worker runs on this node, so this one is %s",
                 instance->id);
    }
}

void worker_release(struct worker *worker)
{
    if (worker->lock > 0) {
        (void)close(worker->lock);
    }
    worker->lock = 0;
}
