#include "unit/support/log_capture.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"

enum { CAPTURE_SIZE = 16384 };

static char captured[CAPTURE_SIZE];

__attribute__((format(printf, 1, 2))) static void append(const char *format, ...)
{
    const size_t size = strlen(captured);
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(captured + size, sizeof(captured) - size, format, arguments);
    va_end(arguments);
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names */
void __wrap_rk_log_write(enum rk_log_level level, const char *subsystem, const char *event,
                         const struct rk_log_field *fields);
/* NOLINTEND(bugprone-reserved-identifier) */

void __wrap_rk_log_write(enum rk_log_level level, const char *subsystem, const char *event,
                         const struct rk_log_field *fields)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};

    (void)subsystem;
    append("%s %s", levels[level], event);
    for (; fields->kind != RK_LOG_KIND_END; fields++) {
        if (fields->kind == RK_LOG_KIND_TEXT) {
            append(" %s=%s", fields->name, fields->text);
        } else {
            append(" %s=%" PRId64, fields->name,
                   fields->kind == RK_LOG_KIND_U64 ? (int64_t)fields->u64 : fields->i64);
        }
    }
    append("\n");
}

const char *log_capture_take(void)
{
    static char taken[CAPTURE_SIZE];

    memcpy(taken, captured, sizeof(taken));
    captured[0] = '\0';
    return taken;
}
