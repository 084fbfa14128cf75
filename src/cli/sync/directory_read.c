#include "cli/sync/directory_read.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "cli/input.h"
#include "cli/sync/checkout.h"
#include "cli/sync/expand.h"

enum {
    ENTRIES_MAX = 1000000, /* links can make a small directory look arbitrarily large */
    FAULTS_MAX = 20,
    BUDGET_STEPS = 64 * SCHEMA_BUDGET_STEPS, /* a file to expand can be much larger than a value */
    REASON_SIZE = 2 * PATH_MAX,
};

struct walk {
    const struct cli *cli;
    const struct args *args;
    struct exclusions *exclusions;
    struct key_set *keys;
    struct key_set *expanded;
    struct key_set *lists;
    char root[PATH_MAX]; /* the directory, with links resolved */
    char path[PATH_MAX]; /* the current entry, starting with the directory as the user typed it */
    size_t name_start;   /* offset in `path` of the part below the directory */
    struct stat ancestors[KEY_SET_DEPTH_MAX];
    uint32_t depth;
    uint32_t entries_count;
    uint32_t faults_count;
    bool is_damaged; /* a fault is the trace of a broken checkout */
    struct rk_buf contents;
};

static void fail(struct walk *walk, const char *reason)
{
    key_report(walk->cli, rk_bytes_of(walk->path), reason);
    walk->faults_count++;
}

static void line_report(const struct walk *walk, uint32_t line, const char *label,
                        const char *reason)
{
    char place[PATH_MAX + 32];

    (void)snprintf(place, sizeof(place), "%s:%u%s", walk->path, line, label);
    key_report(walk->cli, rk_bytes_of(place), reason);
}

static void damage_report(struct walk *walk, const char *path, const char *reason)
{
    key_report(walk->cli, rk_bytes_of(path), reason);
    walk->faults_count++;
    walk->is_damaged = true;
}

static bool is_stopped(const struct walk *walk)
{
    return walk->faults_count >= FAULTS_MAX || walk->entries_count > ENTRIES_MAX ||
           walk->keys->size > KEY_SET_SIZE_MAX;
}

/* An expand_visit, which is also used for a whole file, with line 0. */
static const char *key_add(void *context, struct rk_bytes key, struct rk_bytes value, uint32_t line)
{
    struct walk *walk = context;
    char origin[PATH_MAX + 16];

    if (exclusions_match(walk->exclusions, key)) {
        return NULL;
    }
    if (key.size > RK_KEY_SIZE_MAX) {
        return "the key is longer than 4096 bytes";
    }
    if (key_has_control_byte(key)) {
        return "a key must not contain a control character";
    }
    if (value.size > RK_VALUE_SIZE_MAX) {
        return "a value must not be larger than 512 KiB";
    }
    if (key_is_folder_marker(&(struct key_record){.key = key, .value = value})) {
        return "a name that ends with a slash needs a value, or no sync could delete its key";
    }
    if (line > 0) {
        (void)snprintf(origin, sizeof(origin), "%s:%u", walk->path, line);
    }
    return key_set_add(walk->keys, &(struct key_record){.key = key, .value = value},
                       line > 0 ? origin : walk->path)
               ? NULL
               : "the keys of the directory exceed 1 GiB";
}

static const char *list_add(void *context, struct rk_bytes key)
{
    return key_set_add(((struct walk *)context)->lists, &(struct key_record){.key = key}, "")
               ? NULL
               : "the names of the lists exceed 1 GiB";
}

