#include "cli/sync/history_scan.h"

#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/flags.h"

struct call history_scan_begin(const struct cli *cli)
{
    struct call call = call_begin(cli, "GET", "", NULL);

    call.is_paced = true;
    call.request.keeps_connection = true;
    return call;
}

/* Returns the next page of versions, or NULL after a failure. */
static json_t *page_fetch(struct call *call, struct rk_bytes key, bool is_folder)
{
    const struct client_response *response = &call->response;

    call_next(call, "GET", "/v1/kv/", NULL);
    rk_percent_encode(key, "/", &call->url);
    url_query(&call->url, is_folder ? "history&recurse" : "history&limit=20");
    call_continue(call);
    (void)call_send(call);
    /* A token that may not read a key cannot overwrite it either, but it can make a dry run. */
    if ((response->status == HTTP_STATUS_NOT_FOUND && response->index != 0) ||
        (response->is_denied && !is_folder)) {
        return json_array();
    }
    json_t *page = reply_parse(response);
    if (!json_is_array(page)) {
        json_decref(page);
        return NULL;
    }
    return page;
}

bool history_scan(struct call *call, struct rk_bytes key, bool is_folder,
                  bool (*visit)(void *context, json_t *version), void *context)
{
    bool continues = true;

    rk_buf_reset(&call->cursor);
    do {
        json_t *page = page_fetch(call, key, is_folder);
        if (page == NULL) {
            return false;
        }
        for (size_t i = 0; continues && i < json_array_size(page); i++) {
            continues = visit(context, json_array_get(page, i));
        }
        json_decref(page);
    } while (continues && call->cursor.size > 0);
    return true;
}

bool history_scan_failure_report(const struct call *call, const struct args *args,
                                 enum args_flag protection)
{
    const char *name = flag_table[protection].name;

    if (call->response.status == HTTP_STATUS_CONFLICT && !args_has(args, protection)) {
        return true;
    }
    if (call->response.status == HTTP_STATUS_OK) {
        cli_note(call->cli, "%s: the response is not a list of versions", call->response.node);
    } else {
        (void)cli_refused(call->cli, call->cli->what, &call->response);
    }
    cli_note(call->cli,
             "--%s needs the history of the keys; nothing was written; to sync without it, pass "
             "--no-%s",
             name, name);
    return false;
}

bool history_has_cause(const json_t *version, const char *cause)
{
    return rk_bytes_equal_text(reply_bytes(version, "Cause"), cause);
}
