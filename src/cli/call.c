#include "cli/call.h"

#include "base/net/http_status.h"
#include "cli/output.h"
#include "cli/readable.h"

struct call call_begin(const struct cli *cli, const char *method, const char *path,
                       const char *name)
{
    struct call call = {.cli = cli,
                        .what = cli->what,
                        .name = name,
                        .request = {.method = method, .timeout_ms = CLIENT_CALL_TIMEOUT_MS}};

    url_begin(&call.url, path, name);
    rk_buf_init(&call.cursor, CLIENT_URL_SIZE_MAX);
    client_response_init(&call.response);
    return call;
}

void call_next(struct call *call, const char *method, const char *path, const char *name)
{
    call->name = name;
    call->request.method = method;
    call->request.body = (struct rk_bytes){.size = 0};
    rk_buf_done(&call->url);
    url_begin(&call->url, path, name);
}

void call_done(struct call *call)
{
    json_decref(call->json);
    client_response_done(&call->response);
    rk_buf_done(&call->cursor);
    rk_buf_done(&call->url);
}

enum cli_exit call_end(struct call *call, enum cli_exit result)
{
    call_done(call);
    return result;
}

void call_continue(struct call *call)
{
    if (call->cursor.size > 0) {
        url_query(&call->url, "start-after=");
        rk_buf_append(&call->url, call->cursor.data, call->cursor.size);
    }
}

void call_cursor_take(struct call *call)
{
    const struct rk_bytes cursor = reply_bytes(call_json(call), "ContinueAfter");

    rk_buf_reset(&call->cursor);
    rk_buf_append(&call->cursor, cursor.data, cursor.size);
}

bool call_send(struct call *call)
{
    struct client_response *response = &call->response;

    json_decref(call->json);
    call->json = NULL;
    call->request.url = url_text(&call->url);
    response->cursor = &call->cursor; /* set here, because a call may be moved */
    if (call->request.url != NULL) {
        (call->is_paced ? client_call_paced : client_call)(&call->request, response);
    } else {
        client_response_reset(response);
        response->node = "";
        (void)snprintf(response->error, sizeof(response->error), "an argument is too long");
    }
    return response->status == HTTP_STATUS_OK;
}

enum cli_exit call_refused(const struct call *call)
{
    return cli_refused(call->cli, call->what, &call->response);
}

enum cli_exit call_require(struct call *call)
{
    const bool is_ok = call_send(call);

    if (readable_require(call->cli, call->name != NULL ? call->name : "", &call->response) &&
        is_ok) {
        return CLI_DONE;
    }
    (void)call_refused(call);
    return call->request.url != NULL ? CLI_REFUSED : CLI_USAGE;
}

json_t *call_json(struct call *call)
{
    if (call->json == NULL) {
        call->json = reply_parse(&call->response);
    }
    return call->json;
}

json_t *call_fetch(struct call *call)
{
    if (call_require(call) != CLI_DONE) {
        return NULL;
    }
    call->json = reply_load(rk_buf_bytes(&call->response.body));
    if (call->json == NULL) {
        fprintf(call->cli->err, "raftkv: %s: %s: the response is not valid JSON\n", call->what,
                call->response.node);
    }
    return call->json;
}

enum cli_exit call_print(struct call *call, call_printer *print)
{
    if (!call->cli->json) {
        return print != NULL ? print(call->cli, call_json(call)) : CLI_DONE;
    }
    output_bytes(call->cli->out, rk_buf_bytes(&call->response.body));
    fputc('\n', call->cli->out);
    return CLI_DONE;
}

enum cli_exit call_run(struct call call, call_printer *print)
{
    const enum cli_exit result = call_require(&call);

    return call_end(&call, result == CLI_DONE ? call_print(&call, print) : result);
}
