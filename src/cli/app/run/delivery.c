#include "cli/app/run/delivery.h"

#include <string.h>

#include "apps/json.h"
#include "apps/spring/name.h"
#include "base/heap.h"
#include "cli/app/run/code_variables.h"
#include "cli/output.h"

enum { TEXT_SIZE_MAX = 64 << 20 };

enum app_format delivery_format(const struct args *args)
{
    enum app_format format = APP_FORMAT_JSON;

    if (args->app_file == NULL) {
        return args->writes.count > 0 ? APP_FORMAT_JSON : APP_FORMAT_ENV;
    }
    if (args_has(args, ARGS_APP_FORMAT)) {
        return args->app_format;
    }
    const char *dot = strrchr(args->app_file, '.');
    if (dot != NULL) {
        (void)app_format_parse(rk_bytes_of(strcmp(dot, ".yml") == 0 ? "yaml" : dot + 1), &format);
    }
    return format;
}

void delivery_init(struct delivery *delivery, const struct args *args)
{
    *delivery = (struct delivery){
        .args = args, .format = delivery_format(args), .variables = {.args = args}};
}

void delivery_done(struct delivery *delivery)
{
    file_set_close(&delivery->files);
    rk_heap_free((void *)delivery->environment);
    variables_done(&delivery->variables);
}

static void failure_set(struct delivery *delivery, const struct rk_buf *why)
{
    struct rk_buf safe;

    rk_buf_init(&safe, TEXT_SIZE_MAX);
    output_append_safe(&safe, rk_buf_bytes(why));
    rk_buf_append_byte(&safe, '\0');
    (void)snprintf(delivery->failure, sizeof(delivery->failure), "%s", (const char *)safe.data);
    rk_buf_done(&safe);
}

struct collection {
    json_t *by_name;
    size_t room;
    struct rk_buf why; /* not empty after a failure */
};

/* Unlike `raftkv env`, this leaves no variable out: a version is applied whole or not at all. */
static void variable_add(void *context, struct rk_bytes name, struct rk_bytes value)
{
    struct collection *collection = context;
    const size_t size = (size_t)name.size + 1 + value.size;
    const size_t cost = size + 1 + sizeof(char *);

    if (collection->why.size > 0) {
        return;
    }
    if (size > VARIABLE_SIZE_MAX || cost > collection->room) {
        rk_buf_append(&collection->why, name.data, name.size);
        rk_buf_append_text(&collection->why, " does not fit in the environment; use --file");
        return;
    }
    char *text = rk_heap_zalloc(size + 1, 1);
    rk_bytes_copy(text, name);
    text[name.size] = '=';
    rk_bytes_copy(text + name.size + 1, value);
    json_t *variable = json_stringn_nocheck(text, size);
    text[name.size] = '\0';
    (void)json_object_set_new_nocheck(collection->by_name, text, variable);
    collection->room -= cost;
    rk_heap_free(text);
}

static struct app_rendition rendition_of(const struct args *args, const struct version *version)
{
    return (struct app_rendition){.document = rk_bytes_of(json_string_value(version->document)),
                                  .env_names = rk_bytes_of(json_string_value(version->env_names)),
                                  .is_spring = version->is_spring,
                                  .separator = args->env_separator};
}

static void warning_notice(void *context, const struct sm_app_layer *layer,
                           const struct schema_path *path, const char *message)
{
    (void)layer;
    (void)path;
    (void)message;
    *(bool *)context = true;
}

/* An env file has all the warnings of the variables, and more. */
bool delivery_may_warn(const struct args *args, const struct version *version)
{
    struct app_rendition rendition = rendition_of(args, version);
    bool has_warning = false;
    struct rk_buf text;

    if (args->app_file == NULL && args->writes.count > 0) {
        return false;
    }
    rendition.warn = warning_notice;
    rendition.context = &has_warning;
    rk_buf_init(&text, TEXT_SIZE_MAX);
    const enum rk_status status = app_render(&rendition, delivery_format(args), &text, &text);
    rk_buf_done(&text);
    return has_warning && (status == RK_OK || args->app_file == NULL);
}

