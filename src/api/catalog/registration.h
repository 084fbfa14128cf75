/* registration.h -- parses registrations from JSON, for both catalog/register and the agent routes.
 *
 * The parsing functions return false on invalid input and put the error in the response.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_REGISTRATION_H
#define RK_API_CATALOG_REGISTRATION_H

#include "api/api.h"
#include "api/catalog/host.h"
#include "api/record_json.h"
#include "statemachine/command.h"

#define REGISTRATION_NAME_RESERVED                                                        \
    "Error while renaming Node ID: Node name is reserved by node with another ID, whose " \
    "serfHealth check is not critical"

struct registration {
    struct http_response *response;
    struct rk_buf node; /* the node's name */
    struct rk_buf node_record;
    struct rk_buf service_id; /* empty if there is no service */
    struct rk_buf service_record;
    struct rk_buf checks;
    struct rk_buf check_id; /* these two: the check that was parsed last */
    struct rk_buf check_record;
    bool is_of_catalog;  /* from catalog/register or a transaction */
    bool is_kept;        /* of a maintenance check: registry/kept.h */
    bool has_default_id; /* the service has no ID in the JSON */
    bool is_local;       /* from a proxy that runs local checks */
    bool has_heartbeat;  /* its first check is not in the JSON */
    /* registration_set_caller() sets these three. */
    const struct sm_root *root;
    const struct api_options *options;
    char origin[RK_ADDRESS_SIZE_MAX + 1];
};

void registration_init(struct registration *registration, struct http_response *response);
void registration_done(struct registration *registration);
/* Records the caller's address, which checks are allowed to connect to. Call it before parsing checks. */
void registration_set_caller(struct registration *registration, const struct api_call *call,
                             const struct caller *caller);

/* Parses all node fields except the name. With `is_skipped` (SkipNodeUpdate), the address is optional. */
bool registration_take_node(struct registration *registration, const struct rk_json_value *node,
                            bool is_skipped);

/* `name` is the JSON field that holds the service's name. The ID defaults to that name. */
bool registration_take_service(struct registration *registration,
                               const struct rk_json_value *service, const char *name);
/* The same for JSON without a name and an ID, which may be null. `name` and `id` are valid. */
bool registration_take_instance(struct registration *registration,
                                const struct rk_json_value *service, struct rk_bytes name,
                                struct rk_bytes id);

/* Context and defaults for parsing a check. */
struct registration_check {
    const struct rk_json_value *definition; /* the JSON object that has the check's target */
    bool shows_definition;
    struct rk_bytes default_id;   /* if empty, the ID defaults to the name */
    struct rk_bytes default_name; /* may be empty */
    struct rk_bytes service_id;   /* the check's instance; if empty, read from the JSON */
};
/* Parses a check without adding it. *ret and registration->check_id are valid until the next check is parsed. */
bool registration_parse_check(struct registration *registration, const struct rk_json_value *check,
                              const struct registration_check *with, struct registry_record *ret);
/* Parses a check and adds it. */
bool registration_take_check(struct registration *registration, const struct rk_json_value *check,
                             const struct registration_check *with);
/* Adds a check, which must be valid. */
void registration_add_check(struct registration *registration, struct rk_bytes id,
                            const struct registry_record *check);

/* The result has the flags in `options`, and points into `registration`. */
struct sm_command registration_command(const struct registration *registration,
                                       const struct registry_registration *options);
/* Proposes the registration with the flags in `options`, or rejects it if it is too large. */
enum api_action registration_propose(struct api_call *call, const struct registration *registration,
                                     const struct registry_registration *options);
/* Logs the instances that an accepted registration has replaced or displaced, and names the latter in a warning. */
void registration_report(struct api_call *call, const struct sm_result *result);
/* Builds the response for a registration that the state machine rejected. */
void registration_refused(const struct sm_result *result, struct http_response *response);

#endif
