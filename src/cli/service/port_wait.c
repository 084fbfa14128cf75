#include "cli/service/port_wait.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text/parse.h"

enum { DEFAULT_S = 30 };

/* A row begins with "0: 0100007F:1F90 00000000:0000 0A". Only a socket without a peer has the remote port 0. */
static bool table_has(const char *path, uint64_t port)
{
    FILE *file = fopen(path, "re");
    const bool is_tcp = strstr(path, "tcp") != NULL;
    bool is_found = false;
    char local[24];
    char row[256];

    if (file == NULL) {
        return false;
    }
    (void)snprintf(local, sizeof(local), ":%04X 00000000", (unsigned)port);
    for (uint32_t i = 0; !is_found && fgets(row, sizeof(row), file) != NULL; i++) {
        if (strstr(row, ":0000 ") != NULL) {
            is_found = strstr(row, local) != NULL;
        } else if (is_tcp && i > 0) {
            break; /* the listeners come first, and there may be very many connections */
        }
    }
    (void)fclose(file);
    return is_found;
}

/* Only an address of this machine can be bound. A name that does not resolve here is not known to be one. */
static bool is_here(const char *address)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct addrinfo *found = NULL;
    bool is_bound = address == NULL || address[0] == '\0';

    if (is_bound || getaddrinfo(address, NULL, &hints, &found) != 0) {
        return is_bound;
    }
    for (const struct addrinfo *it = found; it != NULL && !is_bound; it = it->ai_next) {
        const int trial = socket(it->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (trial >= 0) {
            is_bound = bind(trial, it->ai_addr, it->ai_addrlen) == 0;
            (void)close(trial);
        }
    }
    freeaddrinfo(found);
    return is_bound;
}

struct port_wait port_wait_begin(const struct args *args)
{
    const char *text = getenv("RAFTKV_PORT_WAIT");
    uint64_t seconds = 0;
    const bool is_set =
        text != NULL && rk_parse_u64(text, &seconds) == RK_OK && seconds <= UINT32_MAX;

    seconds = is_set ? seconds : DEFAULT_S;
    const bool waits = seconds > 0 && args->port != 0 && args->checks.count == 0 &&
                       access("/proc/self/net/tcp", R_OK) == 0 &&
                       (is_set || is_here(args->address));
    return (struct port_wait){.port = args->port,
                              .until_ms = waits ? rk_boottime_ms() + seconds * 1000 : 0};
}

bool port_wait_is_open(uint64_t port)
{
    static const char *const tables[] = {"/proc/self/net/tcp", "/proc/self/net/tcp6",
                                         "/proc/self/net/udp", "/proc/self/net/udp6"};

    for (size_t i = 0; i < RK_COUNT_OF(tables); i++) {
        if (table_has(tables[i], port)) {
            return true;
        }
    }
    return access(tables[0], R_OK) != 0;
}

bool port_wait_is_over(struct port_wait *wait, const struct cli *cli)
{
    if (wait->until_ms != 0 && port_wait_is_open(wait->port)) {
        wait->until_ms = 0;
    }
    if (wait->until_ms != 0 && rk_boottime_ms() >= wait->until_ms) {
        cli_note(cli,
                 "warning: nothing listens on port %u here, but the instance is now offered to "
                 "callers; pass --check, or set RAFTKV_PORT_WAIT",
                 (unsigned)wait->port);
        wait->until_ms = 0;
    }
    return wait->until_ms == 0;
}
