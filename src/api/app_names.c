#include "api/app_names.h"

#include <stdio.h>

void app_names_format(const struct app_paths *paths, char text[APP_NAMES_TEXT_SIZE])
{
    const size_t size_max = APP_NAMES_TEXT_SIZE - sizeof(" and 18446744073709551615 more");
    struct rk_buf names;
    size_t count = 0;
    size_t size = 0;

    rk_buf_init(&names, size_max);
    for (; count < paths->count; count++) {
        rk_buf_append_text(&names, count > 0 ? ", " : ": ");
        app_path_print(&names, paths->at[count].path);
        if (names.overflowed) {
            break;
        }
        size = names.size;
    }
    for (size_t i = 0; i < size; i++) {
        text[i] = (char)(names.data[i] >= ' ' && names.data[i] <= '~' && names.data[i] != ';'
                             ? names.data[i]
                             : '?');
    }
    text[size] = '\0';
    if (count > 0 && count < paths->count) {
        (void)snprintf(text + size, APP_NAMES_TEXT_SIZE - size, " and %zu more",
                       paths->count - count);
    }
    rk_buf_done(&names);
}

/* Until the current definition has been merged, the names may come from the layers of any version. */
bool app_held_is_shown(const struct api_access *access, const struct sm_root *root,
                       const struct sm_app *app)
{
    const bool is_merged = app->fault == SM_APP_OK && !sm_app_hold_postpones(&app->hold) &&
                           app->merged_index >= app->modify_index;
    struct sm_app_version version = {.number = UINT64_MAX};
    bool is_shown = app_access_reads(access, &app->definition.layers);

    while (is_shown &&
           sm_app_version_before(root, app->definition.name, version.number, &version)) {
        is_shown = (is_merged && version.number != app->stable_number &&
                    version.number != app->unpromoted_number) ||
                   app_access_reads(access, &version.layers);
    }
    return is_shown;
}
