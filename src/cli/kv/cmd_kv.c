/* raftkv kv: put, delete, rename, list. */
#include <jansson.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/text/json_read.h"
#include "cli/call.h"
#include "cli/cli.h"
#include "cli/confirm.h"
#include "cli/history/undo_command.h"
#include "cli/input.h"
#include "cli/key_record.h"
#include "cli/kv/dry_run.h"
#include "cli/kv/hotfix.h"
#include "cli/kv/kv_write.h"
#include "cli/output.h"
#include "cli/readable.h"
#include "cli/terminal.h"

enum { STATUS_OK = 200 };

/* `echo x | raftkv kv put k` stores nothing of it, so that a loop which reads its keys from there goes
 * on; whoever meant the value is told. */
static void unread_input_warn(const struct cli *cli)
{
    int waiting = 0;

    if (isatty(fileno(cli->in)) == 0 && ioctl(fileno(cli->in), FIONREAD, &waiting) == 0 &&
        waiting > 0) {
        fputs("raftkv: kv put: the value is empty: to read it from standard input, pass - as the "
              "value\n",
              cli->err);
    }
}

/* A missing value is often an unset variable. The key is read first, because the history may not have its old value. */
static enum cli_exit put_without_value(struct call write, const struct args *args)
{
    const struct cli *cli = write.cli;
    const char *key = write.name + strspn(write.name, "/");
    struct call read = call_begin(cli, "GET", "/v1/kv/", key);
    const json_t *old = call_send(&read) ? json_array_get(call_json(&read), 0) : NULL;
    uint64_t before = reply_take_number(old, "ModifyIndex");
    enum cli_exit result;

    if (args_has(args, ARGS_NOW)) {
        result = hotfix_run(write, args);
    } else {
        result = kv_write_send(&write, args);
        before = write.response.index > 0 ? write.response.index - 1 : before;
        call_done(&write);
    }
    if ((result == CLI_DONE || result == CLI_INCOMPLETE) && reply_bytes(old, "Value").size > 0) {
        cli_note(cli, "warning: no value was given, so an empty value has replaced the old one");
        struct undo_command undo = {.key = key, .to_index = before, .addr = args->addr};
        /* `kv revert` takes a name that ends with a slash for a folder. */
        if (key[strlen(key) - 1] != '/' && undo_command_count(cli, &undo) > 0) {
            fputs("raftkv: kv put: to undo that, run: ", cli->err);
            undo_command_print(&undo, cli->err);
        }
    } else if (result == CLI_DONE && old == NULL && strchr(key, '=') != NULL) {
        cli_note(cli, "warning: the whole argument became the name of an empty key; put a space "
                      "before a value");
    }
    return call_end(&read, result);
}

enum cli_exit cmd_kv_put(struct cli *cli, const struct args *args)
{
    struct rk_buf value;
    enum cli_exit result = CLI_DONE;

    if (args_operand(args, 0)[0] == '\0') {
        fputs("raftkv: kv put: the key is empty\n", cli->err);
        return CLI_USAGE;
    }
    if (args->words_count < 4) {
        unread_input_warn(cli);
    }
    rk_buf_init(&value, INPUT_SIZE_MAX);
    if (input_read_operand(cli, args_operand(args, 1), &value) != RK_OK) {
        result = CLI_USAGE;
    } else if (args_has(args, ARGS_DRY_RUN)) {
        result = dry_run_put(cli, args, rk_buf_bytes(&value));
    } else {
        struct call call = call_begin(cli, "PUT", "/v1/kv/", args_operand(args, 0));
        call.request.body = rk_buf_bytes(&value);
        result = args->words_count < 4      ? put_without_value(call, args)
                 : args_has(args, ARGS_NOW) ? hotfix_run(call, args)
                                            : kv_write_run(call, args);
    }
    rk_buf_done(&value);
    return result;
}

/* Leading slashes are no part of a key. */
static bool is_empty(const char *key)
{
    return key[strspn(key, "/")] == '\0';
}

