/* formats.h -- the parsers of the four file formats. */
#ifndef RK_SETTINGS_FORMATS_H
#define RK_SETTINGS_FORMATS_H

#include "settings/reading.h"

/* Appends each document that is not empty to reading->documents. `text` is UTF-8 without NUL bytes. */
typedef bool format_read(struct reading *reading, struct rk_bytes text);

format_read format_read_yaml;
format_read format_read_json;
format_read format_read_env;
format_read format_read_properties;

#endif