/* Stops after `size_max` + 1 bytes. Returns false with errno. */
static bool contents_read(struct walk *walk, const char *real_path, size_t size_max)
{
    uint8_t piece[16 * 1024];
    /* The flags matter only if the file is replaced after it was examined. */
    const int fd = open(real_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = fd >= 0 ? 1 : -1;

    rk_buf_reset(&walk->contents);
    while (size > 0 && walk->contents.size <= size_max) {
        size = read(fd, piece, sizeof(piece));
        rk_buf_append(&walk->contents, piece, size > 0 ? (size_t)size : 0);
    }
    const int error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
    return size >= 0;
}

static void warnings_report(const struct walk *walk, const struct settings *settings)
{
    char text[64];

    for (uint32_t i = 0; i < settings->warnings_count; i++) {
        line_report(walk, settings->warnings[i].line, ": warning", settings->warnings[i].message);
    }
    if (settings->omitted_warnings_count > 0) {
        (void)snprintf(text, sizeof(text), "warnings that are not shown: %u",
                       settings->omitted_warnings_count);
        key_report(walk->cli, rk_bytes_of(walk->path), text);
    }
}

/* Names the first key from position `first` on that cannot be a file. */
static void odd_name_report(const struct walk *walk, uint32_t first)
{
    char text[256];

    for (uint32_t i = first; i < walk->keys->count; i++) {
        const struct key_item *item = &walk->keys->items[i];
        const char *fault = key_file_name_fault(walk->exclusions->folder, item->record.key);
        if (fault != NULL) {
            (void)snprintf(text, sizeof(text), "warning: %s, so `kv export --dir` cannot write it",
                           fault);
            key_report(walk->cli, rk_bytes_of(item->origin), text);
            return;
        }
    }
}

static void leaves_add(struct walk *walk, const struct settings *settings, struct rk_buf *key)
{
    const uint32_t count = walk->keys->count;
    const size_t stem_size = key->size - strlen(strrchr(walk->path, '.'));
    struct expansion expansion = {
        .key = key, .visit = key_add, .visit_list = list_add, .context = walk};

    key->size = stem_size;
    if (settings->documents_count == 1 && settings->sections_count > 0 &&
        expand_main_section(settings, rk_buf_bytes(key)) == NULL) {
        line_report(walk, settings->sections[0].root.line, ": warning",
                    "the profile applies to the whole file; add the missing --- (#--- in "
                    ".properties), or name the file NAME,PROFILE");
    }
    if (!expand(settings, &expansion)) {
        line_report(walk, expansion.line, "", expansion.reason);
        walk->faults_count++;
    } else if (settings->sections_count == 0) {
        /* Without --delete, an empty file changes nothing. */
        key_report(walk->cli, rk_bytes_of(walk->path),
                   "the file defines no keys; to delete all of its keys, remove the file");
        walk->faults_count += args_has(walk->args, ARGS_DELETE) ? 1 : 0;
    } else if (walk->keys->count > count) {
        struct key_item *first = &walk->keys->items[count];
        first->is_whole_document = first->record.key.size == stem_size;
        odd_name_report(walk, count);
    }
}

static void file_expand(struct walk *walk, enum settings_format format, struct rk_buf *key)
{
    struct schema_budget budget = {.steps = BUDGET_STEPS};
    struct schema_violation violation;
    struct settings settings;

    if (walk->contents.size > INPUT_SIZE_MAX) {
        fail(walk, "a file to expand must not be larger than 8 MiB");
    } else if (!key_set_add(walk->expanded, &(struct key_record){.key = rk_buf_bytes(key)},
                            walk->path)) {
        fail(walk, "the names of the files exceed 1 GiB");
    } else if (settings_read(rk_buf_bytes(&walk->contents), format, &budget, &settings,
                             &violation) != RK_OK) {
        line_report(walk, violation.line, "", violation.message);
        walk->faults_count++;
    } else {
        warnings_report(walk, &settings);
        leaves_add(walk, &settings, key);
        settings_done(&settings);
    }
}

static void file_read(struct walk *walk, const char *real_path)
{
    const char *name = walk->path + walk->name_start;
    const bool expands = args_has(walk->args, ARGS_EXPAND);
    const enum settings_format format =
        expands ? settings_format_of(rk_bytes_of(name)) : SETTINGS_NONE;
    struct rk_buf key;

    if (!contents_read(walk, real_path,
                       format != SETTINGS_NONE ? INPUT_SIZE_MAX : RK_VALUE_SIZE_MAX)) {
        fail(walk, strerror(errno));
        return;
    }
    const char *damage = checkout_contents_fault(rk_buf_bytes(&walk->contents));
    if (damage != NULL) {
        damage_report(walk, walk->path, damage);
    }
    rk_buf_init(&key, RK_KEY_SIZE_MAX + PATH_MAX);
    rk_buf_append_text(&key, walk->exclusions->folder->text);
    rk_buf_append_text(&key, name);
    if (format != SETTINGS_NONE) {
        file_expand(walk, format, &key);
    } else {
        const char *fault = key_add(walk, rk_buf_bytes(&key), rk_buf_bytes(&walk->contents), 0);
        if (fault != NULL) {
            fail(walk, fault);
        } else if (expands && expand_is_expected(strrchr(walk->path, '/') + 1)) {
            key_report(walk->cli, rk_bytes_of(walk->path),
                       "stored as one key; only .yaml, .yml, .json, .env and .properties files are "
                       "expanded");
        }
    }
    rk_buf_done(&key);
}

/* Returns the rest of the path after the directory, which is empty or starts with a slash, or NULL if it is outside. */
static const char *path_below(const struct walk *walk, const char *real_path)
{
    const size_t size = strcmp(walk->root, "/") == 0 ? 0 : strlen(walk->root);

    return strncmp(real_path, walk->root, size) == 0 &&
                   (real_path[size] == '/' || real_path[size] == '\0')
               ? real_path + size
               : NULL;
}

/* Reports a submodule that is not checked out. An empty one is fine if it is an initialized repository. */
static void submodule_check(void *context, const char *real_path)
{
    struct walk *walk = context;
    const char *below = path_below(walk, real_path);
    char path[2 * PATH_MAX];

    if (below != NULL && *below != '\0' && strstr(below, "/.") == NULL && !is_stopped(walk) &&
        !exclusions_skip_entry(walk->exclusions, below + 1, true) &&
        checkout_lacks_files(real_path) && !checkout_is_repository(real_path)) {
        (void)snprintf(path, sizeof(path), "%.*s%s", (int)walk->name_start - 1, walk->path, below);
        damage_report(walk, path,
                      "the submodule is not checked out; run `git submodule update --init "
                      "--recursive`, or remove it from .gitmodules");
    }
}

static void submodules_check(struct walk *walk, const char *real_path)
{
    if (!checkout_visit_submodules(real_path, submodule_check, walk)) {
        damage_report(walk, real_path,
                      "the .gitmodules file of this directory is unreadable or invalid");
    }
}

/* The directory is often only a part of its repository. */
static void outer_submodules_check(struct walk *walk)
{
    char path[PATH_MAX];

    memcpy(path, walk->root, sizeof(path));
    for (char *slash = strrchr(path, '/'); slash != NULL && !checkout_is_repository(path);
         slash = strrchr(path, '/')) {
        *slash = '\0';
        submodules_check(walk, path);
    }
}

/* A link must not publish what the sync would otherwise skip, such as .git/config. The exception is names that
 * start with two dots, because Kubernetes keeps the files of a ConfigMap in such a directory. */
static const char *target_fault(const struct walk *walk, const char *real_path)
{
    const char *below = path_below(walk, real_path);

    if (below == NULL) {
        return "the symbolic link leads out of the directory";
    }
    for (const char *dot = strstr(below, "/."); dot != NULL; dot = strstr(dot + 1, "/.")) {
        if (dot[2] != '.') {
            return "the symbolic link leads to a dot-file";
        }
    }
    return NULL;
}

static void entries_read(struct walk *walk, const char *real_path, const struct stat *info);

/* realpath() examines every component of a path, so it is called only for a link. `parent` is a real path. */
static bool entry_resolve(const char *parent, const char *name, char *real_path, struct stat *info)
{
    char path[PATH_MAX];

    if ((size_t)snprintf(path, sizeof(path), "%s/%s", strcmp(parent, "/") == 0 ? "" : parent,
                         name) >= sizeof(path)) {
        errno = ENAMETOOLONG;
        return false;
    }
    if (lstat(path, info) != 0) {
        return false;
    }
    if (S_ISLNK(info->st_mode)) {
        return realpath(path, real_path) != NULL && lstat(real_path, info) == 0;
    }
    memcpy(real_path, path, strlen(path) + 1);
    return true;
}

static void entry_read(struct walk *walk, const char *parent, const char *name)
{
    char real_path[PATH_MAX];
    struct stat info;

    const bool exists = entry_resolve(parent, name, real_path, &info);
    const int error = errno;
    if (exclusions_skip_entry(walk->exclusions, walk->path + walk->name_start,
                              exists && S_ISDIR(info.st_mode))) {
        return;
    }
    if (!exists) {
        fail(walk, error == ENOENT ? "the file or the target of the symbolic link does not exist"
                                   : strerror(error));
    } else if (target_fault(walk, real_path) != NULL) {
        fail(walk, target_fault(walk, real_path));
    } else if (S_ISDIR(info.st_mode)) {
        entries_read(walk, real_path, &info);
    } else if (S_ISREG(info.st_mode)) {
        file_read(walk, real_path);
    } else {
        fail(walk, "not a regular file or a directory");
    }
}

static bool ancestor_push(struct walk *walk, const struct stat *info)
{
    for (uint32_t i = 0; i < walk->depth; i++) {
        if (walk->ancestors[i].st_dev == info->st_dev &&
            walk->ancestors[i].st_ino == info->st_ino) {
            fail(walk, "the symbolic link leads to a directory that contains it");
            return false;
        }
    }
    if (walk->depth == KEY_SET_DEPTH_MAX) {
        fail(walk, "the directories are nested more than 100 deep");
        return false;
    }
    walk->ancestors[walk->depth++] = *info;
    return true;
}

/* The files of version control, editors and Kubernetes are not worth a message. */
static void dot_file_report(const struct walk *walk, const char *name)
{
    static const char *const usual[] = {".",        "..*",   ".git*",         ".hg*",      ".svn",
                                        ".*ignore", ".keep", ".editorconfig", ".DS_Store", "*.sw?"};
    struct stat info;

    for (size_t i = 0; i < RK_COUNT_OF(usual); i++) {
        if (fnmatch(usual[i], name, 0) == 0) {
            return;
        }
    }
    if (!exclusions_skip_entry(walk->exclusions, walk->path + walk->name_start,
                               lstat(walk->path, &info) == 0 && S_ISDIR(info.st_mode))) {
        key_report(walk->cli, rk_bytes_of(walk->path),
                   strncmp(name, ".env", 4) == 0
                       ? "skipped, like every dot-file; to sync it, rename it to NAME.env"
                       : "skipped, like every dot-file");
    }
}

static void child_read(struct walk *walk, const char *parent, const char *name)
{
    const size_t size = strlen(walk->path);
    const size_t room = sizeof(walk->path) - size;

    if ((size_t)snprintf(walk->path + size, room, "/%s", name) >= room) {
        fail(walk, strerror(ENAMETOOLONG));
    } else if (++walk->entries_count > ENTRIES_MAX) {
        fail(walk, "the directory has more than 1000000 entries");
    } else if (name[0] != '.') {
        entry_read(walk, parent, name);
    } else {
        dot_file_report(walk, name);
    }
    walk->path[size] = '\0';
}

static void entries_read(struct walk *walk, const char *real_path, const struct stat *info)
{
    struct dirent **entries = NULL;

    if (!ancestor_push(walk, info)) {
        return;
    }
    submodules_check(walk, real_path);
    if (walk->depth > 1 && checkout_is_repository(real_path) && checkout_lacks_files(real_path)) {
        damage_report(walk, walk->path,
                      "the repository has no files; its checkout may have failed");
    }
    const int count = scandir(real_path, &entries, NULL, alphasort);
    if (count < 0) {
        fail(walk, strerror(errno));
    }
    for (int i = 0; i < count; i++) {
        if (!is_stopped(walk)) {
            child_read(walk, real_path, entries[i]->d_name);
        }
        free(entries[i]);
    }
    free((void *)entries);
    walk->depth--;
}

static void duplicates_report(struct walk *walk)
{
    const struct key_item *items = walk->keys->items;
    char reason[REASON_SIZE];

    for (uint32_t i = 1; i < walk->keys->count && walk->faults_count < FAULTS_MAX; i++) {
        if (rk_bytes_compare(items[i - 1].record.key, items[i].record.key) == 0) {
            (void)snprintf(reason, sizeof(reason), "the key is defined by both %s and %s",
                           items[i - 1].origin, items[i].origin);
            key_report(walk->cli, items[i].record.key, reason);
            walk->faults_count++;
        }
    }
}

bool directory_read(const struct cli *cli, const struct args *args, const char *path,
                    struct exclusions *exclusions, struct directory *ret)
{
    struct walk walk = {.cli = cli,
                        .args = args,
                        .exclusions = exclusions,
                        .keys = &ret->keys,
                        .expanded = &ret->expanded,
                        .lists = &ret->lists};
    struct stat info;
    size_t size = strlen(path);

    if (realpath(path, walk.root) == NULL || stat(walk.root, &info) != 0) {
        key_report(cli, rk_bytes_of(path), strerror(errno));
        return false;
    }
    while (size > 0 && path[size - 1] == '/') {
        size--;
    }
    (void)snprintf(walk.path, sizeof(walk.path), "%.*s", (int)size, path);
    walk.name_start = strlen(walk.path) + 1;
    rk_buf_init(&walk.contents, 2 * (size_t)INPUT_SIZE_MAX);
    outer_submodules_check(&walk);
    entries_read(&walk, walk.root, &info);
    rk_buf_done(&walk.contents);
    key_set_sort(&ret->keys);
    key_set_sort(&ret->lists);
    key_set_sort(&exclusions->documents);
    duplicates_report(&walk);
    if (walk.is_damaged) {
        cli_note(cli, "repair the checkout, or skip the broken parts with --exclude");
    }
    return walk.faults_count == 0;
}

void directory_done(struct directory *directory)
{
    key_set_done(&directory->keys);
    key_set_done(&directory->expanded);
    key_set_done(&directory->lists);
}
