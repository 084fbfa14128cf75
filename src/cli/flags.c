#include "cli/flags.h"

#include <stdio.h>
#include <string.h>

#include "base/net/origin.h"
#include "base/text/parse.h"
#include "base/text/typed.h"
#include "base/utf8.h"
#include "cli/signals.h"
#include "statemachine/schemas.h"

static bool switch_store(const char *value, void *field)
{
    (void)value;
    *(bool *)field = true;
    return true;
}

static bool text_store(const char *value, void *field)
{
    *(const char **)field = value;
    return true;
}

static bool name_store(const char *value, void *field)
{
    return *value != '\0' && text_store(value, field);
}

static bool variable_store(const char *value, void *field)
{
    return strchr(value, '=') == NULL && name_store(value, field);
}

static bool cluster_id_store(const char *value, void *field)
{
    return strlen(value) == 32 && text_store(value, field);
}

static bool number_store(const char *value, void *field)
{
    return rk_parse_u64(value, field) == RK_OK;
}

static bool port_store(const char *value, void *field)
{
    return number_store(value, field) && *(uint64_t *)field <= UINT16_MAX;
}

static bool days_store(const char *value, void *field)
{
    return number_store(value, field) && *(uint64_t *)field >= 1 && *(uint64_t *)field <= 36500;
}

static bool time_store(const char *value, void *field)
{
    int64_t time_ns = 0;

    if (rk_typed_duration(value, &time_ns) != RK_OK || time_ns < 0) {
        return false;
    }
    *(uint64_t *)field = (uint64_t)time_ns / 1000000;
    return true;
}

/* A time below one millisecond would be rounded down to 0, which means no limit. */
static bool age_store(const char *value, void *field)
{
    return time_store(value, field) &&
           (*(uint64_t *)field > 0 || strpbrk(value, "123456789") == NULL);
}

static bool size_store(const char *value, void *field)
{
    return rk_typed_size(value, field) == RK_OK;
}

static bool point_store(const char *value, void *field)
{
    return point_parse(value, field);
}

static bool on_off_store(const char *value, void *field)
{
    *(bool *)field = strcmp(value, "on") == 0;
    return *(bool *)field || strcmp(value, "off") == 0;
}

static bool signal_store(const char *value, void *field)
{
    *(int *)field = signals_find(value);
    return *(int *)field != 0;
}

/* Without an IP address, the result is ::, which stands for all addresses. */
static bool listen_store(const char *value, void *field)
{
    struct rk_ip_port *address = field;
    const struct rk_address_parts parts = rk_address_split(value);

    if (parts.port <= 0 || (*value != '[' && strchr(value, ':') != parts.suffix)) {
        return false;
    }
    *address = (struct rk_ip_port){.port = (uint16_t)parts.port};
    return parts.host.size == 0 ||
           rk_ip_parse((const char *)parts.bare_host.data, parts.bare_host.size, address->address);
}

static bool list_store(const char *value, void *field)
{
    struct args_list *list = field;

    return list->count < ARGS_REPEATS_MAX && text_store(value, &list->values[list->count++]);
}

static bool utf8_store(const char *value, void *field)
{
    return rk_utf8_is_text(rk_bytes_of(value)) && text_store(value, field);
}

static bool message_store(const char *value, void *field)
{
    return strlen(value) <= ARGS_MESSAGE_SIZE_MAX && utf8_store(value, field);
}

static bool utf8_name_store(const char *value, void *field)
{
    return *value != '\0' && utf8_store(value, field);
}

static bool name_list_store(const char *value, void *field)
{
    return *value != '\0' && rk_utf8_is_text(rk_bytes_of(value)) && list_store(value, field);
}

static bool format_store(const char *value, void *field)
{
    return sm_schema_format_parse(value) < SM_SCHEMA_FORMATS_COUNT && text_store(value, field);
}

static bool app_format_store(const char *value, void *field)
{
    return app_format_parse(rk_bytes_of(value), field);
}

static bool separator_store(const char *value, void *field)
{
    return app_separator_is_valid(value) && text_store(value, field);
}

#define TYPE_ROW(type, c_type, store, expected) \
    static const struct flag_type type_##type = {store, expected};
FLAG_TYPES(TYPE_ROW)

#define IN(names, ...) {.commands = names, .help = __VA_ARGS__}
#define USES(...)      .uses = ((const struct flag_use[]){__VA_ARGS__, {.commands = NULL}})
#define SWITCH_ROW(id, name_, ...) [ARGS_##id] = {.name = name_, .help = __VA_ARGS__},
#define VALUE_ROW(id, name_, placeholder_, kind, field, ...)     \
    [ARGS_##id] = {.name = name_,                                \
                   .placeholder = placeholder_,                  \
                   .type = &type_##kind,                         \
                   .field_offset = offsetof(struct args, field), \
                   .help = __VA_ARGS__},

const struct flag flag_table[ARGS_FLAGS_END] = {COMMAND_FLAGS(SWITCH_ROW, VALUE_ROW)
                                                    GLOBAL_FLAGS(SWITCH_ROW, VALUE_ROW)};

const char *flag_minimum(const struct flag *flag)
{
    return flag->minimum == NULL && flag->type == &type_TIME ? "1ms" : flag->minimum;
}

const char *flag_help(const struct flag *flag, char buffer[FLAG_HELP_SIZE])
{
    /* The values belong to the first sentence, which says what the flag is. */
    const char *period = strstr(flag->help, ". ");
    const char *rest = period != NULL ? period : flag->help + strlen(flag->help) - 1;
    const int size = (int)(rest - flag->help);

    if (flag->default_value != NULL && flag->minimum != NULL) {
        (void)snprintf(buffer, FLAG_HELP_SIZE, "%.*s (default: %s, minimum: %s)%s", size,
                       flag->help, flag->default_value, flag->minimum, rest);
    } else if (flag->default_value != NULL) {
        (void)snprintf(buffer, FLAG_HELP_SIZE, "%.*s (default: %s)%s", size, flag->help,
                       flag->default_value, rest);
    } else if (flag->minimum != NULL) {
        (void)snprintf(buffer, FLAG_HELP_SIZE, "%.*s (minimum: %s)%s", size, flag->help,
                       flag->minimum, rest);
    } else {
        return flag->help;
    }
    return buffer;
}
