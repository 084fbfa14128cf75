/* definition_files.h -- loads the service and check definitions in the files and directories given by --file.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SERVICE_DEFINITION_FILES_H
#define RK_CLI_SERVICE_DEFINITION_FILES_H

#include "cli/cli.h"
#include "cli/service/definition.h"

/* Fills the empty `ret`. If an ID is defined more than once, only the last definition remains. A check that names
 * one of the loaded services is moved into that service, unless the check has a token of its own.
 * Returns false if a file is unreadable or invalid, or if there are no definitions. The errors are then on
 * cli->err. */
bool definition_files_load(const struct cli *cli, const struct args_list *paths,
                           struct definitions *ret);

/* Whether `name` ends with .json or .hcl and is an existing file. */
bool definition_file_exists(const char *name);

#endif
