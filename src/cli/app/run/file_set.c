#include "cli/app/run/file_set.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "apps/json.h"
#include "base/heap.h"
#include "schema/pointer.h"

static bool write_fail(struct rk_buf *why, const char *path, const char *cause)
{
    rk_buf_printf(why, "cannot write %s: %s", path, cause);
    return false;
}

/* -- paths -- */

const char *file_set_args_fault(const struct args *args)
{
    for (uint32_t i = 0; i < args->writes.count; i++) {
        const char *equals = strchr(args->writes.values[i], '=');
        if (equals == NULL || equals == args->writes.values[i] || equals[1] == '\0') {
            return "--write takes SETTING=PATH, such as nginx.conf=/etc/nginx/nginx.conf";
        }
    }
    return NULL;
}

static bool file_add(struct file_set *set, const char *path, struct rk_buf *why)
{
    struct target_file *file = &set->files[set->count++];
    char cache[PATH_MAX];

    if (!target_file_open(file, path)) {
        return write_fail(why, path, strerror(errno));
    }
    for (const struct target_file *other = set->files; other < file; other++) {
        if (strcmp(other->absolute, file->absolute) == 0) {
            return write_fail(why, path, "two flags name this file");
        }
    }
    if (set->args->cache != NULL && target_file_resolve(set->args->cache, cache) &&
        strcmp(cache, file->absolute) == 0) {
        return write_fail(why, path, "it is also the --cache file");
    }
    if (target_file_claim(file)) {
        return true;
    }
    if (set->args->writes.count > 0) {
        return write_fail(why, path, "another `app run` writes it; give each copy its own files");
    }
    /* Without --write, the manual promises only a warning. */
    fprintf(set->err,
            "raftkv: app run: warning: another `app run` writes %s, so the program may read that "
            "copy's version; give each copy its own file\n",
            path);
    return true;
}

static void directory_find(struct file_set *set)
{
    const char *first = set->files[0].absolute;
    size_t size = strlen(first);

    for (uint32_t i = 0; i < set->count; i++) {
        while (first[size - 1] != '/' || strncmp(first, set->files[i].absolute, size) != 0) {
            size--;
        }
    }
    set->name_offset = size;
    memcpy(set->directory, first, size > 1 ? size - 1 : size);
}

bool file_set_open(struct file_set *set, const struct args *args, FILE *err, struct rk_buf *why)
{
    *set = (struct file_set){.args = args, .err = err};
    if (!file_set_is_requested(args)) {
        return true;
    }
    set->files = rk_heap_zalloc(args->writes.count + 1, sizeof(*set->files));
    for (uint32_t i = 0; i < args->writes.count; i++) {
        if (!file_add(set, strchr(args->writes.values[i], '=') + 1, why)) {
            return false;
        }
    }
    if (args->app_file != NULL && !file_add(set, args->app_file, why)) {
        return false;
    }
    directory_find(set);
    return true;
}

void file_set_close(struct file_set *set)
{
    staging_folder_remove(&set->folder);
    for (uint32_t i = 0; i < set->count; i++) {
        target_file_close(&set->files[i]);
    }
    rk_heap_free(set->files);
}

/* -- contents -- */

static void json_extension_check(struct file_set *set, uint32_t index)
{
    const char *path = set->files[index].path;
    const char *dot = strrchr(path, '.');

    if (!set->has_warned[index] && dot != NULL &&
        (strcasecmp(dot, ".toml") == 0 || strcasecmp(dot, ".ini") == 0)) {
        set->has_warned[index] = true;
        fprintf(set->err,
                "raftkv: app run: warning: %s gets JSON; keep the file's text in a folder layer, "
                "and pass that setting to --write\n",
                path);
    }
}

static const struct document_node *setting_find(const struct document_node *node,
                                                struct rk_bytes name)
{
    if (name.data[0] != '/') {
        const struct document_member *member = document_find(node, name);
        return member != NULL ? &member->value : NULL;
    }
    while (node != NULL && name.size > 0) {
        node = pointer_step(node, &name);
    }
    return node;
}

