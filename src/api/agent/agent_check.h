/* agent_check.h -- checks as an agent takes them: with the definition beside their names.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_AGENT_AGENT_CHECK_H
#define RK_API_AGENT_AGENT_CHECK_H

#include "api/catalog/host.h"
#include "api/catalog/registration.h"

/* Parses a check, validates it by the agent's rules (one target, an interval or a TTL) and adds it to the
 * registration. A script check that is kept becomes critical. On failure the response describes the error. */
bool agent_check_take(struct registration *registration, const struct rk_json_value *check,
                      const struct registration_check *with);

/* The checks in a service's registration; without any, that of check-by-default. */
bool agent_service_checks_take(struct registration *registration, const struct rk_json_value *body);

/* The registration is that of the host. */
void agent_host_take(struct registration *registration, const struct host *host);

/* What is answered to a registration; to one that is about a service there, which may be unknown. */
void agent_registered_finish(struct api_call *call, const struct sm_result *result,
                             struct http_response *response);
void agent_service_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response);

/* 404 `Unknown service ID "x". ...`, `Unknown check ID "x". ...` */
void agent_service_unknown(const struct api_call *call, struct http_response *response);
void agent_check_unknown(const struct api_call *call, struct http_response *response);

#endif
