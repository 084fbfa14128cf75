#include "cli/boot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/parse.h"

struct boot boot_read(void)
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    const int trial = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct stat network = {.st_ino = 0};
    struct boot boot = {.is_known = true};
    socklen_t size = sizeof(boot.cookie);

    if (file != NULL) {
        boot.id[fread(boot.id, 1, sizeof(boot.id) - 1, file)] = '\0';
        boot.id[strcspn(boot.id, "\n")] = '\0';
        (void)fclose(file);
    }
    (void)stat("/proc/self/ns/net", &network);
    boot.inode = network.st_ino;
    if (trial >= 0) {
        (void)getsockopt(trial, SOL_SOCKET, SO_NETNS_COOKIE, &boot.cookie, &size);
        (void)close(trial);
    }
    return boot;
}

bool boot_equal(struct boot a, struct boot b)
{
    return a.is_known && b.is_known && strcmp(a.id, b.id) == 0 && a.inode == b.inode &&
           (a.cookie == 0 || b.cookie == 0 || a.cookie == b.cookie);
}

const char *boot_format(struct boot boot, char ret[BOOT_TEXT_SIZE])
{
    const int size =
        snprintf(ret, BOOT_TEXT_SIZE, "boot %s, network %" PRIu64 ".", boot.id, boot.inode);

    if (boot.cookie != 0) {
        (void)snprintf(ret + size, BOOT_TEXT_SIZE - (size_t)size, " cookie %" PRIu64 ".",
                       boot.cookie);
    }
    return ret;
}

/* Consumes `before`, a field and `after`. */
static bool field_take(const char **rest, const char *before, const char *after, char *ret,
                       size_t size)
{
    const char *field = strncmp(*rest, before, strlen(before)) == 0 ? *rest + strlen(before) : NULL;
    const char *end = field != NULL ? strstr(field, after) : NULL;

    if (end == NULL || (size_t)(end - field) >= size) {
        return false;
    }
    (void)snprintf(ret, size, "%.*s", (int)(end - field), field);
    *rest = end + strlen(after);
    return true;
}

static bool number_take(const char **rest, const char *before, uint64_t *ret)
{
    char digits[24];

    return field_take(rest, before, ".", digits, sizeof(digits)) &&
           rk_parse_u64(digits, ret) == RK_OK;
}

struct boot_notes boot_notes_parse(const char *text)
{
    struct boot_notes notes = {.local = ""};
    struct boot boot = {.is_known = true};

    if (field_take(&text, "", " via ", notes.local, sizeof(notes.local)) &&
        field_take(&text, "", ", ", notes.source, sizeof(notes.source)) &&
        field_take(&text, "boot ", ",", boot.id, sizeof(boot.id)) &&
        number_take(&text, " network ", &boot.inode) &&
        (*text == '\0' || number_take(&text, " cookie ", &boot.cookie)) && *text == '\0') {
        notes.boot = boot;
    }
    return notes;
}

void boot_notes_format(const struct boot_notes *notes, char ret[BOOT_NOTES_SIZE])
{
    char boot[BOOT_TEXT_SIZE];

    (void)snprintf(ret, BOOT_NOTES_SIZE, "%s via %s, %s", notes->local, notes->source,
                   boot_format(notes->boot, boot));
}
