/* compose.h -- builds a document from one version, with some settings taken from another.
 *
 * Thread: any. Results borrow the names of layers from the versions.
 */
#ifndef RK_APPS_COMPOSE_H
#define RK_APPS_COMPOSE_H

#include "apps/merge.h"
#include "apps/paths.h"
#include "apps/sources.h"

struct app_source {
    uint32_t layer;
    struct rk_bytes key; /* empty if there are several */
    struct rk_bytes overrides;
    struct sources_keys keys;
    uint32_t respelled; /* for these two, see struct sources_setting */
    bool is_defined;
};

/* `prefixes` are the rules of acl/secret_prefixes.h. A list is secret if any of its keys is. */
bool app_source_is_secret(const struct app_source *source, struct rk_bytes prefixes);

/* A parsed version. */
struct app_content {
    const struct sm_app_layers *layers;
    struct rk_bytes stored_document;
    struct rk_bytes stored_sources;
    struct document *document;
    const struct document_node *root; /* NULL if the document is corrupt */
    struct app_paths sources;  /* of struct app_source, for each setting whose layer is known */
    struct app_paths removals; /* the same, for each name that a null has removed */
};

/* *ret borrows the layers, document and sources of `version`. */
void app_content_open(const struct sm_app_version *version, struct app_content *ret);
void app_content_close(struct app_content *content);

/* Initializes *ret with `base`, in which the settings `taken` are as in `other`. Pass it to app_merge_validate() next.
 * `taken` is a subset of what app_order_compare() leaves. *ret_layers gets the layers of `base` and those that supply
 * a taken value, so the value needs the same permission as before. A result that would mix two
 * kinds of merge rules, or two values of one Spring property, gets the fault SM_APP_SCHEMA. */
void app_compose(const struct app_content *base, const struct app_content *other,
                 const struct app_paths *taken, struct app_merge *ret,
                 struct sm_app_layers *ret_layers);

#endif
