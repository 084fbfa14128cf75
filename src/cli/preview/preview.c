#include "cli/preview/preview.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/equal.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/warning.h"

void preview_init(struct preview *preview, const struct cli *cli)
{
    *preview = (struct preview){.cli = cli, .entries = json_object(), .warnings = json_object()};
}

void preview_done(struct preview *preview)
{
    json_decref(preview->entries);
    json_decref(preview->warnings);
}

static bool outcome_is(const json_t *entry, const char *outcome)
{
    return rk_bytes_equal_text(reply_bytes(entry, "Outcome"), outcome);
}

static bool is_broken(const json_t *entry)
{
    return outcome_is(entry, "broken") || outcome_is(entry, "rejected");
}

static void entry_add(struct preview *preview, json_t *app)
{
    static const char *const own_members[] = {"Name", "Instances", "HasPolicy"};
    json_t *change = json_copy(app);
    json_t *own = json_object();

    json_object_del(change, "Warnings");
    if (preview->hides_values) {
        json_object_del(change, "Settings");
        if (reply_bytes(change, "FaultDetail").size > 0) {
            json_object_set_new(change, "FaultDetail",
                                json_string("(hidden; pass --show-secrets)"));
        }
    }
    for (size_t i = 0; i < RK_COUNT_OF(own_members); i++) {
        json_object_set(own, own_members[i], json_object_get(app, own_members[i]));
        json_object_del(change, own_members[i]);
    }
    char *text = json_dumps(change, JSON_COMPACT);
    if (json_object_get(preview->entries, text) == NULL) {
        json_t *entry = json_pack("{s[]}", "Apps");
        json_object_update(entry, change);
        json_object_set_new(preview->entries, text, entry);
    }
    json_array_append_new(json_object_get(json_object_get(preview->entries, text), "Apps"), own);
    free(text);
    json_decref(change);
}

void preview_add(struct preview *preview, json_t *app)
{
    const json_t *warnings = json_object_get(app, "Warnings");

    for (size_t i = 0; i < json_array_size(warnings); i++) {
        json_t *warning = json_array_get(warnings, i);
        json_object_set(preview->warnings, json_string_value(warning), warning);
    }
    preview->broken_count += is_broken(app);
    preview->is_rejected |= outcome_is(app, "rejected");
    preview->needs_confirmation |= reply_is_true(app, "NeedsConfirmation");
    preview->is_partial |= reply_is_true(app, "Partial");
    /* A partial preview cannot prove that nothing changes, and a held setting may be why nothing does. */
    if (!outcome_is(app, "unchanged") || reply_is_true(app, "Partial") ||
        json_array_size(json_object_get(app, "HeldBack")) > 0) {
        entry_add(preview, app);
    }
}

/* -- text -- */

static void app_print(FILE *file, const json_t *app)
{
    const unsigned long long count = reply_take_number(app, "Instances");

    fputs("App ", file);
    output_escaped(file, reply_bytes(app, "Name"));
    if (json_object_get(app, "Instances") != NULL) {
        fprintf(file, " (%llu instance%s, %s)", count, count == 1 ? "" : "s",
                reply_is_true(app, "HasPolicy") ? "rollout policy" : "no rollout policy");
    }
    fputc('\n', file);
}

static void setting_print(FILE *file, const json_t *setting)
{
    const struct rk_bytes before = reply_bytes(setting, "Before");
    const struct rk_bytes after = reply_bytes(setting, "After");

    fputs(before.size == 0 ? "  + " : after.size == 0 ? "  - " : "  ~ ", file);
    output_escaped(file, reply_bytes(setting, "Path"));
    fputs(": ", file);
    output_escaped(file, before);
    fputs(before.size > 0 && after.size > 0 ? " -> " : "", file);
    output_escaped(file, after);
    fputc('\n', file);
}

