/* log_changes.h -- prints the changed lines of a value as one table cell, such as "-pool: 20 +pool: 0".
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_LOG_CHANGES_H
#define RK_CLI_HISTORY_LOG_CHANGES_H

#include <stdio.h>

#include "base/bytes.h"

/* Both values are UTF-8 text. The number and the length of the printed lines are limited. */
void log_changes_print(FILE *file, struct rk_bytes before, struct rk_bytes after);

#endif
