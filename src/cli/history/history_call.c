#include "cli/history/history_call.h"

#include <string.h>

#include "base/text/parse.h"
#include "cli/history/history_support.h"
#include "cli/kv/key_record.h"
#include "cli/output.h"
#include "cli/readable.h"

enum { STATUS_OK = 200, STATUS_NOT_FOUND = 404 };

bool history_call_init(struct history_call *call, const struct cli *cli, const struct args *args,
                       const char *what)
{
    const char *typed = args->words_count > 2 ? args->words[2] : "";
    const char *key = typed + strspn(typed, "/");

    *call = (struct history_call){
        .cli = cli, .what = what, .is_recursive = args_has(args, ARGS_RECURSE)};
    const bool fits = call->is_recursive
                          ? key_folder_prefix(key, call->key)
                          : snprintf(call->key, sizeof(call->key), "%s", key) <= RK_KEY_SIZE_MAX;
    if (!fits) {
        fprintf(cli->err, "raftkv: %s: the key is too long\n", what);
        return false;
    }
    /* An unset shell variable must not select the whole store. */
    if (*key == '\0' && (!call->is_recursive || (args->words_count > 2 && *typed == '\0'))) {
        fprintf(cli->err, "raftkv: %s: the key is empty; to include all keys, pass / --recurse\n",
                what);
        return false;
    }
    rk_buf_init(&call->url, CLIENT_URL_SIZE_MAX);
    rk_buf_init(&call->cursor, CLIENT_URL_SIZE_MAX);
    client_response_init(&call->response);
    call->response.cursor = &call->cursor;
    return true;
}

void history_call_done(struct history_call *call)
{
    json_decref(call->body);
    client_response_done(&call->response);
    rk_buf_done(&call->cursor);
    rk_buf_done(&call->url);
}

static void flag_append(struct history_call *call, const char *name)
{
    rk_buf_append_byte(&call->url, memchr(call->url.data, '?', call->url.size) == NULL ? '?' : '&');
    rk_buf_append_text(&call->url, name);
}

void history_call_url(struct history_call *call, const char *path)
{
    rk_buf_reset(&call->url);
    rk_buf_append_text(&call->url, path);
    client_append_key(&call->url, call->key);
    if (call->is_recursive) {
        flag_append(call, "recurse");
    }
}

void history_call_parameter(struct history_call *call, const char *name, const char *value)
{
    flag_append(call, name);
    rk_buf_append_byte(&call->url, '=');
    rk_buf_append_text(&call->url, value);
}

void history_call_number(struct history_call *call, const char *name, uint64_t value)
{
    history_call_parameter(call, name, "");
    rk_buf_append_u64(&call->url, value);
}

void history_call_continue(struct history_call *call)
{
    if (call->cursor.size > 0) {
        history_call_parameter(call, "start-after", "");
        rk_buf_append(&call->url, call->cursor.data, call->cursor.size);
    }
}

void history_call_take_continuation(struct history_call *call)
{
    const char *cursor = json_string_value(json_object_get(call->body, "ContinueAfter"));

    rk_buf_append_text(&call->cursor, cursor != NULL ? cursor : "");
}

bool history_call_send(struct history_call *call, const char *method)
{
    return history_call_send_body(call, method, (struct rk_bytes){.size = 0});
}

bool history_call_send_body(struct history_call *call, const char *method, struct rk_bytes body)
{
    struct client_response *response = &call->response;

    json_decref(call->body);
    call->body = NULL;
    rk_buf_append_byte(&call->url, '\0');
    if (rk_buf_status(&call->url) != RK_OK) {
        client_response_reset(response);
        response->node = "";
        (void)snprintf(response->error, sizeof(response->error), "the key is too long");
        return false;
    }
    client_call_paced(&(struct client_request){.method = method,
                                               .url = (const char *)call->url.data,
                                               .body = body,
                                               .timeout_ms = CLIENT_CALL_TIMEOUT_MS},
                      response);
    if (!readable_require(call->cli, call->key, response) || response->status != STATUS_OK) {
        return false;
    }
    /* Numbers are read as reals, because flags may exceed the range of jansson's integers. */
    call->body = json_loadb((const char *)response->body.data, response->body.size,
                            JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    return true;
}

bool history_call_is_empty(const struct history_call *call)
{
    return call->response.status == STATUS_NOT_FOUND && call->response.index != 0;
}

enum cli_exit history_call_refused(const struct history_call *call)
{
    return history_support_refused(call->cli, call->what, &call->response);
}

void history_call_miss_report(const struct history_call *call, const char *finding)
{
    FILE *err = call->cli->err;

    (void)fflush(call->cli->out);
    fprintf(err, "raftkv: %s: %s %s ", call->what, finding,
            call->is_recursive ? "in the folder" : "of the key");
    output_escaped(err, output_text(*call->key != '\0' ? call->key : "/"));
    fputs(call->is_recursive ? "; for a single key, omit --recurse\n"
                             : "; for a folder, add --recurse\n",
          err);
}

bool history_call_versions(struct history_call *call, const struct point *since, uint64_t limit)
{
    history_call_url(call, "/v1/kv/");
    flag_append(call, "history");
    history_call_number(call, "limit", limit);
    if (since != NULL) {
        history_call_parameter(call, "since", since->text);
    }
    history_call_continue(call);
    if (!history_call_send(call, "GET") && !history_call_is_empty(call)) {
        (void)history_call_refused(call);
        return false;
    }
    if (json_object_get(json_array_get(call->body, 0), "Cause") != NULL) {
        return true;
    }
    if (!history_support_require(call->cli, call->what)) {
        return false;
    }
    if (!history_call_is_empty(call) &&
        !(json_is_array(call->body) && json_array_size(call->body) == 0)) {
        fprintf(call->cli->err, "raftkv: %s: the response is not a list of versions\n", call->what);
        return false;
    }
    return true;
}

static struct rk_bytes member_bytes(const json_t *entry, const char *name)
{
    const json_t *text = json_object_get(entry, name);

    return (struct rk_bytes){.data = (const uint8_t *)json_string_value(text),
                             .size = (uint32_t)json_string_length(text)};
}

void history_key_take(const json_t *entry, struct rk_buf *ret)
{
    const struct rk_bytes exact = member_bytes(entry, "KeyBytes");
    const struct rk_bytes text = member_bytes(entry, "Key");

    rk_buf_init(ret, (size_t)exact.size + text.size + 1);
    if (exact.size == 0 || rk_base64_decode(exact, ret) != RK_OK) {
        rk_buf_append(ret, text.data, text.size);
    }
}

void history_value_take(const json_t *entry, struct rk_buf *ret)
{
    const struct rk_bytes base64 = member_bytes(entry, "Value");

    rk_buf_init(ret, (size_t)base64.size + 1);
    if (base64.size > 0 && rk_base64_decode(base64, ret) != RK_OK) {
        rk_buf_reset(ret);
    }
}
