/* sample_service PORT -- a small HTTP server for the rollout tests and scripts/simulate_cluster.sh.
 *
 * It responds with the variable RELEASE, except that /metrics counts the requests for /order. The variable FAULT
 * makes it fail:
 *
 *   crash         exits at once with status 1
 *   quit          exits at once with status 0
 *   crash-later   exits after a request for /trigger
 *   hang          listens, never responds, and ignores SIGTERM
 *   no-listen     never listens
 *   503           responds with status 503
 *   503-later     responds with status 503 after a request for /trigger
 *   orders        responds to every third request for /order with status 503
 *
 * At startup it appends "PORT RELEASE" to the file `starts`. It then waits for STARTUP_MS, and for
 * as long as the file `hold-RELEASE` exists. */
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { HOLD_POLL_MS = 50, REQUEST_TIMEOUT_MS = 5000 };

static const char *setting(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

static bool fault_is(const char *name)
{
    return strcmp(setting("FAULT"), name) == 0;
}

static void require(bool condition, const char *action)
{
    if (!condition) {
        perror(action);
        _exit(2);
    }
}

static void signal_ignore(int number)
{
    const struct sigaction action = {.sa_handler = SIG_IGN};

    require(sigaction(number, &action, NULL) == 0, "sigaction");
}

static void start_up(const char *port)
{
    const int starts = open("starts", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    char hold[128];

    require(starts >= 0 && dprintf(starts, "%s %s\n", port, setting("RELEASE")) > 0, "starts");
    (void)close(starts);
    (void)poll(NULL, 0, (int)strtol(setting("STARTUP_MS"), NULL, 10));
    (void)snprintf(hold, sizeof(hold), "hold-%.100s", setting("RELEASE"));
    while (access(hold, F_OK) == 0) {
        (void)poll(NULL, 0, HOLD_POLL_MS);
    }
}

static int listener_open(const char *port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int yes = 1;

    require(listener >= 0, "socket");
    require(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0, "setsockopt");
    require(bind(listener, (const struct sockaddr *)&address, sizeof(address)) == 0, "bind");
    require(listen(listener, SOMAXCONN) == 0, "listen");
    return listener;
}

static void respond(int client, const char *request, bool is_healthy)
{
    static unsigned orders_count;
    static unsigned failures_count;
    const char *body = setting("RELEASE");
    char metrics[256];

    if (strstr(request, " /order") != NULL) {
        orders_count++;
        is_healthy = is_healthy && !(fault_is("orders") && orders_count % 3 == 0);
        failures_count += !is_healthy;
    } else if (strstr(request, " /metrics ") != NULL) {
        (void)snprintf(metrics, sizeof(metrics),
                       "http_requests_total{route=\"/order\",code=\"200\"} %u\n"
                       "http_requests_total{route=\"/order\",code=\"503\"} %u\n",
                       orders_count - failures_count, failures_count);
        body = metrics;
    }
    (void)dprintf(client, "HTTP/1.1 %s\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s",
                  is_healthy ? "200 OK" : "503 Service Unavailable", strlen(body), body);
}

/* Responds to one request. Returns whether it was for /trigger. */
static bool serve(int listener, bool is_healthy)
{
    struct pollfd client = {.fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC), .events = POLLIN};
    char request[4096] = "";

    if (client.fd < 0) {
        return false;
    }
    if (poll(&client, 1, REQUEST_TIMEOUT_MS) == 1 &&
        read(client.fd, request, sizeof(request) - 1) > 0) {
        respond(client.fd, request, is_healthy);
    }
    (void)close(client.fd);
    return strstr(request, " /trigger ") != NULL;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        (void)fputs("usage: sample_service PORT\n", stderr);
        return 2;
    }
    signal_ignore(SIGPIPE);
    start_up(argv[1]);
    if (fault_is("crash") || fault_is("quit")) {
        return fault_is("crash") ? 1 : 0;
    }
    while (fault_is("no-listen")) {
        (void)pause();
    }
    const int listener = listener_open(argv[1]);

    while (fault_is("hang")) {
        signal_ignore(SIGTERM);
        (void)pause();
    }
    for (bool is_triggered = false; !(is_triggered && fault_is("crash-later"));) {
        const bool is_failing = fault_is("503") || (is_triggered && fault_is("503-later"));

        is_triggered |= serve(listener, !is_failing);
    }
    return 1;
}
