/* rendering.h -- the state of one call of render.h, and the writers of the formats.
 *
 * A function that takes a rendering and returns false has described the error in `why`.
 */
#ifndef RK_APPS_RENDERING_H
#define RK_APPS_RENDERING_H

#include "apps/render.h"
#include "schema/document.h"

struct rendering {
    const struct document_node *root;
    const struct app_rendition *rendition;
    uint32_t *warnings_count;
    struct rk_buf *out;
    struct rk_buf *why;
};

/* Warns that "the setting SETTING `problem`". */
void render_warn(const struct rendering *rendering, const struct document_node *value,
                 const char *problem);

bool render_yaml(const struct rendering *rendering);
bool render_env(const struct rendering *rendering);
bool render_properties(const struct rendering *rendering);
bool render_variables(const struct rendering *rendering,
                      void (*visit)(void *context, struct rk_bytes name, struct rk_bytes value),
                      void *context);

static inline bool render_has_any(struct rk_bytes text, const char *bytes)
{
    for (; text.size > 0 && *bytes != '\0'; bytes++) {
        if (memchr(text.data, *bytes, text.size) != NULL) {
            return true;
        }
    }
    return false;
}

#endif
