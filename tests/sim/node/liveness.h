/* liveness.h -- the liveness phase (oracle O25), modelled on TigerBeetle's liveness mode.
 *
 * Random faults end by themselves, which hides a cluster that recovers only because they do. Here a minority
 * of the voters gets faults that stay until the verdict, while clients send requests to every member at a
 * fixed rate. The other voters are the healthy majority. */
#ifndef RK_TESTS_SIM_NODE_LIVENESS_H
#define RK_TESTS_SIM_NODE_LIVENESS_H

#include "sim/node/world.h"

/* Runs the phase on a cluster that is at rest, unless it cannot spare a voter. The caller then repairs the
 * faults with faults_heal(). */
void liveness_play(struct world *world);

#endif
