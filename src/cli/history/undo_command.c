#include "cli/history/undo_command.h"

#include <string.h>

#include "cli/history/revert_batches.h"

uint32_t undo_command_count(const struct cli *cli, const struct undo_command *undo)
{
    struct call call = call_begin(cli, "GET", "", NULL);
    uint32_t count = 0;

    call.is_paced = true;
    do {
        call_next(&call, "GET", REVERT_PATH, undo->key);
        url_number(&call.url, "to", undo->to_index);
        if (undo->is_folder) {
            url_query(&call.url, "recurse");
        }
        call_continue(&call);
        if (!call_send(&call)) {
            count = 0;
            break;
        }
        const json_t *changes = json_object_get(call_json(&call), "Changes");
        for (size_t i = 0; i < json_array_size(changes); i++) {
            count += strcmp(reply_text(json_array_get(changes, i), "Action"), "skip") != 0 ? 1 : 0;
        }
        call_cursor_take(&call);
    } while (call.cursor.size > 0);
    call_done(&call);
    return count;
}

void undo_command_print(const struct undo_command *undo, FILE *file)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
    const char *key = undo->key;
    const char *quote = key[strspn(key, plain)] != '\0' ? "'" : "";

    /* The command ignores a leading slash, which keeps the key from being taken for a flag. */
    fprintf(file, "raftkv kv revert %s%s", quote, *key == '-' ? "/" : "");
    for (; *key != '\0'; key++) {
        fputs(*key == '\'' ? "'\\''" : (const char[]){*key, '\0'}, file);
    }
    fprintf(file, "%s%s --to %llu", quote, undo->is_folder ? " --recurse" : "",
            (unsigned long long)undo->to_index);
}
