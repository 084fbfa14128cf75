/* test_dir.h -- temporary directories for tests. */
#ifndef RK_TESTS_SUPPORT_TEST_DIR_H
#define RK_TESTS_SUPPORT_TEST_DIR_H

enum { TEST_DIR_SIZE = 512 };

/* Creates an empty directory under TMPDIR and stores its name in `path`. */
void test_dir_make(char path[TEST_DIR_SIZE]);

/* Removes the directory and everything in it. */
void test_dir_remove(const char *path);

/* Returns "path/name" in a buffer that the next call overwrites. */
const char *test_dir_path(const char *path, const char *name);

#endif
