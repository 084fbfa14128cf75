#include "cli/service/definition_files.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cli/input.h"
#include "cli/output.h"
#include "cli/reply.h"
#include "cli/warning.h"

enum { FILE_SIZE_MAX = 1 << 20, FILES_MAX = 4096, SERVICE_CHECKS_MAX = 64 };

struct loader {
    const struct cli *cli;
    struct definitions *definitions;
    size_t size; /* total size of all files so far */
};

static bool fail(const struct loader *loader, const char *subject, const char *reason)
{
    struct rk_buf safe;

    rk_buf_init(&safe, PATH_MAX + DEFINITION_MESSAGE_SIZE);
    output_append_safe(&safe, rk_bytes_of(subject));
    fprintf(loader->cli->err, "raftkv: %s: ", loader->cli->what);
    output_bytes(loader->cli->err, rk_buf_bytes(&safe));
    fprintf(loader->cli->err, "%s%s\n", *reason != '\0' ? ": " : "", reason);
    rk_buf_done(&safe);
    return false;
}

static bool has_extension(const char *name)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && (strcmp(dot, ".json") == 0 || strcmp(dot, ".hcl") == 0);
}

bool definition_file_exists(const char *name)
{
    struct stat status;

    return has_extension(name) && stat(name, &status) == 0 && S_ISREG(status.st_mode);
}

static bool file_load(struct loader *loader, const char *path)
{
    char error[DEFINITION_MESSAGE_SIZE];
    struct rk_buf text;

    for (const char *at = path; *at != '\0'; at++) {
        if ((uint8_t)*at < ' ') {
            return fail(loader, path, "the file name contains a control character");
        }
    }
    rk_buf_init(&text, FILE_SIZE_MAX);
    const bool is_loaded =
        input_read_text(loader->cli, loader->cli->what, path, &text) == RK_OK &&
        (definitions_parse(loader->definitions, strcmp(path, "-") != 0 ? path : "standard input",
                           rk_buf_bytes(&text), error) ||
         fail(loader, error, ""));
    loader->size += text.size;
    rk_buf_done(&text);
    return is_loaded && (loader->size <= INPUT_SIZE_MAX ||
                         fail(loader, path, "the files are larger than 8 MiB in total"));
}

static int entry_is_wanted(const struct dirent *entry)
{
    return has_extension(entry->d_name);
}

/* alphasort() would depend on the locale. */
static int entry_compare(const struct dirent **left, const struct dirent **right)
{
    return strcmp((*left)->d_name, (*right)->d_name);
}

/* Skips subdirectories, and pipes, which could block. */
static bool entry_load(struct loader *loader, const char *directory, const char *name)
{
    char path[PATH_MAX + NAME_MAX + 2];
    struct stat status;

    (void)snprintf(path, sizeof(path), "%s%s%s", directory,
                   directory[strlen(directory) - 1] == '/' ? "" : "/", name);
    if (stat(path, &status) != 0) {
        return fail(loader, path, strerror(errno));
    }
    return !S_ISREG(status.st_mode) || file_load(loader, path);
}

/* Continues after an invalid file, so that one run reports all of them. */
static bool directory_load(struct loader *loader, const char *path)
{
    struct dirent **entries = NULL;
    const int count = scandir(path, &entries, entry_is_wanted, entry_compare);

    if (count < 0) {
        return fail(loader, path, strerror(errno));
    }
    bool is_loaded = count <= FILES_MAX || fail(loader, path, "more than 4096 definition files");
    for (int i = 0; i < count; i++) {
        if (count <= FILES_MAX && loader->size <= INPUT_SIZE_MAX) {
            is_loaded = entry_load(loader, path, entries[i]->d_name) && is_loaded;
        }
        free(entries[i]);
    }
    free((void *)entries);
    return is_loaded;
}

/* Returns an object that maps each ID to its last definition. */
static json_t *index_new(const json_t *list, const char *id_name)
{
    json_t *index = json_object();
    char message[DEFINITION_MESSAGE_SIZE];

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *definition = json_array_get(list, i);
        const char *id = reply_text(definition, id_name);
        const json_t *earlier = json_object_get(index, id);
        if (earlier != NULL) {
            (void)snprintf(message, sizeof(message), "%s: replaces the definition of \"%s\" at %s",
                           reply_text(definition, "Source"), id, reply_text(earlier, "Source"));
            warning_print(rk_bytes_of(message));
        }
        (void)json_object_set(index, id, definition);
    }
    return index;
}

/* The default ID of a nested check depends on the number of nested checks, so the IDs are fixed first. */
static void check_move(json_t *check, json_t *service)
{
    if (json_object_get(service, "Checks") == NULL) {
        (void)json_object_set_new(service, "Checks", json_array());
    }
    json_t *checks = json_object_get(service, "Checks");
    const char *id = reply_text(service, "ID");
    const size_t count = json_array_size(checks);

    for (size_t i = 0; i < count; i++) {
        json_t *nested = json_array_get(checks, i);
        if (json_object_get(nested, "CheckID") == NULL) {
            (void)json_object_set_new(nested, "CheckID",
                                      count > 1 ? json_sprintf("service:%s:%zu", id, i + 1)
                                                : json_sprintf("service:%s", id));
        }
    }
    (void)json_object_del(check, "ServiceID");
    (void)json_object_del(check, "Source");
    (void)json_object_del(check, "Token");
    (void)json_array_append(checks, check);
}

/* Registering a service removes the checks that the request lacks. A check that was sent separately would
 * therefore lose its status each time the files are loaded. */
static void definitions_merge(struct definitions *definitions)
{
    json_t *services = index_new(definitions->services, "ID");
    json_t *checks = index_new(definitions->checks, "CheckID");

    (void)json_array_clear(definitions->services);
    (void)json_array_clear(definitions->checks);
    for (void *at = json_object_iter(services); at != NULL;
         at = json_object_iter_next(services, at)) {
        (void)json_array_append(definitions->services, json_object_iter_value(at));
    }
    for (void *at = json_object_iter(checks); at != NULL; at = json_object_iter_next(checks, at)) {
        json_t *check = json_object_iter_value(at);
        json_t *service = json_object_get(services, reply_text(check, "ServiceID"));
        const char *token = reply_text(check, "Token");
        if (service != NULL &&
            json_array_size(json_object_get(service, "Checks")) < SERVICE_CHECKS_MAX &&
            (*token == '\0' || strcmp(token, reply_text(service, "Token")) == 0)) {
            check_move(check, service);
        } else {
            (void)json_array_append(definitions->checks, check);
        }
    }
    json_decref(services);
    json_decref(checks);
}

bool definition_files_load(const struct cli *cli, const struct args_list *paths,
                           struct definitions *ret)
{
    struct loader loader = {.cli = cli, .definitions = ret};
    bool is_loaded = true;

    for (uint32_t i = 0; i < paths->count && loader.size <= INPUT_SIZE_MAX; i++) {
        const char *path = paths->values[i];
        struct stat status;
        const bool is_directory = stat(path, &status) == 0 && S_ISDIR(status.st_mode);
        is_loaded =
            (is_directory ? directory_load(&loader, path) : file_load(&loader, path)) && is_loaded;
    }
    if (!is_loaded || loader.size > INPUT_SIZE_MAX) {
        return false;
    }
    definitions_merge(ret);
    return json_array_size(ret->services) + json_array_size(ret->checks) > 0 ||
           fail(&loader, "found no definitions",
                "expected service { ... } or {\"service\": {...}}, in a directory's *.hcl and "
                "*.json files");
}
