/* raftkv kv: put, delete, rename, list. */
#include <jansson.h>
#include <string.h>

#include "base/equal.h"
#include "base/limits.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "cli/call.h"
#include "cli/cli.h"
#include "cli/confirm.h"
#include "cli/input.h"
#include "cli/key_record.h"
#include "cli/kv/dry_run.h"
#include "cli/kv/hotfix.h"
#include "cli/kv/kv_write.h"
#include "cli/output.h"
#include "cli/readable.h"

/* Leading slashes are no part of a key. */
static const char *key_operand(const struct args *args, uint32_t position)
{
    const char *typed = args_operand(args, position);

    return typed + strspn(typed, "/");
}

static bool ends_with(const char *name, char last)
{
    return *name != '\0' && name[strlen(name) - 1] == last;
}

/* `echo "$UNSET"` still prints a line break. */
static bool is_empty_line(struct rk_bytes text)
{
    return text.size == 0 || rk_bytes_equal_text(text, "\n") || rk_bytes_equal_text(text, "\r\n");
}

/* Empty input is usually the output of a command that failed. Returns false after it has reported why it is refused. */
static bool empty_input_check(const struct cli *cli, const char *key)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", key);
    bool is_harmless = false;

    url_query(&call.url, "raw");
    if (!call_send(&call) && !client_is_key_missing(&call.response)) {
        (void)call_refused(&call);
    } else if (!is_empty_line(rk_buf_bytes(&call.response.body))) {
        cli_note(cli, "nothing was written: the input is empty, and the key has a value; to empty "
                      "it, pass '' as the value");
    } else {
        is_harmless = true;
    }
    call_done(&call);
    return is_harmless;
}

enum cli_exit cmd_kv_put(struct cli *cli, const struct args *args)
{
    const char *source = args_operand(args, 1);
    struct rk_buf value;
    enum cli_exit result = CLI_DONE;

    if (args->words_count < 4) {
        return cli_fail(cli, CLI_USAGE,
                        "the value is missing; pass it after the key, or - for standard input, or "
                        "'' for an empty one");
    }
    rk_buf_init(&value, INPUT_SIZE_MAX);
    if (input_read_operand(cli, source, &value) != RK_OK) {
        result = CLI_USAGE;
    } else if (is_empty_line(rk_buf_bytes(&value)) && !is_empty_line(rk_bytes_of(source)) &&
               !empty_input_check(cli, args_operand(args, 0))) {
        result = CLI_REFUSED;
    } else if (args_has(args, ARGS_DRY_RUN)) {
        result = dry_run_put(cli, args, rk_buf_bytes(&value));
    } else {
        struct call call = call_begin(cli, "PUT", "/v1/kv/", args_operand(args, 0));
        call.request.body = rk_buf_bytes(&value);
        result = args_has(args, ARGS_NOW) ? hotfix_run(call, args) : kv_write_run(call, args);
    }
    rk_buf_done(&value);
    return result;
}

/* -- delete and rename -- */

enum { SURVEY_PAGE_KEYS = 10000 };

/* The readable keys that start with a name. */
struct survey {
    uint64_t count;
    bool has_own_key; /* the name itself is a key */
    bool is_denied;   /* the token may not list them, which leaves the decision to the server */
};

/* Returns a new string with `name` as listings show it, which replace bytes that are not UTF-8. */
static json_t *listed_name_new(const char *name)
{
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, UINT32_MAX);
    rk_json_init(&json, &text, false);
    (void)rk_json_bytes(&json, rk_bytes_of(name));
    json_t *listed = json_loadb((const char *)text.data, text.size, JSON_DECODE_ANY, NULL);
    rk_buf_done(&text);
    return listed;
}

/* Counts at least the first `count_max` keys. Returns false after it has reported a failure, which with `needs_folder`
 * includes a key outside the folder `name`. */
static bool survey_take(const struct cli *cli, const char *name, uint64_t count_max,
                        bool needs_folder, struct survey *ret)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", NULL);
    json_t *listed = listed_name_new(name);
    const struct rk_bytes shown = rk_bytes_of(json_string_value(listed));
    bool is_good = true;

    *ret = (struct survey){.count = 0};
    call.is_paced = true;
    do {
        call_next(&call, "GET", "/v1/kv/", name);
        url_query(&call.url, "keys");
        url_number(&call.url, "limit", count_max < SURVEY_PAGE_KEYS ? count_max : SURVEY_PAGE_KEYS);
        call_continue(&call);
        if (!call_send(&call)) {
            ret->is_denied = call.response.status == HTTP_STATUS_FORBIDDEN;
            is_good = ret->is_denied || client_is_key_missing(&call.response) ||
                      call_refused(&call) == CLI_DONE;
            break;
        }
        const json_t *keys = call_json(&call);
        for (size_t i = 0; is_good && i < json_array_size(keys); i++, ret->count++) {
            const char *key = json_string_value(json_array_get(keys, i));
            ret->has_own_key |= rk_bytes_equal_text(shown, key);
            /* A key lacks the prefix if it completes the name's last character. */
            if (needs_folder && (!rk_bytes_has_prefix(rk_bytes_of(key), shown) ||
                                 key_is_outside_folder(shown, rk_bytes_of(key)))) {
                cli_note(cli,
                         "nothing was deleted: %s also matches %s; name the folder as %s/, or pass "
                         "--prefix to delete all matches",
                         name, key, name);
                is_good = false;
            }
        }
    } while (is_good && call.cursor.size > 0 && ret->count < count_max);
    json_decref(listed);
    call_done(&call);
    return is_good;
}

