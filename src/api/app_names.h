/* app_names.h -- shows the names of an app's settings to a caller.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APP_NAMES_H
#define RK_API_APP_NAMES_H

#include "api/app_access.h"
#include "apps/paths.h"

enum { APP_NAMES_TEXT_SIZE = 200 };

/* Writes the end of a warning, such as ": a, db.url and 3 more", or nothing if no name fits. */
void app_names_format(const struct app_paths *paths, char text[APP_NAMES_TEXT_SIZE]);
/* Whether the caller may see the names of the settings that are held back. */
bool app_held_is_shown(const struct api_access *access, const struct sm_root *root,
                       const struct sm_app *app);

#endif
