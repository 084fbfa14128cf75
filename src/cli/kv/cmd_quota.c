/* raftkv quota set, list and delete: manage the limits of folders. */
#include <inttypes.h>
#include <string.h>

#include "base/text/typed.h"
#include "cli/call.h"
#include "cli/output.h"

static const char list_path[] = "/v1/quota";
static const char quota_path[] = "/v1/quota/";

/* Appends a cell with a size or a number of keys. */
static void amount_append(struct rk_buf *buf, const json_t *quota, const char *name, bool is_limit,
                          bool is_size)
{
    const uint64_t amount = reply_take_number(quota, name);
    char text[RK_SIZE_TEXT_SIZE];

    if (is_limit ? amount == 0 : json_object_get(quota, name) == NULL) {
        rk_buf_append_text(buf, is_limit ? "none\t" : "-\t");
    } else if (is_size) {
        rk_buf_printf(buf, "%s\t", rk_size_text(amount, text));
    } else {
        rk_buf_printf(buf, "%" PRIu64 "\t", amount);
    }
}

static uint64_t percent_of(const json_t *quota, const char *used, const char *limit)
{
    const uint64_t most = reply_take_number(quota, limit);

    return most > 0 ? reply_take_number(quota, used) * 100 / most : 0;
}

static void row_append(struct rk_buf *buf, const json_t *quota)
{
    const uint64_t size = percent_of(quota, "Size", "MaxSize");
    const uint64_t keys = percent_of(quota, "Keys", "MaxKeys");

    reply_append_cell(buf, quota, "Prefix", '\t');
    amount_append(buf, quota, "Size", false, true);
    amount_append(buf, quota, "MaxSize", true, true);
    amount_append(buf, quota, "Keys", false, false);
    amount_append(buf, quota, "MaxKeys", true, false);
    if (json_object_get(quota, "Size") != NULL) {
        rk_buf_printf(buf, "%" PRIu64 "%%\n", size > keys ? size : keys);
    } else {
        rk_buf_append_text(buf, "-\n");
    }
}

static enum cli_exit quotas_print(const struct cli *cli, const json_t *quotas)
{
    return reply_print_table(cli, "PREFIX\tSIZE\tMAX SIZE\tKEYS\tMAX KEYS\tUSED\n", quotas,
                             row_append);
}

enum cli_exit cmd_quota_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", list_path, NULL);

    url_flags(&call.url, args);
    return call_run(call, quotas_print);
}

/* Like the server, it ignores leading slashes and adds a final one. Returns NULL if the folder has no quota. */
static const json_t *quota_find(const json_t *quotas, const char *folder)
{
    folder += strspn(folder, "/");
    const size_t size = strlen(folder);
    const char *ending = size > 0 && folder[size - 1] == '/' ? "" : "/";

    for (size_t i = 0; i < json_array_size(quotas); i++) {
        const char *prefix = reply_text(json_array_get(quotas, i), "Prefix");
        if (strncmp(prefix, folder, size) == 0 && strcmp(prefix + size, ending) == 0) {
            return json_array_get(quotas, i);
        }
    }
    return NULL;
}

/* Shows the folder's use next to the new limits. The quota is set even if this fails. */
static void result_print(struct call *call, const struct args *args)
{
    call_next(call, "GET", list_path, NULL);
    const json_t *quota = quota_find(call_fetch(call), args->words[2]);

    if (quota == NULL) {
        cli_note(call->cli, "the quota was set, but could not be read back");
        return;
    }
    if (args->json) {
        (void)json_dumpf(quota, call->cli->out, JSON_COMPACT);
        fputc('\n', call->cli->out);
    } else {
        (void)quotas_print(call->cli, quota);
    }
    if (percent_of(quota, "Size", "MaxSize") >= 100 ||
        percent_of(quota, "Keys", "MaxKeys") >= 100) {
        cli_note(call->cli, "warning: the folder has reached its quota, so it cannot grow");
    }
}

enum cli_exit cmd_quota_set(struct cli *cli, const struct args *args)
{
    char size[RK_U64_DIGITS_MAX + 1] = "null"; /* keeps the limit */
    char keys[RK_U64_DIGITS_MAX + 1] = "null";
    char body[80];

    if (!args_has(args, ARGS_MAX_SIZE, ARGS_MAX_KEYS)) {
        return cli_fail(cli, CLI_USAGE, "give --max-size, --max-keys or both");
    }
    if (args_has(args, ARGS_MAX_SIZE)) {
        (void)snprintf(size, sizeof(size), "%" PRIu64, args->max_size);
    }
    if (args_has(args, ARGS_MAX_KEYS)) {
        (void)snprintf(keys, sizeof(keys), "%" PRIu64, args->max_keys);
    }
    (void)snprintf(body, sizeof(body), "{\"MaxSize\":%s,\"MaxKeys\":%s}", size, keys);
    struct call call = call_begin(cli, "PUT", quota_path, args->words[2]);
    call.request.body = rk_bytes_of(body);
    call.request.is_repeatable = true;
    const enum cli_exit result = call_require(&call);
    if (result == CLI_DONE) {
        result_print(&call, args);
    }
    return call_end(&call, result);
}

enum cli_exit cmd_quota_delete(struct cli *cli, const struct args *args)
{
    return call_run(call_begin(cli, "DELETE", quota_path, args->words[2]), NULL);
}
