/* raftkv service: list, instances, watch. */
#include <jansson.h>
#include <string.h>

#include "cli/change.h"
#include "cli/entry.h"
#include "cli/event_stream.h"
#include "cli/flags.h"
#include "cli/output.h"
#include "cli/process/watch_handler.h"
#include "cli/reply.h"
#include "cli/service/registration.h"
#include "cli/service/service_row.h"

enum { CELL_SIZE = 1024, TABLE_SIZE_MAX = 64 << 20 };

/* That there are no services is an answer, but not that one was asked for by name and there is none. */
static enum cli_exit judge(const struct cli *cli, const struct args *args,
                           const struct change *change, const json_t *answer, bool is_filtered)
{
    const bool is_chosen = args_has(args, ARGS_PASSING, ARGS_TAG, ARGS_TAGS);

    if (!(change->member != NULL ? json_is_array(answer) : json_is_object(answer))) {
        fprintf(cli->err, "raftkv: %s: the response is not a list of services\n", change->what);
        return CLI_REFUSED;
    }
    if (change->member != NULL && json_array_size(answer) == 0 && is_filtered) {
        fprintf(cli->err,
                "raftkv: %s: no instance of %s is visible: that needs service:read, and node:read "
                "on its node\n",
                change->what, change->member);
        return CLI_REFUSED;
    }
    if (change->member != NULL && json_array_size(answer) == 0) {
        fprintf(cli->err, "raftkv: %s: %s %s\n", change->what,
                is_chosen ? "no such instance of" : "no such service:", change->member);
        return CLI_REFUSED;
    }
    return CLI_DONE;
}

static void table_print(const struct cli *cli, const json_t *answer,
                        void (*table)(const json_t *answer, struct rk_buf *buf))
{
    struct rk_buf buf;

    rk_buf_init(&buf, TABLE_SIZE_MAX);
    table(answer, &buf);
    output_tabbed(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
}

/* What the node answered, as a table or, with --json, as it is. */
static enum cli_exit show(const struct cli *cli, const struct args *args,
                          const struct change *change,
                          void (*table)(const json_t *answer, struct rk_buf *buf))
{
    struct client_response response;

    client_response_init(&response);
    enum cli_exit result = change_ask(cli, change, &response);
    json_t *answer = reply_parse(&response);
    if (result == CLI_DONE) {
        cli_omission_tell(cli, change->what, &response);
        result = judge(cli, args, change, answer, response.omission != NULL);
    }
    if (result == CLI_DONE && args->json) {
        change_print(cli, &response);
    } else if (result == CLI_DONE) {
        table_print(cli, answer, table);
    }
    json_decref(answer);
    client_response_done(&response);
    return result;
}

static void services_table(const json_t *answer, struct rk_buf *buf)
{
    const char *name = NULL;
    json_t *tags = NULL;

    rk_buf_append_text(buf, "NAME\tTAGS\n");
    json_object_foreach((json_t *)(uintptr_t)answer, name, tags)
    {
        output_append_safe(
            buf, (struct rk_bytes){.data = (const uint8_t *)name, .size = (uint32_t)strlen(name)});
        rk_buf_append_byte(buf, '\t');
        service_row_tags_append(buf, tags);
        rk_buf_append_byte(buf, '\n');
    }
}

static void query_add(struct rk_buf *query, const char *text)
{
    rk_buf_append_byte(query, query->size == 0 ? '?' : '&');
    rk_buf_append_text(query, text);
}

/* What the flags say that have no value. */
static void query_begin(struct rk_buf *query, const struct args *args)
{
    static const enum args_flag flags[] = {ARGS_PASSING, ARGS_STALE, ARGS_CONSISTENT};

    rk_buf_init(query, CLIENT_URL_SIZE_MAX);
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (args_has(args, flags[i])) {
            query_add(query, flag_table[flags[i]].name);
        }
    }
}

enum cli_exit cmd_service_list(struct cli *cli, const struct args *args)
{
    struct change change = {.what = "service list",
                            .method = "GET",
                            .path = "/v1/catalog/services",
                            .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
    struct rk_buf query;

    query_begin(&query, args);
    rk_buf_append_byte(&query, '\0');
    change.query = (const char *)query.data;
    const enum cli_exit result = show(cli, args, &change, services_table);
    rk_buf_done(&query);
    return result;
}

static void instances_table(const json_t *answer, struct rk_buf *buf)
{
    rk_buf_append_text(buf, "ID\tNODE\tADDRESS\tSTATUS\tTAGS\tOUTPUT\n");
    for (size_t i = 0; i < json_array_size(answer); i++) {
        service_row_append(buf, json_array_get(answer, i));
        rk_buf_append_byte(buf, '\n');
    }
}

static void query_tags(struct rk_buf *query, const struct args *args)
{
    struct rk_bytes next;

    for (const char *rest = args->tags; registration_tag_next(&rest, &next);) {
        char tag[CELL_SIZE];
        (void)snprintf(tag, sizeof(tag), "%.*s", (int)next.size, (const char *)next.data);
        query_add(query, "tag=");
        client_append_key(query, tag);
    }
    for (uint32_t i = 0; i < args->tag.count; i++) {
        query_add(query, "tag=");
        client_append_key(query, args->tag.values[i]);
    }
}

/* Which instances are asked for, as a text in `query`; NULL: it is too long, which is said. */
static const char *query_make(const struct cli *cli, const struct args *args, struct rk_buf *query)
{
    query_begin(query, args);
    query_tags(query, args);
    rk_buf_append_byte(query, '\0');
    if (rk_buf_status(query) != RK_OK) {
        fprintf(cli->err, "raftkv: service %s: the tags are too long\n", args->words[1]);
        return NULL;
    }
    return (const char *)query->data;
}

enum cli_exit cmd_service_instances(struct cli *cli, const struct args *args)
{
    struct rk_buf query;
    const struct change change = {.what = "service instances",
                                  .method = "GET",
                                  .path = "/v1/health/service/",
                                  .member = args->words[2],
                                  .query = query_make(cli, args, &query),
                                  .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
    const enum cli_exit result =
        change.query != NULL ? show(cli, args, &change, instances_table) : CLI_USAGE;

    rk_buf_done(&query);
    return result;
}

/* Of an instance that is gone only id and node are told. */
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
    const char *filters = query_make(cli, args, &query);
    const struct event_stream stream = {.what = "service watch",
                                        .operand = "name",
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

    if (stream.query != NULL) {
        result = has_command ? watch_handler_run(cli, args, source)
                             : event_stream_print(cli, args, &stream);
    }
    rk_buf_done(&query);
    return result;
}
