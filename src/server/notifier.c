#include "server/notifier.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text/parse.h"

enum {
    STATUS_SIZE = NODE_REASON_SIZE + 16,
    FIELDS_SIZE = 64,
    HTTP_LOOP_STUCK_MS = 5000, /* the threshold that /healthz uses for the node loop */
};

static struct {
    int fd; /* unconnected, because systemd may recreate its socket during an upgrade */
    struct sockaddr_un address;
    socklen_t address_size;
    uint64_t watchdog_us; /* 0 without a watchdog */
    bool has_sent_ready;
    bool has_warned;
} notifier = {.fd = -1};

/* -- the socket -- */

static void warn_once(const char *cause)
{
    if (!notifier.has_warned) {
        rk_log(RK_LOG_WARN, "node", "notify_failed", RK_TEXT("socket", getenv("NOTIFY_SOCKET")),
               RK_TEXT("cause", cause), RK_END);
    }
    notifier.has_warned = true;
}

static bool set_address(const char *name)
{
    const size_t size = strlen(name);

    if ((name[0] != '/' && name[0] != '@') || size >= sizeof(notifier.address.sun_path)) {
        return false;
    }
    notifier.address.sun_family = AF_UNIX;
    memcpy(notifier.address.sun_path, name, size);
    notifier.address.sun_path[0] = name[0] == '@' ? '\0' : '/';
    notifier.address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
    return true;
}

static void open_socket(const char *name)
{
    if (!set_address(name)) {
        warn_once("not an absolute path or @name of at most 107 bytes");
        return;
    }
    notifier.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (notifier.fd < 0) {
        warn_once(strerror(errno));
    }
}

/* A status may quote a path or a peer's text. systemd would treat anything after a newline as a command. */
static void blank_controls(char *text)
{
    for (; *text != '\0'; text++) {
        if ((uint8_t)*text < ' ' || *text == 0x7f) {
            *text = ' ';
        }
    }
}

/* `fields` is zero or more newline-terminated lines. */
static bool send_status(const char *fields, const char *status)
{
    char text[FIELDS_SIZE + sizeof("STATUS=") + STATUS_SIZE];

    if (notifier.fd < 0) {
        return false;
    }
    (void)snprintf(text, sizeof(text), "%sSTATUS=%s", fields, status);
    blank_controls(text + strlen(fields));
    if (sendto(notifier.fd, text, strlen(text), MSG_NOSIGNAL,
               (const struct sockaddr *)&notifier.address, notifier.address_size) < 0) {
        warn_once(strerror(errno));
        return false;
    }
    return true;
}

/* -- node status -- */

static bool http_loops_turn(const struct http_loops *loops, char *status)
{
    for (uint32_t i = 0; i < http_loops_count(loops); i++) {
        const uint64_t turned_ms = http_loops_turned_at_ms(loops, i);
        const uint64_t now_ms = rk_monotonic_ms();
        if (now_ms > turned_ms + HTTP_LOOP_STUCK_MS) {
            (void)snprintf(status, STATUS_SIZE,
                           "stuck: an HTTP event loop has made no progress for %" PRIu64 " ms",
                           now_ms - turned_ms);
            return false;
        }
    }
    return true;
}

/* The package's postinst waits for a line that begins with "ready". */
static void describe(const struct node_view *view, char *status)
{
    if (!view->is_alive) {
        (void)snprintf(status, STATUS_SIZE, "stuck: %s", view->not_alive_reason);
    } else if (!view->is_ready) {
        (void)snprintf(status, STATUS_SIZE, "waiting: %s", view->not_ready_reason);
    } else {
        (void)snprintf(status, STATUS_SIZE, "ready: %s; %s leads", view->role, view->leader_name);
    }
}

/* -- life cycle -- */

static uint64_t variable_or(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    uint64_t number = 0;

    return text != NULL && rk_parse_u64(text, &number) == RK_OK ? number : otherwise;
}

void notifier_start(void)
{
    const char *name = getenv("NOTIFY_SOCKET");
    const uint64_t self = (uint64_t)getpid();

    if (name != NULL && name[0] != '\0') {
        open_socket(name);
    }
    if (variable_or("WATCHDOG_PID", self) == self) {
        notifier.watchdog_us = variable_or("WATCHDOG_USEC", 0);
    }
    /* A node that repairs itself restarts within the same process, unnoticed by systemd. Disable the
     * watchdog, which would otherwise kill the node while it loads its data. */
    (void)send_status(notifier.watchdog_us > 0 ? "WATCHDOG_USEC=0\n" : "",
                      "starting: reading the snapshot and the log");
}

static bool send_ready(const char *status)
{
    char fields[FIELDS_SIZE];

    (void)snprintf(fields, sizeof(fields), "READY=1\nWATCHDOG_USEC=%" PRIu64 "\n",
                   notifier.watchdog_us);
    return send_status(notifier.watchdog_us > 0 ? fields : "READY=1\n", status);
}

void notifier_report(struct node *node, const struct http_loops *loops)
{
    static struct node_view view; /* static because it is large */
    char status[STATUS_SIZE];

    if (notifier.fd < 0) {
        return;
    }
    node_view_copy(node, &view);
    describe(&view, status);
    if (!notifier.has_sent_ready) {
        notifier.has_sent_ready = send_ready(status);
        return;
    }
    const bool is_alive = view.is_alive && http_loops_turn(loops, status);
    (void)send_status(is_alive && notifier.watchdog_us > 0 ? "WATCHDOG=1\n" : "", status);
}

void notifier_stopping(void)
{
    (void)send_status("STOPPING=1\n", "stopping: finishing requests in flight");
}

void notifier_ended(const char *status)
{
    (void)send_status("", status);
}
