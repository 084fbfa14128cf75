#include "cli/boot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/net/network.h"

struct boot boot_read(void)
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    const int trial = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct stat network = {.st_ino = 0};
    struct boot boot = {.cookie = ""};
    uint64_t cookie = 0;
    socklen_t size = sizeof(cookie);
    char id[40] = "";

    if (file != NULL) {
        id[fread(id, 1, sizeof(id) - 1, file)] = '\0';
        id[strcspn(id, "\n")] = '\0';
        (void)fclose(file);
    }
    (void)stat("/proc/self/ns/net", &network);
    (void)snprintf(boot.id, sizeof(boot.id), "boot %s, network %" PRIu64 ".", id,
                   (uint64_t)network.st_ino);
    if (trial >= 0) {
        if (getsockopt(trial, SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &size) == 0) {
            (void)snprintf(boot.cookie, sizeof(boot.cookie), " cookie %" PRIu64 ".", cookie);
        }
        (void)close(trial);
    }
    return boot;
}

bool boot_is_in(struct boot boot, const char *notes)
{
    const char *id = strstr(notes, boot.id);
    const char *cookie = id != NULL ? id + strlen(boot.id) : NULL;

    return cookie != NULL &&
           (*cookie == '\0' || boot.cookie[0] == '\0' || strcmp(cookie, boot.cookie) == 0);
}

bool boot_is_via(const char *address, const char *notes)
{
    char via[sizeof(" via , ") + RK_IP_TEXT_SIZE];

    (void)snprintf(via, sizeof(via), " via %s, ", address);
    return strstr(notes, via) != NULL;
}
