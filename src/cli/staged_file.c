#include "cli/staged_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "storage/files.h"

/* Takes over `fd`, the result of opening staged->path. */
static bool stream_open(struct staged_file *staged, const char *target, int fd)
{
    if (fd < 0) {
        staged->path[0] = '\0';
        return false;
    }
    staged->target = target;
    staged->file = fdopen(fd, "w");
    if (staged->file == NULL) {
        (void)close(fd);
        staged_file_discard(staged);
    }
    return staged->file != NULL;
}

bool staged_file_open(struct staged_file *staged, const char *target)
{
    const char *slash = strrchr(target, '/');
    const char *name = slash != NULL ? slash + 1 : target;
    const int size = snprintf(staged->path, sizeof(staged->path), "%.*s.XXXXXX%s",
                              (int)(name - target), target, name);

    errno = ENAMETOOLONG;
    const int fd = size < PATH_MAX ? mkostemps(staged->path, (int)strlen(name), O_CLOEXEC) : -1;
    return stream_open(staged, target, fd);
}

bool staged_file_create(struct staged_file *staged, const char *target, unsigned mode)
{
    (void)snprintf(staged->path, sizeof(staged->path), "%s", target);
    return stream_open(staged, target, open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
}

bool staged_file_close(struct staged_file *staged)
{
    FILE *file = staged->file;
    const bool is_written = fflush(file) == 0 && ferror(file) == 0 && fsync(fileno(file)) == 0;

    staged->file = NULL;
    if (fclose(file) != 0 || !is_written) {
        staged_file_discard(staged);
        return false;
    }
    return true;
}

bool staged_file_commit(struct staged_file *staged)
{
    if (strcmp(staged->path, staged->target) != 0 && rename(staged->path, staged->target) != 0) {
        staged_file_discard(staged);
        return false;
    }
    staged->path[0] = '\0';
    /* A directory that the user may not read, or that is on some network file systems, cannot be synced. */
    return files_sync_directory_of(staged->target) || errno == EACCES || errno == EINVAL;
}

void staged_file_discard(struct staged_file *staged)
{
    const int error = errno;

    if (staged->path[0] != '\0') {
        if (staged->file != NULL) {
            (void)fclose(staged->file);
            staged->file = NULL;
        }
        (void)unlink(staged->path);
        staged->path[0] = '\0';
    }
    errno = error;
}
