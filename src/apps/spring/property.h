/* property.h -- the stages of a merge by Spring's rules, and the data that they pass on.
 *
 * flatten.c turns the layers into properties, profiles.c removes the inactive ones, resolve.c groups the rest into
 * settings, imports.c joins their imports, and document.c writes them. Memory: merger->arena.
 */
#ifndef RK_APPS_SPRING_PROPERTY_H
#define RK_APPS_SPRING_PROPERTY_H

#include "apps/spring/name.h"
#include "apps/spring/spring.h"

#define SPRING_ACTIVE "spring.profiles.active"
#define SPRING_IMPORT "spring.config.import"

/* A scalar under its full name. */
struct property {
    struct rk_bytes name;
    const struct spring_part *parts; /* they point into `name` */
    uint32_t parts_count;
    struct document_node value;
    struct rk_bytes key; /* that holds it */
    uint32_t layer;      /* SM_APP_LAYERS_MAX if it comes from the app's definition */
    uint32_t document;   /* counted across the layers; a higher one overrides a lower one */
    uint32_t order;
    bool is_in_map;      /* a number in its name was the key of a mapping */
    bool is_conditional; /* its document has a condition; set by spring_profiles_apply() */
};

static inline struct property *properties_of(const struct merger *merger)
{
    return (void *)merger->properties.data;
}

static inline size_t properties_count(const struct merger *merger)
{
    return merger->properties.size / sizeof(struct property);
}

/* Copies the name, and sets the parts, the order and the current document. Invalidates pointers to other properties. */
bool property_add(struct merger *merger, struct property property);

static inline bool property_fail(struct merger *merger, const struct property *at,
                                 const char *problem)
{
    return merger_fail(merger, SM_APP_SYNTAX, at->key, &at->value, "%s", problem);
}

static inline void property_warn(struct merger *merger, const struct property *at,
                                 const char *problem)
{
    merger_warn(merger, at->key, at->value.line, problem);
}

/* Removes the inactive documents and all conditions, and adds the properties that tell the program its profiles. */
bool spring_profiles_apply(struct merger *merger);

/* The scalar or list that one document gives a setting. */
struct spring_value {
    struct document_node node; /* its objects have no `sorted` index */
    const struct property *properties;
    size_t count;
    const struct spring_value *overridden; /* NULL for the earliest */
};

/* A member of the document. Each spelling of a name has one, because the keys of a map and the names in
 * placeholders keep their spelling. */
struct spring_setting {
    struct rk_bytes name;
    const struct spring_value *value;
    /* It differs from that of `value` if one document has several spellings. */
    const struct document_node *node;
    uint64_t layers;   /* a bit for each that uses this spelling */
    uint32_t document; /* these two determine its position */
    uint32_t order;
};

/* Appends the settings to `out` in the order of the document. */
bool spring_resolve(struct merger *merger, struct rk_buf *out);

/* Gives spring.config.import the locations of all documents, and warns about them. */
bool spring_imports_join(struct merger *merger, struct spring_setting *settings, size_t count);

#endif