/* Returns false after it has reported that `name`, which is not a key, stands for several: as a folder, or with a star. */
static bool folder_refuse(const struct cli *cli, const char *name, const char *advice)
{
    const bool has_star = ends_with(name, '*');
    char prefix[RK_KEY_SIZE_MAX + 1];
    struct survey below;

    if (!key_folder_prefix(name, prefix)) {
        return true; /* too long for a folder */
    }
    if (has_star) {
        prefix[strlen(name) - 1] = '\0';
    }
    if (!survey_take(cli, prefix, 2, false, &below)) {
        return false;
    }
    if (below.count == (uint64_t)below.has_own_key && !(has_star && below.has_own_key)) {
        return true;
    }
    cli_note(
        cli, "nothing was changed: %s %s", name,
        has_star
            ? "is not a key, and a star is not a wildcard; name the folder or prefix without it"
            : advice);
    return false;
}

/* Finds out what a delete would remove. Returns false after it has reported why it must not be sent. */
static bool delete_check(const struct cli *cli, const struct args *args, const char *name,
                         struct survey *ret)
{
    static const char advice[] = "is a folder; add --recurse to delete its keys";
    const bool is_prefix = args_has(args, ARGS_RECURSE, ARGS_PREFIX, ARGS_ALL);

    if (!survey_take(cli, name, is_prefix ? UINT64_MAX : 1,
                     is_prefix && !args_has(args, ARGS_PREFIX), ret)) {
        return false;
    }
    if (is_prefix) {
        return ret->count > 0 || !ends_with(name, '*') || folder_refuse(cli, name, advice);
    }
    ret->count = ret->has_own_key;
    /* --cas names one key, so it is the way to delete only the key that marks a folder. */
    const bool is_key = ret->has_own_key && (!ends_with(name, '/') || args_has(args, ARGS_CAS));
    return is_key || ret->is_denied || folder_refuse(cli, name, advice);
}

static bool whole_store_confirm(const struct cli *cli, const struct args *args, uint64_t count)
{
    char question[96];

    (void)snprintf(question, sizeof(question), "Delete every key in the store (%llu key%s)?",
                   (unsigned long long)count, count == 1 ? "" : "s");
    return !confirm_is_possible(cli) || confirm_ask(cli, args, question);
}

enum cli_exit cmd_kv_delete(struct cli *cli, const struct args *args)
{
    const bool is_prefix = args_has(args, ARGS_RECURSE, ARGS_PREFIX, ARGS_ALL);
    const char *name = key_operand(args, 0);
    char folder[RK_KEY_SIZE_MAX + 1];
    struct survey survey;

    if (args_has(args, ARGS_ALL) && (*name != '\0' || args_has(args, ARGS_CAS))) {
        return cli_fail(cli, CLI_USAGE,
                        "--all deletes every key, so it takes no name and no --cas");
    }
    if (*name == '\0' && !args_has(args, ARGS_ALL)) {
        return cli_fail(cli, CLI_USAGE,
                        "the key is empty; to delete every key in the store, pass --all");
    }
    if (!delete_check(cli, args, name, &survey)) {
        return CLI_REFUSED;
    }
    /* The slash protects the neighbors that were created since the check, or that the token cannot see. */
    if (is_prefix && !args_has(args, ARGS_PREFIX) && !survey.has_own_key &&
        key_folder_prefix(name, folder)) {
        name = folder;
    }
    if (args_has(args, ARGS_DRY_RUN)) {
        return dry_run_delete(cli, args, name, is_prefix);
    }
    if (args_has(args, ARGS_ALL) && !whole_store_confirm(cli, args, survey.count)) {
        return CLI_REFUSED;
    }
    struct call call = call_begin(cli, "DELETE", "/v1/kv/", name);
    if (is_prefix && !args_has(args, ARGS_RECURSE)) {
        url_query(&call.url, "recurse");
    }
    url_confirmations(&call.url, args);
    const enum cli_exit result = kv_write_run(call, args);
    if (result == CLI_DONE && !survey.is_denied) {
        fprintf(cli->err, "Deleted %llu key%s.\n", (unsigned long long)survey.count,
                survey.count == 1 ? "" : "s");
    }
    return result;
}

enum cli_exit cmd_kv_rename(struct cli *cli, const struct args *args)
{
    const char *key = key_operand(args, 0);
    const char *new_key = key_operand(args, 1);

    if (*key == '\0' || *new_key == '\0') {
        return cli_fail(cli, CLI_USAGE, "the %skey is empty", *key == '\0' ? "" : "new ");
    }
    if (!ends_with(key, '/') && ends_with(new_key, '/')) {
        return cli_fail(cli, CLI_REFUSED,
                        "nothing was changed: %s is a folder; give the whole new name", new_key);
    }
    if (ends_with(key, '/') && !folder_refuse(cli, key,
                                              "is a folder; to move its keys, use `raftkv kv "
                                              "copy`, and then `raftkv kv delete --recurse`")) {
        return CLI_REFUSED;
    }
    struct call call = call_begin(cli, "PUT", "/v1/kv/", key);
    url_parameter(&call.url, "rename", args_operand(args, 1));
    if (args_has(args, ARGS_EXPOSE_SECRETS)) {
        url_query(&call.url, "expose-secrets");
    }
    url_confirmations(&call.url, args);
    return kv_write_run(call, args);
}

/* -- list -- */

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
    if (response->status != HTTP_STATUS_OK) {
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