static bool setting_render(struct file_set *set, uint32_t index, const struct document *document,
                           struct rk_buf *why)
{
    const char *flag = set->args->writes.values[index];
    const struct rk_bytes name = {.data = (const uint8_t *)flag,
                                  .size = (uint32_t)strcspn(flag, "=")};
    const struct document_node *value =
        document != NULL ? setting_find(document_root(document), name) : NULL;

    if (value == NULL || value->kind == DOCUMENT_NULL) {
        rk_buf_append_text(why, "the setting ");
        rk_buf_append(why, name.data, name.size);
        rk_buf_append_text(why, " of --write is missing");
        if (flag[0] != '/' && memchr(flag, '/', name.size) != NULL) {
            rk_buf_append_text(why, "; the name of a nested setting starts with /");
        }
        return false;
    }
    if (value->kind == DOCUMENT_OBJECT || value->kind == DOCUMENT_ARRAY) {
        json_extension_check(set, index);
        app_json_node(&set->files[index].text, value);
    } else {
        rk_buf_append(&set->files[index].text, value->text.data, value->text.size);
    }
    return true;
}

bool file_set_render(struct file_set *set, const struct app_rendition *rendition,
                     enum app_format format, struct rk_buf *why)
{
    struct document *document = app_json_parse(rendition->document);
    bool is_rendered = true;

    for (uint32_t i = 0; is_rendered && i < set->count; i++) {
        rk_buf_reset(&set->files[i].text);
        if (i < set->args->writes.count) {
            is_rendered = setting_render(set, i, document, why);
            continue;
        }
        if (format == APP_FORMAT_JSON) {
            json_extension_check(set, i);
        }
        is_rendered = app_render(rendition, format, &set->files[i].text, why) == RK_OK;
    }
    document_free(document);
    return is_rendered;
}

/* -- replacement -- */

static bool file_prepare(struct target_file *file, struct rk_buf *why)
{
    if (!target_file_is_replaceable(file)) {
        return write_fail(why, file->path, "it is not a regular file");
    }
    return target_file_prepare(file) || write_fail(why, file->path, strerror(errno));
}

/* The --file is the last one, so its path remains in staged_path. */
static bool folder_fill(struct file_set *set, struct rk_buf *why)
{
    bool is_filled = staging_folder_create(&set->folder, set->files[0].absolute);

    for (uint32_t i = 0; is_filled && i < set->count; i++) {
        const struct target_file *file = &set->files[i];
        is_filled = staging_folder_add(&set->folder, file->absolute + set->name_offset,
                                       rk_buf_bytes(&file->text), set->staged_path);
    }
    return is_filled || write_fail(why, "the copies for --validate beside the files or in $TMPDIR",
                                   strerror(errno));
}

bool file_set_stage(struct file_set *set, struct rk_buf *why)
{
    for (uint32_t i = 0; i < set->count; i++) {
        if (!file_prepare(&set->files[i], why)) {
            return false;
        }
    }
    /* A lone --file is validated in its own directory, where its relative includes are. */
    if (set->args->writes.count == 0 && set->files[0].staged.path[0] != '\0') {
        memcpy(set->staged_path, set->files[0].staged.path, sizeof(set->staged_path));
        return true;
    }
    file_set_unstage(set);
    return set->args->validate == NULL || folder_fill(set, why);
}

void file_set_unstage(struct file_set *set)
{
    staging_folder_remove(&set->folder);
    for (uint32_t i = 0; i < set->count; i++) {
        staged_file_discard(&set->files[i].staged);
    }
}

/* Leaves current files alone, so that a full disk does not prevent a restart. */
bool file_set_commit(struct file_set *set, struct rk_buf *why)
{
    bool is_current[ARGS_REPEATS_MAX + 1] = {false};
    bool is_done = true;

    for (uint32_t i = 0; is_done && i < set->count; i++) {
        struct target_file *file = &set->files[i];
        is_current[i] = target_file_is_replaceable(file) && target_file_is_current(file);
        is_done = is_current[i] || file_prepare(file, why);
    }
    for (uint32_t i = 0; is_done && i < set->count; i++) {
        struct target_file *file = &set->files[i];
        is_done = is_current[i] || target_file_replace(file) ||
                  write_fail(why, file->path, strerror(errno));
    }
    file_set_unstage(set);
    return is_done;
}