/* The number of keys that the token can see under a prefix, or -1 if they cannot be listed. */
static long long keys_count(const struct cli *cli, const char *prefix)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", prefix);
    struct rk_json_value list;
    struct rk_json_fault fault;
    long long count = -1;

    url_query(&call.url, "keys");
    if (!call_send(&call)) {
        count = client_is_key_missing(&call.response) ? 0 : -1;
    } else if (rk_json_read(rk_buf_bytes(&call.response.body), &list, &fault) == RK_OK &&
               list.kind == RK_JSON_ARRAY) {
        struct rk_json_walk walk;
        struct rk_json_value key;
        rk_json_walk_begin(&walk, &list);
        for (count = 0; rk_json_walk_element(&walk, &key);) {
            count++;
        }
    }
    call_done(&call);
    return count;
}

/* `names` has the keys and folders that start with `prefix`. */
static void neighbors_print(const struct cli *cli, const char *prefix, const json_t *names,
                            bool has_more)
{
    uint32_t count = 0;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const struct rk_bytes name = output_text(json_string_value(json_array_get(names, i)));
        if (name.size > strlen(prefix) && name.data[strlen(prefix)] != '/') {
            fputs(count++ == 0 ? "raftkv: kv delete: warning: the prefix also matches " : ", ",
                  cli->err);
            output_escaped(cli->err, name);
        }
    }
    if (count > 0) {
        fprintf(cli->err, "%s; to delete only a folder, end the prefix with a slash\n",
                has_more ? " and more" : "");
    }
}

/* Warns if the prefix `app` matches more than the key `app` and the folder `app/`. Returns false, with the cause on
 * cli->err, if no node responds. */
static bool neighbors_warn(const struct cli *cli, const char *typed)
{
    const char *prefix = typed + strspn(typed, "/");

    if (*prefix == '\0' || prefix[strlen(prefix) - 1] == '/') {
        return true;
    }
    struct call call = call_begin(cli, "GET", "/v1/kv/", prefix);
    url_query(&call.url, "keys&separator=/&limit=10");
    if (call_send(&call)) {
        neighbors_print(cli, prefix, call_json(&call), call.response.has_more);
    } else if (call.response.status == 0) {
        (void)call_refused(&call);
    } else if (!client_is_key_missing(&call.response)) {
        fputs("raftkv: kv delete: warning: cannot list what else starts with the prefix; to delete "
              "only a folder, end the prefix with a slash\n",
              cli->err);
    }
    const bool has_responded = call.response.status != 0;
    call_done(&call);
    return has_responded;
}

static bool whole_store_confirm(const struct cli *cli, const struct args *args, long long count)
{
    char question[96] = "Delete every key in the store?";

    if (count >= 0) {
        (void)snprintf(question, sizeof(question), "Delete every key in the store (%lld key%s)?",
                       count, count == 1 ? "" : "s");
    }
    return confirm_ask(cli, args, question);
}

enum cli_exit cmd_kv_delete(struct cli *cli, const struct args *args)
{
    if (args_operand(args, 0)[0] == '\0' && !args_has(args, ARGS_RECURSE)) {
        fputs("raftkv: kv delete: the key is empty\n", cli->err);
        return CLI_USAGE;
    }
    const bool is_slash = args_has(args, ARGS_RECURSE) && args_operand(args, 0)[0] == '/' &&
                          is_empty(args_operand(args, 0));
    if (is_slash && args_has(args, ARGS_DRY_RUN)) {
        return cli_fail(cli, CLI_REFUSED, "keys cannot begin with a slash; " KEY_ADVICE_FOR_ALL);
    }
    if (args_has(args, ARGS_RECURSE) && !neighbors_warn(cli, args_operand(args, 0))) {
        return CLI_REFUSED;
    }
    if (args_has(args, ARGS_DRY_RUN)) {
        return dry_run_delete(cli, args);
    }
    /* A script that redirects its input or its errors gets no count and no question. */
    const bool is_interactive = args_has(args, ARGS_RECURSE) && confirm_is_possible(cli) &&
                                terminal_behind(cli->err) != NULL;
    const long long count = is_interactive ? keys_count(cli, args_operand(args, 0)) : -1;
    if (is_interactive && is_empty(args_operand(args, 0)) &&
        !whole_store_confirm(cli, args, count)) {
        return CLI_REFUSED;
    }
    const enum cli_exit result =
        kv_write_run(call_begin(cli, "DELETE", "/v1/kv/", args_operand(args, 0)), args);
    if (result == CLI_DONE && count >= 0) {
        fprintf(cli->err, "Deleted %lld key%s.\n", count, count == 1 ? "" : "s");
    } else if (result != CLI_DONE && is_slash) {
        cli_note(cli, KEY_ADVICE_FOR_ALL);
    }
    return result;
}

