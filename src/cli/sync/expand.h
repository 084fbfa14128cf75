/* expand.h -- turns the trees of a settings file into one key for each leaf.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_EXPAND_H
#define RK_CLI_SYNC_EXPAND_H

#include "base/buf.h"
#include "settings/settings.h"

/* Receives one leaf. Returns NULL, or the reason why the leaf is rejected. */
typedef const char *expand_visit(void *context, struct rk_bytes key, struct rk_bytes value,
                                 uint32_t line);

struct expansion {
    struct rk_buf *key; /* initially the file's stem, which is its key without the extension */
    expand_visit *visit;
    /* Optional. Receives the key of each list and of each scalar, which may have replaced one, and returns as `visit` does. */
    const char *(*visit_list)(void *context, struct rk_bytes key);
    void *context;
    /* Set after an error. */
    uint32_t line;
    const char *reason;
};

/* Visits each leaf, with the key STEM/PATH or STEM,PROFILE/PATH. Returns false after the first error. */
bool expand(const struct settings *settings, struct expansion *expansion);

/* Returns `folder` without the ",PROFILE" at its end, if it has one. */
struct rk_bytes expand_without_profile(struct rk_bytes folder);

/* Whether a name that has no settings format, such as app.toml or app.env.prod, still suggests a settings file. */
bool expand_is_expected(const char *file_name);

/* Returns the section that is stored under `stem` without a profile suffix, or NULL. That is the common section, or the
 * profile of a file such as app-prod.yml, which is already apart from the common settings. */
const struct settings_section *expand_main_section(const struct settings *settings,
                                                   struct rk_bytes stem);

/* Whether the number of a list's item begins at `offset`, as a component "/12" or as "[12]". */
bool expand_has_item_at(struct rk_bytes key, uint32_t offset);

#endif
