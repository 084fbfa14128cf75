/* setting_name.h -- finds the setting that a name such as `servers[0].port` means in a stored value.
 *
 * docs/reference/cli/kv.md defines the rules. A name ends at the first = without a backslash. Thread: any. */
#ifndef RK_CLI_KV_SETTING_NAME_H
#define RK_CLI_KV_SETTING_NAME_H

#include "base/buf.h"
#include "settings/value.h"

struct setting_step {
    struct rk_bytes name;            /* empty for an item of a list */
    const struct document_node *old; /* NULL if it does not exist yet */
};

struct setting_place {
    uint32_t document;     /* from 1; 0 if the server chooses */
    bool nests_at_bracket; /* a[b] creates b inside a */
    uint32_t count;
    struct setting_step steps[DOCUMENT_DEPTH_MAX];
};

/* Returns the first of the characters in `ends` that has no backslash before it, or the end of the text. */
const char *setting_name_seek(const char *text, const char *ends);

/* Whether a document of properties has items such as name[0]. */
bool setting_name_is_list(const struct document_node *properties, struct rk_bytes name);

/* `document` is 0 or exists. New names are stored in value->arena. Returns false after appending the reason to `why`. */
bool setting_name_resolve(struct settings_value *value, uint32_t document, const char *name,
                          struct setting_place *ret, struct rk_buf *why);

#endif
