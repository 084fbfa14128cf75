/* simfs.h -- a simulated host's directory, with a model of power failures.
 *
 * Writes stay in the cache until fsync(). After a power failure, a file has any length between its synced
 * and its written size, with 512-byte holes. Creations, renames and unlinks are durable once the directory
 * is synced; until then each survives or not, independently. A failed fsync() drops its pages without
 * writing them, and the next fsync() reports success.
 *
 * simfs_arm() makes a chosen operation fail. In "dead" mode all later operations fail too, which simulates
 * a crash between any two operations. All random choices come from the tape. */
#ifndef RK_TESTS_SIM_NODE_SIMFS_H
#define RK_TESTS_SIM_NODE_SIMFS_H

#include <dirent.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

/* The directory of host N is SIMFS_ROOT/nN. */
#define SIMFS_ROOT "/simulated"

struct simfs; /* one host's file system */
struct simfs_walk;

struct simfs *simfs_new(void);
void simfs_free(struct simfs *files); /* discards all files */

/* Makes the `at`th operation from now (1 is the next) fail with `error`, and with is_dead all later ones
 * too. 0 disarms. */
void simfs_arm(struct simfs *files, uint32_t at, int error, bool is_dead);
bool simfs_has_failed(const struct simfs *files); /* the armed fault has fired */
void simfs_set_full(struct simfs *files, bool is_full);

void simfs_power_lost(struct simfs *files); /* also closes all open files */
uint32_t simfs_open_count(const struct simfs *files);

/* Corrupts one byte of the last durable file, in name order, whose name begins with `prefix`. Returns
 * false if there is none. */
bool simfs_damage(struct simfs *files, const char *prefix);

int simfs_mkdir(const char *path, mode_t mode);
int simfs_open(const char *path, int flags);
int simfs_openat(int fd, const char *name, int flags, ...);
int simfs_close(int fd);
int simfs_stat(const char *path, struct stat *ret);
int simfs_fstat(int fd, struct stat *ret);
ssize_t simfs_write(int fd, const void *data, size_t size);
ssize_t simfs_pread(int fd, void *to, size_t size, off_t offset);
int simfs_fsync(int fd);
int simfs_renameat(int from_fd, const char *from, int to_fd, const char *to);
int simfs_unlinkat(int fd, const char *name, int flags);
struct simfs_walk *simfs_fdopendir(int fd);
struct dirent *simfs_readdir(struct simfs_walk *walk);
int simfs_closedir(struct simfs_walk *walk);

#endif
