/* raftkv kv: put, delete, rename, list. */
#include <jansson.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/text/json_read.h"
#include "cli/cli.h"
#include "cli/confirm.h"
#include "cli/history/history_support.h"
#include "cli/input.h"
#include "cli/kv/kv_request.h"
#include "cli/output.h"
#include "cli/readable.h"
#include "cli/terminal.h"

enum { STATUS_OK = 200, STATUS_NOT_FOUND = 404 };

/* The operand itself, standard input for "-", a file's contents for "@FILE". */
static enum rk_status value_read(const struct cli *cli, const char *text, struct rk_buf *value)
{
    if (strcmp(text, "-") == 0) {
        return input_read(cli, "kv put", text, value);
    }
    if (text[0] == '@') {
        return input_read(cli, "kv put", text + 1, value);
    }
    rk_buf_append_text(value, text);
    return rk_buf_status(value); /* a command line is shorter than a value may be */
}

/* The body of a write is `true`, or `false` when its condition did not hold. */
static enum cli_exit write_answer(const struct cli *cli, const struct args *args, const char *what,
                                  const struct client_response *response)
{
    const struct rk_bytes body = rk_buf_bytes(&response->body);
    const bool is_true = body.size >= 4 && memcmp(body.data, "true", 4) == 0;

    if (response->status != STATUS_OK) {
        return cli_refused(cli, what, response);
    }
    if (args->json) {
        output_bytes(cli->out, body);
        fputc('\n', cli->out);
    }
    if (!is_true) {
        fprintf(cli->err, "raftkv: %s: nothing was written: the modify index of %s is not %llu\n",
                what, kv_operand(args, 0), (unsigned long long)args->cas);
        return CLI_REFUSED;
    }
    return CLI_DONE;
}

static enum cli_exit put_value(const struct cli *cli, const struct args *args,
                               struct rk_bytes value)
{
    struct client_response response;
    struct rk_buf url;
    enum cli_exit result = CLI_REFUSED;

    client_response_init(&response);
    kv_url_begin(&url, kv_operand(args, 0));
    kv_url_flags(&url, args);
    if (kv_ask(cli, "PUT", &url, value, &response) == RK_OK) {
        result = write_answer(cli, args, "kv put", &response);
    }
    client_response_done(&response);
    return result;
}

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

enum cli_exit cmd_kv_put(struct cli *cli, const struct args *args)
{
    struct rk_buf value;
    enum cli_exit result = CLI_USAGE;

    if (kv_operand(args, 0)[0] == '\0') {
        fputs("raftkv: kv put: the key is empty\n", cli->err);
        return CLI_USAGE;
    }
    if (args->words_count < 4) {
        unread_input_warn(cli);
    }
    rk_buf_init(&value, INPUT_SIZE_MAX);
    if (value_read(cli, kv_operand(args, 1), &value) == RK_OK) {
        result = put_value(cli, args, rk_buf_bytes(&value));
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
    struct client_response response;
    struct rk_json_value list;
    struct rk_json_fault fault;
    struct rk_buf url;
    long long count = -1;

    client_response_init(&response);
    kv_url_begin(&url, prefix);
    kv_url_flag(&url, "keys");
    if (kv_ask(cli, "GET", &url, (struct rk_bytes){.size = 0}, &response) == RK_OK &&
        response.status == STATUS_NOT_FOUND) {
        count = 0;
    } else if (response.status == STATUS_OK &&
               rk_json_read(rk_buf_bytes(&response.body), &list, &fault) == RK_OK &&
               list.kind == RK_JSON_ARRAY) {
        struct rk_json_walk walk;
        struct rk_json_value key;
        rk_json_walk_begin(&walk, &list);
        for (count = 0; rk_json_walk_element(&walk, &key);) {
            count++;
        }
    }
    client_response_done(&response);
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
    struct client_response response;
    struct rk_buf url;

    if (*prefix == '\0' || prefix[strlen(prefix) - 1] == '/') {
        return true;
    }
    client_response_init(&response);
    kv_url_begin(&url, prefix);
    kv_url_flag(&url, "keys&separator=/&limit=10");
    if (kv_ask(cli, "GET", &url, (struct rk_bytes){.size = 0}, &response) == RK_OK &&
        response.status == 0) {
        (void)cli_refused(cli, "kv delete", &response);
    } else if (response.status == STATUS_OK) {
        json_t *names = json_loadb((const char *)response.body.data, response.body.size, 0, NULL);
        neighbors_print(cli, prefix, names, response.has_more);
        json_decref(names);
    } else if (response.status != STATUS_NOT_FOUND && response.status != 0) {
        fputs("raftkv: kv delete: warning: cannot list what else starts with the prefix; to delete "
              "only a folder, end the prefix with a slash\n",
              cli->err);
    }
    const bool has_responded = response.status != 0;
    client_response_done(&response);
    return has_responded;
}

static bool whole_store_confirm(const struct cli *cli, const struct args *args, long long count)
{
    char question[96] = "Delete every key in the store?";

    if (count >= 0) {
        (void)snprintf(question, sizeof(question), "Delete every key in the store (%lld key%s)?",
                       count, count == 1 ? "" : "s");
    }
    return confirm_ask(cli, args, "kv delete", question);
}

enum cli_exit cmd_kv_delete(struct cli *cli, const struct args *args)
{
    struct client_response response;
    struct rk_buf url;
    enum cli_exit result = CLI_REFUSED;

