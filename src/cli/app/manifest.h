/* manifest.h -- reads the YAML file of `raftkv app apply`. docs/reference/cli/apps.md defines its format.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_MANIFEST_H
#define RK_CLI_APP_MANIFEST_H

#include <jansson.h>

#include "cli/cli.h"

/* Returns an object that maps the name of each app to its definition, in the order of the file, except that an app
 * follows its predecessor. The caller owns it. Returns NULL after it has reported an error. */
json_t *manifest_read(const struct cli *cli, const char *path);

#endif
