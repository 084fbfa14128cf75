#include "cli/sync/exclusions.h"

#include <fnmatch.h>
#include <limits.h>
#include <string.h>

#include "cli/output.h"
#include "cli/sync/expand.h"

enum { TEXT_SIZE = RK_KEY_SIZE_MAX + PATH_MAX };

void exclusions_done(struct exclusions *exclusions)
{
    key_set_done(&exclusions->documents);
}

static bool skip(const char **text, const char *start)
{
    const bool is_present = strncmp(*text, start, strlen(start)) == 0;

    *text += is_present ? strlen(start) : 0;
    return is_present;
}

/* `key` includes the prefix of the folder. */
static bool pattern_matches(const char *typed, const struct key_folder *folder, const char *key)
{
    const bool is_rooted = skip(&typed, "/") || skip(&typed, "./");
    const bool has_any_depth = skip(&typed, "**/");
    const char *slash = strchr(typed, '/');
    const bool is_anchored = !has_any_depth && (is_rooted || (slash != NULL && slash[1] != '\0'));
    const bool is_folder = slash != NULL && typed[strlen(typed) - 1] == '/';
    const int flags = FNM_LEADING_DIR | (strstr(typed, "**") == NULL ? FNM_PATHNAME : 0);
    char pattern[TEXT_SIZE];

    (void)snprintf(pattern, sizeof(pattern), "%s%s", typed, is_folder ? "*" : "");
    /* A user who writes the whole key, with the prefix, also means to protect it. */
    if (is_anchored && strncmp(pattern, folder->text, folder->size) == 0 &&
        fnmatch(pattern + folder->size, key + folder->size, flags) == 0) {
        return true;
    }
    for (const char *name = key + folder->size; fnmatch(pattern, name, flags) != 0; name++) {
        name = strchr(name, '/');
        if (is_anchored || name == NULL) {
            return false;
        }
    }
    return true;
}

static bool any_pattern_matches(const struct exclusions *exclusions, const char *key)
{
    const struct args_list *patterns = &exclusions->args->excludes;

    for (uint32_t i = 0; i < patterns->count; i++) {
        if (pattern_matches(patterns->values[i], exclusions->folder, key)) {
            return true;
        }
    }
    return false;
}

/* Removes the extension if --expand reads files that have it. */
static bool extension_strip(const struct exclusions *exclusions, char *name)
{
    if (!args_has(exclusions->args, ARGS_EXPAND) || expand_format_of(name) == NULL) {
        return false;
    }
    *strrchr(name, '.') = '\0';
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
           key_set_add(&exclusions->documents, &(struct key_record){.key = output_text(key)}, "");
}

bool exclusions_match(const struct exclusions *exclusions, struct rk_bytes key)
{
    char text[TEXT_SIZE];

    (void)snprintf(text, sizeof(text), "%.*s", (int)key.size, (const char *)key.data);
    return any_pattern_matches(exclusions, text);
}

/* A file such as secrets.yaml is often excluded because only some checkouts have it. A pattern such as *.json names no
 * particular file, and would protect every key. */
static bool is_named_document(const struct exclusions *exclusions, struct rk_bytes key)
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
            pattern_matches(stem, exclusions->folder, text)) {
            return true;
        }
    }
    return false;
}

bool exclusions_protect(const struct exclusions *exclusions, struct rk_bytes key)
{
    for (struct rk_bytes name = key; name.size > exclusions->folder->size;
         name = key_parent(name)) {
        if (key_set_find(&exclusions->documents, name) != NULL) {
            return true;
        }
    }
    return exclusions_match(exclusions, key) || is_named_document(exclusions, key);
}