static bool files_deliver(struct delivery *delivery, const struct app_rendition *rendition,
                          bool is_staged, struct collection *collection)
{
    const struct args *args = delivery->args;
    struct file_set *files = &delivery->files;
    struct rk_buf *why = &collection->why;

    if (!file_set_render(files, rendition, delivery->format, why) ||
        !(is_staged ? file_set_stage(files, why) : file_set_commit(files, why))) {
        return false;
    }
    if (args->app_file != NULL) {
        variable_add(collection, rk_bytes_of("RAFTKV_APP_FILE"),
                     rk_bytes_of(is_staged ? files->staged_path : args->app_file));
    }
    if (args->writes.count > 0) {
        variable_add(collection, rk_bytes_of("RAFTKV_APP_DIR"),
                     rk_bytes_of(is_staged ? files->folder.path : files->directory));
    }
    return true;
}

static void imports_warn(struct rk_bytes text, FILE *err)
{
    struct document *document = app_json_parse(text);
    const uint32_t count = document != NULL ? document_root(document)->count : 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct document_member *member = &document_root(document)->members[i];
        if (spring_name_compare(member->key.text, rk_bytes_of("spring.config.import")) == 0 &&
            (member->value.kind == DOCUMENT_ARRAY || member->value.text.size > 0)) {
            fputs("raftkv: app run: warning: SPRING_APPLICATION_JSON overrides what "
                  "spring.config.import loads, so a default beats an imported password; use --file "
                  "with a YAML or .properties file\n",
                  err);
            break;
        }
    }
    document_free(document);
}

static bool deliver(struct delivery *delivery, const struct version *version, bool is_staged)
{
    const struct app_rendition rendition = rendition_of(delivery->args, version);
    struct collection collection = {.by_name = json_object(), .room = variables_room()};
    bool is_made = false;

    rk_buf_init(&collection.why, TEXT_SIZE_MAX);
    if (file_set_is_requested(delivery->args)) {
        is_made = files_deliver(delivery, &rendition, is_staged, &collection);
    } else {
        is_made = app_variables(&rendition, variable_add, &collection, &collection.why) == RK_OK;
        /* Every version is staged first, so a restart need not repeat the warnings. */
        code_variables_filter(collection.by_name, rendition.document,
                              is_staged ? delivery->err : NULL);
    }
    if (is_staged && version->is_spring && delivery->format == APP_FORMAT_ENV &&
        delivery->err != NULL) {
        imports_warn(rendition.document, delivery->err);
    }
    is_made = is_made && collection.why.size == 0;
    failure_set(delivery, &collection.why);
    rk_buf_done(&collection.why);
    rk_heap_free((void *)delivery->environment);
    json_decref(delivery->variables.by_name);
    delivery->variables.by_name = collection.by_name;
    delivery->environment = variables_environment(&delivery->variables);
    return is_made;
}

bool delivery_open(struct delivery *delivery, FILE *err)
{
    struct rk_buf why;

    delivery->err = err;
    rk_buf_init(&why, TEXT_SIZE_MAX);
    const bool is_open = file_set_open(&delivery->files, delivery->args, err, &why);
    if (!is_open) {
        failure_set(delivery, &why);
        fprintf(err, "raftkv: app run: %s\n", delivery->failure);
    }
    rk_buf_done(&why);
    return is_open;
}

bool delivery_stage(struct delivery *delivery, const struct version *version)
{
    return deliver(delivery, version, true);
}

void delivery_unstage(struct delivery *delivery)
{
    file_set_unstage(&delivery->files);
}

bool delivery_commit(struct delivery *delivery, const struct version *version)
{
    return deliver(delivery, version, false);
}

bool delivery_restore(struct delivery *delivery, const struct version *version)
{
    const bool is_restored = delivery_commit(delivery, version);

    if (!is_restored) {
        fprintf(delivery->err, "raftkv: app run: version %s is not restored: %s\n", version->number,
                delivery->failure);
    }
    return is_restored;
}