    if (kv_operand(args, 0)[0] == '\0' && !args_has(args, ARGS_RECURSE)) {
        fputs("raftkv: kv delete: the key is empty\n", cli->err);
        return CLI_USAGE;
    }
    if (args_has(args, ARGS_RECURSE) && !neighbors_warn(cli, kv_operand(args, 0))) {
        return CLI_REFUSED;
    }
    /* A script that redirects its input or its errors gets no count and no question. */
    const bool is_interactive = args_has(args, ARGS_RECURSE) && confirm_is_possible(cli) &&
                                terminal_behind(cli->err) != NULL;
    const long long count = is_interactive ? keys_count(cli, kv_operand(args, 0)) : -1;
    if (is_interactive && is_empty(kv_operand(args, 0)) && !whole_store_confirm(cli, args, count)) {
        return CLI_REFUSED;
    }
    client_response_init(&response);
    kv_url_begin(&url, kv_operand(args, 0));
    kv_url_flags(&url, args);
    if (kv_ask(cli, "DELETE", &url, (struct rk_bytes){.size = 0}, &response) == RK_OK) {
        result = write_answer(cli, args, "kv delete", &response);
    }
    if (result == CLI_DONE && count >= 0) {
        fprintf(cli->err, "Deleted %lld key%s.\n", count, count == 1 ? "" : "s");
    }
    client_response_done(&response);
    return result;
}

enum cli_exit cmd_kv_rename(struct cli *cli, const struct args *args)
{
    struct client_response response;
    struct rk_buf url;
    enum cli_exit result = CLI_REFUSED;

    if (is_empty(kv_operand(args, 0)) || is_empty(kv_operand(args, 1))) {
        fprintf(cli->err, "raftkv: kv rename: the %skey is empty\n",
                is_empty(kv_operand(args, 0)) ? "" : "new ");
        return CLI_USAGE;
    }
    client_response_init(&response);
    kv_url_begin(&url, kv_operand(args, 0));
    kv_url_flag(&url, "rename=");
    client_append_key(&url, kv_operand(args, 1));
    kv_url_flags(&url, args);
    if (kv_ask(cli, "PUT", &url, (struct rk_bytes){.size = 0}, &response) == RK_OK) {
        result = write_answer(cli, args, "kv rename", &response);
    }
    client_response_done(&response);
    return result;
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
static enum cli_exit keys_print(const struct cli *cli, struct rk_bytes body, bool has_more)
{
    json_t *keys = json_loadb((const char *)body.data, body.size, JSON_ALLOW_NUL, NULL);

    if (!json_is_array(keys)) {
        json_decref(keys);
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
    json_decref(keys);
    return CLI_DONE;
}

/* Nothing below a prefix is an answer too, and the empty list says it. */
static enum cli_exit list_answer(const struct cli *cli, const struct args *args,
                                 const struct client_response *response)
{
    if (args_has(args, ARGS_AT) && !history_support_honors_at(cli, "kv list", response)) {
        return CLI_REFUSED;
    }
    if (response->status == STATUS_NOT_FOUND && response->body.size == 0) {
        fputs(args->json ? "[]\n" : "", cli->out);
        return CLI_DONE;
    }
    if (response->status != STATUS_OK) {
        return cli_refused(cli, "kv list", response);
    }
    if (!args->json) {
        return keys_print(cli, rk_buf_bytes(&response->body), response->has_more);
    }
    output_bytes(cli->out, rk_buf_bytes(&response->body));
    fputc('\n', cli->out);
    return CLI_DONE;
}

enum cli_exit cmd_kv_list(struct cli *cli, const struct args *args)
{
    struct client_response response;
    struct rk_buf url;
    enum cli_exit result = CLI_REFUSED;

    client_response_init(&response);
    kv_url_begin(&url, kv_operand(args, 0));
    kv_url_flag(&url, "keys");
    kv_url_flags(&url, args);
    if (kv_ask(cli, "GET", &url, (struct rk_bytes){.size = 0}, &response) == RK_OK) {
        (void)readable_require(cli, kv_operand(args, 0), &response);
        result = list_answer(cli, args, &response);
    }
    if (result == CLI_DONE) {
        cli_omission_tell(cli, "kv list", &response);
    }
    client_response_done(&response);
    return result;
}
