/* log.h -- structured log lines on stderr: level, subsystem, event, then key=value pairs.
 *
 *   rk_log(RK_LOG_INFO, "raft", "became_leader", RK_U64("term", 7), RK_TEXT("leader", "n1"), RK_END);
 *   -> time=2026-01-02T03:04:05.678Z level=info sub=raft event=became_leader term=7 leader=n1
 *
 * With a node name set up, self=<name> follows the level. Event names are snake_case words; what
 * a reader greps for never contains prose. Values are escaped (quotes and control bytes) and cut
 * at 256 bytes. Never log keys or values of clients above debug. error: an operator must act;
 * warn: degraded but going on; info: role, membership, lifecycle; debug: per message. A line is
 * written with one write(2) and ends at 4096 bytes (a field that does not fit is left out whole).
 *
 * After rk_log_start() nobody waits for whoever reads the lines: a thread of the log's own writes them, in
 * order, and up to 1 MiB wait for it. What finds no room there or cannot be written is lost; a line
 * event=lines_lost stands in its place, with their count, as soon as lines can be written again. Without
 * rk_log_start() the caller writes, and waits.
 *
 * Thread: any.
 */
#ifndef RK_BASE_LOG_H
#define RK_BASE_LOG_H

#include <stdbool.h>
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

/* Whether each line begins with its syslog priority, which systemd's journal takes off: <7> debug, <6> info,
 * <4> warn, <3> error and last words. Off by default; set before other threads. */
void rk_log_set_priorities(bool is_on);

/* Lines since the start: those made at a level, and those that were told as `lines_lost` or will be. */
uint64_t rk_log_count(enum rk_log_level level);
uint64_t rk_log_lost_count(void);
void rk_log_lost_add(uint64_t count); /* lost on their way to another file */

/* Once, before what must not wait for a reader; it lasts until the process ends. Errors: RK_BUSY (the
 * system gives no thread). */
RK_MUST_USE enum rk_status rk_log_start(void);

/* Before the process ends: waits until all is written, for half a second at most. */
void rk_log_finish(void);

/* Why the process ends right after this: `text` as a line of its own, behind all others, and then the same
 * as rk_log_finish(). It needs no heap, and a lock that is never let go only delays it. */
void rk_log_last_words(const char *text);

/* `fields` ends with a field of kind RK_LOG_KIND_END; use the macro. */
void rk_log_write(enum rk_log_level level, const char *subsystem, const char *event,
                  const struct rk_log_field *fields);
/* Writes only to standard error, whatever the log level is. For audit records, which monitors must not see. */
void rk_log_write_untapped(enum rk_log_level level, const char *subsystem, const char *event,
                           const struct rk_log_field *fields);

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
