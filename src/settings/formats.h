/* formats.h -- the parsers of the four file formats. */
#ifndef RK_SETTINGS_FORMATS_H
#define RK_SETTINGS_FORMATS_H

#include "settings/cursor.h"
#include "settings/reading.h"

#define FORMAT_ENV_NAME_BYTES CURSOR_LETTERS CURSOR_DIGITS "_.-[]"

/* Appends each document that is not empty to reading->documents. `text` is UTF-8 without NUL bytes. */
typedef bool format_read(struct reading *reading, struct rk_bytes text);

format_read format_read_yaml;
format_read format_read_json;
format_read format_read_env;
format_read format_read_properties;

/* Returns the position of the first U+0085, U+2028 or U+2029, or the size of the text. libyaml takes them for line breaks
 * everywhere, as YAML 1.1 requires, whereas YAML 1.2 and the layout do not. */
uint32_t format_yaml_unicode_break(struct rk_bytes text);

#endif
