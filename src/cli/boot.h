/* boot.h -- identifies this boot of this machine, as the notes of a proxy's check do. Thread: any. */
#ifndef RK_CLI_BOOT_H
#define RK_CLI_BOOT_H

#include <stdbool.h>

/* Containers share the boot ID, and differ in their network namespace. Linux gives a new namespace the inode of one that has
 * ended, but never its cookie. */
struct boot {
    char id[80];     /* "boot ID, network INODE." */
    char cookie[32]; /* " cookie COOKIE.", or "" if the kernel has no SO_NETNS_COOKIE */
};

struct boot boot_read(void);

/* Whether `notes` end with this boot. If either lacks a cookie, the inode decides. */
bool boot_is_in(struct boot boot, const char *notes);
/* Whether `notes` show that the members saw their proxy at `address`. */
bool boot_is_via(const char *address, const char *notes);

#endif
