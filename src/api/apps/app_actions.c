#include "api/apps/app_actions.h"

#include "api/cluster/log_event.h"
#include "base/equal.h"

/* Finds the newest action on the app, or with `number` the newest that withdrew that version. An earlier app may have had the name. */
static void action_render(struct rk_json *json, const char *member, const struct app_view *view,
                          uint64_t number)
{
    struct journal_cursor cursor;
    struct journal_event event;

    journal_cursor_init(&cursor, view->root->journal, 1U << JOURNAL_RING_APP,
                        (struct journal_place){.index = UINT64_MAX});
    while (journal_cursor_next(&cursor, &event) && event.place.index > view->app.create_index) {
        const bool withdraws =
            event.action == JOURNAL_APP_ABORT ||
            (event.action == JOURNAL_APP_ROLLBACK && event.numbers[0] != event.numbers[1]);
        if (event.action >= JOURNAL_APP_PROMOTE && event.action <= JOURNAL_APP_HOTFIX &&
            (number == 0 || (withdraws && event.numbers[0] == number)) &&
            rk_bytes_equal(event.name, view->app.definition.name)) {
            rk_json_name(json, member);
            log_event_render(json, view->access, &event);
            return;
        }
    }
}

void app_last_action_render(struct rk_json *json, const struct app_view *view)
{
    action_render(json, "LastAction", view, 0);
}

void app_withdrawal_render(struct rk_json *json, const struct app_view *view,
                           const struct sm_app_version *version)
{
    if (version->standing != SM_APP_PROMOTED) {
        action_render(json, "Withdrawal", view, version->number);
    }
}
