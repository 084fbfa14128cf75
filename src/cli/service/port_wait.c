#include "cli/service/port_wait.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

struct port_wait port_wait_begin(const struct args *args)
{
    const char *text = getenv("RAFTKV_PORT_WAIT");
    uint64_t seconds = 0;

    if (text == NULL || rk_parse_u64(text, &seconds) != RK_OK || seconds > UINT32_MAX) {
        seconds = DEFAULT_S;
    }
    const bool waits = seconds > 0 && args->port != 0 && args->checks.count == 0 &&
                       access("/proc/self/net/tcp", R_OK) == 0;
    return (struct port_wait){.port = args->port,
                              .until_ms = waits ? rk_boottime_ms() + seconds * 1000 : 0};
}

bool port_wait_is_over(struct port_wait *wait, const struct cli *cli)
{
    static const char *const tables[] = {"/proc/self/net/tcp", "/proc/self/net/tcp6",
                                         "/proc/self/net/udp", "/proc/self/net/udp6"};

    for (size_t i = 0; wait->until_ms != 0 && i < sizeof(tables) / sizeof(tables[0]); i++) {
        wait->until_ms = table_has(tables[i], wait->port) ? 0 : wait->until_ms;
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
