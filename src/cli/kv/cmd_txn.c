/* raftkv txn: the operations of a file, all of them or none. */
#include "base/equal.h"
#include "base/text/json_read.h"
#include "cli/call.h"
#include "cli/input.h"

static bool is_empty(const struct rk_json_value *text)
{
    return text->kind == RK_JSON_NULL || rk_bytes_equal_text(text->text, "\"\"");
}

/* The server reports what is malformed. */
static bool deletes_all(struct rk_bytes body)
{
    static const char *const outer[] = {"KV"};
    static const char *const inner[] = {"Verb", "Key", "KeyBytes"};
    struct rk_json_value list;
    struct rk_json_value op;
    struct rk_json_fault fault;
    struct rk_json_walk walk;

    if (rk_json_read(body, &list, &fault) != RK_OK || list.kind != RK_JSON_ARRAY) {
        return false;
    }
    for (rk_json_walk_begin(&walk, &list); rk_json_walk_element(&walk, &op);) {
        struct rk_json_value kv = {.kind = RK_JSON_NULL};
        struct rk_json_value fields[3];
        if (op.kind == RK_JSON_OBJECT) {
            rk_json_pick(&op, outer, 1, &kv);
        }
        if (kv.kind != RK_JSON_OBJECT) {
            continue;
        }
        rk_json_pick(&kv, inner, 3, fields);
        if (rk_bytes_equal_text(fields[0].text, "\"delete-tree\"") && is_empty(&fields[1]) &&
            is_empty(&fields[2])) {
            return true;
        }
    }
    return false;
}

enum cli_exit cmd_txn(struct cli *cli, const struct args *args)
{
    struct rk_buf body;
    enum cli_exit result = CLI_DONE;

    cli->json = true; /* the results have no other format */
    rk_buf_init(&body, INPUT_SIZE_MAX);
    if (input_read(cli, "txn", args->words[1], &body) != RK_OK) {
        result = CLI_USAGE;
    } else if (!args_has(args, ARGS_ALL) && deletes_all(rk_buf_bytes(&body))) {
        result = cli_fail(cli, CLI_USAGE,
                          "a delete-tree has no Key; to delete every key in the store, pass --all");
    } else {
        struct call call = call_begin(cli, "PUT", "/v1/txn", NULL);
        url_confirmations(&call.url, args);
        call.request.body = rk_buf_bytes(&body);
        result = call_run(call, NULL);
    }
    rk_buf_done(&body);
    return result;
}
