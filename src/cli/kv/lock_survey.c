#include "cli/kv/lock_survey.h"

#include <string.h>

#include "base/min.h"
#include "cli/kv/lock_slots.h"
#include "cli/output.h"

/* `limit` is the one that the listed key belongs to. */
static void key_count(struct lock_survey *survey, const struct lock *lock, const json_t *entry,
                      uint32_t limit)
{
    const char *holder = reply_text(entry, "Session");
    const uint64_t delay_ms = reply_take_number(entry, "DelayMs");

    if (limit != survey->limit) {
        /* A key without a holder is listed only for its waiters or its lock delay. */
        survey->other_limit = limit;
    } else if (strcmp(holder, lock->session) == 0) {
        survey->is_own = true;
    } else if (*holder != '\0') {
        survey->held_count++;
        reply_take_text(entry, "SessionName", survey->holder, sizeof(survey->holder));
    } else if (delay_ms > 0) {
        survey->delay_ms =
            survey->delayed_count++ > 0 ? rk_min_u64(survey->delay_ms, delay_ms) : delay_ms;
    }
}

static void waiters_count(struct lock_survey *survey, const struct lock *lock, const json_t *entry)
{
    const json_t *waiters = json_object_get(entry, "Waiters");

    for (size_t i = 0; i < json_array_size(waiters); i++) {
        if (strcmp(reply_text(json_array_get(waiters, i), "Session"), lock->session) == 0) {
            break;
        }
        survey->waiters_count++;
    }
}

/* `rest` follows the lock's name in the listed key. */
static void entry_count(struct lock_survey *survey, const struct lock *lock, const json_t *entry,
                        const char *rest)
{
    const size_t folder_size = strlen(LOCK_SLOTS_FOLDER);
    uint32_t number = 0;

    if (*rest == '\0') {
        key_count(survey, lock, entry, 1);
        waiters_count(survey, lock, entry);
    } else if (strcmp(rest, LOCK_SLOTS_FOLDER LOCK_SLOTS_GATE) == 0 && survey->limit > 1) {
        survey->waiters_count += *reply_text(entry, "Session") != '\0';
        waiters_count(survey, lock, entry);
    } else if (strncmp(rest, LOCK_SLOTS_FOLDER, folder_size) == 0) {
        const uint32_t limit = lock_slot_parse(rest + folder_size, &number);
        if (limit > 1) {
            key_count(survey, lock, entry, limit);
        }
    }
}

bool lock_survey(struct lock *lock, uint32_t limit, bool only_slots, struct lock_survey *ret)
{
    const char *name = lock->name + strspn(lock->name, "/");
    const size_t name_size = strlen(name);

    *ret = (struct lock_survey){.limit = limit};
    call_next(&lock->call, "GET", "/v1/locks", NULL);
    url_query(&lock->call.url, "unheld");
    url_parameter(&lock->call.url, "prefix", name);
    if (only_slots && name_size + LOCK_SLOTS_SUFFIX_SIZE <= RK_KEY_SIZE_MAX) {
        rk_buf_append_text(&lock->call.url, LOCK_SLOTS_FOLDER);
    }
    const enum lock_answer answer = lock_send(lock);
    const json_t *entries = call_json(&lock->call);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        const char *key = reply_text(entry, "Key");
        if (strncmp(key, name, name_size) == 0) {
            entry_count(ret, lock, entry, key + name_size);
        }
    }
    return answer != LOCK_UNCLEAR && !lock_is_unauthenticated(lock);
}

/* While a slot is free, those who wait for one are about to get theirs, and it may still be free afterwards. */
bool lock_survey_is_busy(const struct lock_survey *survey)
{
    return !survey->is_own && (survey->held_count + survey->delayed_count >= survey->limit ||
                               (survey->limit == 1 && survey->waiters_count > 0));
}

void lock_survey_print(const struct lock_survey *survey, const struct lock *lock,
                       const char *prefix)
{
    const struct cli *cli = lock->call.cli;
    const char *colon = survey->holder[0] != '\0' ? ": " : "";
    char delay[OUTPUT_DURATION_SIZE];
    char waiters[48] = "";

    output_duration((survey->delay_ms + 999) / 1000, delay);
    if (survey->waiters_count > 0) {
        (void)snprintf(waiters, sizeof(waiters), " (%llu waiting)",
                       (unsigned long long)survey->waiters_count);
    }
    if (survey->delayed_count > 0) {
        cli_note(cli, "%s%s%s has no holder, but its lock delay lasts another %s%s", prefix,
                 survey->limit > 1 ? "a slot of " : "", lock->name, delay, waiters);
    } else if (survey->limit > 1 && survey->held_count > 0) {
        cli_note(cli, "%sother sessions hold %u of the %u slots of %s%s%s%s", prefix,
                 survey->held_count, survey->limit, lock->name, *colon != '\0' ? ", such as " : "",
                 survey->holder, waiters);
    } else if (survey->held_count == 0 && survey->waiters_count > 0) {
        cli_note(cli, "%s%s is about to go to another session%s", prefix, lock->name, waiters);
    } else {
        cli_note(cli, "%sanother session holds %s%s%s%s", prefix, lock->name, colon, survey->holder,
                 *prefix != '\0' ? waiters : "");
    }
}
