#include "cli/app/run/code_variables.h"

#include "apps/json.h"
#include "base/array.h"

/* Those of glibc and musl. A rule for all of LD_* would also remove ordinary settings, such as LaunchDarkly's LD_SDK_KEY. */
static const char *const loader_names[] = {
    "GCONV_PATH",
    "GLIBC_TUNABLES",
    "LD_ASSUME_KERNEL",
    "LD_AUDIT",
    "LD_BIND_NOT",
    "LD_BIND_NOW",
    "LD_DEBUG",
    "LD_DEBUG_OUTPUT",
    "LD_DYNAMIC_WEAK",
    "LD_HWCAP_MASK",
    "LD_LIBRARY_PATH",
    "LD_ORIGIN_PATH",
    "LD_POINTER_GUARD",
    "LD_PREFER_MAP_32BIT_EXEC",
    "LD_PRELOAD",
    "LD_PROFILE",
    "LD_PROFILE_OUTPUT",
    "LD_SHOW_AUXV",
    "LD_TRACE_LOADED_OBJECTS",
    "LD_TRACE_PRELINKING",
    "LD_USE_LOAD_BIAS",
    "LD_VERBOSE",
    "LD_WARN",
};

static bool is_spelled_exactly(struct rk_bytes text, const char *name)
{
    struct document *document = app_json_parse(text);
    const struct document_member *member =
        document != NULL ? document_find(document_root(document), rk_bytes_of(name)) : NULL;
    /* The variables of a nested value have longer names, so this one would be from another setting. */
    const bool is_exact = member != NULL && member->value.count == 0;

    document_free(document);
    return is_exact;
}

static void warn_if_set(const json_t *by_name, const char *name, FILE *err)
{
    if (err != NULL && json_object_get(by_name, name) != NULL) {
        fprintf(err,
                "raftkv: app run: warning: a setting becomes %s, which affects the code that the "
                "program runs; if that is not intended, rename the setting or use --file\n",
                name);
    }
}

void code_variables_filter(json_t *by_name, struct rk_bytes document, FILE *err)
{
    warn_if_set(by_name, "PATH", err);
    warn_if_set(by_name, "NODE_OPTIONS", err);
    for (size_t i = 0; i < RK_COUNT_OF(loader_names); i++) {
        const char *name = loader_names[i];
        if (json_object_get(by_name, name) == NULL || is_spelled_exactly(document, name)) {
            warn_if_set(by_name, name, err);
            continue;
        }
        (void)json_object_del(by_name, name);
        if (err != NULL) {
            fprintf(err,
                    "raftkv: app run: warning: a setting is dropped because it would become the "
                    "loader's variable %s; to pass it, spell its name exactly like that\n",
                    name);
        }
    }
}
