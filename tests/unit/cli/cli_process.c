#include "unit/cli/cli_process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"

enum { DEADLINE_MS = 20 * 1000, TEXT_SIZE = 16 * 1024 };

static pid_t pid;
static int input[2];
static int output[2];
static int errors;
static int listener;
static int connection;
static char request[TEXT_SIZE];

uint64_t fixed_random;
bool has_two_nodes;
bool expects_time_requests;
static _Atomic uint32_t *random_draws; /* shared with the process */

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker requires these names for --wrap */
__typeof__(rk_random_u64) __real_rk_random_u64, __wrap_rk_random_u64;

uint64_t __wrap_rk_random_u64(void)
{
    if (random_draws != NULL) {
        ++*random_draws;
    }
    return fixed_random != 0 ? fixed_random : __real_rk_random_u64();
}

uint32_t process_random_draws(void)
{
    return *random_draws;
}

static void listener_open(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);

    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(listener, (const struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(listener, 16), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", ntohs(address.sin_port));
}

/* Ends with exit() so that leak detection runs. Check's signal handlers would signal the whole test. */
static _Noreturn void process_run(const char *const *words)
{
    const struct sigaction by_default = {.sa_handler = SIG_DFL};
    struct cli cli = {.in = stdin, .out = stdout, .err = stderr};
    char nodes[2 * sizeof(addr)];
    int count = 0;

    (void)snprintf(nodes, sizeof(nodes), "%s,%s", addr, addr);
    (void)sigaction(SIGINT, &by_default, NULL);
    (void)sigaction(SIGTERM, &by_default, NULL);
    (void)dup2(input[0], STDIN_FILENO);
    (void)dup2(output[1], STDOUT_FILENO);
    (void)dup2(errors, STDERR_FILENO);
    while (words[count] != NULL) {
        count++;
    }
    exit((int)cli_run(&cli, has_two_nodes ? nodes : addr, count, (char **)(uintptr_t)words));
}

void process_start(const char *const *words)
{
    random_draws = mmap(NULL, sizeof(*random_draws), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert(random_draws != MAP_FAILED);
    listener_open();
    errors = memfd_create("errors", MFD_CLOEXEC);
    ck_assert(errors >= 0 && pipe2(input, O_CLOEXEC) == 0 && pipe2(output, O_CLOEXEC) == 0);
    (void)fflush(NULL);
    pid = fork();
    if (pid == 0) {
        process_run(words);
    }
    ck_assert_int_gt(pid, 0);
    (void)close(output[1]);
}

void process_signal(int signal)
{
    ck_assert_int_eq(kill(pid, signal), 0);
}

void process_type(const char *text)
{
    ck_assert_int_eq(write(input[1], text, strlen(text)), (ssize_t)strlen(text));
}

static const char *errors_read(void)
{
    free(err_text);
    err_text = calloc(1, TEXT_SIZE);
    ck_assert(err_text != NULL && pread(errors, err_text, TEXT_SIZE - 1, 0) >= 0);
    return err_text;
}

static void readable_await(int fd, const char *what)
{
    struct pollfd news = {.fd = fd, .events = POLLIN};

    ck_assert_msg(poll(&news, 1, DEADLINE_MS) == 1, "waited in vain for %s; raftkv said: %.2000s",
                  what, errors_read());
}

/* Appends at most `size` bytes. Returns false at end of file. */
static bool text_read(int fd, char *text, size_t size, const char *what)
{
    readable_await(fd, what);
    return read(fd, text + strlen(text), size) > 0;
}

void process_prints(const char *text)
{
    char got[TEXT_SIZE] = "";

    while (strlen(got) < strlen(text) && strncmp(got, text, strlen(got)) == 0 &&
           text_read(output[0], got, strlen(text) - strlen(got), text)) {
    }
    ck_assert_str_eq(got, text);
}

int process_end(void)
{
    char rest[256] = "";
    int status = 0;

    (void)text_read(output[0], rest, sizeof(rest) - 1, "the end");
    ck_assert_str_eq(rest, "");
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(strstr(errors_read(), "Sanitizer") == NULL, "%.3000s", err_text);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static bool request_is_whole(void)
{
    static const char field[] = "Content-Length:";
    const char *end = strstr(request, "\r\n\r\n");
    const char *length = strstr(request, field);

    return end != NULL &&
           (length == NULL || strlen(end + 4) >= strtoul(length + strlen(field), NULL, 10));
}

static bool time_is_served(void)
{
    if (expects_time_requests || !http_stub_asks_time(request)) {
        return false;
    }
    node_answer(ANSWER("200"));
    return true;
}

/* Reads the next complete request, skipping connections that close early. */
static void request_read(const char *what)
{
    do {
        readable_await(listener, what);
        connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        memset(request, 0, sizeof(request));
        while (!request_is_whole() &&
               text_read(connection, request, sizeof(request) - 1 - strlen(request), what)) {
        }
    } while (!request_is_whole() || time_is_served());
}

const char *node_expect(const char *start)
{
    request_read(start);
    ck_assert_begins(request, start);
    return request;
}

const char *node_expect_after(const char *skipped, const char *start)
{
    for (request_read(start); strncmp(request, skipped, strlen(skipped)) == 0;
         request_read(start)) {
        node_answer(ANSWER("200"));
    }
    ck_assert_begins(request, start);
    return request;
}

void node_expect_silence(int time_ms)
{
    struct pollfd news = {.fd = listener, .events = POLLIN};

    ck_assert_msg(poll(&news, 1, time_ms) == 0, "unexpected request; raftkv said: %.2000s",
                  errors_read());
}

void node_send(const char *text)
{
    (void)send(connection, text, strlen(text), MSG_NOSIGNAL);
}

void node_answer(const char *answer)
{
    node_send(answer);
    (void)close(connection);
}

/* The process has a copy of the descriptor, so closing it would not be enough. */
void node_close(void)
{
    ck_assert_int_eq(shutdown(listener, SHUT_RDWR), 0);
}

void node_serve(const char *start, const char *answer)
{
    (void)node_expect(start);
    node_answer(answer);
}
