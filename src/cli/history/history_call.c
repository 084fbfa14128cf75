#include "cli/history/history_call.h"

#include <string.h>

#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/key_record.h"
#include "cli/output.h"
#include "cli/readable.h"

bool history_call_init(struct history_call *call, const struct cli *cli, const struct args *args)
{
    const char *typed = args->words_count > 2 ? args->words[2] : "";
    const char *key = typed + strspn(typed, "/");

    *call = (struct history_call){.is_recursive = args_has(args, ARGS_RECURSE)};
    const bool fits = call->is_recursive
                          ? key_folder_prefix(key, call->key)
                          : snprintf(call->key, sizeof(call->key), "%s", key) <= RK_KEY_SIZE_MAX;
    if (!fits) {
        cli_note(cli, "the key is too long");
        return false;
    }
    /* An unset shell variable must not select the whole store. */
    if (*key == '\0' && (!call->is_recursive || (args->words_count > 2 && *typed == '\0'))) {
        cli_note(cli, "the key is empty; " KEY_ADVICE_FOR_ALL);
        return false;
    }
    call->http = call_begin(cli, "GET", "", NULL);
    call->http.is_paced = true;
    return true;
}

void history_call_url(struct history_call *call, const char *path)
{
    call_next(&call->http, "GET", path, call->key);
    if (call->is_recursive) {
        url_query(&call->http.url, "recurse");
    }
}

bool history_call_send_raw(struct history_call *call, const char *method)
{
    call->http.request.method = method;
    const bool is_ok = call_send(&call->http);
    return readable_require(call->http.cli, call->key, &call->http.response) && is_ok;
}

bool history_call_send(struct history_call *call, const char *method)
{
    const bool is_ok = history_call_send_raw(call, method);

    (void)call_json(&call->http);
    return is_ok;
}

bool history_call_is_empty(const struct history_call *call)
{
    /* A 409 means that the history is disabled. */
    if (call->is_history_optional && call->http.response.status == HTTP_STATUS_CONFLICT) {
        return true;
    }
    return call->http.response.status == HTTP_STATUS_NOT_FOUND && call->http.response.index != 0;
}

enum cli_exit history_call_refused(const struct history_call *call)
{
    return call_refused(&call->http);
}

void history_call_miss_report(const struct history_call *call, const char *finding)
{
    FILE *err = call->http.cli->err;

    (void)fflush(call->http.cli->out);
    fprintf(err, "raftkv: %s: %s %s ", call->http.what, finding,
            call->is_recursive ? "in the folder" : "of the key");
    output_escaped(err, rk_bytes_of(*call->key != '\0' ? call->key : "/"));
    fputs(call->is_recursive ? "; for a single key, omit --recurse\n"
                             : "; for a folder, add --recurse\n",
          err);
}

bool history_call_versions(struct history_call *call, const struct point *since, uint64_t limit)
{
    history_call_url(call, "/v1/kv/");
    url_query(&call->http.url, "history");
    url_number(&call->http.url, "limit", limit);
    if (since != NULL) {
        url_parameter(&call->http.url, "since", since->text);
    }
    call_continue(&call->http);
    if (!history_call_send(call, "GET") && !history_call_is_empty(call)) {
        (void)history_call_refused(call);
        return false;
    }
    if (!history_call_is_empty(call) && !json_is_array(call->http.json)) {
        cli_note(call->http.cli, "the response is not a list of versions");
        return false;
    }
    return true;
}

void history_key_take(const json_t *entry, struct rk_buf *ret)
{
    const struct rk_bytes exact = reply_bytes(entry, "KeyBytes");
    const struct rk_bytes text = reply_bytes(entry, "Key");

    rk_buf_init(ret, (size_t)exact.size + text.size + 1);
    if (exact.size == 0 || rk_base64_decode(exact, ret) != RK_OK) {
        rk_buf_append(ret, text.data, text.size);
    }
}

void history_value_take(const json_t *entry, struct rk_buf *ret)
{
    const struct rk_bytes base64 = reply_bytes(entry, "Value");

    rk_buf_init(ret, (size_t)base64.size + 1);
    if (base64.size > 0 && rk_base64_decode(base64, ret) != RK_OK) {
        rk_buf_reset(ret);
    }
}
