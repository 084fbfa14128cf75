/* shim.h -- shared by the two files of the preloaded shim. shim.c wraps the calls that modify the disk.
 * shim_looks.c wraps read-only calls, which can be made to fail but are not journaled. */
#ifndef RK_TESTS_POWER_SHIM_H
#define RK_TESTS_POWER_SHIM_H

#include <stdbool.h>
#include <stdint.h>

enum { SHIM_NAME_SIZE = 256 };

/* State of a file descriptor. The kernel assigns a descriptor to one thread at a time. */
struct shim_file {
    bool is_ours;    /* below POWER_DIR */
    bool is_ignored; /* below POWER_DIR, but not journaled */
    bool is_directory;
    uint32_t handle;
    char name[SHIM_NAME_SIZE];
};

/* Returns NULL if the file is not below POWER_DIR. */
struct shim_file *shim_file_of(int fd);

/* Stores the path relative to POWER_DIR in `name`. Returns false if it is outside. */
bool shim_name(int at, const char *path, char name[SHIM_NAME_SIZE]);

/* Counts a call. Returns true and sets errno if this call must fail. For a write, it may set *ret_is_short
 * instead; other calls pass NULL. */
bool shim_fails(const char *call, const char *name, bool *ret_is_short);

#endif
