/* source.h -- reads a schema and the local files that it refers to.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SCHEMA_SOURCE_H
#define RK_CLI_SCHEMA_SOURCE_H

#include "cli/cli.h"

/* What is an error, besides an invalid schema. */
enum schema_rigor {
    SCHEMA_LENIENT,
    SCHEMA_NO_TYPOS, /* a misspelled keyword */
    SCHEMA_STRICT,   /* anything that has no effect */
};

/* Checks the schema in the file `path`, or on standard input for "-", and prints its warnings and errors. Puts the text
 * for the server into the empty buffer `ret`. That text is the file itself unless it had to be bundled or minified. */
enum cli_exit schema_source_read(const struct cli *cli, const char *path, enum schema_rigor rigor,
                                 struct rk_buf *ret);

#endif
