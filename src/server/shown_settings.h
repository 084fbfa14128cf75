/* shown_settings.h -- renders a node's settings for a bug report. Thread: any. */
#ifndef RK_SERVER_SHOWN_SETTINGS_H
#define RK_SERVER_SHOWN_SETTINGS_H

#include "base/text/json_write.h"

/* Writes an object with every setting in `options`, a struct options. Numbers, choices, names and addresses have their
 * values. Tokens, paths and lists read only "(set)" or "", since any text may have been put there. */
void shown_settings_render(const void *options, struct rk_json *json);

#endif
