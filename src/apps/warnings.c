#include "apps/warnings.h"

#include <stdio.h>

#include "base/equal.h"
#include "schema/report.h"

enum { KEY_EXCERPT_SIZE = 160, PLACE_SIZE = KEY_EXCERPT_SIZE + 32 };

void app_warnings_done(struct app_warnings *warnings)
{
    arena_done(&warnings->arena);
    *warnings = (struct app_warnings){.count = 0};
}

static uint32_t matches_count(const struct app_warnings *warnings, const struct app_warning *wanted,
                              bool compares_lines)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < warnings->count; i++) {
        const struct app_warning *item = &warnings->items[i];
        if ((!compares_lines || item->place.line == wanted->place.line) &&
            rk_bytes_equal(item->place.key, wanted->place.key) &&
            strcmp(item->message, wanted->message) == 0) {
            count++;
        }
    }
    return count;
}

void app_warnings_add(struct app_warnings *warnings, struct app_warning warning)
{
    struct arena *arena = &warnings->arena;
    const size_t size = strlen(warning.message) + 1;

    if (warnings->count == APP_WARNINGS_MAX) {
        warnings->is_incomplete = true;
        return;
    }
    if (matches_count(warnings, &warning, true) > 0) {
        return;
    }
    if (warnings->items == NULL) {
        warnings->items = arena_alloc(arena, APP_WARNINGS_MAX * sizeof(warning));
    }
    warning.place.key = arena_copy(arena, warning.place.key);
    warning.other.key = arena_copy(arena, warning.other.key);
    warning.message = memcpy(arena_alloc(arena, size), warning.message, size);
    warnings->items[warnings->count++] = warning;
}

/* If a key has a message more often than before, any of the lines may be the new one, so all are kept. */
void app_warnings_subtract(struct app_warnings *warnings, const struct app_warnings *before)
{
    const uint32_t count = warnings->count;
    bool is_new[APP_WARNINGS_MAX];

    for (uint32_t i = 0; i < count; i++) {
        const struct app_warning *item = &warnings->items[i];
        is_new[i] = matches_count(warnings, item, false) > matches_count(before, item, false);
    }
    warnings->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (is_new[i]) {
            warnings->items[warnings->count++] = warnings->items[i];
        }
    }
    warnings->is_incomplete &= warnings->count > 0;
}

static void place_format(struct app_place place, const char *separator, char ret[PLACE_SIZE])
{
    ret[0] = '\0';
    report_append_printable(ret, KEY_EXCERPT_SIZE, place.key);
    if (place.line > 0) {
        const size_t size = strlen(ret);
        (void)snprintf(ret + size, PLACE_SIZE - size, "%s line %u", separator, place.line);
    }
}

bool app_warnings_line(const struct app_warnings *warnings, uint32_t index,
                       char ret[APP_WARNING_SIZE])
{
    const uint32_t count =
        warnings->count < APP_WARNINGS_SHOWN_MAX ? warnings->count : APP_WARNINGS_SHOWN_MAX;
    char place[PLACE_SIZE];
    char other[PLACE_SIZE];

    if (index >= count) {
        (void)snprintf(ret, APP_WARNING_SIZE, "more warnings are omitted");
        return index == count && (warnings->is_incomplete || count < warnings->count);
    }
    const struct app_warning *warning = &warnings->items[index];
    const bool has_other = warning->other.key.size > 0;
    place_format(warning->place, ":", place);
    place_format(warning->other, ",", other);
    (void)snprintf(ret, APP_WARNING_SIZE, "%s%s%s%s%s%s", place, place[0] != '\0' ? ": " : "",
                   warning->message, has_other ? " (see " : "", other, has_other ? ")" : "");
    return true;
}

void app_warnings_render(const struct app_warnings *warnings, struct rk_json *json)
{
    char line[APP_WARNING_SIZE];

    rk_json_member_array_begin(json, "Warnings");
    for (uint32_t i = 0; app_warnings_line(warnings, i, line); i++) {
        rk_json_text(json, line);
    }
    rk_json_array_end(json);
}
