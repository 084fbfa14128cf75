#include "cli/process/staged_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "storage/files.h"

bool staged_file_open(struct staged_file *staged, const char *target)
{
    const char *slash = strrchr(target, '/');
    const char *name = slash != NULL ? slash + 1 : target;
    const int size = snprintf(staged->path, sizeof(staged->path), "%.*s.XXXXXX%s",
                              (int)(name - target), target, name);

    errno = ENAMETOOLONG;
    const int fd = size < PATH_MAX ? mkostemps(staged->path, (int)strlen(name), O_CLOEXEC) : -1;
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
    if (rename(staged->path, staged->target) != 0) {
        staged_file_discard(staged);
        return false;
    }
    staged->path[0] = '\0';
    return files_sync_directory_of(staged->target);
}

void staged_file_discard(struct staged_file *staged)
{
    const int error = errno;

    if (staged->path[0] != '\0') {
        (void)unlink(staged->path);
        staged->path[0] = '\0';
    }
    errno = error;
}
