#include "cli/kv/variables.h"

#include <string.h>
#include <unistd.h>

#include "base/heap.h"
#include "base/limits.h"
#include "base/text/parse.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { NAME_SIZE = RK_KEY_SIZE_MAX + 1 };

/* State for converting one listing. */
struct taking {
    const struct variables *before;
    json_t *by_name;
    json_t *warned;
    size_t prefix_size; /* of the current prefix */
    json_t *own_names;  /* the variables that it has set */
    size_t room;        /* bytes that the environment may still grow by */
    struct rk_buf text; /* "NAME=value" of the current key */
};

/* Copies the name of "NAME=value", which need not end in a NUL. */
static const char *name_of(const char *variable, char name[NAME_SIZE])
{
    size_t size = 0;

    for (; size < NAME_SIZE - 1 && variable[size] != '=' && variable[size] != '\0'; size++) {
        name[size] = variable[size];
    }
    name[size] = '\0';
    return name;
}

static bool is_plain(uint8_t byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '_';
}

static bool is_shell_name(const uint8_t *name, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!is_plain(name[i])) {
            return false;
        }
    }
    return name[0] < '0' || name[0] > '9';
}

/* Returns false if the key is not a valid variable name. */
static bool name_append(const struct variables *variables, struct rk_bytes key, size_t prefix_size,
                        struct rk_buf *text)
{
    for (size_t i = prefix_size; i < key.size; i++) {
        const bool is_replaced = args_has(variables->args, ARGS_SANITIZE) && !is_plain(key.data[i]);
        const uint8_t byte = is_replaced ? '_' : key.data[i];
        const bool is_raised = args_has(variables->args, ARGS_UPCASE) && byte >= 'a' && byte <= 'z';
        if (byte == '=' || byte < ' ') {
            return false;
        }
        rk_buf_append_byte(text, is_raised ? (uint8_t)(byte - 'a' + 'A') : byte);
    }
    return true;
}

/* This function and the next two return a warning, or NULL. */
static const char *value_append(struct taking *taking, struct rk_bytes base64)
{
    struct rk_buf *text = &taking->text;

    rk_buf_append_byte(text, '=');
    if (base64.size > 0 && rk_base64_decode(base64, text) != RK_OK) {
        return "is left out: its value cannot be decoded";
    }
    if (text->size > VARIABLE_SIZE_MAX) {
        return "is left out: a variable must be smaller than 128 KiB";
    }
    if (memchr(text->data, '\0', text->size) != NULL) {
        return "is left out: its value has a NUL byte";
    }
    return text->size + 1 + sizeof(char *) > taking->room ? "is left out: the environment is full"
                                                          : NULL;
}

static const char *variable_add(struct taking *taking, size_t name_size)
{
    const char *text = (const char *)taking->text.data;
    char name[NAME_SIZE];
    const bool is_second = json_object_get(taking->own_names, name_of(text, name)) != NULL;
    const json_t *replaced = json_object_get(taking->by_name, name);

    taking->room += replaced != NULL ? json_string_length(replaced) + 1 + sizeof(char *) : 0;
    (void)json_object_set_new_nocheck(taking->own_names, name, json_true());
    (void)json_object_set_new_nocheck(taking->by_name, name,
                                      json_stringn_nocheck(text, taking->text.size));
    taking->room -= taking->text.size + 1 + sizeof(char *);
    if (is_second) {
        return "replaces an earlier key that maps to the same variable name";
    }
    return is_shell_name(taking->text.data, name_size)
               ? NULL
               : "is set, but shells cannot read such a name (see --sanitize)";
}

static const char *key_take(struct taking *taking, const json_t *entry, struct rk_bytes key)
{
    rk_buf_reset(&taking->text);
    if (key.size <= taking->prefix_size) {
        return "is left out: it has no name after the prefix";
    }
    if (json_object_get(entry, "KeyBytes") != NULL ||
        !name_append(taking->before, key, taking->prefix_size, &taking->text)) {
        return "is left out: its name has '=', a control byte, or is not UTF-8";
    }
    const size_t name_size = taking->text.size;
    const char *warning = value_append(taking, reply_bytes(entry, "Value"));
    return warning != NULL ? warning : variable_add(taking, name_size);
}

