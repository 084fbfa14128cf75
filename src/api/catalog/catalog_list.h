/* catalog_list.h -- what lists of the catalog have in common: their root, where they are, and what of it is
 * wanted: ?tag, ?node-meta, ?passing, ?filter.
 *
 * Lists are in the order of the nodes' names and then of the IDs, in catalog/service and health/service
 * alike: Traefik pairs the two by position.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_CATALOG_CATALOG_LIST_H
#define RK_API_CATALOG_CATALOG_LIST_H

#include "api/answer_list.h"
#include "api/catalog/catalog_render.h"
#include "api/catalog/catalog_wants.h"
#include "filter/filter.h"
#include "registry/tags.h"

struct catalog_list {
    struct answer_list list; /* first */
    struct sm_root root;
    char datacenter[sizeof(((struct api_options *)NULL)->datacenter)];
    struct catalog_wants wants;
    uint64_t status; /* of checks; 0: any */

    struct filter *filter; /* NULL: all are wanted */
    struct rk_json before; /* the item that is being rendered */
    size_t before_size;

    struct rk_bytes after; /* a name that was looked at last */
    bool has_members;      /* their own are not all listed */
    bool is_own_listed;    /* `consul` */
    bool is_object;        /* by ID, not an array */
    struct catalog_instances instances;
    struct registry_walk walk;

    /* Of checks: after them, `walk` visits the instances whose service may be in maintenance. */
    bool lists_maintenance;
    bool is_of_node; /* else of all nodes, and `service` is the one being visited */

    /* Of catalog/services: the tags of a service, instance by instance. */
    bool is_gathering;
    bool is_wanted; /* one of its instances is */
    struct rk_bytes service;
    struct registry_tags gathered; /* while it is gathering */
};

/* What the call lists: `root`, or with ?peer an empty one, as nothing is imported from other clusters. */
const struct sm_root *catalog_root(const struct api_call *call, const struct sm_root *root);

/* Its `json` is ready for what stands before the elements, which `step` renders: answer_list.h. */
struct catalog_list *catalog_list_new(const struct api_call *call, const struct sm_root *root,
                                      struct http_response *response,
                                      bool (*step)(struct answer_list *list));
/* The same of one that is the first member of something zeroed from rk_heap; that is freed with it. */
void catalog_list_init(struct catalog_list *list, const struct api_call *call,
                       const struct sm_root *root, struct http_response *response,
                       bool (*step)(struct answer_list *list));
/* Its `free`, for who replaces that to call. */
void catalog_list_free(struct answer_list *base);
/* The answer of a read: the list, and its headers. */
void catalog_list_finish(struct catalog_list *list, const struct api_call *call,
                         const struct node_view *node, raft_index index,
                         struct http_response *response, bool *ret_streams);
void catalog_headers(const struct api_call *call, const struct node_view *node, raft_index index,
                     struct http_response *response);

/* The rights by which statemachine/lookup.h searches for the caller. */
const struct acl_rights *catalog_reader(const struct api_call *call);
/* Responds with an array that `step` fills from the instances of the service that the request names. */
void catalog_list_service(const struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams, bool (*step)(struct answer_list *list));

/* Around the rendering of one item, its name included: it is taken back if the filter does not take it. */
void catalog_item_begin(struct catalog_list *list);
void catalog_item_end(struct catalog_list *list);
/* In place of catalog_item_end(), for an item that turned out to be unwanted. */
void catalog_item_take_back(struct catalog_list *list);
/* The same for an item that is only asked about: it is taken back in any case. */
bool catalog_item_is_taken(struct catalog_list *list);

#endif
