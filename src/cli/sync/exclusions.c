#include "cli/sync/exclusions.h"

#include <fnmatch.h>
#include <limits.h>
#include <string.h>

#include "cli/sync/expand.h"

enum { TEXT_SIZE = RK_KEY_SIZE_MAX + PATH_MAX };

void exclusions_done(struct exclusions *exclusions)
{
    key_set_done(&exclusions->documents);
}

bool exclusions_check(const struct exclusions *exclusions, const struct cli *cli)
{
    const struct args_list *patterns = &exclusions->args->excludes;

    for (uint32_t i = 0; i < patterns->count; i++) {
        if (patterns->values[i][0] == '!') {
            key_report(cli, rk_bytes_of(patterns->values[i]),
                       "--exclude does not support negation; write a literal ! as \\!");
            return false;
        }
    }
    return true;
}

static bool skip(const char **text, const char *start)
{
    const bool is_present = strncmp(*text, start, strlen(start)) == 0;

    *text += is_present ? strlen(start) : 0;
    return is_present;
}

/* Removes the first component from a path, which becomes NULL after its last one. */
static void component_take(const char **path, char ret[static TEXT_SIZE])
{
    const size_t size = strcspn(*path, "/");

    (void)snprintf(ret, TEXT_SIZE, "%.*s", (int)size, *path);
    *path = (*path)[size] == '/' ? *path + size + 1 : NULL;
}

/* Compares and removes the first component of both. */
static bool component_matches(const struct exclusions *exclusions, const char **pattern,
                              const char **name)
{
    char glob[TEXT_SIZE];
    char text[TEXT_SIZE];

    component_take(pattern, glob);
    component_take(name, text);
    const bool is_after_last_slash = *pattern == NULL && glob[0] == '\0';
    if (is_after_last_slash || fnmatch(glob, text, 0) == 0) {
        return true;
    }
    text[expand_without_profile(rk_bytes_of(text)).size] = '\0';
    return args_has(exclusions->args, ARGS_EXPAND) && *name != NULL && fnmatch(glob, text, 0) == 0;
}

/* Whether the pattern matches the name or a folder that contains it. */
static bool path_matches(const struct exclusions *exclusions, const char *pattern, const char *name,
                         bool is_anchored)
{
    /* After a mismatch, the last double star takes one more component. */
    const char *retry_pattern = is_anchored ? NULL : pattern;
    const char *retry_name = name;

    while (pattern != NULL) {
        if (name == NULL) {
            return false;
        }
        if (skip(&pattern, "**/")) {
            retry_pattern = pattern;
            retry_name = name;
        } else if (!component_matches(exclusions, &pattern, &name)) {
            retry_name = strchr(retry_name, '/');
            if (retry_pattern == NULL || retry_name == NULL) {
                return false;
            }
            pattern = retry_pattern;
            name = ++retry_name;
        }
    }
    return true;
}

/* Whether the pattern is the path `top`, a slash, and a pattern that matches the name. */
static bool matches_below(const struct exclusions *exclusions, const char *top, const char *pattern,
                          const char *name)
{
    (void)(skip(&top, "/") || skip(&top, "./"));
    return top[0] != '\0' && skip(&pattern, top) && (pattern[-1] == '/' || skip(&pattern, "/")) &&
           pattern[0] != '\0' && path_matches(exclusions, pattern, name, true);
}

/* `key` includes the prefix of the folder. */
static bool pattern_matches(const struct exclusions *exclusions, const char *pattern,
                            const char *key)
{
    const char *name = key + exclusions->folder->size;
    const bool is_rooted = skip(&pattern, "/") || skip(&pattern, "./");
    const char *slash = strchr(pattern, '/');
    const bool is_anchored = is_rooted || (slash != NULL && slash[1] != '\0');

    /* A user who writes the whole key, or the path that the shell completes, also means to exclude it. */
    return path_matches(exclusions, pattern, name, is_anchored) ||
           (is_anchored && (matches_below(exclusions, exclusions->folder->text, pattern, name) ||
                            matches_below(exclusions, exclusions->directory, pattern, name)));
}

static bool any_pattern_matches(const struct exclusions *exclusions, const char *key)
{
    const struct args_list *patterns = &exclusions->args->excludes;

    for (uint32_t i = 0; i < patterns->count; i++) {
        if (pattern_matches(exclusions, patterns->values[i], key)) {
            return true;
        }
    }
    return false;
}

/* Removes the extension if --expand reads files that have it, or if it has a wildcard and so may match such files. */
static bool extension_strip(const struct exclusions *exclusions, char *name)
{
    char *extension = strrchr(name, '.');

    if (!args_has(exclusions->args, ARGS_EXPAND) || extension == NULL ||
        strchr(extension, '/') != NULL ||
        (settings_format_of(rk_bytes_of(name)) == SETTINGS_NONE &&
         strpbrk(extension, "*?[") == NULL)) {
        return false;
    }
    *extension = '\0';
    return true;
}

bool exclusions_skip_entry(struct exclusions *exclusions, const char *name, bool is_directory)
{
    char key[TEXT_SIZE];

    (void)snprintf(key, sizeof(key), "%s%s%s", exclusions->folder->text, name,
                   is_directory ? "/" : "");
    if (!any_pattern_matches(exclusions, key)) {
        return false;
    }
    /* If the set is full, the file is read instead, and its keys are not mistaken for removed ones. */
    return !extension_strip(exclusions, key) ||
           key_set_add(&exclusions->documents, &(struct key_record){.key = rk_bytes_of(key)}, "");
}

bool exclusions_match(const struct exclusions *exclusions, struct rk_bytes key)
{
    char text[TEXT_SIZE];

    (void)snprintf(text, sizeof(text), "%.*s", (int)key.size, (const char *)key.data);
    return any_pattern_matches(exclusions, text);
}

bool exclusions_pattern_is_used(const struct exclusions *exclusions, const char *pattern,
                                const struct key_set *keys)
{
    char text[TEXT_SIZE];

    for (uint32_t i = 0; i < keys->count; i++) {
        const struct rk_bytes key = keys->items[i].record.key;
        (void)snprintf(text, sizeof(text), "%.*s", (int)key.size, (const char *)key.data);
        if (pattern_matches(exclusions, pattern, text)) {
            return true;
        }
    }
    return false;
}

/* A file such as secrets.yaml is often excluded because only some checkouts have it. A pattern such as *.json names no
 * particular file, and would protect every key. */
bool exclusions_name_file_of(const struct exclusions *exclusions, struct rk_bytes key)
{
    const struct args_list *patterns = &exclusions->args->excludes;
    char text[TEXT_SIZE];
    char stem[TEXT_SIZE];

    (void)snprintf(text, sizeof(text), "%.*s", (int)key.size, (const char *)key.data);
    for (uint32_t i = 0; i < patterns->count; i++) {
        (void)snprintf(stem, sizeof(stem), "%s", patterns->values[i]);
        const char *slash = strrchr(stem, '/');
        const char *name = slash != NULL ? slash + 1 : stem;
        if (extension_strip(exclusions, stem) && name[strspn(name, "*")] != '\0' &&
            pattern_matches(exclusions, stem, text)) {
            return true;
        }
    }
    return false;
}

bool exclusions_protect(const struct exclusions *exclusions, struct rk_bytes key)
{
    for (struct rk_bytes name = key; name.size > exclusions->folder->size;
         name = key_parent(name)) {
        if (key_set_find(&exclusions->documents, name) != NULL ||
            key_set_find(&exclusions->documents, expand_without_profile(name)) != NULL) {
            return true;
        }
    }
    return exclusions_match(exclusions, key);
}
