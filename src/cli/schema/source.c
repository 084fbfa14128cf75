#include "cli/schema/source.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "base/heap.h"
#include "cli/input.h"
#include "cli/output.h"
#include "schema/schema.h"
#include "statemachine/schemas.h"

/* The files may be much larger than their minified form, which the server checks with the usual budget. */
enum { SOURCE_STEPS = 8 * SCHEMA_COMPILE_STEPS };

struct source {
    const struct cli *cli;
    struct rk_buf text; /* contents of the file that was loaded last */
    bool has_loaded;
    uint32_t count;
    struct source_file {
        char *path;
        dev_t device;
        ino_t inode;
    } files[SCHEMA_FILES_MAX];
};

static void file_add(struct source *source, const char *path, const struct stat *status)
{
    source->files[source->count++] =
        (struct source_file){rk_heap_text(path), status->st_dev, status->st_ino};
}

static const char *file_read(struct source *source, const char *path, const struct stat *status)
{
    if (!S_ISREG(status->st_mode)) {
        return "it is not a regular file";
    }
    if (source->count == SCHEMA_FILES_MAX) {
        return "the schema has too many files";
    }
    rk_buf_reset(&source->text);
    if (!input_try_text(path, &source->text)) {
        return strerror(source->text.overflowed ? EFBIG : errno);
    }
    file_add(source, path, status);
    fputs("Including ", source->cli->err);
    output_escaped(source->cli->err, rk_bytes_of(path));
    fputc('\n', source->cli->err);
    return NULL;
}

static const char *file_load(void *context, uint32_t from, const char *name,
                             struct schema_file *ret)
{
    struct source *source = context;
    const char *parent = source->files[from].path;
    const char *slash = name[0] == '/' ? NULL : strrchr(parent, '/');
    char path[PATH_MAX];
    struct stat status;

    if (snprintf(path, sizeof(path), "%.*s%s", slash != NULL ? (int)(slash + 1 - parent) : 0,
                 parent, name) >= (int)sizeof(path)) {
        return strerror(ENAMETOOLONG);
    }
    if (stat(path, &status) != 0) {
        return strerror(errno);
    }
    source->has_loaded = true;
    for (ret->number = 0; ret->number < source->count; ret->number++) {
        const struct source_file *file = &source->files[ret->number];
        if (file->device == status.st_dev && file->inode == status.st_ino) {
            return NULL;
        }
    }
    const char *reason = file_read(source, path, &status);
    ret->text = rk_buf_bytes(&source->text);
    return reason;
}

static void diagnostic_print(const struct source *source, const char *kind,
                             const struct schema_violation *it)
{
    FILE *err = source->cli->err;

    fprintf(err, "raftkv: %s: %s: ", source->cli->what, kind);
    output_escaped(err, rk_bytes_of(source->files[it->file].path));
    fprintf(err, ": line %u, column %u: %s%s%s\n", it->line, it->column, it->path,
            it->path[0] != '\0' ? ": " : "", it->message);
}

static void warning_print(void *source, const struct schema_violation *warning)
{
    diagnostic_print(source, "warning", warning);
}

static bool source_compile(struct source *source, enum schema_rigor rigor, struct rk_buf *text)
{
    const struct schema_options options = {.is_strict = rigor == SCHEMA_STRICT,
                                           .refuses_typos = rigor != SCHEMA_LENIENT,
                                           .context = source,
                                           .warn = warning_print,
                                           .load = file_load};
    struct schema_budget budget = {SOURCE_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;
    enum rk_status status =
        schema_compile(rk_buf_bytes(text), &options, &budget, &schema, &violation);

    if (status == RK_OK && (source->has_loaded || text->size > SM_SCHEMA_SIZE_MAX)) {
        rk_buf_done(text);
        rk_buf_init(text, SM_SCHEMA_SIZE_MAX);
        status = schema_bundle(schema, text, &violation);
    }
    schema_free(schema);
    if (status != RK_OK) {
        diagnostic_print(source, "invalid schema", &violation);
    } else if (text->overflowed) {
        cli_note(source->cli, "the schema is larger than %d KiB after minifying",
                 SM_SCHEMA_SIZE_MAX >> 10);
    }
    return status == RK_OK && !text->overflowed;
}

enum cli_exit schema_source_read(const struct cli *cli, const char *path, enum schema_rigor rigor,
                                 struct rk_buf *ret)
{
    struct source source = {.cli = cli};
    struct stat status = {0};

    if (input_read_text(cli, cli->what, path, ret) != RK_OK) {
        return CLI_USAGE;
    }
    if (ret->size == 0) {
        return CLI_DONE; /* let the server reject the empty schema with its own hint */
    }
    file_add(&source, strcmp(path, "-") != 0 && stat(path, &status) == 0 ? path : "standard input",
             &status);
    rk_buf_init(&source.text, INPUT_SIZE_MAX);
    const bool is_ok = source_compile(&source, rigor, ret);
    rk_buf_done(&source.text);
    for (uint32_t i = 0; i < source.count; i++) {
        rk_heap_free(source.files[i].path);
    }
    return is_ok ? CLI_DONE : CLI_REFUSED;
}
