#include "cli/unknown_command.h"

#include <string.h>

#include "base/array.h"
#include "base/text/typed.h"
#include "cli/commands.h"
#include "cli/output.h"

enum { UNRELATED = 100, SHOWN_SIZE_MAX = 200 };

/* Rates `word` as a correction of `typed`. Lower is better. */
static uint32_t word_distance(const char *typed, const char *word)
{
    /* Going by spelling alone, `kv set` would be corrected to `kv get`. */
    static const char *const synonyms[][2] = {
        {"set", "put"},         {"put", "set"},      {"ls", "list"},       {"mv", "rename"},
        {"rm", "delete"},       {"rm", "remove"},    {"remove", "delete"}, {"delete", "remove"},
        {"backup", "snapshot"}, {"history", "log"},  {"undo", "revert"},   {"rollback", "revert"},
        {"cp", "copy"},         {"promote", "copy"}, {"compare", "diff"}};
    const size_t size = strlen(typed);

    for (size_t i = 0; i < RK_COUNT_OF(synonyms); i++) {
        if (strcmp(typed, synonyms[i][0]) == 0 && strcmp(word, synonyms[i][1]) == 0) {
            return 1;
        }
    }
    if (size >= 3 && strncmp(typed, word, size) == 0) {
        return word[size] == '\0' ? 0 : 1;
    }
    const uint32_t edits = rk_typed_distance(typed, word);
    return edits <= (size < 6 ? 1U : 2U) ? 1 + edits : UNRELATED;
}

/* Appends the commands or groups that best match words[known]. The search includes the lower levels of the group, so
 * that `raftkv put` finds `raftkv kv put`. */
static void suggestions_append(struct rk_buf *buf, const char *const *words, uint32_t known)
{
    uint32_t best = UNRELATED - 1;
    char name[COMMAND_NAME_SIZE];

    for (uint32_t i = 0; i < commands_count; i++) {
        for (uint32_t depth = known; depth < COMMAND_WORDS_MAX; depth++) {
            if (command_shared(&commands[i], words) < known || !command_introduces(i, depth)) {
                continue;
            }
            /* If two words are equally similar, the one at the higher level wins. */
            const uint32_t distance =
                word_distance(words[known], commands[i].words[depth]) * COMMAND_WORDS_MAX + depth;
            if (distance < best) {
                best = distance;
                rk_buf_reset(buf);
            }
            if (distance == best) {
                rk_buf_append_text(buf, buf->size > 0 ? " or `raftkv" : "`raftkv");
                rk_buf_append_text(buf, command_name(&commands[i], depth + 1, name));
                rk_buf_append_byte(buf, '`');
            }
        }
    }
}

bool unknown_command_report(FILE *file, const char *const *words)
{
    const uint32_t known = commands_shared(words);
    struct rk_bytes typed = rk_bytes_of(words[known]);
    struct rk_buf suggestions;

    if (words[known] == NULL || command_find(words) != NULL) {
        return false;
    }
    typed.size = typed.size < SHOWN_SIZE_MAX ? typed.size : SHOWN_SIZE_MAX;
    fputs("raftkv: unknown command: ", file);
    output_escaped(file, typed);
    rk_buf_init(&suggestions, 1024);
    suggestions_append(&suggestions, words, known);
    if (suggestions.size > 0) {
        fprintf(file, "; did you mean %.*s?\n", (int)suggestions.size,
                (const char *)suggestions.data);
    } else {
        fprintf(file, "; `raftkv help %s` lists the commands\n", known > 0 ? words[0] : "--all");
    }
    rk_buf_done(&suggestions);
    return true;
}
