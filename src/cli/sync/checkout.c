#include "cli/sync/checkout.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "cli/input.h"
#include "settings/cursor.h"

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
    return (rk_bytes_has_prefix(rest, rk_bytes_of("<<<<<<< ")) || skip_past(&rest, "\n<<<<<<< ")) &&
           skip_past(&rest, "\n=======") && skip_past(&rest, "\n>>>>>>> ");
}

const char *checkout_contents_fault(struct rk_bytes contents)
{
    static const uint8_t git_crypt[] = "\0GITCRYPT";

    if (rk_bytes_has_prefix(contents, rk_bytes_of("\ufeff"))) {
        (void)skip_past(&contents, "\ufeff");
    }
    if (rk_bytes_has_prefix(contents, rk_bytes_of("version https://git-lfs.github.com/spec/"))) {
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

/* Appends a value in the syntax of git-config(1). Returns false if a quote is not closed. */
static bool value_read(struct text_cursor *cursor, struct rk_buf *value)
{
    size_t size = value->size;
    bool is_quoted = false;

    (void)cursor_span(cursor, CURSOR_BLANKS);
    while (!cursor_is_at_line_end(cursor) && (is_quoted || !cursor_is_at(cursor, "#;"))) {
        const bool is_blank = cursor_is_at(cursor, CURSOR_BLANKS);
        if (cursor_accept(cursor, "\"")) {
            is_quoted = !is_quoted;
        } else if (!cursor_accept(cursor, "\\\n")) {
            (void)cursor_accept(cursor, "\\");
            rk_buf_append_byte(value, cursor_take(cursor));
        }
        size = is_blank ? size : value->size;
    }
    value->size = size;
    return !is_quoted;
}

static void section_header_skip(struct text_cursor *cursor)
{
    for (bool is_quoted = false;
         !cursor_is_at_line_end(cursor) && (is_quoted || !cursor_accept(cursor, "]"));) {
        const bool is_escaped = cursor_accept(cursor, "\\");
        is_quoted ^= cursor_take(cursor) == '"' && !is_escaped;
    }
    (void)cursor_span(cursor, CURSOR_BLANKS);
}

/* Reads one line of .gitmodules, and leaves `path` empty unless the line sets a path. Returns false if git would reject
 * the line, because it might then have been meant to name a submodule. */
static bool line_read(struct text_cursor *cursor, struct rk_buf *path)
{
    rk_buf_reset(path);
    (void)cursor_span(cursor, CURSOR_BLANKS);
    if (cursor_accept(cursor, "[")) {
        section_header_skip(cursor);
    }
    const struct rk_bytes name = cursor_span(cursor, CURSOR_LETTERS CURSOR_DIGITS "-");
    (void)cursor_span(cursor, CURSOR_BLANKS);
    const bool is_valid = cursor_accept(cursor, "=")
                              ? value_read(cursor, path)
                              : cursor_is_at_line_end(cursor) || cursor_is_at(cursor, "#;");
    if (name.size != 4 || strncasecmp((const char *)name.data, "path", 4) != 0) {
        rk_buf_reset(path);
    }
    (void)cursor_take_line(cursor);
    return is_valid;
}

bool checkout_visit_submodules(const char *directory,
                               void (*visit)(void *context, const char *path), void *context)
{
    char path[PATH_MAX];
    struct stat info;
    struct rk_buf text;
    struct rk_buf value;

    if (!entry_find(directory, ".gitmodules", path, &info)) {
        return true;
    }
    rk_buf_init(&text, INPUT_SIZE_MAX);
    rk_buf_init(&value, INPUT_SIZE_MAX);
    bool is_read = S_ISREG(info.st_mode) && input_try_text(path, &text) &&
                   (text.size == 0 || memchr(text.data, 0, text.size) == NULL);
    for (struct text_cursor cursor = {.rest = rk_buf_bytes(&text)};
         is_read && cursor.rest.size > 0;) {
        is_read = line_read(&cursor, &value);
        struct text_cursor name = {.rest = rk_buf_bytes(&value)};
        (void)cursor_accept(&name, "./");
        if (is_read && name.rest.size > 0 &&
            snprintf(path, sizeof(path), "%s/%.*s", directory, (int)name.rest.size,
                     (const char *)name.rest.data) < (int)sizeof(path)) {
            visit(context, path);
        }
    }
    rk_buf_done(&value);
    rk_buf_done(&text);
    return is_read;
}
