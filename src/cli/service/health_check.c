#include "cli/service/health_check.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/assert.h"

static const struct kind {
    const char *name;
    const char *member;
    const char *scheme;     /* prefix of the target; "" for HOST:PORT */
    const char *tls_member; /* JSON field that enables TLS, or NULL */
    bool has_path;
} kinds[] = {
    {"http", "HTTP", "http://", NULL, true}, {"https", "HTTP", "https://", NULL, true},
    {"tcp", "TCP", "", NULL, false},         {"tls", "TCP", "", "TCPUseTLS", false},
    {"grpc", "GRPC", "", NULL, true},        {"grpcs", "GRPC", "", "GRPCUseTLS", true},
};

struct check {
    const struct kind *kind; /* NULL if unknown */
    bool is_url;
    const char *rest; /* the URL after "://", or else the path or "" */
};

static struct check check_split(const char *text)
{
    const size_t size = strcspn(text, ":");
    struct check check = {.is_url = strncmp(text + size, "://", 3) == 0};

    check.rest = text + size + (check.is_url ? 3 : text[size] == ':');
    for (size_t i = 0; i < RK_COUNT_OF(kinds); i++) {
        if (strlen(kinds[i].name) == size && strncasecmp(text, kinds[i].name, size) == 0) {
            check.kind = &kinds[i];
        }
    }
    return check;
}

static bool url_has_port(const struct check *check)
{
    const size_t size = strcspn(check->rest, "/");
    const char *colon = memrchr(check->rest, ':', size);
    const size_t digits = colon != NULL ? strspn(colon + 1, "0123456789") : 0;

    return digits > 0 && colon + 1 + digits == check->rest + size;
}

static const char *url_fault(const struct check *check)
{
    if (strcspn(check->rest, "/:") == 0) {
        return "the URL names no host";
    }
    return url_has_port(check) || check->kind->scheme[0] != '\0' ? NULL : "the URL names no port";
}

const char *health_check_command(const char *text)
{
    static const char prefix[] = "cmd:";

    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

uint32_t health_check_remote_count(const struct args *args)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < args->checks.count; i++) {
        count += health_check_command(args->checks.values[i]) == NULL;
    }
    return count;
}

const char *health_check_fault(const struct args *args, const char *text)
{
    const struct check check = check_split(text);
    const char *command = health_check_command(text);

    if (command != NULL && strcmp(args->words[0], "app") != 0) {
        return "only `raftkv app run` can run a command as a check";
    }
    if (command != NULL) {
        return command[strspn(command, " \t\n")] == '\0' ? "the command is empty" : NULL;
    }
    if (check.kind == NULL || (!check.is_url && check.rest[0] != '\0' && check.rest[0] != '/')) {
        return "expected http:/PATH, tcp, grpc, or a URL such as tcp://localhost:9000";
    }
    if (!check.kind->has_path && strchr(check.rest, '/') != NULL) {
        return "this kind of check has no path";
    }
    if (check.is_url) {
        return url_fault(&check);
    }
    return args->port == 0 ? "this check needs --port" : NULL;
}

/* The cluster interprets `localhost` in a check as the host that registered the check. */
static void instance_append(const struct args *args, struct rk_buf *target)
{
    const char *host =
        args->address != NULL && args->address[0] != '\0' ? args->address : "localhost";
    const bool is_bare_ipv6 = host[0] != '[' && strchr(host, ':') != NULL;

    rk_buf_printf(target, is_bare_ipv6 ? "[%s]:%llu" : "%s:%llu", host,
                  (unsigned long long)args->port);
}

static void target_write(const struct args *args, const struct check *check, struct rk_json *json)
{
    struct rk_buf target;

    rk_buf_init(&target, UINT32_MAX); /* bounded by the system's limit on arguments */
    rk_buf_append_text(&target, check->kind->scheme);
    if (!check->is_url) {
        instance_append(args, &target);
    }
    rk_buf_append_text(&target, check->rest);
    rk_json_name(json, check->kind->member);
    (void)rk_json_bytes(json, rk_buf_bytes(&target));
    rk_buf_done(&target);
}

bool health_check_local_url(const struct args *args, const char *text, struct rk_buf *url)
{
    const struct check check = check_split(text);

    RK_ASSERT(check.kind != NULL);
    const bool is_http = strcmp(check.kind->name, "http") == 0;
    rk_buf_append_text(url, "http://");
    if (!check.is_url) {
        instance_append(args, url);
    }
    rk_buf_append(url, check.rest, is_http ? strlen(check.rest) : strcspn(check.rest, "/"));
    rk_buf_append_text(url, !is_http && check.is_url && !url_has_port(&check) ? ":443" : "");
    rk_buf_append(url, "", 1);
    return is_http;
}

void health_check_time_write(struct rk_json *json, const char *name, uint64_t time_ms)
{
    char text[RK_U64_DIGITS_MAX + sizeof("ms")];

    (void)snprintf(text, sizeof(text), "%llums", (unsigned long long)time_ms);
    rk_json_member_text(json, name, text);
}

void health_check_write(const struct args *args, const char *text, struct rk_json *json)
{
    const struct check check = check_split(text);

    RK_ASSERT(check.kind != NULL);
    rk_json_object_begin(json);
    target_write(args, &check, json);
    if (check.kind->tls_member != NULL) {
        rk_json_member_bool(json, check.kind->tls_member, true);
    }
    health_check_time_write(json, "Interval", args->interval_ms);
    rk_json_object_end(json);
}
