#include "settings/settings.h"

#include <strings.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text/json_read.h"
#include "base/utf8.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/formats.h"
#include "settings/mistakes.h"
#include "settings/profiles.h"
#include "settings/yaml11.h"

enum { BYTE_STEPS = 3 };

enum settings_format settings_format_of(struct rk_bytes name)
{
    static const struct {
        const char *extension;
        enum settings_format format;
    } formats[] = {
        {".yaml", SETTINGS_YAML},
        {".yml", SETTINGS_YAML},
        {".json", SETTINGS_JSON},
        {".env", SETTINGS_ENV},
        {".properties", SETTINGS_PROPERTIES},
    };

    for (size_t i = 0; i < RK_COUNT_OF(formats); i++) {
        const size_t size = strlen(formats[i].extension);
        if (name.size >= size && strncasecmp((const char *)name.data + name.size - size,
                                             formats[i].extension, size) == 0) {
            return formats[i].format;
        }
    }
    return SETTINGS_NONE;
}

const char *settings_format_name(enum settings_format format)
{
    static const char *const names[] = {"", "yaml", "json", "env", "properties"};

    return names[format];
}

enum settings_format settings_format_parse(struct rk_bytes name)
{
    enum settings_format format = SETTINGS_PROPERTIES;

    while (format != SETTINGS_NONE &&
           text_compare(name, rk_bytes_of(settings_format_name(format))) != 0) {
        format--;
    }
    return format;
}

/* Converts ISO 8859-1 to UTF-8. Returns false if the text is evidently in another encoding, or in two. */
static bool latin1_convert(struct arena *arena, struct rk_bytes *text)
{
    uint8_t *converted = arena_alloc(arena, 2 * (size_t)text->size + RK_UTF8_SIZE_MAX);
    uint32_t size = 0;

    for (uint32_t i = 0; i < text->size; i++) {
        const uint8_t byte = text->data[i];
        if (byte == 0 || (byte >= 0x80 && byte < 0xa0) ||
            rk_utf8_size(text->data + i, text->size - i) > 1) {
            return false;
        }
        size +=
            rk_utf8_encode(byte, converted + size); /* its bytes are the first 256 code points */
    }
    *text = (struct rk_bytes){.data = converted, .size = size};
    return true;
}

static bool text_decode(struct reading *reading, struct rk_bytes *text)
{
    *text = rk_utf8_skip_mark(*text);
    const uint32_t text_size = rk_utf8_text_size(*text);
    if (text_size == text->size) {
        return true;
    }
    const uint32_t line = rk_json_line(*text, text->data + text_size);
    if (reading->format != SETTINGS_PROPERTIES || !latin1_convert(reading->builder.arena, text)) {
        return reading_fail(reading, line, RK_UTF8_REFUSAL);
    }
    reading->is_latin1 = true;
    reading_warn(reading, line, "the file is not UTF-8, so it is read as ISO 8859-1, as in Java");
    return true;
}

static void notation_begin(struct reading *reading, struct rk_bytes text)
{
    struct settings_notation *notation = reading->notation;

    notation->is_latin1 = reading->is_latin1;
    notation->layout.text = text;
    notation->layout.is_json = reading->format == SETTINGS_JSON;
    if (reading->format != SETTINGS_YAML || format_yaml_unicode_break(text) == text.size) {
        reading->builder.layout = &notation->layout;
    }
}

static bool documents_keep(struct reading *reading, bool overlays)
{
    struct settings *settings = reading->settings;
    struct document_node *documents = arena_alloc(&settings->arena, reading->documents.size);

    rk_bytes_copy(documents, rk_buf_bytes(&reading->documents));
    settings->documents = documents;
    settings->documents_count = (uint32_t)(reading->documents.size / sizeof(*documents));
    for (uint32_t i = 1; overlays && i < settings->documents_count; i++) {
        const struct document_node later = documents[i];
        if (documents->kind == DOCUMENT_OBJECT && later.kind == DOCUMENT_OBJECT) {
            documents[i] = documents[0];
            if (!reading_merge(reading, &documents[i], &later)) {
                return false;
            }
        }
    }
    return true;
}

enum rk_status settings_read_with(struct rk_bytes text, enum settings_format format,
                                  struct settings_mode mode, struct schema_budget *budget,
                                  struct settings *ret, struct schema_violation *violation)
{
    static format_read *const readers[] = {
        [SETTINGS_YAML] = format_read_yaml,
        [SETTINGS_JSON] = format_read_json,
        [SETTINGS_ENV] = format_read_env,
        [SETTINGS_PROPERTIES] = format_read_properties,
    };
    const struct document_node start = {.line = 1, .column = 1};
    struct reading reading;

    RK_ASSERT(format != SETTINGS_NONE);
    reading_init(&reading, format, budget, ret, violation);
    reading.is_quiet = mode.is_quiet;
    reading.is_value = mode.is_value;
    reading.notation = mode.notation;
    reading.builder.resolve = mode.is_spring ? yaml11_resolve : NULL;
    text = text.size > 0 ? text : rk_bytes_of("");
    const uint64_t byte_steps = mode.is_value && !settings_format_is_flat(format) ? 0 : BYTE_STEPS;
    bool is_read = builder_spend(&reading.builder, &start, text.size * byte_steps) &&
                   text_decode(&reading, &text);
    if (is_read && mode.notation != NULL) {
        notation_begin(&reading, text);
    }
    is_read = is_read && readers[format](&reading, text) &&
              (mode.is_spring || mode.is_value ? documents_keep(&reading, mode.overlays)
                                               : profiles_separate(&reading));
    if (!is_read) {
        settings_done(ret);
    } else if (!mode.is_quiet) {
        mistakes_find(&reading);
    }
    reading_done(&reading);
    return is_read ? RK_OK : report_status(violation);
}

enum rk_status settings_read(struct rk_bytes text, enum settings_format format,
                             struct schema_budget *budget, struct settings *ret,
                             struct schema_violation *violation)
{
    return settings_read_with(text, format, (struct settings_mode){.is_quiet = false}, budget, ret,
                              violation);
}

void settings_done(struct settings *settings)
{
    arena_done(&settings->arena);
}
