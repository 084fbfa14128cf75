/* catalog_list.h -- state shared by catalog listings: the root, the position, and the filters (?tag,
 * ?node-meta, ?passing, ?filter).
 *
 * catalog/service and health/service must use the same order, by node name and then by ID, because Traefik
 * pairs their elements by position.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_CATALOG_LIST_H
#define RK_API_CATALOG_CATALOG_LIST_H

#include "api/answer_list.h"
#include "api/catalog/catalog_render.h"
#include "api/catalog/catalog_wants.h"
#include "filter/filter.h"
#include "registry/tags.h"

struct catalog_list {
    struct answer_list list; /* must be first */
    struct sm_root root;
    char datacenter[sizeof(((struct api_options *)NULL)->datacenter)];
    struct catalog_wants wants;
    uint64_t status; /* the check status to list; 0: any */

    struct filter *filter; /* NULL without ?filter */
    struct rk_json before; /* the writer's state before the current item, for rollback */
    size_t before_size;

    struct rk_bytes after; /* the last name visited */
    bool has_members;      /* cluster members remain to be listed */
    bool is_own_listed;    /* the built-in `consul` service has been listed */
    bool is_object;        /* the result is an object keyed by ID, not an array */
    struct catalog_instances instances;
    struct registry_walk walk;
    struct registry_walk other_walk; /* for the agent's listings: see machine_list_begin() */
    bool has_other_walk;
    /* Maintenance shows its duration as Timeout, and an app identity sees its own instances. */
    bool is_for_proxy;
    bool has_digests; /* for the proxy itself: see agent_proxy_digest() */

    /* For check listings: after the checks, `walk` visits the instances whose service may be in
     * maintenance. */
    bool lists_maintenance;
    bool is_of_node; /* lists one node; otherwise `service` is the service being visited */

    /* For catalog/services, which collects a service's tags one instance at a time. */
    bool is_gathering;
    bool is_wanted; /* at least one instance matches the filters */
    struct rk_bytes service;
    struct registry_tags gathered; /* valid while is_gathering */
};

/* Returns `root`, or an empty root with ?peer, because nothing is imported from other clusters. */
const struct sm_root *catalog_root(const struct api_call *call, const struct sm_root *root);

/* Creates a list. The caller writes its opening to `json`, and `step` renders the elements; see
 * answer_list.h. */
struct catalog_list *catalog_list_new(const struct api_call *call, const struct sm_root *root,
                                      struct http_response *response,
                                      bool (*step)(struct answer_list *list));
/* The same for a list that is the first field of a zeroed rk_heap allocation, which is freed with the
 * list. */
void catalog_list_init(struct catalog_list *list, const struct api_call *call,
                       const struct sm_root *root, struct http_response *response,
                       bool (*step)(struct answer_list *list));
/* The default `free` callback. A replacement must call it. */
void catalog_list_free(struct answer_list *base);
/* Completes the response with the list and its headers. */
void catalog_list_finish(struct catalog_list *list, const struct api_call *call,
                         const struct node_view *node, raft_index index,
                         struct http_response *response, bool *ret_streams);
void catalog_headers(const struct api_call *call, const struct node_view *node, raft_index index,
                     struct http_response *response);

/* Returns the caller's permissions for the sm_lookup_*() functions, or NULL without ACLs. */
const struct acl_rights *catalog_reader(const struct api_call *call);
/* Responds with an array that `step` fills from the instances of the service that the request names. */
void catalog_list_service(const struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams, bool (*step)(struct answer_list *list));

/* Bracket the rendering of one item, including its name. The output is rolled back if ?filter rejects the
 * item. */
void catalog_item_begin(struct catalog_list *list);
void catalog_item_end(struct catalog_list *list);
/* In place of catalog_item_end(), for an item that turned out to be unwanted. */
void catalog_item_take_back(struct catalog_list *list);
/* In place of catalog_item_end(): returns whether ?filter accepts the item, and always rolls the output
 * back. */
bool catalog_item_is_taken(struct catalog_list *list);

#endif
