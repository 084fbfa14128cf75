/* agent_sidecar.h -- `Connect.SidecarService` of a registration: a second instance, which is only listed. There
 * is no service mesh that would configure a proxy, or choose a port for it.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_AGENT_AGENT_SIDECAR_H
#define RK_API_AGENT_AGENT_SIDECAR_H

#include "api/catalog/registration.h"

/* Proposes `parent` together with the sidecar that `given`, the value of SidecarService, defines. If it returns
 * API_RESPOND, the parent's response describes the error. */
enum api_action agent_sidecar_propose(struct api_call *call, const struct registration *parent,
                                      const struct rk_json_value *given,
                                      const struct registry_registration *options);

#endif
