/* simfs_seam.h -- force-included (-include) into files of src/storage to redirect their file system calls
 * to simfs.h. Paths outside SIMFS_ROOT still reach the real file system. */
#ifndef RK_TESTS_SIM_NODE_SIMFS_SEAM_H
#define RK_TESTS_SIM_NODE_SIMFS_SEAM_H

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sim/node/simfs.h"

#define mkdir(path, mode)                  simfs_mkdir(path, mode)
#define open(path, flags)                  simfs_open(path, flags)
#define openat                             simfs_openat
#define close(fd)                          simfs_close(fd)
#define stat(path, status)                 simfs_stat(path, status)
#define fstat(fd, status)                  simfs_fstat(fd, status)
#define write(fd, data, size)              simfs_write(fd, data, size)
#define pread(fd, data, size, offset)      simfs_pread(fd, data, size, offset)
#define fsync(fd)                          simfs_fsync(fd)
#define fdatasync(fd)                      simfs_fsync(fd)
#define renameat(from_fd, from, to_fd, to) simfs_renameat(from_fd, from, to_fd, to)
#define unlinkat(fd, name, flags)          simfs_unlinkat(fd, name, flags)
#define DIR                                struct simfs_walk
#define fdopendir(fd)                      simfs_fdopendir(fd)
#define readdir(walk)                      simfs_readdir(walk)
#define closedir(walk)                     simfs_closedir(walk)

#endif
