/* raftkv service: list, instances, watch. */
#include <jansson.h>

#include "cli/call.h"
#include "cli/entry.h"
#include "cli/event_stream.h"
#include "cli/output.h"
#include "cli/process/watch_handler.h"
#include "cli/reply.h"
#include "cli/service/registration.h"
#include "cli/service/service_row.h"

enum { CELL_SIZE = 1024, TABLE_SIZE_MAX = 64 << 20 };

/* An empty list of services is a valid result, but a named service without instances is an error. */
static enum cli_exit listing_check(struct call *call, const struct args *args)
{
    const struct cli *cli = call->cli;
    const json_t *answer = call_json(call);
    const bool is_chosen = args_has(args, ARGS_PASSING, ARGS_TAG, ARGS_TAGS);

    if (!(call->name != NULL ? json_is_array(answer) : json_is_object(answer))) {
        return cli_fail(cli, CLI_REFUSED, "the response is not a list of services");
    }
    if (call->name != NULL && json_array_size(answer) == 0 && call->response.omission != NULL) {
        return cli_fail(
            cli, CLI_REFUSED,
            "no instance of %s is visible: that needs service:read, and node:read on its node",
            call->name);
    }
    if (call->name != NULL && json_array_size(answer) == 0) {
        return cli_fail(cli, CLI_REFUSED, "%s %s",
                        is_chosen ? "no such instance of" : "no such service:", call->name);
    }
    return CLI_DONE;
}

static enum cli_exit listing_run(struct call call, const struct args *args, call_printer *print)
{
    enum cli_exit result = call_require(&call);

    if (result == CLI_DONE) {
        cli_omission_tell(call.cli, call.what, &call.response);
        result = listing_check(&call, args);
    }
    return call_end(&call, result == CLI_DONE ? call_print(&call, print) : result);
}

static enum cli_exit services_print(const struct cli *cli, const json_t *services)
{
    const char *name = NULL;
    json_t *tags = NULL;
    struct rk_buf buf;

    rk_buf_init(&buf, TABLE_SIZE_MAX);
    rk_buf_append_text(&buf, "NAME\tTAGS\n");
    json_object_foreach((json_t *)(uintptr_t)services, name, tags)
    {
        output_append_safe(&buf, rk_bytes_of(name));
        rk_buf_append_byte(&buf, '\t');
        service_row_tags_append(&buf, tags);
        rk_buf_append_byte(&buf, '\n');
    }
    output_tabbed(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return CLI_DONE;
}

enum cli_exit cmd_service_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/catalog/services", NULL);

    url_flags(&call.url, args);
    return listing_run(call, args, services_print);
}

static void instance_append(struct rk_buf *buf, const json_t *instance)
{
    service_row_append(buf, instance);
    rk_buf_append_byte(buf, '\n');
}

static enum cli_exit instances_print(const struct cli *cli, const json_t *instances)
{
    return reply_print_table(cli, "ID\tNODE\tADDRESS\tSTATUS\tTAGS\tOUTPUT\n", instances,
                             instance_append);
}

static void filters_append(struct rk_buf *url, const struct args *args)
{
    struct rk_bytes next;

    url_flags(url, args);
    for (const char *rest = args->tags; registration_tag_next(&rest, &next);) {
        char tag[CELL_SIZE];
        (void)snprintf(tag, sizeof(tag), "%.*s", (int)next.size, (const char *)next.data);
        url_parameter(url, "tag", tag);
    }
    for (uint32_t i = 0; i < args->tag.count; i++) {
        url_parameter(url, "tag", args->tag.values[i]);
    }
}

enum cli_exit cmd_service_instances(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/health/service/", args->words[2]);

    filters_append(&call.url, args);
    url_query(&call.url, "expanded");
    return listing_run(call, args, instances_print);
}

/* The event for a removed instance has only its ID and node. */
static void event_cells_append(struct rk_buf *line, const json_t *data)
{
    if (json_object_get(data, "Checks") != NULL) {
        rk_buf_append_byte(line, '\t');
        service_row_append(line, data);
        return;
    }
    entry_append_text(line, json_object_get(data, "Service"), "ID");
    entry_append_text(line, json_object_get(data, "Node"), "Node");
    entry_append_text(line, data, "Reason");
}

enum cli_exit cmd_service_watch(struct cli *cli, const struct args *args)
{
    struct rk_buf query;

    url_begin(&query, "", NULL);
    filters_append(&query, args);
    const char *filters = url_text(&query);
    const struct event_stream stream = {.operand = "name",
                                        .path = "/v1/watch-service/",
                                        .query = filters,
                                        .listing_path = "/v1/health/service/",
                                        .listing_query = filters,
                                        .is_of_service = true,
                                        .cells_append = event_cells_append};
    const struct listing_source source = {
        .name = args->words[2], .query = stream.query, .is_of_service = true};
    const bool has_command = args->words_count > 3 || args_has(args, ARGS_OF_WATCH_COMMAND);
    enum cli_exit result = CLI_USAGE;

    if (filters == NULL) {
        cli_note(cli, "the tags are too long");
    } else {
        result = has_command ? watch_handler_run(cli, args, source)
                             : event_stream_print(cli, args, &stream);
    }
    rk_buf_done(&query);
    return result;
}
