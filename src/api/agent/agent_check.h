/* agent_check.h -- parses checks in the agent API's format, where the definition's fields are not nested.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_CHECK_H
#define RK_API_AGENT_AGENT_CHECK_H

#include "api/catalog/machine.h"
#include "api/catalog/registration.h"

/* Parses a check, validates it by the agent's rules (one target, an interval or a TTL) and adds it to the
 * registration. A script check that is kept becomes critical. On failure the response describes the error. */
bool agent_check_take(struct registration *registration, const struct rk_json_value *check,
                      const struct registration_check *with);

/* Lets a new HTTP, TCP or gRPC check, for which no Status was given, start as passing if its instance is healthy. */
void agent_check_presume(const struct registration *registration, struct registry_record *check);

/* Parses the checks of a service registration. If there are none, check-by-default may add one. */
bool agent_service_checks_take(struct registration *registration, const struct rk_json_value *body);

/* Appends the instance's "address:port". In a check's target, localhost means the instance's host. */
void agent_check_target_write(const struct registry_record *service, struct rk_buf *ret);

/* Makes `host` the registration's catalog node. */
void agent_host_take(struct registration *registration, const struct host *host);

/* The same for whichever host of the machine has the item that `body` defines. */
void agent_machine_take(struct api_call *call, struct caller *caller,
                        struct registration *registration, enum registry_kind kind,
                        const struct rk_json_value *body);

/* Adds a maintenance check to the registered instance if the request has PROXY_MAINTENANCE_HEADER. */
bool agent_maintenance_take(const struct api_call *call, struct registration *registration);

/* Respond to a registration. The second is for requests about an existing service, which may turn out
 * unknown. */
void agent_registered_finish(struct api_call *call, const struct sm_result *result,
                             struct http_response *response);
void agent_service_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response);

/* Appends a hint to `hint`, after `separator`, if another host has the ID and the caller may see both. */
void agent_other_host_hint(const struct api_call *call, const struct sm_root *root,
                           enum registry_kind kind, struct rk_bytes id, const char *separator,
                           struct rk_buf *hint);
/* machine_locate() for a write. It prepares that hint in call->prepared_body, because the response has no root. */
void agent_locate(struct api_call *call, struct caller *caller, enum registry_kind kind,
                  struct rk_bytes id);

/* 404 `Unknown service ID "x". ...`, `Unknown check ID "x". ...`, and the prepared hint. */
void agent_service_unknown(const struct api_call *call, struct http_response *response);
void agent_check_unknown(const struct api_call *call, struct http_response *response);

#endif
