#include "cli/commands.h"

#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "cli/command_table.h"

#define COMMAND_ROW(word, second, least, most, takes, function, operands_, help_) \
    {.words = {word, second},                                                     \
     .operands_min = (least),                                                     \
     .operands_max = (most),                                                      \
     .flags = (takes),                                                            \
     .run = (function),                                                           \
     .operands = (operands_),                                                     \
     .help = (help_)},
const struct command commands[] = {COMMANDS(COMMAND_ROW)};
#undef COMMAND_ROW

const uint32_t commands_count = RK_COUNT_OF(commands);

const struct command *command_find(const char *const *words)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        if (command_shared(&commands[i], words) == command_words(&commands[i])) {
            return &commands[i];
        }
    }
    return NULL;
}

uint32_t command_words(const struct command *command)
{
    return command_shared(command, command->words);
}

uint32_t command_shared(const struct command *command, const char *const *words)
{
    uint32_t count = 0;

    while (command->words[count] != NULL && words[count] != NULL &&
           strcmp(command->words[count], words[count]) == 0) {
        count++;
    }
    return count;
}

uint32_t commands_shared(const char *const *words)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < commands_count; i++) {
        const uint32_t shared = command_shared(&commands[i], words);
        most = shared > most ? shared : most;
    }
    return most;
}

/* The commands of a group are adjacent in the table. */
bool command_introduces(uint32_t i, uint32_t depth)
{
    return depth < command_words(&commands[i]) &&
           (i == 0 || command_shared(&commands[i], commands[i - 1].words) <= depth);
}

const char *command_name(const struct command *command, uint32_t count, char ret[COMMAND_NAME_SIZE])
{
    ret[0] = '\0';
    for (uint32_t i = 0; i < count && command->words[i] != NULL; i++) {
        const size_t used = strlen(ret);
        (void)snprintf(ret + used, COMMAND_NAME_SIZE - used, " %s", command->words[i]);
    }
    return ret;
}

bool command_accepts(const struct command *command, enum args_flag id)
{
    return id >= ARGS_FIRST_GLOBAL || args_list_contains(command->flags, id);
}

/* Whether the comma-separated `names` include the command or a group that contains it. */
static bool is_named(const struct command *command, const char *names)
{
    char buffer[COMMAND_NAME_SIZE];
    const char *name = command_name(command, COMMAND_WORDS_MAX, buffer) + 1;

    while (*names != '\0') {
        const size_t size = strcspn(names, ",");
        if (strncmp(name, names, size) == 0 && (name[size] == '\0' || name[size] == ' ')) {
            return true;
        }
        names += size + strspn(names + size, ", ");
    }
    return false;
}

uint32_t command_empty_operand(const struct command *command, const struct args *args)
{
    /* Reads for which an empty prefix means all keys, and commands with their own rule for the whole store. */
    static const char exempt[] =
        "help, locks, schema check, kv get, kv list, kv grep, kv log, kv diff, kv watch, env, "
        "kv delete, kv export, kv sync, kv copy, kv revert, kv forget";
    const uint32_t first = command_words(command);
    /* Only the first operand of these is a name. The words after "--" belong to a child process. */
    const uint32_t end = is_named(command, "kv put, service maintenance") ? first + 1
                         : command->operands_max == ARGS_WORDS_MAX
                             ? args->words_count - args->words_behind
                             : args->words_count;

    for (uint32_t i = first; i < end && !is_named(command, exempt); i++) {
        if (*args->words[i] == '\0') {
            return i - first + 1;
        }
    }
    return 0;
}

struct flag command_flag(const struct command *command, enum args_flag id)
{
    struct flag flag = flag_table[id];

    for (const struct flag_use *use = flag.uses; use != NULL && use->commands != NULL; use++) {
        if (is_named(command, use->commands)) {
            flag.help = use->help;
            flag.placeholder = use->placeholder != NULL ? use->placeholder : flag.placeholder;
            flag.default_value =
                use->default_value != NULL ? use->default_value : flag.default_value;
            flag.minimum = use->minimum != NULL ? use->minimum : flag.minimum;
            flag.ignores_zero |= use->ignores_zero;
        }
    }
    return flag;
}

static void table_value_store(const struct flag *flag, const char *value, void *field)
{
    const bool is_valid = flag->type->store(value, field);

    RK_ASSERT(is_valid);
}

bool command_resolve_flags(const struct command *command, struct args *args, char *message,
                           size_t message_size)
{
    for (const enum args_flag *id = command->flags; *id != ARGS_NONE; id++) {
        const struct flag flag = command_flag(command, *id);
        const char *minimum = flag_minimum(&flag);
        void *field = (char *)args + flag.field_offset;
        if (flag.ignores_zero && *(uint64_t *)field == 0) {
            args->given[*id] = NULL;
        }
        if (!args_has(args, *id) && flag.default_value != NULL) {
            table_value_store(&flag, flag.default_value, field);
        } else if (args_has(args, *id) && minimum != NULL) {
            uint64_t lowest = 0;
            table_value_store(&flag, minimum, &lowest);
            if (*(uint64_t *)field < lowest) {
                (void)snprintf(message, message_size, "--%s must be at least %s", flag.name,
                               minimum);
                return false;
            }
        }
    }
    return true;
}
