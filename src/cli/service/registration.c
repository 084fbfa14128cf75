#include "cli/service/registration.h"

#include <string.h>
#include <sys/utsname.h>

#include "base/text/json_write.h"
#include "cli/defaults.h"
#include "cli/service/health_check.h"

enum { DNS_LABEL_SIZE = 63 };

const char *registration_node(const struct args *args)
{
    static struct utsname host;
    const char *name = args->node != NULL ? args->node : defaults_machine_name(NULL);

    (void)uname(&host); /* fails only for a bad pointer */
    return name != NULL ? name : host.nodename;
}

struct own_host registration_node_choose(struct call *call, const struct args *args, const char *id,
                                         bool is_check)
{
    const char *name = args->node == NULL ? defaults_machine_name(NULL) : NULL;

    return name != NULL ? own_host_choose(call, name, id, is_check)
                        : (struct own_host){registration_node(args), call->response.source};
}

bool registration_tag_next(const char **rest, struct rk_bytes *ret)
{
    const char *tag = *rest != NULL ? *rest + strspn(*rest, ", \t") : "";
    size_t size = strcspn(tag, ",");

    *rest = tag + size;
    while (size > 0 && (tag[size - 1] == ' ' || tag[size - 1] == '\t')) {
        size--;
    }
    *ret = (struct rk_bytes){.data = (const uint8_t *)tag, .size = (uint32_t)size};
    return size > 0;
}

/* `--tags a,b` gives two tags and `--tag a,b` gives one. Empty tags are skipped. */
static void tags_write(struct rk_json *json, const struct args *args)
{
    struct rk_bytes tag;

    rk_json_member_array_begin(json, "Tags");
    for (const char *rest = args->tags; registration_tag_next(&rest, &tag);) {
        (void)rk_json_bytes(json, tag);
    }
    for (uint32_t i = 0; i < args->tag.count; i++) {
        if (args->tag.values[i][0] != '\0') {
            rk_json_text(json, args->tag.values[i]);
        }
    }
    rk_json_array_end(json);
}

/* The check is critical until its first update. One minute is the shortest deregistration delay. */
static void heartbeat_write(struct rk_json *json, const struct registration *registration)
{
    char name[COMMAND_NAME_SIZE + sizeof("raftkv ")];

    (void)snprintf(name, sizeof(name), "raftkv %s", registration->what);
    rk_json_member_object_begin(json, "Check");
    rk_json_member_text(json, "CheckID", registration->heartbeat_id);
    rk_json_member_text(json, "Name", name);
    rk_json_member_text(json, "Notes", registration->notes);
    health_check_time_write(json, "TTL", registration->ttl_ms);
    rk_json_member_text(json, "DeregisterCriticalServiceAfter", "1m");
    rk_json_object_end(json);
}

static void checks_write(struct rk_json *json, const struct args *args)
{
    rk_json_member_array_begin(json, "Checks");
    for (uint32_t i = 0; i < args->checks.count; i++) {
        if (health_check_command(args->checks.values[i]) == NULL) {
            health_check_write(args, args->checks.values[i], json);
        }
    }
    rk_json_array_end(json);
}

static void service_write(struct rk_json *json, const struct args *args,
                          const struct registration *registration)
{
    rk_json_member_text(json, "Name", registration->name);
    if (registration->id != NULL) {
        rk_json_member_text(json, "ID", registration->id);
    }
    if (args->address != NULL) {
        rk_json_member_text(json, "Address", args->address);
    }
    rk_json_member_u64(json, "Port", args->port);
    tags_write(json, args);
}

static void body_write(const struct args *args, const struct registration *registration,
                       struct rk_buf *body)
{
    struct rk_json json;

    rk_json_init(&json, body, false);
    rk_json_object_begin(&json);
    service_write(&json, args, registration);
    /* The metadata lets the app's identity move the instance to a new service. */
    if (registration->app != NULL) {
        rk_json_member_object_begin(&json, "Meta");
        rk_json_member_text(&json, "raftkv-app", registration->app);
        rk_json_object_end(&json);
    }
    if (registration->heartbeat_id != NULL) {
        heartbeat_write(&json, registration);
    }
    if (health_check_remote_count(args) > 0) {
        checks_write(&json, args);
    }
    rk_json_object_end(&json);
}

static bool checks_are_usable(const struct cli *cli, const struct args *args)
{
    for (uint32_t i = 0; i < args->checks.count; i++) {
        const char *fault = health_check_fault(args, args->checks.values[i]);
        if (fault != NULL) {
            cli_note(cli, "--check %.100s: %s", args->checks.values[i], fault);
            return false;
        }
    }
    if (args_has(args, ARGS_INTERVAL) && args->checks.count == 0 &&
        !args_has(args, ARGS_PROBE_LISTEN)) {
        cli_note(cli, "--interval needs --check");
        return false;
    }
    return true;
}

static void name_warn(const struct cli *cli, const char *name)
{
    const bool has_dot = strchr(name, '.') != NULL;

    if (has_dot || strlen(name) > DNS_LABEL_SIZE) {
        cli_note(cli, "warning: DNS will not find %.100s: the name has %s", name,
                 has_dot ? "a dot" : "more than 63 bytes");
    }
}

bool registration_write(const struct cli *cli, const struct args *args,
                        const struct registration *registration, struct rk_buf *body)
{
    if (!checks_are_usable(cli, args)) {
        return false;
    }
    body_write(args, registration, body);
    if (rk_buf_status(body) != RK_OK) {
        cli_note(cli, "name, tags and checks are larger than %zu bytes", body->size_max);
        return false;
    }
    name_warn(cli, registration->name);
    return true;
}
