/* log.h -- structured logging to stderr: level, subsystem, event, then key=value pairs.
 *
 *    rk_log(RK_LOG_INFO, "raft", "became_leader", RK_U64("term", 7), RK_TEXT("leader", "n1"), RK_END);
 *    -> time=2026-01-02T03:04:05.678Z level=info sub=raft event=became_leader term=7 leader=n1
 *
 * If a node name is set, self=<name> follows the level. Event names are snake_case identifiers, for grep.
 * Values are escaped and truncated to 256 bytes. A line takes one write(2) and at most 4096 bytes; fields
 * that do not fit are omitted. Never log clients' keys or values above the debug level.
 * A text field reaches bug reports only if log_recent.c lists it.
 * Levels: error (an operator must act), warn (degraded), info (role, membership, lifecycle), debug (per
 * message).
 *
 * Logging is synchronous until rk_log_start(). After that it never blocks: a background thread writes the
 * lines in order from a 1 MiB queue. Lines that do not fit or cannot be written are dropped, and an
 * event=lines_lost line with their count marks the gap.
 *
 * Thread: any. */
#ifndef RK_BASE_LOG_H
#define RK_BASE_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

enum rk_log_level { RK_LOG_DEBUG, RK_LOG_INFO, RK_LOG_WARN, RK_LOG_ERROR };
enum rk_log_format { RK_LOG_LOGFMT, RK_LOG_JSON };
enum rk_log_kind { RK_LOG_KIND_END, RK_LOG_KIND_TEXT, RK_LOG_KIND_U64, RK_LOG_KIND_I64 };

struct rk_log_field {
    enum rk_log_kind kind;
    const char *name;
    const char *text;
    uint64_t u64;
    int64_t i64;
};

#define RK_TEXT(name_, value_) \
    ((struct rk_log_field){.kind = RK_LOG_KIND_TEXT, .name = (name_), .text = (value_)})
#define RK_U64(name_, value_) \
    ((struct rk_log_field){.kind = RK_LOG_KIND_U64, .name = (name_), .u64 = (value_)})
#define RK_I64(name_, value_) \
    ((struct rk_log_field){.kind = RK_LOG_KIND_I64, .name = (name_), .i64 = (value_)})

/* Set once at start, before other threads; level may change later (SIGHUP). */
void rk_log_setup(enum rk_log_level level, enum rk_log_format format, const char *node_name);
void rk_log_set_level(enum rk_log_level level);
bool rk_log_wants(enum rk_log_level level); /* for standard error or a tap (log_tap.h) */

/* Prefixes each line with its syslog priority for journald: <7> debug, <6> info, <4> warn, <3> error and
 * fatal messages. Off by default. Call it before starting other threads. */
void rk_log_set_priorities(bool is_on);

/* The number of lines logged at `level`, and the number of lines dropped, since startup. */
uint64_t rk_log_count(enum rk_log_level level);
uint64_t rk_log_lost_count(void);
void rk_log_lost_add(uint64_t count); /* counts lines dropped by log_file.h */

/* Starts the background writer, which runs until exit. Call once. Errors: RK_BUSY (cannot create a
 * thread). */
RK_MUST_USE enum rk_status rk_log_start(void);

/* Flushes the log before exit, waiting at most half a second. */
void rk_log_finish(void);

/* Logs the fatal message `text` as the last line, then flushes like rk_log_finish(). It does not allocate,
 * and returns even if the log's lock is never released. */
void rk_log_last_words(const char *text);

/* `fields` ends with a field of kind RK_LOG_KIND_END; use the macro. */
void rk_log_write(enum rk_log_level level, const char *subsystem, const char *event,
                  const struct rk_log_field *fields);
/* Writes only to standard error, whatever the log level is. For audit records, which monitors must not see. */
void rk_log_write_untapped(enum rk_log_level level, const char *subsystem, const char *event,
                           const struct rk_log_field *fields);

/* Passes on text that is already formatted, at any level. */
void rk_log_write_line(const char *line, size_t size);

#define RK_END ((struct rk_log_field){.kind = RK_LOG_KIND_END})

/* The last argument is RK_END. */
#define rk_log(level, subsystem, event, ...)                          \
    do {                                                              \
        if (rk_log_wants(level)) {                                    \
            rk_log_write((level), (subsystem), (event),               \
                         (const struct rk_log_field[]){__VA_ARGS__}); \
        }                                                             \
    } while (0)

#endif
