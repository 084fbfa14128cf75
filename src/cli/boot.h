/* boot.h -- identifies this boot of this machine, and reads and writes the notes of a proxy's check, which name one.
 *
 * The notes are "LOCAL via SOURCE, boot ID, network INODE. cookie COOKIE.". Proxies of other releases compare these bytes.
 *
 * Thread: any. */
#ifndef RK_CLI_BOOT_H
#define RK_CLI_BOOT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/net/network.h"

enum { BOOT_TEXT_SIZE = 112, BOOT_NOTES_SIZE = 256 };

/* Containers share the boot ID, and differ in their network namespace. Linux gives a new namespace the inode of one that has
 * ended, but never its cookie. */
struct boot {
    bool is_known;
    char id[40];
    uint64_t inode;
    uint64_t cookie; /* 0 if the kernel has no SO_NETNS_COOKIE */
};

struct boot_notes {
    char local[RK_IP_TEXT_SIZE];  /* the address from which the proxy connects */
    char source[RK_IP_TEXT_SIZE]; /* the one that the members see */
    struct boot boot;
};

struct boot boot_read(void);
/* If either lacks a cookie, the inode decides. An unknown boot equals none. */
bool boot_equal(struct boot a, struct boot b);
/* Writes the part of the notes that follows the addresses, and returns `ret`. */
const char *boot_format(struct boot boot, char ret[BOOT_TEXT_SIZE]);

/* Anybody who may register the check can write its notes. From the first part that does not fit, the result is zero. */
struct boot_notes boot_notes_parse(const char *text);
void boot_notes_format(const struct boot_notes *notes, char ret[BOOT_NOTES_SIZE]);

#endif
