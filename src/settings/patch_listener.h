/* patch_listener.h -- the callbacks with which settings_patch_with() reports its warnings and changes. Each may be NULL. */
#ifndef RK_SETTINGS_PATCH_LISTENER_H
#define RK_SETTINGS_PATCH_LISTENER_H

#include "settings/value.h"

struct patch_listener {
    void *context;
    /* `text` is ASCII, and has no semicolon, name or value. It may repeat. */
    void (*warn)(void *context, const char *text);
    /* Receives the old value and the verified merge patch of each of its documents (patch_split.h). */
    void (*applied)(void *context, const struct settings_value *old,
                    const struct document_node *parts);
};

static inline void patch_warn(const struct patch_listener *listener, const char *text)
{
    if (listener->warn != NULL) {
        listener->warn(listener->context, text);
    }
}

#endif
