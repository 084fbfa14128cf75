#include "support/test_dir.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"

void test_dir_make(char path[TEST_DIR_SIZE])
{
    const char *parent = getenv("TMPDIR");

    (void)snprintf(path, TEST_DIR_SIZE, "%s/raftkv-test-XXXXXX", parent == NULL ? "/tmp" : parent);
    RK_ASSERT(mkdtemp(path) != NULL);
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    (void)place;
    return remove(path);
}

void test_dir_remove(const char *path)
{
    RK_ASSERT(nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0);
}

const char *test_dir_path(const char *path, const char *name)
{
    static char joined[2 * TEST_DIR_SIZE];
    (void)snprintf(joined, sizeof(joined), "%s/%s", path, name);
    return joined;
}