static void folder_rename_warn(const struct cli *cli, const char *folder)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", folder);

    url_query(&call.url, "keys&limit=2");
    const json_t *keys = call_send(&call) ? call_json(&call) : NULL;
    /* The folder's own key sorts first. */
    if (json_string_length(json_array_get(keys, json_array_size(keys) - 1)) > strlen(folder)) {
        cli_note(cli, "warning: the keys below this folder remain: to move them, use `raftkv kv "
                      "copy`, and then `raftkv kv delete --recurse`");
    }
    call_done(&call);
}

enum cli_exit cmd_kv_rename(struct cli *cli, const struct args *args)
{
    if (is_empty(args_operand(args, 0)) || is_empty(args_operand(args, 1))) {
        fprintf(cli->err, "raftkv: kv rename: the %skey is empty\n",
                is_empty(args_operand(args, 0)) ? "" : "new ");
        return CLI_USAGE;
    }
    struct call call = call_begin(cli, "PUT", "/v1/kv/", args_operand(args, 0));
    url_parameter(&call.url, "rename", args_operand(args, 1));
    const enum cli_exit result = kv_write_send(&call, args);
    if (call.name[strlen(call.name) - 1] == '/' && !client_may_pass(&call.response)) {
        folder_rename_warn(cli, call.name + strspn(call.name, "/"));
    }
    return call_end(&call, result);
}

/* What was asked for is not all that there is. */
static void more_print(const struct cli *cli, const json_t *last)
{
    struct rk_buf key;

    rk_buf_init(&key, 4 * RK_KEY_SIZE_MAX);
    output_append_safe(&key, (struct rk_bytes){.data = (const uint8_t *)json_string_value(last),
                                               .size = (uint32_t)json_string_length(last)});
    fprintf(cli->err, "raftkv: kv list: more keys follow: --start-after %.*s\n", (int)key.size,
            (const char *)key.data);
    rk_buf_done(&key);
}

/* A key a line. */
static enum cli_exit keys_print(const struct cli *cli, const json_t *keys, bool has_more)
{
    if (!json_is_array(keys)) {
        fputs("raftkv: kv list: the response is not a list of keys\n", cli->err);
        return CLI_REFUSED;
    }
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        if (json_is_string(key)) {
            fwrite(json_string_value(key), 1, json_string_length(key), cli->out);
            fputc('\n', cli->out);
        }
    }
    if (has_more) {
        more_print(cli, json_array_get(keys, json_array_size(keys) - 1));
    }
    return CLI_DONE;
}

/* Nothing below a prefix is an answer too, and the empty list says it. */
static enum cli_exit list_answer(const struct cli *cli, const struct args *args, struct call *call)
{
    const struct client_response *response = &call->response;

    if (client_is_key_missing(response)) {
        fputs(args->json ? "[]\n" : "", cli->out);
        return CLI_DONE;
    }
    if (response->status != STATUS_OK) {
        return cli_refused(cli, "kv list", response);
    }
    return args->json ? call_print(call, NULL)
                      : keys_print(cli, call_json(call), response->has_more);
}

enum cli_exit cmd_kv_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", args_operand(args, 0));

    url_query(&call.url, "keys");
    url_flags(&call.url, args);
    (void)call_send(&call);
    (void)readable_require(cli, call.name, &call.response);
    const enum cli_exit result = list_answer(cli, args, &call);
    if (result == CLI_DONE) {
        cli_omission_tell(cli, call.what, &call.response);
    }
    return call_end(&call, result);
}
