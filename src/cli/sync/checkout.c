#include "cli/sync/checkout.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "base/utf8.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/sync/assignments.h"

/* Moves *rest to just after the first occurrence of `text`. */
static bool skip_past(struct rk_bytes *rest, const char *text)
{
    const uint8_t *found =
        rest->size > 0 ? memmem(rest->data, rest->size, text, strlen(text)) : NULL;

    if (found != NULL) {
        rest->size -= (uint32_t)((size_t)(found - rest->data) + strlen(text));
        rest->data = found + strlen(text);
    }
    return found != NULL;
}

static bool has_conflict_markers(struct rk_bytes rest)
{
    return (rk_bytes_has_prefix(rest, output_text("<<<<<<< ")) || skip_past(&rest, "\n<<<<<<< ")) &&
           skip_past(&rest, "\n=======") && skip_past(&rest, "\n>>>>>>> ");
}

const char *checkout_contents_fault(struct rk_bytes contents)
{
    static const uint8_t git_crypt[] = "\0GITCRYPT";

    if (rk_bytes_has_prefix(contents, output_text("version https://git-lfs.github.com/spec/"))) {
        return "the file is a Git LFS pointer; run `git lfs pull`";
    }
    if (rk_bytes_has_prefix(contents,
                            (struct rk_bytes){.data = git_crypt, .size = sizeof(git_crypt)})) {
        return "the file is still encrypted; run `git-crypt unlock`";
    }
    return has_conflict_markers(contents) ? "the file has an unresolved merge conflict" : NULL;
}

bool checkout_lacks_files(const char *directory)
{
    DIR *entries = opendir(directory);
    const struct dirent *entry = NULL;

    if (entries == NULL) {
        return true;
    }
    do {
        entry = readdir(entries);
    } while (entry != NULL && entry->d_name[0] == '.');
    const bool lacks_files = entry == NULL;
    (void)closedir(entries);
    return lacks_files;
}

static bool entry_find(const char *directory, const char *name, char path[static PATH_MAX],
                       struct stat *ret)
{
    return snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX && stat(path, ret) == 0;
}

bool checkout_is_repository(const char *directory)
{
    char path[PATH_MAX];
    struct stat info;

    return entry_find(directory, ".git", path, &info);
}

/* Git quotes a value that contains a comment character. */
static struct rk_bytes path_of(struct rk_bytes value)
{
    const bool is_quoted = rk_bytes_has_prefix(value, output_text("\""));
    const char *ends = is_quoted ? "\"" : "#;";
    struct rk_bytes path = {.data = is_quoted ? value.data + 1 : value.data};

    while (path.size + is_quoted < value.size && strchr(ends, path.data[path.size]) == NULL) {
        path.size++;
    }
    return is_quoted ? path : input_trim(path);
}

bool checkout_visit_submodules(const char *directory,
                               void (*visit)(void *context, const char *path), void *context)
{
    char path[PATH_MAX];
    struct stat info;
    struct rk_buf text;
    struct assignments file;

    if (!entry_find(directory, ".gitmodules", path, &info)) {
        return true;
    }
    rk_buf_init(&text, INPUT_SIZE_MAX);
    bool is_read = S_ISREG(info.st_mode) && input_try_text(path, &text) &&
                   rk_utf8_is_text(rk_buf_bytes(&text));
    /* The lines "path = VALUE" have the syntax of properties. All other lines are ignored. */
    assignments_init(&file, rk_buf_bytes(&text));
    while (is_read && assignments_next_property(&file)) {
        const struct rk_bytes name = path_of(rk_buf_bytes(&file.value));
        if (file.name.size == 4 && memcmp(file.name.data, "path", 4) == 0 && name.size > 0 &&
            snprintf(path, sizeof(path), "%s/%.*s", directory, (int)name.size,
                     (const char *)name.data) < (int)sizeof(path)) {
            visit(context, path);
        }
    }
    is_read = is_read && file.fault == NULL;
    assignments_done(&file);
    rk_buf_done(&text);
    return is_read;
}
