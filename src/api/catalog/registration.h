/* registration.h -- what a client registers, read from JSON: the parts that catalog/register and the agent's
 * calls have in common.
 *
 * Functions that take a part return false when it is refused; the response then says why.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_CATALOG_REGISTRATION_H
#define RK_API_CATALOG_REGISTRATION_H

#include "api/api.h"
#include "api/record_json.h"
#include "statemachine/command.h"

#define REGISTRATION_NAME_RESERVED                                                        \
    "Error while renaming Node ID: Node name is reserved by node with another ID, whose " \
    "serfHealth check is not critical"

struct registration {
    struct http_response *response;
    struct rk_buf node; /* its name */
    struct rk_buf node_record;
    struct rk_buf service_id; /* empty: none */
    struct rk_buf service_record;
    struct rk_buf checks;
    struct rk_buf check_id; /* these two: the check that was parsed last */
    struct rk_buf check_record;
    bool is_of_catalog;                /* from catalog/register or a transaction */
    const struct api_options *options; /* these two: registration_set_caller() */
    char origin[RK_ADDRESS_SIZE_MAX + 1];
};

void registration_init(struct registration *registration, struct http_response *response);
void registration_done(struct registration *registration);
/* Before checks are taken: they may connect to where the call comes from. */
void registration_set_caller(struct registration *registration, const struct api_call *call,
                             const struct node_view *node);

/* All but its name. `is_skipped`: it needs no address. */
bool registration_take_node(struct registration *registration, const struct rk_json_value *node,
                            bool is_skipped);

/* `name` is the member that names the service; without an ID that is the ID too. */
bool registration_take_service(struct registration *registration,
                               const struct rk_json_value *service, const char *name);

/* What is put beside what the check says of itself. */
struct registration_check {
    const struct rk_json_value *definition; /* where it says what is looked at */
    bool shows_definition;
    struct rk_bytes default_id;   /* empty: its name */
    struct rk_bytes default_name; /* may be empty */
    struct rk_bytes service_id;   /* whose it is; empty: it says so itself */
};
/* Parses a check without adding it. *ret and registration->check_id are valid until the next check is parsed. */
bool registration_parse_check(struct registration *registration, const struct rk_json_value *check,
                              const struct registration_check *with, struct registry_record *ret);
/* Parses a check and adds it. */
bool registration_take_check(struct registration *registration, const struct rk_json_value *check,
                             const struct registration_check *with);
/* Adds one that is legal. */
void registration_add_check(struct registration *registration, struct rk_bytes id,
                            const struct registry_record *check);

/* Proposes it, with the options of `options`, or refuses what is too large. */
enum api_action registration_propose(struct api_call *call, const struct registration *registration,
                                     const struct registry_registration *options);
/* Logs the instances that an accepted registration has replaced or displaced. */
void registration_log(const struct sm_result *result);
/* The state machine refused it. */
void registration_refused(const struct sm_result *result, struct http_response *response);

#endif
