#include "cli/app/run/local_check.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/service/health_check.h"

enum {
    TIMEOUT_MS = 10 * 1000,
    WAIT_MS = 100,
    POLL_MS = 10,
};

static void failure_set(struct local_check *check, const char *failure)
{
    (void)snprintf(check->failure, sizeof(check->failure), "%s", failure);
}

static bool command_start(struct local_check *check, const struct child *child, const char *line,
                          char **environment)
{
    const char *argv[] = {"/bin/sh", "-c", line, NULL};
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    const struct supervisor_command command = {.what = child->command.what,
                                               .argv = (char **)(uintptr_t)argv,
                                               .environment = environment,
                                               .input = null,
                                               .output = null,
                                               .leftovers = SUPERVISOR_END};
    const uint64_t until_ms = rk_boottime_ms() + TIMEOUT_MS;
    const struct supervisor_order order = {.term_ms = until_ms, .kill_ms = until_ms};

    if (null < 0) {
        return false;
    }
    const bool is_started =
        supervisor_start(&check->supervisor, &command, &child->signals.before, &order) == RK_OK;
    (void)close(null);
    return is_started;
}

static void command_end(struct local_check *check)
{
    struct supervisor_report report;

    if (supervisor_end(&check->supervisor, &report) != RK_OK) {
        failure_set(check, "was killed");
    } else if (report.was_cut) {
        failure_set(check, "timed out");
    } else if (report.status != 0) {
        (void)snprintf(check->failure, sizeof(check->failure), "exited with status %d",
                       report.status);
    }
    check->supervisor.pid = 0;
}

static bool command_poll(struct local_check *check)
{
    const int interrupts[CLIENT_INTERRUPTS_MAX] = {check->supervisor.line};

    (void)client_rest(interrupts, WAIT_MS);
    if (!supervisor_has_ended(&check->supervisor)) {
        return false;
    }
    command_end(check);
    return true;
}

static size_t body_discard(const char *data, size_t size, size_t count, void *context)
{
    (void)data;
    (void)context;
    return size * count;
}

static bool request_start(struct local_check *check, const struct args *args, const char *text)
{
    struct rk_buf url;

    check->multi = curl_multi_init();
    check->easy = curl_easy_init();
    if (check->multi == NULL || check->easy == NULL) {
        return false;
    }
    rk_buf_init(&url, UINT32_MAX); /* bounded by the system's limit on arguments */
    const bool is_http = health_check_local_url(args, text, &url);
    (void)curl_easy_setopt(check->easy, CURLOPT_URL, (const char *)url.data);
    rk_buf_done(&url);
    (void)curl_easy_setopt(check->easy, CURLOPT_CONNECT_ONLY, is_http ? 0L : 1L);
    (void)curl_easy_setopt(check->easy, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(check->easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(check->easy, CURLOPT_TIMEOUT_MS, (long)TIMEOUT_MS);
    (void)curl_easy_setopt(check->easy, CURLOPT_WRITEFUNCTION, body_discard);
    return curl_multi_add_handle(check->multi, check->easy) == CURLM_OK;
}

static void request_end(struct local_check *check, CURLcode result)
{
    long status = 0;

    (void)curl_easy_getinfo(check->easy, CURLINFO_RESPONSE_CODE, &status);
    /* A 429 is only a warning for the cluster's checks. */
    if (status >= HTTP_STATUS_BAD_REQUEST && status != HTTP_STATUS_TOO_MANY_REQUESTS) {
        (void)snprintf(check->failure, sizeof(check->failure), "got HTTP status %d", (int)status);
    } else if (status == 0 && result != CURLE_OK) {
        failure_set(check, result == CURLE_COULDNT_CONNECT ? "cannot connect" : "got no response");
    }
    local_check_cancel(check);
}

static bool request_poll(struct local_check *check)
{
    const uint64_t until_ms = rk_boottime_ms() + WAIT_MS;
    int count = 0;

    do {
        (void)curl_multi_poll(check->multi, NULL, 0, POLL_MS, NULL);
        (void)curl_multi_perform(check->multi, &count);
        const CURLMsg *message = curl_multi_info_read(check->multi, &count);
        if (message != NULL) {
            request_end(check, message->data.result);
            return true;
        }
    } while (rk_boottime_ms() < until_ms);
    return false;
}

void local_check_start(struct local_check *check, const struct child *child,
                       const struct args *args, const char *text, char **environment)
{
    const char *line = health_check_command(text);
    const bool is_started = line != NULL ? command_start(check, child, line, environment)
                                         : request_start(check, args, text);

    if (!is_started) {
        local_check_cancel(check);
    }
    failure_set(check, is_started ? "" : "cannot be started");
}

bool local_check_poll(struct local_check *check)
{
    if (check->supervisor.pid > 0) {
        return command_poll(check);
    }
    return check->multi == NULL || request_poll(check);
}

void local_check_cancel(struct local_check *check)
{
    if (check->supervisor.pid > 0) {
        supervisor_send(&check->supervisor, &(struct supervisor_order){.kill_ms = 0});
        command_end(check);
    }
    curl_easy_cleanup(check->easy); /* also removes it from the multi handle */
    (void)curl_multi_cleanup(check->multi);
    check->easy = NULL;
    check->multi = NULL;
}
