/* freeze_text.h -- describes the freeze of an app. cmd_app_freeze.c implements it.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_FREEZE_TEXT_H
#define RK_CLI_APP_FREEZE_TEXT_H

#include "cli/reply.h"

/* Appends "frozen by WHO since TIME[ until TIME]: REASON" for the field Freeze of an app. The text is safe to print. */
void freeze_describe(const json_t *freeze, struct rk_buf *out);

#endif
