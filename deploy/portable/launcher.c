/* launcher.c -- starts the portable program PROGRAM with its own loader and libraries.
 *
 * An executable can name its loader only by an absolute path, and an empty image has no shell for a script. This static
 * program therefore finds the folder. It sets no variables, because the commands that raftkv runs would inherit them. */
#include <err.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#ifndef PROGRAM
#define PROGRAM "raftkv"
#endif

enum { EXIT_CANNOT_RUN = 127 };

static char *path_join(const char *folder, const char *name)
{
    char *path = NULL;

    if (asprintf(&path, "%s/%s", folder, name) < 0) {
        errx(EXIT_CANNOT_RUN, "out of memory");
    }
    return path;
}

int main(int argc, char **argv)
{
    /* Unlike /proc/self/exe, AT_EXECFN is available in a root without /proc. */
    char *self = realpath((const char *)getauxval(AT_EXECFN), NULL);
    if (self == NULL) {
        err(EXIT_CANNOT_RUN, "cannot find the program's folder");
    }
    const char *folder = dirname(self);
    if (strpbrk(folder, ":;") != NULL) {
        errx(EXIT_CANNOT_RUN, "the loader cannot use a path that contains : or ; (%s)", folder);
    }
    char *prefix[] = {
        path_join(folder, "loader/" PROGRAM), "--inhibit-cache", "--argv0",
        path_join(folder, PROGRAM),           "--library-path",  path_join(folder, "lib"),
        path_join(folder, "lib/" PROGRAM)};
    const size_t prefix_count = sizeof prefix / sizeof *prefix;
    char **arguments = calloc(prefix_count + (size_t)argc + 1, sizeof *arguments);
    if (arguments == NULL) {
        errx(EXIT_CANNOT_RUN, "out of memory");
    }
    memcpy(arguments, prefix, sizeof prefix);
    memcpy(arguments + prefix_count, argv + 1, (size_t)argc * sizeof *argv);
    execv(arguments[0], arguments);
    err(EXIT_CANNOT_RUN, "copy the whole folder, not only this file: cannot run %s", arguments[0]);
}
