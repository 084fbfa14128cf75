#include "cli/app/run/staging_folder.h"

#include <errno.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/output.h"
#include "cli/staged_file.h"

enum { OPEN_FOLDERS_MAX = 16 };

static bool create_in(struct staging_folder *folder, const char *parent, size_t parent_size)
{
    errno = ENAMETOOLONG;
    if (snprintf(folder->path, PATH_MAX, "%.*s/.raftkv-XXXXXX", (int)parent_size, parent) >=
            PATH_MAX ||
        mkdtemp(folder->path) == NULL) {
        folder->path[0] = '\0';
        return false;
    }
    return true;
}

/* The files may hold secrets, which should stay on the file system that was chosen for them. */
bool staging_folder_create(struct staging_folder *folder, const char *neighbor)
{
    const char *variable = getenv("TMPDIR");
    const char *temporary = variable != NULL && variable[0] == '/' ? variable : "/tmp";

    return create_in(folder, neighbor, (size_t)(strrchr(neighbor, '/') - neighbor)) ||
           create_in(folder, temporary, strlen(temporary));
}

bool staging_folder_add(const struct staging_folder *folder, const char *name, struct rk_bytes text,
                        char ret_path[PATH_MAX])
{
    struct staged_file staged;

    if (snprintf(ret_path, PATH_MAX, "%s/%s", folder->path, name) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return false;
    }
    for (char *slash = strchr(ret_path + strlen(folder->path) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(ret_path, S_IRWXU) != 0 && errno != EEXIST) {
            return false;
        }
        *slash = '/';
    }
    if (!staged_file_create(&staged, ret_path, S_IRUSR | S_IWUSR)) {
        return false;
    }
    output_bytes(staged.file, text);
    return staged_file_close(&staged);
}

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    (void)remove(path);
    return 0;
}

void staging_folder_remove(struct staging_folder *folder)
{
    if (folder->path[0] != '\0') {
        (void)nftw(folder->path, entry_remove, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
        folder->path[0] = '\0';
    }
}
