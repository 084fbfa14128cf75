/* agent_sidecar.h -- registers `Connect.SidecarService` as a second instance. The sidecar is only a
 * catalog entry: there is no service mesh to configure a proxy or choose its port.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_SIDECAR_H
#define RK_API_AGENT_AGENT_SIDECAR_H

#include "api/catalog/registration.h"

/* Proposes `parent` together with the sidecar that `given`, the value of SidecarService, defines. If it returns
 * API_RESPOND, the parent's response describes the error. */
enum api_action agent_sidecar_propose(struct api_call *call, const struct registration *parent,
                                      const struct rk_json_value *given,
                                      const struct registry_registration *options);

#endif
