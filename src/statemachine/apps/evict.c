/* evict.c -- erases the old versions of an app. */
#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

uint64_t sm_app_stable_before(const struct sm_root *root, struct rk_bytes name, uint64_t number)
{
    struct sm_app_version version = {.number = number};

    while (sm_app_version_before(root, name, version.number, &version)) {
        if (version.standing == SM_APP_PROMOTED) {
            return version.number;
        }
    }
    return 0;
}

void sm_apps_evict(struct sm_apps *apps, struct rk_bytes name, uint8_t keep)
{
    const struct app_status status = sm_app_status_get(apps->rows.root, name);
    const uint64_t previous_number =
        apps->has_guarantees && keep > 0
            ? sm_app_stable_before(APPS_ROOT(apps), name, status.stable_number)
            : 0;
    struct sm_app_version old;

    old.number = status.last_number > keep ? status.last_number - keep + 1 : 0;
    while (sm_app_version_before(APPS_ROOT(apps), name, old.number, &old)) {
        if (old.number != previous_number &&
            !sm_app_version_is_in_use(APPS_ROOT(apps), name, &old)) {
            sm_apps_erase_versions(apps, name, old.number, old.number);
        }
    }
}
