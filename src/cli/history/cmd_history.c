/* raftkv history: shows and changes the cluster's history settings. */
#include <jansson.h>
#include <string.h>

#include "base/text/json_write.h"
#include "base/text/typed.h"
#include "cli/call.h"
#include "cli/confirm.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { BODY_SIZE_MAX = 4 << 20 };

static const char *switch_text(const json_t *config, const char *name)
{
    return json_is_true(json_object_get(config, name)) ? "on" : "off";
}

static enum cli_exit config_print(const struct cli *cli, const json_t *config)
{
    FILE *out = cli->out;
    const json_t *excluded = json_object_get(config, "Exclude");
    const uint64_t max_versions = reply_take_number(config, "MaxVersions");
    const uint64_t max_size = reply_take_number(config, "MaxSize");
    const uint64_t size_limit = reply_take_number(config, "SizeLimit");
    char size[RK_SIZE_TEXT_SIZE];
    char age[64];

    fprintf(out, "history        %s\n", switch_text(config, "Enabled"));
    fprintf(out, "size           %s\n", rk_size_text(reply_take_number(config, "Size"), size));
    fprintf(out, "versions       %llu\n",
            (unsigned long long)reply_take_number(config, "Versions"));
    fprintf(out, "max-size       %s", rk_size_text(max_size, size));
    if (size_limit < max_size) {
        fprintf(out, " (max-state-size leaves room for %s)", rk_size_text(size_limit, size));
    }
    fputc('\n', out);
    fprintf(out, "max-versions   %s\n",
            max_versions > 0 ? point_of_index(max_versions).text : "no limit");
    reply_take_text(config, "MaxAge", age, sizeof(age));
    fprintf(out, "max-age        %s\n", strcmp(age, "0s") != 0 ? age : "no limit");
    fprintf(out, "include-locks  %s\n", switch_text(config, "IncludeLocks"));
    fprintf(out, "include-ttl    %s\n", switch_text(config, "IncludeTTL"));
    for (size_t i = 0; i < json_array_size(excluded); i++) {
        fputs("exclude        ", out);
        output_escaped(out, rk_bytes_of(json_string_value(json_array_get(excluded, i))));
        fputc('\n', out);
    }
    return CLI_DONE;
}

enum cli_exit cmd_history_status(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/history/config", NULL);

    (void)args;
    if (!call_send(&call)) {
        return call_end(&call, call_refused(&call));
    }
    const json_t *enabled = json_object_get(call_json(&call), "Enabled");
    if (!json_is_boolean(enabled)) {
        return call_end(&call,
                        cli_fail(cli, CLI_REFUSED, "the response is not a history configuration"));
    }
    return call_end(&call, call_print(&call, config_print));
}

static enum cli_exit config_write(const struct cli *cli, struct rk_bytes body)
{
    struct call call = call_begin(cli, "PUT", "/v1/history/config", NULL);

    call.request.body = body;
    call.request.is_repeatable = true;
    return call_end(&call, call_send(&call) ? call_print(&call, NULL) : call_refused(&call));
}

enum cli_exit cmd_history_enable(struct cli *cli, const struct args *args)
{
    (void)args;
    return config_write(cli, rk_bytes_of("{\"Enabled\":true}"));
}

enum cli_exit cmd_history_disable(struct cli *cli, const struct args *args)
{
    if (!confirm_ask(cli, args, "Stop recording, and permanently erase the history of all keys?")) {
        return CLI_REFUSED;
    }
    return config_write(cli, rk_bytes_of("{\"Enabled\":false}"));
}

static void settings_write(const struct args *args, struct rk_buf *body)
{
    struct rk_json json;

    rk_json_init(&json, body, false);
    rk_json_object_begin(&json);
    if (args_has(args, ARGS_MAX_SIZE)) {
        rk_json_member_u64(&json, "MaxSize", args->max_size);
    }
    if (args_has(args, ARGS_MAX_VERSIONS)) {
        rk_json_member_u64(&json, "MaxVersions", args->max_versions);
    }
    if (args_has(args, ARGS_MAX_AGE)) {
        char age[32];
        (void)snprintf(age, sizeof(age), "%llums", (unsigned long long)args->max_age_ms);
        rk_json_member_text(&json, "MaxAge", age);
    }
    if (args_has(args, ARGS_INCLUDE_LOCKS)) {
        rk_json_member_bool(&json, "IncludeLocks", args->include_locks);
    }
    if (args_has(args, ARGS_INCLUDE_TTL)) {
        rk_json_member_bool(&json, "IncludeTTL", args->include_ttl);
    }
    if (args_has(args, ARGS_EXCLUDE, ARGS_NO_EXCLUDE)) {
        rk_json_member_array_begin(&json, "Exclude");
        for (uint32_t i = 0; i < args->excludes.count; i++) {
            rk_json_text(&json, args->excludes.values[i]);
        }
        rk_json_array_end(&json);
    }
    rk_json_object_end(&json);
}

enum cli_exit cmd_history_configure(struct cli *cli, const struct args *args)
{
    struct rk_buf body;
    enum cli_exit result = CLI_USAGE;

    if (args_has_only(args, ARGS_YES)) {
        return cli_usage(cli, args);
    }
    if (args_has(args, ARGS_EXCLUDE) &&
        !confirm_ask(cli, args, "Permanently erase the history of the excluded prefixes?")) {
        return CLI_REFUSED;
    }
    rk_buf_init(&body, BODY_SIZE_MAX);
    settings_write(args, &body);
    if (rk_buf_status(&body) == RK_OK) {
        result = config_write(cli, rk_buf_bytes(&body));
    } else {
        cli_note(cli, "the prefixes are too long");
    }
    rk_buf_done(&body);
    return result;
}
