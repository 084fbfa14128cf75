#include "cli/history/undo_command.h"

#include <string.h>

#include "cli/history/revert_batches.h"

static bool pages_read(struct call *call, struct undo_command *undo, struct key_plan *plan,
                       undo_visit *visit, void *context)
{
    do {
        call_next(call, "GET", REVERT_PATH, undo->key);
        url_number(&call->url, "to", undo->to_index);
        if (undo->is_folder) {
            url_query(&call->url, "recurse");
        }
        call_continue(call);
        if (!call_send(call)) {
            return false;
        }
        const json_t *changes = json_object_get(call_json(call), "Changes");
        for (size_t i = 0; i < json_array_size(changes); i++) {
            const json_t *change = json_array_get(changes, i);
            struct rk_buf key;
            history_key_take(change, &key);
            visit(context, rk_buf_bytes(&key), strcmp(reply_text(change, "Action"), "skip") == 0);
            rk_buf_done(&key);
        }
        undo_changes_add(plan, changes, undo->to_index);
        call_cursor_take(call);
        undo->needs_batches |= call->cursor.size > 0;
    } while (call->cursor.size > 0);
    return true;
}

void undo_changes_add(struct key_plan *plan, const json_t *changes, uint64_t to_index)
{
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const char *action = reply_text(json_array_get(changes, i), "Action");
        struct rk_buf key;
        history_key_take(json_array_get(changes, i), &key);
        if (strcmp(action, "skip") != 0) {
            key_plan_add(plan, (struct key_change){.key = rk_buf_bytes(&key),
                                                   .at_index = to_index,
                                                   .is_deletion = strcmp(action, "delete") == 0});
        }
        rk_buf_done(&key);
    }
}

bool undo_command_plan(struct call *call, struct undo_command *undo, undo_visit *visit,
                       void *context)
{
    struct key_plan plan;

    call->is_paced = true;
    key_plan_init(&plan, undo->key, undo->is_folder);
    const bool is_read = pages_read(call, undo, &plan, visit, context);
    undo->breaks_app = is_read && key_plan_breaks_app(&plan, call->cli);
    key_plan_done(&plan);
    return is_read;
}

static void change_count(void *context, struct rk_bytes key, bool is_skipped)
{
    (void)key;
    *(uint32_t *)context += is_skipped ? 0 : 1;
}

uint32_t undo_command_count(const struct cli *cli, struct undo_command *undo)
{
    struct call call = call_begin(cli, "GET", "", NULL);
    uint32_t count = 0;
    const bool is_read = undo_command_plan(&call, undo, change_count, &count);

    call_done(&call);
    return is_read ? count : 0;
}

static void word_print(const char *start, const char *word, FILE *file)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
    const char *quote = word[strspn(word, plain)] != '\0' ? "'" : "";

    fprintf(file, " %s%s", quote, start);
    for (; *word != '\0'; word++) {
        fputs(*word == '\'' ? "'\\''" : (const char[]){*word, '\0'}, file);
    }
    fputs(quote, file);
}

void undo_command_print(const struct undo_command *undo, FILE *file)
{
    fputs("raftkv kv revert", file);
    /* The command ignores a leading slash, which keeps the key from being taken for a flag. */
    word_print(*undo->key == '-' || *undo->key == '\0' ? "/" : "", undo->key, file);
    fprintf(file, "%s --to %llu%s", undo->is_folder ? " --recurse" : "",
            (unsigned long long)undo->to_index,
            undo->is_folder && undo->needs_batches ? " --batches" : "");
    fputs(*undo->key == '\0' ? " --all" : "", file);
    fputs(undo->breaks_app ? " --no-strict" : "", file);
    if (undo->addr != NULL) {
        fputs(" --addr", file);
        word_print("", undo->addr, file);
    }
    fputc('\n', file);
}