static void outcome_print(FILE *file, const json_t *entry)
{
    static const struct {
        const char *outcome;
        const char *text;
    } texts[] = {
        {"unchanged", "No setting changes."},      {"changed", "The app would get a new version."},
        {"repaired", "Would be repaired."},        {"broken", "Would break: "},
        {"rejected", "Would reject the change: "}, {"still-broken", "Would stay broken: "},
    };

    if (outcome_is(entry, "changed") && json_array_size(json_object_get(entry, "Settings")) > 0) {
        return;
    }
    for (size_t i = 0; i < RK_COUNT_OF(texts); i++) {
        if (outcome_is(entry, texts[i].outcome)) {
            fprintf(file, "  %s", texts[i].text);
            output_escaped(file, reply_bytes(entry, "FaultDetail"));
            fputc('\n', file);
        }
    }
}

static void names_print(FILE *file, const char *label, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        fputs(i == 0 ? label : ", ", file);
        output_escaped(file, rk_bytes_of(json_string_value(json_array_get(names, i))));
    }
    fputs(json_array_size(names) > 0 ? "\n" : "", file);
}

static void entry_print(FILE *file, const json_t *entry)
{
    const json_t *apps = json_object_get(entry, "Apps");
    const json_t *settings = json_object_get(entry, "Settings");
    const unsigned long long omitted_count = reply_take_number(entry, "Omitted");

    for (size_t i = 0; i < json_array_size(apps); i++) {
        app_print(file, json_array_get(apps, i));
    }
    outcome_print(file, entry);
    for (size_t i = 0; i < json_array_size(settings); i++) {
        setting_print(file, json_array_get(settings, i));
    }
    names_print(file, "  Held back: ", json_object_get(entry, "HeldBack"));
    names_print(file, "  Untested by any predecessor: ", json_object_get(entry, "Untested"));
    if (omitted_count > 0) {
        fprintf(file, "  ... and %llu more settings\n", omitted_count);
    }
    if (reply_is_true(entry, "Waits")) {
        fputs("  The change would wait for a predecessor.\n", file);
    }
    if (reply_is_true(entry, "Deferred")) {
        fputs(json_object_get(entry, "Freeze") != NULL
                  ? "  The app is frozen, so the change would wait.\n"
                  : "  The change would wait for the running rollout.\n",
              file);
    }
    if (reply_is_true(entry, "Partial")) {
        fputs("  Partial: from the readable layers alone. Schema: ", file);
        output_escaped(file, reply_bytes(entry, "Schema"));
        fputs(". Held-back settings: not checked.\n", file);
    }
}

void preview_print(const struct preview *preview, FILE *file)
{
    for (void *at = json_object_iter(preview->entries); at != NULL;
         at = json_object_iter_next(preview->entries, at)) {
        fputc('\n', file);
        entry_print(file, json_object_iter_value(at));
    }
    (void)fflush(file);
}

void preview_print_broken(const struct preview *preview)
{
    for (void *at = json_object_iter(preview->entries); at != NULL;
         at = json_object_iter_next(preview->entries, at)) {
        if (is_broken(json_object_iter_value(at))) {
            entry_print(preview->cli->err, json_object_iter_value(at));
        }
    }
}

void preview_print_warnings(const struct preview *preview)
{
    for (void *at = json_object_iter(preview->warnings); at != NULL;
         at = json_object_iter_next(preview->warnings, at)) {
        warning_print(rk_bytes_of(json_object_iter_key(at)));
    }
}

/* -- JSON -- */

static json_t *values_copy(json_t *object)
{
    json_t *values = json_array();

    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        json_array_append_new(values, json_deep_copy(json_object_iter_value(at)));
    }
    return values;
}

void preview_print_json(const struct preview *preview, bool has_values)
{
    json_t *entries = values_copy(preview->entries);

    for (size_t i = 0; !has_values && i < json_array_size(entries); i++) {
        const json_t *settings = json_object_get(json_array_get(entries, i), "Settings");
        for (size_t k = 0; k < json_array_size(settings); k++) {
            json_object_del(json_array_get(settings, k), "Before");
            json_object_del(json_array_get(settings, k), "After");
        }
    }
    json_t *json = json_pack("{sbsbsbsIsoso}", "Checked", preview->is_checked, "Filtered",
                             preview->is_filtered, "Rejected", preview->is_rejected, "Broken",
                             (json_int_t)preview->broken_count, "Entries", entries, "Warnings",
                             values_copy(preview->warnings));
    fputs(",\"Preview\":", preview->cli->out);
    (void)json_dumpf(json, preview->cli->out, JSON_COMPACT);
    json_decref(json);
}
