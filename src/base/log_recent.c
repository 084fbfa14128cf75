#include "base/log_recent.h"

#include <pthread.h>
#include <string.h>

#include "base/array.h"
#include "base/log_line.h"

enum { FIELDS_MAX = 24 };

/* Never list a field that can contain the name of a key, app, service or token, or that quotes a request, a file or an
 * identity provider. */
static const struct {
    const char *subsystem; /* NULL: any */
    const char *event;     /* NULL: any */
    const char *fields;    /* each between spaces */
} safe_texts[] = {
    {NULL, NULL, " meaning remedy "},
    {"api", NULL, " method route client "},
    {"apps", NULL, " fault reason state "},
    {"catalog", "node_status", " node status "},
    {"check", NULL, " member "},
    {"checks", NULL, " member status was "},
    {"disk", NULL, " peer "},
    {"dns", NULL, " permission reason "},
    {"feature", NULL, " reason "},
    {"identity", NULL, " address client_address cluster member name peer peer_address reason "},
    {"members", NULL, " member "},
    {"node", NULL, " address advertised client listens node peer settings signal status what "},
    {"node", "started", " gnutls libcurl libmicrohttpd sqlite "},
    {"peer", NULL, " address addresses host last_known peer reason "},
    {"raft", NULL, " leader role "},
    {"restore", NULL, " from_node why "},
    {"snapshot", NULL, " peer status "},
    {"tls", NULL, " address client_certs client_tls expires peer_tls setting "},
    {"tls", "client_connection_refused", " cause "},
    {"tls", "peer_connection_refused", " cause "},
    {"tls", "peer_handshake_failed", " cause "},
    {"tls", "refused_by_peer", " cause "},
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char ring[LOG_RECENT_SIZE];
static uint64_t written_size; /* since the start */

static bool matches(const char *wanted, const char *name)
{
    return wanted == NULL || strcmp(wanted, name) == 0;
}

static bool has_word(const char *words, const char *word)
{
    for (const char *at = strstr(words + 1, word); at != NULL; at = strstr(at + 1, word)) {
        if (at[-1] == ' ' && at[strlen(word)] == ' ') {
            return true;
        }
    }
    return false;
}

static bool is_safe(const char *subsystem, const char *event, const struct rk_log_field *field)
{
    bool is_listed = field->kind != RK_LOG_KIND_TEXT;

    for (size_t i = 0; !is_listed && i < RK_COUNT_OF(safe_texts); i++) {
        is_listed = matches(safe_texts[i].subsystem, subsystem) &&
                    matches(safe_texts[i].event, event) &&
                    has_word(safe_texts[i].fields, field->name);
    }
    return is_listed;
}

void log_recent_write(enum rk_log_level level, const char *subsystem, const char *event,
                      const struct rk_log_field *fields)
{
    struct rk_log_field kept[FIELDS_MAX + 1];
    char line[LOG_LINE_SIZE_MAX];
    uint32_t count = 0;

    if (level == RK_LOG_DEBUG) {
        return;
    }
    for (; count < FIELDS_MAX && fields[count].kind != RK_LOG_KIND_END; count++) {
        kept[count] = is_safe(subsystem, event, &fields[count])
                          ? fields[count]
                          : RK_TEXT(fields[count].name, "(omitted)");
    }
    kept[count] = RK_END;
    const size_t size = log_line_make_as(line, RK_LOG_LOGFMT, level, subsystem, event, kept);
    (void)pthread_mutex_lock(&lock);
    for (size_t i = 0; i < size; i++) {
        ring[written_size++ % LOG_RECENT_SIZE] = line[i];
    }
    (void)pthread_mutex_unlock(&lock);
}

void log_recent_read(struct rk_buf *buf)
{
    uint64_t first = 0;

    /* Running out of memory logs a message, so it must not happen under the lock. */
    rk_buf_reserve(buf, LOG_RECENT_SIZE);
    (void)pthread_mutex_lock(&lock);
    if (written_size > LOG_RECENT_SIZE) {
        first = written_size - LOG_RECENT_SIZE;
        while (ring[first++ % LOG_RECENT_SIZE] != '\n') {
            /* The start of the oldest line has been overwritten. */
        }
    }
    const size_t offset = first % LOG_RECENT_SIZE;
    const size_t size = written_size - first;
    const size_t before_wrap = size < LOG_RECENT_SIZE - offset ? size : LOG_RECENT_SIZE - offset;
    rk_buf_append(buf, ring + offset, before_wrap);
    rk_buf_append(buf, ring, size - before_wrap);
    (void)pthread_mutex_unlock(&lock);
}