static void warn(struct taking *taking, struct rk_bytes key, const char *warning)
{
    json_t *text = json_string(warning);
    struct rk_buf shown;

    rk_buf_init(&shown, OUTPUT_ESCAPE_SIZE * (size_t)key.size + 1);
    output_append_safe(&shown, key);
    rk_buf_append_byte(&shown, '\0');
    if (!json_equal(text, json_object_get(taking->before->warned, (const char *)shown.data))) {
        fprintf(taking->before->err, "raftkv: env: %s %s\n", (const char *)shown.data, warning);
    }
    (void)json_object_set_new_nocheck(taking->warned, (const char *)shown.data, text);
    rk_buf_done(&shown);
}

/* Skips folder markers, which user interfaces create as empty keys that end in a slash. */
static void entry_take(struct taking *taking, const json_t *entry)
{
    const struct rk_bytes key = reply_bytes(entry, "Key");
    const bool is_folder =
        key.size == 0 || (key.data[key.size - 1] == '/' && reply_bytes(entry, "Value").size == 0);
    const char *warning = is_folder ? NULL : key_take(taking, entry, key);

    if (warning != NULL) {
        warn(taking, key, warning);
    }
}

/* Whether `prefix` is the longest one of the entry's key. */
static bool belongs_to(const struct variables *variables, const json_t *entry, const char *prefix)
{
    const struct rk_bytes key = reply_bytes(entry, "Key");
    bool belongs = rk_bytes_has_prefix(key, rk_bytes_of(prefix));

    for (const char *const *other = variables->prefixes; belongs && *other != NULL; other++) {
        belongs =
            strlen(*other) <= strlen(prefix) || !rk_bytes_has_prefix(key, rk_bytes_of(*other));
    }
    return belongs;
}

void variables_done(struct variables *variables)
{
    json_decref(variables->by_name);
    json_decref(variables->warned);
}

/* Reserves half of ARG_MAX for the arguments and inherited variables. */
size_t variables_room(void)
{
    return (size_t)sysconf(_SC_ARG_MAX) / 2;
}

bool variables_take(struct variables *variables, const json_t *entries)
{
    struct taking taking = {.before = variables,
                            .by_name = json_object(),
                            .warned = json_object(),
                            .room = variables_room()};

    rk_buf_init(&taking.text, 2 * RK_VALUE_SIZE_MAX);
    for (const char *const *prefix = variables->prefixes; *prefix != NULL; prefix++) {
        taking.prefix_size = strlen(*prefix);
        taking.own_names = json_object();
        for (size_t i = 0; i < json_array_size(entries); i++) {
            if (belongs_to(variables, json_array_get(entries, i), *prefix)) {
                entry_take(&taking, json_array_get(entries, i));
            }
        }
        json_decref(taking.own_names);
    }
    rk_buf_done(&taking.text);
    const bool has_changed = !json_equal(taking.by_name, variables->by_name);
    variables_done(variables);
    variables->by_name = taking.by_name;
    variables->warned = taking.warned;
    return has_changed;
}

static size_t inherited_count(const struct variables *variables)
{
    size_t count = 0;

    while (!args_has(variables->args, ARGS_PRISTINE) && environ[count] != NULL) {
        count++;
    }
    return count;
}

char **variables_environment(const struct variables *variables)
{
    json_t *own = variables->by_name;
    const size_t inherited = inherited_count(variables);
    char **all = rk_heap_zalloc(inherited + json_object_size(own) + 1, sizeof(*all));
    size_t count = 0;

    for (size_t i = 0; i < inherited; i++) {
        char name[NAME_SIZE];
        if (json_object_get(own, name_of(environ[i], name)) == NULL) {
            all[count++] = environ[i];
        }
    }
    for (void *at = json_object_iter(own); at != NULL; at = json_object_iter_next(own, at)) {
        all[count++] = (char *)(uintptr_t)json_string_value(json_object_iter_value(at));
    }
    return all;
}
